package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.OriginFault;
import java.time.Duration;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A bucket that answers 503 to three requests of ten is asked again, later: hits notice nothing, no
 * byte comes twice, and of the cold reads that have no retries of their own a few get a clear
 * error.
 */
@OnSharedStage
@Tag("long")
class ThrottledBucketIT {
  private static final double SHARE = 0.3;

  @Test
  void throttling_is_waited_out(Stage stage) throws Exception {
    try (Scenario scenario =
        Scenario.on(stage, "ThrottledBucket", "bucket: 30 % of requests 503")) {
      RandomGenerator choices = scenario.choices();
      Outcome outcome =
          scenario.play(
              new Fault(
                  () -> stage.bucket().proxy().breakWith(_ -> next(choices)),
                  stage.bucket().proxy()::heal));
      assertThat(outcome.hitErrors()).as("errors of hits").isEmpty();
      assertThat(outcome.coldErrors().keySet())
          .as("errors of fills")
          .isSubsetOf("Java client: THROTTLED", "S3: 503 SlowDown");
      outcome.assertFewColdErrors();
      assertThat(outcome.bytesRatio()).as("bytes from the bucket").isLessThan(1.25);
      assertThat(outcome.requestsRatio()).as("requests to the bucket").isLessThan(2);
      assertThat(outcome.longestWait()).isLessThan(Duration.ofSeconds(30));
    }
  }

  private static OriginFault next(RandomGenerator choices) {
    synchronized (choices) {
      return choices.nextDouble() < SHARE ? new OriginFault.Refuse(503) : OriginFault.NONE;
    }
  }
}
