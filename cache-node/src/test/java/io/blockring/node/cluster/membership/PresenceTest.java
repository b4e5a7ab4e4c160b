package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.membership.Member.Liveness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Time is an argument: nothing waits. It starts close to the overflow of the nanosecond clock. */
class PresenceTest {
  private static final Duration GRACE = Duration.ofMinutes(10);
  private static final long START = Long.MAX_VALUE - Duration.ofSeconds(3).toNanos();

  private final Presence presence = new Presence(GRACE);

  @Test
  void a_silent_member_is_away_and_is_gone_a_grace_after_it_was_last_seen() {
    assertThat(state(0, present("a")).liveness()).isEqualTo(Liveness.ALIVE);
    assertThat(
            state(20, new Presence.Sighting("a", 1, false, false, at(15), false, true)).liveness())
        .isEqualTo(Liveness.ALIVE);
    assertThat(state(22, silentSince("a", 15)).liveness()).isEqualTo(Liveness.AWAY);
    assertThat(state(15 + 599, silentSince("a", 15)).liveness()).isEqualTo(Liveness.AWAY);
    assertThat(state(15 + 600, silentSince("a", 15)).liveness()).isEqualTo(Liveness.GONE);
    assertThat(state(1000, present("a")).liveness()).isEqualTo(Liveness.ALIVE);
  }

  @Test
  void the_grace_of_a_member_never_seen_begins_when_its_record_comes() {
    assertThat(state(100, unseen("a")).liveness()).isEqualTo(Liveness.AWAY);
    assertThat(state(699, unseen("a")).liveness()).isEqualTo(Liveness.AWAY);
    assertThat(state(700, unseen("a")).liveness()).isEqualTo(Liveness.GONE);
  }

