package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "audit",
    description = {
      "Shows who has written, renamed or deleted a file, or anything in a directory.",
      "Searches the records of all nodes, and names the silent ones. Needs an operator's key."
    },
    footer = {
      "  cachectl audit /mnt/checkpoints/run-7 --action delete --outcome done",
      "  cachectl audit / --action admin"
    })
final class AuditCommand extends Subcommand {
  @Parameters(
      paramLabel = "PATH",
      description = "A file or a directory. It need not exist any more.")
  private String path = "";

  @Option(
      names = "--action",
      paramLabel = "ACTION",
      description = "Only write, append, mkdir, rename, delete, owner, tag, abort or admin.")
  private String action = "";

  @Option(
      names = "--outcome",
      paramLabel = "OUTCOME",
      description = "Only done, refused or failed.")
  private String outcome = "";

  @Option(
      names = "--before",
      paramLabel = "UTC",
      description = "Only older lines, such as before 2026-03-01T14:30.")
  private String before = "";

  @Option(
      names = "--lines",
      paramLabel = "N",
      description = "How many of the newest lines to show (100; at most 1000).")
  private int limit = 100;

  @Override
  public Integer call() throws CommandFailure {
    path = invocation.path(path);
    Request request = Request.get("audit").with("path", path).with("lines", "" + limit);
    request = request.with("action", action).with("outcome", outcome).with("before", before);
    invocation.print(invocation.client().ask(request), this::print);
    return ExitCode.OK.code();
  }

  private void print(Json report) throws CommandFailure {
    PrintStream out = invocation.out();
    List<Json> entries = report.objects("entries");
    if (entries.isEmpty()) {
      out.println("The nodes have no such line about " + Human.oneLine(path) + ".");
    } else {
      new Columns()
          .add("TIME", one -> one.text("time").replaceFirst("\\.\\d+", ""))
          .add("KEY", one -> one.text("key"))
          .add("ADDRESS", one -> one.text("address"))
          .add("HOST", one -> Human.orDash(one.text("host")))
          .add(">USER", one -> one.has("user") ? one.number("user") : "-")
          .add("ACTION", one -> one.text("action"))
          .add("OUTCOME", one -> one.text("outcome"))
          .add(">SIZE", one -> one.has("size") ? Human.bytes(one.number("size")) : "-")
          .add("PATH", one -> one.text("path"))
          .add(
              "DETAIL",
              one -> one.text("to").isEmpty() ? one.text("detail") : "to " + one.text("to"))
          .table(entries)
          .print(out);
    }
    if (entries.size() == limit) {
      out.println("For older lines, add --before " + entries.getFirst().text("time"));
    }
    if (report.number("lostLines") > 0) {
      out.println("The nodes have lost " + report.number("lostLines") + " lines.");
    }
    for (Json node : report.objects("unanswered")) {
      out.println("The lines of " + node.text("node") + " are missing: " + node.text("reason"));
    }
  }
}
