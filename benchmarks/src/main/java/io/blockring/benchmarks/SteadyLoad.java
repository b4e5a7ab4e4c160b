package io.blockring.benchmarks;

import io.blockring.client.CacheClient;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.demo.BufferSink;
import io.blockring.demo.ClientReader;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;

/** Readers with the Java client that verify every byte, each with a pause after each read. */
public final class SteadyLoad implements AutoCloseable {
  private static final long DEADLINE_MILLIS = 30_000;
  private static final int READERS = 6;
  private static final int MAX_BYTES = 512 << 10;
  private static final int STREAM_BYTES = 1 << 20;
  private static final Duration PAUSE = Duration.ofMillis(30);

  private final Fleet fleet;
  private final CacheClient client;
  private final List<Thread> threads = new ArrayList<>();
  private volatile Tally tally = new Tally();
  private OriginTraffic traffic;
  private volatile boolean isOver;

  /** The counts of one phase. Readers that are late count in the next one. */
  private static final class Tally {
    final long begunNanos = System.nanoTime();
    final LongAdder reads = new LongAdder();
    final LongAdder errors = new LongAdder();
    final LongAdder wrong = new LongAdder();
    final LongAdder bytes = new LongAdder();
    final ConcurrentHistogram all = new ConcurrentHistogram(3);
    final ConcurrentHistogram hits = new ConcurrentHistogram(3);
  }

  private SteadyLoad(Fleet fleet) throws IOException {
    this.fleet = fleet;
    this.client = fleet.connect();
    this.traffic = fleet.traffic();
  }

  /** A few readers of ranges of all files, at random. */
  public static SteadyLoad start(Fleet fleet) throws IOException {
    return start(fleet, fleet.files());
  }

  /** The same of some files. */
  public static SteadyLoad start(Fleet fleet, List<SampleFile> files) throws IOException {
    SteadyLoad load = new SteadyLoad(fleet);
    for (int i = 0; i < READERS; i++) {
      Random random = new Random(i);
      load.threads.add(Thread.ofPlatform().start(() -> load.run(files, random)));
    }
    return load;
  }

  /** Each reader reads the whole file from its start. Returns when all have ended. */
  public static Phase readThrough(Fleet fleet, SampleFile file, int readers, String name)
      throws IOException, InterruptedException {
    SteadyLoad load = new SteadyLoad(fleet);
    for (int i = 0; i < readers; i++) {
      load.threads.add(Thread.ofPlatform().start(() -> load.readThrough(file)));
    }
    load.close();
    return load.endPhase(name);
  }

  /** Lets it run on for that long, and returns what was seen in this time alone. */
  public Phase during(String name, Duration time) {
    beginPhase();
    LockSupport.parkNanos(time.toNanos());
    return endPhase(name);
  }

  /** From here on things are counted anew. */
  public void beginPhase() {
    takePhase("");
  }

  /** What was seen since the last phase began or ended; prints it. */
  public Phase endPhase(String name) {
    return takePhase(name).print();
  }

  private Phase takePhase(String name) {
    Tally was = tally;
    tally = new Tally();
    OriginTraffic now = fleet.traffic();
    OriginTraffic since = now.since(traffic);
    traffic = now;
    return new Phase(
        name,
        (System.nanoTime() - was.begunNanos) / 1e9,
        was.reads.sum(),
        was.errors.sum(),
        was.wrong.sum(),
        was.bytes.sum(),
        since.objectBytes(),
        since.allRequests(),
        was.all.copy(),
        was.hits.copy());
  }

  /** Requests beside the reads themselves: whether others have a block, and tries of slow peers. */
  public long extraRequests() {
    return client.counters().hedges.sum() + client.counters().probes.sum();
  }

  @Override
  public void close() throws InterruptedException {
    isOver = true;
    for (Thread thread : threads) {
      thread.join();
    }
    client.close();
  }

  private void run(List<SampleFile> files, Random random) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(MAX_BYTES);
    while (!isOver) {
      SampleFile file = files.get(random.nextInt(files.size()));
      int length = (int) Math.min(file.size(), 4096 + random.nextInt(MAX_BYTES - 4095));
      long offset = (long) (random.nextDouble() * (file.size() - length + 1));
      read(file, offset, bytes.clear().limit(length));
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private void readThrough(SampleFile file) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(STREAM_BYTES);
    for (long at = 0; at < file.size(); at += STREAM_BYTES) {
      read(file, at, bytes.clear().limit((int) Math.min(STREAM_BYTES, file.size() - at)));
    }
  }

  private void read(SampleFile file, long offset, ByteBuffer bytes) {
    Tally counts = tally;
    ReadScope scope = ReadScope.forReader(DEADLINE_MILLIS);
    int length = bytes.remaining();
    long start = System.nanoTime();
    try {
      OpenObject object = ClientReader.open(client, "/" + Fleet.VOLUME + "/" + file.path(), scope);
      TierName tier = client.read(object, offset, length, new BufferSink(bytes), scope);
      long micros = (System.nanoTime() - start) / 1_000;
      counts.all.recordValue(micros);
      if (tier.compareTo(TierName.ORIGIN) < 0) {
        counts.hits.recordValue(micros);
      }
      boolean isWhole = bytes.position() == length;
      if (!isWhole || file.firstDifference(offset, bytes.flip()) >= 0) {
        counts.wrong.increment();
      }
      counts.bytes.add(length);
    } catch (ReadException | IOException | RuntimeException e) {
      counts.errors.increment();
      System.out.println("reader's error: " + file.path() + " at " + offset + ": " + e);
    }
    counts.reads.increment();
  }
}
