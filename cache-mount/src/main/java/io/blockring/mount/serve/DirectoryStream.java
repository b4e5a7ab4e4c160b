package io.blockring.mount.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Page;
import java.time.Duration;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The names of an open directory. Only one page is kept; going back beyond it starts the listing
 * again. Used by one thread at a time.
 *
 * <p>The cookie after {@code .} is 1, and after {@code ..} 2. Any other cookie has the next
 * position in its lower half and a hash of the name in its upper half. So a new daemon goes on
 * after the same name, even if the directory has changed.
 */
final class DirectoryStream {
  static final long AFTER_DOTS = 2;

  private final Listings listings;
  private final @Nullable VolumeInfo volume;
  private final String prefix;
  private Children rules;
  private @Nullable Page page;
  private Page.@Nullable Start next;
  private List<Children.Child> names = List.of();
  private long firstPosition = AFTER_DOTS;

  DirectoryStream(Listings listings, VolumeInfo volume, String prefix) {
    this.listings = listings;
    this.volume = volume;
    this.prefix = prefix;
    this.rules = new Children(prefix);
    rewind();
  }

  /** Lists the directory of all volumes. */
  DirectoryStream(Listings listings, List<VolumeInfo> volumes) {
    this.listings = listings;
    this.volume = null;
    this.prefix = "";
    this.rules = new Children(prefix);
    this.names = volumes.stream().map(one -> new Children.Child(one.name(), null)).toList();
  }

  static long cookieAfter(long position, String name) {
    // String.hashCode collides for numbered names; a CRC does not.
    CRC32C hash = new CRC32C();
    hash.update(name.getBytes(UTF_8));
    return (hash.getValue() >>> 1) << 32 | (position + 1);
  }

  /** Returns the position at which the listing continues after a cookie. */
  long seek(long cookie, ReadScope scope) throws ErrnoException {
    if (cookie == 0) {
      rewind();
    }
    long position = Math.max(AFTER_DOTS, cookie & 0xffff_ffffL);
    if (page != null || cookie >>> 32 == 0) {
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
   * Returns the names from a position to the end of its page; empty at the end of the directory.
   */
  List<Children.Child> from(long position, ReadScope scope) throws ErrnoException {
    if (position < firstPosition) {
      rewind();
    }
    while (position >= firstPosition + names.size()) {
      if (volume == null || next == null) {
        return List.of();
      }
      page = listings.get(volume, next, scope);
      next = page.next();
      firstPosition += names.size();
      names = rules.of(page.entries(0, page.size()));
    }
    return names.subList((int) (position - firstPosition), names.size());
  }

  /** How long the kernel may cache the names that {@link #from} returned last. */
  Duration valid() {
    return volume == null || page == null ? Duration.ZERO : listings.remaining(volume, page);
  }

  private void rewind() {
    if (volume != null) {
      rules = new Children(prefix);
      names = List.of();
      firstPosition = AFTER_DOTS;
      next = new Page.Start(volume.id(), prefix, "");
    }
  }
}
