package io.blockring.client.cluster;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Routes;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.ring.RingParameters;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.VolumeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as a process outside of it sees it. It asks a node for the topology every two
 * seconds, and at once when a reply names another ring. It picks that node by chance, so that the
 * watches of a fleet spread over all nodes, and keeps it until it does not answer.
 */
public final class ClusterWatch implements Routes, AutoCloseable {
  private static final Duration EVERY = Duration.ofSeconds(2);

  /** How long each node may take to send the topology. */
  private static final Duration CALL_DEADLINE = Duration.ofSeconds(2);

  /** A ring that changes makes many replies differ. One answer serves them all. */
  private static final Duration BURST = Duration.ofMillis(50);

  /** The seeds are asked when this many members have not answered. */
  private static final int MAX_MEMBERS_ASKED = 8;

  private record View(
      Topology topology,
      Ring ring,
      Map<String, io.blockring.wire.v1.Member> byId,
      List<VolumeInfo> volumes) {}

  private record Answer(ControlAddress node, Topology topology) {}

  private final ControlClient control;
  private final List<ControlAddress> seeds;
  private final String zone;
  private final @Nullable Path file;
  private final PeriodicTask watcher =
      PeriodicTask.onVirtualThread("cluster-watch", EVERY, this::refresh).gatheringWakeUps(BURST);
  private volatile View view;

  /** The node that answered the last refresh. Only the watcher uses it. */
  private @Nullable ControlAddress source;

  /**
   * Asks the seeds in order until one answers.
   *
   * @param zone the zone of this process; if it is empty, every member is near
   * @param file keeps the latest topology. If it exists, it is used in place of the first answer
   * @param patience how long seeds that time out are asked again; they get a second chance in any
   *     case
   * @throws ControlException if no seed answers
   */
  public ClusterWatch(
      ControlClient control,
      List<ControlAddress> seeds,
      String zone,
      @Nullable Path file,
      Duration patience)
      throws ControlException {
    this.zone = zone;
    this.control = control;
    this.seeds = List.copyOf(seeds);
    this.file = file;
    Topology saved = load(file);
    this.view = view(saved != null ? saved : firstAnswer(patience), null);
    save(view.topology());
    watcher.start();
  }

  /** Returns the volumes in the order of their names. Several may have the same id. */
  public List<VolumeInfo> volumes() {
    return view.volumes();
  }

  /** How many members keep each block of a volume; 1 for one that is not known. */
  public int replicasOf(VolumeId volume) {
    for (VolumeInfo known : view.volumes()) {
      if (known.id().equals(volume)) {
        return known.replicas();
      }
    }
    return 1;
  }

  @Override
  public List<Member> candidates(long placementHash, int replicas) {
    return candidates(placementHash, replicas, MAX_CANDIDATES);
  }

  @Override
  public List<Member> allCandidates(long placementHash) {
    return candidates(placementHash, 1, Integer.MAX_VALUE);
  }

  private List<Member> candidates(long placementHash, int replicas, int most) {
    View now = view;
    int slot = now.ring().slotOf(placementHash);
    Set<Member> alive = new LinkedHashSet<>();
    Set<Member> away = new LinkedHashSet<>();
    Consumer<RingMember> add =
        next -> {
          io.blockring.wire.v1.Member member = now.byId().get(next.id());
          if (member != null && !member.getIsolated()) {
            (member.getAlive() ? alive : away).add(routed(member));
          }
        };
    if (replicas > 1) {
      now.ring().owners(slot, replicas).forEach(add);
    }
    for (RingMember next : now.ring().failoverWalk(slot)) {
      if (alive.size() >= most) {
        break;
      }
      add.accept(next);
    }
    // We may still reach a member that looks away to the node that we asked, so it comes last.
    alive.addAll(away);
    return List.copyOf(alive).subList(0, Math.min(alive.size(), most));
  }

  @Override
  public Optional<Member> member(String id) {
    return Optional.ofNullable(view.byId().get(id))
        .filter(member -> member.getAlive() && !member.getIsolated())
        .map(this::routed);
  }

  @Override
  public String fingerprint() {
    return view.topology().getRingFingerprint();
  }

  /** A reply came from another ring than ours: ask again now. Returns at once. */
  public void refreshNow() {
    watcher.wake();
  }

  @Override
  public void close() {
    watcher.close();
  }

