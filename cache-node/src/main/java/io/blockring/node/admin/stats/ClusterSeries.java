package io.blockring.node.admin.stats;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.blockring.wire.v1.FigureSample;
import io.blockring.wire.v1.Stats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What all nodes counted together, now and step by step. Nodes take their samples when they like,
 * so each one's counters are taken to grow evenly between two of them.
 */
public final class ClusterSeries {
  private ClusterSeries() {}

  /** What a node counted until now; all 0 when it did not answer. */
  public static FigureSample latest(@Nullable Stats stats) {
    return stats == null || stats.getSamplesCount() == 0
        ? FigureSample.getDefaultInstance()
        : stats.getSamples(stats.getSamplesCount() - 1);
  }

  /** What all nodes that answered counted until now, each since its own start. */
  public static FigureSample sum(Gatherer.Gathered gathered) {
    return gathered.byNode().values().stream()
        .map(ClusterSeries::latest)
        .reduce((one, other) -> combined(one, other, Long::sum))
        .orElse(FigureSample.getDefaultInstance());
  }

  /**
   * One point for each step of the window that has ended and in which a node lived: what was
   * counted in the step until the point's time (wall clock, a multiple of the step), and the
   * stores' stats then.
   */
  public static List<FigureSample> points(Gatherer.Gathered gathered, Duration window) {
    long step = SampleHistory.STEP.toMillis();
    List<List<FigureSample>> nodes =
        gathered.byNode().values().stream()
            .map(stats -> samples(stats, gathered.epochMillis()))
            .filter(samples -> !samples.isEmpty())
            .toList();
    long end = gathered.epochMillis() / step * step;
    long begin = end - window.toMillis() / step * step;
    List<FigureSample> points = new ArrayList<>();
    for (long at = begin + step; at <= end; at += step) {
      FigureSample sum = null;
      for (List<FigureSample> node : nodes) {
        if (at > node.getFirst().getEpochMillis()) {
          FigureSample part = since(counters(node, at - step), counters(node, at));
          sum = sum == null ? part : combined(sum, part, Long::sum);
        }
      }
      if (sum != null) {
        points.add(sum);
      }
    }
    return points;
  }

  /** A node's samples on the clock of the node that asked, for which the newest is of now. */
  private static List<FigureSample> samples(Stats stats, long epochMillis) {
    long difference = epochMillis - latest(stats).getEpochMillis();
    return stats.getSamplesList().stream()
        .map(sample -> at(sample, sample.getEpochMillis() + difference))
        .toList();
  }

  /** As they stood at a moment: the first known before, the last known after. */
  private static FigureSample counters(List<FigureSample> samples, long millis) {
    FigureSample before = samples.getFirst();
    if (millis <= before.getEpochMillis()) {
      return at(before, millis);
    }
    int low = 0;
    int high = samples.size();
    // The last sample that is not after the moment.
    while (high - low > 1) {
      int middle = (low + high) >>> 1;
      if (samples.get(middle).getEpochMillis() <= millis) {
        low = middle;
      } else {
        high = middle;
      }
    }
    before = samples.get(low);
    if (low + 1 == samples.size()) {
      return at(before, millis);
    }
    FigureSample after = samples.get(low + 1);
    double part =
        (double) (millis - before.getEpochMillis())
            / (after.getEpochMillis() - before.getEpochMillis());
    return at(combined(before, after, (from, to) -> from + Math.round((to - from) * part)), millis);
  }

  /** What was counted between two samples; the store's stats are those of the later one. */
  private static FigureSample since(FigureSample earlier, FigureSample later) {
    return combined(later, earlier, (now, then) -> now - then).toBuilder()
        .setStoreBlocks(later.getStoreBlocks())
        .setStoreBytes(later.getStoreBytes())
        .setStoreCapacityBytes(later.getStoreCapacityBytes())
        .setStoreUsedBytes(later.getStoreUsedBytes())
        .setStoreCopyBytes(later.getStoreCopyBytes())
        .setStorePinnedBytes(later.getStorePinnedBytes())
        .build();
  }

  private static FigureSample at(FigureSample sample, long epochMillis) {
    return sample.toBuilder().setEpochMillis(epochMillis).build();
  }

  /** As of the first one's moment. */
  private static FigureSample combined(
      FigureSample one, FigureSample other, LongBinaryOperator by) {
    FigureSample.Builder result = FigureSample.newBuilder();
    for (FieldDescriptor field : FigureSample.getDescriptor().getFields()) {
      result.setField(
          field, by.applyAsLong((long) one.getField(field), (long) other.getField(field)));
    }
    return result.setEpochMillis(one.getEpochMillis()).build();
  }
}
