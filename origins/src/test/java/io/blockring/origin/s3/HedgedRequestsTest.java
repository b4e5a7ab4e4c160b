package io.blockring.origin.s3;

import static io.blockring.origin.OriginContract.ended;
import static io.blockring.origin.s3.ScriptedBucket.answer;
import static io.blockring.origin.s3.ScriptedBucket.error;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginLimits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Answers that never come. No timeout of the origin is short enough to end one of these tests. */
@Timeout(120)
class HedgedRequestsTest extends ScriptedBucketTests {
  private static final Duration LONG = Duration.ofMinutes(10);

  private void hedgeImmediately(int attempts) {
    origin.close();
    OriginLimits limits =
        OriginLimits.DEFAULT.withTimeouts(LONG, LONG, LONG).withMaxAttempts(attempts);
    origin = open(limits.withHedgeAfter(Duration.ofMillis(20)), IdentityMode.AUTO);
  }

  private static ScriptedBucket.Reply found() {
    return answer(200, Map.of("ETag", ETAG, "Content-Length", "9"), new byte[0]);
  }

  @Test
  void two_lost_requests_are_sent_again_and_give_their_permits_back() throws Exception {
    hedgeImmediately(3);
    bucket.then(bucket.hang()).then(bucket.hang()).then(found());
    assertThat(origin.head("key", in(LONG.toMillis())).size()).isEqualTo(9);
    while (counters.inFlight.sum() > 0) {
      Thread.sleep(5);
    }
    assertThat(counters.abandoned.sum()).isEqualTo(2);
    assertThat(ended(counters)).isEqualTo(3);
  }

  @Test
  void a_lost_retry_is_sent_again_too() throws Exception {
    origin.close();
    // The first request must fail before its own hedge, or the retry is not tested.
    OriginLimits limits = PATIENT.withMaxAttempts(3).withHedgeAfter(Duration.ofMillis(300));
    origin = open(limits.withTimeouts(LONG, LONG, LONG), IdentityMode.AUTO);
    bucket.then(error(500, "InternalError", Map.of())).then(bucket.hang()).then(found());
    assertThat(origin.head("key", in(60_000)).size()).isEqualTo(9);
  }

  @Test
  void a_slow_answer_counts_although_its_hedge_was_refused() throws Exception {
    hedgeImmediately(2);
    bucket
        .then((request, out) -> {
          while (counters.failed(Kind.THROTTLED).sum() == 0) {
            LockSupport.parkNanos(5_000_000);
          }
          return found().write(request, out);
        })
        .then(error(503, "SlowDown", Map.of()));
    assertThat(origin.head("key", in(LONG.toMillis())).size()).isEqualTo(9);
  }

  @Test
  void a_stalled_body_is_dropped_so_that_the_fill_can_resume() throws Exception {
    hedgeImmediately(1);
    bucket.then(bucket.hangAfter(answer(206, headers(0, 5000, 5000), slice(0, 100))));
    try (Origin.Body body = origin.getFirst("key", 5000, in(LONG.toMillis()))) {
      assertFails(Kind.UNAVAILABLE, () -> readDirect(body), "no byte came for 20 ms");
    }
  }

  @Test
  void a_second_stalled_body_does_not_get_the_whole_timeout() throws Exception {
    origin.close();
    OriginLimits limits =
        OriginLimits.DEFAULT.withTimeouts(LONG, LONG, Duration.ofSeconds(2)).withMaxAttempts(1);
    origin = open(limits.withHedgeAfter(Duration.ofMillis(20)), IdentityMode.AUTO);
    bucket.then(bucket.hangAfter(answer(206, headers(0, 5000, 5000), slice(0, 100))));
    for (String key : List.of("one", "other")) {
      try (Origin.Body body = origin.getFirst(key, 5000, in(LONG.toMillis()))) {
        assertThatThrownBy(() -> readDirect(body))
            .hasMessageFindingMatch("no byte came for (20|500) ms");
      }
    }
  }
}
