package io.blockring.node.metadata;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.names.ObjectName;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.metadata.KnownVersions.Entry;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends {@link KnownVersions} to other members. A replacement goes to every member. A version goes
 * to the key's first candidates, as many as its volume has replicas, so that it outlives its
 * resolver. A member that was away, or missed a message, catches up from every other member: an
 * event reaches it even if the node that took the event is gone.
 */
public final class VersionHandover implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(VersionHandover.class);
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  /** The pause between two rounds, in which changes collect into batches. */
  private static final Duration PAUSE = Duration.ofMillis(100);

  private static final int MAX_WAITING = 50_000;
  private static final int BATCH = 1_000;

  private final KnownVersions versions;
  private final VolumeTable volumes;
  private final MemberClient control;
  private final Supplier<ClusterView> view;
  private final BlockingQueue<Entry> waiting = new LinkedBlockingQueue<>(MAX_WAITING);
  private final LongAdder sent = new LongAdder();

  /** Members that have to catch up. They get no single changes until then. */
  private final Set<String> behind = ConcurrentHashMap.newKeySet();

  private final List<PeriodicTask> tasks =
      List.of(
          PeriodicTask.onVirtualThread("version-handover", PAUSE, this::sendChanges),
          PeriodicTask.onVirtualThread("version-catch-up", PAUSE, this::catchUp));

  /** The members that could be asked in the last view; used by {@link #follow} alone. */
  private Set<String> asked = Set.of();

  public VersionHandover(
      KnownVersions versions,
      VolumeTable volumes,
      MemberClient control,
      Supplier<ClusterView> view) {
    this.versions = versions;
    this.volumes = volumes;
    this.control = control;
    this.view = view;
  }

  public void start() {
    versions.onChange(
        entry -> {
          if (!waiting.offer(entry)) {
            view.get().members().forEach(member -> behind.add(member.id()));
          }
        });
    tasks.forEach(PeriodicTask::startNow);
  }

  /**
   * Takes what another member sent.
   *
   * @throws IllegalArgumentException when the sender is no member, or the bytes are damaged
   */
  public void take(String fromMember, byte[] encoded) {
    if (view.get().member(fromMember).isEmpty()) {
      throw new IllegalArgumentException("versions from '" + fromMember + "', which is no member");
    }
    try {
      versions.learn(encoded);
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** Notes the members that come back. Call it with every view, in order; it does not block. */
  public void follow(ClusterView now) {
    now.asked().stream().filter(id -> !asked.contains(id)).forEach(behind::add);
    asked = now.asked();
  }

  private void sendChanges() {
    List<Entry> changes = new ArrayList<>();
    if (waiting.drainTo(changes) > 0) {
      send(view.get(), changes.stream(), member -> !behind.contains(member.id()));
      sent.add(changes.stream().filter(entry -> entry.metadata() == null).count());
    }
  }

  @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The set is a concurrent one.
  private void catchUp() {
    Set<String> reachable = new HashSet<>();
    for (String id : behind) {
      Member member = view.get().member(id).orElse(null);
      if (member == null || member.isSelf()) {
        behind.remove(id);
      } else if (offer(member, List.of())) { // An empty offer tests whether it answers.
        behind.remove(id); // This comes before the walk, so that no change is missed.
        reachable.add(id);
      }
    }
    if (!reachable.isEmpty()) {
      send(view.get(), versions.entries(), member -> reachable.contains(member.id()));
    }
  }

  /** Sends each member its entries after the ring has changed, and waits for the calls to end. */
  public void send(ClusterView now) {
    send(now, versions.entries(), _ -> true);
  }

  private void send(ClusterView now, Stream<Entry> entries, Predicate<Member> isMeant) {
    Map<Member, List<Entry>> byMember = new HashMap<>();
    entries.forEach(
        entry -> {
          for (Member member :
              entry.metadata() == null ? now.members() : resolvers(now, entry.name())) {
            if (!member.isSelf() && isMeant.test(member)) {
              byMember.computeIfAbsent(member, _ -> new ArrayList<>()).add(entry);
            }
          }
        });
    try (ExecutorService calls = Executors.newVirtualThreadPerTaskExecutor()) {
      byMember.forEach((member, share) -> calls.execute(() -> offer(member, share)));
    }
  }

  private List<Member> resolvers(ClusterView now, ObjectName name) {
    Volume volume = volumes.byId(name.volume());
    List<Member> candidates = now.candidates(name.placement().hash(0));
    return candidates.subList(
        0, Math.min(candidates.size(), volume == null ? 1 : volume.info().replicas()));
  }

  /** Makes at least one call to a live member. A member that does not take all has to catch up. */
  private boolean offer(Member member, List<Entry> entries) {
    try {
      for (int from = 0; member.isAlive(); from += BATCH) {
        int to = Math.min(entries.size(), from + BATCH);
        byte[] batch = KnownVersions.encode(entries.subList(from, to).iterator());
        control.offerVersions(member.address().control(), view.get().selfId(), batch, DEADLINE);
        if (to == entries.size()) {
          return true;
        }
      }
    } catch (IOException e) {
      log.debug("{} did not take versions: {}", member.id(), e.getMessage());
    }
    behind.add(member.id());
    return false;
  }

  /** Returns the number of changes that wait to be sent. */
  public int waiting() {
    return waiting.size();
  }

  /** Returns the number of replaced keys that were sent to the reachable members. */
  public long sent() {
    return sent.sum();
  }

  @Override
  public void close() {
    tasks.forEach(PeriodicTask::close);
  }
}
