package io.blockring.node.serve.control;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.TestedNode;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Version 0.2 sends the same first messages as this one, but without a version in them. */
class WireVersionTest {
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final String SENTENCE =
      "has version 0.2 of Blockring, which does not mix with version 0.3";
  private static final StateExchange OLD_MESSAGE =
      StateExchange.newBuilder().setCluster("old").setFromMember("old").build();

  @Test
  void a_node_tells_old_clients_and_old_nodes_why_it_refuses_them(@TempDir Path folder)
      throws Exception {
    try (TestedNode node = new TestedNode(folder, "--cluster.name=old")) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", node.control().port())
              .proxyDetector(_ -> null)
              .usePlaintext()
              .build();
      try {
        var old = ControlGrpc.newBlockingStub(channel).withDeadlineAfter(SOON);

        assertThatThrownBy(() -> old.getTopology(TopologyRequest.getDefaultInstance()))
            .hasMessageContaining("the mount or Java client at 127.0.0.1 " + SENTENCE);
        assertThatThrownBy(() -> old.exchangeState(OLD_MESSAGE))
            .hasMessageContaining("the node at 127.0.0.1 " + SENTENCE);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void clients_and_nodes_say_why_they_take_nothing_from_an_old_node() throws Exception {
    ControlGrpc.ControlImplBase oldNode =
        new ControlGrpc.ControlImplBase() {
          @Override
          public void getTopology(TopologyRequest request, StreamObserver<Topology> reply) {
            Service.answer(reply, () -> Topology.newBuilder().setFingerprint("old").build());
          }

          @Override
          public void exchangeState(StateExchange request, StreamObserver<StateExchange> reply) {
            Service.answer(reply, () -> OLD_MESSAGE);
          }
        };
    try (ControlServer server =
            new ControlServer(
                "127.0.0.1",
                0,
                new PeerAdmission.Everyone(),
                ControlServer.Limits.of(100),
                oldNode);
        MemberClient client = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      ControlAddress old = new ControlAddress("127.0.0.1", server.start());

      assertThatThrownBy(() -> client.topology(old, Topology.getDefaultInstance(), SOON))
          .hasMessageContaining("the node at " + old + " " + SENTENCE);
      assertThatThrownBy(() -> client.exchange(old, OLD_MESSAGE, SOON))
          .hasMessageContaining("the node at " + old + " " + SENTENCE);
    }
  }
}
