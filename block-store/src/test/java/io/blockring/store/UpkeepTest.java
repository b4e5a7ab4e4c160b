package io.blockring.store;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.store.BlockStore.DropReason;
import io.blockring.store.IndexLog.IndexPage;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.disk.Directory;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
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
    long fingerprint = Digest.mix(number);
    Place place = disk.table.take(Tenants.OTHERS, false, false, LENGTH, LENGTH);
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
    assertThat(disk.table.find(Digest.mix(1))).isNotNull();
    assertThat(disk.table.find(Digest.mix(2))).isNull();
  }

  @Test
  void records_added_while_the_index_is_rewritten_are_in_the_new_one() throws IOException {
    put(1);
    put(2);
    disk.upkeep.tend();
    long late = Digest.mix(99);
    disk.log.rewrite((extent, enough, target) -> {
      int next = disk.table.copyCommitted(extent, enough, target);
      // As if another thread evicted and added right after the copying.
      Place gone = disk.table.find(Digest.mix(1));
      if (gone != null) {
        disk.table.remove(Digest.mix(1), gone);
        disk.log.add(TestBlocks.added(late, Place.large(gone.extent(), 1_000_000)));
      }
      return next;
    });
    restart();
    assertThat(disk.table.find(Digest.mix(1))).isNull();
    assertThat(disk.table.find(Digest.mix(2))).isNotNull();
    assertThat(disk.table.find(late)).isNotNull();
  }

  private List<Place> places() {
    List<Place> places = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      Place place = disk.table.find(Digest.mix(i));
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
    boolean isBroken;

    @Override
    public long getUsableSpace() throws IOException {
      if (isBroken) {
        throw new IOException("Input/output error");
      }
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

  @Test
  void a_disk_whose_free_space_is_unknown_leaves_no_thread_and_no_lock(@TempDir Path other)
      throws IOException {
    DiskSettings settings = TestBlocks.disk(other, EXTENTS);
    StoreSettings store = TestBlocks.settings(settings);
    Directory directory = Directory.take(other);
    fileStore.isBroken = true;

    assertThatThrownBy(() ->
            new Disk(settings, store, new StoreCounters(), directory, fileStore, () -> 0, "broken"))
        .hasMessage("Input/output error");
    fileStore.isBroken = false;
    assertThat(Thread.getAllStackTraces().keySet())
        .noneMatch(thread -> thread.getName().startsWith("broken-"));
    Directory.take(other).close();
  }

  @Test
  void a_file_grows_by_sixteen_extents_and_a_start_cuts_off_the_unused_ones() throws Exception {
    Path first = path.resolve("segment-000000");
    Path second = path.resolve("segment-000001");
    ExtentFiles files = new ExtentFiles(disk.directory, new DiskFormat(1, 512), 2000);
    files.detach(Place.large(2, 1));
    files.detach(Place.large(17, 1));
    assertThat(first).as("with the headers").hasSize(19L * LENGTH);
    files.detach(Place.large(1020, 1));
    assertThat(second).hasSize(513L * LENGTH);
    files.detach(Place.large(18, 1));
    assertThat(first).hasSize(35L * LENGTH);
    files.detach(Place.large(1024, 1));
    assertThat(files.headerPosition(Place.large(515, 1))).isEqualTo(3 * 8192);
    files.close();
    files.open(515);
    assertThat(files.of(514).size()).isEqualTo(4L * LENGTH);
    files.close();
    files.open(512);
    files.close();
    assertThat(first).hasSize(35L * LENGTH);
    assertThat(path).isDirectoryNotContaining("glob:**/segment-00000[12]");
  }

  @Test
  void a_short_block_and_a_punch_give_the_space_of_an_extent_back() throws Exception {
    put(1);
    DiskFile file = disk.files.of(0);
    file.write(TestBlocks.bytes(TestBlocks.key(1), 8), 0);
    file.write(ByteBuffer.allocateDirect(LENGTH), disk.files.dataPosition(Place.large(0, LENGTH)));
    disk.files.detach(Place.large(0, LENGTH - 1));
    assertThat(TestBlocks.allocatedBytes(path)).isLessThan(LENGTH / 2);
    disk.files.punch(0);
    assertThat(file.read(ByteBuffer.allocateDirect(8), 0, 8, false).getLong()).isZero();
  }

  @Test
  void a_flush_writes_a_page_only_for_changes_and_a_start_reuses_freed_extents() throws Exception {
    assertThat(disk.commits.flush()).isFalse();
    put(1);
    put(2);
    assertThat(disk.commits.spilled(5)).isEqualTo(5);
    assertThat(disk.commits.flush()).isTrue();
    assertThat(disk.commits.spilled(1)).isOne();
    disk.drop(Digest.mix(1), DropReason.ASKED);
    disk.upkeep.tend();
    restart();
    disk.upkeep.tend();
    assertThat(disk.log.bytes()).isEqualTo(2 * 4096);
    assertThat(IndexLog.maxBlocks(disk.directory)).isEqualTo(2 * 127);
    for (int rewrite = 0; rewrite < 2; rewrite++) {
      put(3 + rewrite);
      disk.log.markIncomplete();
      disk.upkeep.tend();
      assertThat(disk.log.bytes()).isEqualTo(4096);
    }
    assertThat(requireNonNull(disk.table.find(Digest.mix(3))).extent()).isZero();
  }

  @Test
  void a_rewrite_closes_the_old_index_so_that_its_space_is_free() throws IOException {
    disk.log.rewrite(disk.table::copyCommitted);

    List<String> open = new ArrayList<>();
    try (var descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          open.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException e) {
          // Another thread has closed it.
        }
      }
    }
    String index = path.toRealPath().resolve(DiskFormat.INDEX).toString();
    assertThat(open).filteredOn(name -> name.startsWith(index)).containsOnly(index);
  }

  @Test
  void a_failed_rewrite_is_not_tried_again_at_once() throws Exception {
    Path inTheWay = Files.createDirectories(path.resolve("index.new/folder"));
    disk.log.markIncomplete();
    disk.upkeep.tend();
    Files.delete(inTheWay);
    disk.upkeep.tend();
    assertThat(disk.log.isIncomplete()).isTrue();
  }

  @Test
  void blocks_leave_the_floor_and_a_mebibyte_for_the_index() {
    fileStore.usableBytes = FLOOR + (1 << 20) + 2 * LENGTH;
    disk.upkeep.tend();
    assertThat(disk.table.leftBytes()).isEqualTo(2 * LENGTH);
    assertThat(disk.upkeep.isFull()).isFalse();
    fileStore.usableBytes--;
    disk.upkeep.tend();
    assertThat(disk.upkeep.isFull()).isTrue();
  }

  @Test
  void the_index_knows_that_an_extent_is_free_before_it_is_reused_or_given_back() throws Exception {
    put(1);
    put(2);
    disk.upkeep.tend();
    disk.drop(Digest.mix(1), DropReason.ASKED);
    BlockKey key = TestBlocks.key(1);
    TestBlocks.commit(
        requireNonNull(disk.reserve(key, TestBlocks.VOLUME, 0, LENGTH, false, false)),
        ByteBuffer.allocateDirect(LENGTH));
    restart();
    assertThat(disk.table.blocks()).isOne();
    disk.drop(Digest.mix(2), DropReason.ASKED);
    assertThat(disk.upkeep.handBack()).isFalse();
    disk.table.limitGrowth(0);
    assertThat(disk.upkeep.handBack()).isTrue();
    assertThat(disk.upkeep.handBack()).isFalse();
    restart();
    assertThat(disk.table.blocks()).isZero();
  }
}
