package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.warmup.FakeCluster.Faults;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a runner does with the sets that are its own, and when. */
@Timeout(120)
class WarmSetRunnerTest {
  private final FakeClock clock = new FakeClock();
  private final FakeRecords records = new FakeRecords();
  private final FakeCluster cluster =
      new FakeCluster().put("/models/a", 3L * FakeCluster.BLOCK).put("/models/b", 10);
  private final WarmSetRunner runner = newRunner();

  private WarmSetRunner newRunner() {
    return new WarmSetRunner(records.view(), cluster, _ -> {}, clock, Runnable::run);
  }

  private static WarmSet.Builder set(String name, String path) {
    return WarmSet.newBuilder().setName(name).addPaths(path);
  }

  private static WarmSet.Builder pinned(String name, String path) {
    return set(name, path).setPin(true).setKeep(true);
  }

  private int endsAfter(long seconds) {
    clock.advanceMillis(seconds * 1_000);
    runner.tick();
    return records.ends.size();
  }

  private Warmup found(String name) {
    return records.state(name).getFound();
  }

  private void passHours(int hours) {
    for (int minute = 0; minute < 60 * hours; minute++) {
      endsAfter(60);
    }
  }

  @Test
  void a_complete_set_is_checked_again_and_says_what_was_evicted() {
    records.put(set("once", "/models"));
    runner.tick();
    cluster.evict(cluster.current("/models/a"), 1);

    assertThat(endsAfter(60)).as("a check is no run").isEqualTo(1);
    assertThat(found("once").getState()).isEqualTo(State.PARTIAL);
    assertThat(found("once").getBytes().getResident()).isEqualTo(2L * FakeCluster.BLOCK + 10);
    assertThat(found("once").getCheckedEpochMillis()).isEqualTo(clock.epochMillis());
    assertThat(cluster.fetched()).isEqualTo(4);

    records.put(set("again", "/models"));
    runner.tick();
    endsAfter(60);
    assertThat(found("once").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void sets_of_low_priority_that_never_end_leave_places_for_others() {
    List<Runnable> begun = new ArrayList<>();
    WarmSetRunner stalled = new WarmSetRunner(records.view(), cluster, _ -> {}, clock, begun::add);
    for (int i = 0; i < 10; i++) {
      records.put(set("job-" + i, "/models").setPriority("low"));
    }
    stalled.tick();
    assertThat(begun).hasSize(4);

    records.put(set("release", "/models"));
    stalled.tick();
    assertThat(begun).hasSize(5);
  }

  @Test
  void a_verified_set_is_checked_5_s_after_an_owner_has_left() {
    records.put(set("once", "/models"));
    runner.tick();
    records.put(set("verified", "/models").setVerify(true));
    runner.tick();
    assertThat(found("verified").getState()).isEqualTo(State.VERIFIED);
    cluster.replaceByEmpty(cluster.owner(cluster.current("/models/a"), 0));
    records.ownersAre("others");
    endsAfter(1);
    endsAfter(5);
    assertThat(found("verified").getState()).isEqualTo(State.PARTIAL);
  }

  /** Counts the requests that reach the bucket from now on. */
  private AtomicInteger countRequests() {
    AtomicInteger requests = new AtomicInteger();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) {
            requests.incrementAndGet();
          }

          @Override
          void onStat(String path) {
            requests.incrementAndGet();
          }
        };
    return requests;
  }

  @Test
  void owners_that_come_and_go_do_not_multiply_the_requests_of_checks() {
    cluster.pageSize = 1_000;
    for (int i = 0; i < 1_000; i++) {
      cluster.put("/data/" + i, 10);
    }
    records.put(set("once", "/data/"));
    runner.tick();
    AtomicInteger requests = countRequests();
    for (int change = 0; change < 10; change++) {
      records.ownersAre("ring " + change);
      endsAfter(1);
      endsAfter(5);
    }
    assertThat(requests).as("the burst of 6,000, and one check").hasValueBetween(1_001, 7_007);

    endsAfter(100);
    assertThat(records.state("once").getFoundOwners()).isEqualTo("ring 9");
  }

  @Test
  void a_set_of_a_million_objects_is_not_listed_again_for_hours() {
    records.put(set("once", "/models"));
    runner.tick();
    Warmup.Builder large = found("once").toBuilder();
    large.getObjectsBuilder().setTotal(1_000_000);
    records.view().report(records.view().all().getFirst(), "", large.build());
    AtomicInteger requests = countRequests();
    passHours(2);
    assertThat(requests).hasValue(0);
    passHours(1);
    assertThat(requests).hasPositiveValue();
  }

