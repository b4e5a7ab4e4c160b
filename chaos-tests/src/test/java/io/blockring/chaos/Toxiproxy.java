package io.blockring.chaos;

import io.blockring.demo.Await;
import io.blockring.demo.FreePorts;
import io.blockring.demo.ProcessGuard;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A Toxiproxy server as a process of its own, which dies with this one. A link is one address that
 * it listens on and forwards from; links have one state for all who connect.
 */
final class Toxiproxy implements AutoCloseable {
  /** Why there is none, for the message of what must then be skipped. */
  static final String MISSING = "Toxiproxy could not be built";

  private static final Duration UP = Duration.ofSeconds(20);

  /** Taking a toxic away waits for what it still holds back. */
  private static final Duration ANSWER = Duration.ofSeconds(60);

  private final Process process;
  private final ProcessGuard guard;
  private final URI api;
  private final HttpClient http;

  private Toxiproxy(Process process, ProcessGuard guard, URI api, HttpClient http) {
    this.process = process;
    this.guard = guard;
    this.api = api;
    this.http = http;
  }

  /** Where the server's program is, or null. The script fetches it once. */
  static @Nullable Path program() throws IOException, InterruptedException {
    Process script = new ProcessBuilder("../.ci/toxiproxy").start();
    script.errorReader().lines().forEach(System.out::println);
    String path = script.inputReader().readLine();
    return script.waitFor() == 0 ? Path.of(path) : null;
  }

  /** Returns when it answers. */
  static Toxiproxy start(Path program, Path log) throws IOException, InterruptedException {
    int port = FreePorts.next();
    ProcessGuard guard = ProcessGuard.start();
    ProcessBuilder builder =
        new ProcessBuilder(program.toString(), "-host", "127.0.0.1", "-port", "" + port)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    // Toxiproxy allocates each chunk, so its small heap would be collected every few megabytes.
    builder.environment().put("GOGC", "1000");
    Process process = builder.start();
    guard.guards(process);
    process.getOutputStream().close();
    Toxiproxy started =
        new Toxiproxy(
            process,
            guard,
            URI.create("http://127.0.0.1:" + port),
            HttpClient.newBuilder().connectTimeout(ANSWER).build());
    try {
      Await.until("Toxiproxy answers", UP, started::missing);
      return started;
    } catch (IllegalStateException | InterruptedException e) {
      started.close();
      throw e;
    }
  }

  /** Listens and forwards from now on. Addresses are {@code HOST:PORT}. */
  void link(String name, String listen, String upstream) throws IOException, InterruptedException {
    call(
        "POST",
        "/proxies",
        "{\"name\":\"%s\",\"listen\":\"%s\",\"upstream\":\"%s\",\"enabled\":true}"
            .formatted(name, listen, upstream));
  }

  /** Adds a toxic to a link; of one type and direction a link has one. */
  void poison(String link, Toxic toxic) throws IOException, InterruptedException {
    call("POST", "/proxies/" + link + "/toxics", toxic.json());
  }

  /** Closes a link's connections and forwards new ones to another address, until the next call. */
  void redirect(String link, String upstream) throws IOException, InterruptedException {
    call("POST", "/proxies/" + link, "{\"upstream\":\"" + upstream + "\",\"enabled\":true}");
  }

  /** Every link works again. */
  void heal() throws IOException, InterruptedException {
    call("POST", "/reset", "");
  }

  @Override
  public void close() {
    process.destroyForcibly();
    guard.close();
    http.close();
  }

  private @Nullable String missing() throws InterruptedException {
    if (!process.isAlive()) {
      throw new IllegalStateException("Toxiproxy ended with status " + process.exitValue());
    }
    try {
      call("GET", "/version", "");
      return null;
    } catch (IOException e) {
      return e.toString();
    }
  }

  private void call(String method, String path, String body)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(api.resolve(path))
            .timeout(ANSWER)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> reply = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (reply.statusCode() / 100 != 2) {
      throw new IOException(
          "Toxiproxy answers " + reply.statusCode() + " to " + path + ": " + reply.body());
    }
  }
}
