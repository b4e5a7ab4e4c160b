package io.blockring.client.metadata;

import static io.blockring.client.metadata.PagesTest.FOLDER;
import static io.blockring.client.metadata.PagesTest.SECOND;
import static io.blockring.client.metadata.PagesTest.at;
import static io.blockring.client.metadata.PagesTest.headed;
import static io.blockring.client.metadata.PagesTest.listed;
import static io.blockring.client.metadata.PagesTest.listing;
import static io.blockring.client.metadata.PagesTest.single;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.metadata.Fact.Trust;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One process and its copies, with a scripted owner and a clock that only the test moves. */
@Timeout(60)
@SuppressWarnings("NullAway") // An unexpected null fails its test.
class MetadataClientTest {
  private static final VolumeInfo VOLUME =
      new VolumeInfo("data", PagesTest.VOLUME, 1 << 20, 1, Duration.ofSeconds(30));
  private static final long T = 1_000 * SECOND;

  private final ReadScope scope = ReadScope.forReader(60_000);
  private final List<Routes.Member> owners = new ArrayList<>(List.of(member("a")));
  private final List<PageRequest> asked = new CopyOnWriteArrayList<>();
  private final BlockingQueue<RevocationRequest> listening = new LinkedBlockingQueue<>();
  private final CompletableFuture<Revoked> revoked = new CompletableFuture<>();
  private volatile long micros = T;
  private Page page = listing(T, headed("d/a", 1, T), listed("d/b", 1, T), listed("d/c", 1, T));
  private UnaryOperator<PageReply.Builder> terms = same -> same;
  private ControlException.@Nullable Kind failure;
  private final MetadataClient client =
      new MetadataClient(
          new OwnerCalls(OwnerCallsTest.routes(owners), peer -> {}, () -> 0),
          this::answer,
          (owner, request) -> {
            listening.add(request);
            return (request.getTicket() == 0 ? revoked : new CompletableFuture<Revoked>()).join();
          },
          () -> micros * 1_000);

  private static Routes.Member member(String id) {
    return new Routes.Member(id, id, 1, 2, false, true);
  }

  private PageReply answer(Routes.Member owner, PageRequest request, ReadScope its)
      throws ControlException {
    asked.add(request);
    if (failure != null) {
      throw new ControlException(failure, "scripted", new IOException());
    }
    return request.getRenewalsCount() == 0
        ? reply(request)
        : PageReply.newBuilder()
            .addAllRenewals(request.getRenewalsList().stream().map(this::reply).toList())
            .build();
  }

  private PageReply reply(PageRequest request) {
    return terms
        .apply(
            PageReply.newBuilder()
                .addPages(page.data().toBuilder().setFolder(request.getFolder()))
                .setSince(micros)
                .setNow(micros)
                .setVolumeName("data")
                .setLeaseMicros(3 * SECOND)
                .setFreshnessMicros(30 * SECOND)
                .setCalmMicros(Validity.IMMUTABLE))
        .build();
  }

  private long open(String key) throws ReadException {
    return client.open(VOLUME, key, Namespace.Intent.READ, scope).size();
  }

  private boolean isLeased(String name) {
    return client.findNonBlocking(VOLUME, name) != null;
  }

  private Folders.Listing list() throws ReadException {
    return client.listFolder(VOLUME, "d/", "", scope);
  }

  private List<PageRequest> renewAfter(long pause) throws InterruptedException {
    micros += pause;
    asked.clear();
    client.renewLeases();
    return asked.stream().flatMap(one -> one.getRenewalsList().stream()).toList();
  }

  @Test
  void a_copy_answers_until_its_lease_ends() throws Exception {
    open("d/a");
    micros += 3 * SECOND - 1;
    Duration left = Duration.ofSeconds(27, 1_000);

    assertThat(client.openNonBlocking(VOLUME, "d/a"))
        .isNotNull()
        .isSameAs(client.openNonBlocking(VOLUME, "d/a"));
    assertThat(client.openNonBlocking(VOLUME, "d/b")).as("it lacks the headers").isNull();
    assertThat(client.findKnown(VOLUME, "d/x", scope)).isEqualTo(new Folders.Found(null, left));
    assertThat(client.openSettled(VOLUME, "d/x", scope)).isNull();
    assertThat(list().valid()).isEqualTo(left);
    assertThat(list().page().asOfEpochMillis()).isEqualTo(T / 1_000);
    assertThat(client.list(VOLUME, "d/", "", 2, scope).page().nextStartAfter()).isEqualTo("d/b");
    assertThat(client.list(VOLUME, "d/", "", 3, scope).page().isLast()).isTrue();
    assertThat(asked).extracting(PageRequest::getHolder).containsExactly(client.holder());

    micros++;
    assertThat(client.openNonBlocking(VOLUME, "d/a")).isNull();
    open("d/a");
    assertThat(asked.getLast().getNamesUsed()).isEqualTo(3);
  }

