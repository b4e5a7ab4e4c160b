package io.blockring.warmup;

import java.util.concurrent.TimeUnit;

/** The time of a warm-up. Tests override it, so that they need not wait. */
class WarmupClock {
  static final WarmupClock SYSTEM = new WarmupClock();

  long nanoTime() {
    return System.nanoTime();
  }

  long epochMillis() {
    return System.currentTimeMillis();
  }

  void sleepNanos(long nanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanos);
  }
}