  @Test
  void a_set_that_ran_a_month_ago_is_checked_once_a_day() {
    records.put(set("once", "/models"));
    runner.tick();
    endsAfter(30 * 86_400);
    AtomicInteger requests = countRequests();
    passHours(23);
    assertThat(requests).hasValue(0);
    passHours(1);
    assertThat(requests).hasPositiveValue();
  }

  @Test
  void an_old_pin_that_lacks_blocks_is_checked_again_within_minutes() {
    records.put(set("once", "/models").setPin(true));
    runner.tick();
    cluster.put("/models/new", 10);
    endsAfter(30 * 86_400);
    assertThat(found("once").getState()).isEqualTo(State.PARTIAL);

    cluster.delete("/models/new");
    endsAfter(600);
    assertThat(found("once").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_check_that_waited_for_the_bucket_does_not_put_the_next_one_off() {
    records.put(set("once", "/models/"));
    runner.tick();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            clock.advanceMillis(120_000);
            throw new ReadException(ReadException.Kind.UNAVAILABLE, "no answer");
          }
        };
    endsAfter(60);
    cluster.faults = new Faults();
    cluster.evict(cluster.current("/models/a"), 1);
    endsAfter(600);
    assertThat(found("once").getState()).isEqualTo(State.PARTIAL);
  }

  @Test
  void a_set_whose_objects_were_deleted_says_so_and_is_not_checked_any_more() {
    records.put(set("once", "/models/a"));
    runner.tick();
    cluster.delete("/models/a");
    endsAfter(60);
    assertThat(found("once").getState()).isEqualTo(State.NOT_FOUND);
    AtomicInteger requests = countRequests();
    passHours(1);
    assertThat(requests).hasValue(0);
  }

  @Test
  void a_scheduled_set_whose_objects_have_appeared_is_partial() {
    records.put(set("yearly", "/later").setSchedule("0 0 1 7 *"));
    endsAfter(367 * 86_400);
    assertThat(found("yearly").getState()).isEqualTo(State.NOT_FOUND);
    cluster.put("/later/a", 10);
    endsAfter(60);
    assertThat(found("yearly").getState()).isEqualTo(State.PARTIAL);
  }

  @Test
  void a_check_does_not_call_a_new_object_verified() {
    records.put(set("once", "/models"));
    runner.tick();
    records.put(set("verified", "/models").setVerify(true));
    runner.tick();
    endsAfter(60);
    assertThat(found("verified").getState()).isEqualTo(State.VERIFIED);

    cluster.put("/models/c", 10);
    records.put(set("again", "/models"));
    runner.tick();
    endsAfter(60);
    assertThat(found("verified").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void facts_keep_their_age_while_the_bucket_cannot_be_listed() {
    records.put(set("kept", "/models").setKeep(true));
    runner.tick();
    Warmup before = found("kept");
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            throw new ReadException(ReadException.Kind.UNAVAILABLE, "no answer");
          }
        };
    endsAfter(60);
    assertThat(endsAfter(600)).isEqualTo(2);
    assertThat(found("kept")).isEqualTo(before);
  }

