package io.blockring.store;

import static io.blockring.store.TestBlocks.key;
import static io.blockring.store.TestBlocks.packedKey;
import static io.blockring.store.TestBlocks.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Crcs;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.VolumeKeeping.Priority;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskFormatTest {
  @TempDir Path path;

  private void format(int segmentExtents) throws Exception {
    String head =
        "blockring block store\nformat 2\ndisk 8123456789abcdef\nslot-bytes 4194304\nsegment-slots "
            + segmentExtents
            + "\n";
    int crc = Crcs.of(StandardCharsets.US_ASCII.encode(head));
    Files.writeString(path.resolve("format"), head + "crc32c %08x\n".formatted(crc));
  }

  /**
   * An upgraded node must find its blocks, so a change here needs a new format, unless only the LZ4
   * library packs in another way.
   */
  @Test
  void the_files_have_the_bytes_of_format_2() throws Exception {
    format(512);
    VolumeKeeping packing =
        new VolumeKeeping(Compression.LZ4, 0.1, 1, Duration.ZERO, Priority.NORMAL);
    StoreSettings settings =
        StoreSettings.of(List.of(new DiskSettings(path, _ -> 64 << 20, 0)), 4, 2, 0.25, 512L << 20)
            .withVolumes(Map.of(TestBlocks.PACKING_VOLUME, packing));
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      put(store, key(0), 1 << 20);
      put(store, key(1), 5000);
      put(store, key(2), 70);
      put(store, key(3), 1_100_000);
      put(store, packedKey(4), 200_000);
    }
    // The flushes decide how the records lie in pages, so the index is written anew.
    try (Disk disk =
        Disk.open(settings.disks().getFirst(), settings, new StoreCounters(), "disk", () -> 0)) {
      disk.pins.pin(key(0), FingerprintMap.of(key(0)));
      disk.table.setCopy(FingerprintMap.of(key(2)), true);
      disk.upkeep.tend();
      disk.log.rewrite(disk.table::copyCommitted);
    }
    assertThat(digest("index.log") + " " + digest("segment-000000"))
        .isEqualTo("962d081534c44951 0a34bf086b720233");
  }

  private String digest(String file) throws Exception {
    byte[] hash =
        MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(path.resolve(file)));
    return HexFormat.of().formatHex(hash, 0, 8);
  }

  @Test
  void the_number_of_files_follows_the_format_that_a_disk_has() throws Exception {
    assertThat(StoreSettings.segmentFiles(path, 20L << 30)).isEqualTo(10);
    assertThat(StoreSettings.segmentFiles(path, 4L << 40)).isEqualTo(256);
    format(1024);
    assertThat(StoreSettings.segmentFiles(path, 4L << 40)).isEqualTo(1024);
    Files.writeString(path.resolve("format"), "x", StandardOpenOption.APPEND);
    assertThat(StoreSettings.segmentFiles(path, 4L << 40)).isEqualTo(256);
  }
}
