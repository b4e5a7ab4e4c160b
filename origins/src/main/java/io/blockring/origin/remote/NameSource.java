package io.blockring.origin.remote;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store's own listing: names in batches, in the store's order, continued by opaque cursors. */
public interface NameSource {
  /**
   * What a caller lists.
   *
   * @param startAfter empty, or the name after which the caller wants names
   */
  record Query(String prefix, String delimiter, String startAfter) {
    /** Returns the same query from another name on. */
    public Query after(String name) {
      return new Query(prefix, delimiter, name);
    }

    /** Returns whether the start is a common prefix, so the page begins after everything in it. */
    public boolean isStartFolded() {
      int at = startAfter.indexOf(delimiter, prefix.length());
      return !delimiter.isEmpty()
          && startAfter.startsWith(prefix)
          && at >= 0
          && at == startAfter.length() - delimiter.length();
    }

    boolean wantsAnyName() {
      return delimiter.equals(ListPage.ANY_NAME) && startAfter.isEmpty();
    }

    boolean isAfterStart(String name) {
      return KeyOrder.UTF_8.compare(name, startAfter) > 0;
    }
  }

  /**
   * One answer of the store. Objects and common prefixes each keep the store's order.
   *
   * @param nextCursor where the next batch begins; null after the last batch
   */
  record Batch(List<ListPage.Entry> entries, @Nullable String nextCursor) {}

  /** Returns the method and the address of a listing, for messages. */
  String what(Query query);

  /**
   * Asks the store for one batch.
   *
   * @param cursor empty for the first batch, else the {@link Batch#nextCursor} of the one before
   */
  Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos) throws OriginException;
}
