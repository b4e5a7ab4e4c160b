package io.blockring.node.serve.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.flow.Permits;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.config.security.Certificates;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A handler learns who calls. Only that keeps a reader from a Hub's gated repositories. */
@Timeout(120)
class CallCheckTest {
  private static final Duration WAIT = Duration.ofMinutes(1);

  @Test
  void a_token_tells_the_role_and_the_name(@TempDir Path folder) throws Exception {
    TokenAuthority authority = new TokenAuthority(folder);
    PeerCredentials member = PeerCredentials.ofToken(authority.init());
    PeerCredentials reader =
        PeerCredentials.ofToken(authority.issueReader("job", Instant.now().plusSeconds(3_600)));

    assertThat(seenBy(member, member)).containsExactly(false, holder("member"));
    assertThat(seenBy(member, reader)).containsExactly(true, holder("job"));
  }

  @Test
  void a_certificate_tells_them_too(@TempDir Path folder) throws Exception {
    Certificates issuer = new Certificates(folder);
    PeerCredentials member =
        PeerCredentials.ofCertificate(issuer.issue("node"), issuer.key("node"), issuer.ca);

    assertThat(seenBy(member, issuer.reader("job"))).containsExactly(true, holder("job"));
  }

  private static Permits.Holder holder(String name) {
    return new Permits.Holder(name, "127.0.0.1");
  }

  private static List<Object> seenBy(PeerCredentials node, PeerCredentials caller)
      throws Exception {
    List<Object> seen = new CopyOnWriteArrayList<>();
    BindableService service =
        new ControlGrpc.ControlImplBase() {
          @Override
          public void getTopology(TopologyRequest request, StreamObserver<Topology> reply) {
            seen.addAll(List.of(CallCheck.IS_READER.get(), CallCheck.HOLDER.get()));
            reply.onError(Status.NOT_FOUND.asException());
          }
        };
    try (ControlServer server =
            new ControlServer(
                "127.0.0.1", 0, PeerAdmission.of(node), ControlServer.Limits.of(100), service);
        MemberClient client = new MemberClient(caller, WAIT)) {
      var address = new ControlAddress("127.0.0.1", server.start());
      assertThatThrownBy(() -> client.topology(address, Topology.getDefaultInstance(), WAIT))
          .isInstanceOf(ControlException.class);
    }
    return seen;
  }
}
