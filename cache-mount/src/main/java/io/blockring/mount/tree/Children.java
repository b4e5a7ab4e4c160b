package io.blockring.mount.tree;

import static io.blockring.client.names.ObjectName.LINK_SUFFIX;

import io.blockring.client.names.Crcs;
import io.blockring.client.names.ListPage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns the pages of one prefix's listing, in order, into names of files and directories. The
 * rules:
 *
 * <ul>
 *   <li>a key that ends with a slash is a marker and no file;
 *   <li>a part that {@link #isPossible} refuses is hidden, with all that is below it;
 *   <li>a key {@code a.rclonelink} is the symbolic link {@code a}, unless a file or a directory has
 *       that name;
 *   <li>when a key {@code a} stands beside keys below {@code a/}, the file is shown and the
 *       directory is hidden.
 * </ul>
 *
 * Used by one thread at a time.
 */
public final class Children {

  /** The length of the longest name, in bytes of UTF-8. */
  private static final int MAX_NAME_BYTES = 255;

  private final String prefix;

  /**
   * The files that may still hide a directory: those whose names are prefixes of the last name, the
   * longest last. In byte order {@code a/} comes later than {@code a}, but every name between them
   * begins with {@code a}.
   */
  private final Deque<String> files = new ArrayDeque<>();

  /**
   * @param prefix empty, or ending with a slash
   */
  public Children(String prefix) {
    this.prefix = prefix;
  }

  /**
   * Whether a part of a key is a legal file name. An empty part ({@code a//b}), {@code .} and
   * {@code ..}, more than 255 bytes and a NUL cannot be names.
   *
   * @param part has no slashes
   */
  public static boolean isPossible(String part) {
    return !part.isEmpty()
        && !part.equals(".")
        && !part.equals("..")
        && part.indexOf('\0') < 0
        && !isTooLong(part);
  }

  public static boolean isTooLong(String part) {
    // Three bytes is the most that one char makes.
    return part.length() > MAX_NAME_BYTES / 3
        && part.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES;
  }

  /** Whether a key, or its last part, stands for a symbolic link. */
  public static boolean isLink(String key) {
    return key.endsWith(LINK_SUFFIX)
        && isPossible(key.substring(key.lastIndexOf('/') + 1, key.length() - LINK_SUFFIX.length()));
  }

  /** Returns a key as programs see it. */
  static String shown(String key) {
    return isLink(key) ? key.substring(0, key.length() - LINK_SUFFIX.length()) : key;
  }

  /** Returns a CRC of a name, because {@link String#hashCode} collides for numbered names. */
  public static int hash(String name) {
    return Crcs.of(ByteBuffer.wrap(name.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns the names on the next page. */
  public List<Child> of(List<ListPage.Entry> page) {
    List<Child> children = new ArrayList<>();
    for (ListPage.Entry entry : page) {
      Child child = child(entry, page);
      if (child != null) {
        children.add(child);
      }
    }
    return children;
  }

  private @Nullable Child child(ListPage.Entry entry, List<ListPage.Entry> page) {
    String name = entry.name().substring(prefix.length());
    boolean isDirectory = entry.isPrefix();
    if (isDirectory && name.endsWith("/")) {
      name = name.substring(0, name.length() - 1);
    }
    while (!files.isEmpty() && !name.startsWith(files.getLast())) {
      files.removeLast();
    }
    if (!isPossible(name) || name.indexOf('/') >= 0) {
      return null;
    }
    if (!isDirectory) {
      if (isLink(name) && (files.contains(shown(name)) || has(page, prefix + shown(name) + "/"))) {
        return null;
      }
      files.addLast(shown(name));
      return new Child(shown(name), Stamp.of(entry), isLink(name));
    }
    return files.contains(name) ? null : new Child(name, null);
  }

  private static boolean has(List<ListPage.Entry> page, String name) {
    return page.stream().anyMatch(entry -> entry.name().equals(name));
  }

  /**
   * A name in a directory.
   *
   * @param stamp null for a directory
   */
  public record Child(String name, @Nullable Stamp stamp, boolean isLink) {
    /** Creates a file or a directory. */
    public Child(String name, @Nullable Stamp stamp) {
      this(name, stamp, false);
    }

    /** Returns the last part of the key. */
    public String storedName() {
      return isLink ? name + LINK_SUFFIX : name;
    }

    public int nameHash() {
      return hash(name);
    }
  }
}
