package io.blockring.node.read;

import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.fill.TierCounts;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What readers got from this node, by tier and class of traffic, since the process started. */
public final class ReadCounters {

  /** A read that ended with an error to its reader, on {@link System#nanoTime}'s clock. */
  public record Failure(String message, long atNanos) {}

  /** Reads that ended well, by the deepest tier they needed. */
  public final TierCounts reads = new TierCounts();

  /** Bytes delivered, by the deepest tier of their read. */
  public final TierCounts bytes = new TierCounts();

  /** Bytes of objects without an identity. They come from the bucket without a fill. */
  final TierCounts readThrough = new TierCounts();

  private final LongAdder[] failures = new LongAdder[ReadException.Kind.values().length];
  private final List<Consumer<Duration>> latencies;
  private volatile @Nullable Failure lastFailure;

  /**
   * @param latency gives for each tier a receiver of the durations of reads, which must not block
   */
  public ReadCounters(Function<TierName, Consumer<Duration>> latency) {
    this.latencies = Arrays.stream(TierName.values()).map(latency).toList();
    Arrays.setAll(failures, _ -> new LongAdder());
  }

  /** Counts a read that has ended well. */
  public void onRead(TierName tier, TrafficClass trafficClass, long nanos) {
    reads.add(tier, trafficClass, 1);
    latencies.get(tier.ordinal()).accept(Duration.ofNanos(nanos));
  }

  /**
   * Counts an error that reaches a reader. Errors of warm-ups and of readers that have left do not.
   */
  public void onFailure(ReadException e, ReadScope scope, long deliveredBytes) {
    if (scope.trafficClass() != TrafficClass.READ
        || Thread.currentThread().isInterrupted()
        || e.isResumable(scope, deliveredBytes)) {
      return;
    }
    failures[e.kind().ordinal()].increment();
    if (e.kind() != ReadException.Kind.NOT_FOUND
        && e.kind() != ReadException.Kind.CHANGED
        && e.kind() != ReadException.Kind.ARCHIVED) {
      lastFailure = new Failure(String.valueOf(e.getMessage()), System.nanoTime());
    }
  }

  /** The last read that failed for another reason than the object's own; null when none did. */
  public @Nullable Failure lastFailure() {
    return lastFailure;
  }

  /** What buckets sent for the sake of readers: the misses of the hit rate. */
  public long originBytesForReaders(TierCounts filled) {
    TierName[] buckets = {TierName.ORIGIN, TierName.SOURCE_REGION};
    return filled.forReaders(buckets) + readThrough.forReaders(buckets);
  }

  /** Reads that ended with an error to the reader. */
  public long failures(ReadException.Kind kind) {
    return failures[kind.ordinal()].sum();
  }
}
