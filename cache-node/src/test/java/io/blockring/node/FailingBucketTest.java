package io.blockring.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Readers that keep asking a node for a block do not multiply the requests of a failing bucket. */
@Timeout(180)
@Tag("long")
class FailingBucketTest {
  private static final long WINDOW_NANOS = Duration.ofSeconds(30).toNanos();

  /** Each key is a file of one block, whose GETs fail in the way that it names. */
  private static final List<String> KEYS =
      List.of("500", "503", "reset", "silence", "stall", "cut");

  private final Map<String, List<Long>> getNanos = new ConcurrentHashMap<>();

  @Test
  void a_block_costs_at_most_12_requests_in_30_seconds(@TempDir Path folder) throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer bucket = HttpServer.create(address, 0, "/", this::answer);
    bucket.start();
    // In one volume, throttling would leave a single permit, and the silent request would hold it.
    List<String> flags = new ArrayList<>();
    for (String key : KEYS) {
      String origin = "--volumes.v" + key + ".origin.";
      flags.add(origin + "credentials.entry=anonymous");
      flags.add(origin + "url=s3://bucket" + key);
      flags.add(origin + "endpoint=http://127.0.0.1:" + bucket.getAddress().getPort());
      flags.add(origin + "pathStyle=true");
    }
    try (TestedNode node = new TestedNode(folder, flags.toArray(String[]::new));
        var readers = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Callable<Void>> reads = new ArrayList<>();
      for (String key : KEYS) {
        reads.addAll(Collections.nCopies(2, () -> keepReading(node, key)));
      }
      assertThat(readers.invokeAll(reads, WINDOW_NANOS, TimeUnit.NANOSECONDS))
          .allMatch(Future::isCancelled);
      Map<String, Long> counts = new TreeMap<>();
      getNanos.forEach((key, times) ->
          counts.put(
              key, times.stream().filter(at -> at - times.getFirst() < WINDOW_NANOS).count()));
      System.out.println("GETs in 30 s: " + counts);
      assertThat(counts).containsOnlyKeys(KEYS);
      assertThat(counts.values()).as("%s", counts).allMatch(count -> count >= 2 && count <= 12);
    } finally {
      bucket.stop(0);
    }
  }

  private static Void keepReading(TestedNode node, String key) throws InterruptedException {
    while (true) {
      try {
        assertThat(node.get(node.address.s3Port(), "/v" + key + "/" + key)).isEmpty();
      } catch (IOException e) {
        // The reader asks again.
      }
      Thread.sleep(50);
    }
  }

  /** Probes and HEADs are answered, so the node sees no outage that would spare the bucket. */
  private void answer(HttpExchange exchange) throws IOException {
    String key = exchange.getRequestURI().getPath().replaceFirst("/[^/]*/?", "");
    var headers = exchange.getResponseHeaders();
    headers.set("x-amz-request-id", "1");
    headers.set("ETag", "\"1\"");
    headers.set("Connection", "close");
    if (key.isEmpty() && exchange.getRequestMethod().equals("GET")) {
      exchange.sendResponseHeaders(200, 0);
      String entry = "<Key>" + exchange.getRequestURI().getPath().replace("/bucket", "") + "</Key>";
      boolean isProbe = exchange.getRequestURI().getQuery().contains("probe");
      String names =
          isProbe ? "" : "<Contents>" + entry + "<Size>7</Size><ETag>1</ETag></Contents>";
      exchange
          .getResponseBody()
          .write(("<R><Name/>" + names + "</R>").getBytes(StandardCharsets.UTF_8));
      exchange.close();
    } else if (!KEYS.contains(key)) {
      exchange.sendResponseHeaders(key.isEmpty() ? 200 : 404, -1);
    } else if (exchange.getRequestMethod().equals("HEAD")) {
      headers.set("Content-Length", "7");
      exchange.sendResponseHeaders(200, -1);
    } else {
      getNanos.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>()).add(System.nanoTime());
      if (key.startsWith("5")) {
        exchange.sendResponseHeaders(Integer.parseInt(key), -1);
      } else if (key.equals("stall") || key.equals("cut")) {
        headers.set("Content-Range", "bytes 0-6/7");
        exchange.sendResponseHeaders(206, 7);
        exchange.getResponseBody().flush();
      }
      if (key.equals("reset") || key.equals("cut")) {
        throw new IOException("the server drops the connection");
      }
    }
  }
}
