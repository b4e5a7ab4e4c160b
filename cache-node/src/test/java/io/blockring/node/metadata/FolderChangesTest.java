package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.ListPage;
import io.blockring.node.cluster.membership.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A folder comes or goes, and its parent has another owner. No reader goes back (promise 4). */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts its own caches.
class FolderChangesTest {
  private TestedCaches caches;
  private MemoryBucket bucket;
  private String folder;

  /** The index of the member that owns the folder. The other one owns the root. */
  private int owner;

  @BeforeEach
  void start(@TempDir Path home) throws Exception {
    caches = new TestedCaches(home).add(2);
    bucket = caches.bucket;
    folder =
        Stream.iterate("d/", name -> "d" + name)
            .filter(name -> !caches.ownerOf(name + "k").equals(caches.ownerOf("k")))
            .findFirst()
            .orElseThrow();
    owner = caches.nodes.indexOf(caches.ownerOf(folder + "k"));
    caches.pass(Duration.ofMinutes(2));
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  private static Runnable unchecked(ThrowingCallable work) {
    return () -> assertThatCode(work).doesNotThrowAnyException();
  }

  private void load(String prefix, String delimiter, String after) throws Exception {
    ListPage.Query query = new ListPage.Query(prefix, delimiter, after, 10);
    caches.nodes.get(owner).cache.listings.load(caches.volume, query, TestedCaches.scope());
  }

  private void assertThatListingFollowsRead() throws Exception {
    bucket.objects.put(folder + "new", 1);
    caches.client(owner).openAnew(caches.volume, folder + "new", TestedCaches.scope());
    assertThat(caches.names(owner, "", "/")).containsExactly(folder);
  }

  @ParameterizedTest
  @CsvSource({"'', a", "/, ''", "-, ''"})
  void any_listing_of_a_new_folder_reaches_its_parent(String delimiter, String after)
      throws Exception {
    assertThat(caches.names(owner, "", "/")).isEmpty();
    bucket.objects.put(folder + "new", 1);
    load(folder, delimiter, after.isEmpty() ? "" : folder + after);

    assertThatListingFollowsRead();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_folder_comes_back_that_was_deleted_during_a_read(boolean isDoubted) throws Exception {
    bucket.objects.put(folder + "old", 1);
    Runnable delete =
        unchecked(() -> {
          caches.beforeOffer = _ -> {};
          bucket.objects.clear();
          load("", "/", "");
        });
    if (isDoubted) {
      bucket.afterNext.set(delete);
    } else {
      caches.beforeOffer = _ -> delete.run();
    }
    caches.open(owner, folder + "old");
    load("", "/", "");

    assertThatListingFollowsRead();
  }

  @Test
  void a_folder_goes_and_comes_back_during_one_request() throws Exception {
    bucket.objects.put(folder + "old", 1);
    caches.open(owner, folder + "old");
    bucket.beforeNext.set(
        unchecked(() -> {
          bucket.objects.clear();
          load("", "/", "");
          bucket.objects.put(folder + "new", 1);
        }));

    assertThatListingFollowsRead();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void nobody_sees_the_first_file_before_the_parent_has_its_folder(boolean isListed)
      throws Exception {
    assertThat(caches.names(owner, "", "/")).isEmpty();
    bucket.objects.put(folder + "new", 1);
    MetadataClient other = caches.nodes.getFirst().newClient();
    Queue<Boolean> wasSeen = new ConcurrentLinkedQueue<>();
    Runnable look =
        unchecked(() ->
            wasSeen.add(
                other.findKnown(caches.volume, folder + "new", TestedCaches.scope()) != null));
    caches.beforeOffer = _ -> look.run();

    if (isListed) {
      load("", "", "");
    } else {
      caches.open(owner, folder + "new");
    }

    assertThat(wasSeen).startsWith(false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void nobody_misses_a_folder_before_its_files_are_gone(boolean bringsListing) throws Exception {
    readAndDelete(folder + "old");
    MetadataCache parent = caches.nodes.get(1 - owner).cache;
    FutureTask<Integer> read =
        new FutureTask<>(() -> {
          if (bringsListing) {
            Span span = new Span(parent.clock.now(), parent.clock.now());
            parent.pages.apply(List.of(Page.of(root(), "", Folder.END, span, List.of())));
          } else {
            assertThat(caches.names(1 - owner, "", "/")).isEmpty();
          }
          return caches.open(1 - owner, folder + "old");
        });
    Thread reader = new Thread(read);
    caches.isPatient = true;
    caches.limitedWaits.clear();
    beforeFirstOffer(
        folder,
        () -> {
          reader.start();
          Eventually.within(
              Duration.ofMinutes(1),
              () -> read.isDone() || !caches.limitedWaits.isEmpty(),
              reader::getState);
        });

    load("", "/", "");

    assertThat(read.get()).isZero();
  }

  @Test
  void a_folder_that_is_filled_again_during_the_listing_of_its_parent_stays() throws Exception {
    readAndDelete(folder + "old");
    bucket.afterNext.set(
        unchecked(() -> {
          bucket.objects.put(folder + "new", 1);
          assertThat(caches.open(owner, folder + "new")).isOne();
        }));

    load("", "/", "");

    assertThat(caches.names(owner, "", "/")).containsExactly(folder);
  }

  @Test
  void an_outage_shows_a_written_folder_whose_parent_has_recorded_the_write_last()
      throws Exception {
    assertThat(caches.names(owner, "", "/")).isEmpty();
    MetadataCache own = caches.nodes.get(owner).cache;
    Folder made = new Folder(caches.volume.id(), folder);
    Span absent = new Span(own.clock.now(), own.clock.now());
    caches.pass(Duration.ofSeconds(1));
    Span written = new Span(own.clock.now(), own.clock.now());
    caches.pass(Duration.ofSeconds(1));
    Fact file = Fact.listed(new ListPage.Entry(folder + "k", false, 1, "", 0), written);
    Fact exists = Fact.folder(folder, written).with(Fact.Trust.DOUBTED);

    own.pages.keep(List.of(Page.ofFacts(made, List.of(file.with(Fact.Trust.DOUBTED)))));
    own.pages.offer(List.of(Page.of(made, "", Folder.END, absent, List.of())));
    caches.nodes.get(1 - owner).cache.pages.keep(List.of(Page.ofFacts(root(), List.of(exists))));
    caches.pass(Duration.ofMinutes(2));
    caches.beginOutage();

    assertThat(caches.names(owner, "", "/")).containsExactly(folder);
  }

  @Test
  void a_listing_empties_a_folder_even_if_a_late_answer_contradicts_it() throws Exception {
    readAndDelete(folder + "old");
    MetadataCache cache = caches.nodes.get(owner).cache;
    long sent = cache.clock.now();
    bucket.afterNext.set(() -> {
      Fact late = Fact.folder(folder, new Span(sent, cache.clock.now()));
      cache.pages.offer(List.of(Page.ofFacts(root(), List.of(late))));
    });

    assertThat(caches.names(owner, "", "/")).isEmpty();

    assertThat(caches.open(owner, folder + "old")).isZero();
  }

  @Test
  void new_folders_are_reported_from_the_top_down() throws Exception {
    String inner =
        Stream.iterate(folder + "e", name -> name + "e")
            .map(name -> name + "/")
            .filter(name -> caches.ownerOf(name + "k").equals(caches.nodes.get(owner)))
            .findFirst()
            .orElseThrow();
    bucket.objects.put(inner + "k", 1);
    MetadataClient other = caches.nodes.getFirst().newClient();
    Queue<Boolean> wasSeen = new ConcurrentLinkedQueue<>();
    beforeFirstOffer(
        "", () -> wasSeen.add(other.findKnown(caches.volume, inner, TestedCaches.scope()) != null));

    caches.open(owner, inner + "k");

    assertThat(wasSeen).containsExactly(false);
  }

  @Test
  void the_owner_of_a_vanished_folder_cannot_hold_up_the_parent() throws Exception {
    readAndDelete(folder + "old");
    Queue<List<String>> listed = new ConcurrentLinkedQueue<>();
    beforeFirstOffer(folder, () -> listed.add(caches.names(1 - owner, "", "/")));

    load("", "/", "");

    assertThat(listed).containsExactly(List.of());
  }

  @Test
  void an_empty_partial_listing_of_a_registry_leaves_no_doubt() throws Exception {
    bucket.objects.put(folder + "k", 1);
    caches.open(owner, folder + "k");
    Folder listed = new Folder(caches.volume.id(), folder);
    bucket.requests();

    caches
        .nodes
        .get(owner)
        .cache
        .pages
        .takeFound(Page.of(listed, "", Folder.END, Span.PARTIAL, List.of()));

    assertThat(caches.client(owner).find(caches.volume, folder, TestedCaches.scope()).entry())
        .isNotNull();
    assertThat(bucket.requests()).containsOnly(0);
  }

  private Folder root() {
    return new Folder(caches.volume.id(), "");
  }

  private void readAndDelete(String key) throws Exception {
    bucket.objects.put(key, 1);
    caches.open(1 - owner, key);
    bucket.objects.clear();
  }

  /** The next evidence about this folder reaches its owner only after the work. */
  private void beforeFirstOffer(String prefix, ThrowingCallable work) {
    caches.beforeOffer =
        offer -> {
          if (!offer.getIsCopy() && offer.getPages(0).getFolder().equals(prefix)) {
            caches.beforeOffer = _ -> {};
            unchecked(work).run();
          }
        };
  }
}
