package io.blockring.warmup;

import io.blockring.client.names.Version;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The versions that the runs of one warm set have pinned, so that a later run can unpin those that
 * are no longer current. Only this process knows them, and only the first 10,000. Safe for the many
 * threads of one run.
 */
final class PinnedVersions {
  private static final int MAX_VERSIONS = 10_000;

  private final Map<Version, String> paths = new ConcurrentHashMap<>();
  private final Set<Version> current = ConcurrentHashMap.newKeySet();

  /** Forgets which versions are current, because the next pass finds that out again. */
  void beginPass() {
    current.clear();
  }

  void add(Version version, String path) {
    if (paths.size() < MAX_VERSIONS || paths.containsKey(version)) {
      paths.put(version, path);
      current.add(version);
    }
  }

  void remove(Version version) {
    paths.remove(version);
  }

  /**
   * Returns the pinned versions that the last pass did not pin again.
   *
   * @param isKept accepts the paths whose versions stay pinned
   */
  List<Version> outdated(Predicate<String> isKept) {
    return paths.entrySet().stream()
        .filter(pin -> !current.contains(pin.getKey()) && !isKept.test(pin.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
