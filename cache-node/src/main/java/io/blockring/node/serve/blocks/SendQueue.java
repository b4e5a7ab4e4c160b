package io.blockring.node.serve.blocks;

import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockKey;
import io.blockring.client.read.ReadScope;
import io.blockring.node.serve.http.BlockTransfer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a port send a bounded number of whole blocks concurrently; further replies wait, in fair
 * shares. The first readers of a crowd finish early and go on to other owners, so the crowd does
 * not walk in step behind one network link. The port's connection limit bounds the queue. See ADR
 * 0028. Safe for many threads.
 */
final class SendQueue {

  /** A reply waits this many permit timeouts at most, however many slow readers are ahead of it. */
  private static final int LONGEST_WAIT = 20;

  /** A reply keeps its permit for this long while its disk reads. */
  private static final long LOAD_NANOS = 25_000_000;

  private static final int COPIES_PER_BLOCK = 16;

  /** A small range is seldom alone: more are expected for this long. */
  private static final long SMALL_RANGES_NANOS = 1_000_000_000;

  private final long timeoutNanos;
  private final LongAdder queued;
  private volatile long smallRangeNanos = System.nanoTime() - SMALL_RANGES_NANOS;

  private final Permits sending;

  /** The members that last received a block while other replies waited. */
  private final ConcurrentMap<BlockKey, List<String>> copies =
      Caches.<BlockKey, List<String>>expiring(1_024, Duration.ofMinutes(1)).asMap();

  SendQueue(Permits sending, Duration longestWait, LongAdder queued) {
    this.sending = sending;
    this.timeoutNanos = longestWait.toNanos() / LONGEST_WAIT;
    this.queued = queued;
  }

  void smallRangeCame(long nowNanos) {
    // The field is seldom written, because all event loops read it.
    if (nowNanos - smallRangeNanos > SMALL_RANGES_NANOS / 2) {
      smallRangeNanos = nowNanos;
    }
  }

  /** Chunks are small while small ranges wait for the event loop, or a crowd for permits. */
  int chunkBytes(long nowNanos) {
    return queued.sum() > 0 || nowNanos - smallRangeNanos < SMALL_RANGES_NANOS
        ? BlockTransfer.SMALL_CHUNK_BYTES
        : BlockTransfer.LARGE_CHUNK_BYTES;
  }

  /** A member has received all of a block, and probably keeps a local copy. */
  void copied(BlockKey block, String member) {
    if (queued.sum() > 0) {
      copies.merge(
          block,
          List.of(member),
          (old, added) -> {
            Stream<String> newestFirst = Stream.concat(added.stream(), old.stream());
            return newestFirst.distinct().limit(COPIES_PER_BLOCK).toList();
          });
    }
  }

  /**
   * Returns one of the members that copied the block, chosen at random; null when none is known.
   */
  @Nullable String memberWithCopy(BlockKey block) {
    List<String> members = copies.get(block);
    return members == null
        ? null
        : members.get(ThreadLocalRandom.current().nextInt(members.size()));
  }

  /** One reply's place in the queue, then its permit. Used on its connection's event loop. */
  final class Ticket {
    private final Connection connection;
    private final Runnable send;
    private final Permits.Permit permit;
    private @Nullable Future<?> timer;
    private boolean isWaiting = true;
    private long dueNanos;

    Ticket(Connection connection, Permits.Holder holder, Runnable send) {
      this.permit = sending.request(holder, 1);
      this.connection = connection;
      this.send = send;
    }

    /** Sends now, or later. A reply keeps at least half of its time for sending. */
    void enter(ReadScope scope) {
      if (!permit.isWaiting()) {
        start();
        return;
      }
      queued.increment();
      long half = (scope.deadlineNanos() - System.nanoTime()) / 2;
      timer =
          connection.later(this::startWithoutPermit, Math.min(half, LONGEST_WAIT * timeoutNanos));
      permit.afterWait(() -> {
        queued.decrement();
        connection.onLoop(this::start);
      });
    }

    boolean isWaiting() {
      return isWaiting;
    }

    /** A chunk begins to leave. The reader has one permit timeout for each small chunk in it. */
    void sends(int chunkBytes) {
      dueNanos = System.nanoTime() + timeoutNanos * (chunkBytes / BlockTransfer.SMALL_CHUNK_BYTES);
    }

    /** The reply waits for its disk. A slow disk must not hold up the blocks of the others. */
    void loads() {
      stopWaiting();
      dueNanos = System.nanoTime() + Math.min(timeoutNanos, LOAD_NANOS);
      releaseIfStalled();
    }

    void close() {
      stopWaiting();
      permit.close();
    }

    private void startWithoutPermit() {
      close();
      send.run();
    }

    private void start() {
      if (isWaiting) {
        stopWaiting();
        sends(BlockTransfer.SMALL_CHUNK_BYTES);
        releaseIfStalled();
        send.run();
      }
    }

    private void stopWaiting() {
      isWaiting = false;
      if (timer != null) {
        timer.cancel(false);
      }
    }

    /** A stalled reply does not use the link. It goes on without a permit. */
    private void releaseIfStalled() {
      long left = dueNanos - System.nanoTime();
      if (left > 0) {
        timer = connection.later(this::releaseIfStalled, Math.min(left, timeoutNanos));
      } else {
        permit.close();
      }
    }
  }
}
