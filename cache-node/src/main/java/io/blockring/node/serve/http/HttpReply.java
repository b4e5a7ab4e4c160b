package io.blockring.node.serve.http;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.Refusal;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The response to one request, written on the event loop or by the request's virtual thread. Call
 * {@link #begin} and set headers, then call one of the {@code end} methods or {@link
 * ObjectResponse#send}. A protocol's subclass adds its own headers and error documents.
 *
 * <p>The head leaves with the first bytes. Until then another answer may begin instead; afterwards
 * a failure can only be a reset. The bytes of an object gather in a segment of direct memory:
 * sources write into it and the kernel reads from it, with no copy in between.
 *
 * <p>Work that would block the event loop goes to {@link #continueOnThread}.
 */
public abstract class HttpReply implements ObjectResponse.Transport, HttpConnection.Exchange {
  public static final int SEGMENT_BYTES = 128 * 1024;

  /** The number of segments of one response: one is being filled, the others are being sent. */
  public static final int WINDOW = 4;

  private static final Logger LOG = LoggerFactory.getLogger(HttpReply.class);

  /** The policy keeps an HTML file in a bucket from reading other files through a browser. */
  private static final String FIXED_HEADERS =
      "\r\nServer: Blockring\r\nContent-Security-Policy: sandbox\r\nX-Content-Type-Options: nosniff";

  /** A part of the work for one request. */
  public interface Step {
    void run() throws Exception;
  }

  protected final PortCounters counters;
  private final ObjectPort<?> port;

  private final HttpConnection connection;
  private final HttpHead.RequestLine line;
  private final String traceId;
  private final Semaphore window = new Semaphore(WINDOW - 1);

  private final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  private final List<Permits.Permit> permits = new CopyOnWriteArrayList<>();
  private String encodedHeaders = "";
  private String credential = "";
  private @Nullable Thread thread;
  private volatile boolean isReaderGone;
  private volatile boolean isStalled;
  private boolean isBegun;
  private boolean isChunked;
  private boolean isReset;

  /** The kernel has the last byte, so a reader that leaves now has lost nothing. */
  private volatile boolean isSent;

  private int status;

  private long length;
  private long committed;
  private @Nullable ByteBuffer segment;
  private int claimed;
  private TierName deepest = TierName.MEMORY;

  protected HttpReply(
      ObjectPort<?> port, HttpConnection connection, HttpHead.RequestLine line, String traceId) {
    this.port = port;
    this.counters = port.counters();
    this.connection = connection;
    this.line = line;
    this.traceId = traceId;
  }

  /** Appends what all replies of the port have, such as the request's id, behind line breaks. */
  protected abstract void appendPortHeaders(StringBuilder head);

  /** The content type of the protocol's documents. */
  protected abstract String documentType();

  /** Whether the protocol sends this header. The value has no forbidden characters. */
  protected boolean isHeader(String name, String value) {
    return !value.isEmpty();
  }

  /**
   * Answers with an error document. The head has not left, unless {@link #sendChunk} has sent it.
   */
  protected abstract void endWithError(Exception failure) throws IOException;

  /** Notes the name of the caller's key. The request's permits count towards that key's share. */
  public void askedBy(String credential) {
    this.credential = credential;
  }

  /** Like {@link #continueWithoutPermit}, but the step waits for its turn in the pool of reads. */
  public void continueOnThread(Step step) {
    continueWithoutPermit(() -> {
      acquire(port.pool, 1);
      step.run();
    });
  }

  /**
   * Waits for a part of a pool, on the request's thread. The request keeps it until its step ends.
   *
   * @throws RefusedException when its turn did not come in time
   */
  public void acquire(Permits pool, int amount) throws InterruptedException, RefusedException {
    try {
      permits.add(pool.acquire(holder(), amount, port.settings.queueTimeout()));
    } catch (TimeoutException e) {
      counters.shedRequests.increment();
      throw new RefusedException(Refusal.BUSY, String.valueOf(e.getMessage()));
    }
  }

  private Permits.Holder holder() {
    return new Permits.Holder(credential, connection.address());
  }

  /** Tells the pools whether the request waits for its own client. */
  @Override
  public final void tick(long nowNanos, boolean hasStalled) {
    if (hasStalled) {
      dropStalled();
    }
    for (Permits.Permit permit : permits) {
      if (connection.isSlow(nowNanos)) {
        permit.stalled(() -> connection.onLoop(this::dropStalled));
      } else {
        permit.resumed();
      }
    }
  }

  /** Ends the reply of a client that has stalled, on the event loop. */
  private void dropStalled() {
    isStalled = true;
    ended(true);
    connection.reset();
  }

  /**
   * Leaves the event loop: the step runs on a virtual thread, and sends no object. The thread is
   * interrupted when the client goes away. The connection's next request follows the step.
   */
  public void continueWithoutPermit(Step step) {
    Runnable work =
        () -> {
          counters.active.increment();
          run(step);
          permits.forEach(Permits.Permit::close);
          counters.active.decrement();
          if (!isReset) {
            connection.onLoop(connection::replied);
          }
        };
    thread = Thread.ofVirtual().name(port.name + "-" + traceId).unstarted(work);
    thread.start();
  }

  /** Runs a step on this thread. A failure becomes an error document, or a reset. */
  void run(Step step) {
    try {
      try {
        step.run();
      } catch (IOException | InterruptedException e) {
        throw e;
      } catch (Exception e) {
        fail(e);
      }
    } catch (IOException | InterruptedException e) {
      LOG.debug("{} given up, trace {}: {}", resource(), traceId, e.getMessage());
      abandon();
    } catch (RuntimeException | Error e) {
      LOG.error("{} failed, trace {}", resource(), traceId, e);
      reset();
    }
  }

  /** A failure has come too late for an error document. */
  protected void brokeOff() {}

  private void fail(Exception failure) throws IOException {
    if (failure instanceof RuntimeException) {
      LOG.error("{} failed, trace {}", resource(), traceId, failure);
    }
    if (isReaderGone) {
      throw new IOException("the reader closed its connection");
    }
    if (isBegun && !isChunked) {
      counters.resets.increment();
      brokeOff();
      LOG.warn("{} broke off, trace {}: {}", resource(), traceId, failure.getMessage());
      reset();
    } else {
      endWithError(failure);
    }
  }

  @Override
  public ReadScope newScope() {
    long deadlineNanos = System.nanoTime() + port.settings.requestDeadline().toNanos();
    return new ReadScope(traceId, () -> TrafficClass.READ, deadlineNanos, holder(), false);
  }

  public final boolean isHead() {
    return line.method().equals("HEAD");
  }

  private boolean isOnEventLoop() {
    return thread == null;
  }

  public HttpConnection connection() {
    return connection;
  }

  /** The request's path without its query, which may hold a signature. */
  protected final String resource() {
    return line.target().split("\\?", 2)[0];
  }

  /** The value of {@code x-blockring-trace}. */
  public String traceId() {
    return traceId;
  }

  /** Whether the head has left: an error can then only be a reset. */
  public boolean isBegun() {
    return isBegun;
  }

  /** Begins an answer, in place of one that was given up before its head had left. */
  public HttpReply begin(int status) {
    // A source that was interrupted might still write into the segment: it is not used again.
    segment = null;
    this.status = status;
    replaceHeaders("");
    return this;
  }

  /** Sets lines that {@link #appendHeaders} made. Later headers must have other names. */
  public void replaceHeaders(String lines) {
    headers.clear();
    encodedHeaders = lines;
  }

  /** Appends the headers that were set so far, each behind a line break. */
  public StringBuilder appendHeaders(StringBuilder head) {
    head.append(encodedHeaders);
    headers.forEach((name, value) -> HttpConnection.field(head, name).append(value));
    return head;
  }

  /** Sets a header, unless its value cannot stand in a head or {@link #isHeader} rejects it. */
  public HttpReply header(String name, String value) {
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if ((c < 0x20 && c != '\t') || c == 0x7F || c > 0xFF) {
        return this;
      }
    }
    if (isHeader(name, value)) {
      headers.put(name, value);
    }
    return this;
  }

  /** Encodes the head. No other answer can begin afterwards. */
  private ByteBuf head() {
    isBegun = true;
    StringBuilder head = HttpConnection.newHead(status).append(FIXED_HEADERS);
    head.append("\r\nDate: ").append(HttpDates.date(System.currentTimeMillis()));
    appendPortHeaders(head);
    head.append("\r\nx-blockring-trace: ").append(traceId);
    return connection.encode(appendHeaders(head), 0);
  }

  /** Ends a response without a body, or one to HEAD. */
  public void end() throws IOException {
    if (status != 204 && status != 304 && !headers.containsKey("Content-Length")) {
      body(0);
    }
    endWith(Unpooled.EMPTY_BUFFER);
  }

  /**
   * Sends the beginning of a document whose length is unknown, from the request's thread. {@link
   * #end(byte[])} sends the rest. HTTP/1.0 has no chunks, so nothing leaves for such a client, or
   * for HEAD.
   *
   * @return whether the bytes have left
   */
  protected final boolean sendChunk(byte[] bytes) throws IOException {
    isChunked = line.version().equals("HTTP/1.1") && !isHead();
    if (isChunked) {
      header("Content-Type", documentType()).header("Transfer-Encoding", "chunked");
      write(chunk(bytes, ""), null, false);
    }
    return isChunked;
  }

  private static ByteBuf chunk(byte[] bytes, String after) {
    return Unpooled.wrappedBuffer(
        (Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII),
        bytes,
        ("\r\n" + after).getBytes(StandardCharsets.US_ASCII));
  }

  /** Ends a response with a document. HEAD gets only its length. */
  public void end(byte[] document) throws IOException {
    if (isChunked) {
      endWith(chunk(document, "0\r\n\r\n"));
      return;
    }
    header("Content-Type", documentType()).body(document.length);
    endWith(isHead() ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(document));
  }

  /** Sends the head and the whole body, and releases the body. */
  private void endWith(ByteBuf body) throws IOException {
    write(body, null, true);
    finish();
  }

  /** Announces a body: exactly this many bytes are to be committed, unless HEAD asks. */
  public void body(long bytes) {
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
      room = port.idleSegments.poll();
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
      port.idleSegments.offer(filled);
    } else if (filled != null) {
      if (!isBegun) {
        header("x-cache", deepest.label());
      }
      write(
          Unpooled.wrappedBuffer(filled.slice(0, filled.position())), filled, committed == length);
    }
  }

  /** Two segments or more, or a whole body, leave straight from the caller's buffer. */
  @Override
  public void write(ByteBuffer source, TierName tier) throws IOException {
    int bytes = source.remaining();
    if (bytes < Math.min(2 * SEGMENT_BYTES, length)
        || bytes > length - committed
        || !source.isDirect()) {
      ObjectResponse.Transport.super.write(source, tier);
      return;
    }
    if (!sendAndWait(bytes, end -> writeChunks(source, tier, end))) {
      throw readerGone();
    }
  }

  /** On the event loop. Each chunk is counted when it has left, so a slow reader shows progress. */
  private void writeChunks(ByteBuffer source, TierName tier, Consumer<Boolean> end) {
    writeHeadIfFirst(tier);
    ByteBuf chunk = BlockTransfer.chunkOf(connection, source, BlockTransfer.LARGE_CHUNK_BYTES);
    int bytes = chunk.readableBytes();
    connection.write(
        chunk,
        true,
        isWritten -> {
          if (isWritten) {
            source.position(source.position() + bytes);
            sent(bytes, tier);
          }
          if (isWritten && source.hasRemaining()) {
            connection.nextTurn(() -> writeChunks(source, tier, end), end);
          } else {
            end.accept(isWritten);
          }
        });
  }

  /** Sends what the page cache has. The caller reads the rest from the disk, and writes it. */
  @Override
  public int transfer(StoredBytes block, BlockRange range, TierName tier) throws IOException {
    long before = committed;
    sendAndWait(range.length(), end -> transferOnLoop(block, range, false, () -> tier, end));
    return (int) (committed - before);
  }

  /**
   * Sends a range as far as the page cache has it.
   *
   * @param mayLoad whether a disk thread may read the rest
   * @param tier is asked once, when the first bytes leave
   */
  void transferOnLoop(
      StoredBytes block,
      BlockRange range,
      boolean mayLoad,
      Supplier<TierName> tier,
      Consumer<Boolean> end) {
    BlockTransfer.Listener part =
        new BlockTransfer.Listener() {
          private TierName reported = TierName.SSD;

          @Override
          public @Nullable CompletableFuture<StoredBytes.Loaded> load(int offset, int length) {
            return mayLoad ? block.load(offset, length, true, null) : null;
          }

          @Override
          public boolean begins() {
            reported = tier.get();
            writeHeadIfFirst(reported);
            return true;
          }

          @Override
          public void sent(int bytes) {
            HttpReply.this.sent(bytes, reported);
          }

          @Override
          public void ended(boolean isWhole) {
            end.accept(isWhole);
          }
        };
    new BlockTransfer(connection, block, range, true, part).send();
  }

  private void writeHeadIfFirst(TierName tier) {
    if (!isBegun) {
      connection.writeHead(header("x-cache", tier.label()).head());
    }
  }

  /**
   * Sends bytes that belong to the caller, behind all earlier bytes. No interrupt ends the wait,
   * because the bytes must stay until the kernel has them. A stall resets the connection.
   *
   * @param send runs on the event loop, and reports whether all bytes were sent
   */
  private boolean sendAndWait(int bytes, Consumer<Consumer<Boolean>> send) throws IOException {
    sendSegment();

    boolean areLast = committed + bytes == length;
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    connection.onLoop(() ->
        send.accept(isWhole -> {
          isSent = isWhole && areLast;
          ended.complete(isWhole);
        }));
    return ended.join();
  }

  private void sent(int bytes, TierName tier) {
    committed += bytes;
    deepest = deepest.deeper(tier);
    connection.trace().sent(bytes, tier);
  }

  void endOnLoop(boolean isWhole) {
    if (isWhole) {
      connection.replied();
    } else {
      abandon();
    }
  }

  @Override
  public long promised() {
    return length - committed;
  }

  @Override
  public long committed() {
    return committed;
  }

  @Override
  public void finish() throws IOException {
    for (int i = 1; i < WINDOW && !isOnEventLoop() && !isSent; i++) {
      awaitReader();
    }
  }

  /**
   * @param lent is given back when the write has completed; null for a document
   */
  private void write(ByteBuf piece, @Nullable ByteBuffer lent, boolean isEnd) throws IOException {
    if (isOnEventLoop()) {
      connection.writeHead(head());
      connection.write(piece, true, this::endOnLoop);
      return;
    }
    awaitReader();
    ByteBuf head = isBegun ? null : head();

    connection.onLoop(() -> {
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
      // Netty has released the memory, whether the write succeeded or not.
      port.idleSegments.offer(lent);
    }
    window.release();
  }

  /** Waits until one more write may be under way. The connection resets a reader that stalls. */
  private void awaitReader() throws IOException {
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

  private IOException readerGone() {
    String what =
        isStalled ? "took no bytes for " + port.settings.stallDeadline() : "closed its connection";
    return new IOException(
        "the reader %s, it had been given %s of %s bytes".formatted(what, committed, length));
  }

  @Override
  public final void ended(boolean isGone) {
    if (isGone && !isSent) {
      isReaderGone = true;
      if (thread != null) {
        thread.interrupt();
      }
    }
  }

  /** Gives up a response that its reader did not take. */
  private void abandon() {
    (isStalled ? counters.stalledReaders : counters.disconnects).increment();
    reset();
  }

  private void reset() {
    isBegun = true;
    isReset = true;
    connection.reset();
  }
}
