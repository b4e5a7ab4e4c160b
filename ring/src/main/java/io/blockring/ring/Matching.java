package io.blockring.ring;

import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Gives every slot an owner under the caps: the result of walking all (racer, slot) pairs by time,
 * racer, slot, and giving the slot to the racer when it is free and the racer below its cap.
 *
 * <p>One order of all pairs makes the stable matching of slots and racers unique, so it may be
 * found in any way. Here every slot starts at its winner; a racer over its cap keeps the slots it
 * reaches earliest, and the others ask the next in their race order, who may let go of a later one.
 */
final class Matching {

  private final Race race;
  private final int[] caps;
  private final char[] owners;
  private final char[] runnersUp;
  private final int[] counts;

  /** The heaps of the racers that are full or nearly full. Each has all slots of its racer. */
  private final List<@Nullable PriorityQueue<Held>> held = new ArrayList<>();

  private final ArrayDeque<Integer> rejected = new ArrayDeque<>();
  private final Map<Integer, RaceOrder> orders = new HashMap<>();

  private Matching(Race race, int[] caps, FirstChoices choices) {
    this.race = race;
    this.caps = caps;
    this.owners = choices.winners();
    this.runnersUp = choices.runnersUp();
    this.counts = new int[race.size()];
    race.members().forEach(member -> held.add(null));
  }

  static Assignment of(Race race, int[] caps, FirstChoices choices) {
    var matching = new Matching(race, caps, choices);
    matching.settle();
    return new Assignment(matching.owners, matching.counts, matching.refusesAfter());
  }

  private void settle() {
    for (char owner : owners) {
      counts[owner]++;
    }
    // Racers just below their cap are likely to be asked: cheaper now than in a pass of their own.
    hold(racer -> counts[racer] > caps[racer] - caps[racer] / 256);
    while (!rejected.isEmpty()) {
      for (Integer slot = rejected.poll(); slot != null; slot = rejected.poll()) {
        askNext(slot);
      }
      hold(racer -> counts[racer] > caps[racer]);
    }
    hold(racer -> counts[racer] == caps[racer]);
  }

  /** One pass over all slots that collects what these racers own and rejects what is too much. */
  private void hold(IntPredicate which) {
    boolean isAny = false;
    boolean[] isCollected = new boolean[race.size()];
    for (int racer = 0; racer < isCollected.length; racer++) {
      if (held.get(racer) == null && which.test(racer)) {
        held.set(racer, new PriorityQueue<>(caps[racer] + 1));
        isCollected[racer] = true;
        isAny = true;
      }
    }
    for (int slot = 0; isAny && slot < owners.length; slot++) {
      if (isCollected[owners[slot]]) {
        hold(owners[slot], slot);
      }
    }
  }

  private void askNext(int slot) {
    int next = nextChoice(slot, owners[slot]);
    owners[slot] = (char) next;
    counts[next]++;
    hold(next, slot);
  }

  /** Racers without held slots count only; a later pass collects them if they are too many. */
  private void hold(int racer, int slot) {
    PriorityQueue<Held> slots = held.get(racer);
    if (slots == null) {
      return;
    }
    slots.add(new Held(Race.timeOf(race.arrival(racer, slot)), slot));
    if (slots.size() > caps[racer]) {
      rejected.add(slots.remove().slot);
      counts[racer]--;
    }
  }

  private int nextChoice(int slot, int refuser) {
    RaceOrder order = orders.get(slot);
    int runnerUp = runnersUp[slot];
    if (order == null && runnerUp != refuser && runnerUp != FirstChoices.UNKNOWN) {
      return runnerUp;
    }
    if (order == null) {
      order = new RaceOrder(race, slot, race.arrival(refuser, slot));
      orders.put(slot, order);
    }
    return Race.racerOf(order.nextLong());
  }

  private long[] refusesAfter() {
    long[] times = new long[race.size()];
    Arrays.fill(times, Race.NEVER);
    for (int racer = 0; racer < times.length; racer++) {
      PriorityQueue<Held> slots = held.get(racer);
      if (slots != null && slots.size() == caps[racer]) {
        times[racer] = slots.element().time;
      }
    }
    return times;
  }

  /**
   * What the matching found. The arrays are not copied: nobody writes to them from here on.
   *
   * @param owners racer per slot; all 0 if there is no racer
   * @param counts slots per racer
   * @param refusesAfter per racer, the time of the latest slot it owns if it is at its cap: it
   *     would refuse later ones; {@link Race#NEVER} below the cap
   */
  record Assignment(char[] owners, int[] counts, long[] refusesAfter) {}

  /** A slot that a racer holds. The one that it arrives at latest comes first. */
  private record Held(long time, int slot) implements Comparable<Held> {
    @Override
    public int compareTo(Held other) {
      return time == other.time ? other.slot - slot : Long.compare(other.time, time);
    }
  }

  /**
   * How many slots each racer may own, in exact integers: {@code floor(slots · weight · (1 + ε) ÷
   * total weight)}, at least 1. Where rounding down leaves fewer places than slots, the largest
   * remainders get one more; ties go to the lower index.
   */
  static int[] caps(int slots, int epsilonPpm, int[] weights) {
    long total = Arrays.stream(weights).asLongStream().sum();
    BigInteger scale = BigInteger.valueOf(RingParameters.ONE_IN_PPM + epsilonPpm);
    BigInteger divisor =
        BigInteger.valueOf(total).multiply(BigInteger.valueOf(RingParameters.ONE_IN_PPM));
    int[] caps = new int[weights.length];
    BigInteger[] remainders = new BigInteger[weights.length];
    long places = 0;
    for (int racer = 0; racer < weights.length; racer++) {
      BigInteger[] share =
          BigInteger.valueOf((long) slots * weights[racer])
              .multiply(scale)
              .divideAndRemainder(divisor);
      caps[racer] = Math.max(1, share[0].intValueExact());
      remainders[racer] = share[1];
      places += caps[racer];
    }
    IntStream.range(0, weights.length)
        .boxed()
        .sorted(Comparator.comparing((Integer racer) -> remainders[racer]).reversed())
        .limit(Math.max(0, slots - places))
        .forEach(racer -> caps[racer]++);
    return caps;
  }
}
