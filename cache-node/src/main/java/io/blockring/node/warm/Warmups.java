package io.blockring.node.warm;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadScope;
import io.blockring.client.units.ByteSize;
import io.blockring.node.admin.api.GateHandler;
import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Reply;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.warmup.GateChecks;
import io.blockring.warmup.WarmSetRecords;
import io.blockring.warmup.WarmSetRecords.Entry;
import io.blockring.warmup.WarmSetRunner;
import io.blockring.warmup.WarmSets;
import io.blockring.warmup.WarmupCluster;
import io.blockring.wire.v1.GateRequest;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import io.blockring.wire.v1.WarmupAmount;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's warm sets, as people see and change them at this node, and the runner of those that
 * are this node's.
 */
public final class Warmups implements AutoCloseable {
  /** How long the member that runs a set may take to say how far it is. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** A kept set that cannot be listed is taken to be as it was found, for this long. */
  private static final Duration TRUSTED_FOR = Duration.ofHours(1);

  private final Cluster cluster;
  private final ControlClient control;
  private final StoredWarmSets sets;
  private final WarmSetRunner runner;
  private final GateChecks gates;
  private final Map<State, LongAdder> ended = new EnumMap<>(State.class);

  /** By record id: what the member that runs a set has reported last. */
  private final Map<String, Warmup> lastHeard = new ConcurrentHashMap<>();

  /**
   * @param forGates lists during an outage too: pods can start as long as they can read
   */
  public Warmups(
      Cluster cluster,
      ControlClient control,
      StoredWarmSets sets,
      WarmupCluster owners,
      WarmupCluster forGates) {
    this.cluster = cluster;
    this.control = control;
    this.sets = sets;
    for (State state : State.values()) {
      ended.put(state, new LongAdder());
    }
    this.runner = new WarmSetRunner(sets, owners, run -> adder(run.getState()).increment());
    this.gates = new GateChecks(forGates, sets::owners);
    sets.onChange(runner::poke);
    sets.onChange(lastHeard::clear);
  }

  /**
   * Begins to run what is this node's.
   *
   * @param settling until members have found each other, or two would do the same work
   * @param threads as for {@link WarmSetRunner#start}
   */
  public void start(Duration settling, ThreadFactory threads) {
    runner.start(settling, threads);
  }

  /** A warm set is sent and shown as the message that nodes keep of it. */
  public List<Route> routes(Namespace namespace) {
    return List.of(
        new GateHandler(cluster, control, namespace, gates).route(),
        Route.of("GET", "warmups", call -> Map.of("warmups", all())),
        Route.of("POST", "warmups", call -> post(call, namespace)),
        Route.of("GET", "warmups/{id}", call -> one(call.variable("id"))),
        Route.of(
            "GET", "warmups/{id}/history", call -> Map.of("runs", history(call.variable("id")))),
        Route.of("POST", "warmups/{id}/pause", call -> setGoal(call.variable("id"), Goal.PAUSE)),
        Route.of("POST", "warmups/{id}/resume", call -> setGoal(call.variable("id"), Goal.RUN)),
        Route.of("POST", "warmups/{id}/cancel", call -> setGoal(call.variable("id"), Goal.CANCEL)),
        Route.of("DELETE", "warmups/{id}", call -> setGoal(call.variable("id"), Goal.REMOVE)));
  }

  private Reply post(Call call, Namespace namespace) throws OperationException {
    WarmSet.Builder sent = WarmSet.newBuilder();
    call.read(sent);
    for (String path : sent.getPathsList()) {
      VolumePath.of(namespace, call.asker(), "paths", path);
    }
    if (sent.getDryRun() || sent.getVerify()) {
      // It looks once, and must not take the place of a set that is kept under this name.
      sent.clearName().clearKeep().clearSchedule().clearTtlSeconds();
    }
    boolean isNamed = !sent.getName().isEmpty();
    if (!isNamed) {
      sent.setName("w-" + ReadScope.newTraceId());
    }
    return new Reply.Json(201, put(checked(sent), isNamed), List.of());
  }

