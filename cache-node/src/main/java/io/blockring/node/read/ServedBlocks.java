package io.blockring.node.read;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.node.read.fill.Filling;
import io.blockring.store.BlockLease;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** What the block port asks of its node. No method blocks, so an event loop may call them. */
public interface ServedBlocks extends ReadAhead.Owners {

  /**
   * The block size of a volume.
   *
   * @return -1 when this node does not know the volume
   */
  int blockBytes(VolumeId volume);

  /**
   * Checks that a client's key really has the hash that the client names.
   *
   * @return null when nothing has to be checked; else it completes with why the client is refused
   */
  @Nullable CompletionStage<Optional<Answer>> checkName(Version version, ReadScope scope);

  /**
   * Leases the block of a range. Returns null when the block is not here, or its volume is
   * bypassed. A new owner names only the digest of a version: it gets blocks of any volume, and the
   * caller must check the length that it claims.
   */
  @Nullable BlockLease lease(BlockRange range);

  /** Starts a {@link BlockLease#load}, with a buffer of this node if the reader may have one. */
  CompletableFuture<Loaded> load(
      BlockLease lease, int offset, int length, boolean isVerified, ReadScope scope);

  /**
   * The tier to report for a resident block, for requests of kind {@code read}. Call it once for
   * each request: the first reader of a block that came in with an open is told the origin.
   */
  TierName tierOfResident(BlockKey key);

  /**
   * Joins the fill of a block, or starts it: for requests that missed. The caller closes what it
   * gets.
   *
   * @param wanted the part of the block that is read first
   * @param kind any but {@code PEEK}
   * @return null when this node refuses to fill: another member should be asked
   */
  @Nullable Filling fill(BlockRange wanted, ReadScope scope, BlockWire.Kind kind);

  /**
   * A reader got bytes of this block that failed their checksums: verify it on a disk thread, drop
   * it if it is bad.
   */
  void suspect(BlockKey key);

  /** Returns the counters of the readers that are no nodes. */
  ReadCounters counters();
}
