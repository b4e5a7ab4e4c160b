package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.Await;
import io.blockring.demo.FreePorts;
import io.blockring.demo.LocalNode;
import io.blockring.demo.ProcessGuard;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** HAProxy with the configuration of docs/operate/upgrade.md; only the addresses differ. */
record HaProxy(URI endpoint, Process process, ProcessGuard guard) implements AutoCloseable {
  private static final Path PAGE = Path.of("../docs/operate/upgrade.md");

  static boolean isInstalled() {
    return PrometheusServer.onPath("haproxy") != null;
  }

  /** Returns when the proxy listens. It prefers the first node. */
  static HaProxy before(LocalNode first, List<LocalNode> all)
      throws IOException, InterruptedException {
    int port = FreePorts.next();
    String recipe = Files.readString(PAGE).split("```haproxy\n|  server ", -1)[1];
    String servers =
        Stream.concat(Stream.of(first), all.stream())
            .distinct()
            .map(HaProxy::server)
            .collect(Collectors.joining());
    Path config = first.directory().resolve("haproxy.cfg");
    Path log = first.directory().resolve("haproxy.log");
    Files.writeString(config, recipe.replace(":7080", ":" + port) + servers);
    Process process =
        new ProcessBuilder("haproxy", "-db", "-f", config.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    ProcessGuard guard = ProcessGuard.start();
    guard.guards(process);
    Await.until(
        "HAProxy listens",
        Duration.ofMinutes(1),
        () -> {
          assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
          new Socket(InetAddress.getLoopbackAddress(), port).close();
          return null;
        });
    return new HaProxy(URI.create("http://127.0.0.1:" + port), process, guard);
  }

  private static String server(LocalNode node) {
    return "  server %s %s:%d port %d\n"
        .formatted(node.name(), node.host().bound(), node.ports().s3(), node.ports().admin());
  }

  @Override
  public void close() {
    process.destroyForcibly();
    guard.close();
  }
}
