package io.blockring.node.serve.http;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** What the replies of one port share: permits for their threads, send buffers and counters. */
public final class RequestRunner {
  final String name;
  final Limits limits;
  final RequestCounters counters;

  /** The segments that no reply uses. */
  final Queue<ByteBuffer> idleSegments;

  private final Semaphore permits;
  private volatile boolean keepsConnections = true;

  /** The limits of a port's requests. */
  public interface Limits {
    /** How many requests may run on threads at once. */
    int maxRequests();

    /** How long a request waits for a permit before it is refused. */
    Duration queueTimeout();

    /** How long an open may take, and a read without a byte from any tier. */
    Duration requestDeadline();

    /** How long a reader may take no byte before its connection is reset. */
    Duration stallDeadline();
  }

  /** A part of the work for one request. */
  public interface Step {
    void run() throws Exception;
  }

  /**
   * @param name begins the names of the threads
   */
  public RequestRunner(String name, Limits limits, RequestCounters counters) {
    this.name = name;
    this.limits = limits;
    this.counters = counters;
    this.permits = new Semaphore(limits.maxRequests(), true);
    this.idleSegments = new ArrayBlockingQueue<>(limits.maxRequests() * HttpReply.WINDOW);
  }

  /**
   * @throws TimeoutException when no permit became free in time
   */
  void runWithPermit(Step step, Duration wait) throws Exception {
    // Every request counts as queued until it has a permit, even if it does not have to wait.
    counters.queued.increment();
    try {
      if (!permits.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS)) {
        counters.shedRequests.increment();
        throw new TimeoutException(
            "%s requests are at work, none ended within %s ms"
                .formatted(limits.maxRequests(), wait.toMillis()));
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

  /** Returns the number of send buffers that are allocated and not in use. */
  public int idleSegments() {
    return idleSegments.size();
  }

  /** From now on, each connection closes after its next reply. */
  public void endKeepAlive() {
    keepsConnections = false;
  }

  boolean keepsConnections() {
    return keepsConnections;
  }
}
