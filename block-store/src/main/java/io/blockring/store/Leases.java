package io.blockring.store;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/**
 * What the readers of a disk note without its lock: the extents that they hold, and the extents
 * that they have used. The uses wait in a ring that may lose some, as in Caffeine's read buffer.
 * Safe for many threads.
 */
final class Leases {
  /** The ring loses uses only above 300,000 a second, because it is drained every 100 ms. */
  private static final int USES = 32 * 1024;

  /** Is set in the count of an emptied extent, which its last reader must free. */
  private static final int AWAITED = Integer.MIN_VALUE;

  private final ConcurrentMap<Integer, Integer> counts = new ConcurrentHashMap<>();

  /** Each place has an extent + 1, or 0. */
  private final AtomicIntegerArray uses = new AtomicIntegerArray(USES);

  private final AtomicLong noted = new AtomicLong();
  private long drained;

  void hold(int extent) {
    counts.merge(extent, 1, Integer::sum);
  }

  /** Returns true when this was the last lease of an {@linkplain #awaitIfHeld awaited} extent. */
  boolean release(int extent) {
    while (true) {
      Integer count = counts.get(extent);
      if (count == null) {
        throw new IllegalStateException("extent " + extent + " was released more often than held");
      }
      boolean isLast = (count & ~AWAITED) == 1;
      if (isLast ? counts.remove(extent, count) : counts.replace(extent, count, count - 1)) {
        return count == (AWAITED | 1);
      }
    }
  }

  boolean isHeld(int extent) {
    return counts.containsKey(extent);
  }

  /** Returns whether the extent is held. If so, its last {@link #release} returns true. */
  boolean awaitIfHeld(int extent) {
    return counts.computeIfPresent(extent, (_, count) -> count | AWAITED) != null;
  }

  /** Returns the number of leases on all extents. */
  long count() {
    return counts.values().stream().mapToLong(count -> count & ~AWAITED).sum();
  }

  void noteUse(int extent) {
    uses.setRelease((int) (noted.getAndIncrement() % USES), extent + 1);
  }

  /** Passes on the used extents, oldest first. The caller holds the disk's lock. */
  void drainUses(IntConsumer target) {
    long end = noted.get();
    for (long at = Math.max(drained, end - USES); at < end; at++) {
      int use = uses.getAndSet((int) (at % USES), 0);
      if (use != 0) {
        target.accept(use - 1);
      }
    }
    drained = end;
  }
}
