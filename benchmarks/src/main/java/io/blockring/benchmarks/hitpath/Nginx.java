package io.blockring.benchmarks.hitpath;

import io.blockring.demo.Await;
import io.blockring.demo.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** One nginx of its own, as a process tree, serving a folder with and without TLS. */
record Nginx(Process process, int port, int tlsPort) implements AutoCloseable {
  /** As the Debian package sets it up, or as data-plane measurements say it serves best. */
  enum Tuning {
    USUAL("tcp_nopush on;", ""),
    TUNED("tcp_nopush off;", " sndbuf=256k");

    private final String push;
    private final String listen;

    Tuning(String push, String listen) {
      this.push = push;
      this.listen = listen;
    }
  }

  /**
   * @param workers as many as the node has event loops
   * @param certificate for the port with TLS, and its key
   */
  static Nginx start(Path folder, Path data, Tuning tuning, int workers, Path certificate, Path key)
      throws IOException, InterruptedException {
    Files.createDirectories(folder);
    int port = FreePorts.next();
    int tlsPort = FreePorts.next();
    String configuration =
        """
        daemon off;
        user root;
        worker_processes %1$d;
        pid %2$s/pid;
        error_log %2$s/error.log;
        events { worker_connections 16384; }
        http {
          access_log off;
          sendfile on;
          %3$s
          tcp_nodelay on;
          default_type application/octet-stream;
          keepalive_requests 1000000000;
          open_file_cache max=16;
          ssl_protocols TLSv1.3;
          ssl_certificate %4$s;
          ssl_certificate_key %5$s;
          server {
            listen 127.0.0.1:%6$d%7$s;
            listen 127.0.0.1:%8$d ssl%7$s;
            root %9$s;
          }
        }
        """
            .formatted(
                workers, folder, tuning.push, certificate, key, port, tuning.listen, tlsPort, data);
    Path file = Files.writeString(folder.resolve("nginx.conf"), configuration);
    Process process =
        new ProcessBuilder("nginx", "-p", folder.toString(), "-c", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
    Await.until(
        "nginx of " + folder + " listens",
        Duration.ofSeconds(10),
        () -> {
          new Socket(InetAddress.getLoopbackAddress(), port).close();
          return null;
        });
    return new Nginx(process, port, tlsPort);
  }

  List<Long> pids() {
    return Stream.concat(Stream.of(process.toHandle()), process.descendants())
        .map(ProcessHandle::pid)
        .toList();
  }

  @Override
  public void close() throws InterruptedException {
    process.destroy();
    process.waitFor(5, TimeUnit.SECONDS);
  }
}
