package io.blockring.node.volumes;

import io.blockring.client.flow.Breaker;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.TierName;
import io.blockring.mirror.OwnBucket;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.admin.metrics.OriginMeters;
import io.blockring.node.config.CredentialSettings;
import io.blockring.node.config.MountOrigin;
import io.blockring.node.config.MountSettings;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.origin.BudgetedOrigin;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.providers.Origins;
import io.blockring.origin.s3.S3Relay;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Opens mounts: connects them to the buckets and directories behind them, and probes those. The
 * mounts of the settings are open as long as this is.
 */
public final class MountBindings implements AutoCloseable {
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(2);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /** Requests of a replicator at once. */
  private static final int WRITES = 8;

  /**
   * A mount with its buckets open.
   *
   * @param relay null unless the mount is writable
   * @param closings of its buckets, in order
   */
  record Open(
      MountTable.Bound bound,
      MountSettings settings,
      @Nullable S3Relay relay,
      Deque<Runnable> closings)
      implements AutoCloseable {
    String name() {
      return bound.mount().name();
    }

    @Override
    public void close() {
      closings.forEach(Runnable::run);
    }
  }

  private record Place(String mount, TierName tier) {}

  private final NodeSettings settings;
  private final Budgets budgets;
  private final Metrics metrics;

  /** Counts go on when a mount is opened anew: guarded by this. */
  private final Map<Place, OriginCounters> counters = new HashMap<>();

