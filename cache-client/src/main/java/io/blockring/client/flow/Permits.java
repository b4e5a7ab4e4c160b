package io.blockring.client.flow;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Limits how many calls run at once, and counts for metrics how many it has refused. Safe for many
 * threads.
 */
public final class Permits {
  private final int limit;
  private final Semaphore free;
  private final LongAdder refused = new LongAdder();

  public Permits(int limit) {
    this.limit = limit;
    this.free = new Semaphore(limit);
  }

  /** Takes a permit if one is free. The caller must then {@link #release} it. */
  public boolean tryAcquire() {
    return counted(free.tryAcquire());
  }

  /** Takes a permit, and waits for one until the timeout if none is free. */
  public boolean tryAcquire(long timeoutNanos) throws InterruptedException {
    return counted(free.tryAcquire() || free.tryAcquire(timeoutNanos, TimeUnit.NANOSECONDS));
  }

  private boolean counted(boolean isAcquired) {
    if (!isAcquired) {
      refused.increment();
    }
    return isAcquired;
  }

  public void release() {
    free.release();
  }

  public int limit() {
    return limit;
  }

  public int inUse() {
    return limit - free.availablePermits();
  }

  /** Returns how many callers have got no permit so far. */
  public long refused() {
    return refused.sum();
  }
}
