package io.blockring.origin.s3;

import static io.blockring.origin.OriginContract.ended;
import static io.blockring.origin.s3.ScriptedBucket.answer;
import static io.blockring.origin.s3.ScriptedBucket.answerAndDrop;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginLimits;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What readers get of bodies that are wrong, cut off or late. */
class S3BodiesTest extends ScriptedBucketTests {

  @Test
  void gives_the_bytes_of_a_range_and_the_metadata_of_the_object() throws Exception {
    bucket.then(range(1000, 5000));

    try (Origin.Body body = getRange(1000, 5000)) {
      assertThat(body.length()).isEqualTo(5000);
      assertThat(body.metadata().size()).isEqualTo(OBJECT.length);
      assertThat(body.metadata().identity()).isEqualTo(IDENTITY);
      assertThat(readDirect(body)).isEqualTo(Arrays.copyOfRange(OBJECT, 1000, 6000));
    }

    ScriptedBucket.Request request = bucket.requests().getFirst();
    assertThat(request.target()).isEqualTo("/bucket/prod/dir/key");
    assertThat(request.header("Range")).isEqualTo("bytes=1000-5999");
    assertThat(request.header("If-Match")).isEqualTo(ETAG);
    assertThat(counters.succeeded.sum()).isEqualTo(1);
    assertThat(counters.bytes.sum()).isEqualTo(5000);
    assertThat(counters.inFlight.sum()).isZero();
  }

  @Test
  void a_body_read_to_its_end_gives_its_connection_to_the_next_request() throws Exception {
    bucket.then(range(0, 5000));

    for (int i = 0; i < 5; i++) {
      try (Origin.Body body = getRange(0, 5000)) {
        readDirect(body);
      }
    }

    assertThat(bucket.requests()).hasSize(5);
    assertThat(bucket.connectionCount()).isEqualTo(1);
  }

  @Test
  void a_body_closed_early_drops_its_connection_and_gives_its_turn_back() throws Exception {
    origin.close();
    origin = open(OriginLimits.DEFAULT.withMaxConcurrentRequests(1), IdentityMode.AUTO);
    bucket
        .then(bucket.hangAfter(answer(206, headers(0, 5000, 5000), slice(0, 10))))
        .then(range(0, 5000));

    getRange(0, 5000).close();
    try (Origin.Body body = getRange(0, 5000)) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }

