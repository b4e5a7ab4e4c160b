package io.blockring.node.serve.s3;

import io.blockring.client.flow.BulkInputStream;
import io.blockring.node.write.Uploads;
import io.blockring.node.write.WriteProgress;
import io.blockring.origin.s3.S3Relay;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An upload on its way to the bucket; one piece is in memory at a time. A body with a trailing
 * checksum gets new, unsigned chunks, so that the bucket compares and keeps the checksum too.
 */
final class RelayedBody extends BulkInputStream {
  /** Runs before the last piece leaves, and may still refuse the write. */
  interface LastCheck {
    void run() throws S3Exception;
  }

  private final CheckedBody body;
  private final LastCheck lastCheck;
  private final Uploads.@Nullable Body blocks;
  private final WriteProgress progress;
  private final boolean isFramed;
  private final Deque<ByteBuffer> ready = new ArrayDeque<>();
  private @Nullable S3Exception refusal;

  /** Whether the last piece may have left. Until then the bucket cannot have done the write. */
  boolean isReleased;

  /**
   * @param blocks gets a copy of the bytes
   */
  RelayedBody(
      CheckedBody body,
      LastCheck lastCheck,
      Uploads.@Nullable Body blocks,
      WriteProgress progress) {
    this.progress = progress;
    this.body = body;
    this.lastCheck = lastCheck;
    this.blocks = blocks;
    this.isFramed = !body.trailer().isEmpty() && body.length() > 0;
  }

  /**
   * Reads the first piece, so that a small body is checked before the bucket hears of it.
   *
   * @param headers gets those that describe the body
   * @return the length with framing
   */
  long prepare(Map<String, String> headers) throws IOException {
    advance();
    String[] trailer = body.trailer().split(":", 2);
    long length = body.length();
    if (!isFramed) {
      headers.compute(S3Relay.PAYLOAD_HASH, (_, _) -> body.sha256());
      if (trailer.length == 2) {
        headers.put(trailer[0], trailer[1]);
      }
      return length;
    }
    headers.put(S3Relay.PAYLOAD_HASH, CheckedBody.UNSIGNED_CHUNKS);
    headers.put(CheckedBody.DECODED_LENGTH, Long.toString(length));
    headers.put("x-amz-trailer", trailer[0]);
    headers.merge("content-encoding", "aws-chunked", (own, added) -> own + "," + added);
    int piece = CheckedBody.PIECE_BYTES;
    return length / piece * framed(piece) + framed(length % piece) + ending().length();
  }

  private static long framed(long bytes) {
    return bytes == 0 ? 0 : Long.toHexString(bytes).length() + bytes + "\r\n\r\n".length();
  }

  private String ending() {
    return "0\r\n" + body.trailer() + "\r\n\r\n";
  }

  /** Why this stream threw; null if it did not. */
  @Nullable S3Exception refusal() {
    return refusal;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (ready.isEmpty()) {
      if (isReleased) {
        return -1;
      }
      advance();
    }
    ByteBuffer first = ready.getFirst();
    int count = Math.min(length, first.remaining());
    if (!first.get(target, offset, count).hasRemaining()) {
      ready.removeFirst();
    }
    return count;
  }

  private void advance() throws IOException {
    if (refusal == null) {
      try {
        progress.receives(true);
        byte[] piece = body.next(CheckedBody.PIECE_BYTES);
        progress.receives(false);
        queue(piece);
        return;
      } catch (S3Exception e) {
        refusal = e;
      }
    }
    throw new IOException(refusal);
  }

  private void queue(byte[] piece) throws S3Exception {
    if (blocks != null) {
      blocks.append(piece);
    }
    if (body.isAtEnd()) {
      lastCheck.run();
      isReleased = true;
    }
    ready.add(ByteBuffer.wrap(piece));
    if (isFramed) {
      ready.addFirst(StandardCharsets.US_ASCII.encode(Integer.toHexString(piece.length) + "\r\n"));
      ready.addLast(StandardCharsets.US_ASCII.encode("\r\n" + (isReleased ? ending() : "")));
    }
  }
}
