package io.blockring.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.origin.Copies;
import io.blockring.wire.v1.MirrorStatus;
import io.blockring.wire.v1.MirrorStatus.Copied;
import io.blockring.wire.v1.MirrorStatus.Lag;
import io.blockring.wire.v1.MirrorStatus.State;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies what a mirror's own bucket lacks, again and again: compares both buckets, then copies with
 * a few workers, one object each. What is there is passed over, so a run that was broken off, here
 * or on another node, goes on where it ended; two at once are harmless. Nothing is ever deleted.
 */
public final class Replicator implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Replicator.class);
  private static final int WORKERS = 2;
  private static final int QUEUE = 100;
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /**
   * What a replicator may take.
   *
   * @param bytesPerSecond stored at most, over all workers
   * @param interval between the end of a run and the next
   * @param settling before the first run: members find each other meanwhile
   * @param callTimeout of one question, or of one part's way
   */
  public record Limits(
      long bytesPerSecond, Duration interval, Duration settling, Duration callTimeout) {}

  private final String volume;
  private final SourceReads source;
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
   * @param volume for messages
   * @param own set up with waits for large requests; belongs to the replicator
   * @param isRunner whether this node is the one that copies now
   * @param listener receives a report, at least with every change of state
   */
  public Replicator(
      String volume,
      String node,
      SourceReads source,
      Copies own,
      Limits limits,
      BooleanSupplier isRunner,
      Consumer<MirrorStatus> listener) {
    this.volume = volume;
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

  /** How far this node's own runs are. */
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

  /** One comparison, and the copying of what it found. */
  void run() throws InterruptedException {
    try {
      progress.comparing();
      publish();
      comparison.walk(
          object -> {
            progress.lacks(object);
            return !isClosed;
          });
      progress.compared();
      if (progress.report().getLag().getObjects() > 0) {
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

  /** Walks again and hands what is missing to the workers, who keep the walk from running ahead. */
  private void copyAll() throws OriginException, InterruptedException {
    BlockingQueue<ListPage.Entry> queue = new ArrayBlockingQueue<>(QUEUE);
    AtomicBoolean isWalked = new AtomicBoolean();
    List<Thread> workers = new ArrayList<>();
    for (int i = 1; i <= WORKERS; i++) {
      workers.add(
          Thread.ofVirtual().name("mirror-" + volume + "-" + i).start(() -> work(queue, isWalked)));
    }
    try (PeriodicTask reporter =
        PeriodicTask.onVirtualThread("mirror-report-" + volume, REPORT_INTERVAL, this::publish)) {
      reporter.start();
      comparison.walk(object -> offered(queue, object, workers));
      isWalked.set(true);
      for (Thread worker : workers) {
        worker.join();
      }
    } finally {
      isWalked.set(true);
      workers.forEach(Thread::interrupt);
    }
  }

  private boolean offered(
      BlockingQueue<ListPage.Entry> queue, ListPage.Entry object, List<Thread> workers)
      throws InterruptedException {
    while (!queue.offer(object, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
      if (isOver() || workers.stream().noneMatch(Thread::isAlive)) {
        return false;
      }
    }
    return !isOver();
  }

  /** Another node can take over between two objects. */
  private boolean isOver() {
    return isClosed || !isRunner.getAsBoolean();
  }

  private void work(BlockingQueue<ListPage.Entry> queue, AtomicBoolean isWalked) {
    CopyJob job = new CopyJob(source, own, rate, limits.callTimeout(), progress::stored);
    try {
      while (!isOver()) {
        boolean wasWalked = isWalked.get();
        ListPage.Entry object = queue.poll(POLL_INTERVAL.toMillis() / 10, TimeUnit.MILLISECONDS);
        if (object != null) {
          copy(job, object);
        } else if (wasWalked) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the run ends early
    } catch (Error e) {
      // Out of memory, say: this worker ends, the rest is left to the other one and the next run.
      progress.failed("a worker broke: " + e);
      throw e;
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

  /** Counts of one replicator, made into reports. Safe for many threads. */
  private static final class Counts {
    private static final double NANOS = 1e9;

    @GuardedBy("this")
    private final MirrorStatus.Builder status = MirrorStatus.newBuilder().setState(State.STARTING);

    @GuardedBy("this")
    private final Copied.Builder copied = Copied.newBuilder();

    @GuardedBy("this")
    private final Lag.Builder found = Lag.newBuilder(); // by the comparison that is running

    @GuardedBy("this")
    private long copyingSinceNanos;

    @GuardedBy("this")
    private long copiedAtStart;

    Counts(String node) {
      status.setNode(node);
    }

    synchronized void comparing() {
      status.setState(State.COMPARING);
      found.clear();
    }

    synchronized void lacks(ListPage.Entry object) {
      found.setObjects(found.getObjects() + 1);
      found.setBytes(found.getBytes() + object.size());
      long written = object.lastModifiedEpochMillis();
      long oldest = found.getOldestEpochMillis();
      found.setOldestEpochMillis(oldest == 0 ? written : Math.min(oldest, written));
    }

    synchronized void compared() {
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
