package io.blockring.node.read;

import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node as the block port sees it. */
public record NodeBlocks(
    BlockStore store,
    ByteBudget budget,
    Fills fills,
    VolumeTable volumes,
    ReadCounters counters,
    NameCheck names)
    implements ServedBlocks {
  private static final Logger log = LoggerFactory.getLogger(NodeBlocks.class);
  private static final int STEP_BYTES = 256 * 1024;

  // Suspicions beyond this limit are ignored: a reader that meets the block reports it again.
  private static final WorkerPool CHECKS =
      WorkerPool.onVirtualThreads("suspect", 4, 4).endingIdleThreadsAfter(Duration.ofSeconds(1));

  /** See {@link ServedBlocks#checkName}. */
  public interface NameCheck {
    @Nullable CompletionStage<Optional<Answer>> check(Version version, ReadScope scope);
  }

  @Override
  public int blockBytes(VolumeId volume) {
    Volume bound = volumes.byId(volume);
    return bound == null ? -1 : bound.info().blockBytes();
  }

  @Override
  public @Nullable CompletionStage<Optional<Answer>> checkName(Version version, ReadScope scope) {
    return names.check(version, scope);
  }

  @Override
  public @Nullable BlockLease lease(BlockRange range) {
    if (!range.version().isNamed()) {
      return store.lease(range.key());
    }
    return volumes.isBypassed(range.version()) ? null : StoreSource.lease(store, range);
  }

  @Override
  public CompletableFuture<Loaded> load(
      BlockLease lease, int offset, int length, boolean isVerified, ReadScope scope) {
    return lease.load(offset, length, isVerified, budget, scope.holder());
  }

  @Override
  public TierName tierOfResident(BlockKey key) {
    return fills.tierOfResident(key);
  }

  @Override
  public @Nullable Filling fill(BlockRange wanted, ReadScope scope, Kind kind) {
    if (kind == Kind.COPY) {
      boolean mayCopy = store.keepsCopies() && !volumes.isBypassed(wanted.version());
      return mayCopy ? fills.copyIfRoom(wanted, scope) : null;
    }
    // If the store takes no blocks, each read would cost a fill. The next candidate fills instead.
    return kind == Kind.FILL && !store.isWritable() ? null : fills.fill(wanted, scope, kind);
  }

  @Override
  public Hint hint(BlockRange block, ReadScope scope) {
    return volumes.isBypassed(block.version()) ? Hint.TAKEN : fills.hint(block, scope);
  }

  @Override
  public void suspect(BlockKey key) {
    CHECKS.tryExecute(() -> verify(key));
  }

  private void verify(BlockKey key) {
    try (BlockLease lease = store.lease(key)) {
      if (lease == null) {
        return;
      }
      ByteBuffer scratch = ByteBuffer.allocateDirect(STEP_BYTES);
      for (int at = 0; at < lease.length(); at += STEP_BYTES) {
        lease.readVerified(at, scratch.clear().limit(Math.min(STEP_BYTES, lease.length() - at)));
      }
    } catch (IOException e) {
      log.warn("block {} was sent wrong and is dropped: {}", key, e.getMessage());
      store.drop(key, BlockStore.DropReason.CORRUPT);
    }
  }
}
