package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.nio.MemberSocketInterceptor;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.config.JoinEntry;
import io.blockring.ring.RingMember;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three frames of nodes with real Hazelcast, gRPC and tokens, in one process. */
class ClusterGroupTest {
  @TempDir Path directory;
  private final List<TestNode> nodes = new ArrayList<>();

  private MemberClient reader;

  @BeforeEach
  void createTokens() throws IOException {
    TokenAuthority tokens = new TokenAuthority(directory);
    tokens.init();
    Path token = tokens.issueReader("reader", Instant.now().plus(Duration.ofDays(1)));
    reader = new MemberClient(PeerCredentials.ofToken(token), ControlClient.SILENCE);
  }

  @AfterEach
  void stop() {
    nodes.forEach(TestNode::close);
    reader.close();
  }

  @Test
  void members_find_each_other_keep_strangers_out_agree_notice_a_death_and_a_return()
      throws Exception {
    List<Integer> ports = freePorts(6);
    List<JoinEntry> join =
        ports.subList(3, 6).stream().map(p -> JoinEntry.parse("127.0.0.1:" + p)).toList();
    nodes.add(node("n0", 1, ports.get(0), ports.get(3), join));
    assertThat(nodes.get(0).cluster().view().isOwner(0)).as("serves before it joined").isTrue();
    for (int i = 1; i < 3; i++) {
      nodes.add(node("n" + i, i + 1, ports.get(i), ports.get(3 + i), join));
    }
    Duration found = await(() -> nodes.stream().allMatch(n -> n.alive().size() == 3));
    Duration agreed = await(this::agree);
    System.out.printf("3 alive after %s, one ring %s later%n", found, agreed);

    await(() -> nodes.stream().allMatch(n -> n.group().size() == 3));
    strangersStayOutside(new InetSocketAddress("127.0.0.1", ports.get(0)));

    nodes.get(2).cluster().edit("n0", its -> its.setWeight(40).setWeightIsPinned(true));
    Duration weight =
        await(() -> nodes.stream().allMatch(n -> ringWeightOf(n, "n0") == 40) && agree());
    System.out.printf("weight on all nodes after %s%n", weight);

    String ring = nodes.get(0).cluster().view().ring().fingerprint();
    nodes.get(0).cluster().setBypass("models", Long.MAX_VALUE);
    Duration bypass =
        await(() ->
            nodes.stream().allMatch(n -> n.cluster().view().bypasses().containsKey("models")));
    System.out.printf("bypass on all nodes after %s%n", bypass);

    TestNode dead = nodes.remove(0);
    dead.close();
    Duration away = await(() -> nodes.stream().noneMatch(n -> n.alive().contains("n0")));
    System.out.printf("death seen after %s%n", away);
    assertThat(nodes.get(0).cluster().view().ring().fingerprint())
        .as("a death is no departure")
        .isEqualTo(ring);

    nodes.add(node("n0", 1, ports.get(0), ports.get(3), join));
    Duration back = await(() -> nodes.stream().allMatch(n -> n.alive().size() == 3) && agree());
    System.out.printf("return seen after %s%n", back);
    assertThat(weightOf(nodes.getLast(), "n0")).as("pinned by an operator").isEqualTo(40);
    assertThat(nodes.get(0).cluster().view().ring().fingerprint()).isEqualTo(ring);
  }

  @Test
  @Tag("long")
  void seeds_that_appear_later_are_found_without_a_restart() throws Exception {
    List<Integer> ports = freePorts(4);
    Path seeds = Files.writeString(directory.resolve("seeds"), "");
    List<JoinEntry> join = List.of(JoinEntry.parse("file:" + seeds));
    nodes.add(node("a", 1, ports.get(0), ports.get(2), join));
    nodes.add(node("b", 1, ports.get(1), ports.get(3), join));
    assertThat(nodes).allSatisfy(n -> assertThat(n.alive()).hasSize(1));

    Files.writeString(seeds, "127.0.0.1:" + ports.get(2) + "\n127.0.0.1:" + ports.get(3) + "\n");
    Duration found = await(() -> nodes.stream().allMatch(n -> n.alive().size() == 2) && agree());
    System.out.printf("later seeds found after %s%n", found);
  }

