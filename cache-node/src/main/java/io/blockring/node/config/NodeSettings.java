package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;

import com.sun.management.UnixOperatingSystemMXBean;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.HostShare;
import io.blockring.client.names.VolumeId;
import io.blockring.client.units.ByteSize;
import io.blockring.origin.OriginLimits;
import io.blockring.store.StoreSettings;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/** All settings of a node. Each component of the node gets its own section only. */
public record NodeSettings(
    Member node,
    ClusterSettings cluster,
    PortSettings ports,
    SecuritySettings security,
    BlockStoreSettings store,
    Memory memory,
    LimitSettings limits,
    Timeouts timeouts,
    Handoff handoff,
    Map<String, CredentialSettings> credentials,
    Map<String, VolumeSettings> volumes) {

  /** The ring's own limit: 2^20. */
  private static final int MAX_WEIGHT = 1 << 20;

  /** Files a node has open besides connections, requests and disks: jars, logs, event loops. */
  private static final int OWN_FILES = 512;

  private static final int FILES_PER_DISK = 64;

  /** All floors together may take this share. The rest is for volumes without a floor. */
  private static final double MAX_FLOORS = 0.9;

  /** Section {@code node}: who this node is. */
  public record Member(Path stateDir, String id, String host, String zone, String weight) {

    public Member {
      check(
          host.isEmpty() || ControlAddress.isHost(host),
          "host",
          "'" + host + "'",
          "a host name or an IP address");
      boolean isWeight =
          weight.equals("auto")
              || (weight.matches("\\d{1,7}") && Integer.parseInt(weight) <= MAX_WEIGHT);
      check(isWeight, "weight", "'" + weight + "'", "auto or between 0 and " + MAX_WEIGHT);
    }
  }

  /** Section {@code memory}: other members' blocks in this process's own memory, off the heap. */
  public record Memory(Amount size) {}

  /** Section {@code timeouts}: deadlines of calls to others, and of a shutdown. */
  public record Timeouts(Duration peer, Duration shutdownDelay) {
    /** The time for a whole read whose reader names no deadline. */
    public static final Duration READ = Duration.ofMinutes(1);

    /** Returns the time for a control call to a peer. */
    public Duration control() {
      return peer.plus(peer.dividedBy(3));
    }

    /** Returns how long responses under way may take after the delay. */
    public Duration shutdown() {
      return Duration.ofSeconds(Math.max(20, 4 * shutdownDelay.toSeconds()));
    }
  }

  /** Section {@code handoff}: how a node gives blocks to their new owners. */
  public record Handoff(Amount rate) {
    public Handoff {
      check(
          rate.bytes(100L << 20, 1 << 20) >= 1 << 20, "rate", rate, "at least 1MiB a second or 1%");
    }
  }

  public NodeSettings {
    String missing = ports.isLoopback() ? "" : security.missingBeyondLoopback();
    if (!missing.isEmpty()) {
      throw new IllegalArgumentException(
          ("ports.host: %s is not loopback, so more is needed: %s. Or say --insecure: anyone who"
                  + " reaches the ports then reads and changes everything")
              .formatted(ports.host(), missing));
    }
    if (ports.host().equals("0.0.0.0") && node.host().isEmpty()) {
      throw new IllegalArgumentException(
          "ports.host: is 0.0.0.0, so set node.host to what others reach this node by");
    }
    credentials.forEach((name, entry) ->
        check(
            entry.entry().isEmpty() || entry.anonymous(),
            "credentials." + name + ".entry",
            "'" + entry.entry() + "'",
            "allowed: name that entry where you name '" + name + "'"));
    checkVolumes(volumes, store.budgetBytes(node));
  }

  private static void checkVolumes(Map<String, VolumeSettings> volumes, long budget) {
    Map<VolumeId, String> names = new HashMap<>();
    double floors = 0;
    for (String name : new TreeSet<>(volumes.keySet())) {
      VolumeSettings volume = Objects.requireNonNull(volumes.get(name));
      VolumeSettings.checkName(name);
      double floor = volume.store().floor().fractionOf(budget);
      check(
          floor <= volume.store().ceiling().fractionOf(budget),
          "volumes." + name + ".store.floor",
          volume.store().floor(),
          "at most its ceiling, %s of %s"
              .formatted(volume.store().ceiling(), new ByteSize(budget)));
      String other = names.putIfAbsent(volume.id(), name);
      floors += other == null ? floor : 0;
      // Only one freshness and one credential can hold for a version.
      if (other != null && !volume.equals(volumes.get(other))) {
        throw new IllegalArgumentException(
            ("volumes.%s: '%s' and '%s' are one origin with one blockBytes and identity, so they"
                    + " share blocks and versions: make their other settings equal too, or give one"
                    + " another blockBytes")
                .formatted(name, other, name));
      }
    }
    if (floors > MAX_FLOORS) {
      throw new IllegalArgumentException(
          "volumes: their store.floor are %.0f %% of the budget of %s together, must be at most %.0f %%"
              .formatted(100 * floors, new ByteSize(budget), 100 * MAX_FLOORS));
    }
  }

  /** The host at which others reach this node. */
  public String advertisedHost() {
    return node.host().isEmpty() ? ports.host() : node.host();
  }

  /** The region that the S3 port names, so that clients can keep that of their bucket. */
  public String region() {
    return new TreeMap<>(volumes)
        .values().stream()
            .map(volume -> volume.origin().options().getOrDefault("region", ""))
            .filter(region -> !region.isEmpty())
            .findFirst()
            .orElse("us-east-1");
  }

  /** The share of the ring that this node asks for. */
  public int weightUnits() {
    return node.weight().equals("auto")
        ? (int) Math.clamp(store.budgetBytes(node) >> 30, 1, MAX_WEIGHT)
        : Integer.parseInt(node.weight());
  }

  /** How many files may be open at the same time. */
  public long openFilesNeeded() {
    long origins = volumes.values().stream().mapToLong(volume -> volume.places().size()).sum();
    // The origins share the buffers, so only one is at its limit.
    long requests =
        (origins - 1) * OriginLimits.DEFAULT.maxConcurrentRequests()
            + HostShare.requests(MemoryPlan.of(this).inFlightBytes());
    long ofDisks = 0;
    for (BlockStoreSettings.Disk disk : store.disksOr(node)) {
      ofDisks += FILES_PER_DISK + 2L * StoreSettings.segmentFiles(disk.path(), disk.budgetBytes());
    }
    return OWN_FILES + limits.portDescriptors() + requests + ofDisks;
  }

  /** Refuses to start when this process may open fewer files than it may need. */
  public void checkOpenFiles() throws StartException {
    long needed = openFilesNeeded();
    long allowed =
        ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class)
            .getMaxFileDescriptorCount();
    boolean isUnlimited = allowed < 0;
    if (!isUnlimited && allowed < needed) {
      throw new StartException(
          ("this process may open %d files, but may need %d: raise the limit (ulimit -n %d,"
                  + " LimitNOFILE=%d) or lower limits.connections")
              .formatted(allowed, needed, needed, needed));
    }
  }

  /** These settings with other volumes. */
  public NodeSettings withVolumes(Map<String, VolumeSettings> other) {
    return new NodeSettings(
        node,
        cluster,
        ports,
        security,
        store,
        memory,
        limits,
        timeouts,
        handoff,
        credentials,
        Map.copyOf(other));
  }
}
