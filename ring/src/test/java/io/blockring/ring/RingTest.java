package io.blockring.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class RingTest {

  private static final RingParameters SMALL = new RingParameters(14, 20_000, 0);

  @Test
  void does_not_depend_on_the_order_of_members() {
    List<RingMember> members = new ArrayList<>(MemberSets.logNormal(100, 1));
    Ring ring = Ring.of(SMALL, members);
    for (int seed = 0; seed < 5; seed++) {
      Collections.shuffle(members, new Random(seed));
      Ring shuffled = Ring.of(SMALL, members);
      assertThat(RingDiff.ownerTable(shuffled)).isEqualTo(RingDiff.ownerTable(ring));
      assertThat(shuffled.fingerprint()).isEqualTo(ring.fingerprint());
      assertThat(shuffled.owners(17, 100)).isEqualTo(ring.owners(17, 100));
    }
  }

  @Test
  void takes_the_slot_from_the_top_bits() {
    Ring ring = Ring.of(SMALL, MemberSets.equal(3));
    assertThat(ring.slotOf(0)).isZero();
    assertThat(ring.slotOf(-1)).isEqualTo((1 << 14) - 1);
    assertThat(ring.slotOf(5L << 50)).isEqualTo(5);
    assertThat(ring.slotOf((5L << 50) + (1L << 50) - 1)).isEqualTo(5);
  }

  @Test
  void keeps_every_load_within_the_cap_and_accounts_for_every_slot() {
    for (int count : new int[] {2, 3, 10, 50, 100}) {
      for (List<RingMember> members :
          List.of(MemberSets.equal(count), MemberSets.logNormal(count, count))) {
        Ring ring = Ring.of(MemberSets.SMALL_CLUSTER, members);
        for (MemberLoad load : MemberLoad.of(ring)) {
          assertThat(ratio(load)).as("%s of %d", load, count).isLessThanOrEqualTo(1.02);
          assertThat(load.slots())
              .isLessThanOrEqualTo(load.cap())
              .isEqualTo(ring.slotsOf(load.member().id()).getCardinality());
        }
        assertThat(MemberLoad.of(ring).stream().mapToInt(MemberLoad::slots).sum())
            .isEqualTo(1 << 18);
      }
    }
  }

  @Test
  void loads_of_a_thousand_members_are_as_even_as_researched() {
    // Without a cap, 2^18 slots: independent hashes spread 8.4 %, the shuffles 5.9 %.
    var uncapped = new RingParameters(18, 1_000_000, 0);
    double squares =
        MemberLoad.of(Ring.of(uncapped, MemberSets.logNormal(1000, 42))).stream()
            .mapToDouble(load -> (ratio(load) - 1) * (ratio(load) - 1))
            .sum();
    assertThat(Math.sqrt(squares / 1000)).isLessThan(0.065);
  }

  @Test
  void a_member_without_weight_owns_nothing_and_changes_no_owner() {
    List<RingMember> members = MemberSets.equal(5);
    RingMember drained = new RingMember("drained", 0, "zone-0");
    Ring ring = Ring.of(SMALL, members);
    Ring with = Ring.of(SMALL, MemberSets.with(members, drained));
    assertThat(RingDiff.between(ring, with).moved().isEmpty()).isTrue();
    assertThat(with.members()).contains(drained);
    assertThat(with.slotsOf("drained").isEmpty()).isTrue();
    assertThat(with.owners(3, 6)).hasSize(5).doesNotContain(drained);
    assertThat(with.failoverWalk(3)).hasSize(5).doesNotContain(drained);
    assertThat(MemberLoad.of(with)).contains(new MemberLoad(drained, 0, 0, 0));
    assertThat(with.fingerprint()).isNotEqualTo(ring.fingerprint());
  }

  @Test
  void a_single_member_owns_everything() {
    for (int weight : new int[] {1, RingMember.MAX_WEIGHT}) {
      RingMember alone = new RingMember("alone", weight, "");
      Ring ring = Ring.of(SMALL, List.of(alone));
      assertThat(ring.slotsOf("alone").getCardinality()).isEqualTo(1 << 14);
      assertThat(ring.ownerOf(9)).contains(alone);
      assertThat(ring.owners(9, 3)).containsExactly(alone);
      assertThat(ring.failoverWalk(9)).containsExactly(alone);
    }
  }

  @Test
  void an_empty_ring_has_slots_without_owners() {
    for (List<RingMember> members :
        List.of(List.<RingMember>of(), List.of(new RingMember("drained", 0, "")))) {
      Ring ring = Ring.of(SMALL, members);
      assertThat(ring.isEmpty()).isTrue();
      assertThat(ring.ownerOf((1 << 14) - 1)).isEmpty();
      assertThat(ring.owners(9, 3)).isEmpty();
      assertThat(ring.failoverWalk(9)).isEmpty();
      assertThat(MemberLoad.of(ring)).hasSameSizeAs(members);
    }
  }

  @Test
  void the_seed_makes_another_ring() {
    List<RingMember> members = MemberSets.equal(10);
    Ring ring = Ring.of(SMALL, members);
    Ring seeded = Ring.of(new RingParameters(14, 20_000, 1), members);
    int moved = RingDiff.between(ring, seeded).moved().getCardinality();
    assertThat(moved).isBetween((1 << 14) * 85 / 100, (1 << 14) * 95 / 100);
  }

  @Test
  void every_part_of_a_record_is_in_the_fingerprint() {
    RingMember member = new RingMember("a", 1, "b");
    assertThat(
            List.of(
                fingerprint(SMALL, member),
                fingerprint(new RingParameters(15, 20_000, 0), member),
                fingerprint(new RingParameters(14, 20_001, 0), member),
                fingerprint(new RingParameters(14, 20_000, 1), member),
                fingerprint(SMALL, new RingMember("ab", 1, "")),
                fingerprint(SMALL, new RingMember("a", 2, "b")),
                fingerprint(SMALL, new RingMember("a", 1, "")),
                fingerprint(SMALL),
                fingerprint(SMALL, member, new RingMember("c", 1, "b"))))
        .doesNotHaveDuplicates()
        .allMatch(hex -> hex.matches("[0-9a-f]{64}"));
  }

  private static String fingerprint(RingParameters parameters, RingMember... members) {
    return Ring.of(parameters, List.of(members)).fingerprint();
  }

  @Test
  void refuses_two_members_with_one_id() {
    assertThatThrownBy(() ->
            Ring.of(
                SMALL, List.of(new RingMember("gpu-07", 1, "a"), new RingMember("gpu-07", 2, "b"))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("two members have one id")
        .hasMessageContaining("gpu-07")
        .hasMessageContaining("weight=2");
  }

  @Test
  void refuses_ids_with_one_key() {
    // Unpaired surrogates have the same UTF-8 form.
    assertThatThrownBy(() ->
            Ring.of(
                SMALL, List.of(new RingMember("a\ud800", 1, ""), new RingMember("a\ud801", 1, ""))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("same 64-bit key");
  }

  @Test
  void refuses_more_members_than_slots() {
    var parameters = new RingParameters(10, 20_000, 0);
    assertThat(MemberLoad.of(Ring.of(parameters, MemberSets.equal(1024))))
        .allMatch(load -> load.slots() == 1);
    assertThatThrownBy(() -> Ring.of(parameters, MemberSets.equal(1025)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("1025 members with weight, a ring of slotBits 10 takes at most 1024");
  }

  @Test
  void refuses_values_out_of_range_with_id_value_and_limit() {
    assertThatThrownBy(() -> new RingMember("gpu-07", -1, ""))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("weight of member 'gpu-07' is -1, must be 0 to 1048576");
    assertThatThrownBy(() -> new RingMember("gpu-07", (1 << 20) + 1, ""))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("weight of member 'gpu-07' is 1048577, must be 0 to 1048576");
    assertThatThrownBy(() -> new RingMember("", 1, "")).hasMessageContaining("empty");
    assertThatThrownBy(() -> new RingParameters(9, 0, 0))
        .hasMessage("slotBits is 9, must be 10 to 24");
    assertThatThrownBy(() -> new RingParameters(25, 0, 0))
        .hasMessage("slotBits is 25, must be 10 to 24");
    assertThatThrownBy(() -> new RingParameters(14, -1, 0))
        .hasMessage("epsilonPpm is -1, must be 0 to 1000000");
    assertThatThrownBy(() -> Ring.of(SMALL, MemberSets.equal(3)).owners(1, 0))
        .hasMessage("replicas is 0, must be at least 1");
  }

  /** The load relative to the exact share: 1 is just right. */
  private static double ratio(MemberLoad load) {
    return load.slots() / load.exactShare();
  }
}
