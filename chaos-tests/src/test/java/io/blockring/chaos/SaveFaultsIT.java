package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.LoggedBucket.Mood;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import io.blockring.mount.staging.Journal;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Whatever is killed, cut, failing or full, every acknowledged file is whole in the bucket, no
 * marker precedes a file whose close has failed, and no upload of a file stays open.
 *
 * <p>{@code chaos-tests/run SaveFaultsIT --count 200} plays so many faults, two at a time. It also
 * makes so many saves while one node after the other is killed, frozen or restarted, and none may
 * fail.
 */
@Tag("long")
@SuppressWarnings("NullAway.Init") // Each test mounts with options of its own.
class SaveFaultsIT {
  private static final int FAULTS = Integer.getInteger("blockring.chaos.count", 40);
  private static final int FAULTS_AT_ONCE = 2;
  private static final int WRITERS = 6;

  private static final int MAX_REST_MILLIS = 1_000;

  /** Some faults outlast the mount's timeout, so that calls fail. */
  private static final String TIMEOUT = "--timeout=2s";

  private static final int MAX_FAULT_MILLIS = 4_000;
  private static final int PROBLEMS_SHOWN = 6;

  /** Faults with the same target take turns. */
  private enum Kind {
    DAEMON_KILL("daemon"),
    NODE_KILL("nodes"),
    PARTITION("nodes"),
    MOUNT_CUT("nodes"),
    BUCKET_SLOW("bucket"),
    BUCKET_FLAKY("bucket"),
    BUCKET_AWAY("bucket"),
    /** The bucket refuses files and takes markers, so only the mount can keep them in order. */
    FILES_REFUSED("files"),
    FULL_DISK("disk");

    final String target;

    Kind(String target) {
      this.target = target;
    }
  }

  private final Seed seed = Seed.of("SaveFaultsIT");
  private final Firewall firewall = new Firewall();
  private final Deque<AutoCloseable> parts = new ArrayDeque<>(List.of(firewall));
  private final List<Kind> deck = new ArrayList<>();
  private final Set<String> busyTargets = new HashSet<>();
  private final Queue<Save> saves = new ConcurrentLinkedQueue<>();
  private final Queue<String> problems = new ConcurrentLinkedQueue<>();
  private final Map<String, Integer> counts = new ConcurrentSkipListMap<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private volatile boolean isOver;
  private LoggedBucket bucket;
  private LocalCluster cluster;
  private Path home;
  private SmallDisk disk;
  private MountedDirectory mount;

