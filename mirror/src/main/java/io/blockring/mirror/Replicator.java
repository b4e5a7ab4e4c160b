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
  private final CopyJob job;
  private final long[] currentCopies = new long[BucketDiff.REMEMBERED];
  private final PeriodicTask task;

  @GuardedBy("this")
  private final MirrorStatus.Builder status = MirrorStatus.newBuilder().setState(State.STARTING);

  // The rate in a report is that since the copying began.
  private volatile long copyingSinceNanos;
  private volatile long copiedAtStart;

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
    var rate = new TokenBucket(limits::bytesPerSecond, Duration.ZERO, System::nanoTime);
    this.job = new CopyJob(source, own, rate, limits.callTimeout(), this::stored);
    status.setNode(node);
    this.task =
        new PeriodicTask(
            Thread.ofVirtual().name("mirror-" + volume).factory(), () -> pause, this::runIfRunner);
  }

  public void start() {
    task.startAfter(limits.settling());
  }

  /** Returns the progress of this node's runs. */
  public synchronized MirrorStatus report() {
    double seconds = Math.max(0.001, (System.nanoTime() - copyingSinceNanos) / 1e9);
    long rate = (long) ((status.getCopied().getBytes() - copiedAtStart) / seconds);
    return status.setBytesPerSecond(status.getState() == State.COPYING ? rate : 0).build();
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
      publish(now -> now.setState(State.COMPARING));
      Lag lag = compare();
      copyingSinceNanos = System.nanoTime();
      copiedAtStart = report().getCopied().getBytes();
      publish(now ->
          now.setState(lag.getObjects() > 0 ? State.COPYING : State.WAITING)
              .setLag(lag)
              .setComparedEpochMillis(System.currentTimeMillis())
              .clearTrouble());
      if (lag.getObjects() > 0) {
        copyAll();
        publish(now -> now.setState(State.WAITING));
      }
    } catch (OriginException e) {
      publish(now -> now.setState(State.UNREACHABLE).setTrouble(String.valueOf(e.getMessage())));
      log.warn("mirror of {}: {}; tried again in {}", volume, e.getMessage(), limits.interval());
    } catch (RuntimeException e) {
      publish(now -> now.setState(State.UNREACHABLE).setTrouble(e.toString()));
      log.error("mirror of {}: a run broke; tried again in {}", volume, limits.interval(), e);
    }
  }

  private BucketDiff walk() {
    return new BucketDiff(source, own, limits.callTimeout().toNanos(), currentCopies);
  }

  /** Walks both buckets, and counts what is missing. */
  private Lag compare() throws OriginException {
    Lag.Builder lag = Lag.newBuilder();
    BucketDiff walk = walk();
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
        PeriodicTask.onVirtualThread(
            "mirror-report-" + volume, REPORT_INTERVAL, () -> listener.accept(report()))) {
      reporter.start();
      BoundedThreads.forEach(WORKERS, Collections.nCopies(WORKERS, walk()), this::work);
    }
  }

  private void work(BucketDiff walk) throws OriginException, InterruptedException {
    try {
      // Another node can take over between two objects.
      for (ListPage.Entry object;
          (object = walk.next()) != null && !isClosed && isRunner.getAsBoolean(); ) {
        copy(object);
      }
    } catch (Error e) {
      // Memory may have run out. The other worker and the next run copy the rest.
      failed("a worker broke: " + e);
      log.error("mirror of {}: a worker broke", volume, e);
    }
  }

  private void copy(ListPage.Entry object) throws InterruptedException {
    try {
      long bytes = job.copy(object);
      settled(object, bytes > 0 || object.size() == 0);
    } catch (ReadException | OriginException | IOException e) {
      failed(String.valueOf(e.getMessage()));
      log.debug("mirror of {}: {} is not copied now", volume, object.name(), e);
    } catch (RuntimeException e) {
      failed(object.name() + ": " + e);
      log.error("mirror of {}: copying {} broke", volume, object.name(), e);
    }
  }

  private void publish(Consumer<MirrorStatus.Builder> change) {
    synchronized (this) {
      change.accept(status);
    }
    listener.accept(report());
  }

  private synchronized void stored(long bytes) {
    status.getCopiedBuilder().setBytes(status.getCopied().getBytes() + bytes);
  }

  /** An object is no longer missing. While others are, the next comparison finds the oldest. */
  private synchronized void settled(ListPage.Entry object, boolean isCopied) {
    status.getCopiedBuilder().setObjects(status.getCopied().getObjects() + (isCopied ? 1 : 0));
    Lag.Builder lag = status.getLagBuilder();
    lag.setObjects(Math.max(0, lag.getObjects() - 1));
    lag.setBytes(Math.max(0, lag.getBytes() - object.size()));
    if (lag.getObjects() == 0) {
      lag.clearOldestEpochMillis();
    }
  }

  private synchronized void failed(String why) {
    status.setFailedCopies(status.getFailedCopies() + 1).setTrouble(why);
  }

  @Override
  public void close() {
    isClosed = true;
    task.close();
    own.close();
  }
}
