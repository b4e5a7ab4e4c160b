package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.Disk.Capacity;
import io.blockring.store.StoreSettings.DiskSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A full disk under churn holds its budget / 1.1 and never takes more than its budget, as {@code
 * du} counts. Prints the figures behind docs/design/goals.md; other budgets: {@code
 * -Dstore.capacity.mebibytes=1024}.
 */
class CapacityTest {
  private static final int MIB = 1 << 20;
  private static final int BLOCK = ExtentFiles.EXTENT_BYTES;
  private static final long BUDGET = Long.getLong("store.capacity.mebibytes", 96) * MIB;

  @TempDir Path directory;
  private final ByteBuffer bytes = TestBlocks.bytes(TestBlocks.key(0), BLOCK);
  private int blocks;

  /** The blocks of objects of one size, one after the other. */
  private static final class ObjectStream {
    final long size;
    long written;

    ObjectStream(long size) {
      this.size = size;
    }

    int nextLength() {
      int length = (int) Math.min(BLOCK, size - written % size);
      written += length;
      return length;
    }
  }

  @Test
  @Tag("long")
  void ssd_bytes_are_at_most_a_tenth_above_cached_bytes_whatever_the_object_size()
      throws IOException {
    long[] sizes = {1024 * MIB, 11 * MIB / 10, 10_000, 52 * MIB / 10, 100_000};
    System.out.println("SSD/cached  budget/cached  object bytes");
    for (long size : sizes) {
      replaceAllBy(size);
    }
    replaceAllBy(sizes);
  }

  /** Restarts on what the workload before has left, and writes equal bytes of each object size. */
  private void replaceAllBy(long... sizes) throws IOException {
    List<ObjectStream> streams = Arrays.stream(sizes).mapToObj(ObjectStream::new).toList();
    try (SsdBlockStore store = open()) {
      long written = 0;
      for (int quarter = 1; quarter <= 5; quarter++) {
        while (written < quarter * BUDGET / 4) {
          int length =
              Collections.min(streams, Comparator.comparingLong(one -> one.written)).nextLength();
          assertThat(TestBlocks.put(store, TestBlocks.key(blocks++), bytes.slice(0, length)))
              .isTrue();
          written += length;
        }
        assertThat(TestBlocks.allocatedBytes(directory)).isLessThanOrEqualTo(BUDGET);
      }
      TestBlocks.flush(store);
      StoreStatistics now = store.statistics();
      double ssd = (double) TestBlocks.allocatedBytes(directory) / now.bytes();
      double budget = (double) BUDGET / now.bytes();
      System.out.printf("%10.3f  %13.3f  %s%n", ssd, budget, Arrays.toString(sizes));
      assertThat(ssd).isBetween(1.0, 1.1);
      assertThat(budget).isBetween(1.0, 1.1);
      assertThat(leftBytes(now)).isLessThan(StoreStatistics.roomOf(BLOCK));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, MIB - 1, MIB, 21 * MIB / 10, BLOCK})
  void what_is_reported_as_left_can_be_filled(int length) throws IOException {
    try (SsdBlockStore store = open()) {
      long left = leftBytes(store.statistics());
      // Open reservations cannot be evicted, and need no writing.
      List<Reservation> held = new ArrayList<>();
      Reservation next;
      while ((next = store.reserve(TestBlocks.key(blocks++), TestBlocks.VOLUME, 0, length))
          != null) {
        held.add(next);
      }
      held.forEach(Reservation::close);
      long forecast = left / StoreStatistics.roomOf(length);
      assertThat((long) held.size()).isBetween(forecast, forecast + forecast / 100 + 1);
      assertThat(leftBytes(store.statistics())).isEqualTo(left);
    }
  }

  private SsdBlockStore open() throws IOException {
    return SsdBlockStore.open(
        TestBlocks.settings(0.25, new DiskSettings(directory, _ -> BUDGET, 0)));
  }

  private static long leftBytes(StoreStatistics store) {
    return store.capacityBytes() - store.usedBytes();
  }

  @Test
  void the_index_is_bounded_by_its_memory_and_by_its_room_on_the_disk() {
    DiskSettings small = new DiskSettings(directory, _ -> 3200L * MIB, 0);
    DiskSettings large = new DiskSettings(directory.resolve("b"), _ -> 1L << 40, 0);
    StoreSettings settings = StoreSettings.of(List.of(small, large), 1, 1, 0, 128 * MIB);
    Capacity capacity = Capacity.of(small, settings, 0);
    assertThat(capacity).isEqualTo(new Capacity(3200L * MIB, 100 * MIB, 3100L * MIB, 773, MIB));
    assertThat(Capacity.of(large, settings, 0).maxBlocks()).isBetween(1_181_000, 1_182_000);
    assertThat(capacity.isWorthRewriting(100 * MIB / 3, 1)).isFalse();
    assertThat(capacity.isWorthRewriting(100 * MIB / 3 + 1, 1)).isTrue();
    assertThat(capacity.isWorthRewriting(64 * MIB, MIB)).isFalse();
    assertThatThrownBy(() -> Capacity.of(TestBlocks.disk(directory, 3), settings, 0))
        .hasMessageContaining("at least 17858560");
  }
}
