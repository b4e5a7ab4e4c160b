package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = {
      "Lists a bucket into the metadata cache, from which ls, du and stat answer. Reads no object.",
      "Exits with status 0: every name is known; 3: the import was cancelled;",
      "69: the bucket could not be listed to the end. Ctrl-C leaves the import running."
    },
    synopsisSubcommandLabel = "[COMMAND]",
    footer = {
      "  cachectl import /models",
      "  cachectl import /models --no-wait -o json",
      "  cachectl import list"
    })
final class ImportCommand extends Subcommand {
  private static final String KNOWN = "As in cachectl import list.";
  private static final Duration POLL = Duration.ofMillis(500);

  @Parameters(index = "0", arity = "0..1", paramLabel = "VOLUME", description = "As /models.")
  private String volume = "";

  @Option(
      names = "--no-wait",
      description = "Do not follow the import: cachectl import show says how far it is.")
  private boolean isLeft;

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    if (volume.isEmpty()) {
      throw refused("name a volume, or one of: list, show, cancel");
    }
    AdminClient client = invocation.client();
    Json answer = client.ask(Request.post(Json.object("path", volume), "imports"));
    if (isLeft) {
      invocation.print(answer, List.of(answer), columns());
      return 0;
    }
    ProgressLine progress = new ProgressLine(invocation);
    String id = answer.text("id");
    while (answer.text("state").equals("listing")) {
      showProgress(progress, answer);
      invocation.pause(POLL);
      answer = client.ask(Request.get("imports", id));
    }
    progress.clear();
    invocation.print(answer, this::printEnd);
    return switch (answer.text("state")) {
      case "done" -> ExitCode.OK.code();
      case "failed" -> ExitCode.UNAVAILABLE.code();
      default -> ExitCode.INCOMPLETE.code();
    };
  }

  private static void showProgress(ProgressLine progress, Json one) throws CommandFailure {
    long listed = one.number("listed");
    long expected = one.number("expected");
    double fraction = expected == 0 ? 0 : Math.min(1, (double) listed / expected);
    long perSecond = 1000 * listed / Math.max(1, one.number("elapsedMillis"));
    progress.show(
        one, one.text("state"), fraction, "listed " + listed + ", " + perSecond + " keys/s");
  }

  private void printEnd(Json one) throws CommandFailure {
    boolean isNews = one.number("added") + one.number("changed") + one.number("deleted") > 0;
    boolean isDone = one.text("state").equals("done");
    PrintStream out = invocation.out();
    out.printf(
        "%s: %s: %s objects, %s; %s new, %s changed, %s deleted, in %s%n",
        one.text("path"),
        isDone && !isNews ? "nothing changed" : one.text("state"),
        one.number("listed"),
        Human.bytes(one.number("bytes")),
        one.number("added"),
        one.number("changed"),
        one.number("deleted"),
        Human.millis(one.number("elapsedMillis")));
    if (!one.text("reason").isEmpty()) {
      invocation.err().println("cachectl: " + one.text("reason"));
    }
  }

  private static Columns columns() {
    return new Columns()
        .add("ID", one -> one.text("id"))
        .add("NODE", one -> one.text("node"))
        .add("STATE", one -> one.text("state"))
        .add(">LISTED", one -> one.number("listed"))
        .add(">NEW", one -> one.number("added"))
        .add(">CHANGED", one -> one.number("changed"))
        .add(">DELETED", one -> one.number("deleted"))
        .add("STARTED", one -> Human.instant(one.number("startedEpochMillis")))
        .add("PATH", one -> one.text("path"));
  }

  private void printOne(Json one) throws CommandFailure {
    invocation.print(one, List.of(one), columns());
    if (!invocation.isJson() && !one.text("reason").isEmpty()) {
      invocation.out().println("  " + one.text("reason"));
    }
  }

  @Command(
      description = "Lists the last import of each volume, newest first.",
      footer = "  cachectl import list")
  void list() throws CommandFailure {
    Json answer = invocation.client().ask(Request.get("imports"));
    invocation.print(answer, answer.objects("imports"), columns());
  }

  @Command(description = "Shows one import.", footer = "  cachectl import show i-1")
  void show(@Parameters(paramLabel = "ID", description = KNOWN) String id) throws CommandFailure {
    printOne(invocation.client().ask(Request.get("imports", id)));
  }

  @Command(
      description = "Stops an import; what it has listed stays known.",
      footer = "  cachectl import cancel i-1")
  void cancel(@Parameters(paramLabel = "ID", description = KNOWN) String id) throws CommandFailure {
    printOne(invocation.client().ask(Request.delete("imports", id)));
  }
}
