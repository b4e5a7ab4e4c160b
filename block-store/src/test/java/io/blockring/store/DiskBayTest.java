package io.blockring.store;

import static io.blockring.store.TestBlocks.VOLUME;
import static io.blockring.store.TestBlocks.bytes;
import static io.blockring.store.TestBlocks.key;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.store.DiskWatch.FailedRead;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.StoreStatistics.DiskState;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.disk.DeviceCalls;
import io.blockring.store.disk.DiskFile;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class DiskBayTest {
  @TempDir Path parent;
  private final AtomicLong now = new AtomicLong();
  private final AtomicInteger changes = new AtomicInteger();

  private DiskBay bay() {
    DiskSettings disk = TestBlocks.disk(parent.resolve("disk"), 8);
    return new DiskBay(
        disk,
        TestBlocks.settings(disk),
        new StoreCounters(),
        "disk",
        now::get,
        changes::incrementAndGet);
  }

  private static StoreStatistics.Disk seen(DiskBay bay) {
    return bay.statistics().disks().getFirst();
  }

  private static void attendUntil(DiskBay bay, BooleanSupplier condition) throws Exception {
    while (!condition.getAsBoolean()) {
      bay.attend();
      Thread.sleep(1);
    }
  }

  @Test
  void a_disk_that_leaves_its_path_comes_back_with_its_blocks_and_the_newest_settings()
      throws Exception {
    try (DiskBay bay = bay()) {
      Disk first = bay.open();
      TestBlocks.commit(
          requireNonNull(first.reserve(key(1), VOLUME, 0, 100, false, false)), bytes(key(1), 100));
      first.upkeep.tend();
      bay.attend();
      assertThat(seen(bay).isHealthy()).isTrue();
      BlockLease held = first.lease(key(1), FingerprintMap.of(key(1)));
      Files.move(parent.resolve("disk"), parent.resolve("away"));
      bay.attend();
      assertThat(seen(bay).state()).isEqualTo(DiskState.DOWN);
      assertThat(seen(bay).isHealthy()).isFalse();
      assertThat(changes).hasValue(2);
      assertThat(first.lease(key(1), FingerprintMap.of(key(1)))).isNull();
      assertThat(first.reserve(key(2), VOLUME, 0, 100, false, false)).isNull();
      assertThat(first.table.leases()).isOne();
      BlockWalk walk = new BlockWalk(List.of(first), true, (_, _, _) -> true);
      assertThat(walk.next()).isNull();
      assertThat(walk.hasReadAll()).isFalse();
      bay.attend();
      assertThat(seen(bay).trouble()).as("a reader keeps its files open").contains("unmounted");
      requireNonNull(held).close();
      attendUntil(bay, () -> seen(bay).trouble().endsWith("disk is gone"));
      assertThat(parent.resolve("disk")).doesNotExist();
      assertThat(openFiles()).isEmpty();
      bay.keep(Map.of(VOLUME, VolumeKeeping.DEFAULT.withCompression(Compression.AUTO)));
      Files.move(parent.resolve("away"), parent.resolve("disk"));
      bay.attend();
      assertThat(bay.statistics().blocks()).isOne();
      assertThat(requireNonNull(bay.disk()).tenants.compression(VOLUME))
          .isEqualTo(Compression.AUTO);
      assertThat(changes).hasValue(3);
    }
    assertThat(openFiles()).isEmpty();
  }

  @Test
  void a_disk_is_given_up_after_three_trials_and_stays_down_until_its_flaw_is_gone()
      throws Exception {
    try (DiskBay bay = bay()) {
      Disk disk = bay.open();
      Path unreadable = Files.createDirectory(parent.resolve("unreadable"));
      for (int i = 0; i < 3; i++) {
        disk.watch.readFailed(new IOException("EIO"), new FailedRead(unreadable, 5000, 10));
      }
      now.addAndGet(Duration.ofSeconds(30).toNanos());
      bay.attend();
      assertThat(seen(bay).state()).isEqualTo(DiskState.SUSPECT);
      now.incrementAndGet();
      bay.attend();
      assertThat(seen(bay).state()).isEqualTo(DiskState.DOWN);
      assertThat(seen(bay).trouble()).contains("in a row", "unreadable");
      attendUntil(bay, () -> !seen(bay).trouble().contains("in a row"));
      assertThat(seen(bay).trouble()).contains("unreadable: errno 21");
      Files.delete(unreadable);
      bay.attend();
      assertThat(seen(bay).isHealthy()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void writes_are_left_alone_while_one_hangs_and_until_a_trial_succeeds(boolean isFlush)
      throws Exception {
    try (DiskBay bay = bay()) {
      Disk disk = bay.open();
      DeviceCalls calls = isFlush ? disk.upkeep.flushes : disk.writers.calls;
      calls.advance(Duration.ofHours(1));
      calls.begins();
      calls.advance(Duration.ofMinutes(4));
      disk.watch.look();
      assertThat(seen(bay).isHealthy()).isTrue();
      calls.advance(Duration.ofNanos(1));
      disk.watch.look();
      bay.attend();
      assertThat(seen(bay).trouble()).isEqualTo("a write has not returned for 240000 ms");
      calls.ends();
      Path probe = parent.resolve("disk/probe");
      assertThat(probe).hasSize(4096);
      Files.delete(probe);
      Files.createDirectory(probe);
      bay.attend();
      assertThat(seen(bay).state()).isEqualTo(DiskState.READ_ONLY);
      Files.delete(probe);
      Files.createSymbolicLink(probe, Path.of("/dev/full"));
      bay.attend();
      assertThat(seen(bay).isHealthy()).as("a full disk works").isTrue();
    }
  }

  @Test
  void a_write_without_space_makes_a_disk_full_for_seconds_and_other_errors_make_it_suspect()
      throws Exception {
    try (DiskBay bay = bay();
        DiskFile full = DiskFile.open(Path.of("/dev/full"))) {
      Disk disk = bay.open();
      now.set(1_000_000_000);
      assertThatThrownBy(() -> full.write(ByteBuffer.allocateDirect(1), 0))
          .isInstanceOfSatisfying(IOException.class, disk.upkeep::writeFailed);
      assertThat(bay.statistics().capacityBytes()).isZero();
      disk.upkeep.tend();
      now.addAndGet(4_999_999_999L);
      assertThat(seen(bay).isFull()).isTrue();
      now.incrementAndGet();
      assertThat(seen(bay).isFull()).isFalse();
      Files.createDirectory(parent.resolve("disk/segment-000000"));
      for (int i = 0; i < 3; i++) {
        assertThat(seen(bay).isHealthy()).isTrue();
        assertThat(
                TestBlocks.commit(
                    requireNonNull(disk.reserve(key(i), VOLUME, 0, 9, false, false)),
                    bytes(key(i), 9)))
            .isFalse();
      }
      assertThat(seen(bay).state()).isEqualTo(DiskState.READ_ONLY);
      assertThat(bay.statistics().activeLeases()).isZero();
      assertThat(disk.counters.refusedBlocks.sum()).isEqualTo(3);
    }
  }

  @Test
  void a_trial_must_be_twice_as_fast_as_readers_need() throws Exception {
    StoreSettings settings = TestBlocks.settings(TestBlocks.disk(parent, 4));
    DiskWatch.tryReads(parent, null, settings, () -> now.addAndGet(7_500_000_000L));
    assertThatThrownBy(
            () -> DiskWatch.tryReads(parent, null, settings, () -> now.addAndGet(7_501_000_000L)))
        .hasMessage("a trial read took 7501 ms, the limit is 7500 ms");
  }

  @Test
  void a_disk_that_fails_to_open_leaves_no_file_open() throws Exception {
    Files.createDirectories(parent.resolve("disk"));
    try (DiskBay bay = bay()) {
      bay.open();
    }
    Files.createDirectories(parent.resolve("disk/segment-000000/in-the-way"));
    try (DiskBay bay = bay()) {
      assertThatThrownBy(bay::open).isInstanceOf(IOException.class);
    }
    assertThat(openFiles()).isEmpty();
  }

  private List<String> openFiles() throws Exception {
    List<String> files = new ArrayList<>();
    for (File descriptor : new File("/proc/self/fd").listFiles()) {
      files.add(descriptor.getCanonicalPath());
    }
    String prefix = parent.toRealPath().toString();
    return files.stream().filter(file -> file.startsWith(prefix)).toList();
  }
}
