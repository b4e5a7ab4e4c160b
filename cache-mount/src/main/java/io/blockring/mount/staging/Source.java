package io.blockring.mount.staging;

import io.blockring.mount.kernel.ErrnoException;
import java.nio.ByteBuffer;

/** The bytes of an object that is being sent. */
@FunctionalInterface
interface Source {
  /** Reads from an offset on, until the buffer is full or the bytes end. */
  void read(long offset, ByteBuffer target) throws ErrnoException;
}
