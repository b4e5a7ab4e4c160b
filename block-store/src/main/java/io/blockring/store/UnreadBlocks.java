package io.blockring.store;

import io.blockring.store.eviction.Eviction;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.ObjLongConsumer;

/**
 * The {@linkplain BlockStore#expect expected} blocks of a disk that nobody has read yet, oldest
 * first. A block is named by its fingerprint, and after its arrival by the {@linkplain
 * ExtentTable#identity identity} of its extent. The table's monitor guards this.
 */
final class UnreadBlocks {
  /** A block waits this long for its arrival, and then as long again for its reader. */
  static final int WAIT_SECONDS = 10;

  /** The extent is {@link ExtentTable#NONE} until the block has arrived. */
  record Wait(int share, int extent, long sinceSeconds) {}

  private final SequencedMap<Long, Wait> waits = new LinkedHashMap<>();
  private final int[] counts = new int[Eviction.MAX_SHARES];

  int count() {
    return waits.size();
  }

  int count(int share) {
    return counts[share];
  }

  void add(long name, Wait wait) {
    remove(name);
    waits.put(name, wait);
    counts[wait.share]++;
  }

  /** Returns whether the block was waiting. */
  boolean remove(long name) {
    Wait wait = waits.isEmpty() ? null : waits.remove(name);
    if (wait != null) {
      counts[wait.share]--;
    }
    return wait != null;
  }

  /** Removes the blocks that have waited too long, and passes them on with their names. */
  void expire(long nowSeconds, ObjLongConsumer<Wait> target) {
    while (!waits.isEmpty()
        && nowSeconds - waits.firstEntry().getValue().sinceSeconds > WAIT_SECONDS) {
      var oldest = waits.firstEntry();
      remove(oldest.getKey());
      target.accept(oldest.getValue(), oldest.getKey());
    }
  }
}
