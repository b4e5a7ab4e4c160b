package io.blockring.benchmarks.installed;

import io.blockring.benchmarks.Goal;
import io.blockring.client.peer.LocalSocket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The row {@code small}: shuffled epochs over small files, from three warm nodes with TLS and from
 * JuiceFS's own cache.
 */
record SmallRow(Bench bench) {
  private static final List<Long> SIZES = List.of(110_000L, 315_000L);

  /** Of each size. A round of both sizes then has a little more than 1 GiB. */
  private static final int FILES = 2_600;

  private static final int FOLDERS = 5;

  void run() throws Exception {
    Map<String, Long> sizes = new HashMap<>();
    for (long bytes : SIZES) {
      epoch(bytes, 0).forEach(key -> sizes.put(bench.bucket().put(key, bytes), bytes));
    }
    try (Installation fleet = bench.fleet()) {
      List<Process> nodes = fleet.restart("");
      // Millions of files get no local copies. So the node says that it keeps none of these either.
      fleet.first().run("truncate -s0 " + LocalSocket.ofHost().keeperFile());
      Server.Mount mount = fleet.first().mount("");
      Server.Mount juicefs = new OtherMounts(bench.bucket(), fleet).juicefsWith(sizes);
      // Filling a cache is mostly waiting for the bucket, so both sizes fill at once.
      Together.run(
          Thread.ofPlatform(),
          SIZES.size(),
          size -> {
            long bytes = SIZES.get(size);
            fleet.warm("small/" + bytes);
            bench.reader().readAll(juicefs.directory(), epoch(bytes, 0), bytes);
          });
      List<Side> sides = new ArrayList<>();
      for (long bytes : SIZES) {
        sides.add(side(mount, nodes, bytes));
        sides.add(side(juicefs, List.of(), bytes));
      }
      Iterator<Rounds> all = bench.measure(Rounds.PASSING, sides).iterator();
      for (long bytes : SIZES) {
        goals(bytes, all.next(), all.next());
      }
    }
  }

  private Side side(Server.Mount mount, List<Process> nodes, long bytes) {
    return new Side(
        name(bytes) + ", " + mount.name(),
        mount.with(nodes),
        FILES * bytes,
        round -> bench.reader().readAll(mount.directory(), epoch(bytes, round), bytes));
  }

  private static List<String> epoch(long bytes, int round) {
    List<String> keys = new ArrayList<>();
    for (int file = 0; file < FILES; file++) {
      keys.add("small/" + bytes + "/" + file % FOLDERS + "/" + file + ".jpg");
    }
    Collections.shuffle(keys, new SplittableRandom(round));
    return keys;
  }

  private static void goals(long bytes, Rounds ours, Rounds theirs) {
    ours.printPerFile(bytes);
    theirs.printPerFile(bytes);
    Goal.atMost(name(bytes) + ", CPU for a file / JuiceFS", ours.cpu() / theirs.cpu(), 1.5);
    Goal.atMost(
        name(bytes) + ", bytes from the bucket", ours.bucketBytes() + theirs.bucketBytes(), 0);
  }

  private static String name(long bytes) {
    return "small, " + bytes / 1_000 + " KB";
  }
}
