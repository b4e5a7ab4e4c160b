package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Digest;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseDevice;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * The windows of all open files, in a bounded number of buffers. A window that the kernel has taken
 * is dropped. When buffers run out, the least recently used window makes room. Safe for many
 * threads.
 */
final class Windows {
  /** The size of the largest window, and of each buffer. */
  static final int BYTES = 4 * 1024 * 1024;

  /** Read-ahead evicts no younger window, or many streams would evict each other's next bytes. */
  private static final Duration ABANDONED_AFTER = Duration.ofMillis(500);

  /** When no buffer has come free for this long, all may wait for a bucket that hangs. */
  private static final long STALL_MILLIS = 500;

  private static final int MAX_TAKEN = 1024;

  private record Place(Digest version, long index) {}

  private final Namespace cluster;
  private final ByteBudget budget;
  private final ByteBudget reserve = new ByteBudget(4L * BYTES, BYTES, FuseDevice::newAnswerBuffer);
  private volatile long lentNanos = System.nanoTime();

  // The map holds each of its windows.
  @GuardedBy("this")
  private final Map<Place, Window> shared = new LinkedHashMap<>(64, 0.75f, true);

  // Places that the page cache probably has, oldest first.
  @GuardedBy("this")
  private final SequencedSet<Place> taken = new LinkedHashSet<>();

  /**
   * @param memoryBytes the size of all buffers together; enough for at least four
   */
  Windows(Namespace cluster, long memoryBytes) {
    this.cluster = cluster;
    this.budget = new ByteBudget(memoryBytes, BYTES, FuseDevice::newAnswerBuffer);
  }

  /** Returns the size of this version's windows. A window never spans two blocks. */
  static int bytes(OpenObject object) {
    return Math.min(BYTES, Objects.requireNonNull(object.version()).blockBytes());
  }

  /**
   * Returns a shared window that has or will have all of the range, held for the caller; or null.
   */
  synchronized @Nullable Window find(OpenObject object, long offset, int count) {
    Window window = shared.get(place(object, offset));
    return window != null && !window.isFailed() && window.covers(offset, count)
        ? window.hold()
        : null;
  }

  /**
   * Starts to fetch a shared window from the offset to the next window boundary, and holds it for
   * the caller. Returns null when no buffer comes free soon.
   */
  @Nullable Window open(OpenObject object, long offset, int count, ReadScope scope) {
    ByteBudget.Loan loan = borrowSoon();
    if (loan == null) {
      return null;
    }
    Window window;
    synchronized (this) {
      Window other = find(object, offset, count);
      if (other != null) {
        loan.close();
        return other;
      }
      Place place = place(object, offset);
      if (taken.contains(place)) {
        // The kernel has not kept this file's bytes.
        taken.removeIf(earlier -> earlier.version().equals(place.version()));
      }
      window = share(object, offset, loan).hold();
    }
    start(window, scope);
    return window;
  }

  /**
   * Starts to fetch a window that is neither here nor in the page cache, if a buffer is to spare.
   *
   * @param isNext whether the reader needs this window next; later ones share half of the buffers
   */
  void ahead(OpenObject object, long offset, boolean isNext, ReadScope scope) {
    Window window;
    synchronized (this) {
      Window known = shared.get(place(object, offset));
      if (known != null && !known.isFailed()) {
        known.noteWanted();
        return;
      }
      if (taken.contains(place(object, offset))) {
        return;
      }
      ByteBudget.Loan loan = borrowAhead(isNext);
      while (loan == null && dropEldest(ABANDONED_AFTER)) {
        loan = borrowAhead(isNext);
      }
      if (loan == null) {
        return;
      }
      window = share(object, offset, loan);
    }
    start(window, scope.ahead());
  }

