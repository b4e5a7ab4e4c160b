package io.blockring.node.serve.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.serve.http.BlockTransfer;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A crowd at one block port. Its first 14 readers, the share of one holder, take no bytes until a
 * test lets them.
 */
class SendQueueTest {
  private static final Version FILE = FakeBlocks.version("model.bin", FakeBlocks.BLOCK_BYTES);
  private static final BlockRange BLOCK = BlockRange.whole(FILE, 0);
  private static final int HOUR_MILLIS = 3_600_000;

  @TempDir Path folder;
  private String memberId = "gpu-07";
  private final List<PortFixture> ports = new ArrayList<>();
  private final List<RawReader> readers = new ArrayList<>();
  private final PeerClient client =
      new PeerClient(PeerSettings.of(Duration.ofMinutes(1)), PeerCredentials.none(), (_, _) -> {});

  @AfterEach
  void stop() throws IOException {
    client.close();
    for (RawReader reader : readers) {
      reader.close();
    }
    for (PortFixture port : ports) {
      port.close();
      assertThat(port.port.counters().queued.sum()).isZero();
    }
  }

  @Test
  void further_readers_wait_in_order_with_keep_alives() throws Exception {
    PortFixture owner = crowded(Duration.ofHours(1));
    RawReader first = enqueue(owner, 1);
    RawReader leaving = enqueue(owner, 2);
    RawReader last = enqueue(owner, 3);
    assertThat(first.bytes(27)).asString().isEqualTo("HTTP/1.1 102 Processing\r\n\r\n");
    leaving.close();
    awaitQueued(owner, 2);
    readers.getFirst().close();
    awaitQueued(owner, 1);
    assertThat(first.reply(false).body()).endsWith(FakeBlocks.content(FILE, 0));
    assertThat(last.reply(false).status()).isEqualTo(206);
  }

  @Test
  void a_reader_at_another_address_does_not_wait_behind_the_crowd() throws Exception {
    PortFixture owner = crowded(Duration.ofHours(1));
    enqueue(owner, 1);

    try (Socket other = askFromAnotherAddress(owner)) {
      assertThat(other.getInputStream().readNBytes(12)).asString().startsWith("HTTP/1.1 20");
    }
    awaitQueued(owner, 1);
  }

  @Test
  void replies_that_wait_for_a_slow_disk_do_not_hold_up_the_others() throws Exception {
    PortFixture owner = port(Duration.ofHours(1));
    FakeLease.Script slow = owner.blocks.store(FILE, 0);
    slow.isCold = true;
    slow.loading = new CompletableFuture<>();
    try {
      for (int i = 0; i < 20; i++) {
        askVerified(owner);
      }
      PortFixture.eventually("all have come", () -> owner.blocks.leases.size() == 20);
      awaitQueued(owner, 0);
    } finally {
      slow.loading.complete(null);
    }
  }

