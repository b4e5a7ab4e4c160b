package io.blockring.node.admin.why;

import io.blockring.node.serve.http.ReadTrace;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at every connection at the start of each tick, and notes in the history what it waits for.
 * Ticks follow the wall clock, so that all nodes look at the same moment.
 */
public final class ReadSampler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReadSampler.class);

  private final ReadHistory history;
  private final BlockWaits waits;
  private final List<Supplier<List<ReadTrace>>> ports = new CopyOnWriteArrayList<>();
  private volatile boolean isClosed;

  public ReadSampler(ReadHistory history, BlockWaits waits) {
    this.history = history;
    this.waits = waits;
  }

  /** Samples the connections of a port from now on. */
  public void watch(Supplier<List<ReadTrace>> port) {
    ports.add(port);
  }

  public void start() {
    Thread.ofPlatform().daemon().name("read-sampler").start(this::run);
  }

  private void run() {
    while (!isClosed) {
      long pause = Window.TICK_MILLIS - System.currentTimeMillis() % Window.TICK_MILLIS;
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pause));
      long nowMillis = System.currentTimeMillis();
      try {
        sample(nowMillis);
      } catch (RuntimeException e) {
        LOG.warn("reads could not be sampled", e);
      }
      history.endTick(nowMillis); // Also after a failure, because this call bounds the history.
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
    isClosed = true;
  }
}
