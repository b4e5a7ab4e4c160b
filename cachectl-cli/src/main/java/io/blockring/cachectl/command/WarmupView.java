package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Shows the progress and the result of warm-ups. */
record WarmupView(Invocation invocation) {
  private static final Set<String> RUNNING =
      Set.of("waiting", "paused", "listing", "fetching", "checking");

  /**
   * Shows progress until the warm-up has ended or {@code --timeout} has passed, and then the last
   * answer. Returns the exit status.
   */
  ExitCode follow(AdminClient client, Waiting waiting, Json first)
      throws CommandFailure, InterruptedException {
    String name = first.object("set").text("name");
    ProgressLine progress = new ProgressLine(invocation);
    Json answer = first;
    while (RUNNING.contains(answer.text("state")) && !waiting.isOver()) {
      progress.show(answer, answer.text("state"), fraction(answer), line(answer));
      answer = waiting.nextOrEnd(client, Request.get("warmups", name));
      if (!files(answer.object("set")).equals(files(first.object("set")))) {
        progress.clear();
        throw new CommandFailure(
            ExitCode.INCOMPLETE, "a warm-up of other files has taken the name " + name);
      }
    }
    progress.clear();
    return end(answer);
  }

  private static List<Set<String>> files(Json set) throws CommandFailure {
    var paths = set.texts("paths").stream().map(path -> path.replaceFirst("/$", "")).toList();
    return Stream.of(paths, set.texts("include"), set.texts("exclude")).map(Set::copyOf).toList();
  }

  /** Says what a result may have left out. Older nodes send neither field. */
  static List<String> warnings(Json answer) throws CommandFailure {
    List<String> warnings = new ArrayList<>();
    if (answer.has("hasStaleNames") && answer.flag("hasStaleNames")) {
      warnings.add("the bucket did not answer, so a new upload is not counted");
    }
    if (answer.has("links") && answer.number("links") > 0) {
      warnings.add("symbolic links were not followed, so a target elsewhere is not counted");
    }
    return warnings;
  }

  /** Shows the end, and returns the exit status. */
  private ExitCode end(Json answer) throws CommandFailure {
    if (answer.text("state").equals("not_found") && !invocation.isJson()) {
      List<Json> why = answer.objects("firstFailures");
      throw new CommandFailure(
          ExitCode.NOT_FOUND,
          why.isEmpty()
              ? "all objects were deleted meanwhile"
              : Human.oneLine(why.getFirst().text("path") + ": " + why.getFirst().text("reason")));
    }
    warnings(answer).forEach(why -> invocation.err().println("warning: " + why));
    invocation.print(answer, this::printEnd);
    return switch (answer.text("state")) {
      case "complete", "fits", "verified" -> ExitCode.OK;
      case "different" -> ExitCode.DEGRADED;
      case "no_checksum" -> ExitCode.NO_CHECKSUM;
      case "does_not_fit" -> ExitCode.DOES_NOT_FIT;
      case "not_found" -> ExitCode.NOT_FOUND;
      default -> ExitCode.INCOMPLETE;
    };
  }

  private void printEnd(Json warmup) throws CommandFailure {
    Json objects = warmup.object("objects");
    Json bytes = warmup.object("bytes");
    PrintStream out = invocation.out();
    out.printf(
        "%s: %d of %d objects, %s of %s resident, %s fetched in %s%n",
        warmup.text("state").replace('_', ' '),
        objects.number("resident"),
        objects.number("total"),
        Human.bytes(bytes.number("resident")),
        Human.bytes(bytes.number("total")),
        Human.bytes(bytes.number("fetched")),
        Human.millis(warmup.number("elapsedMillis")));
    printFailures(out, warmup);
  }

  static void printFailures(PrintStream out, Json warmup) throws CommandFailure {
    List<Json> first = warmup.objects("firstFailures");
    for (Json failure : first) {
      out.println("  " + Human.oneLine(failure.text("path") + ": " + failure.text("reason")));
    }
    long others = warmup.number("failures") - first.size();
    if (others > 0) {
      out.println("  and " + others + " more");
    }
  }

  /** Returns the part of the bytes that is resident. */
  static double fraction(Json warmup) throws CommandFailure {
    Json bytes = warmup.object("bytes");
    long total = bytes.number("total");
    return total == 0 ? 0 : (double) bytes.number("resident") / total;
  }

  private static String line(Json warmup) throws CommandFailure {
    Json bytes = warmup.object("bytes");
    long total = bytes.number("total");
    long resident = bytes.number("resident");
    long failures = warmup.number("failures");
    // This is the average rate, because the rate of one second says little about the rest.
    String rate = Human.speed(bytes.number("fetched"), warmup.number("elapsedMillis"));
    String left =
        warmup.has("etaMillis") ? ", " + Human.millis(warmup.number("etaMillis")) + " left" : "";
    String state = warmup.text("state") + " " + (int) (fraction(warmup) * 100) + " %";
    String of = Human.bytes(total) + (warmup.flag("isListed") ? "" : " so far");
    String failed = failures == 0 ? "" : ", " + failures + " failed";
    return "%s, %s of %s, %s%s%s".formatted(state, Human.bytes(resident), of, rate, left, failed);
  }

  /** Returns the columns of a table of warm-ups. */
  static Columns columns() {
    return new Columns()
        .add("NAME", one -> one.object("set").text("name"))
        .add("NODE", one -> one.text("node"))
        .add("STATE", one -> one.text("state"))
        .add("CHECKED", one -> Human.ago(one.number("checkedEpochMillis")))
        .add(">OBJECTS", one -> one.object("objects").number("total"))
        .addBytes(">RESIDENT", "bytes", "resident")
        .addBytes(">OF", "bytes", "total")
        .add(">FAILED", one -> one.number("failures"))
        .add("STARTED", one -> Human.instant(one.number("startedEpochMillis")))
        .add("OPTIONS", one -> options(one.object("set")))
        .add("PATHS", one -> String.join(" ", one.object("set").texts("paths")));
  }

  /** Names what lasts until the warm-up is removed. */
  private static String options(Json set) throws CommandFailure {
    String flags = (set.flag("pin") ? "pin " : "") + (set.flag("keep") ? "keep " : "");
    String schedule = set.text("schedule").isEmpty() ? "" : "schedule ";
    return Human.orDash((flags + schedule + set.text("freshness")).strip());
  }
}
