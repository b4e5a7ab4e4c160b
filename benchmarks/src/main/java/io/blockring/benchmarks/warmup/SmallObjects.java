package io.blockring.benchmarks.warmup;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Objects of 10 KB a second: a warm-up beside {@code aws s3 sync}, in turns from one bucket. The
 * latter is as fast with some as with many, and gets a part of the objects.
 */
final class SmallObjects {
  private static final int BYTES = 10_000;
  private static final int ROUNDS = 3;
  private static final int MAX_SYNCED = 5_000;
  private static final String AWS_CONFIG =
      """
      [default]
      region = us-east-1
      s3 =
        max_concurrent_requests = 64
        max_queue_size = 10000
      """;

  /** One run of {@code aws s3 sync}, its start included, as the warm-up's is. */
  private record Synced(double seconds, double cpuSeconds) {}

  private SmallObjects() {}

  /** Small files below a folder. */
  static List<SampleFile> files(String folder, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> SampleFile.ofBytes("%s/%07d.json".formatted(folder, i), BYTES, i))
        .toList();
  }

  /**
   * @param aws the AWS CLI
   * @param objects warmed in each round
   */
  static void run(Path folder, Path aws, int objects) throws Exception {
    if (!Files.isExecutable(aws)) {
      System.err.println("warmup.sh: no AWS CLI at " + aws + ": set AWS_CLI");
      System.exit(72);
    }
    int synced = Math.min(objects, MAX_SYNCED);
    List<SampleFile> files = new ArrayList<>();
    for (int round = 1; round <= ROUNDS; round++) {
      files.addAll(files("small-" + round + "/synced", synced));
      files.addAll(files("small-" + round + "/rest", objects - synced));
    }
    GeneratedBucket bucket = GeneratedBucket.start("bench", files);
    List<Double> ratios = new ArrayList<>();
    List<Double> requests = new ArrayList<>();
    try (Fleet fleet = Fleet.open(folder, files, Fleet.nodes(3), bucket, 3)) {
      for (int round = 1; round <= ROUNDS; round++) {
        String prefix = "small-" + round;
        Synced sync = sync(aws, bucket, prefix + "/synced", folder.resolve(prefix), synced);
        OriginTraffic before = bucket.traffic();
        double cpuBefore = fleet.cpuSeconds();
        Warmed warmed = Warmed.up(fleet, prefix);
        OriginTraffic asked = bucket.traffic().since(before);
        double rate = warmed.verifiedObjects() / warmed.commandSeconds();
        ratios.add(rate / (synced / sync.seconds()));
        requests.add((double) asked.allRequests() / objects);
        System.out.printf(
            Locale.ROOT,
            "round %d: aws s3 sync of %d objects %.0f/s, warm-up of %d %.0f/s (%.1f s on the node,"
                + " %s), %d GET %d HEAD %d LIST; CPU ms an object: %.2f, nodes %.2f%n",
            round,
            synced,
            synced / sync.seconds(),
            objects,
            rate,
            warmed.seconds(),
            warmed.state(),
            asked.requests(Operation.GET),
            asked.requests(Operation.HEAD),
            asked.requests(Operation.LIST),
            1e3 * sync.cpuSeconds() / synced,
            1e3 * (fleet.cpuSeconds() - cpuBefore) / objects);
      }
    }
    Goal.atLeast("small: objects/s / those of aws s3 sync, median", new Spread(ratios).median(), 4);
    Goal.atMost("small: requests to the bucket / objects", new Spread(requests).median(), 1.01);
  }

  private static Synced sync(
      Path aws, GeneratedBucket bucket, String prefix, Path target, int objects)
      throws IOException, InterruptedException {
    Path config = Files.writeString(target.resolveSibling("aws-config"), AWS_CONFIG);
    String sync =
        "%s s3 sync s3://bench/%s/ %s --only-show-errors --endpoint-url %s"
            .formatted(aws, prefix, target, bucket.endpoint());
    ProcessBuilder command = new ProcessBuilder(sync.split(" "));
    command.environment().put("AWS_CONFIG_FILE", config.toString());
    command.environment().putAll(bucket.environment());
    double cpuBefore = endedChildrenSeconds();
    long begun = System.nanoTime();
    int exit = command.inheritIO().start().waitFor();
    double seconds = (System.nanoTime() - begun) / 1e9;
    try (var files = Files.list(target)) {
      long count = files.count();
      if (exit != 0 || count != objects) {
        throw new IOException(
            "aws s3 sync ended with " + exit + " after " + count + " of " + objects + " objects");
      }
    }
    return new Synced(seconds, endedChildrenSeconds() - cpuBefore);
  }

  /** Processor time of this process's children that have ended, in steps of 10 ms. */
  private static double endedChildrenSeconds() throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) / 100.0;
  }
}
