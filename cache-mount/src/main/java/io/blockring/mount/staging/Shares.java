package io.blockring.mount.staging;

import java.util.HashMap;
import java.util.Map;

/**
 * Counts the staged files and bytes of each user. A user may hold nine times what is still free. So
 * a lone user gets 90 %, and the next one always finds room. Safe for many threads.
 */
final class Shares {
  static final int TIMES_FREE = 9;

  /** The state, the sums and the last block of a file take this much of the disk. */
  static final int SLACK_BYTES = 3 * 4096;

  record Use(int files, long bytes) {}

  private final Map<Integer, Use> byUser = new HashMap<>();

  synchronized Use of(int user) {
    return byUser.getOrDefault(user, new Use(0, 0));
  }

  /** Adds a file with so many bytes for the sign 1, and takes it away for -1. */
  synchronized void count(int user, int sign, long bytes) {
    Use old = of(user);
    Use next = new Use(old.files + sign, old.bytes + sign * (bytes + SLACK_BYTES));
    byUser.compute(user, (_, _) -> next.files == 0 ? null : next);
  }
}
