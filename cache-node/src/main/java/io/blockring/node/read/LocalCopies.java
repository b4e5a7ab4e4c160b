package io.blockring.node.read;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.memory.ByteBudget;
import io.blockring.client.memory.MemoryTier;
import io.blockring.client.namespace.BlockKey;
import io.blockring.client.namespace.BlockRange;
import io.blockring.client.namespace.MountId;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.fill.Fills;
import io.blockring.node.store.BlockStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.roaringbitmap.RoaringBitmap;

/**
 * Makes the local copies that {@link Fills#copy} could not make on the way: of blocks that were
 * read in parts, or while buffers or disks were busy. It remembers which bytes were read, not the
 * bytes themselves. Once all of a block was read, a background thread fetches the block and stores
 * it. Safe for many threads.
 */
public final class LocalCopies implements AutoCloseable {
  /** Heap for the ranges of partly read blocks: enough for several thousand blocks. */
  private static final long RANGES_BYTES = 8 << 20;

  private static final int AT_ONCE = 4;
  private static final int MOST_WAITING = 4_096;
  private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Pauses between attempts double up to this one: 10 s in all. */
  private static final long LAST_PAUSE_MILLIS = 5_120;

  private final BlockStore store;
  private final ByteBudget budget;
  private final MemoryTier memory;
  private final BlockSource owners;
  private final LongAdder skipped = new LongAdder();
  private final Set<BlockKey> pending = ConcurrentHashMap.newKeySet();
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          AT_ONCE,
          AT_ONCE,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(MOST_WAITING),
          Thread.ofVirtual().name("local-copy").factory());
  private final ConcurrentMap<BlockKey, RoaringBitmap> readBytes =
      Caffeine.newBuilder()
          .maximumWeight(RANGES_BYTES)
          .weigher(LocalCopies::heapBytes)
          .executor(Runnable::run)
          .build()
          .asMap();

  /**
   * @param owners asked for what memory lacks; it must never cause a request to a bucket
   */
  public LocalCopies(BlockStore store, ByteBudget budget, MemoryTier memory, BlockSource owners) {
    this.memory = memory;
    this.store = store;
    this.budget = budget;
    this.owners = owners;
  }

  private static int heapBytes(BlockKey key, RoaringBitmap ranges) {
    return 256 + 64 * ranges.getContainerCount() + ranges.getSizeInBytes();
  }

  /** A reader of this node has received a range of a block that other members own. */
  void onRead(BlockRange range) {
    if (completesBlock(range) && pending.add(range.key())) {
      try {
        threads.execute(() -> copy(BlockRange.whole(range.version(), range.blockIndex())));
      } catch (RejectedExecutionException e) {
        pending.remove(range.key());
        skipped.increment();
      }
    }
  }

  private boolean completesBlock(BlockRange range) {
    RoaringBitmap partial =
        readBytes.compute(
            range.key(),
            (_, before) -> {
              RoaringBitmap ranges = before == null ? new RoaringBitmap() : before;
              ranges.add((long) range.offset(), (long) range.offset() + range.length());
              return ranges.getCardinality() == range.blockLength() ? null : ranges;
            });
    return partial == null;
  }

  /**
   * Tries again while this node is busy, or the owner has not yet stored a block that it filled.
   */
  private void copy(BlockRange block) {
    try {
      for (long pause = 20; !store.contains(block.key()) && !tryCopy(block); pause *= 2) {
        if (pause > LAST_PAUSE_MILLIS) {
          skipped.increment();
          return;
        }
        Thread.sleep(pause);
      }
      // A full memory tier would turn away the parts of the next blocks.
      memory.forget(block);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node stops.
    } finally {
      pending.remove(block.key());
    }
  }

  private boolean tryCopy(BlockRange block) {
    MountId mount = block.version().name().mount();
    try (ByteBudget.Loan loan = budget.borrowIfQuiet();
        BlockStore.Reservation room =
            loan == null
                ? null
                : store.reserveCopy(block.key(), mount, block.placementHash(), block.length())) {
      if (loan == null || room == null) {
        return false;
      }
      ByteBuffer bytes = loan.buffer().limit(block.length());
      ReadScope scope =
          new ReadScope(
              ReadScope.newTraceId(), TrafficClass.REPAIR, System.nanoTime() + DEADLINE_NANOS);
      Answer answer = memory.read(owners, block, new ByteSink.IntoBuffer(bytes), scope);
      // The buffer belongs to the store until the write has ended.
      return answer instanceof Answer.Complete && room.commit(bytes.flip()).join();
    } catch (IOException e) {
      throw new IllegalStateException("a buffer never refuses bytes", e);
    }
  }

  /** Blocks that wait to be copied or are being copied. */
  public int pending() {
    return pending.size();
  }

  /** Blocks that were read completely and could not be copied. */
  public long skipped() {
    return skipped.sum();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
