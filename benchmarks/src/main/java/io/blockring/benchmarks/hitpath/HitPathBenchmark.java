package io.blockring.benchmarks.hitpath;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Scenarios;
import io.blockring.benchmarks.hitpath.Comparison.Effort;
import io.blockring.benchmarks.hitpath.Window.Result;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What hits cost the server, beside nginx on the same file; see {@code benchmarks/hit-path.sh}. */
public final class HitPathBenchmark {
  private static final int RANGE = 64 << 10;
  private static final int CELL = 4 << 10;
  private static final int READERS = 8;
  private static final int STREAMS = 4;
  private static final String NGINX = "nginx tuned";
  private static final String USUAL = "nginx usual";
  private static final String VERIFIED = "node, verifying reader";
  private static final String PLAIN = "node, plain reader";
  private static final String S3 = "node, S3 port";

  private final Servers servers;
  private final Effort effort;
  private final Nginx tuned;
  private final Nginx usual;
  private final ServingNode node;
  private final Ranges blocks;
  private final Ranges ranges;
  private final Ranges cells;

  private HitPathBenchmark(Servers servers, Effort effort) throws Exception {
    this.servers = servers;
    this.effort = effort;
    this.tuned = servers.nginx(Nginx.Tuning.TUNED);
    this.usual = servers.nginx(Nginx.Tuning.USUAL);
    this.node = servers.plainNode();
    this.blocks = new Ranges(Fleet.BLOCK, servers.file().size());
    this.ranges = new Ranges(RANGE, servers.file().size());
    this.cells = new Ranges(CELL, servers.file().size());
  }

