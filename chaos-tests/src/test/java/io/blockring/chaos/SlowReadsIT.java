package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.Await;
import io.blockring.demo.OriginFault;
import io.blockring.demo.OriginRequest.Operation;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code cachectl why} names a planted cause while the readers still read. These are the causes
 * that need no root and leave the stage as it was; {@link SixCauses} has all six, and times them.
 */
@OnSharedStage
@Tag("long")
class SlowReadsIT {
  private static final Duration SOON = Duration.ofMinutes(2);

  @Test
  void names_a_reader_that_burns_its_processor(Stage stage) throws Exception {
    try (SlowJobs jobs = new SlowJobs(stage, "why-reader", 3 << 20)) {
      jobs.warmUp();
      assertThat(jobs.why("s3")).as("a warm-up is no reader").startsWith("No reads seen.");

      jobs.start(Duration.ofMillis(800), SlowJobs.ENDLESS);

      awaitVerdict(jobs, "is slow itself.");
      assertThat(jobs.why("s3", "--client", "192.0.2.1")).startsWith("No reads seen.");
      assertThat(jobs.why("s3", "--client", "gpu-7")).contains("gpu-7", "an IP address");
    }
  }

  @Test
  void names_files_that_are_not_warm(Stage stage) throws Exception {
    readColdFiles(stage, "why-cold", Duration.ofMillis(300), "was not warm.");
  }

  @Test
  void names_a_slow_bucket(Stage stage) throws Exception {
    readColdFiles(stage, "why-bucket", Duration.ofMillis(1_500), "The bucket is slow.");
  }

  private static void readColdFiles(Stage stage, String name, Duration latency, String verdict)
      throws Exception {
    try (SlowJobs jobs = new SlowJobs(stage, name, 16 << 10)) {
      stage
          .bucket()
          .proxy()
          .breakWith(request ->
              request.target().contains(name) && request.operation() == Operation.GET
                  ? new OriginFault.Delay(latency)
                  : OriginFault.NONE);
      jobs.start(Duration.ZERO, SlowJobs.ENDLESS);
      awaitVerdict(jobs, verdict);
    } finally {
      stage.bucket().proxy().heal();
    }
  }

  private static void awaitVerdict(SlowJobs jobs, String verdict) throws InterruptedException {
    for (String reader : SlowJobs.READERS) {
      Await.until(
          "why says of the " + reader + " job: " + verdict,
          SOON,
          () -> {
            String said = jobs.why(reader);
            return said.contains(verdict) ? null : said;
          });
    }
  }
}
