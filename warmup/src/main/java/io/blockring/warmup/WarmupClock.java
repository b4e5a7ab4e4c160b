package io.blockring.warmup;

import java.util.concurrent.TimeUnit;

/** The time of a warm-up. Tests replace it, so that they need not wait. */
interface WarmupClock {

  WarmupClock SYSTEM =
      new WarmupClock() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public long epochMillis() {
          return System.currentTimeMillis();
        }

        @Override
        public void sleepNanos(long nanos) throws InterruptedException {
          TimeUnit.NANOSECONDS.sleep(nanos);
        }
      };

  long nanoTime();

  long epochMillis();

  void sleepNanos(long nanos) throws InterruptedException;
}
