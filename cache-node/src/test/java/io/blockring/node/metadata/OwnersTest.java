package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.metadata.TestedCaches.Node;
import io.blockring.node.volumes.Volume;
import io.blockring.wire.v1.FirstReply;
import io.blockring.wire.v1.PageChanges;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.PageRequest.Need;
import io.grpc.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What owners answer beside opens, and what they give each other. */
@Timeout(120)
@SuppressWarnings("NullAway") // An unexpected null fails its test.
class OwnersTest {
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

  private void load(String... keys) throws Exception {
    List.of(keys).forEach(key -> caches.bucket.objects.put(key, 1));
    caches.load("");
  }

  private Folder folder(String prefix) {
    return new Folder(caches.volume.id(), prefix);
  }

  private Page stored(Node at, String key) {
    return Page.of(
        at.cache.pages.stored(Folder.ofKey(caches.volume.id(), key), key, 1).getPages(0));
  }

  private PageRequest.Builder request(Need need, String name) {
    return PageRequest.newBuilder()
        .setVolumeId(caches.volume.id().toString())
        .setVolumeName("data")
        .setNeed(need)
        .setName(name);
  }

  private PageReply ask(PageRequest.Builder request) {
    return node.cache.resolver.answer(request.build(), TestedCaches.scope());
  }

  private Version version(String key) {
    return new Version(
        new ObjectName(caches.volume.id(), key),
        Identity.ofEtag(MemoryBucket.etag(1)),
        1,
        caches.volume.blockBytes());
  }

  /** Otherwise a gate would check the old names, and open without the new files. */
  @Test
  void a_listing_that_is_read_back_fails_while_its_owner_is_too_busy_for_it() throws Exception {
    start(3);
    load("config");
    caches.pass(Duration.ofNanos(OwnedPages.SETTLING_MICROS * 1_000));
    caches.bucket.objects.put("weights", 1);
    Placement placement = node.cache.pages.placement();
    Set<String> owners = placement.owners(placement.shardOf(stored(node, "config")));
    Listings other =
        caches.nodes.stream()
            .filter(one -> !owners.contains(one.id))
            .findAny()
            .get()
            .cache
            .listings;
    ListPage.Query all = new ListPage.Query("", "", "", 10);
    caches.nodes.forEach(one -> one.refusal = Status.RESOURCE_EXHAUSTED);
    caches.nodes.forEach(one -> one.refused = Set.of("OfferPages"));

    assertThatThrownBy(() -> other.deliver(caches.volume, all, TestedCaches.scope()))
        .hasFieldOrPropertyWithValue("kind", ReadException.Kind.BUSY);
    assertThat(other.known(caches.volume, all, TestedCaches.scope()).entries()).hasSize(1);

    caches.nodes.forEach(one -> one.refused = Set.of());
    other.deliver(caches.volume, all, TestedCaches.scope());
    assertThat(other.known(caches.volume, all, TestedCaches.scope()).entries()).hasSize(2);
  }

  @Test
  void every_member_finds_the_newest_note_also_with_one_of_them_silent() throws Exception {
    start(3);
    Digest subject = Digest.of("subject");
    assertThat(node.cache.notes.get(subject, TestedCaches.scope())).isNull();
    node.cache.notes.put(subject, "old");
    caches.handOff();
    caches.pass(Duration.ofSeconds(5));
    long before = node.cache.clock.now() / 1_000;
    node.cache.notes.put(subject, "new");
    node.refused = Set.of("GetPages");

    for (Node one : caches.nodes) {
      Notes.Note note = one.cache.notes.get(subject, TestedCaches.scope());
      assertThat(note.text()).isEqualTo("new");
      assertThat(note.epochMillis()).isBetween(before, before + 1);
    }
  }

  @Test
  void a_registry_finds_what_it_has_put_on_a_shelf() throws Exception {
    start(1);
    var members = node.cache.originsOf(caches.volume.id());
    Digest shelf = Digest.of("commit");
    long deadline = TestedCaches.scope().deadlineNanos();
    assertThat(members.known(shelf, new ListPage.Query("", "/", "", 9), deadline)).isNull();
    VolumeInfo restricted =
        new VolumeInfo("hidden", caches.volume.id().restricted(), 1 << 20, 1, Duration.ofHours(1));
    node.volumes.put(
        caches.volume.name(),
        new Volume(
            restricted,
            node.volumes.byName("data").settings(),
            caches.bucket,
            null,
            null,
            node.health));
    assertThat(members.known(shelf, new ListPage.Query("d/", "/", "", 9), deadline)).isNull();
    List<ListPage.Entry> entries =
        IntStream.range(1_000, 3_000)
            .mapToObj(i -> new ListPage.Entry("d/" + i, false, 1, "e", 0))
            .toList();

    members.keep(shelf, entries);

    assertThat(members.known(shelf, new ListPage.Query("", "", "", 9_999), deadline).entries())
        .isEqualTo(entries);
    assertThat(members.known(shelf, new ListPage.Query("d/", "/", "d/2997", 9), deadline).entries())
        .isEqualTo(entries.subList(1_998, 2_000));
    assertThat(members.known(shelf, new ListPage.Query("no/such/", "/", "", 9), deadline).entries())
        .isEmpty();
    assertThat(members.ask("", new byte[0], deadline)).as("it is the owner").isNull();
    assertThat(caches.bucket.requests()).containsOnly(0);
  }

