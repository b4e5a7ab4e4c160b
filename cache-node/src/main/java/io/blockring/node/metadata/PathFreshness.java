package io.blockring.node.metadata;

import java.time.Duration;
import java.util.Map;

/** The paths that have a freshness of their own. Safe for many threads. */
public final class PathFreshness {
  private volatile Map<String, Duration> byPath = Map.of();

  /**
   * Replaces all paths. Where several hold a name, the deepest counts.
   *
   * @param paths objects or folders, as in {@code /models/sd}
   */
  public void replace(Map<String, Duration> paths) {
    byPath = Map.copyOf(paths);
  }

  public Map<String, Duration> paths() {
    return byPath;
  }
}
