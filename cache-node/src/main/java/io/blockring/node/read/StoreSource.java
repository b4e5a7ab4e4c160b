package io.blockring.node.read;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The node's own SSDs as a tier. A disk that fails or lies makes a miss.
 *
 * @param reportedTier the tier to report for a resident block, asked once for each read
 */
public record StoreSource(
    BlockStore store, ByteBudget budget, Function<BlockKey, TierName> reportedTier)
    implements BlockSource {

  private static final Answer ABSENT = new Answer.Absent("not resident");

  private static final Answer COMPLETE = new Answer.Complete();

  /** Makes a source for fills, whose reads nobody counts. */
  public StoreSource(BlockStore store, ByteBudget budget) {
    this(store, budget, key -> TierName.SSD);
  }

  /**
   * Leases the block of a range; returns null when it is not resident. A stored block of the wrong
   * length is dropped as corrupt, and is a miss too.
   */
  static @Nullable BlockLease lease(BlockStore store, BlockRange range) {
    BlockLease lease = store.lease(range.key());
    if (lease == null || lease.length() == range.blockLength()) {
      return lease;
    }
    lease.close();
    store.drop(range.key(), BlockStore.DropReason.CORRUPT);
    return null;
  }

  /**
   * Reads a block ahead, and keeps it in the store until its reader has come. The lease has counted
   * as the block's first read, so a full store would otherwise evict it next.
   *
   * @param lease is taken over
   */
  Prefetch prefetch(BlockLease lease, BlockRange range, ReadScope scope) {
    boolean isAtHand = lease.isPlain() && lease.isInPageCache(range.offset(), range.length());
    ByteBudget.Loan loan =
        isAtHand || lease.isDiskBusy() ? null : budget.borrowIfQuiet(scope.holder());
    return new Prefetch() {
      private @Nullable CompletableFuture<Loaded> load =
          loan == null ? null : lease.load(range.offset(), range.length(), true, loan);

      @Override
      public Answer copyTo(ByteSink sink, ReadScope reader) throws IOException {
        CompletableFuture<Loaded> begun = load;
        load = null;
        return read(lease, range, begun, sink, reader);
      }

      @Override
      public void close() {
        lease.close();
        if (load != null) {
          load.thenAccept(Loaded::close);
          load = null;
        }
      }
    };
  }

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    try (BlockLease lease = lease(store, range)) {
      return lease == null ? ABSENT : read(lease, range, null, sink, scope);
    }
  }

  /**
   * Like {@link #read}, for callers that can get the block elsewhere: a disk that failed, was too
   * slow or too busy a moment ago is not waited for again.
   */
  public Answer readIfWorthWaiting(BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    try (BlockLease lease = lease(store, range)) {
      return lease != null && lease.isWorthWaitingFor(range.offset(), range.length())
          ? read(lease, range, null, sink, scope)
          : ABSENT;
    }
  }

  /**
   * Delivers what the page cache has, and reads the rest from the disk.
   *
   * @param begun a load of the range that runs already, which is taken over
   */
  private Answer read(
      BlockLease lease,
      BlockRange range,
      @Nullable CompletableFuture<Loaded> begun,
      ByteSink sink,
      ReadScope scope)
      throws IOException {
    TierName tier = reportedTier.apply(range.key());
    int end = range.offset() + range.length();
    int at = range.offset();

    for (var load = begun; at < end; load = null) {
      if (load == null && lease.isInPageCache(at, end - at)) {
        at += sink.transfer(lease, range.after(at - range.offset()), tier);
        if (at == end) {
          break;
        }
      }
      Loaded loaded;
      try {
        loaded =
            Loaded.await(
                load != null ? load : lease.load(at, end - at, true, budget, scope.holder()));
      } catch (InterruptedIOException e) {
        throw e;
      } catch (IOException e) {
        return new Answer.Failed(String.valueOf(e.getMessage()));
      }
      try (loaded) {
        at += loaded.bytes().remaining();
        sink.write(loaded.bytes(), tier);
      }
    }
    return COMPLETE;
  }
}
