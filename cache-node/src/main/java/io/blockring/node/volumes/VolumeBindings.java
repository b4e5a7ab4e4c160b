package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Breaker;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.TierName;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.admin.metrics.OriginMeters;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.BudgetedOrigin;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Opens volumes: connects them to the buckets and directories behind them, and probes those. The
 * volumes of the settings are open as long as this is.
 */
public final class VolumeBindings implements AutoCloseable {
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(2);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /** Requests of a replicator at once. */
  private static final int WRITES = 8;

  /**
   * A volume with its buckets open.
   *
   * @param closings of its buckets, in order
   */
  record Open(VolumeTable.Bound bound, VolumeSettings settings, Deque<Runnable> closings)
      implements AutoCloseable {
    String name() {
      return bound.volume().name();
    }

    @Override
    public void close() {
      closings.forEach(Runnable::run);
    }
  }

  private record Place(String volume, TierName tier) {}

  private final NodeSettings settings;
  private final Budgets budgets;
  private final Metrics metrics;

  /** Counts go on when a volume is opened anew. */
  @GuardedBy("this")
  private final Map<Place, OriginCounters> counters = new HashMap<>();

  private final Set<String> shownBudgets = ConcurrentHashMap.newKeySet();
  private final List<Open> own;
  private final VolumeTable table = new VolumeTable(List.of());
  private final ScheduledExecutorService probes =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("probes").factory());

  public VolumeBindings(NodeSettings settings, Budgets budgets, Metrics metrics)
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

  /** The volumes of the settings. */
  List<Open> own() {
    return own;
  }

  /** All that are open, for readers. */
  public VolumeTable table() {
    return table;
  }

  @Override
  public void close() {
    probes.shutdownNow();
    own.forEach(Open::close);
  }

  private List<Open> openOwn() throws StartException {
    List<Open> open = new ArrayList<>();
    for (Map.Entry<String, VolumeSettings> entry : settings.volumes().entrySet()) {
      try {
        open.add(open(entry.getKey(), entry.getValue()));
      } catch (IllegalArgumentException e) {
        open.forEach(Open::close);
        throw new StartException("volumes." + entry.getKey() + ": " + e.getMessage(), e);
      }
    }
    return open;
  }

  /**
   * Opens a volume; asks nothing of its buckets.
   *
   * @throws IllegalArgumentException when this node lacks what it needs; the message names it
   */
  Open open(String name, VolumeSettings set) {
    Deque<Runnable> closings = new ArrayDeque<>();
    try {
      return new Open(bind(name, set, closings), set, closings);
    } catch (RuntimeException e) {
      closings.forEach(Runnable::run);
      throw e;
    }
  }

  /**
   * Changes a volume that is open.
   *
   * @return null when its buckets must be opened anew for that
   */
  @Nullable Open change(Open before, VolumeSettings set) {
    VolumeSettings old = before.settings();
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
    VolumeTable.Bound bound = before.bound();
    budget(bound.volume().name(), set, counted(bound.volume().name(), bound.tier()));
    return new Open(
        new VolumeTable.Bound(
            volume(bound.volume().name(), set),
            bound.origin(),
            set.freshness().longest(),
            bound.buckets(),
            bound.tier(),
            bound.copies(),
            bound.health()),
        set,
        before.closings());
  }

  private static VolumeInfo volume(String name, VolumeSettings set) {
    return new VolumeInfo(
        name, set.id(), (int) set.blockBytes().bytes(), set.replicas(), set.freshness().longest());
  }

  private VolumeTable.Bound bind(String name, VolumeSettings set, Deque<Runnable> closings) {
    TierName tier = set.isMirror() ? TierName.SOURCE_REGION : TierName.ORIGIN;
    OriginCounters counted = counted(name, tier);
    Origin origin = Origins.open(set.authoritativeOrigin().settings(settings, set), counted);
    closings.push(origin::close);
    // The probe is a GET, because the answer to a HEAD has no error code.
    BucketHealth health =
        new BucketHealth(
            name,
            deadlineNanos -> BucketHealth.probe(origin, deadlineNanos),
            counted::progress,
            set.isMirror() ? set.mirror().sourceTimeout() : BucketHealth.PROBE_TIMEOUT,
            set.staleIfError(),
            System::nanoTime);
    LocalBucket copies =
        set.isMirror() && set.origin().isGiven() ? localBucket(name, set, closings) : null;
    Origin budgeted = new BudgetedOrigin(origin, budget(name, set, counted));
    return VolumeTable.bind(
        volume(name, set), budgeted, set.freshness().longest(), tier, copies, health);
  }

  private OriginBudget budget(String name, VolumeSettings set, OriginCounters counted) {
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
  private LocalBucket localBucket(String name, VolumeSettings set, Deque<Runnable> closings) {
    Duration timeout = set.mirror().localTimeout();
    OriginSettings usual = set.origin().settings(settings, set);
    Duration connect = set.origin().connectTimeout();
    OriginLimits limits =
        usual
            .limits()
            .withMaxAttempts(1)
            .withTimeouts(connect.compareTo(timeout) < 0 ? connect : timeout, timeout, timeout);
    var copies =
        Origins.openCopies(
            usual.withLimits(limits),
            set.source().settings(settings, set),
            counted(name, TierName.ORIGIN));
    closings.push(copies::close);
    return new LocalBucket(
        copies,
        new Breaker(FIRST_PAUSE, LONGEST_PAUSE, System::nanoTime),
        timeout,
        set.origin().maxConcurrentRequests(),
        System::nanoTime);
  }

  /**
   * Opens the mirror's bucket of a mirror once more, for the replicator: uploads take their time.
   *
   * @return null when nothing is to be copied there; belongs to the caller
   */
  @Nullable Copies writer(VolumeSettings set) {
    if (!set.isMirror() || !set.origin().isGiven() || !set.mirror().replicate()) {
      return null;
    }
    OriginSettings usual = set.origin().settings(settings, set);
    OriginLimits limits = usual.limits().withMaxConcurrentRequests(WRITES);
    return Origins.openCopies(
        usual.withLimits(limits), set.source().settings(settings, set), new OriginCounters());
  }

  private synchronized OriginCounters counted(String volume, TierName tier) {
    return counters.computeIfAbsent(
        new Place(volume, tier),
        place -> {
          OriginCounters counted = new OriginCounters();
          OriginMeters.bind(metrics, volume, tier, counted);
          return counted;
        });
  }
}
