package io.blockring.mount;

import com.google.gson.GsonBuilder;
import io.blockring.mount.staging.Journal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "journal",
    description = {
      "Lists the files of a writable mount that did not reach the bucket, or retries or discards them.",
      "Exits with status 0 when the directory has no such file afterwards, and with 75 when it has."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  cachectl journal /mnt/checkpoints",
      "  cachectl journal /mnt/checkpoints/run-7 --retry",
      "  cachectl journal /mnt/checkpoints --discard --id 3f09c2a71b5e"
    })
final class JournalCommand implements Callable<Integer> {
  private static final int NOT_EMPTY = 75;
  private static final int MAX_BYTES = 64 << 10;

  private enum Output {
    table,
    json
  }

  @Parameters(
      paramLabel = "DIRECTORY",
      description = "A directory of the mount. All below it counts.")
  private Path directory = Path.of("");

  @Option(
      names = "--retry",
      description = "Save the files now. None replaces a version that is newer than its failure.")
  private boolean isRetry;

  @Option(names = "--discard", description = "Delete the unsaved bytes, and name their files.")
  private boolean isDiscard;

  @Option(names = "--id", paramLabel = "ID", description = "Retry or discard only this file.")
  private String id = "";

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table or json. Default: table.")
  private Output output = Output.table;

  @Override
  public Integer call() throws MountFailure, IOException {
    if ((isRetry && isDiscard) || (!id.isEmpty() && !isRetry && !isDiscard)) {
      throw MountFailure.wrong("name either --retry or --discard; --id needs one of them");
    }
    List<Journal.Entry> entries = entries(directory, Journal.ATTRIBUTE);
    if (isRetry || isDiscard) {
      if (!id.isEmpty() && entries.stream().noneMatch(entry -> entry.id().equals(id))) {
        throw new MountFailure(
            MountFailure.NOT_FOUND, "no file below " + directory + " has the id " + id);
      }
      // The list may be cut or old, and no file is discarded without being named.
      List<String> ids =
          isDiscard && id.isEmpty()
              ? entries.stream().map(Journal.Entry::id).toList()
              : List.of(id);
      try {
        for (String one : ids) { // The caller's own files come first.
          var command = StandardCharsets.UTF_8.encode((isRetry ? "retry " : "discard ") + one);
          Files.setAttribute(directory, Journal.ATTRIBUTE.replace("user.", "user:"), command);
        }
      } catch (FileSystemException e) {
        String reason = String.valueOf(e.getReason());
        String cause = reason.substring(Math.max(0, reason.lastIndexOf(':')));
        String hint = ". Only its writer and root may retry or discard a file.";
        String text = "not all files were " + (isRetry ? "saved" : "discarded") + cause;
        System.err.println(Mount.PREFIX + text + (reason.endsWith("denied") ? hint : ""));
      }
      List<Journal.Entry> before = entries;
      entries = entries(directory, Journal.ATTRIBUTE);
      if (isDiscard) {
        printDiscarded(before, entries);
      }
    }
    System.out.println(output == Output.json ? json(Map.of("entries", entries)) : table(entries));
    return entries.isEmpty() ? 0 : NOT_EMPTY;
  }

  private void printDiscarded(List<Journal.Entry> before, List<Journal.Entry> left) {
    for (Journal.Entry entry : before) {
      if ((id.isEmpty() || id.equals(entry.id()))
          && left.stream().noneMatch(one -> one.id().equals(entry.id()))) {
        System.err.println("discarded %d bytes of %s".formatted(entry.size(), json(entry.path())));
      }
    }
  }

  /** Returns the table of a mount's unsaved files; empty if it has none, or is not writable. */
  static String unsaved(Path mount) {
    try {
      List<Journal.Entry> entries = entries(mount, Journal.UNSAVED);
      return entries.isEmpty() ? "" : new JournalCommand().table(entries);
    } catch (MountFailure e) {
      return "";
    }
  }

  private static List<Journal.Entry> entries(Path directory, String name) throws MountFailure {
    ByteBuffer lines = ByteBuffer.allocate(MAX_BYTES);
    try {
      Files.getFileAttributeView(directory, UserDefinedFileAttributeView.class)
          .read(name.substring("user.".length()), lines);
    } catch (IOException e) {
      throw new MountFailure(
          MountFailure.NOT_FOUND, directory + " is no directory of a writable mount", e);
    }
    return StandardCharsets.US_ASCII
        .decode(lines.flip())
        .toString()
        .lines()
        .map(Journal.Entry::parse)
        .toList();
  }

  private String table(List<Journal.Entry> entries) {
    if (entries.isEmpty()) {
      return "no file below " + directory + " has a failed commit";
    }
    String row = "%-12s  %-9s  %14s  %s";
    StringJoiner table = new StringJoiner("\n").add(row.formatted("ID", "STATE", "BYTES", "PATH"));
    for (Journal.Entry entry : entries) {
      table.add(row.formatted(entry.id(), entry.state(), entry.size(), entry.path()));
      table.add("  " + entry.error());
      if (!entry.data().isEmpty()) {
        table.add("  the bytes are in " + entry.data());
      }
    }
    return table.toString().replaceAll("[\\p{Cc}&&[^\n]]", "?");
  }

  /** The text is plain ASCII, so no locale damages a name, and no name controls the terminal. */
  private static String json(Object value) {
    String text = new GsonBuilder().disableHtmlEscaping().create().toJson(value);
    return text.chars()
        .mapToObj(c -> c > '~' ? "\\u%04x".formatted(c) : Character.toString(c))
        .collect(Collectors.joining());
  }
}
