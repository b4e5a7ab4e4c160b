package io.blockring.node.read;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.handoff.BlockCopier;
import io.blockring.node.cluster.handoff.BlockCopier.Outcome;
import io.blockring.node.read.fill.Fills;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.roaringbitmap.RoaringBitmap;

/**
 * Makes the local copies that {@link Fills#copy} could not make on the way: of blocks that were
 * read in parts, or while buffers or disks were busy. It remembers which bytes were read, not the
 * bytes themselves. Once all of a block was read, a background thread fetches the block and stores
 * it. Safe for many threads.
 */
public final class LocalCopies implements AutoCloseable {
  /**
   * The ranges of partly read blocks may take this much heap, enough for several thousand blocks.
   */
  private static final long RANGES_BYTES = 8 << 20;

  private static final int MAX_CONCURRENT = 4;
  private static final int MAX_WAITING = 4_096;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The pauses between these attempts take 10 s in all. */
  private static final int MAX_ATTEMPTS = 10;

  private static final Backoff PAUSES =
      Backoff.exact(Duration.ofMillis(20), Duration.ofMillis(5_120));

  /** An owner that lacks a block this long after the read will not store it. */
  private static final long OWNER_WRITE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final BlockStore store;
  private final BlockCopier copier;
  private final MemoryTier memory;
  private final BlockSource owners;
  private final Predicate<BlockRange> isOwner;
  private final LongSupplier nanoTime;
  private final LongAdder skipped = new LongAdder();
  private final Set<BlockKey> pending = ConcurrentHashMap.newKeySet();
  private final WorkerPool queue =
      WorkerPool.onVirtualThreads("local-copy", MAX_CONCURRENT, MAX_WAITING);
  private final ConcurrentMap<BlockKey, RoaringBitmap> readBytes =
      Caches.weighed(RANGES_BYTES, LocalCopies::heapBytes).build().asMap();

  /**
   * @param owners the source of what memory lacks; it must never cause a request to a bucket
   */
  public LocalCopies(
      BlockStore store,
      ByteBudget budget,
      MemoryTier memory,
      BlockSource owners,
      Predicate<BlockRange> isOwner,
      LongSupplier nanoTime) {
    this.isOwner = isOwner;
    this.nanoTime = nanoTime;
    this.memory = memory;
    this.store = store;
    this.copier = new BlockCopier(store, budget);
    this.owners = owners;
  }

  private static int heapBytes(BlockKey key, RoaringBitmap ranges) {
    return 256 + 64 * ranges.getContainerCount() + ranges.getSizeInBytes();
  }

  /** Notes that a reader of this node has received a range of a block that other members own. */
  void onRead(BlockRange range) {
    if (completesBlock(range) && pending.add(range.key())) {
      long now = nanoTime.getAsLong();
      if (!queue.tryExecute(
          () -> copy(BlockRange.whole(range.version(), range.blockIndex()), now))) {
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
  private void copy(BlockRange block, long readNanos) {
    Retry retry = new Retry(PAUSES).maxAttempts(MAX_ATTEMPTS);
    try {
      while (!store.contains(block.key())) {
        Outcome outcome =
            copier.copyIfQuiet(BlockCopier.Block.of(block), sink -> fetch(block, sink)).outcome();
        if (outcome == Outcome.STORED) {
          break;
        }
        boolean isLate = nanoTime.getAsLong() - readNanos > OWNER_WRITE_NANOS;
        if ((outcome == Outcome.MISSING && isLate) || !retry.pause(Duration.ZERO)) {
          skipped.increment();
          return;
        }
      }
      if (isOwner.test(block)) { // The ring has changed since the read.
        store.setCopy(block.key(), false);
      }
      // A full memory tier would turn away the parts of the next blocks.
      memory.forget(block);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node stops.
    } finally {
      pending.remove(block.key());
    }
  }

  private Answer fetch(BlockRange block, ByteSink sink) throws IOException {
    return memory.read(owners, block, sink, ReadScope.of(TrafficClass.REPAIR, TIMEOUT));
  }

  /** The number of blocks that wait to be copied or are being copied. */
  public int pending() {
    return pending.size();
  }

  /** The number of blocks that were read completely and could not be copied. */
  public long skipped() {
    return skipped.sum();
  }

  @Override
  public void close() {
    queue.shutdownNow();
  }
}
