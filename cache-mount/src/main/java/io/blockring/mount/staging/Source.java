package io.blockring.mount.staging;

import io.blockring.client.names.Digest;
import io.blockring.client.peer.WriteClient;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** The bytes of an object that is being sent. */
@FunctionalInterface
interface Source {
  /** Reads from an offset on, until the buffer is full or the bytes end. */
  void read(long offset, ByteBuffer target) throws ErrnoException;

  /** Like {@link #read}, but it fails if the bytes end first. */
  default void readFully(long offset, ByteBuffer target) throws ErrnoException {
    read(offset, target);
    if (target.hasRemaining()) {
      throw new ErrnoException(Errno.EIO, "the staged bytes end too early");
    }
  }

  /** Returns these bytes for a reader who compares them with {@link #crc} anyway. */
  default Source unverified() {
    return this;
  }

  /** See {@link WriteClient.Bytes#transferTo}. The bytes are not verified. */
  default long transferTo(long offset, long count, WritableByteChannel socket) throws IOException {
    return 0;
  }

  /** Returns the CRC32C of a range. */
  default int crc(long offset, long length) throws ErrnoException {
    CRC32C crc = new CRC32C();
    feed(offset, length, crc::update);
    return (int) crc.getValue();
  }

  /** Returns the MD5 of a range, in Base64. */
  default String md5(long offset, long length) throws ErrnoException {
    MessageDigest md5 = Digest.algorithm("MD5");
    feed(offset, length, md5::update);
    return Base64.getEncoder().encodeToString(md5.digest());
  }

  private void feed(long offset, long length, Consumer<byte[]> sum) throws ErrnoException {
    byte[] piece = new byte[0];
    for (long done = 0; done < length; done += piece.length) {
      int count = (int) Math.min(256 << 10, length - done);
      piece = piece.length == count ? piece : new byte[count];
      readFully(offset + done, ByteBuffer.wrap(piece));
      sum.accept(piece);
    }
  }
}