  @Test
  void a_kept_set_without_room_beside_another_says_so_once_and_runs_when_there_is_room() {
    cluster.members = 1;
    cluster.room = 3L * FakeCluster.BLOCK;
    records.put(set("a", "/models/a").setKeep(true));
    records.put(set("b", "/models/b").setKeep(true));
    passHours(1);
    assertThat(records.state("b").getRunsList())
        .extracting(Warmup::getState)
        .containsExactly(State.DOES_NOT_FIT);
    assertThat(cluster.fetched()).isEqualTo(3);

    records.remove("a");
    passHours(1);
    assertThat(found("b").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_kept_set_that_evicts_itself_does_not_fetch_for_ever() {
    cluster.faults =
        new Faults() {
          @Override
          void onResidency(Version version) {
            cluster.evict(version, 0);
          }
        };
    records.put(set("kept", "/models/a").setKeep(true));
    passHours(1);
    long fetched = cluster.fetched();
    passHours(3);
    assertThat(records.ends)
        .extracting(Warmup::getState)
        .containsExactly(State.DOES_NOT_FIT, State.DOES_NOT_FIT);
    assertThat(cluster.fetched()).isEqualTo(fetched);

    cluster.faults = new Faults();
    cluster.room += FakeCluster.BLOCK;
    passHours(1);
    assertThat(found("kept").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_set_runs_once_and_a_kept_one_again_every_ten_minutes() {
    records.put(set("once", "/models"));
    assertThat(endsAfter(0)).isEqualTo(1);
    assertThat(endsAfter(601)).isEqualTo(1);

    records.put(set("kept", "/models").setKeep(true));
    assertThat(endsAfter(0)).isEqualTo(2);
    assertThat(endsAfter(599)).isEqualTo(2);
    assertThat(endsAfter(1)).isEqualTo(3);
  }

  @Test
  void a_kept_set_that_lacks_something_is_tried_again_every_minute() {
    records.put(set("kept", "/models/typo").setKeep(true));
    assertThat(endsAfter(0)).isEqualTo(1);
    assertThat(endsAfter(59)).isEqualTo(1);
    assertThat(endsAfter(1)).isEqualTo(2);
  }

  @Test
  void a_scheduled_set_runs_at_its_time() {
    records.put(set("hourly", "/models").setSchedule("0 * * * *"));
    runner.tick();
    int ends = records.ends.size();
    assertThat(endsAfter(3_600)).isEqualTo(ends + 1);
    assertThat(endsAfter(0)).isEqualTo(ends + 1);
  }

  @Test
  void a_kept_set_runs_again_when_new_owners_have_settled() {
    records.put(set("kept", "/models").setKeep(true));
    runner.tick();

    records.ownersAre("others");
    assertThat(endsAfter(1)).isEqualTo(1);
    assertThat(endsAfter(4)).isEqualTo(1);
    assertThat(endsAfter(1)).isEqualTo(2);
  }

  @Test
  void an_owner_that_is_away_is_waited_for_and_looked_at_when_it_is_back() {
    records.put(set("kept", "/models").setKeep(true));
    runner.tick();

    records.ownersAre("ring without a");
    assertThat(endsAfter(1)).isEqualTo(1);
    assertThat(endsAfter(500)).isEqualTo(1);
    records.ownersAre("");
    assertThat(endsAfter(1)).isEqualTo(1);
    assertThat(endsAfter(5)).isEqualTo(2);
  }

  @Test
  void a_run_that_ran_into_a_change_of_owners_is_repeated() {
    cluster.faults =
        new Faults() {
          @Override
          void onStat(String path) throws ReadException {
            throw new ReadException(ReadException.Kind.UNAVAILABLE, "node-1 died");
          }
        };
    records.put(set("once", "/models"));
    runner.tick();
    assertThat(records.ends.getLast().getState()).isEqualTo(State.INCOMPLETE);

    cluster.faults = new Faults();
    records.ownersAre("without node-1");
    assertThat(endsAfter(1)).isEqualTo(1);
    assertThat(endsAfter(5)).isEqualTo(2);
    assertThat(records.ends.getLast().getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_run_of_tomorrow_is_of_a_clock_that_was_wrong() {
    records.put(set("kept", "/models").setKeep(true));
    runner.tick();
    assertThat(endsAfter(-601)).isEqualTo(2);
  }

  @Test
  void what_another_set_pins_too_stays_pinned() {
    records.put(pinned("all", "/models"));
    records.put(pinned("a", "/models/a"));
    runner.tick();
    assertThat(cluster.pinned).hasSize(2);

    records.remove("all");
    runner.tick();

    assertThat(records.view().all()).hasSize(1);
    assertThat(cluster.pinned).containsExactly(cluster.current("/models/a"));
  }

  @Test
  void versions_that_are_not_current_any_more_are_unpinned() {
    records.put(pinned("all", "/models"));
    runner.tick();
    cluster.put("/models/a", 2L * FakeCluster.BLOCK);
    cluster.delete("/models/b");

    endsAfter(600);
    assertThat(cluster.pinned).containsExactly(cluster.current("/models/a"));
  }

  @Test
  void a_set_that_is_put_again_without_pins_lets_go_of_those_it_had() {
    records.put(pinned("all", "/models"));
    records.put(pinned("a", "/models/a"));
    runner.tick();

    records.put(set("all", "/models").setKeep(true));
    runner.tick();

    assertThat(cluster.pinned).containsExactly(cluster.current("/models/a"));
  }

  @Test
  void what_the_bucket_refuses_to_list_stays_pinned() {
    records.put(pinned("all", "/models"));
    runner.tick();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            throw new ReadException(ReadException.Kind.DENIED, "403");
          }
        };

    endsAfter(600);
    assertThat(records.ends.getLast().getState()).isEqualTo(State.INCOMPLETE);
    assertThat(cluster.pinned).hasSize(2);
  }

  @Test
  void pins_of_a_member_that_is_away_are_let_go_when_it_is_back() {
    records.put(pinned("all", "/models"));
    runner.tick();
    cluster.away = List.of("node-1");
    records.ownersAre("ring without node-1");

    records.remove("all");
    runner.tick();
    assertThat(records.view().all()).as("sets that still have pins").hasSize(1);

    cluster.away = List.of();
    records.ownersAre("");
    endsAfter(60);
    assertThat(cluster.pinned).isEmpty();
    assertThat(records.view().all()).isEmpty();
  }

  @Test
  void pins_are_let_go_when_the_bucket_that_lists_them_answers_again() {
    records.put(pinned("all", "/models"));
    runner.tick();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            throw new ReadException(ReadException.Kind.UNAVAILABLE, "no answer");
          }
        };
    records.remove("all");
    WarmSetRunner next = newRunner(); // It does not know what the first one has pinned.
    next.tick();
    assertThat(records.view().all()).hasSize(1);

    cluster.faults = new Faults();
    clock.advanceMillis(60_000);
    next.tick();
    assertThat(cluster.pinned).isEmpty();
    assertThat(records.view().all()).isEmpty();
  }

  @Test
  void what_cannot_be_listed_any_more_is_unpinned_with_its_set() {
    records.put(pinned("all", "/models"));
    runner.tick();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            throw new ReadException(ReadException.Kind.NOT_FOUND, "there is no volume /models");
          }
        };

    records.remove("all");
    runner.tick();

    assertThat(cluster.pinned).isEmpty();
    assertThat(records.view().all()).isEmpty();
  }

