package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import java.time.Duration;
import picocli.CommandLine.Option;

/**
 * Whether a command waits for the end of what it began, and how long; an option that several have.
 */
final class Waiting {
  private static final Duration POLL = Duration.ofMillis(500);

  /** Questions in a row without an answer: a minute, in which a node restarts. */
  private static final int MAX_SILENT = 120;

  private final Invocation invocation;
  private final long startNanos = System.nanoTime();

  @Option(
      names = "--wait",
      description =
          "Show progress until the end, or until --timeout is over; then exit with status 3.")
  private boolean isWanted;

  Waiting(Invocation invocation) {
    this.invocation = invocation;
  }

  boolean isWanted() {
    return isWanted;
  }

  /** With {@code --wait} the timeout is not that of an answer. */
  AdminClient client() throws CommandFailure {
    return isWanted ? invocation.clientOfWait() : invocation.client();
  }

  /** Whether it has been long enough. */
  boolean isOver() {
    Duration longest = invocation.timeout();
    return longest != null && System.nanoTime() - startNanos >= longest.toNanos();
  }

  /** Asks how it is after a while. What goes on does not end with the node that is asked. */
  Json next(AdminClient client, Request request) throws CommandFailure, InterruptedException {
    for (int silent = 0; ; silent++) {
      invocation.environment().pause().pause(POLL);
      try {
        return client.ask(request);
      } catch (CommandFailure e) {
        boolean mayPass = e.exitCode() == ExitCode.UNAVAILABLE || e.exitCode() == ExitCode.BUSY;
        if (!mayPass || silent == MAX_SILENT || isOver()) {
          throw e;
        }
      }
    }
  }
}
