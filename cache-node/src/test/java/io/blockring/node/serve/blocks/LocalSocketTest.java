package io.blockring.node.serve.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.node.config.security.Certificates;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.http.HttpConnection;
import io.netty.channel.unix.DomainSocketChannel;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Who gets blocks without encryption, and who cannot stand in for the node. */
@Isolated("sets a system property")
class LocalSocketTest {
  private static final Version FILE = FakeBlocks.version("large.bin", 1 << 20);

  @TempDir private Path folder;
  private Certificates ours;
  private PeerCredentials member;
  private PeerCredentials reader;
  private Path above;
  private LocalSocket local;
  private PortFixture node;

  @BeforeEach
  void start() throws IOException {
    ours = new Certificates(folder.resolve("ours"));
    member = PeerCredentials.ofCertificate(ours.issue("node"), ours.key("node"), ours.ca);
    reader = ours.reader("mount");
    above = folder.toRealPath().resolve("host");
    Path run = Files.createDirectories(above.resolve("run"));
    chmod(run, "rwxr-xr-x");
    chmod(above, "rwxr-xr-x");
    System.setProperty(LocalSocket.PROPERTY, run.toString());
    local = LocalSocket.ofHost();
    node = node("first");
  }

  @AfterEach
  void stop() throws IOException {
    System.clearProperty(LocalSocket.PROPERTY);
    node.close();
  }

  @Test
  void a_reader_gets_plain_bytes_from_its_own_node_and_encrypted_ones_from_a_second_node()
      throws IOException {
    assertThat(wayOf(client(reader), node)).isEqualTo("plain socket");
    try (PortFixture second = node("second")) {
      assertThat(wayOf(client(reader), second)).isEqualTo("encrypted port");
    }
  }

  @Test
  void a_node_encrypts_towards_another_node_of_its_host() throws IOException {
    assertThat(wayOf(new PeerClient("n", settings(), member, (_, _) -> {}), node))
        .isEqualTo("encrypted port");
  }

  @Test
  void a_members_certificate_is_only_a_readers_there() throws IOException {
    try (PeerClient client = client(member)) {
      assertThat(read(client, node, Kind.FILL).toString()).contains("needs the role member");
    }
  }

  @Test
  void a_local_user_without_a_certificate_of_the_cluster_gets_nothing() throws IOException {
    Certificates others = new Certificates(folder.resolve("others"));
    try (PeerClient stranger =
        client(PeerCredentials.ofCertificate(others.issue("x"), others.key("x"), ours.ca))) {
      assertThat(read(stranger, node, Kind.PEEK)).isInstanceOf(Answer.Failed.class);
    }
    try (SocketChannel plain = SocketChannel.open(UnixDomainSocketAddress.of(local.socket()))) {
      plain.write(StandardCharsets.US_ASCII.encode(PortFixture.request(FILE, 0)));
      assertThat(Channels.newInputStream(plain).readAllBytes()).asString().doesNotContain("HTTP");
    }
    assertThat(node.blocks.leases).isEmpty();
  }

  @Test
  void a_reader_does_not_connect_where_another_user_could_listen() throws IOException {
    for (Path open : List.of(local.folder(), above)) {
      for (String permissions : List.of("rwxrwxr-x", "rwxr-xrwx")) {
        chmod(open, permissions);
        assertThat(wayOf(client(reader), node)).isEqualTo("encrypted port");
      }
      chmod(open, "rwxr-xr-x");
    }
    Path link = Files.createSymbolicLink(folder.resolve("link"), above);
    assertThat(new LocalSocket(link.resolve("run")).isSafe()).isFalse();
  }

