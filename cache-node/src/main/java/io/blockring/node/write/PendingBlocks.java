package io.blockring.node.write;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.handoff.BlockCopier;
import io.blockring.node.read.BlockTiers;
import io.blockring.node.read.fill.Fills;
import io.blockring.store.BlockStore;
import io.blockring.store.CellChecksums;
import io.blockring.store.SsdBlockStore;
import io.blockring.wire.v1.PendingBlock;
import io.blockring.wire.v1.SentPart;
import io.blockring.wire.v1.WriteEnd;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * An owner's side of a write. Its blocks wait in the store under the digests of their parts, which
 * no reader knows. The commit gives them the keys of their version. Safe for many threads. See ADR
 * 0071.
 */
public final class PendingBlocks implements AutoCloseable {
  /** The blocks of an upload that has not ended by then are dropped. */
  static final Duration ABANDONED_AFTER = Duration.ofHours(6);

  private static final int MAX_BLOCKS = HostShare.scale(100_000, HostShare.current().processors());
  private static final Duration STEP_DEADLINE = Duration.ofSeconds(30);
  private static final Duration NAMING_DEADLINE = Duration.ofMinutes(2);
  private static final int CONCURRENT_OBJECTS = 4;
  private static final int CONCURRENT_BLOCKS = 4;
  private static final int MAX_WAITING = 10_000;

  private final SsdBlockStore store;
  private final ByteBudget buffers;
  private final BlockTiers tiers;
  private final Fills fills;

  /** A block is first stored, and ends when it is named or dropped. */
  private record Pending(CompletableFuture<Boolean> stored, CompletableFuture<Boolean> ended) {}

  private final Cache<BlockKey, Pending> pending;

  private final WorkerPool gaps =
      WorkerPool.onVirtualThreads("write-gaps", CONCURRENT_OBJECTS, MAX_WAITING);

  public PendingBlocks(SsdBlockStore store, ByteBudget buffers, BlockTiers tiers, Fills fills) {
    this.store = store;
    this.buffers = buffers;
    this.tiers = tiers;
    this.fills = fills;
    this.pending =
        Caches.builder(MAX_BLOCKS)
            .expireAfterWrite(ABANDONED_AFTER)
            .scheduler(Scheduler.systemScheduler())
            .<BlockKey, Pending>removalListener(
                (key, block, _) -> drop(Objects.requireNonNull(key), Objects.requireNonNull(block)))
            .build();
  }

  private void drop(BlockKey key, Pending block) {
    block.ended.complete(true);
    var _ = block.stored.thenRun(() -> store.drop(key, BlockStore.DropReason.ASKED));
  }

  /** Returns the number of blocks that wait for the end of their write. */
  public long count() {
    return pending.estimatedSize();
  }

  /**
   * Takes a block from another member if a buffer is free soon. The reply does not wait for the
   * disk.
   */
  WriteReply receive(PendingBlock block, WriteBytes sent) throws IOException {
    ByteBudget.Loan loan = buffers.borrowSoon(() -> buffers.borrowIfQuiet(Permits.Holder.SELF));
    if (loan == null) {
      return ConditionalWrite.reply(Status.TRY_AGAIN, "no buffer is free").build();
    }
    try {
      if (block.getLength() < 1 || block.getLength() > loan.buffer().capacity()) {
        throw new IllegalArgumentException(
            "a block has 1 to %d bytes, not %d"
                .formatted(loan.buffer().capacity(), block.getLength()));
      }
      ByteBuffer bytes = loan.buffer().limit(block.getLength());
      sent.receive(bytes);
      CellChecksums cells = new CellChecksums(block.getLength());
      if (cells.ofRange(0, bytes.flip()) != block.getCrc()) {
        throw new IOException("a block was damaged on its way");
      }
      var _ = keep(block, bytes, cells).whenComplete((_, _) -> loan.close());
      return ConditionalWrite.reply(Status.DONE, "").build();
    } catch (IOException | RuntimeException e) {
      loan.close();
      throw e;
    }
  }

  /**
   * Stores a block if the store has room now. The bytes must not change until the future is done.
   */
  CompletableFuture<Boolean> keep(PendingBlock block, ByteBuffer bytes, CellChecksums cells) {
    BlockKey key = new BlockKey(Digest.parse(block.getDigest()), block.getIndex());
    try (BlockStore.Reservation room =
        store.reserve(
            key,
            VolumeId.parse(block.getVolumeId()),
            block.getPlacementHash(),
            block.getLength())) {
      if (room == null) {
        return CompletableFuture.completedFuture(false);
      }
      CompletableFuture<Boolean> stored = room.commitTemporary(bytes.duplicate(), cells);
      Pending waiting = new Pending(stored, new CompletableFuture<>());
      tiers.expectCommit(block.getPlacementHash(), waiting.ended);
      pending.put(key, waiting);
      return stored;
    }
  }

