package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Table;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "status",
    description = {
      "Says whether the cluster is well, and what is not.",
      "Exits with status 0 when all is well; 1 when something is broken and readers do not notice;"
          + " 2 when readers do."
    },
    footer = {
      "  cachectl status",
      "  cachectl status -o json",
      "  cachectl status || page-someone"
    })
final class StatusCommand extends Subcommand {
  @Override
  public Integer call() throws CommandFailure {
    Json status = invocation.client().ask(Request.get("status"));
    invocation.print(status, this::print);
    return switch (status.text("health")) {
      case "ok" -> ExitCode.OK.code();
      case "degraded" -> ExitCode.DEGRADED.code();
      default -> ExitCode.READERS_AFFECTED.code();
    };
  }

  private void print(Json status) throws CommandFailure {
    PrintStream out = invocation.out();
    out.printf("cluster %s: %s%n", status.text("cluster"), words(status.text("health")));
    Json stats = status.object("clusterStats");
    long used = stats.number("storeUsedBytes");
    long capacity = stats.number("storeCapacityBytes");
    long delivered = stats.number("deliveredBytes");
    Double hitRate =
        delivered == 0
            ? null
            : (Double) (100.0 - 100.0 * stats.number("originBytesForReaders") / delivered);
    Table table = new Table("", "");
    List<Json> unanswered = status.objects("unanswered");
    long answering = status.number("nodes") - unanswered.size();
    // A member counts as alive for some seconds after its last answer.
    String verb = answering == status.number("aliveNodes") ? " alive" : " answer";
    table.add("  nodes", answering + " of " + status.number("nodes") + verb);
    table.add(
        "  ring", "epoch " + status.number("ringEpoch") + ", " + status.text("ringFingerprint"));
    String node = status.text("answeringNode");
    String version = status.text("version");
    String uptime = Human.millis(status.number("uptimeMillis"));
    table.add("  answered by", "%s, version %s, up %s".formatted(node, version, uptime));
    String share = Human.bytes(used) + " of " + Human.bytes(capacity);
    String room = Human.bytes(Math.max(0, capacity - used));
    long blocks = stats.number("storeBlocks");
    table.add("  store", "%s used, %s left, %d blocks".formatted(share, room, blocks));
    String pinned = Human.bytes(stats.number("storePinnedBytes"));
    String copies = Human.bytes(stats.number("storeCopyBytes"));
    table.add("  of that", "%s pinned, %s local copies".formatted(pinned, copies));
    table.add(
        "  hit rate", Human.percent(hitRate) + " of " + Human.bytes(delivered) + " delivered");
    long waits = stats.number("originNameWaits");
    String waited = Human.millis(stats.number("originNameWaitMillis"));
    table.add("  names", "%d waits for the origin, %s in all".formatted(waits, waited));
    table.add(
        "  errors",
        "%d failed reads, %d of them in mounts"
            .formatted(stats.number("failedReads"), stats.number("mountErrors")));
    if (stats.has("writes") && stats.number("writes") + stats.number("failedWrites") > 0) {
      table.add(
          "  saves",
          "%s written, %d failed writes"
              .formatted(Human.bytes(stats.number("writtenBytes")), stats.number("failedWrites")));
    }
    if (!unanswered.isEmpty()) {
      table.add("  without", String.join(", ", Json.textsOf(unanswered, "node")));
    }
    table.printRows(out);
    for (Json problem : status.objects("problems")) {
      out.printf(
          "%s: %s: %s%s (%s)%n",
          words(problem.text("severity")),
          problem.text("subject"),
          problem.text("message"),
          seenBy(problem),
          problem.text("code"));
    }
  }

  private static String seenBy(Json problem) throws CommandFailure {
    List<String> nodes = problem.texts("nodes");
    if (nodes.isEmpty() || nodes.equals(List.of(problem.text("subject")))) {
      return "";
    }
    return "; seen by " + (nodes.size() == 1 ? nodes.getFirst() : nodes.size() + " nodes");
  }

  private static String words(String code) {
    return code.replace('_', ' ');
  }

  @Command(
      name = "forget-unsaved",
      description = {
        "Ends the alert for the unsaved files of a host that is lost.",
        "Deletes no file. A mount that still has such files reports them again."
      },
      footer = "  cachectl forget-unsaved 10.0.4.17")
  static final class ForgetUnsaved extends Subcommand {
    @Parameters(paramLabel = "HOST", description = "IP address, as in cachectl status.")
    private String host = "";

    @Override
    public Integer call() throws CommandFailure {
      Json answer = invocation.client().ask(Request.post("{}", "unsaved", host, "forget"));
      invocation.print(answer, "forgot " + answer.number("files") + " unsaved files of " + host);
      return ExitCode.OK.code();
    }
  }
}
