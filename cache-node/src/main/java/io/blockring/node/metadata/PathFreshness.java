package io.blockring.node.metadata;

import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.VolumeInfo;
import io.blockring.wire.v1.PageReply;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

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

  /** Writes into a reply how long the names of a folder count. */
  void describe(VolumeInfo volume, Folder folder, PageReply.Builder terms) {
    String root = "/" + volume.name() + "/";
    String here = root + folder.prefix();
    Duration freshness = volume.freshness();
    int depth = 0;
    Map<String, Duration> below = new HashMap<>();
    for (Map.Entry<String, Duration> one : byPath.entrySet()) {
      String path = one.getKey();
      String asFolder = path.endsWith("/") ? path : path + "/";
      if (here.startsWith(asFolder) && asFolder.length() > depth) {
        freshness = one.getValue();
        depth = asFolder.length();
      } else if (asFolder.length() > here.length() && asFolder.startsWith(here)) {
        // Whoever vouches for a path also vouches for the folders that lead to it.
        String child = folder.nameOf(asFolder.substring(root.length()));
        below.merge(child, one.getValue(), (a, b) -> a.compareTo(b) > 0 ? a : b);
        String key = path.substring(root.length());
        if (!key.endsWith("/") && folder.holds(key)) {
          terms.putFreshnessMicrosByName(key, micros(one.getValue()));
        }
      }
    }
    long own = micros(freshness);
    terms.setFreshnessMicros(own);
    below.forEach(
        (child, its) -> terms.putFreshnessMicrosByName(child, Math.max(own, micros(its))));
  }

  private static long micros(Duration freshness) {
    return Math.min(TimeUnit.MICROSECONDS.convert(freshness), Validity.IMMUTABLE);
  }
}
