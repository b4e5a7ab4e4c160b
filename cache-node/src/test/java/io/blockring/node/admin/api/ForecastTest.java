package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.ring.RingParameters;
import io.blockring.wire.v1.PlannedShare;
import io.blockring.wire.v1.RingPlan;
import io.blockring.wire.v1.StatsSample;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;
import org.roaringbitmap.RoaringBitmap;

class ForecastTest {
  private static final RingParameters PARAMETERS = new RingParameters(12, 20_000, 0);
  private static final long GIB = 1L << 30;
  private static final long RATE = 1_000_000_000;

  @Test
  void moves_what_a_walk_over_every_slot_moves() {
    long seed = new Random().nextLong();
    Random random = new Random(seed);
    for (int round = 0; round < 50; round++) {
      Ring before = Ring.of(PARAMETERS, members(random, 8));
      Ring after = Ring.of(PARAMETERS, members(random, 8));
      Map<String, StatsSample> stores = new HashMap<>();
      Map<String, RoaringBitmap> held = new HashMap<>();
      // Each owner of slots has 1 MiB times its number in every slot that it owns or holds.
      for (RingMember member : before.members()) {
        RoaringBitmap slots = before.slotsOf(member.id());
        RoaringBitmap others = RoaringBitmap.bitmapOfRange(0, random.nextInt(1000));
        others.andNot(slots);
        held.put(member.id(), others);
        long bytes = density(member.id()) * (slots.getCardinality() + others.getCardinality());
        stores.put(member.id(), store(bytes, 1L << 50));
      }
      after.members().forEach(m -> stores.putIfAbsent(m.id(), store(0, 1L << 50)));

      RingPlan plan = new Forecast(before, after, stores, held).plan(_ -> RATE);

      Map<String, Long> in = new HashMap<>();
      Map<String, Long> out = new HashMap<>();
      int moved = 0;
      for (int slot = 0; slot < PARAMETERS.slotCount() && !before.isEmpty(); slot++) {
        String from = before.ownerOf(slot).orElseThrow().id();
        String to = after.ownerOf(slot).map(RingMember::id).orElse("nobody");
        if (!from.equals(to)) {
          moved++;
          out.merge(from, density(from), Long::sum);
          in.merge(to, density(from), Long::sum);
        }
      }
      assertThat(plan.getMovedSlots()).as("seed " + seed).isEqualTo(moved);
      long all = out.values().stream().mapToLong(Long::longValue).sum();
      assertThat(plan.getBytesToMove()).isCloseTo(all, Offset.offset(100L));
      assertThat(plan.getBytesToFetch()).isZero();
      long most = out.values().stream().mapToLong(Long::longValue).max().orElse(0);
      assertThat(plan.getMillis()).isCloseTo(most * 1000 / RATE, Offset.offset(1L));
      for (PlannedShare share : plan.getMembersList()) {
        assertThat(share.getBytesIn())
            .isCloseTo(in.getOrDefault(share.getId(), 0L), Offset.offset(100L));
        assertThat(share.getBytesOut())
            .isCloseTo(out.getOrDefault(share.getId(), 0L), Offset.offset(100L));
      }
    }
  }

  private static RingPlan drainOfFullNodes(long copyGib, long pinnedGib) {
    StatsSample full =
        store(100 * GIB, 100 * GIB).toBuilder()
            .setStoreCopyBytes(copyGib * GIB)
            .setStorePinnedBytes(pinnedGib * GIB)
            .build();
    return new Forecast(
            ring("a", 100, "b", 100),
            ring("a", 0, "b", 100),
            Map.of("a", full, "b", full),
            Map.of())
        .plan(_ -> RATE);
  }

  @Test
  void full_disks_refuse_nothing_and_the_plan_says_what_is_evicted() {
    RingPlan plan = drainOfFullNodes(0, 40);
    assertThat(plan.getRefusal()).isEmpty();
    assertThat(plan.getBytesToEvict()).isEqualTo(100 * GIB);
    assertThat(share(plan, "b").getFillPercentAfter()).isEqualTo(100);
  }

