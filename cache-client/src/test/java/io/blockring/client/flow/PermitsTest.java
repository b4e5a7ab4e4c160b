package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.flow.Permits.Permit;
import io.blockring.client.flow.Permits.Stats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PermitsTest {
  private static final Holder GREEDY = new Holder("greedy", "10.0.0.9");
  private static final Holder OTHER = new Holder("other", "10.0.0.1");

  private long nowNanos;
  private final Permits pool = new Permits("reads", 256, () -> nowNanos);

  private List<Permit> request(Holder holder, int count) {
    return Stream.generate(() -> pool.request(holder, 1)).limit(count).toList();
  }

  private static long granted(List<Permit> permits) {
    return permits.stream().filter(Permit::isGranted).count();
  }

  @Test
  void a_lone_holder_gets_seven_eighths_and_its_other_callers_wait_in_order() {
    List<Permit> permits = request(GREEDY, 300);
    assertThat(pool.stats()).isEqualTo(new Stats(224, 76, 0, 0));

    permits.getFirst().close();
    permits.getFirst().close();
    assertThat(permits.get(224).isGranted()).isTrue();
    assertThat(permits.get(225).isWaiting()).isTrue();
  }

  @Test
  void a_newcomer_finds_room_at_once_with_another_credential_or_another_address() {
    request(GREEDY, 300);
    assertThat(granted(request(new Holder("greedy", "10.0.0.2"), 5))).isEqualTo(5);
    assertThat(granted(request(new Holder("second", "10.0.0.9"), 5))).isEqualTo(5);
    assertThat(granted(request(OTHER, 5))).isEqualTo(5);
  }

  @Test
  void one_credential_at_many_addresses_leaves_room() {
    for (int i = 0; i < 300; i++) {
      request(new Holder("fleet", "host-" + i), 1);
    }
    assertThat(pool.stats().inUse()).isEqualTo(240);
    assertThat(granted(request(OTHER, 10))).isEqualTo(10);
  }

  @Test
  void many_credentials_at_one_address_leave_room() {
    for (int i = 0; i < 300; i++) {
      request(new Holder("key-" + i, "10.0.0.9"), 1);
    }
    assertThat(pool.stats().inUse()).isEqualTo(240);
    assertThat(granted(request(OTHER, 10))).isEqualTo(10);
  }

  @Test
  void released_permits_go_to_the_holder_that_has_less_until_both_have_the_same() {
    List<Permit> first = request(GREEDY, 1000);
    List<Permit> second = request(OTHER, 1000);
    first.subList(0, 224).forEach(Permit::close);

    assertThat(granted(second)).isBetween(119L, 120L);
    assertThat(granted(first) - 224).isBetween(119L, 120L);
  }

  @Test
  void stalled_permits_go_to_another_holder_only_as_far_as_it_needs_and_deserves_them() {
    AtomicInteger evictions = new AtomicInteger();
    request(GREEDY, 300).forEach(permit -> permit.stalled(evictions::incrementAndGet));
    assertThat(granted(request(OTHER, 28))).isEqualTo(28);
    assertThat(evictions).as("neither for its own callers, nor while there is room").hasValue(0);

    assertThat(granted(request(OTHER, 50))).isEqualTo(50);
    assertThat(granted(request(OTHER, 200)) + 78).isBetween(119L, 120L);
    assertThat(pool.stats().evicted()).isEqualTo(evictions.get()).isBetween(104L, 105L);
  }

  @Test
  void a_permit_is_taken_when_it_stalls_later_and_not_after_it_has_resumed() {
    List<Permit> held = request(GREEDY, 224);
    held.get(0).stalled(() -> {});
    held.get(0).resumed();
    Permit waiting = request(OTHER, 29).getLast();
    assertThat(waiting.isWaiting()).isTrue();

    held.get(1).stalled(() -> {});
    assertThat(waiting.isGranted()).isTrue();
    held.get(1).close();
    assertThat(pool.stats()).isEqualTo(new Stats(252, 0, 0, 1));
  }

  @Test
  void a_full_queue_drops_the_newest_caller_of_the_longest_queue() {
    List<Permit> flood = request(GREEDY, 224 + Permits.MAX_WAITING + 1);
    assertThat(flood.getLast().isWaiting()).isFalse();
    assertThat(flood.getLast().isGranted()).isFalse();

    assertThat(request(OTHER, 29).getLast().isWaiting()).isTrue();
    assertThat(pool.stats()).isEqualTo(new Stats(252, Permits.MAX_WAITING, 2, 0));
  }

  @Test
  void a_caller_is_refused_at_its_deadline_and_learns_no_other_name() {
    request(GREEDY, 224);
    assertThatThrownBy(() -> pool.acquire(GREEDY, 1, Duration.ZERO))
        .isInstanceOf(TimeoutException.class)
        .hasMessage(
            "the pool reads of this node is full at its limit of 256, and no turn came in 0 ms");
    assertThat(pool.stats()).isEqualTo(new Stats(224, 0, 1, 0));
  }

  @Test
  void a_shortage_names_the_largest_holder_from_a_second_of_waiting_until_ten_after_a_refusal() {
    request(OTHER, 8);
    Permit last = request(GREEDY, 218).getLast();
    assertThat(pool.shortage()).isNull();

    nowNanos += 1_000_000_000;
    String expected =
        "the pool reads is full: greedy at 10.0.0.9 holds 217 of 256 (217 with this credential), and 1 wait";
    assertThat(pool.shortage()).isEqualTo(expected);
    last.close();
    nowNanos += 9_000_000_000L;
    assertThat(pool.shortage()).isEqualTo(expected);
    nowNanos += 1_000_000_000;
    assertThat(pool.shortage()).isNull();
  }

  @Test
  void any_history_stays_within_the_limit_and_ends_with_an_empty_pool() {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    List<Permit> open = new ArrayList<>();
    for (int step = 0; step < 20_000; step++) {
      int action = open.isEmpty() ? 0 : random.nextInt(open.size() < 200 ? 4 : 8);
      switch (action) {
        case 0, 1 -> {
          Holder holder = new Holder("key-" + random.nextInt(3), "host-" + random.nextInt(3));
          open.add(pool.request(holder, random.nextInt(9)));
        }
        case 2 -> open.get(random.nextInt(open.size())).stalled(() -> {});
        default -> open.remove(random.nextInt(open.size())).close();
      }
      Stats stats = pool.stats();
      assertThat(stats.inUse()).as("seed %d", seed).isBetween(stats.waiting() > 0 ? 200 : 0, 256);
    }
    open.forEach(Permit::close);
    assertThat(pool.stats().inUse()).as("seed %d", seed).isZero();
    assertThat(pool.stats().waiting()).as("seed %d", seed).isZero();
  }

  @Test
  void a_caller_that_need_not_wait_takes_no_lock() throws Exception {
    Permits shared = new Permits("shared", 8);
    FutureTask<Integer> hit =
        new FutureTask<>(() -> {
          try (Permits.Permit _ = shared.request(new Permits.Holder("key", "host"), 2)) {
            return shared.inUse();
          }
        });
    synchronized (shared) {
      new Thread(hit).start();
      assertThat(hit.get(1, TimeUnit.MINUTES)).isEqualTo(2);
    }
    assertThat(shared.inUse()).isZero();
  }

  @Test
  void racing_callers_never_pass_the_limit_and_all_get_their_turns() throws Exception {
    Permits shared = new Permits("shared", 3);
    AtomicInteger inside = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    List<Callable<Boolean>> callers = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      Permits.Holder holder = new Permits.Holder("key " + i % 2, "host " + i % 3);
      callers.add(() -> {
        for (int round = 0; round < 20_000; round++) {
          try (Permits.Permit _ = shared.acquire(holder, 1, Duration.ofMinutes(1))) {
            most.accumulateAndGet(inside.incrementAndGet(), Math::max);
            Thread.onSpinWait();
            inside.decrementAndGet();
          }
        }
        return true;
      });
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(callers.size())) {
      for (Future<Boolean> caller : threads.invokeAll(callers)) {
        caller.get();
      }
    }
    assertThat(most.get()).isBetween(1, 3);
    assertThat(shared.stats()).isEqualTo(new Permits.Stats(0, 0, 0, 0));
  }
}
