package io.blockring.node.admin.stats;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsSample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the counters of all nodes, now and step by step. The nodes take their samples at
 * different times, so each counter is assumed to grow evenly between two samples.
 */
public final class ClusterSeries {
  private ClusterSeries() {}

  /** Returns a node's newest sample; all counters are 0 if it did not answer. */
  public static StatsSample latest(@Nullable Stats stats) {
    return stats == null || stats.getSamplesCount() == 0
        ? StatsSample.getDefaultInstance()
        : stats.getSamples(stats.getSamplesCount() - 1);
  }

  /** Returns the sum of the newest samples. Each node counts from its own start. */
  public static StatsSample sum(Gatherer.Gathered gathered) {
    return gathered.byNode().values().stream()
        .map(ClusterSeries::latest)
        .reduce(ClusterSeries::plus)
        .orElse(StatsSample.getDefaultInstance());
  }

  /**
   * Returns one point for each finished step of the window in which any node lived. A point has the
   * time of its step's end, what was counted during the step, and the stores' stats at the end.
   */
  public static List<StatsSample> points(Gatherer.Gathered gathered, Duration window) {
    long step = SampleHistory.STEP.toMillis();
    List<NavigableMap<Long, StatsSample>> nodes =
        gathered.byNode().values().stream()
            .map(stats -> samples(stats, gathered.epochMillis()))
            .filter(samples -> !samples.isEmpty())
            .toList();
    long end = gathered.epochMillis() / step * step;
    long begin = end - window.toMillis() / step * step;
    List<StatsSample> points = new ArrayList<>();
    for (long at = begin + step; at <= end; at += step) {
      long until = at;
      nodes.stream()
          .filter(node -> until > node.firstKey())
          .map(node -> since(counters(node, until - step), counters(node, until)))
          .reduce(ClusterSeries::plus)
          .ifPresent(points::add);
    }
    return points;
  }

  /** Returns what all nodes have counted in the last milliseconds. */
  public static StatsSample recent(Gatherer.Gathered gathered, long millis) {
    long now = gathered.epochMillis();
    return gathered.byNode().values().stream()
        .map(stats -> samples(stats, now))
        .filter(node -> !node.isEmpty())
        .map(node -> since(counters(node, now - millis), counters(node, now)))
        .reduce(ClusterSeries::plus)
        .orElse(StatsSample.getDefaultInstance());
  }

  /** Adds two nodes up. Each of them knows all unsaved files. */
  private static StatsSample plus(StatsSample one, StatsSample other) {
    return combined(one, other, Long::sum).toBuilder()
        .setUnsavedFiles(Math.max(one.getUnsavedFiles(), other.getUnsavedFiles()))
        .build();
  }

  /** Returns a node's samples by their time, shifted so that the newest one has the given time. */
  private static NavigableMap<Long, StatsSample> samples(Stats stats, long epochMillis) {
    long shift = epochMillis - latest(stats).getEpochMillis();
    NavigableMap<Long, StatsSample> samples = new TreeMap<>();
    stats.getSamplesList().forEach(sample -> samples.put(sample.getEpochMillis() + shift, sample));
    return samples;
  }

  /** Interpolates the counters at a moment. Outside the samples, the nearest one counts. */
  private static StatsSample counters(NavigableMap<Long, StatsSample> samples, long millis) {
    var before = Objects.requireNonNullElse(samples.floorEntry(millis), samples.firstEntry());
    var after = samples.higherEntry(millis);
    if (after == null || millis <= before.getKey()) {
      return at(before.getValue(), millis);
    }
    double part = (double) (millis - before.getKey()) / (after.getKey() - before.getKey());
    LongBinaryOperator between = (from, to) -> from + Math.round((to - from) * part);
    return at(combined(before.getValue(), after.getValue(), between), millis);
  }

  /** Returns what was counted between two samples; the store's stats are those of the later one. */
  private static StatsSample since(StatsSample earlier, StatsSample later) {
    return combined(later, earlier, (now, then) -> now - then).toBuilder()
        .setUnsavedFiles(later.getUnsavedFiles())
        .setStoreBlocks(later.getStoreBlocks())
        .setStoreBytes(later.getStoreBytes())
        .setStoreCapacityBytes(later.getStoreCapacityBytes())
        .setStoreUsedBytes(later.getStoreUsedBytes())
        .setStoreCopyBytes(later.getStoreCopyBytes())
        .setStorePinnedBytes(later.getStorePinnedBytes())
        .build();
  }

  private static StatsSample at(StatsSample sample, long epochMillis) {
    return sample.toBuilder().setEpochMillis(epochMillis).build();
  }

  /** Combines two samples field by field. The result has the time of the first. */
  private static StatsSample combined(StatsSample one, StatsSample other, LongBinaryOperator by) {
    StatsSample.Builder result = StatsSample.newBuilder();
    for (FieldDescriptor field : StatsSample.getDescriptor().getFields()) {
      result.setField(
          field, by.applyAsLong((long) one.getField(field), (long) other.getField(field)));
    }
    return result.setEpochMillis(one.getEpochMillis()).build();
  }
}
