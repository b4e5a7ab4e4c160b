package io.blockring.chaos;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Judges what writers were told and what readers saw against the bucket's log of commits. It is a
 * pure function of these three, whose times come from one clock.
 *
 * <p>The log gives each key a line of states, which begins with its absence. A read must show a
 * state that was committed before the read ended. That state must not lie before one that was due
 * when the read began, nor before one that the same node or mount had shown by then. A folder may
 * be present if one of its keys may be present, and absent if all of them may be absent.
 *
 * <p>Every doubt counts for the cluster, so a slow machine causes no false alarm. An answer that
 * fits several states is taken for the oldest one that is allowed.
 */
final class WriteHistory {
  /**
   * A commit that nobody acknowledged is due this long after it happened and its writer gave up.
   * Readers may share an answer of the bucket that is under way.
   */
  static final Duration UNKNOWN_OUTCOME_GRACE = Duration.ofSeconds(2);

  private static final int STATES_SHOWN_AROUND = 2;

  /** The bucket gave a key this state. */
  record Commit(Sight state, long nanos) {}

  /** What a writer was told. */
  enum Outcome {
    ACKNOWLEDGED,
    /** The node said that nothing was written. */
    REFUSED,
    /**
     * Another writer has changed the key or its folder first. An earlier step may have happened.
     */
    OVERTAKEN,
    UNKNOWN
  }

  /**
   * One write at one node.
   *
   * @param answer its sights are the states that the write asks for. No other write asks for the
   *     same version
   * @param detail the error that the writer got; empty for none
   */
  record Write(String place, Answer answer, Outcome outcome, String detail) {}

  /**
   * One read at a node or a mount.
   *
   * @param wrong what was wrong with its bytes; null for nothing
   */
  record Read(String place, String volume, Answer answer, @Nullable String wrong) {}

  /** The ways to break the promise. */
  enum Kind {
    STALE_AFTER_ACKNOWLEDGED_WRITE,
    STALE_AFTER_UNKNOWN_OUTCOME,
    WENT_BACK,
    NEVER_TRUE,
    WRONG_BYTES,
    LOST_WRITE,
    REFUSED_BUT_WRITTEN
  }

  /** One request that broke the promise. The text has all that is known about its key. */
  record Anomaly(Kind kind, String place, long beganNanos, String text) {}

  /** One state of a key, and from when on no new read may show an earlier one. */
  private static final class State {
    final Commit commit;
    long acknowledgedNanos = Long.MAX_VALUE;
    long settledNanos = Long.MAX_VALUE;

    State(Commit commit) {
      this.commit = commit;
    }
  }

  /** A place has shown this state of a key, or a later one, by the end of this read. */
  private record Shown(int state, Read read) {}

  private final NavigableMap<String, List<State>> lines = new TreeMap<>();
  private final Map<String, List<Write>> writesByKey = new HashMap<>();

  /** This holds, for each place and key, what was shown by which time. */
  private final Map<List<String>, NavigableMap<Long, Shown>> shown = new HashMap<>();

  private final List<Anomaly> anomalies = new ArrayList<>();
  private final LongFunction<String> clock;

  private WriteHistory(LongFunction<String> clock) {
    this.clock = clock;
  }

  /**
   * Returns the anomalies, at most one for each read.
   *
   * @param log in its order; the bucket was empty before
   * @param clock writes a time for people
   */
  static List<Anomaly> judge(
      List<Commit> log, List<Write> writes, List<Read> reads, LongFunction<String> clock) {
    WriteHistory history = new WriteHistory(clock);
    log.forEach(commit -> history.line(commit.state().name()).add(new State(commit)));
    for (Write write : writes) {
      for (Sight wanted : write.answer().sights()) {
        history.writesByKey.computeIfAbsent(wanted.name(), _ -> new ArrayList<>()).add(write);
      }
    }
    writes.forEach(write -> write.answer().sights().forEach(each -> history.check(write, each)));
    history.lines.values().forEach(line -> line.stream().skip(1).forEach(history::settle));
    reads.stream()
        .sorted(Comparator.comparingLong(read -> read.answer().endedNanos()))
        .forEach(history::check);
    return history.anomalies;
  }