  /** Returns a window of exactly this range, for the caller alone. The caller fetches it. */
  Window alone(OpenObject object, long offset, int count, ReadScope scope) throws ErrnoException {
    ByteBudget.Loan loan = borrowSoon();
    // The reserve serves only reads that need no bucket. An owner may die, so a stall asks again.
    while (loan == null && !scope.isExpired() && !Thread.currentThread().isInterrupted()) {
      long left = scope.remainingMillis();
      loan =
          isCached(object, offset, scope) && isCached(object, offset + count - 1, scope)
              ? reserve.borrow(Permits.Holder.SELF, left)
              : borrow(millisUntilStall() > 0 ? left : Math.min(left, 4 * STALL_MILLIS));
    }
    if (loan == null) {
      throw new ErrnoException(
          Errno.EIO,
          "all " + budget.totalBytes() + " bytes of buffers were in use until the deadline");
    }
    return new Window(object, offset, count, loan);
  }

  private boolean isCached(OpenObject object, long offset, ReadScope scope) {
    BlockRange range = BlockRange.first(Objects.requireNonNull(object.version()), offset, 1);
    return cluster.hint(range, scope) == ReadAhead.Hint.NEEDLESS;
  }

  /** Drops a window whose bytes nobody needs any more. */
  synchronized void drop(OpenObject object, Window window) {
    if (shared.remove(place(object, window.start()), window)) {
      window.release();
    }
  }

  /** Drops a window whose bytes the kernel has taken. */
  synchronized void dropTaken(OpenObject object, Window window) {
    Place place = place(object, window.start());
    if (shared.remove(place, window)) {
      window.release();
      taken.addLast(place);
    }
    if (taken.size() > MAX_TAKEN) {
      taken.removeFirst();
    }
  }

  private ByteBudget.@Nullable Loan borrowAhead(boolean isNext) {
    return isNext || budget.bytesInFlight() < budget.totalBytes() / 2
        ? budget.borrowIfQuiet(Permits.Holder.SELF)
        : null;
  }

  /** Returns a new window of the table, with a reference for its fetch. */
  @GuardedBy("this")
  private Window share(OpenObject object, long offset, ByteBudget.Loan loan) {
    int size = bytes(object);
    long end = Math.min(object.size(), (offset / size + 1) * size);
    Window window = new Window(object, offset, (int) (end - offset), loan);
    Window before = shared.put(place(object, offset), window.hold());
    if (before != null) {
      before.release();
    }
    return window;
  }

  private void start(Window window, ReadScope scope) {
    Thread.ofVirtual()
        .name("window-" + scope.traceId())
        .start(
            () -> {
              try {
                window.fetch(cluster, scope);
              } catch (ErrnoException e) {
                // A reader that waits for the window asks once more by itself.
              } finally {
                window.release();
              }
            });
  }

  private ByteBudget.@Nullable Loan borrowSoon() {
    ByteBudget.Loan loan = borrow(0);
    while (loan == null && dropEldest(Duration.ZERO)) {
      loan = borrow(0);
    }
    return loan != null ? loan : borrow(millisUntilStall());
  }

  private ByteBudget.@Nullable Loan borrow(long waitMillis) {
    ByteBudget.Loan loan = budget.borrow(Permits.Holder.SELF, waitMillis);
    if (loan != null) {
      lentNanos = System.nanoTime();
    }
    return loan;
  }

  private long millisUntilStall() {
    return Math.max(0, STALL_MILLIS - (System.nanoTime() - lentNanos) / 1_000_000);
  }

  /**
   * Drops the eldest fetched window that nobody has wanted for that long. Returns false when there
   * is none.
   */
  private synchronized boolean dropEldest(Duration unwanted) {
    for (Iterator<Window> windows = shared.values().iterator(); windows.hasNext(); ) {
      Window window = windows.next();
      if (window.isEnded() && window.isUnwantedFor(unwanted)) {
        windows.remove();
        window.release();
        return true;
      }
    }
    return false;
  }

  private static Place place(OpenObject object, long offset) {
    return new Place(Objects.requireNonNull(object.version()).digest(), offset / bytes(object));
  }
}
