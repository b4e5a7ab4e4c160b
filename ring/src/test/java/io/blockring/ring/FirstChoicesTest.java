package io.blockring.ring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A build that scans all racers at each slot gives the right table too, but takes minutes. */
final class FirstChoicesTest {
  private static final RingParameters PARAMETERS = new RingParameters(12, 0, 0);

  private static Race race(int members) {
    return new Race(PARAMETERS, MemberSets.equal(members));
  }

  /** Checks the choices, and returns at how many slots the runner-up is unknown. */
  private static int unknown(FirstChoices choices, Race race) {
    char[] winners = choices.winners();
    int unknown = 0;
    for (int slot = 0; slot < winners.length; slot++) {
      RaceOrder order = new RaceOrder(race, slot, -1);
      assertThat((int) winners[slot]).isEqualTo(Race.racerOf(order.nextLong()));
      if (choices.runnersUp()[slot] == FirstChoices.UNKNOWN) {
        unknown++;
      } else {
        assertThat((int) choices.runnersUp()[slot]).isEqualTo(Race.racerOf(order.nextLong()));
      }
    }
    return unknown;
  }

  @Test
  void a_build_looks_at_four_arrivals_for_each_slot() {
    // Fewer than two come at a tenth of the slots.
    assertThat(unknown(FirstChoices.of(race(64)), race(64))).isBetween(330, 480);
  }

  @Test
  void a_change_of_up_to_a_sixteenth_builds_on_the_choices_before() {
    for (int before : new int[] {59, 60, 68, 69}) {
      FirstChoices after = FirstChoices.of(race(before)).after(race(64));
      unknown(after, race(64));
      boolean isNew = Arrays.equals(after.runnersUp(), FirstChoices.of(race(64)).runnersUp());
      assertThat(isNew).as("from %d members", before).isEqualTo(Math.abs(before - 64) > 4);
    }
  }

  @Test
  void a_racer_visits_the_slots_that_it_reaches_in_time_and_hardly_more() {
    Race race = race(64);
    long horizon = race.horizon(4);
    Set<Integer> visited = new HashSet<>();
    race.visitFavourites(3, horizon, (slot, arrival) -> visited.add(slot));
    List<Integer> reached =
        IntStream.range(0, race.slotCount())
            .filter(slot -> Race.timeOf(race.arrival(3, slot)) <= horizon)
            .boxed()
            .toList();
    assertThat(visited).containsAll(reached).hasSizeLessThanOrEqualTo(reached.size() + 1);
  }
}
