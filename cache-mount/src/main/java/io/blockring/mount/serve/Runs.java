package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;

/**
 * Recognises programs that visit the names of a folder in order, and says which entries to fetch
 * ahead. Each run expects the names that follow its last one. The threads of one program may
 * overtake each other a little. Safe for many threads.
 */
final class Runs {
  private static final int MAX_RUNS = 32;
  private static final int LONGEST_STEP = 4;
  private static final int SHORTEST_RUN = 3;

  /** A run fetches about this much ahead, if its next files are like its last. */
  static final int MAX_AHEAD_BYTES = 4 << 20;

  /** After this many visits without a run, reads look shuffled, and few visits begin a run. */
  private static final int SHUFFLED_AFTER = 64;

  private static final int VISITS_PER_TRY = 16;

  /** A run of this length is worth a listing. */
  private static final int LONG_RUN = 16;

  /** An expected name. The first name of its run has the index 0. */
  private record Place(Run run, long index, ListPage.Entry entry) {}

  private static final class Run {
    final VolumeInfo volume;
    final Deque<Place> places = new ArrayDeque<>();
    String lastKnownName;
    String listedAfter = "";
    long lastKnown;
    long lastVisited;
    long lastFetched;
    long length = 1;

    Run(VolumeInfo volume, String first) {
      this.volume = volume;
      this.lastKnownName = first;
    }
  }

  private final Lookups lookups;
  private final int maxAhead;

  // The run that grew last is last.
  @GuardedBy("this")
  private final SequencedSet<Run> runs = new LinkedHashSet<>();

  @GuardedBy("this")
  private final Map<String, Place> expected = new HashMap<>();

  @GuardedBy("this")
  private long strayVisits;

  Runs(Lookups lookups, int maxAhead) {
    this.lookups = lookups;
    this.maxAhead = maxAhead;
  }

  /**
   * Notes a visit, without blocking. Returns the entries to fetch now; a run names each entry once.
   *
   * @param name a key, or the prefix of a folder
   */
  synchronized List<ListPage.Entry> visit(VolumeInfo volume, String name) {
    Place place = expected.remove(name);
    if (place != null && place.run().volume.id().equals(volume.id())) {
      return place.index() > place.run().lastVisited ? extend(place) : List.of();
    }
    if (++strayVisits <= SHUFFLED_AFTER || strayVisits % VISITS_PER_TRY == 0) {
      Run run = new Run(volume, name);
      runs.addLast(run);
      expect(run, LONGEST_STEP);
      if (runs.size() > MAX_RUNS) {
        for (Place old : runs.removeFirst().places) {
          expected.remove(old.entry().name(), old);
        }
      }
    }
    return List.of();
  }

  @GuardedBy("this")
  private List<ListPage.Entry> extend(Place visited) {
    Run run = visited.run();
    runs.addLast(run);
    run.lastVisited = visited.index();
    while (run.places.getFirst().index() < run.lastVisited - maxAhead) {
      Place old = run.places.removeFirst();
      expected.remove(old.entry().name(), old);
    }
    if (++run.length < SHORTEST_RUN) {
      expect(run, run.lastVisited + LONGEST_STEP);
      return List.of();
    }
    strayVisits = 0;
    long fitting = Math.max(LONGEST_STEP, MAX_AHEAD_BYTES / Math.max(1, visited.entry().size()));
    expect(run, run.lastVisited + Math.min(Math.min(maxAhead, fitting), 2 * run.length));
    long last = Math.max(run.lastVisited, run.lastFetched);
    List<ListPage.Entry> ahead =
        run.places.stream().filter(place -> place.index() > last).map(Place::entry).toList();
    run.lastFetched = run.lastKnown;
    return ahead;
  }

  /** Learns the names up to an index. Where the copies end, a long run has the folder listed on. */
  @GuardedBy("this")
  private void expect(Run run, long index) {
    if (run.lastKnown >= index) {
      return;
    }
    int count = (int) (index - run.lastKnown);
    for (ListPage.Entry entry : lookups.folders.following(run.volume, run.lastKnownName, count)) {
      Place place = new Place(run, ++run.lastKnown, entry);
      run.places.addLast(place);
      run.lastKnownName = entry.name();
      expected.put(entry.name(), place);
    }
    String name = run.lastKnownName;
    if (run.lastKnown < index && run.length >= LONG_RUN && !name.equals(run.listedAfter)) {
      run.listedAfter = name;
      lookups.listAhead(run.volume, Folder.ofName(run.volume.id(), name).prefix(), name);
    }
  }
}
