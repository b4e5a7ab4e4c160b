package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The option {@code --wait}, with which a command polls until the work that it began has ended. */
final class Waiting {
  private static final Duration POLL = Duration.ofMillis(500);

  /** This many polls in a row may fail. That is a minute, enough for a node to restart. */
  private static final int MAX_SILENT = 120;

  /** A log needs a line of progress only this often. */
  private static final Duration LONG_POLL = Duration.ofSeconds(4);

  private final Subcommand command;
  private final long startNanos = System.nanoTime();

  @Option(
      names = "--wait",
      description =
          "Show progress until the end, or until --timeout is over; then exit with status 3.")
  private boolean isWanted;

  Waiting(Subcommand command) {
    this.command = command;
  }

  boolean isWanted() {
    return isWanted;
  }

  /**
   * Returns the client. With {@code --wait}, {@code --timeout} bounds the whole wait and not one
   * answer.
   */
  AdminClient client() throws CommandFailure {
    return isWanted ? command.invocation.pollingClient() : command.invocation.client();
  }

  /** Whether {@code --timeout} has passed. */
  boolean isOver() {
    return isOverIn(Duration.ZERO);
  }

  private boolean isOverIn(Duration time) {
    Duration timeout = command.invocation.timeout();
    return timeout != null && System.nanoTime() - startNanos >= timeout.minus(time).toNanos();
  }

  /** Begins the work. With {@code --wait}, it also waits for a turn while the node is busy. */
  Json begin(AdminClient client, Request request) throws CommandFailure, InterruptedException {
    try {
      return client.ask(request);
    } catch (CommandFailure e) {
      if (!isWanted || e.exitCode() != ExitCode.BUSY) {
        throw e;
      }
      return next(client, request);
    }
  }

  /**
   * Pauses, then polls. A node that does not answer is asked again, because the work outlives that
   * node.
   */
  Json next(AdminClient client, Request request) throws CommandFailure, InterruptedException {
    for (int silent = 0; ; silent++) {
      command.invocation.pause(POLL);
      try {
        return client.ask(request);
      } catch (CommandFailure e) {
        if (!e.isTransient() || silent == MAX_SILENT || isOver()) {
          throw e;
        }
      }
    }
  }

  /** Like {@link #next}. Unless a person watches, the node answers at the moment of the end. */
  Json nextOrEnd(AdminClient client, Request request) throws CommandFailure, InterruptedException {
    if (!command.invocation.environment().isTerminal() && !isOverIn(LONG_POLL.plus(POLL))) {
      try {
        return next(client, request.with("waitMillis", "" + LONG_POLL.toMillis()));
      } catch (CommandFailure e) {
        if (e.exitCode() != ExitCode.USAGE) { // A node of version 0.3 refuses the parameter.
          throw e;
        }
      }
    }
    return next(client, request);
  }
}
