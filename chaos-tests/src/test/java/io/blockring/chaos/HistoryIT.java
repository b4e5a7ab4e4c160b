package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.Nemesis.Kind;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * After a write is acknowledged, no node and no mount shows the older state, whatever is cut,
 * paused, killed or restarted. A node that stops or dies fails no write at the other nodes.
 *
 * <p>{@code chaos-tests/run HistoryIT --minutes 10} plays every kind of fault again and again. The
 * seed repeats the faults and the choices of each thread, but not their timing.
 */
@Order(1) // It mostly waits, so it should not be the last one running.
@EnabledOnOs(value = OS.LINUX, disabledReason = "the firewall needs /proc and all of 127.0.0.0/8")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HistoryIT {
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("blockring.chaos.minutes", 0));
  private static final String FAULTS = System.getProperty("blockring.chaos.faults", "");
  private static final List<Kind> SHORT_FORM =
      Boolean.getBoolean("long")
          ? List.of(Kind.PARTITION, Kind.CRASH_IN_WRITE, Kind.MOUNT_PAUSE)
          : List.of(Kind.PARTITION);
  private static final int MIN_FAULT_SECONDS = 3;
  private static final int MAX_FAULT_SECONDS = 14;
  private static final int WRITABLE_MOUNTS = LENGTH.isZero() && FAULTS.isEmpty() ? 0 : 2;
  private static final int UPLOADS = 6;
  private static final int PROBLEMS_SHOWN = 8;

  private final Seed seed = Seed.of("HistoryIT");
  private final Firewall firewall = new Firewall();
  private final Deque<AutoCloseable> parts = new ArrayDeque<>(List.of(firewall));
  private Path home;
  private LoggedBucket bucket;
  private LocalCluster cluster;

  @BeforeAll
  void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    home = directory;
    bucket = new LoggedBucket(seed);
    parts.push(bucket);
    ClusterPlan plan =
        ClusterPlan.ofWeights(1, 1, 1)
            .proxied()
            .withJvmFlags(NodeArchive.flags())
            .withVolume(Workload.WRITABLE, volume(Workload.PREFIX).with("writable", "true"))
            .withVolume(Workload.VIEW, volume(""))
            .withEnvironment(bucket.server().environment());
    cluster = LocalCluster.start(home, plan);
    parts.push(cluster);
    firewall.forwardTo(cluster.nodes());
    awaitOneRing();
  }

  /** Nothing expires in these volumes, so only the write protocol can make a write show. */
  private VolumePlan volume(String prefix) {
    return VolumePlan.bucket("s3://" + Stage.BUCKET + "/" + prefix, bucket.server().endpoint())
        .with("freshness", "immutable")
        .with("blockBytes", "256KiB");
  }

  @AfterAll
  void stop() {
    Assertions.assertAll(parts.stream().map(part -> part::close));
  }

  @Test
  @Order(1)
  void no_node_and_no_mount_shows_the_state_before_an_acknowledged_write() throws Exception {
    List<Executable> checks = new ArrayList<>();
    HistoryReport report;
    try (MountedDirectory mount = mount()) {
      Workload workload = new Workload(cluster.nodes(), mount, writableMounts(), seed);
      Random choices = new Random(seed.value());
      Nemesis nemesis = new Nemesis(cluster, firewall, bucket, mount, workload, choices);
      try (workload) {
        play(nemesis, choices);
      } catch (IllegalStateException e) {
        // The history up to here may tell why the cluster made no progress.
        checks.add(() -> Assertions.fail("the run broke off", e));
      }
      report = new HistoryReport(workload.rounds(), bucket, nemesis.played());
    }
    Files.write(home.resolve("anomalies.txt"), report.anomalies());
    Files.write(home.resolve("failed-writes.txt"), report.failedWrites());
    Files.write(home.resolve("faults.txt"), report.faults());
    System.out.println("HistoryIT: " + report.summary());
    checks.add(() -> assertNone("anomalies", report.firstAnomalies()));
    checks.add(() -> assertNone("writes failed at healthy nodes", report.needlessFailures()));
    Assertions.assertAll("seed " + seed.value() + "; logs and full lists are in " + home, checks);
    // All nodes have passed. The report shall say that the mount was left out.
    MountedDirectory.assumePermitted();
  }

  private @Nullable MountedDirectory mount() throws IOException, InterruptedException {
    if (!MountedDirectory.isPermitted()) {
      return null;
    }
    return MountedDirectory.mount(
        "/",
        Files.createDirectory(home.resolve("mount")),
        cluster.node(1),
        "--file-cache-dir=" + home.resolve("file-cache"),
        "--file-cache-size=64MiB");
  }

  private List<MountedDirectory> writableMounts() throws IOException, InterruptedException {
    List<MountedDirectory> mounts = new ArrayList<>();
    for (int i = 1; i <= WRITABLE_MOUNTS && MountedDirectory.isPermitted(); i++) {
      mounts.add(
          MountedDirectory.mount(
              "/" + Workload.WRITABLE,
              Files.createDirectory(home.resolve("writable-" + i)),
              cluster.node(i),
              "--writable",
              "--staging-dir=" + home.resolve("staging-" + i)));
      parts.push(mounts.getLast());
    }
    return mounts;
  }

  private static void play(Nemesis nemesis, Random choices) throws Exception {
    List<Kind> kinds = new ArrayList<>(LENGTH.isZero() ? SHORT_FORM : List.of(Kind.values()));
    if (!FAULTS.isEmpty()) {
      kinds.clear();
      Stream.of(FAULTS.split(",", -1)).map(Kind::valueOf).forEach(kinds::add);
    }
    kinds.removeIf(kind -> kind.needsMount() && !MountedDirectory.isPermitted());
    if (LENGTH.isZero()) {
      for (Kind kind : kinds) {
        nemesis.play(kind, Duration.ofSeconds(MIN_FAULT_SECONDS));
      }
    }
    long end = System.nanoTime() + LENGTH.toNanos();
    for (int i = 0; System.nanoTime() - end < 0; i = (i + 1) % kinds.size()) {
      if (i == 0) {
        Collections.shuffle(kinds, choices);
      }
      int seconds = choices.nextInt(MIN_FAULT_SECONDS, MAX_FAULT_SECONDS + 1);
      nemesis.play(kinds.get(i), Duration.ofSeconds(seconds));
    }
  }

  @Test
  @Order(2)
  @Tag("long")
  void a_rolling_restart_loses_no_upload_of_boto3() throws Exception {
    assumeTrue(hasBoto3(), "python3 with boto3 is not on the PATH");
    awaitOneRing();
    Path output = home.resolve("boto3.txt");
    Path script = Path.of("src/test/resources/boto3_uploads.py");
    Process boto3 =
        new ProcessBuilder("python3", script.toString(), Workload.WRITABLE)
            .redirectOutput(output.toFile())
            .redirectError(home.resolve("boto3.log").toFile())
            .start();
    parts.push(boto3::destroyForcibly);
    try (Writer endpoints = boto3.outputWriter(StandardCharsets.UTF_8)) {
      for (LocalNode node : cluster.nodes()) {
        String staying =
            cluster.nodes().stream()
                .filter(other -> !other.equals(node))
                .map(other -> Observer.s3(other, "").toString())
                .collect(Collectors.joining(" "));
        endpoints.append(staying).append('\n').flush();
        Await.until(
            "boto3 uploads only to " + staying + "; see " + home,
            Workload.TIMEOUT,
            () -> Files.readString(output).contains("using " + staying) ? null : "not yet");
        awaitUploads(output);
        assertThat(node.terminate(Workload.TIMEOUT)).as("exit status").isZero();
        awaitUploads(output);
        node.start();
        awaitOneRing();
      }
      awaitUploads(output);
    }
    assertThat(boto3.waitFor(Workload.TIMEOUT)).as("boto3 has ended").isTrue();
    assertThat(boto3.exitValue()).as(Files.readString(home.resolve("boto3.log"))).isZero();
    assertNone("uploads failed; logs are in " + home, lines(output, "failed "));
    List<String> stored = lines(output, "stored ");
    for (String key : stored) {
      SampleFile file =
          Objects.requireNonNull(bucket.objects().get(Workload.PREFIX + key), key + " is lost");
      assertThat(file.open()).hasContent(key.repeat(1_000));
    }
    System.out.printf(
        "HistoryIT: boto3 stored %d uploads in a rolling restart, and repeated %d requests%n",
        stored.size(), lines(output, "repeated ").size());
  }

  private static boolean hasBoto3() {
    try {
      Programs.run("python3", "-c", "import boto3");
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static void awaitUploads(Path output) throws IOException, InterruptedException {
    int goal = lines(output, "stored ").size() + UPLOADS;
    Await.until(
        "boto3 stores " + UPLOADS + " more uploads",
        Workload.TIMEOUT,
        () -> lines(output, "stored ").size() >= goal ? null : "" + lines(output, "failed "));
  }

  /** Returns the rest of each line that begins with this word. */
  private static List<String> lines(Path output, String word) throws IOException {
    return Files.readAllLines(output).stream()
        .filter(line -> line.startsWith(word))
        .map(line -> line.substring(word.length()))
        .toList();
  }

  private void awaitOneRing() throws InterruptedException {
    cluster.awaitReady(Workload.TIMEOUT);
    ClusterStatus.awaitOneRing(cluster, Workload.TIMEOUT);
  }

  private static void assertNone(String what, List<String> problems) {
    if (!problems.isEmpty()) {
      Assertions.fail(
          problems.stream()
              .limit(PROBLEMS_SHOWN)
              .collect(Collectors.joining("\n", what + "; the first of them:\n", "")));
    }
  }
}
