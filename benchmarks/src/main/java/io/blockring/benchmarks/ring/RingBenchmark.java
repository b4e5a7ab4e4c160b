package io.blockring.benchmarks.ring;

import io.blockring.benchmarks.Goal;
import io.blockring.ring.Ring;
import io.blockring.ring.RingParameters;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Balance, movement and cost of the ring for one number of members: {@code RingBenchmark MEMBERS
 * EVENTS [SLOT_BITS]}. Prints a row, and for 1,000 members with 2^22 slots the goals.
 */
public final class RingBenchmark {
  private static final int LARGE = 1000;
  private static final int LARGE_SLOT_BITS = 22;
  private static final int SMALL_SLOT_BITS = 18;
  private static final int EPSILON_PPM = 20_000;

  private RingBenchmark() {}

  public static void main(String[] arguments) {
    int members = Integer.parseInt(arguments[0]);
    int events = Integer.parseInt(arguments[1]);
    int usual = members >= LARGE ? LARGE_SLOT_BITS : SMALL_SLOT_BITS;
    int slotBits = arguments.length > 2 ? Integer.parseInt(arguments[2]) : usual;
    RingParameters parameters = new RingParameters(slotBits, EPSILON_PPM, 0);
    MemberSet set = MemberSet.logNormal(members);

    // Times first, while nothing else has shaped what the JVM compiles.
    double build = Stopwatch.leastMillis(() -> Ring.of(parameters, set.members()));
    Ring ring = Ring.of(parameters, set.members());
    double throughput = Stopwatch.throughputNanos(ring);
    double dependent = Stopwatch.dependentNanos(ring);
    double[] loads = Placed.loads(ring);
    double most = Arrays.stream(loads).max().orElseThrow();
    double leave = Placed.movement(ring, set.leaves(events));
    double join = Placed.movement(ring, set.joins(events));
    double half = Placed.movement(ring, set.halvings(events));
    double twentieth = Placed.movement(ring, set.twentieths(events));
    double incremental =
        Stream.of(set.leaves(1), set.joins(1), set.halvings(1))
            .map(List::getFirst)
            .mapToDouble(after -> Stopwatch.leastMillis(() -> ring.with(after)))
            .max()
            .orElseThrow();

    System.out.printf(
        Locale.ROOT,
        "%7d 2^%d | %8.4f %7.3f %7.4f | %6.3f %6.3f %6.3f %6.3f | %8.2f %9.2f | %8.1f %8.1f%n",
        members,
        slotBits,
        most,
        100 * Math.sqrt(Arrays.stream(loads).map(load -> (load - 1) * (load - 1)).sum() / members),
        Arrays.stream(loads).min().orElseThrow(),
        leave,
        join,
        half,
        twentieth,
        throughput,
        dependent,
        build,
        incremental);
    if (members == LARGE && slotBits == LARGE_SLOT_BITS) {
      Goal.atMost("max/mean load", most, 1.02);
      Goal.atMost("moved/minimum, leave", leave, 1.05);
      Goal.atMost("moved/minimum, join", join, 1.05);
      Goal.atMost("moved/minimum, weight x 1/2", half, 1.05);
      Goal.atMost("moved/minimum, 5 % leave", twentieth, 1.01);
      Goal.atMost("lookup throughput ns", throughput, 1.5);
      Goal.atMost("lookup dependent ns", dependent, 20);
      Goal.atMost("rebuild ms CPU", build, 600);
      Goal.atMost("incremental rebuild ms CPU", incremental, 50);
    }
  }
}
