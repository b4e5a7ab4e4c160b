package io.blockring.benchmarks.installed;

import java.nio.file.Path;

/** Prints what {@code cachectl bench} says on one of three new servers with TLS. It has no goal. */
record CommandRow(Bench bench) {
  void run() throws Exception {
    bench.bucket().put("bench/large/", 2, Bench.GIB);
    bench.bucket().put("bench/small/", 900, 110_000);
    try (Installation fleet = bench.fleet()) {
      SaveRows.startWritable(fleet);
      Server first = fleet.first();
      Path mounted = first.mountWritable().inside();
      System.out.print(first.run(first.cachectl("bench " + mounted.resolve("bench"))));
    }
  }
}
