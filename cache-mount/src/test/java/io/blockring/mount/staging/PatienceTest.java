package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.mount.kernel.Errno;
import io.blockring.wire.v1.Change;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** A save waits while it advances, and for one timeout in all while it does not. */
class PatienceTest {
  private static final long SECOND = 1_000_000_000;
  private static final Change PART = Change.newBuilder().setUploadId("one").setLength(1).build();

  private long now;
  private final Patience patience = new Patience(Duration.ofSeconds(30), () -> now);

  @Test
  void progress_renews_the_timeout_but_repeated_bytes_only_extend_their_attempt() throws Exception {
    Patience.Wait wait = patience.begin(PART);
    now = 20 * SECOND;
    wait.advanced();
    now = 40 * SECOND;
    wait.repeat();
    now = 49 * SECOND;
    wait.advanced();

    assertThat(wait.remainingNanos()).isEqualTo(10 * SECOND);
    assertThat(wait.deadlineNanos()).isEqualTo(50 * SECOND);
  }

  @Test
  void a_stored_part_is_progress_only_for_its_own_upload() throws Exception {
    Patience.Wait sibling = patience.begin(PART);
    Patience.Wait stranger = patience.begin(PART.toBuilder().setUploadId("other").build());
    now = 20 * SECOND;
    patience.begin(PART).succeeded();

    assertThat(sibling.deadlineNanos()).isEqualTo(50 * SECOND);
    assertThat(sibling.remainingNanos())
        .as("until it tries another connection")
        .isEqualTo(15 * SECOND);
    assertThat(stranger.remainingNanos()).isEqualTo(10 * SECOND);
  }

  @Test
  void a_call_behind_a_request_that_timed_out_gets_the_rest_of_its_time() throws Exception {
    Patience.Wait first = patience.begin(PART);
    now = 30 * SECOND;
    assertThat(leftOfCallAt(10)).isEqualTo(30);
    assertThat(first.timedOut("the bucket")).hasMessageContaining("--timeout of 30s");

    assertThat(leftOfCallAt(10)).isEqualTo(10);
    now = 40 * SECOND;
    assertThatThrownBy(() -> leftOfCallAt(10)).hasMessageContaining("the bucket");
    assertThat(leftOfCallAt(35)).isEqualTo(30);
  }

  private long leftOfCallAt(int second) throws Exception {
    FutureTask<Long> call =
        new FutureTask<>(() -> {
          Patience.beginCall(new Patience.Call(second * SECOND));
          return patience.leftNanos() / SECOND;
        });
    Thread.startVirtualThread(call);
    return call.get();
  }

  @Test
  void a_stored_part_gives_queued_calls_new_time_and_an_ended_request_gets_none() throws Exception {
    Patience.Wait first = patience.begin(PART);
    now = 30 * SECOND;
    assertThat(first.timedOut("the bucket").errno()).isEqualTo(Errno.EIO);
    first.close();
    now = 35 * SECOND;
    patience.begin(Change.getDefaultInstance()).succeeded();
    assertThat(leftOfCallAt(10)).isEqualTo(5);
    patience.begin(PART).succeeded();
    now = 37 * SECOND;
    assertThat(leftOfCallAt(10)).isEqualTo(28);
    assertThat(first.deadlineNanos()).isEqualTo(30 * SECOND);
    Patience.beginCall(new Patience.Call(0));
    Patience.endCall();
    assertThat(patience.leftNanos()).isEqualTo(30 * SECOND);
  }

  @Test
  void a_long_timeout_does_not_prolong_the_wait_for_a_dead_connection() throws Exception {
    Patience patient = new Patience(Duration.ofMinutes(5), () -> now);
    Patience.Wait sibling = patient.begin(PART);
    assertThat(sibling.remainingNanos()).isEqualTo(30 * SECOND);
    patient.begin(PART).succeeded();
    assertThat(sibling.remainingNanos()).isEqualTo(15 * SECOND);
  }

  @Test
  void only_a_living_program_gets_a_long_timeout() throws Exception {
    Patience patient = new Patience(Duration.ofMinutes(5), () -> now);
    assertThat(patient.begin(PART).deadlineNanos()).as("the journal").isEqualTo(30 * SECOND);
    Patience.Call call = new Patience.Call(0);
    call.isAwaited = true;
    Patience.beginCall(call);
    try (Patience.Wait wait = patient.begin(PART)) {
      wait.repeat();
      now = 40 * SECOND;
      assertThat(wait.remainingNanos()).isEqualTo(260 * SECOND);

      call.isAwaited = false;
      call.isKilled = true;
      assertThat(wait.remainingNanos()).isNegative();
      assertThatThrownBy(() -> patient.begin(PART)).hasMessageContaining("killed");
      wait.succeeded();
      assertThat(patient.leftNanos()).as("a rename that advances goes on").isPositive();
    } finally {
      Patience.endCall();
    }
  }
}
