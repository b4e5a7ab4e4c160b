package io.blockring.node.metadata;

import io.blockring.client.flow.Caches;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** What this node has counted as an owner of names. Safe for many threads. */
public final class MetadataCounters {
  private static final int MAX_FOLDERS = 10;

  /** The questions for which a reader waited for the origin. A cold key's first GET is left out. */
  public final LongAdder originWaits = new LongAdder();

  /** How long those readers waited, in all. */
  public final LongAdder originWaitNanos = new LongAdder();

  /** The requests that checked names in use before a reader had to wait for them. */
  public final LongAdder checks = new LongAdder();

  /** The pages that were evicted, because {@code limits.metadata} was reached. */
  public final LongAdder evictedPages = new LongAdder();

  /** The times that a write of this node fenced an owner, because the owner did not answer. */
  public final LongAdder fences = new LongAdder();

  /** The times that a write waited for the end of a lease, because its holder was silent. */
  public final LongAdder leasesWaitedOut = new LongAdder();

  private final Set<String> overBudget = Caches.latest(MAX_FOLDERS, Duration.ofMinutes(1));

  /**
   * Notes that names in use have expired, because {@code volumes.NAME.checksPerSecond} did not
   * suffice to check them.
   *
   * @param path their folder, as in {@code /models/train/}
   */
  public void noteOverBudget(String path) {
    overBudget.add(path);
  }

  /**
   * Returns up to 10 of the folders that were {@linkplain #noteOverBudget noted} within a minute.
   */
  public List<String> overBudget() {
    return overBudget.stream().sorted().toList();
  }
}
