package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BoundedThreadsTest {
  @Test
  void runs_as_many_at_a_time_as_it_may_and_keeps_the_order() throws Exception {
    CyclicBarrier three = new CyclicBarrier(3);
    AtomicInteger running = new AtomicInteger();
    AtomicInteger maxRunning = new AtomicInteger();

    List<Integer> squares =
        BoundedThreads.map(
            3,
            List.of(1, 2, 3, 4, 5, 6),
            number -> {
              maxRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
              three.await();
              running.decrementAndGet();
              return number * number;
            });

    assertThat(squares).containsExactly(1, 4, 9, 16, 25, 36);
    assertThat(maxRunning).hasValue(3);
  }

  @Test
  void throws_the_first_failure_after_all_items_were_tried() {
    Set<String> tried = ConcurrentHashMap.newKeySet();
    BoundedThreads.Work<String, IOException> failing =
        name -> {
          tried.add(name);
          throw new IOException(name);
        };

    assertThatThrownBy(() -> BoundedThreads.forEach(2, List.of("a", "b", "c"), failing))
        .isInstanceOf(IOException.class)
        .hasMessage("a");
    assertThat(tried).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void an_interrupted_caller_leaves_no_task_behind() {
    Thread caller = Thread.currentThread();
    AtomicBoolean hasEnded = new AtomicBoolean();
    BoundedThreads.Work<String, RuntimeException> hanging =
        name -> {
          try {
            caller.interrupt();
            new CountDownLatch(1).await();
          } finally {
            hasEnded.set(true);
          }
        };

    assertThatThrownBy(() -> BoundedThreads.forEach(1, List.of("a"), hanging))
        .isInstanceOf(InterruptedException.class);
    assertThat(hasEnded).isTrue();
  }
}
