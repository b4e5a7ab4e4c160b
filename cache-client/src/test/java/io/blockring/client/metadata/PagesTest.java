package io.blockring.client.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.blockring.client.metadata.Fact.Trust;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.VolumeId;
import io.blockring.wire.v1.FactData;
import io.blockring.wire.v1.PageChanges;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageReply;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules for facts and pages, which owners and copies share. Version n has the size n. */
@SuppressWarnings("NullAway") // An unexpected null fails its test.
class PagesTest {
  static final VolumeId VOLUME = VolumeId.of("s3://data", "", 1 << 20, "auto");
  static final Folder FOLDER = new Folder(VOLUME, "d/");
  static final long SECOND = 1_000_000;

  static Span at(long sent) {
    return new Span(sent, sent + 2);
  }

  static Fact listed(String name, int n, long sent) {
    return Fact.listed(new ListPage.Entry(name, false, n, "\"" + n + "\"", 5_007), at(sent));
  }

  static Fact headed(String name, int n, long sent) {
    var details = new ObjectMetadata(Identity.parse("v:" + n), n, 5_000, "\"" + n + "\"", "a/b");
    return Fact.described(name, details, at(sent));
  }

  static Page listing(long sent, Fact... facts) {
    return Page.of(FOLDER, "", Folder.END, at(sent), List.of(facts));
  }

  static Page single(Fact... facts) {
    return Page.ofFacts(FOLDER, List.of(facts));
  }

  private static Fact merge(Fact one, Fact other) {
    assertThat(Fact.merge(one, other)).as("in either order").isEqualTo(Fact.merge(other, one));
    return Fact.merge(one, other);
  }

  private static Fact written(int size, String etag, String identity) {
    var entry = new ListPage.Entry("k", false, size, etag, 5_000).withIdentityText(identity);
    return Fact.listed(entry, at(10)).with(Trust.DOUBTED);
  }

  @Test
  void the_later_request_wins_unless_the_two_overlap() {
    Fact first = listed("k", 1, 10);
    assertThat(merge(first, listed("k", 2, 13))).isEqualTo(listed("k", 2, 13));
    assertThat(merge(first, listed("k", 2, 12))).isEqualTo(listed("k", 2, 12).with(Trust.DOUBTED));
    assertThat(merge(first, listed("k", 1, 12))).isEqualTo(listed("k", 1, 12));
    assertThat(merge(first, Fact.absent("k", new Span(5, 50))).span()).isEqualTo(new Span(10, 50));
    assertThat(merge(first, first.with(Trust.DOUBTED)).isSettled()).isFalse();
    assertThat(merge(Fact.absent("k", at(10)), Fact.absent("k", at(11))).isSettled()).isTrue();
  }

  @Test
  void a_question_keeps_the_last_value_and_a_replacement_does_not() {
    Fact question = Fact.absent("k", at(30)).with(Trust.QUESTIONED);
    Fact replaced = Fact.absent("k", at(20)).with(Trust.REPLACED);
    assertThat(merge(listed("k", 1, 10), question))
        .isEqualTo(listed("k", 1, 30).with(Trust.DOUBTED));
    assertThat(merge(listed("k", 1, 10), replaced)).isEqualTo(replaced);
    assertThat(merge(replaced, question).trust()).isEqualTo(Trust.REPLACED);
    assertThat(merge(replaced, listed("k", 1, 21))).isEqualTo(listed("k", 1, 21));
  }

  @Test
  void a_listing_and_a_head_complete_each_other() {
    Fact head = headed("k", 1, 10);
    Fact later = listed("k", 1, 20);
    Fact both = merge(head, later);
    assertThat(both)
        .isEqualTo(new Fact("k", later.entry(), head.details(), 20, at(20), Trust.SETTLED));
    assertThat(both.entryOfVersion().identity()).hasToString("v:1");
    assertThat(merge(listed("k", 1, 5), head).entry()).isEqualTo(later.entry());

    Fact afterWrite = merge(head.with(Trust.DOUBTED), later);
    assertThat(afterWrite.described()).isEqualTo(Fact.UNCONFIRMED);
    assertThat(afterWrite.entryOfVersion()).isEqualTo(later.entry());
    assertThat(merge(afterWrite, listed("k", 1, 30)).described()).isEqualTo(Fact.UNCONFIRMED);
  }

