package io.blockring.cachectl;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Prints control characters in text as JSON's escapes, except line feeds and tabs. Names come from
 * anyone who writes to a bucket, and must not command a terminal. Bytes pass unchanged.
 */
final class EscapingStream extends PrintStream {
  EscapingStream(PrintStream target) {
    super(target, false, StandardCharsets.UTF_8);
  }

  @Override
  public void print(@Nullable Object value) {
    print(String.valueOf(value));
  }

  @Override
  public void print(@Nullable String value) {
    String text = String.valueOf(value);
    StringBuilder shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean breaksOrTurnsLine = c >= 0x2028 && c <= 0x202e;
      boolean isControl = Character.isISOControl(c) && c != '\n' && c != '\t';
      shown.append(breaksOrTurnsLine || isControl ? "\\u%04x".formatted((int) c) : c);
    }
    super.print(shown.toString());
  }

  /** Writes a line in one call. {@link PrintStream} would use two in a subclass. */
  @Override
  public void println(@Nullable String line) {
    print(line + "\n");
  }
}
