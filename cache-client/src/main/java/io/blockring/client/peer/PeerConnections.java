package io.blockring.client.peer;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadScope;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The pool of connections to one peer. The number in use is limited. A thread that has a permit and
 * finds no idle connection opens a new one.
 */
final class PeerConnections {
  /**
   * How the connections of one client begin.
   *
   * @param tls null without a certificate
   * @param local null where all connections must go to the block port
   */
  record Login(PeerCredentials credentials, @Nullable TlsEngines tls, @Nullable LocalSocket local) {
    /** Members encrypt what they send each other, also on one host. */
    static Login of(PeerCredentials credentials, boolean isMember) {
      return new Login(
          credentials,
          credentials instanceof PeerCredentials.Mtls(PeerTls tls)
              ? TlsEngines.ofCaller(tls)
              : null,
          isMember || credentials instanceof PeerCredentials.None ? null : LocalSocket.ofHost());
    }
  }

  final PeerAddress peer;
  final PeerSettings settings;
  final Login login;
  private final PeerNames names;
  final Watchdog watchdog;
  private final PeerCounters counters;
  private final Semaphore permits;
  private final Set<PeerConnection> open = ConcurrentHashMap.newKeySet();
  private final ConcurrentLinkedDeque<PeerConnection> idle = new ConcurrentLinkedDeque<>();
  private volatile long heardNanos = System.nanoTime();

  PeerConnections(
      PeerAddress peer,
      PeerSettings settings,
      Login login,
      PeerNames names,
      Watchdog watchdog,
      PeerCounters counters) {
    this.peer = peer;
    this.settings = settings;
    this.login = login;
    this.names = names;
    this.watchdog = watchdog;
    this.counters = counters;
    this.permits = new Semaphore(settings.connectionsPerPeer());
  }

  /**
   * Waits for the right to use a connection.
   *
   * @return why there is none, or null if the caller has it and must call {@link #leave}
   */
  @Nullable Answer enter(ReadScope scope) {
    long timeout =
        Math.min(settings.queueing().toNanos(), scope.deadlineNanos() - System.nanoTime());
    try {
      if (permits.tryAcquire() || permits.tryAcquire(timeout, TimeUnit.NANOSECONDS)) {
        return null;
      }
      counters.shed.increment();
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

  void leave() {
    permits.release();
  }

  /** Returns the most recently used idle connection, or else a new one. */
  PeerConnection take(ReadScope scope) throws PeerFault {
    long now = System.nanoTime();
    for (PeerConnection kept = idle.pollFirst(); kept != null; kept = idle.pollFirst()) {
      if (kept.isReusable() && !kept.isIdleFor(settings.idleTimeout().toNanos(), now)) {
        return kept;
      }
      kept.close();
    }
    return connect(scope);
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
      counters.connections.increment();
      return connection;
    } catch (PeerFault e) {
      counters.failedConnections.increment();
      throw e;
    }
  }

  private PeerConnection open(ReadScope scope) throws PeerFault {
    LocalSocket local = login.local();
    if (local != null && local.belongsTo(peer)) {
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
    return names.resolve(peer, timeout);
  }

  void keep(PeerConnection connection) {
    idle.addFirst(connection);
  }

  /**
   * Notes that one connection was silent for too long. If all of them are, their waiting readers
   * fail at once.
   */
  void silent() {
    if (!isHeard()) {
      open.forEach(PeerConnection::closeIfWaiting);
    }
  }

  /** Whether a byte has come within the allowed silence. */
  boolean isHeard() {
    return System.nanoTime() - heardNanos < settings.silence().toNanos();
  }

  /** Closes what has not been used for too long. */
  void sweep() {
    long now = System.nanoTime();
    for (PeerConnection kept = idle.peekLast();
        kept != null && kept.isIdleFor(settings.idleTimeout().toNanos(), now);
        kept = idle.peekLast()) {
      if (idle.removeLastOccurrence(kept)) {
        kept.close();
      }
    }
  }

  void opened(PeerConnection connection) {
    open.add(connection);
    watchdog.watch(connection);
  }

  void closed(PeerConnection connection) {
    watchdog.forget(connection);
    open.remove(connection);
  }

  /** A byte has come on one of the connections. */
  void heard() {
    heardNanos = System.nanoTime();
  }
}
