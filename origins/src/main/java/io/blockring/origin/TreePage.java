package io.blockring.origin;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page of a listing while a tree of directories is walked in key order, and tells the
 * walk what it can skip. A directory's key ends with a slash, so it sorts like all that is below.
 */
public final class TreePage {
  public final String prefix;
  public final String startAfter;
  private final ListPage.Query query;
  private final List<ListPage.Entry> entries = new ArrayList<>();
  private boolean isFull;

  public TreePage(ListPage.Query query) {
    Origin.requirePositive("maxKeys", query.maxKeys());
    this.prefix = query.prefix();
    this.query = query;
    this.startAfter = query.startAfter();
  }

  /** Returns whether a file or directory of this name, without a slash at its end, can matter. */
  public boolean mayMatter(String key) {
    boolean mayMatch = key.startsWith(prefix) || prefix.startsWith(key + "/");
    return mayMatch
        && (KeyOrder.UTF_8.compare(key + "/", startAfter) > 0 || startAfter.startsWith(key + "/"));
  }

  /** Returns whether a directory that {@link #mayMatter} can still add a name. */
  public boolean mayHoldMore(String directoryKey) {
    String name = folded(directoryKey);
    // If all of it is in one common prefix, that may be listed already, here or on a page before.
    return !isFull && (name == null || isNew(name));
  }

  /** Returns whether all that is below a directory falls into one common prefix. */
  public boolean folds(String directoryKey) {
    return folded(directoryKey) != null;
  }

  /** Adds a file, or the common prefix into which it is folded. */
  public void add(ListPage.Entry file) {
    String fold = folded(file.name());
    String name = fold == null ? file.name() : fold;
    if (!name.startsWith(prefix) || !isNew(name)) {
      return;
    }
    if (entries.size() == query.maxKeys()) {
      isFull = true;
    } else {
      entries.add(fold == null ? file : new ListPage.Entry(name, true, 0, "", 0));
    }
  }

  /** Returns the page. The walk has ended. */
  public ListPage page() {
    return new ListPage(List.copyOf(entries), isFull ? entries.getLast().name() : "");
  }

  private boolean isNew(String name) {
    return KeyOrder.UTF_8.compare(name, startAfter) > 0
        && (entries.isEmpty() || !entries.getLast().name().equals(name));
  }

  /** The common prefix that a key is folded into; null for none. */
  private @Nullable String folded(String key) {
    if (query.delimiter().isEmpty() || !key.startsWith(prefix)) {
      return null;
    }
    int at = key.indexOf(query.delimiter(), prefix.length());
    return at < 0 ? null : key.substring(0, at + query.delimiter().length());
  }
}
