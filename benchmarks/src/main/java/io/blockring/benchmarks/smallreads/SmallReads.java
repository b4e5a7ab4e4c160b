package io.blockring.benchmarks.smallreads;

import io.blockring.benchmarks.Spread;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.BufferSink;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads small objects from a {@link BlockPortServer} in a process of its own, and prints what that
 * cost: least, median and most of its windows.
 */
public final class SmallReads {
  private static final int READERS = 8;

  private final PeerAddress peer;
  private final ProcessHandle server;
  private final List<BlockRange> objects;
  // Both processes share this machine: a server without a turn is no dead one.
  private final PeerClient client =
      new PeerClient(
          PeerSettings.of(Duration.ofSeconds(20)), PeerCredentials.none(), (from, ring) -> {});
  private final LongAdder read = new LongAdder();
  private final List<Double> perSecond = new ArrayList<>();
  private final List<Double> serverMicros = new ArrayList<>();
  private final List<Double> ownMicros = new ArrayList<>();
  private volatile boolean isOver;

  private SmallReads(int port, ProcessHandle server, int objects) {
    this.peer = new PeerAddress("127.0.0.1", port);
    this.server = server;
    this.objects =
        IntStream.range(0, objects)
            .mapToObj(number -> BlockRange.whole(BlockPortServer.object(number), 0))
            .toList();
  }

  /** Arguments: an empty folder, how many objects, seconds per window, windows. */
  public static void main(String[] arguments) throws Exception {
    List<String> sameFlags = ManagementFactory.getRuntimeMXBean().getInputArguments();
    Process server =
        Programs.startJava(sameFlags, BlockPortServer.class, arguments[0], arguments[1]);
    try {
      int port = Integer.parseInt(server.inputReader().readLine());
      SmallReads reads = new SmallReads(port, server.toHandle(), Integer.parseInt(arguments[1]));
      reads.run(Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]));
    } finally {
      server.getOutputStream().close();
      server.waitFor();
    }
  }

  private void run(int seconds, int windows) throws Exception {
    try (client;
        ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> reading = new ArrayList<>();
      for (int i = 0; i < READERS; i++) {
        reading.add(readers.submit(this::readUntilOver));
      }
      Thread.sleep(seconds * 1000L); // compilers at work
      for (int window = 0; window < windows; window++) {
        measure(seconds);
      }
      isOver = true;
      for (Future<?> reader : reading) {
        reader.get();
      }
    }
    System.out.printf(
        "%s objects/s; server CPU %s us/object; client CPU %s us/object%n",
        new Spread(perSecond).format("%.0f"),
        new Spread(serverMicros).format("%.1f"),
        new Spread(ownMicros).format("%.1f"));
  }

  private void measure(int seconds) throws InterruptedException {
    read.reset();
    long start = System.nanoTime();
    double serverBefore = cpuMicros(server);
    double ownBefore = cpuMicros(ProcessHandle.current());
    Thread.sleep(seconds * 1000L);
    double count = read.sum();
    perSecond.add(count / ((System.nanoTime() - start) / 1e9));
    serverMicros.add((cpuMicros(server) - serverBefore) / count);
    ownMicros.add((cpuMicros(ProcessHandle.current()) - ownBefore) / count);
  }

  private static double cpuMicros(ProcessHandle process) {
    return process.info().totalCpuDuration().orElseThrow().toNanos() / 1e3;
  }

  private @Nullable Void readUntilOver() throws IOException {
    SplittableRandom random = new SplittableRandom();
    ByteBuffer bytes = ByteBuffer.allocateDirect(BlockPortServer.OBJECT_BYTES);
    while (!isOver) {
      BlockRange object = objects.get(random.nextInt(objects.size()));
      BufferSink sink = new BufferSink(bytes.clear());
      Answer answer = client.read(peer, Kind.PEEK, object, sink, ReadScope.forReader(30_000), "");
      if (!(answer instanceof Answer.Complete)) {
        throw new IOException("not read: " + answer);
      }
      read.increment();
    }
    return null;
  }
}