  private void refresh() {
    try {
      Answer answer = ask(known(), view.topology());
      source = answer.node();
      if (!answer.topology().equals(view.topology())) {
        save(answer.topology());
        view = view(answer.topology(), view);
      }
    } catch (ControlException e) {
      // Nobody answers. The known topology stays, and each read reports its own failure.
    }
  }

  private static @Nullable Topology load(@Nullable Path file) {
    try {
      return file == null ? null : Topology.parseFrom(Files.readAllBytes(file));
    } catch (IOException e) {
      return null;
    }
  }

  private void save(Topology topology) {
    if (file == null) {
      return;
    }
    try {
      Path draft = Files.write(Path.of(file + ".new"), topology.toByteArray());
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      // The next process starts from an older topology, or asks the seeds.
    }
  }

  /**
   * Returns some living members, the last source first. Then come the seeds, which help when every
   * known member has moved.
   */
  private List<ControlAddress> known() {
    List<ControlAddress> living = new ArrayList<>();
    view.topology().getMembersList().stream()
        .filter(io.blockring.wire.v1.Member::getAlive)
        .forEach(
            member -> living.add(new ControlAddress(member.getHost(), member.getControlPort())));
    Collections.shuffle(living);
    if (source != null && living.remove(source)) {
      living.addFirst(source);
    }
    Set<ControlAddress> addresses =
        new LinkedHashSet<>(living.subList(0, Math.min(MAX_MEMBERS_ASKED, living.size())));
    addresses.addAll(seeds);
    return List.copyOf(addresses);
  }

  /**
   * A first call also makes the connection, which alone may use up the deadline in a new JVM on a
   * busy host. So after a timeout the seeds are asked again. A refusal comes at once, and is final.
   */
  private Topology firstAnswer(Duration patience) throws ControlException {
    long end = System.nanoTime() + patience.toNanos();
    for (boolean isFirst = true; ; isFirst = false) {
      long begun = System.nanoTime();
      try {
        return ask(seeds, Topology.getDefaultInstance()).topology();
      } catch (ControlException e) {
        long now = System.nanoTime();
        if (now - begun < CALL_DEADLINE.toNanos() || (!isFirst && now - end > 0)) {
          throw e;
        }
      }
    }
  }

  private Answer ask(List<ControlAddress> nodes, Topology known) throws ControlException {
    ControlException last = null;
    for (ControlAddress node : nodes) {
      try {
        return new Answer(node, control.topology(node, known, CALL_DEADLINE));
      } catch (ControlException e) {
        if (last != null) {
          e.addSuppressed(last);
        }
        last = e;
      }
    }
    throw new ControlException(
        ControlException.Kind.UNAVAILABLE,
        "none of %s sent the topology%s"
            .formatted(nodes, last == null ? "" : "; the last error: " + last.getMessage()),
        last);
  }

  private static View view(Topology topology, @Nullable View before) {
    Map<String, io.blockring.wire.v1.Member> byId = new HashMap<>();
    topology.getMembersList().forEach(member -> byId.put(member.getId(), member));
    List<VolumeInfo> volumes =
        topology.getVolumesList().stream()
            .map(volume -> volume(volume, topology))
            .sorted(Comparator.comparing(VolumeInfo::name))
            .toList();
    Ring ring =
        before != null
                && before.topology().getRingFingerprint().equals(topology.getRingFingerprint())
            ? before.ring()
            : ring(topology);
    return new View(topology, ring, byId, volumes);
  }

  private static VolumeInfo volume(VolumeStatus volume, Topology topology) {
    return new VolumeInfo(
        volume.getName(),
        VolumeId.parse(volume.getId()),
        volume.getBlockBytes(),
        Math.max(1, volume.getReplicas()),
        Duration.ofMillis(topology.getFreshnessMillisOrDefault(volume.getName(), 0)));
  }

  /** Builds the ring, which takes some tenths of a second by default. */
  public static Ring ring(Topology topology) {
    var ring = topology.getRing();
    return Ring.of(
            new RingParameters(ring.getSlotBits(), ring.getEpsilonPpm(), ring.getSeed()),
            topology.getMembersList().stream()
                .map(member -> new RingMember(member.getId(), member.getWeight(), member.getZone()))
                .toList())
        .compact();
  }

  private Member routed(io.blockring.wire.v1.Member member) {
    return new Member(
        member.getId(),
        member.getHost(),
        member.getBlockPort(),
        member.getControlPort(),
        false,
        zone.isEmpty() || zone.equals(member.getZone()));
  }
}