  private static Socket askFromAnotherAddress(PortFixture owner) throws IOException {
    Socket other = new Socket("127.0.0.1", owner.number, InetAddress.getByName("127.0.0.2"), 0);
    other.setSoTimeout(60_000);
    String request = PortFixture.request(FILE, 0, BlockWire.DEADLINE + ": 600000");
    other.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return other;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"range: bytes=0-131071", "x-blockring-kind: peek", "x-blockring-class: repair"})
  void small_ranges_peeks_and_background_traffic_do_not_wait(String field) throws Exception {
    assertThat(
            ask(crowded(Duration.ofHours(1)), BlockWire.DEADLINE + ": 600000", field)
                .reply(false)
                .status())
        .isIn(200, 206);
  }

  @Test
  void stalled_readers_lose_their_permits_and_still_get_their_bytes() throws Exception {
    PortFixture owner = crowded(Duration.ofMillis(50));
    // A reader without a keep-alive has not waited.
    for (int tries = 0; !askVerified(owner).reply(false).field("signs").equals("0"); tries++) {
      assertThat(tries).isLessThan(30);
    }
    assertThat(readers.getFirst().bytes(FakeBlocks.BLOCK_BYTES + 1024))
        .endsWith(FakeBlocks.content(FILE, 0));
  }

  @Test
  void chunks_are_small_while_a_crowd_waits_or_small_ranges_come() {
    LongAdder queued = new LongAdder();
    SendQueue queue = new SendQueue(new Permits("sends", 1), Duration.ofHours(1), queued);
    long now = System.nanoTime();
    assertThat(queue.chunkBytes(now)).isEqualTo(BlockTransfer.LARGE_CHUNK_BYTES);

    queue.smallRangeCame(now);
    assertThat(queue.chunkBytes(now + 1)).isEqualTo(BlockTransfer.SMALL_CHUNK_BYTES);

    long later = now + TimeUnit.SECONDS.toNanos(2);
    assertThat(queue.chunkBytes(later)).isEqualTo(BlockTransfer.LARGE_CHUNK_BYTES);
    queued.increment();
    assertThat(queue.chunkBytes(later)).isEqualTo(BlockTransfer.SMALL_CHUNK_BYTES);
  }

  @Test
  void read_ahead_gets_a_large_send_buffer_except_in_a_crowd() throws Exception {
    try (Socket socket = new Socket()) {
      socket.setSendBufferSize(1 << 20);
      assumeTrue(socket.getSendBufferSize() >= 1 << 20, "net.core.wmem_max is below 1 MiB");
    }
    String[] ahead = {
      "x-blockring-class: " + TrafficClass.READ_AHEAD.label(), BlockWire.DEADLINE + ": 600000"
    };
    PortFixture quiet = port(Duration.ofHours(1));
    quiet.blocks.store(FILE, 0);
    RawReader reader = ask(quiet, ahead);
    assertThat(reader.reply(false).body()).isEqualTo(FakeBlocks.content(FILE, 0));
    assertThat(largeSendBuffers(quiet)).isOne();
    reader.send(PortFixture.request(FILE, 0)).reply(false);
    assertThat(largeSendBuffers(quiet)).isZero();

    PortFixture owner = crowded(Duration.ofHours(1));
    enqueue(owner, 1);
    ask(owner, ahead);
    awaitQueued(owner, 2);
    assertThat(largeSendBuffers(owner)).isZero();
  }

  private static long largeSendBuffers(PortFixture owner) {
    return owner.port.connections().stream()
        .filter(open -> open.channel().config().getOption(ChannelOption.SO_SNDBUF) >= 1 << 20)
        .count();
  }

  @Test
  void a_reader_does_not_spend_its_deadline_in_the_queue() throws Exception {
    RawReader hurried =
        ask(
            crowded(Duration.ofHours(1)),
            BlockWire.FORM + ": verified",
            BlockWire.DEADLINE + ": 3000");
    assertThat(hurried.reply(true).status()).isEqualTo(206);
  }

  @Test
  void a_waiting_reader_goes_to_the_member_that_the_owner_names() throws Exception {
    PortFixture other = port(Duration.ofHours(1));
    other.blocks.store(FILE, 0);
    expectBlock(readBehindCopier(crowded(Duration.ofHours(1)), other));
    assertThat(client.counters().leftQueued.sum()).isEqualTo(1);
  }

  @Test
  void a_reader_returns_to_the_owner_when_the_copy_is_bad() throws Exception {
    PortFixture other = port(Duration.ofHours(1));
    other.blocks.store(FILE, 0).rot(600_000);
    Future<byte[]> read = readBehindCopier(crowded(Duration.ofHours(1)), other);
    PortFixture.eventually("the copy failed", () -> !other.blocks.suspects.isEmpty());
    readers.get(1).close();
    expectBlock(read);
  }

  @Test
  void a_malformed_name_from_another_reader_is_not_held_against_the_owner() throws Exception {
    memberId = "%zz";
    PortFixture owner = crowded(Duration.ofHours(1));
    Future<byte[]> read = readBehindCopier(owner, owner);
    PortFixture.eventually(
        "keep-alives", () -> read.isDone() || client.counters().keepAlives.sum() > 1);
    readers.get(1).close();
    expectBlock(read);
  }

  private static void expectBlock(Future<byte[]> read) throws Exception {
    assertThat(read.get(60, TimeUnit.SECONDS)).isEqualTo(FakeBlocks.content(FILE, 0));
  }

  /** One member takes its block, another reader takes the free permit, then the client comes. */
  private Future<byte[]> readBehindCopier(PortFixture owner, PortFixture other) throws IOException {
    enqueue(owner, 1);
    readers.getFirst().bytes(FakeBlocks.BLOCK_BYTES + 1024);
    awaitQueued(owner, 0);
    var copier =
        Optional.of(new Routes.Member("gpu-07", "127.0.0.1", other.number, 1, false, true));
    var question =
        new PeerClient.Question(
            owner.address(),
            BlockWire.Kind.READ,
            List.of(),
            "",
            id -> copier.filter(member -> member.id().equals(id)));
    FutureTask<byte[]> read =
        new FutureTask<>(() -> {
          ByteBuffer bytes = ByteBuffer.allocate(BLOCK.length());
          assertThat(
                  client.read(
                      question,
                      BLOCK,
                      new ByteSink.IntoBuffer(bytes),
                      ReadScope.forReader(600_000)))
              .isEqualTo(new Answer.Complete());
          return bytes.array();
        });
    Thread.ofVirtual().start(read);
    return read;
  }

  private PortFixture port(Duration permitTimeout) throws IOException {
    ports.add(
        new PortFixture(
            Files.createDirectory(folder.resolve("port-" + ports.size())),
            _ -> PortFixture.settings(100, HOUR_MILLIS, HOUR_MILLIS, HOUR_MILLIS, permitTimeout),
            true));
    return ports.getLast();
  }

  private PortFixture crowded(Duration permitTimeout) throws IOException {
    PortFixture owner = port(permitTimeout);
    owner.blocks.store(FILE, 0);
    for (int i = 0; i < 14; i++) {
      assertThat(askVerified(owner).reply(true).status()).isEqualTo(206);
    }
    return owner;
  }

  private RawReader enqueue(PortFixture owner, int place) throws IOException {
    RawReader reader = askVerified(owner);
    awaitQueued(owner, place);
    return reader;
  }

  private static void awaitQueued(PortFixture owner, int count) {
    PortFixture.eventually(count + " queued", () -> owner.port.counters().queued.sum() == count);
  }

  private RawReader askVerified(PortFixture owner) throws IOException {
    return ask(
        owner,
        BlockWire.FORM + ": verified",
        BlockWire.DEADLINE + ": 600000",
        BlockWire.MEMBER + ": " + memberId);
  }

  private RawReader ask(PortFixture owner, String... fields) throws IOException {
    readers.add(new RawReader(owner.number, 65_536));
    return readers.getLast().send(PortFixture.request(FILE, 0, fields));
  }
}
