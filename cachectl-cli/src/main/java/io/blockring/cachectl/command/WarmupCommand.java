package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "warmup",
    description = {
      "Brings everything below the paths onto the nodes that own it; the cluster goes on by"
          + " itself.",
      "With --wait the exit status is 0 when every block is there, 3 when something is missing,",
      "4 when it does not fit, and 66 when no path has any bytes. Ctrl-C leaves the warm-up running."
    },
    synopsisSubcommandLabel = "[COMMAND]",
    footer = {
      "  cachectl warmup /models/sd --dry-run",
      "  cachectl warmup /models/sd --wait",
      "  cachectl warmup hf://sentence-transformers/all-MiniLM-L6-v2@main --wait",
      "  cachectl warmup /data/imagenet --freshness 24h",
      "  cachectl warmup /models/sd --name sd --keep --pin --include '*.safetensors'",
      "  cachectl warmup --from-file list.txt --rate 5GB/s --wait --timeout 15m",
      "  cachectl warmup list"
    })
final class WarmupCommand extends Subcommand {
  private static final String KNOWN = "As in cachectl warmup list.";

  /** The constants have the names that the admin API uses. */
  enum Priority {
    high,
    normal,
    low
  }

  @Mixin private final Waiting waiting = new Waiting(this);

  @Parameters(
      arity = "0..*",
      paramLabel = "PATH",
      description =
          "/VOLUME[/PREFIX], s3://BUCKET/PREFIX, a path in a mount, or hf://ORG/MODEL[@REVISION].")
  private List<String> paths = List.of();

  @Option(
      names = "--from-file",
      paramLabel = "FILE",
      description = "More paths, one a line; - is standard input. Empty lines and # are left out.")
  private String file = "";

  @Option(
      names = "--include",
      paramLabel = "PATTERN",
      description = "Only what matches, as *.json, fp16/* or /models/**/fp16/*. May be repeated.")
  private List<String> include = List.of();

