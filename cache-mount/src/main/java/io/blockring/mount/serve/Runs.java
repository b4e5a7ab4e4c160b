package io.blockring.mount.serve;

import io.blockring.client.names.ListPage;
import io.blockring.mount.tree.Page;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Recognises programs that visit the entries of a directory in order, and names the entries to
 * fetch ahead. The threads of one program may overtake each other a little. Safe for many threads.
 */
final class Runs {
  private static final int MAX_RUNS = 32;
  private static final int LONGEST_STEP = 4;
  private static final int SHORTEST_RUN = 3;

  private static final class Run {
    final Page.Start page;
    int last;
    int length = 1;
    int fetchedUntil;

    Run(Page.Start page, int first) {
      this.page = page;
      this.last = first;
    }
  }

  private final int maxAhead;
  // The run that grew last is first.
  private final Deque<Run> runs = new ArrayDeque<>();

  Runs(int maxAhead) {
    this.maxAhead = maxAhead;
  }

  /** Notes a visit. Returns the entries to fetch now; a run names each entry once. */
  synchronized List<ListPage.Entry> visit(Page page, int index) {
    for (Run run : runs) {
      int step = index - run.last;
      boolean isNear =
          step > -Math.min(run.length, maxAhead)
              && (step <= LONGEST_STEP || index < run.fetchedUntil);
      if (isNear && run.page.equals(page.start())) {
        return step > 0 ? extend(run, page, index) : List.of();
      }
    }
    runs.addFirst(new Run(page.start(), index));
    if (runs.size() > MAX_RUNS) {
      runs.removeLast();
    }
    return List.of();
  }

  private List<ListPage.Entry> extend(Run run, Page page, int index) {
    runs.remove(run);
    runs.addFirst(run);
    run.last = index;
    if (++run.length < SHORTEST_RUN) {
      return List.of();
    }
    int from = Math.max(run.fetchedUntil, index + 1);
    run.fetchedUntil = index + 1 + Math.min(maxAhead, 2 * run.length);
    return page.entries(from, run.fetchedUntil);
  }
}
