package io.blockring.ui;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Names the files of the web console. */
public final class ConsoleFiles {
  private static final String NAMES =
      """
      index.html style.css icon.svg actions.js api.js browse.js chart.js diagnose.js dialog.js
      dom.js format.js main.js mirrors.js node.js nodes.js overview.js problems.js warmups.js
      outage.md runbook.md warmup.md
      """;

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "md", "text/plain; charset=utf-8",
          "svg", "image/svg+xml");

  private ConsoleFiles() {}

  /**
   * One file.
   *
   * @param name as its address ends
   */
  public record File(String name, String contentType) {

    public byte[] bytes() {
      try (InputStream in = ConsoleFiles.class.getResourceAsStream(name)) {
        if (in == null) {
          throw new IllegalStateException("the console's file " + name + " is not in its jar");
        }
        return in.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException("the console's file " + name + " cannot be read", e);
      }
    }
  }

  /** All of them; {@code index.html} comes first. */
  public static List<File> all() {
    return Stream.of(NAMES.split("\\s+"))
        .map(name -> new File(name, Objects.requireNonNull(TYPES.get(name.split("\\.")[1]))))
        .toList();
  }
}
