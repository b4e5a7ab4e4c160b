package io.blockring.origin;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * An origin as a tier: ranges of one exact version, streamed as they arrive.
 *
 * @param tier {@link TierName#ORIGIN}, or {@link TierName#SOURCE_REGION} for the bucket behind it
 */
public record OriginSource(Origin origin, TierName tier) implements BlockSource {
  /** Threads hand over pieces of this size, because waking one costs as much as 64 KiB do. */
  private static final int STEP_BYTES = 1024 * 1024;

  /** A reader of a few bytes does not wait for a whole step. */
  private static final int FIRST_STEP_BYTES = 256 * 1024;

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    long offset = (long) range.blockIndex() * range.version().blockBytes() + range.offset();
    try (Origin.Body body =
        origin
            .askedFor(scope)
            .getRange(
                range.version().name().key(),
                range.version().identity(),
                range.version().size(),
                offset,
                range.length(),
                scope.deadlineNanos())) {
      return pour(body, range.length(), sink, tier, scope::trafficClass);
    } catch (OriginException e) {
      return answer(e);
    }
  }

  /**
   * Moves a body's first {@code length} bytes into a sink. While no reader waits, the event loop
   * fills all the room without waking this thread.
   *
   * @return complete, or why the body ended early
   */
  public static Answer pour(
      Origin.Body body, int length, ByteSink sink, TierName tier, Supplier<TrafficClass> forWhom)
      throws IOException {
    try {
      // A body with a weak identity comes in one piece, after the bucket has confirmed it.
      // So does a whole file that is compared with its hash.
      Identity identity = body.metadata().identity();
      boolean isOnePiece =
          identity != null
              && (identity.kind() == Identity.Kind.WEAK
                  || (identity.isContent() && length == body.metadata().size()));
      int left = length;
      while (left > 0) {
        int done = length - left;
        int step =
            done < FIRST_STEP_BYTES ? FIRST_STEP_BYTES - done : STEP_BYTES - done % STEP_BYTES;
        boolean isInSteps = !isOnePiece && forWhom.get() == TrafficClass.READ;
        int count = body.read(sink.claim(isInSteps ? Math.min(left, step) : left));
        if (count < 0) {
          return new Answer.OriginTrouble(
              OriginException.Kind.UNAVAILABLE,
              "body ended " + left + " bytes early of " + length,
              Duration.ZERO);
        }
        sink.commit(count, tier);
        left -= count;
      }
      return new Answer.Complete();
    } catch (OriginException e) {
      return answer(e);
    }
  }

  /** What an origin's refusal means to a reader of one version. */
  public static Answer answer(OriginException e) {
    String reason = e.getMessage() == null ? e.kind().toString() : e.getMessage();
    // A refused key is an outage, which readers wait out.
    OriginException.Kind kind = e.isOfCredentials() ? OriginException.Kind.UNAVAILABLE : e.kind();
    return switch (kind) {
      case NOT_FOUND, CHANGED -> new Answer.Changed(reason);
      case NO_BUCKET, DENIED, ARCHIVED, THROTTLED, UNAVAILABLE, BROKEN ->
          new Answer.OriginTrouble(kind, reason, e.retryAfter());
    };
  }
}
