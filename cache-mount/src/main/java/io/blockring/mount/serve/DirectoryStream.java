package io.blockring.mount.serve;

import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The names of an open directory. Only one part of the listing is kept; going back beyond it starts
 * the listing again. Used by one thread at a time.
 *
 * <p>The cookie after {@code .} is 1, and after {@code ..} 2. Any other cookie has the next
 * position in its lower half and a hash of the name in its upper half. So a new daemon goes on
 * after the same name, even if the directory has changed.
 */
final class DirectoryStream {
  static final long AFTER_DOTS = 2;

  /** Lists the parts of one directory. */
  interface Source {
    Folders.Listing list(String startAfter, ReadScope scope) throws ErrnoException;
  }

  private final Inode.Directory directory;
  private final Source source;
  private final KeptNames kept;
  private final FolderTimes times;
  private final LongSupplier nanoTime;
  private final CRC32C digest = new CRC32C();
  private Children rules;
  private KeptNames.@Nullable Pass pass;
  private List<Children.Child> names = List.of();
  private long firstPosition = AFTER_DOTS;

  /** Where the next part starts; null after the last part. */
  private @Nullable String next = "";

  private long listedNanos;
  private long expiresNanos;
  private long firstToExpireNanos;

  DirectoryStream(
      Inode.Directory directory,
      Source source,
      KeptNames kept,
      FolderTimes times,
      LongSupplier nanoTime) {
    this.directory = directory;
    this.source = source;
    this.kept = kept;
    this.times = times;
    this.nanoTime = nanoTime;
    this.rules = new Children(directory.prefix());
  }

  /** Returns false after a rename of the directory. */
  boolean lists(Inode.Directory current) {
    return directory.equals(current);
  }

  static long cookieAfter(long position, String name) {
    return (long) (Children.hash(name) >>> 1) << 32 | (position + 1);
  }

  /** Returns the position at which the listing continues after a cookie. */
  long seek(long cookie, ReadScope scope) throws ErrnoException {
    if (cookie == 0) {
      rewind();
    }
    long position = Math.max(AFTER_DOTS, cookie & 0xffff_ffffL);
    if (pass != null || cookie >>> 32 == 0) {
      return position;
    }
    // The cookie is from another daemon. The nearest name with the cookie's hash is meant.
    long found = position;
    long distance = Long.MAX_VALUE;
    for (long at = AFTER_DOTS; at - position < distance; at++) {
      List<Children.Child> rest = from(at, scope);
      if (rest.isEmpty()) {
        break;
      }
      if (cookieAfter(position - 1, rest.getFirst().name()) == cookie) {
        found = at + 1;
        distance = Math.abs(found - position);
      }
    }
    return found;
  }

  /**
   * Returns the names from a position to the end of its part; empty at the end of the directory.
   */
  List<Children.Child> from(long position, ReadScope scope) throws ErrnoException {
    if (position < firstPosition) {
      rewind();
    }
    while (position >= firstPosition + names.size()) {
      if (next == null) {
        return List.of();
      }
      listAfter(next, scope);
    }
    return names.subList((int) (position - firstPosition), names.size());
  }

  /** How much longer the names that {@link #from} returned last are fresh; may be negative. */
  Duration valid() {
    return Duration.ofNanos(expiresNanos - nanoTime.getAsLong());
  }

  /** How long ago those names came here. */
  Duration age() {
    return Duration.ofNanos(nanoTime.getAsLong() - listedNanos);
  }

  private void listAfter(String startAfter, ReadScope scope) throws ErrnoException {
    Folders.Listing listing = source.list(startAfter, scope);
    if (pass == null || startAfter.isEmpty()) {
      pass = kept.new Pass(directory);
    }
    firstPosition += names.size();
    names = pass.correct(rules.of(listing.page().entries()), listing.page().isLast());
    listedNanos = nanoTime.getAsLong();
    // Corrected names must not renew what the kernel keeps.
    expiresNanos = listedNanos + (pass.hasCorrected ? 0 : listing.valid().toNanos());
    if (startAfter.isEmpty() || expiresNanos - firstToExpireNanos < 0) {
      firstToExpireNanos = expiresNanos;
    }
    FolderTimes.digest(digest, names);
    next = listing.page().isLast() ? null : listing.page().nextStartAfter();
    if (next == null) {
      Duration valid = Duration.ofNanos(firstToExpireNanos - listedNanos);
      times.read(directory, digest.getValue(), valid, startAfter.isEmpty());
    }
  }

  private void rewind() {
    rules = new Children(directory.prefix());
    names = List.of();
    firstPosition = AFTER_DOTS;
    next = "";
    digest.reset();
  }
}
