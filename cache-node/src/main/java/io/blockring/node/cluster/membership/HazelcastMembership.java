package io.blockring.node.cluster.membership;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.HazelcastInstance;
import io.blockring.node.cluster.MemberClient;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A membership that uses a Hazelcast group, in which no data is stored. Hazelcast starts in the
 * background, and only when a second member is alive.
 */
public final class HazelcastMembership implements Membership {
  private static final Logger LOG = LoggerFactory.getLogger(HazelcastMembership.class);
  private static final Duration RETRY = Duration.ofSeconds(5);
  private static final Duration LOOK_FOR_MEMBERS = Duration.ofSeconds(1);

  private final HazelcastGroup group;
  private final MemberClient control;
  private volatile @Nullable HazelcastGate gate;
  private volatile Runnable onChange = () -> {};
  private final Object lock = new Object();
  private @Nullable HazelcastInstance instance;
  private @Nullable Thread starter;
  private boolean isClosed;
  private volatile Set<String> present = Set.of();

  /**
   * @param group the group's name and the address to listen on
   * @param control proves this node's role with its credentials; belongs to the caller
   */
  public HazelcastMembership(HazelcastGroup group, MemberClient control) {
    this.group = group;
    this.control = control;
  }

  @Override
  public void start(
      String nodeId, Supplier<Map<String, MemberAddress>> members, Runnable onChange) {
    synchronized (lock) {
      if (isClosed || starter != null) {
        return;
      }
      HazelcastGate opened = new HazelcastGate(nodeId, members, control);
      gate = opened;
      this.onChange = onChange;
      starter =
          Thread.ofPlatform().name("hazelcast-start").daemon().start(() -> join(nodeId, opened));
    }
  }

  private void join(String nodeId, HazelcastGate gate) {
    try {
      do {
        Thread.sleep(LOOK_FOR_MEMBERS);
      } while (gate.others().isEmpty());
      while (!tryToJoin(nodeId, gate)) {
        Thread.sleep(RETRY);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean tryToJoin(String nodeId, HazelcastGate gate) {
    try {
      adopt(HazelcastGroup.start(group.config(nodeId, gate::others), gate, gate::secure));
      return true;
    } catch (RuntimeException e) {
      LOG.warn(
          "Hazelcast could not start on {}:{} ({}): trying again in {} s; until then this node"
              + " calls every member to see who is alive",
          group.bindHost(),
          group.port(),
          e.toString(),
          RETRY.toSeconds());
      synchronized (lock) {
        return isClosed; // Hazelcast may have swallowed the interrupt.
      }
    }
  }

  private void adopt(HazelcastInstance joined) {
    synchronized (lock) {
      if (isClosed) {
        joined.getLifecycleService().terminate();
        return;
      }
      instance = joined;
    }
    joined.getCluster().addMembershipListener(new Listener(() -> refresh(joined)));
    // A merge after a split replaces the members without an event for each.
    joined.getLifecycleService().addLifecycleListener(event -> refresh(joined));
    refresh(joined);
  }

  private void refresh(HazelcastInstance joined) {
    if (!joined.getLifecycleService().isRunning()) {
      return;
    }
    Set<Member> members = joined.getCluster().getMembers();
    present =
        members.stream()
            .map(member -> member.getAttribute(HazelcastGroup.NODE_ID))
            .filter(Objects::nonNull)
            .collect(Collectors.toUnmodifiableSet());
    onChange.run();
  }

  @Override
  public boolean admit(String challenge) {
    HazelcastGate opened = gate;
    return opened != null && opened.admit(challenge);
  }

  @Override
  public Set<String> present() {
    return present;
  }

  /** Ends without Hazelcast's graceful hand-over: there is nothing to hand over. */
  @Override
  public void close() {
    HazelcastInstance running;
    synchronized (lock) {
      isClosed = true;
      running = instance;
      if (starter != null) {
        starter.interrupt();
      }
    }
    if (running != null) {
      running.getLifecycleService().terminate();
    }
    present = Set.of();
  }

  /** Hazelcast's events all mean the same here: read the members again. */
  private record Listener(Runnable refresh) implements MembershipListener {

    @Override
    public void memberAdded(MembershipEvent event) {
      refresh.run();
    }

    @Override
    public void memberRemoved(MembershipEvent event) {
      refresh.run();
    }
  }
}
