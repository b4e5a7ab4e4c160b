package io.blockring.store;

import static io.blockring.store.TestBlocks.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.BlockKey;
import io.blockring.store.StoreStatistics.DiskState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RenameTest {
  @ParameterizedTest
  @CsvSource({
    "0, 4194304, true",
    "0, 4194304, false",
    "0, 1000, true",
    "0, 1000, false",
    "1, 4194304, true"
  })
  void a_block_has_only_its_new_key_also_after_a_restart(
      int number, int length, boolean isFlushed, @TempDir Path folder) throws IOException {
    StoreSettings settings = TestBlocks.settings(TestBlocks.disk(folder, 8));
    BlockKey old = TestBlocks.anyKey(number);
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      TestBlocks.put(store, old, length);
      TestBlocks.put(store, key(8), 500);
      if (isFlushed) {
        TestBlocks.flush(store);
      }
      assertThat(store.rename(old, key(9), length - 1).join()).as("another length").isFalse();
      assertThat(store.rename(old, key(8), length).join()).as("a key in use").isFalse();
      assertThat(store.rename(old, key(9), length).join()).isTrue();
      assertRenamed(store, old, length);
    }
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      assertRenamed(store, old, length);
    }
  }

  @Test
  void a_temporary_block_outlasts_a_restart_only_with_a_new_key(@TempDir Path folder)
      throws IOException {
    StoreSettings settings = TestBlocks.settings(TestBlocks.disk(folder, 8));
    int length = TestBlocks.EXTENT_BYTES;
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      for (BlockKey key : List.of(key(1), key(2))) {
        assertThat(
                TestBlocks.reserve(store, key, length)
                    .commitTemporary(TestBlocks.bytes(key, length), new CellChecksums(length))
                    .join())
            .isTrue();
      }
      TestBlocks.put(store, key(8), 500);
      assertThat(store.rename(key(2), key(9), length).join()).isTrue();
    }
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      assertRenamed(store, key(2), length);
    }
  }

  private static void assertRenamed(SsdBlockStore store, BlockKey old, int length) {
    assertThat(store.contains(old)).isFalse();
    assertThat(TestBlocks.read(store, key(9))).isEqualTo(TestBlocks.bytes(old, length));
    assertThat(TestBlocks.read(store, key(8))).isEqualTo(TestBlocks.bytes(key(8), 500));
    assertThat(store.statistics().bytes()).isEqualTo(length + 500);
    assertThat(store.statistics().blocks()).isEqualTo(2);
  }

  @Test
  void a_block_gets_its_key_while_the_reads_of_its_disk_are_suspect(@TempDir Path folder)
      throws IOException {
    try (SsdBlockStore store =
        SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(folder, 8)))) {
      TestBlocks.put(store, key(1), 1000);
      DiskHealth.Side reads = store.disks.getFirst().health.reads;
      reads.suspect("a short stall");

      assertThat(store.rename(key(1), key(9), 1000).join()).isTrue();

      reads.recovered();
      assertThat(TestBlocks.read(store, key(9))).isEqualTo(TestBlocks.bytes(key(1), 1000));
    }
  }

  @Test
  @Timeout(120)
  void a_rename_that_hangs_counts_against_the_writes_and_not_the_reads(@TempDir Path folder)
      throws IOException {
    try (SsdBlockStore store =
        SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(folder, 8)))) {
      TestBlocks.put(store, key(1), 1000);
      TestBlocks.put(store, key(2), 1000);
      Disk disk = store.disks.getFirst();
      synchronized (disk.table) { // The first rename waits here.
        var _ = store.rename(key(1), key(8), 1000);
        while (disk.health.isWritable()) {
          disk.readers.calls.advance(Duration.ofMinutes(1));
          disk.renames.calls.advance(Duration.ofMinutes(1));
          disk.watch.look();
        }

        assertThat(disk.health.state()).isEqualTo(DiskState.READ_ONLY);
        assertThat(store.rename(key(2), key(9), 1000)).isCompletedWithValue(false);
      }
    }
  }
}
