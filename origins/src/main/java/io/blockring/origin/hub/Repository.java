package io.blockring.origin.hub;

import io.blockring.client.names.ObjectName;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A model or a data set on a Hub. Its keys have the shape of the Hub client's cache:
 *
 * <pre>
 * models--ORG--NAME/refs/main              the commit, in 40 bytes
 * models--ORG--NAME/snapshots/COMMIT/PATH  a file
 * </pre>
 *
 * @param id {@code ORG/NAME}, or the name alone of an old repository
 */
public record Repository(boolean isDataSet, String id) {
  /** A key has room for the repository and the commit beside a path of this many bytes. */
  public static final int MAX_PATH_BYTES = 700;

  private static final String NAME = "\\w(?:[\\w.-]{0,94}\\w)?";
  private static final Pattern ID =
      Pattern.compile("(?!.*(?:--|\\.\\.))" + NAME + "(?:/" + NAME + ")?");
  private static final Pattern FOLDER = Pattern.compile("(models|datasets)--([^/]+)/");
  private static final Pattern COMMIT = Pattern.compile("[0-9a-f]{40}");

  /** Returns null when the Hub allows no such id. */
  public static @Nullable Repository of(boolean isDataSet, String id) {
    return ID.matcher(id).matches() ? new Repository(isDataSet, id) : null;
  }

  /** Returns the repository in whose folder a key lies; null when there is none. */
  static @Nullable Repository ofKey(String key) {
    Matcher folder = FOLDER.matcher(key);
    return folder.lookingAt()
        ? of(folder.group(1).equals("datasets"), folder.group(2).replace("--", "/"))
        : null;
  }

  /** Whether a revision is a whole commit hash, and so never changes. */
  public static boolean isCommit(String revision) {
    return COMMIT.matcher(revision).matches();
  }

  /**
   * Whether a path, or the name of a ref, has only parts that a file system can hold. A mount must
   * not take it for a symbolic link either: a stranger could point that at the reader's own files.
   */
  public static boolean isPath(String path) {
    return Stream.of(path.split("/", -1)).noneMatch(Set.of("", ".", "..")::contains)
        && !path.endsWith(ObjectName.LINK_SUFFIX)
        && path.chars().noneMatch(Character::isISOControl);
  }

  public String folder() {
    return type() + "--" + id.replace("/", "--") + "/";
  }

  /** Returns the folder of the refs. */
  public String refs() {
    return folder() + "refs/";
  }

  /** Returns the folder of the commits. */
  public String snapshots() {
    return folder() + "snapshots/";
  }

  /** Returns the folder of a commit's files. */
  public String snapshot(String commit) {
    return snapshots() + commit + "/";
  }

  /** Returns the commit in whose folder a key lies; null when there is none. */
  @Nullable String commitOf(String key) {
    int start = snapshots().length();
    int end = key.startsWith(snapshots()) ? key.indexOf('/', start) : -1;
    return end > 0 && isCommit(key.substring(start, end)) ? key.substring(start, end) : null;
  }

  /** Returns the path of this repository in the Hub's API. */
  public String api() {
    return "/api/" + type() + "/" + id;
  }

  private String type() {
    return isDataSet ? "datasets" : "models";
  }

  /** Returns the name that the Hub's addresses and the allow-list use. */
  @Override
  public String toString() {
    return (isDataSet ? "datasets/" : "") + id;
  }
}
