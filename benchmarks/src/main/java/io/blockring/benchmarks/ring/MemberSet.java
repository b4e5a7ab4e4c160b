package io.blockring.benchmarks.ring;

import io.blockring.ring.RingMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/** The members before a change, and what they are after each: the same in every run. */
record MemberSet(List<RingMember> members) {

  /** Weights 16 · exp(0.7 · N(0,1)), clamped to 2…400, seed 42. */
  static MemberSet logNormal(int count) {
    var random = new Random(42);
    return new MemberSet(
        IntStream.range(0, count)
            .mapToObj(i -> new RingMember("node-" + i, logNormalWeight(random), "zone-" + i % 3))
            .toList());
  }

  private static int logNormalWeight(Random random) {
    return Math.clamp(Math.round(16 * Math.exp(0.7 * random.nextGaussian())), 2, 400);
  }

  List<List<RingMember>> leaves(int events) {
    return changed(events, (after, event) -> after.remove(named(event, events)));
  }

  /** New members with weights drawn like the others. */
  List<List<RingMember>> joins(int events) {
    var random = new Random(43);
    return changed(
        events,
        (after, event) ->
            after.add(new RingMember("new-" + event, logNormalWeight(random), "zone-0")));
  }

  List<List<RingMember>> halvings(int events) {
    return changed(
        events,
        (after, event) -> {
          RingMember half = named(event, events);
          after.set(after.indexOf(half), new RingMember(half.id(), half.weight() / 2, half.zone()));
        });
  }

  /** Every twentieth member leaves, from another start each time; at least one. */
  List<List<RingMember>> twentieths(int events) {
    return changed(
        events,
        (after, event) -> {
          int first = event % Math.min(20, members.size());
          after.removeIf(member -> members.indexOf(member) % 20 == first);
        });
  }

  private List<List<RingMember>> changed(int events, ObjIntConsumer<List<RingMember>> change) {
    List<List<RingMember>> all = new ArrayList<>();
    for (int event = 0; event < events; event++) {
      List<RingMember> after = new ArrayList<>(members);
      change.accept(after, event);
      all.add(after);
    }
    return all;
  }

  /** Evenly spaced members, one per event; few members come more than once. */
  private RingMember named(int event, int events) {
    return members.get((int) ((long) event * members.size() / events) % members.size());
  }
}
