package io.blockring.node.admin.http;

import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.serve.http.ByteRange;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an object's bytes as they are read, two chunks ahead of the socket at most. Headers leave
 * with the first chunk; a failure before is an error with its status, one after breaks the
 * connection, so that nobody takes a part for the whole. Runs on the handler's thread.
 */
final class ObjectStream implements ByteSink {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStream.class);
  private static final int CHUNK_BYTES = 256 * 1024;

  /** Bytes of one read; each has {@link AdminLimits#MAX_STALL}, so a whole object needs no time. */
  static final int WINDOW_BYTES = 16 * 1024 * 1024;

  private final AdminExchange exchange;
  private final Call call;
  private long committed;
  private TierName deepest = TierName.MEMORY;
  // A fresh array for every chunk: the socket may still read the last one.
  private ByteBuffer chunk = ByteBuffer.allocate(0);
  private CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);
  private Reply.@Nullable Bytes head;

  ObjectStream(AdminExchange exchange, Call call) {
    this.exchange = exchange;
    this.call = call;
  }

  /**
   * @throws ReadException when no header has left yet
   */
  void send(Reply.Bytes bytes) throws ReadException {
    head = bytes;
    boolean isSettled = false;
    try {
      read(bytes);
      writeChunk();
      awaitLastWrite();
      onLoop(() -> exchange.response().end());
      isSettled = true;
    } catch (ReadException e) {
      if (head != null) {
        isSettled = true;
        throw e;
      }
      LOG.warn("object broke off at the reader, trace {}: {}", call.traceId(), e.getMessage());
    } catch (IOException e) {
      LOG.info("reader left, trace {}: {}", call.traceId(), e.getMessage());
    } finally {
      if (!isSettled) {
        breakOff();
      }
    }
  }

  private void read(Reply.Bytes bytes) throws ReadException, IOException {
    OpenObject object = bytes.object();
    ByteRange.Part part = bytes.part();
    long start = part == null ? 0 : part.offset();
    long end = part == null ? object.size() : start + part.length();
    // Without an identity, a second read could bring the bytes of another version.
    boolean isResumable = object.version() != null;
    while (start + committed < end) {
      long before = committed;
      long offset = start + before;
      long deadlineNanos = System.nanoTime() + AdminLimits.MAX_STALL.toNanos();
      ReadScope scope = new ReadScope(call.traceId(), TrafficClass.READ, deadlineNanos);
      long length = isResumable ? Math.min(WINDOW_BYTES, end - offset) : end - offset;
      try {
        bytes.namespace().read(object, offset, length, this, scope);
        if (committed != before + length) {
          throw new IllegalStateException(
              "a read of " + length + " bytes ended well after " + (committed - before));
        }
      } catch (ReadException e) {
        if (!isResumable || !e.isResumable(scope, committed - before)) {
          throw e;
        }
      }
    }
  }

  @Override
  public ByteBuffer claim(int maxBytes) throws IOException {
    if (!chunk.hasRemaining()) {
      if (chunk.position() > 0) {
        writeChunk();
      }
      chunk = ByteBuffer.allocate(CHUNK_BYTES);
    }
    return chunk.slice(chunk.position(), Math.min(maxBytes, chunk.remaining()));
  }

  @Override
  public void commit(int bytes, TierName tier) {
    chunk.position(chunk.position() + bytes);
    committed += bytes;
    deepest = deepest.deeper(tier);
  }

  /** Waits for the previous write first: that is how a slow reader slows the read. */
  private void writeChunk() throws IOException {
    awaitLastWrite();
    ByteBuffer filled = chunk.flip();
    Reply.Bytes first = head;
    head = null;
    TierName tier = deepest;
    lastWrite =
        onLoop(
            () -> {
              if (first != null && !writeHead(first, tier)) {
                return Future.failedFuture("the deadline was answered already");
              }
              return exchange
                  .response()
                  .write(Buffer.buffer(Arrays.copyOf(filled.array(), filled.limit())));
            });
  }

  private boolean writeHead(Reply.Bytes bytes, TierName tier) {
    if (!exchange.claimAnswer()) {
      return false;
    }
    OpenObject object = bytes.object();
    ByteRange.Part part = bytes.part();
    HttpServerResponse response = exchange.response();
    response
        .setStatusCode(part == null ? 200 : 206)
        .putHeader(AdminExchange.TRACE_HEADER, call.traceId())
        .putHeader("content-length", Long.toString(part == null ? object.size() : part.length()))
        .putHeader(
            "content-type",
            object.contentType().isEmpty() ? "application/octet-stream" : object.contentType())
        .putHeader("accept-ranges", "bytes")
        // A page in the bucket must not act as a page of the console.
        .putHeader("content-security-policy", "sandbox; default-src 'none'")
        .putHeader("x-content-type-options", "nosniff")
        .putHeader("x-cache", tier.label());
    if (!object.etag().isEmpty()) {
      response.putHeader("etag", object.etag());
    }
    if (part != null) {
      response.putHeader("content-range", part.contentRange(object.size()));
    }
    return true;
  }

  /** The response may be touched on its event loop only. */
  private CompletableFuture<Void> onLoop(Supplier<Future<Void>> action) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    exchange
        .eventLoop()
        .runOnContext(
            now -> {
              try {
                action.get().onComplete(ok -> done.complete(null), done::completeExceptionally);
              } catch (RuntimeException e) {
                done.completeExceptionally(e);
              }
            });
    return done;
  }

  private void awaitLastWrite() throws IOException {
    try {
      lastWrite.get(AdminLimits.MAX_STALL.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the reader is gone or took no byte: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the reader is gone");
    }
  }

  private void breakOff() {
    exchange.eventLoop().runOnContext(now -> exchange.response().reset());
  }
}
