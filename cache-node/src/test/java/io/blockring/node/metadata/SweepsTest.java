package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.SweepReply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What many small folders cost at the bucket. The counts are of GETs, HEADs and LISTs. */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class SweepsTest {
  @TempDir private Path folder;
  private TestedCaches caches;
  private MemoryBucket bucket;

  private void start(int nodes, String... settings) throws Exception {
    caches = new TestedCaches(folder, settings).add(nodes);
    bucket = caches.bucket;
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  /** Returns shuffled keys that were listed a minute ago. */
  private List<String> warm(int count, IntFunction<String> key) throws Exception {
    List<String> keys = new ArrayList<>(IntStream.range(0, count).mapToObj(key).toList());
    keys.forEach(one -> bucket.objects.put(one, 1));
    caches.load("");
    caches.pass(Duration.ofMinutes(1));
    Collections.shuffle(keys, new Random(1));
    return keys;
  }

  private void assertCurrent(List<String> keys) throws ReadException {
    for (String key : keys) {
      ListPage.Entry entry =
          caches.client(0).find(caches.volume, key, TestedCaches.scope()).entry();
      assertThat(entry == null ? 0 : (int) entry.size())
          .as(key)
          .isEqualTo(bucket.objects.getOrDefault(key, 0));
    }
  }

  @Test
  void an_epoch_costs_one_listing_for_the_folders_of_all_owners() throws Exception {
    start(3);
    assertCurrent(warm(400, i -> "train/%03d/%d".formatted(i / 4, i)));
    assertThat(bucket.lists).hasValue(1);
    assertThat(bucket.heads).hasValueLessThan(25);
  }

  @Test
  void small_folders_of_small_folders_are_swept_from_further_up() throws Exception {
    start(1);
    assertCurrent(warm(1_800, i -> "train/%03d/%d/%d".formatted(i / 12, i / 4, i)));
    assertThat(bucket.lists).hasValueBetween(2, 4);
    assertThat(bucket.heads).hasValueLessThan(30);
  }

  @Test
  void a_walk_through_the_folders_is_swept_too() throws Exception {
    start(1);
    for (String key : warm(100, "train/%03d/k"::formatted)) {
      String prefix = key.substring(0, key.length() - 1);
      assertThat(
              caches
                  .client(0)
                  .listFolder(caches.volume, prefix, "", TestedCaches.scope())
                  .page()
                  .entries())
          .extracting(ListPage.Entry::name)
          .containsExactly(key);
    }
    assertThat(bucket.requests()).isEqualTo(List.of(0, 0, 10));
  }

  @Test
  void folders_in_use_are_swept_ahead_until_their_readers_leave() throws Exception {
    start(1);
    List<String> keys = warm(120, "train/%03d/k"::formatted);
    assertCurrent(keys);
    bucket.requests();
    long waits = caches.counters.originWaits.sum();
    for (int second = 0; second < 150; second++) {
      caches.pass(Duration.ofSeconds(1));
      caches.refresh();
      assertCurrent(second < 60 && second % 6 == 0 ? keys : List.of());
    }
    assertThat(caches.counters.originWaits.sum()).isEqualTo(waits);
    assertThat(bucket.lists).hasValueBetween(2, 3);
    assertThat(bucket.heads).hasValueLessThan(30);
  }

  @Test
  void readers_of_a_few_folders_and_of_missing_keys_cause_no_listing() throws Exception {
    start(1);
    List<String> keys = warm(30, "models/%03d/k"::formatted);
    assertCurrent(keys.subList(0, 9));
    assertCurrent(keys.stream().map(key -> key + ".done").toList());
    assertThat(bucket.requests()).isEqualTo(List.of(0, 39, 0));
  }

  @Test
  void a_huge_folder_among_the_small_ones_is_left_out() throws Exception {
    start(1);
    List<String> keys = warm(100, "train/%03d/k"::formatted);
    IntStream.range(0, 20_000).forEach(i -> bucket.objects.put("train/050-logs/" + i, 1));
    assertCurrent(keys);
    assertThat(bucket.requests().get(2)).as("before, in and behind it").isEqualTo(3);

    caches.pass(TestedCaches.FRESHNESS);
    assertCurrent(keys);
    assertThat(bucket.lists).hasValue(2);
  }

  @ParameterizedTest
  @CsvSource({
    "checksPerSecond, 0, true",
    "freshness, always, true",
    "writable, true, true",
    "writable, false, false"
  })
  void some_volumes_are_never_swept(String setting, String value, boolean isCheap)
      throws Exception {
    start(1, setting, value);
    bucket.listsTreesCheaply = isCheap;
    assertCurrent(warm(20, "train/%03d/k"::formatted));
    assertThat(bucket.requests()).isEqualTo(List.of(0, 20, 0));
  }

  @Test
  void a_denied_sweep_fails_no_reader_and_is_not_repeated_at_once() throws Exception {
    start(1);
    List<String> keys = warm(30, "train/%03d/k"::formatted);
    bucket.deniesListing = true;
    assertCurrent(keys);
    assertThat(bucket.requests()).isEqualTo(List.of(0, 30, 1));
  }

  @Test
  void a_sweep_that_hangs_leaves_any_caller_time_for_its_own_request() throws Exception {
    start(1);
    List<String> keys = warm(30, "train/%03d/k"::formatted);
    CompletableFuture<Boolean> mayAnswer = new CompletableFuture<>();
    bucket.beforeNext.set(mayAnswer::join);
    try {
      SweepReply reply = SweepReply.getDefaultInstance();
      while (reply.getRequests() == 0) {
        ReadScope scope = ReadScope.forReader(4_000);
        reply = askForSweep(keys.removeLast(), scope);
        assertThat(reply.getIsSwept()).isFalse();
        assertThat(scope.remainingMillis()).isPositive();
      }
    } finally {
      mayAnswer.complete(true);
    }
    assertThat(askForSweep(keys.getFirst(), TestedCaches.scope()).getIsSwept()).isTrue();
    assertThat(bucket.lists).as("the sweep has outlasted its caller").hasValue(1);
  }

  private SweepReply askForSweep(String key, ReadScope scope) {
    TestedCaches.Node node = caches.ownerOf(key);
    return node.cache.sweeps.ask(
        node.volumes.of(caches.volume.name(), caches.volume.id()),
        Folder.ofKey(caches.volume.id(), key),
        TestedCaches.FRESHNESS.toNanos() / 1_000,
        scope);
  }

  @Test
  void an_owner_checks_its_folders_itself_when_the_owner_above_refuses() throws Exception {
    start(2);
    TestedCaches.Node above = caches.ownerOf("train/k");
    above.refused = Set.of("Sweep");
    List<String> keys = warm(60, "train/%03d/k"::formatted);
    keys.removeIf(key -> caches.ownerOf(key).equals(above));
    assertCurrent(keys);
    assertThat(caches.calls).contains("Sweep");
    assertThat(bucket.requests()).isEqualTo(List.of(0, keys.size(), 0));
  }

  /** The names sort just before and behind a slash, and some are markers of folders. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void every_change_shows_after_the_freshness_in_a_tree_of_any_shape(int seed) throws Exception {
    start(1);
    Random random = new Random(seed);
    List<String> parts = List.of("a", "a.b", "a0", "", "😀", "\uFFFD");
    IntFunction<String> anyKey =
        _ ->
            random
                .ints(1 + random.nextInt(3), 0, parts.size())
                .mapToObj(parts::get)
                .collect(Collectors.joining("/", "d/" + random.nextInt(15), ""));
    List<String> keys = warm(2_000, anyKey);
    for (int version = 2; version < 4; version++) {
      for (int i = 0; i < 200; i++) {
        keys.add(anyKey.apply(i));
        bucket.objects.put(keys.getLast(), version);
        bucket.objects.remove(keys.get(random.nextInt(keys.size())));
      }
      String gone = "d/" + version + "a/";
      bucket.objects.keySet().removeIf(key -> key.startsWith(gone));
      caches.pass(TestedCaches.FRESHNESS);
      assertCurrent(keys.stream().filter(key -> !key.endsWith("/")).toList());
      assertThat(bucket.requests().get(2)).isPositive();
    }
  }

  /** Reports the folders in turn, and returns the numbers of those that have begun a sweep. */
  private List<Integer> sweepers(int folders, long freshnessMillis) {
    TestedCaches.Node node = caches.nodes.getFirst();
    List<Integer> sweepers = new ArrayList<>();
    for (int i = 0; i < folders; i++) {
      SweepReply reply =
          node.cache.sweeps.ask(
              node.volumes.of("data", caches.volume.id()),
              new Folder(caches.volume.id(), "train/%03d/".formatted(i)),
              freshnessMillis * 1_000,
              TestedCaches.scope());
      if (reply.getRequests() > 0) {
        sweepers.add(i);
      }
    }
    return sweepers;
  }

  @ParameterizedTest
  @CsvSource({"225, 2000, [11]", "226, 2000, []", "75, 2000, [9]", "1, 1999, []"})
  void a_sweep_needs_four_folders_in_900_keys_and_two_seconds_of_freshness(
      int files, long freshnessMillis, String expected) throws Exception {
    start(1);
    warm(12 * files, i -> "train/%03d/%d".formatted(i / files, i));

    assertThat(sweepers(12, freshnessMillis)).hasToString(expected);
  }

  @Test
  void a_sweep_counts_for_half_a_freshness_and_its_demand_for_two() throws Exception {
    start(1);
    warm(300, i -> "train/%03d/%d".formatted(i / 25, i));
    assertThat(sweepers(12, 10_000)).containsExactly(9);

    caches.pass(Duration.ofSeconds(4));
    assertThat(sweepers(12, 10_000)).isEmpty();
    caches.pass(Duration.ofSeconds(1));
    assertThat(sweepers(12, 10_000)).containsExactly(0);
    caches.pass(Duration.ofSeconds(19));
    assertThat(sweepers(12, 10_000)).containsExactly(0);
    caches.pass(Duration.ofSeconds(20));
    assertThat(sweepers(12, 10_000)).containsExactly(6);
  }

  @Test
  void a_stretch_may_grow_by_32_keys_for_each_of_any_number_of_sweeps() throws Exception {
    start(1);
    warm(12, "train/%03d/k"::formatted);
    for (int round = 0; round < 34; round++) {
      assertThat(sweepers(12, 30_000)).hasSize(1);
      assertThat(askForSweep("train/011/k", TestedCaches.scope()).getIsSwept()).isTrue();
      IntStream.range(0, 32).forEach(i -> bucket.objects.put("train/000/" + i, 1));
      caches.pass(TestedCaches.FRESHNESS);
    }
  }
}