  @Test
  void a_lease_does_not_outlast_the_freshness() throws Exception {
    micros += 29 * SECOND;
    open("d/a");
    assertThat(client.openNonBlocking(VOLUME, "d/a")).isNotNull();

    micros += SECOND;
    assertThat(client.openNonBlocking(VOLUME, "d/a")).isNull();
    assertThat(client.listKnown(VOLUME, "d/", "", 9, scope).valid()).isZero();
    assertThat(asked).hasSize(1);
    list();
    assertThat(asked).hasSize(2);
  }

  @Test
  void background_work_and_direct_answers_leave_no_copy() throws Exception {
    ReadScope warmUp = ReadScope.of(TrafficClass.WARM_UP, Duration.ofMinutes(1));
    assertThat(client.listFolder(VOLUME, "d/", "", warmUp).page().entries().getFirst().identity())
        .hasToString("v:1");
    assertThat(isLeased("d/a")).isFalse();

    open("d/a");
    terms = one -> one.setIsDirect(true);
    client.open(VOLUME, "d/a", Namespace.Intent.BIND, scope);
    assertThat(isLeased("d/a")).isFalse();
    assertThat(client.find(VOLUME, "d/a", scope).valid()).isZero();
    assertThat(list().valid()).isZero();
  }

  @Test
  void the_names_that_follow_come_only_from_listed_copies() throws Exception {
    assertThat(client.following(VOLUME, "d/a", 5)).isEmpty();
    open("d/a");
    assertThat(client.following(VOLUME, "d/a", 1)).extracting("name").containsExactly("d/b");
    assertThat(client.following(VOLUME, "d/a", 5)).extracting("name").containsExactly("d/b", "d/c");
  }

  @Test
  void an_own_write_hides_its_key_and_the_listing_from_all_copies_before_its_end()
      throws Exception {
    Runnable end = client.beginWrite(new ObjectName(VOLUME.id(), "d/a"));
    list();
    list();
    assertThat(asked).hasSize(2);
    assertThat(List.of(isLeased("d/a"), isLeased("d/b"))).containsExactly(false, true);

    end.run();
    assertThat(isLeased("d/a")).isFalse();
    micros++;
    open("d/a");
    assertThat(isLeased("d/a")).isTrue();
  }

  @Test
  void a_revocation_ends_the_lease_before_it_is_confirmed() throws Exception {
    assertThat(client.showsWrites(VOLUME)).as("before the first reply").isTrue();
    terms = one -> one.setShowsWrites(true);
    open("d/a");
    assertThat(listening.take().getHolder()).isEqualTo(client.holder());
    assertThat(isLeased("d/a") && client.showsWrites(VOLUME)).isTrue();

    Revoked.Builder answer = Revoked.newBuilder().setTicket(7);
    answer.addFoldersBuilder().setVolumeId(VOLUME.id().toString()).setFolder("d/");
    revoked.complete(answer.build());

    assertThat(listening.take().getTicket()).isEqualTo(7);
    assertThat(isLeased("d/a")).isFalse();
    terms = same -> same;
    open("d/a");
    assertThat(client.showsWrites(VOLUME)).isFalse();
  }

  @Test
  void a_folder_that_has_come_or_gone_ends_the_leases_from_before() throws Exception {
    open("d/a");
    micros += 10;
    open("e/a");
    micros += 10;
    terms = one -> one.setCalmMicros(20);
    open("f/a");
    assertThat(List.of(isLeased("d/a"), isLeased("e/a"))).containsExactly(false, true);
    client.endLeases();
    assertThat(isLeased("f/a")).isFalse();
  }

  @Test
  void while_no_owner_answers_only_a_fresh_copy_that_has_missed_nothing_does() throws Exception {
    open("d/a");
    open("e/a");
    terms = one -> one.setShowsWrites(true);
    open("written/a");
    client.endLeases(new Folder(VOLUME.id(), "e/"));
    failure = ControlException.Kind.UNAVAILABLE;
    micros += 29 * SECOND;

    assertThat(open("d/a")).isOne();
    assertThatThrownBy(() -> open("e/a")).hasMessageContaining("a: scripted");
    assertThatThrownBy(() -> open("written/a")).hasMessageContaining("a: scripted");
    micros += SECOND;
    failure = ControlException.Kind.BUSY;
    assertThatThrownBy(() -> open("d/a")).hasMessage("scripted");
  }

