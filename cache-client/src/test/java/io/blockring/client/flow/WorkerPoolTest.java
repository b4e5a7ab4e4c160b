package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class WorkerPoolTest {
  private static final Duration NEVER = Duration.ofDays(1);

  @Test
  void refuses_what_fits_neither_a_thread_nor_the_queue_and_finishes_the_rest() {
    Semaphore mayEnd = new Semaphore(0);
    AtomicInteger ended = new AtomicInteger();
    Runnable held =
        () -> {
          mayEnd.acquireUninterruptibly();
          ended.incrementAndGet();
        };
    WorkerPool pool = WorkerPool.onVirtualThreads("test", 2, 3);
    for (int i = 0; i < 5; i++) {
      assertThat(pool.tryExecute(held)).isTrue();
    }
    assertThat(pool.tryExecute(held)).isFalse();

    pool.shutdown();
    assertThat(pool.awaitEnd(Duration.ofMillis(1))).isFalse();
    mayEnd.release(5);
    assertThat(pool.awaitEnd(NEVER)).isTrue();
    assertThat(ended).hasValue(5);
    assertThat(pool.tryExecute(held)).isFalse();
  }

  @Test
  void disk_work_runs_on_named_daemon_threads_of_the_platform() throws Exception {
    try (WorkerPool pool = WorkerPool.onPlatformThreads("disk-", 1, 1)) {
      Thread thread = pool.submit(Thread::currentThread).get();

      assertThat(thread.getName()).isEqualTo("disk-0");
      assertThat(thread.isVirtual()).isFalse();
      assertThat(thread.isDaemon()).isTrue();
    }
  }

  @Test
  void an_idle_thread_ends_and_the_next_task_gets_a_new_one() throws Exception {
    try (WorkerPool pool =
        WorkerPool.onPlatformThreads("disk-", 1, 1).endingIdleThreadsAfter(Duration.ofMillis(1))) {
      Thread first = pool.submit(Thread::currentThread).get();
      first.join();

      assertThat(pool.submit(Thread::currentThread).get()).isNotSameAs(first);
    }
  }
}
