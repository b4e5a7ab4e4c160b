package io.blockring.node.admin.http;

import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.serve.http.ObjectResponse;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries an {@link ObjectResponse} over Vert.x, two chunks ahead of the socket at most. Headers
 * leave with the first chunk; a failure before is an error with its status, one after breaks the
 * connection, so that nobody takes a part for the whole. Runs on the handler's thread.
 */
final class ObjectStream implements ObjectResponse.Transport {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStream.class);
  private static final int CHUNK_BYTES = 256 * 1024;

  /** The size of one read. Each read has its own timeout; the whole object has none. */
  static final int WINDOW_BYTES = 16 * 1024 * 1024;

  /** A reader that takes no chunk for this long may lose its permit to others. */
  private static final Duration SLOW = Duration.ofSeconds(2);

  private final AdminExchange exchange;
  private final ReadScope scope;
  private final ObjectResponse answer;
  private long committed;
  private TierName deepest = TierName.MEMORY;
  // Every chunk gets a new array, because the socket may still read the last one.
  private ByteBuffer chunk = ByteBuffer.allocate(0);
  private CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);
  private boolean isBegun;

  ObjectStream(AdminExchange exchange, ReadScope scope, ObjectResponse answer) {
    this.exchange = exchange;
    this.scope = scope;
    this.answer = answer;
  }

  /**
   * @throws ReadException when no header has left yet
   */
  void send(Namespace namespace) throws ReadException {
    boolean isSettled = false;
    try {
      answer.stream(namespace, this);
      isSettled = true;
    } catch (ReadException e) {
      if (!isBegun) {
        isSettled = true;
        throw e;
      }
      LOG.warn("object broke off at the reader, trace {}: {}", scope.traceId(), e.getMessage());
    } catch (IOException e) {
      LOG.info("reader left, trace {}: {}", scope.traceId(), e.getMessage());
    } finally {
      if (!isSettled) {
        exchange.eventLoop().runOnContext(now -> exchange.response().reset());
      }
    }
  }

  @Override
  public ReadScope newScope() {
    return scope.until(System.nanoTime() + AdminLimits.MAX_STALL.toNanos());
  }

  @Override
  public long maxReadBytes() {
    return WINDOW_BYTES;
  }

  @Override
  public long committed() {
    return committed;
  }

  @Override
  public void finish() throws IOException {
    writeChunk();
    awaitLastWrite();
    onLoop(() -> exchange.response().end());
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
  @SuppressWarnings("ByteBufferBackingArray") // The buffer covers its whole array.
  private void writeChunk() throws IOException {
    awaitLastWrite();
    ByteBuffer filled = chunk.flip();
    boolean isFirst = !isBegun;
    isBegun = true;
    TierName tier = deepest;
    lastWrite =
        onLoop(() -> {
          if (isFirst && !writeHead(tier)) {
            return Future.failedFuture("the deadline was answered already");
          }
          return exchange
              .response()
              .write(Buffer.buffer(Arrays.copyOf(filled.array(), filled.limit())));
        });
  }

  private boolean writeHead(TierName tier) {
    if (!exchange.claimAnswer()) {
      return false;
    }
    OpenObject object = answer.object();
    HttpServerResponse response = exchange.response();
    response
        .setStatusCode(answer.status())
        .putHeader(AdminExchange.TRACE_HEADER, scope.traceId())
        .putHeader("content-length", Long.toString(answer.length()))
        .putHeader(
            "content-type",
            object.contentType().isEmpty() ? "application/octet-stream" : object.contentType())
        .putHeader("accept-ranges", "bytes")
        // A page in the bucket must not act as a page of the console.
        .putHeader("content-security-policy", "sandbox; default-src 'none'")
        .putHeader("cross-origin-resource-policy", "same-origin")
        .putHeader("x-content-type-options", "nosniff")
        .putHeader("x-cache", tier.label());
    if (!object.etag().isEmpty()) {
      response.putHeader("etag", object.etag());
    }
    if (answer.status() == 206) {
      response.putHeader("content-range", answer.contentRange());
    }
    return true;
  }

  /** The response may be touched on its event loop only. */
  private CompletableFuture<Void> onLoop(Supplier<Future<Void>> action) {
    Executor loop = task -> exchange.eventLoop().runOnContext(_ -> task.run());
    return CompletableFuture.supplyAsync(action, loop).thenCompose(Future::toCompletionStage);
  }

  private void awaitLastWrite() throws IOException {
    try {
      try {
        lastWrite.get(SLOW.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException slow) {
        exchange.noteClient(true);
        lastWrite.get(AdminLimits.MAX_STALL.minus(SLOW).toMillis(), TimeUnit.MILLISECONDS);
        exchange.noteClient(false);
      }
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the reader is gone or took no byte: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the reader is gone");
    }
  }
}
