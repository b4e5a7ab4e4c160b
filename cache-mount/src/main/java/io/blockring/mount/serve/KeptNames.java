package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Expiry;
import io.blockring.client.flow.Caches;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Knows which names the kernel keeps, as present or as missing, and makes listings agree with them.
 *
 * <p>The kernel answers {@code stat} from its own cache, which a listing does not correct. A
 * listing that was ahead of that cache would make the next {@code stat} go back. The mount cannot
 * invalidate a name in time, because the kernel locks the directory while it lists. So a listing
 * follows the kernel until the name expires, which is within its freshness. Safe for many threads.
 */
final class KeptNames {
  /** The kernel's time-out starts when its caller wakes up, so the kernel gets this much less. */
  static final Duration MARGIN = Duration.ofMillis(100);

  /** The kernel keeps a missing name for a second at most. */
  private static final int MAX_MISSING = 20_000;

  private record Name(long directory, String name) {}

  private final InodeTable inodes;
  private final LongSupplier nanoTime;
  private final Cache<Name, Duration> missing;

  KeptNames(InodeTable inodes, LongSupplier nanoTime) {
    this.inodes = inodes;
    this.nanoTime = nanoTime;
    Expiry<Name, Duration> kept = Expiry.writing((_, valid) -> valid);
    missing = Caches.builder(MAX_MISSING).ticker(nanoTime::getAsLong).expireAfter(kept).build();
  }

  /** Returns the kernel's time-out for a name that is fresh for this time. */
  static Duration timeout(Duration valid) {
    return valid.compareTo(MARGIN) < 0 ? Duration.ZERO : valid.minus(MARGIN);
  }

  /** Notes that the kernel gets a name, and counts a look-up of its inode. */
  Inode present(Inode.Directory parent, Children.Child child, Duration valid) {
    missing.invalidate(new Name(parent.id(), child.name()));
    return inodes.lookUp(parent, child, nanoTime.getAsLong() + valid.toNanos());
  }

  /** Notes that the kernel learns that a name is missing. */
  void missing(Inode.Directory parent, String name, Duration valid) {
    inodes.expire(parent, name);
    if (valid.isPositive()) {
      missing.put(new Name(parent.id(), name), valid);
    }
  }

  /** Corrects the parts of one listing, in their order. Used by one thread at a time. */
  final class Pass {
    private final Inode.Directory directory;

    /** The sorted hashes of the names that the kernel kept when the listing began. */
    private final int[] kept;

    private final BitSet listed = new BitSet();

    /** Whether a part differs from what the cluster listed. */
    boolean hasCorrected;

    Pass(Inode.Directory directory) {
      IntStream.Builder hashes = IntStream.builder();
      inodes.forEachKept(directory, nanoTime.getAsLong(), child -> hashes.add(child.nameHash()));
      this.directory = directory;
      this.kept = hashes.build().sorted().toArray();
    }

    /** Leaves out the names that are kept as missing. The last part gets the other kept names. */
    List<Children.Child> correct(List<Children.Child> part, boolean isLast) {
      List<Children.Child> names = new ArrayList<>(part.size());
      for (Children.Child child : part) {
        int index = Arrays.binarySearch(kept, child.nameHash());
        if (index >= 0) {
          listed.set(index);
        }
        if (missing.getIfPresent(new Name(directory.id(), child.name())) == null) {
          names.add(child);
        }
      }
      int left = names.size();
      if (isLast && listed.cardinality() < kept.length) {
        inodes.forEachKept(directory, nanoTime.getAsLong(), child -> addIfUnlisted(child, names));
      }
      hasCorrected |= left != part.size() || left != names.size();
      return names;
    }

    private void addIfUnlisted(Children.Child child, List<Children.Child> names) {
      int index = Arrays.binarySearch(kept, child.nameHash());
      if (index >= 0 && !listed.get(index)) {
        names.add(child);
      }
    }
  }
}
