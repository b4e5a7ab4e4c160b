package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.membership.Views;
import io.blockring.node.metadata.TestedCaches.Node;
import io.blockring.wire.v1.Vote;
import io.blockring.wire.v1.VoteRequest;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Votes, fences and marks, on a simulated clock. */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class QuorumTest {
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

  @Test
  void an_owner_lapses_before_its_votes_end_and_then_distrusts_what_it_knew() throws Exception {
    start(3, "writable", "true");
    Quorum quorum = node.cache.quorum;
    long since = quorum.right().since();
    caches.nodes.get(1).cutOff();
    caches.run(Duration.ofSeconds(5));
    caches.askForVotes();
    assertThat(quorum.right().since()).as("two of three votes suffice").isEqualTo(since);
    assertThat(quorum.right().leftMicros()).isBetween(3_950_000L, 3_960_000L);

    caches.nodes.get(2).cutOff();
    caches.pass(Duration.ofSeconds(19));
    caches.askForVotes();
    assertThat(quorum.right().isHeld()).isFalse();
    assertThat(quorum.trouble()).isNull();
    caches.pass(Duration.ofSeconds(1));
    assertThat(quorum.trouble()).contains("has 1 of the 2 votes", "n1", "n2").doesNotContain("n0");

    caches.nodes.get(2).refused = Set.of();
    long lapsed = node.cache.clock.now();
    caches.askForVotes();
    assertThat(quorum.right().since()).isBetween(lapsed, node.cache.clock.now());
  }

  @Test
  void a_fence_needs_half_of_the_witnesses_and_waits_for_their_last_votes() throws Exception {
    start(3, "writable", "true");
    Quorum quorum = node.cache.quorum;
    Roster roster = quorum.awaitRoster(TestedCaches.scope());
    Node fenced = caches.nodes.get(1);
    fenced.refused = Set.of("Fence");
    Duration begun = caches.now();

    assertThat(quorum.fence(roster, "n1")).isTrue();
    assertThat(caches.now().minus(begun).toMillis()).isBetween(4_030L, 4_050L);
    assertThat(fenced.cache.quorum.right().isHeld()).isFalse();
    assertThat(quorum.right().isHeld()).isTrue();
    assertThat(fenced.cache.quorum.awaitRoster(ReadScope.forReader(0)))
        .as("it may write")
        .isNotNull();

    caches.nodes.get(2).refused = Set.of("Fence");
    assertThat(quorum.fence(roster, "n1")).isFalse();
    assertThat(caches.counters.fences.sum()).isOne();

    Folder root = new Folder(caches.volume.id(), "");
    String standIn = roster.standIn(root, "k", node.cluster.view()).orElseThrow().id();
    caches.vote();
    for (Node one : caches.nodes) {
      assertThat(
              List.of(
                  one.cache.quorum.isOwner(root, "k"), one.cache.quorum.right(root, "k").isHeld()))
          .containsOnly(!one.id.equals(standIn));
    }
  }

  @Test
  void a_split_is_a_new_roster_that_gets_no_vote_for_one_term() throws Exception {
    start(1, "writable", "true");
    Quorum quorum = node.cache.quorum;
    String old = quorum.awaitRoster(TestedCaches.scope()).fingerprint;
    caches.pass(Duration.ofMinutes(10));
    caches.askForVotes();
    assertThat(quorum.maySplit(caches.volume.id())).isTrue();

    Placement.split(node.state, new Folder(caches.volume.id(), ""), "m");
    caches.pass(Duration.ofSeconds(3));
    caches.askForVotes();
    Duration begun = caches.now();

    assertThat(quorum.right().isHeld() || quorum.maySplit(caches.volume.id())).isFalse();
    assertThat(quorum.awaitRoster(TestedCaches.scope()).fingerprint).isNotEqualTo(old);
    assertThat(caches.now().minus(begun).toMillis()).isBetween(3_999L, 5_100L);
    caches.pass(Duration.ofMinutes(1));
    assertThat(quorum.vote(VoteRequest.newBuilder().setRoster(old).build()).getVote())
        .isEqualTo(Vote.REFUSED);
  }

  @Test
  void half_of_the_seats_overlap_with_every_majority_and_read_only_volumes_need_none()
      throws Exception {
    start(1);
    caches.pass(Duration.ofMinutes(1));
    assertThat(node.cache.quorum.renew()).isEmpty();
    assertThat(node.cache.quorum.trouble()).isNull();
    assertThat(
            Stream.of(1, 2, 3, 4, 20)
                .map(count ->
                    new Roster(new Placement(Views.of(count, 0), Map.of()), _ -> true, false))
                .map(roster -> roster.majority() + "/" + roster.half()))
        .containsExactly("1/1", "2/1", "2/2", "3/2", "4/4");
    assertThat(new Roster(node.cache.pages.placement(), _ -> true, true).majority())
        .as("the survivor of two")
        .isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 0, false",
    "2, 0, false",
    "2, 1, true",
    "3, 0, false",
    "3, 1, true",
    "4, 1, false",
    "4, 2, true"
  })
  void writes_need_a_member_only_while_too_many_others_are_away(
      int count, int away, boolean isNeeded) throws Exception {
    start(1);
    var view = Views.of(count, away);
    Roster roster = new Roster(new Placement(view, Map.of()), _ -> true, false);

    assertThat(roster.needs("n0", view.members())).isEqualTo(isNeeded);
  }

  @Test
  void no_lease_outlasts_its_owners_votes() throws Exception {
    start(1, "writable", "true");
    MetadataClient mount = node.newClient();
    List<Long> leases = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      caches.open(mount, "k");
      leases.add(caches.repliesToClients.remove().getLeaseMicros() / 100_000);
      caches.pass(Duration.ofSeconds(3));
    }
    assertThat(leases).containsExactly(20L, 9L, 0L);
  }

  private void take(String id, Outcome outcome, Stream<String> keys) throws InterruptedException {
    WriteMark.Builder mark = WriteMark.newBuilder().setId(id).setOutcome(outcome);
    keys.forEach(
        key -> mark.addKeysBuilder().setVolumeId(caches.volume.id().toString()).setKey(key));
    node.cache.marked.take(mark.setNow(node.cache.clock.now()).build());
  }

  private MarkedKeys.Marked marked(String prefix) {
    return node.cache.marked.in(new Folder(caches.volume.id(), prefix));
  }

  @Test
  void a_name_is_marked_until_its_last_write_ends_and_a_late_beginning_marks_nothing()
      throws Exception {
    start(1, "writable", "true");
    for (String id : List.of("one", "two", "two")) {
      take(id, Outcome.RUNNING, Stream.of("d/k"));
    }
    assertThat(node.cache.marked.count()).isEqualTo(4);
    take("one", Outcome.KEPT, Stream.of());
    node.cache.expire();
    assertThat(marked("d/")).isEqualTo(new MarkedKeys.Marked(List.of("d/k"), false));
    assertThat(node.cache.store.marks()).containsOnlyKeys("two");

    take("two", Outcome.WRITTEN, Stream.of("d/k"));
    take("one", Outcome.RUNNING, Stream.of("d/k"));
    assertThat(marked("d/").names()).isEmpty();
    assertThat(node.cache.store.marks()).isEmpty();
  }

  @Test
  void late_beginnings_mark_nothing_after_more_writes_than_a_node_remembers() throws Exception {
    start(1, "writable", "true");
    for (int write = 0; write < 12_000; write++) {
      take("old" + write, Outcome.KEPT, Stream.of());
    }
    caches.pass(Duration.ofMinutes(2));
    caches.askForVotes();
    for (int write = 0; write < 500; write++) {
      take("new" + write, Outcome.KEPT, Stream.of());
    }

    for (int write = 0; write < 500; write++) {
      take("new" + write, Outcome.RUNNING, Stream.of("d/k" + write));
    }
    assertThat(marked("d/")).isEqualTo(new MarkedKeys.Marked(List.of(), false));
  }

  @Test
  void too_many_marks_cover_their_folders_and_then_the_volume() throws Exception {
    start(1, "writable", "true");
    take(
        "many",
        Outcome.RUNNING,
        IntStream.range(0, MarkedKeys.MAX_IN_FOLDER).mapToObj(i -> "d/" + i));
    assertThat(marked("d/").isWhole()).isFalse();
    take("more", Outcome.RUNNING, Stream.of("d/k"));
    assertThat(marked("d/").isWhole()).isTrue();
    take("many", Outcome.KEPT, Stream.of());

    // This key counts as 45,002 names, and its folders as 15,002.
    String heavy = "x".repeat(3_000_000) + "/k";
    assertThatThrownBy(() -> take("", Outcome.RUNNING, Stream.of(heavy, heavy + 2)))
        .hasMessageContaining("more than 50000 names");
    for (int write = 0; write < 5; write++) {
      assertThat(marked("other/").isWhole()).isFalse();
      take("heavy" + write, Outcome.RUNNING, Stream.of(heavy));
    }
    assertThat(marked("other/").isWhole()).isTrue();
    for (int write = 0; write < 4; write++) {
      take("heavy" + write, Outcome.KEPT, Stream.of());
    }

    caches.pass(MarkedKeys.LIFETIME);
    caches.vote();
    long before = node.cache.clock.now();
    node.cache.expire();
    assertThat(node.cache.quorum.right().since()).isGreaterThan(before);
    assertThat(node.cache.marked.count()).isZero();
    assertThat(node.cache.store.marks()).isEmpty();
  }

  @Test
  void a_new_key_leaves_the_folders_above_it_alone_once_all_copies_have_them() throws Exception {
    start(1, "writable", "true");
    caches.bucket.objects.put("d/old", 1);
    caches.load("");
    caches.mark("d/a", Outcome.RUNNING);
    assertThat(marked("").names()).containsExactly("d/");
    caches.mark("d/a", Outcome.WRITTEN);

    caches.run(Duration.ofSeconds(3));
    caches.mark("d/b", Outcome.RUNNING);
    assertThat(marked("").names()).isEmpty();

    caches.vote();
    caches.mark("d/c", Outcome.RUNNING);
    assertThat(marked("").names()).as("after a lapse").containsExactly("d/");
  }

  @Test
  void the_late_end_of_a_write_does_not_undo_a_later_one_at_a_lapsed_owner() throws Exception {
    start(1, "writable", "true");
    WriteMark.Builder late =
        WriteMark.newBuilder()
            .setId("late")
            .setOutcome(Outcome.DELETED)
            .setNow(node.cache.clock.now());
    late.addKeysBuilder().setVolumeId(caches.volume.id().toString()).setKey("k");
    caches.bucket.objects.put("k", 2);
    caches.mark("k", Outcome.WRITTEN);
    caches.beginOutage();

    node.cache.marked.take(late.build());

    assertThat(caches.open(0, "k")).isEqualTo(2);
  }

  @Test
  void a_lone_owner_that_has_just_regained_its_vote_answers_in_an_outage() throws Exception {
    start(1, "writable", "true");
    caches.bucket.objects.put("k", 1);
    caches.open(0, "k");
    caches.beginOutage();
    caches.vote();
    node.cache.pages.unsettle();

    assertThat(caches.open(0, "k")).isOne();
  }

  @Test
  void only_the_owners_of_a_name_keep_its_mark() throws Exception {
    start(3, "writable", "true");
    Folder root = new Folder(caches.volume.id(), "");

    caches.mark("k", Outcome.RUNNING);

    for (Node one : caches.nodes) {
      assertThat(one.cache.marked.count()).isEqualTo(one.cache.quorum.isOwner(root, "k") ? 1 : 0);
    }
  }

  @Test
  void the_expiry_makes_room_for_new_leases() throws Exception {
    start(1, "writable", "true");
    Folder heavy = new Folder(caches.volume.id(), "x".repeat(2 * Leases.MAX_LEASES) + "/");
    for (int holder = 1; holder <= 100; holder++) {
      node.cache.leases.grant(holder, heavy, 1, false);
    }
    assertThat(node.cache.leases.grant(101, heavy, 1, false)).isZero();
    caches.pass(Duration.ofSeconds(1));

    node.cache.expire();

    assertThat(node.cache.leases.grant(101, heavy, 1, false)).isOne();
  }

  @Test
  void an_owner_asks_the_other_holders_again_only_after_a_lapse() throws Exception {
    start(2, "writable", "true");
    Folder root = new Folder(caches.volume.id(), "");
    node.cache.pages.read(root, "k", "", 1, false);
    caches.askForVotes();
    caches.calls.clear();
    node.cache.pages.read(root, "k", "", 1, false);
    assertThat(caches.calls).doesNotContain("GetPages");

    caches.pass(Duration.ofSeconds(5));
    assertThatThrownBy(() -> node.cache.quorum.awaitRoster(ReadScope.forReader(0)))
        .hasMessageContaining("has 0 of the 1 votes");
    caches.vote();
    node.cache.pages.read(root, "k", "", 1, false);

    assertThat(caches.calls).contains("GetPages");
  }
}
