package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.read.Namespace;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.admin.metrics.OriginMeters;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.StartException;
import io.blockring.node.config.VolumeOrigin;
import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.Copies;
import io.blockring.origin.OriginLocation;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Problem.Health;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the volumes of this node as its settings and the cluster state say. Those of the settings
 * are open from its start and stay; those of the cluster state are opened, changed and closed when
 * it learns of them. A name that both have is the settings'.
 *
 * <p>What a change takes away stays open for reads under way, an hour at most.
 */
public final class LiveVolumes implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LiveVolumes.class);

  /** The interval between attempts to open a volume. */
  private static final Duration EVERY = Duration.ofSeconds(5);

  private static final Duration LONGEST_READ = Duration.ofHours(1);

  /** Of volumes that changed; the oldest go earlier then. */
  private static final int MAX_LEFT = 32;

  /** A volume as it was; closings are empty when a newer one has its buckets. */
  private record Left(VolumeTable.Bound bound, Deque<Runnable> closings, long untilNanos) {}

  private final String nodeId;
  private final NodeSettings settings;
  private final DeclaredVolumes declared;
  private final VolumeBindings bindings;
  private final int largestBlock;
  private final Consumer<NodeSettings> store;
  private final VolumeTable table;
  private final Mirroring mirroring;
  private final Semaphore changes = new Semaphore(0);

  // Changed under this, which may be held while a file system hangs; so looked at without it.
  private final SortedMap<String, VolumeBindings.Open> live = new ConcurrentSkipListMap<>();

  @GuardedBy("this")
  private final Deque<Left> left = new ArrayDeque<>();

  @GuardedBy("this")
  private final Set<String> shownMirrors = new HashSet<>();

  private volatile Map<String, Problem> problems = Map.of();

  /** What volumes with a source region need besides. */
  public record Mirroring(Mirrors mirrors, Namespace namespace, Metrics metrics) {}

  /**
   * @param largestBlock that this node has buffers for
   * @param store keeps blocks as the volumes of these settings say; may refuse them
   */
  public LiveVolumes(
      String nodeId,
      NodeSettings settings,
      DeclaredVolumes declared,
      VolumeBindings bindings,
      int largestBlock,
      Consumer<NodeSettings> store,
      Mirroring mirroring) {
    this.nodeId = nodeId;
    this.settings = settings;
    this.declared = declared;
    this.bindings = bindings;
    this.largestBlock = largestBlock;
    this.store = store;
    this.table = bindings.table();
    this.mirroring = mirroring;
  }

  /** The settings of a volume that is open here; null for others. */
  public @Nullable VolumeSettings settingsOf(String volume) {
    VolumeBindings.Open open = live.get(volume);
    return open == null ? settings.volumes().get(volume) : open.settings();
  }

  /** The settings of all open volumes, by name. */
  public Map<String, VolumeSettings> openVolumes() {
    Map<String, VolumeSettings> all = new TreeMap<>(settings.volumes());
    live.forEach((name, open) -> all.put(name, open.settings()));
    return all;
  }

  /** The open volumes that show a bucket. */
  public List<BucketVolume> bucketVolumes() {
    List<BucketVolume> volumes = new ArrayList<>();
    for (var open : Stream.concat(bindings.own().stream(), live.values().stream()).toList()) {
      OriginLocation location = open.settings().authoritativeOrigin().location();
      if (location.provider().takesWrites()) {
        volumes.add(new BucketVolume(open.bound(), open.settings(), location));
      }
    }
    return volumes;
  }

  /** Declared volumes that are not open here as they were declared, and outages of buckets. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>(problems.values());
    for (VolumeTable.Bound bound : table.all()) {
      BucketHealth bucket = bound.health();
      BucketHealth.Outage outage = bucket.outage();
      if (outage != null) {
        Health severity = bucket.isStaleAllowed() ? Health.DEGRADED : Health.READERS_AFFECTED;
        String code = "bucket_" + outage.cause().label();
        all.add(Problems.of(severity, code, bound.volume().name(), bucket.describe(outage)));
      }
    }
    return all;
  }

  /** Opens what the cluster state has now, and follows it until the result is closed. */
  public AutoCloseable follow() {
    synchronized (this) {
      bindings.own().forEach(this::mirror);
    }
    apply();
    declared.onChange(changes::release);
    Thread thread = Thread.ofPlatform().name("volumes").daemon().start(this::run);
    return thread::interrupt;
  }

  private void run() {
    try {
      while (true) {
        changes.tryAcquire(EVERY.toMillis(), TimeUnit.MILLISECONDS);
        changes.drainPermits();
        try {
          apply();
        } catch (RuntimeException e) {
          log.error("declared volumes could not be followed; trying again", e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closing
    }
  }

  private synchronized void apply() {
    SortedMap<String, Map<String, String>> wanted = declared.all();
    for (String name : List.copyOf(live.keySet())) {
      if (!wanted.containsKey(name)) {
        remove(name);
        log.info("volume /{} is declared no longer, and closed", name);
      }
    }
    Map<String, Problem> found = new TreeMap<>();
    wanted.forEach(
        (name, given) -> {
          Problem problem = problemOf(name, given);
          if (problem != null) {
            found.put(name, problem);
            if (!problem.equals(problems.get(name))) {
              log.warn("volume /{}: {}", name, problem.getMessage());
            }
          }
        });
    problems = Map.copyOf(found);
    closeLeft(System.nanoTime());
  }

  @GuardedBy("this")
  private @Nullable Problem problemOf(String name, Map<String, String> given) {
    try {
      VolumeSettings volume = DeclaredVolume.read(name, given);
      VolumeSettings set = settings.volumes().get(name);
      if (set == null) {
        open(name, volume);
        return null;
      }
      return set.equals(volume)
          ? null
          : problem(
              Health.DEGRADED,
              "volume_shadowed",
              name,
              "its own settings have a volume of this name, and differ from what is"
                  + " declared: take it out of them");
    } catch (SettingsException e) {
      return notOpen(name, String.join("; ", e.problems()));
    } catch (IllegalArgumentException e) {
      return notOpen(name, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      log.debug("volume /{} could not be opened", name, e);
      return notOpen(name, e.toString()); // It must not hold up the others, nor this node's start.
    }
  }

  private Problem notOpen(String name, String reason) {
    return problem(
        Health.READERS_AFFECTED,
        "volume_not_open",
        name,
        "it is declared, and not open there: " + reason);
  }

  private Problem problem(Health health, String code, String name, String message) {
    return Problems.of(health, code, name, "node " + nodeId + ": " + message);
  }

  @GuardedBy("this")
  private void open(String name, VolumeSettings set) {
    VolumeBindings.Open before = live.get(name);
    if (before != null && before.settings().equals(set)) {
      return;
    }
    VolumeBindings.Open now;
    boolean isSame;
    try {
      requireFit(name, set);
      now = before == null ? null : bindings.change(before, set);
      isSame = now != null;
      now = now == null ? bindings.open(name, set) : now;
    } catch (IllegalArgumentException e) {
      // Under its old id it has the bytes that are meant; under another one it would show others.
      if (before != null && !before.settings().id().equals(set.id())) {
        remove(name);
      }
      throw e;
    }
    live.put(name, now);
    table.put(now.bound());
    if (before != null) {
      leave(before.bound(), isSame ? new ArrayDeque<>() : before.closings());
    }
    if (!isSame) {
      mirror(now);
    }
    log.info("volume /{} is open: {}, id {}", name, set.authoritativeOrigin().url(), set.id());
  }

  /** Refuses what this node must not or cannot have. */
  private void requireFit(String name, VolumeSettings volume) {
    for (VolumeOrigin place : volume.places()) {
      OriginLocation location = place.location();
      String refusal = new AllowedOrigins(settings).refusal(place);
      if (refusal != null) {
        throw new IllegalArgumentException(refusal);
      }
      location.provider().requirePresent(location);
    }
    long blockBytes = volume.blockBytes().bytes();
    if (blockBytes > largestBlock) {
      throw new IllegalArgumentException(
          "blockBytes is %d, and this node was started with buffers for %d: restart it"
              .formatted(blockBytes, largestBlock));
    }
    NodeSettings together = together(name, volume);
    try {
      together.checkOpenFiles();
    } catch (StartException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    volume.places().forEach(place -> place.credentials().requirePresent(settings));
    store.accept(together);
  }

  /** The settings of this node with what is open, but for one volume, which is so or not at all. */
  private NodeSettings together(String name, @Nullable VolumeSettings now) {
    Map<String, VolumeSettings> all = new HashMap<>(settings.volumes());
    live.forEach((other, open) -> all.put(other, open.settings()));
    if (now == null) {
      all.remove(name);
    } else {
      all.put(name, now);
    }
    return settings.withVolumes(all);
  }

  @GuardedBy("this")
  private void mirror(VolumeBindings.Open open) {
    if (!open.settings().isMirror()) {
      mirroring.mirrors().remove(open.name());
      return;
    }
    Copies writer = bindings.writer(open.settings());
    if (writer == null) {
      mirroring.mirrors().add(open.bound(), open.settings());
    } else {
      mirroring.mirrors().add(open.bound(), open.settings(), writer, mirroring.namespace());
    }
    if (shownMirrors.add(open.name())) {
      OriginMeters.bindMirror(
          mirroring.metrics(), mirroring.mirrors(), open.name(), open.bound().copies() != null);
    }
  }

  @GuardedBy("this")
  private void remove(String name) {
    VolumeBindings.Open open = live.remove(name);
    if (open != null) {
      table.remove(name);
      mirroring.mirrors().remove(name);
      leave(open.bound(), open.closings());
      store.accept(together(name, null));
    }
  }

  @GuardedBy("this")
  private void leave(VolumeTable.Bound bound, Deque<Runnable> closings) {
    left.add(new Left(bound, closings, System.nanoTime() + LONGEST_READ.toNanos()));
  }

  @GuardedBy("this")
  private void closeLeft(long nowNanos) {
    while (!left.isEmpty()
        && (left.size() > MAX_LEFT || left.getFirst().untilNanos() - nowNanos < 0)) {
      Left oldest = left.removeFirst();
      table.forget(oldest.bound());
      oldest.closings().forEach(Runnable::run);
    }
  }

  @Override
  public synchronized void close() {
    live.values().forEach(VolumeBindings.Open::close);
    left.forEach(one -> one.closings().forEach(Runnable::run));
  }
}
