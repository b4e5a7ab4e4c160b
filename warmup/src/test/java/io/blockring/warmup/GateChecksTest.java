package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GateChecksTest {
  private static final String SD = "/models/sd";
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final FakeClock clock = new FakeClock();
  private final FakeCluster cluster =
      new FakeCluster().put(SD + "/a", 10L * FakeCluster.BLOCK).put("/models/new/.keep", 0);
  private final List<Runnable> begun = new ArrayList<>();
  private String owners = "all";
  private final GateChecks gates = new GateChecks(cluster, () -> owners, clock, begun::add);

  @BeforeEach
  void warmUp() {
    new WarmupRun(cluster, set(SD), new PinnedVersions(List::of), List.of(), clock).run();
    assertThat(check(SD)).isEqualTo(State.COMPLETE);
  }

  @Test
  void an_evicted_block_closes_the_gate_and_is_not_fetched() {
    cluster.evict(cluster.current(SD + "/a"), 7);
    assertThat(check(SD)).isEqualTo(State.FITS);
    assertThat(cluster.fetched()).isEqualTo(10);
  }

  @Test
  void a_new_version_closes_the_gate() {
    cluster.put(SD + "/a", 5);
    assertThat(check(SD)).isEqualTo(State.FITS);
  }

  @Test
  void a_typo_and_a_folder_of_empty_files_are_not_found() {
    assertThat(check("/models/s")).isEqualTo(State.NOT_FOUND);
    assertThat(check("/models/new")).isEqualTo(State.NOT_FOUND);
  }

  /** The bucket fails every listing, and the metadata cache knows only these prefixes. */
  private AtomicInteger failListings(ReadException.Kind kind, String... known) {
    AtomicInteger requests = new AtomicInteger();
    cluster.faults =
        new FakeCluster.Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            requests.incrementAndGet();
            throw new ReadException(kind, "no listing");
          }

          @Override
          void onListKnown(String prefix, String startAfter) throws ReadException {
            if (!List.of(known).contains(prefix)) {
              throw new ReadException(kind, "no listing");
            }
          }
        };
    return requests;
  }

  @Test
  void in_an_outage_the_known_names_soon_open_the_gate() {
    assertThat(cluster.wasToldOfOutage).isFalse();
    AtomicInteger requests = failListings(ReadException.Kind.UNAVAILABLE, SD + "/");
    assertThat(check(SD)).isEqualTo(State.COMPLETE);
    assertThat(cluster.wasToldOfOutage).as("so no absent owner is excused").isTrue();
    assertThat(requests).hasValue(2);

    clock.advanceMillis(MINUTE.toMillis());
    failListings(ReadException.Kind.THROTTLED, SD + "/a", SD + "/a/");
    assertThat(check(SD + "/a")).isEqualTo(State.COMPLETE);
  }

  @Test
  void in_an_outage_unknown_names_keep_the_gate_closed_and_are_no_typo() {
    failListings(ReadException.Kind.UNAVAILABLE, SD + "/a/");
    assertThat(check(SD)).isEqualTo(State.INCOMPLETE);
    assertThat(check(SD + "/a")).isEqualTo(State.INCOMPLETE);
  }

  @Test
  void a_refused_listing_is_no_outage() {
    cluster.faults =
        new FakeCluster.Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            var refusal = new OriginException(OriginException.Kind.BROKEN, "400");
            throw new ReadException(ReadException.Kind.UNAVAILABLE, "400", Duration.ZERO, refusal);
          }
        };
    assertThat(check(SD)).isEqualTo(State.INCOMPLETE);
  }

  @Test
  void a_denied_listing_closes_the_gate() {
    failListings(ReadException.Kind.DENIED, SD, SD + "/");
    assertThat(check(SD)).isEqualTo(State.INCOMPLETE);
  }

  @Test
  void a_result_does_not_outlive_its_owners() {
    assertThat(ask(SD, MINUTE)).isEqualTo(State.COMPLETE);
    owners = "all but one";
    assertThat(ask(SD, MINUTE)).isEqualTo(State.CHECKING);
  }

  @Test
  void a_result_is_as_old_as_the_beginning_of_its_check() {
    clock.advanceMillis(31_000);
    assertThat(ask(SD, MINUTE)).isEqualTo(State.COMPLETE);
    clock.advanceMillis(61_000);
    begun.removeFirst().run();
    assertThat(ask(SD, MINUTE)).isEqualTo(State.CHECKING);
  }

  @Test
  void a_crowd_shares_one_check_after_the_rest() {
    for (int millis = 1; millis < 3_000; millis++) {
      clock.advanceMillis(1);
      assertThat(ask(SD, Duration.ZERO)).isEqualTo(State.CHECKING);
      assertThat(begun).hasSize(millis < GateChecks.REST.toMillis() ? 0 : 1);
    }
  }

  @Test
  void checks_are_bounded_and_abandoned_ones_are_cancelled() {
    for (int i = 0; i < 20; i++) {
      ask("/models/" + i, MINUTE);
    }
    assertThat(begun).hasSize(GateChecks.MAX_RUNNING - 1);
    clock.advanceMillis(GateChecks.ABANDONED.toMillis());
    ask(SD, Duration.ZERO);
    begun.removeFirst().run();
    assertThat(ask("/models/0", Duration.ofDays(1))).isEqualTo(State.CHECKING);
  }

  @Test
  void a_key_with_many_paths_leaves_a_check_for_another_key() {
    for (int i = 0; i < 20; i++) {
      ask("/models/" + i, MINUTE);
    }
    begun.clear();
    gates.ask(set("/models/other"), MINUTE, "other");
    assertThat(begun).hasSize(1);
  }

  @Test
  void paths_that_wait_for_their_turn_displace_no_result() {
    for (int i = 0; i < GateChecks.MAX_REMEMBERED; i++) {
      ask("/models/" + i, MINUTE);
    }
    assertThat(ask(SD, MINUTE)).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_long_check_outlasts_many_short_ones() {
    ask(SD + "/a", MINUTE);
    for (int i = 0; i < GateChecks.MAX_REMEMBERED; i++) {
      ask("/models/" + i, MINUTE);
      begun.removeLast().run();
    }
    begun.removeFirst().run();
    assertThat(ask(SD + "/a", MINUTE)).isEqualTo(State.COMPLETE);
    assertThat(ask(SD, MINUTE)).as("the oldest result").isEqualTo(State.CHECKING);
  }

  private State check(String path) {
    clock.advanceMillis(GateChecks.REST.toMillis());
    assertThat(ask(path, Duration.ZERO)).isEqualTo(State.CHECKING);
    begun.removeFirst().run();
    return ask(path, MINUTE); // Pauses between attempts let time pass.
  }

  private State ask(String path, Duration maxAge) {
    return gates.ask(set(path), maxAge, "fleet").getState();
  }

  private static WarmSet set(String path) {
    return WarmSets.checked(WarmSet.newBuilder().setName("gate").addPaths(path).build());
  }
}
