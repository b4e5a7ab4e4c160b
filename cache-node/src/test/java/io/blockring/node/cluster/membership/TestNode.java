package io.blockring.node.cluster.membership;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.JoinEntry;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.FakeMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The frame of a node without blocks: cluster state, cluster, control port, Hazelcast, all real.
 * Its directory must have a {@code member.token}.
 */
public final class TestNode implements AutoCloseable {
  private final String id;
  private final MemberClient client;
  private final JoinList joinList;
  private final HazelcastMembership membership;
  private final Cluster cluster;
  private final ControlServer server;
  private final int controlPort;

  public TestNode(
      String id,
      int weight,
      int hazelcastPort,
      int controlPort,
      List<JoinEntry> join,
      Path directory,
      String bindHost)
      throws Exception {
    this.id = id;
    PeerCredentials token = PeerCredentials.ofToken(directory.resolve("member.token"));
    client = new MemberClient(token, ControlClient.SILENCE);
    ClusterSettings settings =
        new ClusterSettings("test", join, hazelcastPort, Duration.ofMinutes(10), 12);
    joinList = new JoinList(join, controlPort);
    joinList.start();
    membership =
        new HazelcastMembership(
            new HazelcastGroup("test", bindHost, "127.0.0.1", hazelcastPort), client);
    cluster =
        new Cluster(
            settings,
            ClusterState.open(directory.resolve(id + ".cluster-state"), id),
            membership,
            client::exchange,
            joinList::seeds,
            Duration.ofSeconds(2),
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    server = new FakeMember().server(cluster, controlPort, PeerAdmission.of(token));
    this.controlPort = server.start();
    cluster.start(
        () -> weight, "", new MemberAddress("127.0.0.1", 1, this.controlPort, 2, 3, hazelcastPort));
  }

  public String id() {
    return id;
  }

  public ControlAddress control() {
    return new ControlAddress("127.0.0.1", controlPort);
  }

  public Cluster cluster() {
    return cluster;
  }

  public MemberClient client() {
    return client;
  }

  /** Who this node takes for alive. */
  public List<String> alive() {
    return cluster.view().members().stream().filter(Member::isAlive).map(Member::id).toList();
  }

  /** Who is in the Hazelcast group. */
  public Set<String> group() {
    return membership.present();
  }

  @Override
  public void close() {
    cluster.close();
    server.close();
    joinList.close();
    client.close();
  }
}
