package io.blockring.node.warm;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.Digest;
import io.blockring.client.units.Human;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.volumes.OperationException;
import io.blockring.warmup.GateChecks;
import io.blockring.warmup.WarmSetEntry;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Shows and changes the warm sets of the cluster, runs those that fall to this node, and answers
 * gates. Safe for many threads.
 */
public final class Warmups implements AutoCloseable {
  /** How long another member may take to report the progress of a run, or to answer a gate. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** While a kept set cannot be listed, its last result stands for this long. */
  private static final Duration TRUSTED_FOR = Duration.ofHours(1);

  private final Cluster cluster;
  private final MemberClient control;
  private final StoredWarmSets sets;
  private final WarmSetRunner runner;
  private final GateChecks gates;
  private final Map<State, Long> ended = new ConcurrentHashMap<>();

  /** The last progress that the runner of each set reported, by the id of the record. */
  private final Map<String, Warmup> lastHeard = new ConcurrentHashMap<>();

  /**
   * The callers of {@link #awaitEnd}. Each holds one of the admin port's places, so few may wait.
   */
  private final Queue<Semaphore> waiters = new ArrayBlockingQueue<>(8);

  public Warmups(Cluster cluster, MemberClient control, StoredWarmSets sets, WarmupCluster owners) {
    this.cluster = cluster;
    this.control = control;
    this.sets = sets;
    this.runner =
        new WarmSetRunner(sets, owners, run -> ended.merge(run.getState(), 1L, Long::sum));
    this.gates = new GateChecks(owners, this::ownersForGates);
    sets.onChange(runner::wake);
    sets.onChange(lastHeard::clear);
    Runnable wakeAll = () -> waiters.forEach(Semaphore::release);
    sets.onChange(wakeAll);
    sets.onReport(wakeAll);
  }

  /** Begins to run the sets that fall to this node; see {@link WarmSetRunner#start}. */
  public void start(Duration settling, ThreadFactory threads) {
    runner.start(settling, threads);
  }

  /** Asks the one member that checks this path for gates, whichever nodes the pods ask. */
  public Warmup askGate(WarmSet set, long maxAgeMillis, String asker) {
    Member checker = cluster.view().owner(Digest.of("gate", set.getPaths(0)).high()).orElse(null);
    if (checker != null && !checker.isSelf()) {
      try {
        GateRequest request =
            GateRequest.newBuilder()
                .setSet(set)
                .setMaxAgeMillis(maxAgeMillis)
                .setAsker(asker)
                .build();
        return control.checkGate(checker.address().control(), request, TIMEOUT);
      } catch (ControlException e) {
        // That member is busy, dead or of an older version. This node can check as well.
      }
    }
    return gates.ask(set, Duration.ofMillis(maxAgeMillis), asker);
  }

  /** A few owners that go or come void no result, so that a reboot does not hold up any gate. */
  private String ownersForGates() {
    ClusterView view = cluster.view();
    return new Absences(view).isFew() ? view.ring().fingerprint() : sets.owners();
  }

  /** Answers another member's {@link #askGate}. Never blocks. */
  public Warmup checkGate(GateRequest request) {
    return gates.ask(
        WarmSets.checked(request.getSet()),
        Duration.ofMillis(request.getMaxAgeMillis()),
        request.getAsker());
  }

  /** See {@link GateChecks#pool}. */
  public Permits gatePool() {
    return gates.pool();
  }

  /** Stores a set, which is run soon, and returns its state. */
  public Warmup put(WarmSet set, boolean isNamed) throws OperationException {
    sets.put(set, isNamed);
    return one(set.getName());
  }

  /** Stores a set of {@link JobWarmups}, and returns its state or that of the set that it joins. */
  public Warmup putForJob(WarmSet set) throws OperationException {
    return one(sets.putForJob(set));
  }

