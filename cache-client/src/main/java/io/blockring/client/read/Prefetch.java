package io.blockring.client.read;

import java.io.IOException;

/** A range that is on its way before its reader needs it. One thread uses it and closes it. */
public interface Prefetch extends AutoCloseable {

  /**
   * Delivers the range as it arrives. After any other answer than {@link Answer.Complete}, the
   * reader asks the read path for the rest.
   *
   * @throws IOException only what the sink throws: the reader is gone
   */
  Answer copyTo(ByteSink sink, ReadScope scope) throws IOException;

  /** Releases the prefetch, once the reader has the range or will never come for it. */
  @Override
  default void close() {}
}
