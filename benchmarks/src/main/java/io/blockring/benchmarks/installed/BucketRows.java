package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.benchmarks.Goal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The row {@code cold}, whose bytes come from the bucket. */
record BucketRows(Bench bench) {

  void coldStream() throws Exception {
    List<String> keys = bench.objects("cold-", Rounds.PASSING);
    try (Installation lone = bench.lone(Installation.DISK);
        Probe probe = Probe.start(bench)) {
      List<Process> node = lone.restart("");
      Server.Mount ours = lone.first().mount("");
      OtherMounts others = new OtherMounts(bench.bucket(), lone);
      Server.Mount s3fs = others.s3fs("ro,kernel_cache,parallel_count=8");
      List<Side> sides = new ArrayList<>();
      sides.add(
          new Side(
              "cold, blockring",
              ours.with(node),
              GIB,
              round -> bench.reader().read(ours.directory().resolve(keys.get(round)), GIB)));
      sides.add(
          new Side(
              "cold, s3fs",
              List.of(s3fs.process()),
              GIB,
              round -> bench.reader().read(s3fs.directory().resolve(keys.get(round)), GIB)));
      if (OtherMounts.hasJuicefs()) {
        Server.Mount juicefs =
            others.juicefsWith(keys.stream().collect(Collectors.toMap(key -> key, _ -> GIB)));
        sides.add(
            new Side(
                "cold, juicefs",
                List.of(juicefs.process()),
                GIB,
                round ->
                    CheckedReader.checksum(juicefs.directory().resolve(keys.get(round)), GIB)));
      }
      Path bare = probe.mount();
      sides.add(
          new Side(
              "probe, stream",
              List.of(probe.process()),
              GIB,
              round -> bench.reader().read(bare.resolve(keys.get(round)), GIB)));
      List<Rounds> all = new ArrayList<>(bench.measure(Rounds.PASSING, sides));
      double bareSpeed = all.removeLast().speed();
      System.out.printf(
          Locale.ROOT,
          "the probe's speed / the best other = %.2f%n",
          bareSpeed / fastestOther(all));
      double cheapest = all.stream().skip(1).mapToDouble(Rounds::cpu).min().orElseThrow();
      Goal.atLeast(
          "cold stream, speed / the best other", all.getFirst().speed() / fastestOther(all), 1.2);
      Goal.atMost("cold stream, CPU / the best other", all.getFirst().cpu() / cheapest, 1.4);
    }
  }

  private static double fastestOther(List<Rounds> all) {
    return all.stream().skip(1).mapToDouble(Rounds::speed).max().orElseThrow();
  }
}
