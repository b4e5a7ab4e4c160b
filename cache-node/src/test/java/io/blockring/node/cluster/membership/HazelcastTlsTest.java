package io.blockring.node.cluster.membership;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.HazelcastInstance;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.Role;
import io.blockring.node.cluster.MemberClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real Hazelcast members with certificates, and callers that are none. */
@Tag("long")
class HazelcastTlsTest {
  private static final Duration SOON = Duration.ofSeconds(90);

  /** Both ends of a connection between Hazelcast's members begin with these bytes. */
  private static final String GREETING = "HZC";

  @TempDir Path directory;
  private final List<HazelcastInstance> instances = new ArrayList<>();
  private final List<MemberClient> clients = new ArrayList<>();

  @AfterEach
  void stop() {
    instances.forEach(instance -> instance.getLifecycleService().terminate());
    clients.forEach(MemberClient::close);
  }

  @Test
  void members_talk_through_tls_and_nobody_else_gets_a_word() throws Exception {
    CertificateAuthority ours = authority("ours");
    PeerTls member = issue(ours, Role.MEMBER, "member", ours);
    List<Integer> ports = ClusterGroupTest.freePorts(2);
    int port = ports.getFirst();
    HazelcastInstance first = start(member, port, List.of());

    Eventually.within(SOON, () -> greetWith(member, port).equals(GREETING), () -> "no greeting");
    assertThat(greetWith(issue(ours, Role.READER, "reader", ours), port)).isEmpty();
    assertThat(greetWith(issue(authority("other"), Role.MEMBER, "alien", ours), port)).isEmpty();
    try (Socket plain = new Socket("127.0.0.1", port)) {
      assertThat(greet(plain)).isNotEqualTo(GREETING);
    }

    HazelcastInstance second =
        start(member, ports.getLast(), List.of(new InetSocketAddress("127.0.0.1", port)));
    Eventually.within(
        SOON,
        () -> instances.stream().allMatch(one -> one.getCluster().getMembers().size() == 2),
        () -> first.getCluster().getMembers());
    // The member list of a large group fills many records, as this value does.
    byte[] value = new byte[300_000];
    new Random(1).nextBytes(value);
    first.getMap("large").set("key", value);
    assertThat(second.<String, byte[]>getMap("large").get("key")).isEqualTo(value);
  }

  private HazelcastInstance start(PeerTls tls, int port, List<InetSocketAddress> others) {
    MemberClient client = new MemberClient(new PeerCredentials.Mtls(tls), ControlClient.SILENCE);
    clients.add(client);
    HazelcastGate gate = new HazelcastGate("n" + port, Map::of, client);
    HazelcastGroup group = new HazelcastGroup("test", "127.0.0.1", "127.0.0.1", port);
    instances.add(HazelcastGroup.start(group.config("n" + port, () -> others), gate, gate::secure));
    return instances.getLast();
  }

  /** Asks for new keys after the handshake, as the JDK does on a long connection. */
  private static String greetWith(PeerTls tls, int port) {
    try {
      SSLContext context = SSLContext.getInstance(PeerTls.PROTOCOL);
      context.init(new KeyManager[] {tls.identity()}, new TrustManager[] {tls.authority()}, null);
      try (var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
        socket.startHandshake();
        socket.startHandshake();
        return greet(socket);
      }
    } catch (SocketException | SSLException refused) {
      return "";
    } catch (IOException | GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  private static String greet(Socket socket) throws IOException {
    try {
      socket.setSoTimeout((int) SOON.toMillis());
      socket.getOutputStream().write(GREETING.getBytes(US_ASCII));
      return new String(socket.getInputStream().readNBytes(GREETING.length()), US_ASCII);
    } catch (SocketException | SSLException refused) {
      return "";
    }
  }

  private CertificateAuthority authority(String name) throws IOException {
    CertificateAuthority authority = new CertificateAuthority(directory.resolve(name));
    authority.init(Instant.now().plus(Duration.ofDays(2)));
    return authority;
  }

  private static PeerTls issue(
      CertificateAuthority issuer, Role role, String name, CertificateAuthority trusted)
      throws IOException {
    Path file = issuer.issue(role, name, List.of(), Instant.now().plus(Duration.ofDays(1)));
    return PeerTls.open(file, issuer.key(name), trusted.certificate("ca"));
  }
}
