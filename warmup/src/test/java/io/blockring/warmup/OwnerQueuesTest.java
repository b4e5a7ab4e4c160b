package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class OwnerQueuesTest {
  @Test
  void sends_full_batches_and_the_rest_at_the_end() throws Exception {
    Queue<String> sent = new ConcurrentLinkedQueue<>();
    try (OwnerQueues<Integer> queues =
        new OwnerQueues<>(2, (owner, batch) -> sent.add(owner + batch))) {
      for (int i = 0; i < 5; i++) {
        queues.add(i % 2 == 0 ? "a" : "b", i, 1);
      }
      queues.add("heavy", 5, 2);
      queues.add("heavy", 6, 2);
      queues.finish();
    }
    assertThat(sent)
        .containsExactlyInAnyOrder("a[0, 2]", "b[1, 3]", "a[4]", "heavy[5]", "heavy[6]");
  }

  @Test
  void sends_the_fullest_batch_when_too_many_things_wait() throws Exception {
    CountDownLatch isSent = new CountDownLatch(1);
    Queue<String> sent = new ConcurrentLinkedQueue<>();
    OwnerQueues.Sender<Integer> sender =
        (owner, _) -> {
          sent.add(owner);
          isSent.countDown();
        };
    try (OwnerQueues<Integer> queues = new OwnerQueues<>(64, sender)) {
      for (int i = 0; i < OwnerQueues.MAX_WAITING; i++) {
        queues.add(i < 50 ? "fullest" : "node-" + i % 1_000, i, 1);
      }
      isSent.await();
      assertThat(sent).containsExactly("fullest");
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 16", "256, 4"})
  void a_slow_owner_gets_few_batches_at_once_and_holds_up_no_other(int size, int batches)
      throws Exception {
    CountDownLatch othersAreDone = new CountDownLatch(1_000);
    CountDownLatch slowIsFull = new CountDownLatch(batches);
    CountDownLatch mayAnswer = new CountDownLatch(1);
    AtomicInteger atSlow = new AtomicInteger();
    OwnerQueues.Sender<Integer> sender =
        (owner, _) -> {
          if (owner.equals("slow")) {
            atSlow.incrementAndGet();
            slowIsFull.countDown();
            mayAnswer.await();
          } else {
            othersAreDone.countDown();
          }
        };
    try (OwnerQueues<Integer> queues = new OwnerQueues<>(size, sender)) {
      for (int i = 0; i < 1_100; i++) {
        queues.add(i < 100 ? "slow" : "fast", i, size);
      }
      othersAreDone.await();
      slowIsFull.await();
      assertThat(atSlow).hasValue(batches);
      mayAnswer.countDown();
      queues.finish();
    }
    assertThat(atSlow).hasValue(100);
  }
}
