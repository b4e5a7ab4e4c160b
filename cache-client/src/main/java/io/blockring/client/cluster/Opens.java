package io.blockring.client.cluster;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerHealth;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Finds a key's resolver, the owner of its block 0, and asks it which version is current. When the
 * resolver is away, the next candidate resolves. An answer of the bucket is final. Each request
 * carries the last answer for its key, for a new resolver that cannot reach the bucket.
 *
 * <p>A member that hangs is alive as far as anybody knows, and each open that meets it waits for
 * its silence to end. So one that has not answered recently is asked after the others.
 */
public final class Opens {
  /** The resolver in this process. */
  @FunctionalInterface
  public interface Self {
    ObjectMetadata resolve(
        ObjectName name,
        Namespace.Intent intent,
        boolean isFresh,
        @Nullable LastAnswer last,
        ReadScope scope)
        throws OriginException;
  }

  private static final int SILENCES_BEFORE_PAUSE = 2;
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

  private static final int MAX_REMEMBERED = 20_000;
  private static final Duration REOPEN_DEADLINE = Duration.ofSeconds(5);

  private final Cache<ObjectName, LastAnswer> lastAnswers =
      Caffeine.newBuilder()
          .maximumWeight(MAX_REMEMBERED)
          .weigher((ObjectName name, LastAnswer last) -> last.metadata().weight())
          .executor(Runnable::run)
          .build();
  private final Routes routes;
  private final ControlClient control;
  private final @Nullable Self self;
  private final PeerHealth blockPorts;
  private final PeerHealth health =
      new PeerHealth(SILENCES_BEFORE_PAUSE, FIRST_PAUSE, LONGEST_PAUSE, System::nanoTime);

  /**
   * @param self null in a process that is not a member
   * @param blockPorts is told of members whose control port is silent, so that a read does not wait
   *     for the same member twice
   */
  public Opens(Routes routes, ControlClient control, @Nullable Self self, PeerHealth blockPorts) {
    this.blockPorts = blockPorts;
    this.routes = routes;
    this.control = control;
    this.self = self;
  }

  /**
   * Opens the key's current version.
   *
   * @param isFresh ask the bucket whatever the freshness says
   */
  public OpenObject open(
      VolumeInfo volume, String key, Namespace.Intent intent, boolean isFresh, ReadScope scope)
      throws ReadException {
    if (key.isEmpty()) {
      throw new ReadException(ReadException.Kind.NOT_FOUND, "'' is not a key of " + volume.name());
    }
    ObjectName name = new ObjectName(volume.id(), key);
    return open(volume, name, intent, isFresh, isFresh ? null : lastAnswer(name), scope);
  }

  private OpenObject open(
      VolumeInfo volume,
      ObjectName name,
      Namespace.Intent intent,
      boolean isFresh,
      @Nullable LastAnswer last,
      ReadScope scope)
      throws ReadException {
    StringJoiner refusals = new StringJoiner("; ");
    Deque<Routes.Member> candidates = new ArrayDeque<>(routes.candidates(name.placement().hash(0)));
    Set<String> postponed = new HashSet<>();
    while (!candidates.isEmpty() && !scope.isExpired() && !Thread.currentThread().isInterrupted()) {
      Routes.Member member = candidates.remove();
      if (!mayAsk(member) && postponed.add(member.id())) {
        candidates.add(member);
        continue;
      }
      try {
        return OpenObject.of(volume, name, ask(member, name, intent, isFresh, last, scope));
      } catch (ControlException e) {
        if (e.kind() == ControlException.Kind.BUSY) {
          throw new ReadException(
              ReadException.Kind.BUSY, String.valueOf(e.getMessage()), Duration.ofSeconds(1), e);
        }
        refusals.add(member.id() + ": " + e.getMessage());
      } catch (OriginException e) {
        if (e.kind() == OriginException.Kind.NOT_FOUND) {
          lastAnswers.invalidate(name);
        }
        throw refusal(volume, name.key(), e);
      }
    }
    throw new ReadException(
        ReadException.Kind.UNAVAILABLE,
        "/%s/%s: no member could say which version is current (%s)"
            .formatted(volume.name(), name.key(), refusals));
  }

