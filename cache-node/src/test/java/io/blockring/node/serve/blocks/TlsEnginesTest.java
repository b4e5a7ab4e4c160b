package io.blockring.node.serve.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.peer.TlsChannel;
import io.blockring.client.peer.TlsEngines;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.wire.v1.Topology;
import io.grpc.Status;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.internal.tcnative.SSL;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The block and control ports with each engine. The kind of key chooses it. */
class TlsEnginesTest {
  private static final Version FILE = FakeBlocks.version("large.bin", 1 << 20);

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"EC, true", "RSA, true", "Ed25519, false"})
  @Tag("long")
  void both_engines_know_roles_and_follow_new_certificates(String algorithm, boolean isNative)
      throws Exception {
    PeerTls tls = PeerTls.open(issue("node", "member", algorithm), key("node"), trust("node"));
    issue("mount", "reader", algorithm);
    PeerTls mount = PeerTls.open(certificate("mount"), key("mount"), trust("node", "mount"));
    assertThat(TlsEngines.whyNotBoringSsl(tls.identity()) == null).isEqualTo(isNative);

    try (PortFixture node = node(tls)) {
      SSLEngine engine;
      PortFixture.eventually("the new authority counts", () -> isRead(mount, node));
      PortFixture.eventually("closed", () -> node.port.connections().isEmpty());
      try (PeerClient client = client(mount)) {
        assertThat(read(client, node, Kind.PEEK)).isEqualTo(new Answer.Complete());
        HttpConnection used = node.port.connections().getFirst();
        engine = used.channel().pipeline().get(SslHandler.class).engine();
        assertThat(engine instanceof ReferenceCountedOpenSslEngine).isEqualTo(isNative);
        assertThat(engine.getSession().getCipherSuite()).isEqualTo("TLS_AES_128_GCM_SHA256");
        assertThat(read(client, node, Kind.FILL).toString()).contains("needs the role member");
      }
      if (engine instanceof ReferenceCountedOpenSslEngine counted) {
        PortFixture.eventually("the engine is released", () -> counted.refCnt() == 0);
      }

      issue("node", "reader", algorithm);
      trust("node", "mount");
      PortFixture.eventually(
          "the new certificate is shown", () -> isRefusedAsNoMember(mount, node));
    }
  }

  @Test
  void a_session_of_boringssl_is_not_resumed_after_its_authority_has_gone() throws Exception {
    issue("node", "member", "EC");
    PeerTls mount =
        PeerTls.open(issue("mount", "reader", "EC"), key("mount"), trust("node", "mount"));
    Path ca = Files.copy(trust("node", "mount"), folder.resolve("ca-of-node.pem"));
    SSLContext sessions = SSLContext.getInstance(PeerTls.PROTOCOL);
    sessions.init(
        new KeyManager[] {mount.identity()}, new TrustManager[] {mount.authority()}, null);
    try (PortFixture node = node(PeerTls.open(certificate("node"), key("node"), ca))) {
      assertThat(isAnswered(sessions, node)).isTrue();
      Files.copy(certificate("node"), ca, StandardCopyOption.REPLACE_EXISTING);
      PortFixture.eventually("the reader is refused", () -> !isAnswered(sessions, node));
    }
  }

  @Test
  @Tag("long")
  void the_control_port_changes_its_engine_with_the_key_and_gives_no_tickets() throws Exception {
    PeerTls tls = PeerTls.open(issue("node", "member", "EC"), key("node"), trust("node"));
    SslContext engines = TlsEngines.ofControlPort(tls);
    var boring = (ReferenceCountedOpenSslEngine) engines.newEngine(ByteBufAllocator.DEFAULT);
    assertThat(SSL.getOptions(boring.sslPointer()) & SSL.SSL_OP_NO_TICKET).isNotZero();
    boring.release();

    try (ControlServer server = controlPort(tls)) {
      ControlAddress address = new ControlAddress("127.0.0.1", server.start());
      assertThat(isReached(tls, address)).isTrue();
      issue("node", "member", "Ed25519");
      trust("node");
      PortFixture.eventually(
          "the new key counts", () -> TlsEngines.whyNotBoringSsl(tls.identity()) != null);
      PortFixture.eventually("the JDK's engine answers", () -> isReached(tls, address));
    }
  }

  @Test
  void a_caller_learns_that_the_control_port_refuses_its_certificate() throws Exception {
    PeerTls tls = PeerTls.open(issue("node", "member", "EC"), key("node"), trust("node"));
    PeerTls stranger =
        PeerTls.open(issue("mount", "reader", "EC"), key("mount"), certificate("node"));
    try (ControlServer server = controlPort(tls)) {
      ControlAddress address = new ControlAddress("127.0.0.1", server.start());
      // A reset may overtake the alert.
      PortFixture.eventually("it is told", () -> failure(stranger, address).isAboutCredentials());
    }
  }

  private static ControlServer controlPort(PeerTls tls) {
    return new ControlServer(
        "127.0.0.1", 0, new PeerAdmission.ByCertificate(tls), ControlServer.Limits.of(8));
  }

  /** A control port without services refuses each call that reaches it. */
  private static boolean isReached(PeerTls caller, ControlAddress address) {
    return Status.fromThrowable(failure(caller, address)).getCode() == Status.Code.UNIMPLEMENTED;
  }

  private static ControlException failure(PeerTls caller, ControlAddress address) {
    try (ControlClient client =
        new ControlClient(new PeerCredentials.Mtls(caller), ControlClient.SILENCE)) {
      return catchThrowableOfType(
          ControlException.class,
          () -> client.topology(address, Topology.getDefaultInstance(), Duration.ofSeconds(30)));
    }
  }

  /** Asks with the JDK's engine, which resumes a session whenever it has a ticket. */
  private static boolean isAnswered(SSLContext caller, PortFixture node) {
    SSLEngine engine = caller.createSSLEngine("127.0.0.1", node.number);
    engine.setUseClientMode(true);
    try (TlsChannel channel =
        new TlsChannel(
            SocketChannel.open(new InetSocketAddress("127.0.0.1", node.number)), engine)) {
      channel.handshake();
      channel.write(StandardCharsets.US_ASCII.encode(PortFixture.request(FILE, 0)));
      return channel.read(ByteBuffer.allocate(1)) == 1;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isRead(PeerTls caller, PortFixture node) {
    try (PeerClient client = client(caller)) {
      return read(client, node, Kind.PEEK) instanceof Answer.Complete;
    }
  }

  private static boolean isRefusedAsNoMember(PeerTls caller, PortFixture node) {
    try (PeerClient client = client(caller)) {
      return read(client, node, Kind.PEEK).toString().contains("is not a member");
    }
  }

  private PortFixture node(PeerTls tls) throws IOException {
    PortFixture node =
        new PortFixture(folder, same -> same, true, new PeerAdmission.ByCertificate(tls));
    node.blocks.store(FILE, 0);
    return node;
  }

  private static PeerClient client(PeerTls tls) {
    return new PeerClient(
        PeerSettings.of(Duration.ofSeconds(30)), new PeerCredentials.Mtls(tls), (_, _) -> {});
  }

  private static Answer read(PeerClient client, PortFixture node, Kind kind) {
    ByteSink sink = new ByteSink.IntoBuffer(ByteBuffer.allocateDirect(1 << 20));
    try {
      return client.read(
          new PeerClient.Question(node.address(), kind, List.of(), ""),
          BlockRange.whole(FILE, 0),
          sink,
          ReadScope.forReader(60_000));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes a key and a certificate that is its own authority. */
  private Path issue(String name, String role, String algorithm) throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
    X500Principal subject = new X500Principal("CN=" + name + ",OU=" + role);
    String signature =
        Map.of("EC", "SHA256withECDSA", "RSA", "SHA256withRSA").getOrDefault(algorithm, algorithm);
    Date from = Date.from(Instant.now().minusSeconds(3600));
    Date until = Date.from(Instant.now().plusSeconds(3600));
    byte[] signed =
        new JcaX509v3CertificateBuilder(
                subject, BigInteger.ONE, from, until, subject, pair.getPublic())
            .build(new JcaContentSignerBuilder(signature).build(pair.getPrivate()))
            .getEncoded();
    Files.writeString(key(name), pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
    Files.setPosixFilePermissions(key(name), PosixFilePermissions.fromString("rw-------"));
    return Files.writeString(certificate(name), pem("CERTIFICATE", signed));
  }

  private Path trust(String... names) throws IOException {
    StringBuilder all = new StringBuilder();
    for (String name : names) {
      all.append(Files.readString(certificate(name)));
    }
    return Files.writeString(folder.resolve("ca.pem"), all);
  }

  private static String pem(String kind, byte[] bytes) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(kind, Base64.getMimeEncoder().encodeToString(bytes), kind);
  }

  private Path certificate(String name) {
    return folder.resolve(name + ".pem");
  }

  private Path key(String name) {
    return folder.resolve(name + "-key.pem");
  }
}
