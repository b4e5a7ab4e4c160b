package io.blockring.node.write;

import java.io.IOException;
import java.nio.ByteBuffer;

/** The bytes that the caller of a write sends. */
@FunctionalInterface
public interface WriteBytes {
  /** Waits until the next bytes have filled the buffer, which must have room. */
  void receive(ByteBuffer target) throws IOException;
}
