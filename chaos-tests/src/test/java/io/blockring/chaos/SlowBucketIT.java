package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.OriginRequest;
import io.blockring.demo.OriginRequest.Operation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * A slow bucket is waited for, not asked again: one request for each block, two for one whose first
 * reader began in its middle, no error, and what the SSDs have is read as if nothing were.
 */
@OnSharedStage
class SlowBucketIT {
  private static final String NAME = "SlowBucket";
  private static final String INJECTED = "bucket: latency 150±100 ms, 2 MB/s a connection";

  @Test
  void a_slow_bucket_starts_no_storm_of_fills(Stage stage) throws Exception {
    Toxiproxy toxiproxy = Scenario.toxiproxyOf(stage, NAME, INJECTED);
    try (Scenario scenario = Scenario.on(stage, NAME, INJECTED)) {
      RepeatedRequests repeated =
          RepeatedRequests.at(stage.bucket().proxy(), OriginRequest::target);
      Outcome outcome = scenario.play(new Fault(() -> slow(toxiproxy), toxiproxy::heal));
      assertThat(outcome.hitErrors()).as("errors of hits").isEmpty();
      assertThat(outcome.coldErrors()).as("errors of fills").isEmpty();
      // A storm is many times what is needed. A few blocks come again when a node gets no
      // processor.
      assertThat(outcome.asked().requests(Operation.GET))
          .as("GETs from the bucket; asked for several times: %s", repeated.lines())
          .isLessThanOrEqualTo(outcome.needed().requests() * 5 / 4);
      assertThat(outcome.longestWait()).isLessThan(Duration.ofSeconds(30));
    }
  }

  private static void slow(Toxiproxy toxiproxy) throws Exception {
    toxiproxy.poison(Links.BUCKET, Toxic.latency(Duration.ofMillis(150), Duration.ofMillis(100)));
    toxiproxy.poison(Links.BUCKET, Toxic.bandwidth(2_000_000));
  }
}
