package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.PageMerge;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.wire.v1.StoredMark;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.mvstore.type.ByteArrayDataType;
import org.h2.mvstore.type.StringDataType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pages on one disk, and what other members have yet to get of them. */
class PageStoreTest {
  private static final Folder FOLDER =
      new Folder(VolumeId.of("s3://data", "", 1 << 20, "auto"), "d/");
  private static final long HOUR_MILLIS = 3_600_000;

  @TempDir private Path folder;
  private volatile long millis = 10 * HOUR_MILLIS;
  private PageStore store;

  @BeforeEach
  void open() {
    open(1 << 30);
  }

  private void open(long maxBytes) {
    store =
        new PageStore(folder.resolve("pages"), maxBytes, new EvidenceClock(() -> 0, () -> millis));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private boolean put(Folder where, int names, long sent, String... members) {
    Span span = new Span(sent, sent);
    List<Fact> facts =
        IntStream.range(1_000, 1_000 + names)
            .mapToObj(
                i -> Fact.listed(new ListPage.Entry(where.prefix() + i, false, 1, "etag", 0), span))
            .toList();
    return store.merge(
        Page.of(where, "", Folder.END, span, facts), new PageMerge(), List.of(members));
  }

  private Page first(Folder where) {
    return store.read(where, Folder.justAfter(""), "", 1).getFirst();
  }

  private List<String> unsent(String member) {
    return store.unsent(member, 99).stream().map(PageStore.Unsent::after).toList();
  }

  @ParameterizedTest
  @CsvSource({"15, false", "17, true"})
  void a_commit_shortens_the_file_only_for_a_large_gain(int unusedMebibytes, boolean isShortened)
      throws Exception {
    Path file = folder.resolve("other");
    MVStore.open(file.toString()).close();
    Files.write(file, new byte[unusedMebibytes << 20], StandardOpenOption.APPEND);
    MVStore.Builder builder = new MVStore.Builder().autoCommitDisabled();
    try (MVStore other = builder.adoptFileStore(new PageStore.PageFile(file)).open()) {
      other.openMap("marks").put("id", "mark");
      other.commit();
      assertThat(Files.size(file) < 1 << 20).isEqualTo(isShortened);
    }
    assertThat(Files.size(file)).isLessThan(1 << 20);
  }

  @Test
  void a_page_keeps_its_tag_and_size_while_its_facts_stay() {
    assertThat(put(FOLDER, 3, 10)).as("the folder is new").isTrue();
    long tag = first(FOLDER).data().getFactsTag();
    long bytes = store.bytes();
    assertThat(bytes)
        .isEqualTo(
            first(FOLDER).data().toBuilder().clearFactsTag().build().getSerializedSize() + 64);
    assertThat(put(FOLDER, 3, 20)).isFalse();
    assertThat(first(FOLDER).data().getFactsTag()).isEqualTo(tag);

    put(FOLDER, 500, 30);
    put(FOLDER, 3, 40);
    store.notePlacement("ring");
    close();
    assertThat(folder.resolve("pages.in-use")).doesNotExist();
    open();
    assertThat(first(FOLDER).data().getFactsTag()).isNotEqualTo(tag);
    assertThat(store.bytes()).isEqualTo(bytes);
    assertThat(store.placement()).isEqualTo("ring");
  }

  @Test
  void a_removed_page_leaves_an_unknown_gap() {
    put(FOLDER, 500, 10);
    store.remove(FOLDER, "d/1124", "d/1249");
    store.remove(FOLDER, "d/1249", "d/1300");
    assertThat(store.read(FOLDER, "d/1000", Folder.END, 251))
        .extracting(Page::size)
        .containsExactly(125, 0, 125);
    assertThat(store.read(FOLDER, "d/1200", "", 999))
        .extracting(Page::data)
        .containsExactly(Page.unknown(FOLDER, "d/1124", "d/1249").data());
  }

  @Test
  void a_range_stays_unsent_until_every_member_has_its_last_change() {
    put(FOLDER, 250, 10, "a", "b");
    assertThat(store.membersBehind()).containsExactly("a", "b");
    assertThat(store.unsentRanges()).isEqualTo(4);
    List<PageStore.Unsent> sending = store.unsent("a", 1);
    assertThat(sending).hasSize(1);
    put(FOLDER, 250, 20, "a");

    assertThat(store.sent(sending.getFirst(), List.of("a"))).isFalse();
    assertThat(store.sent(store.unsent("a", 1).getFirst(), List.of("a", "b"))).isFalse();
    assertThat(store.sent(store.unsent("b", 1).getFirst(), List.of("a", "b"))).isTrue();
    put(FOLDER, 250, 20, "a");
    assertThat(unsent("a")).containsExactly("d/1124");
  }

  @Test
  void a_shard_is_split_in_its_middle_and_only_its_own_pages_are_sent() {
    put(FOLDER, 750, 10);
    put(FOLDER.parent(), 1, 10);
    Shard tail = new Shard(FOLDER, "d/1249", Folder.END);
    assertThat(store.middle(tail, 3)).isEqualTo("d/1499");
    assertThat(store.middle(tail, 4)).isNull();

    store.planSending(new Shard(FOLDER, "d/1200", "d/1374"), _ -> List.of("a"));
    store.planSending(null, _ -> List.of("b"));
    assertThat(unsent("a")).containsExactly("d/1200", "d/1249");
    assertThat(unsent("b")).hasSize(7);
  }

  @Test
  void the_page_that_was_unused_for_longest_is_evicted() {
    Folder other = new Folder(FOLDER.volume(), "e/");
    put(FOLDER, 3, 10);
    long one = store.bytes();
    put(other, 3, 20);
    close();
    open(one);
    millis += HOUR_MILLIS;
    first(FOLDER);

    assertThat(store.evict()).isOne();
    assertThat(List.of(first(FOLDER).size(), first(other).size())).containsExactly(3, 0);
  }

  @Test
  void a_page_from_the_future_is_never_fresh() {
    put(FOLDER, 1, millis * 1_000);
    close();
    millis -= HOUR_MILLIS;
    open();
    assertThat(first(FOLDER).listed()).isEqualTo(Span.PARTIAL);
  }

  @Test
  void without_a_disk_the_pages_lie_in_memory_and_a_closed_store_knows_nothing() throws Exception {
    close();
    assertThat(first(FOLDER).isUnknown()).isTrue();
    folder = Files.createFile(folder.resolve("no-folder"));
    open(1);
    put(FOLDER, 3, 10);
    store.commit();
    assertThat(store.evict()).isZero();
    assertThat(first(FOLDER).size()).isEqualTo(3);
  }

  @Test
  void among_the_pages_of_one_hour_the_oldest_evidence_is_evicted() {
    put(FOLDER, 3, 100);
    long one = store.bytes();
    close();
    open(one);

    for (int i = 0; i < 10; i++) {
      put(new Folder(FOLDER.volume(), i + "/"), 3, 10);
      assertThat(store.evict()).isOne();
    }

    assertThat(first(FOLDER).size()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"heads, 3", "heads, 4", "heads, 20", "bodies, 0", "bodies, 20"})
  void a_damaged_page_is_unknown_between_its_neighbours_until_it_is_learnt_again(
      String map, int bytesLeft) {
    put(FOLDER, 375, 10);

    cutSecondValue(map, bytesLeft);

    assertThat(store.read(FOLDER, "d/1200", "", 1))
        .extracting(Page::data)
        .containsExactly(Page.unknown(FOLDER, "d/1124", "d/1249").data());
    put(FOLDER, 375, 20);
    assertThat(store.read(FOLDER, "d/1000", Folder.END, 999))
        .extracting(Page::size)
        .containsExactly(125, 125, 125);
  }

  @Test
  void a_damaged_mark_or_unsent_range_is_dropped_alone() {
    put(FOLDER, 250, 10, "a");
    List.of("1", "2")
        .forEach(id -> store.commitMark(id, StoredMark.newBuilder().setUntil(7).build()));

    cutSecondValue("marks", 1);
    cutSecondValue("unsent", 1);

    assertThat(store.marks()).containsOnlyKeys("1");
    assertThat(unsent("a")).containsExactly("");
    assertThat(store.unsentRanges()).isOne();
  }

  private void cutSecondValue(String name, int bytesLeft) {
    close();
    try (MVStore file = MVStore.open(folder.resolve("pages").toString())) {
      MVMap<String, byte[]> map =
          file.openMap(
              name,
              new MVMap.Builder<String, byte[]>()
                  .keyType(StringDataType.INSTANCE)
                  .valueType(ByteArrayDataType.INSTANCE));
      map.computeIfPresent(map.getKey(1), (_, value) -> Arrays.copyOf(value, bytesLeft));
    }
    open();
  }

  @Test
  void a_store_that_has_failed_begins_again_without_pages_in_a_new_file() {
    put(FOLDER, 3, 10);

    store.planSending(
        null,
        _ -> {
          throw new MVStoreException(0, "scripted");
        });

    assertThat(first(FOLDER).isUnknown()).isTrue();
    put(FOLDER, 2, 20);
    close();
    open();
    assertThat(first(FOLDER).size()).isEqualTo(2);
  }

  @Test
  void sending_is_planned_once_for_each_of_many_pages_and_stays_in_its_folder() {
    IntStream.range(0, 1_001).forEach(i -> put(new Folder(FOLDER.volume(), i + "/"), 1, 10));
    List<Folder> planned = new ArrayList<>();

    store.planSending(new Shard(FOLDER, "", Folder.END), _ -> List.of("a"));
    store.planSending(
        null,
        page -> {
          planned.add(page.folder());
          return List.of();
        });

    assertThat(store.membersBehind()).isEmpty();
    assertThat(planned).hasSize(1_001).doesNotHaveDuplicates();
  }
}
