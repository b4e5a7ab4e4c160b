package io.blockring.node.serve.s3;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Gives each piece of a body a deadline, so that a writer cannot keep its permit by a trickle of
 * bytes. The stream below ends a read that gets no byte at all.
 */
final class TimedInput extends FilterInputStream {
  private static final Duration PIECE_DEADLINE = Duration.ofSeconds(30);

  private final LongSupplier nanoTime;
  private long beganNanos;
  private int pieceBytes;

  TimedInput(InputStream in, LongSupplier nanoTime) {
    super(in);
    this.nanoTime = nanoTime;
  }

  /** Starts the clock anew: the time between two pieces is the bucket's. */
  void beginPiece(int bytes) {
    pieceBytes = bytes;
    beganNanos = nanoTime.getAsLong();
  }

  @Override
  public int read() throws IOException {
    requireInTime();
    return in.read();
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    requireInTime();
    return in.read(target, offset, length);
  }

  private void requireInTime() throws IOException {
    if (nanoTime.getAsLong() - beganNanos > PIECE_DEADLINE.toNanos()) {
      throw new IOException(
          "%d bytes did not arrive within %d s".formatted(pieceBytes, PIECE_DEADLINE.toSeconds()));
    }
  }
}
