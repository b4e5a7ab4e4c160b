package io.blockring.chaos;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.Nemesis.Played;
import io.blockring.chaos.WriteHistory.Anomaly;
import io.blockring.chaos.WriteHistory.Outcome;
import io.blockring.chaos.WriteHistory.Read;
import io.blockring.chaos.WriteHistory.Write;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Has a finished run judged, and puts the result into words. Times are UTC, as in the logs. */
final class HistoryReport {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final String ROW = "%-21s %6s %8s %7s %8s %15s %17s %9s%n";

  private final Instant zero = Instant.now().minusNanos(System.nanoTime());
  private final List<Played> faults;
  private final List<Write> writes = new ArrayList<>();
  private final List<Read> reads = new ArrayList<>();
  private final List<Anomaly> anomalies = new ArrayList<>();

  HistoryReport(List<Round> rounds, LoggedBucket bucket, List<Played> faults) {
    this.faults = faults;
    for (Round round : rounds) {
      List<Write> written = List.copyOf(round.writes);
      List<Read> read = List.copyOf(round.reads);
      writes.addAll(written);
      reads.addAll(read);
      String prefix = Workload.PREFIX + round.folder();
      for (Anomaly found : WriteHistory.judge(bucket.log(prefix), written, read, this::time)) {
        String text = "below " + round.folder() + ", " + found.text();
        anomalies.add(new Anomaly(found.kind(), found.place(), found.beganNanos(), text));
      }
    }
    anomalies.sort(Comparator.comparingLong(Anomaly::beganNanos));
  }

  List<String> anomalies() {
    return anomalies.stream().map(this::describe).toList();
  }

  /** Returns the first anomaly of each kind at each place under each fault. */
  List<String> firstAnomalies() {
    Set<List<Object>> seen = new HashSet<>();
    return anomalies.stream()
        .filter(each -> seen.add(List.of(each.kind(), each.place(), lastFault(each.beganNanos()))))
        .map(this::describe)
        .toList();
  }

  /** Returns the writes that failed at one node because another node stopped or died. */
  List<String> needlessFailures() {
    return faults.stream()
        .filter(fault -> fault.kind().failsNoOtherWrite())
        .flatMap(fault -> writes(List.of(fault), false).stream())
        .filter(write ->
            write.outcome() != Outcome.ACKNOWLEDGED && write.outcome() != Outcome.OVERTAKEN)
        .map(this::describe)
        .toList();
  }

  List<String> failedWrites() {
    return writes.stream()
        .filter(write -> write.outcome() != Outcome.ACKNOWLEDGED)
        .sorted(Comparator.comparingLong(write -> write.answer().endedNanos()))
        .map(this::describe)
        .toList();
  }

  List<String> faults() {
    return faults.stream().map(this::describe).toList();
  }

  /** Returns the totals, and a row for each kind of fault. */
  String summary() {
    StringBuilder text = new StringBuilder();
    text.append(
        "%d faults, %d answered reads, %d acknowledged writes, %d anomalies %s%n"
            .formatted(
                faults.size(),
                reads.stream().filter(HistoryReport::isAnswered).count(),
                writes.size() - failed(writes),
                anomalies.size(),
                anomalies.stream()
                    .collect(
                        Collectors.groupingBy(
                            Anomaly::kind, TreeMap::new, Collectors.counting()))));
    Map<String, Long> byPlace =
        writes.stream()
            .filter(write -> write.outcome() == Outcome.ACKNOWLEDGED)
            .collect(Collectors.groupingBy(Write::place, TreeMap::new, Collectors.counting()));
    text.append("The acknowledged writes were at ").append(byPlace).append(".\n");
    text.append("Failed writes and their longest wait are given for the victims | the others.\n");
    text.append(
        ROW.formatted(
            "fault", "times", "reads", "failed", "writes", "failed", "longest wait", "anomalies"));
    faults.stream()
        .collect(Collectors.groupingBy(Played::kind, TreeMap::new, Collectors.toList()))
        .forEach((kind, played) -> text.append(row(kind, played)));
    return text.toString();
  }

  private String row(Nemesis.Kind kind, List<Played> played) {
    List<Read> under =
        reads.stream()
            .filter(read -> played.stream().anyMatch(fault -> endsUnder(fault, read.answer())))
            .toList();
    List<Write> atVictims = writes(played, true);
    List<Write> elsewhere = writes(played, false);
    return ROW.formatted(
        kind,
        played.size(),
        under.size(),
        under.stream().filter(read -> !isAnswered(read)).count(),
        atVictims.size() + elsewhere.size(),
        failed(atVictims) + " | " + failed(elsewhere),
        longest(atVictims) + " | " + longest(elsewhere),
        anomalies.stream()
            .flatMap(anomaly -> lastFault(anomaly.beganNanos()).stream())
            .filter(played::contains)
            .count());
  }

  private List<Write> writes(List<Played> played, boolean isAtVictim) {
    return played.stream()
        .flatMap(fault ->
            writes.stream()
                .filter(write -> endsUnder(fault, write.answer()))
                .filter(write -> fault.victims().contains(write.place()) == isAtVictim))
        .toList();
  }

  private static boolean endsUnder(Played fault, Answer answer) {
    return answer.endedNanos() >= fault.beganNanos() && answer.endedNanos() <= fault.endedNanos();
  }

  private static boolean isAnswered(Read read) {
    return !read.answer().sights().isEmpty();
  }

  private static long failed(List<Write> some) {
    return some.stream().filter(write -> write.outcome() != Outcome.ACKNOWLEDGED).count();
  }

  private static String longest(List<Write> some) {
    long nanos =
        some.stream()
            .mapToLong(write -> write.answer().endedNanos() - write.answer().beganNanos())
            .max()
            .orElse(0);
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }

  private Optional<Played> lastFault(long nanos) {
    return faults.reversed().stream().filter(fault -> fault.beganNanos() <= nanos).findFirst();
  }

  private String describe(Anomaly anomaly) {
    return "%s: %s%n  The last fault: %s"
        .formatted(anomaly.kind(), anomaly.text(), describeLastFault(anomaly.beganNanos()));
  }

  private String describe(Write write) {
    Answer answer = write.answer();
    return "%s of %s at %s (%s to %s): %s. The last fault: %s"
        .formatted(
            answer.request(),
            answer.sights().getFirst().name(),
            write.place(),
            time(answer.beganNanos()),
            time(answer.endedNanos()),
            write.detail(),
            describeLastFault(answer.endedNanos()));
  }

  private String describeLastFault(long nanos) {
    return lastFault(nanos).map(this::describe).orElse("none");
  }

  private String describe(Played fault) {
    return "%s %s from %s to %s, recovered at %s"
        .formatted(
            fault.kind(),
            fault.victims(),
            time(fault.beganNanos()),
            time(fault.healedNanos()),
            time(fault.endedNanos()));
  }

  private String time(long nanos) {
    return TIME.format(zero.plusNanos(nanos));
  }
}
