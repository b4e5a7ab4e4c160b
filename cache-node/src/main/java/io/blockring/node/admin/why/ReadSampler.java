package io.blockring.node.admin.why;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.node.serve.http.ReadTrace;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Looks at every connection at the start of each tick, and notes in the history what it waits for.
 * Ticks follow the wall clock, so that all nodes look at the same moment.
 */
public final class ReadSampler implements AutoCloseable {
  private final ReadHistory history;
  private final BlockWaits waits;
  private final List<Supplier<List<ReadTrace>>> ports = new CopyOnWriteArrayList<>();
  private final PeriodicTask task =
      new PeriodicTask(
          Thread.ofPlatform().daemon().name("read-sampler").factory(),
          ReadSampler::untilNextTick,
          this::tick);

  public ReadSampler(ReadHistory history, BlockWaits waits) {
    this.history = history;
    this.waits = waits;
  }

  /** Samples the connections of a port from now on. */
  public void watch(Supplier<List<ReadTrace>> port) {
    ports.add(port);
  }

  public void start() {
    task.start();
  }

  private static Duration untilNextTick() {
    return Duration.ofMillis(Window.TICK_MILLIS - System.currentTimeMillis() % Window.TICK_MILLIS);
  }

  private void tick() {
    long nowMillis = System.currentTimeMillis();
    try {
      sample(nowMillis);
    } finally {
      history.endTick(nowMillis); // This call bounds the history, so it follows a failure too.
    }
  }

  private void sample(long nowMillis) {
    for (Supplier<List<ReadTrace>> port : ports) {
      for (ReadTrace trace : port.get()) {
        ReadTrace.Sample sample = trace.sample();
        if (sample != null) {
          history.add(nowMillis, sample, waits.of(sample), waits::peerOf);
        }
      }
    }
  }

  @Override
  public void close() {
    task.stop();
  }
}
