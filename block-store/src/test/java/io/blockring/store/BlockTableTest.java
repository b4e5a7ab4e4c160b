package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Digest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockTableTest {
  private static final int EXTENT_BYTES = 4 << 20;

  private BlockTable table(int extents) {
    return table(extents, 1 << 24);
  }

  private BlockTable table(int extents, int maxBlocks) {
    return table(extents, maxBlocks, record -> {});
  }

  private BlockTable table(int extents, int maxBlocks, Consumer<IndexRecord> changes) {
    long room = ExtentFiles.FULL_ROOM;
    return new BlockTable(
        extents * room,
        maxBlocks,
        0.25,
        new Tenants(Map.of(), extents, () -> 0),
        new StoreCounters(),
        changes);
  }

  /** Reads a block: a hit, or a miss that brings it in if it is admitted. */
  private static boolean isHit(BlockTable table, long number, int length) {
    long fingerprint = Digest.mix(number);
    Place found = table.lease(fingerprint);
    if (found != null) {
      table.release(found);
      return true;
    }
    Place taken = table.take(Tenants.OTHERS, false, false, length, length);
    if (taken != null) {
      table.publish(fingerprint, taken, 0, Tenants.OTHERS, false);
    }
    return false;
  }

  @Test
  void loop_ten_times_the_store_keeps_hitting_what_came_first() {
    BlockTable table = table(1000);
    int hits = 0;
    for (int lap = 0; lap < 5; lap++) {
      for (int i = 0; i < 10_000; i++) {
        hits += isHit(table, i, EXTENT_BYTES) ? 1 : 0;
      }
    }
    assertThat(hits).isGreaterThan(4 * 10_000 * 7 / 100);
  }

  @Test
  void scan_does_not_push_out_what_is_used() {
    BlockTable table = table(1000);
    SplittableRandom random = new SplittableRandom(5);
    int hot = 0;
    int hotHits = 0;
    for (int i = 0; i < 200_000; i++) {
      if (i % 2 == 0) {
        isHit(table, 1_000_000 + i, EXTENT_BYTES);
      } else {
        hot++;
        hotHits += isHit(table, random.nextInt(600), EXTENT_BYTES) ? 1 : 0;
      }
    }
    assertThat((double) hotHits / hot).isGreaterThan(0.95);
  }

  @Test
  void new_working_set_takes_over_from_one_that_is_used_no_more() {
    BlockTable table = table(1000);
    SplittableRandom random = new SplittableRandom(6);
    for (int i = 0; i < 50_000; i++) {
      isHit(table, random.nextInt(1000), EXTENT_BYTES);
    }
    int hits = 0;
    for (int i = 0; i < 50_000; i++) {
      boolean isHit = isHit(table, 1_000_000 + random.nextInt(800), EXTENT_BYTES);
      hits += isHit && i >= 40_000 ? 1 : 0;
    }
    assertThat(hits).isGreaterThan(9_000);
  }

  @Test
  void new_loop_that_fits_takes_over_from_blocks_that_are_used_no_more() {
    BlockTable table = table(1000);
    for (int i = 0; i < 20_000; i++) {
      isHit(table, i % 1000, EXTENT_BYTES);
    }
    int hits = 0;
    for (int i = 0; i < 20 * 800; i++) {
      boolean isHit = isHit(table, 1_000_000 + i % 800, EXTENT_BYTES);
      hits += isHit && i >= 19 * 800 ? 1 : 0;
    }
    assertThat(hits).isGreaterThan(700);
  }

  @Test
  void blocks_and_bytes_are_counted_whatever_happens() {
    BlockTable table = table(12);
    SplittableRandom random = new SplittableRandom(9);
    for (int i = 0; i < 20_000; i++) {
      long fingerprint = Digest.mix(random.nextInt(3000));
      Place place = table.find(fingerprint);
      if (place != null && random.nextInt(4) == 0) {
        assertThat(table.remove(fingerprint, place)).isTrue();
      } else if (place == null) {
        int length = 1 + random.nextInt(random.nextInt(8) == 0 ? EXTENT_BYTES : 50_000);
        Place taken = table.take(Tenants.OTHERS, false, false, length, length);
        if (taken != null && random.nextInt(10) == 0) {
          table.abandon(taken, false);
        } else if (taken != null) {
          table.publish(fingerprint, taken, 0, Tenants.OTHERS, false);
        }
      }
    }
    Map<Integer, List<Place>> byExtent = new HashMap<>();
    long bytes = 0;
    int blocks = 0;
    for (int i = 0; i < 3000; i++) {
      Place place = table.find(Digest.mix(i));
      if (place != null) {
        byExtent.computeIfAbsent(place.extent(), extent -> new ArrayList<>()).add(place);
        bytes += place.length();
        blocks++;
      }
    }
    assertThat(table.blocks()).isEqualTo(blocks);
    assertThat(table.bytes).isEqualTo(bytes);
    assertThat(table.leases()).isZero();
    byExtent.values().forEach(BlockTableTest::assertDisjoint);
  }

  @Test
  void what_is_copied_and_restored_is_the_same_table() {
    BlockTable table = table(64);
    SplittableRandom random = new SplittableRandom(3);
    for (int i = 0; i < 2000; i++) {
      isHit(table, random.nextInt(900), i % 9 == 0 ? EXTENT_BYTES - i : 3000 + i);
    }
    for (int i = 0; i < 900; i++) {
      Place place = table.find(Digest.mix(i));
      if (place != null) {
        table.commit(Digest.mix(i), place);
      }
    }
    List<IndexRecord> copied = new ArrayList<>();
    int extent = 0;
    while (extent != ExtentTable.NONE) {
      extent = table.copyCommitted(extent, 10, copied::add);
    }

    BlockTable restored = table(64);
    copied.forEach(restored::restore);
    // Twice, as when records are replayed that a rewrite had copied already.
    copied.forEach(restored::restore);
    restored.restored();

    assertThat(restored.blocks()).isEqualTo(table.blocks()).isEqualTo(copied.size());
    assertThat(restored.usedBytes()).isEqualTo(table.usedBytes());
    assertThat(restored.bytes).isEqualTo(table.bytes);
    for (int i = 0; i < 900; i++) {
      assertThat(restored.find(Digest.mix(i))).isEqualTo(table.find(Digest.mix(i)));
    }
  }

  @Test
  void impossible_records_are_passed_over() {
    BlockTable table = table(4);
    table.restore(TestBlocks.added(1, Place.large(ExtentTable.maxExtents(4, 1 << 24), 100)));
    table.restore(TestBlocks.added(1, Place.large(-1, 100)));
    table.restore(TestBlocks.added(1, Place.large(0, EXTENT_BYTES + 1)));
    table.restore(TestBlocks.added(1, TestBlocks.small(0, 63, 100)));
    table.restore(TestBlocks.added(1, TestBlocks.small(0, EXTENT_BYTES - 64, 100)));
    table.restore(TestBlocks.added(1, TestBlocks.small(0, 0, 2 << 20)));
    table.restore(TestBlocks.added(1, TestBlocks.small(0, Integer.MIN_VALUE, 100)));
    table.restored();
    assertThat(table.blocks()).isZero();
    assertThat(table.highWater()).isZero();
  }

  @Test
  void a_growing_index_takes_room_from_blocks_and_is_no_lack_of_space() {
    BlockTable table = table(8);
    long room = ExtentFiles.FULL_ROOM;

    table.resize(6 * room);
    for (int i = 0; i < 20; i++) {
      isHit(table, i, EXTENT_BYTES);
    }

    assertThat(table.blocks()).isEqualTo(6);
    assertThat(table.isOutOfSpace()).isFalse();
  }

  @Test
  void limit_of_blocks_is_kept_by_evicting() {
    BlockTable table = table(8, 1000);
    for (int i = 0; i < 20_000; i++) {
      isHit(table, i, 10_000);
      assertThat(table.blocks()).isLessThanOrEqualTo(1000);
    }
    assertThat(table.blocks()).isGreaterThan(400);
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, 1_153_433, EXTENT_BYTES})
  void a_block_takes_at_most_34_bytes_of_memory(int length) {
    int blocks = 200_000;
    BlockTable table = table((int) (blocks * StoreStatistics.roomOf(length) / EXTENT_BYTES) + 1);
    for (int i = 0; i < blocks; i++) {
      isHit(table, i, length);
    }
    double each = (double) Footprint.of(table) / blocks;
    System.out.printf("%.1f bytes of memory per block of %d bytes%n", each, length);
    assertThat(table.blocks()).isEqualTo(blocks);
    assertThat(each).isLessThan(34);
  }

  @Test
  void an_empty_table_of_a_large_disk_takes_little_memory() {
    assertThat(Footprint.of(table(1_500_000))).isLessThan(4_000_000);
  }

  @Test
  @Tag("long")
  void no_sequence_of_sizes_makes_a_table_outgrow_its_memory() {
    int memoryBytes = 8 << 20;
    int extents = 1_500_000;
    int maxBlocks = Disk.Capacity.blocksWithin(memoryBytes, extents);
    BlockTable table = table(extents, maxBlocks);
    long number = 0;
    for (int length : new int[] {EXTENT_BYTES, 10_000, 1_153_433}) {
      for (int i = 0; i < 2 * maxBlocks; i++) {
        isHit(table, number++, length);
      }
      assertThat(Footprint.of(table)).isLessThan(memoryBytes);
      assertThat(table.find(Digest.mix(number - 1))).as("the newest block").isNotNull();
      assertThat(table.isIndexFull()).isTrue();
    }
  }

  @Test
  void a_hit_needs_no_monitor_and_its_extent_is_freed_after_its_last_reader() throws Exception {
    BlockTable table = table(8);
    isHit(table, 1, EXTENT_BYTES);
    isHit(table, 2, 1000);
    FutureTask<Boolean> hits =
        new FutureTask<>(
            () -> isHit(table, 1, EXTENT_BYTES) && isHit(table, 2, 1000) && table.find(3) == null);
    synchronized (table) {
      Thread.ofPlatform().daemon().start(hits);
      assertThat(hits.get(60, TimeUnit.SECONDS)).isTrue();
    }

    long used = table.usedBytes();
    Place place = Objects.requireNonNull(table.lease(Digest.mix(1)));
    table.hold(place);
    table.remove(Digest.mix(1), place);
    table.release(place);
    assertThat(table.usedBytes()).isEqualTo(used);
    table.release(place);
    assertThat(table.usedBytes()).isLessThan(EXTENT_BYTES);
  }

  @Test
  @Tag("long")
  void no_extent_is_given_to_a_new_block_while_a_racing_reader_holds_it() throws Exception {
    BlockTable table = table(6);
    AtomicLongArray writes = new AtomicLongArray(ExtentTable.maxExtents(6, 1 << 24));
    AtomicLong newest = new AtomicLong();
    AtomicBoolean isOver = new AtomicBoolean();
    FutureTask<Void> reader =
        new FutureTask<>(() -> {
          while (!isOver.get()) {
            long number = newest.get() - 5;
            Place place = table.lease(Digest.mix(number));
            if (place != null) {
              Thread.yield();
              assertThat(writes.get(place.extent())).isEqualTo(number);
              table.release(place);
            }
          }
          return null;
        });
    Thread.ofPlatform().daemon().start(reader);
    for (long number = 1; number < 200_000; number++) {
      // Every second block lies in a region, and leaves no room there for another.
      int storedBytes = number % 2 == 0 ? EXTENT_BYTES : EXTENT_BYTES / 4 * 3;
      Place place = table.take(Tenants.OTHERS, false, false, EXTENT_BYTES, storedBytes);
      if (place != null) {
        writes.set(place.extent(), number);
        table.publish(Digest.mix(number), place, 0, Tenants.OTHERS, false);
        newest.set(number);
      }
    }
    isOver.set(true);
    reader.get(60, TimeUnit.SECONDS);
    assertThat(table.leases()).isZero();
  }

  private static void assertDisjoint(List<Place> places) {
    places.sort((a, b) -> Integer.compare(a.offset(), b.offset()));
    for (int i = 1; i < places.size(); i++) {
      Place before = places.get(i - 1);
      assertThat(before.isSmall()).isTrue();
      assertThat(before.offset() + Place.recordBytes(before.length(), before.length()))
          .isLessThanOrEqualTo(places.get(i).offset());
    }
  }

  @Test
  void the_extents_double_up_to_a_full_disk_and_then_grow_in_small_steps() {
    List<Integer> sizes = new ArrayList<>();
    ExtentTable extents = new ExtentTable(40, 34, sizes::add);
    while (extents.hasEmpty()) {
      extents.take(true);
    }
    assertThat(sizes).containsExactly(1, 2, 4, 8, 16, 32, 40, 43, 46, 49, 50);
    extents.giveBack(3, true);
    extents.giveBack(4, true);
    extents.giveBack(5, false);
    assertThat(extents.allocatedBytes()).isEqualTo(2 * ExtentFiles.FULL_ROOM);
    assertThat(List.of(extents.take(true), extents.take(false), extents.take(false)))
        .containsExactly(4, 5, 3);
    assertThat(extents.allocatedBytes()).isZero();
  }

  @Test
  void an_index_is_full_at_nine_tenths_unless_the_disk_is_full_too() {
    for (int extents : new int[] {10, 100}) {
      BlockTable table = table(extents, 10);
      for (int i = 0; i < 9; i++) {
        assertThat(table.isIndexFull()).isFalse();
        isHit(table, i, EXTENT_BYTES);
      }
      assertThat(table.isIndexFull()).isEqualTo(extents == 100);
      assertThat(table.leftBytes()).isEqualTo(ExtentFiles.FULL_ROOM);
    }
  }

  @Test
  void a_change_that_names_an_old_place_does_nothing() {
    List<IndexRecord> changes = new ArrayList<>();
    BlockTable table = table(8, 1 << 24, changes::add);
    Place place = Place.large(1, EXTENT_BYTES);
    Place old = Place.large(0, EXTENT_BYTES);
    table.restore(TestBlocks.added(1, old));
    table.restore(TestBlocks.added(1, place));
    table.restore(TestBlocks.added(2, TestBlocks.small(2, EXTENT_BYTES - 128, 28)));
    assertThat(table.restored()).isTrue();
    changes.clear();
    table.commit(1, old);
    assertThat(changes).isEmpty();
    assertThat(table.remove(1, old)).isFalse();
    assertThat(table.handOver(1, old, Tenants.PINNED)).isFalse();
    assertThat(table.rename(1, 3, old)).isFalse();
    assertThat(table.rename(1, 2, place)).isFalse();
    assertThat(table.rename(1, 3, place)).isTrue();
    List<IndexRecord> committed = new ArrayList<>();
    table.copyCommitted(0, 9, committed::add);
    assertThat(committed).extracting(IndexRecord::fingerprint).containsExactly(2L);
    assertThat(table.blocks()).isEqualTo(2);
  }
}
