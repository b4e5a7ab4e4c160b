package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;

/** One writer of small objects that takes the nodes in turn, and never repeats a request. */
final class SteadyWrites implements AutoCloseable {
  private final List<LocalNode> nodes;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final LongAdder done = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final ReentrantLock writing = new ReentrantLock(/* fair= */ true);
  private final PeriodicTask writer =
      PeriodicTask.onVirtualThread("writer", Duration.ofMillis(100), this::write);
  private String avoided = "";

  SteadyWrites(List<LocalNode> nodes) {
    this.nodes = List.copyOf(nodes);
    writer.startNow();
  }

  /** Sends nothing more to this node, as a load balancer would, and uses all others again. */
  void avoid(LocalNode node) {
    writing.lock();
    try {
      avoided = node.name();
    } finally {
      writing.unlock();
    }
  }

  long done() {
    return done.sum();
  }

  long failed() {
    return failed.sum();
  }

  private void write() throws InterruptedException {
    writing.lock();
    try {
      List<LocalNode> open = nodes.stream().filter(node -> !node.name().equals(avoided)).toList();
      long number = done() + failed();
      URI port = open.get((int) (number % open.size())).s3Endpoint();
      HttpRequest request =
          HttpRequest.newBuilder(port.resolve("/" + Fleet.VOLUME + "/written/" + number))
              .PUT(HttpRequest.BodyPublishers.ofString("object " + number))
              .timeout(Duration.ofMinutes(1))
              .build();
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException(response + ": " + response.body());
      }
      done.increment();
    } catch (IOException e) {
      failed.increment();
      System.out.println("a write failed: " + e);
    } finally {
      writing.unlock();
    }
  }

  @Override
  public void close() {
    writer.close();
    http.shutdownNow();
  }
}
