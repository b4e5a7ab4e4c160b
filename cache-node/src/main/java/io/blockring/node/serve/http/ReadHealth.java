package io.blockring.node.serve.http;

import io.blockring.client.flow.PeriodicTask;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Says whether the threads that answer reads still run. A heartbeat takes the same way as a
 * request: through each event loop of a port, then onto a request thread. Buckets, peers and disks
 * are not asked, because a restart does not mend them. Safe for many threads.
 *
 * <p>A heartbeat's age is counted in checks, not by a clock. A busy or paused machine delays the
 * checks as it delays the heartbeat, so it does not look frozen.
 */
public final class ReadHealth implements AutoCloseable {
  static final int MAX_MISSED_CHECKS = 6;
  private static final int CHECK_SECONDS = 5;

  /**
   * @param age in checks; 0 when the last heartbeat has arrived
   */
  private record Heartbeat(String port, Executor loop, AtomicInteger age) {}

  private final Executor requestThreads;
  private final List<Heartbeat> heartbeats = new CopyOnWriteArrayList<>();
  private final PeriodicTask task =
      PeriodicTask.onPlatformThread("read-health", Duration.ofSeconds(CHECK_SECONDS), this::check);

  public ReadHealth(Executor requestThreads) {
    this.requestThreads = requestThreads;
  }

  /** Includes the event loops of a port in the checks. */
  public void watch(String port, List<Executor> loops) {
    loops.forEach(loop -> heartbeats.add(new Heartbeat(port, loop, new AtomicInteger())));
  }

  /** Begins to check, every 5 s. */
  public void start() {
    task.start();
  }

  /** Sends new heartbeats, and ages those that have not arrived. */
  public void check() {
    for (Heartbeat heartbeat : heartbeats) {
      if (heartbeat.age.getAndIncrement() == 0) {
        try {
          heartbeat.loop.execute(() -> requestThreads.execute(() -> heartbeat.age.set(0)));
        } catch (RejectedExecutionException e) {
          // The loop has ended, so its heartbeat ages like that of a frozen loop.
        }
      }
    }
  }

  /** Returns why reads are not answered, or null when they are. Never waits. */
  public @Nullable String problem() {
    for (Heartbeat heartbeat : heartbeats) {
      int missed = heartbeat.age.get() - 1;
      if (missed >= MAX_MISSED_CHECKS) {
        return "requests to the %s port have found no thread for %d s"
            .formatted(heartbeat.port, missed * CHECK_SECONDS);
      }
    }
    return null;
  }

  @Override
  public void close() {
    task.close();
  }
}
