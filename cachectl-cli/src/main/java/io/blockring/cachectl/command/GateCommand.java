package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "gate",
    description = {
      "Waits until every block of a path is on the SSDs. Fetches nothing; a monitor key is enough.",
      "Exits with status 0 when the gate is open, 3 when it is closed at --timeout, and 66 when"
          + " the path has no bytes."
    },
    footer = {
      "  cachectl gate /models/sd --timeout 30m",
      "  cachectl gate /models/sd --once --max-age 1m",
      "  cachectl gate /models/sd --label blockring.io/sd --node-name gpu-01"
    })
final class GateCommand extends Subcommand {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final int MAX_POLLS_APART = 10;
  private static final Duration BETWEEN_CHECKS = Duration.ofSeconds(3);
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LABEL_MAX_AGE = Duration.ofSeconds(30);
  private static final Duration LONG_OUTAGE = Duration.ofSeconds(30);
  private static final Duration NO_TIMEOUT = Duration.ofDays(3650);

  private String lastLine = "";

  @Parameters(
      paramLabel = "PATH",
      description = "A file or a folder, as /models/sd, or hf://ORG/MODEL[@REVISION].")
  private String path = "";

  @Option(names = "--include", paramLabel = "PATTERN", description = "As for the warm-up.")
  private List<String> include = List.of();

  @Option(names = "--exclude", paramLabel = "PATTERN", description = "As for the warm-up.")
  private List<String> exclude = List.of();

  @Option(
      names = "--verified",
      description = "Also demand that a warm-up has compared each file of the Hub with its hash.")
  private boolean isVerified;

  @Option(names = "--once", description = "Exit after one check, as a probe does.")
  private boolean isOnce;

  @Option(
      names = "--max-age",
      paramLabel = "TIME",
      description = "Accept a check that began this long ago. Default: 0s; 30s with --label.")
  private @Nullable Duration maxAge;

  @Option(
      names = "--label",
      paramLabel = "KEY",
      description = "Run until stopped. The Kubernetes node has KEY=warm while the gate is open.")
  private String label = "";

