package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code .mvn/jdk.sh} on a machine without a JDK 25. */
class JdkScriptTest {
  @TempDir Path home;
  private HttpServer server;
  private String checksum = "";

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.start();
    String tools = Programs.run("sh", "-c", "command -v curl || command -v wget || true");
    Assumptions.assumeFalse(tools.isEmpty(), "neither curl nor wget is installed");
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void downloads_once_and_says_so_in_one_line() throws IOException {
    serve(archive("25.0.3"));
    String jdk = home + "/.cache/blockring/jdk-25";
    assertThat(find()).hasSize(3).endsWith(jdk, "0").first().asString().contains("downloading");
    server.stop(0);
    assertThat(find()).containsExactly(jdk, "0");
  }

  @Test
  void says_in_one_sentence_that_there_is_no_network() throws IOException {
    server.stop(0);
    assertRefused("failed (no network?)");
  }

  @Test
  void keeps_nothing_of_half_a_download() throws IOException {
    byte[] whole = archive("25");
    serve(Arrays.copyOf(whole, whole.length - 8));
    assertRefused("cannot be unpacked");
  }

  @Test
  void refuses_a_jdk_without_the_pinned_checksum() throws IOException {
    serve(archive("25"));
    checksum = "";
    assertRefused("has the SHA-256");
  }

  @Test
  void refuses_another_version() throws IOException {
    serve(archive("21.0.25"));
    assertRefused("has none that runs");
  }

  private void assertRefused(String reason) throws IOException {
    List<String> lines = find();
    assertThat(lines).hasSize(3).endsWith("69");
    assertThat(lines.get(1)).contains("needs a JDK 25", reason, "set JAVA_HOME");
    assertThat(home.resolve(".cache/blockring")).isEmptyDirectory();
  }

  /** The messages, the JDK's folder and the exit status. */
  private List<String> find() throws IOException {
    String url = "JAVA25_URL=http://127.0.0.1:" + server.getAddress().getPort();
    String sum = "JAVA25_SHA256=" + checksum;
    String path = "PATH=" + System.getenv("PATH");
    String script = ". ../.mvn/jdk.sh; installed_jdk() { false; }; (find_jdk; echo $jdk); echo $?";
    return Programs.run("env", "-i", "HOME=" + home, path, url, sum, "sh", "-uc", script)
        .lines()
        .toList();
  }

  private byte[] archive(String version) throws IOException {
    String script =
        """
        cd "$0"; mkdir -p jdk/bin; printf 'JAVA_VERSION="%s"\\n' "$1" >jdk/release
        echo '#!/bin/sh' | tee jdk/bin/java >jdk/bin/javac; chmod +x jdk/bin/*; tar -czf jdk.tgz jdk
        """;
    Programs.run("sh", "-ec", script, home.toString(), version);
    return Files.readAllBytes(home.resolve("jdk.tgz"));
  }

  private void serve(byte[] body) throws IOException {
    Path served = Files.write(home.resolve("served"), body);
    String script = "{ sha256sum || shasum -a 256; } <\"$0\" 2>/dev/null";
    checksum = Programs.run("sh", "-c", script, served.toString()).substring(0, 64);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
  }
}
