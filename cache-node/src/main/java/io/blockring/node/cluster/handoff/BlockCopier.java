package io.blockring.node.cluster.handoff;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockStore.Reservation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Copies a block into this node's store when no reader waits for it: borrows a spare buffer,
 * reserves room, reads the block and writes it. The room is reserved first, so no byte crosses the
 * network for a block that the store refuses. Safe for many threads; calls block.
 */
public record BlockCopier(BlockStore store, ByteBudget buffers) {
  private static final long PAUSE_MILLIS = 10;

  /** A disk's full queue refuses a write, so an owned block gets this many attempts. */
  private static final int MAX_WRITES = 3;

  /** What the store has to know about a block. */
  public record Block(BlockKey key, VolumeId volume, long placementHash, int length) {
    public static Block of(BlockRange range) {
      return new Block(
          range.key(), range.version().name().volume(), range.placementHash(), range.blockLength());
    }
  }

  /** Delivers a whole block, usually from another member. */
  @FunctionalInterface
  public interface Source {
    Answer read(ByteSink sink) throws IOException;
  }

  /** How a copy ended. */
  public enum Outcome {
    STORED,
    /** The store had the block already. */
    HAD,
    /** This node has no buffer or its disks are behind. A later attempt may succeed. */
    BUSY,
    /** The source did not deliver the block. */
    MISSING,
    /** The store does not take the block. */
    REFUSED
  }

  /** An outcome with its reason, which is empty if the store has the block. */
  public record Result(Outcome outcome, String reason) {}

  /**
   * Copies a block that this node owns. Waits for a buffer and for the disks until the deadline.
   */
  public Result copyOwned(Block block, Source source, ReadScope scope) throws InterruptedException {
    try (ByteBudget.Loan loan = buffers.borrowSpare(Permits.Holder.SELF, scope.remainingMillis())) {
      return copy(block, source, loan, () -> reserveOwned(block, scope), MAX_WRITES);
    }
  }

  /** Makes a local copy of another member's block, if a buffer and room are free right now. */
  public Result copyIfQuiet(Block block, Source source) throws InterruptedException {
    Room room =
        () ->
            store.reserveCopy(
                block.key(), block.volume(), block.placementHash(), block.length(), false);
    try (ByteBudget.Loan loan = buffers.borrowIfQuiet(Permits.Holder.SELF)) {
      return copy(block, source, loan, room, 1);
    }
  }

  private interface Room {
    @Nullable Reservation reserve() throws InterruptedException;
  }

  private Result copy(
      Block block, Source source, ByteBudget.@Nullable Loan loan, Room room, int maxWrites)
      throws InterruptedException {
    if (loan == null) {
      return new Result(Outcome.BUSY, "no buffer was free");
    }
    if (block.length() > loan.buffer().capacity()) {
      return new Result(Outcome.REFUSED, "block " + block.key() + " is larger than any here");
    }
    ByteBuffer bytes = loan.buffer().limit(block.length());
    for (int writes = 0; writes < maxWrites; writes++) {
      TimeUnit.MILLISECONDS.sleep(writes == 0 ? 0 : PAUSE_MILLIS);
      try (Reservation reserved = room.reserve()) {
        if (reserved == null) {
          return withoutRoom(block);
        }
        Answer answer =
            writes == 0 ? source.read(new ByteSink.IntoBuffer(bytes)) : new Answer.Complete();
        if (!(answer instanceof Answer.Complete)) {
          return new Result(Outcome.MISSING, answer.toString());
        }
        // This wait has no deadline, because the store uses the buffer until the write ends.
        if (reserved.commit(bytes.duplicate().flip()).join()) {
          return new Result(Outcome.STORED, "");
        }
      } catch (IOException e) {
        throw new IllegalStateException("a buffer never refuses bytes", e);
      }
    }
    return new Result(Outcome.REFUSED, "block " + block.key() + ": the store did not keep it");
  }

  private @Nullable Reservation reserveOwned(Block block, ReadScope scope)
      throws InterruptedException {
    Reservation room = null;
    // The disks may fall behind between the check and the reservation, but hardly twice.
    for (int tries = 0; tries < 2 && room == null && !store.contains(block.key()); tries++) {
      while (store.isBehind() && !scope.isExpired()) {
        Thread.sleep(PAUSE_MILLIS);
      }
      room = store.reserve(block.key(), block.volume(), block.placementHash(), block.length());
    }
    return room;
  }

  private Result withoutRoom(Block block) {
    if (store.contains(block.key())) {
      return new Result(Outcome.HAD, "");
    }
    return store.isBehind()
        ? new Result(Outcome.BUSY, "block " + block.key() + ": the disks are behind with writing")
        : new Result(Outcome.REFUSED, "block " + block.key() + ": the store takes none now");
  }
}
