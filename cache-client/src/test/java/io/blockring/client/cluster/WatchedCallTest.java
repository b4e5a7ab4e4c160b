package io.blockring.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.peer.BusyCarriers;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("it takes all carriers")
@Timeout(120)
class WatchedCallTest {
  private static final PageReply KEEP_ALIVE = PageReply.newBuilder().setIsWorking(true).build();
  private static final PageReply ANSWER = PageReply.newBuilder().setIsDirect(true).build();

  @Test
  void a_healthy_node_is_heard_while_all_carriers_are_busy() throws Exception {
    Server node = startNode();
    ControlAddress address = new ControlAddress("127.0.0.1", node.getPort());
    try (ControlClient control = new ControlClient(PeerCredentials.none(), Duration.ofSeconds(30));
        BusyCarriers carriers = new BusyCarriers()) {
      carriers.occupy();

      PageReply reply =
          control.pages(address, PageRequest.getDefaultInstance(), ReadScope.forReader(60_000));

      assertThat(reply).isEqualTo(ANSWER);
    } finally {
      node.shutdownNow();
    }
  }

  @Test
  void a_late_reader_finds_the_answer_behind_any_number_of_keep_alives() {
    assertThat(askLate(reply -> answerAfter(1_000, reply))).isEqualTo(ANSWER);
  }

  @Test
  void a_node_whose_keep_alives_stop_is_silent() {
    assertThatThrownBy(() -> askLate(reply -> reply.onNext(KEEP_ALIVE)))
        .hasMessageStartingWith("UNAVAILABLE: no keep-alive");
  }

  @Test
  void a_node_that_ends_the_call_without_an_answer_is_not_silent() {
    assertThatThrownBy(() -> askLate(StreamObserver::onCompleted))
        .hasMessage("INTERNAL: no answer came");
  }

  /** The reader looks only when the node has sent all that it will. */
  private static PageReply askLate(Consumer<StreamObserver<PageReply>> node) {
    return WatchedCall.ask(node, PageReply::getIsWorking, Duration.ofMillis(10));
  }

  private static void answerAfter(int keepAlives, StreamObserver<PageReply> reply) {
    for (int i = 0; i < keepAlives; i++) {
      reply.onNext(KEEP_ALIVE);
    }
    reply.onNext(ANSWER);
    reply.onCompleted();
  }

  /** It stands for another host, so it uses no virtual thread. */
  private static Server startNode() throws Exception {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0))
        .addService(
            new NamesGrpc.NamesImplBase() {
              @Override
              public void getPages(PageRequest request, StreamObserver<PageReply> reply) {
                answerAfter(3, reply);
              }
            })
        .build()
        .start();
  }
}
