package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;
import static io.blockring.benchmarks.installed.Bench.MIB;

import io.blockring.benchmarks.Goal;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.demo.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * The rows {@code flight}, {@code window} and {@code stop}: how far reads run ahead of their
 * readers.
 */
record ReadAheadRows(Bench bench) {
  private static final String LARGE_HOST = "-XX:ActiveProcessorCount=128 -XX:MaxRAM=2t";
  private static final String READ = "dd bs=1M of=/dev/null if=";
  private static final Duration TRICKLE = Duration.ofSeconds(15);

  void blocksInFlight() throws Exception {
    String get = bench.bucket().put("flight/get", 4 * GIB);
    String file = bench.bucket().put("flight/file", 5 * GIB);
    String warmed = bench.bucket().put("flight/warmed", 4 * GIB);
    try (Installation lone = bench.lone(Installation.DISK)) {
      Server server = lone.first();
      lone.restart(LARGE_HOST);
      goal("one GET", server, 0, server.get(get) + " -o /dev/null");
      lone.restart(LARGE_HOST);
      Path path = server.mount(LARGE_HOST).directory().resolve(file);
      goal("a mount's reader after 1 GiB", server, GIB, READ + path);
      lone.restart(LARGE_HOST);
      goal("a warm-up", server, 0, server.cachectl("warmup /models/" + warmed + " --wait"));
    }
  }

  private void goal(String name, Server server, long trickleFrom, String command) throws Exception {
    Goal.atLeast("blocks in flight for " + name, peak(name, server, trickleFrom, command), 128);
  }

  void window() throws Exception {
    String file = bench.bucket().put("window/file", 5 * GIB);
    int one = peakOfMount(bench.lone(Installation.DISK), file);
    int three = peakOfMount(bench.fleet(), file);
    System.out.println("blocks in flight: " + one + " on one node, " + three + " on three");
    Goal.atLeast(
        "requests in flight over a trickling bucket, three nodes beside one",
        (double) three / one,
        1);
  }

  /** Closes the installation. */
  private int peakOfMount(Installation installation, String file) throws Exception {
    try (installation) {
      installation.restart("");
      Server server = installation.first();
      return peak(
          "a mount's reader", server, GIB, READ + server.mount("").directory().resolve(file));
    }
  }

  /** Returns the most blocks that trickled at once. Two requests for one block count as one. */
  private int peak(String name, Server server, long trickleFrom, String command) throws Exception {
    Await.until(
        "no body trickles",
        TRICKLE,
        () -> bench.bucket().tricklingBlocks() == 0 ? null : "one does");
    bench.bucket().trickleFrom(trickleFrom);
    Process reader = server.start("reader", command);
    Await.until(
        name + " asks the bucket",
        Duration.ofMinutes(2),
        () -> bench.bucket().tricklingBlocks() > 0 ? null : server.log("reader"));
    int peak = 0;
    for (long end = System.nanoTime() + TRICKLE.toNanos(); System.nanoTime() - end < 0; ) {
      peak = Math.max(peak, bench.bucket().tricklingBlocks());
      Thread.sleep(100);
    }
    reader.destroyForcibly();
    bench.bucket().trickleFrom(Long.MAX_VALUE);
    return peak;
  }

  void readersThatStop() throws Exception {
    List<Long> stops = List.of(4096L, MIB, 5 * MIB, 16 * MIB, 64 * MIB, 256 * MIB);
    stops.forEach(bytes -> bench.bucket().put("stop/mount-" + bytes, 4 * GIB));
    stops.forEach(bytes -> bench.bucket().put("stop/client-" + bytes, 4 * GIB));
    try (Installation lone = bench.lone(Installation.DISK)) {
      lone.restart("");
      Path directory = lone.first().mount("").directory();
      excess(
          "a mount",
          stops,
          bytes -> bench.reader().read(directory.resolve("stop/mount-" + bytes), bytes));
      CacheClientSettings settings =
          CacheClientSettings.of(
              PeerCredentials.ofToken(lone.first().etc().resolve("reader.token")),
              ControlAddress.parse("127.0.0.1:7072"));
      try (CacheClient client = CacheClient.connect(settings)) {
        excess(
            "the Java client",
            stops,
            bytes -> bench.reader().read(client, "stop/client-" + bytes, bytes));
      }
    }
  }

  @FunctionalInterface
  private interface Reader {
    void read(long bytes) throws Exception;
  }

  private void excess(String name, List<Long> stops, Reader reader) throws Exception {
    double most = Double.NEGATIVE_INFINITY;
    for (long bytes : stops) {
      long before = bench.bucket().sentBytes();
      reader.read(bytes);
      for (long sent = -1; sent != bench.bucket().sentBytes(); Thread.sleep(1_000)) {
        sent = bench.bucket().sentBytes();
      }
      double fetched = (double) (bench.bucket().sentBytes() - before) / MIB;
      System.out.printf(
          Locale.ROOT, "%s read %,d bytes and fetched %.1f MiB%n", name, bytes, fetched);
      most = Math.max(most, fetched - 2.0 * bytes / MIB);
    }
    Goal.atMost("MiB that " + name + " fetched beyond twice what it read", most, 16);
  }
}
