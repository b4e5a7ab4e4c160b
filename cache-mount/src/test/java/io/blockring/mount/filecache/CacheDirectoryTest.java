package io.blockring.mount.filecache;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Digest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CacheDirectoryTest {
  private static final long GIB = 1L << 30;

  /**
   * With a floor of 10 GiB, a user's share was 90 GiB, and a model of 140 GB could not be saved.
   */
  @Test
  void the_floor_grows_with_the_disk_so_that_a_large_model_can_be_staged_beside_a_full_cache() {
    File disk =
        new File("disk") {
          @Override
          public long getTotalSpace() {
            return 4_000 * GIB;
          }

          @Override
          public long getUsableSpace() {
            return 150 * GIB;
          }
        };

    assertThat(CacheDirectory.spareBytes(disk)).isEqualTo(-50 * GIB);
  }

  @Test
  void unfinished_files_give_way_at_once_although_each_frees_less_than_its_size(@TempDir Path home)
      throws IOException {
    File folder = Files.createDirectory(home.resolve("copies")).toFile();
    for (int i = 0; i < 8; i++) {
      Files.write(folder.toPath().resolve(Digest.of("file " + i) + ".part"), new byte[4096]);
    }
    LongSupplier parts =
        () -> requireNonNull(folder.list((_, name) -> name.endsWith(".part"))).length;

    // Each file frees one byte.
    try (var cache = new CacheDirectory(home, GIB, () -> 2 - parts.getAsLong())) {
      cache.giveWay(_ -> false);
    }

    assertThat(parts.getAsLong()).isEqualTo(2);
  }
}
