package io.blockring.origin.remote;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The body of a version with a weak identity. Such an object is often a file behind a gateway, and
 * a writer can change it while a GET runs. Readers follow a fill byte by byte, so no byte is given
 * out until the whole body has arrived and the bucket has confirmed the identity again. A file that
 * a hash names is held back in the same way, until it has matched.
 */
public final class ConfirmedBody implements Origin.Body {
  /** Throws unless the object still has the body's identity. */
  public interface Confirmation {
    void run(ByteBuffer whole) throws OriginException;
  }

  private final Origin.Body body;
  private final Confirmation confirmation;
  private final int offset;
  private final int length;

  /** Confirmed bytes that the caller has yet to take; null before the confirmation. */
  private @Nullable ByteBuffer rest;

  public ConfirmedBody(Origin.Body body, Confirmation confirmation) {
    this(body, 0, body.length(), confirmation);
  }

  /** Confirms the whole body, and gives out a range of it. */
  public ConfirmedBody(Origin.Body body, int offset, int length, Confirmation confirmation) {
    this.offset = offset;
    this.length = length;
    this.body = body;
    this.confirmation = confirmation;
  }

  @Override
  public ObjectMetadata metadata() {
    return body.metadata();
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public int read(ByteBuffer target) throws OriginException {
    if (rest == null && length == body.length() && target.remaining() >= length) {
      receive(target); // A fill needs no second buffer.
      rest = ByteBuffer.allocate(0);
      return length();
    }
    if (rest == null) {
      rest = receive(ByteBuffer.allocate(body.length())).slice(offset, length);
    }
    return Origin.Body.move(rest, target);
  }

  private ByteBuffer receive(ByteBuffer target) throws OriginException {
    for (int left = body.length(); left > 0; ) {
      int count = body.read(target);
      if (count < 0) {
        throw new IllegalStateException("the body was read again after a failure");
      }
      left -= count;
    }
    confirmation.run(target.slice(target.position() - body.length(), body.length()));
    return target;
  }

  @Override
  public void close() {
    body.close();
  }
}
