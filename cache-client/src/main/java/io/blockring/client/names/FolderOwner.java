package io.blockring.client.names;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The owner, the group and the mode of a top-level folder. They hold for everything below it.
 *
 * @param uid unsigned, as is {@code gid}
 * @param mode the nine permission bits; others are dropped
 */
public record FolderOwner(int uid, int gid, int mode) {
  /** This header of the folder's marker has the text of {@link #toString}. */
  public static final String METADATA = "x-amz-meta-blockring-owner";

  public static final int READ = 4;
  public static final int WRITE = 2;
  public static final int SEARCH = 1;

  public FolderOwner {
    mode &= 0b111_111_111;
  }

  /** Returns null for a text that is missing or malformed. */
  public static @Nullable FolderOwner parse(@Nullable String text) {
    String[] parts = String.valueOf(text).split(":", -1);
    try {
      return parts.length != 3
          ? null
          : new FolderOwner(
              Integer.parseUnsignedInt(parts[0]),
              Integer.parseUnsignedInt(parts[1]),
              Integer.parseUnsignedInt(parts[2], 8));
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** Returns the top-level folder of a key, with its slash; empty for a key at the top. */
  public static String topOf(String key) {
    return key.substring(0, key.indexOf('/') + 1);
  }

  /** Whether a user has all these permissions, by the rules of POSIX. Root has all. */
  public boolean allows(int user, Collection<Integer> groups, int wanted) {
    int shift = user == uid ? 6 : groups.contains(gid) ? 3 : 0;
    return user == 0 || ((mode >> shift) & wanted) == wanted;
  }

  /** Returns a text like {@code 1001:100:750}. */
  @Override
  public String toString() {
    return "%s:%s:%o".formatted(Integer.toUnsignedLong(uid), Integer.toUnsignedLong(gid), mode);
  }
}