  @Test
  void only_root_can_give_the_folder_to_another_user() throws IOException {
    assumeTrue(Files.getAttribute(folder, "unix:uid").equals(0), "only root can change owners");
    Files.setAttribute(local.folder(), "unix:uid", 4711);
    assertThat(local.isSafe()).isTrue();
    Files.setAttribute(above, "unix:mode", 0b1_111_111_111);
    assertThat(local.isSafe()).as("made by its owner in a folder like /tmp").isFalse();
    chmod(above, "rwxr-xr-x");
    Files.setAttribute(above, "unix:uid", 4711);
    assertThat(local.isSafe()).as("made by its owner at home").isFalse();
  }

  @Test
  void a_dead_socket_sends_the_reader_to_the_port_and_the_next_node_takes_its_place()
      throws IOException {
    Files.delete(local.socket());
    leaveDeadSocket();
    assertThat(wayOf(client(reader), node)).isEqualTo("encrypted port");
    node.close();
    leaveDeadSocket();
    node = node("next");
    assertThat(wayOf(client(reader), node)).isEqualTo("plain socket");
  }

  @Test
  void only_a_token_of_the_cluster_opens_the_socket_and_only_for_reading() throws IOException {
    node.close();
    member = token("a");
    node = node("with-tokens");
    try (PeerClient stranger = client(token("b"));
        SocketChannel plain = SocketChannel.open(UnixDomainSocketAddress.of(local.socket()))) {
      assertThat(read(stranger, node, Kind.PEEK)).isInstanceOf(Answer.Failed.class);
      plain.write(StandardCharsets.US_ASCII.encode(PortFixture.request(FILE, 0)));
      assertThat(Channels.newInputStream(plain).readNBytes(12))
          .asString()
          .isEqualTo("HTTP/1.1 401");
    }
    assertThat(node.blocks.leases).isEmpty();
    PortFixture.eventually("closed", () -> node.port.connections().isEmpty());

    assertThat(wayOf(client(member), node)).isEqualTo("plain socket");
    try (PeerClient client = client(member)) {
      assertThat(read(client, node, Kind.FILL).toString()).contains("needs the role member");
    }
  }

  private PeerCredentials token(String letter) throws IOException {
    Path file =
        Files.writeString(folder.resolve(letter), letter + "123456789-0123456789-0123456789");
    chmod(file, "rw-------");
    return PeerCredentials.ofToken(file);
  }

  private void leaveDeadSocket() throws IOException {
    ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(local.socket()))
        .close();
  }

  private PortFixture node(String name) throws IOException {
    Path disk = Files.createDirectory(folder.resolve(name));
    PortFixture started = new PortFixture(disk, same -> same, true, PeerAdmission.of(member));
    started.port.bindLocal(local, started.address(), "");
    started.blocks.store(FILE, 0);
    return started;
  }

  /** Reads a block, says how it came, and closes the client. */
  private static String wayOf(PeerClient client, PortFixture from) throws IOException {
    String way;
    try (client) {
      assertThat(read(client, from, Kind.PEEK)).isEqualTo(new Answer.Complete());
      HttpConnection used = from.port.connections().getFirst();
      assertThat(used.address()).isEqualTo("127.0.0.1");
      way =
          (used.isEncrypted() ? "encrypted " : "plain ")
              + (used.channel() instanceof DomainSocketChannel ? "socket" : "port");
    }
    PortFixture.eventually("closed", () -> from.port.connections().isEmpty());
    return way;
  }

  private static Answer read(PeerClient client, PortFixture from, Kind kind) throws IOException {
    ByteSink sink = new ByteSink.IntoBuffer(ByteBuffer.allocateDirect(1 << 20));
    return client.read(
        new PeerClient.Question(from.address(), kind, List.of(), ""),
        BlockRange.whole(FILE, 0),
        sink,
        ReadScope.forReader(60_000));
  }

  private static PeerClient client(PeerCredentials shown) {
    return new PeerClient(settings(), shown, (_, _) -> {});
  }

  private static PeerSettings settings() {
    return PeerSettings.of(Duration.ofSeconds(30));
  }

  private static void chmod(Path path, String permissions) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
  }
}
