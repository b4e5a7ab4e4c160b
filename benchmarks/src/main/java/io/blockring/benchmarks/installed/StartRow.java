package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;
import static io.blockring.benchmarks.installed.Bench.MIB;

import io.blockring.benchmarks.Goal;
import io.blockring.demo.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** The row {@code start}: a node starts on very large stores. */
record StartRow(Bench bench) {
  private static final int DISKS = 8;

  void run() throws Exception {
    start("8 full disks of 7.68 TB", (int) (7.68e12 * 0.8 / (4 * MIB)), true);
    start("30 million small blocks", 30_000_000 / DISKS, false);
  }

  private void start(String name, int blocksPerDisk, boolean areLarge) throws Exception {
    Path stores = Files.createTempDirectory(bench.work(), "stores");
    StringJoiner disks = new StringJoiner(",");
    for (int disk = 0; disk < DISKS; disk++) {
      long budget = SparseStore.write(stores.resolve(disk + "/blockring"), blocksPerDisk, areLarge);
      disks.add("%s/%d:%dGiB".formatted(stores, disk, Math.ceilDiv(budget, GIB)));
    }
    try (Installation lone = bench.lone(disks.toString())) {
      Server server = lone.first();
      long start = System.nanoTime();
      Process node = server.startNode("");
      if (!server.awaitReady(node)) {
        System.out.println(
            name + ": the node ended: " + server.log("node").strip().lines().toList().getLast());
        Goal.atLeast(name + ", share of the blocks that the node has", 0, 0.999);
        return;
      }
      System.out.printf(
          Locale.ROOT, "%s: ready after %.1f s%n", name, (System.nanoTime() - start) / 1e9);
      double share = server.metric("blockring_store_blocks", "") / DISKS / blocksPerDisk;
      // The blocks have no bytes, so the scrub drops a few of them each second.
      Goal.atLeast(name + ", share of the blocks that the node has", share, 0.999);
      try (Stream<Path> open = Files.list(Path.of("/proc/" + node.pid() + "/fd"))) {
        Goal.atMost(name + ", open files", (double) open.count(), 19_999);
      }
    } finally {
      Programs.run("rm", "-rf", "" + stores);
    }
  }
}
