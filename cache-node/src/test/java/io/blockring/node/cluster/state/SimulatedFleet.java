package io.blockring.node.cluster.state;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.StateExchange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Members with the real cluster state, exchanger, rounds and messages, on a simulated clock and
 * network. A message takes 20 to 60 ms each way. A fake membership tells who is alive. The talks of
 * one tick run at the same time, and the clock moves on when all of them wait or have ended.
 */
final class SimulatedFleet implements AutoCloseable {
  static final Duration TICK = Duration.ofMillis(20);
  private static final int TICKS_PER_SECOND = 50;
  private static final Duration DEADLINE = Duration.ofSeconds(2);

  /** This allows for the frames of gRPC, TLS and TCP around a message. */
  private static final int FRAME_BYTES = 200;

  /** One member. Its address has its number as the port. */
  final class Node {
    final ControlAddress address;
    final ClusterState state;
    final StateExchanger exchanger;
    volatile boolean isHanging;
    private volatile StateExchanger.Peers peers =
        new StateExchanger.Peers(List.of(), List.of(), List.of());

    /** These two count by the second. The bytes include answers. */
    private final Map<Long, Long> calls = new ConcurrentHashMap<>();

    private final Map<Long, Long> bytes = new ConcurrentHashMap<>();

    private Node(int number, Path directory) {
      address = new ControlAddress("node", number + 1);
      state = new ClusterState(directory.resolve(id(number)), id(number), this::nanoTime);
      state.close(); // It goes on without a file.
      exchanger =
          new StateExchanger(
              state,
              "test",
              () -> "f".repeat(64),
              () -> peers,
              this::call,
              DEADLINE,
              this::nanoTime);
    }

    private long nanoTime() {
      return tick * TICK.toNanos();
    }

    private StateExchange call(ControlAddress to, StateExchange message, Duration deadline)
        throws IOException {
      Node peer = nodes.get(to.port() - 1);
      calls.merge(tick / TICKS_PER_SECOND, 1L, Long::sum);
      send(message);
      if (peer.isHanging) {
        sleep(deadline.dividedBy(TICK));
        throw new IOException("no answer");
      }
      int latency = 1 + (address.port() + to.port()) % 3;
      sleep(latency);
      StateExchange answer = peer.exchanger.answer(message);
      peer.send(answer);
      sleep(latency);
      return answer;
    }

    private void send(StateExchange message) {
      bytes.merge(
          tick / TICKS_PER_SECOND, (long) FRAME_BYTES + message.getSerializedSize(), Long::sum);
    }
  }

  final List<Node> nodes = new ArrayList<>();
  private final Map<Long, Queue<Semaphore>> sleepers = new ConcurrentHashMap<>();
  private final Semaphore pauses = new Semaphore(0);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private volatile long tick;
  private int running;

  /** Starts members that all have each other's records. */
  SimulatedFleet(int size, Path directory) {
    List<StateRecord> members = new ArrayList<>();
    for (int number = 0; number < size; number++) {
      nodes.add(new Node(number, directory));
      members.add(
          new StateRecord(
              new RecordKey("member", id(number)), 1, id(number) + "~0123abcd", false, member(1)));
    }
    nodes.forEach(node -> node.state.merge(Map.of(), members));
    reportLiveness();
  }

  private static String id(int number) {
    return "gpu-server-" + number;
  }

  static ByteString member(int weight) {
    return MemberRecord.newBuilder()
        .setHost("gpu-server-1000.cluster.example")
        .setZone("eu-west-1a")
        .setBlockPort(7071)
        .setControlPort(7072)
        .setWeight(weight)
        .build()
        .toByteString();
  }

  /** Tells every member who hangs. */
  void reportLiveness() {
    for (Node node : nodes) {
      List<ControlAddress> alive = new ArrayList<>();
      List<ControlAddress> away = new ArrayList<>();
      for (Node other : nodes) {
        if (other != node) {
          (other.isHanging ? away : alive).add(other.address);
        }
      }
      node.peers = new StateExchanger.Peers(alive, away, List.of());
    }
  }

  /** Lets one {@link #TICK} pass. */
  void step() throws InterruptedException {
    tick++;
    running = 0;
    for (Node node : nodes) {
      if (!node.isHanging) {
        node.exchanger.startRound(this::begin);
      }
    }
    for (Semaphore sleeper :
        Objects.requireNonNullElse(sleepers.remove(tick), List.<Semaphore>of())) {
      running++;
      sleeper.release();
    }
    pauses.acquire(running);
  }

  private void begin(Runnable talk) {
    running++;
    threads.execute(() -> {
      try {
        talk.run();
      } finally {
        pauses.release();
      }
    });
  }

  private void sleep(long ticks) throws IOException {
    Semaphore woken = new Semaphore(0);
    sleepers.computeIfAbsent(tick + ticks, _ -> new ConcurrentLinkedQueue<>()).add(woken);
    pauses.release();
    try {
      woken.acquire();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the simulation has ended", e);
    }
  }

  Duration now() {
    return TICK.multipliedBy(tick);
  }

  /** Returns the calls that each member has sent in each second in which it sent any. */
  LongSummaryStatistics callsPerSecond() {
    return statistics(node -> node.calls);
  }

  /** Returns the same for bytes. */
  LongSummaryStatistics bytesPerSecond() {
    return statistics(node -> node.bytes);
  }

  private LongSummaryStatistics statistics(Function<Node, Map<Long, Long>> counts) {
    return nodes.stream()
        .flatMap(node -> counts.apply(node).values().stream())
        .mapToLong(Long::longValue)
        .summaryStatistics();
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.exchanger.close());
    threads.shutdownNow();
    threads.close();
  }
}
