package io.blockring.client.peer;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Closes connections whose deadline has passed, because a blocking read of a channel has no
 * timeout. One daemon thread serves all connections. It checks them every few milliseconds while
 * any is in use and for a second longer, and sleeps otherwise.
 *
 * <p>If it wakes up late, the whole host may have been held up, with a peer on it. It then gives
 * the peers as much extra time as it was late.
 */
final class Watchdog implements AutoCloseable {
  /** Something with a deadline. */
  interface Watched {
    /** Closes it if it is overdue, so that a thread that waits for it fails. */
    void closeIfOverdue(long nowNanos);

    void close();
  }

  static final long TICK_NANOS = 10_000_000;
  private static final long LATE_NANOS = 5 * TICK_NANOS;
  private static final long MAX_GRACE_NANOS = 2_000_000_000;
  private static final long SWEEP_NANOS = 5_000_000_000L;
  private static final int QUIET_TICKS_BEFORE_SLEEP = 100;

  private final Set<Watched> connections = ConcurrentHashMap.newKeySet();
  private final AtomicInteger inUse = new AtomicInteger();
  private final Runnable idleSweep;
  private final Thread thread;
  // The thread sets this before it checks inUse a last time and sleeps. A caller that raises
  // inUse checks this afterwards. So one of the two always sees the other.
  private volatile boolean isAsleep;
  private volatile boolean isClosed;
  // Only the watchdog's thread uses this.
  private long graceUntilNanos = System.nanoTime();

  /**
   * @param idleSweep run now and then on the watchdog's thread; must not block
   */
  Watchdog(Runnable idleSweep) {
    this.idleSweep = idleSweep;
    this.thread = Thread.ofPlatform().daemon().name("blockring-peer-watchdog").unstarted(this::run);
  }

  Watchdog start() {
    thread.start();
    return this;
  }

  void watch(Watched connection) {
    connections.add(connection);
    if (isClosed) {
      connection.close();
    }
  }

  void forget(Watched connection) {
    connections.remove(connection);
  }

  /** A connection is about to be waited for. */
  void began() {
    inUse.incrementAndGet();
    if (isAsleep) {
      LockSupport.unpark(thread);
    }
  }

  void ended() {
    inUse.decrementAndGet();
  }

  private void run() {
    int quietTicks = 0;
    long sweptAt = System.nanoTime();
    while (!isClosed) {
      quietTicks = inUse.get() > 0 ? 0 : quietTicks + 1;
      long rested = System.nanoTime();
      long rest = rest(quietTicks > QUIET_TICKS_BEFORE_SLEEP);
      long now = System.nanoTime();
      tick(now, now - rested - rest);
      if (now - sweptAt >= SWEEP_NANOS) {
        sweptAt = now;
        idleSweep.run();
      }
    }
  }

  /** Returns how long it meant to rest. */
  private long rest(boolean isLong) {
    isAsleep = isLong;
    long nanos = isLong && inUse.get() == 0 ? SWEEP_NANOS : TICK_NANOS;
    LockSupport.parkNanos(this, nanos);
    isAsleep = false;
    return nanos;
  }

  /**
   * @param lateNanos by how much the thread woke up later than it meant to
   */
  void tick(long nowNanos, long lateNanos) {
    if (lateNanos > LATE_NANOS) {
      graceUntilNanos = nowNanos + Math.min(lateNanos, MAX_GRACE_NANOS);
    }
    if (nowNanos - graceUntilNanos >= 0) {
      connections.forEach(connection -> connection.closeIfOverdue(nowNanos));
    }
  }

  /** Also closes every connection: a thread that waits for one sees it fail. */
  @Override
  public void close() {
    isClosed = true;
    LockSupport.unpark(thread);
    connections.forEach(Watched::close);
  }
}
