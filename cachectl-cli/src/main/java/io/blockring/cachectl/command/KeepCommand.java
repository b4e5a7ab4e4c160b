package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Unpins, evicts or purges the blocks below paths, one page of objects at a time. */
abstract sealed class KeepCommand extends Subcommand {
  /** The timeout of one page. Each of its objects may cost a request to the bucket. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final String action;
  private final String done;

  @Parameters(arity = "1..*", paramLabel = "PATH", description = "/VOLUME or /VOLUME/PREFIX.")
  List<String> paths = List.of();

  private long objects;
  private final Map<String, Done> byNode = new TreeMap<>();
  private final Map<String, String> refused = new TreeMap<>();
  private final Map<String, String> unanswered = new TreeMap<>();

  private KeepCommand(String action, String done) {
    this.action = action;
    this.done = done;
  }

  /** The blocks that the action affected, on one node or on all. */
  private record Done(long blocks, long bytes, long refused) {
    Done plus(Done other) {
      return new Done(blocks + other.blocks, bytes + other.bytes, refused + other.refused);
    }
  }

  @Override
  public Integer call() throws CommandFailure {
    paths = CommandFailure.map(paths, invocation::fixedPath);
    if (this instanceof Purge purge && !purge.isCertain) {
      purge.confirm();
    }
    AdminClient client = invocation.client(TIMEOUT);
    for (String path : paths) {
      keep(client, path);
    }
    if (objects == 0 && !paths.contains("/")) {
      throw new CommandFailure(ExitCode.NOT_FOUND, "nothing is at or below " + named());
    }
    if (!invocation.isJson()) {
      print();
    }
    if (!refused.isEmpty()) {
      return ExitCode.DOES_NOT_FIT.code();
    }
    return (unanswered.isEmpty() ? ExitCode.OK : ExitCode.INCOMPLETE).code();
  }

  private String named() {
    return String.join(" ", paths);
  }

  private void keep(AdminClient client, String path) throws CommandFailure {
    String startAfter = "";
    do {
      String body =
          startAfter.isEmpty()
              ? Json.object("path", path)
              : Json.object("path", path, "startAfter", startAfter);
      Json answer = client.ask(Request.post(body, "blocks", action));
      if (invocation.isJson()) {
        invocation.out().println(answer.source());
      }
      add(answer);
      startAfter = answer.text("nextStartAfter");
    } while (!startAfter.isEmpty());
  }

  private void add(Json page) throws CommandFailure {
    objects += page.number("objects");
    for (Json one : page.objects("nodes")) {
      String node = one.text("node");
      Done more = new Done(one.number("done"), one.number("doneBytes"), one.number("refused"));
      long refusals = byNode.merge(node, more, Done::plus).refused;
      if (more.refused > 0) {
        refused.put(node, refusals + " blocks: " + one.text("reason"));
      }
    }
    for (Json one : page.objects("unanswered")) {
      unanswered.putIfAbsent(one.text("node"), one.text("reason"));
    }
  }

  private void print() {
    PrintStream out = invocation.out();
    Done all = byNode.values().stream().reduce(new Done(0, 0, 0), Done::plus);
    out.printf(
        "%s: %s %d blocks, %s, of %d objects%n",
        named(), done, all.blocks(), Human.bytes(all.bytes()), objects);
    if (this instanceof Purge) {
      byNode.forEach((node, one) ->
          out.printf("  %s: %d blocks, %s%n", node, one.blocks(), Human.bytes(one.bytes())));
    }
    refused.forEach((node, why) -> out.printf("refused by %s: %s%n", node, why));
    unanswered.forEach((node, why) -> out.printf("without %s: %s%n", node, why));
  }

  @Command(
      name = "unpin",
      description = {
        "Lets what is below a path be evicted again like anything else.",
        "The path / ends every pin, also those of versions that were overwritten or deleted since."
      },
      footer = {"  cachectl unpin /models/sd", "  cachectl unpin /"})
  static final class Unpin extends KeepCommand {
    Unpin() {
      super("unpin", "unpinned");
    }
  }

  @Command(
      name = "evict",
      description = {
        "Lets every node forget what it has of everything below a path; readers fetch it anew.",
        "Pinned blocks stay, and the exit status is 4: remove the warm-up that pins them."
      },
      footer = "  cachectl evict /models/old")
  static final class Evict extends KeepCommand {
    Evict() {
      super("evict", "evicted");
    }
  }

  @Command(
      name = "purge",
      description = {
        "Makes every node forget everything below a path; readers fetch it anew.",
        "Nodes forget the blocks, also pinned ones, and which versions are current. Kept warm-ups"
            + " bring theirs in again. Asks before it does so. Exits with status 3 when nodes did"
            + " not answer: they still have what they had.",
        "Purge a file before you overwrite or delete it: nodes soon forget the name of its blocks."
      },
      footer = {"  cachectl purge /models/sd", "  cachectl purge /models/sd /models/llm --yes"})
  static final class Purge extends KeepCommand {
    private static final String PURGE_WARNING =
        """
        All nodes would forget everything below %s, pinned or not.
        The bucket must send it again, so it is unreadable while the bucket is down.
        Check its size with cachectl du, and the bucket with cachectl status.
        To free room only, use cachectl evict: it keeps pinned blocks.\
        """;

    @Option(names = "--yes", description = "Do not ask; needed where nobody can be asked.")
    private boolean isCertain;

    Purge() {
      super("purge", "purged");
    }

    /** Asks the user, and throws unless the user agrees. */
    private void confirm() throws CommandFailure {
      String warning = PURGE_WARNING.formatted(String.join(", ", paths));
      String answer;
      try {
        answer = invocation.environment().ask(warning + "\nPurge? [y/N]");
      } catch (IOException e) {
        answer = null; // A broken terminal is as good as none.
      }
      if (answer == null) {
        throw CommandFailure.usage(
            warning
                + "\nNothing was purged, because no terminal can confirm it. --yes confirms it.");
      }
      if (!answer.equalsIgnoreCase("y") && !answer.equalsIgnoreCase("yes")) {
        throw new CommandFailure(ExitCode.INCOMPLETE, "nothing was purged");
      }
    }
  }
}
