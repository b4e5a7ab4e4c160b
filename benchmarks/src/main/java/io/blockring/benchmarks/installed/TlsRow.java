package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The row {@code tls}: large files from three warm nodes, beside the bare work. Each way begins
 * with new processes and reads each object once, so that no local copy serves it.
 */
record TlsRow(Bench bench) {
  /** The first GiB is a median too, so it needs more starts than the one before the rounds. */
  private static final int EARLIER_STARTS = Rounds.COUNTED - 1;

  /** The bare work at both ends: the probe's fill plus its save. */
  record Transfer(double cpu, double heapPerByte) {}

  /** A way to read. It starts new processes, which read one key in each round. */
  @FunctionalInterface
  private interface Way {
    Side start(List<String> keys) throws IOException, InterruptedException;
  }

  /** The rounds after the last start, and the CPU-s/GB of the first GiB after each start. */
  private record Result(String name, Rounds rounds, Spread firstCpu) {}

  void run() throws Exception {
    List<String> keys = bench.objects("tls/", Rounds.PASSING + EARLIER_STARTS);
    try (Installation fleet = bench.fleet()) {
      Server server = fleet.first();
      fleet.restart("");
      fleet.warm("tls");
      Result files = measure(keys, some -> throughMount(fleet, some));
      // Between the two ways, the probe is near in time to both.
      Transfer transfer = probe();
      Result objects = measure(keys, some -> throughS3Port(fleet, some));
      bench.reader().check(server, server.get(keys.getLast()));
      goals(files, transfer, 1.5);
      goals(objects, transfer, 2);
    }
  }

  private Side throughMount(Installation fleet, List<String> keys)
      throws IOException, InterruptedException {
    List<Process> nodes = fleet.restart("");
    Server.Mount mount = fleet.first().mount("");
    return new Side(
        "TLS, mount",
        mount.with(nodes),
        GIB,
        round -> bench.reader().read(mount.directory().resolve(keys.get(round)), GIB));
  }

  private static Side throughS3Port(Installation fleet, List<String> keys)
      throws IOException, InterruptedException {
    Server server = fleet.first();
    return new Side(
        "TLS, S3 port",
        fleet.restart(""),
        GIB,
        round -> CheckedReader.download(server, server.get(keys.get(round))));
  }

  private Result measure(List<String> keys, Way way) throws IOException, InterruptedException {
    List<Double> firstCpu = new ArrayList<>();
    for (String key : keys.subList(0, EARLIER_STARTS)) {
      Side young = way.start(List.of(key));
      firstCpu.add(Cost.of(young, () -> young.work().run(0)).cpuSecondsPerGigabyte());
    }
    Side side = way.start(keys.subList(EARLIER_STARTS, keys.size()));
    Rounds rounds = bench.measure(Rounds.PASSING, List.of(side)).getFirst();
    firstCpu.add(rounds.first().cpuSecondsPerGigabyte());
    Spread starts = new Spread(firstCpu);
    System.out.println("  the first GiB after each start: " + starts.format("%.2f") + " CPU-s/GB");
    return new Result(side.name(), rounds, starts);
  }

  private static void goals(Result result, Transfer transfer, double maxTransfers) {
    String name = result.name;
    Rounds rounds = result.rounds;
    Goal.atMost(name + ", CPU in transfers", rounds.cpu() / transfer.cpu, maxTransfers);
    Goal.atMost(name + ", bytes read from files for each byte", rounds.fileReadsPerByte(), 1.05);
    Goal.atMost(
        name + ", heap for each byte",
        rounds.perByte(Counts.Kind.HEAP),
        Math.max(0.02, 2 * transfer.heapPerByte));
    Goal.atMost(name + ", CPU-s/GB of the first GiB after a start", result.firstCpu.median(), 6);
    Goal.atMost(name + ", bytes from the bucket", rounds.bucketBytes(), 0);
  }

  /** Measures {@link BareWork} as the product is measured. */
  Transfer probe() throws IOException, InterruptedException {
    try (Probe probe = Probe.start(bench)) {
      List<Rounds> both =
          bench.measure(Rounds.PASSING, List.of(probe.side("fill", GIB), probe.side("save", GIB)));
      bench.reader().read(probe.file(), GIB);
      Transfer transfer =
          new Transfer(
              both.stream().mapToDouble(Rounds::cpu).sum(),
              both.stream().mapToDouble(one -> one.perByte(Counts.Kind.HEAP)).sum());
      System.out.printf(
          Locale.ROOT,
          "one transfer: %.2f CPU-s/GB, heap %.4f%n",
          transfer.cpu,
          transfer.heapPerByte);
      return transfer;
    }
  }
}
