package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.wire.v1.PageReply;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What names cost at the bucket: promises 2, 3 and 7. The counts are of GETs, HEADs and LISTs. */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class WarmNamesTest {
  private static final List<Integer> NONE = List.of(0, 0, 0);
  private static final Duration SECOND = Duration.ofSeconds(1);

  @TempDir private Path folder;
  private TestedCaches caches;
  private MemoryBucket bucket;

  private void start(int nodes, String... settings) throws Exception {
    caches = new TestedCaches(folder, settings).add(nodes);
    bucket = caches.bucket;
    bucket.listsTreesCheaply = false; // SweepsTest counts what sweeps save.
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  private List<String> put(int files, int inFolder) {
    List<String> keys =
        IntStream.range(0, files)
            .mapToObj(i -> "train/%03d/%05d".formatted(i / inFolder, i))
            .toList();
    keys.forEach(key -> bucket.objects.put(key, 1));
    return keys;
  }

  private boolean exists(MetadataClient client, String name) throws ReadException {
    return client.find(caches.volume, name, TestedCaches.scope()).entry() != null;
  }

  @Test
  void a_cold_key_costs_one_request_for_all_who_open_it() throws Exception {
    start(3);
    bucket.objects.put("a/k", 7);

    List<Integer> readers = IntStream.range(0, 64).boxed().toList();
    assertThat(BoundedThreads.map(64, readers, i -> caches.open(i % 3, "a/k"))).containsOnly(7);

    // A HEAD is sent while another member may still have the block from before the members met.
    assertThat(bucket.requests()).isIn(List.of(1, 0, 0), List.of(0, 1, 0));
    caches.open(1, "a/k");
    assertThat(caches.client(1).openNonBlocking(caches.volume, "a/k")).isNotNull();
  }

  @ParameterizedTest
  @CsvSource({"100, 30", "3000, 3"})
  @Tag("long")
  void shuffled_readers_never_wait_and_cost_about_one_listing_for_each_period(
      int inFolder, int pages) throws Exception {
    start(3);
    List<String> keys = put(3_000, inFolder);
    caches.load("train/");
    MetadataClient mount = caches.nodes.getFirst().newClient();
    Random random = new Random(1);

    for (int second = 0; second < 150; second++) {
      if (second == 30) {
        bucket.requests();
      }
      for (int i = 0; i < 100; i++) {
        assertThat(
                exists(
                    i % 2 == 0 ? mount : caches.client(1), keys.get(random.nextInt(keys.size()))))
            .isTrue();
      }
      caches.pass(SECOND);
      caches.refresh();
    }

    List<Integer> requests = bucket.requests();
    assertThat(caches.counters.originWaits.sum()).isZero();
    assertThat(requests.subList(0, 2)).containsOnly(0);
    assertThat(requests.get(2)).as("in four periods").isBetween(4 * pages, 6 * pages);
  }

  /** Each page gets twelve reads in a period on average, so some periods bring it almost none. */
  @ParameterizedTest
  @CsvSource({"100, 100", "12500, 13"})
  @Tag("long")
  void slow_shuffled_readers_cause_no_head_and_the_listings_end_soon_after_them(
      int inFolder, int pages) throws Exception {
    start(1);
    List<String> keys = put(inFolder == 100 ? 10_000 : inFolder, inFolder);
    caches.load("train/");
    Random random = new Random(1);
    long waits = 0;
    for (int second = 0; second < 240; second++) {
      if (second == 60) {
        bucket.requests();
        waits = caches.counters.originWaits.sum();
      }
      for (int i = 0; i < 40; i++) {
        assertThat(exists(caches.client(0), keys.get(random.nextInt(keys.size())))).isTrue();
      }
      rest(1);
    }
    List<Integer> requests = bucket.requests();
    assertThat(caches.counters.originWaits.sum()).isEqualTo(waits);
    assertThat(requests.subList(0, 2)).containsOnly(0);
    assertThat(requests.get(2)).as("in six periods").isBetween(6 * pages, 9 * pages);

    rest(90);
    bucket.requests();
    rest(60);
    assertThat(bucket.requests()).isEqualTo(NONE);
  }

  @Test
  @Tag("long")
  void a_job_that_finds_all_names_expired_waits_about_once_for_each_folder() throws Exception {
    start(1);
    List<String> keys = put(8_000, 20);
    caches.load("train/");
    rest(40);
    Random random = new Random(1);
    for (int i = 0; i < 4_000; i++) {
      assertThat(exists(caches.client(0), keys.get(random.nextInt(keys.size())))).isTrue();
      if (i % 20 == 0) {
        caches.pass(Duration.ofMillis(200));
        caches.refresh();
      }
    }
    assertThat(caches.counters.originWaits.sum()).as("in 400 folders").isBetween(400L, 700L);
  }

  @Test
  void shuffled_readers_of_unknown_folders_earn_their_listings_together() throws Exception {
    start(1);
    List<String> keys = put(60, 20);
    for (int i = 0; i < keys.size(); i++) {
      assertThat(exists(caches.client(0), keys.get(i % 3 * 20 + i / 3))).isTrue();
      caches.refresh();
    }
    assertThat(bucket.requests()).containsExactly(0, 12, 3);
  }

  @Test
  void a_page_of_one_name_is_listed_with_its_neighbours() throws Exception {
    start(1);
    List<String> keys = put(2_001, 2_001);
    for (String after : List.of("", keys.get(999), keys.get(1_000))) {
      int names = after.equals(keys.get(999)) ? 1 : 1_000;
      caches.client(0).list(caches.volume, "train/000/", after, names, TestedCaches.scope());
    }
    for (int second = 0; second < 120; second++) {
      for (int i = second % 20; i < keys.size(); i += 20) {
        assertThat(exists(caches.client(0), keys.get(i))).isTrue();
      }
      rest(1);
    }
    assertThat(bucket.requests().subList(0, 2)).containsOnly(0);
  }

  private void rest(int seconds) throws InterruptedException {
    for (int second = 0; second < seconds; second++) {
      caches.pass(SECOND);
      caches.refresh();
    }
  }

  @Test
  @Tag("long")
  void shuffled_readers_ask_no_owner_because_leases_are_renewed_in_batches() throws Exception {
    start(2);
    List<String> keys = put(4_000, 20);
    caches.load("train/");
    MetadataClient mount = caches.nodes.getFirst().newClient();
    Random random = new Random(1);
    for (int second = 0; second < 100; second++) {
      if (second == 10) {
        caches.repliesToClients.clear();
      }
      for (int i = 0; i < 200; i++) {
        assertThat(exists(mount, keys.get(random.nextInt(keys.size())))).isTrue();
      }
      rest(1);
      mount.renewLeases();
    }
    assertThat(caches.repliesToClients.size()).as("calls for 18,000 reads").isLessThan(360);
    List<PageReply> renewals =
        caches.repliesToClients.stream().flatMap(all -> all.getRenewalsList().stream()).toList();
    assertThat(renewals.size()).isGreaterThan(200 * 90 / 5);
    assertThat(renewals.stream().filter(one -> one.getPages(0).getFactsCount() > 0).count())
        .as("pages that came whole, because a check had changed their bounds")
        .isLessThan(renewals.size() / 20);
    assertThat(caches.counters.originWaits.sum()).isZero();

    for (int second = 0; second < 45; second++) {
      rest(1);
      mount.renewLeases();
    }
    assertThat(mount.findNonBlocking(caches.volume, keys.getFirst())).isNull();
  }

  @Test
  void a_renewal_brings_what_has_changed() throws Exception {
    start(1);
    String key = put(1, 1).getFirst();
    caches.load("");
    caches.open(0, key);
    MetadataClient mount = caches.nodes.getFirst().newClient();
    assertThat(List.of(caches.open(mount, key), caches.open(mount, key))).containsOnly(1);
    bucket.objects.put(key, 2);
    caches.client(0).openAnew(caches.volume, key, TestedCaches.scope());

    caches.pass(Duration.ofSeconds(4));
    mount.renewLeases();
    caches.pass(Duration.ofSeconds(4));
    assertThat(mount.openNonBlocking(caches.volume, key))
        .extracting(OpenObject::size)
        .isEqualTo(2L);
  }

  @Test
  void the_look_up_of_a_known_folder_at_the_edge_of_a_page_causes_no_listing() throws Exception {
    start(1, "freshness", "immutable");
    bucket.objects.put("a/k", 1);
    caches.load("");
    caches.load("a."); // This puts the key a and the folder a/ on different pages.
    bucket.requests();
    for (int second = 0; second < 100; second++) {
      caches.client(0).findKnown(caches.volume, "a", TestedCaches.scope());
      caches.client(0).findKnown(caches.volume, "a/", TestedCaches.scope());
      rest(1);
    }
    assertThat(bucket.requests()).isEqualTo(NONE);
  }

  @Test
  void renewals_do_not_hide_a_listing_in_use_from_its_owner() throws Exception {
    start(1);
    String key = put(5, 5).getFirst();
    caches.load("");
    MetadataClient mount = caches.nodes.getFirst().newClient();
    for (int second = 0; second < 100; second++) {
      mount.listFolder(caches.volume, "train/000/", "", TestedCaches.scope());
      assertThat(exists(mount, key)).isTrue();
      rest(1);
      mount.renewLeases();
    }
    assertThat(caches.counters.originWaits.sum()).isZero();
  }

  @Test
  void a_listing_keeps_the_version_id_and_the_headers_until_the_object_changes() throws Exception {
    start(1);
    bucket.hasVersionIds = true;
    bucket.objects.put("k", 1);
    caches.open(0, "k");
    caches.pass(TestedCaches.FRESHNESS);
    caches.load("");

    OpenObject object =
        caches.client(0).open(caches.volume, "k", Namespace.Intent.READ, TestedCaches.scope());
    assertThat(List.of(object.versionId(), object.contentType()))
        .containsExactly("1", "image/jpeg");
    assertThat(bucket.requests()).isEqualTo(NONE);

    bucket.objects.put("k", 2);
    caches.load("");
    assertThat(caches.open(0, "k")).isEqualTo(2);
    assertThat(bucket.requests()).isEqualTo(List.of(1, 0, 0));
  }

  @Test
  void a_key_that_is_read_now_and_then_costs_one_request_and_no_listing() throws Exception {
    start(1);
    String key = put(2_000, 2_000).get(1_234);
    caches.load("");
    caches.open(0, key);
    bucket.requests();

    for (int minute = 0; minute < 3; minute++) {
      rest(60);
      caches.open(0, key);
      assertThat(bucket.requests()).isEqualTo(List.of(0, 1, 0));
    }
  }

  @Test
  void the_first_head_of_a_listed_name_causes_no_listing() throws Exception {
    start(1);
    List<String> keys = put(20, 20);
    caches.load("");

    for (String key : keys) {
      caches.client(0).open(caches.volume, key, Namespace.Intent.STAT, TestedCaches.scope());
      caches.refresh();
    }

    assertThat(bucket.requests()).isEqualTo(List.of(0, 20, 0));
  }

  @Test
  void listings_of_narrow_prefixes_split_no_folder() throws Exception {
    caches = new TestedCaches(folder);
    caches.maxPagesInShard = 2;
    caches.add(1);

    for (int i = 10; i < 50; i++) {
      assertThat(caches.names(0, "d/" + i, "/")).isEmpty();
    }
    caches.handOff();

    assertThat(caches.nodes.getFirst().state.living(Placement.SPLIT)).isEmpty();
  }

  @Test
  void a_single_hot_key_is_checked_ahead_with_head() throws Exception {
    start(1);
    caches.open(0, put(1, 1).getFirst());
    bucket.requests();

    for (int second = 0; second < 100; second++) {
      caches.pass(SECOND);
      caches.refresh();
      caches.open(0, bucket.objects.firstKey());
    }

    assertThat(caches.counters.originWaits.sum()).isZero();
    assertThat(bucket.requests()).isEqualTo(List.of(0, 4, 0));
  }

  @Test
  void readers_wait_when_the_budget_does_not_suffice_and_the_folder_is_named() throws Exception {
    start(1, "checksPerSecond", "1");
    List<String> keys = put(300, 5);
    caches.load("");

    for (int second = 0; second < 35; second++) {
      for (String key : keys) {
        exists(caches.client(0), key);
      }
      caches.pass(SECOND);
      caches.refresh();
    }

    assertThat(bucket.lists.get()).isBetween(1, 14);
    assertThat(caches.counters.originWaits.sum()).isPositive();
    assertThat(caches.counters.overBudget())
        .isNotEmpty()
        .allMatch(path -> path.startsWith("/data/train/"));
  }

  @Test
  void a_bucket_that_denies_listing_is_asked_once_and_then_singly() throws Exception {
    start(1);
    bucket.deniesListing = true;
    List<String> keys = put(20, 20);

    for (int second = 0; second < 100; second++) {
      for (String key : keys) {
        assertThat(caches.open(0, key)).isOne();
      }
      caches.pass(SECOND);
      caches.refresh();
    }

    assertThat(bucket.lists).hasValue(1);
  }

  @Test
  void an_immutable_name_costs_nothing_after_a_restart_and_new_names_show_within_a_minute()
      throws Exception {
    start(2, "freshness", "immutable");
    List<String> keys = put(400, 200);
    caches.load("");
    caches.open(0, keys.getFirst());
    caches.handOff();
    for (TestedCaches.Node node : caches.nodes) {
      node.stop();
      node.start();
    }
    caches.pass(Duration.ofDays(30));
    bucket.requests();

    for (String key : keys) {
      assertThat(exists(caches.client(1), key)).isTrue();
      caches.refresh();
    }
    assertThat(caches.open(1, keys.getFirst())).isOne();
    assertThat(bucket.requests()).isEqualTo(NONE);

    assertThat(caches.names(0, "train/", "/")).hasSize(2);
    bucket.objects.put("train/new", 1);
    caches.pass(Duration.ofMinutes(1));
    assertThat(caches.names(0, "train/", "/")).contains("train/new");
  }

  @Test
  void a_path_has_its_own_freshness_and_so_have_the_folders_that_lead_to_it() throws Exception {
    start(1);
    List.of("a/sd/k", "a/sd-xl/k", "a/one").forEach(key -> bucket.objects.put(key, 1));
    caches.load("");
    caches.freshness.replace(
        Map.of("/data/a/sd", Duration.ofHours(24), "/data/a/one", Duration.ofHours(24)));
    caches.pass(Duration.ofHours(23));
    MetadataClient client = caches.client(0);

    for (String name : List.of("a/", "a/sd/", "a/sd/k", "a/one")) {
      assertThat(exists(client, name)).isTrue();
    }
    assertThat(exists(client, "a/sd/optional")).isFalse();
    assertThat(bucket.requests()).isEqualTo(NONE);

    assertThat(exists(client, "a/sd-xl/k")).isTrue();
    caches.pass(Duration.ofHours(1));
    assertThat(exists(client, "a/sd/k")).isTrue();
    assertThat(bucket.requests()).isEqualTo(List.of(0, 2, 0));
  }

  @Test
  void a_missing_key_is_asked_for_again_after_a_second_unless_a_listing_proves_its_absence()
      throws Exception {
    start(1);
    assertThat(List.of(caches.open(0, "k"), caches.open(0, "k"))).containsOnly(0);
    assertThat(bucket.requests()).isEqualTo(List.of(1, 0, 0));
    bucket.objects.put("k", 1);
    caches.pass(SECOND);
    assertThat(caches.open(0, "k")).isOne();

    caches.load("");
    caches.pass(Duration.ofSeconds(29));
    assertThat(caches.open(0, "optional")).isZero();
    assertThat(bucket.requests()).isEqualTo(NONE);
  }

  @Test
  void with_always_every_question_goes_to_the_bucket_once() throws Exception {
    start(1, "freshness", "always");
    String key = put(1_500, 1_500).getFirst();

    assertThat(List.of(caches.open(0, key), caches.open(0, key))).containsOnly(1);
    assertThat(caches.names(0, "train/000/", "/")).hasSize(1_500);

    assertThat(bucket.requests()).isEqualTo(List.of(1, 1, 2));
  }

  @Test
  void a_large_folder_is_spread_over_the_members_and_moves_with_the_ring() throws Exception {
    caches = new TestedCaches(folder, "freshness", "immutable");
    bucket = caches.bucket;
    caches.maxPagesInShard = 2;
    caches.add(1);
    List<String> keys = put(5_000, 5_000);
    caches.load("");
    long all = caches.nodes.getFirst().cache.store.bytes();
    caches.add(3);

    Eventually.within(
        Duration.ofMinutes(2),
        () -> {
          try {
            caches.handOff();
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
          return caches.nodes.stream()
                  .mapToLong(node -> node.cache.store.bytes())
                  .allMatch(bytes -> bytes > 0 && bytes < all * 0.9)
              && caches.nodes.stream().map(node -> node.state.fingerprint()).distinct().count()
                  == 1;
        },
        () -> caches.nodes.stream().map(node -> node.cache.store.bytes() + " of " + all).toList());
    caches.handOff();
    caches.pass(Duration.ofMinutes(2)); // No member asks another for pages any more.
    caches.beginOutage();
    caches.nodes.getFirst().stop();

    MetadataClient mount = caches.nodes.getLast().newClient();
    assertThat(exists(mount, keys.getLast())).isTrue();
    assertThat(caches.names(1, "train/", "")).isEqualTo(keys);
  }

  @Test
  void a_new_member_asks_the_others_before_it_asks_the_bucket() throws Exception {
    start(1, "freshness", "immutable");
    List<String> keys = put(40, 2);
    caches.load("");

    caches.add(1);

    for (String key : keys) {
      assertThat(exists(caches.client(1), key)).isTrue();
    }
    assertThat(bucket.requests()).isEqualTo(NONE);
  }

  @Test
  void pages_beyond_the_limit_are_evicted_and_learnt_again() throws Exception {
    caches = new TestedCaches(folder);
    bucket = caches.bucket;
    caches.maxBytes = 10_000;
    caches.add(1);
    List<String> keys = put(3_000, 50);

    caches.load("");

    assertThat(caches.nodes.getFirst().cache.store.bytes()).isBetween(1L, 10_000L);
    assertThat(caches.counters.evictedPages.sum()).isPositive();
    assertThat(caches.names(0, "", "")).isEqualTo(keys);
  }

  @Test
  void a_damaged_file_only_costs_requests() throws Exception {
    start(1, "freshness", "immutable");
    List<String> keys = put(500, 100);
    TestedCaches.Node node = caches.nodes.getFirst();
    Random random = new Random(1);

    for (int damage : new int[] {1, 3, 10, 100, 100_000}) {
      caches.load("");
      node.stop();
      byte[] bytes = Files.readAllBytes(node.file());
      random.ints(damage, 0, bytes.length).forEach(at -> bytes[at] ^= 4);
      Files.write(node.file(), bytes);
      node.start();

      assertThat(caches.names(0, "", "")).isEqualTo(keys);
      assertThat(caches.open(0, keys.getLast())).isOne();
    }
  }
}