  @Test
  void known_versions_are_those_that_were_listed_read_or_reported() throws Exception {
    start(1);
    List.of("a/1", "a/2", "b/c/1", "unread").forEach(key -> caches.bucket.objects.put(key, 1));
    caches.names(0, "a/", "-");
    caches.open(0, "a/1");
    caches.open(0, "b/c/1");
    node.cache.keep(
        Map.of(
            version("z").name(),
            Fact.described("z", caches.bucket.head("a/1", 0), Span.ON_ARRIVAL)));
    caches.names(0, "a", "/");
    Listings listings = node.cache.listings;

    assertThat(
            listings.knownVersions(
                caches.volume, new ListPage.Query("", "", "a/1", 9), TestedCaches.scope()))
        .containsExactly(version("a/2"), version("b/c/1"), version("z"));
    assertThat(
            listings.knownVersions(
                caches.volume, new ListPage.Query("a/", "", "", 1), TestedCaches.scope()))
        .containsExactly(version("a/1"));
    for (String delimiter : List.of("", "/")) {
      assertThat(
              listings.known(
                  caches.volume, new ListPage.Query("", delimiter, "", 9), TestedCaches.scope()))
          .isNull();
    }
  }

  @Test
  void fresh_pages_answer_a_recursive_listing_and_a_new_one_says_what_has_changed()
      throws Exception {
    start(1);
    long before = node.cache.clock.now() / 1_000;
    load("a/k", "b/k", "c/k", "d/k", "e/k");
    caches.pass(Duration.ofSeconds(29));
    ListPage.Query all = new ListPage.Query("", "", "", 5);
    ListPage page = node.cache.listings.list(caches.volume, all, TestedCaches.scope());
    assertThat(page.entries()).hasSize(5);
    assertThat(page.isLast()).isTrue();
    assertThat(page.asOfEpochMillis()).isBetween(before, before + 100);
    assertThat(caches.bucket.requests()).containsOnly(0);

    caches.bucket.objects.putAll(Map.of("a/k", 2, "b/new", 1));
    caches.bucket.objects.remove("c/k");
    assertThat(
            node.cache
                .listings
                .load(caches.volume, all, ReadScope.of(TrafficClass.WARM_UP, Duration.ofMinutes(1)))
                .changes())
        .isEqualTo(
            PageChanges.newBuilder()
                .setAdded(1)
                .setChanged(1)
                .setDeleted(1)
                .setContradicted(4)
                .build());
    assertThat(caches.client(0).findNonBlocking(caches.volume, "a/k")).isNull();
    caches.beginOutage();
    assertThat(caches.names(0, "no/such/", "")).isEmpty();
  }

  @Test
  void a_renewal_leaves_out_the_facts_that_the_caller_holds_and_never_asks_the_bucket()
      throws Exception {
    start(1, "freshness", "ttl:12s");
    load("k");
    caches.pass(Duration.ofMinutes(1));
    PageRequest one = request(Need.READ, "k").build();
    PageRequest.Builder all =
        PageRequest.newBuilder()
            .addRenewals(one.toBuilder().setFactsTag(stored(node, "k").data().getFactsTag()))
            .addRenewals(one.toBuilder().setVolumeName("removed"))
            .addAllRenewals(Collections.nCopies(62, one));

    List<PageReply> replies = ask(all).getRenewalsList();

    assertThat(replies.get(0).getHasSameFacts()).isTrue();
    assertThat(replies.get(0).getPages(0).getFactsCount()).isZero();
    assertThat(replies.get(0).getLeaseMicros()).isEqualTo(2_000_000);
    assertThat(replies.get(1).getPagesCount()).isZero();
    assertThat(replies.get(2).getPages(0).getFactsCount()).isOne();
    assertThat(caches.bucket.requests()).containsOnly(0);
    for (var bad :
        List.of(
            all.addRenewals(one),
            request(Need.ENTRY, "d/k"),
            request(Need.STAT, "d/"),
            request(Need.LISTING, "").setPrefix("d/"),
            request(Need.LISTING, "z").setPrefix("a"))) {
      assertThatIllegalArgumentException().isThrownBy(() -> ask(bad));
    }
  }

