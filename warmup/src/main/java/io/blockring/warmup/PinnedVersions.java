package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Identity;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.wire.v1.WarmSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The versions that the runs of one warm set have pinned, so that a later run can unpin those that
 * are no longer current. Only this process knows them, and only the first 10,000. Safe for the many
 * threads of one run.
 */
final class PinnedVersions {
  private static final int MAX_VERSIONS = 10_000;

  private final Map<Version, String> paths = new ConcurrentHashMap<>();
  private final Set<Version> current = ConcurrentHashMap.newKeySet();

  private final Supplier<List<WarmSet>> others;

  /** The hashes of the files that the other sets pin; null until this pass needs them. */
  @GuardedBy("this")
  private @Nullable Set<Identity> othersHashes;

  /**
   * @param others supplies the other sets with pins
   */
  PinnedVersions(Supplier<List<WarmSet>> others) {
    this.others = others;
  }

  /** Returns a test for the paths that the other sets pin now. */
  Predicate<String> pathsOfOthers() {
    return others.get().stream().map(WarmSets::taken).reduce(_ -> false, Predicate::or);
  }

  /** Forgets which versions are current, because the next pass finds that out again. */
  synchronized void beginPass() {
    current.clear();
    othersHashes = null;
  }

  /** Whether another set pins the same blocks under another path, as two commits of a model do. */
  synchronized boolean isPinnedByOthers(Version version, WarmupCluster cluster, BoundedCalls calls)
      throws ReadException, InterruptedException {
    if (!version.identity().isContent()) {
      return false;
    }
    if (othersHashes == null) {
      Set<Identity> hashes = new HashSet<>();
      for (WarmSet other : others.get()) {
        addHashes(other, new SetListing(cluster, other, calls), cluster, hashes);
      }
      othersHashes = hashes;
    }
    return othersHashes.contains(version.identity());
  }

  private static void addHashes(
      WarmSet set, SetListing listing, WarmupCluster cluster, Set<Identity> hashes)
      throws ReadException, InterruptedException {
    Predicate<String> filter = WarmSets.filter(set);
    List<String> roots = WarmSets.outermostPaths(set).stream().filter(cluster::hasHashes).toList();
    listing.list(roots);
    for (String root : roots) {
      listing.read(
          root,
          page -> {
            var taken = page.stream().filter(entry -> filter.test(entry.name()));
            return hashes.addAll(
                taken.flatMap(entry -> Stream.ofNullable(entry.identity())).toList());
          });
    }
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
