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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
}
