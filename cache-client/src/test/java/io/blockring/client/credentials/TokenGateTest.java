package io.blockring.client.credentials;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TokenGateTest {
  private static final InetSocketAddress NODE = new InetSocketAddress("10.0.0.1", 7071);

  private TokenAuthority authority;
  private Path members;
  private TokenHandshake node;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    authority = new TokenAuthority(folder);
    members = authority.init();
    List<PeerToken> tokens = PeerToken.read(members);
    node = new TokenGate(() -> tokens, List.of("nat", "balancer:443")).accept(NODE, NODE);
  }

  private static TokenHandshake caller(Path file, String host, InetSocketAddress dialled)
      throws IOException {
    return new TokenHandshake.Caller(PeerToken.read(file).getFirst(), host, dialled);
  }

  private void shake(TokenHandshake caller) throws IOException {
    String proof = caller.answer(requireNonNull(node.answer(requireNonNull(caller.greeting()))));
    assertThat(node.role()).isNull();
    assertThat(caller.role()).isNull();
    assertThat(caller.answer(requireNonNull(node.answer(requireNonNull(proof))))).isNull();
    assertThat(caller.role()).isEqualTo(Role.MEMBER);
    assertThat(caller.name()).isEqualTo("member");
  }

  @Test
  void a_reader_is_known_by_its_name() throws IOException {
    Path file = authority.issueReader("gpu-01", Instant.now().plusSeconds(3_600));

    shake(caller(file, "node", NODE));

    assertThat(node.role()).isEqualTo(Role.READER);
    assertThat(node.name()).isEqualTo("gpu-01");
    assertThatThrownBy(() -> PeerToken.read(file).getFirst().issueReader("other", Instant.now()))
        .hasMessageContaining("cannot issue");
  }

  @Test
  void an_expired_reader_is_refused() throws IOException {
    Path file = authority.issueReader("old", Instant.ofEpochSecond(1));

    assertThatThrownBy(() -> shake(caller(file, "node", NODE))).hasMessageContaining("expired");
  }

  @ParameterizedTest
  @CsvSource({"any, 10.0.0.1, 7071", "nat, 10.9.9.9, 7071", "balancer, 10.9.9.9, 443"})
  void a_member_may_dial_any_address_of_the_node(String host, String ip, int port)
      throws IOException {
    shake(caller(authority.issueMember("second"), host, new InetSocketAddress(ip, port)));

    assertThat(node.role()).isEqualTo(Role.MEMBER);
  }

  @ParameterizedTest
  @CsvSource({
    "any, 10.9.9.9, 7071",
    "any, 10.0.0.1, 80",
    "nat, 10.9.9.9, 80",
    "balancer, 10.9.9.9, 7071"
  })
  void a_relayed_handshake_is_refused(String host, String ip, int port) {
    assertThatThrownBy(() -> shake(caller(members, host, new InetSocketAddress(ip, port))))
        .hasMessageContaining("is not an address of this node");
  }

  @Test
  void a_caller_gives_no_proof_for_a_false_or_replayed_signature() throws IOException {
    String replayed = node.answer(requireNonNull(caller(members, "node", NODE).greeting()));

    for (String line : List.of("ok", "nonce !", "nonce AAAA", replayed)) {
      assertThatThrownBy(() -> caller(members, "node", NODE).answer(requireNonNull(line)))
          .hasMessage(TokenHandshake.NOT_A_MEMBER);
    }
  }

  @Test
  void names_and_files_have_their_limits() throws IOException {
    String line = "t".repeat(32) + "\n\n";

    assertThatThrownBy(() -> authority.issueReader("a:1", Instant.now()))
        .hasMessageContaining("1 to 64");
    assertThat(PeerToken.read(Files.writeString(members, line.repeat(4))))
        .hasSize(4)
        .first()
        .hasToString("PeerToken[member]");
    assertThatThrownBy(() -> PeerToken.read(Files.writeString(members, line.repeat(5))))
        .hasMessageContaining("5 tokens");
  }
}
