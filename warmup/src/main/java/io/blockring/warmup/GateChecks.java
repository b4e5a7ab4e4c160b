package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Permits;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import io.blockring.wire.v1.WarmupAmount;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells gates whether a path is resident now. All who ask for the same path share one dry run. See
 * ADR 0044. Safe for many threads.
 */
public final class GateChecks implements AutoCloseable {
  /** One key gets all but one of them. */
  static final int MAX_RUNNING = 9;

  static final int MAX_REMEMBERED = 256;

  /** The least pause between two checks of a path. A long check is followed by as long a pause. */
  static final Duration REST = Duration.ofSeconds(2);

  /** Buckets bill requests: the checks of a path get 100 a second. */
  private static final Duration REST_PER_REQUEST = Duration.ofMillis(10);

  /** A check that nobody has asked for during this time gives up its place. */
  static final Duration ABANDONED = Duration.ofMinutes(1);

  /** A result dates from the beginning of its check, and holds only while the owners stay. */
  private record Result(Warmup end, long beganNanos, String owners) {}

  private static final class Gate {
    private @Nullable Result result;
    private @Nullable WarmupRun running;
    private long restsUntilNanos;
    private long askedNanos;

    Gate(long nowNanos) {
      this.restsUntilNanos = nowNanos;
    }

    void cancel() {
      if (running != null) {
        running.cancel();
      }
    }
  }

  private final WarmupCluster cluster;
  private final Supplier<String> owners;
  private final WarmupClock clock;
  private final Executor threads;

  /** The least recently asked gate comes first. The lock also guards each gate. */
  @GuardedBy("this")
  private final Map<WarmSet, Gate> gates = new LinkedHashMap<>(16, 0.75f, true);

  private final Permits running = new Permits("gate-checks", MAX_RUNNING);

  /**
   * @param owners supplies a text that changes when owners change so much that results are void
   */
  public GateChecks(WarmupCluster cluster, Supplier<String> owners) {
    this(cluster, owners, WarmupClock.SYSTEM, task -> Thread.ofVirtual().name("gate").start(task));
  }

  GateChecks(WarmupCluster cluster, Supplier<String> owners, WarmupClock clock, Executor threads) {
    this.cluster = cluster;
    this.owners = owners;
    this.clock = clock;
    this.threads = threads;
  }

  /**
   * Returns the end of a check that began at most {@code maxAge} ago. Never waits: without such a
   * check the state is CHECKING, and the caller asks again.
   *
   * @param asker the name of the key whose share a new check takes
   */
  public synchronized Warmup ask(WarmSet set, Duration maxAge, String asker) {
    long now = clock.nanoTime();
    Gate gate = gates.getOrDefault(set, new Gate(now));
    gate.askedNanos = now;
    Result result = gate.result;
    if (result != null && result.owners().equals(owners.get())) {
      Duration age = Duration.ofNanos(now - result.beganNanos());
      if (age.compareTo(maxAge) <= 0) {
        if (age.multipliedBy(2).compareTo(maxAge) > 0) {
          // It begins early, so that regular callers never wait.
          beginIfAllowed(set, gate, now, asker);
        }
        return result.end();
      }
    }
    beginIfAllowed(set, gate, now, asker);
    return Warmup.newBuilder()
        .setSet(set)
        .setState(State.CHECKING)
        .setObjects(WarmupAmount.getDefaultInstance())
        .setBytes(WarmupAmount.getDefaultInstance())
        .build();
  }

  /** Only a check that begins displaces a result, and nothing displaces a running check. */
  @GuardedBy("this")
  private void remember(WarmSet set, Gate gate) {
    gates.put(set, gate);
    Iterator<Gate> oldestFirst = gates.values().iterator();
    while (gates.size() > MAX_REMEMBERED) {
      if (oldestFirst.next().running == null) {
        oldestFirst.remove();
      }
    }
  }

  @GuardedBy("this")
  private void beginIfAllowed(WarmSet set, Gate gate, long now, String asker) {
    if (gate.running != null || now - gate.restsUntilNanos < 0) {
      return;
    }
    Permits.Permit permit = running.request(new Permits.Holder(asker, "any address"), 1);
    if (!permit.isGranted()) {
      permit.close();
      gates.values().stream()
          .filter(other -> now - other.askedNanos >= ABANDONED.toNanos())
          .forEach(Gate::cancel);
      return;
    }
    WarmupCluster view = cluster.forGate();
    WarmupRun run = WarmupRun.ofGate(view, set, clock);
    String ownersNow = owners.get();
    gate.running = run;
    remember(set, gate);
    threads.execute(() -> {
      Warmup end = run.run().toBuilder().addAllExcusedNodes(view.excused()).build();
      end(gate, permit, new Result(end, now, ownersNow), run.requests());
    });
  }

  private synchronized void end(Gate gate, Permits.Permit permit, Result result, long requests) {
    long now = clock.nanoTime();
    long costNanos = Math.max(now - result.beganNanos(), requests * REST_PER_REQUEST.toNanos());
    gate.restsUntilNanos = now + Math.max(REST.toNanos(), costNanos);
    gate.result = result.end().getState() == State.CANCELLED ? null : result;
    gate.running = null;
    permit.close();
  }

  /** Returns the pool of checks, for metrics. */
  public Permits pool() {
    return running;
  }

  @Override
  public synchronized void close() {
    gates.values().forEach(Gate::cancel);
  }
}
