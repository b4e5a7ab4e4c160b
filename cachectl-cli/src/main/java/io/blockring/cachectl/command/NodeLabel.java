package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The label that tells schedulers that a gate is open. Safe for many threads. */
final class NodeLabel implements AutoCloseable {
  private static final String PATCH = "{\"metadata\":{\"labels\":{\"%s\":%s}}}";

  /** The label is written this often without a change, because others may change the node too. */
  private static final Duration REWRITE = Duration.ofMinutes(1);

  private final KubernetesNode node;
  private final String key;
  private final PrintStream log;

  /** Whether the node has the label; null when that is not known. */
  private @Nullable Boolean isSet;

  private long writtenNanos;
  private boolean isClosed;

  NodeLabel(KubernetesNode node, String key, PrintStream log) throws CommandFailure {
    if (!key.matches("([a-z0-9.-]+/)?[\\w.-]{1,63}")) {
      throw CommandFailure.mustBe("--label", "'" + key + "'", "a key, as blockring.io/sd");
    }
    this.node = node;
    this.key = key;
    this.log = log;
  }

  /**
   * Sets or removes the label. When Kubernetes does not answer, the next call tries again.
   *
   * @throws CommandFailure when Kubernetes refuses the change
   */
  synchronized void update(boolean isWanted) throws CommandFailure, InterruptedException {
    boolean isChange = isSet == null || isSet != isWanted;
    if (isClosed || (!isChange && System.nanoTime() - writtenNanos < REWRITE.toNanos())) {
      return;
    }
    isSet = null;
    try {
      node.send("PATCH", PATCH.formatted(key, isWanted ? "\"warm\"" : "null"));
      isSet = isWanted;
      writtenNanos = System.nanoTime();
      if (isChange) {
        log.println("label " + key + (isWanted ? "=warm is set" : " is removed"));
      }
    } catch (IOException e) {
      log.println("label " + key + " could not be written to " + node.url() + ": " + e);
    }
  }

  /** Removes the label for good, because nobody will keep it up to date. */
  @Override
  public synchronized void close() {
    try {
      update(false);
    } catch (CommandFailure | InterruptedException e) {
      log.println("label " + key + " could not be removed: " + e.getMessage());
    }
    isClosed = true;
  }
}