  public static WarmSet checked(WarmSet.Builder sent) throws OperationException {
    try {
      return WarmSets.checked(sent.build());
    } catch (IllegalArgumentException e) {
      throw new OperationException(OperationException.Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  /** Answers a member that a gate has asked. Never blocks. */
  public Warmup checkGate(GateRequest request) {
    return gates.ask(
        WarmSets.checked(request.getSet()), Duration.ofMillis(request.getMaxAgeMillis()));
  }

  Warmup put(WarmSet set, boolean isNamed) throws OperationException {
    sets.put(set, isNamed);
    return one(set.getName());
  }

  /** How every set is, newest first. */
  List<Warmup> all() {
    Map<String, List<Warmup>> running = new HashMap<>();
    return known()
        .map(entry -> now(entry, running))
        .sorted(Comparator.comparingLong(Warmup::getStartedEpochMillis).reversed())
        .limit(AdminLimits.MAX_WARMUPS_SHOWN)
        .toList();
  }

  Warmup one(String name) throws OperationException {
    return now(find(name), new HashMap<>());
  }

  /** How a set is, and how its runs before ended, newest first. */
  List<Warmup> history(String name) throws OperationException {
    Entry entry = find(name);
    Warmup now = now(entry, new HashMap<>());
    Stream<Warmup> before =
        entry.state().getRunsList().stream()
            .filter(run -> run.getStartedEpochMillis() != now.getStartedEpochMillis())
            .map(run -> run.toBuilder().setSet(entry.record().getSet()).build());
    return Stream.concat(Stream.of(now), before).toList();
  }

  /** Changes a set's goal and returns its state. */
  Warmup setGoal(String name, Goal goal) throws OperationException {
    Entry entry = find(name);
    sets.setGoal(entry.id(), goal);
    return goal == Goal.REMOVE ? now(entry, new HashMap<>()) : one(name);
  }

  /** Kept and scheduled sets that lack something with the owners of now. */
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    String owners = sets.owners();
    for (Entry entry : sets.all()) {
      WarmSet set = entry.record().getSet();
      Warmup end = lastEnd(entry);
      if (end != null
          && end.getState() != State.COMPLETE
          && entry.record().getGoal() == Goal.RUN
          && WarmSets.isLasting(set)
          && (!end.getIsListed() || owners.equals(entry.state().getFoundOwners()))) {
        problems.add(problem(set.getName(), end));
      }
    }
    return problems;
  }

  /** What was found last; a newer run that could not list the set counts once that is too old. */
  private static @Nullable Warmup lastEnd(Entry entry) {
    Warmup found = entry.found();
    Warmup run =
        entry.state().getRunsList().stream()
            .filter(one -> entry.last() != null && WarmSetRecords.isEnd(one.getState()))
            .findFirst()
            .orElse(null);
    if (found == null || run == null) {
      return run;
    }
    long ageMillis = run.getCheckedEpochMillis() - found.getCheckedEpochMillis();
    return ageMillis < TRUSTED_FOR.toMillis() ? found : run;
  }

  private static Problem problem(String set, Warmup end) {
    String first =
        end.getFirstFailuresList().stream()
            .findFirst()
            .map(failure -> failure.getPath() + ": " + failure.getReason())
            .orElse(
                ByteSize.rounded(end.getBytes().getTotal() - end.getBytes().getResident())
                    + " are missing");
    String more = end.getFailures() < 2 ? "" : "; and " + (end.getFailures() - 1) + " more";
    long seconds = Math.max(0, System.currentTimeMillis() - end.getCheckedEpochMillis()) / 1_000;
    return Problems.degraded(
        end.getState() == State.DOES_NOT_FIT ? "warm_set_does_not_fit" : "warm_set_incomplete",
        set,
        first + more + "; checked " + seconds + " s ago");
  }

  private Stream<Entry> known() {
    return sets.all().stream().filter(entry -> entry.record().getGoal() != Goal.REMOVE);
  }

  private Entry find(String name) throws OperationException {
    return known()
        .filter(entry -> entry.record().getSet().getName().equals(name))
        .max(Comparator.comparingLong(entry -> entry.record().getAskedEpochMillis()))
        .orElseThrow(
            () ->
                new OperationException(
                    OperationException.Kind.NOT_FOUND, "no warm-up is called '" + name + "'"));
  }

  /**
   * How a set is at this moment.
   *
   * @param running what members were heard to run, by member; more is noted
   */
  private Warmup now(Entry entry, Map<String, List<Warmup>> running) {
    WarmSet set = entry.record().getSet();
    Warmup last = entry.last();
    if (last == null) {
      last =
          Warmup.newBuilder()
              .setStartedEpochMillis(entry.record().getAskedEpochMillis())
              .setObjects(WarmupAmount.getDefaultInstance())
              .setBytes(WarmupAmount.getDefaultInstance())
              .build();
    } else if (!WarmSetRecords.isEnd(last.getState())) {
      last = progress(entry, last, running.computeIfAbsent(last.getNode(), this::running));
    } else {
      lastHeard.remove(entry.id());
      last = Objects.requireNonNullElse(lastEnd(entry), last);
    }
    return last.toBuilder().setSet(set).setState(state(entry, last.getState())).build();
  }

  /**
   * How far a run is. A runner that is alive and does not answer in time is shown as it answered
   * last. A run whose runner is away waits for the next.
   */
  private Warmup progress(Entry entry, Warmup begun, List<Warmup> running) {
    if (cluster.view().member(begun.getNode()).filter(Member::isAlive).isEmpty()) {
      return begun.toBuilder().setState(State.WAITING).build();
    }
    Warmup now =
        Stream.concat(running.stream(), Stream.ofNullable(lastHeard.get(entry.id())))
            .filter(run -> run.getSet().equals(entry.record().getSet()))
            .filter(run -> run.getStartedEpochMillis() == begun.getStartedEpochMillis())
            .findFirst()
            .orElse(begun);
    lastHeard.put(entry.id(), now);
    return now;
  }

  /** What is true of a set, which is not always what was written down last. */
  private State state(Entry entry, State last) {
    boolean isOutdated = entry.isOutdated(sets.owners(), System.currentTimeMillis());
    boolean isUnchecked =
        WarmSetRecords.isEnd(last)
            && entry.isChecked()
            && !sets.owners().equals(entry.state().getFoundOwners());
    if (WarmSetRecords.isEnd(last)
        && !isOutdated
        && !isUnchecked
        && !WarmSets.isLasting(entry.record().getSet())) {
      return last;
    }
    return switch (entry.record().getGoal()) {
      case PAUSE -> State.PAUSED;
      case CANCEL, REMOVE -> State.CANCELLED;
      default -> {
        if (isOutdated) {
          yield State.WAITING;
        }
        yield isUnchecked ? State.CHECKING : last;
      }
    };
  }

  /** What a member runs now; nothing when it does not say. */
  private List<Warmup> running(String node) {
    Member member = cluster.view().member(node).orElse(null);
    if (member == null || !member.isAlive()) {
      return List.of();
    }
    if (member.isSelf()) {
      return runningHere();
    }
    try {
      return control
          .stats(member.address().control(), StatsRequest.getDefaultInstance(), TIMEOUT)
          .getWarmupsList();
    } catch (ControlException e) {
      return List.of();
    }
  }

  /** Warm-ups under way here. */
  public List<Warmup> runningHere() {
    String node = cluster.view().selfId();
    return runner.running().stream().map(run -> run.toBuilder().setNode(node).build()).toList();
  }

  /** Warm-ups that ended so here since the process started. */
  public long ended(State state) {
    return adder(state).sum();
  }

  private LongAdder adder(State state) {
    return Objects.requireNonNull(ended.get(state));
  }

  /** Stops what runs here, for the node does; another one goes on. */
  @Override
  public void close() {
    runner.close();
    gates.close();
  }
}
