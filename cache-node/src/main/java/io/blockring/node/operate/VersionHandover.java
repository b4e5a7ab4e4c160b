package io.blockring.node.operate;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.namespace.ObjectName;
import io.blockring.node.membership.ClusterView;
import io.blockring.node.membership.Member;
import io.blockring.node.resolve.Resolver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the versions that this node knows to the members that resolve their keys now, and takes
 * such versions from other members. A resolver without a version asks the bucket for the key's
 * first block, which a member may have already. A failed handover costs only that request.
 */
public final class VersionHandover {
  private static final Logger LOG = LoggerFactory.getLogger(VersionHandover.class);
  private static final Duration DEADLINE = Duration.ofSeconds(10);

  /** One that has just started may not know yet who is a member, and refuses. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final Duration RETRY = Duration.ofMillis(250);

  private final Resolver resolver;
  private final ControlClient control;
  private final Supplier<ClusterView> view;

  /** Who could be asked by the last view; used by {@link #follow} alone. */
  private Set<String> asked = Set.of();

  public VersionHandover(Resolver resolver, ControlClient control, Supplier<ClusterView> view) {
    this.view = view;
    this.resolver = resolver;
    this.control = control;
  }

  /**
   * Takes what another member says that it knew, of keys that this node resolves now.
   *
   * @throws IllegalArgumentException when it is no member that may be asked, or sends no versions
   */
  public void take(String fromMember, byte[] versions) {
    ClusterView now = view.get();
    if (now.member(fromMember).filter(Member::isAsked).isEmpty()) {
      throw new IllegalArgumentException(
          "versions from '" + fromMember + "', who is no member that may be asked");
    }
    try {
      resolver.learn(versions, name -> now.isOwner(name.placement().hash(0)));
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /**
   * Sends members that come back what was resolved in their place. To be called with every view, in
   * order; does not block.
   */
  public void follow(ClusterView now) {
    Set<String> before = asked;
    asked = now.asked();
    if (!before.containsAll(asked)) {
      Thread.ofVirtual()
          .name("versions-to-returned")
          .start(() -> send(now, member -> !before.contains(member.id())));
    }
  }

  /** Blocks until every member has its versions, or was given up. */
  public void send(ClusterView now) {
    send(now, member -> true);
  }

  private void send(ClusterView now, Predicate<Member> isMeant) {
    try {
      resolver.<Member>known(name -> other(now, name, isMeant)).forEach(this::send);
    } catch (IOException e) {
      throw new IllegalStateException("memory takes every byte", e);
    }
  }

  private static @Nullable Member other(
      ClusterView now, ObjectName name, Predicate<Member> isMeant) {
    return now.owner(name.placement().hash(0))
        .filter(owner -> !owner.isSelf() && isMeant.test(owner))
        .orElse(null);
  }

  private void send(Member member, List<byte[]> pieces) {
    try {
      for (byte[] piece : pieces) {
        long patienceEnds = System.nanoTime() + PATIENCE.toNanos();
        while (!isTaken(member.id(), piece)) {
          if (System.nanoTime() - patienceEnds > 0) {
            LOG.info("{} did not take the versions of the keys it resolves now", member.id());
            return;
          }
          Thread.sleep(RETRY);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Looks its address up each time: a member may come back with another one. */
  private boolean isTaken(String memberId, byte[] piece) {
    ClusterView now = view.get();
    Member member = now.member(memberId).filter(Member::isAsked).orElse(null);
    if (member == null) {
      return false;
    }
    ControlAddress address = member.address().control();
    try {
      control.offerVersions(address, now.selfId(), piece, DEADLINE);
      return true;
    } catch (ControlException e) {
      LOG.debug("{} did not take versions", memberId, e);
      return false;
    }
  }
}
