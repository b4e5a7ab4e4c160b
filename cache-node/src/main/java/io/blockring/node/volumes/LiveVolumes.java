package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.StartException;
import io.blockring.node.config.VolumeSettings;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Problem.Health;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link VolumeTable} as the settings and the cluster state say, and probes the origins.
 * The volumes of the settings are open from the start and stay. Declared volumes are opened,
 * changed and closed when this node learns of them. Where both have a name, the settings win.
 */
public final class LiveVolumes implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LiveVolumes.class);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);
  private static final Duration PROBE_TICK = Duration.ofMillis(250);

  private final String nodeId;
  private final NodeSettings settings;
  private final DeclaredVolumes declared;
  private final VolumeFactory factory;
  private final VolumeTable table;
  private final Mirrors mirrors;
  private final Consumer<NodeSettings> store;
  private final Consumer<Volume> onOpen;
  private final PeriodicTask following =
      PeriodicTask.onPlatformThread("volumes", RETRY_INTERVAL, this::apply);
  private final PeriodicTask probes =
      PeriodicTask.onVirtualThread("probes", PROBE_TICK, this::probe);

  /** Readers take no lock, because a hanging file system may hold it. */
  private volatile Map<String, Problem> problems = Map.of();

  /**
   * @param mirrors belongs to this from now on
   * @param store keeps blocks as the volumes of these settings say; it may refuse them
   * @param onOpen learns of each volume that got new connections
   */
  public LiveVolumes(
      String nodeId,
      DeclaredVolumes declared,
      VolumeFactory factory,
      VolumeTable table,
      Mirrors mirrors,
      Consumer<NodeSettings> store,
      Consumer<Volume> onOpen) {
    this.nodeId = nodeId;
    this.settings = declared.own();
    this.declared = declared;
    this.factory = factory;
    this.table = table;
    this.mirrors = mirrors;
    this.store = store;
    this.onOpen = onOpen;
  }

  /**
   * Opens all volumes, and follows the cluster state from now on.
   *
   * @throws StartException when a volume of the settings cannot be opened
   */
  public synchronized void start() throws StartException {
    for (Map.Entry<String, VolumeSettings> entry : settings.volumes().entrySet()) {
      try {
        put(factory.open(entry.getKey(), entry.getValue()));
      } catch (IllegalArgumentException e) {
        throw new StartException("volumes." + entry.getKey() + ": " + e.getMessage(), e);
      }
    }
    probes.startNow();
    declared.onChange(following::wake);
    apply();
    following.start();
  }

  private void probe() {
    table.all().forEach(Volume::probeIfDue);
  }

  /** Returns the outages of origins, and the declared volumes that are not open as declared. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>(problems.values());
    for (Volume volume : table.all()) {
      BucketHealth bucket = volume.health();
      BucketHealth.Outage outage = bucket.outage();
      if (outage != null) {
        Health severity = bucket.isStaleAllowed() ? Health.DEGRADED : Health.READERS_AFFECTED;
        String code = "bucket_" + outage.cause().label();
        all.add(Problems.of(severity, code, volume.name(), bucket.describe(outage)));
      }
    }
    return all;
  }

  private synchronized void apply() {
    SortedMap<String, Map<String, String>> wanted = declared.all();
    for (Volume volume : table.all()) {
      if (!wanted.containsKey(volume.name()) && !settings.volumes().containsKey(volume.name())) {
        remove(volume);
        log.info("volume /{} is declared no longer, and closed", volume.name());
      }
    }
    Map<String, Problem> found = new TreeMap<>();
    wanted.forEach((name, given) -> {
      Problem problem = problemOf(name, given);
      if (problem != null) {
        found.put(name, problem);
        if (!problem.equals(problems.get(name))) {
          log.warn("volume /{}: {}", name, problem.getMessage());
        }
      }
    });
    problems = Map.copyOf(found);
    table.closeRetired(false);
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
      String clash =
          "its own settings have a volume of this name, and differ from what is"
              + " declared: take it out of them";
      return set.equals(volume) ? null : problem(Health.DEGRADED, "volume_shadowed", name, clash);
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
    String message = "it is declared, and not open there: " + reason;
    return problem(Health.READERS_AFFECTED, "volume_not_open", name, message);
  }

  private Problem problem(Health health, String code, String name, String message) {
    return Problems.of(health, code, name, "node " + nodeId + ": " + message);
  }

  @GuardedBy("this")
  private void open(String name, VolumeSettings set) {
    Volume before = table.byName(name);
    if (before != null && before.settings().equals(set)) {
      return;
    }
    try {
      factory.requireFit(set);
      NodeSettings together = settingsWith(Map.of(name, set));
      together.checkOpenFiles();
      store.accept(together);
      put(before == null ? factory.open(name, set) : factory.change(before, set));
    } catch (IllegalArgumentException | StartException e) {
      // With the same id, the old volume still shows the bytes that are meant.
      if (before != null && !before.id().equals(set.id())) {
        remove(before);
      }
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    log.info("volume /{} is open: {}, id {}", name, set.authoritativeOrigin().url(), set.id());
  }

  /** Returns this node's settings with all open volumes, of which these replace their namesakes. */
  private NodeSettings settingsWith(Map<String, VolumeSettings> changed) {
    Map<String, VolumeSettings> all = new HashMap<>(changed);
    table.all().forEach(volume -> all.putIfAbsent(volume.name(), volume.settings()));
    return settings.withVolumes(all);
  }

  @GuardedBy("this")
  private void put(Volume volume) {
    if (table.put(volume.name(), volume)) {
      mirrors.put(volume);
      onOpen.accept(volume);
    }
  }

  @GuardedBy("this")
  private void remove(Volume volume) {
    table.put(volume.name(), null);
    mirrors.remove(volume.name());

    store.accept(settingsWith(Map.of()));
  }

  @Override
  public void close() {
    following.close();
    probes.close();
    synchronized (this) {
      mirrors.close();
      table.all().forEach(Volume::close);
      table.closeRetired(true);
    }
  }
}
