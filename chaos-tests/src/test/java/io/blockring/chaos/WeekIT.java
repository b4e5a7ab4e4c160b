package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.CacheClient;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Await;
import io.blockring.demo.ClientReader;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import io.blockring.node.cluster.MemberClient;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Servers join, drain, restart, are replaced, lose each other and die. No reader sees an error or a
 * wrong byte, and nobody needs {@code --force} or {@code repair --start}.
 *
 * <p>{@code chaos-tests/run WeekIT --minutes 10} restarts every node, keeps the firewall for a
 * minute, and lets Prometheus evaluate the shipped alerts.
 */
@Tag("long")
@Order(1) // It mostly waits, so it should not be the last one running.
@EnabledOnOs(value = OS.LINUX, disabledReason = "the firewall needs /proc and all of 127.0.0.0/8")
class WeekIT {
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("blockring.chaos.minutes", 0));
  private static final boolean IS_LONG = LENGTH.isPositive();
  private static final Duration TIMEOUT = Duration.ofMinutes(3).plus(LENGTH.dividedBy(5));
  private static final Duration PAUSE = Duration.ofMillis(150);

  private static final int READS = 5;
  private static final List<SampleFile> FILES =
      IntStream.range(0, 60)
          .mapToObj(i ->
              SampleFile.ofBytes(
                  "set-" + i % 4 + "/" + i, i % 12 == 0 ? (5L << 20) + i : 5_000L * i, i))
          .toList();

  /**
   * These files have one block each. Nobody reads them during the drain, so no fill can hide a
   * loss.
   */
  private static final List<SampleFile> RESTING =
      IntStream.range(0, 32).mapToObj(i -> SampleFile.ofBytes("resting/" + i, 100_000, i)).toList();

  private final Seed seed = Seed.of("WeekIT");
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final List<RangeReader> readers = new ArrayList<>();
  private final List<String> unproved = new ArrayList<>();
  private Stage stage;

  @TempDir Path directory;

  /** What happens while the readers read. */
  private interface Event {
    void play(Load load) throws Exception;
  }

  @BeforeEach
  void start() throws Exception {
    stage = closing(Stage.open(directory, FILES, WeekIT::plan, 1, 1, 1, 0));
    readers.add(closing(new JavaReads(stage.nodes(), Stage.VOLUME)));
    if (MountedDirectory.isPermitted()) {
      Path point = Files.createDirectory(directory.resolve("models"));
      readers.add(new MountReads(closing(MountedDirectory.mount("/models", point, stage.node(2)))));
    } else {
      unproved.add("mounting takes root and a writable /dev/fuse");
    }
  }

  private static ClusterPlan plan(ClusterPlan plan) {
    return plan.proxied()
        .withoutLocalCopies()
        .withSetting("memory.size", "4MiB")
        // A busy machine must not send reads to the bucket.
        .withSetting("timeouts.peer", "10s")
        .withSetting((IS_LONG ? "" : "2/") + "timeouts.shutdownDelay", IS_LONG ? "5s" : "1s")
        .withSetting(
            "cluster.grace", IS_LONG ? Math.max(60, LENGTH.dividedBy(5).toSeconds()) + "s" : "8s");
  }

  private <T extends AutoCloseable> T closing(T part) {
    parts.push(part);
    return part;
  }

  @AfterEach
  void stop() {
    readers.forEach(reader -> System.out.println("WeekIT: " + reader.findings()));
    Assertions.assertAll(parts.stream().map(part -> part::close));
  }

  @Test
  void readers_notice_nothing_and_nobody_is_called() throws Exception {
    PrometheusServer prometheus = IS_LONG ? closing(prometheus()) : null;
    LocalNode unlucky = stage.node(4);
    S3Reads withTwoEndpoints = s3(unlucky, stage.node(1));
    readers.addAll(List.of(withTwoEndpoints, s3(stage.node(1), stage.node(2))));
    if (HaProxy.isInstalled()) {
      URI proxy = closing(HaProxy.before(unlucky, stage.nodes())).endpoint();
      readers.add(closing(new S3Reads("HAProxy", Stage.VOLUME, proxy)));
    } else {
      unproved.add("haproxy is not on the PATH");
    }
    stage.nodes().forEach(this::allowSlowStarts);

    joinAndDrain(unlucky, stage.node(3));
    under("an empty server replaces node-3", _ -> replace(stage.node(3)));
    restart(IS_LONG ? stage.nodes() : List.of(stage.node(2)), unlucky);
    under("a firewall stands between node-1 and node-2", this::separate);
    under("node-4 dies", _ -> killForGood(unlucky));

    assertThat(withTwoEndpoints.switches()).as("reads from the second endpoint").isPositive();
    if (prometheus != null) {
      assertThat(prometheus.labelValues("instance", "blockring_members")).hasSize(4);
      String needless =
          "ALERTS{alertstate='firing',instance!='%s'}"
              .formatted(unlucky.adminEndpoint().getAuthority());
      assertThat(prometheus.labelValues("alertname", needless)).isEmpty();
      assertThat(prometheus.labelValues("alertname", "ALERTS{alertstate='firing'}"))
          .isSubsetOf("BlockringNodeDown");
    }
    assumeTrue(unproved.isEmpty(), "all else passed, but " + String.join("; ", unproved));
  }

  private S3Reads s3(LocalNode first, LocalNode second) {
    String name = "S3 of " + first.name() + ", then " + second.name();
    return closing(new S3Reads(name, Stage.VOLUME, first.s3Endpoint(), second.s3Endpoint()));
  }

  /** The short form's grace is shorter than a start on a busy machine. */
  private void allowSlowStarts(LocalNode node) {
    if (!IS_LONG) {
      change("maintenance", node, "--for", "1h");
    }
  }

  /**
   * No block is lost. The long form also allows no byte from the bucket, so it needs a quiet
   * machine: nodes that stand still for 5 s take each other for away, and rightly ask the bucket.
   */
  private void joinAndDrain(LocalNode joining, LocalNode leaving) throws Exception {
    Residency.readEverything(stage, FILES);
    List<Version> resting = storeResting();
    OriginTraffic before = stage.settledTraffic();
    under(
        joining.name() + " gets its weight",
        _ -> {
          change("weight", joining, "1");
          awaitOwners(stage.nodes());
        });
    under(
        leaving.name() + " is drained and stopped",
        _ -> {
          change("drain", leaving, "--wait");
          assertThat(leaving.terminate(TIMEOUT)).as("exit status").isZero();
          Storm.read(readers, 4, 1, FILES);
        });
    long fetched = stage.settledTraffic().since(before).bytes(Operation.GET);
    System.out.printf("WeekIT: the bucket sent %,d bytes during the join and the drain%n", fetched);
    if (IS_LONG) {
      assertThat(fetched).as("bytes from the bucket").isZero();
    }
    try (MemberClient control = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      for (Version version : resting) {
        int copies = 0;
        for (LocalNode node : allBut(leaving)) {
          copies += control.residency(node.controlAddress(), version, TIMEOUT).getCardinality();
        }
        assertThat(copies).as("copies of %s", version).isPositive();
      }
    }
  }

  /** Returns those resting files that have reached their owner's SSD; at least half of them. */
  private List<Version> storeResting() throws Exception {
    stage.bucket().putAll("", RESTING, _ -> {});
    Set<String> stored = new HashSet<>();
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (stored.size() < RESTING.size() / 2) {
      assertThat(end - System.nanoTime()).as("time left; owners have %s", stored).isPositive();
      Residency.readEverything(stage, RESTING);
      Residency.ofNodes(stage, RESTING).forEach(node -> stored.addAll(node.own()));
    }
    List<Version> versions = new ArrayList<>();
    try (CacheClient cache = JavaReads.connect(stage.nodes())) {
      for (String block : stored) {
        String path = "/models/" + block.substring(0, block.indexOf(' '));
        ReadScope scope = ReadScope.forReader(TIMEOUT.toMillis());
        versions.add(Objects.requireNonNull(ClientReader.open(cache, path, scope).version()));
      }
    }
    return versions;
  }

  private void replace(LocalNode node) throws Exception {
    ClusterStatus.awaitOneRing(allBut(node), 3, TIMEOUT);
    change("remove", node);
    for (String folder : List.of("state", "blocks")) {
      Files.move(node.directory().resolve(folder), directory.resolve("old-" + folder));
    }
    node.start();
    awaitOwners(stage.nodes());
    allowSlowStarts(node);
  }

  /** Nodes return with their slots and blocks, after SIGTERM and after SIGKILL. */
  private void restart(List<LocalNode> stopped, LocalNode killed) throws Exception {
    Residency.readAndSettle(stage, FILES);
    List<Residency> before = Residency.ofNodes(stage, FILES);
    for (LocalNode node : stopped) {
      List<RangeReader> all = new ArrayList<>(readers);
      if (HaProxy.isInstalled()) {
        URI proxy = closing(HaProxy.before(node, stage.nodes())).endpoint();
        all.add(closing(S3Reads.withoutRetries("HAProxy, no retries", Stage.VOLUME, proxy)));
      }
      under(
          node.name() + " restarts",
          all,
          load -> {
            terminate(node);
            startAgain(node, load);
          });
    }
    under(
        killed.name() + " crashes and returns",
        load -> {
          killed.kill();
          startAgain(killed, load);
        });
    assertThat(Residency.ofNodes(stage, FILES)).as("slots and blocks").isEqualTo(before);
    Residency.assertAllIsThere(stage, FILES, "WeekIT");
    String version = Stage.status(killed).text("version");
    Await.until(
        "all nodes show version " + version,
        TIMEOUT,
        () -> {
          String table = CachectlRun.at(killed, "nodes").out();
          return table.lines().filter(line -> line.contains(version)).count() == 4 ? null : table;
        });
  }

  /** Readiness falls while a response is under way, and that response ends whole. */
  private void terminate(LocalNode node) throws Exception {
    SampleFile file = SampleFile.ofBytes("during-stop-of-" + node.name(), 12 << 20, 0);
    stage.bucket().putAll("", List.of(file), _ -> {});
    try (Socket slow = new Socket();
        HttpClient http = HttpClient.newHttpClient()) {
      slow.setReceiveBufferSize(64 << 10); // The response does not fit the kernel's buffers.
      slow.setSoTimeout((int) TIMEOUT.toMillis());
      slow.connect(new InetSocketAddress(node.host().bound(), node.ports().s3()));
      String get = "GET /models/%s HTTP/1.1\r\nHost: localhost\r\n\r\n".formatted(file.path());
      slow.getOutputStream().write(get.getBytes(StandardCharsets.US_ASCII));
      assertThat(slow.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
      FutureTask<Integer> exit = new FutureTask<>(() -> node.terminate(TIMEOUT));
      Thread.ofVirtual().start(exit);
      HttpRequest ready =
          HttpRequest.newBuilder(node.adminEndpoint().resolve("/readyz")).timeout(TIMEOUT).build();
      Await.until(
          "/readyz answers 503",
          TIMEOUT,
          () ->
              http.send(ready, HttpResponse.BodyHandlers.discarding()).statusCode() == 503
                  ? null
                  : "it is ready");
      byte[] rest = slow.getInputStream().readAllBytes();
      int size = (int) file.size();
      assertThat(rest.length).isGreaterThan(size);
      assertThat(file.firstDifference(0, ByteBuffer.wrap(rest, rest.length - size, size).slice()))
          .isNegative();
      assertThat(exit.get()).as("exit status").isZero();
    }
  }

  private void startAgain(LocalNode node, Load load) throws Exception {
    load.awaitMore(READS, TIMEOUT);
    node.start();
    stage.awaitOneRing();
  }

  private void separate(Load load) throws Exception {
    Firewall firewall = stage.firewall();
    firewall.separate(stage.node(1), stage.node(2));
    Await.until("the firewall is felt", TIMEOUT, () -> firewall.blocked() > 1 ? null : "not yet");
    Thread.sleep(LENGTH.dividedBy(10));
    load.awaitMore(READS, TIMEOUT);
    firewall.lift();
    stage.awaitOneRing();
  }

  private void killForGood(LocalNode node) throws Exception {
    change("maintenance", node, "--for", "0s");
    node.kill();
    awaitOwners(allBut(node));
    if (IS_LONG) {
      Await.until(
          "status is ok",
          TIMEOUT,
          () -> {
            CachectlRun status = CachectlRun.at(stage.node(1), "status");
            return status.code() == 0 ? null : status.out();
          });
    }
  }

  private void under(String name, Event event) throws Exception {
    under(name, readers, event);
  }

  private void under(String name, List<RangeReader> all, Event event) throws Exception {
    long start = System.nanoTime();
    try (Load load = Load.start(all, 1, FILES, new Seed(seed.value() + name.hashCode()), PAUSE)) {
      event.play(load);
      Thread.sleep(LENGTH.dividedBy(20));
      load.awaitMore(READS, TIMEOUT);
      load.stop();
      long longest = load.samples().stream().mapToLong(Load.Sample::nanos).max().orElseThrow();
      System.out.printf(
          "WeekIT: %-44s %4.0f s, %,6d reads, the longest %4.1f s%n",
          name, (System.nanoTime() - start) / 1e9, load.samples().size(), longest / 1e9);
    }
    for (RangeReader reader : all) {
      assertThat(reader.findings().wrong()).as("%s: %s", name, reader.findings()).isEmpty();
      assertThat(reader.findings().errors()).as("%s: %s", name, reader.findings()).isEmpty();
    }
  }

  private void change(String verb, LocalNode node, String... options) {
    Stream<String> command =
        Stream.concat(Stream.of("node", verb, node.name()), Stream.of(options));
    CachectlRun.at(stage.node(1), command.toArray(String[]::new)).assertSuccess();
  }

  private List<LocalNode> allBut(LocalNode node) {
    return stage.nodes().stream().filter(other -> !other.equals(node)).toList();
  }

  /** Returns when exactly these nodes own slots, and every block is with its owner. */
  private void awaitOwners(List<LocalNode> nodes) throws InterruptedException {
    List<String> wanted = nodes.stream().map(LocalNode::name).toList();
    for (LocalNode asked : nodes) {
      Await.until(
          asked.name() + " sees the owners " + wanted,
          TIMEOUT,
          () -> {
            List<String> owners = new ArrayList<>();
            for (Json member : ClusterStatus.ask(asked, Request.get("ring")).objects("members")) {
              if (member.number("slots") > 0) {
                owners.add(member.text("id") + (member.number("heldSlots") > 0 ? " (moving)" : ""));
              }
            }
            return owners.equals(wanted) ? null : "it sees " + owners;
          });
    }
    ClusterStatus.awaitOneRing(nodes, nodes.size(), TIMEOUT);
  }

  private PrometheusServer prometheus() throws Exception {
    Path program = PrometheusServer.onPath("prometheus");
    assumeTrue(program != null, "the long form needs prometheus on the PATH");
    String config =
        """
        global: {scrape_interval: 5s, evaluation_interval: 5s}
        rule_files: ['%s/*.yml']
        scrape_configs:
          - job_name: blockring
            static_configs: [{targets: %s, labels: {cluster: week}}]
        """
            .formatted(
                Path.of("../grafana/prometheus/rules").toRealPath(),
                stage.nodes().stream()
                    .map(node -> "'" + node.adminEndpoint().getAuthority() + "'")
                    .toList());
    Path file = Files.writeString(directory.resolve("prometheus.yml"), config);
    return PrometheusServer.start(Objects.requireNonNull(program), file, directory);
  }
}