  @Test
  void a_mount_binds_no_rejected_version_and_only_a_wait_for_a_warm_name_is_counted()
      throws Exception {
    start(1);
    load("k");
    caches.isResident = false;
    ask(request(Need.READ, "k"));
    ask(request(Need.BIND, "k"));
    assertThat(caches.bucket.requests()).containsExactly(2, 0, 0);
    assertThat(caches.counters.originWaits.sum()).isZero();
    for (boolean isResident : List.of(true, false)) {
      caches.isResident = isResident;
      assertThat(ask(request(Need.BIND, "k")).hasTrouble()).isFalse();
    }
    assertThat(caches.bucket.requests()).as("a yes is remembered").containsOnly(0);

    node.volumes.reject(Set.of(version("k")));
    assertThat(ask(request(Need.BIND, "k")).getTrouble().getMessage())
        .contains("did not match its hash");
    caches.pass(TestedCaches.FRESHNESS);
    long begun = System.nanoTime();
    assertThat(ask(request(Need.READ, "k")).hasTrouble()).isFalse();
    assertThat(caches.counters.originWaits.sum()).isOne();
    assertThat(caches.counters.originWaitNanos.sum()).isBetween(1L, System.nanoTime() - begun);
  }

  @Test
  void the_first_block_is_fetched_with_the_version_unless_it_is_here_or_empty() throws Exception {
    start(1);
    caches.bucket.objects.putAll(Map.of("k", 1, "empty", 0));
    List<Version> adopted = new CopyOnWriteArrayList<>();
    Volume volume = node.volumes.byName("data");
    ReadScope scope = TestedCaches.scope();
    FirstBlocks first =
        new FirstBlocks(
            new FirstBlocks.Blocks(
                _ -> !adopted.isEmpty(), (version, _, _, _) -> adopted.add(version)),
            node.cluster::view,
            node.cache.clock,
            Duration.ofMinutes(1));

    for (int i = 0; i < 2; i++) {
      FirstReply reply = first.answer(volume, "k", version("k"), scope);
      assertThat(reply.getVersion().getSize()).isOne();
      assertThat(reply.getAgeMicros()).isZero();
    }
    assertThat(first.answer(volume, "empty", null, scope).hasVersion()).isTrue();
    assertThat(first.answer(volume, "absent", null, scope))
        .isEqualTo(FirstReply.getDefaultInstance());
    assertThat(adopted).containsExactly(version("k"));
    assertThat(caches.bucket.requests()).containsExactly(3, 1, 0);
    assertThat(first.deadlineNanos(volume) - System.nanoTime()).isBetween(0L, 60_000_000_000L);

    caches.bucket.refusal = OriginException.Kind.THROTTLED;
    assertThat(first.answer(volume, "k", null, scope).getTrouble().getMessage())
        .isEqualTo("scripted THROTTLED");
    assertThat(caches.bucket.requests()).containsExactly(1, 0, 0);
    caches.bucket.refusal = null;
    caches.bucket.beforeNext.set(() -> {
      throw new StackOverflowError();
    });
    assertThat(first.answer(volume, "k", null, scope).hasTrouble()).isTrue();
    assertThat(first.answer(volume, "k", null, scope).hasVersion())
        .as("an error leaves no request that hangs")
        .isTrue();
  }

  @Test
  void pages_lie_with_two_owners_who_ask_each_other_only_while_the_members_settle()
      throws Exception {
    start(3, "freshness", "immutable");
    load("k");
    node = caches.ownerOf("k");
    assertThat(caches.nodes)
        .filteredOn(one -> stored(one, "k").size() == 1)
        .hasSize(2)
        .contains(node);
    caches.calls.clear();
    ask(request(Need.ENTRY, "k"));
    ask(request(Need.ENTRY, "k"));
    assertThat(caches.calls).containsExactly("GetPages", "GetPages");
    node.cache.pages.unsettle();
    ask(request(Need.ENTRY, "k"));
    assertThat(caches.calls).hasSize(4);
    node.cache.pages.unsettle();
    caches.pass(Duration.ofMinutes(1));
    ask(request(Need.ENTRY, "k"));
    assertThat(caches.calls).hasSize(4);

    node.cluster.edit(node.id, its -> its.setDraining(true));
    caches.awaitRings(() ->
        caches.nodes.stream()
            .allMatch(one -> one.cluster.view().ring().owningMembers().size() == 2));
    caches.nodes.forEach(one -> one.refused = Set.of("OfferPages"));
    caches.handOff();
    assertThat(stored(node, "k").size()).as("nobody has taken it").isOne();
    caches.nodes.forEach(one -> one.refused = Set.of());
    caches.handOff();
    assertThat(caches.nodes)
        .filteredOn(one -> stored(one, "k").size() == 1)
        .hasSize(2)
        .doesNotContain(node);
    assertThat(caches.nodes).allMatch(one -> one.cache.store.unsentRanges() == 0);
  }