  @Test
  void a_listing_keeps_the_identity_of_a_write_only_as_a_guess_for_the_same_bytes() {
    Fact later = listed("k", 1, 20);
    Fact guess = merge(written(1, "\"1\"", "v:9"), later);
    assertThat(guess.lastKnown().identity()).hasToString("v:9");
    assertThat(guess.described()).isEqualTo(Fact.UNCONFIRMED);
    for (Fact other :
        List.of(
            written(2, "\"1\"", "v:9"),
            written(1, "\"2\"", "v:9"),
            written(1, "\"1\"", "v:9").with(Trust.SETTLED))) {
      assertThat(merge(other, later)).isEqualTo(later);
    }
    assertThat(written(1, "", "-").lastKnown()).isNull();
  }

  @Test
  void another_version_id_or_a_second_makes_another_version() {
    Fact first = headed("k", 1, 10);
    Function<Integer, Fact> modified =
        millis -> Fact.listed(new ListPage.Entry("k", false, 1, "\"1\"", millis), at(20));
    var other =
        new ObjectMetadata(
            Identity.parse("v:2"), 1, 5_000, "\"1\"", Map.of("x-amz-storage-class", "GLACIER"));
    assertThat(first.agreesWith(modified.apply(5_999))).isTrue();
    assertThat(first.agreesWith(modified.apply(6_000))).isFalse();
    assertThat(first.agreesWith(Fact.described("k", other, at(20)))).isFalse();
    assertThat(Fact.described("k", other, at(20)).entry().storageClass()).isEqualTo("GLACIER");
  }

  @Test
  void a_page_gives_back_its_facts_also_on_another_clock() {
    Fact[] facts = {
      merge(headed("d/a", 1, 10).with(Trust.DOUBTED), listed("d/a", 1, 20)),
      Fact.absent("d/b", at(40)).with(Trust.REPLACED),
      Fact.folder("d/c/", at(20)),
      Fact.described("d/e", new ObjectMetadata(null, 1, 0, "\"1\"", "c/d"), at(30)),
      headed("d/f", 2, 30)
    };
    Page page = Page.checked(listing(20, facts).data());
    assertThat(page.facts("", Folder.END)).containsExactly(facts);
    assertThat(page.data().getLatest()).isEqualTo(42);
    assertThat(page.slice("d/a", "d/c/").facts("", Folder.END)).containsExactly(facts[1], facts[2]);
    assertThat(page.fact("d/d")).isEqualTo(Fact.absent("d/d", at(20)));

    Page later = page.retimed(time -> time + 5);
    assertThat(later.listed()).isEqualTo(at(25));
    assertThat(later.fact("d/f")).isEqualTo(headed("d/f", 2, 35));
    assertThat(later.fact(0).described()).isEqualTo(Fact.UNCONFIRMED);
  }

  @Test
  void a_malformed_page_is_refused() {
    Fact a = listed("d/a", 1, 10);
    PageData good = listing(10, a).data();
    for (PageData bad :
        List.of(
            listing(10, a, a).data(),
            listing(10, listed("d/a/b", 1, 10)).data(),
            good.toBuilder().setAfter("d/a").build(),
            listing(10).data().toBuilder().setAfter("d/a").setThrough("d/a").build(),
            good.toBuilder()
                .setFacts(0, FactData.newBuilder().setTrust(4).build().toByteString())
                .build(),
            good.toBuilder()
                .setFacts(0, FactData.newBuilder().setHeaders(1).build().toByteString())
                .build())) {
      assertThatIllegalArgumentException().isThrownBy(() -> Page.checked(bad));
    }
  }

  @Test
  void a_merge_counts_what_has_changed_and_names_the_folders_that_are_gone() {
    Page old =
        listing(
            10,
            listed("d/changed", 1, 10),
            listed("d/deleted", 1, 10),
            Fact.folder("d/gone/", at(10)),
            listed("d/same", 1, 10));
    Page news =
        listing(
            20,
            listed("d/a", 1, 20),
            listed("d/b", 1, 20),
            listed("d/changed", 2, 20),
            listed("d/same", 1, 20));
    PageMerge merge = new PageMerge();

    assertThat(merge.into(List.of(old), news)).extracting(Page::data).containsExactly(news.data());
    assertThat(merge.changes())
        .isEqualTo(
            PageChanges.newBuilder()
                .setAdded(2)
                .setChanged(1)
                .setDeleted(1)
                .setContradicted(5)
                .build());
    assertThat(merge.emptiedFolders())
        .extracting(page -> page.folder().prefix())
        .containsExactly("d/gone/");

    PageMerge doubt = new PageMerge();
    doubt.into(List.of(news), single(Fact.absent("d/a", at(30)).with(Trust.QUESTIONED)));
    assertThat(doubt.changes()).isEqualTo(PageChanges.newBuilder().setContradicted(1).build());
  }

