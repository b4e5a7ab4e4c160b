package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.chaos.LoggedBucket.Mood;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Injects one fault after the other under a {@link Workload}, and heals it. The name is Jepsen's.
 *
 * <p>A fault has a least length, so that leases end under it. Beyond that it lasts until the places
 * that it spares have done a number of operations. So a slow machine proves as much as a fast one,
 * and a cluster that does nothing fails.
 */
final class Nemesis {
  private static final int WRITES = 4;
  private static final int READS = 10;
  private static final Predicate<String> ALL = _ -> true;
  private static final Predicate<String> NONE = _ -> false;

  /** A mount that misses nodes or the bucket may wait instead of answering. */
  private static final Predicate<String> NODES = Predicate.not(Observer.MOUNT::equals);

  /** Requests need this time to reach the socket of a paused process. */
  private static final Duration QUEUEING = Duration.ofMillis(200);

  /** The nodes need two failed probes to see an outage. */
  private static final Duration OUTAGE = Duration.ofSeconds(14);

  /** The kinds of fault. Writers, readers and the bucket reach every node that runs. */
  enum Kind {
    /** One node is cut off from the other nodes. */
    PARTITION,
    /** The same, and the mount reaches only that node. */
    PARTITION_WITH_MOUNT,
    /** One node cannot call another, which can still call it. */
    ONE_WAY_CALLS,
    /** The requests and answers of one node do not reach another. */
    ONE_WAY_BYTES,
    /** The mount is cut off from one or two nodes. */
    MOUNT_CUT,
    /** The mount is cut off from all nodes. */
    MOUNT_ALONE,
    PAUSE,
    MOUNT_PAUSE,
    /** SIGKILL, and a start at once. */
    CRASH,
    /** The same during a write, which the bucket commits only after the start. */
    CRASH_IN_WRITE,
    /** The same for all nodes at once. */
    CRASH_OF_ALL,
    MOUNT_CRASH,
    /** SIGTERM, and a start when the others have gone on writing. */
    STOP,
    BUCKET_SLOW,
    BUCKET_FLAKY,
    BUCKET_AWAY;

    boolean needsMount() {
      return name().contains("MOUNT");
    }

    /** Whether the promise is that no write fails at the other nodes. */
    boolean failsNoOtherWrite() {
      return this == CRASH || this == CRASH_IN_WRITE || this == STOP;
    }
  }

  /**
   * A fault, from its injection until every writer and reader has succeeded again.
   *
   * @param victims the places that the fault was aimed at
   */
  record Played(
      Kind kind, List<String> victims, long beganNanos, long healedNanos, long endedNanos) {}

  private interface Step {
    void run() throws Exception;
  }

  private final LocalCluster cluster;
  private final Firewall firewall;
  private final LoggedBucket bucket;
  private final @Nullable MountedDirectory mount;
  private final Workload workload;
  private final Random choices;
  private final List<Played> played = new ArrayList<>();

  Nemesis(
      LocalCluster cluster,
      Firewall firewall,
      LoggedBucket bucket,
      @Nullable MountedDirectory mount,
      Workload workload,
      Random choices) {
    this.cluster = cluster;
    this.firewall = firewall;
    this.bucket = bucket;
    this.mount = mount;
    this.workload = workload;
    this.choices = choices;
  }

  /** Returns the faults so far, also one that broke off. */
  List<Played> played() {
    return played;
  }

