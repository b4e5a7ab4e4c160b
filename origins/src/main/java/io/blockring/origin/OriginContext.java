package io.blockring.origin;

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

  /** Carries a question to {@link Registry#answer} at the member that the ring names for it. */
  @FunctionalInterface
  public interface Members {
    /**
     * @param folder the subject, with its slash; all nodes send its questions to the same member
     * @return null when the caller has to answer the question itself
     */
    byte @Nullable [] ask(String folder, byte[] question, long deadlineNanos);
  }
}