  @Test
  void maintenance_keeps_from_gone() {
    state(0, present("a"));
    assertThat(state(3000, excused("a")).liveness()).isEqualTo(Liveness.AWAY);
    assertThat(state(3001, silentSince("a", 0)).liveness()).isEqualTo(Liveness.GONE);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 9, 10, 1000})
  void one_node_is_never_held_and_is_gone_after_grace(int nodes) {
    assertThat(lose(1, nodes, 0)).isEqualTo(new Presence.State(Liveness.AWAY, false, at(0)));
    assertThat(lose(1, nodes, 600)).isEqualTo(new Presence.State(Liveness.GONE, false, at(0)));
  }

  @ParameterizedTest
  @CsvSource({"2,3,true", "2,4,true", "2,20,false", "100,1000,false", "101,1000,true"})
  void several_nodes_are_held_above_a_tenth_of_the_weight(int lost, int nodes, boolean isHeld) {
    lose(lost, nodes, 0);
    assertThat(lose(lost, nodes, 600).isHeld()).isEqualTo(isHeld);
  }

  @Test
  void drained_nodes_and_those_in_maintenance_make_no_mass_loss_of_one_death() {
    Presence.Sighting drained = new Presence.Sighting("c", 0, false, true, at(0), false, true);
    update(10, List.of(silentSince("a", 0), excused("b"), drained, present("d")));
    assertThat(presence.of("a", at(10)).isHeld()).isFalse();
  }

  @Test
  void a_node_that_misses_half_of_the_members_removes_none_whenever_they_vanished() {
    update(10, List.of(silentSince("a", 0), present("b"), present("c")));
    update(300, List.of(silentSince("a", 0), present("b"), present("c")));
    update(310, List.of(silentSince("a", 0), silentSince("b", 300), present("c")));
    assertThat(presence.of("a", at(310)).isHeld()).isTrue();
    assertThat(presence.of("b", at(310)).isHeld()).isTrue();
  }

  @Test
  void more_than_a_tenth_lost_within_a_minute_is_held_until_most_are_back() {
    assertThat(lose(3, 20, 0).isHeld()).isTrue();
    assertThat(lose(3, 20, 700).liveness()).isEqualTo(Liveness.GONE);
    assertThat(lose(1, 20, 701).isHeld()).as("others returned, this one did not").isFalse();
    assertThat(lose(1, 20, 1300).liveness()).as("it may still boot").isEqualTo(Liveness.AWAY);
    assertThat(lose(1, 20, 1301).liveness()).isEqualTo(Liveness.GONE);
  }

  @Test
  void who_is_given_up_is_not_held_any_longer_and_not_again() {
    lose(3, 20, 0);
    assertThat(lose(3, 20, 10).isHeld()).isTrue();
    List<Presence.Sighting> givenUp = lostButAwaitingOnlyThird(true);
    update(20, givenUp);
    assertThat(presence.of("n0", at(20)).isHeld()).isFalse();
    assertThat(presence.of("n0", at(20)).liveness())
        .as("its grace goes on")
        .isEqualTo(Liveness.AWAY);
    assertThat(presence.of("n2", at(20)).isHeld()).as("nobody gave this one up").isTrue();
    Presence restarted = new Presence(GRACE);
    for (int second : new int[] {20, 30, 700}) {
      restarted.update(lostButAwaitingOnlyThird(false), at(second));
    }
    assertThat(restarted.of("n1", at(700)).liveness()).isEqualTo(Liveness.GONE);
    assertThat(restarted.of("n1", at(700)).isHeld()).isFalse();
    assertThat(restarted.of("n2", at(700)).isHeld()).isTrue();
  }

  private static List<Presence.Sighting> lostButAwaitingOnlyThird(boolean wasHeard) {
    return IntStream.range(0, 20)
        .mapToObj(i ->
            i < 3
                ? new Presence.Sighting(
                    "n" + i, 1, false, true, wasHeard ? Long.valueOf(at(-60)) : null, false, i == 2)
                : present("n" + i))
        .toList();
  }

  @Test
  void maintenance_can_be_announced_for_who_is_away_or_gone_already() {
    state(0, silentSince("a", 0));
    assertThat(state(700, silentSince("a", 0)).liveness()).isEqualTo(Liveness.GONE);
    assertThat(state(701, excused("a")).liveness()).isEqualTo(Liveness.AWAY);
  }

  @Test
  void losses_more_than_a_minute_apart_do_not_add_up() {
    lose(0, 20, 0);
    lose(1, 20, 10);
    lose(2, 20, 100);
    assertThat(lose(3, 20, 200).isHeld()).isFalse();
    assertThat(presence.of("n1", at(200)).isHeld()).isFalse();
  }

  /**
   * The first {@code lost} of {@code all} members are not seen any more; the state of the first.
   */
  private Presence.State lose(int lost, int all, int second) {
    if (second == 0) {
      update(0, IntStream.range(0, all).mapToObj(i -> present("n" + i)).toList());
    }
    List<Presence.Sighting> sightings = new ArrayList<>();
    IntStream.range(0, all)
        .forEach(i ->
            sightings.add(
                i < lost
                    ? new Presence.Sighting("n" + i, 1, false, true, at(-60), false, true)
                    : present("n" + i)));
    update(second, sightings);
    return presence.of("n0", at(second));
  }

  private Presence.State state(int second, Presence.Sighting sighting) {
    update(
        second,
        List.of(sighting, new Presence.Sighting("self", 100, true, false, null, false, true)));
    return Objects.requireNonNull(presence.of("a", at(second)));
  }

  private void update(int second, List<Presence.Sighting> sightings) {
    presence.update(sightings, at(second));
  }

  private static Presence.Sighting present(String id) {
    return new Presence.Sighting(id, 1, true, false, null, false, true);
  }

  private static Presence.Sighting silentSince(String id, int second) {
    return new Presence.Sighting(id, 1, false, true, at(second), false, true);
  }

  private static Presence.Sighting excused(String id) {
    return new Presence.Sighting(id, 1, false, true, at(0), true, true);
  }

  private static Presence.Sighting unseen(String id) {
    return new Presence.Sighting(id, 1, false, true, null, false, true);
  }

  private static long at(int second) {
    return START + Duration.ofSeconds(second).toNanos();
  }
}
