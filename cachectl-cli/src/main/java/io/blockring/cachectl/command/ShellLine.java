package io.blockring.cachectl.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The beginning of a shell's command line. Nothing in it is expanded.
 *
 * @param words without quotes; the last one is being typed, and may be empty
 * @param isInQuotes whether the line ends inside quotes
 */
record ShellLine(List<String> words, boolean isInQuotes) {
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");
  private static final Pattern SPECIAL = Pattern.compile("[ \\p{Punct}&&[^-_./,+=]]");
  private static final Pattern SPECIAL_IN_QUOTES = Pattern.compile("['\"\\\\$`!]");

  static ShellLine parse(String line) {
    List<String> words = new ArrayList<>();
    StringBuilder word = new StringBuilder();
    char quote = 0;
    boolean isEscaped = false;
    for (int i = 0; i < line.length(); i++) {
      char next = line.charAt(i);
      if (isEscaped) {
        word.append(next);
        isEscaped = false;
      } else if (next == '\\' && quote != '\'') {
        isEscaped = true;
      } else if (next == quote) {
        quote = 0;
      } else if (quote == 0 && (next == '\'' || next == '"')) {
        quote = next;
      } else if (quote != 0 || !Character.isWhitespace(next)) {
        word.append(next);
      } else if (!word.isEmpty()) {
        words.add(word.toString());
        word.setLength(0);
      }
    }
    words.add(word.toString());
    return new ShellLine(words, quote != 0);
  }

  /**
   * Anyone who writes to a bucket chooses names. A name must not end a line or command a terminal.
   */
  static boolean isPrintable(String name) {
    return !UNPRINTABLE.matcher(name).find();
  }

  /** The text that makes the last word mean exactly this name; empty when that is not safe. */
  Optional<String> quotedRest(String name) {
    if (!name.startsWith(words.getLast())) {
      return Optional.empty();
    }
    String rest = name.substring(words.getLast().length());
    if (isInQuotes) {
      return SPECIAL_IN_QUOTES.matcher(rest).find() ? Optional.empty() : Optional.of(rest);
    }
    return Optional.of(SPECIAL.matcher(rest).replaceAll("\\\\$0"));
  }
}
