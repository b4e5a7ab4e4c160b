package io.blockring.node.serve.s3;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.read.LeaseSink;
import io.blockring.node.serve.http.BlockTransfer;
import io.blockring.node.serve.http.BlockTransfer.Mode;
import io.blockring.node.serve.http.RequestBody;
import io.blockring.store.BlockLease;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The response to one request, written on the event loop or by the request's virtual thread: {@link
 * #begin} and headers first, then one of the {@code end} methods, or {@link #body} and the bytes of
 * an object.
 *
 * <p>The head leaves with the first bytes. Until then any other answer may begin instead, and
 * afterwards a failure can only be a reset. The bytes of an object gather in a segment of direct
 * memory: sources write into it and the kernel reads from it, nothing is copied in between. A full
 * segment, or the last, goes to the socket.
 *
 * <p>On the event loop nothing waits. A handler that would have to wait there returns without an
 * answer, and is called again on a thread.
 */
final class S3Reply implements LeaseSink {
  static final int SEGMENT_BYTES = 128 * 1024;

  /** Segments of one response: one that is being filled, the others on their way. */
  static final int WINDOW = 4;

  /** The largest copy on the event loop. It takes no permit, so every connection may hold one. */
  private static final int NON_BLOCKING_COPY_BYTES = 64 * 1024;

  /** Up to this size, one write of a verified copy is cheaper than a head and a sendfile. */
  private static final int COPY_BYTES = 16 * 1024;

  /**
   * A shorter block is packed with others, and the store does not remember that it was verified.
   */
  private static final int SMALL_BLOCK_BYTES = 1024 * 1024;

  /** The policy keeps an HTML file in a bucket from reading other files through a browser. */
  private static final String FIXED_HEADERS =
      "\r\nServer: Blockring\r\nContent-Security-Policy: sandbox\r\nX-Content-Type-Options: nosniff";

  private static final HexFormat REQUEST_IDS = HexFormat.of().withUpperCase();

  private final S3Connection connection;
  private final RequestHandler handler;
  private final HttpHead.RequestLine line;
  private final @Nullable RequestBody requestBody;
  private final String traceId;
  private final String requestId = REQUEST_IDS.toHexDigits(ThreadLocalRandom.current().nextLong());
  private final Semaphore window = new Semaphore(WINDOW - 1);

  /** Names and values in turn. */
  private final List<String> headers = new ArrayList<>();

  private String encodedHeaders = "";
  private @Nullable Thread thread;
  private RequestHandler.@Nullable Step rest;
  private volatile boolean isReaderGone;
  private volatile boolean isStalled;
  private boolean isLast;
  private boolean isBegun;
  private boolean isReset;

  /** The kernel has the last byte, so a reader that leaves now has lost nothing. */
  private volatile boolean isSent;

  private int status;

  private long length;
  private long committed;
  private @Nullable ByteBuffer segment;
  private int claimed;
  private TierName deepest = TierName.MEMORY;

  /**
   * @param trace the client's {@code x-blockring-trace}
   * @param isLast whether the connection closes after this response
   */
  S3Reply(
      S3Connection connection,
      RequestHandler handler,
      HttpHead.RequestLine line,
      @Nullable String trace,
      @Nullable RequestBody requestBody,
      boolean isLast) {
    this.connection = connection;
    this.handler = handler;
    this.line = line;
    this.requestBody = requestBody;
    this.isLast = isLast;
    this.traceId = trace != null && BlockWire.isToken(trace) ? trace : ReadScope.newTraceId();
  }

  /** Leaves the event loop. The connection takes its next request when the work has returned. */
  void continueOnThread(Runnable work) {
    thread =
        Thread.ofVirtual()
            .name("s3-" + traceId)
            .unstarted(
                () -> {
                  work.run();
                  if (!isReset) {
                    connection.onLoop(() -> connection.replied(isLast));
                  }
                });
    thread.start();
  }

  boolean isOnEventLoop() {
    return thread == null;
  }

  S3Connection connection() {
    return connection;
  }

  /** The request's path without its query, which may hold a signature. */
  String resource() {
    return line.target().split("\\?", 2)[0];
  }

  /** See {@link RequestBody}. The connection is kept only if the body is read to its end. */
  InputStream requestBody() {
    return requestBody == null ? InputStream.nullInputStream() : requestBody;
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
    this.status = status;
    replaceHeaders("");
    return this;
  }

  /** Sets lines that {@link #appendHeaders} made. Later headers must have other names. */
  void replaceHeaders(String lines) {
    headers.clear();
    encodedHeaders = lines;
  }

