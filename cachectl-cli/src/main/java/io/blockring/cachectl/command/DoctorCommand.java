package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
    name = "doctor",
    description = {
      "Checks the hosts of all nodes, and says what to do about each finding.",
      "Looks at clocks, disks, limits, the kernel, every port between all nodes, rights at the"
          + " buckets, and certificates. Changes nothing, but needs an operator's key. Waits up to"
          + " 100s. Exits with status 1 after a warning, and 2 after a failure."
    },
    footer = {"  cachectl doctor", "  cachectl doctor -o json"})
final class DoctorCommand extends Subcommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(100);
  private static final int NAMES_SHOWN = 3;

  @Override
  public Integer call() throws CommandFailure {
    if (invocation.environment().isTerminal()) {
      invocation
          .err()
          .println("Checking clocks, disks, limits, kernels, ports, buckets and certificates ...");
    }
    Json report = invocation.client(TIMEOUT).ask(Request.post(Json.object(), "doctor"));
    invocation.print(report, this::print);
    List<Json> findings = report.objects("findings");
    return switch (findings.isEmpty() ? "note" : findings.getFirst().text("severity")) {
      case "note" -> ExitCode.OK.code();
      case "warning" -> ExitCode.DEGRADED.code();
      default -> ExitCode.READERS_AFFECTED.code();
    };
  }

  private void print(Json report) throws CommandFailure {
    PrintStream out = invocation.out();
    List<Json> findings = report.objects("findings");
    for (Json finding : findings) {
      List<String> targets = finding.texts("targets");
      String where =
          Human.firstOf(finding.texts("nodes"), NAMES_SHOWN)
              + (targets.isEmpty() ? "" : " -> " + Human.firstOf(targets, NAMES_SHOWN));
      out.printf(
          "%s: %s: %s (%s)%n",
          finding.text("severity"),
          where,
          finding.text("message").replace('\n', ' '),
          finding.text("code"));
      out.println("  do: " + finding.text("remedy"));
    }
    long omitted = report.number("omittedFindings");
    out.printf(
        "%d of %d nodes examined, findings: %s%s%n",
        report.number("examinedNodes"),
        report.number("nodes"),
        findings.isEmpty() ? "none" : findings.size(),
        omitted == 0 ? "" : ", and " + omitted + " that are not shown");
  }
}
