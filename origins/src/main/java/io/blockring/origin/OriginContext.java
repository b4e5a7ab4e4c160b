package io.blockring.origin;

import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a node offers to a {@link Registry}.
 *
 * @param copies opens a mirror's own bucket, which the origin closes; supplies null without one
 */
public record OriginContext(Members members, Supplier<@Nullable Copies> copies) {
  /** The context of an origin outside a cluster. */
  public static final OriginContext ALONE = new OriginContext((_, _, _) -> null, () -> null);

  /** The other members, and the metadata cache that they share. */
  @FunctionalInterface
  public interface Members {
    /**
     * Carries a question to {@link Registry#answer} at the member that the ring names for it.
     *
     * @param folder the subject, with its slash; all nodes send its questions to the same member
     * @return null when the caller has to answer the question itself
     */
    byte @Nullable [] ask(String folder, byte[] question, long deadlineNanos);

    /** Gives the metadata cache all entries of a shelf, in key order. No reader can see a shelf. */
    default void keep(Digest shelf, List<ListPage.Entry> entries) {}

    /** Returns the first names of a shelf's listing, with their age; null when they are unknown. */
    default @Nullable ListPage known(Digest shelf, ListPage.Query query, long deadlineNanos) {
      return null;
    }
  }
}
