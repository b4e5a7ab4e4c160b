package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "ring",
    description = {
      "Shows which node owns how much of the ring.",
      "EXPECTED is how full a node would be if all bytes were where they belong. TO MOVE is what a"
          + " node still holds for others until their blocks have moved."
    },
    footer = {"  cachectl ring", "  cachectl ring plan --add gpu-09:3500:b"})
final class RingCommand extends Subcommand {
  @Override
  public Integer call() throws CommandFailure {
    Json ring = invocation.client().ask(Request.get("ring"));
    if (!invocation.isJson()) {
      invocation
          .out()
          .printf(
              "epoch %d, %d slots, ring %s%n",
              ring.number("epoch"), ring.number("slots"), ring.text("fingerprint"));
    }
    invocation.print(ring, ring.objects("members"), columns());
    return 0;
  }

  private static Columns columns() {
    return new Columns()
        .add("NODE", one -> one.text("id"))
        .add(">WEIGHT", one -> one.number("weight"))
        .add(">SLOTS", one -> one.number("slots"))
        .add(">OWNS", one -> Human.percent(one.decimal("ownedPercent")))
        .addBytes(">HOLDS", "stats", "storeUsedBytes")
        .add(">FILL", one -> Human.percent(one.decimal("fillPercent")))
        .add(">EXPECTED", one -> Human.percent(one.decimal("expectedFillPercent")))
        .add(">TO MOVE", RingCommand::toMove);
  }

  /**
   * Returns the bytes that a node still has to hand over, or its held slots when it reports no
   * bytes.
   */
  private static String toMove(Json member) throws CommandFailure {
    Json handoff = member.has("handoff") ? member.object("handoff") : null;
    long left = handoff == null ? 0 : handoff.number("expectedBytes") - handoff.number("doneBytes");
    if (handoff != null && left > 0) {
      String eta = handoff.has("etaMillis") ? ", " + Human.millis(handoff.number("etaMillis")) : "";
      return Human.bytes(left) + eta;
    }
    long held = member.number("heldSlots");
    return held == 0 ? "-" : held + " slots";
  }

  @Command(
      description = {
        "Says what a change of the nodes would do, and changes nothing.",
        "Shows what moves, how long that takes, and how full each node is then. Exits with status"
            + " 65 when the change would be refused."
      },
      footer = {
        "  cachectl ring plan --add gpu-09:3500:b --add gpu-10:3500:b",
        "  cachectl ring plan --remove gpu-07 --weight gpu-01=7000"
      })
  int plan(
      @Option(
              names = "--add",
              paramLabel = "ID:WEIGHT[:ZONE]",
              description = "A node that is to join.")
          @Nullable List<String> added,
      @Option(names = "--remove", paramLabel = "NODE", description = "A node that is to leave.")
          @Nullable List<String> removed,
      @Option(
              names = "--weight",
              paramLabel = "ID=WEIGHT",
              description = "A node that is to have another weight.")
          @Nullable List<String> weights)
      throws CommandFailure {
    Request request = Request.get("ring", "plan");
    request = with(request, "add", added);
    request = with(request, "remove", removed);
    return show(invocation, invocation.client().ask(with(request, "weight", weights)));
  }

  private static Request with(Request request, String name, @Nullable List<String> values) {
    return values == null ? request : request.with(name, String.join(",", values));
  }

  /** Shows what a change of one node would do, and returns the exit status. */
  static int dryRun(Invocation invocation, String name, String value) throws CommandFailure {
    return show(invocation, invocation.client().ask(Request.get("ring", "plan").with(name, value)));
  }

  /** Shows a forecast, and returns the exit status. */
  static int show(Invocation invocation, Json plan) throws CommandFailure {
    String refusal = plan.text("refusal");
    PrintStream out = invocation.out();
    if (!invocation.isJson()) {
      long fetched = plan.number("bytesToFetch");
      out.printf(
          "%s of the slots change owners: %s to move, %s at %s/s each%s%n",
          Human.percent(100.0 * plan.number("movedSlots") / plan.number("slots")),
          Human.bytes(plan.number("bytesToMove")),
          Human.millis(plan.number("millis")),
          Human.bytes(plan.number("rateBytesPerSecond")),
          fetched == 0 ? "" : "; " + Human.bytes(fetched) + " to read again from buckets");
      if (plan.number("bytesToEvict") > 0) {
        out.println(Human.bytes(plan.number("bytesToEvict")) + " would be evicted to make room");
      }
    }
    invocation.print(plan, plan.objects("members"), planColumns());
    if (!refusal.isEmpty() && !invocation.isJson()) {
      out.println("would be refused: " + refusal);
    }
    return (refusal.isEmpty() ? ExitCode.OK : ExitCode.CONFLICT).code();
  }

  private static Columns planColumns() {
    return new Columns()
        .add("NODE", one -> one.text("id"))
        .add(">WEIGHT", one -> change(one.number("weight"), one.number("weightAfter")))
        .add(">OWNS", RingCommand::ownedChange)
        .addBytes(">HOLDS", "stats", "storeUsedBytes")
        .add(">OUT", one -> one.has("stats") ? Human.bytes(one.number("bytesOut")) : "-")
        .add(">IN", one -> one.has("stats") ? Human.bytes(one.number("bytesIn")) : "-")
        .addBytes(">OF", "stats", "storeCapacityBytes")
        .add(">FILL", one -> Human.percent(one.decimal("fillPercentAfter")));
  }

  private static String ownedChange(Json member) throws CommandFailure {
    String before = Human.percent(member.decimal("ownedPercent"));
    return change(before, Human.percent(member.decimal("ownedPercentAfter")));
  }

  private static String change(Object from, Object to) {
    return from.equals(to) ? from.toString() : from + " -> " + to;
  }

  @Command(
      name = "repair",
      description = {
        "Decides what becomes of nodes that vanished together.",
        "When several nodes with over a tenth of the weight vanish within a minute, they keep their slots"
            + " until they return. --start waits no longer: others own these slots once the nodes"
            + " have been away for cluster.grace."
      },
      footer = "  cachectl repair --start")
  static final class Repair extends Subcommand {
    @Option(
        names = "--start",
        description = "Waits no longer for the nodes that are away or gone now.")
    private boolean isStarted;

    @Override
    public Integer call() throws CommandFailure {
      if (!isStarted) {
        throw CommandFailure.usage(
            "--start gives up the nodes that are away, and the bucket sends their blocks"
                + " again. Check who is away with cachectl nodes, and the cost with cachectl ring"
                + " plan --remove NODE. If the nodes can return, wait: they keep their blocks");
      }
      Json answer = invocation.client().ask(Request.post(Json.object(), "repair", "start"));
      List<String> nodes = answer.texts("nodes");
      invocation.print(
          answer,
          nodes.isEmpty()
              ? "all nodes are alive: there is nothing to wait for"
              : "not waited for any longer: " + String.join(", ", nodes));
      return 0;
    }
  }
}
