package io.blockring.cachectl.declare;

import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import java.util.Map;
import java.util.stream.Stream;

/**
 * One volume or warm set that a document declares.
 *
 * @param settings the text of each key, the keys dotted: {@code origin.url}
 * @param lines the line of each key, counted from 1; the empty key has the first line of the
 *     declaration
 */
record Declared(Kind kind, String name, Map<String, String> settings, Map<String, Integer> lines) {

  /** What can be declared. */
  enum Kind {
    VOLUME("volume", "volumes", "volumes"),
    WARM_SET("warm_set", "warmSets", "declared/warm-sets");

    /** The kind's name in answers of the admin API. */
    final String label;

    /** The kind's section in a document. */
    final String section;

    private final String path;

    Kind(String label, String section, String path) {
      this.label = label;
      this.section = section;
      this.path = path;
    }

    /** Returns the path of a declaration in the admin API. */
    String[] path(String name) {
      return Stream.concat(Stream.of(path.split("/", -1)), Stream.of(name)).toArray(String[]::new);
    }
  }

  Request put(String owner, boolean isDryRun) {
    Request request =
        Request.put(Json.object("owner", owner, "settings", settings), kind.path(name));
    return isDryRun ? request.with("dry-run", "true") : request;
  }

  /** Puts the file and the line before a problem that a node found. */
  String located(String file, String problem) {
    int line = lines.getOrDefault("", 0);
    int longest = 0;
    for (var entry : lines.entrySet()) {
      boolean isIt = problem.contains(kind.section + "." + name + "." + entry.getKey());
      if (isIt && entry.getKey().length() > longest) {
        longest = entry.getKey().length();
        line = entry.getValue();
      }
    }
    return file + ":" + line + ": " + problem;
  }
}
