package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code cachectl why} names six planted causes within 10 s, for an S3 reader and a Java client.
 * The time counts from the start of the reads to the answer after which no wrong answer came.
 *
 * <p>No part of {@code verify}: run {@code chaos-tests/run SixCauses} as root. Needs {@code tc} and
 * the controllers {@code cpu} and {@code blkio} of cgroup v1.
 */
class SixCauses {
  private static final Duration GOAL = Duration.ofSeconds(10);
  private static final Duration USUAL_BUCKET = Duration.ofMillis(200);
  private static final int WARM_BYTES = 48 << 20;
  private static final int COLD_BYTES = 3 << 20;
  private static final Path CGROUPS = Path.of("/sys/fs/cgroup");

  /**
   * @param work of the readers after each MiB
   * @param verdict a pattern for the first line of the answer
   * @param plant returns what takes the cause away
   */
  private record Cause(
      String name, int fileBytes, Duration work, String verdict, Callable<AutoCloseable> plant) {}

  /** Runs {@link #main} in a network namespace, where {@code tc} harms nobody else. */
  @Test
  @Timeout(900)
  void six_planted_causes_are_named_within_ten_seconds(@TempDir Path directory) throws Exception {
    assumeTrue(Files.isWritable(CGROUPS.resolve("blkio")), "needs root and cgroup v1");
    List<String> command = new ArrayList<>(List.of("unshare", "--net"));
    command.addAll(
        Programs.java(
            List.of("-XX:TieredStopAtLevel=1"), SixCauses.class.getName(), directory.toString()));
    Process run = new ProcessBuilder(command).redirectErrorStream(true).start();
    run.inputReader().lines().forEach(System.out::println);
    assertThat(run.waitFor()).as("missed goals").isZero();
  }

  public static void main(String[] arguments) throws Exception {
    shell("ip link set lo mtu 9000 up");
    List<String> goals = new ArrayList<>();
    try (Stage stage = Stage.open(Path.of(arguments[0]), List.of(), SixCauses::plan, 1, 1, 1)) {
      for (Cause cause : causes(stage)) {
        goals.addAll(play(stage, cause));
      }
    }
    goals.forEach(System.out::println);
    System.exit((int) goals.stream().filter(line -> line.endsWith("MISSED")).count());
  }

  private static ClusterPlan plan(ClusterPlan plan) {
    VolumePlan models = Objects.requireNonNull(plan.volumes().get(Stage.VOLUME));
    return plan.withVolume(Stage.VOLUME, models.with("blockBytes", Scenario.BLOCK))
        .withoutLocalCopies()
        .withSetting("memory.size", "4MiB");
  }

  private static List<Cause> causes(Stage stage) {
    LocalNode ill = stage.node(2);
    Duration none = Duration.ZERO;
    return List.of(
        new Cause(
            "reader",
            WARM_BYTES,
            Duration.ofMillis(300),
            "The reader .* is slow itself.",
            () -> () -> {}),
        new Cause("cold", COLD_BYTES, none, ".* was not warm.", () -> () -> {}),
        new Cause(
            "bucket",
            COLD_BYTES,
            none,
            "The bucket is slow.",
            () -> delayBucket(stage, Duration.ofSeconds(2))),
        new Cause(
            "link",
            WARM_BYTES,
            none,
            "The network from node-2 to .* is slow.",
            () -> throttleLink(ill)),
        new Cause(
            "disk", WARM_BYTES, none, ".* disk .*of node-2 is slow.", () -> throttleDisk(ill)),
        new Cause(
            "peer",
            WARM_BYTES,
            none,
            "The node node-2 is slow.",
            () -> limit(ill, "cpu", "cfs_quota_us", "2000")));
  }

