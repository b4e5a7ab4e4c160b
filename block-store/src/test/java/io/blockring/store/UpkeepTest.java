package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.store.IndexLog.IndexPage;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tending one disk, step by step, on a file system whose free space the test decides. */
class UpkeepTest {
  private static final long FLOOR = 1000;
  private static final int EXTENTS = 8;
  private static final int LENGTH = TestBlocks.EXTENT_BYTES;

  @TempDir Path path;

  private final FakeFileStore fileStore = new FakeFileStore();
  private Disk disk;

  @BeforeEach
  void open() throws IOException {
    DiskSettings settings = TestBlocks.disk(path, EXTENTS);
    disk =
        new Disk(
            new DiskSettings(path, settings.budget(), FLOOR),
            TestBlocks.settings(settings),
            new StoreCounters(),
            Directory.take(path),
            fileStore,
            () -> 0,
            "disk-test");
  }

  /** Without a flush, as after kill -9. */
  @AfterEach
  void kill() {
    disk.abandon();
    while (!disk.hasLeft()) {
      Thread.onSpinWait();
    }
  }

  private void restart() throws IOException {
    kill();
    open();
  }

  private void put(int number) throws IOException {
    long fingerprint = FingerprintMap.mix(number);
    Place place = disk.table.take(Tenants.OTHERS, false, LENGTH, LENGTH);
    if (place == null) {
      throw new AssertionError("no room for block " + number);
    }
    disk.files.detach(place);
    disk.table.publish(fingerprint, place, 0, Tenants.OTHERS, false);
    disk.commits.written(fingerprint, place, place.length());
  }

  @Test
  void gives_extents_back_until_the_floor_is_free_again_and_takes_them_later() throws IOException {
    for (int i = 0; i < EXTENTS; i++) {
      put(i);
    }
    fileStore.usableBytes = FLOOR - 1;
    fileStore.looksUntilEnough = 4;
    disk.upkeep.tend();

    assertThat(disk.table.blocks()).isEqualTo(EXTENTS - 3);
    fileStore.usableBytes = 1L << 40;
    for (int i = 10; i < 13; i++) {
      put(i);
    }
    assertThat(disk.table.blocks()).isEqualTo(EXTENTS);
    assertThat(disk.counters.evictedBlocks.sum()).isEqualTo(3);
  }

  @Test
  void file_system_at_its_floor_is_reported_as_full_and_keeps_its_blocks() throws IOException {
    put(1);
    put(2);
    fileStore.usableBytes = FLOOR;
    disk.upkeep.tend();
    put(3);
    assertThat(disk.table.blocks()).isEqualTo(2);
    assertThat(disk.statistics().capacityBytes()).isEqualTo(disk.statistics().usedBytes());
    assertThat(disk.statistics().disks()).allMatch(one -> one.isFull() && one.isHealthy());

    fileStore.usableBytes = 1L << 40;
    disk.upkeep.tend();
    for (int i = 0; i < EXTENTS; i++) {
      put(10 + i);
    }
    assertThat(disk.statistics().disks())
        .as("a used-up budget is normal")
        .noneMatch(StoreStatistics.Disk::isFull);
  }

  @Test
  void index_that_is_mostly_history_is_rewritten_and_says_the_same() throws IOException {
    for (int i = 0; i < 200; i++) {
      put(i);
      disk.upkeep.tend();
    }
    assertThat(disk.log.bytes()).isLessThan(100L * IndexPage.BYTES);
    List<Place> before = places();
    restart();
    assertThat(places()).isEqualTo(before);
    assertThat(disk.table.blocks()).isEqualTo(EXTENTS);
  }

  @Test
  void block_that_was_not_flushed_is_not_in_the_index() throws IOException {
    put(1);
    disk.upkeep.tend();
    put(2);
    disk.log.write();
    restart();
    assertThat(disk.table.find(FingerprintMap.mix(1))).isNotNull();
    assertThat(disk.table.find(FingerprintMap.mix(2))).isNull();
  }

  @Test
  void records_added_while_the_index_is_rewritten_are_in_the_new_one() throws IOException {
    put(1);
    put(2);
    disk.upkeep.tend();
    long late = FingerprintMap.mix(99);
    disk.log.rewrite(
        (extent, enough, target) -> {
          int next = disk.table.copyCommitted(extent, enough, target);
          // As if another thread evicted and added right after the copying.
          Place gone = disk.table.find(FingerprintMap.mix(1));
          if (gone != null) {
            disk.table.remove(FingerprintMap.mix(1), gone);
            disk.log.add(TestBlocks.added(late, Place.large(gone.extent(), 1_000_000)));
          }
          return next;
        });
    restart();
    assertThat(disk.table.find(FingerprintMap.mix(1))).isNull();
    assertThat(disk.table.find(FingerprintMap.mix(2))).isNotNull();
    assertThat(disk.table.find(late)).isNotNull();
  }

  private List<Place> places() {
    List<Place> places = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      Place place = disk.table.find(FingerprintMap.mix(i));
      if (place != null) {
        places.add(place);
      }
    }
    return places;
  }

  /** Has too little space until it was asked this many times. */
  private static final class FakeFileStore extends FileStore {
    long usableBytes = 1L << 40;
    int looksUntilEnough;

    @Override
    public long getUsableSpace() {
      return looksUntilEnough > 0 && --looksUntilEnough == 0 ? 1L << 40 : usableBytes;
    }

    @Override
    public String name() {
      return "fake";
    }

    @Override
    public String type() {
      return "fake";
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public long getTotalSpace() {
      return 1L << 40;
    }

    @Override
    public long getUnallocatedSpace() {
      return usableBytes;
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
      return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
      return false;
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
      return null;
    }

    @Override
    public Object getAttribute(String attribute) {
      throw new UnsupportedOperationException(attribute);
    }
  }
}