  @Test
  void another_owner_cannot_take_a_process_back() throws Exception {
    open("d/a");
    owners.set(0, member("b"));
    page = single(headed("d/a", 9, T - 10));
    for (int lease = 0; lease < 2; lease++) {
      micros += 3 * SECOND;
      assertThat(open("d/a")).isOne();
    }

    page = single(headed("d/a", 9, T + 1));
    micros += 3 * SECOND;
    assertThatThrownBy(() -> open("d/a"))
        .hasMessage("/data/d/a has changed, and the origin has not said how");
    assertThat(asked.getLast().getAnew()).isTrue();
  }

  @Test
  void a_reply_that_was_overtaken_does_not_replace_the_later_one() throws Exception {
    open("d/a");
    page = single(headed("d/a", 9, T - 10));
    assertThat(client.open(VOLUME, "d/a", Namespace.Intent.BIND, scope).size()).isOne();
  }

  @Test
  void in_an_outage_old_facts_serve_for_one_lease_unless_they_are_being_written() throws Exception {
    micros += 60 * SECOND;
    terms =
        one -> {
          one.getTroubleBuilder().setMessage("away");
          return one.setIsOutage(true).addMarked("d/c");
        };
    assertThat(open("d/b")).isOne();
    assertThat(list().valid()).hasSeconds(3);
    assertThat(client.find(VOLUME, "d/b", scope).valid()).hasSeconds(3);
    assertThat(isLeased("d/c")).isFalse();
    assertThatThrownBy(() -> client.openAnew(VOLUME, "d/a", scope))
        .hasMessageContainingAll("/data/d/a: ", "away");
    assertThatThrownBy(() -> client.openSettled(VOLUME, "d/b", scope))
        .hasMessageContaining("does not answer");
    assertThat(renewAfter(2 * SECOND)).isEmpty();
  }

  @Test
  void a_listing_with_a_name_of_unknown_state_is_not_shown() throws Exception {
    page = listing(T, Fact.absent("d/a", at(T)).with(Trust.REPLACED));
    assertThat(client.listKnown(VOLUME, "d/", "", 9, scope)).isNull();
    assertThat(client.findKnown(VOLUME, "d/a", scope)).isNull();
    assertThatThrownBy(this::list).hasMessageContaining("/data/d/a has changed");
    assertThat(client.pageAfter(VOLUME, "d/", "", scope).size()).isOne();
  }

  @Test
  void a_lease_in_use_is_renewed_in_its_last_third_until_it_was_unused_for_30_s() throws Exception {
    terms = one -> one.setFreshnessMicros(Validity.IMMUTABLE);
    open("d/a");
    isLeased("d/b");
    isLeased("d/a");
    terms =
        one -> {
          one.getPagesBuilder(0).clearFacts().clearHeaders();
          return one.setFreshnessMicros(Validity.IMMUTABLE).setHasSameFacts(true);
        };

    assertThat(renewAfter(2 * SECOND - 1)).isEmpty();
    assertThat(renewAfter(1))
        .singleElement()
        .extracting("name", "namesUsed")
        .containsExactly("d/b", 2);
    assertThat(client.openNonBlocking(VOLUME, "d/a")).isNotNull();
    for (int second = 2; second < 30; second += 2) {
      assertThat(renewAfter(2 * SECOND)).hasSize(1);
    }
    assertThat(renewAfter(2 * SECOND)).isEmpty();
  }

  @Test
  void leases_that_have_ended_or_serve_listings_and_absences_are_not_renewed() throws Exception {
    for (String key : List.of("late/a", "d/a", "absent/a", "ended/a")) {
      open(key);
      open(key);
      micros = T + SECOND;
    }
    list();
    isLeased("absent/x");
    client.endLeases(new Folder(VOLUME.id(), "ended/"));
    open("unused/a");
    assertThat(renewAfter(2 * SECOND)).isEmpty();
  }

  @Test
  void a_call_renews_64_leases_at_most_and_fewer_with_long_names() throws Exception {
    for (int length : List.of(1, 1_000)) {
      for (int i = 0; i < 140; i++) {
        open("x".repeat(length) + i / 2 + "/a");
      }
      assertThat(renewAfter(2 * SECOND)).hasSize(70);
      assertThat(asked.stream().mapToInt(PageRequest::getRenewalsCount).max())
          .hasValue(length == 1 ? 64 : 8);
      micros += 3 * SECOND;
    }
  }

