package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Terminal;
import io.blockring.client.units.Human;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "top",
    description = {
      "Shows nodes, tiers, saves, the Hub, the hottest paths and the slowest readers and writers of the last 10 s.",
      "Files with less than a tenth of the bytes are added up by folder.",
      "Redraws a terminal until Ctrl-C. Elsewhere, and as JSON, prints one report unless --count asks for more."
    },
    footer = {"  cachectl top", "  cachectl top --count 60 --interval 10s -o json"})
final class TopCommand extends Subcommand {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /**
   * The lines that are not rows: the heading, the tables' titles, the empty lines and the cursor's
   * line.
   */
  private static final int FIXED_LINES = 10;

  private static final List<String> TIERS = List.of("memory", "ssd", "peer", "bucket");

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      description = "Pause between two reports (2s; at least 1s).")
  private Duration interval = Duration.ofSeconds(2);

  @Option(names = "--count", paramLabel = "N", description = "Exit after this many reports.")
  private @Nullable Integer count;

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    if (interval.compareTo(MIN_INTERVAL) < 0) {
      throw CommandFailure.mustBe("--interval", interval.toMillis() + " ms", "at least 1s");
    }
    if (count != null && count < 1) {
      throw CommandFailure.mustBe("--count", count, "at least 1");
    }
    AdminClient client = invocation.client();
    for (int shown = 1; ; shown++) {
      Terminal terminal = terminal();
      if (terminal == null) {
        invocation.print(
            client.ask(Request.get("reads")),
            report -> invocation.out().println(text(report, Integer.MAX_VALUE)));
      } else {
        terminal.draw(invocation.out(), screen(client, terminal, shown == 1));
      }
      boolean isLast = count == null ? terminal == null : shown == count;
      if (isLast || invocation.out().checkError()) {
        return ExitCode.OK.code();
      }
      invocation.pause(interval);
    }
  }

  private @Nullable Terminal terminal() throws InterruptedException {
    Environment environment = invocation.environment();
    boolean mayDraw =
        environment.isTerminal()
            && !invocation.isJson()
            && !environment.variable("TERM").equals("dumb");
    return mayDraw ? Terminal.ofStandardOutput() : null;
  }

  /** A live view outlasts a restart of the node that it asks. */
  private static String screen(AdminClient client, Terminal terminal, boolean isFirst)
      throws CommandFailure {
    try {
      return text(client.ask(Request.get("reads")), Math.max(3, terminal.rows() - FIXED_LINES));
    } catch (CommandFailure e) {
      if (isFirst || e.exitCode() == ExitCode.DENIED) {
        throw e;
      }
      return "No answer, trying again.\n" + e.getMessage();
    }
  }

  /**
   * @param rows the number of rows of the tables together
   */
  private static String text(Json report, int rows) throws CommandFailure {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
    long millis = report.number("windowMillis");
    List<Json> nodes = report.objects("nodes");
    List<Json> readers = report.objects("readers");
    printHeading(out, report);
    List<String> requests =
        report.has("recent") ? requests(report.object("recent"), millis) : List.of();
    requests.forEach(out::println);
    List<Json> writers = WhyCommand.writers(report);
    int writerRows = Math.min(writers.size(), rows / 5);
    rows = Math.max(0, rows - requests.size() - (writerRows == 0 ? 0 : writerRows + 2));

    Columns ofNodes =
        new Columns()
            .add("NODE", node -> node.text("node"))
            .add(">SPEED", node -> Human.speed(node.number("bytes"), millis));
    for (String tier : TIERS) {
      ofNodes.add(">" + tier.toUpperCase(Locale.ROOT), node -> share(tier, List.of(node)));
    }
    int nodeRows = Math.min(nodes.size(), rows / 3);
    ofNodes.add(">READERS", node -> node.number("readers")).printSection(out, nodes, nodeRows);
    int readerRows = Math.min(readers.size(), (rows - nodeRows) / 2);
    WhyCommand.readerColumns().printSection(out, readers, readerRows);
    WhyCommand.writerColumns().printSection(out, writers, writerRows);
    new Columns()
        .add(">SPEED", path -> Human.speed(path.number("bytes"), millis))
        .add("HOTTEST PATHS", path -> path.text("path"))
        .printSection(out, report.objects("paths"), rows - nodeRows - readerRows);
    return text.toString(StandardCharsets.UTF_8);
  }

  private static void printHeading(PrintStream out, Json report) throws CommandFailure {
    List<Json> nodes = report.objects("nodes");
    List<Json> unanswered = report.objects("unanswered");
    out.printf(
        "%s from %d of %d nodes, %s%n",
        Human.speed(Json.sum(nodes, "bytes"), report.number("windowMillis")),
        nodes.size(),
        nodes.size() + unanswered.size(),
        Human.instant(System.currentTimeMillis()));
    StringJoiner tiers = new StringJoiner(", ");
    for (String tier : TIERS) {
      tiers.add(tier + " " + share(tier, nodes));
    }
    out.println(report.objects("readers").isEmpty() ? report.text("verdict") : tiers.toString());
    if (!unanswered.isEmpty()) {
      out.println("No answer from " + String.join(", ", Json.textsOf(unanswered, "node")));
    }
  }

  /** Returns a line for saves and one for the Hub, if there is something to say. */
  private static List<String> requests(Json recent, long millis) throws CommandFailure {
    List<String> lines = new ArrayList<>();
    long writes = recent.number("writes");
    long failed = recent.number("failedWrites");
    long unsaved = recent.number("unsavedFiles");
    if (writes + failed + unsaved > 0) {
      String speed = Human.speed(recent.number("writtenBytes"), millis);
      String requests = requests(writes, recent.number("writeMicros"), failed, millis);
      lines.add("saves: %s, %s, %d files unsaved".formatted(speed, requests, unsaved));
    }
    long ofHub = recent.number("hubRequests");
    if (ofHub > 0) {
      lines.add(
          "Hub: "
              + requests(
                  ofHub, recent.number("hubMicros"), recent.number("failedHubRequests"), millis));
    }
    return lines;
  }

  private static String requests(long count, long micros, long failed, long millis) {
    return "%.1f requests/s of %d ms, %d failed"
        .formatted(1e3 * count / millis, micros / Math.max(1, count) / 1_000, failed);
  }

  private static String share(String tier, List<Json> nodes) throws CommandFailure {
    long all = Json.sum(nodes, "bytes");
    return all == 0 ? "-" : Math.round(100.0 * Json.sum(nodes, tier + "Bytes") / all) + " %";
  }
}
