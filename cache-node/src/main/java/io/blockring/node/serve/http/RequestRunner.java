package io.blockring.node.serve.http;

import io.blockring.client.flow.Permits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** What the replies of one port share: permits for their threads, send buffers and counters. */
public final class RequestRunner {
  final String name;
  final Limits limits;
  final RequestCounters counters;

  /**
   * The segments that no reply uses. A segment is made only when none is here, so {@link #reads}
   * bounds their number. Hits over TLS pass here, so the queue has no lock.
   */
  final Queue<ByteBuffer> idleSegments = new ConcurrentLinkedQueue<>();

  final Permits reads;
  private volatile boolean keepsConnections = true;

  /** The limits of a port's requests. */
  public interface Limits {
    /** How many reads may run on threads at once. */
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
   * @param name begins the names of the threads and of the pool
   */
  public RequestRunner(String name, Limits limits, RequestCounters counters) {
    this.name = name;
    this.limits = limits;
    this.counters = counters;
    this.reads = new Permits(name + "-reads", limits.maxRequests());
  }

  /** Returns the pool of the reads that left the event loop, for metrics and status. */
  public Permits reads() {
    return reads;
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