  private void check(Write write, Sight wanted) {
    Answer answer = write.answer();
    Optional<State> committed =
        line(wanted.name()).stream().filter(state -> isOf(write, state.commit)).findFirst();
    Kind kind = null;
    if (write.outcome() == Outcome.ACKNOWLEDGED) {
      State state = committed.orElse(null);
      if (state == null || state.commit.nanos() > answer.endedNanos()) {
        kind = Kind.LOST_WRITE;
      } else {
        state.acknowledgedNanos = Math.min(state.acknowledgedNanos, answer.endedNanos());
      }
    } else if (write.outcome() == Outcome.REFUSED && wanted.isPresent() && committed.isPresent()) {
      kind = Kind.REFUSED_BUT_WRITTEN;
    }
    if (kind != null) {
      String text = describe(write) + " wanted " + wanted + around(wanted, answer);
      anomalies.add(new Anomaly(kind, write.place(), answer.beganNanos(), text));
    }
  }

  /** Whether the write may have caused the commit. Deletions cannot be told apart. */
  private static boolean isOf(Write write, Commit commit) {
    return write.answer().beganNanos() <= commit.nanos()
        && write.answer().sights().contains(commit.state());
  }

  private List<Write> writesOf(Commit commit) {
    return writesByKey.getOrDefault(commit.state().name(), List.of()).stream()
        .filter(write -> isOf(write, commit))
        .toList();
  }

  private void settle(State state) {
    long last = state.commit.nanos();
    for (Write write : writesOf(state.commit)) {
      last = Math.max(last, write.answer().endedNanos());
    }
    state.settledNanos = last + UNKNOWN_OUTCOME_GRACE.toNanos();
  }

  private void check(Read read) {
    if (read.wrong() != null) {
      report(Kind.WRONG_BYTES, read, ": " + read.wrong());
      return;
    }
    for (Sight sight : read.answer().sights()) {
      boolean isFolder = sight.name().endsWith("/");
      if (!(isFolder ? checkFolder(read, sight) : checkKey(read, sight, sight))) {
        return;
      }
    }
  }

  private boolean checkFolder(Read read, Sight folder) {
    Set<String> keys = lines.subMap(folder.name(), folder.name() + Character.MAX_VALUE).keySet();
    if (!folder.isPresent()) {
      return keys.stream().allMatch(key -> checkKey(read, folder, Sight.absent(key)));
    }
    // The key that comes nearest to explaining the folder tells the kind of anomaly.
    Sight nearest = null;
    Kind mildest = Kind.NEVER_TRUE;
    for (String key : keys) {
      Kind kind = fault(read, Sight.present(key));
      if (kind == null) {
        return true;
      }
      if (kind != Kind.NEVER_TRUE && (nearest == null || kind.compareTo(mildest) > 0)) {
        nearest = Sight.present(key);
        mildest = kind;
      }
    }
    String known = nearest == null ? "" : around(nearest, read.answer());
    report(mildest, read, " shows " + folder.name() + " " + folder + known);
    return false;
  }

  /**
   * Reports an anomaly and returns false, or notes what the place has shown.
   *
   * @param said what the answer says: the sight itself, or the absence of a folder above it
   */
  private boolean checkKey(Read read, Sight said, Sight sight) {
    Kind kind = fault(read, sight);
    if (kind != null) {
      Shown before = shownBefore(read, sight);
      String earlier =
          kind == Kind.WENT_BACK && before != null
              ? ", after %s showed %s"
                  .formatted(
                      describe(before.read()),
                      line(sight.name()).get(before.state()).commit.state())
              : "";
      report(
          kind,
          read,
          " shows " + said.name() + " " + said + earlier + around(sight, read.answer()));
      return false;
    }
    int state = firstFitting(read, sight, floor(read, sight));
    NavigableMap<Long, Shown> byTime = shownAt(read, sight);
    if (state > (byTime.isEmpty() ? 0 : byTime.lastEntry().getValue().state())) {
      byTime.put(read.answer().endedNanos(), new Shown(state, read));
    }
    return true;
  }