  /** Returns the state of every set, the newest first. */
  public List<Warmup> all() {
    Map<String, List<Warmup>> running = new HashMap<>();
    return known()
        .map(entry -> now(entry, running))
        .sorted(Comparator.comparingLong(Warmup::getStartedEpochMillis).reversed())
        .toList();
  }

  public Warmup one(String name) throws OperationException {
    return now(find(name), new HashMap<>());
  }

  /**
   * Waits until a set's run has ended or the time is over. It returns at once when many others
   * wait.
   *
   * @param isVisible whether the caller may know of a set
   */
  public void awaitEnd(String name, Predicate<WarmSet> isVisible, Duration timeout)
      throws OperationException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    Semaphore changes = new Semaphore(0);
    if (timeout.isPositive() && isVisible.test(find(name).set()) && waiters.offer(changes)) {
      try {
        while (!StoredWarmSets.hasEnded(find(name), Duration.ZERO)
            && changes.tryAcquire(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          changes.drainPermits();
        }
      } finally {
        waiters.remove(changes);
      }
    }
  }

  /** Returns the state of a set, followed by its earlier runs, the newest first. */
  public List<Warmup> history(String name) throws OperationException {
    WarmSetEntry entry = find(name);
    Warmup now = now(entry, new HashMap<>());
    Stream<Warmup> before =
        entry.state().getRunsList().stream()
            .filter(run -> run.getStartedEpochMillis() != now.getStartedEpochMillis())
            .map(run -> run.toBuilder().setSet(entry.set()).build());
    return Stream.concat(Stream.of(now), before).toList();
  }

  /** Changes a set's goal and returns its state. */
  public Warmup setGoal(String name, Goal goal) throws OperationException {
    WarmSetEntry entry = find(name);
    sets.setGoal(entry.id(), goal);
    return goal == Goal.REMOVE ? now(entry, new HashMap<>()) : one(name);
  }

