package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One node's {@link Probes} and {@link Presence} among stand-ins, on a simulated clock. A healthy
 * stand-in answers after one step. A hanging one holds its call until the deadline.
 */
class LivenessTest {
  private static final Duration STEP = Duration.ofMillis(250);
  private static final Duration DEADLINE = Duration.ofSeconds(2);

  private record Running(Probes.Call call, long startNanos) {}

  private long nanos = Long.MAX_VALUE - Duration.ofSeconds(20).toNanos();
  private final Map<String, Long> heardNanos = new HashMap<>();
  private final Probes probes = new Probes(heardNanos::get, () -> nanos);
  private final Presence presence = new Presence(Duration.ofMinutes(10));
  private final Set<String> members = new HashSet<>();
  private final Set<String> hanging = new HashSet<>();
  private final Set<String> everAway = new HashSet<>();
  private final List<Running> running = new ArrayList<>();
  private Set<String> reported = Set.of();
  private int calls;

  @Test
  void members_that_hazelcast_reports_are_alive_and_never_called() {
    members.addAll(ids(0, 999));
    reported = ids(0, 999);

    pass(Duration.ofSeconds(30));

    assertThat(calls).isZero();
    assertThat(everAway).isEmpty();
  }

  /** Hazelcast reports the healthy members, half of them (an upgrade), or nobody. */
  @ParameterizedTest
  @ValueSource(ints = {666, 333, 0})
  void with_a_third_hanging_no_healthy_member_is_ever_away(int stillReported) {
    members.addAll(ids(0, 999));
    reported = ids(0, 999);
    pass(Duration.ofSeconds(5));

    hanging.addAll(ids(666, 999));
    reported = ids(0, stillReported);
    pass(Duration.ofSeconds(7));
    assertThat(away()).isEqualTo(hanging);
    pass(Duration.ofSeconds(30));

    assertThat(everAway).isEqualTo(hanging);
  }

  @Test
  void hanging_members_get_few_calls_and_are_alive_again_when_they_answer() {
    members.addAll(ids(0, 333));
    hanging.addAll(members);
    pass(Duration.ofSeconds(70));

    calls = 0;
    pass(Duration.ofSeconds(84));
    assertThat(calls).isBetween(333, 84 * Probes.FAILING_PER_SECOND + 10);

    hanging.clear();
    pass(Duration.ofSeconds(45));
    assertThat(away()).isEmpty();
  }

  @Test
  void members_that_failed_are_called_again_although_the_others_use_up_all_calls() {
    members.addAll(ids(0, 999));
    hanging.addAll(ids(0, 100));
    pass(Duration.ofSeconds(15));
    assertThat(away()).isEqualTo(hanging);

    hanging.clear();
    pass(Duration.ofSeconds(30));
    assertThat(away()).isEmpty();
  }

  @Test
  void a_member_that_hazelcast_drops_is_away_with_its_first_failed_call() {
    members.add("0");
    reported = Set.of("0");
    pass(Duration.ofSeconds(1));
    heardNanos.put("0", nanos);
    hanging.add("0");
    reported = Set.of();

    pass(DEADLINE);
    assertThat(away()).as("the call still runs").isEmpty();
    pass(STEP);
    assertThat(away()).containsExactly("0");

    heardNanos.put("0", nanos);
    pass(STEP);
    assertThat(away()).as("it has called this node").isEmpty();
  }

  @Test
  void without_hazelcast_one_lost_call_is_forgiven_and_a_hang_shows_within_six_seconds() {
    members.add("0");
    pass(Duration.ofSeconds(1));
    hanging.add("0");
    pass(Duration.ofMillis(3500));
    hanging.clear();
    pass(Duration.ofSeconds(10));
    assertThat(everAway).isEmpty();

    hanging.add("0");
    pass(Duration.ofSeconds(6));
    assertThat(away()).containsExactly("0");
  }

  private boolean ends(Running one) {
    String id = one.call().address().host();
    if (!hanging.contains(id)) {
      heardNanos.put(id, nanos);
    } else if (nanos - one.startNanos() < DEADLINE.toNanos()) {
      return false;
    }
    one.call().ended().run();
    return true;
  }

  private void pass(Duration time) {
    for (long steps = time.dividedBy(STEP); steps > 0; steps--) {
      nanos += STEP.toNanos();
      running.removeIf(this::ends);
      observe();
      everAway.addAll(away());
      List<Probes.Call> due = probes.due();
      assertThat(due.size()).isLessThanOrEqualTo(Probes.MAX_PER_SECOND / 4);
      calls += due.size();
      due.forEach(call -> running.add(new Running(call, nanos)));
    }
  }

  private void observe() {
    Map<String, ControlAddress> unreported = new HashMap<>();
    members.stream()
        .filter(id -> !reported.contains(id))
        .forEach(id -> unreported.put(id, new ControlAddress(id, 1)));
    probes.follow(reported, unreported);
    presence.update(members.stream().map(this::sighting).toList(), nanos);
  }

  private Presence.Sighting sighting(String id) {
    return new Presence.Sighting(
        id, 1, reported.contains(id), probes.isSilent(id), heardNanos.get(id), false, true);
  }

  private Set<String> away() {
    return members.stream()
        .filter(id -> presence.of(id, nanos).liveness() != Member.Liveness.ALIVE)
        .collect(Collectors.toSet());
  }

  private static Set<String> ids(int from, int to) {
    return IntStream.range(from, to).mapToObj(String::valueOf).collect(Collectors.toSet());
  }
}
