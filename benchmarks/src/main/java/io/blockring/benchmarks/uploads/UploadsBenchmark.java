package io.blockring.benchmarks.uploads;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blockring.benchmarks.Goal;
import io.blockring.demo.BucketCredentials;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * See benchmarks/uploads.sh. The bucket takes no byte until all uploads have reached it, so a node
 * that buffered would grow. Then the bucket counts the bytes and drops them.
 */
public final class UploadsBenchmark {
  private static final int UPLOADS = 100;
  private static final byte[] MIB = new byte[1 << 20];
  private static final CyclicBarrier ALL_BEGUN = new CyclicBarrier(UPLOADS);

  private UploadsBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    int large = Integer.parseInt(arguments[1]);
    HttpServer bucket =
        HttpServer.create(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 2 * UPLOADS);
    bucket.setExecutor(Thread::startVirtualThread);
    bucket.createContext("/", UploadsBenchmark::answer);
    bucket.start();
    URI endpoint = URI.create("http://127.0.0.1:" + bucket.getAddress().getPort());
    ClusterPlan plan =
        ClusterPlan.ofWeights(1)
            .withEnvironment(BucketCredentials.random().environment())
            .withVolume("passed", writable("passed", endpoint))
            .withVolume("cached", writable("cached", endpoint).with("writable", "cached"));
    try (LocalCluster cluster = LocalCluster.start(Path.of(arguments[0]), plan)) {
      cluster.awaitReady(Duration.ofMinutes(2));
      LocalNode node = cluster.nodes().getFirst();
      long idle = node.rssBytes() >> 20;
      System.out.printf("idle: %d MiB resident%n", idle);
      long ofSmall = peakMib(node, "passed", Math.ceilDiv(large, 8));
      long ofLarge = peakMib(node, "passed", large);
      long ofCached = peakMib(node, "cached", Math.ceilDiv(large, 8));
      Goal.atMost("memory with large parts / with small parts", (double) ofLarge / ofSmall, 1.25);
      Goal.atMost("MiB above idle", (double) Math.max(ofLarge, ofCached) - idle, 256);
    } finally {
      bucket.stop(0);
    }
  }

  private static ClusterPlan.VolumePlan writable(String name, URI endpoint) {
    return ClusterPlan.VolumePlan.bucket("s3://" + name, endpoint).with("writable", "true");
  }

  private static long peakMib(LocalNode node, String volume, int partMib) throws Exception {
    long peak = 0;
    Duration before = node.cpuTime();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<String>> etags = new ArrayList<>();
      for (int part = 1; part <= UPLOADS; part++) {
        URI uri = node.s3Endpoint().resolve("/" + volume + "/k?uploadId=u&partNumber=" + part);
        etags.add(threads.submit(() -> upload(uri, partMib)));
      }
      for (Future<String> etag : etags) {
        while (!etag.isDone()) {
          peak = Math.max(peak, node.rssBytes() >> 20);
          Thread.sleep(20);
        }
        if (!etag.get().equals(Long.toString((long) partMib << 20))) {
          throw new IOException("the bucket got " + etag.get() + " bytes of " + partMib + " MiB");
        }
      }
    }
    double gigabytes = UPLOADS * (double) partMib * MIB.length / 1e9;
    System.out.printf(
        "%s, %d parts of %d MiB: at most %d MiB resident, %.1f CPU-s per GB%n",
        volume, UPLOADS, partMib, peak, node.cpuTime().minus(before).toMillis() / 1e3 / gigabytes);
    return peak;
  }

  private static HttpURLConnection open(URI uri) throws IOException {
    var connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    connection.setReadTimeout(120_000);
    return connection;
  }

  private static String upload(URI uri, int partMib) throws IOException {
    HttpURLConnection connection = open(uri);
    connection.setRequestMethod("PUT");
    connection.setDoOutput(true);
    connection.setFixedLengthStreamingMode((long) partMib << 20);
    try (OutputStream out = connection.getOutputStream()) {
      for (int i = 0; i < partMib; i++) {
        out.write(MIB);
      }
    }
    if (connection.getResponseCode() != 200) {
      throw new IOException(
          new String(connection.getErrorStream().readAllBytes(), StandardCharsets.UTF_8));
    }
    return connection.getHeaderField("ETag");
  }

  /** The ETag of a part is its length. */
  private static void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (!exchange.getRequestMethod().equals("PUT")) {
        exchange.sendResponseHeaders(404, 0);
        exchange
            .getResponseBody()
            .write("<Error><Code>NoSuchKey</Code></Error>".getBytes(StandardCharsets.UTF_8));
        return;
      }
      ALL_BEGUN.await(1, TimeUnit.MINUTES);
      long bytes = exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
      exchange.getResponseHeaders().set("ETag", Long.toString(bytes));
      exchange.sendResponseHeaders(200, -1);
    } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
      throw new IOException("not all " + UPLOADS + " uploads came at once", e);
    }
  }
}
