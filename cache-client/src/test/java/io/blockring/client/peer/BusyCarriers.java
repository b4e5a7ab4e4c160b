package io.blockring.client.peer;

import java.lang.management.ManagementFactory;
import java.util.concurrent.CountDownLatch;
import jdk.management.VirtualThreadSchedulerMXBean;

/** Keeps all other virtual threads from running. A test that uses it must be isolated. */
public final class BusyCarriers implements AutoCloseable {
  private volatile boolean isBusy = true;

  /** Returns when every carrier is taken. They stay so until this is closed. */
  public void occupy() throws InterruptedException {
    var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
    CountDownLatch taken = new CountDownLatch(scheduler.getParallelism());
    for (int i = 0; i < scheduler.getParallelism(); i++) {
      Thread.ofVirtual()
          .start(() -> {
            taken.countDown();
            while (isBusy) {
              Thread.onSpinWait();
            }
          });
    }
    taken.await();
  }

  @Override
  public void close() {
    isBusy = false;
  }
}
