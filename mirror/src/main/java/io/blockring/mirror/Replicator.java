package io.blockring.mirror;

import io.blockring.client.ReadException;
import io.blockring.client.origin.Copies;
import io.blockring.client.origin.ListPage;
import io.blockring.client.rate.TokenBucket;
import io.blockring.client.read.OriginException;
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

  private final String mount;
  private final SourceReads source;
  private final Copies own;
  private final Limits limits;
  private final BooleanSupplier isRunner;
  private final Consumer<MirrorStatus> listener;
  private final TokenBucket rate;
  private final BucketDiff comparison;
  private final Counts progress;
  private final Thread thread;
  private volatile boolean isClosed;

  /**
   * @param mount for messages
   * @param own set up with waits for large requests; belongs to the replicator
   * @param isRunner whether this node is the one that copies now
   * @param listener receives a report, at least with every change of state
   */
  public Replicator(
      String mount,
      String node,
      SourceReads source,
      Copies own,
      Limits limits,
      BooleanSupplier isRunner,
      Consumer<MirrorStatus> listener) {
    this.mount = mount;
    this.source = source;
    this.own = own;
    this.limits = limits;
    this.isRunner = isRunner;
    this.listener = listener;
    this.rate = new TokenBucket(limits::bytesPerSecond, Duration.ZERO, System::nanoTime);
    this.comparison = new BucketDiff(source, own, limits.callTimeout().toNanos());
    this.progress = new Counts(node);
    this.thread = Thread.ofVirtual().name("mirror-" + mount).unstarted(this::runOn);
  }

  public void start() {
    thread.start();
  }

  /** How far this node's own runs are. */
  public MirrorStatus report() {
    return progress.report();
  }

  private void runOn() {
    try {
      Thread.sleep(limits.settling());
      while (!isClosed) {
        if (isRunner.getAsBoolean()) {
          run();
          Thread.sleep(limits.interval());
        } else {
          Thread.sleep(POLL_INTERVAL);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closing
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
      log.warn("mirror of {}: {}; tried again in {}", mount, e.getMessage(), limits.interval());
    } catch (RuntimeException e) {
      progress.unreachable(e.toString());
      log.error("mirror of {}: a run broke; tried again in {}", mount, limits.interval(), e);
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
          Thread.ofVirtual().name("mirror-" + mount + "-" + i).start(() -> work(queue, isWalked)));
    }
    Thread reporter =
        Thread.ofVirtual().name("mirror-report-" + mount).start(this::publishPeriodically);
    try {
      comparison.walk(object -> offered(queue, object, workers));
      isWalked.set(true);
      for (Thread worker : workers) {
        worker.join();
      }
    } finally {
      isWalked.set(true);
      workers.forEach(Thread::interrupt);
      reporter.interrupt();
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
      log.debug("mirror of {}: {} is not copied now", mount, object.name(), e);
    } catch (RuntimeException e) {
      progress.failed(object.name() + ": " + e);
      log.error("mirror of {}: copying {} broke", mount, object.name(), e);
    }
  }

  private void publishPeriodically() {
    try {
      while (true) {
        Thread.sleep(REPORT_INTERVAL);
        publish();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the run ends
    }
  }

  private void publish() {
    listener.accept(progress.report());
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
    own.close();
  }

  /** Counts of one replicator, made into reports. Safe for many threads. */
  private static final class Counts {
    private static final double NANOS = 1e9;

    private final String node;
    // All below: guarded by this.
    private State state = State.STARTING;
    private long lagObjects = -1;
    private long lagBytes;
    private long oldestEpochMillis;
    private long foundObjects;
    private long foundBytes;
    private long foundOldest;
    private long comparedEpochMillis;
    private long copiedObjects;
    private long copiedBytes;
    private long failedCopies;
    private String trouble = "";
    private long copyingSinceNanos;
    private long copiedAtStart;

    Counts(String node) {
      this.node = node;
    }

    synchronized void comparing() {
      state = State.COMPARING;
      foundObjects = 0;
      foundBytes = 0;
      foundOldest = 0;
    }

    synchronized void lacks(ListPage.Entry object) {
      foundObjects++;
      foundBytes += object.size();
      long written = object.lastModifiedEpochMillis();
      foundOldest = foundOldest == 0 ? written : Math.min(foundOldest, written);
    }

    synchronized void compared() {
      lagObjects = foundObjects;
      lagBytes = foundBytes;
      oldestEpochMillis = foundOldest;
      comparedEpochMillis = System.currentTimeMillis();
      trouble = "";
    }

    synchronized void copying() {
      state = State.COPYING;
      copyingSinceNanos = System.nanoTime();
      copiedAtStart = copiedBytes;
    }

    synchronized void stored(long bytes) {
      copiedBytes += bytes;
    }

    /** An object is no longer missing. */
    synchronized void settled(ListPage.Entry object, boolean isCopied) {
      copiedObjects += isCopied ? 1 : 0;
      lagObjects = Math.max(0, lagObjects - 1);
      lagBytes = Math.max(0, lagBytes - object.size());
    }

    synchronized void failed(String why) {
      failedCopies++;
      trouble = why;
    }

    synchronized void waiting() {
      state = State.WAITING;
      if (lagObjects == 0) {
        oldestEpochMillis = 0; // else the next comparison finds which is the oldest now
      }
    }

    synchronized void unreachable(String why) {
      state = State.UNREACHABLE;
      trouble = why;
    }

    synchronized MirrorStatus report() {
      boolean isCopying = state == State.COPYING;
      double seconds = Math.max(0.001, (System.nanoTime() - copyingSinceNanos) / NANOS);
      MirrorStatus.Builder report =
          MirrorStatus.newBuilder()
              .setNode(node)
              .setState(state)
              .setCopied(Copied.newBuilder().setObjects(copiedObjects).setBytes(copiedBytes))
              .setFailedCopies(failedCopies)
              .setBytesPerSecond(isCopying ? (long) ((copiedBytes - copiedAtStart) / seconds) : 0)
              .setComparedEpochMillis(comparedEpochMillis)
              .setTrouble(trouble);
      if (lagObjects >= 0) {
        report.setLag(
            Lag.newBuilder()
                .setObjects(lagObjects)
                .setBytes(lagBytes)
                .setOldestEpochMillis(oldestEpochMillis));
      }
      return report.build();
    }
  }
}
