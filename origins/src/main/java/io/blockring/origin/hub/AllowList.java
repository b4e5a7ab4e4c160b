package io.blockring.origin.hub;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The repositories that a volume may read: the setting {@code repositories}. */
record AllowList(List<String> entries) {
  private static final Pattern ENTRY =
      Pattern.compile("(datasets/)?(\\*|[\\w.-]+(/([\\w.-]+\\*?|\\*))?)");

  /**
   * @throws IllegalArgumentException when an entry is malformed
   */
  static AllowList parse(String text) {
    List<String> entries = Stream.of(text.split("[,\\s]+")).filter(one -> !one.isEmpty()).toList();
    for (String entry : entries) {
      if (!ENTRY.matcher(entry).matches()) {
        throw new IllegalArgumentException(
            "repositories: '%s' is not as in org/model, org/model-*, org/*, datasets/org/* or *"
                .formatted(entry));
      }
    }
    return new AllowList(entries);
  }

  boolean allows(Repository repository) {
    String name = repository.toString();
    return entries.isEmpty() || entries.stream().anyMatch(entry -> matches(entry, name));
  }

  private static boolean matches(String entry, String name) {
    return entry.endsWith("*")
        ? name.startsWith(entry.substring(0, entry.length() - 1))
        : name.equals(entry);
  }
}
