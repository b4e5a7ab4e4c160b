package io.blockring.node.admin.why;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.ReadTrace.Reader;
import io.blockring.node.serve.http.ReadTrace.Step;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.SampledReads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What this node's readers read and waited for in the last minutes. Each reader has an equal part
 * of a fixed amount of memory, so a busy reader does not push a slow one out. Safe for many
 * threads.
 */
public final class ReadHistory {
  static final Duration KEPT = Duration.ofMinutes(15);

  static final int MAX_BYTES = 16 << 20;

  /** The memory of an event with its step and version, without the characters of the name. */
  static final int EVENT_BYTES = 400;

  static final int MAX_READERS = 1_024;

  /** What the sampler saw of a step. */
  sealed interface Event {
    Step step();

    long atMillis();
  }

  /**
   * A read of a block began.
   *
   * @param weight how many reads this one stands for
   */
  record Began(Step step, long atMillis, double weight) implements Event {}

  /** A step, or its bytes in the socket, waited. */
  record Waited(Step step, long atMillis, Wait what) implements Event {}

  /**
   * The events of one reader, the oldest first.
   *
   * @param sinceMillis earlier events were dropped
   */
  record Log(List<Event> events, long sinceMillis) {}

  /** The sampler did not run in this span of time. */
  private record Stall(long fromMillis, long toMillis) {}

  private final String self;
  private final Supplier<List<VolumeInfo>> volumes;
  private final MountReports mounts;
  private final SaveHistory saves;
  private final MetadataCounters names;
  private final LongSupplier epochMillis;

  // The oldest log and the oldest stall are first.
  @GuardedBy("this")
  private final LinkedHashMap<Reader, Log> logs = new LinkedHashMap<>(16, 0.75f, true);

  @GuardedBy("this")
  private final List<Stall> stalls = new ArrayList<>();

  @GuardedBy("this")
  private long lastTickMillis;

  @GuardedBy("this")
  private int longestName;

  public ReadHistory(
      String self,
      Supplier<List<VolumeInfo>> volumes,
      MountReports mounts,
      SaveHistory saves,
      MetadataCounters names,
      LongSupplier epochMillis) {
    this.self = self;
    this.volumes = volumes;
    this.mounts = mounts;
    this.saves = saves;
    this.names = names;
    this.epochMillis = epochMillis;
  }

  synchronized void add(
      long nowMillis, ReadTrace.Sample sample, @Nullable Wait wait, Function<Step, String> peers) {
    List<Event> events =
        logs.computeIfAbsent(sample.reader(), _ -> new Log(new ArrayList<>(), 0)).events;
    measure(sample.last());
    // A member reports the blocks of its own readers. Only its waits are of use here.
    if (!sample.reader().isMember()) {
      for (Step step : sample.begun()) {
        measure(step);
        events.add(new Began(step, nowMillis, sample.weight()));
        step.peer = peers.apply(step);
      }
    }
    if (wait != null) {
      sample.last().peer = peers.apply(sample.last());
      events.add(new Waited(sample.last(), nowMillis, wait));
    }
  }

  /** Readers choose the names, so long names must mean fewer events. */
  @GuardedBy("this")
  private void measure(Step step) {
    int identity = step.version == null ? 0 : step.version.identity().value().length();
    longestName = Math.max(longestName, step.name.key().length() + identity);
  }

  /** Notes the running saves and the ticks that were missed, and keeps the bounds. */
  synchronized void endTick(long nowMillis) {
    saves.sample(nowMillis);
    if (lastTickMillis > 0
        && nowMillis / Window.TICK_MILLIS > lastTickMillis / Window.TICK_MILLIS + 1) {
      stalls.add(new Stall(lastTickMillis + Window.TICK_MILLIS, nowMillis - Window.TICK_MILLIS));
    }
    lastTickMillis = nowMillis;
    long oldest = nowMillis - KEPT.toMillis();
    stalls.removeIf(stall -> stall.toMillis < oldest);
    logs.values().removeIf(log -> log.events.isEmpty() || log.events.getLast().atMillis() < oldest);
    while (logs.size() > MAX_READERS) {
      logs.pollFirstEntry();
    }
    int maxEvents = MAX_BYTES / (EVENT_BYTES + Character.BYTES * longestName);
    if (size() > maxEvents) {
      int part = maxEvents / logs.size();
      logs.replaceAll((_, log) -> log.events.size() > part ? shrunk(log, part) : log);
    }
  }

  synchronized int size() {
    return logs.values().stream().mapToInt(log -> log.events.size()).sum();
  }

  /**
   * Drops a reader's oldest events. Where that would cut into its last window, thins them out
   * first.
   */
  private static Log shrunk(Log log, int part) {
    List<Event> events = log.events;
    int room = part * 3 / 4; // Less than the part, so that this is not needed at every tick.
    long windowStart = events.getLast().atMillis() - Window.MILLIS;
    List<Event> kept = events.stream().filter(event -> event.atMillis() >= windowStart).toList();
    kept = kept.size() > room ? thinned(kept, room / 2) : events;
    int dropped = Math.max(0, kept.size() - room);
    long since = dropped == 0 ? log.sinceMillis : kept.get(dropped - 1).atMillis();
    return new Log(new ArrayList<>(kept.subList(dropped, kept.size())), since);
  }

  /**
   * Keeps at most this many reads, which take the weight of the others, and each wait once per
   * tick.
   */
  private static List<Event> thinned(List<Event> events, int maxReads) {
    double stride =
        events.stream().mapToDouble(event -> event instanceof Began read ? read.weight : 0).sum()
            / maxReads;
    Set<List<Object>> waits = new HashSet<>();
    List<Event> kept = new ArrayList<>();
    double weight = stride / 2; // Rounds to the nearest.
    for (Event event : events) {
      switch (event) {
        case Began read -> {
          weight += read.weight;
          if (weight >= stride) {
            double taken = weight - weight % stride;
            kept.add(new Began(read.step, read.atMillis, taken));
            weight -= taken;
          }
        }
        case Waited wait -> {
          if (waits.add(List.of(wait.atMillis, wait.what))) {
            kept.add(wait);
          }
        }
      }
    }
    return kept;
  }

  /** Returns what this node saw of the reads that match the query. */
  public SampledReads report(ReadsQuery query) {
    ReadSums sums = new ReadSums(self, query, volumes.get(), epochMillis.getAsLong());
    Map<Reader, Log> copy = new HashMap<>();
    synchronized (this) {
      logs.forEach(
          (reader, log) -> copy.put(reader, new Log(List.copyOf(log.events), log.sinceMillis)));
      stalls.forEach(stall -> sums.addStall(stall.fromMillis, stall.toMillis));
    }
    copy.forEach(sums::add);
    saves.addTo(sums);
    mounts.spans(sums::isWanted).forEach(sums::addMount);
    names.overBudget().forEach(sums::addOverBudget);
    return sums.build();
  }
}
