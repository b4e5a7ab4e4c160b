package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Validity;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.metadata.TestedCaches.Node;
import io.blockring.node.volumes.Volume;
import io.blockring.wire.v1.PageRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When names in use are checked, to the second. The freshness is 30 s. */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class RefresherTest {
  @TempDir private Path folder;
  private TestedCaches caches;
  private Node node;

  private void start(int nodes, String... settings) throws Exception {
    caches = new TestedCaches(folder, settings).add(nodes);
    node = caches.nodes.getFirst();
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  private List<String> load(int folders, int files) throws Exception {
    start(1);
    caches.bucket.listsTreesCheaply = false;
    List<String> keys =
        IntStream.range(0, folders * files)
            .mapToObj(i -> "d/%02d/%04d".formatted(i / files, i))
            .toList();
    keys.forEach(key -> caches.bucket.objects.put(key, 1));
    caches.load("");
    return keys;
  }

  private void use(List<String> keys) throws ReadException {
    for (String key : keys) {
      caches.client(0).endLeases();
      caches.client(0).find(caches.volume, key, TestedCaches.scope());
    }
  }

  /** Returns the second and the numbers of HEADs and LISTs, for each second with requests. */
  private List<String> checksUntil(int last) throws InterruptedException {
    List<String> checks = new ArrayList<>();
    caches.bucket.requests();
    while (caches.now().toSeconds() < last) {
      caches.pass(Duration.ofSeconds(1));
      long before = caches.counters.checks.sum();
      caches.refresh();
      List<Integer> requests = caches.bucket.requests();
      assertThat(caches.counters.checks.sum() - before)
          .isEqualTo(requests.get(1) + requests.get(2));
      if (requests.get(1) + requests.get(2) > 0) {
        checks.add(
            "%d s: %d+%d".formatted(caches.now().toSeconds(), requests.get(1), requests.get(2)));
      }
    }
    return checks;
  }

  @Test
  void two_names_get_a_head_each_and_a_use_just_after_a_check_counts_for_nothing()
      throws Exception {
    List<String> keys = load(2, 10);
    checksUntil(5);
    use(keys.subList(10, 20));
    checksUntil(7);
    use(keys.subList(0, 2));
    assertThat(checksUntil(120)).containsExactly("24 s: 2+0");
  }

  @Test
  void three_names_earn_a_listing_and_two_more_without_any_use() throws Exception {
    List<String> keys = load(1, 10);
    checksUntil(7);
    use(keys.subList(0, 3));
    assertThat(checksUntil(150)).containsExactly("24 s: 0+1", "48 s: 0+1", "72 s: 0+1");
  }

  @Test
  void an_early_use_keeps_planned_listings_going() throws Exception {
    List<String> keys = load(1, 10);
    checksUntil(7);
    use(keys);
    checksUntil(49);
    use(keys);
    assertThat(checksUntil(180)).containsExactly("72 s: 0+1", "96 s: 0+1", "120 s: 0+1");
  }

  @Test
  void one_listing_checks_1000_consecutive_names_and_a_grown_range_gets_a_second()
      throws Exception {
    List<String> keys = load(1, 2_000);
    checksUntil(7);
    use(IntStream.range(0, 100).mapToObj(i -> keys.get(20 * i)).toList());
    assertThat(checksUntil(30)).containsExactly("24 s: 0+2");
    IntStream.range(0, 2_000).forEach(i -> caches.bucket.objects.put(keys.getLast() + "-" + i, 1));
    assertThat(checksUntil(50)).containsExactly("48 s: 0+3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_reader_in_order_waits_for_three_of_1000_expired_names(boolean wereListed)
      throws Exception {
    start(1);
    List<String> keys = IntStream.range(0, 2_000).mapToObj("d/%04d"::formatted).toList();
    keys.forEach(key -> caches.bucket.objects.put(key, 1));
    if (wereListed) {
      caches.load("");
    } else {
      for (String key : keys) {
        caches.client(0).find(caches.volume, key, TestedCaches.scope().as(TrafficClass.WARM_UP));
      }
    }
    requestsAfter(31_000);

    for (String key : keys) {
      use(List.of(key));
      caches.refresh();
    }

    // Without a listing, the pages are half full, and the last one does not fit.
    int listings = wereListed ? 2 : 3;
    assertThat(caches.bucket.requests()).containsExactly(0, 3 * listings, listings);
  }

  @Test
  void a_late_listing_ends_at_a_fresh_page_and_only_the_page_in_use_is_followed() throws Exception {
    List<String> keys = load(1, 2_000);
    checksUntil(31);
    use(keys.subList(500, 503));
    assertThat(checksUntil(40)).containsExactly("32 s: 0+1");
    use(keys.subList(0, 3));
    assertThat(checksUntil(70)).containsExactly("41 s: 0+1", "56 s: 0+1", "65 s: 0+1");

    use(List.of(keys.get(499)));
    assertThat(caches.bucket.requests()).as("listed at 41 s").containsOnly(0);
    use(List.of(keys.get(999)));
    assertThat(caches.bucket.requests()).as("listed at 32 s").containsExactly(0, 1, 0);
  }

  @Test
  void beside_twelve_busy_folders_one_name_earns_a_listing() throws Exception {
    List<String> keys = load(14, 3);
    checksUntil(7);
    use(keys.subList(0, 37));
    assertThat(checksUntil(40)).containsExactly("24 s: 0+13");
    use(keys.subList(39, 40));
    assertThat(checksUntil(45))
        .as("they were busy in the last period")
        .containsExactly("41 s: 0+1");
  }

  @Test
  void a_listing_or_an_absence_in_use_is_checked_once_unless_another_has_listed_meanwhile()
      throws Exception {
    load(3, 3);
    checksUntil(7);
    caches.names(0, "d/00/", "/");
    use(List.of("d/01/absent", "d/02/absent"));
    caches.load("d/02/");
    assertThat(checksUntil(90)).containsExactly("24 s: 0+2");
  }

  @Test
  void a_look_up_counts_for_the_folder_that_it_finds() throws Exception {
    load(2, 1);
    checksUntil(7);
    caches.client(0).findKnown(caches.volume, "d/00", TestedCaches.scope());
    assertThat(checksUntil(31)).containsExactly("24 s: 0+1");
    use(List.of("d/00/"));
    assertThat(caches.bucket.requests()).containsOnly(0);
    use(List.of("d/01/"));
    assertThat(caches.bucket.requests()).containsExactly(0, 0, 1);
  }

  @Test
  void uses_that_lie_a_freshness_apart_do_not_add_up() throws Exception {
    List<String> keys = load(2, 10);
    checksUntil(40);
    use(List.of(keys.get(0), keys.get(1), keys.get(10), keys.get(11)));
    checksUntil(69);
    use(keys.subList(2, 3));
    assertThat(checksUntil(72)).containsExactly("70 s: 0+1");
    use(keys.subList(12, 13));
    assertThat(checksUntil(80)).isEmpty();
  }

  @Test
  void a_lower_budget_also_holds_for_the_pages_that_are_in_use_already() throws Exception {
    List<String> keys = load(3, 3);
    checksUntil(7);
    use(keys);
    checksUntil(31);
    var lower =
        DeclaredVolume.read("data", Map.of("origin.url", "s3://bucket", "checksPerSecond", "1"));
    node.volumes.put(
        caches.volume.name(),
        new Volume(caches.volume, lower, caches.bucket, null, null, node.health));
    use(keys);

    assertThat(checksUntil(60)).containsExactly("48 s: 0+1", "49 s: 0+1", "50 s: 0+1");
    assertThat(caches.counters.overBudget()).isEmpty();
  }

  @Test
  void at_most_50000_pages_are_followed() throws Exception {
    List<String> keys = load(2, 1);
    checksUntil(7);
    for (int i = 1; i < 50_000; i++) {
      Page page = Page.unknown(new Folder(caches.volume.id(), i + "/"), "", Folder.END);
      node.cache.refresher.note(
          node.volumes.of("data", caches.volume.id()),
          new Refresher.Used(page, i + "/k", 30_000_000, 0, 0));
    }

    use(keys);
    caches.pass(Duration.ofSeconds(17));

    assertThat(checksUntil(25)).containsExactly("25 s: 1+0");
  }

  private void note(String key, long freshness, long left, int namesInCopy) {
    Page page = node.cache.store.read(Folder.ofKey(caches.volume.id(), key), key, "", 1).getFirst();
    node.cache.refresher.note(
        node.volumes.of("data", caches.volume.id()),
        new Refresher.Used(page, key, freshness, left, namesInCopy));
  }

  private List<Integer> requestsAfter(long millis) throws InterruptedException {
    caches.pass(Duration.ofMillis(millis));
    caches.refresh();
    return caches.bucket.requests();
  }

  @ParameterizedTest
  @CsvSource({"1000, 300", "4000, 2200", "100000, 60000"})
  void a_check_comes_a_fifth_ahead_but_a_second_at_least_and_half_at_most(
      long freshnessMillis, long dueMillis) throws Exception {
    List<String> keys = load(1, 2);

    note(keys.get(0), freshnessMillis * 1_000, freshnessMillis * 800, 0);
    note(keys.get(1), freshnessMillis * 1_000, freshnessMillis * 800 + 1, 0);

    assertThat(requestsAfter(dueMillis - 10)).containsOnly(0);
    assertThat(requestsAfter(20)).containsExactly(0, 1, 0);
  }

  @Test
  void a_page_that_was_never_listed_needs_twelve_names_in_use_or_known() throws Exception {
    start(1);
    note("a/a/k", 30_000_000, 0, 11);
    assertThat(requestsAfter(0)).containsOnly(0);
    note("a/a/k", 30_000_000, 0, 12);
    assertThat(requestsAfter(0)).containsExactly(0, 0, 1);

    note("b/a/k", 30_000_000, 0, 9);
    note("b/b/k", 30_000_000, 0, 2);
    note("b/c/k", 30_000_000, 0, 2);
    assertThat(requestsAfter(0)).containsOnly(0);
    note("b/b/k", 30_000_000, 0, 3);
    assertThat(requestsAfter(0)).as("busy neighbours count together").containsExactly(0, 0, 2);

    for (int known = 1; known <= 12; known++) {
      caches.bucket.objects.put("c/a/" + known, 1);
      caches.open(0, "c/a/" + known);
      if (known >= 11) {
        requestsAfter(31_000);
        note("c/a/1", 30_000_000, 0, 3);
        assertThat(requestsAfter(0)).containsExactly(0, 0, known - 11);
      }
    }
  }

  @Test
  void an_immutable_page_is_listed_once_and_nothing_is_checked_in_an_outage() throws Exception {
    String key = load(1, 3).getFirst();
    note(key, 0, 0, 3);
    assertThat(requestsAfter(0)).as("it is never fresh").containsOnly(0);
    note(key, Validity.IMMUTABLE, 0, 3);
    assertThat(checksUntil(60)).containsExactly("1 s: 0+1");

    caches.beginOutage();
    note(key, 30_000_000, 1, 3);

    assertThat(requestsAfter(1_000)).containsOnly(0);
    assertThat(caches.counters.overBudget()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "RENEWAL, READ, 7, 0, 0, 0",
    "RENEWAL, READ, 7, 1, 1, 0",
    "RENEWAL, READ, 7, 3, 0, 1",
    "RENEWAL, READ, 31, 3, 0, 0",
    "KNOWN, READ, 7, 0, 1, 0",
    "KNOWN, READ, 31, 3, 0, 0",
    "ENTRY, READ, 31, 3, 0, 1",
    "ENTRY, WARM_UP, 7, 3, 0, 0",
    "STAT, READ, 7, 3, 0, 0",
    "READ, READ, 31, 3, 0, 0"
  })
  void a_question_causes_a_check_only_if_that_would_spare_a_reader_its_wait(
      PageRequest.Need need, TrafficClass traffic, int second, int namesUsed, int heads, int lists)
      throws Exception {
    String key = load(1, 3).getFirst();
    caches.pass(Duration.ofSeconds(second));

    node.cache.resolver.answer(
        PageRequest.newBuilder()
            .setVolumeId(caches.volume.id().toString())
            .setVolumeName("data")
            .setFolder("d/00/")
            .setName(key)
            .setNeed(need)
            .setNamesUsed(namesUsed)
            .build(),
        TestedCaches.scope().as(traffic));

    caches.bucket.requests();
    assertThat(requestsAfter(18_000)).containsExactly(0, heads, lists);
  }
}
