package io.blockring.client.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.read.ReadScope;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PeerConnectionTest {
  @Test
  void a_node_that_gives_up_on_a_slow_login_is_not_at_fault() throws Exception {
    PeerSettings settings = PeerSettings.of(Duration.ofMillis(300));
    ReadScope scope = ReadScope.forReader(60_000);
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        PeerClient client = new PeerClient(settings, PeerCredentials.none(), (_, _) -> {})) {
      PeerAddress peer = new PeerAddress("127.0.0.1", node.getLocalPort());
      var pool = new PeerConnections(client, peer);
      PeerConnection connection = PeerConnection.open(pool, node.getLocalSocketAddress(), scope);

      Thread.sleep(settings.silence().multipliedBy(2)); // The reader has no processor.
      node.accept().close();
      connection.begin(scope);

      assertThatThrownBy(connection::readInt)
          .isInstanceOfSatisfying(
              PeerFault.class, fault -> assertThat(fault.kind()).isEqualTo(PeerFault.Kind.STALE));
    }
  }

  @Test
  void an_idle_connection_expires_and_a_closed_client_keeps_none() throws Exception {
    ReadScope scope = ReadScope.forReader(600_000);
    PeerClient client =
        new PeerClient(
            PeerSettings.of(Duration.ofMinutes(1)), PeerCredentials.none(), (_, _) -> {});
    try (client;
        ServerSocket node = new ServerSocket(0, 9, InetAddress.getLoopbackAddress())) {
      var pool = new PeerConnections(client, new PeerAddress("127.0.0.1", node.getLocalPort()));
      PeerConnection used = pool.take(scope);
      PeerConnection idle = pool.take(scope);
      long start = System.nanoTime();
      idle.begin(scope);
      idle.end(true);
      idle.closeIfOverdue(start + Duration.ofSeconds(29).toNanos());
      assertThat(pool.idle).containsExactly(idle);

      client.open.forEach(one -> one.closeIfOverdue(start + Duration.ofHours(1).toNanos()));
      assertThat(pool.idle).isEmpty();
      assertThat(client.open).containsExactly(used);

      client.close();
      assertThatThrownBy(() -> pool.take(scope)).isInstanceOf(PeerFault.class);
      assertThat(client.open).isEmpty();
    }
  }
}
