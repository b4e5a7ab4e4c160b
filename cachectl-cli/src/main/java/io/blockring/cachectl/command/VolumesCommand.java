package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the volumes; the other commands are about their buckets. */
@Command(
    name = "volumes",
    description = "Lists the volumes and the buckets behind them.",
    footer = "  cachectl volumes")
final class VolumesCommand extends Subcommand {
  @Override
  public Integer call() throws CommandFailure {
    Json answer = invocation.client().ask(Request.get("volumes"));
    invocation.print(answer, answer.objects("volumes"), columns());
    return 0;
  }

  private static Columns columns() {
    return new Columns()
        .add("VOLUME", one -> "/" + one.text("name"))
        .add("LOCATION", one -> one.text("location"))
        .add("ENDPOINT", one -> Human.orDash(one.text("endpoint")))
        .add(">BLOCK", one -> Human.bytes(one.number("blockBytes")))
        .add("FRESHNESS", one -> one.text("freshness"))
        .add("WRITES", VolumesCommand::writes)
        .add("BYPASS", one -> bypass(one.number("bypassUntilEpochMillis")));
  }

  private static String writes(Json volume) throws CommandFailure {
    if (volume.flag("cacheOnWrite")) {
      return "cached";
    }
    return volume.flag("writable") ? "passed on" : "refused";
  }

  private static String bypass(long untilEpochMillis) {
    return untilEpochMillis == 0 ? "off" : "until " + Human.instant(untilEpochMillis);
  }

  private static String withoutSlash(String volume) {
    return volume.startsWith("/") ? volume.substring(1) : volume;
  }

  @Command(
      name = "bypass",
      description = "Lets every node read a volume from its bucket only, for a while.",
      footer = {"  cachectl bypass models on --for 10m", "  cachectl bypass models off"})
  static final class Bypass extends Subcommand {
    enum Switch {
      on,
      off
    }

    @Parameters(index = "0", paramLabel = "VOLUME", description = "Name, as in cachectl volumes.")
    private String volume = "";

    @Parameters(index = "1", paramLabel = "on|off", description = "Whether to bypass the cache.")
    private Switch wanted = Switch.off;

    @Option(
        names = "--for",
        paramLabel = "TIME",
        description = "Ends by itself after this: 90s, 10m, 2h; at most 7d. Needed with on.")
    private @Nullable Duration length;

    @Override
    public Integer call() throws CommandFailure {
      Json answer =
          invocation.client().ask(Request.post(body(), "volumes", withoutSlash(volume), "bypass"));
      invocation.print(answer, List.of(answer), columns());
      return 0;
    }

    private String body() throws CommandFailure {
      if (wanted == Switch.off) {
        return Json.object("on", false);
      }
      if (length == null) {
        throw CommandFailure.usage("bypass on needs --for TIME, as --for 10m");
      }
      return Json.object("on", true, "forSeconds", length.toSeconds());
    }
  }

  @Command(
      name = "mirror",
      description = "Looks at volumes with a source region behind them.",
      synopsisSubcommandLabel = "COMMAND",
      footer = "  cachectl mirror status")
  static final class Mirror extends Subcommand {
    @Command(
        description = {
          "Shows what own buckets still lack of their source regions, and how the buckets answer.",
          "LAG, BYTES and AGE are as of the last comparison. BUCKETS is the answering node's own"
              + " view."
        },
        footer = {"  cachectl mirror status", "  cachectl mirror status models --output json"})
    void status(
        @Parameters(
                arity = "0..1",
                paramLabel = "VOLUME",
                defaultValue = "",
                description = "Only this volume.")
            String volume)
        throws CommandFailure {
      Json answer = invocation.client().ask(Request.get("mirrors"));
      String name = withoutSlash(volume);
      List<Json> shown = new ArrayList<>();
      for (Json mirror : answer.objects("mirrors")) {
        if (name.isEmpty() || mirror.text("volume").equals(name)) {
          shown.add(mirror);
        }
      }
      if (shown.isEmpty() && !name.isEmpty()) {
        throw new CommandFailure(
            ExitCode.NOT_FOUND, "no volume '" + name + "' with a source region behind it");
      }
      invocation.print(Json.parse(Json.object("mirrors", shown)), shown, columns());
    }

    /** Returns the age of the oldest object that was missing when the buckets were compared. */
    private static String age(Json mirror) throws CommandFailure {
      long oldest = mirror.has("lag") ? mirror.object("lag").number("oldestEpochMillis") : 0;
      return oldest == 0 ? "-" : Human.millis(mirror.number("comparedEpochMillis") - oldest);
    }

    private static Columns columns() {
      return new Columns()
          .add("VOLUME", one -> "/" + one.text("volume"))
          .add("SOURCE", one -> one.text("source"))
          .add("STATE", one -> one.text(one.has("verdict") ? "verdict" : "state")) // 0.3 has none.
          .add("NODE", one -> Human.orDash(one.text("node")))
          .add(">LAG", one -> one.has("lag") ? one.object("lag").number("objects") : "-")
          .addBytes(">BYTES", "lag", "bytes")
          .add(">AGE", Mirror::age)
          .add(">RATE", one -> Human.bytes(one.number("bytesPerSecond")) + "/s")
          .addBytes(">COPIED", "copied", "bytes")
          .add(">FAILED", one -> one.number("failedCopies"))
          .add("COMPARED", one -> Human.instant(one.number("comparedEpochMillis")))
          .add("BUCKETS", Mirror::buckets)
          .add("TROUBLE", one -> one.text("trouble"));
    }

    private static String buckets(Json mirror) throws CommandFailure {
      String states =
          "own " + mirror.text("originState") + ", source " + mirror.text("sourceState");
      return states.replace('_', ' ');
    }
  }
}
