package io.blockring.benchmarks.listing;

import io.blockring.benchmarks.Goal;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.warmup.listing.ListingImport;
import io.blockring.warmup.listing.ListingIndex;
import io.blockring.wire.v1.Import;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Imports a data set's names, twice, and lists from the index. The bucket is a {@link
 * ListingServer} in a process of its own; a bare client that knows beforehand where to divide the
 * names asks it for the same pages, as many at once, and drops them.
 */
public final class ImportBenchmark {
  private static final int LISTINGS = 500;

  private ImportBenchmark() {}

  /** Arguments: a folder, objects, milliseconds that a page takes. */
  public static void main(String[] arguments) throws Exception {
    ImageNames names = new ImageNames(Integer.parseInt(arguments[1]));
    List<String> flags = List.of("-Xmx512m", "-XX:+UseSerialGC");
    Process server = Programs.startJava(flags, ListingServer.class, arguments[1], arguments[2]);
    String port = server.inputReader().readLine();
    try (Origin origin = open(port)) {
      pages(origin, names, names.count() / 10); // both sides begin with warm code
      double bare = pages(origin, names, names.count());
      System.out.printf(
          Locale.ROOT, "a bare client: %,.0f keys/s, %.1f CPU-s so far%n", bare, cpuSeconds());
      imports(origin, names, Path.of(arguments[0]), bare);
      nodeMemory(Path.of(arguments[0], "node"), port, names);
    } finally {
      server.destroy();
    }
  }

  private static Origin open(String port) {
    return Origins.open(
        OriginSettings.at("s3://bench")
            .withEndpoint("http://127.0.0.1:" + port)
            .withOption("pathStyle", true)
            .withCredentials(OriginOptions.NONE.with("anonymous", true)),
        new OriginCounters());
  }

