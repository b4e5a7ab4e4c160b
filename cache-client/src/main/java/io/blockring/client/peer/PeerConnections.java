package io.blockring.client.peer;

import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadScope;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The pool of connections to one peer. The number in use is limited. A thread that has a permit and
 * finds no idle connection opens a new one.
 */
final class PeerConnections {

  private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  final PeerClient client;
  final PeerAddress peer;
  final PeerSettings settings;
  private final Semaphore permits;

  /** The most recently used one comes first. Whoever removes a connection owns it. */
  final Deque<PeerConnection> idle = new ConcurrentLinkedDeque<>();

  private volatile long heardNanos = System.nanoTime();
  private volatile long progressNanos;

  PeerConnections(PeerClient client, PeerAddress peer) {
    this.client = client;
    this.peer = peer;
    this.settings = client.settings;
    this.permits = new Semaphore(settings.connectionsPerPeer());
  }

  /**
   * Waits for the right to use a connection.
   *
   * @return why there is none, or null if the caller has it and must call {@link #leave}
   */
  @Nullable Answer enter(ReadScope scope) {
    if (inUse() == 0) {
      progressNanos = System.nanoTime();
    }
    long timeout =
        Math.min(settings.queueing().toNanos(), scope.deadlineNanos() - System.nanoTime());
    try {
      if (permits.tryAcquire() || permits.tryAcquire(timeout, TimeUnit.NANOSECONDS)) {
        return null;
      }
      client.counters.shed.increment();
      return new Answer.Busy(
          "all " + settings.connectionsPerPeer() + " connections to " + peer + " are in use",
          settings.queueing());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Answer.Failed("interrupted while waiting for a connection to " + peer);
    }
  }

  /** Returns the number of reads that use a connection now. */
  int inUse() {
    return settings.connectionsPerPeer() - permits.availablePermits();
  }

  /** Whether all connections are in use, and none has brought its range for a while. */
  boolean isStalled() {
    return permits.availablePermits() == 0 && System.nanoTime() - progressNanos > STALL_NANOS;
  }

  void leave(boolean isComplete) {
    if (isComplete) {
      progressNanos = System.nanoTime();
    }
    permits.release();
  }

  /** Returns the most recently used idle connection, or else a new one. */
  PeerConnection take(ReadScope scope) throws PeerFault {
    PeerConnection kept = idle.pollFirst();
    return kept != null ? kept : connect(scope);
  }

  /**
   * Returns a new connection after a kept one was dead. The other idle ones are probably dead too,
   * so they are closed.
   */
  PeerConnection takeNew(ReadScope scope) throws PeerFault {
    for (PeerConnection kept = idle.pollFirst(); kept != null; kept = idle.pollFirst()) {
      kept.close();
    }
    return connect(scope);
  }

  private PeerConnection connect(ReadScope scope) throws PeerFault {
    try {
      PeerConnection connection = open(scope);
      client.counters.connections.increment();
      return connection;
    } catch (PeerFault e) {
      client.counters.failedConnections.increment();
      throw e;
    }
  }

  private PeerConnection open(ReadScope scope) throws PeerFault {
    LocalSocket local = client.localSocket;
    if (local != null && local.address().equals(peer.toString())) {
      try {
        return PeerConnection.open(this, UnixDomainSocketAddress.of(local.socket()), scope);
      } catch (PeerFault fault) {
        // A node that is silent here is silent at its port too.
        if (fault.kind() != PeerFault.Kind.BROKEN) {
          throw fault;
        }
      }
    }
    return PeerConnection.open(this, resolve(scope), scope);
  }

  /** Returns the address of the peer's port. */
  InetSocketAddress resolve(ReadScope scope) throws PeerFault {
    long timeout =
        Math.min(settings.connectTimeout().toNanos(), scope.deadlineNanos() - System.nanoTime());
    return client.names.resolve(peer, timeout);
  }

  /**
   * Notes that one connection was silent for too long. If all of them are, their waiting readers
   * fail at once.
   */
  void silent() {
    if (!isHeard()) {
      client.open.forEach(connection -> connection.closeIfWaitingIn(this));
    }
  }

  /** Whether a byte has come within the allowed silence. */
  boolean isHeard() {
    return System.nanoTime() - heardNanos < settings.silence().toNanos();
  }

  /** A byte has come on one of the connections. */
  void heard() {
    heardNanos = System.nanoTime();
  }
}
