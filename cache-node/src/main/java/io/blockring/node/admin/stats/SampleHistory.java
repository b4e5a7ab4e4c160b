package io.blockring.node.admin.stats;

import com.google.common.collect.EvictingQueue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.wire.v1.StatsSample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * The last hour of this node's counters, one sample every {@link #STEP}, in memory of a fixed size.
 * It begins with a sample of zeros at the start of the process. Safe for many threads.
 */
public final class SampleHistory implements AutoCloseable {
  /** The time between two samples. */
  public static final Duration STEP = Duration.ofSeconds(5);

  /** How long samples are kept. */
  public static final Duration KEPT = Duration.ofHours(1);

  private static final int CAPACITY = (int) KEPT.dividedBy(STEP) + 1;

  private final LongFunction<StatsSample> counters;
  private final LongSupplier clockMillis;

  // The oldest sample is first.
  @GuardedBy("this")
  private final Queue<StatsSample> samples = EvictingQueue.create(CAPACITY);

  private final PeriodicTask task =
      PeriodicTask.onVirtualThread("stats-history", STEP, this::sample);

  /**
   * @param counters takes a sample and stamps it with its argument; must not block
   * @param clockMillis the time of day, but never set back
   */
  public SampleHistory(LongFunction<StatsSample> counters, LongSupplier clockMillis) {
    this.counters = counters;
    this.clockMillis = clockMillis;
    samples.add(StatsSample.newBuilder().setEpochMillis(clockMillis.getAsLong()).build());
  }

  /** Begins to take samples by itself. */
  public void start() {
    task.start();
  }

  /** Takes a sample without keeping it. */
  public StatsSample now() {
    return counters.apply(clockMillis.getAsLong());
  }

  /** Takes a sample and keeps it in place of the oldest. */
  void sample() {
    StatsSample now = now();
    synchronized (this) {
      samples.add(now);
    }
  }

  /**
   * Returns the samples of a window, the oldest first. The list begins just before the window and
   * ends with a new sample, so each moment of the window lies between two samples.
   */
  public List<StatsSample> last(Duration window) {
    StatsSample now = now();
    long oldest = now.getEpochMillis() - window.toMillis();
    List<StatsSample> last = new ArrayList<>();
    synchronized (this) {
      for (StatsSample sample : samples) {
        if (sample.getEpochMillis() <= oldest) {
          last.clear();
        }
        last.add(sample);
      }
    }
    last.add(now);
    return last;
  }

  @Override
  public void close() {
    task.close();
  }
}
