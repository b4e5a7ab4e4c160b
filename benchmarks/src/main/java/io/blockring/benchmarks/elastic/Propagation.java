package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Request;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.S3Reader;
import io.blockring.demo.SampleFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** How soon all nodes learn of a change made at one: a weight, a volume, an object. */
final class Propagation {
  private static final int TIMES = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private Propagation() {}

  static void propagation(Path folder) throws Exception {
    SampleFile file = SampleFile.ofBytes("file.bin", 100_000, 0);
    GeneratedBucket bucket = GeneratedBucket.start("bench", List.of(file));
    try (Fleet fleet = Fleet.open(folder, List.of(file), Fleet.nodes(5), bucket, 5)) {
      awaitRead(fleet, Fleet.VOLUME, file);
      double weight = 0;
      double volume = 0;
      double change = 0;
      for (int i = 1; i <= TIMES; i++) {
        weight = Math.max(weight, weight(fleet, 10 + i));
        volume = Math.max(volume, volume(fleet, bucket, i, file));
        file = SampleFile.ofBytes(file.path(), 100_000 + i, i);
        bucket.put(file);
        change = Math.max(change, change(fleet, file));
      }
      System.out.printf("longest of %d times, from the request%n", TIMES);
      Goal.atMost("propagation: seconds until all nodes have a weight", weight, 2);
      Goal.atMost("propagation: seconds until all nodes serve a declared volume", volume, 2);
      Goal.atMost("propagation: seconds until all nodes serve a changed object", change, 5);
    }
  }

  private static double weight(Fleet fleet, int weight) throws Exception {
    Set<String> before = rings(fleet);
    long begun = System.nanoTime();
    String body = "{\"weight\": %d}".formatted(weight);
    ClusterStatus.ask(fleet.node(1), Request.post(body, "nodes", "node-2", "weight"));
    Await.until(
        "all have the new ring",
        TIMEOUT,
        () -> {
          Set<String> rings = rings(fleet);
          return rings.size() == 1 && !rings.equals(before) ? null : "rings: " + rings;
        });
    return secondsSince(begun);
  }

  private static Set<String> rings(Fleet fleet) throws CommandFailure {
    Set<String> rings = new HashSet<>();
    for (LocalNode node : fleet.up()) {
      rings.add(ClusterStatus.status(node).text("ringFingerprint"));
    }
    return rings;
  }

  /** With blocks of its own size: else it would share those of the other volumes. */
  private static double volume(Fleet fleet, GeneratedBucket bucket, int number, SampleFile file)
      throws Exception {
    String declared =
        """
        {"settings": {"origin.url": "s3://bench", "origin.endpoint": "%s", "origin.pathStyle": true,
          "blockBytes": "%dKiB"}}\
        """
            .formatted(bucket.endpoint(), 256 << number);
    String name = "more-" + number;
    long begun = System.nanoTime();
    ClusterStatus.ask(fleet.node(1), Request.put(declared, "volumes", name));
    awaitRead(fleet, name, file);
    return secondsSince(begun);
  }

  private static double change(Fleet fleet, SampleFile file) throws Exception {
    String event =
        """
        {"Records": [{"eventName": "s3:ObjectCreated:Put",
          "s3": {"bucket": {"name": "bench"}, "object": {"key": "%s"}}}]}\
        """
            .formatted(file.path());
    long begun = System.nanoTime();
    ClusterStatus.ask(fleet.node(1), Request.post(event, "events"));
    awaitRead(fleet, Fleet.VOLUME, file);
    return secondsSince(begun);
  }

  private static void awaitRead(Fleet fleet, String volume, SampleFile file)
      throws InterruptedException {
    for (LocalNode node : fleet.up()) {
      S3Reader reader = new S3Reader(node.s3Endpoint());
      Await.until(
          node.name() + " answers with " + file,
          TIMEOUT,
          () -> {
            ByteBuffer bytes = reader.read(volume, file.path(), 0, (int) file.size()).bytes();
            return file.firstDifference(0, bytes) < 0 ? null : "other bytes";
          });
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
