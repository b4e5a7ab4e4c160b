package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.CountingProxy;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.SampleFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bad day costs readers of resident files no error and no wrong byte, and {@code cachectl status}
 * names the cause of each event.
 *
 * <p>{@code chaos-tests/run GameDayIT --minutes 10} keeps the bucket away for ten minutes. Only
 * that run requires that status is right within 15 s and never names anything else: on a busy
 * machine a node may really be slow.
 */
@Tag("long")
@Order(1) // It mostly waits, so it should not be the last one running.
class GameDayIT {
  private static final Duration OUTAGE =
      Duration.ofMinutes(Integer.getInteger("blockring.chaos.minutes", 0));
  private static final Duration NAMED_WITHIN = Duration.ofSeconds(15);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration PAUSE = Duration.ofMillis(150);
  private static final int READS_PER_EVENT = 5;
  private static final String BUCKET_AWAY = "bucket_unreachable models";
  private static final List<SampleFile> FILES =
      IntStream.range(0, 48)
          .mapToObj(
              i -> SampleFile.ofBytes("set-" + i % 4 + "/" + i, i < 4 ? 2_500_000 : 3_000L * i, i))
          .toList();

  @Test
  void readers_notice_nothing_and_status_names_each_cause(@TempDir Path directory)
      throws Exception {
    MountedDirectory.assumePermitted();
    Path mountPoint = Files.createDirectory(directory.resolve("models"));
    try (SmallDisk disk = SmallDisk.at(directory.resolve("node-3/blocks"), "160m");
        Stage stage = Stage.open(directory, FILES, GameDayIT::plan, 1, 1, 1, 1);
        MountedDirectory mounted = MountedDirectory.mount("/models", mountPoint, stage.node(2))) {
      CachectlRun.at(stage.node(1), "import", "/models").assertSuccess();
      CachectlRun.at(stage.node(1), "warmup", "/models", "--wait").assertSuccess();
      List<RangeReader> readers = new ArrayList<>(List.of(new MountReads(mounted)));
      for (LocalNode node : stage.nodes().subList(0, 3)) {
        readers.add(new S3Reads("S3 of " + node.name(), Stage.VOLUME, node.s3Endpoint()));
      }
      try (Load load = Load.start(readers, 1, FILES, Seed.of("GameDayIT"), PAUSE)) {
        Timeline timeline = new Timeline(stage.node(1), load);
        play(stage, disk, timeline);
        load.stop();
        for (RangeReader reader : readers) {
          assertThat(reader.findings().wrong()).as("wrong bytes").isEmpty();
          assertThat(reader.findings().errors()).as("errors").isEmpty();
        }
        if (OUTAGE.isPositive()) {
          assertThat(timeline.late).as("events that status named late").isEmpty();
          assertThat(timeline.falseAlarms).as("problems without a cause").isEmpty();
        }
      } finally {
        readers.forEach(reader -> System.out.println("GameDayIT: " + reader.findings()));
        readers.forEach(RangeReader::close);
      }
    }
  }

  private static void play(Stage stage, SmallDisk disk, Timeline timeline) throws Exception {
    CountingProxy bucket = stage.bucket().proxy();
    timeline.after("the readers start");

    bucket.breakWith(_ -> new OriginFault.Hang());
    timeline.after("the bucket stops answering", BUCKET_AWAY);
    timeline.hold(OUTAGE);

    stage.node(4).kill();
    timeline.after("node-4 is killed", BUCKET_AWAY, "node_away node-4");
    timeline.hold(OUTAGE.dividedBy(20));
    stage.node(4).start();
    timeline.after("node-4 starts again", BUCKET_AWAY);

    bucket.breakWith(_ -> new OriginFault.Refuse(400, "ExpiredToken"));
    timeline.after("the bucket is back, the credentials expired", "bucket_credentials models");
    timeline.hold(OUTAGE.dividedBy(20));

    bucket.heal();
    disk.fill();
    timeline.after("the credentials work, a disk is full", "disk_full node-3");
    timeline.hold(OUTAGE.dividedBy(20));
    disk.free();
    timeline.after("the disk has room again");
  }

  /** Versions are soon out of date, and neither memory nor local copies hide an owner. */
  private static ClusterPlan plan(ClusterPlan plan) {
    VolumePlan models = Objects.requireNonNull(plan.volumes().get(Stage.VOLUME));
    return plan.withVolume(
            Stage.VOLUME,
            models
                .with("replicas", "2")
                .with("freshness", "ttl:2s")
                .with("origin.hedgeAfter", "2s")
                .with("blockBytes", "1MiB"))
        .withSetting("memory.size", "4MiB")
        .withSetting("store.localCopies", "0%");
  }

  /** Watches {@code cachectl status} as an operator does, and prints a line for each event. */
  private static final class Timeline {
    private final LocalNode node;
    private final Load load;
    private final long startNanos = System.nanoTime();
    private final List<String> late = new ArrayList<>();
    private final Set<String> falseAlarms = new TreeSet<>();
    private Set<String> causes = Set.of();

    Timeline(LocalNode node, Load load) {
      this.node = node;
      this.load = load;
    }

    /** Returns when status names exactly these problems, and every reader has gone on reading. */
    void after(String event, String... problems) throws InterruptedException {
      long eventNanos = System.nanoTime();
      Set<String> before = causes;
      causes = new TreeSet<>(List.of(problems));
      Await.until(
          event + ": status names " + causes,
          TIMEOUT,
          () -> {
            Set<String> named = problems();
            named.stream()
                .filter(problem -> !before.contains(problem) && !causes.contains(problem))
                .forEach(problem -> falseAlarms.add(event + ": " + problem));
            return named.equals(causes) ? null : "status names " + named;
          });
      long nanos = System.nanoTime() - eventNanos;
      if (nanos > NAMED_WITHIN.toNanos()) {
        late.add(event);
      }
      load.awaitMore(READS_PER_EVENT, TIMEOUT);
      Load.Sample longest =
          load.samples().stream()
              .filter(read -> read.endNanos() - eventNanos > 0)
              .max(Comparator.comparingLong(Load.Sample::nanos))
              .orElseThrow();
      System.out.printf(
          "GameDayIT: %4.0f s  %-44s longest read %4.1f s (%s); status after %.1f s: %s%n",
          (eventNanos - startNanos) / 1e9,
          event,
          longest.nanos() / 1e9,
          longest.reader().findings().reader(),
          nanos / 1e9,
          causes);
    }

    /** Lets the last event go on. Status must not change meanwhile. */
    void hold(Duration time) throws InterruptedException {
      for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() - end < 0; ) {
        Set<String> named = problems();
        if (!named.equals(causes)) {
          falseAlarms.add(named + " instead of " + causes);
        }
        Thread.sleep(Duration.ofSeconds(1));
      }
    }

    private Set<String> problems() {
      CachectlRun status = CachectlRun.at(node, "status", "--output", "json");
      try {
        Set<String> named = new TreeSet<>();
        for (Json problem : Json.parse(status.out()).objects("problems")) {
          named.add(problem.text("code") + " " + problem.text("subject"));
        }
        return named;
      } catch (CommandFailure e) {
        return Set.of("no status: " + status.err());
      }
    }
  }
}
