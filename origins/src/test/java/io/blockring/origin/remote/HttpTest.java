package io.blockring.origin.remote;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginWriter;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContext;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The test's thread plays the server or the proxy, byte by byte. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpTest {
  private static final Duration LONG = Duration.ofMinutes(2);
  private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
  private static final String TUNNEL = "HTTP/1.0 200 Connection established\r\n\r\n";
  private static final String PASSWORD =
      "Proxy-Authorization: Basic "
          + Base64.getEncoder().encodeToString("me:s@cret".getBytes(UTF_8));
  private static final Map<String, String> EXPECT = Map.of("expect", "100-continue");

  private static SSLContext serverTls;
  private static String caFile;

  private final List<Socket> accepted = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();
  private final List<String> addresses = new ArrayList<>(List.of("127.0.0.1"));
  private ServerSocket server;
  private HostNetwork network;
  private Http http;
  private volatile boolean connectsOnCarrier = true;

  @BeforeAll
  static void makeCertificate(@TempDir Path home) throws Exception {
    Path file = home.resolve("store.p12");
    String command =
        System.getProperty("java.home")
            + "/bin/keytool -genkeypair -keyalg EC -alias store -dname CN=company"
            + " -ext san=dns:store.test,dns:proxy.test -storepass password -keystore "
            + file;
    assertThat(new ProcessBuilder(command.split(" ")).start().waitFor()).isZero();
    KeyStore store = KeyStore.getInstance(file.toFile(), "password".toCharArray());
    caFile = Files.write(home.resolve("ca"), store.getCertificate("store").getEncoded()).toString();
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, "password".toCharArray());
    serverTls = SSLContext.getInstance("TLS");
    serverTls.init(keys.getKeyManagers(), null, null);
  }

  @BeforeEach
  void open() throws IOException {
    server = new ServerSocket(0);
    network =
        new HostNetwork(environment, List.of(caFile)) {
          @Override
          List<InetAddress> addresses(String host) {
            connectsOnCarrier = Thread.currentThread().isVirtual();
            return new ArrayList<>(addresses.stream().map(InetAddress::ofLiteral).toList());
          }
        };
    http = new Http(network, OriginLimits.DEFAULT.withTimeouts(LONG, LONG, LONG));
  }

  @AfterEach
  void close() throws IOException {
    http.close();
    server.close();
    for (Socket socket : accepted) {
      socket.close();
    }
  }

  @Test
  void tls_is_that_of_boringssl() throws Exception {
    assertThat(network.tls()).isInstanceOf(OpenSslContext.class);
    assertThat(OpenSsl.versionString()).isEqualTo("BoringSSL");
  }

  @Test
  void connections_are_made_ahead_and_end_with_the_client() throws Exception {
    server.setSoTimeout(20_000);
    http.connectAhead(store().replace("/key", ""));
    List<Socket> both = List.of(accept(), accept());
    http.close();
    for (Socket socket : both) {
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void connections_ahead_take_no_carrier_while_a_node_starts() throws Exception {
    server.setSoTimeout(20_000);
    http.connectAhead(store().replace("/key", ""));
    accept();

    assertThat(connectsOnCarrier).isFalse();
  }

  @Test
  void a_request_does_not_leave_after_its_time() throws Exception {
    var late = ScopedValue.where(OriginWriter.IS_WANTED, () -> false);
    var answer =
        start(() -> late.call(() -> http.send("DELETE", URI.create(store()), Map.of(), null)));

    assertThat(accept().getInputStream().read()).isEqualTo(-1);
    assertThatThrownBy(answer::get).hasMessageContaining("too late");
  }

  @Test
  void a_body_stays_incomplete_when_nobody_wants_its_request_any_more() throws Exception {
    var bytes = new ByteArrayInputStream(new byte[300_000]);
    var body = new Http.Content(bytes, 300_000);
    var late = ScopedValue.where(OriginWriter.IS_WANTED, () -> bytes.available() > 0);
    var answer =
        start(() -> late.call(() -> http.send("PUT", URI.create(store()), Map.of(), body)));

    assertThat(accept().getInputStream().readNBytes(300_000).length).isBetween(1, 299_999);
    assertThatThrownBy(answer::get).hasMessageContaining("too late");
  }

  @Test
  void a_plain_proxy_gets_the_whole_address_and_its_password() throws Exception {
    useProxy("http");
    var answer = get("http://store.test/a//b?c");
    assertThat(reply(accept(), OK))
        .startsWith("GET http://store.test/a//b?c ")
        .contains("Host: store.test\r\n", PASSWORD);
    assertOk(answer);
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void a_tunnel_is_kept_and_carries_no_password_of_the_proxy(String scheme) throws Exception {
    useProxy(scheme);
    var answer = get("https://store.test/key");
    Socket proxy = scheme.equals("https") ? encrypted(accept()) : accept();
    assertThat(reply(proxy, TUNNEL)).startsWith("CONNECT store.test:443 ").contains(PASSWORD);
    Socket store = encrypted(proxy);
    assertThat(reply(store, OK)).startsWith("GET /key ").doesNotContain("Proxy-");
    assertOk(answer);
    answer = get("https://store.test/next");
    assertThat(reply(store, OK)).startsWith("GET /next ").doesNotContain("Proxy-");
    assertOk(answer);
  }

  @Test
  void a_proxy_cannot_begin_the_answer_in_its_tunnel() throws Exception {
    useProxy("http");
    var answer = get("https://store.test/key");
    Socket proxy = accept();
    reply(proxy, TUNNEL + "HTTP/1.1 302 Forged\r\nLocation: http://evil.test\r\nRest: ");
    reply(encrypted(proxy), OK);
    assertOk(answer);
  }

  @Test
  void the_name_in_a_tunnel_is_checked() throws Exception {
    useProxy("http");
    var answer = get("https://other.test/key");
    Socket proxy = accept();
    reply(proxy, TUNNEL);
    assertThatThrownBy(() -> reply(encrypted(proxy), OK)).isInstanceOf(IOException.class);
    assertThatThrownBy(answer::get)
        .hasCauseInstanceOf(ConnectException.class)
        .hasMessageContaining("other.test");
  }

  @ParameterizedTest
  @CsvSource({"http, 407, password", "https, 407, password", "https, 403, refuses a tunnel"})
  void what_a_proxy_refuses_was_not_sent(String scheme, int status, String why) throws Exception {
    useProxy("http");
    var answer = get(scheme + "://store.test/key");
    reply(accept(), OK.replace("200", "" + status));
    assertThatThrownBy(answer::get)
        .hasCauseInstanceOf(ConnectException.class)
        .hasMessageContaining(why)
        .hasMessageNotContaining("cret");
  }

  @Test
  void connections_are_spread_over_the_addresses() throws Exception {
    addresses.addAll(List.of("127.0.0.2", "127.0.0.3"));
    addresses.forEach(_ -> {
      var _ = get(store());
    });
    assertThat(List.of(accept(), accept(), accept()))
        .map(socket -> socket.getLocalAddress().getHostAddress())
        .hasSameElementsAs(addresses);
  }

  @Test
  void an_address_that_refuses_is_passed_over() throws Exception {
    server.close();
    server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
    addresses.addFirst("127.0.0.2");
    var answer = get(store());
    reply(accept(), OK);
    assertOk(answer);
  }

  @Test
  void a_connection_that_the_server_closed_while_idle_is_not_used() throws Exception {
    var answer = get(store());
    Socket first = accept();
    reply(first, OK);
    assertOk(answer);
    first.shutdownOutput();
    assertThat(first.getInputStream().read()).isEqualTo(-1);
    answer = put(Map.of(), Http.Content.of(new byte[1]));
    reply(accept(), OK);
    assertOk(answer);
  }

  @Test
  void a_write_without_an_answer_may_have_arrived() throws Exception {
    var answer = put(Map.of(), Http.Content.of(new byte[1]));
    try (Socket store = accept()) {
      reply(store, "");
    }
    assertThatThrownBy(answer::get).hasCauseExactlyInstanceOf(IOException.class);
  }

  @Test
  void a_refused_connection_is_told_in_plain_words() throws Exception {
    server.close();
    assertWhy(get(store()), "the connection was refused: nothing listens at that host and port");
  }

  @ParameterizedTest
  @CsvSource({
    "https, the server does not speak TLS: its address may need http:// instead of https://",
    "http, 'the answer is not valid HTTP: check the port, and whether the address needs https://'"
  })
  void another_protocol_is_told_in_plain_words(String scheme, String why) throws Exception {
    var answer = get(store().replace("http", scheme));
    Socket store = accept();
    assertThat(store.getInputStream().read()).isPositive();
    store.getOutputStream().write((scheme.equals("http") ? "220 a b\r\n" : OK).getBytes(UTF_8));
    assertWhy(answer, why);
  }

  private static void assertWhy(Future<?> answer, String why) {
    assertThatThrownBy(answer::get)
        .satisfies(thrown -> assertThat(HostNetwork.whyNoAnswer(thrown)).isEqualTo(why));
  }

  @Test
  void a_header_cannot_add_a_line() {
    var answer = put(Map.of("a", "b\r\nx-amz-acl: public-read"), Http.Content.of(new byte[0]));
    assertThatThrownBy(answer::get).hasCauseInstanceOf(ConnectException.class);
  }

  @Test
  void odd_metadata_does_not_make_an_object_unreadable() throws Exception {
    var answer = get(store());
    reply(accept(), OK.replace("OK", "OK\r\nx-goog-meta-a/b: c\1d\re"));
    assertThat(answer.get().head().header("x-goog-meta-a/b")).isEqualTo("c\1d e");
    assertOk(answer);
  }

  @Test
  void a_body_follows_the_servers_continue() throws Exception {
    byte[] bytes = new byte[1 << 20];
    new Random(1).nextBytes(bytes);
    var answer = put(EXPECT, Http.Content.of(bytes));
    Socket store = accept();
    reply(store, "HTTP/1.1 100 Continue\r\n\r\n");
    assertThat(Arrays.mismatch(store.getInputStream().readNBytes(bytes.length), bytes))
        .isEqualTo(-1);
    store.getOutputStream().write(OK.getBytes(UTF_8));
    assertOk(answer);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_refusal_ends_an_endless_upload_and_its_connection(boolean isExpecting) throws Exception {
    try (InputStream zeros = Files.newInputStream(Path.of("/dev/zero"))) {
      var answer = put(isExpecting ? EXPECT : Map.of(), new Http.Content(zeros, 1L << 50));
      Socket store = accept();
      reply(store, OK.replace("200", "403"));
      assertThat(answer.get().head().status()).isEqualTo(403);
      assertThat(answer.get().readAll(2)).hasSize(2);
      assertThat(store.getInputStream().transferTo(OutputStream.nullOutputStream()))
          .isLessThan(64 << 20);
    }
  }

  @Test
  void a_body_without_a_reader_stops_its_socket_and_leaks_no_buffer() throws Exception {
    EmbeddedChannel channel = new EmbeddedChannel();
    Exchange exchange = new Exchange(channel, LONG.toNanos());
    exchange.received(new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));
    HttpContent piece = new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[300_000]));
    exchange.received(piece);
    assertThat(channel.config().isAutoRead()).isFalse();
    assertThat(exchange.read(ByteBuffer.allocate(200_000), false, 0)).isEqualTo(200_000);
    assertThat(channel.config().isAutoRead()).isTrue();
    exchange.close();
    assertThat(piece.release()).isTrue();
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void a_slow_reader_gets_all_that_the_server_sent_before_it_closed() throws Exception {
    var answer = get(store().replace("http", "https"));
    String body = "0123456".repeat(300_000);
    Future<String> served =
        start(() -> {
          try (Socket store = encrypted(accept())) {
            return reply(store, "HTTP/1.1 200 OK\r\nContent-Length: 2100000\r\n\r\n" + body);
          }
        });
    InputStream in = answer.get().stream();
    for (int at = 0; at < body.length(); at += 700) {
      assertThat(new String(in.readNBytes(700), UTF_8)).isEqualTo(body.substring(0, 700));
    }
    assertThat(in.read()).isEqualTo(-1);
    served.get();
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "chunked", "tunnel", "too long"})
  void a_direct_buffer_gets_just_the_body_while_the_server_renews_its_keys(String way)
      throws Exception {
    byte[] body = new byte[12_000_000];
    new Random(1).nextBytes(body);
    if (way.equals("tunnel")) {
      useProxy("https");
    }
    var answer = get(store().replace("http", "https"));
    Socket first = encrypted(accept());
    if (way.equals("tunnel")) {
      reply(first, "HTTP/1.1 200 OK\r\n\r\n");
    }
    SSLSocket store = (SSLSocket) (way.equals("tunnel") ? encrypted(first) : first);
    boolean isChunked = way.equals("chunked");
    int length = way.equals("too long") ? 10_000_001 : body.length;
    reply(
        store,
        "HTTP/1.1 200 OK\r\n"
            + (isChunked ? "Transfer-Encoding: chunked" : "Content-Length: " + length)
            + "\r\n\r\n");
    var _ =
        start(() -> {
          for (int at = 0; at < body.length; at += 1_000_000) {
            store.getOutputStream().write((isChunked ? "f4240\r\n" : "").getBytes(UTF_8));
            store.getOutputStream().write(body, at, 1_000_000);
            store.getOutputStream().write((isChunked ? "\r\n" : "").getBytes(UTF_8));
            store.startHandshake();
          }
          store.getOutputStream().write((isChunked ? "0\r\n\r\n" : "").getBytes(UTF_8));
          return store;
        });

    ByteBuffer all = ByteBuffer.allocateDirect(2 * body.length);
    Download.Source source = answer.get().source();
    while (source.read(all.limit(all.position() + 3_000_001), false, source.timeoutNanos()) > 0) {}

    assertThat(all.flip().mismatch(ByteBuffer.wrap(body, 0, length))).isEqualTo(-1);
    assertThat(all.clear().getLong(length)).isZero();
  }

  private void useProxy(String scheme) {
    environment.put("all_proxy", scheme + "://me:s%40cret@proxy.test:" + server.getLocalPort());
  }

  private String store() {
    return "http://store.test:" + server.getLocalPort() + "/key";
  }

  private Future<Download<ResponseHead>> get(String url) {
    return start(() -> http.send("GET", URI.create(url), Map.of(), null));
  }

  private Future<Download<ResponseHead>> put(Map<String, String> headers, Http.Content content) {
    return start(() -> http.send("PUT", URI.create(store()), headers, content));
  }

  private static <T> Future<T> start(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    Thread.startVirtualThread(task);
    return task;
  }

  private Socket accept() throws IOException {
    accepted.add(server.accept());
    return accepted.getLast();
  }

  private static Socket encrypted(Socket socket) throws IOException {
    return serverTls.getSocketFactory().createSocket(socket, null, true);
  }

  /** Returns the head of the request that it answers. */
  private static String reply(Socket socket, String answer) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readUnsignedByte());
    }
    socket.getOutputStream().write(answer.getBytes(ISO_8859_1));
    return head.toString();
  }

  private static void assertOk(Future<Download<ResponseHead>> answer) throws Exception {
    assertThat(answer.get().head().status()).isEqualTo(200);
    assertThat(answer.get().readAll(2)).asString(UTF_8).isEqualTo("ok");
  }
}
