package io.blockring.chaos;

import io.blockring.demo.LocalNode;
import io.blockring.demo.LoopbackServer;
import io.blockring.demo.NodePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Forwards the connections of a proxied cluster, and can let no byte pass between two nodes.
 * Toxiproxy cannot: all connections come from one address. This class asks {@code /proc} which
 * process made a connection, so it needs Linux, but no privilege.
 */
final class Firewall implements AutoCloseable {
  private final List<LoopbackServer> servers = new ArrayList<>();
  private final LongAdder blocked = new LongAdder();
  private volatile Rule rule = new Rule(Map.of(), new CountDownLatch(0));

  /** For each node, the process that cannot reach it until the rule is lifted. */
  private record Rule(Map<LocalNode, Long> pids, CountDownLatch lifted) {}

  void forwardTo(List<LocalNode> nodes) throws IOException {
    for (LocalNode node : nodes) {
      NodePorts ports = node.ports();
      InetAddress address = InetAddress.getByName(node.host().advertised());
      for (int port : List.of(ports.s3(), ports.blocks(), ports.control(), ports.cluster())) {
        servers.add(LoopbackServer.start(address, port, caller -> forward(caller, node)));
      }
    }
  }

  void separate(LocalNode one, LocalNode other) {
    rule = new Rule(Map.of(one, other.pid(), other, one.pid()), new CountDownLatch(1));
  }

  /** Bytes that were held back arrive now, as TCP would send them again. */
  void lift() {
    Rule before = rule;
    rule = new Rule(Map.of(), before.lifted);
    before.lifted.countDown();
  }

  /** Streams that were held back so far. */
  long blocked() {
    return blocked.sum();
  }

  private void forward(Socket caller, LocalNode node) throws IOException {
    try (Socket callee = new Socket(node.host().bound(), caller.getLocalPort())) {
      callee.setTcpNoDelay(true);
      Thread.ofVirtual().start(() -> copy(caller, callee, caller, node));
      copy(callee, caller, caller, node);
    }
  }

  private void copy(Socket from, Socket to, Socket caller, LocalNode node) {
    byte[] step = new byte[64 << 10];
    Rule checked = null;
    try (to) {
      InputStream in = from.getInputStream();
      for (int count = in.read(step); count >= 0; count = in.read(step)) {
        Rule now = rule;
        Long pid = now.pids.get(node);
        if (pid != null && !now.equals(checked) && isMadeBy(caller, pid)) {
          blocked.increment();
          now.lifted.await();
        }
        checked = now;
        to.getOutputStream().write(step, 0, count);
      }
    } catch (IOException | InterruptedException e) {
      System.getLogger("firewall").log(System.Logger.Level.DEBUG, "stream ended", e);
    }
  }

  private static boolean isMadeBy(Socket caller, long pid) throws IOException {
    Set<String> open;
    try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      open = files.map(Firewall::target).collect(Collectors.toSet());
    }
    Pattern row =
        Pattern.compile(
            ":%04X \\w+:%04X(?: +\\S+){6} +(\\d+)"
                .formatted(caller.getPort(), caller.getLocalPort()));
    for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      if (Files.exists(table)
          && row.matcher(Files.readString(table))
              .results()
              .anyMatch(inode -> open.contains("socket:[" + inode.group(1) + "]"))) {
        return true;
      }
    }
    return false;
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return "closed meanwhile";
    }
  }

  @Override
  public void close() throws IOException {
    lift();
    for (LoopbackServer server : servers) {
      server.close();
    }
  }
}
