package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Eight mounts, as on eight hosts, start to read one file that only the bucket has. */
final class MountCrowd {
  private static final int MOUNTS = 8;
  private static final int NODES = 3;

  private MountCrowd() {}

  static void run(Path work, int mib) throws Exception {
    SampleFile file = SampleFile.ofBytes("model.bin", (long) mib << 20, 1);
    try (Fleet fleet = Fleet.open(work, List.of(file), Fleet.nodes(NODES));
        MountedBy.Group mounts = new MountedBy.Group();
        ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int host = 0; host < MOUNTS; host++) {
        mounts.add(MountedBy.withCopies(work.resolve("host-" + host), fleet.node(1)));
      }
      double[] sent = new double[NODES];
      sentSince(fleet, sent);
      List<Future<Work.Cost>> readers =
          mounts.all().stream()
              .map(mount -> threads.submit(() -> Work.ONE_STREAM.run(mount.file(file.path()))))
              .toList();
      List<Double> seconds = new ArrayList<>();
      while (!readers.stream().allMatch(Future::isDone)) {
        Thread.sleep(1_000);
        DoubleSummaryStatistics owners = sentSince(fleet, sent);
        if (owners.getSum() >= Fleet.BLOCK) {
          seconds.add(owners.getMax() / owners.getAverage());
          System.out.printf(
              Locale.ROOT,
              "%5.0f MB, busiest owner / mean %.2f%n",
              owners.getSum() / 1e6,
              seconds.getLast());
        }
      }
      for (Future<Work.Cost> reader : readers) {
        reader.get();
      }
      DoubleSummaryStatistics sum = Arrays.stream(sent).summaryStatistics();
      Goal.atMost(
          "crowd: bucket bytes / file",
          (double) fleet.traffic().objectBytes() / file.size(),
          1.005);
      Goal.atMost("crowd: bytes to a mount / file", sum.getSum() / MOUNTS / file.size(), 1.005);
      Goal.atMost("crowd: busiest owner / mean, in the sum", sum.getMax() / sum.getAverage(), 1.15);
      Goal.atMost("crowd: busiest owner / mean, median second", new Spread(seconds).median(), 1.15);
      Goal.atMost("crowd: busiest owner / mean, worst second", Collections.max(seconds), 1.15);
    }
  }

  /** The bytes that each node has sent since the last call, which left its totals in the array. */
  private static DoubleSummaryStatistics sentSince(Fleet fleet, double[] totals)
      throws IOException, InterruptedException {
    DoubleSummaryStatistics owners = new DoubleSummaryStatistics();
    for (int i = 0; i < totals.length; i++) {
      double total = fleet.metric(fleet.node(i + 1), "blockring_delivered_bytes_total");
      owners.accept(total - totals[i]);
      totals[i] = total;
    }
    return owners;
  }
}
