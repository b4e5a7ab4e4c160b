package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.declare.Changes;
import io.blockring.cachectl.declare.Export;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands {@code apply}, {@code diff} and {@code export}, for files of declarations. */
@Command(
    name = "apply",
    description = {
      "Makes the cluster's volumes and warm sets what a YAML file says.",
      "Budgets and shares of disks belong to the volumes. Everything is checked before anything is"
          + " changed; the same file again changes nothing."
    },
    footer = {
      "  cachectl apply -f cluster.yaml --dry-run",
      "  cachectl apply -f cluster.yaml --prune"
    })
final class ApplyCommand extends Subcommand {
  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      required = true,
      description = "What should be there, and who its owner is. -: standard input.")
  private String file = "";

  @Option(
      names = "--prune",
      description = "Also remove what this owner declared before and the file does not have.")
  private boolean isPruning;

  @Option(names = "--dry-run", description = "Only says what would change, as cachectl diff.")
  private boolean isDryRun;

  @Override
  public Integer call() throws CommandFailure {
    Changes changes = Changes.of(invocation.client(), file, isDryRun, isPruning);
    changes.show(invocation.out(), invocation.isJson());
    return 0;
  }

  @Command(
      name = "diff",
      description = {
        "Compares the cluster with a YAML file, changes by hand included, and changes nothing.",
        "Exits with status 0 when both are the same, with 1 when they differ. What the owner"
            + " declared and the file does not have is shown as removed: apply --prune would do"
            + " that."
      },
      footer = "  cachectl diff -f cluster.yaml")
  static final class Diff extends Subcommand {
    @Option(
        names = {"-f", "--file"},
        paramLabel = "FILE",
        required = true,
        description = "As for cachectl apply.")
    private String file = "";

    @Override
    public Integer call() throws CommandFailure {
      Changes changes =
          Changes.of(invocation.client(), file, /* isDryRun= */ true, /* isPruning= */ true);
      changes.show(invocation.out(), invocation.isJson());
      return (changes.isNone() ? ExitCode.OK : ExitCode.DEGRADED).code();
    }
  }

  @Command(
      name = "export",
      description = {
        "Prints what is declared in the cluster as YAML: applying it would change nothing.",
        "What was made by hand comes as a document of the owner by-hand."
      },
      footer = {"  cachectl export > cluster.yaml", "  cachectl export --owner platform"})
  static final class Exporter extends Subcommand {
    @Option(names = "--owner", paramLabel = "NAME", description = "Only what this owner declared.")
    private String owner = "";

    @Override
    public Integer call() throws CommandFailure {
      List<Json> shown = new ArrayList<>();
      for (Json object : invocation.client().ask(Request.get("declared")).objects("objects")) {
        if (owner.isEmpty() || owner.equals(Export.ownerOf(object))) {
          shown.add(object);
        }
      }
      Json answer = Json.parse(Json.object("objects", shown));
      invocation.print(answer, _ -> invocation.out().print(Export.yaml(shown, owner)));
      return 0;
    }
  }
}
