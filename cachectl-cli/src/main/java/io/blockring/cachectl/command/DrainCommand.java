package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code cachectl node drain}. */
@Command(
    name = "drain",
    description = {
      "Lets a node give its blocks to the others before it is stopped.",
      "Pinned blocks go first, then those that are used most. The node owns nothing from then on"
          + " and serves what it holds.",
      "With --wait it exits with status 0 when everything is handed over and the node may be"
          + " stopped; 4 when the node may be stopped and the others have no room for the rest; 3"
          + " when --timeout was over. Ctrl-C and the timeout leave the node draining; cachectl"
          + " node undrain ends that.",
      "With --wait or --dry-run it warns at once if the drain cannot end within --timeout."
    },
    footer = {
      "  cachectl node drain gpu-07 --dry-run",
      "  cachectl node drain gpu-07 --wait --rate 2GB/s --timeout 10m",
      "  cachectl node undrain gpu-07"
    })
final class DrainCommand extends Subcommand {

  @Parameters(index = "0", paramLabel = "NODE", description = "Id, as in cachectl nodes.")
  private String node = "";

  @Mixin private final Waiting waiting = new Waiting(this);

  @Option(
      names = "--rate",
      paramLabel = "RATE",
      description = "How fast at most, as 500MB/s, 2GB/s. Default: handoff.rate of the node.")
  private String rate = "";

  @Mixin private final RingChange change = new RingChange();

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    // In a dry run, --timeout is the time that the drain would have.
    AdminClient client = change.isDryRun ? invocation.pollingClient() : waiting.client();
    Duration timeout = invocation.timeout();
    Request forecast = Request.get("ring", "plan").with("drain", node);
    if (change.isDryRun) {
      Json plan = client.ask(forecast);
      if (timeout != null) {
        warnIfTooShort(plan, timeout);
      }
      return RingCommand.show(invocation, plan);
    }
    if (timeout != null && waiting.isWanted()) {
      try {
        warnIfTooShort(client.ask(forecast), timeout);
      } catch (CommandFailure e) {
        // A drain needs no forecast, and its own request reports what is wrong.
      }
    }
    String body =
        Json.object("bytesPerSecond", WarmupCommand.bytesPerSecond(rate), "force", change.isForced);
    Json answer = client.ask(Request.post(body, "nodes", node, "drain"));
    if (!waiting.isWanted()) {
      invocation.print(answer, node + " drains; --wait follows it");
      return 0;
    }
    ProgressLine progress = new ProgressLine(invocation);
    while (isMoving(answer) && !waiting.isOver()) {
      progress.show(answer, answer.text("phase"), fraction(answer), line(answer));
      answer = waiting.next(client, Request.get("nodes", node, "handoff"));
    }
    progress.clear();
    if (isMoving(answer)) {
      invocation.print(
          answer,
          "not safe to stop yet: %s%s%nthe drain goes on; cachectl node undrain %s ends it"
              .formatted(line(answer), left(answer), node));
      return ExitCode.INCOMPLETE.code();
    }
    if (!answer.flag("draining")) {
      invocation.print(answer, "ended before it was done: " + node + " is not drained any more");
      return ExitCode.INCOMPLETE.code();
    }
    String done = Human.bytes(answer.number("doneBytes")) + " handed over";
    String moved = Human.bytes(answer.number("movedBytes")) + " of it moved";
    String took = Human.millis(answer.number("elapsedMillis"));
    invocation.print(
        answer, "safe to stop: %s, %s in %s%s".formatted(done, moved, took, left(answer)));
    return (answer.number("leftBlocks") == 0 ? ExitCode.OK : ExitCode.DOES_NOT_FIT).code();
  }

  /** Compares the forecast with the time that the caller will wait. */
  private void warnIfTooShort(Json plan, Duration timeout) throws CommandFailure {
    long given = WarmupCommand.bytesPerSecond(rate);
    long bytes = plan.number("bytesToMove");
    long perSecond = given > 0 ? given : plan.number("rateBytesPerSecond");
    long millis = Math.round(1000.0 * bytes / Math.max(1, perSecond));
    if (millis > timeout.toMillis()) {
      invocation
          .err()
          .printf(
              "warning: %s has %s to hand over, which takes %s at %s/s. Within --timeout %s it hands over about %d %%, pinned and most used blocks first%n",
              node,
              Human.bytes(bytes),
              Human.millis(millis),
              Human.bytes(perSecond),
              Human.millis(timeout.toMillis()),
              100 * timeout.toMillis() / millis);
    }
  }

  private static boolean isMoving(Json handoff) throws CommandFailure {
    return handoff.flag("draining") && !handoff.text("phase").equals("safe_to_stop");
  }

  private static String left(Json handoff) throws CommandFailure {
    long blocks = handoff.number("leftBlocks");
    String trouble = handoff.text("trouble");
    String bytes = Human.bytes(handoff.number("leftBytes"));
    String why = trouble.isEmpty() ? "" : ": " + trouble;
    return blocks == 0 ? "" : "\nleft behind: %d blocks, %s%s".formatted(blocks, bytes, why);
  }

  private static double fraction(Json handoff) throws CommandFailure {
    long expected = handoff.number("expectedBytes");
    return expected == 0 || isIdle(handoff) ? 0 : (double) handoff.number("doneBytes") / expected;
  }

  /** The figures of an idle handoff are those of the one before. */
  private static boolean isIdle(Json handoff) throws CommandFailure {
    return handoff.text("phase").equals("idle");
  }

  private static String line(Json handoff) throws CommandFailure {
    String done = Human.bytes(handoff.number("doneBytes"));
    String all = Human.bytes(handoff.number("expectedBytes"));
    String rate = Human.bytes(handoff.number("bytesPerSecond"));
    String share = "%s %d %%".formatted(handoff.text("phase"), (int) (fraction(handoff) * 100));
    String eta =
        handoff.has("etaMillis") ? ", " + Human.millis(handoff.number("etaMillis")) + " left" : "";
    return isIdle(handoff)
        ? "starting"
        : "%s, %s of %s, %s/s%s".formatted(share, done, all, rate, eta);
  }
}
