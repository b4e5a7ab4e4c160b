package io.blockring.benchmarks.dataset;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.dataset.Release.Port;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.OriginTraffic;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * The row "deep": one key under five folders, among 1,000 others, is read once in two periods. It
 * has a bucket of its own, so it can run beside other rows. A read is charged with all requests
 * until the next read, so that checks in the background count too.
 */
final class DeepKey {
  private static final ImageNames FILES = new ImageNames("a/b/c/d/", 1000, 1000, 1);
  private static final int LEAST_READS = 3;

  private final Port port;
  private final Release release;
  private final Duration pause;
  private final GeneratedBucket bucket;
  private final FutureTask<Long> mostRequests = new FutureTask<>(this::read);
  private final CountDownLatch ending = new CountDownLatch(1);

  DeepKey(Port port, Release release, Duration period) throws IOException {
    this.port = port;
    this.release = release;
    this.pause = period.multipliedBy(2);
    this.bucket = release.addBucket("deep-" + port, FILES, false);
  }

  void start() {
    Thread.ofPlatform().daemon().start(mostRequests);
  }

  /** Prints the goal, as soon as two reads after the first have been counted. */
  void finish() throws InterruptedException, ExecutionException {
    ending.countDown();
    Goal.atMost(
        "deep, " + port + ": most requests for a read", mostRequests.get().doubleValue(), 2);
  }

  private long read() throws IOException, InterruptedException {
    long most = 0;
    for (int number = 1; ; number++) {
      OriginTraffic before = bucket.traffic();
      // Each read has a new connection, because a node closes those that are idle.
      try (Reader reader = release.readers(port, bucket.name()).get()) {
        reader.read(FILES.file(FILES.count() / 2));
      }
      if (number <= LEAST_READS) {
        Thread.sleep(pause);
      } else if (ending.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
        return most;
      }
      OriginTraffic asked = bucket.traffic().since(before);
      Release.say("deep, %s, read %d: %s", port, number, WarmSet.requests(asked));
      if (number > 1) {
        most = Math.max(most, asked.allRequests());
      }
    }
  }
}