  /** Returns a goal line for each reader. */
  private static List<String> play(Stage stage, Cause cause) throws Exception {
    Await.until(
        "the cluster is well",
        Duration.ofMinutes(2),
        () -> {
          CachectlRun status = CachectlRun.at(stage.node(1), "status");
          return status.code() == 0 ? null : status.out();
        });
    try (SlowJobs jobs = new SlowJobs(stage, cause.name, cause.fileBytes)) {
      if (cause.fileBytes == WARM_BYTES) {
        jobs.warmUp();
      }
      try (AutoCloseable _ = delayBucket(stage, USUAL_BUCKET);
          AutoCloseable _ = cause.plant.call();
          ExecutorService askers = Executors.newCachedThreadPool()) {
        long start = System.nanoTime();
        // A second pass would be fast: the cluster moves blocks away from a slow disk or node.
        jobs.start(cause.work, cause.fileBytes == WARM_BYTES ? 1 : SlowJobs.ENDLESS);
        List<Callable<String>> watches = new ArrayList<>();
        SlowJobs.READERS.forEach(reader -> watches.add(() -> watch(jobs, reader, cause, start)));
        return askers.invokeAll(watches).stream().map(Future::resultNow).toList();
      }
    }
  }

  private static String watch(SlowJobs jobs, String reader, Cause cause, long startNanos)
      throws InterruptedException {
    double rightSince = Double.POSITIVE_INFINITY;
    double seconds = 0;
    String said = "";
    while (seconds < GOAL.toSeconds()) {
      Thread.sleep(1_000);
      said = jobs.why(reader, "--blocks", "6");
      seconds = (System.nanoTime() - startNanos) / 1e9;
      boolean isRight = said.lines().findFirst().orElse("").matches(cause.verdict);
      rightSince = isRight ? Math.min(rightSince, seconds) : Double.POSITIVE_INFINITY;
    }
    System.out.println("planted: " + cause.name + ", reader: " + reader + "\n" + said);
    return "goal: %-6s %-4s named right after %4.1f s, at most %d s: %s"
        .formatted(
            cause.name,
            reader,
            rightSince,
            GOAL.toSeconds(),
            rightSince <= GOAL.toSeconds() ? "met" : "MISSED");
  }

  private static AutoCloseable delayBucket(Stage stage, Duration delay) {
    stage.bucket().proxy().breakExceptProbes(new OriginFault.Delay(delay));
    return stage.bucket().proxy()::heal;
  }

  private static AutoCloseable throttleLink(LocalNode node) throws IOException {
    shell("tc qdisc add dev lo root handle 1: htb");
    shell("tc class add dev lo parent 1: classid 1:1 htb rate 50mbit quantum 9000");
    shell(
        "tc filter add dev lo parent 1: protocol ip u32 match ip sport "
            + node.ports().blocks()
            + " 0xffff flowid 1:1");
    return () -> shell("tc qdisc del dev lo root");
  }

  /** The node reads 3 MB/s from its device, and finds no block in the page cache. */
  private static AutoCloseable throttleDisk(LocalNode node) throws IOException {
    shell(
        "find "
            + node.directory()
            + " -name 'segment-*' -exec sync {} ';' -exec dd if={} iflag=nocache count=0 ';'");
    String device = shell("findmnt -no MAJ:MIN -T " + node.directory());
    return limit(node, "blkio", "throttle.read_bps_device", device + " 3000000");
  }

  /** Moves a node into a new cgroup with one limit. */
  private static AutoCloseable limit(
      LocalNode node, String controller, String setting, String value) throws IOException {
    String pid = Long.toString(node.pid());
    Path group = Files.createDirectory(CGROUPS.resolve(controller).resolve("blockring-" + pid));
    Files.writeString(group.resolve(controller + "." + setting), value);
    Files.writeString(group.resolve("cgroup.procs"), pid);
    return () -> {
      Files.writeString(group.resolveSibling("cgroup.procs"), pid);
      Files.delete(group);
    };
  }

  private static String shell(String command) throws IOException {
    return Programs.run("sh", "-c", command).strip();
  }
}
