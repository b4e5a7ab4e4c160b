package io.blockring.node.serve.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.DuplexChannel;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class HttpPortTest {
  private static final int BYTES = 50_000;

  private record Buffers(int sendBytes, long unsentBytes) {}

  private static final class Silent extends HttpConnection {
    Silent(HttpPort port, DuplexChannel channel) {
      super(port, channel);
    }

    @Override
    protected void onRequest(byte[] head) {}

    @Override
    protected void onBadHead(RefusedException reason) {}
  }

  @Test
  void a_reader_on_loopback_gets_a_fixed_send_buffer() throws Exception {
    // Linux doubles the value.
    assertThat(buffersFor(InetAddress.getLoopbackAddress())).isEqualTo(new Buffers(2 * BYTES, 0));
  }

  @Test
  void the_kernel_tunes_the_buffer_of_another_host() throws Exception {
    Optional<InetAddress> other =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
            .findFirst();
    assumeTrue(other.isPresent(), "this host has only loopback");
    Buffers buffers = buffersFor(other.get());
    assertThat(buffers.sendBytes()).isNotEqualTo(2 * BYTES);
    assertThat(buffers.unsentBytes()).isEqualTo(BYTES);
  }

  @Test
  @Timeout(60)
  void the_end_of_a_client_shows_while_the_event_loop_stands_still() throws Exception {
    assumeTrue(Epoll.isAvailable(), "only epoll tells a socket's state");
    CompletableFuture<Silent> frozen = new CompletableFuture<>();
    CompletableFuture<Boolean> thaw = new CompletableFuture<>();
    HttpPort port =
        new HttpPort("test", "reads", settings(true), null) {
          @Override
          protected HttpConnection accept(DuplexChannel socket) {
            Silent connection = new Silent(this, socket);
            connection.onLoop(() -> {
              frozen.complete(connection);
              thaw.join();
            });
            return connection;
          }
        };
    try (Socket client =
        new Socket(InetAddress.getLoopbackAddress(), port.listen("127.0.0.1", 0))) {
      assertThat(frozen.get().hasClientLeft()).isFalse();
      client.shutdownOutput();
      while (!frozen.get().hasClientLeft()) {
        Thread.sleep(10);
      }
    } finally {
      thaw.complete(true);
      port.close(Duration.ZERO);
    }
  }

  @Test
  void a_transfer_that_waits_for_its_turn_ends_with_the_event_loop() throws Exception {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    HttpPort port =
        new HttpPort("test", "reads", settings(false), null) {
          @Override
          protected HttpConnection accept(DuplexChannel socket) {
            Silent connection = new Silent(this, socket);
            connection.onLoop(() -> {
              socket.eventLoop().shutdownGracefully(0, 1, TimeUnit.SECONDS);
              takeTurns(connection, ended);
            });
            return connection;
          }
        };
    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port.listen("127.0.0.1", 0))) {
      assertThat(ended.get(1, TimeUnit.MINUTES)).isFalse();
    } finally {
      port.close(Duration.ZERO);
    }
  }

  private static void takeTurns(Silent connection, CompletableFuture<Boolean> ended) {
    connection.nextTurn(() -> takeTurns(connection, ended), ended::complete);
  }

  private static Buffers buffersFor(InetAddress reader) throws Exception {
    assumeTrue(Epoll.isAvailable(), "no epoll");
    CompletableFuture<Buffers> seen = new CompletableFuture<>();
    HttpPort port =
        new HttpPort("test", "reads", settings(true), null) {
          @Override
          protected HttpConnection accept(DuplexChannel socket) {
            seen.complete(
                new Buffers(
                    socket.config().getOption(ChannelOption.SO_SNDBUF),
                    socket.config().getOption(EpollChannelOption.TCP_NOTSENT_LOWAT)));
            return new Silent(this, socket);
          }
        };
    try (Socket _ =
        new Socket(InetAddress.getLoopbackAddress(), port.listen("127.0.0.1", 0), reader, 0)) {
      return seen.get(1, TimeUnit.MINUTES);
    } finally {
      port.close(Duration.ZERO);
    }
  }

  private static PortSettings settings(boolean isEpoll) {
    Duration never = Duration.ofMinutes(1);
    return TestSettings.on(
        TestSettings.of(8, 1, never, never, never, 1, BYTES), isEpoll, ByteBufAllocator.DEFAULT);
  }
}
