package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the nodes; {@link Node} changes one. */
@Command(
    name = "nodes",
    description =
        "Lists the cluster's nodes: state, weight, share of the ring, what they hold, version.",
    footer = {"  cachectl nodes", "  cachectl nodes -o json | jq '.nodes[].id'"})
final class NodesCommand extends Subcommand {
  private static final String ID = "Id, as in cachectl nodes.";

  @Override
  public Integer call() throws CommandFailure {
    AdminClient client = invocation.client();
    Json answer = client.ask(Request.get("nodes"));
    invocation.print(answer, answer.objects("nodes"), columns(client));
    return 0;
  }

  private static Columns columns(AdminClient client) {
    return new Columns()
        .add("NODE", one -> one.text("id"))
        .add("STATE", one -> one.text("state"))
        .add("ZONE", one -> one.text("zone"))
        .add(">WEIGHT", one -> one.number("weight") + (one.flag("weightIsPinned") ? " manual" : ""))
        .add(">OWNS", one -> Human.percent(one.decimal("ownedPercent")))
        .addBytes(">HOLDS", "stats", "storeUsedBytes")
        .addBytes(">OF", "stats", "storeCapacityBytes")
        .add("VERSION", one -> one.text("version"))
        .add("ADMIN", one -> one.text("adminAddress"))
        .add("NOTE", one -> note(client, one));
  }

  private static String note(AdminClient client, Json node) throws CommandFailure {
    List<String> notes = new ArrayList<>();
    if (node.flag("isolated")) {
      String because = node.text("isolatedBecause");
      notes.add(because.isEmpty() ? "isolated" : "isolated: " + because);
    }
    if (node.flag("draining")) {
      notes.add(drain(client, node.text("id")));
    }
    long until = node.number("maintenanceUntilEpochMillis");
    if (until != 0) {
      notes.add("maintenance until " + Human.instant(until));
    }
    if (!node.text("state").equals("alive")) {
      notes.add("unseen for " + Human.millis(node.number("unseenMillis")));
    } else if (!node.has("stats")) {
      notes.add("no answer");
    }
    if (!node.text("askedLast").isEmpty()) {
      notes.add("asked last by " + node.text("askedLast"));
    }
    return String.join(", ", notes);
  }

  private static String drain(AdminClient client, String node) {
    try {
      Json handoff = client.ask(Request.get("nodes", node, "handoff"));
      long left = handoff.number("leftBlocks");
      String loss = left == 0 ? "" : " but " + left + " blocks stay behind";
      return handoff.text("phase").equals("safe_to_stop") ? "safe to stop" + loss : "draining";
    } catch (CommandFailure e) {
      return "draining"; // A key with paths may see the nodes, but not their handoffs.
    }
  }

  @Command(
      name = "node",
      description = "Changes one node's part in the cluster.",
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "  cachectl node weight gpu-07 0",
        "  cachectl node maintenance gpu-07 --for 30m",
        "  cachectl node drain gpu-07 --wait",
        "  cachectl node isolate gpu-07 --because slow-disk",
        "  cachectl node remove gpu-07"
      })
  static final class Node extends Subcommand {
    private Json order(String node, String order, String body) throws CommandFailure {
      return invocation.client().ask(Request.post(body, "nodes", node, order));
    }

    private void show(Json changed) throws CommandFailure {
      invocation.print(changed, List.of(changed), columns(invocation.client()));
    }

    @Command(
        description = {
          "Sets a node's share of the ring.",
          "With weight 0 the node owns nothing and serves what it holds. The change is refused when"
              + " pinned blocks have no room where they go."
        },
        footer = {
          "  cachectl node weight gpu-07 0 --dry-run",
          "  cachectl node weight gpu-07 0",
          "  cachectl node weight gpu-07 3500",
          "  cachectl node weight gpu-07 auto"
        })
    int weight(
        @Parameters(index = "0", paramLabel = "NODE", description = ID) String node,
        @Parameters(
                index = "1",
                paramLabel = "WEIGHT",
                description =
                    "Absolute; usually GiB of SSD; 0 to 1000000. auto: the node's own again.")
            String given,
        @Mixin RingChange change)
        throws CommandFailure {
      if (given.equals("auto")) {
        if (change.isDryRun) {
          throw CommandFailure.usage(
              "--dry-run needs a number: only the node knows its own weight");
        }
        Json changed = order(node, "weight", Json.object("auto", true));
        invocation.print(changed, node + " takes its own weight again, within seconds if it runs");
        return 0;
      }
      if (!given.matches("-?\\d{1,9}")) {
        throw CommandFailure.mustBe("WEIGHT", given, "a whole number from 0 to 1000000, or auto");
      }
      int weight = Integer.parseInt(given);
      if (change.isDryRun) {
        return RingCommand.dryRun(invocation, "weight", node + "=" + weight);
      }
      String body =
          change.isForced
              ? Json.object("weight", weight, "force", true)
              : Json.object("weight", weight);
      show(order(node, "weight", body));
      return 0;
    }

    @Command(
        description =
            "Announces that a node may be away for a while, so that nothing is moved for it.",
        footer = {
          "  cachectl node maintenance gpu-07 --for 30m",
          "  cachectl node maintenance gpu-07 --for 0s     # it is back"
        })
    void maintenance(
        @Parameters(paramLabel = "NODE", description = ID) String node,
        @Option(
                names = "--for",
                paramLabel = "TIME",
                required = true,
                description = "How long from now, as 90s, 30m, 2h; at most 7d; 0s ends it.")
            Duration length)
        throws CommandFailure {
      show(order(node, "maintenance", Json.object("forSeconds", length.toSeconds())));
    }

    @Command(
        description = "Ends a drain at any time: the node owns its weight again.",
        footer = "  cachectl node undrain gpu-07")
    void undrain(@Parameters(paramLabel = "NODE", description = ID) String node)
        throws CommandFailure {
      Json answer = order(node, "undrain", Json.object());
      invocation.print(answer, node + " is not drained any more");
    }

    @Command(
        description = {
          "Lets nobody read from a node until it is readmitted.",
          "The node keeps its slots and its blocks; readers ask the next owners instead."
        },
        footer = "  cachectl node isolate gpu-07 --because slow-disk")
    void isolate(
        @Parameters(paramLabel = "NODE", description = ID) String node,
        @Option(
                names = "--because",
                paramLabel = "TEXT",
                defaultValue = "",
                description = "The reason, for those who look at the node later.")
            String because)
        throws CommandFailure {
      show(order(node, "isolate", Json.object("because", because)));
    }

    @Command(
        description = "Lets a node be read from again after isolate.",
        footer = "  cachectl node readmit gpu-07")
    void readmit(@Parameters(paramLabel = "NODE", description = ID) String node)
        throws CommandFailure {
      show(order(node, "readmit", Json.object()));
    }

    @Command(
        description = {
          "Takes a node that will not come back out of the cluster.",
          "Other nodes own its share from then on. The change is refused while the node is alive,"
              + " or when the others have no room for the pins that move."
        },
        footer = {"  cachectl node remove gpu-07 --dry-run", "  cachectl node remove gpu-07"})
    int remove(
        @Parameters(paramLabel = "NODE", description = ID) String node, @Mixin RingChange change)
        throws CommandFailure {
      if (change.isDryRun) {
        return RingCommand.dryRun(invocation, "remove-now", node);
      }
      Json answer =
          order(node, "remove", change.isForced ? Json.object("force", true) : Json.object());
      invocation.print(answer, "removed " + answer.text("removedNode"));
      return 0;
    }
  }
}
