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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Forwards the connections of a proxied cluster, and can let no byte pass from one process to
 * another. Toxiproxy cannot: all connections come from one address. This class asks {@code /proc}
 * which process made a connection, so it needs Linux, but no privilege.
 */
final class Firewall implements AutoCloseable {
  private final List<LoopbackServer> servers = new ArrayList<>();
  private final LongAdder blocked = new LongAdder();
  private volatile Rule rule = new Rule(Set.of(), new CountDownLatch(1));

  /** One direction of the connections that a process has made to a node. */
  private record Way(long callerPid, LocalNode callee, boolean isToCallee) {}

  /** These ways are closed until the latch opens. */
  private record Rule(Set<Way> closed, CountDownLatch lifted) {}

  void forwardTo(List<LocalNode> nodes) throws IOException {
    for (LocalNode node : nodes) {
      NodePorts ports = node.ports();
      InetAddress address = InetAddress.getByName(node.host().advertised());
      for (int port : List.of(ports.s3(), ports.blocks(), ports.control(), ports.cluster())) {
        servers.add(LoopbackServer.start(address, port, caller -> forward(caller, node)));
      }
    }
  }

  /** No byte passes between these two. This and the other cuts add up until {@link #lift}. */
  void separate(LocalNode one, LocalNode other) {
    cutCalls(one.pid(), other);
    cutCalls(other.pid(), one);
  }

  /** No byte passes on the connections that this process makes to the node. */
  void cutCalls(long callerPid, LocalNode callee) {
    close(new Way(callerPid, callee, true), new Way(callerPid, callee, false));
  }

  /** No byte of the sender reaches the receiver, whoever has made the connection. */
  void cutBytes(LocalNode sender, LocalNode receiver) {
    close(new Way(sender.pid(), receiver, true), new Way(receiver.pid(), sender, false));
  }

  private void close(Way... ways) {
    Set<Way> closed = new HashSet<>(rule.closed);
    closed.addAll(List.of(ways));
    rule = new Rule(closed, rule.lifted);
  }

  /** Bytes that were held back arrive now, as TCP would send them again. */
  void lift() {
    Rule before = rule;
    rule = new Rule(Set.of(), new CountDownLatch(1));
    before.lifted.countDown();
  }

  /** Streams that were held back so far. */
  long blocked() {
    return blocked.sum();
  }

  private void forward(Socket caller, LocalNode node) throws IOException {
    try (Socket callee = new Socket(node.host().bound(), caller.getLocalPort())) {
      callee.setTcpNoDelay(true);
      Thread.ofVirtual().start(() -> copy(caller, callee, node, true));
      copy(callee, caller, node, false);
    }
  }

  private void copy(Socket from, Socket to, LocalNode node, boolean isToCallee) {
    Socket caller = isToCallee ? from : to;
    byte[] step = new byte[64 << 10];
    Set<Long> strangers = new HashSet<>();
    try (to) {
      InputStream in = from.getInputStream();
      while (true) {
        int count = in.read(step);
        Rule now = rule;
        for (Way way : now.closed) {
          if (way.callee.equals(node)
              && way.isToCallee == isToCallee
              && !strangers.contains(way.callerPid)) {
            if (isMadeBy(caller, way.callerPid)) {
              blocked.increment();
              now.lifted.await();
              break;
            }
            strangers.add(way.callerPid);
          }
        }
        if (count < 0) {
          return;
        }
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
