package io.blockring.node.serve.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The body of a request, without HTTP's chunk framing. The event loop feeds it, and one other
 * thread at a time reads it. The first read sends {@code 100 Continue} where the client waits for
 * that. The socket is not read while 64 KiB wait here.
 *
 * <p>A read throws an {@link IOException} when the body is cut off, malformed or stalled.
 */
public final class RequestBody extends InputStream {
  private static final int MAX_WAITING_BYTES = 64 * 1024;
  private static final int MAX_LINE_BYTES = 4096;
  private static final Pattern CHUNK_SIZE = Pattern.compile("(\\p{XDigit}{1,15})(;.*)?\r\n");
  private static final byte[] CONTINUE =
      "HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  /** What follows the data that is still due. */
  private enum Next {
    CHUNK_SIZE,
    CHUNK_END,
    TRAILER,
    NOTHING
  }

  private final HttpConnection connection;
  private final Duration stall;
  private final boolean expectsContinue;

  @GuardedBy("this")
  private final Queue<ByteBuffer> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private final StringBuilder line = new StringBuilder();

  @GuardedBy("this")
  private int waitingBytes;

  @GuardedBy("this")
  private long recentBytes;

  @GuardedBy("this")
  private long dueBytes;

  @GuardedBy("this")
  private Next next;

  @GuardedBy("this")
  private boolean isWanted;

  @GuardedBy("this")
  private @Nullable String failure;

  private RequestBody(
      HttpConnection connection, Duration stall, long length, boolean expectsContinue) {
    this.connection = connection;
    this.stall = stall;
    this.expectsContinue = expectsContinue;
    this.dueBytes = Math.max(0, length);
    this.next = length < 0 ? Next.CHUNK_SIZE : Next.NOTHING;
  }

  /** Returns null when the head announces no body. */
  static @Nullable RequestBody of(HttpHead head, HttpConnection connection, Duration stall)
      throws MalformedHeadException {
    long length = head.number("content-length");
    String coding = head.value("transfer-encoding");
    if (coding != null && (length >= 0 || !coding.equalsIgnoreCase("chunked"))) {
      throw new MalformedHeadException(
          "transfer-encoding must be chunked, and excludes content-length");
    }
    boolean expectsContinue = "100-continue".equalsIgnoreCase(head.value("expect"));
    if (coding != null || length > 0) {
      return new RequestBody(connection, stall, length, expectsContinue);
    }
    if (expectsContinue) {
      // Without it, older versions of boto3 take this reply's status for that of their next upload.
      sendContinue(connection);
    }
    return null;
  }

  /** Whether the whole body has arrived, so that another request may follow it. */
  public synchronized boolean isComplete() {
    return dueBytes == 0 && next == Next.NOTHING;
  }

  /** Whether nobody waits for the client, or it has sent 64 KiB since this last returned true. */
  synchronized boolean isMoving() {
    boolean isMoving =
        !isWanted || isComplete() || Math.max(waitingBytes, recentBytes) >= MAX_WAITING_BYTES;
    if (isMoving) {
      recentBytes = 0;
    }
    return isMoving;
  }

  /** Takes input from the connection, and returns how many bytes it took. */
  synchronized int offer(byte[] input, int length) {
    int at = 0;
    while (at < length
        && isWanted
        && waitingBytes < MAX_WAITING_BYTES
        && failure == null
        && !isComplete()) {
      if (dueBytes == 0) {
        frame((char) input[at++]);
      } else {
        int bytes = (int) Math.min(dueBytes, length - at);
        waiting.add(ByteBuffer.wrap(Arrays.copyOfRange(input, at, at + bytes)));
        waitingBytes += bytes;
        recentBytes += bytes;
        dueBytes -= bytes;
        at += bytes;
      }
    }
    notifyAll();
    return at;
  }

  @GuardedBy("this")
  private void frame(char character) {
    if (line.append(character).length() < MAX_LINE_BYTES && character != '\n') {
      return;
    }
    String text = line.toString();
    line.setLength(0);
    Matcher size = CHUNK_SIZE.matcher(text);
    if (next == Next.CHUNK_SIZE && size.matches()) {
      dueBytes = Long.parseLong(size.group(1), 16);
      next = dueBytes == 0 ? Next.TRAILER : Next.CHUNK_END;
    } else if (next != Next.CHUNK_SIZE && text.equals("\r\n")) {
      next = next == Next.TRAILER ? Next.NOTHING : Next.CHUNK_SIZE;
    } else if (next != Next.TRAILER || !text.endsWith("\r\n")) {
      fail("its chunks are malformed");
    }
  }

  synchronized void fail(String reason) {
    failure = reason;
    notifyAll();
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public synchronized int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!isWanted) {
      isWanted = true;
      connection.onLoop(this::begin);
    }
    awaitInput();
    ByteBuffer first = waiting.peek();
    if (first == null) {
      return -1;
    }
    int bytes = Math.min(length, first.remaining());
    if (!first.get(target, offset, bytes).hasRemaining()) {
      waiting.remove();
    }
    boolean wasFull = waitingBytes >= MAX_WAITING_BYTES;
    waitingBytes -= bytes;
    if (wasFull && waitingBytes < MAX_WAITING_BYTES) {
      connection.onLoop(connection::serve);
    }
    return bytes;
  }

  private void begin() {
    if (expectsContinue) {
      sendContinue(connection);
    }
    connection.serve();
  }

  private static void sendContinue(HttpConnection connection) {
    connection.write(Unpooled.wrappedBuffer(CONTINUE), true, _ -> {});
  }

  @GuardedBy("this")
  private void awaitInput() throws IOException {
    long deadline = System.nanoTime() + stall.toNanos();
    while (waiting.isEmpty() && !isComplete()) {
      long left = deadline - System.nanoTime();
      if (failure != null || left <= 0) {
        throw new IOException(
            "the request's body is incomplete: "
                + (failure != null ? failure : "no byte came for " + stall.toMillis() + " ms"));
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        failure = "its reader was interrupted";
      }
    }
  }
}
