package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.command.Cachectl;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A kept warm set is complete in the end, with no human step, although the node that runs it and an
 * owner are killed midway and one of them comes back empty. What others have is not fetched again.
 */
@Order(2)
@Tag("long")
class WarmSetIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final long BYTES_PER_SECOND = 12_000_000;
  private static final int FILES = 60;

  @Test
  void survives_its_runner_and_an_owner(@TempDir Path directory) throws Exception {
    List<SampleFile> files = files();
    long unique = files.stream().mapToLong(SampleFile::size).sum();
    try (Stage stage = Stage.open(directory, files, WarmSetIT::ofSmallBlocks, 1, 1, 1)) {
      AdminClient client =
          new AdminClient(
              stage.nodes().stream()
                  .map(node ->
                      new Address(node.host().bound(), node.ports().admin(), /* isTls= */ false))
                  .toList(),
              Duration.ofSeconds(60),
              Login.NONE);
      Json before = dryRun(client, "fits");
      assertThat(before.object("objects").number("total")).isEqualTo(FILES);
      assertThat(before.object("bytes").number("total")).isEqualTo(unique);
      assertThat(resident(before)).isZero();
      assertThat(stage.settledTraffic().bytes(Operation.GET)).as("a dry run fetches").isZero();
      warmUp(client, "paths", List.of("/models"), "keep", true, "bytesPerSecond", BYTES_PER_SECOND);
      Json midway = await(client, "a third is there", set -> resident(set) > unique / 3);

      LocalNode runner = named(stage, midway.text("node"));
      // The one of the two others that has less: what the survivor has need not come again.
      List<LocalNode> others = stage.nodes().stream().filter(node -> node != runner).toList();
      boolean hasFirstLess = Residency.bytes(others.getFirst()) < Residency.bytes(others.getLast());
      LocalNode owner = hasFirstLess ? others.getFirst() : others.getLast();
      runner.kill();
      owner.kill();
      // The third node may run the set any moment.
      stage.settledTraffic();
      LocalNode survivor = stage.nodes().stream().filter(LocalNode::isRunning).findFirst().get();
      long left = Residency.bytes(survivor);
      long fetchedBefore = stage.bucket().proxy().traffic().bytes(Operation.GET);
      await(
          client,
          "another node runs it",
          set -> !List.of("", runner.name()).contains(set.text("node")));
      empty(runner);
      runner.start();
      owner.start();
      stage.awaitOneRing();

      Json end = await(client, "it is complete", set -> set.text("state").equals("complete"));
      assertThat(resident(end)).isEqualTo(unique);
      long fetched = stage.settledTraffic().bytes(Operation.GET) - fetchedBefore;
      double again = (double) (fetched - (unique - left)) / unique;
      System.out.printf(
          "WarmSetIT: %,d bytes; %,d were left after two nodes died, the bucket sent %,d more:"
              + " %.1f %% without need%n",
          unique, left, fetched, 100 * again);
      // A ninth on average, and the blocks are few.
      assertThat(left).as("bytes of a third of the blocks").isGreaterThan(unique / 50);
      assertThat(again).as("comes twice").isLessThan(0.08);
      assertThat(resident(dryRun(client, "complete"))).isEqualTo(unique);
      assertThat(client.ask(Request.get("warmups", "all", "history")).objects("runs"))
          .as("runs before and after")
          .isNotEmpty();
      for (LocalNode node : stage.nodes()) {
        assertThat(gate(node, "/models/set", "--max-age=1m")).as("gate at " + node.name()).isZero();
      }
      assertThat(gate(owner, "/models/se")).as("gate of a typo").isEqualTo(66);
      purgesAll(client, stage, files, unique);
      assertThat(gate(owner, "/models/set", "--once")).as("gate after a purge").isEqualTo(3);
      keepsTwoOfEachBlock(client, stage, files.get(6));
      aDeadOwnerClosesNoGate(client, survivor, owner);
    }
  }

  /** The first check finds the owner silent, or away already. */
  private static void aDeadOwnerClosesNoGate(AdminClient client, LocalNode asked, LocalNode dying)
      throws Exception {
    warmUp(client, "paths", List.of("/models/set"));
    assertThat(gate(asked, "/models/set")).as("gate before the death").isZero();
    dying.kill();
    assertThat(gate(asked, "/models/set", "--once")).as("gate without an owner").isZero();
  }

  /** Returns the exit status of {@code cachectl gate}. */
  private static int gate(LocalNode node, String... arguments) {
    String address = node.host().bound() + ":" + node.ports().admin();
    Stream<String> first = Stream.of("gate", "--timeout=3m", "--address", address);
    return Cachectl.run(
        new Environment(Map.of(), System.out, System.err, false, null, Thread::sleep),
        Stream.concat(first, Stream.of(arguments)).toArray(String[]::new));
  }

  private static ClusterPlan ofSmallBlocks(ClusterPlan plan) {
    VolumePlan models = Objects.requireNonNull(plan.volumes().get(Stage.VOLUME));
    // A node that waits for a processor is not slow: others would prefer the bucket to a peek.
    return plan.withSetting("timeouts.peer", "10s")
        .withVolume(Stage.VOLUME, models.with("blockBytes", "1MiB"));
  }

  /** Also what is pinned, and what the bucket lost while nobody asked it. */
  private static void purgesAll(
      AdminClient client, Stage stage, List<SampleFile> files, long unique) throws Exception {
    client.ask(Request.delete("warmups", "all"));
    String pin = Json.object("name", "pin", "paths", List.of("/models/set/12.bin"), "pin", true);
    client.ask(Request.post(pin, "warmups"));
    await(client, "pin", "it is pinned", set -> set.text("state").equals("complete"));
    String deleted = files.getFirst().path();
    stage.bucket().delete(deleted);
    long purged = 0;
    long objects = 0;
    String next = "";
    do {
      String body = Json.object("path", "/models", "startAfter", next);
      Json page = client.ask(Request.post(body, "blocks", "purge"));
      assertThat(page.objects("unanswered")).isEmpty();
      for (Json node : page.objects("nodes")) {
        assertThat(node.number("refused")).isZero();
        purged += node.number("doneBytes");
      }
      objects += page.number("objects");
      next = page.text("nextStartAfter");
    } while (!next.isEmpty());
    assertThat(objects).as("objects, with the one that is gone").isEqualTo(FILES);
    assertThat(purged)
        .as("also what the dead ones' neighbours have")
        .isGreaterThanOrEqualTo(unique);
    for (LocalNode node : stage.nodes()) {
      assertThat(Residency.bytes(node)).as(node.name()).isZero();
    }
    assertThatThrownBy(() -> client.ask(Request.get("stat").with("path", "/models/" + deleted)))
        .isInstanceOfSatisfying(
            CommandFailure.class,
            gone -> assertThat(gone.exitCode()).isEqualTo(ExitCode.NOT_FOUND));
  }

  /** The second one is read from the first: the bucket sends the object once. */
  private static void keepsTwoOfEachBlock(AdminClient client, Stage stage, SampleFile file)
      throws Exception {
    String path = "/models/" + file.path();
    long before = stage.settledTraffic().bytes(Operation.GET);
    warmUp(client, "paths", List.of(path), "replicas", 2);
    await(client, "two of each are there", set -> set.text("state").equals("complete"));
    // A member that is slow to answer is passed over for some blocks.
    assertThat(stage.settledTraffic().bytes(Operation.GET) - before)
        .as("bytes from the bucket for two copies of %d", file.size())
        .isBetween(file.size(), file.size() * 3 / 2);
    Json stat = client.ask(Request.get("stat").with("path", path));
    long kept = 0;
    for (Json node : stat.objects("nodes")) {
      kept += node.number("bytes");
    }
    assertThat(stat.number("residentBytes")).as("resident").isEqualTo(file.size());
    assertThat(kept).as("bytes of all copies").isGreaterThanOrEqualTo(2 * file.size());
  }

  private static void warmUp(AdminClient client, Object... fields) throws CommandFailure {
    List<Object> all = new ArrayList<>(List.of("name", "all"));
    all.addAll(List.of(fields));
    client.ask(Request.post(Json.object(all.toArray()), "warmups"));
  }

  private static Json dryRun(AdminClient client, String end)
      throws CommandFailure, InterruptedException {
    String body = Json.object("paths", List.of("/models"), "dryRun", true);
    String name = client.ask(Request.post(body, "warmups")).object("set").text("name");
    return await(client, name, "it is counted", set -> set.text("state").equals(end));
  }

  private interface Condition {
    boolean holds(Json warmup) throws CommandFailure;
  }

  private static Json await(AdminClient client, String what, Condition condition)
      throws InterruptedException {
    return await(client, "all", what, condition);
  }

  private static Json await(AdminClient client, String name, String what, Condition condition)
      throws InterruptedException {
    Json[] last = new Json[1];
    Await.until(
        what,
        SOON,
        () -> {
          try {
            last[0] = client.ask(Request.get("warmups", name));
            return condition.holds(last[0])
                ? null
                : last[0].text("state") + ", " + resident(last[0]) + " bytes resident";
          } catch (CommandFailure e) {
            return String.valueOf(e.getMessage());
          }
        });
    return last[0];
  }

  private static long resident(Json warmup) throws CommandFailure {
    return warmup.object("bytes").number("resident");
  }

  private static LocalNode named(Stage stage, String name) {
    return stage.nodes().stream().filter(node -> node.name().equals(name)).findFirst().get();
  }

  /** Its disk was replaced. */
  private static void empty(LocalNode node) throws IOException {
    try (Stream<Path> all = Files.walk(node.directory().resolve("blocks"))) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  private static List<SampleFile> files() {
    List<SampleFile> files = new ArrayList<>();
    for (int i = 0; i < FILES; i++) {
      long size = i % 6 == 0 ? (7L << 20) + i : 10_000 + i;
      files.add(SampleFile.ofBytes("set/" + i + ".bin", size, i));
    }
    return files;
  }
}