  @Test
  void evidence_keeps_its_age_when_the_senders_clock_is_ahead() throws Exception {
    start(1);
    for (boolean isCopy : List.of(true, false)) {
      for (long ahead : List.of(50_000L, 500_000L)) {
        long now = node.cache.clock.now();
        String prefix = isCopy + "-" + ahead + "/";
        Span span = new Span(now - 1_000, now - 1_000);
        node.cache.pages.take(
            PageOffer.newBuilder()
                .setIsCopy(isCopy)
                .setNow(now + ahead)
                .addPages(Page.of(folder(prefix), "", Folder.END, span, List.of()).data())
                .build());

        long shift = isCopy && ahead < 100_000 ? 0 : ahead;
        assertThat(span.sent() - stored(node, prefix).listed().sent())
            .isBetween(shift - 1_000, shift);
      }
    }
  }

  @Test
  void the_deepest_path_gives_a_folder_its_freshness_and_the_longest_one_below_a_child()
      throws Exception {
    start(1);
    Duration second = Duration.ofSeconds(1);
    caches.freshness.replace(
        Map.of(
            "/data",
            second,
            "/data/a/",
            second.multipliedBy(2),
            "/data/a/b/x",
            second.multipliedBy(3),
            "/data/a/b/y",
            second.multipliedBy(4),
            "/data/a/k",
            second));
    PageReply reply = ask(request(Need.KNOWN, "a/k").setFolder("a/"));
    assertThat(reply.getFreshnessMicros()).isEqualTo(2_000_000);
    assertThat(reply.getFreshnessMicrosByNameMap())
        .isEqualTo(Map.of("a/b/", 4_000_000L, "a/k", 1_000_000L, "a/k/", 2_000_000L));
  }

  @Test
  void a_new_version_is_in_the_files_of_both_owners_before_a_reader_sees_it() throws Exception {
    start(2);
    load("k");
    caches.nodes.forEach(one -> one.cache.store.commit());
    caches.bucket.objects.put("k", 2);
    caches.pass(Duration.ofMinutes(2));

    assertThat(caches.open(0, "k")).isEqualTo(2);

    for (Node one : caches.nodes) {
      Path killed = Files.copy(one.file(), folder.resolve(one.id + ".killed"));
      Files.createFile(folder.resolve(one.id + ".killed.in-use"));
      try (PageStore left = new PageStore(killed, 1 << 30, one.cache.clock)) {
        assertThat(left.read(folder(""), "k", "", 1).getFirst().fact("k").entry().size())
            .isEqualTo(2);
      }
    }
  }

  @Test
  void a_wait_for_a_warm_name_counts_also_when_the_bucket_refuses() throws Exception {
    start(1);
    load("k");
    caches.pass(TestedCaches.FRESHNESS);
    caches.bucket.refusal = OriginException.Kind.DENIED;
    long begun = System.nanoTime();

    assertThat(ask(request(Need.ENTRY, "k")).hasTrouble()).isTrue();

    assertThat(caches.counters.originWaits.sum()).isOne();
    assertThat(caches.counters.originWaitNanos.sum()).isBetween(1L, System.nanoTime() - begun);
  }

  @Test
  void a_reply_tells_how_long_no_folder_has_come_or_gone() throws Exception {
    start(1);
    assertThat(ask(request(Need.KNOWN, "k")).getCalmMicros()).isGreaterThan(1L << 50);
    load("a/k", "b/k");
    caches.pass(Duration.ofSeconds(40));
    caches.open(0, "a/k");
    assertThat(ask(request(Need.KNOWN, "k")).getCalmMicros() / 1_000_000).isEqualTo(40);

    caches.bucket.objects.remove("b/k");
    ask(request(Need.LISTING, ""));

    assertThat(ask(request(Need.KNOWN, "k")).getCalmMicros() / 1_000_000).isZero();
  }

  @Test
  void a_listing_ends_before_its_first_old_page() throws Exception {
    start(1);
    load(IntStream.range(1_000, 1_500).mapToObj(Integer::toString).toArray(String[]::new));
    caches.pass(TestedCaches.FRESHNESS);
    ask(request(Need.LISTING, "").setMaxNames(125));

    PageReply reply = ask(request(Need.LISTING, "").setMaxNames(1_000));

    assertThat(reply.getPagesList()).extracting(page -> page.getFactsCount()).containsExactly(125);
    assertThat(caches.bucket.requests()).containsExactly(0, 0, 1);
  }
}
