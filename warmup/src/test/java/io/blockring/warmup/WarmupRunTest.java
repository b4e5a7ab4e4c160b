package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.client.units.Durations;
import io.blockring.warmup.FakeCluster.Faults;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import io.blockring.wire.v1.WarmupAmount;
import io.blockring.wire.v1.WarmupFailure;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class WarmupRunTest {
  private static final int BLOCK = FakeCluster.BLOCK;

  private final FakeClock clock = new FakeClock();
  private final FakeCluster cluster =
      new FakeCluster()
          .put("/models/sd/a", 10L * BLOCK + 1)
          .put("/models/sd/b", BLOCK)
          .put("/models/sd/empty", 0)
          .put("/models/sdxl/c", 100);

  private static WarmSet.Builder set(String... paths) {
    return WarmSet.newBuilder().setName("test").addAllPaths(List.of(paths));
  }

  private WarmupRun run(WarmSet.Builder set) {
    return new WarmupRun(
        cluster, WarmSets.checked(set.build()), new PinnedVersions(List::of), List.of(), clock);
  }

  private Warmup warm(String... paths) {
    return run(set(paths)).run();
  }

  private static WarmupAmount amount(long total, long resident, long fetched, long failed) {
    return WarmupAmount.newBuilder()
        .setTotal(total)
        .setResident(resident)
        .setFetched(fetched)
        .setFailed(failed)
        .build();
  }

  private static String reason(Warmup end) {
    return end.getFirstFailures(0).getReason();
  }

  private static FillResult result(int block, Outcome outcome, String reason) {
    return ControlWire.filled(block, outcome, reason);
  }

  @Test
  void everything_below_a_path_is_fetched_counted_and_complete() {
    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getObjects()).isEqualTo(amount(3, 3, 2, 0));
    long bytes = 11L * BLOCK + 1;
    assertThat(end.getBytes()).isEqualTo(amount(bytes, bytes, bytes, 0));
    assertThat(end.getFailures()).isZero();
    assertThat(cluster.isWhole("/models/sd/a")).isTrue();
    assertThat(cluster.isWhole("/models/sdxl/c")).as("only begins like the path").isFalse();
  }

  @Test
  void a_second_warm_up_fetches_nothing() {
    warm("/models/sd");

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getObjects()).isEqualTo(amount(3, 3, 0, 0));
    assertThat(cluster.fetched()).isEqualTo(12);
  }

  @Test
  void resident_blocks_are_renewed_before_a_fetch_can_evict_them() {
    warm("/models/sd/a");
    cluster.evict(cluster.current("/models/sd/a"), 0);
    List<Integer> asked = new CopyOnWriteArrayList<>();
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            asked.add(block);
            return null;
          }
        };

    assertThat(warm("/models/sd/a").getBytes().getFetched()).isEqualTo(BLOCK);
    assertThat(asked).hasSize(11).doesNotHaveDuplicates().endsWith(0);
  }

  @Test
  void a_path_may_be_one_object_and_overlapping_paths_count_once() {
    assertThat(warm("/models/sd/b").getObjects().getTotal()).isEqualTo(1);
    assertThat(warm("/models", "/models/sd/", "/models/sd/b").getObjects().getTotal()).isEqualTo(4);
  }

  @Test
  void a_path_may_be_an_object_and_a_folder_at_once() {
    cluster.put("/models/sd/b/below", 1);

    assertThat(warm("/models/sd/b").getObjects().getTotal()).isEqualTo(2);
  }

  @Test
  void a_path_without_objects_is_not_called_complete() {
    assertThat(warm("/models/typo").getState()).isEqualTo(State.NOT_FOUND);

    Warmup end = warm("/models/sd", "/models/typo");
    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(end.getFirstFailuresList())
        .containsExactly(
            WarmupFailure.newBuilder()
                .setPath("/models/typo")
                .setReason("nothing is at or below this path")
                .build());
    assertThat(end.getObjects()).isEqualTo(amount(3, 3, 2, 0));

    end = run(set("/models/typo").setVerify(true)).run();
    assertThat(end.getState()).isEqualTo(State.NOT_FOUND);
  }

  @Test
  void a_dry_run_that_could_not_list_the_bucket_does_not_say_that_it_fits() {
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            throw new ReadException(Kind.UNAVAILABLE, "the bucket does not answer");
          }
        };

    Warmup end = run(set("/models/sd").setDryRun(true)).run();

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
  }

  @Test
  void in_an_outage_only_a_warm_path_is_complete() {
    warm("/models/sd");
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            throw new ReadException(Kind.UNAVAILABLE, "502");
          }

          @Override
          FillResult onFill(String member, Version version, int block) {
            return result(block, Outcome.FAILED, "502");
          }
        };
    assertThat(warm("/models/sd").getState()).as("only listings fail").isEqualTo(State.INCOMPLETE);

    assertThat(warm("/models/sd").getHasStaleNames()).isFalse();
    cluster.hasOutage = true;
    assertThat(warm("/models/sd").getHasStaleNames()).isTrue();
    assertThat(warm("/models/sd").getState()).isEqualTo(State.COMPLETE);
    assertThat(run(set("/models/sd").setPin(true)).run().getState()).isEqualTo(State.COMPLETE);
    assertThat(warm("/models/sdxl").getState()).isEqualTo(State.INCOMPLETE);
    assertThat(warm("/models/new").getState()).isEqualTo(State.INCOMPLETE);
  }

  @ParameterizedTest
  @CsvSource({"55, COMPLETE", "75, INCOMPLETE"})
  void a_run_outlasts_a_fault_of_up_to_a_minute(int seconds, State end) {
    long mendedNanos = clock.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            return clock.nanoTime() < mendedNanos ? result(block, Outcome.FAILED, "502") : null;
          }
        };
    assertThat(warm("/models/sd").getState()).isEqualTo(end);
  }

  @Test
  void failed_blocks_are_tried_again_after_a_pause() {
    Set<String> failed = ConcurrentHashMap.newKeySet();
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            return block % 2 == 0 && failed.add(version.name() + "/" + block)
                ? result(block, Outcome.FAILED, "the bucket did not answer")
                : null;
          }
        };
    long before = clock.nanoTime();

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getFailures()).isZero();
    assertThat(failed).hasSize(7);
    assertThat(clock.nanoTime()).isGreaterThan(before);
  }

  @Test
  void a_fetch_whose_answer_is_lost_is_not_shown_as_failed_and_counts_as_fetched() {
    FakeCluster losing =
        new FakeCluster() {
          @Override
          public List<FillResult> fill(
              String member, Version version, List<Integer> blocks, ReadScope scope)
              throws ReadException {
            super.fill(member, version, blocks, scope);
            throw new ReadException(Kind.UNAVAILABLE, "the connection broke");
          }
        }.put("/models/a", 10L * BLOCK);
    AtomicReference<WarmupRun> run = new AtomicReference<>();
    List<Warmup> inPauses = new CopyOnWriteArrayList<>();
    WarmupClock watching =
        new WarmupClock() {
          @Override
          public void sleepNanos(long nanos) {
            inPauses.add(Objects.requireNonNull(run.get()).now());
          }
        };
    WarmSet set = WarmSets.checked(set("/models/a").build());
    run.set(new WarmupRun(losing, set, new PinnedVersions(List::of), List.of(), watching));

    Warmup end = Objects.requireNonNull(run.get()).run();

    Warmup beforeRetry = inPauses.getLast();
    assertThat(reason(beforeRetry)).contains("the connection broke");
    assertThat(beforeRetry.getFailures()).isZero();
    assertThat(beforeRetry.getBytes()).isEqualTo(amount(10 * BLOCK, 0, 0, 0));
    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getBytes()).isEqualTo(amount(10 * BLOCK, 10 * BLOCK, 10 * BLOCK, 0));
  }

  @Test
  void a_block_that_always_fails_is_given_up_with_path_and_reason() {
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            return block == 4 ? result(block, Outcome.FAILED, "503 SlowDown") : null;
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(end.getObjects()).isEqualTo(amount(3, 2, 1, 1));
    assertThat(end.getBytes().getFailed()).isEqualTo(BLOCK);
    assertThat(end.getFailures()).isEqualTo(1);
    assertThat(end.getFirstFailures(0).getPath()).isEqualTo("/models/sd/a");
    assertThat(reason(end)).contains("503 SlowDown");
  }

  @Test
  void an_owner_that_cannot_be_asked_is_named() {
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block)
              throws ReadException {
            if (member.equals("node-1")) {
              throw new ReadException(Kind.UNAVAILABLE, "connection refused");
            }
            return null;
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(reason(end)).contains("node-1: connection refused");
    assertThat(end.getBytes().getFailed()).isPositive();
    assertThat(end.getBytes().getFailed() + end.getBytes().getResident())
        .isEqualTo(end.getBytes().getTotal());
  }

  @Test
  void no_space_ends_as_does_not_fit_and_is_not_tried_again() {
    AtomicInteger asked = new AtomicInteger();
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            if (block != 7) {
              return null;
            }
            asked.incrementAndGet();
            return result(block, Outcome.NO_SPACE, "0 bytes of 1 GiB free");
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.DOES_NOT_FIT);
    assertThat(asked).hasValue(1);
    assertThat(reason(end)).contains("no space", "1 GiB");
  }

  @Test
  void an_object_overwritten_while_it_is_fetched_is_complete_in_its_new_version() {
    AtomicInteger calls = new AtomicInteger();
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            if (calls.incrementAndGet() == 5) {
              cluster.put("/models/sd/a", 2L * BLOCK);
            }
            return null;
          }
        };

    Warmup end = warm("/models/sd/a");

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getBytes().getTotal()).isEqualTo(2L * BLOCK);
    assertThat(cluster.isWhole("/models/sd/a")).isTrue();
  }

  @Test
  void what_is_overwritten_or_evicted_after_it_was_fetched_is_found_by_the_check() {
    AtomicInteger fills = new AtomicInteger();
    cluster.faults =
        new Faults() {
          @Override
          void onListKnown(String prefix, String startAfter) {
            if (fills.get() == 12 && fills.incrementAndGet() == 13) {
              cluster.put("/models/sd/b", 3L * BLOCK);
              cluster.evict(cluster.current("/models/sd/a"), 0);
            }
          }

          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            fills.incrementAndGet();
            return null;
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(cluster.isWhole("/models/sd/a")).isTrue();
    assertThat(cluster.isWhole("/models/sd/b")).isTrue();
    assertThat(cluster.fetched()).isEqualTo(16);
  }

  @Test
  void what_is_evicted_after_every_fetch_is_never_called_complete() {
    cluster.faults =
        new Faults() {
          @Override
          void onResidency(Version version) {
            if (version.blockCount() > 2) {
              cluster.evict(version, 2);
            }
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.DOES_NOT_FIT);
    assertThat(reason(end)).contains("missing each time", "lack of room");
    assertThat(end.getBytes().getResident()).isEqualTo(10L * BLOCK + 1);
  }

  @Test
  void a_deleted_object_does_not_stand_in_the_way() {
    cluster.faults =
        new Faults() {
          @Override
          void onStat(String path) {
            cluster.delete("/models/sd/b");
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getObjects().getTotal()).isEqualTo(2);
    assertThat(end.getBytes().getTotal()).isEqualTo(10L * BLOCK + 1);
  }

  @Test
  void a_folder_has_no_model_while_it_has_only_links_and_empty_files() {
    cluster.put("/models/new/.keep", 0);
    assertThat(warm("/models/new").getState()).isEqualTo(State.NOT_FOUND);
    cluster.put("/models/new/weights.rclonelink", 17);
    assertThat(warm("/models/new").getState()).isEqualTo(State.NOT_FOUND);
    assertThat(reason(warm("/models/new"))).contains("symbolic links do not count");
    cluster.put("/models/new/blobs/weights", 1);
    assertThat(warm("/models/new").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void a_run_counts_each_link_once_although_it_makes_several_passes() {
    cluster.put("/models/new/config.json", 100);
    cluster.put("/models/new/weights.rclonelink", 17);

    assertThat(warm("/models/new").getLinks()).isEqualTo(1);
  }

  @Test
  void an_object_without_identity_is_incomplete() {
    cluster.putWeak("/models/sd/weak");

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(reason(end)).contains("no identity");
    assertThat(end.getObjects()).isEqualTo(amount(4, 3, 2, 1));
  }

  @Test
  void a_residency_that_nobody_tells_is_incomplete() {
    cluster.faults =
        new Faults() {
          @Override
          void onResidency(Version version) throws ReadException {
            throw new ReadException(Kind.UNAVAILABLE, "node-2 is away");
          }
        };

    Warmup end = warm("/models/sd/b");

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(end.getBytes().getResident()).isZero();
    assertThat(reason(end)).contains("node-2 is away");
  }

  @Test
  void an_object_that_shrinks_after_its_listing_fails_with_its_new_size() {
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) {
            cluster.put("/models/sd/b", BLOCK);
          }

          @Override
          void onStat(String path) {
            cluster.put(path, 10);
          }

          @Override
          void onResidency(Version version) throws ReadException {
            throw new ReadException(Kind.UNAVAILABLE, "node-2 is away");
          }
        };

    assertThat(warm("/models/sd/b").getBytes()).isEqualTo(amount(10, 0, 0, 10));
  }

  @Test
  void a_listing_that_breaks_off_is_incomplete() {
    cluster.pageSize = 2;
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            if (!startAfter.isEmpty()) {
              throw new ReadException(Kind.DENIED, "403 AccessDenied");
            }
          }
        };

    Warmup end = warm("/models/sd");

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(reason(end)).isEqualTo("could not be listed: 403 AccessDenied");
    assertThat(end.getIsListed()).as("totals are final").isFalse();
    assertThat(end.getObjects()).isEqualTo(amount(0, 0, 0, 0));
  }

  @Test
  void a_run_asks_the_bucket_for_each_page_once_and_counts_only_those_requests() {
    List<String> asked = new CopyOnWriteArrayList<>();
    cluster.pageSize = 2;
    cluster.isListingVersions = true;
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) {
            asked.add(prefix + " after " + startAfter);
          }
        };
    assertThat(warm("/models/sd").getState()).isEqualTo(State.COMPLETE);
    assertThat(asked)
        .containsExactly(
            "/models/sd after ", "/models/sd/ after ", "/models/sd/ after /models/sd/b");

    WarmupRun check = run(set("/models/sdxl/").setDryRun(true));
    warm("/models/sdxl/");
    assertThat(check.run().getState()).isEqualTo(State.COMPLETE);
    assertThat(check.requests()).isEqualTo(1);
  }

  @Test
  void a_listing_that_failed_is_made_by_a_later_pass() {
    AtomicInteger calls = new AtomicInteger();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            if (calls.incrementAndGet() <= 6) {
              throw new ReadException(Kind.UNAVAILABLE, "502");
            }
          }
        };
    assertThat(warm("/models/sd/").getState()).isEqualTo(State.COMPLETE);
    assertThat(calls).hasValue(7);
  }

  @Test
  void the_totals_grow_while_the_bucket_lists() {
    cluster.pageSize = 2;
    WarmupRun run = run(set("/models/sd/"));
    List<Long> totals = new CopyOnWriteArrayList<>();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) {
            totals.add(run.now().getObjects().getTotal());
          }
        };
    run.run();
    assertThat(totals).containsExactly(0L, 2L);
  }

  @Test
  void a_page_that_fails_at_times_is_asked_again() {
    cluster.pageSize = 1;
    AtomicInteger calls = new AtomicInteger();
    cluster.faults =
        new Faults() {
          @Override
          void onList(String prefix, String startAfter) throws ReadException {
            if (calls.getAndIncrement() % 2 == 0) {
              throw new ReadException(
                  Kind.THROTTLED, "503", Duration.ofSeconds(5), new Exception("cause"));
            }
          }
        };
    long before = clock.nanoTime();

    assertThat(warm("/models/sd").getState()).isEqualTo(State.COMPLETE);
    assertThat(clock.nanoTime() - before)
        .as("retry-after is kept")
        .isGreaterThanOrEqualTo(Duration.ofSeconds(5).toNanos());
  }

  @Test
  void a_set_of_several_paths_that_does_not_fit_blames_none_of_them() {
    cluster.room = 0;

    assertThat(warm("/models/sdxl/c", "/models/sd/a").getFirstFailures(0).getPath())
        .isEqualTo("test");
    assertThat(warm("/models/sd/a").getFirstFailures(0).getPath()).isEqualTo("/models/sd/a");
  }

  @Test
  void the_dry_run_and_the_run_count_the_room_on_the_fullest_owners_disk() {
    long most = Collections.max(cluster.needs(cluster.current("/models/sd/a")).values());
    cluster.room = most - 1;
    assertThat(3 * cluster.room).as("the room of all owners").isGreaterThan(11L * BLOCK);
    assertThat(run(set("/models/sd/a").setDryRun(true)).run().getState())
        .isEqualTo(State.DOES_NOT_FIT);
    Warmup end = warm("/models/sd/a");
    assertThat(end.getState()).isEqualTo(State.DOES_NOT_FIT);
    assertThat(reason(end)).contains("on node-", "short by 1 B");
    assertThat(cluster.fetched()).isZero();

    cluster.room = most;
    assertThat(run(set("/models/sd/a").setDryRun(true)).run().getState()).isEqualTo(State.FITS);
    assertThat(warm("/models/sd/a").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void resident_blocks_need_room_for_pins_until_they_are_pinned() {
    warm("/models/sd/b");
    WarmSet.Builder dry = set("/models/sd/b").setPin(true).setDryRun(true);
    cluster.room = 0;
    assertThat(run(dry).run().getState()).isEqualTo(State.DOES_NOT_FIT);
    cluster.pinned.add(cluster.current("/models/sd/b"));
    assertThat(run(dry).run().getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void an_owner_that_dies_after_its_answer_in_the_last_check_is_noticed() {
    AtomicInteger deaths = new AtomicInteger();
    FakeCluster dying =
        new FakeCluster() {
          @Override
          public BitSet residency(Version version, ReadScope scope) throws ReadException {
            BitSet resident = super.residency(version, scope);
            if (resident.get(0) && deaths.getAndIncrement() == 0) {
              replaceByEmpty(owner(version, 0));
            }
            return resident;
          }
        };
    dying.put("/models/a", 5L * BLOCK);

    Warmup end =
        new WarmupRun(
                dying,
                WarmSets.checked(set("/models").build()),
                new PinnedVersions(List::of),
                List.of(),
                clock)
            .run();

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(dying.lost()).isPositive();
    assertThat(dying.isWhole("/models/a")).isTrue();
  }

  @Test
  void a_slow_start_promises_no_remaining_time() {
    assertThat(Durations.millisLeft(60_000, 1, 999)).as("would be 17 hours").isEmpty();
    assertThat(Durations.millisLeft(60_000, 250, 750)).hasValue(180_000);
  }

  @Test
  void a_dry_run_says_what_is_there_and_fetches_nothing() {
    warm("/models/sd/b");

    Warmup end = run(set("/models/sd").setDryRun(true)).run();

    assertThat(end.getState()).isEqualTo(State.FITS);
    assertThat(end.getObjects()).isEqualTo(amount(3, 2, 0, 0));
    assertThat(end.getBytes()).isEqualTo(amount(11L * BLOCK + 1, BLOCK, 0, 0));
    assertThat(cluster.fetched()).isEqualTo(1);
  }

  @Test
  void a_verification_compares_what_is_there_and_fetches_nothing() {
    warm("/models/sd/a");
    cluster.different.add("/models/sd/b"); // It is not there.
    assertThat(run(set("/models/sd").setVerify(true)).run().getState()).isEqualTo(State.VERIFIED);
    assertThat(cluster.fetched()).isEqualTo(11);

    warm("/models/sd");
    cluster.withoutChecksum.add("/models/sd/a");
    Warmup end = run(set("/models/sd").setVerify(true)).run();
    assertThat(end.getState()).isEqualTo(State.DIFFERENT);
    assertThat(end.getFirstFailuresList())
        .extracting(WarmupFailure::getPath)
        .containsExactlyInAnyOrder("/models/sd/a", "/models/sd/b");

    cluster.different.clear();
    end = run(set("/models/sd").setVerify(true)).run();
    assertThat(end.getState()).isEqualTo(State.NO_CHECKSUM);
    assertThat(reason(end)).contains("no full-object checksum");
  }

  @Test
  void only_what_matches_is_fetched() {
    assertThat(run(set("/models/sd").addExclude("a")).run().getState()).isEqualTo(State.COMPLETE);
    assertThat(cluster.fetched()).isEqualTo(1);
  }

  @Test
  void a_pinned_set_is_complete_only_when_its_pins_hold() {
    assertThat(run(set("/models/sd").setPin(true)).run().getState()).isEqualTo(State.COMPLETE);
    assertThat(cluster.pinned).hasSize(2);

    cluster.refusedPins = "full";
    assertThat(run(set("/models/sd").setPin(true)).run().getState()).isEqualTo(State.DOES_NOT_FIT);
  }

  @Test
  void a_rate_is_kept() {
    long before = clock.nanoTime();

    run(set("/models/sd/a").setBytesPerSecond(BLOCK)).run();

    // The last call begins when the blocks before it, at least 3 of 11, have had their time.
    assertThat(clock.nanoTime() - before).isGreaterThanOrEqualTo(3_000_000_000L);
  }

  @Test
  void requests_to_the_bucket_stay_within_their_bound() {
    for (int i = 0; i < 50; i++) {
      cluster.put("/many/%02d".formatted(i), (i % 9) * BLOCK);
    }
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            Thread.yield();
            return null;
          }
        };

    assertThat(run(set("/many").setMaxOriginRequests(3)).run().getState())
        .isEqualTo(State.COMPLETE);
    assertThat(cluster.maxBlocksInFlight).isBetween(1, 3);
  }

  @ParameterizedTest
  @ValueSource(ints = {32, 512})
  void an_owner_gets_as_many_blocks_as_it_can_fill_and_as_many_that_wait(int blocks) {
    cluster.members = 1;
    cluster.fillBytes = (long) blocks * BLOCK;
    cluster.put("/large/model", 2_048 * BLOCK);
    CountDownLatch isFull = new CountDownLatch(2 * blocks / 8);
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            isFull.countDown();
            try {
              assertThat(isFull.await(60, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
            return null;
          }
        };

    assertThat(run(set("/large")).run().getState()).isEqualTo(State.COMPLETE);
    assertThat(cluster.maxBlocksInFlight).isEqualTo(2 * blocks);
  }

  @Test
  void only_a_set_without_limits_asks_for_many_blocks_in_a_call() {
    BoundedCalls free = new BoundedCalls(set("/large").build(), clock);
    BoundedCalls low = new BoundedCalls(set("/large").setPriority("low").build(), clock);
    free.limit("node-0", 1L << 30);
    low.limit("node-0", 1L << 30);

    assertThat(List.of(free.blocksInCall(), free.blocksInFlight())).containsExactly(32, 256 + 32);
    assertThat(List.of(low.blocksInCall(), low.blocksInFlight())).containsExactly(8, 256 / 4);
  }

  @Test
  void a_cancelled_run_ends_soon_and_leaves_its_thread_uninterrupted() throws Exception {
    CountDownLatch filling = new CountDownLatch(1);
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block)
              throws ReadException {
            filling.countDown();
            try {
              new CountDownLatch(1).await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
              throw new ReadException(Kind.UNAVAILABLE, "interrupted");
            }
            return null;
          }
        };
    WarmupRun run = run(set("/models"));
    AtomicReference<Warmup> end = new AtomicReference<>();
    AtomicReference<Boolean> isInterrupted = new AtomicReference<>();
    Thread runner =
        Thread.ofVirtual()
            .start(() -> {
              end.set(run.run());
              isInterrupted.set(Thread.currentThread().isInterrupted());
            });

    filling.await();
    assertThat(run.now().getState()).isEqualTo(State.FETCHING);
    run.cancel();
    runner.join();

    assertThat(Objects.requireNonNull(end.get()).getState()).isEqualTo(State.CANCELLED);
    assertThat(isInterrupted.get()).isFalse();
  }

  @Test
  void a_run_cancelled_before_it_begins_does_nothing() {
    WarmupRun run = run(set("/models"));
    run.cancel();

    assertThat(run.run().getState()).isEqualTo(State.CANCELLED);
    assertThat(cluster.blocksAsked).isZero();
  }

  @Test
  void progress_on_the_way_counts_what_was_there_and_what_came() {
    warm("/models/sd/b");
    AtomicReference<Warmup> seen = new AtomicReference<>();
    AtomicReference<WarmupRun> running = new AtomicReference<>();
    cluster.members = 1;
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block) {
            clock.advanceMillis(100);
            if (block == 8) {
              seen.set(Objects.requireNonNull(running.get()).now());
            }
            return null;
          }
        };
    cluster.replaceByEmpty("node-0");
    WarmupRun run = run(set("/models/sd/a"));
    running.set(run);

    Warmup end = run.run();

    Warmup half = Objects.requireNonNull(seen.get());
    assertThat(half.getState()).isEqualTo(State.FETCHING);
    assertThat(half.getIsListed()).isTrue();
    assertThat(half.getBytes().getTotal()).isEqualTo(10L * BLOCK + 1);
    assertThat(end.getElapsedMillis()).isEqualTo(1_100);
  }

  @Test
  void blocks_that_are_fetched_again_do_not_count_twice() {
    WarmupCounts counts = new WarmupCounts();
    for (int pass = 0; pass < 2; pass++) {
      counts.beginPass();
      counts.found(new ListPage.Entry("/models/a", false, 45, "", 0), 1, 45);
      counts.add(WarmupResult.Outcome.FETCHED, 1, 45);
    }
    Warmup.Builder shown = Warmup.newBuilder();
    counts.addTo(shown, true);
    assertThat(shown.getBytes().getResident()).isEqualTo(45);
  }
}
