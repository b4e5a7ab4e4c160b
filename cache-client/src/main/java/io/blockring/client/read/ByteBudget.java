package io.blockring.client.read;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.flow.Permits.Permit;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.TokenBucket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes a process may have in flight: fills, read-ahead, replies in the making. One per
 * process. Buffers are direct, made when first needed and kept.
 *
 * <p>Holders share the buffers as {@link Permits} says. A caller waits a bounded time and is then
 * refused. Read-ahead, and work that holds its buffer while it waits for another member, together
 * get three quarters at most.
 */
public final class ByteBudget {
  private static final int PAGE_BYTES = 4096;
  private static final Duration SAVE_PAUSE = Duration.ofMillis(10);
  private static final int MAX_SAVE_PAUSES = 150;

  /** All saves together pause for 15 s in a burst, and then for a fifth of the time at most. */
  private final TokenBucket savePauses = new TokenBucket(20, 1_500, System::nanoTime);

  private final int bufferBytes;
  private final int buffers;
  private final IntFunction<ByteBuffer> allocator;
  private final Permits all;
  private final Permits spare;
  private final Permits hinted;
  private final Permits loads;
  private final Permits saves;

  private final Deque<ByteBuffer> idle = new ConcurrentLinkedDeque<>();

  private final LongAdder refused = new LongAdder();
  private long paidPause = Long.MIN_VALUE;

  /**
   * @param totalBytes what may be in flight; rounded down to whole buffers, of which there must be
   *     at least 4
   * @param bufferBytes the largest block of any volume
   */
  public ByteBudget(long totalBytes, int bufferBytes) {
    this(totalBytes, bufferBytes, ByteBudget::allocateAligned);
  }

  /**
   * @param allocator makes a direct buffer of a size, aligned to a page at least
   */
  public ByteBudget(long totalBytes, int bufferBytes, IntFunction<ByteBuffer> allocator) {
    this.allocator = allocator;
    this.bufferBytes = bufferBytes;
    this.buffers = (int) Math.min(Integer.MAX_VALUE, totalBytes / bufferBytes);
    if (buffers < 4) {
      throw new IllegalArgumentException(
          "a byte budget of %s holds %s buffers of %s, needs 4"
              .formatted(totalBytes, buffers, bufferBytes));
    }
    this.all = new Permits("buffers", buffers);
    this.spare = new Permits("buffers-spare", buffers - buffers / 4);
    this.hinted = new Permits("buffers-hinted", buffers / 2);
    this.loads = new Permits("buffers-loads", buffers / 3);
    this.saves = new Permits("buffers-saves", buffers / 2);
  }

  /**
   * Borrows a cleared buffer, and waits at most this long for one.
   *
   * @return null when none came free in time; the refusal is counted
   */
  public @Nullable Loan borrow(Holder holder, long waitMillis) {
    return lend(holder, List.of(all), waitMillis);
  }

  /**
   * Like {@link #borrow}, for work that waits for another member, whose own work may wait for this
   * node. A quarter of the buffers is left to work that waits for nobody.
   */
  public @Nullable Loan borrowSpare(Holder holder, long waitMillis) {
    return lend(holder, List.of(spare, all), waitMillis);
  }

  /**
   * Borrows a buffer for work that nobody waits for. Returns null at once when the process is busy,
   * or the holder has its share.
   */
  public @Nullable Loan borrowIfQuiet(Holder holder) {
    return lendIfQuiet(holder, List.of(spare, all));
  }

  /**
   * Like {@link #borrowIfQuiet}, for a stored block on its way to a reader. Readers may be slow, so
   * such blocks get a third of the buffers at most.
   */
  public @Nullable Loan borrowForLoad(Holder holder) {
    return lendIfQuiet(holder, List.of(loads, spare, all));
  }

  /**
   * Takes the right to send from a fill's buffer, which counts as a load does.
   *
   * @return what gives the right back; null when there is none now
   */
  public @Nullable Runnable trySending(Holder holder) {
    List<Permit> permits = acquireIfQuiet(holder, List.of(loads, spare));
    return permits == null ? null : () -> permits.forEach(Permit::close);
  }

  /** Like {@link #borrowIfQuiet}, for a block on its way to a bucket. Those get half at most. */
  public @Nullable Loan borrowForSave(Holder holder) {
    return lendIfQuiet(holder, List.of(saves, spare, all));
  }

