package io.blockring.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.config.LimitSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.security.Certificates;
import io.blockring.node.serve.http.FailedLogins;
import io.blockring.node.serve.http.TestSettings;
import io.blockring.wire.v1.Topology;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Plays attacks against one whole node. It has no keys, and TLS on its S3 and admin ports. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PortAttacksTest {
  private static final int CONNECTIONS = 4;
  private static final String HONEST = "127.0.0.1";
  private static final String ATTACKER = "127.0.0.2";

  private final List<Socket> sockets = new ArrayList<>();
  private final List<String> log = new CopyOnWriteArrayList<>();
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          log.add(event.getLoggerName() + " " + event.getFormattedMessage());
        }
      };
  private final long startNanos = System.nanoTime();
  private Path files;
  private RunningNode node;
  private SSLContext tls;
  private int s3;
  private int blocks;
  private int control;
  private int admin;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    files = directory.resolve("files");
    Path folder = Files.createDirectories(files.resolve("sd"));
    Files.writeString(folder.resolve("a".repeat(180)), "long");
    Files.writeString(folder.resolve("page.html"), "PUBLIC");
    Files.writeString(files.resolve("secret"), "TOPSECRET");
    Files.createSymbolicLink(folder.resolve("beside"), Path.of("page.html"));
    Files.createSymbolicLink(folder.resolve("stolen"), Path.of("../secret"));
    Files.createSymbolicLink(folder.resolve("parent"), Path.of(".."));
    Files.createSymbolicLink(files.resolve("out"), directory);
    Certificates certificates = new Certificates(directory);
    tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {PeerAuthority.open(certificates.ca)}, null);
    appender.start();
    root.addAppender(appender);
    List<String> settings =
        List.of(
            "--node.stateDir=" + directory.resolve("state"),
            "--cluster.name=port-attacks",
            "--cluster.port=0",
            "--ports.s3=0",
            "--ports.blocks=0",
            "--ports.control=0",
            "--ports.admin=0",
            "--limits.connections=" + CONNECTIONS,
            "--security.tls.certificate=" + certificates.issue("node"),
            "--security.tls.key=" + certificates.key("node"),
            "--security.hostNames=cache.example.org",
            "--security.declaredOrigins=s3://,file://" + files,
            "--volumes.a.origin.url=file://" + files,
            "--volumes.hub.origin.url=file://" + files,
            "--volumes.hub.origin.upwardLinks=true",
            "--volumes.hub.blockBytes=1MiB");
    node = new RunningNode(Settings.read(settings, Map.of(), _ -> {}));
    s3 = number("S3 \\S+:(\\d+)", node.greeting());
    blocks = number("blocks (\\d+)", node.greeting());
    control = number("control (\\d+)", node.greeting());
    admin = number("admin \\S+:(\\d+)", node.greeting());
  }

  @AfterEach
  void hangUp() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }

  @AfterAll
  void stop() {
    root.detachAppender(appender);
    node.close();
  }

  @Test
  void a_pattern_that_would_backtrack_for_years_ends() throws Exception {
    String set =
        "{'name': 'evil', 'paths': ['/a/sd'], 'dryRun': true, 'include': ['%sb']}"
            .formatted("*a".repeat(40));
    assertThat(send("POST /api/v1/warmups", set)).startsWith("HTTP/1.1 201");
    Socket operator = connect(HONEST, admin);
    while (!ask(operator, "GET /api/v1/warmups/evil", "localhost", "").contains("\"not_found\"")) {
      Thread.sleep(50);
    }
    assertThat(get(s3, "/a/sd/page.html")).endsWith("PUBLIC");
  }

  @Test
  void handshakes_that_never_end_displace_only_each_other() throws Exception {
    Map<Integer, Integer> limits =
        Map.of(
            admin,
            AdminLimits.MAX_CONNECTIONS,
            s3,
            TestSettings.OBJECTS.maxConnections(),
            blocks,
            CONNECTIONS,
            control,
            CONNECTIONS);
    Socket reader = connect(ATTACKER, s3);
    assertThat(ask(reader, "GET /a/sd/page.html", "localhost", "")).endsWith("PUBLIC");
    Map<Integer, String> names =
        Map.of(admin, "admin", s3, "S3", blocks, "block", control, "control");
    for (int port : List.of(s3, blocks, control, admin)) {
      String warning =
          "the %s port has its %d connections: dropping some from %s"
              .formatted(names.get(port), limits.get(port), ATTACKER);
      Socket oldest = tcp(ATTACKER, port);
      // On a busy machine, some handshakes may time out before the port is full.
      for (int i = 0;
          i < limits.getOrDefault(port, 0) + 2 * LimitSettings.PENDING_CONNECTIONS
              || lines(warning) == 0;
          i++) {
        tcp(ATTACKER, port);
      }
      awaitEnd(oldest);
      assertOneLineAMinute(warning);
    }
    assertThat(ask(connect(ATTACKER, admin), "GET /healthz", "localhost", "")).endsWith("ok\n");
    assertThat(get(admin, "/readyz")).startsWith("HTTP/1.1 200");
    assertThat(get(admin, "/metrics")).startsWith("HTTP/1.1 200");
    assertThat(ask(reader, "GET /a/sd/page.html", "localhost", "")).endsWith("PUBLIC");
    assertThat(get(s3, "/a/sd/page.html")).endsWith("PUBLIC");
    assertThat(get(blocks, "/")).contains("unknown-path");
    try (MemberClient client = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      assertThat(
              client
                  .topology(
                      new ControlAddress(HONEST, control),
                      Topology.getDefaultInstance(),
                      Duration.ofMinutes(1))
                  .hasRing())
          .isTrue();
    }
  }

  @Test
  void an_operator_cannot_lead_the_node_to_an_internal_service_or_directory() throws Exception {

    for (String place : List.of("origin", "source")) {
      String body =
          "{'settings': {'%s.url': 's3://latest', '%<s.endpoint': 'http://127.0.0.1:9'}}"
              .formatted(place);
      assertThat(send("PUT /api/v1/volumes/ssrf", body))
          .startsWith("HTTP/1.1 400")
          .contains("is not among this node");
    }
    String put = "PUT /api/v1/volumes/ssrf?dry-run=true";
    String volume = "{'settings': {'origin.url': '%s'}}";
    for (String url : List.of("file:///etc", "file://" + files + "/out", "s3://acme/../other")) {
      assertThat(send(put, volume.formatted(url)))
          .startsWith("HTTP/1.1 400")
          .contains("declaredOrigins");
    }
    assertThat(send(put, volume.formatted("file://" + files + "/sd"))).startsWith("HTTP/1.1 200");
  }

  @Test
  void the_doctor_takes_no_address_from_its_caller() throws Exception {
    assertThat(send("POST /api/v1/doctor", "{'host': '10.0.0.1'}")).startsWith("HTTP/1.1 400");
    assertThat(send("POST /api/v1/doctor", "{}")).containsPattern("examinedNodes\": ?1");
  }

  @Test
  void a_page_of_another_site_cannot_embed_an_object() throws Exception {
    for (var target : Map.of(s3, "/a/secret", admin, "/api/v1/object?path=/a/secret").entrySet()) {
      assertThat(get(target.getKey(), target.getValue()))
          .startsWith("HTTP/1.1 200")
          .containsIgnoringCase("Cross-Origin-Resource-Policy: same-origin");
    }
  }

  @Test
  void a_web_page_reads_nothing_under_its_own_name() throws Exception {
    for (var target : Map.of(s3, "/a/secret", blocks, "/", admin, "/metrics").entrySet()) {
      String request = "GET " + target.getValue();
      assertThat(ask(connect(HONEST, target.getKey()), request, "evil.example:7070", ""))
          .startsWith("HTTP/1.1 4")
          .contains("security.hostNames");
      for (String host : List.of("Cache.example.org:1", "cache.gpu.svc")) {
        assertThat(ask(connect(HONEST, target.getKey()), request, host, ""))
            .doesNotContain("security.hostNames");
      }
    }
    assertThat(get(s3, "/a/sd/page.html?response-content-type=text/html"))
        .contains("Content-Security-Policy: sandbox", "nosniff");
  }

  @Test
  void a_link_does_not_leave_its_folder_unless_the_volume_allows_it() throws Exception {
    assertThat(get(s3, "/a/sd/beside")).endsWith("PUBLIC");
    assertThat(get(s3, "/a/sd/stolen")).startsWith("HTTP/1.1 403");
    assertThat(get(s3, "/a/sd/parent/secret")).startsWith("HTTP/1.1 403");
    assertThat(get(admin, "/api/v1/object?path=/a/sd/stolen")).startsWith("HTTP/1.1 403");
    assertThat(get(s3, "/a?list-type=2&prefix=sd/"))
        .contains("beside")
        .doesNotContain("stolen", "secret");
    assertThat(get(s3, "/hub/sd/stolen")).endsWith("TOPSECRET");
    assertThat(get(s3, "/hub/out/state")).startsWith("HTTP/1.1 403");
  }

  @Test
  void bad_frames_are_logged_once_a_minute_and_endless_resets_end_the_connection()
      throws Exception {
    for (int i = 0; i < 5; i++) {
      Socket socket = http2();
      frame(socket, 1, 4, 1, new byte[] {(byte) 0xff, 0x7f}); // A header that no table has.
      awaitEnd(socket);
    }
    Socket socket = http2();
    byte[] headers = "\203\206\004\004/a/b\017\020\020application/grpc".getBytes(ISO_8859_1);
    assertThatThrownBy(
            () -> {
              frame(socket, 1, 4, 1, headers);
              for (int stream = 3; stream < 2_000_000; stream += 2) {
                frame(socket, 1, 4, stream, headers);
                frame(socket, 3, 0, stream, new byte[] {0, 0, 0, 8});
              }
            })
        .isInstanceOf(SocketException.class);
    assertOneLineAMinute("io.grpc.netty");
  }

  @Test
  void guesses_of_the_events_secret_are_limited_and_logged_once_a_minute() throws Exception {
    Socket socket = connect(ATTACKER, admin);
    List<String> statuses = new ArrayList<>();
    for (int i = 0; i < 3 * FailedLogins.MAX_BURST; i++) {
      statuses.add(
          ask(socket, "POST /api/v1/events?token=" + i, "localhost", "{}").substring(9, 12));
    }
    assertThat(statuses).startsWith("401").containsOnly("401", "429");
    assertOneLineAMinute("failed logins at the admin port from " + ATTACKER);
  }

  @Test
  @Tag("long")
  void a_caller_that_asks_and_never_reads_is_dropped() throws Exception {
    for (int port : List.of(admin, s3)) {
      Socket socket = connect(ATTACKER, port);
      byte[] request =
          ("GET /" + "x".repeat(8000) + " HTTP/1.1\r\nhost: a.b\r\n\r\n").getBytes(ISO_8859_1);
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 10_000; i++) {
                  socket.getOutputStream().write(request);
                }
              })
          .isInstanceOf(IOException.class);
    }
  }

  private long lines(String text) {
    return log.stream().filter(line -> line.contains(text)).count();
  }

  private void assertOneLineAMinute(String text) {
    assertThat(lines(text))
        .as(text)
        .isBetween(1L, 1 + TimeUnit.NANOSECONDS.toMinutes(System.nanoTime() - startNanos));
  }

  private Socket http2() throws IOException {
    Socket socket = tcp(ATTACKER, control);
    socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(ISO_8859_1));
    frame(socket, 4, 0, 0, new byte[0]);
    return socket;
  }

  private static void frame(Socket socket, int type, int flags, int stream, byte[] payload)
      throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
    frame.putInt((payload.length << 8) | type).put((byte) flags).putInt(stream).put(payload);
    socket.getOutputStream().write(frame.array());
  }

  private static void awaitEnd(Socket socket) throws IOException {
    try {
      socket.getInputStream().readAllBytes();
    } catch (SocketException e) {
      // A reset is an end too.
    }
  }

  private Socket tcp(String from, int port) throws IOException {
    Socket socket = new Socket(HONEST, port, InetAddress.ofLiteral(from), 0);
    sockets.add(socket);
    socket.setSoTimeout(120_000);
    socket.setTcpNoDelay(true);
    return socket;
  }

  private Socket connect(String from, int port) throws IOException {
    Socket socket = tcp(from, port);
    return port == blocks
        ? socket
        : tls.getSocketFactory().createSocket(socket, HONEST, port, true);
  }

  private String get(int port, String target) throws IOException {
    return ask(connect(HONEST, port), "GET " + target, "localhost", "");
  }

  private String send(String request, String json) throws IOException {
    return ask(connect(HONEST, admin), request, "localhost", json.replace('\'', '"'));
  }

  /** Returns the head and the body of the response. */
  private static String ask(Socket socket, String request, String host, String body)
      throws IOException {
    String text =
        "%s HTTP/1.1\r\nhost: %s\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%s"
            .formatted(request, host, body.length(), body);
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    InputStream in = socket.getInputStream();
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("the connection ended after '" + head + "'");
      }
      head.append((char) next);
    }
    return head + new String(in.readNBytes(number("(?i)content-length: (\\d+)", head)), ISO_8859_1);
  }

  private static int number(String regex, CharSequence text) {
    Matcher matcher = Pattern.compile(regex).matcher(text);
    assertThat(matcher.find()).as("%s in %s", regex, text).isTrue();
    return Integer.parseInt(matcher.group(1));
  }
}
