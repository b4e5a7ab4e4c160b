package io.blockring.ui;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** A file of the web console, by the name with which its address ends. */
public record ConsoleFile(String name) {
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

  /** Returns all files; {@code index.html} comes first. */
  public static List<ConsoleFile> all() {
    return Stream.of(NAMES.split("\\s+")).map(ConsoleFile::new).toList();
  }

  public String contentType() {
    return Objects.requireNonNull(TYPES.get(name.split("\\.")[1]));
  }

  public byte[] bytes() {
    try (InputStream in = ConsoleFile.class.getResourceAsStream(name)) {
      return Objects.requireNonNull(in, name + " is not in the console's jar").readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("the console's file " + name + " cannot be read", e);
    }
  }
}
