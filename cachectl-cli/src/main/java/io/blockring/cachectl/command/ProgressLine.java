package io.blockring.cachectl.command;

import io.blockring.cachectl.admin.Json;
import java.io.PrintStream;

/**
 * Shows progress: on a terminal as a bar that is redrawn, elsewhere as one line per tenth, and with
 * JSON as one document for each new state.
 */
final class ProgressLine {
  private static final int CELLS = 20;
  private static final int MAX_COLUMNS = 79;

  private final Invocation invocation;
  private final PrintStream terminal;
  private int drawn;
  private String lastText = "";
  private String lastMilestone = "";

  ProgressLine(Invocation invocation) {
    this.invocation = invocation;
    this.terminal = invocation.err();
  }

  /**
   * Shows the progress, if the answer has changed.
   *
   * @param fraction the part that is done, 0 to 1
   * @param line for people
   */
  void show(Json answer, String state, double fraction, String line) {
    if (answer.source().equals(lastText)) {
      return;
    }
    lastText = answer.source();
    String milestone = state + (int) (fraction * 10);
    if (invocation.isJson()) {
      invocation.out().println(answer.source());
      invocation.out().flush();
    } else if (invocation.environment().isTerminal()) {
      draw(fraction, line);
    } else if (!milestone.equals(lastMilestone)) {
      terminal.println(line);
      lastMilestone = milestone;
    }
  }

  private void draw(double fraction, String text) {
    int full = (int) (Math.clamp(fraction, 0, 1) * CELLS);
    String line = "[" + "#".repeat(full) + ".".repeat(CELLS - full) + "] " + text;
    String shown = line.length() <= MAX_COLUMNS ? line : line.substring(0, MAX_COLUMNS);
    terminal.write('\r');
    terminal.print(shown + " ".repeat(Math.max(0, drawn - shown.length())));
    terminal.flush();
    drawn = shown.length();
  }

  /** Leaves an empty line, for what comes next. */
  void clear() {
    if (drawn > 0) {
      terminal.write('\r');
      terminal.print(" ".repeat(drawn));
      terminal.write('\r');
      terminal.flush();
      drawn = 0;
    }
  }
}
