package io.blockring.client.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.Change;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A change goes to the right node. No node listens here, so each reply names the one asked. */
@Isolated("sets a system property")
class WriteClientTest {
  private static final Duration PATIENT = Duration.ofSeconds(30);
  private static final Routes.Member OWNER = new Routes.Member("a", "127.0.0.1", 1, 0, false, true);
  private static final Routes.Member OWN = new Routes.Member("b", "127.0.0.1", 2, 0, false, true);

  @TempDir private Path folder;
  private PeerClient peers;

  @BeforeEach
  void publishOwnNode() throws IOException {
    System.setProperty(LocalSocket.PROPERTY, folder.toString());
    Files.writeString(LocalSocket.ofHost().addressFile(), PeerClient.addressOf(OWN).toString());
    TokenAuthority authority = new TokenAuthority(folder.resolve("tokens"));
    authority.init();
    PeerCredentials token = PeerCredentials.ofToken(authority.issueMember("mount"));
    peers = new PeerClient(PeerSettings.of(PATIENT), token, (_, _) -> {});
  }

  @AfterEach
  void close() {
    System.clearProperty(LocalSocket.PROPERTY);
    peers.close();
  }

  @Test
  void a_part_goes_to_the_node_of_this_host_until_that_is_silent() throws IOException {
    WriteClient writes = client(List.of(OWNER, OWN), List.of(OWNER, OWN));
    assertAsks(OWN, writes, Change.Kind.PUT_PART);
    assertAsks(OWNER, writes, Change.Kind.PUT_PART);
  }

  @Test
  void every_other_change_goes_to_the_owner() throws IOException {
    for (Change.Kind kind :
        List.of(Change.Kind.PUT, Change.Kind.DELETE, Change.Kind.COMPLETE_UPLOAD)) {
      assertAsks(OWNER, client(List.of(OWNER, OWN), List.of(OWNER, OWN)), kind);
    }
  }

  @Test
  void a_node_that_is_away_or_has_no_weight_gets_no_part() throws IOException {
    assertAsks(OWNER, client(List.of(OWNER, OWN), List.of(OWNER)), Change.Kind.PUT_PART);
    assertAsks(OWNER, client(List.of(OWNER), List.of(OWNER, OWN)), Change.Kind.PUT_PART);
  }

  private WriteClient client(List<Routes.Member> weighted, List<Routes.Member> alive) {
    return new WriteClient(peers, new Members(weighted, alive, ""), () -> "");
  }

  private static void assertAsks(Routes.Member node, WriteClient writes, Change.Kind kind)
      throws IOException {
    Change change = Change.newBuilder().setKind(kind).setVolumeId("0".repeat(32)).build();
    assertThat(writes.send(change, (_, _) -> {}, PATIENT::toNanos).getMessage())
        .startsWith("the node at " + PeerClient.addressOf(node) + " ");
  }

  private record Members(List<Member> weighted, List<Member> alive, String fingerprint)
      implements Routes {
    @Override
    public List<Member> candidates(long placementHash, int replicas) {
      return weighted;
    }

    @Override
    public Optional<Member> member(String id) {
      return alive.stream().filter(member -> member.id().equals(id)).findAny();
    }
  }
}
