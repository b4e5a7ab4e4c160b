package io.blockring.node.write;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.OriginException;
import io.blockring.node.metadata.KnownVersions;
import io.blockring.node.volumes.BucketMount;
import io.blockring.node.volumes.MountTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the S3 endpoint needs for writes.
 *
 * @param mounts gives all mounts of this node that show a bucket, as they are now
 */
public record Writes(
    Supplier<List<BucketMount>> mounts, WriteMarks marks, UploadSpool spool, CacheOnWrite cache) {

  /** Null when no mount of a bucket has this name. */
  public @Nullable BucketMount mount(String name) {
    return mounts.get().stream().filter(mount -> mount.name().equals(name)).findAny().orElse(null);
  }

  /** The names of these keys in every mount that shows them: mounts may overlap. */
  public List<ObjectName> names(BucketMount written, List<String> keys) {
    List<ObjectName> names = new ArrayList<>();
    for (BucketMount mount : mounts.get().stream().filter(written::sharesBucket).toList()) {
      String prefix = mount.location().prefix();
      keys.stream()
          .map(written::inBucket)
          // Stores on file systems write a//b and /a/b to a/b.
          .flatMap(key -> Stream.of(key, key.replaceAll("(^|/)/+", "$1")).distinct())
          .filter(key -> key.startsWith(prefix) && !key.equals(prefix))
          .forEach(
              key ->
                  names.add(
                      new ObjectName(mount.bound().mount().id(), key.substring(prefix.length()))));
    }
    return names;
  }

  /** Listings that never come from an index that may lack a write, not even in an outage. */
  public MountTable.Listings listings(MountTable.Listings indexed, KnownVersions versions) {
    return (mount, prefix, delimiter, startAfter, maxKeys, deadlineNanos) -> {
      ListPage page = indexed.list(mount, prefix, delimiter, startAfter, maxKeys, deadlineNanos);
      long asOf = page.asOfEpochMillis();
      if (asOf == 0
          || !showsWrites(mount.mount().name())
          || !versions.isAnyReplacedSince(mount.mount().id(), prefix, asOf)) {
        return page;
      }
      OriginException outage = mount.health().totalOutage();
      if (outage != null) {
        throw outage;
      }
      return mount.list(prefix, delimiter, startAfter, maxKeys, deadlineNanos);
    };
  }

  private boolean showsWrites(String name) {
    BucketMount listed = mount(name);
    return listed != null
        && mounts.get().stream()
            .anyMatch(mount -> mount.settings().writable() && mount.sharesBucket(listed));
  }
}
