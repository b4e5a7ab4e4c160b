package io.blockring.client.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.RetryBudget;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PeerLatenciesTest {
  private static final PeerAddress SLOW = new PeerAddress("10.0.0.1", 7071);
  private static final long MILLI = 1_000_000;

  private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5);
  private final PeerHealth health = new PeerHealth(PeerSettings.defaults(), now::get);
  private PeerLatencies latencies =
      new PeerLatencies(health, PeerSettings.defaults().silence(), now::get);

  @Test
  void only_a_peer_that_readers_broke_off_is_trickling() {
    long[] clock = {0};
    PeerHealth peers = new PeerHealth(PeerSettings.defaults(), () -> clock[0]);
    PeerLatencies seen =
        new PeerLatencies(peers, PeerSettings.defaults().silence(), () -> clock[0]);
    PeerAddress late = new PeerAddress("late", 1);
    PeerAddress narrow = new PeerAddress("narrow", 1);
    for (int i = 0; i < 5; i++) {
      clock[0] += 600_000_000;
      seen.waited(new PeerAddress("quick", 1), 1_000_000, 1_000_000, 1 << 20);
      seen.waited(late, 900_000_000, 1_000_000, 1 << 20);
      seen.brokeOff(narrow, 1_000_000, 600_000_000, 65_536);
    }
    assertThat(peers.isSlow(late)).isTrue();
    assertThat(seen.isTrickling(late)).isFalse();
    assertThat(seen.isTrickling(narrow)).isTrue();
  }

  @Test
  void a_peer_whose_disk_takes_long_is_left_alone_after_half_a_second() {
    readFor(400, 300, 0);
    assertThat(health.isLeftAlone(SLOW)).isFalse();
    readFor(300, 300, 0);
    assertThat(health.isLeftAlone(SLOW)).isTrue();
    assertThat(health.leftAlone())
        .singleElement()
        .satisfies(left -> assertThat(left.because()).startsWith("slow: ").contains("others 2 ms"));
  }

  @Test
  void whose_peers_may_be_silent_for_long_waits_longer_for_their_bytes() {
    latencies = new PeerLatencies(health, Duration.ofSeconds(10), now::get);
    readFor(2_000, 900, 0);
    assertThat(health.isLeftAlone(SLOW)).isFalse();
    readFor(2_000, 1_100, 0);
    assertThat(health.isLeftAlone(SLOW)).isTrue();
  }

  @Test
  void a_peer_whose_link_is_narrow_is_left_alone() {
    for (int i = 0; i < 70; i++) {
      step(2, 8);
      latencies.brokeOff(SLOW, 2 * MILLI, 410 * MILLI, 50_000);
    }
    assertThat(health.isLeftAlone(SLOW)).isTrue();
  }

  @Test
  void who_fills_leaves_a_narrow_link_after_the_second_try_though_it_knows_no_other_peer() {
    latencies.brokeOff(SLOW, 2 * MILLI, 410 * MILLI, 50_000);
    now.addAndGet(600 * MILLI);
    assertThat(health.isLeftAlone(SLOW)).isFalse();
    latencies.brokeOff(SLOW, 2 * MILLI, 410 * MILLI, 50_000);
    assertThat(health.isLeftAlone(SLOW)).isTrue();
    now.addAndGet(1_000 * MILLI);
    for (int tries = 0; tries < 5; tries++) {
      assertThat(health.mayAsk(SLOW)).isTrue();
      latencies.brokeOff(SLOW, 2 * MILLI, 480 * MILLI, 50_000);
      now.addAndGet(PeerSettings.LONGEST_PAUSE.toNanos());
    }
    assertThat(health.isLeftAlone(SLOW)).isTrue();
  }

  @Test
  void one_pause_of_a_peer_is_forgiven() {
    readFor(1_000, 2, 0);
    for (int i = 0; i < 32; i++) {
      latencies.waited(SLOW, 700 * MILLI, 0, 0);
    }
    readFor(400, 2, 0);
    assertThat(health.isLeftAlone(SLOW)).isFalse();
  }

  @Test
  void nobody_is_slow_where_all_are() {
    for (int i = 0; i < 200; i++) {
      step(300, 20);
      latencies.waited(SLOW, 400 * MILLI, 40 * MILLI, 1 << 20);
    }
    assertThat(health.leftAlone()).isEmpty();
  }

  @Test
  void nobody_is_slow_alone() {
    for (int i = 0; i < 200; i++) {
      now.addAndGet(10 * MILLI);
      latencies.waited(SLOW, 400 * MILLI, 40 * MILLI, 1 << 20);
    }
    assertThat(health.leftAlone()).isEmpty();
    assertThat(latencies.others(SLOW).isTooSlow(10_000 * MILLI, 1)).isFalse();
  }

  @Test
  void a_slow_peer_comes_back_after_three_quick_tries_and_not_by_answering() {
    readFor(700, 300, 0);
    for (int tries = 0; tries < 3; tries++) {
      health.answered(SLOW);
      assertThat(health.isLeftAlone(SLOW)).as("before try %d", tries).isTrue();
      now.addAndGet(1_000 * MILLI);
      assertThat(health.mayAsk(SLOW)).isTrue();
      latencies.waited(SLOW, 2 * MILLI, 0, 0);
    }
    assertThat(health.isLeftAlone(SLOW)).isFalse();
  }

  @Test
  void a_try_that_is_slow_again_doubles_the_pause() {
    readFor(700, 300, 0);
    now.addAndGet(1_000 * MILLI);
    assertThat(health.mayAsk(SLOW)).isTrue();
    latencies.waited(SLOW, 300 * MILLI, 0, 0);
    now.addAndGet(999 * MILLI);
    assertThat(health.mayAsk(SLOW)).isFalse();
    now.addAndGet(PeerSettings.LONGEST_PAUSE.toNanos());
    assertThat(health.mayAsk(SLOW)).isTrue();
  }

  @Test
  void hedges_no_sooner_than_an_owner_says_that_it_fills_and_later_where_that_is_usual() {
    assertThat(latencies.timeoutNanos(SLOW)).isEqualTo(PeerLatencies.MIN_TIMEOUT.toNanos());
    latencies.waited(SLOW, 200 * MILLI, 0, 0);
    assertThat(latencies.timeoutNanos(SLOW)).isGreaterThan(200 * MILLI);
  }

  @Test
  void one_read_in_25_may_cost_a_second_request() {
    PeerClient client =
        new PeerClient(PeerSettings.defaults(), PeerCredentials.none(), (_, _) -> {});
    client.close();
    RetryBudget budget = client.hedges;
    int atFirst = 0;
    while (budget.mayRetry()) {
      atFirst++;
    }
    assertThat(atFirst).isEqualTo(8);
    budget.charge();
    int later = 0;
    for (int reads = 0; reads < 2_500; reads++) {
      budget.asked();
      later += budget.mayRetry() ? 1 : 0;
    }
    assertThat(later).isEqualTo(99);
  }

  /** Reads every 10 ms from three good peers and this one. */
  private void readFor(long millis, long slowMillis, int bytes) {
    for (long passed = 0; passed < millis; passed += 10) {
      step(2, 8);
      latencies.waited(SLOW, slowMillis * MILLI, 0, bytes);
    }
  }

  private void step(long firstMillis, long restMillis) {
    now.addAndGet(10 * MILLI);
    for (int peer = 2; peer <= 4; peer++) {
      PeerAddress good = new PeerAddress("10.0.0." + peer, 7071);
      latencies.waited(good, firstMillis * MILLI, restMillis * MILLI, 4 << 20);
    }
  }
}
