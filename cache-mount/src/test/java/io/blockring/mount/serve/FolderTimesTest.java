package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.tree.InodeTable;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a program sees that polls the time of the folder {@code d}. */
class FolderTimesTest {
  private final FakeCluster cluster = new FakeCluster();
  @TempDir private Path state;
  private ScriptedKernel kernel;
  private long folder;

  private record Stat(long validSeconds, long modifiedMillis, long changedMillis) {}

  @BeforeEach
  void start() throws Exception {
    cluster.freshness = Duration.ofSeconds(30);
    cluster.put("d/first", 1, "1");
    kernel = ScriptedKernel.with(cluster, null, state);
    folder = kernel.find("d");
  }

  @AfterEach
  void end() throws Exception {
    kernel.end();
  }

  @Test
  void a_folder_that_nobody_has_read_keeps_the_time_of_the_start_and_is_not_listed()
      throws Exception {
    Stat first = stat();
    assertThat(first.modifiedMillis()).isGreaterThan(TimeUnit.DAYS.toMillis(50 * 365));
    assertThat(first.validSeconds()).isEqualTo(30);
    cluster.put("d/second", 1, "1");
    pass(100);
    assertThat(stat()).isEqualTo(first);
    assertThat(cluster.lists).hasValue(0);
  }

  @Test
  void a_small_folder_that_was_read_changes_its_time_with_its_content() throws Exception {
    Stat first = stat();
    kernel.list(folder);
    pass(20);
    assertThat(stat().validSeconds()).isEqualTo(10);
    pass(10);
    assertThat(stat()).isEqualTo(first);
    cluster.put("d/second", 1, "1");
    pass(30);
    ByteBuffer entry = kernel.lookUp(InodeTable.ROOT, "d").bytes();
    assertThat(millis(entry, 40, 1)).isGreaterThan(first.modifiedMillis());
    assertThat(stat().changedMillis()).isEqualTo(first.changedMillis());
    assertThat(cluster.lists).hasValue(3);
  }

  @Test
  void a_folder_that_was_read_long_ago_is_not_listed_again() throws Exception {
    assertStepsOnceAfter(600);
  }

  @Test
  void an_immutable_folder_is_not_listed_again() throws Exception {
    cluster.freshness = Duration.ofDays(36_500);
    assertStepsOnceAfter(60);
  }

  @Test
  void a_large_folder_is_not_listed_again() throws Exception {
    for (int i = 0; i < 1_000; i++) {
      cluster.put("d/" + i, 1, "1");
    }
    assertStepsOnceAfter(30);
  }

  @Test
  void a_failed_listing_steps_the_time_and_a_different_listing_keeps_that_time() throws Exception {
    long first = stat().modifiedMillis();
    kernel.list(folder);
    pass(30);
    cluster.unanswered.set(1);
    long stepped = stat().modifiedMillis();
    assertThat(stepped).isGreaterThan(first);
    cluster.put("d/second", 1, "1");
    kernel.list(folder);
    assertThat(stat().modifiedMillis()).isEqualTo(stepped);
  }

  @Test
  void the_next_daemon_keeps_the_change_time() throws Exception {
    Files.setLastModifiedTime(state.resolve("mounted"), FileTime.fromMillis(1_000_000));
    kernel.end();
    kernel = ScriptedKernel.with(cluster, null, state);
    assertThat(stat().changedMillis()).isEqualTo(1_000_000);
  }

  private void assertStepsOnceAfter(int seconds) throws InterruptedException {
    long first = stat().modifiedMillis();
    kernel.list(folder);
    pass(seconds);
    long stepped = stat().modifiedMillis();
    assertThat(stepped).isGreaterThan(first);
    pass(seconds);
    assertThat(stat().modifiedMillis()).isEqualTo(stepped);
    kernel.list(folder);
    assertThat(stat().modifiedMillis()).as("after an equal listing").isEqualTo(first);
  }

  private void pass(int seconds) {
    cluster.nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
  }

  private Stat stat() throws InterruptedException {
    ByteBuffer bytes = kernel.ask(new FuseRequest.GetAttributes(kernel.header(folder))).bytes();
    return new Stat(bytes.getLong(0), millis(bytes, 16, 1), millis(bytes, 16, 2));
  }

  /** Reads the access time (0), the modification time (1) or the change time (2). */
  private static long millis(ByteBuffer bytes, int attributes, int which) {
    return bytes.getLong(attributes + 24 + 8 * which) * 1_000
        + bytes.getInt(attributes + 48 + 4 * which) / 1_000_000;
  }
}
