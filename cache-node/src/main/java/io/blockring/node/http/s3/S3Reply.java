package io.blockring.node.http.s3;

import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.http.HttpServers;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The response to one request, written by that request's virtual thread: {@link #begin} and headers
 * first, then one of the {@code end} methods, or {@link #body} and the bytes of an object.
 *
 * <p>The head leaves with the first bytes. Until then any other answer may begin instead, and
 * afterwards a failure can only be a reset. The bytes of an object gather in a segment of direct
 * memory: sources write into it and the kernel reads from it, nothing is copied in between. A full
 * segment, or the last, goes to the socket.
 *
 * <p>Writes complete on the event loop, which touches {@code window}, {@code isReaderGone} and
 * {@code idleSegments} only.
 */
final class S3Reply implements ByteSink {
  static final int SEGMENT_BYTES = 128 * 1024;

  /** Segments of one response: one that is being filled, the others on their way. */
  static final int WINDOW = 4;

  private static final Pattern TRACE_ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private final boolean isLast;
  private final Duration stallDeadline;
  private final Queue<ByteBuffer> idleSegments;
  private final S3Counters counters;
  private final String traceId;
  private final String requestId = ReadScope.newTraceId().toUpperCase(Locale.ROOT);
  private final Semaphore window = new Semaphore(WINDOW - 1);
  private volatile boolean isReaderGone;
  private boolean isBegun;

  private long length;
  private long committed;
  private @Nullable ByteBuffer segment;
  private int claimed;
  private TierName deepest = TierName.MEMORY;

  /**
   * @param isLast whether the connection closes after this response
   * @param stallDeadline how long the reader may take no byte
   * @param idleSegments segments that nobody uses, for all responses
   */
  S3Reply(
      HttpServerRequest request,
      boolean isLast,
      Duration stallDeadline,
      Queue<ByteBuffer> idleSegments,
      S3Counters counters) {
    this.request = request;
    this.response = request.response();
    this.isLast = isLast;
    this.stallDeadline = stallDeadline;
    this.idleSegments = idleSegments;
    this.counters = counters;
    String given = request.getHeader("x-blockring-trace");
    this.traceId =
        given != null && TRACE_ID.matcher(given).matches() ? given : ReadScope.newTraceId();
  }

  /** What {@code x-blockring-trace} says. */
  String traceId() {
    return traceId;
  }

  /** Whether the head has left: an error can then only be a reset. */
  boolean isBegun() {
    return isBegun;
  }

  /** Begins an answer, in place of one that was given up before its head had left. */
  S3Reply begin(int status) {
    // A source that was interrupted might still write into the segment: it is not used again.
    segment = null;
    response.headers().clear();
    response.setStatusCode(status);
    if (isLast) {
      header("Connection", "close");
    }
    return header("Server", "Blockring")
        // An HTML file in a bucket must not read other files through a browser.
        .header("Content-Security-Policy", "sandbox")
        .header("X-Content-Type-Options", "nosniff")
        .header("Date", Netty.date(System.currentTimeMillis()))
        .header("x-amz-request-id", requestId)
        .header("x-blockring-trace", traceId);
  }

  /** Leaves out what is empty or cannot stand in a header: origins give us any text. */
  S3Reply header(String name, String value) {
    for (int i = 0; i < value.length(); i++) {
      if (value.charAt(i) < 0x20 || value.charAt(i) >= 0x7F) {
        return this;
      }
    }
    if (!value.isEmpty()) {
      response.headers().set(name, value);
    }
    return this;
  }

  /** Ends a response without a body, or one to HEAD. */
  void end() throws IOException {
    write(Buffer.buffer(), true, null);
    finish();
  }

  /** Ends a response with an XML document; HEAD gets its length only. */
  void end(byte[] document) throws IOException {
    header("Content-Type", "application/xml");
    header("Content-Length", Integer.toString(document.length));
    boolean isHead = request.method().name().equals("HEAD");
    write(isHead ? Buffer.buffer() : Buffer.buffer(document), true, null);
    finish();
  }

  /** An error document; headers only for HEAD. */
  void end(S3Exception error) throws IOException {
    counters.add(error.code());
    begin(error.code().status());
    error.headers().forEach(this::header);
    Xml xml =
        new Xml()
            .open("Error")
            .element("Code", error.code().text())
            .element("Message", String.valueOf(error.getMessage()));
    error.details().forEach(xml::element);
    String uri = request.uri();
    int question = uri.indexOf('?');
    xml.element("Resource", question < 0 ? uri : uri.substring(0, question));
    xml.element("RequestId", requestId).element("TraceId", traceId);
    end(request.method().name().equals("HEAD") ? new byte[0] : xml.toBytes());
  }

  /** Announces a body: exactly this many bytes are to be committed, unless HEAD asks. */
  void body(long bytes) {
    header("Content-Length", Long.toString(bytes));
    length = bytes;
    committed = 0;
    deepest = TierName.MEMORY;
  }

  @Override
  public ByteBuffer claim(int maxBytes) {
    if (maxBytes < 1 || committed == length) {
      throw new IllegalArgumentException(
          "cannot claim " + maxBytes + " bytes after " + committed + " of " + length);
    }
    ByteBuffer room = segment;
    if (room == null) {
      room = idleSegments.poll();
      room = room != null ? room.clear() : ByteBuffer.allocateDirect(SEGMENT_BYTES);
      segment = room;
    }
    claimed = (int) Math.min(Math.min(maxBytes, room.remaining()), length - committed);
    return room.slice(room.position(), claimed);
  }

  @Override
  public void commit(int bytes, TierName tier) throws IOException {
    ByteBuffer filled = segment;
    if (filled == null || bytes < 0 || bytes > claimed) {
      throw new IllegalArgumentException(bytes + " bytes committed of " + claimed + " claimed");
    }
    claimed = 0;
    filled.position(filled.position() + bytes);
    committed += bytes;
    deepest = deepest.deeper(tier);
    boolean isDue = !isBegun || committed == length || !filled.hasRemaining();
    if (isDue && filled.position() > 0) {
      if (!isBegun) {
        header("x-cache", deepest.label());
      }
      segment = null;
      Buffer piece = Netty.wrap(filled.slice(0, filled.position()));
      write(piece, committed == length, filled);
    }
  }

  long committed() {
    return committed;
  }

  /** Waits until the kernel has every byte. */
  void finish() throws IOException {
    for (int i = 1; i < WINDOW; i++) {
      awaitReader();
    }
  }

  /**
   * @param lent is given back when the write has completed
   */
  private void write(Buffer piece, boolean isEnd, @Nullable ByteBuffer lent) throws IOException {
    awaitReader();
    isBegun = true;
    Future<Void> write = isEnd ? response.end(piece) : response.write(piece);
    write.onComplete(
        done -> {
          if (done.failed()) {
            isReaderGone = true;
          }
          if (lent != null) {
            // Either way Netty has let go of the memory.
            idleSegments.offer(lent);
          }
          window.release();
        });
  }

  /** Waits until one more write may be under way. */
  private void awaitReader() throws ReaderGoneException {
    try {
      if (!window.tryAcquire(stallDeadline.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new ReaderGoneException(
            "the reader took no bytes for %s, it has been given %s of %s"
                .formatted(stallDeadline, committed, length),
            true);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      isReaderGone = true;
    }
    if (isReaderGone) {
      throw new ReaderGoneException(
          "the reader closed its connection, it had been given %s of %s bytes"
              .formatted(committed, length),
          false);
    }
  }

  void readerLeft() {
    isReaderGone = true;
  }

  boolean isReaderGone() {
    return isReaderGone;
  }

  /** Gives the response up: its connection is reset. */
  void reset() {
    HttpServers.reset(request.connection());
  }

  /**
   * Nobody takes the response any more: the client closed, or it has stalled beyond its deadline.
   */
  static final class ReaderGoneException extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean isStalled;

    ReaderGoneException(String message, boolean isStalled) {
      super(message);
      this.isStalled = isStalled;
    }

    boolean isStalled() {
      return isStalled;
    }
  }
}
