package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.fill.TierCounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReadCountersTest {
  private final ReadCounters counters = new ReadCounters(_ -> _ -> {});
  private final ReadScope scope = ReadScope.forReader(600_000);

  @Test
  void every_error_of_a_reader_counts_but_only_faults_are_remembered() {
    List<String> remembered = new ArrayList<>();
    for (ReadException.Kind kind : ReadException.Kind.values()) {
      counters.onFailure(new ReadException(kind, kind.name()), scope, 0);
      assertThat(counters.failures(kind)).isOne();
      Optional.ofNullable(counters.lastFailure()).ifPresent(last -> remembered.add(last.message()));
    }
    assertThat(remembered).containsOnly("DENIED", "THROTTLED", "BUSY", "UNAVAILABLE");
  }

  @Test
  void warm_ups_slow_readers_and_readers_that_have_left_do_not_count() {
    ReadException late = new ReadException(ReadException.Kind.UNAVAILABLE, "late");
    counters.onFailure(late, scope.as(TrafficClass.WARM_UP), 0);
    counters.onFailure(late, ReadScope.forReader(-1), 1);
    Thread.currentThread().interrupt();
    counters.onFailure(late, scope, 0);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(counters.failures(late.kind())).isZero();
  }

  @Test
  void misses_are_the_bytes_that_buckets_sent_for_readers() {
    TierCounts filled = new TierCounts();
    filled.add(TierName.ORIGIN, TrafficClass.READ, 1);
    filled.add(TierName.SOURCE_REGION, TrafficClass.READ_AHEAD, 2);
    filled.add(TierName.PEER, TrafficClass.READ, 4);
    filled.add(TierName.ORIGIN, TrafficClass.WARM_UP, 8);
    assertThat(counters.originBytesForReaders(filled)).isEqualTo(3);
  }

  @Test
  void requests_are_counted_by_their_outcome_with_their_time() {
    List<Duration> times = new ArrayList<>();
    Outcomes outcomes = new Outcomes(times::add);
    for (int status : List.of(400, 412, 501, 200, 503)) {
      outcomes.add(
          Outcomes.Outcome.ofError(status), System.nanoTime() - Duration.ofHours(1).toNanos());
    }
    assertThat(Stream.of(Outcomes.Outcome.values()).map(outcomes::count))
        .containsExactly(0L, 3L, 2L);
    assertThat(outcomes.count()).isEqualTo(5);
    assertThat(times).extracting(Duration::toMinutes).containsOnly(60L);
    assertThat(TimeUnit.MICROSECONDS.toHours(outcomes.micros.sum())).isEqualTo(5);
  }
}
