package io.blockring.node.cluster.membership;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.HazelcastInstance;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.node.cluster.MemberClient;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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
  private final CompletableFuture<HazelcastInstance> instance = new CompletableFuture<>();
  private final PeriodicTask starter =
      PeriodicTask.onPlatformThread("hazelcast-start", LOOK_FOR_MEMBERS, this::join);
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
    gate = new HazelcastGate(nodeId, members, control);
    this.onChange = onChange;
    starter.start();
  }

  private void join() throws InterruptedException {
    HazelcastGate gate = Objects.requireNonNull(this.gate);
    try {
      if (!gate.others().isEmpty()) {
        adopt(HazelcastGroup.start(group.config(gate.nodeId, gate::others), gate, gate::secure));
      }
    } catch (RuntimeException e) {
      LOG.warn(
          "Hazelcast could not start on {}:{} ({}): trying again in {} s; until then this node"
              + " calls every member to see who is alive",
          group.bindHost(),
          group.port(),
          e.toString(),
          RETRY.toSeconds());
      Thread.sleep(RETRY.minus(LOOK_FOR_MEMBERS));
    }
  }

  private void adopt(HazelcastInstance joined) {
    starter.stop();
    joined.getCluster().addMembershipListener(new Listener(() -> refresh(joined)));
    // A merge after a split replaces the members without an event for each.
    joined.getLifecycleService().addLifecycleListener(event -> refresh(joined));
    refresh(joined);
    instance.complete(joined);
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
    starter.close();
    // An instance that is still starting ends as soon as it has started.
    instance.thenAccept(running -> running.getLifecycleService().terminate());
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
