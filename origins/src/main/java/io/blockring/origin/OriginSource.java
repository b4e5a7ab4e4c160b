package io.blockring.origin;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.time.Duration;

/**
 * An origin as a tier: ranges of one exact version, streamed as they arrive.
 *
 * @param tier {@link TierName#ORIGIN}, or {@link TierName#SOURCE_REGION} for the bucket behind it
 */
public record OriginSource(Origin origin, TierName tier) implements BlockSource {
  // A step is small enough that followers see progress, and large enough to be cheap.
  private static final int STEP_BYTES = 256 * 1024;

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
      return pour(body, range.length(), sink, tier);
    } catch (OriginException e) {
      return answer(e);
    }
  }

  /**
   * Moves a body's first {@code length} bytes into a sink.
   *
   * @return complete, or why the body ended early
   */
  public static Answer pour(Origin.Body body, int length, ByteSink sink, TierName tier)
      throws IOException {
    try {
      // A body with a weak identity comes in one piece, after the bucket has confirmed it.
      Identity identity = body.metadata().identity();
      int step = identity != null && identity.kind() == Identity.Kind.WEAK ? length : STEP_BYTES;
      int left = length;
      while (left > 0) {
        int count = body.read(sink.claim(Math.min(left, step)));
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
    return switch (e.kind()) {
      case NOT_FOUND, CHANGED -> new Answer.Changed(reason);
      case NO_BUCKET, DENIED, ARCHIVED, THROTTLED, UNAVAILABLE, BROKEN ->
          new Answer.OriginTrouble(e.kind(), reason, e.retryAfter());
    };
  }
}
