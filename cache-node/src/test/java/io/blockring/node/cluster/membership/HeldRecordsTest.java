package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.ring.RingParameters;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.roaringbitmap.RoaringBitmap;

class HeldRecordsTest {
  private static final RingParameters SMALL = new RingParameters(12, 20_000, 0);

  @TempDir Path directory;
  private ClusterState clusterState;
  private HeldRecords held;

  @BeforeEach
  void open() {
    clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    held = new HeldRecords(clusterState);
  }

  @Test
  void holds_what_it_owned_in_any_ring_before_and_does_not_own_now() {
    Random random = new Random(5);
    RoaringBitmap ever = new RoaringBitmap();
    Ring ring = Ring.of(SMALL, List.of(member("a", 3), member("b", 3)));
    for (int change = 0; change < 30; change++) {
      ever.or(ring.slotsOf("a"));
      List<RingMember> members = new ArrayList<>();
      members.add(member("a", random.nextInt(6)));
      for (String other : List.of("b", "c", "d")) {
        if (random.nextBoolean()) {
          members.add(member(other, random.nextInt(6)));
        }
      }
      Ring next = Ring.of(SMALL, members);
      held.ringChanged(ring, next);
      ring = next;
      assertThat(own()).isEqualTo(RoaringBitmap.andNot(ever, ring.slotsOf("a")));
    }
  }

  @Test
  void what_was_handed_over_is_held_no_more_and_all_of_it_leaves_a_tombstone() {
    Ring alone = Ring.of(SMALL, List.of(member("a", 1)));
    Ring drained = Ring.of(SMALL, List.of(member("a", 0), member("b", 1)));
    held.ringChanged(alone, drained);
    held.edit(slots -> RoaringBitmap.andNot(slots, RoaringBitmap.bitmapOfRange(0, 4000)));
    assertThat(own()).isEqualTo(RoaringBitmap.bitmapOfRange(4000, 4096));
    held.edit(_ -> new RoaringBitmap());
    assertThat(held.all()).isEmpty();
    assertThat(clusterState.living(HeldRecords.HELD)).isEmpty();
    assertThat(clusterState.size()).isEqualTo(1);
  }

  @Test
  void the_largest_ring_fits_in_records() {
    RingParameters large = new RingParameters(20, 20_000, 0);
    Ring two = Ring.of(large, List.of(member("a", 1), member("b", 1)));
    RoaringBitmap before = two.slotsOf("a");
    held.ringChanged(two, Ring.of(large, List.of(member("b", 1))));
    assertThat(own()).isEqualTo(before);
    assertThat(clusterState.living(HeldRecords.HELD)).hasSize(4);
  }

  @Test
  void a_few_slots_from_all_over_a_large_ring_are_one_record() {
    Ring before = Ring.of(new RingParameters(20, 20_000, 0), List.of(member("a", 1000)));

    held.ringChanged(before, before.with(List.of(member("a", 1000), member("b", 1))));

    assertThat(own().last() - own().first()).isGreaterThan(1 << 19);
    assertThat(clusterState.size()).isOne();
  }

  @Test
  void survives_a_restart_and_is_read_by_others() {
    Ring alone = Ring.of(SMALL, List.of(member("a", 1)));
    held.ringChanged(alone, Ring.of(SMALL, List.of(member("b", 1))));
    ClusterState again = ClusterState.open(directory.resolve("cluster-state"), "b");
    assertThat(new HeldRecords(again).all())
        .containsOnlyKeys("a")
        .containsValue(RoaringBitmap.bitmapOfRange(0, 4096));
  }

  @Test
  void a_record_that_is_no_set_of_slots_is_refused() {
    RecordKey key = new RecordKey(HeldRecords.HELD, "b/0");
    assertThatThrownBy(() -> clusterState.put(key, ByteString.copyFromUtf8("nonsense")))
        .hasMessageContainingAll("held/b/0", "no bitmap");
    assertThat(held.all()).isEmpty();
  }

  private RoaringBitmap own() {
    held.all();
    return held.of("a");
  }

  private static RingMember member(String id, int weight) {
    return new RingMember(id, weight, "");
  }
}
