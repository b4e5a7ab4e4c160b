package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.MIB;

import io.blockring.benchmarks.Goal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The row {@code aistore}: curl reads from the S3 ports of our three nodes and of AIStore's three.
 */
record AistoreRow(Bench bench) {
  private static final List<Shape> SHAPES =
      List.of(
          new Shape("large", 8, Bench.scaled(64 * MIB), 8),
          new Shape("small", (int) Bench.scaled(1_600), 110_000, 32));

  /** The objects of a round, and how many are read at once. */
  private record Shape(String name, int count, long bytes, int streams) {
    String folder(int round) {
      return "peers/" + name + "/" + round + "/";
    }
  }

  @FunctionalInterface
  private interface Curl {
    String get(Server server, String key) throws IOException;
  }

  private record Cache(String name, List<Process> programs, Curl curl) {
    Side side(String work, Server server, Shape shape) {
      return new Side(
          work + ", " + name,
          programs,
          shape.count * shape.bytes,
          round -> read(server, shape, round, "/dev/null"));
    }

    void read(Server server, Shape shape, int round, String target) throws IOException {
      String printed =
          server.run(
              curl.get(server, shape.folder(round) + "[0-" + (shape.count - 1) + "]")
                  + " --http1.1 --tlsv1.3 --tls13-ciphers TLS_AES_128_GCM_SHA256 -m 100 --no-progress-meter"
                  + " -Z --parallel-immediate --parallel-max %d -o '%s' -w '%%{size_download}\\n'"
                      .formatted(shape.streams, target));
      if (!printed.equals((shape.bytes + "\n").repeat(shape.count))) {
        throw new IOException(
            name + " sent " + printed.lines().distinct().toList() + " bytes for " + shape);
      }
    }
  }

  private record Line(String name, long objectBytes, boolean isWarm, Rounds ours, Rounds theirs) {}

  void run() throws Exception {
    List<Line> lines = new ArrayList<>();
    try (Installation fleet = bench.fleet()) {
      int spare = bench.rounds(1);
      for (Shape shape : SHAPES) {
        for (int round = 0; round <= spare; round++) {
          bench.bucket().put(shape.folder(round), shape.count, shape.bytes);
        }
      }
      Cache ours = new Cache("Blockring", fleet.restart(""), Server::get);
      Aistore aistore = Aistore.start(bench.bucket(), fleet);
      List<Cache> both = List.of(ours, new Cache("AIStore", aistore.programs(), aistore::get));
      for (Shape shape : SHAPES) {
        for (Cache cache : both) {
          check(fleet, cache, shape, spare);
        }
        // AIStore has no compiler to wait for.
        long passes = Bench.scaled(Rounds.PASSING * Bench.GIB) / (shape.count * shape.bytes);
        // A node may keep copies of what its own server reads, so the warm reads use another one.
        Server other = fleet.servers().getLast();
        // These reads go the ways of the timed ones. Hits in the page cache would compile other
        // code.
        List<Server> readers = List.of(fleet.first(), fleet.servers().get(1), other, other);
        for (int round = spare + 1; round <= spare + passes / readers.size(); round++) {
          bench.bucket().put(shape.folder(round), shape.count, shape.bytes);
          for (Server server : readers) {
            Cost.dropPageCache();
            ours.read(server, shape, round, "/dev/null");
          }
        }
        lines.add(measure("cold", both, shape, fleet.first()));
        Line first = measure("warm, a server's first read", both, shape, other);
        lines.add(first);
        lines.add(measure("warm, its second read", both, shape, other));
        probe(other, shape, passes, first);
      }
    }
    print(lines);
  }

  /** Compares the bytes of a cold read, and of a warm read on each other server. */
  private void check(Installation fleet, Cache cache, Shape shape, int round)
      throws IOException, InterruptedException {
    List<String> names = IntStream.range(0, shape.count).mapToObj(Integer::toString).toList();
    for (Server server : fleet.servers()) {
      Path copies = Files.createTempDirectory(fleet.folder(), "copies");
      cache.read(server, shape, round, copies + "/#1");
      bench.reader().readAll(copies, names, shape.bytes);
      server.run("rm -r " + copies);
    }
  }

  private Line measure(String state, List<Cache> caches, Shape shape, Server server)
      throws IOException, InterruptedException {
    String name = shape.name + " objects, " + state;
    List<Side> sides = caches.stream().map(cache -> cache.side(name, server, shape)).toList();
    List<Rounds> rounds = bench.measure(1, sides);
    return new Line(name, shape.bytes, !state.equals("cold"), rounds.getFirst(), rounds.getLast());
  }

  /** Measures the bare work of a server's first read. */
  private void probe(Server server, Shape shape, long passes, Line first)
      throws IOException, InterruptedException {
    Process process = BareObjects.start(server);
    Cache probe =
        new Cache("the probe", List.of(process), (_, key) -> BareObjects.get(key, shape.bytes));
    for (int pass = 0; pass < passes; pass++) {
      probe.read(server, shape, 0, "/dev/null");
    }
    Side side = probe.side(shape.name + " objects, warm", server, shape);
    Rounds bare = bench.measure(1, List.of(side)).getFirst();
    System.out.printf(
        Locale.ROOT,
        "%s, the probe's speed / AIStore = %.2f%n",
        first.name,
        bare.speed() / first.theirs.speed());
    process.destroyForcibly().waitFor();
  }

  private static void print(List<Line> lines) {
    System.out.printf(
        "%n| at the S3 port | Blockring: MB/s | objects/s | CPU-s/GB | AIStore: MB/s | objects/s | CPU-s/GB |%n|---|%s%n",
        "--:|".repeat(6));
    for (Line line : lines) {
      System.out.print("| " + line.name + " |");
      for (Rounds side : List.of(line.ours, line.theirs)) {
        System.out.printf(
            Locale.ROOT,
            " %,.0f | %,.1f | %.2f |",
            side.speed() * 1e3,
            side.speed() * 1e9 / line.objectBytes,
            side.cpu());
      }
      System.out.println();
    }
    System.out.println();
    double fetched = 0;
    for (Line line : lines.stream().filter(Line::isWarm).toList()) {
      Goal.atLeast(line.name + ", speed / AIStore", line.ours.speed() / line.theirs.speed(), 1);
      fetched += line.ours.bucketBytes() + line.theirs.bucketBytes();
    }
    Goal.atMost("warm objects of both caches, bytes from the bucket", fetched, 0);
  }
}
