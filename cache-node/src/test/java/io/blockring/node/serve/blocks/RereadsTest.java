package io.blockring.node.serve.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.peer.Rereads;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.node.config.security.PeerAdmission;
import java.io.IOException;
import java.nio.ByteBuffer;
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

/** Which reads go to the node of the reader's own host. That node refuses every copy here. */
@Isolated("sets a system property")
class RereadsTest {
  private static final Version FILE = FakeBlocks.version("large.bin", 4L << 40);
  private static final BlockRange BLOCK = BlockRange.whole(FILE, 0);
  private static final BlockRange PAGE = new BlockRange(FILE, 0, 8_192, 4_096);
  private static final Routes.Member OWNER = new Routes.Member("a", "127.0.0.1", 1, 0, false, true);

  private final ByteBuffer bytes = ByteBuffer.allocateDirect(BLOCK.length());
  private PortFixture node;
  private Routes.Member own;
  private PeerClient peers;
  private Rereads rereads;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    System.setProperty(LocalSocket.PROPERTY, folder.toRealPath().toString());
    TokenAuthority authority = new TokenAuthority(folder.resolve("tokens"));
    authority.init();
    PeerCredentials token = PeerCredentials.ofToken(authority.issueMember("node"));
    node = new PortFixture(folder, same -> same, true, PeerAdmission.of(token));
    node.port.bindLocal(LocalSocket.ofHost(), node.address(), "own");
    own = new Routes.Member("own", "127.0.0.1", node.number, 0, false, true);
    peers = new PeerClient(PeerSettings.of(Duration.ofSeconds(30)), token, (_, _) -> {});
    rereads = new Rereads(peers, new OneMember(own, ""));
  }

  @AfterEach
  void stop() throws IOException {
    System.clearProperty(LocalSocket.PROPERTY);
    peers.close();
    node.close();
  }

  @Test
  void the_second_read_asks_for_a_copy_and_so_do_the_next_until_the_node_has_room()
      throws IOException {
    assertThat(isServed(BLOCK)).isFalse();
    assertThat(requests()).isZero();

    assertThat(isServed(BLOCK)).isFalse();
    assertThat(isServed(BLOCK)).isFalse();
    assertThat(node.blocks.kinds).containsExactly(Kind.COPY, Kind.COPY);
  }

  @Test
  void a_small_range_makes_no_copy_but_reads_one() throws IOException {
    node.blocks.store(FILE, 0);
    for (BlockRange range : List.of(PAGE, PAGE, BLOCK, PAGE)) {
      assertThat(isServed(range)).isFalse();
    }
    assertThat(requests()).isZero();

    assertThat(isServed(BLOCK)).isTrue();
    assertThat(isServed(PAGE)).isTrue();
    assertThat(bytes.flip()).isEqualTo(ByteBuffer.wrap(FakeBlocks.content(FILE, 0), 8_192, 4_096));
  }

  @Test
  void a_lost_copy_is_asked_for_again_at_once_but_not_for_a_small_range() throws IOException {
    copy();
    node.blocks.resident.clear();

    assertThat(isServed(PAGE)).isFalse();
    assertThat(isServed(PAGE)).isFalse();
    assertThat(node.blocks.kinds).isEmpty();
    assertThat(peers.counters().absent.sum()).as("peeks").isOne();
    assertThat(isServed(BLOCK)).isFalse();
    assertThat(node.blocks.kinds).containsExactly(Kind.COPY);
  }

  @Test
  void a_full_node_is_seldom_asked_for_more_until_it_takes_a_block() throws IOException {
    copy();
    BlockRange refused = BlockRange.whole(FILE, 1);
    for (int read = 0; read < 800; read++) {
      assertThat(isServed(refused)).isFalse();
      assertThat(isServed(new BlockRange(FILE, 0, 0, 4_096))).isTrue();
    }
    assertThat(node.blocks.kinds).hasSizeBetween(17, 100);

    node.blocks.store(FILE, 1);
    for (int read = 0; read < 800; read++) {
      isServed(refused);
    }
    node.blocks.kinds.clear();
    isServed(BlockRange.whole(FILE, 2));
    isServed(BlockRange.whole(FILE, 2));
    assertThat(node.blocks.kinds).containsExactly(Kind.COPY);
  }

  @Test
  void first_reads_of_more_blocks_than_the_table_has_seldom_look_like_second_ones()
      throws IOException {
    int absent = 0;
    for (int block = 0; block < 2_000_000; block++) {
      absent += read(OWNER, BlockRange.whole(FILE, block)) instanceof Answer.Absent ? 1 : 0;
    }
    assertThat(absent).isEqualTo(2_000_000);
    assertThat(requests()).isLessThan(200);
  }

  @Test
  void the_node_is_not_asked_if_it_owns_the_block_or_keeps_no_copies() throws IOException {
    for (int read = 0; read < 3; read++) {
      read(own, BLOCK);
    }
    Files.writeString(LocalSocket.ofHost().keeperFile(), "");
    rereads = new Rereads(peers, new OneMember(own, ""));
    for (int read = 0; read < 3; read++) {
      read(OWNER, BLOCK);
    }
    assertThat(requests()).isZero();
  }

  @Test
  void a_node_that_is_gone_leaves_the_read_to_the_owner() throws IOException {
    copy();
    node.port.close(Duration.ZERO);
    PortFixture.eventually("closed", () -> node.port.connections().isEmpty());

    assertThat(read(OWNER, BLOCK)).isInstanceOf(Answer.Failed.class);
  }

  private void copy() throws IOException {
    node.blocks.store(FILE, 0);
    isServed(BLOCK);
    assertThat(isServed(BLOCK)).isTrue();
  }

  private long requests() {
    return peers.counters().complete.sum() + peers.counters().absent.sum();
  }

  private boolean isServed(BlockRange range) throws IOException {
    Answer answer = read(OWNER, range);
    assertThat(answer).isInstanceOfAny(Answer.Complete.class, Answer.Absent.class);
    return answer instanceof Answer.Complete;
  }

  private Answer read(Routes.Member owner, BlockRange range) throws IOException {
    ByteSink sink = new ByteSink.IntoBuffer(bytes.clear());
    return rereads.before(owner).source().read(range, sink, ReadScope.forReader(60_000));
  }

  private record OneMember(Member member, String fingerprint) implements Routes {
    @Override
    public List<Member> candidates(long placementHash, int replicas) {
      return List.of(member);
    }

    @Override
    public Optional<Member> member(String id) {
      return Optional.of(member).filter(one -> one.id().equals(id));
    }
  }
}
