package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.node.metadata.TestedCaches.Node;
import io.blockring.node.write.WriteMarks;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * docs/design/writes.md, with real control ports. The volume is immutable, so only the protocol
 * makes anybody ask the bucket again. The clock is simulated.
 */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class WriteLeasesTest {
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final String KEY = "k";

  @TempDir private Path folder;
  private TestedCaches caches;

  private void start(int nodes) throws Exception {
    caches = new TestedCaches(folder, "freshness", "immutable", "writable", "true");

    caches.add(nodes).bucket.objects.put(KEY, 1);
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  private WriteMarks.Mark begin(Node writer, Duration timeout) throws IOException {
    return new WriteMarks(writer.cluster::view, writer.cache, timeout)
        .begin(
            List.of(new ObjectName(caches.volume.id(), KEY)), false, OwnLease.getDefaultInstance());
  }

  private void end(WriteMarks.Mark mark, int version) throws IOException {
    caches.bucket.objects.put(KEY, version);
    mark.end(
        Outcome.WRITTEN,
        new ListPage.Entry("", false, version, MemoryBucket.etag(version), 1_000L * version));
  }

  private void write(Node writer, int version) throws IOException {
    end(begin(writer, WAIT), version);
  }

  private int open(MetadataClient client) {
    try {
      return caches.open(client, KEY);
    } catch (ReadException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns when a client answers from a leased copy. */
  private void awaitLease(MetadataClient client, int version) throws Exception {
    caches.vote();
    // The first name of a folder ends all leases that are on their way.
    assertThat(List.of(open(client), open(client))).containsOnly(version);
    assertThat(client.openNonBlocking(caches.volume, KEY)).isNotNull();
  }

  private Node otherThan(Node node) {
    return caches.nodes.get((caches.nodes.indexOf(node) + 1) % caches.nodes.size());
  }

  @Test
  void mounts_answer_from_leases_and_show_a_write_at_once_even_if_they_do_not_listen()
      throws Exception {
    start(3);
    Node owner = caches.ownerOf(KEY);
    MetadataClient mount = owner.newClient();
    awaitLease(mount, 1);
    write(otherThan(owner), 2);
    assertThat(open(mount)).isEqualTo(2);
    assertThat(mount.showsWrites(caches.volume)).isTrue();

    AtomicInteger version = new AtomicInteger(2);
    for (long waited = -1; waited != caches.counters.leasesWaitedOut.sum(); ) {
      awaitLease(mount, version.get()); // On a busy host a confirmation may come too late.
      waited = caches.counters.leasesWaitedOut.sum();
      write(otherThan(owner), version.incrementAndGet());
    }

    owner.refused = Set.of("AwaitRevocations");
    MetadataClient deaf = owner.newClient();
    awaitLease(deaf, version.get());
    write(otherThan(owner), 100);
    assertThat(open(deaf)).isEqualTo(100);
  }

  @Test
  void only_the_write_of_a_marker_ends_a_lease_for_it() throws Exception {
    start(1);
    caches.bucket.objects.put("ann/", 1);
    MetadataClient markers = caches.ownerOf(KEY).cache.markers;
    caches.open(0, "ann/");
    markers.openSettled(caches.volume, "ann/", TestedCaches.scope());
    caches.mark("ann/x", Outcome.DELETED);
    assertThat(markers.openNonBlocking(caches.volume, "ann/")).isNotNull();

    caches.bucket.objects.put("ann/", 2);
    caches.mark("ann/", Outcome.WRITTEN);

    assertThat(markers.openSettled(caches.volume, "ann/", TestedCaches.scope()))
        .extracting("size")
        .isEqualTo(2L);
  }

  @Test
  void a_listed_marker_does_not_pass_for_one_without_an_owner_in_an_outage() throws Exception {
    start(1);
    caches.bucket.objects.put("ann/", 1);
    caches.names(0, "ann/", "/");
    caches.beginOutage();

    assertThat(caches.open(0, "ann/")).isEqualTo(1);
    assertThatThrownBy(() ->
            caches
                .ownerOf(KEY)
                .cache
                .markers
                .openSettled(caches.volume, "ann/", TestedCaches.scope()))
        .isInstanceOf(ReadException.class);
  }

  @Test
  void a_mount_shows_its_own_write_although_its_lease_is_not_revoked() throws Exception {
    start(1);
    Node owner = caches.ownerOf(KEY);
    owner.refused = Set.of("AwaitRevocations");
    MetadataClient mount = owner.newClient();
    awaitLease(mount, 1);
    ObjectName name = new ObjectName(caches.volume.id(), KEY);
    OwnLease.Builder own = OwnLease.newBuilder().setHolder(mount.holder());
    own.getKeyBuilder().setVolumeId(name.volume().toString()).setKey(KEY);

    Runnable end = mount.beginWrite(name);
    assertThat(mount.openNonBlocking(caches.volume, KEY)).isNull();
    end(
        new WriteMarks(owner.cluster::view, owner.cache, WAIT)
            .begin(List.of(name), false, own.build()),
        2);
    end.run();

    assertThat(open(mount)).isEqualTo(2);
    assertThat(caches.counters.leasesWaitedOut.sum()).isZero();
  }

  @Test
  void a_reader_gets_true_answers_while_another_has_filled_the_table_of_leases() throws Exception {
    start(1);
    Node owner = caches.ownerOf(KEY);
    Folder other = new Folder(caches.volume.id(), "other/");
    long hour = TimeUnit.HOURS.toMicros(1);
    for (int holder = 1; holder <= Leases.MAX_LEASES; holder++) {
      owner.cache.leases.grant(holder, other, hour, false);
    }
    MetadataClient mount = owner.newClient();

    assertThat(open(mount)).isEqualTo(1);
    assertThat(mount.openNonBlocking(caches.volume, KEY)).as("it has no lease").isNull();
    write(owner, 2);
    assertThat(open(mount)).isEqualTo(2);
  }

  @Test
  void an_owner_that_is_cut_off_shows_the_write_takes_none_and_forgets_what_it_knew()
      throws Exception {
    start(3);
    Node owner = caches.ownerOf(KEY);
    MetadataClient mount = owner.newClient();
    awaitLease(mount, 1);
    assertThat(open(owner.cache.client)).isOne();
    owner.cutOff();

    write(otherThan(owner), 2);

    assertThat(List.of(open(mount), open(owner.cache.client))).containsOnly(2);

    assertThatThrownBy(() -> begin(owner, Duration.ofMillis(1)))
        .hasMessageContaining("of the 2 votes that it needs");
    write(otherThan(owner), 3);
    owner.refused = Set.of("OfferPages");
    caches.run(Duration.ofSeconds(7));
    assertThat(owner.cache.quorum.right().isHeld()).isTrue();
    caches.nodes.forEach(node -> node.refused = Set.of("OfferPages", "GetPages"));
    assertThat(open(owner.cache.client)).isEqualTo(3);
  }

  @Test
  void an_owner_that_only_the_writer_cannot_reach_is_fenced_and_can_still_write() throws Exception {
    start(3);
    Node owner = caches.ownerOf(KEY);
    WriteMarks.Mark mark = begin(otherThan(owner), WAIT);
    mark.cancel();
    awaitLease(owner.cache.client, 1);
    owner.refused = Set.of("MarkWrite", "OfferPages");

    write(otherThan(owner), 2);

    assertThat(open(owner.cache.client)).isEqualTo(2);
    assertThat(caches.counters.fences.sum()).isPositive();
    write(owner, 3);
    assertThat(open(otherThan(owner).cache.client)).isEqualTo(3);
  }

  @Test
  void two_members_read_and_write_with_one_down_and_it_shows_that_in_an_outage() throws Exception {
    start(2);
    Node owner = caches.ownerOf(KEY);
    Node other = otherThan(owner);
    awaitLease(other.cache.client, 1);
    owner.stop();

    write(other, 2);

    assertThat(open(other.cache.client)).isEqualTo(2);
    caches.bucket.refusal = OriginException.Kind.UNAVAILABLE;
    owner.start();
    caches.beginOutage();
    assertThat(open(owner.cache.client)).isEqualTo(2);
  }

  @Test
  void an_owner_that_is_back_serves_no_old_page_in_its_own_outage_before_it_has_heard_another()
      throws Exception {
    start(3);
    Node owner = caches.ownerOf(KEY);
    awaitLease(owner.cache.client, 1);
    owner.cutOff();
    write(otherThan(owner), 2);
    caches.beginOutage();
    caches.nodes.forEach(node -> node.refused = Set.of("OfferPages", "GetPages"));
    caches.vote();
    assertThatThrownBy(() -> caches.open(owner.cache.client, KEY))
        .isInstanceOf(ReadException.class);

    caches.nodes.forEach(node -> node.refused = Set.of("OfferPages"));
    assertThat(open(owner.cache.client)).isEqualTo(2);
  }

  @Test
  void a_mark_outlasts_its_owners_process() throws Exception {
    start(1);
    Node only = caches.nodes.getFirst();
    begin(only, WAIT);
    only.stop();
    only.start();
    caches.run(Duration.ofSeconds(7));
    assertThat(only.cache.quorum.right().isHeld()).isTrue();
    assertThat(open(only.cache.client)).isOne();

    caches.bucket.objects.put(KEY, 2); // The bucket ends the write of the dead process.

    assertThat(open(only.cache.client)).isEqualTo(2);
  }

  @Test
  void a_write_reaches_the_owners_that_the_ring_has_named_since_its_beginning() throws Exception {
    start(3);
    Node first = caches.ownerOf(KEY);
    WriteMarks.Mark mark = begin(first, WAIT);
    Set<String> before = owners(first);
    before.forEach(id -> first.cluster.edit(id, its -> its.setWeight(0).setWeightIsPinned(true)));
    Node last =
        caches.nodes.stream().filter(one -> !before.contains(one.id)).findAny().orElseThrow();
    caches.awaitRings(
        () -> caches.nodes.stream().allMatch(one -> owners(one).equals(Set.of(last.id))));
    awaitLease(last.cache.client, 1);

    end(mark, 2);

    assertThat(open(last.cache.client)).isEqualTo(2);
  }

  private Set<String> owners(Node node) {
    Placement placement = node.cache.pages.placement();
    return placement.owners(placement.shardOf(Folder.ofKey(caches.volume.id(), KEY), KEY));
  }

  @Test
  void a_node_that_never_reached_its_cluster_takes_no_write_and_asks_the_bucket() throws Exception {
    caches = new TestedCaches(folder, "freshness", "immutable", "writable", "true");
    caches.moreSeeds = List.of(new ControlAddress("127.0.0.1", 1));
    Node lone = caches.add(1).nodes.getFirst();

    assertThatThrownBy(() -> begin(lone, Duration.ofMillis(1)))
        .hasMessageContaining("never reached [127.0.0.1:1] of cluster.join");
    for (int version = 1; version <= 2; version++) {
      caches.bucket.objects.put(KEY, version);
      assertThat(open(lone.cache.client)).isEqualTo(version);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 12})
  @Tag("long")
  void a_write_calls_only_the_two_owners_twice(int members) throws Exception {
    caches = new TestedCaches(folder, "writable", "true").add(members);
    Node writer =
        caches.nodes.stream().filter(one -> !owners(one).contains(one.id)).findAny().orElseThrow();
    caches.calls.clear();

    write(writer, 1);

    assertThat(caches.calls).containsOnly("MarkWrite").hasSize(4);
  }

  @Test
  @Tag("long")
  void writes_with_unknown_outcomes_never_refuse_another_and_cost_only_their_folders()
      throws Exception {
    caches = new TestedCaches(folder, "freshness", "immutable", "writable", "true").add(1);
    Node only = caches.nodes.getFirst();
    caches.bucket.objects.putAll(Map.of("other/k", 1, "team/k", 1));
    assertThat(List.of(caches.open(0, "other/k"), caches.open(0, "team/k"))).containsOnly(1);
    for (int write = 0; write < 60; write++) {
      abandon(only, write, i -> "team/" + i);
    }
    assertThat(only.cache.marked.count()).isLessThan(MarkedKeys.MAX_NAMES / 10);

    write(only, 2);
    caches.bucket.objects.putAll(Map.of("other/k", 2, "team/k", 2));
    assertThat(caches.open(0, "other/k")).as("is still cached").isOne();
    assertThat(caches.open(0, "team/k")).isEqualTo(2);

    for (int write = 0; write < 60; write++) {
      abandon(only, 100 + write, i -> "spread/" + i + "/k");
    }
    assertThat(only.cache.marked.count()).isLessThan(2 * MarkedKeys.MAX_NAMES + 120);
    assertThatThrownBy(() -> abandon(only, 0, i -> i + "/a".repeat(100)))
        .hasMessageContaining("more than 50000 names");
    write(only, 3);
    caches.bucket.objects.put("team/k", 3);
    caches.pass(MarkedKeys.LIFETIME);
    only.cache.expire();
    caches.vote();
    assertThat(only.cache.marked.count()).isZero();
    assertThat(caches.open(0, "team/k")).isEqualTo(3);
  }

  /** Begins a DeleteObjects of 1,000 new keys, and never ends it. */
  private void abandon(Node writer, int number, IntFunction<String> key) throws IOException {
    List<ObjectName> keys =
        IntStream.range(1_000 * number, 1_000 * (number + 1))
            .mapToObj(i -> new ObjectName(caches.volume.id(), key.apply(i)))
            .toList();
    new WriteMarks(writer.cluster::view, writer.cache, WAIT)
        .begin(keys, true, OwnLease.getDefaultInstance());
  }
}
