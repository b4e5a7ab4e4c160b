package io.blockring.mount.serve;

import static io.blockring.client.flow.Permits.Holder.SELF;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Caches;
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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The windows of all open files, in a bounded number of buffers. A window that the kernel has taken
 * is dropped. A stream that gets no window makes <em>exact reads</em>, which have buffers of their
 * own. So streams do not evict each other's next bytes. Safe for many threads. See ADR 0078.
 */
final class Windows {
  /** The size of the largest window, and of each buffer. */
  static final int BYTES = 4 * 1024 * 1024;

  /** When no buffer has come free for this long, all may wait for a bucket that hangs. */
  private static final long STALL_MILLIS = 500;

  private static final int MAX_TAKEN = 1024;

  private record Place(Digest version, long index) {}

  private final Namespace cluster;
  private final ByteBudget budget;
  private final ByteBudget exact;
  private final ByteBudget reserve = new ByteBudget(4L * BYTES, BYTES, FuseDevice::newAnswerBuffer);
  private volatile long lentNanos = System.nanoTime();

  // The map holds each of its windows.
  @GuardedBy("this")
  private final Map<Place, Window> shared = new LinkedHashMap<>(64, 0.75f, true);

  // Places that the page cache probably has, oldest first.
  @GuardedBy("this")
  private final SequencedSet<Place> taken = new LinkedHashSet<>();

  // Places with an exact read. The kernel's reads come in any order, so a window might repeat it.
  private final Map<Place, Boolean> split =
      Caches.<Place, Boolean>expiring(MAX_TAKEN, Window.ABANDONED_AFTER).asMap();

  /**
   * @param memoryBytes the size of both pools; at least 16 MiB, which windows get in any case
   */
  Windows(Namespace cluster, long memoryBytes) {
    this.cluster = cluster;
    long sharedBytes = Math.max(4L * BYTES, memoryBytes / 4 * 3);
    this.budget = new ByteBudget(sharedBytes, BYTES, FuseDevice::newAnswerBuffer);
    this.exact = new ByteBudget(memoryBytes / 4, FuseDevice.MAX_READ_BYTES);
  }

  /** Returns the size of this version's windows. A window never spans two blocks. */
  static int bytes(OpenObject object) {
    return Math.min(BYTES, Objects.requireNonNull(object.version()).blockBytes());
  }

  /**
   * Returns a held window that has or will have all of the range, or null. Never waits.
   *
   * @param mayStart whether to start a missing window at the offset, if there is room
   */
  @Nullable Window find(
      OpenObject object, long offset, int count, boolean mayStart, ReadScope scope) {
    Place place = place(object, offset);
    Window window;
    synchronized (this) {
      Window known = shared.get(place);
      if (known != null && !known.isFailed() && known.covers(offset, count)) {
        return known.hold();
      } else if (!mayStart || split.containsKey(place)) {
        return null;
      }
      boolean isFree = known == null || known.isSpent(0);
      // A small rest is cheap to fetch again. Often the kernel has it already, as a file's index.
      ByteBudget.Loan loan = isFree ? makeRoom(() -> budget.borrow(SELF, 0), count / 2) : null;
      if (loan == null) {
        split.put(place, true);
        return null;
      }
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
    Place place = place(object, offset);
    Window window;
    synchronized (this) {
      Window known = shared.get(place);
      if (known != null && !known.isFailed()) {
        known.noteWanted();
        return;
      }
      boolean isNeeded = !taken.contains(place) && !split.containsKey(place);
      ByteBudget.Loan loan = isNeeded ? makeRoom(() -> borrowAhead(isNext), 0) : null;
      if (loan == null) {
        return;
      }
      window = share(object, offset, loan);
    }
    start(window, scope.ahead());
  }

  /** Returns a window of exactly this range, for the caller alone. The caller fetches it. */
  Window exact(OpenObject object, long offset, int count, ReadScope scope) throws ErrnoException {
    // Only a directory that version 0.3 has mounted gets larger reads, where pages have 64 KiB.
    ByteBudget pool = count > FuseDevice.MAX_READ_BYTES ? reserve : exact;
    ByteBudget.Loan loan = borrow(pool, millisUntilStall());
    // Other reads get the reserve only if they are cached. An owner may die, so a stall asks again.
    while (loan == null && !scope.isExpired() && !Thread.currentThread().isInterrupted()) {
      long left = scope.remainingMillis();
      loan =
          isCached(object, offset, scope) && isCached(object, offset + count - 1, scope)
              ? reserve.borrow(SELF, left)
              : borrow(pool, millisUntilStall() > 0 ? left : Math.min(left, 4 * STALL_MILLIS));
    }
    if (loan == null) {
      throw new ErrnoException(
          Errno.EIO,
          "all " + pool.totalBytes() + " bytes of buffers were in use until the deadline");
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
    boolean hasRoom = isNext || budget.bytesInFlight() < budget.totalBytes() / 2;
    return hasRoom ? budget.borrowIfQuiet(SELF) : null;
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
        .start(() -> {
          try {
            window.fetch(cluster, scope);
          } catch (ErrnoException e) {
            // A reader that waits for the window asks once more by itself.
          } finally {
            window.release();
          }
        });
  }

  private ByteBudget.@Nullable Loan borrow(ByteBudget pool, long waitMillis) {
    ByteBudget.Loan loan = pool.borrow(SELF, waitMillis);
    if (loan != null) {
      lentNanos = System.nanoTime();
    }
    return loan;
  }

  private long millisUntilStall() {
    return Math.max(0, STALL_MILLIS - (System.nanoTime() - lentNanos) / 1_000_000);
  }

  /** Drops spent windows, the eldest first, until the borrowing succeeds. */
  @GuardedBy("this")
  private ByteBudget.@Nullable Loan makeRoom(
      Supplier<ByteBudget.@Nullable Loan> borrowing, int restBytes) {
    ByteBudget.Loan loan = borrowing.get();
    for (var windows = shared.values().iterator(); loan == null && windows.hasNext(); ) {
      Window window = windows.next();
      if (window.isSpent(restBytes)) {
        windows.remove();
        window.release();
        loan = borrowing.get();
      }
    }
    return loan;
  }

  private static Place place(OpenObject object, long offset) {
    return new Place(Objects.requireNonNull(object.version()).digest(), offset / bytes(object));
  }
}
