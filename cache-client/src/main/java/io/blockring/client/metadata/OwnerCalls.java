package io.blockring.client.metadata;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerHealth;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Finds the first owner of a shard that answers, and asks it. When both owners are away, the next
 * candidate stands in. Safe for many threads.
 *
 * <p>A member that hangs is alive as far as anybody knows, and each call that meets it waits for
 * its silence to end. So one that has not answered recently is asked after the other owner.
 */
public final class OwnerCalls {
  /** A call to one member. */
  @FunctionalInterface
  public interface Call<T> {
    T to(Routes.Member member) throws ControlException;
  }

  private static final int SILENCES_BEFORE_PAUSE = 2;
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

  private final Routes routes;
  private final Consumer<PeerAddress> onSilence;
  private final PeerHealth health;

  /**
   * @param onSilence gets the block port of a member whose control port is silent, so that a read
   *     does not wait for the same member twice
   */
  public OwnerCalls(Routes routes, Consumer<PeerAddress> onSilence) {
    this(routes, onSilence, System::nanoTime);
  }

  OwnerCalls(Routes routes, Consumer<PeerAddress> onSilence, LongSupplier nanoTime) {
    this.health = new PeerHealth(SILENCES_BEFORE_PAUSE, FIRST_PAUSE, LONGEST_PAUSE, nanoTime);
    this.routes = routes;
    this.onSilence = onSilence;
  }

  /** Returns the members that would be asked about a shard, in their order. */
  public List<Routes.Member> candidates(Shard shard) {
    return routes.candidates(shard.placementHash(), Shard.OWNERS);
  }

  /**
   * Makes a call to one candidate after the other, until one answers.
   *
   * @throws ReadException of kind BUSY or UNAVAILABLE
   */
  public <T> T first(Shard shard, ReadScope scope, Call<T> call) throws ReadException {
    StringJoiner refusals = new StringJoiner("; ");
    List<Routes.Member> all = candidates(shard);
    List<Routes.Member> candidates = new ArrayList<>(all);
    Set<String> postponed = new HashSet<>();
    while (!candidates.isEmpty() && !scope.isExpired() && !Thread.currentThread().isInterrupted()) {
      Routes.Member member = candidates.removeFirst();
      if (!mayAsk(member) && postponed.add(member.id())) {
        // An owner stays ahead of those that would stand in, because they may know nothing.
        int place = all.indexOf(member);
        candidates.add(
            place >= Shard.OWNERS
                ? candidates.size()
                : Math.min(candidates.size(), Shard.OWNERS - 1 - place),
            member);
        continue;
      }
      try {
        return to(member, call);
      } catch (ControlException e) {
        if (e.kind() == ControlException.Kind.BUSY) {
          throw new ReadException(
              ReadException.Kind.BUSY, String.valueOf(e.getMessage()), Duration.ofSeconds(1), e);
        }
        refusals.add(member.id() + ": " + e.getMessage());
      }
    }
    throw new ReadException(
        ReadException.Kind.UNAVAILABLE,
        "no member could tell the names in '%s' (%s)".formatted(shard.folder().prefix(), refusals));
  }

  /** Makes a call to a member, and notes whether it was silent. */
  public <T> T to(Routes.Member member, Call<T> call) throws ControlException {
    try {
      T answer = call.to(member);
      health.answered(port(member));
      return answer;
    } catch (ControlException e) {
      switch (e.kind()) {
        case SILENT -> {
          health.failed(port(member), "its control port was silent");
          onSilence.accept(new PeerAddress(member.host(), member.blockPort()));
        }
        case GIVEN_UP -> {} // A reader that leaves says nothing about the member.
        case UNAVAILABLE, BUSY, REFUSED -> health.answered(port(member));
      }
      throw e;
    }
  }

  /** Whether a member has answered recently, or is due for another try. */
  public boolean mayAsk(Routes.Member member) {
    return member.isSelf() || health.mayAsk(port(member));
  }

  private static PeerAddress port(Routes.Member member) {
    return new PeerAddress(member.host(), member.controlPort());
  }
}
