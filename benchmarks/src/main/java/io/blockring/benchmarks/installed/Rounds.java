package io.blockring.benchmarks.installed;

import io.blockring.benchmarks.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The rounds of one side, and the medians of those that count. */
final class Rounds {
  static final int COUNTED = 3;

  /** So many rounds of 1 GiB pass before a read counts, so that the compilers have worked. */
  static final int PASSING = 4;

  private final Side side;
  private final int passing;

  /** The first round, and then the counted ones. */
  private final List<Cost> timed = new ArrayList<>();

  private @Nullable FileCalls calls;
  private long bucketBytes;
  private long bucketRequests;

  /**
   * @param passing the rounds that do not count; the last is traced, unless it is also the first
   */
  Rounds(Side side, int passing) {
    this.side = side;
    this.passing = passing;
  }

  void run(int round, DistantBucket bucket, Path trace) throws IOException, InterruptedException {
    Cost.Read read = () -> side.work().run(round);
    if (round == 0 || round >= passing) {
      long sent = bucket.sentBytes();
      long asked = bucket.requests();
      timed.add(Cost.of(side, read));
      bucketBytes += round == 0 ? 0 : bucket.sentBytes() - sent;
      bucketRequests += round == 0 ? 0 : bucket.requests() - asked;
      return;
    }
    Cost.dropPageCache();
    if (round == passing - 1) {
      calls = FileCalls.of(side.programs(), trace, read);
    } else {
      read.run();
    }
  }

  Cost first() {
    return timed.getFirst();
  }

  /** In GB/s. */
  double speed() {
    return spread(Cost::gigabytesPerSecond).median();
  }

  /** In CPU-s/GB. */
  double cpu() {
    return spread(Cost::cpuSecondsPerGigabyte).median();
  }

  double perByte(Counts.Kind kind) {
    return spread(cost -> cost.perByte(kind)).median();
  }

  /** What the disk delivered or what the calls returned, whichever is more. */
  double fileReadsPerByte() {
    return Math.max(
        perByte(Counts.Kind.DISK_READ),
        (double) Objects.requireNonNull(calls).readBytes() / side.bytes());
  }

  /** What the disk took or what the calls wrote, whichever is more. */
  double fileWritesPerByte() {
    return Math.max(
        perByte(Counts.Kind.DISK_WRITTEN),
        (double) Objects.requireNonNull(calls).writtenBytes() / side.bytes());
  }

  /** What the bucket sent in all counted rounds. */
  double bucketBytes() {
    return (double) bucketBytes;
  }

  /** What the bucket was asked in the counted rounds, for each file of this size. */
  double requestsPerFile(long bytes) {
    return (double) bucketRequests * bytes / (COUNTED * side.bytes());
  }

  /** Prints the medians for files of this size. */
  void printPerFile(long bytes) {
    System.out.printf(
        Locale.ROOT,
        "%s: %,.0f files/s and %.2f ms of CPU for each%n",
        side.name(),
        speed() * 1e9 / bytes,
        cpu() * bytes / 1e6);
  }

  private Spread spread(Function<Cost, Double> figure) {
    return new Spread(timed.stream().skip(1).map(figure).toList());
  }

  void print() {
    System.out.printf(
        Locale.ROOT,
        "%-28s first round %.2f GB/s, %5.2f CPU-s/GB; counted (least/median/most) %s GB/s, %s CPU-s/GB%n",
        side.name(),
        first().gigabytesPerSecond(),
        first().cpuSecondsPerGigabyte(),
        spread(Cost::gigabytesPerSecond).format("%.2f"),
        spread(Cost::cpuSecondsPerGigabyte).format("%.2f"));
    System.out.printf(
        Locale.ROOT,
        "  for each GB: the disk read %.3f GB and wrote %.3f",
        perByte(Counts.Kind.DISK_READ),
        perByte(Counts.Kind.DISK_WRITTEN));
    if (calls != null) {
      System.out.printf(
          Locale.ROOT,
          "; calls on files read %.3f and wrote %.3f",
          (double) calls.readBytes() / side.bytes(),
          (double) calls.writtenBytes() / side.bytes());
    }
    if (!Double.isNaN(perByte(Counts.Kind.HEAP))) {
      System.out.printf(Locale.ROOT, "; heap %.4f", perByte(Counts.Kind.HEAP));
    }
    System.out.printf(
        Locale.ROOT, "; %,.0f context switches%n", perByte(Counts.Kind.SWITCHES) * 1e9);
  }
}