  private final Set<String> shownBudgets = ConcurrentHashMap.newKeySet();
  private final List<Open> own;
  private final MountTable table = new MountTable(List.of());
  private final ScheduledExecutorService probes =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("probes").factory());

  public MountBindings(NodeSettings settings, Budgets budgets, Metrics metrics)
      throws StartException {
    this.settings = settings;
    this.budgets = budgets;
    this.metrics = metrics;
    this.own = openOwn();
    own.forEach(open -> table.put(open.bound()));
    probes.scheduleWithFixedDelay(
        () -> table.all().forEach(bound -> bound.health().probeIfDue()),
        0,
        250,
        TimeUnit.MILLISECONDS);
  }

  /** The mounts of the settings. */
  List<Open> own() {
    return own;
  }

  /** All that are open, for readers. */
  public MountTable table() {
    return table;
  }

  @Override
  public void close() {
    probes.shutdownNow();
    own.forEach(Open::close);
  }

  private List<Open> openOwn() throws StartException {
    List<Open> open = new ArrayList<>();
    for (Map.Entry<String, MountSettings> entry : settings.mounts().entrySet()) {
      try {
        open.add(open(entry.getKey(), entry.getValue()));
      } catch (IllegalArgumentException e) {
        open.forEach(Open::close);
        throw new StartException("mounts." + entry.getKey() + ": " + e.getMessage(), e);
      }
    }
    return open;
  }

  /**
   * Opens a mount; asks nothing of its buckets.
   *
   * @throws IllegalArgumentException when this node lacks what it needs; the message names it
   */
  Open open(String name, MountSettings set) {
    Deque<Runnable> closings = new ArrayDeque<>();
    try {
      return new Open(bind(name, set, closings), set, relay(set, closings), closings);
    } catch (RuntimeException e) {
      closings.forEach(Runnable::run);
      throw e;
    }
  }

  /**
   * Changes a mount that is open.
   *
   * @return null when its buckets must be opened anew for that
   */
  @Nullable Open change(Open before, MountSettings set) {
    MountSettings old = before.settings();
    boolean areSame =
        old.origin().equals(set.origin())
            && old.source().equals(set.source())
            && old.mirror().equals(set.mirror())
            && old.staleIfError().equals(set.staleIfError())
            && old.writable() == set.writable()
            && old.id().equals(set.id());
    if (!areSame) {
      return null;
    }
    MountTable.Bound bound = before.bound();
    budget(bound.mount().name(), set, counted(bound.mount().name(), bound.tier()));
    return new Open(
        new MountTable.Bound(
            mount(bound.mount().name(), set),
            bound.origin(),
            set.freshness().longest(),
            bound.buckets(),
            bound.tier(),
            bound.copies(),
            bound.health()),
        set,
        before.relay(),
        before.closings());
  }

  private static Namespace.Mount mount(String name, MountSettings set) {
    return new Namespace.Mount(
        name, set.id(), (int) set.blockBytes().bytes(), set.replicas(), set.freshness().longest());
  }

  private MountTable.Bound bind(String name, MountSettings set, Deque<Runnable> closings) {
    TierName tier = set.isMirror() ? TierName.SOURCE_REGION : TierName.ORIGIN;
    OriginCounters counted = counted(name, tier);
    Origin origin = Origins.open(settings(set.truth(), set), counted);
    closings.push(origin::close);
    // The probe is a GET, because the answer to a HEAD has no error code.
    BucketHealth health =
        new BucketHealth(
            name,
            deadlineNanos -> BucketHealth.probe(origin, deadlineNanos),
            counted::progress,
            set.isMirror() ? set.mirror().sourcePatience() : BucketHealth.PROBE_TIMEOUT,
            set.staleIfError(),
            System::nanoTime);
    OwnBucket copies =
        set.isMirror() && set.origin().isGiven() ? ownBucket(name, set, closings) : null;
    Origin budgeted = new BudgetedOrigin(origin, budget(name, set, counted));
    return MountTable.bind(
        mount(name, set), budgeted, set.freshness().longest(), tier, copies, health);
  }

  private @Nullable S3Relay relay(MountSettings set, Deque<Runnable> closings) {
    if (!set.writable() || !(set.origin().location() instanceof OriginLocation.Bucket place)) {
      return null;
    }
    S3Relay relay = new S3Relay(place.bucket(), settings(set.origin(), set));
    closings.push(relay::close);
    return relay;
  }

  private OriginBudget budget(String name, MountSettings set, OriginCounters counted) {
    OriginBudget.Limits limits =
        new OriginBudget.Limits(
            set.budget().bytesPerSecond().bytes(),
            set.budget().bytesPerDay().bytes(),
            set.budget().readerReserve());
    OriginBudget budget =
        budgets.open(name, set.id(), (int) set.blockBytes().bytes(), limits, counted);
    if (shownBudgets.add(name)) {
      OriginMeters.bindBudget(metrics, name, budget);
      OriginMeters.bindOutage(metrics, name, table);
    }
    return budget;
  }

  /** Asked once and given up soon: there is another bucket to ask. */
  private OwnBucket ownBucket(String name, MountSettings set, Deque<Runnable> closings) {
    Duration patience = set.mirror().ownPatience();
    OriginSettings usual = settings(set.origin(), set);
    Duration connect = set.origin().connectTimeout();
    OriginLimits limits =
        usual
            .limits()
            .withMaxAttempts(1)
            .withTimeouts(connect.compareTo(patience) < 0 ? connect : patience, patience, patience);
    var copies =
        Origins.openCopies(
            usual.withLimits(limits), settings(set.source(), set), counted(name, TierName.ORIGIN));
    closings.push(copies::close);
    return new OwnBucket(
        copies,
        new Breaker(FIRST_PAUSE, LONGEST_PAUSE, System::nanoTime),
        patience,
        set.origin().maxConcurrentRequests(),
        System::nanoTime);
  }

  /**
   * Opens the mirror's bucket of a mirror once more, for the replicator: uploads take their time.
   *
   * @return null when nothing is to be copied there; belongs to the caller
   */
  @Nullable Copies writer(MountSettings set) {
    if (!set.isMirror() || !set.origin().isGiven() || !set.mirror().replicate()) {
      return null;
    }
    OriginSettings settings = settings(set.origin(), set);
    OriginLimits limits = settings.limits().withMaxConcurrentRequests(WRITES);
    return Origins.openCopies(
        settings.withLimits(limits), settings(set.source(), set), new OriginCounters());
  }

  private synchronized OriginCounters counted(String mount, TierName tier) {
    return counters.computeIfAbsent(
        new Place(mount, tier),
        place -> {
          OriginCounters counted = new OriginCounters();
          OriginMeters.bind(metrics, mount, tier, counted);
          return counted;
        });
  }

  /** How this node signs requests to a place. */
  private static CredentialSettings credentials(NodeSettings settings, MountOrigin place) {
    CredentialSettings given = place.credentials();
    if (given.entry().isEmpty()) {
      return given;
    }
    CredentialSettings entry = settings.credentials().get(given.entry());
    if (entry == null) {
      throw new IllegalArgumentException(
          "credentials.entry '%s' is not in section credentials of this node's settings, which has %s"
              .formatted(given.entry(), new TreeSet<>(settings.credentials().keySet())));
    }
    return entry;
  }

  /**
   * Refuses a mount whose credentials this node does not have.
   *
   * @throws IllegalArgumentException which says what is missing
   */
  void requireCredentials(MountSettings set) {
    for (MountOrigin place : set.places()) {
      String file = credentials(settings, place).file();
      if (!file.isEmpty() && !Files.isReadable(Path.of(file))) {
        throw new IllegalArgumentException(
            "credentials.entry '%s' names file %s, which cannot be read"
                .formatted(place.credentials().entry(), file));
      }
    }
  }

  private OriginSettings settings(MountOrigin place, MountSettings set) {
    return originSettings(settings, place, set);
  }

  /** How a node with these settings reaches one place of a mount. */
  public static OriginSettings originSettings(
      NodeSettings settings, MountOrigin place, MountSettings set) {
    CredentialSettings credentials = credentials(settings, place);
    return new OriginSettings(
        place.location(),
        place.access(),
        set.identity(),
        credentials.source(),
        credentials.roleArn(),
        place.limits(),
        place.upwardLinks());
  }
}