  /** Returns a problem for each kept, scheduled or pinned set that its present owners lack. */
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    String owners = sets.owners();
    for (WarmSetEntry entry : sets.all()) {
      WarmSet set = entry.set();
      Warmup end = lastEnd(entry);
      if (end != null
          && end.getState() != State.COMPLETE
          && entry.goal() == Goal.RUN
          && (WarmSets.isLasting(set) || (WarmSets.hasPins(set) && entry.isChecked()))
          && (!end.getIsListed() || owners.equals(entry.state().getFoundOwners()))) {
        problems.add(problem(set.getName(), end));
      }
    }
    return problems;
  }

  /** Returns the last result, or a newer run that could not list the set once that is too old. */
  private static @Nullable Warmup lastEnd(WarmSetEntry entry) {
    Warmup found = entry.found();
    Warmup run =
        entry.state().getRunsList().stream()
            .filter(one -> entry.last() != null && WarmSets.isEnd(one.getState()))
            .findFirst()
            .orElse(null);
    if (found == null || run == null) {
      return run;
    }
    long ageMillis = run.getCheckedEpochMillis() - found.getCheckedEpochMillis();
    return ageMillis < TRUSTED_FOR.toMillis() ? found : run;
  }

  private static Problem problem(String set, Warmup end) {
    long missing = end.getBytes().getTotal() - end.getBytes().getResident();
    String first =
        end.getFirstFailuresList().stream()
            .findFirst()
            .map(failure -> failure.getPath() + ": " + failure.getReason())
            .orElse(missing == 0 ? "blocks are not pinned" : Human.bytes(missing) + " are missing");
    String more = end.getFailures() < 2 ? "" : "; and " + (end.getFailures() - 1) + " more";
    long seconds = Math.max(0, System.currentTimeMillis() - end.getCheckedEpochMillis()) / 1_000;
    return Problems.degraded(
        end.getState() == State.DOES_NOT_FIT ? "warm_set_does_not_fit" : "warm_set_incomplete",
        set,
        first + more + "; checked " + seconds + " s ago");
  }

  private Stream<WarmSetEntry> known() {
    return sets.all().stream().filter(entry -> entry.goal() != Goal.REMOVE);
  }

  private WarmSetEntry find(String name) throws OperationException {
    return known()
        .filter(entry -> entry.set().getName().equals(name))
        .max(Comparator.comparingLong(entry -> entry.record().getAskedEpochMillis()))
        .orElseThrow(() -> notFound(name));
  }

  public static OperationException notFound(String name) {
    return OperationException.notFound("no warm-up is called '" + name + "'");
  }

  /**
   * Returns the state of a set at this moment.
   *
   * @param running caches the runs of each member, so that no member is asked twice
   */
  private Warmup now(WarmSetEntry entry, Map<String, List<Warmup>> running) {
    WarmSet set = entry.set();
    Warmup last = entry.last();
    if (last == null) {
      last =
          Warmup.newBuilder()
              .setStartedEpochMillis(entry.record().getAskedEpochMillis())
              .setObjects(WarmupAmount.getDefaultInstance())
              .setBytes(WarmupAmount.getDefaultInstance())
              .build();
    } else if (!WarmSets.isEnd(last.getState())) {
      last = progress(entry, last, running);
    } else {
      lastHeard.remove(entry.id());
      last = Objects.requireNonNullElse(lastEnd(entry), last);
    }
    return last.toBuilder().setSet(set).setState(state(entry, last.getState())).build();
  }

  /**
   * Returns the progress of a run. If its runner is alive but does not answer in time, its last
   * answer is shown. If its runner is away, the run waits for another.
   */
  private Warmup progress(WarmSetEntry entry, Warmup begun, Map<String, List<Warmup>> running) {
    Member member = cluster.view().member(begun.getNode()).orElse(null);
    if (member == null || !member.isAlive()) {
      return begun.toBuilder().setState(State.WAITING).build();
    }
    List<Warmup> runs = running.computeIfAbsent(member.id(), _ -> running(member));
    Warmup now =
        Stream.concat(runs.stream(), Stream.ofNullable(lastHeard.get(entry.id())))
            .filter(run -> run.getSet().equals(entry.set()))
            .filter(run -> run.getStartedEpochMillis() == begun.getStartedEpochMillis())
            .findFirst()
            .orElse(begun);
    lastHeard.put(entry.id(), now);
    return now;
  }

  /** Corrects the recorded state by the set's goal and by the owners that it has now. */
  private State state(WarmSetEntry entry, State last) {
    boolean isOutdated = entry.isOutdated(sets.owners(), System.currentTimeMillis());
    boolean isUnchecked =
        WarmSets.isEnd(last)
            && entry.isChecked()
            && !sets.owners().equals(entry.state().getFoundOwners());
    boolean showsGoal =
        WarmSets.isLasting(entry.set())
            || (WarmSets.hasFreshness(entry.set()) && entry.goal() == Goal.CANCEL);
    if (WarmSets.isEnd(last) && !isOutdated && !isUnchecked && !showsGoal) {
      return last;
    }
    return switch (entry.goal()) {
      case PAUSE -> State.PAUSED;
      case CANCEL, REMOVE -> State.CANCELLED;
      default -> isOutdated ? State.WAITING : isUnchecked ? State.CHECKING : last;
    };
  }

  /** Returns the runs of a member; an empty list if it does not answer. */
  private List<Warmup> running(Member member) {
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

  /** Returns the runs that are under way at this node. */
  public List<Warmup> runningHere() {
    String node = cluster.view().selfId();
    return runner.running().stream().map(run -> run.toBuilder().setNode(node).build()).toList();
  }

  /** Returns how many runs have ended here in this state since the process started. */
  public long ended(State state) {
    return ended.getOrDefault(state, 0L);
  }

  /** Stops the runs of this node. Other members take them over. */
  @Override
  public void close() {
    runner.close();
    gates.close();
  }
}