  @Option(
      names = "--exclude",
      paramLabel = "PATTERN",
      description = "Nothing that matches. May be repeated.")
  private List<String> exclude = List.of();

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "How many nodes keep each block, 1 to 3; never fewer than the volume says.")
  private int replicas;

  @Option(names = "--pin", description = "Never evict it, until it is removed or --ttl is over.")
  private boolean isPinned;

  @Option(names = "--keep", description = "Run again whenever nodes or objects change.")
  private boolean isKept;

  @Option(
      names = "--schedule",
      paramLabel = "CRON",
      description = "Run at these times: minute hour day month weekday, in UTC.")
  private String schedule = "";

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      description =
          "Forget it after this time, as 7d; with --pin, --keep, --freshness or --schedule.")
  private Duration ttl = Duration.ZERO;

  @Option(
      names = "--freshness",
      paramLabel = "TIME",
      description =
          "Trust all names at and below the paths for this long, as 24h, or immutable. It holds"
              + " until the warm-up is cancelled or removed, or --ttl is over.")
  private String freshness = "";

  @Option(names = "--priority", description = "Which runs first: ${COMPLETION-CANDIDATES}.")
  private Priority priority = Priority.normal;

  @Option(
      names = "--rate",
      paramLabel = "RATE",
      description = "From the bucket at most, as 500MB/s, 5GB/s.")
  private String rate = "";

  @Option(
      names = "--max-origin-requests",
      paramLabel = "N",
      description = "Requests to the bucket at once, at most.")
  private int maxOriginRequests;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name it; the same name again takes its place and runs it again.")
  private String name = "";

  @Option(
      names = "--dry-run",
      description = "Only count what is there, and say whether the rest fits: exit status 0, or 4.")
  private boolean isDryRun;

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    AdminClient client = waiting.client();
    Json answer = waiting.begin(client, Request.post(body(), "warmups"));
    if (waiting.isWanted() || isDryRun) {
      showCommits(answer);
      return new WarmupView(invocation).follow(client, waiting, answer).code();
    }
    invocation.print(answer, List.of(answer), WarmupView.columns());
    return 0;
  }

  /** The node has put the folder of a commit in the place of each repository's name. */
  private void showCommits(Json warmup) throws CommandFailure {
    List<String> stored = warmup.object("set").texts("paths");
    for (int i = 0; i < paths.size() && !invocation.isJson(); i++) {
      if (paths.get(i).contains("://")) {
        invocation.err().println(paths.get(i) + " is " + stored.get(i));
      }
    }
  }

  /**
   * Returns the request's body. It has only the options that were given, because the node knows the
   * defaults.
   */
  private String body() throws CommandFailure {
    List<Object> fields = new ArrayList<>(List.of("paths", allPaths()));
    // A repeated request must not leave a second set behind. A node names those with a freshness.
    boolean needsName = (isPinned || isKept || !schedule.isEmpty()) && freshness.isEmpty();
    if (name.isEmpty() && needsName && !isDryRun) {
      name = "w-%016x".formatted(new SecureRandom().nextLong());
    }
    add(fields, "name", name, !name.isEmpty());
    add(fields, "include", include, !include.isEmpty());
    add(fields, "exclude", exclude, !exclude.isEmpty());
    add(fields, "replicas", replicas, replicas != 0);
    add(fields, "pin", isPinned, isPinned);
    add(fields, "keep", isKept, isKept);
    add(fields, "schedule", schedule, !schedule.isEmpty());
    add(fields, "ttlSeconds", ttl.toSeconds(), !ttl.isZero());
    add(fields, "freshness", freshness, !freshness.isEmpty());
    add(fields, "priority", priority.name(), priority != Priority.normal);
    add(fields, "bytesPerSecond", bytesPerSecond(rate), !rate.isEmpty());
    add(fields, "maxOriginRequests", maxOriginRequests, maxOriginRequests != 0);
    add(fields, "dryRun", isDryRun, isDryRun);
    return Json.object(fields.toArray());
  }

  private static void add(List<Object> fields, String field, Object value, boolean isGiven) {
    if (isGiven) {
      fields.add(field);
      fields.add(value);
    }
  }

  /** Reads the option {@code --rate}; 0 without it. */
  static long bytesPerSecond(String rate) throws CommandFailure {
    try {
      return rate.isEmpty() ? 0 : Human.rate(rate);
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage("--rate: " + e.getMessage());
    }
  }

  /** Returns the paths of the arguments and of {@code --from-file}. */
  private List<String> allPaths() throws CommandFailure {
    List<String> all = new ArrayList<>(paths);
    if (!file.isEmpty()) {
      Path source = Path.of(file.equals("-") ? "/dev/stdin" : file);
      try {
        Files.readAllLines(source).stream()
            .map(line -> line.replace("\uFEFF", "").strip()) // A byte order mark is no path.
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .forEach(all::add);
      } catch (IOException e) {
        throw CommandFailure.usage("--from-file " + file + " cannot be read: " + e);
      }
    }
    if (all.isEmpty()) {
      throw refused("name at least one path, or one of: list, show, pause, resume, cancel, remove");
    }
    return CommandFailure.map(all, invocation::path);
  }

  @Command(
      description = "Lists the cluster's warm-ups, running, kept and ended recently, newest first.",
      footer = "  cachectl warmup list")
  void list() throws CommandFailure {
    Json answer = invocation.client().ask(Request.get("warmups"));
    invocation.print(answer, answer.objects("warmups"), WarmupView.columns());
  }

  @Command(
      description = "Shows one warm-up, what failed, and how its last runs ended.",
      footer = "  cachectl warmup show w-1")
  void show(@Parameters(paramLabel = "WARMUP", description = KNOWN) String id)
      throws CommandFailure {
    Json answer = invocation.client().ask(Request.get("warmups", id, "history"));
    invocation.print(answer, answer.objects("runs"), WarmupView.columns());
    if (!invocation.isJson()) {
      WarmupView.printFailures(invocation.out(), answer.objects("runs").getFirst());
    }
  }

  @Command(
      description = "Stops a warm-up until it is resumed; what it brought in stays.",
      footer = "  cachectl warmup pause w-1")
  void pause(@Parameters(paramLabel = "WARMUP", description = KNOWN) String id)
      throws CommandFailure {
    showOne(Request.post("{}", "warmups", id, "pause"));
  }

  @Command(
      description = "Runs a warm-up again: one that was paused or cancelled, or has ended.",
      footer = "  cachectl warmup resume w-1")
  void resume(@Parameters(paramLabel = "WARMUP", description = KNOWN) String id)
      throws CommandFailure {
    showOne(Request.post("{}", "warmups", id, "resume"));
  }

  @Command(
      description = "Ends a warm-up, a kept one too; what it brought in stays.",
      footer = "  cachectl warmup cancel w-1")
  void cancel(@Parameters(paramLabel = "WARMUP", description = KNOWN) String id)
      throws CommandFailure {
    showOne(Request.post("{}", "warmups", id, "cancel"));
  }

  @Command(
      description = "Forgets a warm-up and unpins what it has pinned; what is resident stays.",
      footer = "  cachectl warmup remove sd")
  void remove(@Parameters(paramLabel = "WARMUP", description = KNOWN) String id)
      throws CommandFailure {
    Json answer = invocation.client().ask(Request.delete("warmups", id));
    invocation.print(answer, id + " is forgotten");
  }

  private void showOne(Request request) throws CommandFailure {
    Json answer = invocation.client().ask(request);
    invocation.print(answer, List.of(answer), WarmupView.columns());
  }
}
