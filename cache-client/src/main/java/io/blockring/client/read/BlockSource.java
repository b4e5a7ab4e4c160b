package io.blockring.client.read;

import io.blockring.client.namespace.BlockRange;
import java.io.IOException;

/**
 * A place that may have blocks: memory, a store, a peer, a bucket. Implementations verify bytes
 * before they commit them, keep to the scope's deadline, and are safe for many threads (callers are
 * virtual threads and may be interrupted).
 */
public interface BlockSource {

  /**
   * Delivers a range, or says why not.
   *
   * @throws IOException only what the sink throws: the reader is gone
   */
  Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException;

  /**
   * Whether the range is in this host's memory, so that reading it ahead gains nothing. Never
   * waits.
   */
  default boolean isInMemory(BlockRange range) {
    return false;
  }
}
