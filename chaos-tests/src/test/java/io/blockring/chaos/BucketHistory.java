package io.blockring.chaos;

import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.SampleFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Records what each name of a bucket was when, and judges what an observer saw. A name is a key, or
 * a folder with its slash. A folder is present while a key lies below it.
 *
 * <p>Every doubt counts for the observer, so a slow machine causes no false alarm. A state lasts
 * from before its change began until after the next change ended. An answer that fits several
 * states is taken for the oldest one that the promises allow. One thread at a time may use this.
 */
final class BucketHistory {
  private static final long ALWAYS = Long.MIN_VALUE;
  private static final long FOR_EVER = Long.MAX_VALUE;
  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * What an answer says about one name.
   *
   * @param size in bytes; null when the answer does not say
   * @param etag null when the answer does not say
   */
  record Sight(String name, boolean isPresent, @Nullable Long size, @Nullable String etag) {
    static Sight absent(String name) {
      return new Sight(name, false, null, null);
    }

    static Sight present(String name) {
      return new Sight(name, true, null, null);
    }

    static Sight of(SampleFile file) {
      return new Sight(file.path(), true, file.size(), GeneratedBucket.etag(file));
    }

    boolean fits(Sight truth) {
      return isPresent == truth.isPresent
          && (size == null || size.equals(truth.size))
          && (etag == null || etag.equals(truth.etag));
    }

    @Override
    public String toString() {
      return (isPresent ? "present" : "absent")
          + (size == null ? "" : " with " + size + " bytes")
          + (etag == null ? "" : " as " + etag);
    }
  }

  /** One request of an observer, and all that its answer says. */
  record Answer(String request, long beganNanos, long endedNanos, List<Sight> sights) {}

  /**
   * The result for one observer.
   *
   * @param changesSeen how often the observer moved on to a later state of a name
   */
  record Verdict(List<String> problems, int changesSeen) {}

  private record State(Sight truth, long fromNanos, long untilNanos) {}

  /** An observer has reached this state of a name, or a later one, with this answer. */
  private record Reached(int state, Answer answer) {}

  private final Map<String, List<State>> states = new HashMap<>();
  private final NavigableSet<String> keys = new TreeSet<>();
  private final LongSupplier nanos;

  BucketHistory(List<SampleFile> first, LongSupplier nanos) {
    this.nanos = nanos;
    for (SampleFile file : first) {
      keys.add(file.path());
      states.put(file.path(), unchanged(Sight.of(file)));
      foldersOf(file.path()).forEach(name -> states.put(name, unchanged(Sight.present(name))));
    }
  }

  /** Returns the folders above a key, from the top down, without the root. */
  static List<String> foldersOf(String key) {
    List<String> folders = new ArrayList<>();
    for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
      folders.add(key.substring(0, slash + 1));
    }
    return folders;
  }

  /** Runs a change that gives one key its next state, and records it. */
  void change(Sight next, Runnable change) {
    long began = nanos.getAsLong();
    change.run();
    long ended = nanos.getAsLong();
    if (next.isPresent()) {
      keys.add(next.name());
    } else {
      keys.remove(next.name());
    }
    append(next, began, ended);
    for (String folder : foldersOf(next.name())) {
      String below = keys.ceiling(folder);
      boolean isPresent = below != null && below.startsWith(folder);
      append(isPresent ? Sight.present(folder) : Sight.absent(folder), began, ended);
    }
  }

  /**
   * Checks that each answer was true at some time between {@code freshness} before its request and
   * its end (promise 1), and that no answer goes back behind an earlier one (promise 4).
   *
   * @param answers in their order; each request began after the one before had ended
   * @param isBehindKernel whether a kernel repeats answers. Its timeouts start when a reply
   *     arrives, so they end later by as much as that request took
   */
  Verdict judge(List<Answer> answers, Duration freshness, boolean isBehindKernel) {
    List<String> problems = new ArrayList<>();
    Map<String, Reached> reached = new HashMap<>();
    int changesSeen = 0;
    for (int i = 0; i < answers.size(); i++) {
      Answer answer = answers.get(i);
      long since = answer.beganNanos() - freshness.toNanos();
      long oldest =
          isBehindKernel ? since - longestEndedSince(answers.subList(0, i), since) : since;
      for (Sight sight : answer.sights()) {
        Reached before = reached.get(sight.name());
        int floor = before == null ? 0 : before.state();
        int state = firstFitting(sight, floor, oldest, answer.endedNanos());
        if (state > floor) {
          reached.put(sight.name(), new Reached(state, answer));
          changesSeen++;
        } else if (state < 0) {
          boolean isFresh = firstFitting(sight, 0, oldest, answer.endedNanos()) >= 0;
          problems.add(problem(sight, answer, isFresh ? before : null));
        }
      }
    }
    return new Verdict(problems, changesSeen);
  }

  private static long longestEndedSince(List<Answer> earlier, long sinceNanos) {
    return earlier.reversed().stream()
        .takeWhile(answer -> answer.endedNanos() >= sinceNanos)
        .mapToLong(answer -> answer.endedNanos() - answer.beganNanos())
        .max()
        .orElse(0);
  }

  /** Returns -1 when no state from {@code floor} on fits the sight and touches the interval. */
  private int firstFitting(Sight sight, int floor, long fromNanos, long untilNanos) {
    List<State> all = statesOf(sight.name());
    for (int i = floor; i < all.size(); i++) {
      State state = all.get(i);
      if (state.untilNanos() >= fromNanos
          && state.fromNanos() <= untilNanos
          && sight.fits(state.truth())) {
        return i;
      }
    }
    return -1;
  }

  private String problem(Sight sight, Answer answer, @Nullable Reached passed) {
    long zero = answer.beganNanos();
    StringBuilder text = new StringBuilder(passed == null ? "promise 1: " : "promise 4: ");
    text.append(answer.request()).append(" shows ").append(sight.name()).append(' ').append(sight);
    text.append(" (0 to ").append((answer.endedNanos() - zero) / NANOS_PER_MILLI).append(" ms)");
    if (passed != null) {
      text.append(
          ", after %s showed it %s (at %d ms)"
              .formatted(
                  passed.answer().request(),
                  statesOf(sight.name()).get(passed.state()).truth(),
                  (passed.answer().beganNanos() - zero) / NANOS_PER_MILLI));
    }
    text.append(". In the bucket it was");
    for (State state : statesOf(sight.name())) {
      if (state.fromNanos() == ALWAYS) {
        text.append(" at first ").append(state.truth());
      } else if (state.fromNanos() <= answer.endedNanos()) {
        long millis = (state.fromNanos() - zero) / NANOS_PER_MILLI;
        text.append(", from ").append(millis).append(" ms ").append(state.truth());
      }
    }
    return text.toString();
  }

  private void append(Sight next, long beganNanos, long endedNanos) {
    List<State> all = statesOf(next.name());
    State last = all.getLast();
    if (!last.truth().equals(next)) {
      all.set(all.size() - 1, new State(last.truth(), last.fromNanos(), endedNanos));
      all.add(new State(next, beganNanos, FOR_EVER));
    }
  }

  private List<State> statesOf(String name) {
    return states.computeIfAbsent(name, _ -> unchanged(Sight.absent(name)));
  }

  private static List<State> unchanged(Sight truth) {
    return new ArrayList<>(List.of(new State(truth, ALWAYS, FOR_EVER)));
  }
}
