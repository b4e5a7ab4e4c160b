package io.blockring.origin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.flow.Permits;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.TrafficClass;
import io.blockring.client.units.ByteSize;
import io.blockring.origin.OriginBudget.Day;
import io.blockring.origin.OriginBudget.Grant;
import io.blockring.origin.OriginBudget.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class OriginBudgetTest {
  private static final long NOON = Duration.ofDays(20_000).plusHours(12).toMillis();
  private final AtomicLong wall = new AtomicLong(NOON);
  private final AtomicLong nanos = new AtomicLong();
  private double share = 1;

  @Test
  void a_days_bytes_are_never_exceeded_and_come_back_at_midnight() throws Exception {
    OriginBudget budget = budget(limits(0, 1_000), 64);
    whole(budget, 600, TrafficClass.READ);
    assertThatThrownBy(() -> take(budget, 401, TrafficClass.READ))
        .isInstanceOfSatisfying(
            OriginException.class,
            e -> {
              assertThat(e.kind()).isEqualTo(OriginException.Kind.THROTTLED);
              assertThat(e.isOfOrigin()).isFalse();
              assertThat(e.retryAfter()).isEqualTo(Duration.ofHours(12));
              assertThat(e)
                  .hasMessage(
                      "/models: budget.bytesPerDay is 1000, this node's share 1000, and 600 bytes"
                          + " came on 2024-10-04 (UTC): no room for 401 more before 00:00 UTC");
            });
    whole(budget, 400, TrafficClass.READ);
    assertThat(budget.spent().bytes()).isEqualTo(1_000);
    wall.addAndGet(Duration.ofHours(12).toMillis());
    whole(budget, 1_000, TrafficClass.READ);
    assertThat(budget.spent()).isEqualTo(new Day(20_001, 1_000));
    wall.set(NOON);
    assertThat(budget.spent()).as("clock set back").isEqualTo(new Day(20_001, 1_000));
  }

  @Test
  void what_did_not_come_is_given_back_once() throws Exception {
    OriginBudget budget = budget(limits(0, 1_000), 64);
    Grant grant = take(budget, 1_000, TrafficClass.READ);
    grant.received(300);
    assertThat(budget.spent().bytes()).isEqualTo(1_000);
    grant.close();
    grant.close();
    assertThat(budget.spent().bytes()).isEqualTo(300);
  }

  @Test
  void what_a_request_of_yesterday_gives_back_is_not_todays() throws Exception {
    OriginBudget budget = budget(limits(0, 1_000), 64);
    Grant grant = take(budget, 1_000, TrafficClass.READ);
    wall.addAndGet(Duration.ofHours(13).toMillis());
    whole(budget, 500, TrafficClass.READ);
    grant.close();
    assertThat(budget.spent().bytes()).isEqualTo(500);
  }

  @Test
  void a_part_of_the_day_is_the_readers() throws Exception {
    OriginBudget budget = budget(limits(0, 1_000), 64);
    whole(budget, 750, TrafficClass.WARM_UP);
    assertThatThrownBy(() -> take(budget, 1, TrafficClass.READ_AHEAD))
        .isInstanceOfSatisfying(
            OriginException.class,
            e -> {
              assertThat(e).hasMessageContaining("read-ahead may use 750");
              assertThat(e.retryAfter()).isEqualTo(Duration.ofSeconds(1));
            });
    whole(budget, 250, TrafficClass.READ);
  }

  @Test
  void a_node_has_its_share_of_the_cluster() throws Exception {
    share = 0.25;
    OriginBudget budget = budget(limits(0, 1_000), 64);
    assertThat(budget.bytesPerDay()).isEqualTo(250);
    whole(budget, 250, TrafficClass.READ);
    assertThat(budget.isSpentFor(1)).isTrue();
    share = 0.5;
    whole(budget, 250, TrafficClass.READ);
  }

  @Test
  void a_days_count_goes_on_after_a_restart_and_not_after_midnight() {
    OriginBudget budget = budget(limits(0, 1_000), 64);
    budget.restore(new Day(19_999, 900));
    assertThat(budget.spent().bytes()).isZero();
    budget.restore(new Day(20_000, 900));
    assertThat(budget.isSpentFor(101)).isTrue();
    assertThat(budget.isSpentFor(100)).isFalse();
  }

  @Test
  void the_average_of_a_second_holds_whatever_the_size_of_requests() throws Exception {
    OriginBudget budget = budget(limits(1_000, 0), 64);
    whole(budget, 4_000, TrafficClass.READ); // A second's bytes were there: now in debt for 3 s.
    assertThatThrownBy(() -> take(budget, 1, TrafficClass.READ))
        .isInstanceOfSatisfying(
            OriginException.class,
            e -> {
              assertThat(e).hasMessageContaining("budget.bytesPerSecond 1000");
              assertThat(e.retryAfter()).isBetween(Duration.ofSeconds(3), Duration.ofMillis(3_001));
            });
    nanos.addAndGet(Duration.ofMillis(3_001).toNanos());
    whole(budget, 1, TrafficClass.READ);
  }

  @Test
  void no_reader_overtakes_one_that_came_before() throws Exception {
    OriginBudget budget = budget(limits(1_000, 0), 64);
    whole(budget, 16_000, TrafficClass.READ); // In debt for 15 s.
    CountDownLatch hasCome = new CountDownLatch(1);
    CompletableFuture<Grant> first =
        later(
            budget,
            () -> {
              hasCome.countDown();
              return TrafficClass.READ;
            });
    hasCome.await();
    budget.spent(); // Returns when the first one waits.
    nanos.addAndGet(Duration.ofMillis(15_001).toNanos());
    assertThatThrownBy(() -> take(budget, 1, TrafficClass.READ))
        .hasMessageContaining("no budget for a read");
    first.get().close();
    take(budget, 1, TrafficClass.READ).close();
  }

  @Test
  void holders_take_turns_when_the_bytes_of_a_second_are_short() throws Exception {
    OriginBudget budget = budget(limits(1_000, 0), 64);
    whole(budget, 1_010, TrafficClass.READ); // In debt for 10 ms. Each read below adds 1 ms.
    List<CompletableFuture<Grant>> reads = new ArrayList<>();
    for (String team : List.of("a", "a", "a", "a", "a", "a", "b")) {
      CountDownLatch hasCome = new CountDownLatch(1);
      Supplier<TrafficClass> read =
          () -> {
            hasCome.countDown();
            return TrafficClass.READ;
          };
      reads.add(later(budget, read, new Permits.Holder(team, "10.0.0.9")));
      hasCome.await();
      budget.spent(); // Returns when this one waits.
    }

    nanos.addAndGet(Duration.ofMillis(12).toNanos() + 500_000);

    reads.getLast().get();
    assertThat(budget.spent().bytes()).as("only three have started").isEqualTo(1_013);
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    reads.forEach(CompletableFuture::join);
  }

  @Test
  void background_work_leaves_a_part_of_the_second_to_readers() throws Exception {
    OriginBudget budget = budget(limits(1_000, 0), 64);
    whole(budget, 800, TrafficClass.READ);
    assertThatThrownBy(() -> take(budget, 1, TrafficClass.WARM_UP))
        .hasMessageContaining("no budget for a warm-up");
    whole(budget, 1, TrafficClass.READ);
    nanos.addAndGet(Duration.ofMillis(100).toNanos());
    whole(budget, 1, TrafficClass.WARM_UP);
  }

  @Test
  void a_part_of_the_requests_at_once_is_the_readers() throws Exception {
    OriginBudget budget = budget(limits(0, 0), 8);
    List<Grant> warming = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      warming.add(take(budget, 1, TrafficClass.WARM_UP));
    }
    assertThatThrownBy(() -> take(budget, 1, TrafficClass.MIRROR))
        .hasMessageContaining("6 background requests run");
    for (int i = 0; i < 8; i++) {
      take(budget, 1, TrafficClass.READ);
    }
    CompletableFuture<Grant> next = later(budget, () -> TrafficClass.MIRROR);
    warming.getFirst().close();
    next.get().close();
  }

  @Test
  void one_request_that_is_no_read_always_may_run() throws Exception {
    OriginBudget budget = budget(limits(0, 0), 1);
    take(budget, 1, TrafficClass.SCRUB).close();
    take(budget, 1, TrafficClass.WARM_UP).close();
  }

  @Test
  void a_request_that_a_reader_joins_waits_no_longer_for_readers() throws Exception {
    OriginBudget budget = budget(limits(0, 0), 1);
    Grant running = take(budget, 1, TrafficClass.WARM_UP);
    AtomicReference<TrafficClass> forWhom = new AtomicReference<>(TrafficClass.WARM_UP);
    CompletableFuture<Grant> waiting = later(budget, forWhom::get);
    assertThatThrownBy(() -> take(budget, 1, TrafficClass.WARM_UP))
        .as("there is one grant for others than readers")
        .isInstanceOf(OriginException.class);
    forWhom.set(TrafficClass.READ);
    waiting.get(60, TimeUnit.SECONDS).close();
    running.close();
    take(budget, 1, TrafficClass.WARM_UP).close();
  }

  @Test
  void refuses_limits_that_make_no_sense() {
    assertThatThrownBy(() -> limits(-1, 0)).hasMessageContaining("-1");
  }

  private static Limits limits(long bytesPerSecond, long bytesPerDay) {
    return new Limits(new ByteSize(bytesPerSecond), new ByteSize(bytesPerDay));
  }

  private OriginBudget budget(Limits limits, int concurrentRequests) {
    return new OriginBudget(
        "models", limits, () -> share, () -> concurrentRequests, wall::get, nanos::get);
  }

  /** Without waiting. */
  private static Grant take(OriginBudget budget, int bytes, TrafficClass trafficClass)
      throws OriginException {
    return budget.take(bytes, () -> trafficClass, Permits.Holder.SELF, System.nanoTime());
  }

  private static void whole(OriginBudget budget, int bytes, TrafficClass trafficClass)
      throws OriginException {
    try (Grant grant = take(budget, bytes, trafficClass)) {
      grant.received(bytes);
    }
  }

  private static CompletableFuture<Grant> later(
      OriginBudget budget, Supplier<TrafficClass> trafficClass) {
    return later(budget, trafficClass, Permits.Holder.SELF);
  }

  private static CompletableFuture<Grant> later(
      OriginBudget budget, Supplier<TrafficClass> trafficClass, Permits.Holder holder) {
    CompletableFuture<Grant> grant = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            grant.complete(
                budget.take(1, trafficClass, holder, System.nanoTime() + 20_000_000_000L));
          } catch (OriginException e) {
            grant.completeExceptionally(e);
          }
        });
    return grant;
  }
}