  /** Lists names in equal parts, one thread each; returns keys per second. */
  private static double pages(Origin origin, ImageNames names, int count) throws Exception {
    int threads = ListingImport.CONCURRENT_REQUESTS;
    long start = System.nanoTime();
    List<Future<Integer>> parts = new ArrayList<>();
    try (ExecutorService all = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < threads; i++) {
        int first = (int) ((long) count * i / threads);
        int end = (int) ((long) count * (i + 1) / threads);
        parts.add(all.submit(() -> part(origin, names, first, end)));
      }
    }
    int listed = 0;
    for (Future<Integer> part : parts) {
      listed += part.get();
    }
    return listed / seconds(start);
  }

  private static int part(Origin origin, ImageNames names, int first, int end)
      throws OriginException {
    String after = first == 0 ? null : names.key(first - 1);
    for (int next = first; next < end; ) {
      long deadlineNanos = System.nanoTime() + Duration.ofMinutes(1).toNanos();
      ListPage page =
          origin.list("", "", after, Math.min(ImageNames.PER_DIRECTORY, end - next), deadlineNanos);
      next += page.entries().size();
      after = page.nextStartAfter();
    }
    return end - first;
  }

  private static void imports(Origin origin, ImageNames names, Path folder, double bare)
      throws Exception {
    Path file = folder.resolve("index");
    double first = keysPerSecond("first", origin, file, null, names.count());
    long heapBefore = liveHeapBytes();
    try (ListingIndex index = ListingIndex.open(file)) {
      keysPerSecond("second", origin, folder.resolve("again"), file, 0);
      Goal.atLeast("keys/s of an import over a bare client's", first / bare, 0.9);
      Goal.atMost("bytes on disk per object", (double) Files.size(file) / names.count(), 120);
      Goal.atMost("p99 of ls of 1,000 files, ms", p99Millis(index, names, 1_000, true), 50);
      Goal.atMost("p99 of ls of 1,000 directories, ms", p99Millis(index, names, 1_000, false), 50);
      Goal.atMost(
          "MiB of heap that an open index keeps",
          (liveHeapBytes() - heapBefore) / (double) (1 << 20),
          50);
    }
  }

  private static double keysPerSecond(
      String which, Origin origin, Path file, @Nullable Path before, long added) throws Exception {
    long start = System.nanoTime();
    ListingImport running = new ListingImport(origin, file, Long.MAX_VALUE, before);
    running.run();
    double seconds = seconds(start);
    Import.Builder counts = Import.newBuilder();
    running.countInto(counts);
    System.out.printf(
        Locale.ROOT,
        "%s import: %,d keys, %,.0f keys/s, %.1f CPU-s so far%n",
        which,
        counts.getListed(),
        counts.getListed() / seconds,
        cpuSeconds());
    require(counts.getAdded() == added, added + " objects are new");
    return counts.getListed() / seconds;
  }

  /** Compares one node without and with an index, each time after a start and the same listings. */
  private static void nodeMemory(Path folder, String port, ImageNames names) throws Exception {
    VolumePlan volume =
        VolumePlan.bucket("s3://bench", URI.create("http://127.0.0.1:" + port))
            .with("origin.credentials.anonymous", "true");
    try (LocalCluster cluster =
            LocalCluster.start(folder, ClusterPlan.ofWeights(1024).withVolume("bench", volume));
        HttpClient http = HttpClient.newHttpClient()) {
      cluster.awaitReady(Duration.ofMinutes(2));
      LocalNode node = cluster.node(1);
      long before = rssAfterListings(http, node, names, "bucket");
      var imports = HttpRequest.newBuilder(node.adminEndpoint().resolve("/api/v1/imports"));
      var start = imports.copy().header("content-type", "application/json");
      String state = send(http, start.POST(BodyPublishers.ofString("{\"path\": \"/bench\"}")));
      while (state.contains("\"listing\"")) {
        Thread.sleep(500);
        state = send(http, imports);
      }
      require(state.contains("\"done\""), "the import is done: " + state);
      System.out.println(
          "MiB of RSS gained by the import itself: " + ((node.rssBytes() - before) >> 20));
      node.terminate(Duration.ofMinutes(1));
      node.start();
      node.awaitReady(Duration.ofMinutes(2));
      rssAfterListings(http, node, names, "bucket");
      double mebibytes =
          (rssAfterListings(http, node, names, "index") - before) / (double) (1 << 20);
      Goal.atMost(
          "MiB of RSS that a node gains with an index of " + names.count() + " names",
          mebibytes,
          50);
    }
  }

  private static long rssAfterListings(
      HttpClient http, LocalNode node, ImageNames names, String from) throws Exception {
    for (int i = 0; i < 50; i++) {
      String directory = ImageNames.directory(i * (names.count() / ImageNames.PER_DIRECTORY) / 50);
      URI page =
          node.adminEndpoint().resolve("/api/v1/list?from=" + from + "&path=/bench/" + directory);
      String listed = send(http, HttpRequest.newBuilder(page));
      boolean isOfBucket = listed.contains("\"asOfEpochMillis\":0");
      require(
          listed.contains(".jpg") && isOfBucket == from.equals("bucket"),
          "names come from the " + from);
    }
    return node.rssBytes();
  }

  private static String send(HttpClient http, HttpRequest.Builder request) throws Exception {
    return http.send(request.timeout(Duration.ofMinutes(1)).build(), BodyHandlers.ofString())
        .body();
  }

  private static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /**
   * @param areFiles else a page of directories, each of which has 1,000 names to be passed over
   */
  private static double p99Millis(ListingIndex index, ImageNames names, int most, boolean areFiles)
      throws IOException {
    IntFunction<String> prefix = areFiles ? ImageNames::directory : _ -> ImageNames.PARENT;
    Random random = new Random(42);
    Histogram micros = new Histogram(3);
    for (int i = 0; i < LISTINGS; i++) {
      int directory = random.nextInt(names.count() / ImageNames.PER_DIRECTORY);
      long start = System.nanoTime();
      int listed = index.list(prefix.apply(directory), "/", "", most).entries().size();
      micros.recordValue((System.nanoTime() - start) / 1000);
      require(listed > 0, "the directory has names");
    }
    return micros.getValueAtPercentile(99) / 1000.0;
  }

  /**
   * Returns the CPU time of this process, which a busy machine changes less than the time on the
   * clock.
   */
  private static double cpuSeconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  private static double seconds(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private static void require(boolean isSo, String what) {
    if (!isSo) {
      throw new IllegalStateException("not so: " + what);
    }
  }
}
