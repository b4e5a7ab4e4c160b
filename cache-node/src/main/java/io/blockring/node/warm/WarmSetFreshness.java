package io.blockring.node.warm;

import com.google.common.collect.Comparators;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.units.Durations;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.metadata.PathFreshness;
import io.blockring.warmup.WarmSetEntry;
import io.blockring.warmup.WarmSets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** Keeps this node's {@link PathFreshness} in step with the stored warm sets. */
public record WarmSetFreshness(StoredWarmSets sets, PathFreshness paths, LongSupplier epochMillis) {
  /** The end of a ttl changes no record until the set's pins are released, which may take long. */
  private static final Duration TICK = Duration.ofSeconds(5);

  /** Sets the paths before it returns, and again after each change. The caller closes the task. */
  public PeriodicTask follow() {
    sets.onChange(this::update);
    update();
    PeriodicTask ticks = PeriodicTask.onVirtualThread("freshness", TICK, this::update);
    ticks.start();
    return ticks;
  }

  /** The lock keeps a slow thread from putting older sets in the place of newer ones. */
  synchronized void update() {
    Map<String, Duration> byPath = new HashMap<>();
    for (WarmSetEntry entry : sets.all()) {
      if (entry.setsFreshness(epochMillis.getAsLong())) {
        String text = entry.set().getFreshness();
        Duration freshness =
            text.equals(WarmSets.IMMUTABLE)
                ? VolumeSettings.Freshness.FOREVER
                : Durations.parse(text);
        for (String path : entry.set().getPathsList()) {
          String bare = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
          byPath.merge(bare, freshness, Comparators::min);
        }
      }
    }
    if (!byPath.equals(paths.paths())) {
      paths.replace(byPath);
    }
  }
}
