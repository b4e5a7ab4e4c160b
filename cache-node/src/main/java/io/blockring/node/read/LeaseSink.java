package io.blockring.node.read;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import io.blockring.store.BlockLease;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A reply that can take bytes straight from a resident block. */
public interface LeaseSink extends ByteSink {

  /**
   * Sends the next bytes without a copy, as far as that is possible, and waits until the kernel has
   * them. The caller keeps the lease.
   *
   * @return how many bytes were sent; the caller commits the rest
   * @throws IOException when the reader is gone
   */
  int transfer(BlockLease lease, BlockRange range, TierName tier) throws IOException;

  /** On the event loop: sends one block after the other, as long as their bytes are in memory. */
  void sendNonBlocking(Leases leases);

  /** The blocks of one reply in their order. No method waits. */
  interface Leases {
    /** The next bytes of the reply, as far as they lie in one block. */
    BlockRange range();

    /** Leases the block of {@link #range}; null when it is not resident. The caller closes it. */
    @Nullable BlockLease lease();

    /** Call it once for each range that is sent. Returns the tier to report. */
    TierName begin();

    /** Moves on by the bytes that have left, which may be fewer than the range has. */
    void sent(int bytes, TierName tier);
  }
}
