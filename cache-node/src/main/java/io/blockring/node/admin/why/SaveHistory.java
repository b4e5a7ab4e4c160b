package io.blockring.node.admin.why;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.write.WriteProgress;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.ReaderVerdict;
import io.blockring.wire.v1.SampledSave;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.TimeShare;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** What saves have waited for, tick by tick, and the verdicts on that. Safe for many threads. */
public final class SaveHistory {
  static final int MAX_SAMPLES = 8_192;
  private static final int MAX_STAGED_PATHS = 8;

  /** A mount reports once a second, so this covers a report that is late. */
  private static final long MAX_STAGING_MILLIS = 3_000;

  private record Sample(
      long fromMillis, long toMillis, String client, String path, ReadCause cause) {}

  private final WriteProgress.All writes;
  private final Supplier<List<VolumeInfo>> volumes;

  // The oldest sample is first. The parts of one file give equal samples.
  @GuardedBy("this")
  private final SequencedSet<Sample> samples = new LinkedHashSet<>();

  public SaveHistory(WriteProgress.All writes, Supplier<List<VolumeInfo>> volumes) {
    this.writes = writes;
    this.volumes = volumes;
  }

  /** Notes what each running write waits for. */
  void sample(long nowMillis) {
    for (WriteProgress write : writes.running) {
      WriteProgress.Target target = write.target();
      for (VolumeInfo volume : volumes.get()) {
        if (List.of(volume.name(), volume.id().toString()).contains(target.volume())) {
          String path = "/" + volume.name() + "/" + target.key();
          add(nowMillis, 0, ReadTrace.Reader.idOf(target.client()), path, write.awaited());
        }
      }
    }
  }

  /**
   * Notes the time that a mount's staging disk and its retries have taken, which no node can see.
   */
  public void add(long nowMillis, String client, MountReport report) {
    long span = Math.clamp(report.getSpanMicros() / 1_000, 0, MAX_STAGING_MILLIS);
    report.getPendingPathsList().stream()
        .limit(MAX_STAGED_PATHS)
        .forEach(path -> add(nowMillis, span, client, path, ReadCause.SAVE_RETRY));
    long millis = Math.min(report.getStagingMicros() / 1_000, MAX_STAGING_MILLIS);
    if (millis >= Window.TICK_MILLIS) {
      report.getStagedPathsList().stream()
          .limit(MAX_STAGED_PATHS)
          .forEach(path ->
              add(nowMillis, millis - Window.TICK_MILLIS, client, path, ReadCause.SAVE_DISK));
    }
  }

  private synchronized void add(
      long toMillis, long millis, String client, String path, ReadCause cause) {
    String shown = MountReports.printable(path, VolumePath.MAX_BYTES);
    samples.add(new Sample(toMillis - millis, toMillis, client, shown, cause));
    if (samples.size() > MAX_SAMPLES) {
      samples.removeFirst();
    }
  }

  synchronized void addTo(ReadSums sums) {
    samples.forEach(
        one -> sums.addSave(one.client, one.path, one.cause, one.fromMillis, one.toMillis));
  }

  /** Returns a verdict for each writer that any node has seen, the longest wait first. */
  static List<ReaderVerdict> verdicts(Map<String, Stats> byNode) {
    return byNode.values().stream()
        .flatMap(stats -> stats.getReads().getSavesList().stream())
        .collect(Collectors.groupingBy(SampledSave::getClient))
        .values()
        .stream()
        .map(SaveHistory::judge)
        .sorted(Comparator.comparingLong(ReaderVerdict::getMillis).reversed())
        .toList();
  }

  /** Divides each tick equally among its waits. */
  private static ReaderVerdict judge(List<SampledSave> waits) {
    Map<ReadCause, Double> ticks = new EnumMap<>(ReadCause.class);
    for (int tick : IntStream.range(0, Window.TICKS).toArray()) {
      var now = waits.stream().filter(wait -> Window.has(wait.getTicks(), tick)).toList();
      now.forEach(wait -> ticks.merge(wait.getCause(), 1.0 / now.size(), Double::sum));
    }
    double all = ticks.values().stream().mapToDouble(Double::doubleValue).sum();
    List<TimeShare> shares =
        ticks.entrySet().stream()
            .map(one -> {
              double percent = Math.round(1_000 * one.getValue() / all) / 10.0;
              return TimeShare.newBuilder().setCause(one.getKey()).setPercent(percent).build();
            })
            .sorted(Comparator.comparingDouble(TimeShare::getPercent).reversed())
            .toList();
    long millis = Math.round(all) * Window.TICK_MILLIS;
    return ReaderVerdict.newBuilder()
        .setClient(waits.getFirst().getClient())
        .setPath(waits.getFirst().getPath())
        .setCause(
            millis < Verdicts.MIN_LOST_MILLIS ? ReadCause.NOT_SLOW : shares.getFirst().getCause())
        .setMillis(millis)
        .addAllShares(shares)
        .build();
  }
}