    assertThat(counters.abandoned.sum()).isEqualTo(1);
    assertThat(bucket.connectionCount()).isEqualTo(2);
  }

  @Test
  void content_encoding_of_the_object_is_left_alone() throws Exception {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.put("Content-Encoding", "gzip");
    bucket.then(answer(206, headers, slice(0, 5000)));

    try (Origin.Body body = getRange(0, 5000)) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }
  }

  @Test
  void a_range_ignored_by_the_server_is_broken() {
    bucket.then(
        answer(200, Map.of("ETag", ETAG, "Content-Length", String.valueOf(OBJECT.length)), OBJECT));

    assertFails(Kind.BROKEN, () -> getRange(0, 5000), "200", "ignores Range");
    assertFails(Kind.BROKEN, () -> origin.getFirst("key", 4096, in(5000)), "4096");
    assertThat(counters.inFlight.sum()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bytes 0-4998/100000",
        "bytes 1-5000/100000",
        "bytes 0-4999/99999",
        "bytes 0-4999/*",
        "0-4999/100000",
        "bytes 0-99999999999999999999/100000",
        ""
      })
  void a_wrong_content_range_is_broken(String contentRange) {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.put("Content-Range", contentRange);
    bucket.then(answer(206, headers, slice(0, 5000)));

    assertFails(Kind.BROKEN, () -> getRange(0, 5000), "Content-Range");
  }

  @Test
  void a_wrong_content_length_is_broken() {
    bucket.then(answer(206, headers(0, 5000, 4999), slice(0, 4999)));

    assertFails(Kind.BROKEN, () -> getRange(0, 5000), "4999", "5000");
  }

  @Test
  void another_etag_on_a_206_is_changed_and_told_as_an_ignored_precondition() {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.put("ETag", "\"other\"");
    bucket.then(answer(206, headers, slice(0, 5000)));

    assertFails(
        Kind.CHANGED, () -> getRange(0, 5000), ETAG, "\"other\"", "ignores the precondition");
  }

  @ParameterizedTest
  @ValueSource(strings = {"W/\"0123abcd\"", ""})
  void a_weak_or_missing_etag_on_a_206_is_broken(String etag) {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.put("ETag", etag);
    bucket.then(answer(206, headers, slice(0, 5000)));

    assertFails(Kind.BROKEN, () -> getRange(0, 5000), "ETag");
  }

  @Test
  void a_body_cut_off_before_its_content_length_is_unavailable() throws Exception {
    bucket.then(answerAndDrop(206, headers(0, 5000, 5000), slice(0, 1234)));

    try (Origin.Body body = getRange(0, 5000)) {
      assertFails(Kind.UNAVAILABLE, () -> readDirect(body), "1234 of 5000");
    }
    assertThat(counters.failed(Kind.UNAVAILABLE).sum()).isEqualTo(1);
    assertThat(ended(counters)).isEqualTo(1);
  }

  @Test
  void a_body_cut_off_without_content_length_is_unavailable() throws Exception {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.remove("Content-Length");
    headers.put("Connection", "close");
    bucket.then(answerAndDrop(206, headers, slice(0, 1234)));

    try (Origin.Body body = getRange(0, 5000)) {
      assertFails(Kind.UNAVAILABLE, () -> readDirect(body), "1234 of 5000");
    }
  }

  @Test
  void a_whole_body_without_content_length_is_taken_as_content_range_says() throws Exception {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.remove("Content-Length");
    headers.put("Connection", "close");
    bucket.then(answerAndDrop(206, headers, slice(0, 5000)));

    try (Origin.Body body = getRange(0, 5000)) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }
  }

  @Test
  void more_bytes_than_the_range_without_content_length_are_broken() throws Exception {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.remove("Content-Length");
    headers.put("Connection", "close");
    bucket.then(answerAndDrop(206, headers, slice(0, 5001)));

    try (Origin.Body body = getRange(0, 5000)) {
      assertFails(Kind.BROKEN, () -> readDirect(body), "more than the 5000");
    }
  }

  @Test
  void a_server_that_says_nothing_is_unavailable_at_the_deadline() {
    bucket.then(bucket.hang());

    long start = System.nanoTime();
    assertFails(Kind.UNAVAILABLE, () -> origin.head("key", in(200)), "no answer within");
    assertFails(Kind.UNAVAILABLE, () -> origin.getFirst("key", 4096, in(200)), "no answer within");
    assertFails(
        Kind.UNAVAILABLE,
        () -> origin.list(new ListPage.Query("", "", "", 10), in(200)),
        "no answer");
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(5));
  }

  @Test
  void an_open_is_asked_again_when_two_connections_end_without_an_answer() throws Exception {
    origin.close();
    origin = open(PATIENT.withMaxAttempts(3), IdentityMode.AUTO);
    bucket.then((_, _) -> false).then((_, _) -> false).then(range(0, 5000));

    try (Origin.Body body = origin.getFirst("key", 5000, in(60_000))) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }
    assertThat(counters.retries.sum()).isEqualTo(2);
  }

  @Test
  void a_server_that_says_nothing_is_asked_again_on_a_new_connection() throws Exception {
    origin.close();
    origin =
        open(
            OriginLimits.DEFAULT.withTimeouts(
                Duration.ofSeconds(3), Duration.ofSeconds(3), Duration.ofMinutes(1)),
            IdentityMode.AUTO);
    bucket.then(bucket.hang()).then(range(0, 5000));

    try (Origin.Body body = getRange(0, 5000)) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }
    assertThat(counters.retries.sum()).isEqualTo(1);
    assertThat(ended(counters)).isEqualTo(2);
  }

  @Test
  void a_body_that_stalls_is_unavailable_at_the_deadline() throws Exception {
    bucket.then(bucket.hangAfter(answer(206, headers(0, 5000, 5000), slice(0, 100))));

    try (Origin.Body body = origin.getRange("key", IDENTITY, OBJECT.length, 0, 5000, in(6_000))) {
      assertFails(Kind.UNAVAILABLE, () -> readDirect(body), "100 of 5000", "deadline");
    }
    // The alarm's thread may be the one that gives the permit back.
    for (long end = in(60_000); counters.inFlight.sum() > 0; Thread.sleep(5)) {
      assertThat(end - System.nanoTime()).as("time left for the permit").isPositive();
    }
  }

  @Test
  void a_body_that_stalls_is_unavailable_at_the_stall_timeout() throws Exception {
    origin.close();
    Duration minute = Duration.ofMinutes(1);
    origin = open(PATIENT.withTimeouts(minute, minute, Duration.ofMillis(200)), IdentityMode.AUTO);
    bucket.then(bucket.hangAfter(answer(206, headers(0, 5000, 5000), slice(0, 100))));

    // On a busy host the time may be over before the first bytes have come.
    for (long end = in(60_000); counters.bytes.sum() == 0; ) {
      try (Origin.Body body = origin.getRange("key", IDENTITY, OBJECT.length, 0, 5000, end)) {
        assertFails(Kind.UNAVAILABLE, () -> readDirect(body), "no byte came for 200 ms");
      }
    }
    assertThat(counters.bytes.sum()).isEqualTo(100);
  }

  @Test
  void a_body_that_trickles_until_its_deadline_halves_the_concurrent_requests() throws Exception {
    origin.close();
    origin =
        open(
            PATIENT.withTimeouts(
                Duration.ofSeconds(1), Duration.ofSeconds(5), Duration.ofMillis(500)),
            IdentityMode.AUTO);
    ScriptedBucket.Reply head = answer(206, headers(0, 5000, 5000), slice(0, 100));

    // On a busy host an attempt may stall instead, which says nothing about the link.
    for (long end = in(60_000); counters.concurrencyLimit.get() == 64; ) {
      assertThat(end - System.nanoTime()).as("time left").isPositive();
      bucket.then((request, out) -> {
        head.write(request, out);
        while (true) {
          out.write(0);
          out.flush();
          LockSupport.parkNanos(20_000_000);
        }
      });
      assertFails(
          Kind.UNAVAILABLE,
          () -> {
            try (Origin.Body body =
                origin.getRange("key", IDENTITY, OBJECT.length, 0, 5000, in(1_500))) {
              readDirect(body);
            }
          });
    }

    assertThat(counters.concurrencyLimit).hasValue(32);
  }

  @Test
  void an_interrupted_caller_is_let_go_and_stays_interrupted() throws Exception {
    Thread caller = Thread.currentThread();
    ScriptedBucket.Reply hang = bucket.hang();
    bucket.then((request, out) -> {
      caller.interrupt();
      return hang.write(request, out);
    });

    assertFails(Kind.UNAVAILABLE, () -> origin.head("key", in(60_000)), "interrupted");
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void nobody_listening_is_unavailable() throws Exception {
    bucket.close();

    assertFails(Kind.UNAVAILABLE, () -> origin.head("key", in(5000)), "no answer: ");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_body_that_breaks_off_goes_on_at_its_first_missing_byte(boolean isById) throws Exception {
    origin.close();
    origin = open(PATIENT.withMaxAttempts(3), IdentityMode.AUTO);
    for (int from = 1000; from < 4000; from += 1000) {
      Map<String, String> headers = headers(from, 4000 - from, 4000 - from);
      if (isById && from == 3000) { // The key is overwritten meanwhile.
        headers.put("x-amz-version-id", "v2");
        bucket.then(answer(206, headers, new byte[1000]));
      }
      headers.put("x-amz-version-id", isById ? "v1" : "null");
      bucket.then(answerAndDrop(206, headers, slice(from, 1000)));
    }
    Identity identity = isById ? new Identity(Identity.Kind.VERSION_ID, "v1") : IDENTITY;
    try (Origin.Body body =
        origin.getRange("key", identity, OBJECT.length, 1000, 3000, in(60_000))) {
      assertThat(readDirect(body)).isEqualTo(slice(1000, 3000));
    }
    assertThat(bucket.requests())
        .hasSize(isById ? 4 : 3)
        .map(request -> request.header("Range"))
        .startsWith("bytes=1000-3999", "bytes=2000-3999", "bytes=3000-3999");
    ScriptedBucket.Request last = bucket.requests().getLast();
    assertThat(last.target() + last.header("If-Match")).endsWith(isById ? "versionId=v1" : ETAG);
  }
}