  @Test
  void overlapping_kept_sets_need_room_for_each_object_once() {
    cluster.members = 1;
    cluster.put("/models/c", FakeCluster.BLOCK).put("/models/d", FakeCluster.BLOCK);
    cluster.room = 4L * FakeCluster.BLOCK;
    records.put(set("a", "/models/a").addPaths("/models/c").setKeep(true));
    records.put(set("b", "/models/a").addPaths("/models/d").setKeep(true));
    runner.tick();
    assertThat(found("b").getState()).isEqualTo(State.DOES_NOT_FIT);

    cluster.room += FakeCluster.BLOCK;
    passHours(1);
    assertThat(found("b").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_kept_set_that_a_store_refused_is_tried_again_after_growing_pauses() {
    cluster.faults =
        new Faults() {
          @Override
          FillResult onFill(String member, Version version, int block) {
            return FillResult.newBuilder()
                .setBlock(block)
                .setOutcome(FillResult.Outcome.NO_SPACE)
                .build();
          }
        };
    records.put(set("kept", "/models/a").setKeep(true));
    passHours(1);
    assertThat(records.ends).hasSize(3);

    cluster.faults = new Faults();
    passHours(1);
    assertThat(found("kept").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_run_that_breaks_has_ended_and_is_not_begun_again_at_once() {
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) {
            throw new IllegalStateException("a fault of ours");
          }
        };
    records.put(pinned("all", "/models"));

    runner.tick();
    runner.tick();

    assertThat(records.ends).hasSize(1);
    Warmup end = records.ends.getFirst();
    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(end.getFirstFailures(0).getReason()).contains("a fault of ours");
  }

  @Test
  void a_set_that_was_complete_without_an_owner_runs_again_when_that_one_is_back() {
    records.ownersAre("ring without a b");
    records.put(set("once", "/models"));
    runner.tick();
    cluster.replaceByEmpty(cluster.owner(cluster.current("/models/a"), 0));
    records.ownersAre("ring without b");
    assertThat(endsAfter(1)).isEqualTo(1);
    assertThat(endsAfter(5)).isEqualTo(2);
    assertThat(endsAfter(600)).isEqualTo(2);
    assertThat(found("once").getState()).isEqualTo(State.COMPLETE);

    cluster.evict(cluster.current("/models/a"), 1);
    endsAfter(600);
    records.ownersAre("ring without ");
    endsAfter(1);
    assertThat(endsAfter(5)).as("what was evicted stays so").isEqualTo(2);
  }
}
