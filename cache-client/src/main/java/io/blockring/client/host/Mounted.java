package io.blockring.client.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * One mount.
 *
 * @param device {@code major:minor}
 * @param root the folder of the file system that a bind mount shows; otherwise {@code /}
 * @param source what was mounted, as {@code blockring:/models}
 * @param isWritable whether the file system takes writes, whatever the flags of a bind mount say
 */
public record Mounted(
    String device, String root, String target, String type, String source, boolean isWritable) {
  public static final Path TABLE = Path.of("/proc/self/mountinfo");
  private static final String DELETED = "//deleted";

  /** The file system type of all Blockring mounts. */
  public static final String TYPE = "fuse.blockring";

  /** In the table of mounts, this stands before the path of the cluster that is mounted. */
  public static final String SOURCE_PREFIX = "blockring:";

  public boolean isOurs() {
    return type.equals(TYPE);
  }

  /** The path of the cluster that a Blockring mount shows. */
  public Path path() {
    return Path.of("/", source.replaceFirst("^" + SOURCE_PREFIX, ""), root.replace(DELETED, ""));
  }

  public boolean shows(Path path) {
    return isOurs() && path().equals(path);
  }

  /** Reads a file in the form of {@link #TABLE}. A later mount covers an earlier one. */
  public static List<Mounted> read(Path table) throws IOException {
    // Not readAllLines, which fails when anybody has mounted at a name that is not UTF-8.
    String text = new String(Files.readAllBytes(table), StandardCharsets.UTF_8);
    return Stream.of(text.split("\n")).map(Mounted::parse).toList();
  }

  /** See proc(5): the fields after the hyphen come after a varying number of optional ones. */
  private static Mounted parse(String line) {
    String[] fields = line.split(" ", -1);
    int hyphen = List.of(fields).indexOf("-");
    return new Mounted(
        fields[2],
        unescape(fields[3]),
        unescape(fields[4]),
        fields[hyphen + 1],
        unescape(fields[hyphen + 2]),
        fields[hyphen + 3].startsWith("rw"));
  }

  /** The kernel writes space, tab, newline, # and backslash in octal. */
  private static String unescape(String field) {
    return field
        .replace("\\040", " ")
        .replace("\\011", "\t")
        .replace("\\012", "\n")
        .replace("\\043", "#")
        .replace("\\134", "\\");
  }
}