  /**
   * @param arguments a work folder, the processor of the servers or nothing, windows per side,
   *     milliseconds of each, and the names of the parts to run; none for all
   */
  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    try (Servers servers = new Servers(folder, 256, arguments[1])) {
      servers.printEnvironment();
      Effort effort =
          new Effort(Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]), 12);
      HitPathBenchmark benchmark = new HitPathBenchmark(servers, effort);
      new Scenarios()
          .with("blocks", _ -> benchmark.wholeBlocks())
          .with("cells", _ -> benchmark.cells())
          .with("s3", _ -> benchmark.s3())
          .with("members", benchmark::members)
          .with("signed", _ -> benchmark.signed())
          .with("young", _ -> benchmark.young())
          .with(
              "peers", own -> Downloads.fromPeers(own, servers, benchmark.tuned, effort.windows()))
          .with("cold", own -> Downloads.cold(own, servers))
          .with("mix", _ -> benchmark.rangesBesideStreams())
          .with("client", _ -> benchmark.javaClient())
          .with("fills", _ -> benchmark.besideFills())
          .with("many", _ -> benchmark.manyConnections())
          .with("secured", _ -> benchmark.secured())
          .with("credentials", _ -> benchmark.credentials())
          .run(folder, List.of(arguments).subList(4, arguments.length));
    }
  }

  private Side nginx(String name, Nginx nginx) {
    return new Side(
        name, nginx.pids(), HttpReader.file(Wire.plain(nginx.port()), "/" + Servers.OBJECT));
  }

  private Side side(String name, RangeReader.Source readers) {
    return new Side(name, node.pids(), readers);
  }

  private List<Side> all() throws IOException {
    List<Side> all =
        List.of(
            nginx(NGINX, tuned),
            nginx(USUAL, usual),
            side(VERIFIED, node.verified()),
            side(PLAIN, node.plain()));
    for (Side side : all) {
      requireRightBytes(side, blocks);
      requireRightBytes(side, cells);
    }
    return all;
  }

  private void requireRightBytes(Side side, Ranges some) throws IOException {
    try (RangeReader reader = side.readers().open(some)) {
      for (int i = 0; i < READERS; i++) {
        reader.read(i);
        Fleet.check(servers.file(), some.offset(i), reader.bytes());
      }
    }
  }

  private void wholeBlocks() throws Exception {
    Comparison all =
        Comparison.run("4 MiB hits", effort, List.of(new Load(blocks, READERS)), all());
    Goal.atMost(
        "4 MiB hit, verifying reader, server CPU per GB, of tuned nginx",
        all.ratio(VERIFIED, NGINX, Result::serverPerGb),
        1.05);
    Goal.atMost(
        "4 MiB hit, plain reader, server CPU per GB, of tuned nginx",
        all.ratio(PLAIN, NGINX, Result::serverPerGb),
        1.5);
  }

  private void cells() throws Exception {
    Comparison all =
        Comparison.run("4 KiB ranges", effort, List.of(new Load(cells, READERS)), all());
    Goal.atMost(
        "4 KiB range, verifying reader, server CPU per request, of tuned nginx",
        all.ratio(VERIFIED, NGINX, Result::serverPerRead),
        0.9);
    Goal.atMost(
        "4 KiB range, plain reader, server CPU per request, of tuned nginx",
        all.ratio(PLAIN, NGINX, Result::serverPerRead),
        1.0);
  }

  private Side overS3() {
    return side(S3, node.overS3(Wire.plain(node.node().ports().s3())));
  }

  private void s3() throws Exception {
    List<Side> sides = List.of(nginx(NGINX, tuned), overS3());
    for (Ranges each : List.of(cells, ranges, blocks)) {
      requireRightBytes(sides.getLast(), each);
      Load load = new Load(each, READERS);
      Goal.atMost(
          load.name() + " over S3, server CPU per request, of tuned nginx",
          Comparison.run("S3 hits", effort, List.of(load), sides)
              .ratio(S3, NGINX, Result::serverPerRead),
          each == blocks ? 1.2 : 1.25);
    }
    Downloads.warm(servers, node, tuned, effort.windows());
  }

  /** Two nodes have all blocks, as owners or as copies. One of them has to ask for the version. */
  private void members(Path folder) throws Exception {
    ClusterPlan plan = servers.plan(1, 1).withVolume(Fleet.VOLUME, servers.volume());
    try (Fleet fleet = Fleet.open(folder, List.of(), plan)) {
      List<Long> pids = fleet.pids();
      List<Side> sides = new ArrayList<>();
      for (LocalNode member : fleet.up()) {
        String path = "/" + Fleet.VOLUME + "/" + Servers.OBJECT;
        sides.add(
            new Side(member.name(), pids, HttpReader.file(Wire.plain(member.ports().s3()), path)));
        readAllBlocks(sides.getLast());
      }
      fleet.awaitStill("blockring_store_blocks");
      for (int turn = 0; turn < 8; turn++) { // The two nodes' compilers need both processors.
        Window.run(sides.get(turn % 2), List.of(new Load(cells, READERS)), 4_000);
      }
      servers.pin(pids);
      sides.add(nginx(NGINX, tuned));
      Comparison both =
          Comparison.run("S3 hits at two nodes", effort, List.of(new Load(cells, READERS)), sides);
      Goal.atMost(
          "4 KiB over S3 at the dearer of two nodes, CPU of both per request, of tuned nginx",
          Math.max(
              both.ratio("node-1", NGINX, Result::serverPerRead),
              both.ratio("node-2", NGINX, Result::serverPerRead)),
          1.25);
    }
  }

  private void readAllBlocks(Side side) throws IOException {
    try (RangeReader reader = side.readers().open(blocks)) {
      for (int block = 0; block < blocks.count(); block++) {
        reader.read(block);
      }
    }
  }

  private void signed() throws Exception {
    ServingNode keyed = servers.keyedNode();
    List<Side> sides =
        List.of(
            nginx(NGINX, tuned), new Side("node, S3 port, SigV4", keyed.pids(), keyed.signed()));
    for (Ranges each : List.of(cells, blocks)) {
      Comparison.run("S3 with signatures", effort, List.of(new Load(each, READERS)), sides);
    }
  }

  /** Restarts the node as a user starts it, and reads from it without a pause once it is ready. */
  private void young() throws Exception {
    // A restart leaves the blocks in the page cache. The host may have reclaimed them while idle.
    readAllBlocks(overS3());
    node.node().terminate(Duration.ofMinutes(1));
    long started = System.nanoTime();
    node.node().start(List.of(System.getProperty("blockring.launcher"), "serve"));
    node.node().awaitReady(Duration.ofMinutes(1));
    System.out.printf("ready %.1f s after the start%n", (System.nanoTime() - started) / 1e9);
    servers.pin(node.pids());
    Side side = overS3();
    List<Load> load = List.of(new Load(ranges, READERS));
    List<Double> rates = new ArrayList<>();
    for (int second : List.of(10, 40)) {
      Window.run(
          side,
          load,
          (int) Math.max(1, second * 1_000L - (System.nanoTime() - started) / 1_000_000));
      double age = (System.nanoTime() - started) / 1e9;
      rates.add(Window.run(side, load, 1_000).figures().getFirst().readsPerSecond());
      System.out.printf(
          "64 KiB over S3, %.1f s after the start: %.0f reads/s%n", age, rates.getLast());
    }
    Goal.atLeast(
        "throughput 10 s after the start, of that after 40 s",
        rates.getFirst() / rates.getLast(),
        0.5);
  }

  private void rangesBesideStreams() throws Exception {
    Comparison mixed =
        Comparison.run(
            "64 KiB ranges while 4 MiB streams run",
            effort,
            List.of(new Load(ranges, READERS), new Load(blocks, STREAMS)),
            List.of(nginx(NGINX, tuned), nginx(USUAL, usual), side(VERIFIED, node.verified())));
    Goal.atMost(
        "64 KiB range p99 beside 4 MiB streams, of tuned nginx",
        mixed.ratio(VERIFIED, NGINX, result -> result.figures().getFirst().p99()),
        0.5);
  }

  private void javaClient() throws Exception {
    String bare = "bare blocking reader";
    String client = "Java client, verifying";
    Comparison readers =
        Comparison.run(
            "4 MiB into a direct buffer",
            effort,
            List.of(new Load(blocks, READERS)),
            List.of(side(bare, node.verified()), side(client, node.javaClient())));
    Goal.atMost(
        "4 MiB, Java client CPU per GB with verification, of a bare blocking reader",
        readers.ratio(client, bare, Result::clientPerGb),
        1.5);
  }

  private void besideFills() throws Exception {
    servers.readColdObject(7L << 30);
    List<Load> load = List.of(new Load(ranges, 4, 1_000));
    List<Side> one = List.of(side(VERIFIED, node.verified()));
    Comparison quiet = Comparison.run("hits alone", effort, load, one);
    try (Fills fills = new Fills(node, 200)) {
      Comparison busy = Comparison.run("hits while fills come in", effort, load, one);
      System.out.printf("fills: %.0f MB/s%n", fills.megabytesPerSecond());
      Goal.atMost(
          "p99 of hits beside fills, of the same alone",
          busy.median(VERIFIED, result -> result.figures().getFirst().p99())
              / quiet.median(VERIFIED, result -> result.figures().getFirst().p99()),
          2);
    }
  }

  private void manyConnections() throws Exception {
    long before = node.node().rssBytes();
    Comparison.run(
        "1,000 connections",
        effort,
        List.of(new Load(ranges, 1_000)),
        List.of(nginx(NGINX, tuned), side(VERIFIED, node.verified())));
    System.out.printf(
        "node's resident memory: %d MiB before, %d MiB after%n",
        before >> 20, node.node().rssBytes() >> 20);
  }

  private void secured() throws Exception {
    ServingNode tls = servers.tlsNode("tls");
    List<Side> s3 =
        List.of(
            nginx(NGINX, tuned),
            overS3(),
            new Side(
                "nginx tuned, TLS",
                tuned.pids(),
                HttpReader.file(Wire.tls(tuned.tlsPort(), servers.trust()), "/" + Servers.OBJECT)),
            new Side(
                "node, S3 port, TLS",
                tls.pids(),
                tls.overS3(Wire.tls(tls.node().ports().s3(), servers.trust()))));
    for (Ranges each : List.of(blocks, cells)) {
      Comparison.run("S3 with and without TLS", effort, List.of(new Load(each, READERS)), s3);
    }
  }

  private void credentials() throws Exception {
    ServingNode tls = servers.tlsNode("mtls");
    ServingNode token = servers.tokenNode();
    List<Side> peers =
        List.of(
            side("block port, nothing", node.javaClient()),
            new Side("block port, token", token.pids(), token.javaClient()),
            new Side("block port, mutual TLS", tls.pids(), tls.javaClient()));
    for (Ranges each : List.of(blocks, cells)) {
      Comparison.run("block port, Java client", effort, List.of(new Load(each, READERS)), peers);
    }
  }
}
