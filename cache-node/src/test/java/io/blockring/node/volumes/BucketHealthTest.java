package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.volumes.BucketHealth.Cause;
import io.blockring.node.volumes.BucketHealth.LastKnown;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When an outage begins and ends, and when the last known answer replaces the bucket's. */
@Timeout(120)
class BucketHealthTest {
  private static final Duration STALE_IF_ERROR = Duration.ofHours(24);
  private static final String CURRENT = "current";
  private static final String OLD = "old";

  private final AtomicLong clock = new AtomicLong();
  private final AtomicLong successes = new AtomicLong();
  private final AtomicInteger probes = new AtomicInteger();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile BucketHealth.Probe probe = _ -> {};
  private volatile Future<String> answer = CompletableFuture.completedFuture(CURRENT);
  private volatile @Nullable LastKnown<String> known =
      new LastKnown<>(OLD, System.currentTimeMillis());
  private final BucketHealth health =
      new BucketHealth(
          "m",
          deadline -> {
            probes.incrementAndGet();
            probe.send(deadline);
          },
          successes::get,
          BucketHealth.PROBE_TIMEOUT,
          STALE_IF_ERROR,
          clock::get);

  @ParameterizedTest
  @EnumSource(Cause.class)
  void a_known_answer_serves_from_the_first_failure_until_stale_if_error_runs_out(Cause cause)
      throws Exception {
    fail(cause);
    assertThat(ask()).isEqualTo(OLD);
    probeAgain();
    assertThat(Objects.requireNonNull(health.outage()).cause()).isEqualTo(cause);

    int sent = requests.get() + probes.get();
    clock.addAndGet(STALE_IF_ERROR.minusMinutes(1).toNanos());
    assertThat(ask()).isEqualTo(OLD);
    assertThat(requests.get() + probes.get()).isEqualTo(sent);
    assertThat(health.staleAnswers()).isEqualTo(2);

    clock.addAndGet(Duration.ofMinutes(1).toNanos());
    assertRefused(cause == Cause.THROTTLING ? Kind.THROTTLED : Kind.UNAVAILABLE);

    long during = clock.get();
    assertThat(health.hasRecoveredSince(during)).isFalse();
    answer = CompletableFuture.completedFuture(CURRENT);
    probe = _ -> {};
    probeAgain();
    assertThat(health.outage()).isNull();
    assertThat(health.hasRecoveredSince(during)).isTrue();
    assertThat(health.hasRecoveredSince(clock.get() + 1)).isFalse();
    assertThat(ask()).isEqualTo(CURRENT);
  }

  @Test
  void an_odd_answer_for_the_missing_key_is_no_outage_while_the_bucket_lists() throws Exception {
    FakeOrigin odd = new FakeOrigin();
    odd.missingKey = Kind.UNAVAILABLE;
    long deadlineNanos = System.nanoTime() + Duration.ofHours(1).toNanos();
    BucketHealth.probe(odd, deadlineNanos);
    odd.refusal = Kind.UNAVAILABLE;
    assertThatThrownBy(() -> BucketHealth.probe(odd, deadlineNanos))
        .isInstanceOf(OriginException.class);
  }

  @Test
  void a_hanging_bucket_holds_a_reader_only_until_the_probe_is_overdue() throws Exception {
    answer = new CompletableFuture<>();
    CompletableFuture<Void> probeEnd = new CompletableFuture<>();
    probe = _ -> probeEnd.join();
    FutureTask<String> reader = new FutureTask<>(this::ask);
    Thread.startVirtualThread(reader);
    while (!reader.isDone()) {
      clock.addAndGet(Duration.ofSeconds(1).toNanos());
      Thread.sleep(5);
    }
    assertThat(reader.get()).isEqualTo(OLD);
    assertThat(answer).as("the request that hangs").isCancelled();
    assertThat(ask()).isEqualTo(OLD);
    assertThat(requests).hasValue(1);

    answer = CompletableFuture.completedFuture(CURRENT);
    probeEnd.complete(null);
    probeAgain();
    assertThat(ask()).isEqualTo(CURRENT);
  }

  @Test
  void a_full_queue_before_a_working_bucket_is_no_outage() {
    probe =
        _ -> {
          successes.set(probes.get() - 1); // No request ends during the first refusal.
          throw OriginException.ofCaller(Kind.THROTTLED, "the queue is full", Duration.ZERO, null);
        };
    probeAgain();
    assertThat(health.outage()).isNull();
  }

  @Test
  void a_refusal_by_policy_is_no_outage() {
    failWith(new OriginException(Kind.DENIED, "403 AccessDenied"));
    assertRefused(Kind.DENIED);
    assertThat(probes).hasValue(1);
    assertThat(health.outage()).isNull();
  }

  @Test
  void an_unknown_key_is_refused_without_a_request_after_two_failed_probes() {
    known = null;
    fail(Cause.UNREACHABLE);
    probeAgain();
    probeAgain();
    assertRefused(Kind.UNAVAILABLE);
    health.probeIfDue().toCompletableFuture().join();
    assertThat(requests).hasValue(0);
    assertThat(probes).hasValue(2);
  }

  @Test
  void an_unknown_key_is_still_tried_while_other_requests_get_through() throws Exception {
    known = null;
    probe =
        _ -> {
          successes.incrementAndGet();
          throw new OriginException(Kind.UNAVAILABLE, "reset");
        };
    probeAgain();
    probeAgain();
    assertThat(ask()).isEqualTo(CURRENT);
  }

  @Test
  void an_outage_names_the_bucket_and_not_the_probe() {
    failWith(new OriginException(Kind.UNAVAILABLE, "GET s3://b/.blockring-probe bytes 0+1: 500"));
    probeAgain();
    assertThat(health.describe(Objects.requireNonNull(health.outage())))
        .endsWith("GET s3://b/: 500");
  }

  private void fail(Cause cause) {
    failWith(
        switch (cause) {
          case UNREACHABLE -> new OriginException(Kind.UNAVAILABLE, "UnknownHostException");
          case THROTTLING -> new OriginException(Kind.THROTTLED, "503 SlowDown");
          case CREDENTIALS -> OriginException.ofCredentials("400 ExpiredToken", null);
        });
  }

  private void failWith(OriginException failure) {
    answer = CompletableFuture.failedFuture(failure);
    probe =
        _ -> {
          throw failure;
        };
  }

  private void probeAgain() {
    clock.addAndGet(Duration.ofSeconds(5).toNanos());
    health.probeIfDue().toCompletableFuture().join();
  }

  private String ask() throws OriginException {
    return health.ask(
        () -> {
          requests.incrementAndGet();
          return answer;
        },
        () -> known,
        System.nanoTime() + Duration.ofMinutes(1).toNanos());
  }

  private void assertRefused(Kind kind) {
    assertThatThrownBy(this::ask)
        .isInstanceOfSatisfying(OriginException.class, e -> assertThat(e.kind()).isEqualTo(kind));
  }
}
