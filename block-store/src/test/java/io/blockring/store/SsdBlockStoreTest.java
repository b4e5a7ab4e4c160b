package io.blockring.store;

import static io.blockring.store.TestBlocks.SMALL_LIMIT;
import static io.blockring.store.TestBlocks.VOLUME;
import static io.blockring.store.TestBlocks.key;
import static io.blockring.store.TestBlocks.put;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Blocks;
import io.blockring.store.BlockStore.DropReason;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.BlockStore.KeepCounts;
import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.VolumeKeeping.Priority;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class SsdBlockStoreTest {
  @TempDir Path directory;

  private SsdBlockStore open(int extents) throws IOException {
    return SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(directory, extents)));
  }

  @Test
  void gives_back_every_range_of_what_was_committed() throws IOException {
    int[] lengths = {1, 4095, 4096, 4097, 300_000, TestBlocks.SMALL_LIMIT, TestBlocks.EXTENT_BYTES};
    try (SsdBlockStore store = open(8)) {
      for (int i = 0; i < lengths.length; i++) {
        assertThat(TestBlocks.put(store, TestBlocks.key(i), lengths[i])).isTrue();
      }
      for (int i = 0; i < lengths.length; i++) {
        ByteBuffer expected = TestBlocks.bytes(TestBlocks.key(i), lengths[i]);
        assertThat(TestBlocks.read(store, TestBlocks.key(i))).isEqualTo(expected);
        try (BlockLease lease = TestBlocks.lease(store, TestBlocks.key(i))) {
          int from = lengths[i] / 3;
          ByteBuffer part = ByteBuffer.allocate(lengths[i] / 2);
          lease.readVerified(from, part);
          assertThat(part.flip()).isEqualTo(expected.slice(from, lengths[i] / 2));
        }
      }
    }
  }

  @Test
  void checksums_are_those_of_the_cells_and_the_bytes_lie_in_one_piece() throws IOException {
    int length = TestBlocks.EXTENT_BYTES - 100;
    BlockKey key = TestBlocks.key(7);
    ByteBuffer expected = TestBlocks.bytes(key, length);
    try (SsdBlockStore store = open(4)) {
      TestBlocks.put(store, key, length);
      try (BlockLease lease = TestBlocks.lease(store, key)) {
        ByteBuffer checksums = ByteBuffer.allocate(8);
        lease.checksums(Blocks.cells(length) - 2, 2, checksums);
        int last = (Blocks.cells(length) - 1) * Blocks.CELL_BYTES;
        assertThat(checksums.getInt(0)).isEqualTo(crc(expected, last - 4096, 4096));
        assertThat(checksums.getInt(4)).isEqualTo(crc(expected, last, length - last));

        ByteBuffer raw = ByteBuffer.allocate(length);
        while (raw.hasRemaining()) {
          lease.channel().read(raw, lease.position() + raw.position());
        }
        assertThat(raw.flip()).isEqualTo(expected);
      }
    }
  }

  @Test
  void what_was_written_is_in_the_page_cache_and_loading_it_succeeds() throws Exception {
    try (SsdBlockStore store = open(4)) {
      TestBlocks.put(store, TestBlocks.key(1), TestBlocks.EXTENT_BYTES);
      try (BlockLease lease = TestBlocks.lease(store, TestBlocks.key(1))) {
        assertThat(lease.isInPageCache(0, TestBlocks.EXTENT_BYTES)).isTrue();
        lease.load(0, TestBlocks.EXTENT_BYTES, true, null).get(60, TimeUnit.SECONDS);
      }
    }
  }

  @Test
  void committed_blocks_survive_a_restart() throws IOException {
    try (SsdBlockStore store = open(16)) {
      for (int i = 0; i < 20; i++) {
        assertThat(TestBlocks.put(store, TestBlocks.key(i), 100_000 * (1 + i % 7))).isTrue();
      }
      store.drop(TestBlocks.key(3), DropReason.ASKED);
      store.drop(TestBlocks.key(6), DropReason.ASKED);
    }
    try (SsdBlockStore store = open(16)) {
      assertThat(store.statistics().blocks()).isEqualTo(18);
      for (int i = 0; i < 20; i++) {
        ByteBuffer read = TestBlocks.read(store, TestBlocks.key(i));
        if (i == 3 || i == 6) {
          assertThat(read).isNull();
        } else {
          assertThat(read).isEqualTo(TestBlocks.bytes(TestBlocks.key(i), 100_000 * (1 + i % 7)));
        }
      }
    }
  }

  @Test
  void disk_mounted_elsewhere_keeps_its_blocks(@TempDir Path parent) throws IOException {
    Path before = parent.resolve("before");
    Path after = parent.resolve("after");
    StoreSettings here = TestBlocks.settings(TestBlocks.disk(before, 4));
    try (SsdBlockStore store = SsdBlockStore.open(here)) {
      TestBlocks.put(store, TestBlocks.key(1), 50_000);
    }
    Files.move(before, after);
    StoreSettings there = TestBlocks.settings(TestBlocks.disk(after, 4));
    try (SsdBlockStore store = SsdBlockStore.open(there)) {
      assertThat(store.contains(TestBlocks.key(1))).isTrue();
    }
  }

  @Test
  void second_store_on_the_same_directory_is_refused_with_its_path() throws IOException {
    SsdBlockStore first = open(4);
    assertThatThrownBy(() -> open(4))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(directory.toString())
        .hasMessageContaining("in use");
    first.close();
    open(4).close();
  }

  @Test
  void budget_too_small_for_four_extents_is_refused_with_both_numbers() {
    DiskSettings disk = new DiskSettings(directory, _ -> 5_000_000, 0);
    assertThatThrownBy(() -> SsdBlockStore.open(TestBlocks.settings(disk)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("5000000")
        .hasMessageContaining("4 extents");
  }

  @Test
  void smaller_budget_after_a_restart_gives_space_back() throws Exception {
    try (SsdBlockStore store = open(16)) {
      for (int i = 0; i < 16; i++) {
        TestBlocks.put(store, TestBlocks.key(i), TestBlocks.EXTENT_BYTES);
      }
    }
    DiskSettings smaller = TestBlocks.disk(directory, 6);
    try (SsdBlockStore store = SsdBlockStore.open(TestBlocks.settings(smaller), () -> 0)) {
      TestBlocks.flush(store);
      assertThat(store.statistics().blocks()).isEqualTo(6);
      assertThat(TestBlocks.allocatedBytes(directory))
          .isLessThanOrEqualTo(smaller.budget().applyAsLong(0));
    }
  }

  @Test
  void reservation_that_is_closed_gives_its_room_back() throws IOException {
    try (SsdBlockStore store = open(4)) {
      for (int i = 0; i < 50; i++) {
        Reservation reservation =
            TestBlocks.reserve(store, TestBlocks.key(i), TestBlocks.EXTENT_BYTES - i);
        reservation.close();
        reservation.close();
      }
      for (int i = 0; i < 50; i++) {
        TestBlocks.reserve(store, TestBlocks.key(i), 400_000).close();
      }
      assertThat(store.statistics().blocks()).isZero();
      assertThat(store.statistics().activeLeases()).isZero();
      assertThat(TestBlocks.put(store, TestBlocks.key(99), TestBlocks.EXTENT_BYTES)).isTrue();
    }
  }

  @Test
  void refuses_when_every_extent_is_reserved_or_leased_and_recovers() throws IOException {
    try (SsdBlockStore store = open(4)) {
      Reservation[] held =
          IntStream.range(0, 4)
              .mapToObj(i -> TestBlocks.reserve(store, TestBlocks.key(i), TestBlocks.EXTENT_BYTES))
              .toArray(Reservation[]::new);
      assertThat(store.reserve(TestBlocks.key(9), TestBlocks.VOLUME, 0, TestBlocks.EXTENT_BYTES))
          .isNull();
      assertThat(store.counters().refusedBlocks.sum()).isEqualTo(1);
      held[0].close();
      assertThat(TestBlocks.put(store, TestBlocks.key(9), TestBlocks.EXTENT_BYTES)).isTrue();
      try (BlockLease lease = TestBlocks.lease(store, TestBlocks.key(9))) {
        assertThat(lease.length()).isEqualTo(TestBlocks.EXTENT_BYTES);
        assertThat(store.reserve(TestBlocks.key(10), TestBlocks.VOLUME, 0, TestBlocks.EXTENT_BYTES))
            .isNull();
      }
      assertThat(TestBlocks.put(store, TestBlocks.key(10), TestBlocks.EXTENT_BYTES)).isTrue();
    }
  }

  @Test
  void two_fills_of_one_block_leave_one_block() throws IOException {
    BlockKey key = TestBlocks.key(1);
    try (SsdBlockStore store = open(4)) {
      Reservation one = TestBlocks.reserve(store, key, 600_000);
      Reservation two = TestBlocks.reserve(store, key, 600_000);
      assertThat(TestBlocks.commit(one, TestBlocks.bytes(key, 600_000))).isTrue();
      assertThat(TestBlocks.commit(two, TestBlocks.bytes(key, 600_000))).isTrue();
      assertThat(store.statistics().blocks()).isEqualTo(1);
      assertThat(store.reserve(key, TestBlocks.VOLUME, 0, 600_000)).isNull();
    }
  }

  @Test
  void several_disks_share_blocks_by_budget_and_all_are_found(@TempDir Path other)
      throws IOException {
    StoreSettings settings =
        TestBlocks.settings(TestBlocks.disk(directory, 60), TestBlocks.disk(other, 20));
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      for (int i = 0; i < 400; i++) {
        TestBlocks.put(store, TestBlocks.key(i), 20_000);
      }
      var disks = store.statistics().disks();
      double share = (double) disks.get(0).bytes() / store.statistics().bytes();
      assertThat(share).isBetween(0.65, 0.85);
      for (int i = 0; i < 400; i++) {
        assertThat(store.contains(TestBlocks.key(i))).isTrue();
      }
    }
  }

  @Test
  void length_beyond_an_extent_and_wrong_buffers_are_refused_with_their_numbers()
      throws IOException {
    try (SsdBlockStore store = open(4)) {
      assertThatThrownBy(() ->
              store.reserve(TestBlocks.key(1), TestBlocks.VOLUME, 0, TestBlocks.EXTENT_BYTES + 1))
          .hasMessageContaining("4194305")
          .hasMessageContaining("4194304");
      try (Reservation reservation = TestBlocks.reserve(store, TestBlocks.key(1), 100)) {
        assertThatThrownBy(() -> reservation.commit(ByteBuffer.allocateDirect(99)))
            .hasMessageContaining("reserved 100 bytes")
            .hasMessageContaining("got 99");
        assertThatThrownBy(() -> reservation.commit(ByteBuffer.allocate(100)))
            .isInstanceOf(IllegalArgumentException.class);
      }
    }
  }

  @Test
  void interrupted_reader_does_not_close_the_file_for_others() throws Exception {
    try (SsdBlockStore store = open(4)) {
      TestBlocks.put(store, TestBlocks.key(1), 600_000);
      Thread reader =
          Thread.ofVirtual()
              .start(() -> {
                Thread.currentThread().interrupt();
                TestBlocks.read(store, TestBlocks.key(1));
                try (BlockLease lease = TestBlocks.lease(store, TestBlocks.key(1))) {
                  lease.channel().read(ByteBuffer.allocate(10), 0);
                } catch (IOException e) {
                  // The channel for sendfile is Java's own and does close.
                }
              });
      assertThat(reader.join(Duration.ofSeconds(10))).isTrue();
      assertThat(TestBlocks.read(store, TestBlocks.key(1))).isNotNull();
      try (BlockLease lease = TestBlocks.lease(store, TestBlocks.key(1))) {
        assertThat(lease.channel().isOpen()).isTrue();
      }
    }
  }

  private static int crc(ByteBuffer bytes, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(from, length));
    return (int) crc.getValue();
  }

  @Test
  void a_disk_that_cannot_be_opened_is_down_unless_it_is_the_only_one() throws Exception {
    DiskSettings broken = TestBlocks.disk(Files.createFile(directory.resolve("file")), 4);
    assertThatThrownBy(() -> TestBlocks.settings(broken, broken))
        .hasMessageContaining("each path once");
    assertThatThrownBy(() -> SsdBlockStore.open(TestBlocks.settings(broken)))
        .isInstanceOf(IOException.class);
    DiskSettings well = new DiskSettings(directory.resolve("well"), size -> size / 100 * 50, 0);
    try (SsdBlockStore store = SsdBlockStore.open(TestBlocks.settings(broken, well))) {
      assertThat(store.statistics().disks().getFirst().trouble()).contains("file");
      assertThat(store.statistics().disks().getLast().budgetBytes())
          .isEqualTo(Files.getFileStore(directory).getTotalSpace() / 100 * 50);
      assertThat(store.walk((_, _, _) -> true).hasReadAll()).isFalse();
      assertThat(put(store, key(1), 100)).isTrue();
    }
  }

  @Test
  void a_disk_in_trouble_offers_no_room_and_then_no_blocks() throws Exception {
    try (SsdBlockStore store =
        SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(directory, 8)), () -> 0)) {
      put(store, key(1), 100);
      assertThat(store.isWritable()).isTrue();
      assertThat(store.keepsCopies()).isTrue();
      assertThat(store.awaitedDisk(key(1))).isNull();
      assertThat(store.walk((_, _, _) -> true).hasReadAll()).isTrue();
      DiskHealth health = store.disks.getFirst().health;
      for (DiskHealth.Side side : List.of(health.writes, health.reads)) {
        assertThat(store.contains(key(1))).isTrue();
        // After a relapse, no trial is due on a clock that stands still.
        side.suspect("hangs");
        side.recovered();
        side.suspect("hangs");
        assertThat(store.isWritable()).isFalse();
        assertThat(store.roomFor(Set.of(VOLUME), false)).isZero();
        assertThat(store.expect(key(2), VOLUME)).isFalse();
        assertThat(put(store, key(2), 100)).isFalse();
      }
      assertThat(store.contains(key(1))).isFalse();
      assertThat(store.awaitedDisk(key(1))).isEqualTo(directory.toString());
      assertThat(store.awaitedDisk(key(2))).isNull();
    }
  }

  @Test
  void pins_and_new_settings_bound_the_room_and_the_expected_blocks() throws Exception {
    long full = ExtentFiles.FULL_ROOM;
    try (SsdBlockStore store = open(16)) {
      put(store, key(1), TestBlocks.EXTENT_BYTES);
      assertThat(store.keep(KeepAction.UNPIN, key(1), VOLUME).done()).isOne();
      store.keep(KeepAction.PIN, key(1), VOLUME);
      assertThat(store.keep(KeepAction.PIN, key(1), VOLUME).done()).isOne();
      assertThat(store.roomFor(Set.of(VOLUME), true)).isEqualTo(12 * full);
      assertThat(store.roomFor(Set.of(VOLUME), false)).isEqualTo(15 * full);
      store.keep(
          Map.of(
              VOLUME,
              new VolumeKeeping(Compression.NONE, 0.25, 0.25, Duration.ZERO, Priority.NORMAL)));
      assertThat(store.roomFor(Set.of(VOLUME), true)).isEqualTo(10 * full);
      assertThat(Stream.of(2, 2, 3, 4, 1).map(i -> store.expect(key(i), VOLUME)))
          .containsExactly(true, true, true, false, true);
      store.endExpecting(key(2));
      assertThat(store.expect(key(4), VOLUME)).isTrue();
    }
  }

  @Test
  void a_renewed_block_goes_last_and_each_loss_is_counted_by_its_cause() throws Exception {
    AtomicLong now = new AtomicLong();
    try (SsdBlockStore store =
        SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(directory, 4)), now::get)) {
      store.keep(
          Map.of(
              VOLUME,
              new VolumeKeeping(Compression.NONE, 0, 1, Duration.ofHours(2), Priority.NORMAL)));
      for (int i = 0; i < 5; i++) {
        put(store, key(i), SMALL_LIMIT);
      }
      store.renew(key(0));
      store.disks.getFirst().table.shrink();
      assertThat(store.contains(key(0))).isTrue();
      store.drop(key(2), DropReason.CORRUPT);
      store.drop(key(3), DropReason.ASKED);
      now.set(Duration.ofHours(1).toNanos());
      TestBlocks.flush(store);
      assertThat(store.statistics().blocks()).isEqualTo(2);
      now.set(Duration.ofHours(3).toNanos());
      TestBlocks.flush(store);
      assertThat(store.statistics().blocks()).isZero();
      assertThat(store.counters().corruptBlocks.sum()).isOne();
      assertThat(store.counters().evictedBytes.sum()).isEqualTo(SMALL_LIMIT);
      assertThat(store.counters().writtenBytes.sum()).isEqualTo(5L * SMALL_LIMIT);
    }
  }

  @Test
  @Timeout(60)
  void a_disk_that_is_behind_refuses_copies_first_and_flushes_early() throws Exception {
    Duration never = Duration.ofHours(1);
    StoreSettings settings =
        new StoreSettings(
            List.of(TestBlocks.disk(directory, 4)),
            1,
            1,
            1 << 20,
            never,
            100,
            never,
            never,
            0.25,
            Map.of());
    try (SsdBlockStore store = SsdBlockStore.open(settings)) {
      synchronized (store.disks.getFirst().upkeep) {
        put(store, key(1), 100);
        Reservation copy = store.reserveCopy(key(2), VOLUME, 0, 100, false);
        Reservation owned = TestBlocks.reserve(store, key(2), 100);
        TestBlocks.commit(requireNonNull(copy), TestBlocks.bytes(key(2), 100));
        TestBlocks.commit(owned, TestBlocks.bytes(key(2), 100));
        assertThat(store.isCopy(key(2))).as("its owner's fill came second").isFalse();
        assertThat(store.statistics().activeLeases()).isZero();
        assertThat(store.reserveCopy(key(3), VOLUME, 0, 1, false)).isNull();
        assertThat(store.isBehind()).isFalse();
        assertThat(put(store, key(3), 1)).isTrue();
        assertThat(store.isBehind()).isTrue();
        assertThat(put(store, key(4), 1)).isFalse();
      }
      while (store.isBehind()) {
        Thread.sleep(1);
      }
    }
  }

  @Test
  void the_figures_of_disks_add_up() {
    StoreStatistics one = new StoreStatistics(1, 2, 3, 4, 5, 6, 7, 8, List.of());
    assertThat(one.plus(one)).isEqualTo(new StoreStatistics(2, 4, 6, 8, 10, 12, 14, 16, List.of()));
    assertThat(new KeepCounts(1, 2, 3, 4, "first").plus(new KeepCounts(1, 2, 3, 4, "second")))
        .isEqualTo(new KeepCounts(2, 4, 6, 8, "first"));
  }
}
