package io.blockring.node.write;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the S3 endpoint needs for writes. */
public record Writes(
    VolumeTable volumes,
    WriteMarks marks,
    UploadSpool spool,
    CacheOnWrite cache,
    Namespace namespace) {
  private static final Duration LEARN_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_CONCURRENT = 16;

  /** Returns null when no volume of a bucket has this name. */
  public @Nullable Volume volume(String name) {
    Volume volume = volumes.byName(name);
    return volume == null || !volume.location().provider().takesWrites() ? null : volume;
  }

  /** Has the metadata cache ask the bucket about keys that were just written, for 5 s at most. */
  public void learn(Volume volume, List<String> keys) {
    ReadScope scope = ReadScope.of(TrafficClass.WARM_UP, LEARN_TIMEOUT);
    try {
      BoundedThreads.forEach(
          MAX_CONCURRENT,
          keys,
          key -> namespace.open(volume.info(), key, Namespace.Intent.STAT, scope));
    } catch (ReadException e) {
      // A key is absent, or its next reader asks again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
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
}