  /** Names or drops the blocks of a write, and returns how many the version has got. */
  public int end(WriteEnd end) {
    check(end);
    end.getDroppedList().forEach(part -> pending.invalidateAll(keys(part, end.getBlockBytes())));
    if (!end.hasVersion()) {
      return 0;
    }
    Version version = ControlWire.version(end.getVersion());
    if (!end.hasSource()) {
      tiers.saved(version);
    }
    int named = 0;
    ReadScope scope = ReadScope.of(TrafficClass.WARM_UP, NAMING_DEADLINE);
    for (SentPart part : end.getKeptList()) {
      for (BlockKey key : keys(part, end.getBlockBytes())) {
        named += name(key, version, scope) ? 1 : 0;
      }
    }
    if (end.hasSource()) {
      tiers.copied(ControlWire.version(end.getSource()), version);
    }
    if (end.hasSource() || end.getFillsGaps()) {
      boolean _ = gaps.tryExecute(() -> closeGaps(version, end.getFillsGaps()));
    }
    return named;
  }

  /** The numbers come from another member, and say how many blocks this node goes through. */
  private static void check(WriteEnd end) {
    int blockBytes = end.getBlockBytes();
    long size = end.getVersion().getSize();
    double parts =
        Stream.concat(end.getKeptList().stream(), end.getDroppedList().stream())
            .mapToDouble(part -> Math.abs((double) part.getLength()))
            .sum();
    double bytes = Math.max((double) size, parts);
    if (blockBytes < Blocks.CELL_BYTES || bytes / blockBytes > Blocks.MAX_IN_OBJECT) {
      throw new IllegalArgumentException(
          "a write has %.0f bytes in blocks of %d, limit %d blocks"
              .formatted(bytes, blockBytes, Blocks.MAX_IN_OBJECT));
    }
    var source = end.hasSource() ? end.getSource() : end.getVersion();
    if (end.hasVersion()
        && (source.getSize() != size
            || source.getBlockBytes() != blockBytes
            || end.getVersion().getBlockBytes() != blockBytes)) {
      throw new IllegalArgumentException(
          "a write, its version and its source differ in their blocks");
    }
  }

  /** Returns the keys of the blocks that begin in a part. */
  private static List<BlockKey> keys(SentPart part, int blockBytes) {
    if (part.getDigest().isEmpty()) {
      return List.of();
    }
    Digest digest = Digest.parse(part.getDigest());
    return LongStream.range(
            Math.ceilDiv(part.getOffset(), blockBytes),
            Math.ceilDiv(part.getOffset() + part.getLength(), blockBytes))
        .mapToObj(index -> new BlockKey(digest, (int) index))
        .toList();
  }

  /** A block that goes on in the next part is too short, so the store refuses its name. */
  private boolean name(BlockKey key, Version version, ReadScope scope) {
    Pending block = pending.getIfPresent(key);
    if (block == null) {
      return false;
    }
    BlockKey named = version.block(key.index());
    // A disk that hangs must leave time for the blocks of the others.
    long waitMillis = Math.min(scope.remainingMillis(), STEP_DEADLINE.toMillis());
    try {
      block
          .stored
          .thenCompose(_ -> store.rename(key, named, version.blockLength(key.index())))
          .completeOnTimeout(false, waitMillis, TimeUnit.MILLISECONDS)
          .join();
      store.setCopy(named, false); // The same version may have been deleted before.
      return store.contains(named);
    } finally {
      pending.invalidate(key);
    }
  }

  /**
   * Brings in the blocks that this node owns and lacks, from the bucket or from a copy's source.
   */
  private void closeGaps(Version version, boolean mayAskBucket) {
    BlockCopier copier = new BlockCopier(store, buffers);
    List<BlockRange> owned =
        IntStream.range(0, version.blockCount())
            .mapToObj(index -> BlockRange.whole(version, index))
            .filter(tiers::isOwner)
            .toList();
    owned.forEach(block -> store.setCopy(block.key(), false));
    try {
      BoundedThreads.forEach(
          CONCURRENT_BLOCKS,
          owned.stream().filter(block -> !store.contains(block.key())).toList(),
          block -> {
            ReadScope scope = ReadScope.of(TrafficClass.WARM_UP, STEP_DEADLINE);
            if (mayAskBucket) {
              fills.bringIn(version, block.blockIndex(), scope).join();
            } else if (!fills.isRunning(block.key())) {
              copier.copyOwned(
                  BlockCopier.Block.of(block),
                  sink -> tiers.readSources(block, sink, scope),
                  scope);
            }
          });
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    gaps.shutdownNow();
  }
}
