package io.blockring.client.read;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Reads any bytes of one version through a read path: cuts them into blocks, reads ahead where a
 * reader goes from block to block, in one read or in many, waits when the cluster or the bucket is
 * busy, and turns the read path's answers into what readers catch.
 */
public final class ObjectReads {
  /** The most blocks that are fetched ahead concurrently, for all readers together. */
  private static final int MAX_FETCHED_AHEAD = 16;

  private static final int MAX_ATTEMPTS = 10;
  private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1));
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  private final BlockSource readPath;
  private final ByteBudget budget;
  private final int aheadBlocks;
  private final int parallelBlocks;
  private final SequentialReads sequences;
  private final Semaphore fetches = new Semaphore(MAX_FETCHED_AHEAD);

  /**
   * @param aheadBlocks how many blocks are fetched ahead of a streaming reader
   * @param parallelBlocks how many blocks of one bulk read are fetched at once
   */
  public ObjectReads(BlockSource readPath, ByteBudget budget, int aheadBlocks, int parallelBlocks) {
    this.readPath = readPath;
    this.budget = budget;
    this.aheadBlocks = aheadBlocks;
    this.parallelBlocks = parallelBlocks;
    this.sequences = new SequentialReads(aheadBlocks);
  }

  /**
   * Streams a range in order.
   *
   * @return the deepest tier that was needed
   */
  public TierName stream(Version version, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    List<BlockRange> ranges = cut(version, offset, length);
    fetchAhead(version, offset, length, scope);
    CountedSink counted = CountedSink.of(sink);
    @Nullable Prefetch[] ahead = new Prefetch[ranges.size()];
    int started = 1;
    try {
      for (int i = 0; i < ranges.size(); i++) {
        started = Math.max(started, i + 1);
        for (; started < ranges.size() && started <= i + aheadBlocks; started++) {
          ahead[started] = prefetch(ranges.get(started), scope);
          if (ahead[started] == null) {
            break;
          }
        }
        Prefetch prefetched = Objects.requireNonNullElse(ahead[i], Prefetch.NONE);
        ahead[i] = null;
        deliver(ranges.get(i), prefetched, counted, scope);
      }
      return counted.deepest();
    } finally {
      for (Prefetch unread : ahead) {
        if (unread != null) {
          unread.close();
        }
      }
    }
  }

  /** Whether a block is missing that {@link #stream} would ask for beside the range's first one. */
  public boolean needsReadAhead(Version version, long offset, long length) {
    int first = (int) (offset / version.blockBytes());
    long last = Math.min((offset + length - 1) / version.blockBytes(), (long) first + aheadBlocks);
    for (int block = first + 1; block <= last; block++) {
      if (!readPath.isResident(version.block(block))) {
        return true;
      }
    }
    return false;
  }

  /** Starts to read a range ahead; returns null when the process is too busy for that. */
  private @Nullable Prefetch prefetch(BlockRange range, ReadScope scope) {
    TrafficClass trafficClass =
        scope.trafficClass() == TrafficClass.READ ? TrafficClass.READ_AHEAD : scope.trafficClass();
    ReadScope own = scope.as(trafficClass);
    Prefetch prefetch = readPath.prefetch(range, own);
    return prefetch != null ? prefetch : ReadAhead.start(readPath, range, budget, own);
  }

  /**
   * Fills the rest of a buffer from {@code offset} on, many blocks at once, each straight into its
   * place.
   *
   * @throws ReadException the first failure; the buffer's contents are then undefined, its position
   *     unchanged
   */
  public void bulk(Version version, long offset, ByteBuffer target, ReadScope scope)
      throws ReadException {
    BulkRead read =
        new BulkRead(
            (range, place) -> deliver(range, new CountedSink(place), scope), parallelBlocks);
    read.run(cut(version, offset, target.remaining()), target, scope.traceId());
    target.position(target.limit());
  }

  /**
   * Warms the blocks after this range for a sequential reader. It asks for the first byte of each
   * block, so the owner fills the whole block and nothing is kept here. Never waits.
   */
  public void fetchAhead(Version version, long offset, long length, ReadScope scope) {
    // Nothing follows the last block, so small objects need not be remembered.
    boolean endsInLastBlock =
        (offset + length - 1) / version.blockBytes() + 1 == version.blockCount();
    if (length == 0 || endsInLastBlock || scope.trafficClass() != TrafficClass.READ) {
      return;
    }
    SequentialReads.Coming coming = sequences.begins(version, offset, length);
    for (int block = coming.first(); block < coming.end(); block++) {
      if (!readPath.isResident(version.block(block)) && fetches.tryAcquire()) {
        BlockRange first = new BlockRange(version, block, 0, 1);
        ReadScope own = scope.as(TrafficClass.READ_AHEAD);
        Thread.ofVirtual().name("fetch-ahead-" + scope.traceId()).start(() -> fetch(first, own));
      }
    }
  }

  private void fetch(BlockRange first, ReadScope scope) {
    try {
      readPath.read(first, new ByteSink.IntoBuffer(ByteBuffer.allocate(1)), scope);
    } catch (IOException e) {
      throw new IllegalStateException("bytes that nobody reads are never refused", e);
    } finally {
      fetches.release();
    }
  }

  private void deliver(BlockRange range, Prefetch ahead, CountedSink sink, ReadScope scope)
      throws ReadException, IOException {
    long before = sink.delivered();
    try (ahead) {
      Answer answer = ahead.copyTo(sink, scope);
      if (answer instanceof Answer.Complete) {
        return;
      }
    }
    // If the read-ahead failed, the reader asks for the rest itself, and gets a current answer.
    deliver(range.after((int) (sink.delivered() - before)), sink, scope);
  }

  private void deliver(BlockRange range, CountedSink sink, ReadScope scope)
      throws ReadException, IOException {
    long before = sink.delivered();
    Retry retry =
        new Retry(PAUSES)
            .until(scope.deadlineNanos())
            .maxAttempts(MAX_ATTEMPTS)
            .maxRetryAfter(PAUSES.longest());
    while (true) {
      Answer answer = readPath.read(range.after((int) (sink.delivered() - before)), sink, scope);
      if (sink.delivered() - before == range.length()) {
        return;
      }
      ReadException refusal = refusal(range, answer);
      if (!isWorthRetrying(refusal) || !retry.pause(refusal.retryAfter())) {
        throw refusal;
      }
    }
  }

  private static List<BlockRange> cut(Version version, long offset, long length) {
    if (offset < 0 || length < 0 || offset > version.size() - length) {
      throw new IllegalArgumentException(
          "bytes " + offset + "+" + length + " are not in " + version);
    }
    List<BlockRange> ranges = new ArrayList<>();
    long end = offset + length;
    for (long at = offset; at < end; at += ranges.getLast().length()) {
      ranges.add(BlockRange.first(version, at, end - at));
    }
    return ranges;
  }

  /** A long wait means that the day's budget is spent, or that the bucket is closed for a while. */
  private static boolean isWorthRetrying(ReadException refusal) {
    return (refusal.kind() == ReadException.Kind.BUSY
            || refusal.kind() == ReadException.Kind.THROTTLED)
        && refusal.retryAfter().compareTo(LONGEST_WAIT) <= 0;
  }

  /** Turns an incomplete answer into the exception that readers catch. */
  private static ReadException refusal(BlockRange range, Answer answer) {
    return switch (answer) {
      case Answer.Complete complete ->
          unavailable(range + ": a tier reported success but sent too few bytes");
      case Answer.Absent absent -> unavailable(range + ": " + absent.reason());
      case Answer.Failed failed -> unavailable(failed.reason());
      case Answer.Changed changed ->
          new ReadException(ReadException.Kind.CHANGED, range + " is gone: " + changed.reason());
      case Answer.Busy busy ->
          new ReadException(
              ReadException.Kind.BUSY, range + ": " + busy.reason(), busy.retryAfter(), null);
      case Answer.OriginTrouble trouble ->
          new ReadException(
              ReadException.Kind.of(trouble.kind(), ReadException.Kind.CHANGED),
              range + ": " + trouble.reason(),
              trouble.retryAfter(),
              null);
    };
  }

  private static ReadException unavailable(String reason) {
    return new ReadException(ReadException.Kind.UNAVAILABLE, reason);
  }
}
