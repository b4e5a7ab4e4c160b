package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Digest;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restart reads the index only, so a sparse store shows what a full one takes. Other sizes: {@code
 * -Dstore.restart.blocks=8000000}.
 */
class RestartTest {
  private static final int BLOCKS = Integer.getInteger("store.restart.blocks", 1_000_000);
  private static final int EXTENT_BYTES = 4 << 20;
  private static final int LENGTH = 10_000;
  private static final int IN_REGION = EXTENT_BYTES / Place.recordBytes(LENGTH, LENGTH);

  private static final long LARGE_DISK_BYTES = 7_680_000_000_000L;

  @TempDir Path directory;

  @Test
  void million_blocks_are_ready_within_five_seconds_of_cpu() throws IOException {
    writeIndex(BLOCKS);
    StoreSettings settings = settings(512L << 20, 2L * BLOCKS * LENGTH);
    ThreadMXBean thread = ManagementFactory.getThreadMXBean();
    long start = System.nanoTime();
    long cpuStart = thread.getCurrentThreadCpuTime();
    try (Disk store =
        Disk.open(
            settings.disks().getFirst(), settings, new StoreCounters(), "disk", System::nanoTime)) {
      Duration wall = Duration.ofNanos(System.nanoTime() - start);
      Duration cpu = Duration.ofNanos(thread.getCurrentThreadCpuTime() - cpuStart);
      System.out.printf(
          "%d blocks ready after %d ms (%d ms of CPU); %.1f bytes of memory per block%n",
          BLOCKS, wall.toMillis(), cpu.toMillis(), (double) Footprint.of(store.table) / BLOCKS);
      assertThat(store.statistics().blocks()).isEqualTo(BLOCKS);
      // CPU, because the clock of a busy build machine says little: opening is one thread's work.
      assertThat(cpu).isLessThan(Duration.ofSeconds(BLOCKS <= 1_000_000 ? 5 : 10));
    }
  }

  @Test
  void a_store_that_is_too_large_for_its_memory_starts_with_its_newest_blocks() throws IOException {
    int blocks = 100_000;
    writeIndex(blocks);
    long kept;
    StoreSettings small = settings(1 << 20, 2L * blocks * LENGTH);
    try (Disk disk =
        Disk.open(small.disks().getFirst(), small, new StoreCounters(), "disk", System::nanoTime)) {
      kept = disk.statistics().blocks();
      assertThat(kept).isBetween(30_000L, (1L << 20) / 32);
      assertThat(disk.contains(Digest.mix(blocks - 1))).isTrue();
      assertThat(disk.statistics().disks().getFirst().isIndexFull()).isTrue();
    }
    try (SsdBlockStore store = SsdBlockStore.open(settings(64 << 20, 2L * blocks * LENGTH))) {
      assertThat(store.statistics().blocks()).as("evicted blocks stay away").isEqualTo(kept);
      assertThat(store.statistics().disks().getFirst().isIndexFull()).isFalse();
    }
  }

  @Test
  void large_blocks_survive_with_sixty_bytes_of_memory_each_and_fewer_with_less()
      throws IOException {
    int blocks = 20_000;
    writeIndex(blocks, i -> TestBlocks.added(Digest.mix(i), Place.large(i, EXTENT_BYTES)));
    try (Disk disk = openLarge(60L * blocks)) {
      assertThat(disk.table.blocks()).isEqualTo(blocks);
    }
    try (Disk disk = openLarge(30L * blocks)) {
      assertThat(disk.table.blocks()).isEqualTo(blocks / 2);
    }
  }

  private Disk openLarge(long indexMemoryBytes) throws IOException {
    StoreSettings settings = settings(indexMemoryBytes, LARGE_DISK_BYTES);
    return Disk.open(
        settings.disks().getFirst(), settings, new StoreCounters(), "disk", System::nanoTime);
  }

