package io.blockring.client.flow;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;

/** Makes bounded tables that evict on their callers' threads. They are safe for many threads. */
public final class Caches {
  private Caches() {}

  public static <K, V> Cache<K, V> bounded(int maxEntries) {
    return builder(maxEntries).build();
  }

  /** An entry also ends this long after it was written. */
  public static <K, V> Cache<K, V> expiring(int maxEntries, Duration lifetime) {
    return builder(maxEntries).expireAfterWrite(lifetime).build();
  }

  /** Returns a builder for a table that needs more settings. */
  public static Caffeine<Object, Object> builder(long maxEntries) {
    return Caffeine.newBuilder().maximumSize(maxEntries).executor(Runnable::run);
  }
}
