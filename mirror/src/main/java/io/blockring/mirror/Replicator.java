package io.blockring.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.MirrorStatus;
import io.blockring.wire.v1.MirrorStatus.Copied;
import io.blockring.wire.v1.MirrorStatus.Lag;
import io.blockring.wire.v1.MirrorStatus.State;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies what a mirror's own bucket lacks, at intervals. A run compares both buckets, and then a
 * few workers copy one object each. Current copies are skipped, so any node can continue a run that
 * was broken off, and two runs at the same time are harmless. Nothing is ever deleted.
 */
public final class Replicator implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Replicator.class);
  private static final int WORKERS = 2;
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /**
   * The limits of a replicator.
   *
   * @param bytesPerSecond the rate of all workers together
   * @param interval the pause between the end of a run and the next
   * @param settling the pause before the first run, in which members find each other
   * @param callTimeout the timeout of one request, or of the transfer of one part
   */
  public record Limits(
      long bytesPerSecond, Duration interval, Duration settling, Duration callTimeout) {}

  /**
   * The source region. Names come from its bucket. Versions and bytes come through the cluster, so
   * that a block crosses the link once for readers and replicator together.
   */
  public record Source(Origin origin, Namespace cluster, VolumeInfo volume) {}

  private final String volume;
  private final Source source;
  private final Copies own;
  private final Limits limits;
  private final BooleanSupplier isRunner;
  private final Consumer<MirrorStatus> listener;
  private final TokenBucket rate;
  private final BucketDiff comparison;
  private final Counts progress;
  private final PeriodicTask task;

  /** The pause before the next look. Only the task uses it. */
  private Duration pause = POLL_INTERVAL;

  private volatile boolean isClosed;

  /**
   * @param own the mirror's bucket, with timeouts for large requests; the replicator closes it
   * @param isRunner whether this node is the one that copies now
   * @param listener receives a report, at least with every change of state
   */
  public Replicator(
      String node,
      Source source,
      Copies own,
      Limits limits,
      BooleanSupplier isRunner,
      Consumer<MirrorStatus> listener) {
    this.volume = source.volume().name();
    this.source = source;
    this.own = own;
    this.limits = limits;
    this.isRunner = isRunner;
    this.listener = listener;
    this.rate = new TokenBucket(limits::bytesPerSecond, Duration.ZERO, System::nanoTime);
    this.comparison = new BucketDiff(source, own, limits.callTimeout().toNanos());
    this.progress = new Counts(node);
    this.task =
        new PeriodicTask(
            Thread.ofVirtual().name("mirror-" + volume).factory(), () -> pause, this::runIfRunner);
  }

  public void start() {
    task.startAfter(limits.settling());
  }

  /** Returns the progress of this node's runs. */
  public MirrorStatus report() {
    return progress.report();
  }

  private void runIfRunner() throws InterruptedException {
    pause = POLL_INTERVAL;
    if (isRunner.getAsBoolean()) {
      run();
      pause = limits.interval();
    }
  }

  /** Compares the buckets once, and copies what is missing. */
  void run() throws InterruptedException {
    try {
      progress.comparing();
      publish();
      Lag lag = compare();
      progress.compared(lag);
      if (lag.getObjects() > 0) {
        progress.copying();
        publish();
        copyAll();
      }
      progress.waiting();
    } catch (OriginException e) {
      progress.unreachable(String.valueOf(e.getMessage()));
      log.warn("mirror of {}: {}; tried again in {}", volume, e.getMessage(), limits.interval());
    } catch (RuntimeException e) {
      progress.unreachable(e.toString());
      log.error("mirror of {}: a run broke; tried again in {}", volume, limits.interval(), e);
    }
    publish();
  }

  /** Walks both buckets, and counts what is missing. */
  private Lag compare() throws OriginException {
    Lag.Builder lag = Lag.newBuilder();
    BucketDiff.Walk walk = comparison.walk();
    for (ListPage.Entry object; !isClosed && (object = walk.next()) != null; ) {
      long written = object.lastModifiedEpochMillis();
      long oldest = lag.getOldestEpochMillis();
      lag.setObjects(lag.getObjects() + 1);
      lag.setBytes(lag.getBytes() + object.size());
      lag.setOldestEpochMillis(oldest == 0 ? written : Math.min(oldest, written));
    }
    return lag.build();
  }

  /** Walks both buckets again. Each worker takes the next missing object from that walk. */
  private void copyAll() throws OriginException, InterruptedException {
    try (PeriodicTask reporter =
        PeriodicTask.onVirtualThread("mirror-report-" + volume, REPORT_INTERVAL, this::publish)) {
      reporter.start();
      BoundedThreads.forEach(WORKERS, Collections.nCopies(WORKERS, comparison.walk()), this::work);
    }
  }

  private void work(BucketDiff.Walk walk) throws OriginException, InterruptedException {
    CopyJob job = new CopyJob(source, own, rate, limits.callTimeout(), progress::stored);
    try {
      // Another node can take over between two objects.
      for (ListPage.Entry object;
          (object = walk.next()) != null && !isClosed && isRunner.getAsBoolean(); ) {
        copy(job, object);
      }
    } catch (Error e) {
      // Memory may have run out. The other worker and the next run copy the rest.
      progress.failed("a worker broke: " + e);
      log.error("mirror of {}: a worker broke", volume, e);
    }
  }

  private void copy(CopyJob job, ListPage.Entry object) throws InterruptedException {
    try {
      long bytes = job.copy(object.name());
      progress.settled(object, bytes > 0 || object.size() == 0);
    } catch (ReadException | OriginException | IOException e) {
      progress.failed(String.valueOf(e.getMessage()));
      log.debug("mirror of {}: {} is not copied now", volume, object.name(), e);
    } catch (RuntimeException e) {
      progress.failed(object.name() + ": " + e);
      log.error("mirror of {}: copying {} broke", volume, object.name(), e);
    }
  }

  private void publish() {
    listener.accept(progress.report());
  }

  @Override
  public void close() {
    isClosed = true;
    task.close();
    own.close();
  }

  /** Counts what one replicator does, and makes its reports. Safe for many threads. */
  private static final class Counts {
    private static final double NANOS = 1e9;

    @GuardedBy("this")
    private final MirrorStatus.Builder status = MirrorStatus.newBuilder().setState(State.STARTING);

    @GuardedBy("this")
    private final Copied.Builder copied = Copied.newBuilder();

    @GuardedBy("this")
    private long copyingSinceNanos;

    @GuardedBy("this")
    private long copiedAtStart;

    Counts(String node) {
      status.setNode(node);
    }

    synchronized void comparing() {
      status.setState(State.COMPARING);
    }

    synchronized void compared(Lag found) {
      status.setLag(found).setComparedEpochMillis(System.currentTimeMillis()).clearTrouble();
    }

    synchronized void copying() {
      status.setState(State.COPYING);
      copyingSinceNanos = System.nanoTime();
      copiedAtStart = copied.getBytes();
    }

    synchronized void stored(long bytes) {
      copied.setBytes(copied.getBytes() + bytes);
    }

    /** An object is no longer missing. */
    synchronized void settled(ListPage.Entry object, boolean isCopied) {
      copied.setObjects(copied.getObjects() + (isCopied ? 1 : 0));
      Lag.Builder lag = status.getLagBuilder();
      lag.setObjects(Math.max(0, lag.getObjects() - 1));
      lag.setBytes(Math.max(0, lag.getBytes() - object.size()));
    }

    synchronized void failed(String why) {
      status.setFailedCopies(status.getFailedCopies() + 1);
      status.setTrouble(why);
    }

    synchronized void waiting() {
      status.setState(State.WAITING);
      // While objects are missing, the next comparison finds which is the oldest now.
      if (status.getLag().getObjects() == 0) {
        status.getLagBuilder().clearOldestEpochMillis();
      }
    }

    synchronized void unreachable(String why) {
      status.setState(State.UNREACHABLE);
      status.setTrouble(why);
    }

    synchronized MirrorStatus report() {
      boolean isCopying = status.getState() == State.COPYING;
      double seconds = Math.max(0.001, (System.nanoTime() - copyingSinceNanos) / NANOS);
      long rate = isCopying ? (long) ((copied.getBytes() - copiedAtStart) / seconds) : 0;
      return status.setCopied(copied).setBytesPerSecond(rate).build();
    }
  }
}
