package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.names.Digest;
import io.blockring.client.names.VolumeId;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.VolumeKeeping.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What volumes may have of a disk, and what others cost them: memory only, no disk. */
class TenantsTest {
  private static final int EXTENTS = 1000;
  private static final int EXTENT_BYTES = 4 << 20;
  private static final long ROOM = ExtentFiles.FULL_ROOM;
  private static final VolumeId OWN = VolumeId.of("own", "", EXTENT_BYTES, "etag");
  private static final VolumeId OTHER = VolumeId.of("other", "", EXTENT_BYTES, "etag");
  private static final int FOREIGN = 1_000_000;

  private final AtomicLong seconds = new AtomicLong(1_800_000_000);

  private final List<IndexRecord> log = new ArrayList<>();

  private record Disk(BlockTable table, Tenants tenants, StoreCounters counters) {
    boolean isHit(VolumeId volume, long number, int length) {
      return isHit(volume, false, number, length);
    }

    /** Reads n full blocks; how many were hits. */
    int hits(VolumeId volume, boolean isCopy, int first, int count) {
      return (int)
          IntStream.range(first, first + count)
              .filter(i -> isHit(volume, isCopy, i, EXTENT_BYTES))
              .count();
    }

    /** Like {@link #hits}, for a mount, whose misses become spare copies. */
    int spareHits(int first, int count) {
      return (int)
          IntStream.range(first, first + count)
              .filter(i -> isHit(OWN, true, true, i, EXTENT_BYTES))
              .count();
    }

    boolean isHit(VolumeId volume, boolean isCopy, long number, int length) {
      return isHit(volume, isCopy, false, number, length);
    }

    boolean isHit(VolumeId volume, boolean isCopy, boolean isSpare, long number, int length) {
      long fingerprint = Digest.mix(number);
      Place found = table.lease(fingerprint);
      if (found != null) {
        table.release(found);
        return true;
      }
      int share = tenants.shareOf(volume);
      Place taken = table.take(share, isCopy, isSpare, length, length);
      if (taken != null) {
        table.publish(fingerprint, taken, 0, share, isCopy);
        table.commit(fingerprint, taken);
        if (isSpare) {
          table.setSpare(taken);
        }
      }
      return false;
    }

    int extentsOf(VolumeId volume) {
      return (int) Math.ceilDiv(table.bytesOf(tenants.shareOf(volume)), ROOM);
    }
  }

  private Disk disk(Map<VolumeId, VolumeKeeping> volumes) {
    Tenants tenants = new Tenants(volumes, EXTENTS, seconds::get);
    StoreCounters counters = new StoreCounters();
    return new Disk(
        new BlockTable(EXTENTS * ROOM, 1 << 24, 0.25, tenants, counters, log::add),
        tenants,
        counters);
  }

  private static VolumeKeeping keeping(double floor, double ceiling) {
    return new VolumeKeeping(Compression.NONE, floor, ceiling, Duration.ZERO, Priority.NORMAL);
  }

  private static VolumeKeeping keeping(Priority priority) {
    return new VolumeKeeping(Compression.NONE, 0, 1, Duration.ZERO, priority);
  }

  private static VolumeKeeping keeping(Duration ttl) {
    return new VolumeKeeping(Compression.NONE, 0, 1, ttl, Priority.NORMAL);
  }

  /** Hits that a volume loses to a loop of another over ten times the store. */
  private static int lostToLoop(Disk disk, int blocks) {
    for (int i = 0; i < blocks; i++) {
      disk.isHit(OWN, i, EXTENT_BYTES);
    }
    int lost = 0;
    for (int i = 0; i < 5 * 10 * EXTENTS; i++) {
      disk.isHit(OTHER, FOREIGN + i % (10 * EXTENTS), EXTENT_BYTES);
      // Rarely: nothing but the floor keeps a block that is read once while the loop reads 50,000.
      lost += i % 100 == 0 && !disk.isHit(OWN, (i / 100) % blocks, EXTENT_BYTES) ? 1 : 0;
    }
    return lost;
  }

