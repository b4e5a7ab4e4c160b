package io.blockring.mount.filecache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import org.junit.jupiter.api.Test;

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
}
