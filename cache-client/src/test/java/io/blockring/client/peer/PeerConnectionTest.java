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
    var login = PeerConnections.Login.of(PeerCredentials.none(), false);
    ReadScope scope = ReadScope.forReader(60_000);
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Watchdog idle = new Watchdog(() -> {})) {
      PeerAddress peer = new PeerAddress("127.0.0.1", node.getLocalPort());
      var pool =
          new PeerConnections(peer, settings, login, new PeerNames(), idle, new PeerCounters());
      PeerConnection connection = PeerConnection.open(pool, node.getLocalSocketAddress(), scope);

      Thread.sleep(settings.silence().multipliedBy(2)); // The reader has no processor.
      node.accept().close();
      connection.begin(scope);

      assertThatThrownBy(connection::readInt)
          .isInstanceOfSatisfying(
              PeerFault.class, fault -> assertThat(fault.kind()).isEqualTo(PeerFault.Kind.STALE));
    }
  }
}