  @Option(names = "--node-name", paramLabel = "NAME", description = "The node for --label.")
  private String nodeName = "";

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    if (label.isEmpty() != nodeName.isEmpty() || (isOnce && !label.isEmpty())) {
      throw CommandFailure.usage(
          "--label and --node-name must be given together, and without --once");
    }
    if (!label.isEmpty()) {
      KubernetesNode node = KubernetesNode.inCluster(invocation.environment(), nodeName);
      keep(new NodeLabel(node, label, invocation.err()));
    }
    Json answer = isOnce ? check(deadline(CHECK_TIMEOUT)) : await();
    show(answer);
    return switch (answer.text("state")) {
      case "complete" -> ExitCode.OK.code();
      case "not_found" -> ExitCode.NOT_FOUND.code();
      default -> ExitCode.INCOMPLETE.code();
    };
  }

  private Json await() throws CommandFailure, InterruptedException {
    long deadline = deadline(NO_TIMEOUT);
    Json answer = check(deadline);
    while (!is(answer, "complete") && !is(answer, "not_found") && !isOver(deadline)) {
      show(answer);
      pause(BETWEEN_CHECKS, deadline);
      Json next = check(deadline);
      answer = is(next, "checking") ? answer : next; // At the deadline, the last result says more.
    }
    return answer;
  }

  /** Never returns. A gate that cannot be checked is closed. */
  private void keep(NodeLabel nodeLabel) throws CommandFailure, InterruptedException {
    maxAge = Objects.requireNonNullElse(maxAge, LABEL_MAX_AGE);
    Runtime.getRuntime().addShutdownHook(new Thread(nodeLabel::close, "remove-label"));
    while (true) {
      boolean isOpen = false;
      try {
        Json answer = check(deadline(CHECK_TIMEOUT));
        show(answer);
        isOpen = is(answer, "complete");
      } catch (CommandFailure e) {
        if (!e.isTransient()) {
          throw e;
        }
      }
      nodeLabel.update(isOpen);
      invocation.pause(BETWEEN_CHECKS);
    }
  }

  /** Asks until a check has ended that is young enough. At the deadline the state is checking. */
  private Json check(long deadline) throws CommandFailure, InterruptedException {
    AdminClient client = invocation.pollingClient(); // Reads a rotated token anew.
    Request request =
        Request.get("gate")
            .with("include", String.join("\n", include))
            .with("exclude", String.join("\n", exclude))
            .with("verified", isVerified ? "1" : "0");
    long since = System.nanoTime();
    long answered = since;
    for (int attempt = 1; ; attempt++) {
      Duration age =
          Objects.requireNonNullElse(maxAge, Duration.ZERO).plusNanos(System.nanoTime() - since);
      try {
        Json answer =
            client.ask(
                request
                    .with("path", invocation.path(path))
                    .with("maxAgeMillis", Long.toString(age.toMillis())));
        if (!is(answer, "checking") || isOver(deadline)) {
          return answer;
        }
        answered = System.nanoTime();
      } catch (CommandFailure e) {
        if (!e.isTransient() || isOver(deadline)) {
          throw e;
        }
        if (isNew("closed: " + e.getMessage())) {
          invocation.err().println(lastLine);
        }
        if (isOver(answered + LONG_OUTAGE.toNanos())) {
          since = System.nanoTime(); // A check from the beginning of a long outage is stale.
        }
      }
      pause(POLL.multipliedBy(Math.min(attempt, MAX_POLLS_APART)), deadline);
    }
  }

  /** The length varies, so that pods that start together do not ask together. */
  private void pause(Duration about, long deadline) throws InterruptedException {
    long nanos = (long) (about.toNanos() * ThreadLocalRandom.current().nextDouble(0.5, 1.5));
    invocation.pause(Duration.ofNanos(Math.clamp(deadline - System.nanoTime(), 0, nanos)));
  }

  private void show(Json answer) throws CommandFailure {
    if (isNew(line(answer))) {
      invocation.print(answer, lastLine);
      invocation.out().flush();
    }
  }

  private boolean isNew(String line) {
    boolean isNew = !line.equals(lastLine);
    lastLine = line;
    return isNew;
  }

  private String line(Json answer) throws CommandFailure {
    int percent = (int) (WarmupView.fraction(answer) * 100);
    String resident = Human.bytes(answer.object("bytes").number("resident"));
    String total = Human.bytes(answer.object("bytes").number("total"));
    String amounts = "%s is %d %% resident, %s of %s".formatted(path, percent, resident, total);
    List<Json> failures = answer.objects("firstFailures");
    String why = failures.isEmpty() ? "" : ": " + failures.getFirst().text("reason");
    String warnings =
        WarmupView.warnings(answer).stream().map("; "::concat).reduce("", String::concat);
    return switch (answer.text("state")) {
      case "complete" -> "open: " + amounts + warnings + excused(answer);
      case "fits" -> "closed: " + amounts + "; a warm-up has to fetch the rest";
      case "does_not_fit" -> "closed: " + amounts + "; the rest does not fit" + why;
      case "not_found" -> "closed: no bytes are at or below " + path;
      case "different" -> "closed: " + failures.getFirst().text("path") + why;
      case "checking" -> "closed: no check of " + path + " has ended within --timeout";
      default -> "closed: " + path + " could not be checked" + why;
    };
  }

  private static String excused(Json answer) throws CommandFailure {
    List<String> nodes = answer.has("excusedNodes") ? answer.texts("excusedNodes") : List.of();
    return nodes.isEmpty()
        ? ""
        : "; the origin sends the blocks of absent nodes: " + String.join(", ", nodes);
  }

  private long deadline(Duration otherwise) {
    return System.nanoTime()
        + Objects.requireNonNullElse(invocation.timeout(), otherwise).toNanos();
  }

  private static boolean isOver(long deadline) {
    return System.nanoTime() - deadline >= 0;
  }

  private static boolean is(Json answer, String state) throws CommandFailure {
    return answer.text("state").equals(state);
  }
}
