package io.blockring.node.http.s3;

import io.blockring.node.http.HttpServers;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections and requests of the S3 port, as many at once as its limits allow. Each request
 * gets a virtual thread that answers it, and sees that the response ends whole, as an error
 * document or with a reset. When the client goes away that thread is interrupted, wherever it
 * waits.
 */
final class RequestHandler {
  /** How long a client may go on sending a body that nobody reads, before its connection closes. */
  private static final long MAX_DISCARD_MILLIS = 5_000;

  private static final Logger LOG = LoggerFactory.getLogger(RequestHandler.class);

  private final S3Service service;
  private final S3Settings.Limits limits;
  private final S3Counters counters;
  private final Semaphore permits;
  private final Queue<ByteBuffer> idleSegments;
  private final Set<S3Reply> underWay = ConcurrentHashMap.newKeySet();
  private volatile boolean keepsConnections = true;
  private volatile boolean isClosing;

  RequestHandler(S3Service service, S3Settings.Limits limits, S3Counters counters) {
    this.service = service;
    this.limits = limits;
    this.counters = counters;
    this.permits = new Semaphore(limits.maxRequests(), true);
    this.idleSegments = new ArrayBlockingQueue<>(limits.maxRequests() * S3Reply.WINDOW);
  }

  /** Called on the event loop of a new connection. */
  void accept(HttpConnection connection) {
    counters.connections.incrementAndGet();
    connection.closeHandler(_ -> counters.connections.decrementAndGet());
    if (isClosing) {
      HttpServers.reset(connection);
    }
  }

  /** Called on the event loop; returns at once. */
  void handle(HttpServerRequest request) {
    start(request, isClosing ? new S3Exception(S3Code.SERVICE_UNAVAILABLE, whyBusy()) : null);
  }

  /** Vert.x closes the connection after the response, since it cannot know where a next begins. */
  void refuse(HttpServerRequest request) {
    start(
        request,
        Netty.isTooLong(request)
            ? new S3Exception(
                    S3Code.REQUEST_HEADER_SECTION_TOO_LARGE,
                    "Your request header and query parameters exceed the maximum allowed size of "
                        + limits.maxHeaderBytes()
                        + " bytes")
                .detail("MaxSizeAllowed", Integer.toString(limits.maxHeaderBytes()))
            : new S3Exception(S3Code.INVALID_REQUEST, "the request is not well-formed HTTP/1.1"));
  }

  private void start(HttpServerRequest request, @Nullable S3Exception refusal) {
    counters.requests.increment();
    String length = request.getHeader("Content-Length");
    boolean hasBody =
        length != null && !length.equals("0") || request.getHeader("Transfer-Encoding") != null;
    boolean isLast = hasBody || !keepsConnections;
    S3Reply reply = new S3Reply(request, isLast, limits.stallDeadline(), idleSegments, counters);
    Context context = Objects.requireNonNull(Vertx.currentContext(), "not on an event loop");
    Thread thread =
        Thread.ofVirtual()
            .name("s3-" + reply.traceId())
            .unstarted(
                () -> {
                  run(request, refusal, reply);
                  if (isLast) {
                    context.runOnContext(_ -> closeAfterBody(request, context));
                  }
                });
    request
        .response()
        .closeHandler(
            _ -> {
              reply.readerLeft();
              thread.interrupt();
            });
    thread.start();
  }

  /**
   * A body is dropped as it comes. The response may be there first (a write is refused from its
   * head alone), and a close with bytes unread could cost the client the response: so the
   * connection closes when the body has ended too, or has had its time.
   */
  private static void closeAfterBody(HttpServerRequest request, Context context) {
    HttpConnection connection = request.connection();
    if (request.isEnded()) {
      connection.close();
    } else {
      request.endHandler(_ -> connection.close());
      context.owner().setTimer(MAX_DISCARD_MILLIS, _ -> connection.close());
    }
  }

  private void run(HttpServerRequest request, @Nullable S3Exception refusal, S3Reply reply) {
    try {
      try {
        if (refusal != null) {
          throw refusal;
        }
        answer(request, reply);
      } catch (S3Exception e) {
        fail(request, reply, e);
      } catch (RuntimeException e) {
        LOG.error("{} failed, trace {}", request.uri(), reply.traceId(), e);
        String message = "We encountered an internal error. Please try again. Trace ";
        fail(request, reply, new S3Exception(S3Code.INTERNAL_ERROR, message + reply.traceId()));
      }
    } catch (IOException | InterruptedException e) {
      boolean isStalled = e instanceof S3Reply.ReaderGoneException gone && gone.isStalled();
      (isStalled ? counters.stalledReaders : counters.disconnects).increment();
      LOG.debug("{} given up, trace {}: {}", request.uri(), reply.traceId(), e.getMessage());
      reply.reset();
    } catch (RuntimeException | Error e) {
      LOG.error("{} failed, trace {}", request.uri(), reply.traceId(), e);
      reply.reset();
    }
  }

  private void answer(HttpServerRequest request, S3Reply reply)
      throws S3Exception, IOException, InterruptedException {
    // Every request counts as queued until it has a permit, even if it does not have to wait.
    counters.queued.increment();
    try {
      if (!permits.tryAcquire(limits.queueTimeout().toNanos(), TimeUnit.NANOSECONDS)) {
        counters.shedRequests.increment();
        throw new S3Exception(S3Code.SLOW_DOWN, "Please reduce your request rate: " + whyBusy())
            .retryAfter(Duration.ofSeconds(1));
      }
    } finally {
      counters.queued.decrement();
    }
    counters.active.increment();
    underWay.add(reply);
    try {
      service.answer(request, reply);
    } finally {
      underWay.remove(reply);
      counters.active.decrement();
      permits.release();
    }
  }

  private String whyBusy() {
    return isClosing
        ? "this node is shutting down"
        : "%s requests are at work, none ended within %s ms"
            .formatted(limits.maxRequests(), limits.queueTimeout().toMillis());
  }

  private void fail(HttpServerRequest request, S3Reply reply, S3Exception e) throws IOException {
    if (reply.isReaderGone()) {
      throw new S3Reply.ReaderGoneException("the reader closed its connection", false);
    }
    if (reply.isBegun()) {
      counters.resets.increment();
      LOG.warn("{} broke off, trace {}: {}", request.uri(), reply.traceId(), e.getMessage());
      reply.reset();
    } else if (e.code().status() <= 403 && HttpServers.isBackedUp(request.connection())) {
      reply.reset(); // A stranger who asks and never reads would fill the memory with refusals.
    } else {
      reply.end(e);
    }
  }

  /**
   * Accepts nothing new, lets responses under way end until the deadline, resets the rest. With all
   * permits taken, no response is under way. Vert.x's own graceful shutdown would not do: it closes
   * a connection when its response's last bytes are queued, not when they are sent, and so cuts
   * them off for a reader that is not quick.
   */
  void drain(Duration deadline) {
    endKeepAlive();
    isClosing = true;
    try {
      if (!permits.tryAcquire(limits.maxRequests(), deadline.toNanos(), TimeUnit.NANOSECONDS)) {
        LOG.warn("{} S3 responses did not end within {}: reset", underWay.size(), deadline);
        underWay.forEach(S3Reply::reset);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void endKeepAlive() {
    keepsConnections = false;
  }

  int idleSegments() {
    return idleSegments.size();
  }
}
