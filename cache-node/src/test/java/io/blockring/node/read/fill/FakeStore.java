package io.blockring.node.read.fill;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ByteBudget;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.BlockStore.KeepCounts;
import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.BlockWalk;
import io.blockring.store.CellChecksums;
import io.blockring.store.StoreStatistics;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A store in memory; can be told to refuse, to keep nothing, or to take its time. */
public final class FakeStore implements BlockStore {
  private final Map<BlockKey, byte[]> blocks = new ConcurrentHashMap<>();
  public final Set<BlockKey> copies = ConcurrentHashMap.newKeySet();
  public final AtomicInteger openReservations = new AtomicInteger();
  public final AtomicInteger commits = new AtomicInteger();
  public final AtomicInteger directCommits = new AtomicInteger();
  public final Set<BlockKey> expected = ConcurrentHashMap.newKeySet();
  public volatile int maxExpected = Integer.MAX_VALUE;
  public volatile boolean isRefusing;
  public volatile Runnable afterLookUp = () -> {};

  /** Refuses, for the moment. */
  public volatile boolean isBehind;

  /** Its blocks have left the page cache. */
  public volatile boolean isCold;

  /** Commits become visible when this completes. */
  public volatile CompletableFuture<Boolean> disk = CompletableFuture.completedFuture(true);

  @Override
  public @Nullable BlockLease lease(BlockKey key) {
    byte[] block = blocks.get(key);
    afterLookUp.run();
    return block == null ? null : new FakeLease(block, !isCold);
  }

  @Override
  public boolean contains(BlockKey key) {
    return blocks.containsKey(key);
  }

  @Override
  public @Nullable Reservation reserve(
      BlockKey key, VolumeId volume, long placementHash, int length) {
    return reserve(key, false);
  }

  @Override
  public @Nullable Reservation reserveCopy(
      BlockKey key, VolumeId volume, long placementHash, int length, boolean isSpare) {
    return reserve(key, true);
  }

  @Override
  public boolean expect(BlockKey key, VolumeId volume) {
    if (expected.size() >= maxExpected) {
      return false;
    }
    expected.add(key);
    return true;
  }

  @Override
  public void endExpecting(BlockKey key) {
    expected.remove(key);
  }

  @Override
  public boolean keepsCopies() {
    return true;
  }

  @Override
  public boolean isCopy(BlockKey key) {
    return contains(key) && copies.contains(key);
  }

  private @Nullable Reservation reserve(BlockKey key, boolean isCopy) {
    if (isRefusing || isBehind) {
      return null;
    }
    openReservations.incrementAndGet();
    return new Reservation() {
      private boolean isClosed;

      @Override
      public CompletableFuture<Boolean> commit(
          ByteBuffer block, CellChecksums cells, boolean isDirect) {
        directCommits.addAndGet(isDirect ? 1 : 0);
        commits.incrementAndGet();
        return disk.thenApply(isKept -> {
          if (isKept) {
            byte[] copy = new byte[block.remaining()];
            block.get(block.position(), copy);
            setCopy(key, isCopy);
            blocks.put(key, copy);
          }
          return isKept;
        });
      }

      @Override
      public CompletableFuture<Boolean> commitTemporary(ByteBuffer block, CellChecksums cells) {
        return commit(block, cells, true);
      }

      @Override
      public synchronized void close() {
        if (!isClosed) {
          isClosed = true;
          openReservations.decrementAndGet();
        }
      }
    };
  }

  @Override
  public boolean isWritable() {
    return !isRefusing;
  }

  @Override
  public boolean isBehind() {
    return isBehind;
  }

  @Override
  public void drop(BlockKey key, DropReason reason) {
    blocks.remove(key);
  }

  @Override
  public void setCopy(BlockKey key, boolean isCopy) {
    if (isCopy) {
      copies.add(key);
    } else {
      copies.remove(key);
    }
  }

  @Override
  public void renew(BlockKey key) { // Nothing is evicted here.
  }

  @Override
  public KeepCounts keep(KeepAction action, BlockKey key, VolumeId volume) {
    byte[] block = blocks.get(key);
    return block == null
        ? new KeepCounts(0, 0, 1, 0, "")
        : new KeepCounts(1, block.length, 0, 0, "");
  }

  @Override
  public boolean isPinned(BlockKey key) {
    return false;
  }

  @Override
  public long roomFor(Set<VolumeId> volumes, boolean isPinned) {
    return isRefusing ? 0 : 1L << 40;
  }

  @Override
  public KeepCounts unpinAll() {
    throw new UnsupportedOperationException("not needed here");
  }

  @Override
  public BlockWalk walk(BlockWalk.Filter filter) {
    throw new UnsupportedOperationException("not needed here");
  }

  @Override
  public StoreStatistics statistics() {
    return new StoreStatistics(blocks.size(), 0, 0, 0, 0, 0, 0, 0, List.of());
  }

  @Override
  public void close() {}

  private record FakeLease(byte[] block, boolean isInPageCache) implements BlockLease {
    @Override
    public int length() {
      return block.length;
    }

    @Override
    public boolean isVerified(int offset, int length) {
      return false;
    }

    @Override
    public boolean isDiskBusy() {
      return false;
    }

    @Override
    public boolean isPlain() {
      return false;
    }

    @Override
    public FileChannel channel() {
      throw new UnsupportedOperationException("no file");
    }

    @Override
    public long position() {
      return 0;
    }

    @Override
    public boolean isInPageCache(int offset, int length) {
      return isInPageCache;
    }

    @Override
    public boolean isWorthWaitingFor(int offset, int length) {
      return isInPageCache;
    }

    @Override
    public CompletableFuture<Loaded> load(
        int offset, int length, boolean isVerified, ByteBudget.@Nullable Loan loan) {
      return CompletableFuture.completedFuture(
          new Loaded(
              ByteBuffer.wrap(block).slice(offset, length), loan == null ? () -> {} : loan::close));
    }

    @Override
    public void checksums(int firstCell, int cells, ByteBuffer target) {
      throw new UnsupportedOperationException("not needed here");
    }

    @Override
    public void readVerified(int offset, ByteBuffer target) {
      target.put(block, offset, target.remaining());
    }

    @Override
    public boolean readNonBlocking(int offset, ByteBuffer target, boolean isVerified) {
      readVerified(offset, target);
      return true;
    }

    @Override
    public void close() {}
  }
}
