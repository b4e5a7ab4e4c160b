package io.blockring.node.warm;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.FakeMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Clusters as nodes a and b see them; b has a control port, so that a can ask it. */
public final class TwoMembers implements AutoCloseable {
  public final MemberClient control =
      new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
  public final Cluster a;
  public final Cluster b;
  private final ControlServer server;

  /** Node a is alone until they {@link #meet}. */
  public TwoMembers(Path folder, FakeMember serviceOfB) throws Exception {
    b = cluster("b", folder, List.of());
    server = serviceOfB.server(b, 0);
    int port = server.start();
    b.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, port, 2, 3, 0));
    a = cluster("a", folder, List.of(new ControlAddress("127.0.0.1", port)));
  }

  private Cluster cluster(String id, Path folder, List<ControlAddress> seeds) {
    return new Cluster(
        new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10),
        ClusterState.open(folder.resolve(id), id),
        new StateAlone(),
        control::exchange,
        () -> seeds,
        Duration.ofSeconds(5),
        () -> true,
        System::nanoTime,
        System::currentTimeMillis);
  }

  /** Returns when a knows that both own a part of the ring. */
  public void meet() {
    a.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, 1, 2, 3, 0));
    while (a.view().ring().owningMembers().size() < 2) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  @Override
  public void close() {
    a.close();
    b.close();
    server.close();
    control.close();
  }
}
