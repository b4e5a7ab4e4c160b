package io.blockring.origin;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.time.Duration;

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
  private static final Backoff PAUSES = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    CountedSink counted = new CountedSink(sink);
    Retry retry =
        new Retry(PAUSES)
            .until(scope.deadlineNanos())
            .maxAttempts(MAX_EMPTY_ATTEMPTS)
            .budget(retries::mayRetry);
    while (true) {
      long before = counted.delivered();
      Answer answer = origin.read(range.after((int) before), counted, scope);
      if (counted.delivered() == range.length()) {
        return new Answer.Complete();
      }
      if (counted.delivered() > before) {
        retry.progressed();
      }
      if (!(answer instanceof Answer.OriginTrouble trouble)
          || !isWorthAnother(trouble)
          || !retry.pause(trouble.retryAfter())) {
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
