package io.blockring.cachectl.screen;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The terminal of the standard output, with its size at one moment. */
public record Terminal(int rows, int columns) {
  private static final String HOME = "\033[H";
  private static final String CLEAR_LINE = "\033[K";
  private static final String CLEAR_BELOW = "\033[J";

  /**
   * Asks {@code stty}, because Java does not know the size. Null when the output is no terminal.
   */
  public static @Nullable Terminal ofStandardOutput() throws InterruptedException {
    try {
      // stty measures its input, which is our output here. Its answer comes on the error stream.
      Process stty =
          new ProcessBuilder("sh", "-c", "exec stty size <&1 >&2")
              .redirectOutput(ProcessBuilder.Redirect.INHERIT)
              .start();
      try {
        String answer = stty.waitFor(5, TimeUnit.SECONDS) ? stty.errorReader().readLine() : "";
        Matcher size = Pattern.compile("([1-9]\\d*) ([1-9]\\d*)").matcher(String.valueOf(answer));
        return size.matches()
            ? new Terminal(Integer.parseInt(size.group(1)), Integer.parseInt(size.group(2)))
            : null;
      } finally {
        stty.destroy();
      }
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Replaces what the terminal shows, and cuts off what does not fit. Changes none of its modes.
   */
  public void draw(PrintStream out, String text) {
    command(out, HOME);
    for (String line : text.lines().limit(rows - 1).toList()) {
      command(out, CLEAR_LINE);
      out.println(line.length() <= columns ? line : line.substring(0, columns - 1) + ">");
    }
    command(out, CLEAR_BELOW);
  }

  /** Writes bytes, because the stream escapes control characters in text. */
  private static void command(PrintStream out, String sequence) {
    out.writeBytes(sequence.getBytes(StandardCharsets.US_ASCII));
  }
}
