package io.blockring.client.metadata;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.VolumeId;
import java.util.List;
import java.util.stream.Stream;

/**
 * The names of a volume that begin with a prefix and have no further slash, but at their end. The
 * name {@code a/b/} is a folder in {@code a/}, and the key of a marker object in {@code a/b/}.
 *
 * <p>A range of a folder lies after one <i>bound</i>, up to and including another. The first bound
 * is empty, and the last is {@link #END}.
 *
 * @param prefix empty, or ending with a slash
 */
public record Folder(VolumeId volume, String prefix) {
  /** This lone surrogate sorts after every name. */
  public static final String END = "\uDFFF";

  /** No name sorts after a prefix followed by this, but those that contain it themselves. */
  private static final String LAST_CHARACTER = Character.toString(Character.MAX_CODE_POINT);

  public Folder {
    if (!prefix.isEmpty() && !prefix.endsWith("/")) {
      throw new IllegalArgumentException("the folder '" + prefix + "' does not end with a slash");
    }
  }

  /** Returns the folder of a key, or the deepest folder that has all keys with this prefix. */
  public static Folder ofKey(VolumeId volume, String key) {
    return new Folder(volume, key.substring(0, key.lastIndexOf('/') + 1));
  }

  /** Returns the folder that lists a key, or a folder's prefix. */
  public static Folder ofName(VolumeId volume, String name) {
    return new Folder(volume, name.substring(0, name.lastIndexOf('/', name.length() - 2) + 1));
  }

  public boolean isRoot() {
    return prefix.isEmpty();
  }

  /** Returns the folder that lists this one. The root has none. */
  public Folder parent() {
    return ofName(volume, prefix);
  }

  /** Returns this folder and those above it, without the root. */
  public List<Folder> chain() {
    return Stream.iterate(this, folder -> !folder.isRoot(), Folder::parent).toList();
  }

  /** Whether a name of this folder is a folder itself. */
  public boolean isChild(String name) {
    return name.length() > prefix.length() && name.endsWith("/");
  }

  /** Whether this folder lists the name. */
  public boolean holds(String name) {
    return !name.isEmpty() && name.startsWith(prefix) && nameOf(name).length() == name.length();
  }

  /** Returns the name under which this folder lists a key below it. */
  public String nameOf(String key) {
    int slash = key.indexOf('/', prefix.length());
    return slash < 0 ? key : key.substring(0, slash + 1);
  }

  /** Returns the bound that divides this folder's names as any text does. */
  public String bound(String text) {
    if (text.equals(lastWith(prefix))) {
      return END;
    }
    if (text.startsWith(prefix)) {
      return nameOf(text);
    }
    return isBefore(text, prefix) ? "" : END;
  }

  /** Returns the bound after which the names lie that begin with a prefix and follow a name. */
  public String start(String namePrefix, String startAfter) {
    return bound(later(justBefore(namePrefix), startAfter));
  }

  /** Returns a text that follows all names with this prefix. */
  public static String lastWith(String prefix) {
    return prefix + LAST_CHARACTER;
  }

  /** Returns a text that precedes a name, with no other name between them. */
  public static String justBefore(String name) {
    if (name.isEmpty()) {
      return "";
    }
    int last = name.codePointBefore(name.length());
    String rest = name.substring(0, name.length() - Character.charCount(last));
    int lower = last == Character.MAX_SURROGATE + 1 ? Character.MIN_SURROGATE - 1 : last - 1;
    return last == 0 ? rest : lastWith(rest + Character.toString(lower));
  }

  /** Returns the first name that can follow a bound. */
  public static String justAfter(String bound) {
    return bound + '\0';
  }

  public static boolean isBefore(String one, String other) {
    return KeyOrder.UTF_8.compare(one, other) < 0;
  }

  public static String earlier(String one, String other) {
    return isBefore(one, other) ? one : other;
  }

  public static String later(String one, String other) {
    return isBefore(one, other) ? other : one;
  }
}
