package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.benchmarks.Goal;
import java.util.List;

/**
 * The row {@code fill}: three nodes with TLS fetch large files, in turns with the bare work. Each
 * way begins with new processes and empty disks.
 */
record FillRow(Bench bench) {
  void run() throws Exception {
    List<String> keys = bench.objects("fill/", Rounds.PASSING);
    throughMount(keys);
    warmUp(keys);
  }

  private void throughMount(List<String> keys) throws Exception {
    try (Installation fleet = bench.fleet();
        Probe probe = Probe.start(bench, fleet.first())) {
      List<Process> nodes = fleet.restart("");
      Server.Mount mount = fleet.first().mount("");
      Side ours =
          new Side(
              "fill, mount",
              mount.with(nodes),
              GIB,
              round -> bench.reader().read(mount.directory().resolve(keys.get(round)), GIB));
      List<Rounds> all =
          bench.measure(
              Rounds.PASSING, List.of(ours, probe.side("fill", GIB), probe.side("save", GIB)));
      double transfer = all.stream().skip(1).mapToDouble(Rounds::cpu).sum();
      Goal.atMost("fill, mount, CPU in transfers", all.getFirst().cpu() / transfer, 2);
    }
  }

  private void warmUp(List<String> keys) throws Exception {
    try (Installation fleet = bench.fleet();
        Probe probe = Probe.start(bench, fleet.first())) {
      Side ours =
          new Side("fill, warm-up", fleet.restart(""), GIB, round -> fleet.warm(keys.get(round)));
      List<Rounds> both = bench.measure(Rounds.PASSING, List.of(ours, probe.side("fill", GIB)));
      Goal.atMost(
          "fill, warm-up, CPU / the probe's fill",
          both.getFirst().cpu() / both.getLast().cpu(),
          1.8);
    }
  }
}
