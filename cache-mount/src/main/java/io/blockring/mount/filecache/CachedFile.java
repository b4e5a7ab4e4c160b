package io.blockring.mount.filecache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * A cached file that is in use. It knows which blocks are there, and which are on their way. The
 * caller that takes a block fetches it and calls {@link #finish}. Safe for many threads.
 */
final class CachedFile {
  /** A map whose first and last page are touched makes the kernel read this much. */
  private static final long LOOK_BYTES = 8 << 20;

  final OpenObject object;
  final Version version;
  final ChecksummedFile file;

  @GuardedBy("this")
  private final BitSet present = new BitSet();

  @GuardedBy("this")
  private final Map<Integer, CompletableFuture<Boolean>> arriving = new HashMap<>();

  @GuardedBy("this")
  private final BitSet queued = new BitSet();

  // It includes what earlier readers have left on the disk.
  @GuardedBy("this")
  private long bytesRead;

  @GuardedBy("this")
  private boolean isCompleting;

  @GuardedBy("this")
  private boolean isDiscarded;

  /**
   * @param percent how much of the file is on the disk; 100 when it is complete
   * @param bytesRead what programs have read since they opened it
   */
  CachedFile(OpenObject object, ChecksummedFile file, int percent, long bytesRead) {
    this.object = object;
    this.version = Objects.requireNonNull(object.version());
    this.file = file;
    this.bytesRead = bytesRead + version.size() / 100 * percent;
    present.set(0, version.blockCount(), percent == 100);
  }

  /** Whether so many bytes are only a look at a file, such as a header or a touched page. */
  static boolean isLook(Version version, long bytesRead) {
    return bytesRead < version.size() / 10 * 9
        && bytesRead <= Math.max(LOOK_BYTES, version.size() / 64);
  }

  synchronized boolean isLook() {
    return isLook(version, bytesRead);
  }

  /**
   * Counts a read. Returns true once, when programs have read half of the file: then its rest costs
   * no more than what they read.
   */
  synchronized boolean isWorthCompleting(int count) {
    bytesRead += count;
    if (isCompleting || isComplete() || isLook() || bytesRead < version.size() / 2) {
      return false;
    }
    isCompleting = true;
    return true;
  }

  /** Takes a block; false when the block is there or on its way. */
  synchronized boolean take(int block) {
    queued.clear(block);
    return !present.get(block) && arriving.putIfAbsent(block, new CompletableFuture<>()) == null;
  }

  /** Notes that a worker will try to take a block; false when that is needless. */
  synchronized boolean queue(int block) {
    boolean isNeeded = !present.get(block) && !queued.get(block) && !arriving.containsKey(block);
    if (isNeeded) {
      queued.set(block);
    }
    return isNeeded;
  }

  /** Returns the first block from this one on that is not there. */
  synchronized int nextMissing(int from) {
    return present.nextClearBit(from);
  }

  /** Tells whether the block is there, as soon as it is no longer on its way. */
  synchronized Future<Boolean> arrival(int block) {
    Future<Boolean> arrival = arriving.get(block);
    return arrival != null ? arrival : CompletableFuture.completedFuture(present.get(block));
  }

  /** Ends a fetch; true when it brought the last missing block. */
  synchronized boolean finish(int block, boolean isPresent) {
    present.set(block, isPresent);
    Objects.requireNonNull(arriving.remove(block)).complete(isPresent);
    return isComplete();
  }

  synchronized boolean isComplete() {
    return nextMissing(0) == version.blockCount();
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
