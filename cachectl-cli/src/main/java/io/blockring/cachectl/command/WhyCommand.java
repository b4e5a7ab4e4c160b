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
    name = "why",
    description = {
      "Says why reads or saves of a file or directory are slow, and what to do.",
      "Judges the last 10 s in which the path was read or written, through S3, a mount or the Java client. Exits with status 0 whatever the cause is; scripts read the field cause."
    },
    footer = {
      "  cachectl why /models/sd",
      "  cachectl why /models/sd/unet.safetensors --client 10.0.4.17 --blocks 50"
    })
final class WhyCommand extends Subcommand {
  private static final int MAX_BLOCKS = 200;
  private static final int MAX_ROWS = 5;

  @Parameters(paramLabel = "PATH", description = "/VOLUME/KEY of a file or a directory.")
  private String path = "";

  @Option(
      names = "--client",
      paramLabel = "ADDR",
      description = "IP address of one reader. Default: all readers; the slowest is explained.")
  private String client = "";

  @Option(
      names = "--blocks",
      paramLabel = "N",
      description = "How many of the last blocks to list (10; at most 200).")
  private int blocks = 10;

  @Override
  public Integer call() throws CommandFailure {
    path = invocation.fixedPath(path);
    if (blocks < 0 || blocks > MAX_BLOCKS) {
      throw CommandFailure.mustBe("--blocks", blocks, "from 0 to " + MAX_BLOCKS);
    }
    Request request = Request.get("reads").with("path", path).with("client", client);
    invocation.print(invocation.client().ask(request), this::print);
    return ExitCode.OK.code();
  }

  private void print(Json report) throws CommandFailure {
    PrintStream out = invocation.out();
    List<Json> readers = report.objects("readers");
    out.println(report.text("verdict"));
    boolean isOfSave = report.text("cause").startsWith("save_");
    if (!readers.isEmpty() && !isOfSave) {
      Json reader = readers.getFirst();
      long age = report.number("ageMillis");
      out.printf(
          "  %s read %s at %s%s.%n",
          reader.text("client"),
          Human.bytes(reader.number("bytes")),
          speed(reader),
          age == 0 ? "" : ", until " + Human.millis(age) + " ago");
    }
    report.texts("evidence").forEach(line -> out.println("  " + Human.oneLine(line)));
    for (Json node : report.objects("unanswered")) {
      // The reason is cut before the details of gRPC.
      String reason = node.text("reason").split(": ", 2)[0];
      out.println("  No answer from " + node.text("node") + ": " + reason);
    }
    if (!report.text("nextStep").isEmpty()) {
      out.println("Next: " + report.text("nextStep"));
    }
    List<Json> writers = writers(report);
    List<Json> judged = isOfSave ? writers : readers;
    if (!judged.isEmpty() && !report.text("cause").equals("not_slow")) {
      new Columns()
          .add(">TIME", share -> "%.0f %%".formatted(share.decimal("percent")))
          .add("WENT TO", WhyCommand::place)
          .printSection(out, judged.getFirst().objects("shares"), MAX_ROWS);
    }
    if (readers.size() > (isOfSave ? 0 : 1)) {
      readerColumns().printSection(out, readers, MAX_ROWS);
    }
    writerColumns().printSection(out, writers, MAX_ROWS);
    blockColumns().printSection(out, report.objects("blocks"), blocks);
  }

  static Columns readerColumns() {
    return new Columns()
        .add("READER", reader -> reader.text("client"))
        .add(">SPEED", WhyCommand::speed)
        .add("CAUSE", reader -> reader.text("cause").replace('_', ' '))
        .add("PATH", reader -> reader.text("path"));
  }

  /** A node of version 0.3 names no writers. */
  static List<Json> writers(Json report) throws CommandFailure {
    return report.has("writers") ? report.objects("writers") : List.of();
  }

  static Columns writerColumns() {
    return new Columns()
        .add("WRITER", writer -> writer.text("client"))
        .add(">WAITED", writer -> writer.number("millis") + " ms")
        .add("MOSTLY FOR", writer -> place(writer.objects("shares").getFirst()))
        .add("PATH", writer -> writer.text("path"));
  }

  private static Columns blockColumns() {
    return new Columns()
        .add("READER", block -> block.text("client"))
        .add(">BLOCK", block -> block.number("block"))
        .add("TIER", block -> Human.orDash(block.text("tier")))
        .add("FROM", WhyCommand::source)
        .add(">BYTES", block -> Human.bytes(block.number("bytes")))
        .add(">TOOK", block -> block.number("millis") + (block.flag("running") ? "+ ms" : " ms"))
        .add("PATH", block -> block.text("path"));
  }

  private static String speed(Json reader) throws CommandFailure {
    return Human.speed(reader.number("bytes"), reader.number("millis"));
  }

  private static String source(Json block) throws CommandFailure {
    String peer = block.text("peer");
    return (peer.isEmpty() ? "" : peer + " via ") + block.text("node");
  }

  private static String place(Json share) throws CommandFailure {
    String node = share.text("node");
    return switch (share.text("cause")) {
      case "slow_reader" -> "the reader itself";
      case "slow_link" -> "the network from " + node + " to " + share.text("detail");
      case "slow_disk" -> "a disk of " + node + " " + share.text("detail");
      case "slow_bucket", "not_warm", "save_bucket" -> "the bucket";
      case "save_nodes" -> "other nodes";
      case "save_disk" -> "the staging disk";
      case "save_retry" -> "a retry";
      case "save_permit" -> "a permit";
      case "save_sender" -> "the writer's bytes";
      case "slow_opens" -> node.isEmpty() ? "names and opens in the mount" : "opens at " + node;
      case "slow_mount" -> "reads in the mount";
      default -> node;
    };
  }
}
