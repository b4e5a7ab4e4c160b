package io.blockring.node.serve.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.WireText;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.http.PortSettings;
import io.blockring.node.serve.http.TestSettings;
import io.blockring.wire.v1.WriteReply;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** A port over fake blocks, and what every test of it checks at the end. */
final class PortFixture implements AutoCloseable {
  // Unpooled, because it counts exactly what has not been released.
  private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
  final FakeBlocks blocks;
  final BlockPort port;
  final int number;
  final List<String> otherRings = new CopyOnWriteArrayList<>();

  PortFixture(Path folder) throws IOException {
    this(folder, settings -> settings, true);
  }

  PortFixture(Path folder, UnaryOperator<PortSettings> change, boolean isEpoll) throws IOException {
    this(folder, change, isEpoll, new PeerAdmission.Everyone());
  }

  PortFixture(
      Path folder, UnaryOperator<PortSettings> change, boolean isEpoll, PeerAdmission admission)
      throws IOException {
    blocks = new FakeBlocks(folder);
    port =
        new BlockPort(
            TestSettings.on(
                change.apply(settings(4096, 60_000, 30_000, 30_000)), isEpoll, allocator),
            admission,
            blocks,
            (_, _, _) -> WriteReply.getDefaultInstance(),
            () -> "ring-a",
            otherRings::add);
    number = port.listen("127.0.0.1", 0);
  }

  static PortSettings settings(int connections, int idleMillis, int headMillis, int stallMillis) {
    return settings(connections, idleMillis, headMillis, stallMillis, Duration.ofMillis(250));
  }

  static PortSettings settings(
      int connections, int idleMillis, int headMillis, int stallMillis, Duration permitTimeout) {
    PortSettings defaults = TestSettings.BLOCKS;
    return new PortSettings(
        1,
        connections,
        defaults.maxRequests(),
        permitTimeout.multipliedBy(20),
        defaults.requestDeadline(),
        Duration.ofMillis(idleMillis),
        Duration.ofMillis(headMillis),
        Duration.ofMillis(stallMillis),
        defaults.sendBufferBytes(),
        defaults.hostNames(),
        true,
        defaults.allocator());
  }

  PeerAddress address() {
    return new PeerAddress("127.0.0.1", number);
  }

  RawReader reader() throws IOException {
    return new RawReader(number);
  }

  static String target(Version version, int blockIndex) {
    return BlockWire.PATH
        + version.name().volume()
        + "/"
        + blockIndex
        + "/"
        + WireText.escapeKey(version.name().key());
  }

  /** The fields every request needs, and more. */
  static String[] fields(Version version, String... more) {
    String[] all = new String[more.length + 2];
    all[0] = BlockWire.IDENTITY + ": " + version.identity();
    all[1] = BlockWire.SIZE + ": " + version.size();
    System.arraycopy(more, 0, all, 2, more.length);
    return all;
  }

  static String request(Version version, int blockIndex, String... more) {
    return RawReader.request(target(version, blockIndex), fields(version, more));
  }

  /** Waits for what another thread is about to bring about. */
  static void eventually(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + 60_000_000_000L;
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).as(what).isNegative();
      LockSupport.parkNanos(1_000_000);
    }
  }

  /** Every lease and every hold on a fill was closed exactly once. */
  void expectAllClosed() {
    eventually(
        "every lease closed",
        () -> blocks.leases.stream().allMatch(lease -> lease.closings.get() > 0));
    assertThat(blocks.leases).allSatisfy(lease -> assertThat(lease.closings).hasValue(1));
    assertThat(blocks.leases).allSatisfy(lease -> assertThat(lease.buffers).hasValue(0));
    for (FakeFilling filling : blocks.running.values()) {
      eventually("every filling closed", () -> filling.closings.get() >= filling.openings.get());
      assertThat(filling.closings).hasValue(filling.openings.get());
    }
    eventually("nothing in flight", () -> port.counters().active.sum() == 0);
  }

  @Override
  public void close() throws IOException {
    port.close(Duration.ofSeconds(2));
    expectAllClosed();
    assertThat(port.counters().openConnections.sum()).isZero();
    assertThat(allocator.metric().usedDirectMemory()).as("direct bytes not released").isZero();
    blocks.close();
  }
}
