package io.blockring.client.read;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Reads any bytes of one version through a read path: cuts them into blocks, reads ahead where a
 * reader goes from block to block, in one read or in many, waits when the cluster or the bucket is
 * busy, and turns the read path's answers into what readers catch.
 */
public record ObjectReads(BlockSource readPath, ByteBudget budget, ReadAhead readAhead) {
  private static final int MAX_ATTEMPTS = 10;
  private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1));
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  /**
   * Streams a range in order.
   *
   * @return the deepest tier that was needed
   */
  public TierName stream(Version version, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    List<BlockRange> ranges = cut(version, offset, length);
    if (ranges.isEmpty()) {
      return TierName.MEMORY;
    }
    long promised = Math.min(sink.promised(), version.size() - offset);
    @Nullable Prefetch[] ahead = new Prefetch[ranges.size()];
    int started = 1;
    try (ReadAhead.Read read =
        readAhead.begin(version, offset, Math.max(length, promised), promised > 0, scope)) {
      CountedSink counted = new CountedSink(sink, read::waits);
      read.waits(true);
      for (int i = 0; i < ranges.size(); i++) {
        int near = read.advance(ranges.get(i).blockIndex());
        started = Math.max(started, i + 1);
        for (; started < ranges.size() && ranges.get(started).blockIndex() < near; started++) {
          ahead[started] = prefetch(ranges.get(started), scope.ahead());
          if (ahead[started] == null) {
            break;
          }
        }
        Prefetch prefetched = ahead[i];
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
    long last =
        Math.min((offset + length - 1) / version.blockBytes(), (long) first + ReadAhead.MIN_BLOCKS);
    for (int block = first + 1; block <= last; block++) {
      if (!readPath.isResident(version.block(block))) {
        return true;
      }
    }
    return false;
  }

  /** Starts to read a range ahead; returns null when the process is too busy for that. */
  private @Nullable Prefetch prefetch(BlockRange range, ReadScope scope) {
    Prefetch prefetch = readPath.prefetch(range, scope);
    return prefetch != null ? prefetch : BufferedPrefetch.start(readPath, range, budget, scope);
  }

  /**
   * Fills the rest of a buffer from {@code offset} on, many blocks at once, each straight into its
   * place.
   *
   * @param parallel how many blocks are fetched at once
   * @throws ReadException the first failure; the buffer's contents are then undefined, its position
   *     unchanged
   */
  public void bulk(Version version, long offset, ByteBuffer target, int parallel, ReadScope scope)
      throws ReadException {
    List<BlockRange> ranges = cut(version, offset, target.remaining());
    AtomicBoolean hasFailed = new AtomicBoolean();
    try (ReadAhead.Read read = readAhead.begin(version, offset, target.remaining(), true, scope)) {
      read.waits(true);
      // This waits for all threads, so nobody writes into the buffer afterwards.
      BoundedThreads.forEach(
          parallel,
          ranges,
          range -> {
            long at = (long) range.blockIndex() * version.blockBytes() + range.offset() - offset;
            ByteBuffer place = target.slice(target.position() + (int) at, range.length());
            try {
              if (!hasFailed.get()) {
                read.advance(range.blockIndex());
                deliver(range, null, new CountedSink(new ByteSink.IntoBuffer(place)), scope);
              }
            } catch (IOException | RuntimeException e) {
              throw new ReadException(
                  ReadException.Kind.UNAVAILABLE, range + ": " + e.getMessage(), Duration.ZERO, e);
            } finally {
              hasFailed.compareAndSet(false, place.hasRemaining());
            }
          });
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted", Duration.ZERO, e);
    }
    target.position(target.limit());
  }

  private void deliver(
      BlockRange range, @Nullable Prefetch ahead, CountedSink sink, ReadScope scope)
      throws ReadException, IOException {
    long before = sink.delivered();
    try (ahead) {
      // If the read-ahead failed, the reader asks for the rest itself, and gets a current answer.
      if (ahead != null && ahead.copyTo(sink, scope) instanceof Answer.Complete) {
        return;
      }
    }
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
