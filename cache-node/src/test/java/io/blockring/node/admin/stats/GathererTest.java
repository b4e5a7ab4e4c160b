package io.blockring.node.admin.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.Views;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Unanswered;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class GathererTest {
  private static final Stats SOME = Stats.newBuilder().build();
  private final AtomicInteger asked = new AtomicInteger();
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger maxRunning = new AtomicInteger();
  private final CountDownLatch never = new CountDownLatch(1);

  private static Member node(String id) {
    return Views.member(id, Member.Liveness.ALIVE, false);
  }

  /** Nodes called silent say nothing until the deadline, those called broken say that. */
  private Stats ask(ControlAddress node, StatsRequest request, Duration deadline)
      throws ControlException {
    asked.incrementAndGet();
    maxRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
    try {
      if (node.host().startsWith("silent")
          && !never.await(deadline.toNanos(), TimeUnit.NANOSECONDS)) {
        throw failure("no answer within " + deadline.toMillis() + " ms");
      }
      if (node.host().startsWith("broken")) {
        throw failure("refused");
      }
      return SOME;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure("interrupted");
    } finally {
      running.decrementAndGet();
    }
  }

  private static ControlException failure(String message) {
    return new ControlException(
        ControlException.Kind.UNAVAILABLE, message, new IllegalStateException(message));
  }

  @Test
  void names_those_that_are_away_silent_or_broken_and_keeps_the_others() throws Exception {
    Gatherer gatherer =
        new Gatherer(
            () ->
                List.of(
                    node("a"),
                    node("silent"),
                    Views.member("gone", Member.Liveness.GONE, false),
                    node("broken")),
            this::ask);
    long begin = System.nanoTime();
    Gatherer.Gathered gathered = gatherer.recent();
    assertThat(gathered.byNode()).containsOnlyKeys("a");
    assertThat(gathered.unanswered())
        .extracting(Unanswered::getNode)
        .containsExactly("silent", "gone", "broken");
    assertThat(gathered.unanswered().get(0).getReason()).startsWith("no answer within ");
    assertThat(gathered.unanswered().get(1).getReason()).isEqualTo("gone");
    assertThat(gathered.unanswered().get(2).getReason()).isEqualTo("refused");
    assertThat(asked).hasValue(3);
    assertThat(Duration.ofNanos(System.nanoTime() - begin))
        .isBetween(Duration.ofMillis(900), Duration.ofSeconds(60));
  }

  @Test
  void a_thousand_nodes_are_all_asked_although_the_first_third_hangs() throws Exception {
    List<Member> nodes =
        IntStream.range(0, 1_000).mapToObj(i -> node((i < 333 ? "silent-" : "n") + i)).toList();

    Gatherer.Gathered gathered = new Gatherer(() -> nodes, this::ask).recent();

    assertThat(gathered.byNode()).hasSize(667);
    assertThat(gathered.unanswered())
        .hasSize(333)
        .allMatch(one -> one.getReason().equals("no answer within 1000 ms"));
    assertThat(maxRunning.get()).isLessThanOrEqualTo(Gatherer.MAX_CONCURRENT);
  }

  @Test
  void a_large_cluster_loses_no_node_whose_first_call_fails() throws Exception {
    List<Member> nodes = IntStream.range(0, 1_000).mapToObj(i -> node("n" + i)).toList();
    Set<ControlAddress> connected = ConcurrentHashMap.newKeySet();
    Gatherer.Question question =
        (node, _, _) -> {
          if (connected.add(node)) {
            throw failure("still connecting");
          }
          return SOME;
        };

    assertThat(new Gatherer(() -> nodes, question).recent().byNode()).hasSize(1_000);
  }

  @Test
  void who_asks_while_others_ask_gets_the_same_answers() throws Exception {
    Gatherer gatherer = new Gatherer(() -> List.of(node("silent")), this::ask);
    List<Gatherer.Gathered> answers = new java.util.concurrent.CopyOnWriteArrayList<>();
    List<Thread> threads =
        IntStream.range(0, 20)
            .mapToObj(i ->
                Thread.ofVirtual()
                    .start(() -> {
                      try {
                        answers.add(gatherer.recent());
                      } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                      }
                    }))
            .toList();
    while (asked.get() == 0) {
      Thread.onSpinWait();
    }
    never.countDown();
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(answers).hasSize(20);
    assertThat(asked).hasValue(1);
    assertThat(answers).allSatisfy(one -> assertThat(one).isSameAs(answers.getFirst()));
  }

  @Test
  void an_interrupt_ends_the_asking() throws Exception {
    Gatherer gatherer = new Gatherer(() -> List.of(node("silent")), this::ask);
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> gatherer.gather(Gatherer.RECENT))
        .isInstanceOf(InterruptedException.class);
  }
}
