package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.benchmarks.Goal;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * The row {@code tls}: large files from three warm nodes, beside the bare work. Each way begins
 * with new processes and reads each object once, so that no local copy serves it.
 */
record TlsRow(Bench bench) {
  /** The bare work at both ends: the probe's fill plus its save. */
  record Transfer(double cpu, double heapPerByte) {}

  void run() throws Exception {
    List<String> keys = bench.objects("tls/", Rounds.PASSING);
    try (Installation fleet = bench.fleet()) {
      Server server = fleet.first();
      fleet.restart("");
      fleet.warm("tls");

      List<Process> nodes = fleet.restart("");
      Server.Mount mount = server.mount("");
      Rounds files =
          measure(
              "TLS, mount",
              mount.with(nodes),
              round -> bench.reader().read(mount.directory().resolve(keys.get(round)), GIB));
      // Between the two ways, the probe is near in time to both.
      Transfer transfer = probe();
      Rounds objects =
          measure(
              "TLS, S3 port",
              fleet.restart(""),
              round -> CheckedReader.download(server, server.get(keys.get(round))));
      bench.reader().check(server, server.get(keys.getLast()));

      goals("TLS, mount", files, transfer, 1.5);
      goals("TLS, S3 port", objects, transfer, 2);
    }
  }

  private Rounds measure(String name, List<Process> programs, Side.Work work)
      throws IOException, InterruptedException {
    return bench.measure(Rounds.PASSING, List.of(new Side(name, programs, GIB, work))).getFirst();
  }

  private static void goals(String name, Rounds rounds, Transfer transfer, double maxTransfers) {
    Goal.atMost(name + ", CPU in transfers", rounds.cpu() / transfer.cpu, maxTransfers);
    Goal.atMost(name + ", bytes read from files for each byte", rounds.fileReadsPerByte(), 1.05);
    Goal.atMost(
        name + ", heap for each byte",
        rounds.perByte(Counts.Kind.HEAP),
        Math.max(0.02, 2 * transfer.heapPerByte));
    Goal.atMost(
        name + ", CPU-s/GB of the first GiB after a start",
        rounds.first().cpuSecondsPerGigabyte(),
        6);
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
