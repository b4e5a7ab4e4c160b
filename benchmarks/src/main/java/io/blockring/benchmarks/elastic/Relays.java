package io.blockring.benchmarks.elastic;

import io.blockring.client.flow.TokenBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.LoopbackServer;
import io.blockring.demo.NodePorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards to every port of some nodes, at full speed or at a set rate. */
final class Relays implements AutoCloseable {
  private static final int STEP = 64 << 10;

  /** Some packets: a narrow link trickles, it does not stop and go. */
  private static final int NARROW_STEP = 4 << 10;

  private final List<LoopbackServer> doors = new ArrayList<>();
  private final Map<Integer, TokenBucket> narrowed = new ConcurrentHashMap<>();

  void open(LocalNode node) throws IOException {
    NodePorts ports = node.ports();
    InetAddress advertised = InetAddress.getByName(node.host().advertised());
    for (int port :
        List.of(ports.s3(), ports.blocks(), ports.control(), ports.admin(), ports.cluster())) {
      doors.add(
          LoopbackServer.start(
              advertised, port, reader -> connect(reader, node.host().bound(), port)));
    }
  }

  /** From now on what a node's block port sends comes at this rate, over all connections. */
  void narrowBlocks(LocalNode node, long bytesPerSecond) {
    narrowed.put(
        node.ports().blocks(),
        new TokenBucket(() -> bytesPerSecond, Duration.ofMillis(50), System::nanoTime));
  }

  private void connect(Socket reader, String host, int port) throws IOException {
    try (Socket node = new Socket(host, port)) {
      node.setTcpNoDelay(true);
      Thread.ofVirtual().start(() -> pass(reader, node, -1));
      pass(node, reader, port);
    }
  }

  /**
   * Returns when one side has ended; then neither is open any more.
   *
   * @param port whose link may be narrow; -1 for the way towards it
   */
  private void pass(Socket from, Socket to, int port) {
    byte[] step = new byte[STEP];
    try (from;
        to;
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream()) {
      while (true) {
        TokenBucket rate = narrowed.get(port);
        int count = in.read(step, 0, rate == null ? STEP : NARROW_STEP);
        if (count < 0) {
          return;
        }
        if (rate != null) {
          rate.await(count);
        }
        out.write(step, 0, count);
      }
    } catch (IOException e) {
      return; // One side has gone: the other learns it.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() throws IOException {
    for (LoopbackServer door : doors) {
      door.close();
    }
  }
}