  private static Fact anyFact(RandomGenerator random, String name, long sent) {
    int version = 1 + random.nextInt(8) / 7;
    var details =
        new ObjectMetadata(null, version, 5_000, "\"" + version + "\"", "a/" + random.nextInt(3));
    return switch (random.nextInt(12)) {
      case 0 -> Fact.absent(name, at(sent));
      case 1 -> listed(name, version, sent).with(Trust.values()[random.nextInt(4)]);
      case 2 -> Fact.folder(name + "/", at(sent));
      case 3, 4 -> listed(name, version, sent);
      case 5, 6 -> Fact.described(name, details, at(sent));
      default -> headed(name, version, sent);
    };
  }

  /** Returns the first page that is left after some answers about single names. */
  private static Page afterAnswers(RandomGenerator random, Page start, int count) {
    Page page = start;
    for (int i = 0; i < count; i++) {
      Fact fact = anyFact(random, "d/" + (100 + random.nextInt(130)), 5 + 5 * random.nextInt(9));
      page = new PageMerge().rewrite(List.of(page), single(fact)).getFirst();
    }
    return page;
  }

  @Test
  void a_patch_gives_what_a_rewrite_gives() {
    int patches = 0;
    for (int seed = 0; seed < 3_000; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      Fact[] names =
          IntStream.range(0, List.of(0, 20, 124, 125).get(random.nextInt(4)))
              .mapToObj(i -> listed("d/" + (100 + i), 1, 10))
              .toArray(Fact[]::new);
      Page start = random.nextBoolean() ? listing(10, names) : single(names);
      Page common = afterAnswers(random, start, random.nextInt(4));
      Page old = afterAnswers(random, common, random.nextInt(3));
      old = Page.of(old.data().toBuilder().setFactsTag(7).build());
      // The news is an answer of the origin, or another copy of the page.
      Page news = afterAnswers(random, random.nextBoolean() ? single() : common, random.nextInt(4));

      PageMerge patching = new PageMerge();
      List<Page> patched = patching.into(List.of(old), news);
      PageMerge rewriting = new PageMerge();
      assertThat(patched)
          .as("seed %d", seed)
          .zipSatisfy(rewriting.rewrite(List.of(old), news), PagesTest::assertSameContent);
      patches += sharesBytes(patched.getFirst(), old) ? 1 : 0;
      assertThat(patching.changes()).as("seed %d", seed).isEqualTo(rewriting.changes());
      assertThat(patching.emptiedFolders()).hasSameSizeAs(rewriting.emptiedFolders());
    }
    assertThat(patches).isBetween(750, 2_500);
  }

  @SuppressWarnings("ReferenceEquality") // A rewrite encodes equal bytes anew.
  private static boolean sharesBytes(Page one, Page other) {
    return one.size() > 0 && other.size() > 0 && one.data().getFacts(0) == other.data().getFacts(0);
  }

  /** The order of the headers may differ, and the latest time is only a bound. */
  private static void assertSameContent(Page patched, Page rewritten) {
    Function<Page, PageData> head =
        page -> page.data().toBuilder().clearFacts().clearHeaders().clearLatest().build();
    assertThat(patched.facts("", Folder.END)).isEqualTo(rewritten.facts("", Folder.END));
    assertThat(head.apply(patched)).isEqualTo(head.apply(rewritten));
    assertThat(patched.data().getHeadersList())
        .containsExactlyInAnyOrderElementsOf(rewritten.data().getHeadersList());
    assertThat(patched.data().getLatest()).isGreaterThanOrEqualTo(rewritten.data().getLatest());
  }

  @Test
  void a_folder_is_doubted_if_its_listing_began_before_a_file_of_that_name_was_deleted() {
    Page deleted = single(Fact.absent("d/f", at(20)).with(Trust.DOUBTED));
    for (long sent : List.of(10L, 30L)) {
      Page news = listing(sent, Fact.folder("d/f/", at(sent)), Fact.folder("d/g/", at(sent)));
      Page merged = new PageMerge().into(List.of(deleted), news).getFirst();
      assertThat(merged.fact("d/f/").isSettled()).isEqualTo(sent > 20);
      assertThat(merged.fact("d/g/").isSettled()).isTrue();
    }
  }

