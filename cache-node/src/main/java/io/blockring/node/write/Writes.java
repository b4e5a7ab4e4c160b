package io.blockring.node.write;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.OriginException;
import io.blockring.node.metadata.KnownVersions;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the S3 endpoint needs for writes. */
public record Writes(VolumeTable volumes, WriteMarks marks, UploadSpool spool, CacheOnWrite cache) {

  /** Returns null when no volume of a bucket has this name. */
  public @Nullable Volume volume(String name) {
    Volume volume = volumes.byName(name);
    return volume == null || !volume.location().provider().takesWrites() ? null : volume;
  }

  /** Returns the names of these keys in every volume that shows them: volumes may overlap. */
  public List<ObjectName> names(Volume written, List<String> keys) {
    List<ObjectName> names = new ArrayList<>();
    for (Volume volume : volumes.all().stream().filter(written::sharesBucket).toList()) {
      String prefix = volume.inBucket("");
      keys.stream()
          .map(written::inBucket)
          // Stores on file systems write a//b and /a/b to a/b.
          .flatMap(key -> Stream.of(key, key.replaceAll("(^|/)/+", "$1")).distinct())
          .filter(key -> key.startsWith(prefix) && !key.equals(prefix))
          .forEach(key -> names.add(new ObjectName(volume.id(), key.substring(prefix.length()))));
    }
    return names;
  }

  /**
   * Returns listings that never come from an index that may lack a write, not even in an outage.
   */
  public VolumeTable.Listings listings(VolumeTable.Listings indexed, KnownVersions versions) {
    return (volume, prefix, delimiter, startAfter, maxKeys, deadlineNanos) -> {
      ListPage page = indexed.list(volume, prefix, delimiter, startAfter, maxKeys, deadlineNanos);
      long asOf = page.asOfEpochMillis();
      if (asOf == 0
          || !showsWrites(volume)
          || !versions.isAnyReplacedSince(volume.id(), prefix, asOf)) {
        return page;
      }
      OriginException outage = volume.health().totalOutage();
      if (outage != null) {
        throw outage;
      }
      return volume.list(prefix, delimiter, startAfter, maxKeys, deadlineNanos);
    };
  }

  private boolean showsWrites(Volume listed) {
    return volumes.all().stream()
        .anyMatch(volume -> volume.settings().writable() && volume.sharesBucket(listed));
  }
}
