package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.answer;
import static io.blockring.origin.s3.ScriptedBucket.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file behind a gateway: no strong ETag, and a modification time in whole seconds. */
class WeakIdentityTest extends ScriptedBucketTests {

  private static ScriptedBucket.Reply file(String etag, int modifiedSecond, int nowSecond) {
    return (request, out) -> {
      boolean isHead = request.method().equals("HEAD");
      Map<String, String> headers = headers(0, 5000, isHead ? OBJECT.length : 5000);
      headers.put("ETag", etag);
      headers.put("Last-Modified", "Wed, 21 Oct 2015 07:28:%02d GMT".formatted(modifiedSecond));
      headers.put("Date", "Wed, 21 Oct 2015 07:28:%02d GMT".formatted(nowSecond));
      return answer(isHead ? 200 : 206, headers, slice(0, isHead ? 0 : 5000)).write(request, out);
    };
  }

  private Origin.Body openAndGet() throws OriginException {
    Identity identity = Objects.requireNonNull(origin.head("key", in(60_000)).identity());
    return origin.getRange("key", identity, OBJECT.length, 0, 5000, in(60_000));
  }

  @ParameterizedTest
  @ValueSource(strings = {"W/\"1\"", "", "\"\""})
  void an_object_has_an_identity_from_an_age_of_ten_seconds_by_the_buckets_clock(String etag)
      throws Exception {
    bucket.then(file(etag, 0, 9)).then(file(etag, 0, 10));
    assertThat(origin.head("key", in(60_000)).identity()).isNull();
    try (Origin.Body body = openAndGet()) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }
    assertThat(bucket.requests())
        .extracting(ScriptedBucket.Request::method)
        .containsExactly("HEAD", "HEAD", "GET", "HEAD");
  }

  @Test
  void an_overwrite_of_the_same_size_before_a_fill_is_a_change() {
    bucket.then(file("", 0, 10)).then(file("", 10, 10));
    assertFails(Kind.CHANGED, this::openAndGet, "GET");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5000})
  void no_byte_leaves_a_body_that_was_overwritten_while_it_came(int room) throws Exception {
    bucket.then(file("", 0, 10)).then(file("", 0, 10)).then(file("", 10, 10));
    try (Origin.Body body = openAndGet()) {
      assertFails(Kind.CHANGED, () -> body.read(ByteBuffer.allocate(room)), "after its last byte");
    }
  }

  @Test
  void the_first_block_of_a_cold_open_is_confirmed_too_and_needs_no_second_permit()
      throws Exception {
    origin.close();
    origin = open(PATIENT.withMaxConcurrentRequests(1), IdentityMode.AUTO);
    bucket.then(file("", 0, 10)).then(error(404, "", Map.of()));
    try (Origin.Body body = origin.getFirst("key", 5000, in(60_000))) {
      assertFails(Kind.CHANGED, () -> readDirect(body), "404");
    }
  }
}
