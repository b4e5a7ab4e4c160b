package io.blockring.warmup;

import io.blockring.client.names.Version;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * What the runs of one warm set have pinned, so that a later run can unpin versions that are not
 * current any more. Known to the process that ran them, and of the first 10,000 objects. Safe for
 * many threads, for one run at a time.
 */
final class PinnedVersions {
  private static final int MOST = 10_000;

  private final Map<Version, String> paths = new ConcurrentHashMap<>();
  private final Set<Version> current = ConcurrentHashMap.newKeySet();

  /** A pass begins: nothing is known to be current. */
  void beginPass() {
    current.clear();
  }

  void add(Version version, String path) {
    if (paths.size() < MOST || paths.containsKey(version)) {
      paths.put(version, path);
      current.add(version);
    }
  }

  void remove(Version version) {
    paths.remove(version);
  }

  /**
   * Pinned versions that the last pass has not pinned.
   *
   * @param isKept of which paths nothing is unpinned
   */
  List<Version> outdated(Predicate<String> isKept) {
    return paths.entrySet().stream()
        .filter(pin -> !current.contains(pin.getKey()) && !isKept.test(pin.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
