package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Human;
import io.blockring.cachectl.screen.Table;
import java.io.PrintStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "du",
    description = {
      "Shows how many objects there are below a path, and how many bytes they have in the bucket.",
      "With -o json one directory a line, exact sizes; the path itself comes last."
    },
    footer = {"  cachectl du /models --depth 1", "  cachectl du /models/sd --from bucket"})
final class DuCommand implements Callable<Integer> {
  /** The timeout of one part of the answer, for which a node may list the bucket. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Invocation invocation;

  @Mixin private Listing listing = new Listing();

  @Option(
      names = {"-d", "--depth"},
      paramLabel = "N",
      description = "Also each directory down to this level, at most 16. Default: 0.")
  private int depth;

  private record Sum(long objects, long bytes) {
    Sum plus(Sum other) {
      return new Sum(objects + other.objects, bytes + other.bytes);
    }
  }

  DuCommand(Invocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public Integer call() throws CommandFailure {
    listing.path = PathNames.resolved(invocation, listing.path);
    String directory = listing.directory();
    Map<String, Sum> sums = new LinkedHashMap<>();
    Sum all = add(directory, sums);
    if (all.objects() == 0 && directory.indexOf('/', 1) < directory.length() - 1) {
      throw new CommandFailure(ExitCode.NOT_FOUND, "nothing is below " + directory);
    }
    sums.put(directory, all);
    if (invocation.isJson()) {
      PrintStream out = invocation.out();
      sums.forEach(
          (name, sum) ->
              out.println(
                  Json.object("path", name, "objects", sum.objects(), "sizeBytes", sum.bytes())));
      return 0;
    }
    Table table = new Table(">", ">", "");
    sums.forEach(
        (name, sum) -> table.add(Human.bytes(sum.bytes()), sum.objects() + " objects", name));
    table.printRows(invocation.out());
    return 0;
  }

  /** Adds up the parts of the answer. There are several when the node lists the bucket. */
  private Sum add(String directory, Map<String, Sum> sums) throws CommandFailure {
    AdminClient client = invocation.client(TIMEOUT);
    Sum all = new Sum(0, 0);
    String startAfter = "";
    do {
      Request request =
          listing.asked(Request.get("usage").with("path", directory).with("depth", "" + depth));
      Json part =
          client.ask(startAfter.isEmpty() ? request : request.with("start-after", startAfter));
      listing.printAge(invocation, part);
      all = all.plus(new Sum(part.number("objects"), part.number("sizeBytes")));
      for (Json below : part.objects("directories")) {
        Sum more = new Sum(below.number("objects"), below.number("sizeBytes"));
        sums.merge(below.text("path"), more, Sum::plus);
      }
      startAfter = part.text("nextStartAfter");
    } while (!startAfter.isEmpty());
    return all;
  }
}
