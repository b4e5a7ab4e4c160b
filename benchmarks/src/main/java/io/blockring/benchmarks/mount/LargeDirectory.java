package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Everyday tools on one large directory, checked against a native copy. Every tenth file has 10 KB;
 * the others are empty.
 */
final class LargeDirectory {
  /**
   * In all commands, $0 is the mounted directory, $1 is the number of files, and the native copy is
   * called native.
   */
  private static final String PREPARE =
      "git init -q --bare git && git --git-dir git --work-tree native -c core.compression=0 add ."
          + " && cd native && ls | xargs sha256sum >../sums";

  private static final List<String> TOOLS =
      List.of(
          "df -t fuse.blockring $0",
          "find $0 -type f -size -11k | wc -l | grep -qx $1",
          "(cd $0 && sha256sum -c --quiet) <sums",
          "cp -r $0 copy && diff -r copy native",
          "rsync -rcni --delete $0/ native/ | cmp - /dev/null",
          "tar -cC $0 . | tar -xO | cmp - <(cd native && ls | xargs cat)",
          "git --git-dir git --work-tree $0 status -s | grep -c '^A  ' | grep -qx $1");

  private LargeDirectory() {}

  static void run(Path work, int count) throws IOException, InterruptedException {
    List<SampleFile> files =
        IntStream.range(0, count)
            .mapToObj(
                i ->
                    SampleFile.ofBytes(
                        "native/image-%07d.jpeg".formatted(i), i % 10 == 0 ? 10_000 : 0, i))
            .toList();
    SmallFileRows.write(files, work);
    shell(work, PREPARE, work, count);
    try (Fleet fleet =
            Fleet.open(work, files, Fleet.nodes(1), GeneratedBucket.start("bench", files), 1);
        MountedBy mount = MountedBy.blockring(work, fleet.node(1))) {
      for (String tool : TOOLS) {
        OriginTraffic before = fleet.traffic();
        double cpuBefore = mount.cpuSeconds();
        long start = System.nanoTime();
        shell(work, tool, mount.file("native"), count);
        System.out.printf(
            Locale.ROOT,
            "%6.1f s, mount %5.1f CPU-s, peak %3.0f MiB, %5d bucket requests: %s%n",
            (System.nanoTime() - start) / 1e9,
            mount.cpuSeconds() - cpuBefore,
            mount.peakRssMib(),
            fleet.traffic().since(before).allRequests(),
            tool);
      }
      Goal.atMost("tools: peak RSS, MiB", mount.peakRssMib(), 250);
    }
  }

  private static void shell(Path work, String command, Path directory, int count)
      throws IOException {
    Programs.run(
        "env",
        "-C",
        "" + work,
        "bash",
        "-o",
        "pipefail",
        "-c",
        command,
        "" + directory,
        "" + count);
  }
}
