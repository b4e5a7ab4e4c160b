package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Table;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "stat",
    description =
        "Shows how much of a folder is warm, or an object's version and the nodes that have it.",
    footer = {
      "  cachectl stat s3://acme-models/sd",
      "  cachectl stat /models/sd/unet.safetensors",
      "  cachectl stat /models/sd/unet.safetensors -o json | jq .residentPercent"
    })
final class StatCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "PATH", description = "A file or a folder.")
  private String path = "";

  @Override
  public Integer call() throws CommandFailure {
    path = invocation.fixedPath(path);
    AdminClient client = invocation.client();
    CommandFailure missing =
        new CommandFailure(ExitCode.NOT_FOUND, "nothing is at or below " + path);
    // Any name below a volume may be an object's, also one that ends with a slash.
    if (!path.matches("/[^/]*/?")) {
      try {
        invocation.print(client.ask(Request.get("stat").with("path", path)), this::print);
        return 0;
      } catch (CommandFailure e) {
        // A key for a folder may not ask about a file with the folder's name.
        if (e.exitCode() != ExitCode.NOT_FOUND && e.exitCode() != ExitCode.DENIED) {
          throw e;
        }
        missing = e;
      }
    }
    Json folder = client.ask(Request.get("residency").with("path", path));
    if (folder.number("objects") == 0) {
      throw missing;
    }
    invocation.print(folder, this::printFolder);
    return 0;
  }

  private void printFolder(Json folder) throws CommandFailure {
    String part = folder.flag("isListed") ? "" : "the first ";
    Table facts = new Table("", "");
    facts.add("path", folder.text("path"));
    facts.add(
        "objects",
        part + folder.number("objects") + ", with " + Human.bytes(folder.number("sizeBytes")));
    facts.add(
        "resident",
        Human.percent(folder.decimal("residentPercent"))
            + " of a sample; `cachectl gate --once` checks every block");
    facts.printRows(invocation.out());
    printUnanswered(folder);
  }

  private void print(Json object) throws CommandFailure {
    PrintStream out = invocation.out();
    long size = object.number("sizeBytes");
    String identity = object.text("identity");
    Table facts = new Table("", "");
    facts.add("path", object.text("path"));
    facts.add("size", Human.bytes(size) + " (" + size + " bytes)");
    facts.add("identity", identity.isEmpty() ? "none that is strong: never stored" : identity);
    facts.add("modified", Human.instant(object.number("lastModifiedEpochMillis")));
    facts.add("type", Human.orDash(object.text("contentType")));
    facts.add(
        "blocks", object.number("blocks") + " of " + Human.bytes(object.number("blockBytes")));
    long blocks = object.number("residentBlocks");
    String bytes = Human.bytes(object.number("residentBytes"));
    String percent = Human.percent(object.decimal("residentPercent"));
    facts.add("resident", "%s blocks, %s, %s".formatted(blocks, bytes, percent));
    facts.printRows(out);
    new Columns()
        .add("NODE", node -> node.text("node"))
        .add(">BLOCKS", node -> node.number("blocks"))
        .add(">SIZE", node -> Human.bytes(node.number("bytes")))
        .add(">SHARE", node -> Human.percent(node.decimal("percent")))
        .printSection(out, object.objects("nodes"), Integer.MAX_VALUE);
    printUnanswered(object);
  }

  private void printUnanswered(Json answer) throws CommandFailure {
    for (Json silent : answer.objects("unanswered")) {
      invocation
          .out()
          .println("not counted: " + silent.text("node") + " (" + silent.text("reason") + ")");
    }
  }
}
