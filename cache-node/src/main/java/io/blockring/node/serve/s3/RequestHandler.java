package io.blockring.node.serve.s3;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the requests of the S3 port, and sees that each response ends whole, as an error document or
 * with a reset. A plain read is tried on the event loop first. Every request that must wait gets a
 * virtual thread, as many at once as the limits allow. That thread is interrupted when the client
 * goes away.
 */
final class RequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(RequestHandler.class);

  final S3Settings.Limits limits;
  final S3Counters counters;

  /** Segments that no response uses. */
  final Queue<ByteBuffer> idleSegments;

  private final S3Service service;
  private final Semaphore permits;
  private volatile boolean keepsConnections = true;

  /** A part of the work for one request. */
  interface Step {
    void run() throws S3Exception, IOException, InterruptedException;
  }

  RequestHandler(S3Service service, S3Settings.Limits limits, S3Counters counters) {
    this.service = service;
    this.limits = limits;
    this.counters = counters;
    this.permits = new Semaphore(limits.maxRequests(), true);
    this.idleSegments = new ArrayBlockingQueue<>(limits.maxRequests() * S3Reply.WINDOW);
  }

  /** Called on the event loop; never waits. */
  void handle(S3Request request, S3Reply reply) {
    counters.requests.increment();
    if (request.isPlainRead()) {
      run(reply, () -> service.answer(request, reply));
    }
    if (!reply.isBegun()) {
      continueOnThread(reply, () -> service.answer(request, reply));
    }
  }

  /** Called on the event loop; never waits. */
  void continueOnThread(S3Reply reply, Step step) {
    // A reply whose head has left cannot be refused any more, only broken off.
    Duration wait = reply.isBegun() ? limits.requestDeadline() : limits.queueTimeout();
    reply.continueOnThread(() -> run(reply, () -> runWithPermit(step, wait)));
  }

  /** Called on the event loop; never waits. */
  void refuse(S3Exception refusal, S3Reply reply) {
    counters.requests.increment();
    run(reply, () -> reply.end(refusal));
  }

  /** Runs a step on this thread. A failure becomes an error document, or a reset. */
  void run(S3Reply reply, Step step) {
    try {
      try {
        step.run();
      } catch (S3Exception e) {
        fail(reply, e);
      } catch (RuntimeException e) {
        LOG.error("{} failed, trace {}", reply.resource(), reply.traceId(), e);
        String message = "We encountered an internal error. Please try again. Trace ";
        fail(reply, new S3Exception(S3Code.INTERNAL_ERROR, message + reply.traceId()));
      }
    } catch (IOException | InterruptedException e) {
      reply.countLoss();
      LOG.debug("{} given up, trace {}: {}", reply.resource(), reply.traceId(), e.getMessage());
      reply.reset();
    } catch (RuntimeException | Error e) {
      LOG.error("{} failed, trace {}", reply.resource(), reply.traceId(), e);
      reply.reset();
    }
  }

  private void runWithPermit(Step step, Duration wait)
      throws S3Exception, IOException, InterruptedException {
    // Every request counts as queued until it has a permit, even if it does not have to wait.
    counters.queued.increment();
    try {
      if (!permits.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS)) {
        counters.shedRequests.increment();
        throw new S3Exception(S3Code.SLOW_DOWN, "Please reduce your request rate: " + whyBusy(wait))
            .retryAfter(Duration.ofSeconds(1));
      }
    } finally {
      counters.queued.decrement();
    }
    counters.active.increment();
    try {
      step.run();
    } finally {
      permits.release();
      counters.active.decrement();
    }
  }

  private String whyBusy(Duration wait) {
    return "%s requests are at work, none ended within %s ms"
        .formatted(limits.maxRequests(), wait.toMillis());
  }

  private void fail(S3Reply reply, S3Exception e) throws IOException {
    if (reply.isReaderGone()) {
      throw new S3Reply.ReaderGoneException("the reader closed its connection");
    }
    if (reply.isBegun()) {
      counters.resets.increment();
      LOG.warn("{} broke off, trace {}: {}", reply.resource(), reply.traceId(), e.getMessage());
      reply.reset();
    } else {
      reply.end(e);
    }
  }

  void endKeepAlive() {
    keepsConnections = false;
  }

  boolean keepsConnections() {
    return keepsConnections;
  }
}
