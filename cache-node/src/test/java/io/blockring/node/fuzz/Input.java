package io.blockring.node.fuzz;

import java.util.concurrent.Callable;

/**
 * One request.
 *
 * @param send returns the answer's status; throws when the answer is a finding
 */
record Input(String text, Callable<String> send) {
  /** A node that takes longer to answer hangs. */
  static final int DEADLINE_MILLIS = 90_000;
}
