package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.host.DurableFile;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.TierName;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each volume's budget and request counters. A node has a share of the cluster's budget. The
 * day's count is saved every few seconds, so a node that is killed forgets only those seconds.
 */
public final class Budgets implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Budgets.class);

  record Budgeted(VolumeId id, int blockBytes, OriginBudget budget) {}

  // The count of a removed volume goes on, because it may come back today.
  @GuardedBy("this")
  private final Map<String, Budgeted> byVolume = new TreeMap<>();

  @GuardedBy("this")
  private final Map<String, OriginBudget.Day> restored = new HashMap<>();

  private final Map<Map.Entry<String, TierName>, OriginCounters> counters =
      new ConcurrentHashMap<>();
  private final DoubleSupplier share;
  private final Path file;
  private final PeriodicTask saves =
      PeriodicTask.onPlatformThread("keep-budgets", Duration.ofSeconds(5), this::save);
  private String written = "";

  /**
   * Goes on with the counts in this file, and keeps them there.
   *
   * @param share this node's weight among all members', 0 to 1; it is asked repeatedly
   */
  public Budgets(Path file, DoubleSupplier share) {
    this.share = share;
    this.file = file;
    try {
      restore();
    } catch (IOException e) {
      log.warn("{}; today's origin bytes count from 0", e.getMessage());
    }
    saves.start();
  }

  /**
   * Returns the budget of a volume, and gives it these limits. A name keeps its budget when its
   * origin changes.
   */
  synchronized OriginBudget open(
      String volume,
      VolumeId id,
      int blockBytes,
      OriginBudget.Limits limits,
      OriginCounters counters) {
    Budgeted before = byVolume.get(volume);
    IntSupplier atOnce = counters.concurrencyLimit::get;
    OriginBudget budget =
        before != null
            ? before.budget()
            : new OriginBudget(
                volume, limits, share, atOnce, System::currentTimeMillis, System::nanoTime);
    budget.limit(limits);
    byVolume.put(volume, new Budgeted(id, blockBytes, budget));
    OriginBudget.Day day = restored.get(id.toString());
    if (day != null) {
      budget.restore(day);
    }
    return budget;
  }

  /** Returns the budget of a volume that was opened. */
  public synchronized OriginBudget of(String volume) {
    return Objects.requireNonNull(byVolume.get(volume)).budget();
  }

  /** Returns the counts of one origin of a volume. They go on when the volume is opened anew. */
  public OriginCounters counters(String volume, TierName tier) {
    return counters.computeIfAbsent(Map.entry(volume, tier), _ -> new OriginCounters());
  }

  synchronized List<Budgeted> all() {
    return List.copyOf(byVolume.values());
  }

  /** Names who holds the requests to each origin that is short of them. */
  public Stream<String> shortages() {
    return counters.values().stream().flatMap(one -> Stream.ofNullable(one.shortage()));
  }

  /** Describes each budget that has no room for another block today. */
  public List<String> spent() {
    return all().stream()
        .filter(one -> one.budget().isSpentFor(one.blockBytes()))
        .map(one -> one.budget().describe())
        .toList();
  }

  private synchronized void restore() throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    for (String line : Files.readAllLines(file, StandardCharsets.US_ASCII)) {
      String[] words = line.split(" ", -1);
      if (!line.matches("\\S+( -?\\d{1,18}){2}")) {
        throw new IOException(file + ": '" + line + "' is not a volume, a day and bytes");
      }
      restored.put(
          words[0], new OriginBudget.Day(Long.parseLong(words[1]), Long.parseLong(words[2])));
    }
  }

  private void save() {
    StringBuilder lines = new StringBuilder();
    for (Budgeted one : all()) {
      OriginBudget.Day spent = one.budget().spent();
      lines.append(one.id() + " " + spent.epochDay() + " " + spent.bytes() + "\n");
    }
    // This is not the lock of the budgets, which must not wait for a disk.
    synchronized (saves) {
      try {
        if (!written.contentEquals(lines)) {
          DurableFile.replace(file, lines.toString().getBytes(StandardCharsets.US_ASCII));
          written = lines.toString();
        }
      } catch (IOException e) {
        log.warn("{} could not be written: {}", file, e.getMessage());
      }
    }
  }

  @Override
  public void close() {
    saves.stop();
    save();
  }
}
