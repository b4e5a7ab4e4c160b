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

  /**
   * Returns the client. With {@code --wait}, {@code --timeout} bounds the whole wait and not one
   * answer.
   */
  AdminClient client() throws CommandFailure {
    return isWanted ? invocation.pollingClient() : invocation.client();
  }

  /** Whether {@code --timeout} has passed. */
  boolean isOver() {
    Duration timeout = invocation.timeout();
    return timeout != null && System.nanoTime() - startNanos >= timeout.toNanos();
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
      invocation.pause(POLL);
      try {
        return client.ask(request);
      } catch (CommandFailure e) {
        if (!e.isTransient() || silent == MAX_SILENT || isOver()) {
          throw e;
        }
      }
    }
  }
}