  /** Appends the headers that were set so far, each behind a line break. */
  StringBuilder appendHeaders(StringBuilder head) {
    head.append(encodedHeaders);
    for (int i = 0; i < headers.size(); i += 2) {
      head.append("\r\n").append(headers.get(i)).append(": ").append(headers.get(i + 1));
    }
    return head;
  }

  /** Leaves out what cannot stand in a header, and empty values except user metadata. */
  S3Reply header(String name, String value) {
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if ((c < 0x20 && c != '\t') || c == 0x7F || c > 0xFF) {
        return this;
      }
    }
    if (name.startsWith("x-amz-meta-") ? HttpHead.isName(name) : !value.isEmpty()) {
      int index = indexOf(name);
      if (index < 0) {
        headers.add(name);
        headers.add(value);
      } else {
        headers.set(index + 1, value);
      }
    }
    return this;
  }

  private int indexOf(String name) {
    for (int i = 0; i < headers.size(); i += 2) {
      if (headers.get(i).length() == name.length() && headers.get(i).equalsIgnoreCase(name)) {
        return i;
      }
    }
    return -1;
  }

  /** Encodes the head. No other answer can begin afterwards. */
  private ByteBuf head() {
    isBegun = true;
    isLast |=
        connection.isDraining()
            || !handler.keepsConnections()
            || (requestBody != null && !requestBody.isComplete());
    StringBuilder head = new StringBuilder(640).append("HTTP/1.1 ").append(status).append(' ');
    head.append(HttpResponseStatus.valueOf(status).reasonPhrase()).append(FIXED_HEADERS);
    head.append("\r\nDate: ").append(HttpDates.date(System.currentTimeMillis()));
    head.append("\r\nx-amz-request-id: ").append(requestId);
    head.append("\r\nx-blockring-trace: ").append(traceId);
    appendHeaders(head).append(isLast ? "\r\nConnection: close\r\n\r\n" : "\r\n\r\n");
    byte[] bytes = head.toString().getBytes(StandardCharsets.ISO_8859_1);
    // The pool would set up a cache for each virtual thread.
    return isOnEventLoop()
        ? connection.channel().alloc().directBuffer(bytes.length).writeBytes(bytes)
        : Unpooled.wrappedBuffer(bytes);
  }

  /** Ends a response without a body, or one to HEAD. */
  void end() throws IOException {
    if (status != 204 && status != 304 && indexOf("Content-Length") < 0) {
      body(0);
    }
    write(Unpooled.EMPTY_BUFFER, null);
    finish();
  }

  /** Ends a response with an XML document; HEAD gets its length only. */
  void end(byte[] document) throws IOException {
    header("Content-Type", "application/xml").body(document.length);
    write(
        line.method().equals("HEAD") ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(document),
        null);
    finish();
  }

  /** An error document; headers only for HEAD. */
  void end(S3Exception error) throws IOException {
    handler.counters.add(error.code());
    begin(error.code().status());
    error.headers().forEach(this::header);
    Xml xml =
        new Xml()
            .open("Error")
            .element("Code", error.code().text())
            .element("Message", String.valueOf(error.getMessage()));
    error.details().forEach(xml::element);
    xml.element("Resource", resource());
    xml.element("RequestId", requestId).element("TraceId", traceId);
    end(line.method().equals("HEAD") ? new byte[0] : xml.toBytes());
  }

  /** Announces a body: exactly this many bytes are to be committed, unless HEAD asks. */
  void body(long bytes) {
    header("Content-Length", Long.toString(bytes));
    length = bytes;
    committed = 0;
    deepest = TierName.MEMORY;
  }

  /**
   * The same for the bytes of an object.
   *
   * @param rest runs on a thread, and commits the missing bytes, if the event loop sends only a
   *     part
   */
  void body(long bytes, RequestHandler.Step rest) {
    body(bytes);
    this.rest = rest;
  }

  @Override
  public ByteBuffer claim(int maxBytes) {
    if (maxBytes < 1 || committed == length) {
      throw new IllegalArgumentException(
          "cannot claim " + maxBytes + " bytes after " + committed + " of " + length);
    }
    ByteBuffer room = segment;
    if (room == null) {
      room = handler.idleSegments.poll();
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
    sent(bytes, tier);
    if (!isBegun || committed == length || !filled.hasRemaining()) {
      sendSegment();
    }
  }

  private void sendSegment() throws IOException {
    ByteBuffer filled = segment;
    segment = null;
    if (filled != null && filled.position() == 0) {
      handler.idleSegments.offer(filled);
    } else if (filled != null) {
      if (!isBegun) {
        header("x-cache", deepest.label());
      }
      write(Unpooled.wrappedBuffer(filled.slice(0, filled.position())), filled);
    }
  }

  /** Two segments or more leave straight from the caller's buffer. */
  @Override
  public void write(ByteBuffer source, TierName tier) throws IOException {
    int bytes = source.remaining();
    if (bytes < 2 * SEGMENT_BYTES
        || bytes > length - committed
        || !source.isDirect()
        || connection.isEncrypted()) {
      LeaseSink.super.write(source, tier);
      return;
    }
    if (!sendAndWait(bytes, tier, end -> writeChunks(source, tier, end))) {
      throw readerGone();
    }
  }

  /** On the event loop. Each chunk is counted when it has left, so a slow reader shows progress. */
  private void writeChunks(ByteBuffer source, TierName tier, Consumer<Boolean> end) {
    int bytes = Math.min(BlockTransfer.LARGE_CHUNK_BYTES, source.remaining());
    connection.write(
        Unpooled.wrappedBuffer(source.slice(source.position(), bytes)),
        true,
        isWritten -> {
          if (isWritten) {
            source.position(source.position() + bytes);
            sent(bytes, tier);
          }
          if (isWritten && source.hasRemaining()) {
            writeChunks(source, tier, end);
          } else {
            end.accept(isWritten);
          }
        });
  }

  private boolean isForSendfile(BlockLease lease, BlockRange range) {
    return length > COPY_BYTES
        && !connection.isEncrypted()
        && lease.isVerified(range.offset(), range.length());
  }

  @Override
  public int transfer(BlockLease lease, BlockRange range, TierName tier) throws IOException {
    if (!isForSendfile(lease, range)) {
      return 0;
    }
    long before = committed;
    sendAndWait(
        range.length(),
        tier,
        end ->
            transferOf(lease, tier, Mode.VERIFIED_FILE, end).send(range.offset(), range.length()));
    return (int) (committed - before);
  }

  private BlockTransfer transferOf(
      BlockLease lease, TierName tier, Mode mode, Consumer<Boolean> end) {
    int chunkBytes =
        mode == Mode.VERIFIED ? NON_BLOCKING_COPY_BYTES : BlockTransfer.LARGE_CHUNK_BYTES;
    return new BlockTransfer(
        connection, lease, () -> chunkBytes, mode, bytes -> sent(bytes, tier), end);
  }

  /**
   * Sends bytes that belong to the caller, behind the head and all earlier bytes. No interrupt ends
   * the wait, because the bytes must stay until the kernel has them. A stall resets the connection.
   *
   * @param send runs on the event loop, and reports whether all bytes were sent
   */
  private boolean sendAndWait(int bytes, TierName tier, Consumer<Consumer<Boolean>> send)
      throws IOException {
    sendSegment();
    ByteBuf head = isBegun ? null : header("x-cache", tier.label()).head();
    boolean areLast = committed + bytes == length;
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    connection.onLoop(
        () -> {
          if (head != null) {
            connection.writeHead(head);
          }
          send.accept(
              isWhole -> {
                isSent = isWhole && areLast;
                ended.complete(isWhole);
              });
        });
    return ended.join();
  }

  private void sent(int bytes, TierName tier) {
    committed += bytes;
    deepest = deepest.deeper(tier);
    connection.trace().sent(bytes, tier);
  }

  @Override
  public void sendNonBlocking(Leases leases) {
    BlockRange range = leases.range();
    BlockLease lease = leases.lease();
    if (lease != null && isForSendfile(lease, range)) {
      transferOnLoop(lease, leases, Mode.VERIFIED_FILE)
          .sendVerified(range.offset(), range.length());
      return;
    }
    try (lease) {
      if (lease != null && range.length() == length && length <= NON_BLOCKING_COPY_BYTES) {
        copyOnLoop(lease, leases);
      }
    }
  }

  private void copyOnLoop(BlockLease lease, Leases leases) {
    BlockRange range = leases.range();
    ByteBuf copy = connection.channel().alloc().directBuffer(range.length());
    try {
      if (lease.readNonBlocking(range.offset(), copy.nioBuffer(0, range.length()), true)) {
        TierName tier = leases.begin();
        header("x-cache", tier.label());
        sent(range.length(), tier);
        leases.sent(range.length(), tier);
        write(copy.writerIndex(range.length()).retain(), null);
      }
    } catch (IOException e) {
      // The store has dropped the block, so the next attempt is a miss.
    } finally {
      copy.release();
    }
  }

  /** Returns the transfer of the next block, for the caller to start. */
  private BlockTransfer transferOnLoop(BlockLease lease, Leases leases, Mode mode) {
    TierName tier = leases.begin();
    if (!isBegun) {
      connection.writeHead(header("x-cache", tier.label()).head());
    }
    long before = committed;
    handler.counters.active.increment();
    Consumer<Boolean> end =
        isWhole -> {
          lease.close();
          handler.counters.active.decrement();
          leases.sent((int) (committed - before), tier);
          if (isWhole && committed < length) {
            connection.later(() -> handler.run(this, () -> sendNextBlock(leases)), 0);
          } else {
            leaveLoop();
          }
        };
    return transferOf(lease, tier, mode, end);
  }

  /**
   * The store does not remember that a short last block was verified, so the event loop copies that
   * block.
   */
  private void sendNextBlock(Leases leases) {
    BlockRange range = leases.range();
    BlockLease lease = leases.lease();
    boolean isShortEnd = committed + range.length() == length && range.length() < SMALL_BLOCK_BYTES;
    if (lease != null && isForSendfile(lease, range)) {
      transferOnLoop(lease, leases, Mode.VERIFIED_FILE)
          .sendVerified(range.offset(), range.length());
    } else if (lease != null && isShortEnd && lease.isInPageCache(range.offset(), range.length())) {
      transferOnLoop(lease, leases, Mode.VERIFIED).send(range.offset(), range.length());
    } else {
      try (lease) {
        leaveLoop();
      }
    }
  }

  /** A thread sends the rest, from the first block that is missing or must be verified again. */
  private void leaveLoop() {
    if (committed == length || rest == null || !connection.channel().isActive()) {
      endOnLoop(committed == length);
    } else {
      handler.continueOnThread(this, rest);
    }
  }

  private void endOnLoop(boolean isWhole) {
    if (isWhole) {
      connection.replied(isLast);
    } else {
      countLoss();
      reset();
    }
  }

  long committed() {
    return committed;
  }

  /** Waits until the kernel has every byte. */
  void finish() throws IOException {
    for (int i = 1; i < WINDOW && !isOnEventLoop() && !isSent; i++) {
      awaitReader();
    }
  }

  /**
   * @param lent is given back when the write has completed; null for a piece that is the whole body
   */
  private void write(ByteBuf piece, @Nullable ByteBuffer lent) throws IOException {
    if (isOnEventLoop()) {
      connection.writeHead(head());
      connection.write(piece, true, this::endOnLoop);
      return;
    }
    awaitReader();
    ByteBuf head = isBegun ? null : head();
    boolean isEnd = lent == null || committed == length;
    connection.onLoop(
        () -> {
          if (head != null) {
            connection.writeHead(head);
          }
          connection.write(piece, true, isWritten -> written(isWritten, isEnd, lent));
        });
  }

  private void written(boolean isWritten, boolean isEnd, @Nullable ByteBuffer lent) {
    isSent = isWritten && isEnd;
    if (!isWritten) {
      isReaderGone = true;
    }
    if (lent != null) {
      // Either way Netty has let go of the memory.
      handler.idleSegments.offer(lent);
    }
    window.release();
  }

  /** Waits until one more write may be under way. The connection resets a reader that stalls. */
  private void awaitReader() throws ReaderGoneException {
    try {
      window.acquire();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      isReaderGone = true;
    }
    if (isReaderGone) {
      throw readerGone();
    }
  }

  private ReaderGoneException readerGone() {
    String what =
        isStalled ? "took no bytes for " + handler.limits.stallDeadline() : "closed its connection";
    return new ReaderGoneException(
        "the reader %s, it had been given %s of %s bytes".formatted(what, committed, length));
  }

  /** Called on the event loop. */
  void readerLeft(boolean hasStalled) {
    if (isSent) {
      return;
    }
    if (hasStalled) {
      isStalled = true;
    }
    isReaderGone = true;
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Counts a response that its reader did not take. */
  void countLoss() {
    (isStalled ? handler.counters.stalledReaders : handler.counters.disconnects).increment();
  }

  boolean isReaderGone() {
    return isReaderGone;
  }

  /** Gives the response up: its connection is reset. */
  void reset() {
    isBegun = true;
    isReset = true;
    connection.reset();
  }

  /**
   * Nobody takes the response any more: the client closed, or it has stalled beyond its deadline.
   */
  static final class ReaderGoneException extends IOException {
    private static final long serialVersionUID = 1L;

    ReaderGoneException(String message) {
      super(message);
    }
  }
}
