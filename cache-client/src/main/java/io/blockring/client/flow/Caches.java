package io.blockring.client.flow;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Weigher;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Sets;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/** Makes bounded tables that evict on their callers' threads. They are safe for many threads. */
public final class Caches {
  private Caches() {}

  /** A full table prefers frequent entries to new ones. For events, see {@link #latest}. */
  public static <K, V> Cache<K, V> bounded(int maxEntries) {
    return builder(maxEntries).build();
  }

  /** An entry also ends this long after it was written. */
  public static <K, V> Cache<K, V> expiring(int maxEntries, Duration lifetime) {
    return expiring(maxEntries, lifetime, System::nanoTime);
  }

  /** The same, by this clock. */
  public static <K, V> Cache<K, V> expiring(int maxEntries, Duration lifetime, LongSupplier nanos) {
    return builder(maxEntries).ticker(nanos::getAsLong).expireAfterWrite(lifetime).build();
  }

  /** Returns a set of events, which end after their lifetime. A full set forgets its oldest. */
  public static <K> Set<K> latest(int maxKeys, Duration lifetime) {
    return latest(maxKeys, lifetime, System::nanoTime);
  }

  /** The same, by this clock. */
  public static <K> Set<K> latest(int maxKeys, Duration lifetime, LongSupplier nanos) {
    var clock =
        new com.google.common.base.Ticker() {
          @Override
          public long read() {
            return nanos.getAsLong();
          }
        };
    var table = CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(maxKeys).ticker(clock);
    Map<K, Boolean> keys = table.expireAfterWrite(lifetime).<K, Boolean>build().asMap();
    // The table's size includes expired keys, which breaks streams. This view counts them anew.
    return Sets.filter(Collections.newSetFromMap(keys), key -> true);
  }

  /** Returns a builder for a table that needs more settings. */
  public static Caffeine<Object, Object> builder(long maxEntries) {
    return Caffeine.newBuilder().maximumSize(maxEntries).executor(Runnable::run);
  }

  /** Returns a builder for a table whose entries differ in size. */
  public static <K, V> Caffeine<K, V> weighed(long maxWeight, Weigher<K, V> weigher) {
    return Caffeine.newBuilder().maximumWeight(maxWeight).weigher(weigher).executor(Runnable::run);
  }
}
