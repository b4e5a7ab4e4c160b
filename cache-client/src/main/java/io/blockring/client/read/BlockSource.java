package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A place that may have blocks: memory, a store, a peer, a bucket. Implementations verify bytes
 * before they commit them, keep to the scope's deadline, and are safe for many threads (callers are
 * virtual threads and may be interrupted).
 */
public interface BlockSource extends ReadAhead.Owners {

  /**
   * Delivers a range, or says why not.
   *
   * @throws IOException only what the sink throws: the reader is gone
   */
  Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException;

  /**
   * Begins to fetch a range that a reader will need soon, if this source has room of its own for
   * it. Never waits.
   *
   * @return null when the caller must bring a buffer and {@link #read} into that
   */
  default @Nullable Prefetch prefetch(BlockRange range, ReadScope scope) {
    return null;
  }
}
