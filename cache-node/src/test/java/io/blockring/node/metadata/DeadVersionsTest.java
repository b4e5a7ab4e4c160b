package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlWire;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Which blocks are evicted first after a change. In the test's bucket, a size is also a version.
 */
@Timeout(300)
@SuppressWarnings("NullAway.Init")
class DeadVersionsTest {
  private static final int LARGE = 9 << 20;

  @TempDir private Path folder;
  private TestedCaches caches;

  @BeforeEach
  void start() throws Exception {
    caches = new TestedCaches(folder, "writable", "true").add(3);
  }

  @AfterEach
  void stop() {
    caches.close();
  }

  private void putAndOpen(String key, int size) throws Exception {
    caches.bucket.objects.put(key, size);
    caches.mark(key, Outcome.WRITTEN);
    assertThat(caches.open(0, key)).isEqualTo(size);
  }

  private void delete(String key) throws InterruptedException {
    caches.bucket.objects.remove(key);
    caches.mark(key, Outcome.DELETED);
  }

  /** Lets a minute pass, and returns all blocks that were demoted so far. */
  private List<String> demotedAfterAStep() throws InterruptedException {
    for (TestedCaches.Node node : caches.nodes) {
      node.cache.dead.step();
    }
    return caches.keepRequests.stream()
        .filter(request -> request.getAction() == KeepBlocksRequest.Action.DEMOTE)
        .flatMap(request ->
            ControlWire.blocks(request.getBlocks()).stream()
                .mapToObj(block ->
                    ControlWire.version(request.getVersion()).name().key()
                        + " "
                        + request.getVersion().getSize()
                        + " "
                        + block))
        .distinct()
        .sorted()
        .toList();
  }

  private static List<String> blocksOf(String key) {
    return List.of(key + " " + LARGE + " 0", key + " " + LARGE + " 1", key + " " + LARGE + " 2");
  }

  @Test
  void a_deleted_file_is_demoted_when_its_rename_has_had_time_to_copy_it() throws Exception {
    putAndOpen("run/old", LARGE);
    putAndOpen("run/new", LARGE);

    delete("run/old");

    assertThat(demotedAfterAStep()).isEmpty();
    assertThat(demotedAfterAStep()).isEqualTo(blocksOf("run/old"));
  }

  @Test
  void only_the_old_version_of_an_overwritten_file_is_demoted() throws Exception {
    putAndOpen("run/last", LARGE);

    putAndOpen("run/last", LARGE + 1);

    demotedAfterAStep();
    assertThat(demotedAfterAStep()).isEqualTo(blocksOf("run/last"));
  }

  @Test
  void a_folder_that_was_deleted_in_the_bucket_is_demoted_after_a_listing() throws Exception {
    putAndOpen("run/step-1/model", LARGE);
    putAndOpen("run/step-2/model", LARGE);
    caches.bucket.objects.remove("run/step-1/model");
    caches.run(TestedCaches.FRESHNESS);

    assertThat(caches.names(0, "run/", "/")).containsExactly("run/step-2/");

    demotedAfterAStep();
    assertThat(demotedAfterAStep()).isEqualTo(blocksOf("run/step-1/model"));
  }

  @Test
  void a_file_that_was_restored_straight_in_the_bucket_is_left_alone() throws Exception {
    putAndOpen("restored", LARGE);
    delete("restored");
    assertThat(caches.open(0, "restored")).isZero();
    demotedAfterAStep();

    caches.bucket.objects.put("restored", LARGE);

    assertThat(demotedAfterAStep()).isEmpty();
  }

  @Test
  void nothing_is_demoted_while_the_bucket_is_away() throws Exception {
    putAndOpen("unsure", LARGE);
    delete("unsure");
    demotedAfterAStep();

    caches.beginOutage();

    assertThat(demotedAfterAStep()).isEmpty();
  }

  @Test
  void a_version_that_has_come_back_and_a_small_file_are_left_alone() throws Exception {
    putAndOpen("back", LARGE);
    putAndOpen("small", 100_000);
    delete("back");
    delete("small");
    demotedAfterAStep();

    putAndOpen("back", LARGE);

    assertThat(demotedAfterAStep()).isEmpty();
  }
}
