package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.flow.Breaker;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.mirror.LocalBucket;
import io.blockring.origin.Copies;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What is shown while the bucket changes or is away: promises 1, 4, 5 and 6. */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class OneTruthTest {
  private static final List<String> PARTS = List.of("a", "a.b", "a0", "b", "", "é", "😀", "\uFFFD");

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

  private void put(String... keys) {
    List.of(keys).forEach(key -> bucket.objects.put(key, 1));
  }

  private void assertUnavailable(ThrowingCallable question) {
    assertThatThrownBy(question)
        .isInstanceOfSatisfying(
            ReadException.class,
            e -> assertThat(e.kind()).isEqualTo(ReadException.Kind.UNAVAILABLE));
  }

  private static String anyKey(Random random) {
    return random
        .ints(1 + random.nextInt(3), 0, PARTS.size())
        .mapToObj(PARTS::get)
        .collect(Collectors.joining("/", "k", ""));
  }

  private static String anyPrefix(Random random) {
    int[] characters = anyKey(random).codePoints().toArray();
    return new String(characters, 0, random.nextInt(characters.length + 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void the_pages_list_as_the_bucket_does_in_whatever_pieces_they_were_learnt(int seed)
      throws Exception {
    start(1);
    Random random = new Random(seed);
    IntStream.range(0, 200).forEach(_ -> put(anyKey(random)));
    caches.list(0, "", "", 7);
    IntStream.range(0, 40)
        .forEach(_ -> bucket.objects.subMap(anyKey(random), Folder.END).pollFirstEntry());
    bucket.objects.keySet().removeIf(key -> key.startsWith("ka/"));
    IntStream.range(0, 40).forEach(_ -> bucket.objects.put(anyKey(random), 2));
    caches.pass(TestedCaches.FRESHNESS);
    caches.list(0, "", "", 3 + seed);
    caches.beginOutage();

    for (int i = 0; i < 300; i++) {
      String delimiter = List.of("", "/", "a").get(i % 3);
      ListPage.Query query =
          new ListPage.Query(
              anyPrefix(random),
              delimiter,
              random.nextBoolean() ? "" : anyPrefix(random),
              1 + random.nextInt(30));
      ListPage page =
          caches.nodes.getFirst().cache.listings.list(caches.volume, query, TestedCaches.scope());
      ListPage truth = bucket.truth(query.prefix(), delimiter, query.startAfter(), query.maxKeys());
      assertThat(page.entries()).as(query.toString()).isEqualTo(truth.entries());
      assertThat(truth.isLast() || !page.isLast()).as("no name is lost after " + query).isTrue();
      String key = anyKey(random);
      assertThat(caches.open(0, key)).as(key).isEqualTo(bucket.objects.getOrDefault(key, 0));
    }
  }

  /** The model keeps, for each node and key, the earliest step that the node may still show. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void no_node_shows_what_is_older_than_the_freshness_or_than_what_it_has_shown(int seed)
      throws Exception {
    start(3, "freshness", "ttl:30s");
    Random random = new Random(seed);
    List<String> keys = List.of("x", "d/a", "d/b", "d/c", "d/e/a", "d/e/f/a", "g/a", "g/h/a");
    List<Map<String, Integer>> history = new ArrayList<>();
    Map<String, Integer> earliest = new HashMap<>();
    for (int step = 0; step < (Boolean.getBoolean("long") ? 600 : 200); step++) {
      String changed = keys.get(random.nextInt(keys.size()));
      switch (random.nextInt(12)) {
        case 0 -> bucket.objects.put(changed, step + 1);
        case 1 -> bucket.objects.remove(changed);
        case 2 -> caches.refresh();
        case 3 -> caches.handOff();
        case 4, 5, 6, 7, 8 -> caches.client(random.nextInt(3)).renewLeases();
        default -> {}
      }
      history.add(Map.copyOf(bucket.objects));
      int node = random.nextInt(3);
      Map<String, Integer> shown = show(node, keys, random);
      for (String key : shown.keySet()) {
        int from = Math.max(step - 60, earliest.getOrDefault(node + key, 0));
        OptionalInt at =
            IntStream.rangeClosed(from, step)
                .filter(i -> history.get(i).getOrDefault(key, 0).equals(shown.get(key)))
                .findFirst();
        assertThat(at)
            .as(
                "step %d: node %d shows %s, and may go back to step %d",
                step, node, key + " of " + shown, from)
            .isPresent();
        earliest.put(node + key, at.orElseThrow());
      }
      caches.pass(Duration.ofMillis(500));
    }
  }

  /** Opens a key or lists a folder. Returns the versions that this shows, with 0 for an absence. */
  private Map<String, Integer> show(int node, List<String> keys, Random random)
      throws ReadException {
    String key = keys.get(random.nextInt(keys.size()));
    int way = random.nextInt(6);
    if (way > 1) {
      return Map.of(key, caches.open(node, key));
    }
    Folder listed = Folder.ofKey(caches.volume.id(), key);
    Map<String, Integer> sizes = new HashMap<>();
    caches
        .list(node, listed.prefix(), way == 0 ? "" : "/", 3)
        .forEach(entry -> sizes.put(entry.name(), (int) entry.size()));
    return keys.stream()
        .filter(one -> one.startsWith(listed.prefix()))
        .filter(one -> way == 0 || listed.holds(one) || !sizes.containsKey(listed.nameOf(one)))
        .collect(Collectors.toMap(one -> one, one -> sizes.getOrDefault(one, 0)));
  }

  @Test
  void a_hot_key_follows_a_listing_of_its_folder_at_once() throws Exception {
    start(1);
    put("k");
    caches.open(0, "k");
    caches.pass(Duration.ofSeconds(6));
    caches.open(0, "k");
    assertThat(caches.client(0).openNonBlocking(caches.volume, "k")).isNotNull();
    bucket.objects.put("k", 2);

    assertThat(caches.list(0, "", "/", 10).getFirst().size()).isEqualTo(2);

    assertThat(caches.client(0).openNonBlocking(caches.volume, "k")).isNull();
    assertThat(caches.open(0, "k")).isEqualTo(2);
  }

  @Test
  void overlapping_requests_that_disagree_have_the_key_asked_again() throws Exception {
    start(1, "freshness", "immutable");
    put("k");
    // The listing is sent first, but sees a later state than the HEAD that overtakes it.
    bucket.beforeNext.set(() -> {
      assertThatCode(() -> assertThat(caches.open(0, "k")).isOne()).doesNotThrowAnyException();
      bucket.objects.put("k", 2);
    });

    assertThat(caches.list(0, "", "", 10).getFirst().size()).isEqualTo(2);

    assertThat(caches.open(0, "k")).isEqualTo(2);
  }

  @Test
  void an_event_during_a_request_causes_a_new_question() throws Exception {
    start(2, "freshness", "immutable");
    put("k");
    bucket.afterNext.set(() -> {
      bucket.objects.put("k", 2);
      caches.nodes.getLast().cache.question(List.of(new ObjectName(caches.volume.id(), "k")));
    });

    assertThat(caches.open(0, "k")).isOne();

    assertThat(caches.open(0, "k")).isEqualTo(2);
  }

  @Test
  void an_event_for_an_unknown_name_leaves_its_copy_to_a_mirror_in_an_outage() throws Exception {
    var copy = new ObjectMetadata(Identity.ofEtag("\"7\""), 7, 0, "\"7\"", "");
    Class<?>[] type = {Copies.class};
    var copies = (Copies) Proxy.newProxyInstance(type[0].getClassLoader(), type, (_, _, _) -> copy);
    Duration wait = Duration.ofMinutes(1);
    start(0, "freshness", "immutable");
    caches.localBucket =
        new LocalBucket(copies, new Breaker(1, wait, wait, () -> 0), wait, 1, () -> 0);
    caches.add(1);
    caches.nodes.getFirst().cache.question(List.of(new ObjectName(caches.volume.id(), "k")));
    caches.beginOutage();

    assertThat(caches.open(0, "k")).isEqualTo(7);
  }

  @Test
  void an_event_reaches_an_owner_that_was_away_and_leaves_the_last_known_version()
      throws Exception {
    start(2, "freshness", "immutable");
    put("d/k", "d/other");
    caches.load("");
    caches.open(0, "d/k");
    TestedCaches.Node owner = caches.ownerOf("d/k");
    TestedCaches.Node second = caches.nodes.get(1 - caches.nodes.indexOf(owner));
    owner.stop();
    bucket.objects.put("d/k", 2);
    second.cache.question(
        List.of(
            new ObjectName(caches.volume.id(), "d/k"),
            new ObjectName(caches.volume.id(), "d/other")));
    second.stop();
    owner.start();
    second.start();

    assertThat(caches.open(owner.cache.client, "d/k")).isEqualTo(2);
    caches.beginOutage();
    assertThat(owner.cache.client.findKnown(caches.volume, "d/other", TestedCaches.scope()))
        .isNotNull();
    assertThat(owner.health.staleAnswers()).isOne();
    assertThat(caches.open(owner.cache.client, "d/other")).isOne();
  }

  @Test
  void a_mount_does_not_go_back_when_the_first_owner_dies() throws Exception {
    start(2);
    put("k");
    MetadataClient mount = caches.nodes.getFirst().newClient();
    caches.open(mount, "k");
    caches.handOff();
    caches.pass(Duration.ofMinutes(2));
    caches.open(mount, "k");
    caches.handOff();
    bucket.objects.put("k", 2);
    assertThat(
            mount
                .list(caches.volume, "", "", 10, TestedCaches.scope())
                .page()
                .entries()
                .getFirst()
                .size())
        .isEqualTo(2);

    caches.ownerOf("k").stop();

    assertThat(caches.open(caches.nodes.getFirst().newClient(), "k"))
        .as("even without its copies")
        .isEqualTo(2);
  }

  @Test
  void evidence_from_a_member_whose_clock_is_ahead_expires_in_time() throws Exception {
    start(1);
    caches.clockAheadMillis = TimeUnit.MINUTES.toMillis(20);
    caches.add(1);
    List<String> keys = IntStream.range(0, 20).mapToObj(i -> i + "/k").toList();
    keys.forEach(this::put);
    caches.list(1, "", "", 100);
    keys.forEach(key -> bucket.objects.put(key, 2));
    caches.pass(Duration.ofSeconds(20));
    caches.handOff();
    caches.pass(Duration.ofSeconds(11));

    for (String key : keys) {
      assertThat(caches.client(0).find(caches.volume, key, TestedCaches.scope()).entry())
          .extracting(ListPage.Entry::size)
          .isEqualTo(2L);
    }
  }

  @Test
  void a_read_that_finds_its_version_gone_makes_the_next_open_ask() throws Exception {
    start(1, "freshness", "immutable");
    put("k");
    OpenObject old =
        caches.client(0).open(caches.volume, "k", Namespace.Intent.READ, TestedCaches.scope());
    bucket.objects.put("k", 2);
    bucket.requests();

    for (int reader = 0; reader < 3; reader++) {
      caches
          .client(0)
          .readFailed(
              old, new ReadException(ReadException.Kind.CHANGED, "412"), TestedCaches.scope());
      assertThat(caches.open(0, "k")).isEqualTo(2);
    }

    assertThat(bucket.requests()).isEqualTo(List.of(0, 1, 0));
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 2"})
  void an_open_binds_a_remembered_version_only_if_its_bytes_are_there(boolean isResident, int bound)
      throws Exception {
    start(1);
    put("k");
    caches.open(0, "k");
    bucket.objects.put("k", 2);
    caches.isResident = isResident;

    assertThat(
            caches
                .client(0)
                .open(caches.volume, "k", Namespace.Intent.BIND, TestedCaches.scope())
                .size())
        .isEqualTo(bound);
  }

  @Test
  void in_an_outage_all_that_was_listed_or_read_is_known_with_any_one_member_dead()
      throws Exception {
    start(3, "staleIfError", "1h");
    put("top/m/config", "top/m/sub/w", "top/other/k", "read/alone/k");
    caches.load("top/m/");
    caches.open(0, "read/alone/k");
    caches.handOff();
    caches.beginOutage();

    for (int dead = 0; dead < 3; dead++) {
      caches.nodes.get(dead).stop();
      int node = (dead + 1) % 3;
      MetadataClient mount = caches.nodes.get(node).newClient();
      assertThat(caches.names(node, "top/m/", "")).containsExactly("top/m/config", "top/m/sub/w");
      assertThat(caches.names(node, "top/m/optional/", "/")).isEmpty();
      for (String folder : List.of("top/", "top/m/", "read/", "read/alone/")) {
        assertThat(mount.find(caches.volume, folder, TestedCaches.scope()).entry())
            .as(folder)
            .isNotNull();
      }
      assertThat(List.of(caches.open(mount, "top/m/config"), caches.open(mount, "read/alone/k")))
          .containsOnly(1);
      assertThat(
              List.of(caches.open(mount, "top/m/optional"), caches.open(mount, "top/m/optional/k")))
          .containsOnly(0);
      assertUnavailable(() -> caches.open(mount, "top/other/k"));
      assertUnavailable(() -> caches.names(node, "top/", "/"));
      caches.nodes.get(dead).start();
    }

    caches.pass(Duration.ofHours(1));
    assertUnavailable(() -> caches.open(0, "top/m/config"));
  }

  @Test
  void a_denial_by_policy_reaches_the_reader() throws Exception {
    start(1);
    put("k");
    caches.open(0, "k");
    caches.pass(TestedCaches.FRESHNESS);
    bucket.refusal = OriginException.Kind.DENIED;

    assertThatThrownBy(() -> caches.open(0, "k")).hasMessageContaining("scripted DENIED");
  }

  @Test
  void every_member_shows_a_write_at_once_and_asks_the_bucket_while_it_runs() throws Exception {
    start(3, "freshness", "immutable", "writable", "true");
    put("old/k");
    MetadataClient mount = caches.nodes.getFirst().newClient();
    for (int node = 0; node < 3; node++) {
      assertThat(caches.names(node, "", "")).containsExactly("old/k");
    }
    assertThat(caches.open(mount, "new/deep/k")).isZero();

    caches.mark("new/deep/k", Outcome.RUNNING);
    for (int version = 1; version <= 2; version++) {
      bucket.objects.put("new/deep/k", version);
      assertThat(caches.open(0, "new/deep/k")).isEqualTo(version);
    }
    bucket.objects.put("new/deep/k", 3);
    caches.mark("new/deep/k", Outcome.WRITTEN);
    bucket.objects.remove("old/k");
    caches.mark("old/k", Outcome.DELETED);

    assertThat(caches.open(mount, "new/deep/k")).isEqualTo(3);
    for (int node = 0; node < 3; node++) {
      assertThat(caches.names(node, "", "/")).containsExactly("new/");
      assertThat(caches.open(node, "old/k")).isZero();
    }
  }

  @Test
  void a_write_shortly_before_an_outage_updates_what_is_known() throws Exception {
    start(3, "writable", "true");
    put("team/base/w", "team/refused", "team/deleted", "other/unknown", "team/running");
    caches.load("");
    put("team/run/1/step");
    Map<String, Outcome> writes =
        Map.of(
            "team/run/1/step",
            Outcome.WRITTEN,
            "team/refused",
            Outcome.KEPT,
            "team/deleted",
            Outcome.DELETED,
            "other/unknown",
            Outcome.UNKNOWN,
            "team/running",
            Outcome.RUNNING);
    for (String key : writes.keySet()) {
      caches.mark(key, Outcome.RUNNING);
    }
    for (Map.Entry<String, Outcome> write : writes.entrySet()) {
      caches.mark(write.getKey(), write.getValue());
    }
    caches.beginOutage();

    assertThat(caches.names(0, "team/", ""))
        .containsExactly("team/base/w", "team/refused", "team/run/1/step", "team/running");
    assertThat(List.of(caches.open(1, "team/run/1/step"), caches.open(1, "team/refused")))
        .containsOnly(1);
    assertThat(caches.open(1, "team/deleted")).isZero();
    assertUnavailable(() -> caches.open(1, "other/unknown"));
    assertUnavailable(() -> caches.open(1, "team/running"));
    assertUnavailable(() -> caches.names(1, "other/", "/"));
    assertUnavailable(() -> caches.names(1, "", ""));
  }

  @Test
  void a_folder_that_a_deletion_has_emptied_is_gone_in_an_outage() throws Exception {
    start(2, "writable", "true");
    put("w/kept", "w/n/deep/k");
    caches.load("");
    bucket.objects.remove("w/n/deep/k");
    caches.mark("w/n/deep/k", Outcome.DELETED);
    caches.beginOutage();

    assertThat(caches.names(0, "w/", "/")).containsExactly("w/kept");
  }

  @Test
  void an_owner_that_was_down_confirms_its_pages_with_the_bucket() throws Exception {
    start(2, "freshness", "immutable", "writable", "true");
    put("k");
    caches.open(0, "k");
    caches.handOff();
    caches.nodes.forEach(TestedCaches.Node::stop);
    bucket.objects.put("k", 2);
    caches.nodes.getFirst().start();
    caches.nodes.getLast().start();
    caches.vote();
    bucket.requests();
    assertThat(List.of(caches.open(0, "k"), caches.open(1, "k"))).containsOnly(2);
    assertThat(bucket.requests()).isEqualTo(List.of(0, 1, 0));
  }

  @Test
  void a_mark_expires() throws Exception {
    start(1, "freshness", "immutable");
    put("k");
    caches.mark("k", Outcome.RUNNING);
    caches.open(0, "k");
    bucket.objects.put("k", 2);
    bucket.requests();
    caches.pass(MarkedKeys.LIFETIME);
    caches.nodes.getFirst().cache.expire();
    assertThat(List.of(caches.open(0, "k"), caches.open(0, "k"))).containsOnly(2);
    assertThat(bucket.requests()).isEqualTo(List.of(0, 1, 0));
  }
}
