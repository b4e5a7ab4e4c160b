package io.blockring.node.serve.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.peer.HttpHead;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Bodies of requests, over a real socket. */
@Timeout(120)
class RequestBodyTest {
  private final BlockingQueue<RequestBody> bodies = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> refusals = new LinkedBlockingQueue<>();

  @SuppressWarnings("NullAway.Init") // Each test opens it.
  private HttpPort port;

  private volatile Duration stall = Duration.ofMinutes(1);
  private final Socket socket = new Socket();

  private final class Recorder extends HttpConnection {
    Recorder(HttpPort port, DuplexChannel channel) {
      super(port, channel);
    }

    @Override
    protected void onRequest(byte[] head) throws HttpHead.MalformedHeadException {
      openBody(HttpHead.parse(head, head.length));
      bodies.add((RequestBody) requestBody());
    }

    @Override
    protected void onBadHead(RefusedException reason) {
      refusals.add(reason.getMessage());
    }
  }

  private void put(String fields, String body) throws IOException {
    if (!socket.isConnected()) {
      port =
          new HttpPort(
              "test", "reads", TestSettings.of(8, 1, stall, stall, stall, 1, 65536), null) {
            @Override
            protected HttpConnection accept(DuplexChannel channel) {
              return new Recorder(this, channel);
            }
          };
      socket.connect(new InetSocketAddress("127.0.0.1", port.listen("127.0.0.1", 0)));
    }
    socket
        .getOutputStream()
        .write(("PUT / HTTP/1.1\r\n" + fields + "\r\n\r\n" + body).getBytes(US_ASCII));
  }

  @AfterEach
  void stop() throws IOException {
    socket.close();
    port.close(Duration.ZERO);
  }

  @Test
  void chunks_lose_their_framing_and_the_next_request_follows() throws Exception {
    put("Transfer-Encoding: chunked", "3;x=y\r\nabc\r\nA\r\n0123456789\r\n0\r\nsum: 1\r\n\r\n");
    put("Content-Length: 2", "okMORE");
    assertThat(bodies.take()).hasContent("abc0123456789");
    HttpConnection connection = port.connections().getFirst();
    connection.onLoop(connection::replied);
    assertThat(bodies.take()).hasContent("ok");
  }

  @Test
  void the_first_read_says_continue_and_a_slow_reader_stops_the_socket() throws Exception {
    byte[] content = new byte[2 << 20];
    new Random(1).nextBytes(content);
    put("Expect: 100-continue\r\nContent-Length: " + content.length, "");
    RequestBody body = bodies.take();
    FutureTask<byte[]> sender =
        new FutureTask<>(() -> {
          byte[] interim = socket.getInputStream().readNBytes(25);
          socket.getOutputStream().write(content);
          return interim;
        });
    Thread.ofVirtual().start(sender);
    byte[] read = new byte[content.length];
    read[0] = (byte) body.read();
    while (port.connections().getFirst().channel().config().isAutoRead()) {
      Thread.sleep(1);
    }
    assertThat(body.isComplete()).isFalse();
    body.readNBytes(read, 1, read.length - 1);
    assertThat(read).isEqualTo(content);
    assertThat(sender.get()).asString(US_ASCII).startsWith("HTTP/1.1 100 Continue");
  }

  @Test
  void only_the_waits_for_the_current_64_KiB_count_against_a_client() throws Exception {
    put("Content-Length: 1000000", "a");
    RequestBody body = bodies.take();
    long muchLater = System.nanoTime() + Duration.ofDays(1).toNanos();
    assertThat(body.waitedNanos(muchLater)).as("nobody waits for it yet").isZero();
    assertThat(body.read()).isEqualTo('a');
    long waited = body.waitedNanos(muchLater);
    assertThat(waited).as("the time between two reads").isBetween(1L, stall.toNanos());

    FutureTask<byte[]> trickle = new FutureTask<>(() -> body.readNBytes(100));
    Thread.startVirtualThread(trickle);
    while (body.waitedNanos(muchLater) < stall.toNanos()) {
      Thread.sleep(1);
    }
    socket.getOutputStream().write(new byte[100]);
    trickle.get();
    assertThat(body.waitedNanos(muchLater)).isGreaterThan(waited);

    socket.getOutputStream().write(new byte[65536 - 101]);
    body.readNBytes(65536 - 101);
    assertThat(body.waitedNanos(muchLater)).isZero();
  }

  @Test
  void a_body_that_trickles_is_an_error() throws Exception {
    stall = Duration.ofMillis(100);
    put("Content-Length: 2000", "");
    FutureTask<byte[]> read = new FutureTask<>(bodies.take()::readAllBytes);
    Thread.startVirtualThread(read);
    while (!read.isDone()) {
      socket.getOutputStream().write(0);
      Thread.sleep(5);
    }
    assertThatThrownBy(read::get).hasMessageContaining("less than 64 KiB came in 100 ms");
  }

  @Test
  void a_reply_that_ends_after_its_connection_starts_no_further_request() throws Exception {
    put("Content-Length: 1", "aPUT / HTTP/1.1\r\nContent-Length: 1\r\n\r\nb");
    assertThat(bodies.take()).hasContent("a");
    HttpConnection connection = port.connections().getFirst();
    socket.close();
    while (port.counters().openConnections.sum() > 0) {
      Thread.sleep(1);
    }
    connection.later(connection::replied, 0).get();
    assertThat(bodies).isEmpty();
  }

  @Test
  void a_body_that_is_cut_off_is_an_error() throws Exception {
    put("Content-Length: 9", "abc");
    socket.close();
    assertThatThrownBy(bodies.take()::readAllBytes).hasMessageContaining("closed its connection");
  }

  @Test
  void a_body_that_stalls_is_an_error() throws Exception {
    stall = Duration.ofMillis(20);
    put("Content-Length: 9", "abc");
    assertThatThrownBy(bodies.take()::readAllBytes)
        .hasMessageContaining("less than 64 KiB came in 20 ms");
  }

  @Test
  void a_chunk_that_is_longer_than_it_says_is_an_error() throws Exception {
    put("Transfer-Encoding: chunked", "2\r\nabc\r\n0\r\n\r\n");
    assertThatThrownBy(bodies.take()::readAllBytes).hasMessageContaining("malformed");
  }

  @Test
  void a_body_with_two_lengths_is_refused() throws Exception {
    put("Transfer-Encoding: chunked\r\nContent-Length: 3", "");
    assertThat(refusals.take()).contains("excludes content-length");
  }
}