  /** Returns null if the read may show this. */
  private @Nullable Kind fault(Read read, Sight sight) {
    if (firstFitting(read, sight, floor(read, sight)) >= 0) {
      return null;
    }
    if (firstFitting(read, sight, 0) < 0) {
      return Kind.NEVER_TRUE;
    }
    if (firstFitting(read, sight, lastDue(read, sight, state -> state.acknowledgedNanos)) < 0) {
      return Kind.STALE_AFTER_ACKNOWLEDGED_WRITE;
    }
    return firstFitting(read, sight, lastDue(read, sight, state -> state.settledNanos)) < 0
        ? Kind.STALE_AFTER_UNKNOWN_OUTCOME
        : Kind.WENT_BACK;
  }

  /** Returns the oldest state that the read may show. */
  private int floor(Read read, Sight sight) {
    Shown before = shownBefore(read, sight);
    return Math.max(
        before == null ? 0 : before.state(),
        lastDue(read, sight, state -> Math.min(state.acknowledgedNanos, state.settledNanos)));
  }

  private int lastDue(Read read, Sight sight, ToLongFunction<State> dueNanos) {
    List<State> line = line(sight.name());
    int last = line.size() - 1;
    while (last > 0 && dueNanos.applyAsLong(line.get(last)) >= read.answer().beganNanos()) {
      last--;
    }
    return last;
  }

  /** Returns -1 if no state from {@code floor} on fits and was committed before the read ended. */
  private int firstFitting(Read read, Sight sight, int floor) {
    List<State> line = line(sight.name());
    for (int i = floor; i < line.size(); i++) {
      Commit commit = line.get(i).commit;
      if (commit.nanos() <= read.answer().endedNanos() && sight.fits(commit.state())) {
        return i;
      }
    }
    return -1;
  }

  private @Nullable Shown shownBefore(Read read, Sight sight) {
    Map.Entry<Long, Shown> entry = shownAt(read, sight).lowerEntry(read.answer().beganNanos());
    return entry == null ? null : entry.getValue();
  }

  private NavigableMap<Long, Shown> shownAt(Read read, Sight sight) {
    return shown.computeIfAbsent(List.of(read.place(), sight.name()), _ -> new TreeMap<>());
  }

  private List<State> line(String key) {
    return lines.computeIfAbsent(
        key,
        _ -> new ArrayList<>(List.of(new State(new Commit(Sight.absent(key), Long.MIN_VALUE)))));
  }

  private void report(Kind kind, Read read, String text) {
    anomalies.add(
        new Anomaly(kind, read.place(), read.answer().beganNanos(), describe(read) + text));
  }

  /** Lists the key's commits with their writes, from the last that fits until after the request. */
  private String around(Sight sight, Answer answer) {
    List<State> line = line(sight.name());
    int last = 0;
    int fitting = -1;
    for (int i = 0; i < line.size() && line.get(i).commit.nanos() <= answer.endedNanos(); i++) {
      last = i;
      fitting = sight.fits(line.get(i).commit.state()) ? i : fitting;
    }
    StringBuilder text = new StringBuilder("\n  The bucket's log of " + sight.name() + ":");
    for (int i = 0; i < line.size(); i++) {
      Commit commit = line.get(i).commit;
      boolean isNearSight = fitting >= 0 && i >= fitting && i <= fitting + STATES_SHOWN_AROUND;
      if (isNearSight || Math.abs(i - last) <= STATES_SHOWN_AROUND) {
        String time = i == 0 ? "at first" : clock.apply(commit.nanos());
        text.append("\n    %d. %s %s".formatted(i, time, commit.state()));
        writesOf(commit).stream()
            .max(Comparator.comparingLong(write -> write.answer().beganNanos()))
            .ifPresent(write -> text.append(", by ").append(describe(write)));
      }
    }
    return text.toString();
  }

  private String describe(Read read) {
    return describe(read.answer(), read.place()) + " in /" + read.volume();
  }

  private String describe(Write write) {
    return (describe(write.answer(), write.place()) + " " + write.outcome() + " " + write.detail())
        .strip();
  }

  private String describe(Answer answer, String place) {
    return "%s at %s (%s to %s)"
        .formatted(
            answer.request(),
            place,
            clock.apply(answer.beganNanos()),
            clock.apply(answer.endedNanos()));
  }
}
