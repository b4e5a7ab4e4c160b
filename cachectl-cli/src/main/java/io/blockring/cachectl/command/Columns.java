package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.screen.Table;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The columns of a table of JSON objects. Titles are unique, and written as for {@link Table}. */
final class Columns {
  private final Map<String, CommandFailure.Mapper<Json, Object>> cells = new LinkedHashMap<>();

  Columns add(String title, CommandFailure.Mapper<Json, Object> cell) {
    cells.put(title, cell);
    return this;
  }

  /**
   * Adds a column with a size from a nested object, or a dash when the node did not report that
   * part.
   */
  Columns addBytes(String title, String part, String field) {
    return add(title, one -> one.has(part) ? Human.bytes(one.object(part).number(field)) : "-");
  }

  /** Prints an empty line and a table of the first objects; nothing when there are none. */
  void printSection(PrintStream out, List<Json> objects, int maxRows) throws CommandFailure {
    List<Json> first = objects.stream().limit(maxRows).toList();
    if (!first.isEmpty()) {
      Table table = table(first);
      out.println();
      table.print(out);
    }
  }

  Table table(List<Json> objects) throws CommandFailure {
    Table table = new Table(cells.keySet().toArray(String[]::new));
    for (Json object : objects) {
      List<String> row = CommandFailure.map(cells.values(), cell -> cell.apply(object).toString());
      table.add(row.toArray(String[]::new));
    }
    return table;
  }
}
