package io.blockring.node.metadata;

import io.blockring.node.volumes.VolumeTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** The metadata cache of one member, for the tests of the packages that use it. */
public final class LoneCache implements AutoCloseable {
  public final VolumeTable volumes;
  public final MetadataCache cache;
  private final TestedCaches caches;

  /**
   * Starts with the writable volume {@code data}, which shows {@code s3://bucket}.
   *
   * @param behind how far the cache's clock is behind the real one
   */
  public LoneCache(Path folder, Duration behind) throws Exception {
    caches = new TestedCaches(folder, "writable", "true");
    caches.clockAheadMillis = System.currentTimeMillis() - 1_800_000_000_000L - behind.toMillis();
    TestedCaches.Node node = caches.add(1).nodes.getFirst();
    volumes = node.volumes;
    cache = node.cache;
  }

  public void put(String key, Map<String, String> headers) {
    caches.bucket.objects.put(key, 1);
    caches.bucket.headers.put(key, headers);
  }

  public void pass(Duration time) {
    caches.pass(time);
  }

  public void beginOutage() {
    caches.beginOutage();
  }

  @Override
  public void close() {
    caches.close();
  }
}