  private void strangersStayOutside(InetSocketAddress target) throws Exception {
    List<Socket> silent = new ArrayList<>();
    List<String> challenges = new ArrayList<>();
    for (int i = 0; i < 4 * HazelcastGate.MAX_WAITING; i++) {
      silent.add(new Socket(target.getAddress(), target.getPort()));
      challenges.add(challenge(silent.getLast()));
    }
    assertThat(challenges).doesNotHaveDuplicates();
    assertThat(nodes.getFirst().cluster().membership.admit(challenges.getFirst()))
        .as("pushed out")
        .isFalse();

    // The intruder has our code and a reader's token, and goes on after the refusal.
    List<Socket> tries = new CopyOnWriteArrayList<>();
    ControlAddress control = nodes.getFirst().control();
    assertThat(vouchAsReader(control, challenges.getLast())).contains("needs the role member");
    MemberSocketInterceptor unproved =
        new MemberSocketInterceptor() {
          @Override
          public void onConnect(Socket socket) throws IOException {
            tries.add(socket);
            vouchAsReader(control, challenge(socket));
          }

          @Override
          public void onAccept(Socket socket) {}

          @Override
          public void init(Properties properties) {}
        };
    Config config =
        new HazelcastGroup("test", "127.0.0.1", "127.0.0.1", freePorts(1).getFirst())
            .config("evil", () -> List.of(target));
    config.setProperty("hazelcast.max.join.seconds", "1");
    // On a busy machine the intruder may give up before its first connection.
    await(() -> {
      assertThat(membersMetBy(config, unproved)).as("who would store the stranger's maps").isZero();
      return !tries.isEmpty();
    });

    for (Socket socket : silent) {
      try (socket) {
        assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThanOrEqualTo("HZC".length());
      } catch (SocketException e) {
        assertThat(e).hasMessageContaining("reset");
      }
    }
  }

  @Test
  void nobody_vouches_for_a_challenge_that_comes_from_another_address() throws Exception {
    MemberAddress live = new MemberAddress("127.0.0.1", 1, 1, 1, 1, 1);
    try (ServerSocket stranger = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket ours = new Socket(stranger.getInetAddress(), stranger.getLocalPort());
        Socket theirs = stranger.accept();
        MemberClient control = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      new DataOutputStream(theirs.getOutputStream()).writeUTF("live");
      HazelcastGate gate = new HazelcastGate("a", () -> Map.of("live", live), control);
      assertThatThrownBy(() -> gate.onConnect(ours)).hasMessageContaining("is not the member");
    }
  }

  private String vouchAsReader(ControlAddress node, String challenge) {
    try {
      reader.admit(node, challenge, Duration.ofMinutes(1));
      return "admitted";
    } catch (IOException e) {
      return e.toString();
    }
  }

  private static int membersMetBy(Config config, MemberSocketInterceptor gate) {
    try {
      HazelcastInstance stranger = HazelcastGroup.start(config, gate, UnaryOperator.identity());
      int others = stranger.getCluster().getMembers().size() - 1;
      stranger.getLifecycleService().terminate();
      return others;
    } catch (IllegalStateException gaveUp) {
      return 0;
    }
  }

  private static String challenge(Socket socket) throws IOException {
    socket.setSoTimeout(60_000);
    DataInputStream in = new DataInputStream(socket.getInputStream());
    assertThat(in.readUTF()).isEqualTo("n0");
    return in.readUTF();
  }

  private TestNode node(String id, int weight, int hazelcast, int control, List<JoinEntry> join)
      throws Exception {
    // Containers listen on every interface, or on the one that has their name.
    String bindHost = List.of("127.0.0.1", "0.0.0.0", "localhost").get(nodes.size());
    return new TestNode(id, weight, hazelcast, control, join, directory, bindHost);
  }

  private boolean agree() {
    return nodes.stream().map(n -> n.cluster().view().ring().fingerprint()).distinct().count() == 1
        && nodes.stream().allMatch(n -> n.cluster().view().members().size() == nodes.size());
  }

  private static int weightOf(TestNode node, String id) {
    Optional<Member> member = node.cluster().view().member(id);
    return member.map(Member::weight).orElse(-1);
  }

  private static int ringWeightOf(TestNode node, String id) {
    return node.cluster().view().ring().members().stream()
        .filter(member -> member.id().equals(id))
        .mapToInt(RingMember::weight)
        .findFirst()
        .orElse(-1);
  }

  private Duration await(java.util.function.BooleanSupplier condition) throws InterruptedException {
    return Eventually.within(
        Duration.ofSeconds(90),
        condition,
        () -> nodes.stream().map(n -> n.id() + ": " + n.cluster().view().members()).toList());
  }

  /** Below the kernel's own range, from which tests in other processes get their ports. */
  static List<Integer> freePorts(int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int port = ThreadLocalRandom.current().nextInt(10_000, 14_000);
        ports.size() < count;
        port++) {
      try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        ports.add(socket.getLocalPort());
      } catch (BindException e) {
        // The port is in use.
      }
    }
    return ports;
  }
}
