package io.blockring.cachectl.screen;

import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A text table whose columns are as wide as their longest cell. */
public final class Table {
  private final List<String[]> rows = new ArrayList<>();
  private final String[] titles;

  /**
   * @param titles one for each column; {@code >TITLE} aligns to the right
   */
  public Table(String... titles) {
    this.titles = titles;
    rows.add(Arrays.stream(titles).map(one -> one.replaceFirst("^>", "")).toArray(String[]::new));
  }

  public void add(String... cells) {
    if (cells.length != titles.length) {
      throw new IllegalArgumentException(
          cells.length + " cells for " + titles.length + " columns: " + Arrays.toString(cells));
    }
    rows.add(Arrays.stream(cells).map(Human::oneLine).toArray(String[]::new));
  }

  /** Prints the titles and the rows. */
  public void print(PrintStream out) {
    print(out, rows);
  }

  /** Prints only the rows. */
  public void printRows(PrintStream out) {
    print(out, rows.subList(1, rows.size()));
  }

  private void print(PrintStream out, List<String[]> rows) {
    int[] widths = new int[titles.length];
    for (String[] row : rows) {
      for (int i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], row[i].length());
      }
    }
    for (String[] row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < widths.length; i++) {
        String gap = " ".repeat(widths[i] - row[i].length());
        line.append(titles[i].startsWith(">") ? gap + row[i] : row[i] + gap).append("  ");
      }
      out.println(line.toString().stripTrailing());
    }
  }
}
