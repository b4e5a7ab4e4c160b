package io.blockring.node.admin.stats;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Maps;
import com.google.common.primitives.UnsignedLongs;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.volumes.VolumePath;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.Problem;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What mounts have reported to this node: their waits and their errors. Readers are not trusted, so
 * every value is cut to a limit, and all reports take less than 20 MiB. Safe for many threads.
 */
public final class MountReports {
  static final int MAX_MOUNTS = 512;

  /** A mount that is busy all the time sends this many reports in 15 minutes. */
  static final int MAX_SPANS = 900;

  static final int MAX_PROBLEMS = 5;
  static final int MAX_MESSAGE_CHARS = 500;
  static final long MAX_ERRORS = 1_000_000;
  private static final long MAX_MICROS = Duration.ofMinutes(15).toNanos() / 1_000;

  /** A job often ends at its first error, and its owner needs a moment to ask why. */
  private static final long RECENT_MILLIS = Duration.ofMinutes(1).toMillis();

  /** These characters could forge lines or steer a terminal. */
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");

  /**
   * A mount, as far as a node can tell mounts apart.
   *
   * @param client an IP address
   * @param path the mounted folder, with a slash at both ends
   */
  public record Mount(String client, String path) {}

  /**
   * The time that one report covers.
   *
   * @param names the share of that time in which programs waited for names, from 0 to 1
   * @param bytes the same for bytes; the two shares add up to 1 at most
   */
  public record Span(long fromMillis, long toMillis, float names, float bytes) {}

  private record Failure(Mount mount, long atMillis, String message) {}

  private static final class Log {
    final Queue<Span> spans = EvictingQueue.create(MAX_SPANS);
    @Nullable Failure lastFailure;
  }

  public final LongAdder namesMicros = new LongAdder();
  public final LongAdder bytesMicros = new LongAdder();
  public final LongAdder savesMicros = new LongAdder();
  public final LongAdder stagingMicros = new LongAdder();
  public final LongAdder writeErrors = new LongAdder();
  public final LongAdder ioErrors = new LongAdder();
  public final LongAdder accessErrors = new LongAdder();

  private final LongSupplier epochMillis;

  // The mount that has been silent for the longest time is first.
  @GuardedBy("this")
  private final LinkedHashMap<Mount, Log> logs = new LinkedHashMap<>(16, 0.75f, true);

  public MountReports(LongSupplier epochMillis) {
    this.epochMillis = epochMillis;
  }

  /**
   * Takes a report.
   *
   * @param client the IP address that it came from
   * @throws IllegalArgumentException if its path is no folder, or is too long
   */
  public void add(String client, MountReport report) {
    String path = report.getPath();
    if (!path.startsWith("/") || !path.endsWith("/") || path.length() > VolumePath.MAX_BYTES) {
      throw new IllegalArgumentException(
          "a mount's path needs a slash at both ends, and at most %d characters"
              .formatted(VolumePath.MAX_BYTES));
    }
    long span = Math.max(1, UnsignedLongs.min(report.getSpanMicros(), MAX_MICROS));
    long names = UnsignedLongs.min(report.getNamesMicros(), span);
    long bytes = UnsignedLongs.min(report.getBytesMicros(), span - names);
    long io = UnsignedLongs.min(report.getIoErrors(), MAX_ERRORS);
    long access = UnsignedLongs.min(report.getAccessErrors(), MAX_ERRORS);
    namesMicros.add(names);
    bytesMicros.add(bytes);
    ioErrors.add(io);
    accessErrors.add(access);
    savesMicros.add(UnsignedLongs.min(report.getSavesMicros(), span));
    stagingMicros.add(UnsignedLongs.min(report.getStagingMicros(), span));
    writeErrors.add(UnsignedLongs.min(report.getWriteErrors(), MAX_ERRORS));

    long now = epochMillis.getAsLong();
    Mount mount = new Mount(client, printable(path, VolumePath.MAX_BYTES));
    Span waits = new Span(now - span / 1_000, now, (float) names / span, (float) bytes / span);
    boolean hasFailed = io + access > 0 || !report.getLastError().isEmpty();
    long failedMillis = now - UnsignedLongs.min(report.getLastErrorAgeMicros(), MAX_MICROS) / 1_000;
    String error = printable(report.getLastError(), MAX_MESSAGE_CHARS);
    keep(mount, waits, hasFailed ? new Failure(mount, failedMillis, error) : null);
  }

  private synchronized void keep(Mount mount, Span span, @Nullable Failure failure) {
    Log log = logs.computeIfAbsent(mount, _ -> new Log());
    log.spans.add(span);
    if (failure != null) {
      log.lastFailure = failure;
    }
    if (logs.size() > MAX_MOUNTS) {
      // A caller that invents paths pushes out only its own.
      logs.remove(
          logs.keySet().stream()
              .filter(other -> other.client.equals(mount.client) && !other.equals(mount))
              .findFirst()
              .orElse(logs.firstEntry().getKey()));
    }
  }

  /** Cuts a stranger's text, and makes it safe to print. */
  public static String printable(String text, int maxChars) {
    String cut = text.substring(0, Math.min(text.length(), maxChars));
    return UNPRINTABLE.matcher(cut).replaceAll("?");
  }

  /** Returns the errors that mounts gave to reading programs, of both kinds. */
  public long errors() {
    return ioErrors.sum() + accessErrors.sum();
  }

  /** Returns the reports of the wanted mounts, the oldest first. */
  public synchronized Map<Mount, List<Span>> spans(Predicate<Mount> isWanted) {
    Map<Mount, Log> wanted = Maps.filterKeys(logs, isWanted::test);
    return new HashMap<>(Maps.transformValues(wanted, log -> List.copyOf(log.spans)));
  }

  /** Returns the last errors of five mounts at most. */
  public synchronized List<Problem> problems() {
    long now = epochMillis.getAsLong();
    String format = "its mount of %s gave a program an error %d s ago: %s";
    return logs.values().stream()
        .flatMap(log -> Stream.ofNullable(log.lastFailure))
        .filter(failure -> now - failure.atMillis < RECENT_MILLIS)
        .sorted(Comparator.comparingLong(Failure::atMillis).reversed())
        .limit(MAX_PROBLEMS)
        .map(one -> {
          String text = format.formatted(one.mount.path, (now - one.atMillis) / 1_000, one.message);
          return Problems.affectingReaders("mount_failing", one.mount.client, text);
        })
        .toList();
  }
}
