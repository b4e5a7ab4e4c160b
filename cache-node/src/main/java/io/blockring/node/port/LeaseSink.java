package io.blockring.node.port;

import io.blockring.client.namespace.BlockRange;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import io.blockring.node.store.BlockLease;
import java.io.IOException;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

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

  /**
   * On the event loop: sends the range as the whole reply if its bytes are in memory and right.
   * Closes the lease in any case.
   *
   * @param tier is asked once, and only if the range is sent
   * @param onSent gets that tier and the bytes that left from this lease, which may be too few
   */
  void sendAtOnce(
      BlockLease lease, BlockRange range, Supplier<TierName> tier, ObjIntConsumer<TierName> onSent);
}
