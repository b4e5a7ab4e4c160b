package io.blockring.origin.hub;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.ContentHash;
import io.blockring.origin.Origin;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A range of a file that gives no byte before the whole file has matched its hash. */
final class VerifiedBody implements Origin.Body {
  private final String key;
  private final Origin.Body whole;
  private final int offset;
  private final int length;
  private @Nullable ByteBuffer verified;

  VerifiedBody(String key, Origin.Body whole, int offset, int length) {
    this.key = key;
    this.whole = whole;
    this.offset = offset;
    this.length = length;
  }

  @Override
  public int read(ByteBuffer target) throws OriginException {
    if (verified == null) {
      int size = whole.length();
      // A fill has room for the whole block, so it needs no second buffer.
      boolean fits = length == size && target.remaining() >= size;
      ByteBuffer bytes = fits ? target.slice(target.position(), size) : ByteBuffer.allocate(size);
      while (bytes.hasRemaining() && whole.read(bytes) >= 0) {
        // The hash needs all bytes.
      }
      ContentHash hash =
          new ContentHash(Objects.requireNonNull(metadata().identity()).hash(), size);
      hash.add(bytes.flip());
      String difference = hash.difference();
      if (difference != null) {
        throw new OriginException(OriginException.Kind.BROKEN, key + ": " + difference);
      }
      verified = bytes.slice(offset, length);
    }
    return Origin.Body.move(verified, target);
  }

  @Override
  public ObjectMetadata metadata() {
    return whole.metadata();
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public void close() {
    whole.close();
  }
}
