package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.warmup.FakeCluster.Faults;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Objects of one block, whose versions the listing names. */
@Timeout(120)
class SmallObjectsTest {
  private static final int COUNT = 500;

  private final FakeCluster cluster = new FakeCluster();
  private final AtomicInteger stats = new AtomicInteger();

  /** Counts what the bucket may be asked for each. */
  private class CountedStats extends Faults {
    @Override
    void onStat(String path) {
      stats.incrementAndGet();
    }
  }

  @BeforeEach
  void fillBucket() {
    cluster.isListingVersions = true;
    cluster.pageSize = 100;
    for (int i = 0; i < COUNT; i++) {
      cluster.put("/models/tiny/" + i, 10 + i);
    }
    cluster.faults = new CountedStats();
  }

  private Warmup run() {
    return run(cluster);
  }

  private static Warmup run(FakeCluster cluster) {
    return run(cluster, "/models");
  }

  private static Warmup run(FakeCluster cluster, String path) {
    WarmSet set = WarmSet.newBuilder().setName("test").addPaths(path).build();
    return new WarmupRun(
            cluster,
            WarmSets.checked(set),
            new PinnedVersions(List::of),
            List.of(),
            new FakeClock())
        .run();
  }

  @Test
  void the_bucket_is_asked_once_for_each_to_fetch_and_check_it() {
    Warmup end = run();

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getObjects().getFetched()).isEqualTo(COUNT);
    assertThat(stats).hasValue(COUNT);
  }

  @Test
  void the_bucket_is_asked_for_none_of_those_that_are_there() {
    run();
    stats.set(0);
    cluster.put("/models/tiny/new", 5);

    Warmup end = run();

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getObjects().getResident()).isEqualTo(COUNT + 1);
    assertThat(end.getObjects().getFetched()).isEqualTo(1);
    assertThat(stats).hasValue(1);
  }

  @Test
  void one_overwritten_after_its_fetch_is_found_by_the_check_and_fetched_again() {
    AtomicBoolean isOverwritten = new AtomicBoolean();
    cluster.faults =
        new CountedStats() {
          @Override
          void onListKnown(String prefix, String startAfter) {
            if (stats.get() == COUNT && isOverwritten.compareAndSet(false, true)) {
              cluster.put("/models/tiny/7", 4);
            }
          }
        };

    assertThat(run().getState()).isEqualTo(State.COMPLETE);
    assertThat(isOverwritten).isTrue();
    assertThat(cluster.isWhole("/models/tiny/7")).isTrue();
  }

  @Test
  void names_that_changed_since_the_listing_do_not_stand_in_the_way() {
    FakeCluster stale =
        new FakeCluster() {
          private final Map<String, ListPage> kept = new ConcurrentHashMap<>();

          @Override
          public ListPage listKnown(String prefix, String startAfter, ReadScope scope)
              throws ReadException {
            if (kept.putIfAbsent(prefix, super.listKnown(prefix, startAfter, scope)) == null) {
              put("/models/overwritten", 20).delete("/models/deleted");
            }
            return Objects.requireNonNull(kept.get(prefix));
          }
        };
    stale.isListingVersions = true;
    stale.put("/models/overwritten", 10).put("/models/deleted", 10);

    Warmup end = run(stale);

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getBytes().getResident()).isEqualTo(20);
  }

  @Test
  void one_named_file_stays_warm_although_the_bucket_lists_another_identity() {
    FakeCluster versioned =
        new FakeCluster() {
          @Override
          public ListPage list(ListPage.Query query, ReadScope scope) throws ReadException {
            var entries = super.list(query, scope).entries().stream();
            return new ListPage(
                entries.map(one -> new ListPage.Entry(one.name(), false, 5, "md5", 0)).toList(),
                "");
          }
        };
    versioned.isListingVersions = true;
    versioned.put("/models/config.json", 5);

    run(versioned, "/models/config.json");
    AtomicInteger stats = new AtomicInteger();
    versioned.faults =
        new FakeCluster.Faults() {
          @Override
          void onStat(String path) {
            stats.incrementAndGet();
          }
        };

    assertThat(run(versioned, "/models/config.json").getState()).isEqualTo(State.COMPLETE);
    assertThat(stats).as("requests for the file in a second run").hasValue(0);
  }

  /** No fetch ends until as many are in flight as 16 owners can make, at 32 for each. */
  @ParameterizedTest
  @ValueSource(ints = {16, 100, 1_000})
  void many_owners_have_no_fewer_requests_in_flight_than_sixteen(int owners) {
    CountDownLatch inFlight = new CountDownLatch(16 * 32);
    Map<String, Semaphore> free = new ConcurrentHashMap<>();
    AtomicInteger namesListed = new AtomicInteger();
    FakeCluster many =
        new FakeCluster() {
          @Override
          public ListPage list(ListPage.Query query, ReadScope scope) throws ReadException {
            ListPage page = super.list(query, scope);
            namesListed.addAndGet(page.entries().size());
            return page;
          }

          @Override
          public List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope)
              throws ReadException {
            Semaphore requests = free.computeIfAbsent(member, _ -> new Semaphore(32));
            for (int i = 0; i < listed.size() && requests.tryAcquire(); i++) {
              inFlight.countDown();
            }
            try {
              inFlight.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
              throw new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted");
            }
            return super.fillObjects(member, listed, scope);
          }
        };
    many.members = owners;
    many.pageSize = 1_000;
    many.isListingVersions = true;
    for (int i = 0; i < 5_000; i++) {
      many.put("/models/" + i, 10);
    }

    assertThat(run(many).getState()).isEqualTo(State.COMPLETE);
    assertThat(inFlight.getCount()).isZero();
    assertThat(namesListed).hasValue(5_000);
  }

  @Test
  void a_dry_run_finds_what_the_bucket_names_otherwise_than_it_lists() {
    FakeCluster versioned =
        new FakeCluster() {
          @Override
          public OpenObject stat(String path, String listedEtag, ReadScope scope)
              throws ReadException {
            OpenObject open = super.stat(path, listedEtag, scope);
            Version listed = current(path);
            Identity id = new Identity(Identity.Kind.VERSION_ID, "v" + listed.identity().value());
            Version named = new Version(listed.name(), id, listed.size(), BLOCK);
            return new OpenObject(
                open.volume(), open.name(), named, open.size(), 0, "", Map.of(), "");
          }

          @Override
          public BitSet residency(Version version, ReadScope scope) {
            BitSet all = new BitSet();
            all.set(0, version.blockCount());
            return all;
          }
        };
    versioned.isListingVersions = true;
    versioned.put("/m/x", 100).put("/m/y", 200);
    WarmSet set = WarmSet.newBuilder().setName("dry").addPaths("/m").setDryRun(true).build();

    Warmup end =
        new WarmupRun(
                versioned,
                WarmSets.checked(set),
                new PinnedVersions(List::of),
                List.of(),
                new FakeClock())
            .run();

    assertThat(end.getState()).isEqualTo(State.COMPLETE);
    assertThat(end.getBytes().getResident()).isEqualTo(300);
  }

  @Test
  void what_an_owner_does_not_answer_is_asked_again_and_what_fails_for_good_is_named() {
    Set<String> silent = ConcurrentHashMap.newKeySet();
    cluster.faults =
        new Faults() {
          @Override
          @Nullable FillResult onFill(String member, Version version, int block)
              throws ReadException {
            if (silent.add(member)) {
              throw new ReadException(ReadException.Kind.UNAVAILABLE, "restarting");
            }
            return version.size() == 10 ? ControlWire.filled(0, Outcome.FAILED, "503") : null;
          }
        };

    Warmup end = run();

    assertThat(end.getState()).isEqualTo(State.INCOMPLETE);
    assertThat(end.getObjects().getResident()).isEqualTo(COUNT - 1);
    assertThat(end.getObjects().getFailed()).isEqualTo(1);
    assertThat(end.getFirstFailuresList())
        .singleElement()
        .extracting("path")
        .isEqualTo("/models/tiny/0");
  }

  @Test
  void a_full_owner_ends_as_does_not_fit() {
    cluster.faults =
        new Faults() {
          @Override
          FillResult onFill(String member, Version version, int block) {
            return ControlWire.filled(block, Outcome.NO_SPACE, "full");
          }
        };

    Warmup end = run();

    assertThat(end.getState()).isEqualTo(State.DOES_NOT_FIT);
    assertThat(end.getObjects().getFailed()).isEqualTo(COUNT);
    assertThat(end.getFirstFailuresCount()).as("only the first are kept").isEqualTo(10);
  }
}
