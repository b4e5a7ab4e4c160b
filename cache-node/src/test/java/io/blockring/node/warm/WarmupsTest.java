package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.api.EmptyCluster;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.metadata.PathFreshness;
import io.blockring.node.volumes.OperationException;
import io.blockring.warmup.WarmSetEntry;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import io.blockring.wire.v1.WarmupFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of one node and its cluster state. */
@Timeout(120)
class WarmupsTest {
  @TempDir private Path folder;
  private final CountDownLatch listing = new CountDownLatch(1);
  private final CountDownLatch mayList = new CountDownLatch(1);
  private final MemberClient control =
      new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
  private ClusterState clusterState;
  private Cluster cluster;
  private StoredWarmSets sets;
  private Warmups warmups;

  @BeforeEach
  void start() {
    clusterState = ClusterState.open(folder.resolve("cluster-state"), "a");
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10),
            clusterState,
            new StateAlone(),
            control::exchange,
            List::of,
            Duration.ofSeconds(1),
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, 2, 3, 4, 0));
    sets = new StoredWarmSets(cluster, clusterState);
    warmups = new Warmups(cluster, control, sets, new SlowBucket());
  }

  @AfterEach
  void stop() {
    mayList.countDown();
    warmups.close();
    cluster.close();
    control.close();
  }

  private static WarmSet set(String name, String path) {
    return WarmSets.checked(WarmSet.newBuilder().setName(name).addPaths(path).build());
  }

  private static WarmSet once(String name) {
    return set(name, "/models");
  }

  private static WarmSet kept(String name) {
    return once(name).toBuilder().setKeep(true).build();
  }

  private void awaitEnds(int count) {
    while (Arrays.stream(State.values()).mapToLong(warmups::ended).sum() < count) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  /** A run of a set has ended. */
  private void end(String name, State state, WarmupFailure... failures) {
    WarmSetEntry entry =
        sets.all().stream()
            .filter(one -> one.set().getName().equals(name))
            .findFirst()
            .orElseThrow();
    Warmup run =
        Warmup.newBuilder()
            .setState(state)
            .setIsListed(true)
            .setStartedEpochMillis(System.nanoTime())
            .setFailures(failures.length)
            .addAllFirstFailures(List.of(failures))
            .build();
    sets.report(entry, sets.owners(), run);
  }

  @Test
  void counts_a_warm_up_as_running_and_then_by_how_it_ended() throws Exception {
    assertThat(warmups.put(once("w-1"), false).getState()).isEqualTo(State.WAITING);
    warmups.start(Duration.ZERO, Thread.ofVirtual().factory());
    assertThat(listing.await(60, TimeUnit.SECONDS)).isTrue();
    assertThat(warmups.runningHere()).hasSize(1);
    assertThat(warmups.one("w-1").getState()).isEqualTo(State.LISTING);
    assertThat(warmups.one("w-1").getNode()).isEqualTo("a");

    mayList.countDown();
    awaitEnds(1);
    assertThat(warmups.ended(State.NOT_FOUND)).isEqualTo(1);
    assertThat(warmups.one("w-1").getState()).isEqualTo(State.NOT_FOUND);
  }

  private static WarmSet fresh(String name, String path, String freshness) {
    return WarmSets.checked(set(name, path).toBuilder().setFreshness(freshness).build());
  }

  @Test
  void paths_have_the_shortest_freshness_of_the_sets_that_are_wanted() throws Exception {
    warmups.put(fresh("day", "/models/sd", "24h"), false);
    PathFreshness paths = new PathFreshness();
    try (var _ = new WarmSetFreshness(sets, paths, System::currentTimeMillis).follow()) {
      assertThat(paths.paths()).isEqualTo(Map.of("/models/sd", Duration.ofDays(1)));

      warmups.put(fresh("hour", "/models/sd/", "1h"), false);
      warmups.put(fresh("all", "/models", "immutable"), false);
      warmups.put(fresh("dry", "/data", "1h").toBuilder().setDryRun(true).build(), false);
      warmups.setGoal("all", Goal.PAUSE);
      assertThat(paths.paths())
          .isEqualTo(
              Map.of(
                  "/models/sd", Duration.ofHours(1), "/models", VolumeSettings.Freshness.FOREVER));

      end("hour", State.COMPLETE);
      assertThat(warmups.setGoal("hour", Goal.CANCEL).getState()).isEqualTo(State.CANCELLED);
      warmups.setGoal("all", Goal.REMOVE);
      assertThat(paths.paths()).isEqualTo(Map.of("/models/sd", Duration.ofDays(1)));
    }
  }

  @Test
  void a_freshness_ends_with_the_ttl_of_its_set() throws Exception {
    warmups.put(fresh("a", "/models", "1h").toBuilder().setTtlSeconds(3_600).build(), false);
    PathFreshness paths = new PathFreshness();
    AtomicLong now = new AtomicLong(System.currentTimeMillis());
    WarmSetFreshness follower = new WarmSetFreshness(sets, paths, now::get);
    try (var _ = follower.follow()) {
      assertThat(paths.paths()).hasSize(1);
      now.addAndGet(3_601_000);
      follower.update();
      assertThat(paths.paths()).isEmpty();
    }
  }

  @Test
  void a_set_with_a_freshness_takes_no_place_of_a_one_time_set() throws Exception {
    warmups.put(fresh("w-1", "/models", "1h"), false);
    assertThat(sets.all()).extracting(WarmSetEntry::id).containsExactly("w-1");
  }

  @Test
  void what_ended_is_known_to_all_who_have_the_cluster_state() throws Exception {
    warmups.put(once("w-1"), false);
    end("w-1", State.COMPLETE);

    StoredWarmSets reread =
        new StoredWarmSets(cluster, ClusterState.open(folder.resolve("cluster-state"), "a"));
    Warmup run = new Warmups(cluster, control, reread, new EmptyCluster()).one("w-1");

    assertThat(run.getState()).isEqualTo(State.COMPLETE);
    assertThat(run.getNode()).isEqualTo("a");
    assertThat(run.getSet()).isEqualTo(once("w-1"));
  }

  @Test
  void a_set_that_is_put_again_is_run_again() throws Exception {
    warmups.put(once("sd"), true);
    end("sd", State.COMPLETE);
    assertThat(warmups.one("sd").getState()).isEqualTo(State.COMPLETE);

    assertThat(warmups.put(once("sd"), true).getState()).isEqualTo(State.WAITING);
    assertThat(warmups.history("sd")).hasSize(2);

    assertThat(warmups.put(set("sd", "/data"), true).getSet().getPathsList())
        .containsExactly("/data/");
    assertThat(warmups.all()).hasSize(1);
  }

  @Test
  void a_set_is_paused_and_resumed() throws Exception {
    warmups.put(kept("sd"), true);
    assertThat(warmups.setGoal("sd", Goal.PAUSE).getState()).isEqualTo(State.PAUSED);
    assertThat(warmups.setGoal("sd", Goal.RUN).getState()).isEqualTo(State.WAITING);
  }

  @Test
  void a_set_that_was_complete_with_other_owners_is_not_shown_as_complete() throws Exception {
    warmups.put(once("sd"), true);
    WarmSetEntry entry = sets.all().getFirst();
    Warmup.Builder run = Warmup.newBuilder().setState(State.COMPLETE).setIsListed(true);
    sets.report(entry, "other owners", run.build());
    assertThat(warmups.one("sd").getState()).isEqualTo(State.CHECKING);

    sets.reportCheck(
        entry, sets.owners(), run.setState(State.FITS).setCheckedEpochMillis(7).build());
    assertThat(warmups.one("sd").getState()).isEqualTo(State.PARTIAL);
    assertThat(warmups.one("sd").getCheckedEpochMillis()).isEqualTo(7);
  }

  @Test
  void a_pinned_set_that_has_lost_blocks_is_a_problem_and_a_plain_one_is_not() throws Exception {
    warmups.put(once("plain"), true);
    warmups.put(once("pinned").toBuilder().setPin(true).build(), true);
    end("plain", State.COMPLETE);
    end("pinned", State.COMPLETE);
    assertThat(warmups.problems()).isEmpty();

    Warmup check =
        Warmup.newBuilder().setState(State.FITS).setIsListed(true).setCheckedEpochMillis(7).build();
    sets.all().forEach(entry -> sets.reportCheck(entry, sets.owners(), check));
    assertThat(warmups.problems()).extracting(Problem::getSubject).containsExactly("pinned");
    assertThat(warmups.problems().getFirst().getMessage()).startsWith("blocks are not pinned");
  }

  @Test
  void a_pin_that_was_refused_is_no_problem_because_nothing_checks_it_again() throws Exception {
    for (State refusal : List.of(State.NOT_FOUND, State.DOES_NOT_FIT)) {
      warmups.put(once("pinned").toBuilder().setPin(true).build(), true);
      end("pinned", refusal);

      assertThat(warmups.problems()).isEmpty();
    }
  }

  @Test
  void a_kept_set_that_cannot_be_listed_is_a_problem_after_an_hour() throws Exception {
    warmups.put(kept("sd"), true);
    end("sd", State.COMPLETE);
    WarmSetEntry entry = sets.all().getFirst();
    Warmup.Builder unlisted = Warmup.newBuilder().setState(State.INCOMPLETE);
    sets.report(entry, sets.owners(), unlisted.setCheckedEpochMillis(3_599_000).build());
    assertThat(warmups.problems()).isEmpty();
    sets.report(entry, sets.owners(), unlisted.setCheckedEpochMillis(3_600_000).build());
    assertThat(warmups.problems())
        .extracting(Problem::getCode)
        .containsExactly("warm_set_incomplete");
  }

  @Test
  void jobs_share_an_equal_run_and_never_take_the_records_of_operators() throws Exception {
    for (int i = 0; i < 10; i++) {
      warmups.putForJob(set("job.w-" + i, "/models/" + i));
    }
    assertThat(warmups.putForJob(set("job.w-10", "/models/3")).getSet().getName())
        .isEqualTo("job.w-3");
    assertThatThrownBy(() -> warmups.putForJob(set("other.w-0", "/models/3")))
        .hasMessageContaining("10 warm-ups that a took are not over");
    for (int i = 0; i < 20; i++) {
      warmups.put(once("w-" + i), false);
    }

    warmups.setGoal("job.w-3", Goal.CANCEL);
    assertThat(warmups.putForJob(set("job.w-10", "/models/3")).getSet().getName())
        .isEqualTo("job.w-10");
    assertThat(warmups.all()).hasSize(30);
  }

  @Test
  void records_of_what_ran_once_are_used_again() throws Exception {
    for (int i = 0; i < 20; i++) {
      warmups.put(once("w-" + i), false);
    }
    assertThatThrownBy(() -> warmups.put(once("w-20"), false))
        .isInstanceOf(OperationException.class)
        .hasMessageContaining("20 warm-ups that a took are not over");
    int records = clusterState.size();

    assertThat(warmups.setGoal("w-7", Goal.CANCEL).getState()).isEqualTo(State.CANCELLED);
    warmups.put(once("w-20"), false);

    assertThat(clusterState.size()).isEqualTo(records);
    assertThatThrownBy(() -> warmups.one("w-7")).hasMessageContaining("'w-7'");
  }

  @Test
  void a_long_warm_up_that_has_just_ended_keeps_its_record_for_those_who_poll() throws Exception {
    for (int i = 0; i < 20; i++) {
      warmups.put(once("w-" + i), false);
    }
    end("w-19", State.COMPLETE);
    end("w-0", State.COMPLETE);
    warmups.put(once("w-20"), false);

    assertThat(warmups.one("w-0").getState()).isEqualTo(State.COMPLETE);
  }

  @Test
  void what_has_pins_is_known_until_somebody_removes_it() throws Exception {
    warmups.put(once("p").toBuilder().setPin(true).build(), false);
    warmups.setGoal("p", Goal.CANCEL);
    for (int i = 0; i < 20; i++) {
      warmups.put(once("w-" + i), false);
    }
    assertThat(warmups.one("p").getState()).isEqualTo(State.CANCELLED);
  }

  @Test
  void a_dry_run_has_no_pins_and_so_its_record_is_used_again() throws Exception {
    warmups.put(once("dry").toBuilder().setPin(true).setDryRun(true).build(), false);
    warmups.setGoal("dry", Goal.CANCEL);
    for (int i = 0; i < 20; i++) {
      warmups.put(once("w-" + i), false);
    }
    assertThatThrownBy(() -> warmups.one("dry")).hasMessageContaining("'dry'");
  }

  @Test
  void one_that_is_removed_is_forgotten() throws Exception {
    warmups.put(once("sd"), true);
    warmups.setGoal("sd", Goal.REMOVE);

    assertThat(warmups.all()).isEmpty();
    warmups.start(Duration.ZERO, Thread.ofVirtual().factory());
    while (!clusterState.living("warm-up").isEmpty()) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  @Test
  void a_kept_set_that_does_not_fit_any_more_is_a_problem_until_it_does() throws Exception {
    warmups.put(kept("p"), true);
    end("p", State.COMPLETE);
    assertThat(warmups.problems()).isEmpty();

    WarmupFailure reason =
        WarmupFailure.newBuilder().setPath("/models/").setReason("short by 1.3 TiB").build();
    end("p", State.DOES_NOT_FIT, reason);
    Problem problem = warmups.problems().getFirst();
    assertThat(problem.getCode()).isEqualTo("warm_set_does_not_fit");
    assertThat(problem.getMessage()).startsWith("/models/: short by 1.3 TiB; checked ");

    warmups.setGoal("p", Goal.CANCEL);
    assertThat(warmups.problems()).isEmpty();
  }

  @Test
  void only_the_set_that_was_over_is_forgotten_and_nothing_is_told_of_it_afterwards()
      throws Exception {
    sets.put(once("sd"), true);
    WarmSetEntry old = sets.all().getFirst();
    sets.put(set("sd", "/data"), true);
    sets.forget(old);
    WarmSetEntry next = sets.all().getFirst();
    assertThat(next.set()).isEqualTo(set("sd", "/data"));

    sets.forget(next);
    sets.report(next, "", Warmup.getDefaultInstance());
    assertThat(clusterState.living("warm-up")).isEmpty();
    assertThat(clusterState.living("warm-up-state")).isEmpty();
  }

  /** Says that there is nothing when the test lets it. */
  private final class SlowBucket extends EmptyCluster {
    @Override
    public ListPage list(ListPage.Query query, ReadScope scope) {
      listing.countDown();
      try {
        mayList.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      return super.list(query, scope);
    }
  }
}