  /** What another process last answered for this key; null when that is not remembered. */
  public @Nullable LastAnswer lastAnswer(ObjectName name) {
    return lastAnswers.getIfPresent(name);
  }

  /** See {@link Namespace#noteLastKnown}. A newer answer stays. */
  public void noteLastKnown(OpenObject object, long asOfNanos) {
    Version version = object.version();
    ObjectMetadata metadata =
        new ObjectMetadata(
            version == null ? null : version.identity(),
            object.size(),
            object.lastModifiedEpochMillis(),
            object.etag(),
            object.headers());
    lastAnswers
        .asMap()
        .merge(
            object.name(),
            new LastAnswer(metadata, asOfNanos),
            (old, noted) -> old.askedNanos() - asOfNanos < 0 ? noted : old);
  }

  /** If a read found its version replaced, has the resolver ask the bucket. Does not block. */
  public void readFailed(OpenObject object, ReadException failure, ReadScope scope) {
    if (failure.kind() != ReadException.Kind.CHANGED) {
      return;
    }
    lastAnswers.invalidate(object.name());
    ReadScope own =
        new ReadScope(
            scope.traceId(), scope.trafficClass(), System.nanoTime() + REOPEN_DEADLINE.toNanos());
    ObjectMetadata seen =
        new ObjectMetadata(
            null, object.size(), object.lastModifiedEpochMillis(), object.etag(), "");
    LastAnswer replaced = new LastAnswer(seen, System.nanoTime());
    Runnable reopen =
        () -> {
          try {
            open(object.volume(), object.name(), Namespace.Intent.STAT, true, replaced, own);
          } catch (ReadException e) {
            // The next open meets the same error, and has a reader to report it to.
          }
        };
    Thread.ofVirtual().name("reopen-" + scope.traceId()).start(reopen);
  }

  private ObjectMetadata ask(
      Routes.Member member,
      ObjectName name,
      Namespace.Intent intent,
      boolean isFresh,
      @Nullable LastAnswer last,
      ReadScope scope)
      throws ControlException, OriginException {
    if (member.isSelf() && self != null) {
      return self.resolve(name, intent, isFresh, last, scope);
    }
    ControlAddress address = ControlAddress.of(member);
    try {
      LastAnswer answer =
          control.open(address, name.volume(), name.key(), intent, isFresh, last, scope);
      lastAnswers.put(name, answer);
      health.answered(port(member));
      return answer.metadata();
    } catch (ControlException e) {
      judge(member, e.kind());
      throw e;
    } catch (OriginException e) {
      health.answered(port(member));
      throw e;
    }
  }

  private void judge(Routes.Member member, ControlException.Kind kind) {
    switch (kind) {
      case SILENT -> {
        health.failed(port(member), "its control port was silent");
        blockPorts.silentElsewhere(new PeerAddress(member.host(), member.blockPort()));
      }
      case GIVEN_UP -> {} // A reader that leaves says nothing about the member.
      case UNAVAILABLE, BUSY, REFUSED -> health.answered(port(member));
    }
  }

  private boolean mayAsk(Routes.Member member) {
    return (member.isSelf() && self != null) || health.mayAsk(port(member));
  }

  private static PeerAddress port(Routes.Member member) {
    return new PeerAddress(member.host(), member.controlPort());
  }

  /** What a bucket's refusal means to someone who opens or lists. */
  public static ReadException refusal(VolumeInfo volume, String key, OriginException e) {
    ReadException.Kind kind = ReadException.Kind.of(e.kind(), ReadException.Kind.NOT_FOUND);
    return new ReadException(
        kind, "/" + volume.name() + "/" + key + ": " + e.getMessage(), e.retryAfter(), e);
  }
}
