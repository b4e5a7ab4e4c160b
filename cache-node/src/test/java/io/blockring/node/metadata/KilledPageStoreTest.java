package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.wire.v1.StoredMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A copy of an open store's files is what {@code kill -9} leaves. */
@Timeout(120)
class KilledPageStoreTest {
  /** The store reuses space after 5 s, and only then can a recovery stop too early. */
  private static final Duration CHURN = Duration.ofSeconds(7);

  private static final int KILLS = 20;

  @TempDir private Path folder;

  @Test
  void a_committed_mark_survives_a_kill_in_a_file_that_reuses_its_space() throws Exception {
    Path live = Files.createDirectory(folder.resolve("live"));
    try (PageStore store = open(live)) {
      long number = 0;
      for (long end = System.nanoTime() + CHURN.toNanos(); System.nanoTime() - end < 0; ) {
        commit(store, number++);
        Thread.sleep(20);
      }
      for (int kill = 0; kill < KILLS; kill++, number++) {
        commit(store, number);
        try (PageStore restarted = open(copy(live))) {
          assertThat(restarted.marks()).containsEntry("write", mark(number));
        }
      }
    }
  }

  private static PageStore open(Path state) {
    return new PageStore(
        state.resolve("metadata"),
        1 << 30,
        new EvidenceClock(System::nanoTime, System::currentTimeMillis));
  }

  private static StoredMark mark(long number) {
    return StoredMark.newBuilder().setUntil(number).build();
  }

  private static void commit(PageStore store, long number) {
    store.commitMark("write", mark(number));
  }

  /** The store's own thread may write meanwhile, so a file is copied until it has not changed. */
  private Path copy(Path live) throws IOException {
    Path copy = Files.createTempDirectory(folder, "killed");
    try (Stream<Path> files = Files.list(live)) {
      for (Path file : files.toList()) {
        Path target = copy.resolve(file.getFileName());
        do {
          Files.write(target, Files.readAllBytes(file));
        } while (Files.mismatch(file, target) >= 0);
      }
    }
    return copy;
  }
}