  @Test
  void a_patch_that_gives_up_merges_no_fact_twice() {
    Page old = single(Fact.listed(new ListPage.Entry("d/a", false, 1, "\"1\"", 5_000), at(40)));
    var finer = new ObjectMetadata(Identity.parse("v:1"), 1, 5_123, "\"1\"", "a/b");
    Page news = single(Fact.described("d/a", finer, at(30)), Fact.absent("d/b", at(30)));

    assertThat(new PageMerge().into(List.of(old), news))
        .zipSatisfy(new PageMerge().rewrite(List.of(old), news), PagesTest::assertSameContent);
  }

  @Test
  void the_answer_about_a_cold_file_leaves_the_other_facts_encoded() {
    Page old = listing(10, listed("d/a", 1, 10), listed("d/b", 1, 10));

    Page page = new PageMerge().into(List.of(old), single(headed("d/b", 1, 20))).getFirst();

    assertThat(page.fact("d/b").details()).isEqualTo(headed("d/b", 1, 20).details());
    assertThat(page.data().getFacts(0)).isSameAs(old.data().getFacts(0));
  }

  @Test
  void pages_are_cut_at_the_bounds_of_a_listing_and_into_equal_parts() {
    List<Fact> facts = IntStream.range(100, 352).mapToObj(i -> listed("d/" + i, 1, 20)).toList();
    List<Page> pages =
        new PageMerge().into(List.of(listing(10)), Page.of(FOLDER, "d/0", "d/9", at(20), facts));
    assertThat(pages).extracting(Page::size).containsExactly(0, 84, 84, 84, 0);
    assertThat(pages).extracting(Page::after).containsExactly("", "d/0", "d/183", "d/267", "d/9");
  }

  @Test
  void no_name_lies_between_a_name_and_the_text_just_before_it() {
    assertThat(Stream.of("", "b", "a\0", "\uE000").map(Folder::justBefore))
        .containsExactly("", Folder.lastWith("a"), "a", Folder.lastWith("\uD7FF"));
    assertThat(Stream.of("c", "d/a/b", "e").map(FOLDER::bound))
        .containsExactly("", "d/a/", Folder.END);
  }

  private static Validity terms(UnaryOperator<PageReply.Builder> change) {
    return new Validity(
        change.apply(PageReply.newBuilder().setNow(110).setFreshnessMicros(30 * SECOND)).build());
  }

  @Test
  void a_fact_is_fresh_unless_it_is_doubted_marked_or_from_before_a_lapse() {
    Fact key = headed("d/k", 1, 10);
    Fact folder = Fact.folder("d/s/", at(10));
    Page page = listing(10, key, folder);
    long left = 30 * SECOND - 100;
    Validity usual = terms(same -> same);
    Validity marked = terms(one -> one.addMarked("d/k").addMarked("d/s/"));
    assertThat(
            List.of(
                usual.left(page, key, true),
                usual.leftOfListing(page),
                marked.left(page, folder, false),
                terms(one -> one.setNotBefore(9)).left(page, key, false)))
        .containsOnly(left);
    assertThat(
            List.of(
                usual.left(page, key.with(Trust.DOUBTED), false),
                usual.left(page, listed("d/k", 1, 10), true),
                marked.left(page, key, false),
                marked.leftOfListing(page),
                terms(one -> one.setNotBefore(10)).left(page, key, false)))
        .containsOnly(0L);
    assertThat(terms(one -> one.putFreshnessMicrosByName("d/k", 300)).leftOfListing(page))
        .isEqualTo(200);
    assertThat(terms(one -> one.setFreshnessMicros(Validity.IMMUTABLE)).listingFreshness())
        .isEqualTo(60 * SECOND);
  }

  @Test
  void a_single_absence_counts_for_a_second_but_for_the_marker_of_a_writable_top_folder() {
    Fact marker = Fact.absent("d/", at(110));
    Validity writable = terms(one -> one.setShowsWrites(true));
    assertThat(terms(same -> same).left(single(), marker, true)).isEqualTo(SECOND);
    assertThat(writable.left(single(), Fact.absent("d/k", at(110)), true)).isEqualTo(SECOND);
    assertThat(writable.left(single(), marker, true)).isEqualTo(30 * SECOND);
  }
}
