package io.blockring.origin.remote;

import static io.blockring.origin.OriginContract.ended;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.flow.Retry;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a failing bucket is asked. Pauses pass on a simulated clock, and requests take no time. */
@Timeout(120)
class OriginCallsTest {
  private static final Range BLOCK = new Range("GET key", 0, 100);
  private static final ObjectMetadata OBJECT =
      new ObjectMetadata(Identity.ofEtag("\"1\""), 100, 0, "\"1\"", "");
  private static final long WINDOW_NANOS = Duration.ofSeconds(30).toNanos();
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final OriginLimits PATIENT = OriginLimits.DEFAULT.withTimeouts(LONG, LONG, LONG);

  enum Fault {
    ERROR,
    THROTTLING,
    RESET,
    SILENCE,
    HEAD_THEN_NOTHING,
    HEAD_THEN_END,
    END_AT_BYTE_10
  }

  private final AtomicLong now = new AtomicLong();
  private final OriginCounters counters = new OriginCounters();
  private final List<Long> requestNanos = new CopyOnWriteArrayList<>();
  private OriginCalls calls = calls(PATIENT, now::addAndGet);

  @ParameterizedTest
  @EnumSource
  void a_failing_block_costs_at_most_12_requests_in_30_seconds(Fault fault) {
    keepAsking(fault, true);
  }

  @ParameterizedTest
  @EnumSource
  void so_do_the_first_bytes_of_an_unknown_version(Fault fault) {
    keepAsking(fault, false);
  }

  @Test
  void a_short_file_is_one_block_before_and_after_its_size_is_known() {
    for (int i = 0; now.get() < WINDOW_NANOS; i++) {
      boolean isKnown = i % 2 == 1;
      Range asked = isKnown ? BLOCK : new Range(BLOCK.object(), 0, 4096);
      assertThatThrownBy(() -> read(asked, isKnown, range -> fail(Fault.HEAD_THEN_END, range)))
          .isInstanceOf(OriginException.class);
    }
    assertThat(requestNanos).filteredOn(at -> at < WINDOW_NANOS).hasSizeBetween(10, 12);
  }

  /** A request notes its time on its own thread, so the clock waits for that. */
  private void sleep(long nanos) throws InterruptedException {
    while (counters.inFlight.sum() > 0) {
      Thread.sleep(1);
    }
    now.addAndGet(nanos);
  }

  private void keepAsking(Fault fault, boolean isPinned) {
    if (fault == Fault.SILENCE) {
      OriginLimits hedged = PATIENT.withHedgeAfter(Duration.ofMillis(1));
      calls = calls(hedged.withTimeouts(LONG, Duration.ofMillis(20), LONG), this::sleep);
    }
    for (; now.get() < WINDOW_NANOS; now.addAndGet(50_000_000)) {
      assertThatThrownBy(() -> read(BLOCK, isPinned, range -> fail(fault, range)))
          .isInstanceOf(OriginException.class);
    }
    assertThat(requestNanos).filteredOn(at -> at < WINDOW_NANOS).hasSizeBetween(1, 12);
  }

  @Test
  void a_block_gets_seven_attempts_and_is_read_when_the_bucket_is_back() throws Exception {
    assertThatThrownBy(() -> read(BLOCK, true, range -> fail(Fault.END_AT_BYTE_10, range)))
        .hasMessageContaining("10 of 100");
    assertThat(requestNanos).hasSize(7);
    read(BLOCK, true, range -> body(range, 5, -1));
    assertThat(ended(counters)).as("it goes on while attempts bring bytes").isEqualTo(7 + 20);
    long before = now.get();
    read(BLOCK, true, range -> body(range, 100, -1));
    assertThat(now).hasValue(before);
    assertThat(counters.inFlight.sum()).isZero();
  }

  @Test
  void an_outage_costs_a_tenth_more_requests_and_the_saved_retries() {
    calls = calls(PATIENT, _ -> {});
    for (int i = 0; i < 300; i++) {
      Range block = new Range("GET " + i, 0, 100);
      assertThatThrownBy(() -> read(block, true, range -> fail(Fault.ERROR, range)))
          .hasMessage("500");
    }
    assertThat(requestNanos).hasSizeBetween(300 + 100, 300 + 100 + 30);
  }

  @Test
  void a_closed_body_is_not_resumed() throws Exception {
    Origin.Body body =
        calls.getRange(BLOCK, true, deadline(), range -> fail(Fault.HEAD_THEN_END, range));
    body.close();
    assertThatThrownBy(() -> body.read(ByteBuffer.allocate(1))).hasMessageContaining("closed");
    assertThat(requestNanos).hasSize(1);
  }

  private OriginCalls calls(OriginLimits limits, Retry.Sleeper sleeper) {
    OriginCalls.Errors errors =
        (_, thrown) -> new OriginException(Kind.UNAVAILABLE, "no answer", thrown);
    return new OriginCalls(
        OriginSettings.at("s3://bucket", "", Map.of()).withLimits(limits),
        counters,
        errors,
        now::get,
        sleeper);
  }

  private static long deadline() {
    return System.nanoTime() + LONG.toNanos();
  }

  private void read(Range block, boolean isPinned, OriginCalls.RangeRequest get)
      throws OriginException {
    try (Origin.Body body = calls.getRange(block, isPinned, deadline(), get)) {
      for (ByteBuffer all = ByteBuffer.allocate(block.length()); all.hasRemaining(); ) {
        assertThat(body.read(all)).isPositive();
      }
    }
  }

  private Download<RangeCheck.Expected> fail(Fault fault, Range range) throws Exception {
    requestNanos.add(now.get());
    return switch (fault) {
      case ERROR -> throw new OriginException(Kind.UNAVAILABLE, "500");
      case THROTTLING -> throw new OriginException(Kind.THROTTLED, "503");
      case RESET -> throw new IOException("reset");
      case SILENCE -> new CompletableFuture<Download<RangeCheck.Expected>>().get();
      case HEAD_THEN_NOTHING -> body(range, 0, 0);
      case HEAD_THEN_END -> body(range, 0, -1);
      case END_AT_BYTE_10 -> body(range, 10 - (int) range.offset(), -1);
    };
  }

  /** After its bytes, this body stalls (0) or ends (-1). */
  private static Download<RangeCheck.Expected> body(Range range, int bytes, int afterwards) {
    ByteBuffer rest = ByteBuffer.allocate(bytes);
    return new Download<>(
        new RangeCheck.Expected(OBJECT, range.length()),
        new Download.Source() {
          @Override
          public int read(ByteBuffer target, boolean isEager, long timeoutNanos) {
            return rest.hasRemaining() ? Origin.Body.move(rest, target) : afterwards;
          }

          @Override
          public void close() {}
        });
  }
}
