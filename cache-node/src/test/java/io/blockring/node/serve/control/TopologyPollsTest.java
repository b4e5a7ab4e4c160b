package io.blockring.node.serve.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ClusterWatch;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.WireVersion;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.RingParameters;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class TopologyPollsTest {
  private static final int WATCHES = 24;

  private final Topology.Builder topology =
      Topology.newBuilder()
          .setWireVersion(WireVersion.CURRENT)
          .setFingerprint("f")
          .setRing(RingParameters.newBuilder().setSlotBits(10));

  /** The nodes that were asked by a caller who knew the topology. */
  private final Set<String> polled = ConcurrentHashMap.newKeySet();

  private ControlServer node(String id) throws Exception {
    ControlServer server =
        new ControlServer(
            "127.0.0.1",
            0,
            new PeerAdmission.Everyone(),
            ControlServer.Limits.of(100),
            new ControlGrpc.ControlImplBase() {
              @Override
              public void getTopology(TopologyRequest request, StreamObserver<Topology> reply) {
                if (request.getKnownFingerprint().equals("f")) {
                  polled.add(id);
                }
                synchronized (topology) {
                  Service.answer(reply, topology::build);
                }
              }
            });
    int port = server.start();
    synchronized (topology) {
      topology
          .addMembersBuilder()
          .setId(id)
          .setHost("127.0.0.1")
          .setControlPort(port)
          .setAlive(true);
    }
    return server;
  }

  /** All watches pick the same one of three nodes once in 10^11 runs. */
  @Test
  void watches_with_the_same_seed_poll_different_nodes() throws Exception {
    List<ClusterWatch> watches = new ArrayList<>();
    try (ControlServer _ = node("a");
        ControlServer _ = node("b");
        ControlServer _ = node("c");
        MemberClient client = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      ControlAddress seed =
          new ControlAddress("127.0.0.1", topology.getMembers(0).getControlPort());
      while (watches.size() < WATCHES) {
        watches.add(new ClusterWatch(client, List.of(seed), "", null, Duration.ZERO));
        watches.getLast().refreshNow();
      }

      while (polled.size() < 2) {
        Thread.sleep(10);
      }
      assertThat(watches).allMatch(watch -> watch.member("c").isPresent());
    } finally {
      watches.forEach(ClusterWatch::close);
    }
  }
}
