package io.blockring.node.read;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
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
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The node's own SSDs as a tier. A disk that fails or lies makes a miss. */
public final class StoreSource implements BlockSource {
  private static final int STEP_BYTES = 256 * 1024;

  private static final Answer ABSENT = new Answer.Absent("not resident");
  private static final Answer LOADED = new Answer.Absent("loaded for the reader to read");
  private static final Answer UNREADABLE = new Answer.Failed("the disk did not deliver");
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

  /**
   * Reads a block ahead, and keeps it in the store until its reader has come. The lease has counted
   * as the block's first read, so a full store would otherwise evict it next.
   *
   * @param lease is taken over
   * @return null for a compressed block, which needs a buffer of the caller
   */
  @Nullable Prefetch hold(BlockLease lease, BlockRange range, ByteBudget budget, ReadScope scope) {
    if (!lease.isPlain()) {
      lease.close();
      return null;
    }
    Prefetch ahead = prefetch(lease, range, budget, scope);
    return new Prefetch() {
      @Override
      public Answer copyTo(ByteSink sink, ReadScope reader) throws IOException {
        Answer answer = ahead.copyTo(sink, reader);
        return answer instanceof Answer.Absent ? read(range, sink, reader) : answer;
      }

      @Override
      public void close() {
        try (lease) {
          ahead.close();
        }
      }
    };
  }

  /**
   * Begins to read a plain block from its disk: into a borrowed buffer where the store bypasses the
   * page cache, and otherwise into the page cache, from where the reader reads it.
   */
  Prefetch prefetch(BlockLease lease, BlockRange range, ByteBudget budget, ReadScope scope) {
    if (lease.isInPageCache(range.offset(), range.length()) || lease.isDiskBusy()) {
      return Prefetch.NONE;
    }
    ByteBudget.Loan loan =
        range.length() == lease.length() ? budget.borrowIfQuiet(scope.holder()) : null;
    if (loan != null) {
      Direct direct = new Direct(lease, range, loan);
      if (direct.read != null) {
        return direct;
      }
      loan.close();
    }
    CompletableFuture<Void> load = lease.load(range.offset(), range.length());
    return (_, _) -> isDone(load) ? LOADED : UNREADABLE;
  }

  /** Waits for a read of the disk, which has a deadline. Returns false when it failed. */
  private static boolean isDone(Future<Void> read) throws IOException {
    try {
      read.get();
      return true;
    } catch (ExecutionException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for a disk");
    }
  }

  /** A block on its way into a buffer, which goes back when the disk and the reader are done. */
  private final class Direct implements Prefetch {
    private final AtomicInteger users = new AtomicInteger(2);
    private final BlockRange range;
    private final ByteBudget.Loan loan;
    private final @Nullable Future<Void> read;

    Direct(BlockLease lease, BlockRange range, ByteBudget.Loan loan) {
      this.range = range;
      this.loan = loan;
      this.read = lease.readDirect(loan.buffer(), this::close);
    }

    @Override
    public Answer copyTo(ByteSink sink, ReadScope scope) throws IOException {
      if (read == null || !isDone(read)) {
        return UNREADABLE;
      }
      sink.write(loan.buffer().slice(0, range.length()), reportedTier.apply(range.key()));
      return COMPLETE;
    }

    @Override
    public void close() {
      if (users.decrementAndGet() == 0) {
        loan.close();
      }
    }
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