  @Test
  void the_room_for_blocks_follows_their_number_and_not_the_heap() {
    long budget = 1_000_000_000_000L;
    StoreSettings large = settings(8L << 30, budget);
    Disk.Capacity capacity = Disk.Capacity.of(large.disks().getFirst(), large, budget);
    StoreSettings small = settings(64 << 20, budget);

    assertThat(capacity.bytes())
        .isEqualTo(Disk.Capacity.of(small.disks().getFirst(), small, budget).bytes())
        .isGreaterThan(budget - 1_700_000_000L);
    assertThat(capacity.maxBlocks()).isGreaterThan(100_000_000);
    assertThat(capacity.bytesWith(1_000_000)).isEqualTo(capacity.bytes());
    assertThat(capacity.bytesWith(100_000_000)).isEqualTo(budget - 10_000_000_000L);
  }

  @Test
  void a_large_disk_gets_large_files_and_an_existing_store_keeps_its_own() throws IOException {
    try (Directory old = Directory.take(directory.resolve("old"));
        Directory fresh = Directory.take(directory.resolve("fresh"))) {
      DiskFormat before = DiskFormat.openOrReset(old, 1L << 30);
      assertThat(before.segmentExtents()).isEqualTo(512);
      assertThat(DiskFormat.openOrReset(old, LARGE_DISK_BYTES)).isEqualTo(before);

      DiskFormat large = DiskFormat.openOrReset(fresh, LARGE_DISK_BYTES);
      assertThat(LARGE_DISK_BYTES / EXTENT_BYTES / large.segmentExtents()).isBetween(128L, 255L);
    }
    StoreSettings settings =
        TestBlocks.settings(0, new DiskSettings(directory.resolve("fresh"), _ -> 1L << 30, 0));
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      assertThat(TestBlocks.put(store, TestBlocks.key(1), EXTENT_BYTES)).isTrue();
    }
    try (SsdBlockStore store = SsdBlockStore.open(settings);
        BlockLease lease = TestBlocks.lease(store, TestBlocks.key(1))) {
      assertThat(lease.position()).as("behind 8,192 headers").isEqualTo(64 << 20);
      assertThat(TestBlocks.read(store, TestBlocks.key(1)))
          .isEqualTo(TestBlocks.bytes(TestBlocks.key(1), EXTENT_BYTES));
    }
  }

  /** The first disk hangs as long as nobody writes into the pipe that stands for its format. */
  @Test
  @Timeout(120)
  void a_disk_opens_while_the_one_before_it_hangs() throws Exception {
    Path pipe = Files.createDirectory(directory.resolve("a")).resolve(DiskFormat.FILE);
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    StoreSettings settings =
        TestBlocks.settings(
            TestBlocks.disk(directory.resolve("a"), 4), TestBlocks.disk(directory.resolve("b"), 4));
    FutureTask<SsdBlockStore> opening = new FutureTask<>(() -> SsdBlockStore.open(settings));
    Thread.ofPlatform().daemon().start(opening);
    while (!Files.exists(directory.resolve("b").resolve(DiskFormat.INDEX))) {
      Thread.sleep(10);
    }
    assertThat(opening).isNotDone();
    Files.writeString(pipe, "damaged");
    try (SsdBlockStore store = opening.get()) {
      assertThat(store.statistics().disks()).hasSize(2).allMatch(StoreStatistics.Disk::isHealthy);
    }
  }

  private StoreSettings settings(long indexMemoryBytes, long budgetBytes) {
    DiskSettings disk = new DiskSettings(directory, _ -> budgetBytes, 0);
    return StoreSettings.of(List.of(disk), 1, 1, 0.25, indexMemoryBytes);
  }

  private static IndexRecord small(int number) {
    int offset = number % IN_REGION * Place.recordBytes(LENGTH, LENGTH);
    return TestBlocks.added(
        Digest.mix(number), TestBlocks.small(number / IN_REGION, offset, LENGTH));
  }

  private void writeIndex(int blocks) throws IOException {
    writeIndex(blocks, RestartTest::small);
  }

  private void writeIndex(int blocks, IntFunction<IndexRecord> records) throws IOException {
    try (Directory taken = Directory.take(directory)) {
      DiskFormat format = DiskFormat.openOrReset(taken, 0);
      IndexLog log = new IndexLog(taken, format, new Object(), record -> {});
      for (int i = 0; i < blocks; i++) {
        log.add(records.apply(i));
        if (i % 100_000 == 0) {
          log.write();
        }
      }
      log.write();
      log.close();
    }
  }
}
