package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeId;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A bounded set of blocks that survives restarts. It may forget any block at any time; it never
 * gives a wrong one. Safe for many threads.
 */
public interface BlockStore extends AutoCloseable {

  /**
   * Finds a block and holds it in place until the lease is closed: its extent is not reused before.
   * Counts as a use. Never blocks and touches no disk, so event loops may call it.
   *
   * @return null when the block is not here
   */
  @Nullable BlockLease lease(BlockKey key);

  /** Whether the block is here now. Does not count as a use; touches no disk. */
  boolean contains(BlockKey key);

  /**
   * Takes space for a block that is about to be fetched, evicting others. Touches no disk.
   *
   * @param volume the block's volume, whose settings say how the block is kept
   * @param placementHash is stored with the block, so that a handoff can find its owner; see {@link
   *     io.blockring.client.names.ObjectName.Placement#hash}
   * @param length bytes of the block, at most the store's extent size
   * @return null when the block is here already, is not admitted, or no space may be taken now: the
   *     bytes are then served unstored
   */
  @Nullable Reservation reserve(BlockKey key, VolumeId volume, long placementHash, int length);

  /**
   * Whether a block that is refused now may be taken in a moment: a disk is behind with writing.
   * Touches no disk.
   */
  boolean isBehind();

  /**
   * Announces a block that is fetched ahead of its reader. It is not evicted before its first read,
   * but waits for that only about 10 s. Its fill does not count as a use. Touches no disk.
   *
   * @return false when such blocks take half of the disk, or half of their volume's room on it
   */
  boolean expect(BlockKey key, VolumeId volume);

  /** Ends {@link #expect} for a block that did not come, or that was read while it came. */
  void endExpecting(BlockKey key);

  /** Whether at least one disk is healthy enough to take new blocks. */
  boolean isWritable();

  /** Forgets a block. Readers that hold a lease finish; space is reused after them. */
  void drop(BlockKey key, DropReason reason);

  /**
   * Like {@link #reserve}, for a local copy of a block that another member keeps.
   *
   * @param isSpare whether it takes only room that is free or has an unused copy, and gives that up
   *     before an owned block is evicted
   */
  @Nullable Reservation reserveCopy(
      BlockKey key, VolumeId volume, long placementHash, int length, boolean isSpare);

  /** False when local copies have no share of the disks. */
  boolean keepsCopies();

  /** Whether the block is here as a local copy. Touches no disk. */
  boolean isCopy(BlockKey key);

  /**
   * Turns an owned block into a local copy, or a copy into an owned block. A pinned block stays
   * owned. Touches no disk; durable with the next flush.
   */
  void setCopy(BlockKey key, boolean isCopy);

  /**
   * Pins, unpins or evicts a block. Waits for the disk if the block must be rewritten. The change
   * is durable after the next flush.
   *
   * @param volume the block's volume
   */
  KeepCounts keep(KeepAction action, BlockKey key, VolumeId volume);

  boolean isPinned(BlockKey key);

  /**
   * Makes a block the last to be evicted, so that a warm-up does not evict its own blocks. Touches
   * no disk.
   */
  void renew(BlockKey key);

  /**
   * The room that blocks of these volumes can have at once when everything else that may be evicted
   * is gone. Pinned blocks are not counted. See {@link StoreStatistics#roomOf}.
   *
   * @param isPinned whether the blocks are to be pinned
   */
  long roomFor(Set<VolumeId> volumes, boolean isPinned);

  /** Releases every pin, also those of versions that no longer exist in the origin. */
  KeepCounts unpinAll();

  /** Starts a walk through the stored blocks. It reads no header of a block that is not wanted. */
  BlockWalk walk(BlockWalk.Filter filter);

  StoreStatistics statistics();

  /** Makes everything committed durable and closes the files. Leases must be closed before. */
  @Override
  void close();

  /** Why a block was forgotten. */
  enum DropReason {
    CORRUPT,
    /** An operator or a warm set asked for it. */
    ASKED
  }

  /**
   * Space held for one block while it is fetched. Either {@link #commit} it or {@link #close} it.
   */
  interface Reservation extends AutoCloseable {

    /**
     * Computes the checksums, writes the block on one of the disk's threads and makes it visible.
     * The buffer must not change until the future is done.
     *
     * @param block the whole block, in a direct buffer
     * @return true when the block can be leased now; false when it was not kept because the disk is
     *     full or failing, which is counted and logged but never thrown
     */
    default CompletableFuture<Boolean> commit(ByteBuffer block) {
      return commit(block, new CellChecksums(block.remaining()), false);
    }

    /**
     * Like the other commit, for a fill.
     *
     * @param cells the checksums that the fill's readers have computed already
     * @param isDirect whether a large block goes past the page cache, because nobody waits to read
     *     it
     */
    CompletableFuture<Boolean> commit(ByteBuffer block, CellChecksums cells, boolean isDirect);

    /**
     * Like a direct commit, for a block that is of no use before it gets another key. It seldom
     * causes a flush, so a restart before then may forget it.
     */
    CompletableFuture<Boolean> commitTemporary(ByteBuffer block, CellChecksums cells);

    /** Gives the space back unless committed. Closing twice is harmless. */
    @Override
    void close();
  }

  /** What an operator asks for blocks that are in a store. */
  enum KeepAction {
    /** Never evict it. A local copy counts as absent. */
    PIN,
    /** Treat it like any other block of its volume again. */
    UNPIN,
    /** Forget it, unless it is pinned. */
    EVICT;

    /** One in this many bytes of a disk cannot be pinned, so that other blocks always have room. */
    public static final int MIN_UNPINNED_SHARE = 8;
  }

  /**
   * What became of blocks for which a {@link KeepAction} was asked.
   *
   * @param done the blocks that are now in the requested state
   * @param doneBytes the bytes of those blocks
   * @param absent the blocks that are not in the store
   * @param refused the blocks that had no room to be pinned, or were not evicted because they are
   *     pinned
   * @param reason why the first block was refused, with values and limits; empty if none was
   */
  record KeepCounts(int done, long doneBytes, int absent, int refused, String reason) {
    public static final KeepCounts NONE = new KeepCounts(0, 0, 0, 0, "");
    static final KeepCounts ABSENT = new KeepCounts(0, 0, 1, 0, "");

    static KeepCounts ofDone(int bytes) {
      return new KeepCounts(1, bytes, 0, 0, "");
    }

    static KeepCounts ofRefused(String reason) {
      return new KeepCounts(0, 0, 0, 1, reason);
    }

    /** Returns the sum of both counts. */
    public KeepCounts plus(KeepCounts other) {
      return new KeepCounts(
          done + other.done,
          doneBytes + other.doneBytes,
          absent + other.absent,
          refused + other.refused,
          reason.isEmpty() ? other.reason : reason);
    }
  }
}
