package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ObjectName;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.wire.v1.WriteMark;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An owner answers the end of a mount's deletion before it has stored it. Nobody can tell. */
class UnlinkTest {
  private static final int FILES = 20;

  @TempDir private Path folder;
  private TestedCaches caches;
  private TestedCaches.Node node;

  @BeforeEach
  void start() throws Exception {
    caches = new TestedCaches(folder, "freshness", "immutable", "writable", "true").add(1);
    node = caches.nodes.getFirst();
    for (int i = 0; i <= FILES; i++) {
      caches.bucket.objects.put("d/" + i, 1);
    }
    assertThat(caches.names(0, "d/", "/")).hasSize(FILES + 1);
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  private WriteMark.Builder unlink(String key) {
    WriteMark.Builder mark = WriteMark.newBuilder().setId("unlink " + key).setMayDelete(true);
    mark.addKeysBuilder().setVolumeId(caches.volume.id().toString()).setKey(key);
    mark.getOwnLeaseBuilder().setHolder(1).setKey(mark.getKeys(0));
    return mark;
  }

  /** Returns the end of an unlink whose mark lies on disk. */
  private WriteMark begin(String key) throws Exception {
    WriteMark.Builder mark = unlink(key);
    node.cache.marked.take(mark.build());
    var names = MarkedKeys.Name.of(List.of(new ObjectName(caches.volume.id(), key))).keySet();
    Eventually.within(
        Duration.ofMinutes(1),
        () -> node.cache.marked.isStoredUnlink(mark.getId(), names),
        () -> "it is not stored");
    return mark.setOutcome(WriteMark.Outcome.DELETED).setNow(node.cache.clock.now()).build();
  }

  @Test
  void a_listing_in_an_outage_lacks_the_file_right_after_the_answer() throws Exception {
    caches.beginOutage();
    for (int i = 0; i < FILES; i++) {
      caches.pass(Duration.ofSeconds(10)); // The lease of the last listing ends.
      node.cache.marked.take(begin("d/" + i));

      assertThat(caches.names(0, "d/", "/")).hasSize(FILES - i).doesNotContain("d/" + i);
    }
    assertThat(node.cache.marked.count()).isZero();
  }

  /** The mark is stored 4 ms after the beginning, so some of these ends come before that. */
  @Test
  void an_owner_that_pauses_after_a_quick_end_stores_no_mark() throws Exception {
    for (int i = 0; i < 200; i++) {
      WriteMark.Builder mark = unlink("e/" + i);
      node.cache.marked.take(mark.build());
      node.cache.marked.take(mark.setOutcome(WriteMark.Outcome.KEPT).build());
      caches.pass(Duration.ofMinutes(2));
    }

    Eventually.within(
        Duration.ofMinutes(1), () -> node.cache.store.marks().isEmpty(), node.cache.store::marks);
  }

  @Test
  void an_owner_that_has_lost_the_end_does_not_list_the_file_in_an_outage() throws Exception {
    begin("d/0");
    node.stop();
    node.start();
    caches.beginOutage();

    assertThat(caches.names(0, "d/", "/")).hasSize(FILES).doesNotContain("d/0");
  }

  @Test
  void an_unlink_without_an_end_does_not_hide_a_later_save() throws Exception {
    begin("d/0");
    caches.pass(Duration.ofSeconds(10));
    caches.bucket.objects.put("d/0", 2);
    caches.mark("d/0", WriteMark.Outcome.RUNNING);
    caches.mark("d/0", WriteMark.Outcome.WRITTEN);
    node.stop();
    node.start();
    caches.beginOutage();

    assertThat(caches.names(0, "d/", "/")).contains("d/0");
  }

  @Test
  void an_unlink_without_an_end_does_not_hide_a_save_that_began_before_it() throws Exception {
    caches.pass(Duration.ofSeconds(10));
    caches.mark("d/0", WriteMark.Outcome.RUNNING);
    begin("d/0");
    caches.bucket.objects.put("d/0", 2);
    caches.mark("d/0", WriteMark.Outcome.WRITTEN);
    node.stop();
    node.start();
    caches.beginOutage();
    assertThat(caches.names(0, "d/", "/")).contains("d/0");
  }

  @Test
  void a_save_beside_an_unlink_without_an_end_does_not_bring_the_file_back() throws Exception {
    begin("d/0");
    caches.pass(Duration.ofSeconds(10));
    caches.mark("d/1", WriteMark.Outcome.RUNNING);
    caches.mark("d/1", WriteMark.Outcome.WRITTEN);
    node.stop();
    node.start();
    caches.beginOutage();

    assertThat(caches.names(0, "d/", "/")).hasSize(FILES).doesNotContain("d/0");
  }

  /** The bucket has a key below the file's name for a moment, so that it lists as MinIO does. */
  @Test
  void a_file_that_was_listed_as_a_folder_during_its_deletion_is_no_folder() throws Exception {
    caches.run(Duration.ofSeconds(10));
    WriteMark end = begin("d/0");
    caches.bucket.objects.remove("d/0");
    caches.bucket.objects.put("d/0/meta", 1);
    assertThat(caches.names(0, "d/", "/")).contains("d/0/");
    caches.bucket.objects.remove("d/0/meta");
    caches.run(Duration.ofSeconds(5)); // The lease of that listing ends.
    node.cache.marked.take(end);

    assertThat(caches.client(0).find(caches.volume, "d/0/", TestedCaches.scope()).entry()).isNull();
  }

  @Test
  void a_deletion_without_a_stored_mark_is_recorded_before_the_answer() throws Exception {
    for (int i = 0; i < FILES; i++) {
      caches.pass(Duration.ofSeconds(10));
      caches.mark("d/" + i, WriteMark.Outcome.RUNNING);
      caches.mark("d/" + i, WriteMark.Outcome.DELETED);

      assertThat(node.cache.marked.count()).isZero();
    }
  }
}