  @Test
  void loop_of_another_volume_over_ten_times_the_store_costs_a_volume_within_its_floor_nothing() {
    int blocks = EXTENTS * 3 / 10;
    assertThat(lostToLoop(disk(Map.of(OWN, keeping(0.3, 1))), blocks)).isZero();
    assertThat(lostToLoop(disk(Map.of()), blocks)).as("without a floor").isPositive();
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, EXTENT_BYTES})
  void volume_at_its_ceiling_makes_room_for_its_own(int length) {
    Disk disk = disk(Map.of(OWN, keeping(0, 0.2)));
    int perExtent = length == EXTENT_BYTES ? 1 : 400;
    for (int i = 0; i < EXTENTS / 2; i++) {
      disk.isHit(OTHER, FOREIGN + i, EXTENT_BYTES);
    }
    for (int i = 0; i < EXTENTS * perExtent; i++) {
      disk.isHit(OWN, i, length);
      assertThat(disk.extentsOf(OWN)).isLessThanOrEqualTo(EXTENTS / 5);
    }
    assertThat(disk.extentsOf(OWN)).isEqualTo(EXTENTS / 5);
    assertThat(disk.extentsOf(OTHER)).as("nothing was taken from others").isEqualTo(EXTENTS / 2);
  }

  @Test
  void volume_over_a_ceiling_that_was_lowered_shrinks_to_it() {
    Disk before = disk(Map.of(OWN, keeping(0, 0.5)));
    for (int i = 0; i < EXTENTS / 2; i++) {
      before.isHit(OWN, i, EXTENT_BYTES);
    }
    Disk after = restarted(before, Map.of(OWN, keeping(0, 0.2)));
    assertThat(after.extentsOf(OWN)).isEqualTo(EXTENTS / 2);
    for (int i = 0; i < EXTENTS; i++) {
      after.isHit(OWN, EXTENTS + i, EXTENT_BYTES);
    }
    assertThat(after.extentsOf(OWN)).isEqualTo(EXTENTS / 5);
  }

  @Test
  void settings_that_change_hold_for_the_blocks_that_are_there() {
    Disk disk = disk(Map.of(OWN, keeping(0, 0.5)));
    for (int i = 0; i < EXTENTS / 2; i++) {
      disk.isHit(OWN, i, EXTENT_BYTES);
      disk.isHit(OTHER, FOREIGN + i, EXTENT_BYTES);
    }
    disk.table.keep(Map.of(OWN, keeping(0, 0.2), OTHER, keeping(0.3, 1)));
    for (int i = 0; i < EXTENTS; i++) {
      disk.isHit(OWN, EXTENTS + i, EXTENT_BYTES);
    }
    assertThat(disk.extentsOf(OWN)).isEqualTo(EXTENTS / 5);

    for (int i = 0; i < EXTENTS * 3 / 10; i++) {
      disk.isHit(OTHER, 2 * FOREIGN + i, EXTENT_BYTES);
    }
    disk.table.keep(Map.of(OTHER, keeping(0.3, 1)));
    for (int i = 0; i < 20 * EXTENTS; i++) {
      disk.isHit(OWN, 2 * EXTENTS + i, EXTENT_BYTES);
    }
    assertThat(disk.extentsOf(OWN)).as("without a ceiling").isGreaterThan(EXTENTS / 5);
    assertThat(disk.extentsOf(OTHER)).as("its new floor").isEqualTo(EXTENTS * 3 / 10);
  }

  @Test
  void a_ttl_that_changes_counts_from_when_blocks_were_filled() {
    Disk disk = disk(Map.of(OWN, keeping(Duration.ofHours(32))));
    disk.isHit(OWN, 1, EXTENT_BYTES);
    seconds.addAndGet(Duration.ofHours(10).toSeconds());
    disk.isHit(OWN, 2, EXTENT_BYTES);
    disk.table.keep(Map.of(OWN, keeping(Duration.ofHours(16))));
    seconds.addAndGet(Duration.ofHours(10).toSeconds());
    expire(disk);
    assertThat(disk.isHit(OWN, 1, EXTENT_BYTES)).as("20 hours old").isFalse();
    assertThat(disk.isHit(OWN, 2, EXTENT_BYTES)).as("10 hours old").isTrue();
    disk.table.keep(Map.of());
    seconds.addAndGet(Duration.ofDays(9).toSeconds());
    expire(disk);
    assertThat(disk.isHit(OWN, 2, EXTENT_BYTES)).as("has no ttl any more").isTrue();
  }

  @Test
  void more_volumes_with_settings_than_can_be_told_apart_change_nothing() {
    Disk disk = disk(Map.of(OWN, keeping(0.3, 1)));
    Map<VolumeId, VolumeKeeping> many = new HashMap<>();
    for (int i = 0; i < 255; i++) {
      many.put(VolumeId.of("volume " + i, "", EXTENT_BYTES, "etag"), keeping(0, 0.5));
    }
    assertThat(catchThrowableOfType(IllegalArgumentException.class, () -> disk.table.keep(many)))
        .hasMessageContaining("256 volumes")
        .hasMessageContaining("at most 254");
    assertThat(disk.tenants.shareOf(OWN)).isNotZero();
    assertThat(disk.tenants.shares()).hasSize(3);
  }

  @Test
  void blocks_of_a_lower_priority_go_first_and_never_push_out_higher_ones() {
    Disk disk = disk(Map.of(OWN, keeping(Priority.HIGH), OTHER, keeping(Priority.LOW)));
    for (int i = 0; i < EXTENTS; i++) {
      disk.isHit(OTHER, FOREIGN + i, EXTENT_BYTES);
    }
    for (int i = 0; i < EXTENTS * 7 / 10; i++) {
      disk.isHit(OWN, i, EXTENT_BYTES);
    }
    assertThat(disk.extentsOf(OWN)).isEqualTo(EXTENTS * 7 / 10);
    for (int i = 0; i < 10 * EXTENTS; i++) {
      disk.isHit(OTHER, FOREIGN + i, EXTENT_BYTES);
    }
    assertThat(disk.extentsOf(OWN)).isEqualTo(EXTENTS * 7 / 10);
    for (int i = 0; i < 2 * EXTENTS; i++) {
      disk.isHit(OWN, i, EXTENT_BYTES);
    }
    assertThat(disk.extentsOf(OTHER)).isZero();
    disk.isHit(OTHER, FOREIGN, EXTENT_BYTES);
    assertThat(disk.extentsOf(OTHER)).as("not admitted").isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, EXTENT_BYTES})
  void block_goes_when_it_is_older_than_its_volume_allows_and_not_before(int length) {
    Disk disk = disk(Map.of(OWN, keeping(Duration.ofHours(16))));
    for (int i = 0; i < 100; i++) {
      disk.isHit(OWN, i, length);
      disk.isHit(OTHER, FOREIGN + i, length);
    }
    seconds.addAndGet(Duration.ofMinutes(15 * 60 + 59).toSeconds());
    disk.isHit(OWN, 100, length);
    expire(disk);
    assertThat(disk.table.blocks()).isEqualTo(201);

    seconds.addAndGet(Duration.ofMinutes(2 * 60).toSeconds());
    // As after a restart of a node that was down: the age is in the index.
    Disk restarted = restarted(disk, Map.of(OWN, keeping(Duration.ofHours(16))));
    for (Disk one : List.of(disk, restarted)) {
      assertThat(one.table.blocks()).isEqualTo(201);
      expire(one);
      assertThat(one.table.blocks()).isEqualTo(101);
      assertThat(one.isHit(OWN, 100, length)).as("filled later").isTrue();
      assertThat(one.isHit(OTHER, FOREIGN, length)).as("has no ttl").isTrue();
    }
  }

  @Test
  void a_block_that_came_ahead_of_its_reader_lives_for_its_ttl() {
    Disk disk = disk(Map.of(OWN, keeping(Duration.ofHours(16))));
    for (int block = 0; block < 3; block++) {
      assertThat(disk.table.expect(Digest.mix(block), OWN)).isTrue();
      disk.isHit(OWN, block, EXTENT_BYTES);

      seconds.addAndGet(Duration.ofHours(15).toSeconds());
      expire(disk);
      assertThat(disk.isHit(OWN, block, EXTENT_BYTES)).isTrue();

      seconds.addAndGet(Duration.ofHours(3).toSeconds());
      expire(disk);
      assertThat(disk.table.blocks()).isZero();
    }
  }

  @Test
  void the_last_small_blocks_of_a_volume_expire_too() {
    Disk disk = disk(Map.of(OWN, keeping(Duration.ofHours(16))));
    disk.isHit(OWN, false, 1, 10_000);
    disk.isHit(OWN, true, 2, 10_000);
    seconds.addAndGet(Duration.ofHours(18).toSeconds());
    assertThat(disk.table.blocks()).isEqualTo(2);
    expire(disk);
    assertThat(disk.table.blocks()).isZero();
    assertThat(disk.table.usedBytes()).isZero();
  }

  @Test
  void open_regions_under_a_low_ceiling_do_not_keep_large_blocks_out() {
    Disk disk = disk(Map.of(OWN, keeping(0, 0.002)));
    for (int i = 0; i < 6; i++) {
      disk.isHit(OWN, i % 2 == 0, i, 1_000_000);
    }
    disk.hits(OWN, false, FOREIGN, 2);
    assertThat(disk.hits(OWN, false, FOREIGN + 1, 1)).isOne();
  }

  @Test
  void a_purge_of_a_full_disk_leaves_all_of_its_capacity() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, EXTENTS);
    for (int i = 0; i < EXTENTS; i++) {
      long fingerprint = Digest.mix(i);
      disk.table.remove(fingerprint, Objects.requireNonNull(disk.table.find(fingerprint)));
    }
    // As upkeep does, on a file system that is a tenth larger than the budget.
    for (long freeBytes = EXTENTS / 10 * ROOM; ; freeBytes += ROOM) {
      disk.table.limitGrowth(freeBytes);
      int extent = disk.table.takeToHandBack();
      if (extent == ExtentTable.NONE) {
        break;
      }
      disk.table.handedBack(extent, true);
    }
    assertThat(disk.table.leftBytes() / ROOM).isEqualTo(EXTENTS);
    assertThat(disk.table.roomFor(Set.of(OWN), false) / ROOM).isEqualTo(EXTENTS);
  }

  @Test
  void expired_block_that_is_being_read_keeps_its_extent_until_then() {
    Disk disk = disk(Map.of(OWN, keeping(Duration.ofHours(16))));
    disk.isHit(OWN, 1, EXTENT_BYTES);
    Place leased = Objects.requireNonNull(disk.table.lease(Digest.mix(1)));
    seconds.addAndGet(Duration.ofHours(20).toSeconds());
    expire(disk);
    assertThat(disk.table.find(Digest.mix(1))).isNull();
    Place other =
        Objects.requireNonNull(
            disk.table.take(Tenants.OTHERS, false, false, EXTENT_BYTES, EXTENT_BYTES));
    assertThat(other.extent()).isNotEqualTo(leased.extent());
    disk.table.release(leased);
    assertThat(disk.table.leases()).isZero();
  }

  @Test
  void copies_are_hit_at_the_second_read_on_a_disk_full_of_often_used_blocks() {
    Disk disk = disk(Map.of());
    for (int lap = 0; lap < 5; lap++) {
      disk.hits(OWN, false, 0, 2 * EXTENTS);
    }
    // A file of which this node owns every third block.
    for (int i = 0; i < 100; i++) {
      disk.hits(OWN, true, FOREIGN + 2 * i, 2);
      disk.hits(OWN, false, 2 * FOREIGN + i, 1);
    }
    assertThat(disk.hits(OWN, true, FOREIGN, 200)).isEqualTo(200);
  }

  @Test
  void copies_fill_free_space_and_go_first_above_their_share() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, 300);
    disk.hits(OWN, true, FOREIGN, 5 * EXTENTS);
    assertThat(disk.table.copyBlocks).isEqualTo(700);
    disk.hits(OWN, false, 300, 450);
    assertThat(disk.hits(OWN, false, 0, 750)).isEqualTo(750);
  }

  @Test
  void copies_take_no_more_than_their_share_from_owned_blocks() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, EXTENTS);
    disk.hits(OWN, true, FOREIGN, 5 * EXTENTS);
    assertThat(disk.table.copyBlocks).isEqualTo(EXTENTS / 4);
  }

  @Test
  void copies_within_their_share_stay_while_they_are_used_and_no_longer() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, EXTENTS);
    disk.hits(OWN, true, FOREIGN, 200);
    for (int round = 0; round < 4; round++) {
      disk.hits(OWN, false, EXTENTS + 300 * round, 300);
      assertThat(disk.hits(OWN, true, FOREIGN, 100)).isEqualTo(100);
    }
    assertThat(disk.table.copyBlocks).isEqualTo(100);
  }

  @Test
  void a_block_that_became_a_copy_goes_first_unless_it_is_read_or_owned_again() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, EXTENTS);
    for (int i = 900; i < EXTENTS; i++) {
      disk.table.setCopy(Digest.mix(i), true);
    }
    disk.hits(OWN, true, 900, 1);
    disk.table.setCopy(Digest.mix(901), false);
    disk.hits(OWN, false, FOREIGN, 98);
    assertThat(disk.hits(OWN, false, 0, 902)).isEqualTo(902);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 900})
  void a_loop_over_more_spare_copies_than_fit_keeps_the_first_and_evicts_nothing(int owned) {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, owned);
    disk.spareHits(FOREIGN, 3 * EXTENTS);
    for (int epoch = 0; epoch < 4; epoch++) {
      assertThat(disk.spareHits(FOREIGN, 3 * EXTENTS)).isEqualTo(EXTENTS - owned);
      seconds.addAndGet(Duration.ofMinutes(50).toSeconds());
      expire(disk);
    }
    assertThat(disk.counters.evictedBlocks.sum()).isZero();
  }

  @Test
  void spare_copies_replace_those_that_were_unused_for_two_hours() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, 800);
    expire(disk);
    disk.spareHits(FOREIGN, 200);
    for (int hour = 0; hour < 2; hour++) {
      disk.spareHits(2 * FOREIGN, 200);
      assertThat(disk.spareHits(2 * FOREIGN, 200)).isZero();
      seconds.addAndGet(Duration.ofHours(1).toSeconds());
      expire(disk);
      assertThat(disk.spareHits(FOREIGN, 50)).isEqualTo(50);
    }
    disk.spareHits(2 * FOREIGN, 200);
    assertThat(disk.spareHits(2 * FOREIGN, 200)).isEqualTo(150);
    assertThat(disk.hits(OWN, false, 0, 800)).isEqualTo(800);
  }

  @Test
  void older_copies_with_a_share_do_not_shield_spare_ones() {
    Disk disk = disk(Map.of());
    disk.hits(OWN, false, 0, 800);
    disk.hits(OWN, true, FOREIGN, 100);
    disk.spareHits(2 * FOREIGN, 100);
    disk.hits(OWN, false, 800, 100);
    assertThat(disk.hits(OWN, false, 0, 900)).isEqualTo(900);
    assertThat(disk.hits(OWN, true, FOREIGN, 100)).isEqualTo(100);
  }

  @Test
  void spare_copies_keep_to_a_ceiling_without_evicting() {
    Disk disk = disk(Map.of(OWN, keeping(0, 0.2)));
    disk.hits(OWN, false, 0, 190);
    disk.spareHits(FOREIGN, EXTENTS);
    assertThat(disk.table.copyBlocks).isEqualTo(10);
    disk.hits(OWN, false, 190, 10);
    assertThat(disk.hits(OWN, false, 0, 200)).isEqualTo(200);
  }

  @Test
  void copies_keep_to_the_ceiling_and_the_ttl_of_their_volume() {
    Disk disk =
        disk(
            Map.of(
                OWN,
                new VolumeKeeping(
                    Compression.NONE, 0, 0.2, Duration.ofHours(16), Priority.NORMAL)));
    disk.hits(OWN, false, 0, 200);
    disk.hits(OWN, true, FOREIGN, EXTENTS);
    assertThat(disk.table.blocks()).isEqualTo(200);
    assertThat(disk.table.copyBlocks).isEqualTo(50);
    seconds.addAndGet(Duration.ofHours(18).toSeconds());
    expire(disk);
    assertThat(disk.table.blocks()).isZero();
  }

  @Test
  void the_room_forecast_for_a_volume_is_what_the_volume_gets() {
    for (Map<VolumeId, VolumeKeeping> volumes :
        List.of(
            Map.of(OTHER, keeping(0.3, 1)),
            Map.of(OTHER, keeping(Priority.HIGH)),
            Map.of(OWN, keeping(0, 0.2)),
            Map.of(OTHER, keeping(Priority.LOW)),
            Map.<VolumeId, VolumeKeeping>of())) {
      Disk disk = disk(volumes);
      disk.hits(OTHER, false, FOREIGN, 600);
      disk.hits(OTHER, true, 2 * FOREIGN, 400);
      int forecast = (int) (disk.table.roomFor(Set.of(OWN), false) / ROOM);
      for (int lap = 0; lap < 4; lap++) {
        disk.hits(OWN, false, 0, forecast);
      }
      assertThat(disk.hits(OWN, false, 0, forecast)).as("%s", volumes).isEqualTo(forecast);
      disk.hits(OWN, false, forecast, 10);
      assertThat(disk.extentsOf(OWN)).isEqualTo(forecast);
    }
  }

  @Test
  void everything_is_counted_whatever_volumes_do() {
    Disk disk =
        disk(
            Map.of(
                OWN,
                new VolumeKeeping(Compression.NONE, 0.2, 0.4, Duration.ofMinutes(1), Priority.LOW),
                OTHER,
                keeping(0.5, 1)));
    VolumeId third = VolumeId.of("third", "", EXTENT_BYTES, "etag");
    List<VolumeId> volumes = List.of(OWN, OTHER, third);
    SplittableRandom random = new SplittableRandom(17);
    for (int i = 0; i < 60_000; i++) {
      int number = random.nextInt(9000);
      disk.isHit(
          volumes.get(number % 3),
          random.nextBoolean(),
          number,
          number % 4 == 0 ? EXTENT_BYTES : 1 + number * 200);
      disk.table.setCopy(Digest.mix(random.nextInt(9000)), random.nextBoolean());
      if (random.nextInt(100) == 0) {
        seconds.addAndGet(random.nextInt(10));
        expire(disk);
      }
    }
    Disk replayed = disk(Map.of());
    log.forEach(replayed.table::restore);
    replayed.table.restored();
    for (Disk one : List.of(disk, replayed)) {
      assertThat(LongStream.range(0, 9000).map(Digest::mix).filter(one.table::isCopy).count())
          .isEqualTo(one.table.copyBlocks)
          .isEqualTo(disk.table.copyBlocks);
    }
    assertThat(replayed.table.usedBytes()).isEqualTo(disk.table.usedBytes());
    assertThat(replayed.table.copyBytes()).isEqualTo(disk.table.copyBytes());
    int found = 0;
    for (int number = 0; number < 9000; number++) {
      found += disk.table.find(Digest.mix(number)) == null ? 0 : 1;
    }
    assertThat(found).isEqualTo(disk.table.blocks());
    assertThat(disk.extentsOf(OWN)).isLessThanOrEqualTo(EXTENTS * 4 / 10);
    assertThat(volumes.stream().map(disk.tenants::shareOf).mapToLong(disk.table::bytesOf).sum())
        .isEqualTo(disk.table.usedBytes())
        .isLessThanOrEqualTo(EXTENTS * ROOM);
  }

  private Disk restarted(Disk before, Map<VolumeId, VolumeKeeping> volumes) {
    Disk after = disk(volumes);
    assertThat(before.table.copyCommitted(0, Integer.MAX_VALUE, after.table::restore))
        .isEqualTo(ExtentTable.NONE);
    after.table.restored();
    return after;
  }

  private static void expire(Disk disk) {
    int extent = 0;
    do {
      extent = disk.table.expire(extent, 100);
    } while (extent > 0);
  }

  @Test
  void an_expiry_goes_in_bounded_batches() {
    Disk disk = disk(Map.of(OWN, keeping(Duration.ofHours(16))));
    disk.hits(OWN, false, 0, 700);
    seconds.addAndGet(Duration.ofHours(17).toSeconds());
    assertThat(disk.table.expire(0, 100)).isEqualTo(100);
    assertThat(disk.table.expire(100, 1000)).isEqualTo(612);
    assertThat(disk.table.blocks()).isEqualTo(88);
    assertThat(disk(Map.of()).tenants.hasTtl()).isFalse();
  }
}
