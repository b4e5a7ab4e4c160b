package io.blockring.client.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A reader waits on a virtual thread, and the test is its watchdog. */
@Isolated("it takes all carriers")
@Timeout(120)
@ParameterizedClass
@EnumSource(
    value = StandardProtocolFamily.class,
    names = {"INET", "UNIX"})
@SuppressWarnings("NullAway.Init") // JUnit sets the fields before each test.
class WatchedSocketTest {
  private static final long SILENCE = Duration.ofHours(1).toNanos();

  @Parameter StandardProtocolFamily family;
  @TempDir Path folder;
  private final long start = System.nanoTime();
  private final AtomicBoolean isHeard = new AtomicBoolean();
  private final BusyCarriers carriers = new BusyCarriers();
  private WatchedSocket socket;
  private SocketChannel peer;
  private FutureTask<Integer> read;

  @BeforeEach
  void beginToRead() throws Exception {
    try (ServerSocketChannel listener = ServerSocketChannel.open(family)) {
      listener.bind(
          family == StandardProtocolFamily.UNIX
              ? UnixDomainSocketAddress.of(folder.resolve("s"))
              : new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0));
      socket =
          new WatchedSocket(
              SocketChannel.open(listener.getLocalAddress()), () -> isHeard.set(true));
      peer = listener.accept();
    }
    socket.limit(SILENCE, start + 10 * SILENCE);
    read = new FutureTask<>(() -> socket.read(ByteBuffer.allocate(8)));
    Thread reader = Thread.ofVirtual().start(read);
    while (reader.getState() != Thread.State.WAITING) {
      Thread.sleep(1);
    }
  }

  @AfterEach
  void close() throws IOException {
    carriers.close();
    socket.close();
    peer.close();
  }

  @Test
  void a_peer_that_sends_nothing_is_silent() {
    assertThat(socket.look(start + SILENCE / 2, false)).isTrue();
    assertThat(socket.isOpen()).isTrue();

    socket.look(start + 2 * SILENCE, false);

    assertThatThrownBy(read::get).hasCauseInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void a_peer_whose_bytes_wait_for_a_reader_without_a_processor_is_neither_silent_nor_slow()
      throws Exception {
    sendWhileAllCarriersAreBusy();
    Thread.sleep(Duration.ofNanos(5 * Watchdog.TICK_NANOS)); // This time must not count.

    assertThat(socket.look(start + 2 * SILENCE, true)).isFalse();

    carriers.close();
    assertThat(read.get()).isOne();
    assertThat(socket.waitedNanos()).isLessThanOrEqualTo(2 * Watchdog.TICK_NANOS);
  }

  @Test
  void the_deadline_also_ends_the_read_of_such_a_reader() throws Exception {
    sendWhileAllCarriersAreBusy();

    socket.look(start + 10 * SILENCE, false);
    assumeFalse(read.isDone(), "the scheduler had a spare carrier");

    assertThat(socket.isOpen()).isFalse();
  }

  private void sendWhileAllCarriersAreBusy() throws Exception {
    carriers.occupy();
    peer.write(ByteBuffer.allocate(1));
    while (!isHeard.get()) {
      assumeFalse(read.isDone(), "the scheduler had a spare carrier");
      socket.look(start, false);
      Thread.sleep(1);
    }
  }
}
