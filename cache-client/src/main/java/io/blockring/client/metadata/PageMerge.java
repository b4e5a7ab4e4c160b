package io.blockring.client.metadata;

import io.blockring.client.names.Blocks;
import io.blockring.wire.v1.PageChanges;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges evidence into pages, name by name: see {@link Fact#merge}. It adds up what has changed
 * over all its merges. It belongs to one thread, but any may read {@link #emptiedFolders}.
 */
public final class PageMerge {
  /** With more changes than this, rewriting a page costs less than patching it. */
  private static final int MAX_PATCHES = 8;

  private final PageChanges.Builder changes = PageChanges.newBuilder();
  private final Collection<Page> emptied = new ConcurrentLinkedQueue<>();
  private final Collection<Replaced> replaced = new ConcurrentLinkedQueue<>();

  /** What was known of a file before it was deleted or changed. */
  public record Replaced(Folder folder, Fact fact) {}

  /** Consecutive ranges that have the same listing. */
  private record Run(String after, Span listed, List<Fact> facts) {}

  public PageChanges changes() {
    return changes.build();
  }

  /** Returns the empty listings of the folders that are absent, but may still have names. */
  public Collection<Page> emptiedFolders() {
    return emptied;
  }

  /** Returns the files of 4 MiB or more that may be deleted or changed. */
  public Collection<Replaced> replaced() {
    return replaced;
  }

  /**
   * Returns the pages that replace the given ones, each with {@link Page#MAX_FACTS} at most.
   *
   * @param known consecutive pages. Evidence beyond their range is ignored
   */
  public List<Page> into(List<Page> known, Page news) {
    Page old = known.getFirst();
    boolean isCopy =
        news.listed().equals(old.listed())
            && news.after().equals(old.after())
            && news.through().equals(old.through())
            && news.size() == old.size();
    boolean isFew = news.listed().isNever() ? news.size() <= Page.MAX_FACTS : isCopy;
    return isFew && known.size() == 1 && !old.data().getHasDoubts()
        ? patch(old, news)
        : rewrite(known, news);
  }

  /**
   * Changes only the facts that differ, because each cold file changes one fact of its page.
   * Anything but a few settled entries is left to {@link #rewrite}.
   */
  private List<Page> patch(Page old, Page news) {
    // A copy of the same listing that has another name also denies one.
    int maxFacts = news.listed().isNever() ? Page.MAX_FACTS : old.size();
    Page page = Page.of(old.data().toBuilder().clearFactsTag().build());
    List<Runnable> counts = new ArrayList<>();
    for (Fact heard : news.factsUnlike(old)) {
      Fact before = old.fact(heard.name());
      Fact now = before == null ? heard : Fact.merge(before, heard);
      // The headers of replaced details would stay in the page.
      boolean keepsDetails =
          before == null || before.details() == null || before.details().equals(now.details());
      boolean isPlain = now.isSettled() && now.entry() != null && keepsDetails;
      page = isPlain && counts.size() < MAX_PATCHES ? page.with(now) : null;
      if (page == null || page.size() > maxFacts) {
        return rewrite(List.of(old), news);
      }
      counts.add(() -> count(old.folder(), before, heard, now));
    }
    counts.forEach(Runnable::run);
    return List.of(page);
  }

  /** Merges any evidence, and encodes every fact anew. */
  List<Page> rewrite(List<Page> known, Page news) {
    List<Page> merged = new ArrayList<>();
    Run run = null;
    for (Page old : known) {
      String after = old.after();
      for (String through : cuts(old, news)) {
        boolean isNewer = news.covers(through) && news.listed().sent() > old.listed().sent();
        Span listed = isNewer ? news.listed() : old.listed();
        if (run == null || !run.listed().equals(listed)) {
          cut(run, after, news.folder(), merged);
          run = new Run(after, listed, new ArrayList<>());
        }
        merge(old, news, after, through, run);
        after = through;
      }
    }
    cut(run, known.getLast().through(), news.folder(), merged);
    return merged;
  }

  /** Returns the ends of the parts of a page that lie wholly inside or outside a new listing. */
  private static List<String> cuts(Page old, Page news) {
    List<String> cuts = new ArrayList<>();
    for (String bound : List.of(news.after(), news.through())) {
      if (!news.listed().isNever() && old.covers(bound) && !bound.equals(old.through())) {
        cuts.add(bound);
      }
    }
    cuts.add(old.through());
    return cuts;
  }

  private void merge(Page old, Page news, String after, String through, Run run) {
    Deque<Fact> ours = new ArrayDeque<>(old.facts(after, through));
    Deque<Fact> theirs = new ArrayDeque<>(news.facts(after, through));
    boolean isInNews = news.covers(through);
    while (!ours.isEmpty() || !theirs.isEmpty()) {
      String name = Folder.earlier(firstName(ours), firstName(theirs));
      Fact before = firstName(ours).equals(name) ? ours.remove() : old.absence(name);
      Fact heard =
          firstName(theirs).equals(name) ? theirs.remove() : isInNews ? news.absence(name) : null;
      heard = heard != null && mayBeFile(heard, old) ? heard.with(Fact.Trust.DOUBTED) : heard;
      Fact now =
          before == null || heard == null
              ? Objects.requireNonNull(before == null ? heard : before)
              : Fact.merge(before, heard);
      if (heard != null) {
        count(old.folder(), before, heard, now);
      }
      boolean isImplied =
          now.entry() == null && now.isSettled() && now.span().sent() <= run.listed().sent();
      if (!isImplied) {
        run.facts().add(now);
      }
    }
  }

  /** MinIO lists a file as a folder while it deletes it. That answer may follow the write's end. */
  private static boolean mayBeFile(Fact heard, Page old) {
    String name = heard.name();
    boolean isFolder = heard.entry() != null && old.folder().isChild(name);
    Fact file = isFolder ? old.fact(name.substring(0, name.length() - 1)) : null;
    return file != null && !file.isSettled() && file.span().sent() > heard.span().sent();
  }

  private static String firstName(Deque<Fact> facts) {
    return facts.isEmpty() ? Folder.END : facts.getFirst().name();
  }

  private void count(Folder folder, @Nullable Fact before, Fact heard, Fact now) {
    boolean isKnown = before != null && before.hasValue();
    boolean wasThere = before != null && before.entry() != null;
    boolean isOther = before == null || !now.agreesWith(before);
    if (isKnown && (isOther || (before != null && before.isSettled() && !now.isSettled()))) {
      changes.setContradicted(changes.getContradicted() + 1);
    }
    if (isOther
        && before != null
        && before.entry() != null
        && before.entry().size() >= Blocks.DEFAULT_BLOCK_BYTES) {
      replaced.add(new Replaced(folder, before));
    }
    if (folder.isChild(now.name())) {
      // A doubt or a late answer may have left names in a folder that was never known here.
      boolean mayHaveNames =
          wasThere || heard.entry() != null || (before != null && !before.isSettled());
      Fact absent = now.isSettled() ? now : heard;
      if (mayHaveNames && absent.entry() == null && absent.isSettled()) {
        Folder gone = new Folder(folder.volume(), now.name());
        emptied.add(Page.of(gone, "", Folder.END, absent.span(), List.of()));
      }
    } else if (!isOther || !now.hasValue()) {
      return;
    } else if (now.entry() == null) {
      changes.setDeleted(changes.getDeleted() + (wasThere ? 1 : 0));
    } else if (wasThere) {
      changes.setChanged(changes.getChanged() + 1);
    } else {
      changes.setAdded(changes.getAdded() + 1);
    }
  }

  /** Cuts a run into pages of equal size, so that an unchanged listing gives the same pages. */
  private static void cut(@Nullable Run run, String through, Folder folder, List<Page> pages) {
    if (run == null) {
      return;
    }
    int size = run.facts().size();
    int count = Math.max(1, Math.ceilDiv(size, Page.MAX_FACTS));
    String after = run.after();
    for (long i = 1; i <= count; i++) {
      List<Fact> part =
          run.facts().subList((int) ((i - 1) * size / count), (int) (i * size / count));
      String end = i == count ? through : part.getLast().name();
      pages.add(Page.of(folder, after, end, run.listed(), part));
      after = end;
    }
  }
}
