package io.blockring.mount.filecache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * A cached file that is in use. It knows which blocks are there, which are on their way, and which
 * come next. The caller that takes a block fetches it and calls {@link #finish}. Safe for many
 * threads.
 */
final class CachedFile {
  private static final int MAX_WANTED = 256;

  /** After this many failed fetches in a row, only the blocks that readers ask for are fetched. */
  private static final int MAX_FAILURES = 32;

  final OpenObject object;
  final Version version;
  final ChecksummedFile file;

  @GuardedBy("this")
  private final BlockOrder order;

  @GuardedBy("this")
  private final BitSet present = new BitSet();

  @GuardedBy("this")
  private final Map<Integer, CompletableFuture<Boolean>> arriving = new HashMap<>();

  @GuardedBy("this")
  private final SequencedSet<Integer> wanted = new LinkedHashSet<>();

  @GuardedBy("this")
  private int missing;

  @GuardedBy("this")
  private int failures;

  @GuardedBy("this")
  private boolean isDiscarded;

  CachedFile(OpenObject object, ChecksummedFile file, BlockOrder order, boolean isComplete) {
    this.object = object;
    this.version = Objects.requireNonNull(object.version());
    this.file = file;
    this.order = order;
    this.missing = isComplete ? 0 : version.blockCount();
    present.set(0, version.blockCount(), isComplete);
  }

  /** Takes a block; false when the block is there or on its way. */
  synchronized boolean take(int block) {
    if (present.get(block) || !order.take(block)) {
      return false;
    }
    arriving.put(block, new CompletableFuture<>());
    return true;
  }

  /** Notes that a reader will soon need these blocks. */
  synchronized void want(int first, int count) {
    for (int block = first; block < Math.min(version.blockCount(), first + count); block++) {
      if (!present.get(block) && wanted.size() < MAX_WANTED) {
        wanted.add(block);
      }
    }
  }

  /** Takes a block that a reader will soon need; -1 when there is none. */
  synchronized int takeWanted() {
    while (isFilling() && !wanted.isEmpty()) {
      int block = wanted.removeFirst();
      if (take(block)) {
        return block;
      }
    }
    return -1;
  }

  /** Takes the next block in this host's order; -1 when there is none. */
  synchronized int takeNext() {
    int block = isFilling() ? order.takeNext() : -1;
    if (block >= 0) {
      arriving.put(block, new CompletableFuture<>());
    }
    return block;
  }

  /** Tells whether the block is there, as soon as it is no longer on its way. */
  synchronized Future<Boolean> arrival(int block) {
    Future<Boolean> arrival = arriving.get(block);
    return arrival != null ? arrival : CompletableFuture.completedFuture(present.get(block));
  }

  /** Ends a fetch; true when it brought the last missing block. */
  synchronized boolean finish(int block, boolean isPresent) {
    if (isPresent) {
      present.set(block);
      missing--;
      failures = 0;
    } else {
      order.putBack(block);
      failures++;
    }
    Objects.requireNonNull(arriving.remove(block)).complete(isPresent);
    return missing == 0;
  }

  synchronized boolean isFilling() {
    return missing > 0 && failures < MAX_FAILURES && !isDiscarded;
  }

  /** Ends all use of this file; true for the first caller. */
  synchronized boolean discard() {
    boolean isFirst = !isDiscarded;
    isDiscarded = true;
    return isFirst;
  }

  synchronized boolean isDiscarded() {
    return isDiscarded;
  }
}