  @Test
  void local_copies_neither_move_nor_take_room() {
    RingPlan plan = drainOfFullNodes(90, 0);
    assertThat(plan.getBytesToMove()).isEqualTo(10 * GIB);
    assertThat(plan.getBytesToEvict()).isZero();
    assertThat(share(plan, "b").getFillPercentAfter()).isEqualTo(20);
  }

  @Test
  void pins_without_room_are_refused_with_the_arithmetic() {
    assertThat(drainOfFullNodes(0, 45).getRefusal())
        .startsWith("pinned blocks would have no room: b would pin 90.0 GiB and can pin 87.5 GiB. ")
        .contains("would be lost", "Check what is pinned", "First add a node");
  }

  @Test
  void a_ring_without_owners_is_refused() {
    RingPlan plan =
        new Forecast(ring("a", 100), ring("a", 0), stores("a", 1), Map.of()).plan(_ -> RATE);
    assertThat(plan.getRefusal()).isEqualTo(Forecast.NO_OWNER);
    assertThat(
            new Forecast(ring("a", 0), ring("a", 9), stores("a", 1), Map.of())
                .plan(_ -> RATE)
                .getRefusal())
        .isEmpty();
  }

  @Test
  void what_a_silent_member_has_is_fetched_again_and_taken_to_be_as_much_as_the_others_have() {
    Ring three = ring("a", 100, "b", 100, "c", 100);
    RingPlan plan =
        new Forecast(three, ring("b", 100, "c", 100), stores("b", 30, "c", 30), Map.of())
            .plan(_ -> RATE);
    assertThat(plan.getBytesToMove()).isLessThan(GIB);
    assertThat(plan.getBytesToFetch()).isCloseTo(30 * GIB, Offset.offset(GIB));
    assertThat(share(plan, "b").getFillPercentAfter()).isBetween(43.0, 47.0);
    assertThat(share(plan, "a").hasStats()).isFalse();
  }

  private static PlannedShare share(RingPlan plan, String id) {
    return plan.getMembersList().stream()
        .filter(m -> m.getId().equals(id))
        .findFirst()
        .orElseThrow();
  }

  private static long density(String id) {
    return (long) (id.charAt(0) - 'a' + 1) << 20;
  }

  private static List<RingMember> members(Random random, int most) {
    List<RingMember> members = new ArrayList<>();
    for (int i = 0; i < most; i++) {
      if (random.nextInt(4) > 0) {
        members.add(new RingMember(Character.toString('a' + i), random.nextInt(5), ""));
      }
    }
    return members;
  }

  @Test
  void the_time_is_that_of_the_giver_at_its_own_rate() {
    Ring before = ring("a", 100, "b", 100);
    Ring after = ring("a", 0, "b", 100);
    Map<String, StatsSample> stores = stores("a", 30, "b", 30);

    RingPlan plan =
        new Forecast(before, after, stores, Map.of()).plan(id -> id.equals("a") ? RATE : 1);

    assertThat(plan.getRateBytesPerSecond()).isEqualTo(RATE);
    assertThat(plan.getMillis())
        .isPositive()
        .isEqualTo(Math.round(1000.0 * plan.getBytesToMove() / RATE));
  }

  private static Ring ring(Object... idsAndWeights) {
    List<RingMember> members = new ArrayList<>();
    for (int i = 0; i < idsAndWeights.length; i += 2) {
      members.add(new RingMember((String) idsAndWeights[i], (Integer) idsAndWeights[i + 1], ""));
    }
    return Ring.of(PARAMETERS, members);
  }

  private static StatsSample store(long bytes, long budgetBytes) {
    return StatsSample.newBuilder()
        .setStoreUsedBytes(bytes)
        .setStoreCapacityBytes(budgetBytes)
        .build();
  }

  /** Each of a budget of 100 GiB. */
  private static Map<String, StatsSample> stores(Object... idsAndGib) {
    Map<String, StatsSample> stores = new HashMap<>();
    for (int i = 0; i < idsAndGib.length; i += 2) {
      stores.put((String) idsAndGib[i], store((Integer) idsAndGib[i + 1] * GIB, 100 * GIB));
    }
    return stores;
  }
}