  /** Repeats a save's borrowing for up to 1.5 s, because a disk that stalls holds all buffers. */
  public @Nullable Loan borrowSoon(Supplier<@Nullable Loan> borrowing) {
    Retry retry = new Retry(Backoff.exact(SAVE_PAUSE, SAVE_PAUSE)).maxAttempts(MAX_SAVE_PAUSES);
    Loan loan = borrowing.get();
    while (loan == null && mayPause(System.nanoTime()) && retry.pause(Duration.ZERO)) {
      loan = borrowing.get();
    }
    return loan;
  }

  /** Saves that pause at the same time pay for it once. */
  synchronized boolean mayPause(long nowNanos) {
    long pause = nowNanos / SAVE_PAUSE.toNanos();
    if (pause > paidPause && savePauses.tryTake(1) == 0) {
      paidPause = pause;
    }
    return pause <= paidPause;
  }

  private @Nullable Loan lendIfQuiet(Holder holder, List<Permits> pools) {
    List<Permit> permits = acquireIfQuiet(holder, pools);
    return permits == null ? null : loan(permits);
  }

  private @Nullable List<Permit> acquireIfQuiet(Holder holder, List<Permits> pools) {
    List<Permit> permits = new ArrayList<>(pools.size());
    for (Permits pool : pools) {
      Permit permit = isQuiet() ? pool.tryAcquire(holder) : null;
      if (permit == null) {
        permits.forEach(Permit::close);
        return null;
      }
      permits.add(permit);
    }
    return permits;
  }

  /**
   * Returns the right to borrow a buffer for a block that is far ahead of its reader, or null. Such
   * blocks get half of the buffers at most.
   */
  public @Nullable Permit tryHinted(Holder holder) {
    return isQuiet() ? hinted.tryAcquire(holder) : null;
  }

  private @Nullable Loan lend(Holder holder, List<Permits> pools, long waitMillis) {
    long start = System.nanoTime();
    List<Permit> permits = new ArrayList<>(pools.size());
    try {
      for (Permits pool : pools) {
        Duration left = Duration.ofMillis(waitMillis).minusNanos(System.nanoTime() - start);
        permits.add(pool.acquire(holder, 1, left));
      }
      return loan(permits);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException e) {
      // The refusal is counted below.
    }
    permits.forEach(Permit::close);
    refused.increment();
    return null;
  }

  /** Whether more than the last quarter is free. */
  public boolean isQuiet() {
    return buffers - all.inUse() > buffers / 4;
  }

  /** Returns the pools, for metrics and status. */
  public List<Permits> pools() {
    return List.of(all, spare, hinted, loads, saves);
  }

  public long totalBytes() {
    return (long) buffers * bufferBytes;
  }

  /** The number of buffers that may be on loan at once. */
  public int buffers() {
    return buffers;
  }

  public long bytesInFlight() {
    return (long) all.inUse() * bufferBytes;
  }

  public long refusals() {
    return refused.sum();
  }

  private Loan loan(List<Permit> permits) {
    ByteBuffer buffer = idle.pollLast();
    try {
      return new Loan(buffer != null ? buffer.clear() : allocator.apply(bufferBytes), permits);
    } catch (OutOfMemoryError e) {
      permits.forEach(Permit::close); // A lack of direct memory does not end the process.
      throw e;
    }
  }

  /** Allocates a direct buffer into which a disk can read past the page cache. */
  public static ByteBuffer allocateAligned(int bytes) {
    return ByteBuffer.allocateDirect(bytes + 2 * PAGE_BYTES)
        .alignedSlice(PAGE_BYTES)
        .slice(0, bytes);
  }

  /** A borrowed buffer, which closing gives back. Closing twice is harmless. */
  public final class Loan implements AutoCloseable {
    private final AtomicReference<@Nullable ByteBuffer> buffer;

    private final List<Permit> permits;

    private Loan(ByteBuffer buffer, List<Permit> permits) {
      this.permits = permits;
      this.buffer = new AtomicReference<>(buffer);
    }

    public ByteBuffer buffer() {
      ByteBuffer lent = buffer.get();
      if (lent == null) {
        throw new IllegalStateException("the buffer was given back");
      }
      return lent;
    }

    /** Notes that a save's block has left for its bucket. It then counts as a spare buffer only. */
    public void endSave() {
      permits.getFirst().close();
    }

    @Override
    public void close() {
      ByteBuffer lent = buffer.getAndSet(null);
      if (lent == null) {
        return;
      }
      idle.addLast(lent);
      permits.forEach(Permit::close);
    }
  }
}
