package io.blockring.mount.serve;

import io.blockring.client.origin.ListPage;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The names of an open directory, numbered from 0, page by page: only one page is kept. Going back
 * starts the listing again. Used by one thread at a time.
 */
final class DirectoryStream {
  private final @Nullable Directories source;
  private final Inode.@Nullable Directory directory;
  private @Nullable Children rules;
  private List<Children.Child> page = List.of();
  private long pageStart;
  private String startAfter = "";
  private boolean isLastPage;
  private boolean isFromBucket = true;
  // Every name so far; null once there are too many to remember, or the listing is handed over.
  private @Nullable Map<String, Children.Child> all;

  DirectoryStream(Directories source, Inode.Directory directory) {
    this.source = source;
    this.directory = directory;
    rewind();
  }

  /** Over names that are known already: the cluster is never asked. */
  DirectoryStream(List<Children.Child> names) {
    this.source = null;
    this.directory = null;
    this.page = names;
    this.isLastPage = true;
  }

  /** Returns null after the last. */
  Children.@Nullable Child get(long number, ReadScope scope) throws ErrnoException {
    if (number < pageStart) {
      rewind();
    }
    while (number >= pageStart + page.size()) {
      if (isLastPage) {
        return null;
      }
      next(scope);
    }
    return page.get((int) (number - pageStart));
  }

  private void rewind() {
    if (directory != null) {
      rules = new Children(directory.prefix());
      all = new LinkedHashMap<>();
      page = List.of();
      pageStart = 0;
      startAfter = "";
      isLastPage = false;
    }
  }

  private void next(ReadScope scope) throws ErrnoException {
    if (source == null || directory == null || rules == null) {
      isLastPage = true;
      return;
    }
    ListPage listed = source.page(directory, startAfter, scope);
    pageStart += page.size();
    page = rules.of(listed);
    for (Children.Child child : page) {
      source.seen(directory, child.name(), child);
    }
    isFromBucket &= listed.asOfEpochMillis() == 0;
    startAfter = listed.nextStartAfter();
    isLastPage = listed.isLast();
    page.forEach(this::remember);
    if (isLastPage && all != null) {
      source.remember(directory, new Directories.Listing(all, isFromBucket));
      all = null;
    }
  }

  private void remember(Children.Child child) {
    if (all != null) {
      all.put(child.name(), child);
      if (all.size() > Directories.MOST_REMEMBERED) {
        all = null;
      }
    }
  }
}
