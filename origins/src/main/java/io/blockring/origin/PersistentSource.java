package io.blockring.origin;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * An origin that is asked again when it breaks off: from the first missing byte, with full jitter
 * between attempts. The read ends after five attempts in a row that brought no byte, at the
 * deadline, or when the origin's {@link RetryBudget} is spent, so that a bucket in trouble is not
 * stormed. Refusals that another attempt cannot change are passed on at once.
 *
 * @param retries the origin's own
 */
public record PersistentSource(BlockSource origin, RetryBudget retries) implements BlockSource {
  private static final int MAX_EMPTY_ATTEMPTS = 5;

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    CountedSink counted = new CountedSink(sink);
    for (int emptyAttempts = 0; ; ) {
      long before = counted.delivered();
      Answer answer = origin.read(range.after((int) before), counted, scope);
      if (counted.delivered() == range.length()) {
        return new Answer.Complete();
      }
      emptyAttempts = counted.delivered() > before ? 0 : emptyAttempts + 1;
      if (!(answer instanceof Answer.OriginTrouble trouble)
          || !isWorthAnother(trouble)
          || emptyAttempts == MAX_EMPTY_ATTEMPTS
          || !retries.mayRetry()) {
        return answer;
      }
      long jitterNanos = Backoff.DEFAULT.pauseNanos(emptyAttempts + 1, ThreadLocalRandom.current());
      long pause = Math.max(trouble.retryAfter().toMillis(), jitterNanos / 1_000_000);
      if (!scope.pause(pause)) {
        return answer;
      }
    }
  }

  private static boolean isWorthAnother(Answer.OriginTrouble trouble) {
    return switch (trouble.kind()) {
      case THROTTLED, UNAVAILABLE, BROKEN -> true;
      case NOT_FOUND, NO_BUCKET, CHANGED, DENIED, ARCHIVED -> false;
    };
  }
}
