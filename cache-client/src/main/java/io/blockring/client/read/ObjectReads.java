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
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads any bytes of one version through a read path: cuts them into blocks, reads ahead where a
 * reader goes from block to block, in one read or in many, waits when the cluster or the bucket is
 * busy, and turns the read path's answers into what readers catch.
 */
public final class ObjectReads {
  private static final int MAX_ATTEMPTS = 10;
  private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1));
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  private final BlockSource readPath;
  private final ByteBudget budget;
  private final ReadAhead readAhead;
  private final int parallelBlocks;

  /**
   * @param parallelBlocks how many blocks of one bulk read are fetched at once
   */
  public ObjectReads(
      BlockSource readPath, ByteBudget budget, ReadAhead readAhead, int parallelBlocks) {
    this.readPath = readPath;
    this.budget = budget;
    this.readAhead = readAhead;
    this.parallelBlocks = parallelBlocks;
  }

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
      CountedSink counted = new CountedSink(new Watched(sink, read));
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
   * @throws ReadException the first failure; the buffer's contents are then undefined, its position
   *     unchanged
   */
  public void bulk(Version version, long offset, ByteBuffer target, ReadScope scope)
      throws ReadException {
    List<BlockRange> ranges = cut(version, offset, target.remaining());
    AtomicReference<@Nullable ReadException> failure = new AtomicReference<>();
    // Closing the threads waits for them, so nobody writes into the buffer afterwards.
    try (ReadAhead.Read read = readAhead.begin(version, offset, target.remaining(), true, scope);
        BoundedThreads threads = new BoundedThreads(parallelBlocks)) {
      read.waits(true);
      int at = target.position();
      for (int i = 0; i < ranges.size() && failure.get() == null; i++) {
        BlockRange range = ranges.get(i);
        ByteSink place = new ByteSink.IntoBuffer(target.slice(at, range.length()));
        at += range.length();
        read.advance(range.blockIndex());
        threads.submit(() -> readPiece(range, place, scope, failure));
      }
      threads.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted", Duration.ZERO, e);
    }
    ReadException first = failure.get();
    if (first != null) {
      throw first;
    }
    target.position(target.limit());
  }

  private void readPiece(
      BlockRange range,
      ByteSink place,
      ReadScope scope,
      AtomicReference<@Nullable ReadException> failure) {
    try {
      deliver(range, new CountedSink(place), scope);
    } catch (ReadException e) {
      failure.compareAndSet(null, e);
    } catch (IOException | RuntimeException e) {
      failure.compareAndSet(
          null,
          new ReadException(
              ReadException.Kind.UNAVAILABLE, range + ": " + e.getMessage(), Duration.ZERO, e));
    }
  }

  /** Notes a read that an event loop sends from the store, for the read-ahead. Never waits. */
  public void noteHit(Version version, long offset, long length, ReadScope scope) {
    readAhead.noteHit(version, offset, length, scope);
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

  /** Tells the read-ahead that the reader does not wait while it takes bytes. */
  private record Watched(ByteSink reader, ReadAhead.Read read) implements ByteSink {
    @Override
    public ByteBuffer claim(int maxBytes) throws IOException {
      read.waits(false);
      ByteBuffer room = reader.claim(maxBytes);
      read.waits(true);
      return room;
    }

    @Override
    public void commit(int bytes, TierName tier) throws IOException {
      read.waits(false);
      reader.commit(bytes, tier);
      read.waits(true);
    }

    @Override
    public void write(ByteBuffer source, TierName tier) throws IOException {
      read.waits(false);
      reader.write(source, tier);
      read.waits(true);
    }

    @Override
    public int transfer(StoredBytes block, BlockRange range, TierName tier) throws IOException {
      read.waits(false);
      int sent = reader.transfer(block, range, tier);
      read.waits(true);
      return sent;
    }
  }
}
