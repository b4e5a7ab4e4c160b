package io.blockring.node.read;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The node's own SSDs as a tier. A disk that fails or lies makes a miss. */
public final class StoreSource implements BlockSource {
  private static final int STEP_BYTES = 256 * 1024;

  private static final Answer ABSENT = new Answer.Absent("not resident");
  private static final Answer COMPLETE = new Answer.Complete();

  private final BlockStore store;
  private final Function<BlockKey, TierName> reportedTier;

  /** Makes a source for fills, whose reads nobody counts. */
  public StoreSource(BlockStore store) {
    this(store, key -> TierName.SSD);
  }

  /**
   * @param reportedTier the tier to report for a resident block, asked once for each read
   */
  public StoreSource(BlockStore store, Function<BlockKey, TierName> reportedTier) {
    this.store = store;
    this.reportedTier = reportedTier;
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

  /** Loads a plain block into the page cache, where its reader needs no buffer for it. */
  static Prefetch prefetch(BlockLease lease, BlockRange range) {
    if (lease.isInPageCache(range.offset(), range.length()) || lease.isDiskBusy()) {
      return Prefetch.NONE;
    }
    CompletableFuture<Void> load = lease.load(range.offset(), range.length());
    return (_, _) -> {
      try {
        load.get();
        return new Answer.Absent("loaded for the reader to read");
      } catch (ExecutionException e) {
        return new Answer.Failed(String.valueOf(e.getMessage()));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for " + range);
      }
    };
  }

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    try (BlockLease lease = lease(store, range)) {
      return lease == null ? ABSENT : read(lease, range, sink);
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
          ? read(lease, range, sink)
          : ABSENT;
    }
  }

  private Answer read(BlockLease lease, BlockRange range, ByteSink sink) throws IOException {
    TierName tier = reportedTier.apply(range.key());
    int end = range.offset() + range.length();
    int at = range.offset() + sink.transfer(lease, range, tier);
    boolean isLoaded = false;
    while (at < end) {
      ByteBuffer room = sink.claim(Math.min(end - at, STEP_BYTES));
      int count = Math.min(room.remaining(), end - at);
      boolean isRead;
      try {
        isRead = lease.readNonBlocking(at, room.slice(room.position(), count), true);
        if (!isRead && isLoaded) {
          lease.readVerified(at, room.slice(room.position(), count));
        } else if (!isRead) {
          // The kernel does not read ahead, so the whole rest is asked for in one load.
          lease.awaitLoad(at, end - at);
        }
      } catch (IOException e) {
        return new Answer.Failed(String.valueOf(e.getMessage()));
      }
      if (!isRead && !isLoaded) {
        isLoaded = true;
        at += sink.transfer(lease, range.after(at - range.offset()), tier);
        continue;
      }
      sink.commit(count, tier);
      at += count;
    }
    return COMPLETE;
  }
}