  @Test
  void the_oldest_copies_make_room_for_new_ones_and_a_replaced_copy_takes_none() throws Exception {
    page = single(Fact.listed(new ListPage.Entry("d/a", false, 1, "e".repeat(1 << 20), 0), at(T)));
    for (int i = 0; i < 50; i++) {
      micros++;
      client.endLeases(new Folder(VOLUME.id(), i / 2 + "/"));
      micros++;
      client.find(VOLUME, i / 2 + "/a", scope);
    }
    assertThat(IntStream.range(0, 25).filter(i -> !isLeased(i + "/a"))).containsExactly(0, 1);
  }

  @Test
  void a_silent_owner_is_asked_after_the_other_owner_but_before_those_that_stand_in() {
    OwnerCalls calls =
        new OwnerCalls(
            OwnerCallsTest.routes(Stream.of("a", "b", "c", "d").map(id -> member(id)).toList()),
            peer -> {},
            () -> 0);
    StringBuilder order = new StringBuilder();
    OwnerCalls.Call<String> call =
        one -> {
          order.append(one.id());
          throw new ControlException(
              "ac".contains(one.id())
                  ? ControlException.Kind.SILENT
                  : ControlException.Kind.REFUSED,
              "",
              new IOException());
        };
    for (int i = 0; i < 3; i++) {
      assertThatThrownBy(() -> calls.first(new Shard(FOLDER, "", Folder.END), scope, call))
          .isInstanceOf(ReadException.class);
    }
    assertThat(order).hasToString("abcd" + "abcd" + "badc");
  }

  @Test
  void the_splits_of_all_folders_together_are_bounded() throws Exception {
    List<String> splits = IntStream.range(0, 50_001).mapToObj(Integer::toString).toList();
    page = listing(T);
    terms = reply -> asked.size() == 1 ? reply.clearPages().addAllSplits(splits) : reply;
    for (String key : List.of("d/a", "e/a")) {
      asked.clear();
      client.findKnown(VOLUME, key, scope);
    }
    client.endLeases();

    client.findKnown(VOLUME, "d/a", scope);
    client.findKnown(VOLUME, "e/a", scope);

    assertThat(asked.subList(2, 4)).extracting(PageRequest::getSplits).containsOnly(0, 50_001);
  }

  @Test
  void a_failing_owner_is_listened_to_with_pauses_until_its_lease_has_ended() throws Exception {
    BlockingQueue<Thread> calls = new LinkedBlockingQueue<>(100);
    MetadataClient deaf =
        new MetadataClient(
            new OwnerCalls(OwnerCallsTest.routes(owners), peer -> {}, () -> 0),
            this::answer,
            (owner, request) -> {
              calls.add(Thread.currentThread());
              throw new ControlException(
                  ControlException.Kind.REFUSED, "scripted", new IOException());
            },
            () -> micros * 1_000);
    terms = reply -> reply.setShowsWrites(true);
    long begun = System.nanoTime();

    deaf.findKnown(VOLUME, "d/a", scope);
    calls.take().join();

    assertThat(System.nanoTime() - begun).isGreaterThan(Validity.REVOCABLE_LEASE.toNanos());
    assertThat(calls).hasSizeLessThan(20);
  }

  @Test
  void of_several_pages_the_one_that_covers_the_name_answers() throws Exception {
    terms =
        one ->
            one.clearPages()
                .addPages(page.slice("", "d/a").data())
                .addPages(page.slice("d/a", Folder.END).data());

    assertThat(client.pageAfter(VOLUME, "d/", "d/b", scope).after()).isEqualTo("d/a");
  }

  @ParameterizedTest
  @CsvSource({"a, 2, 2", "b, 2, 2", "b, -2, 1"})
  void the_newer_fact_wins_although_the_next_owners_clock_is_behind(
      String owner, int secondsLater, int size) throws Exception {
    open("d/a");
    micros += 4 * SECOND;
    long behind = 60 * SECOND;
    long learnt = T + secondsLater * SECOND - behind;
    owners.set(0, member(owner));
    terms = one -> one.setSince(micros - behind).setNow(micros - behind);
    page = listing(learnt, headed("d/a", 2, learnt));
    assertThat(open("d/a")).isEqualTo(size);
  }
}
