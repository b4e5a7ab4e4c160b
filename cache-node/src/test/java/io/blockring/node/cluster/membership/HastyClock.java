package io.blockring.node.cluster.membership;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** The real clock of one member, on which a test can skip the pause between two rings. */
public final class HastyClock implements LongSupplier {
  private final AtomicLong skipped = new AtomicLong();

  @Override
  public long getAsLong() {
    return System.nanoTime() + skipped.get();
  }

  /** Has the cluster that uses this clock make the ring of its members now. */
  public void skipToNextRing(Cluster cluster) {
    ClusterView view = cluster.view();
    var wanted = view.members().stream().map(one -> one.id() + " " + one.ringWeight());
    var made = view.ring().members().stream().map(one -> one.id() + " " + one.weight());
    if (!wanted.toList().equals(made.toList())) {
      skipped.addAndGet(RingHistory.APART.toNanos());
      cluster.update();
    }
  }
}