  /**
   * Plays one fault on new keys, and returns when the cluster has recovered.
   *
   * @param length the least length of a cut, a pause, or a slow or flaky bucket
   */
  void play(Kind kind, Duration length) throws Exception {
    workload.beginRound();
    List<LocalNode> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, choices);
    List<String> victims = victims(kind, nodes);
    long began = System.nanoTime();
    long healed = began;
    try {
      injectAndHeal(kind, nodes, Predicate.not(victims::contains), length);
      healed = System.nanoTime();
      cluster.awaitReady(Workload.TIMEOUT);
      ClusterStatus.awaitOneRing(cluster, Workload.TIMEOUT);
      workload.awaitWrites(ALL, 2);
      workload.awaitReads(ALL, READS);
      workload.readEverything();
    } finally {
      long ended = System.nanoTime();
      healed = healed == began ? ended : healed;
      played.add(new Played(kind, victims, began, healed, ended));
      System.out.printf(
          "HistoryIT: %s %s took %d s, and the recovery %d s%n",
          kind,
          victims,
          TimeUnit.NANOSECONDS.toSeconds(healed - began),
          TimeUnit.NANOSECONDS.toSeconds(ended - healed));
    }
  }

  private static List<String> victims(Kind kind, List<LocalNode> nodes) {
    List<String> names = nodes.stream().map(LocalNode::name).toList();
    return switch (kind) {
      case PARTITION, PAUSE, CRASH, CRASH_IN_WRITE, STOP -> names.subList(0, 1);
      case PARTITION_WITH_MOUNT -> List.of(names.getFirst(), Observer.MOUNT);
      case ONE_WAY_CALLS, ONE_WAY_BYTES -> names.subList(0, 2);
      case MOUNT_CUT, MOUNT_ALONE, MOUNT_PAUSE, MOUNT_CRASH -> List.of(Observer.MOUNT);
      case CRASH_OF_ALL -> names;
      case BUCKET_SLOW, BUCKET_FLAKY, BUCKET_AWAY -> List.of();
    };
  }

  private void injectAndHeal(
      Kind kind, List<LocalNode> nodes, Predicate<String> spared, Duration length)
      throws Exception {
    LocalNode first = nodes.getFirst();
    List<LocalNode> others = nodes.subList(1, nodes.size());
    switch (kind) {
      case PARTITION, PARTITION_WITH_MOUNT -> {
        cutMountFrom(kind.needsMount() ? others : List.of());
        others.forEach(other -> firewall.separate(first, other));
        // The node that is cut off gets the time to acknowledge or refuse a write by itself.
        Predicate<String> reading = kind.needsMount() ? NODES : ALL;
        whileCut(() -> last(length, spared, reading, () -> workload.awaitAttempts(ALL, 1)));
      }
      case ONE_WAY_CALLS -> {
        firewall.cutCalls(first.pid(), others.getFirst());
        whileCut(() -> last(length, spared, ALL));
      }
      case ONE_WAY_BYTES -> {
        firewall.cutBytes(first, others.getFirst());
        whileCut(() -> last(length, spared, ALL));
      }
      case MOUNT_CUT -> {
        cutMountFrom(nodes.subList(0, choices.nextInt(1, nodes.size())));
        whileCut(() -> last(length, ALL, NODES, () -> queueReads(Observer.MOUNT)));
      }
      case MOUNT_ALONE -> {
        cutMountFrom(nodes);
        whileCut(() -> last(length, ALL, NODES, () -> queueReads(Observer.MOUNT)));
      }
      case PAUSE -> pause(first.pid(), first.name(), length);
      case MOUNT_PAUSE -> pause(mount().daemon().pid(), Observer.MOUNT, length);
      case CRASH -> crash(List.of(first), spared);
      case CRASH_IN_WRITE -> crashInWrite(List.of(first), spared);
      case CRASH_OF_ALL -> crashInWrite(nodes, NONE);
      case MOUNT_CRASH -> {
        mount().killDaemon();
        last(Duration.ZERO, ALL, ALL);
      }
      case STOP -> {
        workload.widenWrites();
        first.terminate(Workload.TIMEOUT);
        last(Duration.ZERO, spared, spared);
        first.start();
      }
      case BUCKET_SLOW -> inMood(Mood.SLOW, () -> last(length, ALL, ALL));
      case BUCKET_FLAKY -> inMood(Mood.FLAKY, () -> last(length, ALL, ALL));
      case BUCKET_AWAY -> {
        // The outage has to find the last writes known.
        last(Duration.ZERO, ALL, NONE);
        inMood(Mood.AWAY, () -> last(OUTAGE, NONE, NODES));
      }
    }
  }

  /** Lets a fault last. The reads come at the end, when there are writes to miss. */
  private void last(
      Duration length, Predicate<String> writing, Predicate<String> reading, Step... finallyDo)
      throws Exception {
    long began = System.nanoTime();
    workload.widenWrites();
    workload.awaitWrites(writing, WRITES);
    Thread.sleep(length.minusNanos(System.nanoTime() - began));
    for (Step step : finallyDo) {
      step.run();
    }
    workload.awaitReads(reading, READS);
  }

  private void whileCut(Step step) throws Exception {
    long blocked = firewall.blocked();
    try {
      step.run();
      Await.until(
          "the firewall is felt",
          Workload.TIMEOUT,
          () -> firewall.blocked() > blocked ? null : "it has held nothing back");
    } finally {
      firewall.lift();
    }
  }

  private void cutMountFrom(List<LocalNode> nodes) throws IOException, InterruptedException {
    if (!nodes.isEmpty()) {
      long pid = mount().daemon().pid();
      nodes.forEach(node -> firewall.cutCalls(pid, node));
    }
  }

  /**
   * One shell sends both signals. A process that starts while the mount's daemon is stopped can
   * hang, because it closes the mount's files that it has inherited.
   */
  private void pause(long pid, String place, Duration length) throws Exception {
    String script = "kill -STOP $0 && echo stopped && read -r _; kill -CONT $0";
    Process shell = new ProcessBuilder("sh", "-c", script, "" + pid).start();
    try (OutputStream _ = shell.getOutputStream()) {
      assertThat(shell.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("stopped");
      Predicate<String> others = Predicate.not(place::equals);
      last(length, others, others);
      queueReads(place);
    }
    assertThat(shell.waitFor()).as("exit status of kill -CONT").isZero();
  }

  /** These reads begin after the writes, and a process meets them before it knows what happened. */
  private void queueReads(String place) throws InterruptedException {
    workload.startReads(place);
    Thread.sleep(QUEUEING);
  }

  private void crash(List<LocalNode> nodes, Predicate<String> spared) throws Exception {
    for (LocalNode node : nodes) {
      node.kill();
    }
    for (LocalNode node : nodes) {
      node.start();
    }
    last(Duration.ZERO, spared, spared);
  }

  private void crashInWrite(List<LocalNode> nodes, Predicate<String> spared) throws Exception {
    String key = Workload.PREFIX + workload.round().folder() + Round.LATE;
    LoggedBucket.Held held = bucket.hold(key);
    try {
      Await.until(
          "a write of " + key + " reaches the bucket",
          Workload.TIMEOUT,
          () -> {
            Future<?> put = workload.put(nodes.getFirst(), Round.LATE);
            while (!held.arrived().await(QUEUEING.toMillis(), TimeUnit.MILLISECONDS)) {
              if (put.isDone()) {
                return "the node has refused it";
              }
            }
            return null;
          });
      crash(nodes, spared);
      cluster.awaitReady(Workload.TIMEOUT);
      // Whoever has forgotten the write now learns the state before it, and keeps that.
      workload.awaitWrites(ALL, 1);
      workload.readEverything();
    } finally {
      held.released().countDown();
    }
    Thread.sleep(WriteHistory.UNKNOWN_OUTCOME_GRACE);
  }

  private void inMood(Mood mood, Step step) throws Exception {
    bucket.become(mood);
    try {
      step.run();
    } finally {
      bucket.become(Mood.WELL);
    }
  }

  private MountedDirectory mount() {
    return Objects.requireNonNull(mount, "this fault needs a mount");
  }
}