  @BeforeEach
  void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    home = directory;
    MountedDirectory.assumePermitted();
    System.out.println("SaveFaultsIT: the logs are in " + home);
    bucket = new LoggedBucket(seed);
    parts.push(bucket);
    VolumePlan volume = VolumePlan.bucket("s3://" + Stage.BUCKET + "/", bucket.server().endpoint());
    cluster =
        LocalCluster.start(
            home,
            ClusterPlan.ofWeights(1, 1, 1)
                .proxied()
                .withJvmFlags(NodeArchive.flags())
                .withVolume("data", volume.with("writable", "true"))
                .withEnvironment(bucket.server().environment()));
    parts.push(cluster);
    firewall.forwardTo(cluster.nodes());
    cluster.awaitReady(Workload.TIMEOUT);
    ClusterStatus.awaitOneRing(cluster, Workload.TIMEOUT);
  }

  private void mount(String diskSize, String timeout) throws Exception {
    disk = SmallDisk.at(home.resolve("disk"), diskSize);
    parts.push(disk);
    mount =
        MountedDirectory.mount(
            "/data",
            Files.createDirectory(home.resolve("mount")),
            cluster.node(1),
            "--writable",
            "--staging-dir=" + disk.path().resolve("staging"),
            timeout);
    parts.push(mount);
    assumeTrue(mount.outlivesDaemon(), "a restart of the daemon needs Linux 6.9");
  }

  @AfterEach
  void stop() {
    isOver = true;
    Assertions.assertAll(parts.stream().map(part -> part::close));
  }

  @Test
  void no_save_fails_while_one_of_three_nodes_is_killed_frozen_or_restarted() throws Exception {
    mount("512m", "--timeout=30s");
    Random choices = new Random(seed.value());
    List<Future<?>> writers = startWriters(threads());
    for (int round = 0; round < 3 || saves.size() < FAULTS; round++) {
      LocalNode node = BucketScript.any(cluster.nodes(), choices);
      switch (round % 3) {
        case 0 -> node.kill();
        case 1 -> node.pause();
        default -> node.terminate(Workload.TIMEOUT);
      }
      count("node faults");
      awaitSaves();
      if (node.isRunning()) {
        node.resume();
      } else {
        node.start();
      }
      cluster.awaitReady(Workload.TIMEOUT);
      ClusterStatus.awaitOneRing(cluster, Workload.TIMEOUT);
    }
    stopWriters(writers);
    checkSaves();
    assertThat(saves.stream().filter(Save::hasFailed).map(Save::story)).isEmpty();
    assertThat(mount.journal("")).isEmpty();
  }

  /** Waits for the saves that run now, so that none is rescued by the end of a fault. */
  private void awaitSaves() throws InterruptedException {
    Await.until(
        "a save runs",
        Workload.TIMEOUT,
        () -> saves.stream().allMatch(Save::hasEnded) ? "none does" : null);
    List<Save> begun = List.copyOf(saves);
    Await.until(
        "the running saves end",
        Workload.TIMEOUT,
        () -> begun.stream().allMatch(Save::hasEnded) ? null : "" + counts);
  }

  @Test
  void every_acknowledged_file_is_whole_in_the_bucket() throws Exception {
    mount("96m", TIMEOUT);
    Random choices = new Random(seed.value());
    // The start of a process costs much CPU, so the other faults come more often.
    List<Kind> mix = new ArrayList<>(List.of(Kind.values()));
    mix.addAll(EnumSet.complementOf(EnumSet.of(Kind.NODE_KILL)));
    mix.addAll(
        EnumSet.complementOf(
            EnumSet.of(
                Kind.NODE_KILL,
                Kind.DAEMON_KILL,
                Kind.PARTITION,
                Kind.BUCKET_SLOW,
                Kind.BUCKET_AWAY,
                Kind.FULL_DISK)));
    for (int i = 0; i < FAULTS; i++) {
      deck.add(mix.get(i % mix.size()));
    }
    Collections.shuffle(deck, choices);
    ExecutorService threads = threads();
    List<Future<?>> writers = startWriters(threads);
    Callable<Void> faults = () -> playFaults(choices);
    for (Future<?> played : threads.invokeAll(Collections.nCopies(FAULTS_AT_ONCE, faults))) {
      played.get();
    }
    stopWriters(writers);
    Assertions.assertAll(
        () ->
            awaitNone(
                "pending commits",
                () ->
                    mount.journal("").stream()
                        .filter(entry -> entry.state().equals("pending"))
                        .toList()),
        () -> awaitNone("open uploads", this::leakedUploads),
        this::checkSaves,
        () ->
            assertThat(counts)
                .as("what the run has met")
                .containsKeys("failed close", Save.IN_PARTS));
  }

  /**
   * A fault may break a node's last probe of a series off. Only its next one aborts that upload.
   */
  private List<String> leakedUploads() {
    Set<String> series = new HashSet<>();
    return bucket.openUploads().stream()
        .filter(key ->
            !key.contains(Origin.PROBE_KEY) || !series.add(key.substring(0, key.lastIndexOf('-'))))
        .toList();
  }

  private ExecutorService threads() {
    // These are platform threads, because a call into a mount blocks its carrier.
    ExecutorService threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
    parts.push(threads::shutdownNow);
    return threads;
  }

  private List<Future<?>> startWriters(ExecutorService threads) {
    List<Future<?>> writers = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      int writer = i;
      writers.add(threads.submit(() -> saveAgainAndAgain(writer)));
    }
    return writers;
  }

  private void stopWriters(List<Future<?>> writers) throws Exception {
    isOver = true;
    for (Future<?> writer : writers) {
      writer.get(Workload.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private void checkSaves() throws IOException {
    System.out.printf("SaveFaultsIT: %d saves, %s%n", saves.size(), counts);
    List<Journal.Entry> left = mount.journal("");
    for (Save save : saves) {
      save.checkAtEnd();
      // Each folder has one writer, so a conflict could only be one with itself.
      left.stream()
          .filter(entry -> entry.path().startsWith("/data/" + save.folder))
          .filter(entry -> !entry.error().contains("a write to it has failed"))
          .forEach(entry -> save.report("the journal keeps " + entry));
    }
    assertThat(problems.stream().limit(PROBLEMS_SHOWN))
        .as("the first of %d problems", problems.size())
        .isEmpty();
  }

  private static void awaitNone(String what, Callable<List<?>> found) throws InterruptedException {
    Await.until(
        "there are no " + what,
        Duration.ofMinutes(1),
        () -> {
          try {
            List<?> left = found.call();
            return left.isEmpty() ? null : left.toString();
          } catch (Exception e) {
            return e.toString();
          }
        });
  }

  private @Nullable Void saveAgainAndAgain(int writer) throws InterruptedException {
    RandomGenerator choices = seed.choices(writer);
    Save.Scene scene = new Save.Scene(mount, bucket, this::count, counts::containsKey, this::note);
    // The kernel locks a folder during a mkdir, so each writer has its own. A lost file holds the
    // deletions in its top-level folder back, so the writer moves on after a failure.
    int run = 0;
    for (int i = 0; !isOver; i++) {
      Save save = new Save(scene, "writer-" + writer + "-" + run + "/" + i + "/", choices);
      saves.add(save);
      count(save.run() ? "whole saves" : "broken saves");
      run += save.hasFailed() ? 1 : 0;
      save.compact();
      Thread.sleep(choices.nextInt(MAX_REST_MILLIS));
    }
    return null;
  }

  private void note(String problem) {
    System.out.println("SaveFaultsIT: " + problem);
    problems.add(problem);
  }

  private void count(String event) {
    counts.merge(event, 1, Integer::sum);
    if (Stream.of(Save.Step.values()).anyMatch(step -> step.name().equals(event))) {
      acknowledged.incrementAndGet();
    }
  }

  private @Nullable Void playFaults(Random choices) throws Exception {
    for (Kind kind = draw(); kind != null; kind = draw()) {
      long goal = acknowledged.get() + 1;
      Await.until(
          "a file is saved between two faults; " + counts,
          Workload.TIMEOUT,
          () -> acknowledged.get() >= goal ? null : "none was");
      count(kind.name());
      Instant began = Instant.now();
      play(kind, choices);
      System.out.printf("SaveFaultsIT: %s from %s to %s%n", kind, began, Instant.now());
      synchronized (deck) {
        busyTargets.remove(kind.target);
      }
    }
    return null;
  }

  /** Returns null when the other thread has the target of all faults that are left. */
  private @Nullable Kind draw() {
    synchronized (deck) {
      for (int i = 0; i < deck.size(); i++) {
        if (busyTargets.add(deck.get(i).target)) {
          return deck.remove(i);
        }
      }
      return null;
    }
  }

  private void play(Kind kind, Random choices) throws Exception {
    List<LocalNode> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, choices);
    int millis = choices.nextInt(MAX_FAULT_MILLIS / 8, MAX_FAULT_MILLIS);
    switch (kind) {
      case DAEMON_KILL -> {
        mount.killDaemon();
        mount.daemon();
      }
      case NODE_KILL -> {
        cluster.awaitReady(Workload.TIMEOUT);
        nodes.getFirst().kill();
        nodes.getFirst().start();
      }
      case PARTITION, MOUNT_CUT -> {
        if (kind == Kind.PARTITION) {
          nodes.stream().skip(1).forEach(other -> firewall.separate(nodes.getFirst(), other));
        } else {
          long pid = mount.daemon().pid();
          nodes.stream()
              .skip(choices.nextInt(nodes.size()))
              .forEach(node -> firewall.cutCalls(pid, node));
        }
        Thread.sleep(millis);
        firewall.lift();
      }
      case BUCKET_SLOW, BUCKET_FLAKY, BUCKET_AWAY -> {
        bucket.become(Mood.valueOf(kind.name().substring("BUCKET_".length())));
        Thread.sleep(millis);
        bucket.become(Mood.WELL);
      }
      case FILES_REFUSED -> {
        bucket.refuse(key -> key.matches(".*-\\d+(/\\w)?"));
        Thread.sleep(MAX_FAULT_MILLIS + millis);
        bucket.refuse(_ -> false);
      }
      case FULL_DISK -> {
        disk.fill();
        Thread.sleep(millis);
        disk.free();
      }
    }
  }

  @Test
  void a_request_that_the_bucket_carries_out_late_undoes_no_later_change() throws Exception {
    mount("96m", "--timeout=30s");
    Files.writeString(mount.path("first"), "The nodes have probed the store after this.");
    Files.delete(mount.path("first"));
    Path flag = mount.path("flag");
    Callable<?> idle = () -> Files.writeString(flag, "idle");
    Callable<?> delete = () -> Files.deleteIfExists(flag);
    assertThat(flagAfter(idle, delete)).isNull();
    idle.call();
    String etag = GeneratedBucket.etag(Objects.requireNonNull(bucket.objects().get("flag")));
    assertThat(flagAfter(() -> Files.writeString(flag, "busy"), idle)).isEqualTo(etag);
    assertThat(flagAfter(delete, idle)).isEqualTo(etag);
  }

  /** Returns the ETag of the key "flag" after two changes and a late copy of the first. */
  private @Nullable String flagAfter(Callable<?> first, Callable<?> second) throws Exception {
    Future<?> late = bucket.commitLate("flag");
    first.call();
    second.call();
    late.get(Workload.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    SampleFile flag = bucket.objects().get("flag");
    return flag == null ? null : GeneratedBucket.etag(flag);
  }
}
