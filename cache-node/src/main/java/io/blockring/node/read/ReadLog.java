package io.blockring.node.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.read.ReadScope;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs failed and slow steps of reads with their trace id, so that one search finds a read on every
 * node. A read whose id starts with {@code debug} is logged however it ends. Lines per second are
 * limited, because an outage fails many reads at once. Safe for many threads.
 */
public final class ReadLog {
  private static final Logger LOG = LoggerFactory.getLogger(ReadLog.class);
  private static final long SLOW_NANOS = 1_000_000_000;
  private static final String DEBUG = "debug";

  private final Consumer<String> out;
  private final LongSupplier nanoTime;

  // Each reason has its own limit, so that slow and marked reads never hide a failure.
  private final TokenBucket failed;
  private final TokenBucket slow;
  private final TokenBucket marked;

  @GuardedBy("this")
  private long suppressed;

  public ReadLog() {
    this(LOG::info, System::nanoTime);
  }

  ReadLog(Consumer<String> out, LongSupplier nanoTime) {
    this.out = out;
    this.nanoTime = nanoTime;
    this.failed = new TokenBucket(10, 10, nanoTime);
    this.slow = new TokenBucket(10, 10, nanoTime);
    this.marked = new TokenBucket(1_000, 1_000, nanoTime);
  }

  /**
   * A step has ended. Its text is made only when it is logged.
   *
   * @param failure null when the step succeeded
   */
  public void ended(ReadScope scope, long begunNanos, Object step, @Nullable Object failure) {
    long now = nanoTime.getAsLong();
    // A reader that has left is no failure of the cluster.
    boolean hasFailed = failure != null && !Thread.currentThread().isInterrupted();
    if (hasFailed || now - begunNanos >= SLOW_NANOS || scope.traceId().startsWith(DEBUG)) {
      write(scope, (now - begunNanos) / 1_000_000, step, failure);
    }
  }

  private synchronized void write(
      ReadScope scope, long millis, Object step, @Nullable Object failure) {
    TokenBucket lines =
        scope.traceId().startsWith(DEBUG) ? marked : failure == null ? slow : failed;
    if (lines.tryTake(1) > 0) {
      suppressed++;
      return;
    }
    String outcome =
        failure == null ? "took " + millis + " ms" : "failed after " + millis + " ms: " + failure;
    String gap = suppressed == 0 ? "" : " (" + suppressed + " earlier lines suppressed)";
    suppressed = 0;
    // Keys come from readers, and must not forge lines.
    out.accept(
        ("trace " + scope.traceId() + ": " + step + " " + outcome + gap)
            .replaceAll("\\p{Cntrl}", "?"));
  }
}
