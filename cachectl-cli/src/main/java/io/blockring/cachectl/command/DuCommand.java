package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Table;
import io.blockring.client.units.Human;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "du",
    description = {
      "Shows how many objects there are below a path, and how many bytes they have in the bucket.",
      "With -o json one directory a line, exact sizes; the path itself comes last."
    },
    footer = {"  cachectl du /models --depth 1", "  cachectl du /models/sd --from bucket"})
final class DuCommand extends Listing {
  /** The timeout of one part of the answer, for which a node may list the bucket. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Option(
      names = {"-d", "--depth"},
      paramLabel = "N",
      description = "Also each directory down to this level, at most 16. Default: 0.")
  private int depth;

  @Override
  public Integer call() throws CommandFailure {
    path = invocation.fixedPath(path);
    AdminClient client = invocation.client(TIMEOUT);
    Request request = Request.get("usage").with("path", directory()).with("depth", "" + depth);
    Map<String, List<Json>> sums = new LinkedHashMap<>();
    List<Json> parts = new ArrayList<>();
    String startAfter = "";
    do {
      parts.add(page(client, request, startAfter));
      for (Json below : parts.getLast().objects("directories")) {
        sums.computeIfAbsent(below.text("path"), _ -> new ArrayList<>()).add(below);
      }
      startAfter = parts.getLast().text("nextStartAfter");
    } while (!startAfter.isEmpty());
    if (Json.sum(parts, "objects") == 0 && isBelowVolume()) {
      throw new CommandFailure(ExitCode.NOT_FOUND, "nothing is below " + directory());
    }
    sums.put(directory(), parts);
    Table table = new Table(">", ">", "");
    for (String name : sums.keySet()) {
      long objects = Json.sum(sums.get(name), "objects");
      long bytes = Json.sum(sums.get(name), "sizeBytes");
      if (invocation.isJson()) {
        invocation.out().println(Json.object("path", name, "objects", objects, "sizeBytes", bytes));
      } else {
        table.add(Human.bytes(bytes), objects + " objects", name);
      }
    }
    table.printRows(invocation.out());
    return 0;
  }
}
