package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.answer;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.origin.remote.CopyMark;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** The mark of a copy. */
class S3CopiesTest extends ScriptedBucketTests {
  private static final ObjectMetadata WANTED =
      new ObjectMetadata(IDENTITY, OBJECT.length, 0, ETAG, "");
  private static final byte[] HALF = slice(0, OBJECT.length / 2);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final CopyMark MARK =
      CopyMark.ofSource(
          OriginSettings.at("s3://far/prod", "", Map.of()).location(), "http://far:9000");

  @Test
  void a_copy_of_another_places_object_is_none() throws Exception {
    Map<String, String> marks = MARK.write(WANTED);
    try (Copies same = copies("s3://far/prod/", "http://far:9000/");
        Copies otherBucket = copies("s3://far/dev", "http://far:9000");
        Copies otherEndpoint = copies("s3://far/prod", "http://away:9000")) {
      bucket.then(marked(200, marks));
      assertThat(same.head("key", in(5000))).isEqualTo(WANTED);
      assertThat(otherBucket.head("key", in(5000))).isNull();
      assertThat(otherEndpoint.head("key", in(5000))).isNull();

      bucket.then(marked(206, marks));
      try (Origin.Body body = same.getRange("key", WANTED, 0, 100, in(5000))) {
        assertThat(readDirect(body)).isEqualTo(slice(0, 100));
      }
      assertFails(
          Kind.CHANGED, () -> otherBucket.getRange("key", WANTED, 0, 100, in(5000)), "no copy");
    }
  }

  @Test
  void the_copy_of_a_version_id_serves_a_name_that_only_a_listing_has_shown() throws Exception {
    var copied = new ObjectMetadata(Identity.parse("v:7"), OBJECT.length, 0, ETAG, "");
    var listed = new ObjectMetadata(Identity.ofEtag(ETAG), OBJECT.length, 0, ETAG, "");
    try (Copies copies = copies("s3://far/prod", "http://far:9000")) {
      bucket.then(marked(206, MARK.write(copied)));
      try (Origin.Body body = copies.getRange("key", listed, 0, 100, in(5000))) {
        assertThat(readDirect(body)).isEqualTo(slice(0, 100));
      }
      for (String identity : List.of("v:8", "e:\"other\"")) {
        var other = new ObjectMetadata(Identity.parse(identity), OBJECT.length, 0, ETAG, "");
        assertFails(Kind.CHANGED, () -> copies.getRange("key", other, 0, 100, in(5000)), "v:7");
      }
    }
  }

  @Test
  void a_name_that_the_bucket_refuses_is_not_a_copy_that_is_still_to_be_made() throws Exception {
    bucket.then(ScriptedBucket.error(400, "XMinioInvalidObjectName", Map.of()));
    try (Copies copies = copies("s3://far/prod", "http://far:9000")) {
      assertFails(Kind.NOT_FOUND, () -> copies.head("n".repeat(256), in(60_000)), "400");
    }
  }

  @Test
  void a_copy_that_does_not_say_whose_it_is_is_none() throws Exception {
    Map<String, String> marks = new HashMap<>(MARK.write(WANTED));
    marks.remove("x-amz-meta-blockring-source");
    try (Copies same = copies("s3://far/prod", "http://far:9000")) {
      bucket.then(marked(200, marks));
      assertThat(same.head("key", in(5000))).isNull();
    }
  }

  @Test
  void uploads_carry_the_mark_and_an_md5_and_unfinished_parts_are_deleted() throws Exception {
    byte[] xml = "<Result><UploadId>u</UploadId></Result>".getBytes(StandardCharsets.UTF_8);
    bucket.then(answer(200, Map.of("ETag", ETAG, "Content-Length", "" + xml.length), xml));
    try (Copies copies = copies("s3://far/prod", "http://far:9000")) {
      copies.store("key", WANTED, _ -> OBJECT, MINUTE);
      copies.store("key", WANTED, _ -> HALF, MINUTE);
      Copies.Parts breaking =
          at -> {
            if (at > 0) {
              throw new OriginException(Kind.CHANGED, "the source has changed");
            }
            return HALF;
          };
      assertFails(Kind.CHANGED, () -> copies.store("key", WANTED, breaking, MINUTE));
      assertFails(Kind.DENIED, () -> copies.store("../key", WANTED, _ -> OBJECT, MINUTE));
    }

    var requests = bucket.requests();
    assertThat(requests)
        .map(ScriptedBucket.Request::method)
        .containsExactly("PUT", "POST", "PUT", "PUT", "POST", "POST", "PUT", "DELETE");
    assertThat(requests.get(0).headers())
        .containsAllEntriesOf(MARK.write(WANTED))
        .containsKey("content-md5")
        .doesNotContainKeys("if-none-match", "x-amz-meta-blockring-write");
    assertThat(requests.get(4).headers()).doesNotContainKey("if-none-match");
    assertThat(requests.get(1).headers()).containsAllEntriesOf(MARK.write(WANTED));
    assertThat(requests.get(2).headers()).containsKey("content-md5");
  }

  @Test
  void a_completion_may_take_longer_than_the_timeout_of_a_request() throws Exception {
    Duration timeout = Duration.ofMillis(500);
    var done = ScriptedBucket.text(200, "<R><UploadId>u</UploadId><ETag>e</ETag></R>");
    bucket.then((request, out) -> {
      if (request.headers().containsValue("application/xml")) {
        LockSupport.parkNanos(2 * timeout.toNanos());
      }
      return done.write(request, out);
    });
    OriginLimits limits = PATIENT.withTimeouts(Duration.ofMinutes(1), timeout, timeout);
    try (Copies copies = copies("s3://far/prod", "", limits)) {

      for (long end = in(60_000); ; ) {
        try {
          copies.store("key", WANTED, _ -> HALF, MINUTE);
          break;
        } catch (OriginException e) { // A busy machine can miss the short timeout.
          assertThat(end - System.nanoTime()).as(e.toString()).isPositive();
        }
      }
    }
    assertThat(bucket.requests())
        .filteredOn(one -> one.headers().containsValue("application/xml"))
        .hasSize(1);
  }

  private Copies copies(String source, String endpoint) {
    return copies(source, endpoint, PATIENT);
  }

  private Copies copies(String source, String endpoint, OriginLimits limits) {
    OriginSettings own =
        OriginSettings.at("s3://bucket/prod", bucket.endpoint(), Map.of("pathStyle", "true"))
            .withCredentials(OriginOptions.NONE.with("anonymous", true))
            .withLimits(limits);
    return Origins.openCopies(
        own, OriginSettings.at(source, endpoint, Map.of()), new OriginCounters());
  }

  /** The answer to a HEAD, or to a GET of the first 100 bytes. */
  private static ScriptedBucket.Reply marked(int status, Map<String, String> marks) {
    Map<String, String> headers =
        status == 206
            ? headers(0, 100, 100)
            : new HashMap<>(Map.of("ETag", ETAG, "Content-Length", "" + OBJECT.length));
    headers.putAll(marks);
    return answer(status, headers, status == 206 ? slice(0, 100) : new byte[0]);
  }
}
