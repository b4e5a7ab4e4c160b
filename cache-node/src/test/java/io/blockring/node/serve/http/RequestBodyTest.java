package io.blockring.node.serve.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.peer.HttpHead;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Bodies of requests, over a real socket. */
@Timeout(120)
class RequestBodyTest {
  private final BlockingQueue<RequestBody> bodies = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> refusals = new LinkedBlockingQueue<>();
  private final ConnectionLimit limit = new ConnectionLimit("test", 8, new LongAdder());
  private final HttpPort<Recorder> port =
      new HttpPort<>(
          new EventLoops("test", 1, Epoll.isAvailable()),
          limit,
          ByteBufAllocator.DEFAULT,
          65536,
          Recorder::new);
  private volatile Duration stall = Duration.ofMinutes(1);
  private final Socket socket = new Socket();

  private final class Recorder extends HttpConnection {
    Recorder(DuplexChannel channel) {
      super(channel, new Limits(1024, Duration.ofMinutes(1), Duration.ofMinutes(1), stall), limit);
    }

    @Override
    protected void onRequest(byte[] head) throws HttpHead.MalformedHeadException {
      bodies.add(Objects.requireNonNull(openBody(HttpHead.parse(head, head.length))));
    }

    @Override
    protected void onBadHead(BadHead kind, String message) {
      refusals.add(message);
    }

    @Override
    protected void onTick(long nowNanos, boolean isStalled) {}

    @Override
    protected void onClosed() {}
  }

  private void put(String fields, String body) throws IOException {
    if (!socket.isConnected()) {
      socket.connect(new InetSocketAddress("127.0.0.1", port.bind("127.0.0.1", 0)));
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
    Recorder connection = port.connections().getFirst();
    connection.onLoop(() -> connection.replied(false));
    assertThat(bodies.take()).hasContent("ok");
  }

  @Test
  void the_first_read_says_continue_and_a_slow_reader_stops_the_socket() throws Exception {
    byte[] content = new byte[2 << 20];
    new Random(1).nextBytes(content);
    put("Expect: 100-continue\r\nContent-Length: " + content.length, "");
    RequestBody body = bodies.take();
    FutureTask<byte[]> sender =
        new FutureTask<>(
            () -> {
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
  void a_body_that_trickles_does_not_count_as_moving() throws Exception {
    put("Content-Length: 1000000", "a");
    RequestBody body = bodies.take();
    assertThat(body.isMoving()).as("nobody waits for it yet").isTrue();
    assertThat(body.read()).isEqualTo('a');
    socket.getOutputStream().write(new byte[100]);
    body.readNBytes(100);
    assertThat(body.isMoving()).isFalse();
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
    assertThatThrownBy(bodies.take()::readAllBytes).hasMessageContaining("no byte came for 20 ms");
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
