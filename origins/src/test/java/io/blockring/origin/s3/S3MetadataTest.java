package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.answer;
import static io.blockring.origin.s3.ScriptedBucket.error;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginWriter;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** First bytes, identities and keys. */
class S3MetadataTest extends ScriptedBucketTests {

  @Test
  void the_first_bytes_fix_identity_and_size_in_one_request() throws Exception {
    Map<String, String> headers = headers(0, 4096, 4096);
    headers.put("Last-Modified", "Wed, 21 Oct 2015 07:28:00 GMT");
    headers.put("Content-Type", "text/plain");
    headers.put("Content-Encoding", "gzip");
    headers.put("X-Amz-Meta-Mode", "41471");
    headers.put("Set-Cookie", "for=the-node");
    bucket.then(answer(206, headers, slice(0, 4096)));

    try (Origin.Body body = origin.getFirst("key", 4096, in(60_000))) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 4096));
      assertThat(body.metadata().identity()).isEqualTo(IDENTITY);
      assertThat(body.metadata().size()).isEqualTo(OBJECT.length);
      assertThat(body.metadata().lastModifiedEpochMillis()).isEqualTo(1445412480000L);
      assertThat(body.metadata().headers())
          .isEqualTo(
              Map.of(
                  "content-type",
                  "text/plain",
                  "content-encoding",
                  "gzip",
                  "x-amz-meta-mode",
                  "41471"));
    }
    ScriptedBucket.Request request = bucket.requests().getFirst();
    assertThat(bucket.requests()).hasSize(1);
    assertThat(request.header("Range")).isEqualTo("bytes=0-4095");
    assertThat(request.header("If-Match")).isEmpty();
  }

  @Test
  void a_small_object_sent_whole_is_taken() throws Exception {
    bucket.then(answer(200, Map.of("ETag", ETAG, "Content-Length", "50"), slice(0, 50)));

    try (Origin.Body body = origin.getFirst("key", 4096, in(60_000))) {
      assertThat(body.metadata().size()).isEqualTo(50);
      assertThat(readDirect(body)).isEqualTo(slice(0, 50));
    }
  }

  @Test
  void a_range_shorter_than_asked_and_than_the_object_is_broken() {
    bucket.then(answer(206, headers(0, 4000, 4000), slice(0, 4000)));

    assertFails(Kind.BROKEN, () -> origin.getFirst("key", 4096, in(60_000)), "Content-Range");
  }

  @Test
  void an_empty_object_sent_with_length_0_takes_one_request() throws Exception {
    bucket.then(answer(200, Map.of("ETag", ETAG, "Content-Length", "0"), new byte[0]));

    try (Origin.Body body = origin.getFirst("key", 4096, in(60_000))) {
      assertThat(body.length()).isZero();
      assertThat(body.read(ByteBuffer.allocate(1))).isEqualTo(-1);
      assertThat(body.metadata().identity()).isEqualTo(IDENTITY);
    }
    assertThat(bucket.requests()).hasSize(1);
    assertThat(counters.inFlight.sum()).isZero();
  }

  @Test
  void an_empty_object_answered_with_416_takes_one_head_more() throws Exception {
    bucket
        .then(error(416, "InvalidRange", Map.of("Content-Range", "bytes */0")))
        .then(answer(200, Map.of("ETag", ETAG, "Content-Length", "0"), new byte[0]));

    try (Origin.Body body = origin.getFirst("key", 4096, in(60_000))) {
      assertThat(body.metadata().size()).isZero();
      assertThat(body.metadata().identity()).isEqualTo(IDENTITY);
    }
    assertThat(bucket.requests()).extracting(r -> r.method()).containsExactly("GET", "HEAD");
  }

  @Test
  void an_object_filled_after_a_416_is_read_again() throws Exception {
    bucket
        .then(error(416, "InvalidRange", Map.of()))
        .then(answer(200, Map.of("ETag", ETAG, "Content-Length", "100000"), new byte[0]))
        .then(answer(206, headers(0, 4096, 4096), slice(0, 4096)));

    try (Origin.Body body = origin.getFirst("key", 4096, in(60_000))) {
      assertThat(readDirect(body)).isEqualTo(slice(0, 4096));
    }
  }

  @Test
  void a_416_for_an_object_with_bytes_is_broken() {
    bucket.then((request, out) ->
        request.method().equals("HEAD")
            ? answer(200, Map.of("ETag", ETAG, "Content-Length", "9"), new byte[0])
                .write(request, out)
            : error(416, "InvalidRange", Map.of()).write(request, out));

    assertFails(Kind.BROKEN, () -> origin.getFirst("key", 4096, in(60_000)), "416", "9 bytes");
  }

  static Stream<Identified> identities() {
    Identity etag = IDENTITY;
    Identity version = new Identity(Identity.Kind.VERSION_ID, "v1");
    return Stream.of(
        new Identified(IdentityMode.AUTO, ETAG, "v1", version),
        new Identified(IdentityMode.AUTO, ETAG, "null", etag),
        new Identified(IdentityMode.AUTO, ETAG, "", etag),
        new Identified(IdentityMode.AUTO, "0123abcd", "", etag),
        new Identified(IdentityMode.AUTO, "W/" + ETAG, "", null),
        new Identified(IdentityMode.AUTO, "", "", null),
        new Identified(IdentityMode.ETAG, ETAG, "v1", etag),
        new Identified(IdentityMode.VERSION_ID, ETAG, "v1", version),
        new Identified(IdentityMode.VERSION_ID, ETAG, "", null),
        new Identified(IdentityMode.NONE, ETAG, "v1", null));
  }

  record Identified(
      IdentityMode mode, String etag, String versionId, @Nullable Identity expected) {}

  @ParameterizedTest
  @MethodSource("identities")
  void identity_is_taken_as_the_mode_says(Identified given) throws Exception {
    origin.close();
    origin = open(OriginLimits.DEFAULT, given.mode());
    Map<String, String> headers = new HashMap<>(Map.of("Content-Length", "9"));
    headers.put("ETag", given.etag());
    headers.put("x-amz-version-id", given.versionId());
    bucket.then(answer(200, headers, new byte[0]));

    assertThat(origin.head("key", in(60_000)).identity()).isEqualTo(given.expected());
  }

  @Test
  void the_current_version_costs_one_request_that_names_no_id() throws Exception {
    bucket.then(answer(206, withVersion("v1"), slice(0, 5000)));

    assertThat(readVersion(origin, "v1")).isEqualTo(slice(0, 5000));
    assertThat(bucket.requests()).hasSize(1);
    assertThat(bucket.requests().getFirst().target()).doesNotContain("versionId");
    assertThat(bucket.requests().getFirst().header("If-Match")).isEmpty();
  }

  @Test
  void an_overwritten_version_is_asked_for_by_its_id_and_checked() throws Exception {
    var newer = answer(206, withVersion("v2"), new byte[5000]);
    var older = answer(206, withVersion("v1"), slice(0, 5000));
    var shorter = error(416, "InvalidRange", Map.of());
    bucket.then(newer).then(older).then(shorter).then(older).then(newer).then(newer);

    assertThat(readVersion(origin, "v1")).isEqualTo(slice(0, 5000));
    assertThat(readVersion(origin, "v1")).isEqualTo(slice(0, 5000));
    assertFails(Kind.CHANGED, () -> readVersion(origin, "v1"), "v1", "v2");
    assertThat(bucket.requests().get(1).target()).contains("versionId=v1");
  }

  @Test
  void no_version_of_a_deleted_key_is_asked_for() {
    bucket.then(error(404, "NoSuchKey", Map.of()));
    bucket.then(answer(206, withVersion("v1"), slice(0, 5000)));

    assertFails(Kind.CHANGED, () -> readVersion(origin, "v1"), "deleted");
    assertThat(bucket.requests()).hasSize(1);
  }

  @Test
  void a_volume_of_etags_reads_no_version_by_its_id() {
    try (Origin byEtag = open(PATIENT, IdentityMode.ETAG)) {
      assertFails(Kind.CHANGED, () -> readVersion(byEtag, "v1"), "identity: etag");
    }
    assertThat(bucket.requests()).isEmpty();
  }

  @Test
  void a_range_of_another_write_with_the_same_etag_is_refused() throws Exception {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.put(OriginWriter.WRITE_ID, "a".repeat(16));
    bucket.then(answer(206, headers, slice(0, 5000)));

    Identity own = Identity.ofWrite("a".repeat(16), ETAG);
    try (Origin.Body body = origin.getRange("key", own, OBJECT.length, 0, 5000, in(60_000))) {
      assertThat(body.metadata().identity()).isEqualTo(own);
      assertThat(readDirect(body)).isEqualTo(slice(0, 5000));
    }
    assertThat(bucket.requests().getFirst().header("If-Match")).isEqualTo(ETAG);
    for (Identity other : List.of(IDENTITY, Identity.ofWrite("b".repeat(16), ETAG))) {
      assertFails(
          Kind.CHANGED,
          () -> origin.getRange("key", other, OBJECT.length, 0, 5000, in(60_000)),
          "written again");
    }
  }

  private Map<String, String> withVersion(String id) {
    Map<String, String> headers = headers(0, 5000, 5000);
    headers.put("x-amz-version-id", id);
    return headers;
  }

  private byte[] readVersion(Origin from, String id) throws Exception {
    Identity version = new Identity(Identity.Kind.VERSION_ID, id);
    try (Origin.Body body = from.getRange("key", version, OBJECT.length, 0, 5000, in(60_000))) {
      return readDirect(body);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a//b | /bucket/prod/a//b",
        "/lead | /bucket/prod//lead",
        "a../..b/... | /bucket/prod/a../..b/...",
        "./a | /bucket/prod/./a",
        "a b+c%d | /bucket/prod/a%20b%2Bc%25d",
        "a?b#c&d | /bucket/prod/a%3Fb%23c%26d",
        "é/😀 | /bucket/prod/%C3%A9/%F0%9F%98%80",
        "dir/ | /bucket/prod/dir/",
      })
  void keys_reach_the_bucket_with_every_character(String key, String target) throws Exception {
    bucket.then(answer(200, Map.of("ETag", ETAG, "Content-Length", "9"), new byte[0]));

    origin.head(key, in(60_000));

    assertThat(bucket.requests().getFirst().target()).isEqualTo(target);
  }

  @ParameterizedTest
  @CsvSource({"..", "../other", "a/../../other", "a/..", "a\\..\\b"})
  void a_name_that_could_leave_the_volume_never_reaches_the_bucket(String name) {
    assertFails(Kind.DENIED, () -> origin.head(name, in(60_000)), name, "has a segment '..'");
    assertFails(Kind.DENIED, () -> origin.getFirst(name, 9, in(60_000)), name);
    assertFails(
        Kind.DENIED, () -> origin.list(new ListPage.Query(name, "/", "", 9), in(60_000)), name);
    assertThat(bucket.requests()).isEmpty();

    bucket.then(answer(206, withVersion("v2"), slice(0, 5000)));
    assertFails(Kind.DENIED, () -> readVersion(origin, name), name);
    assertThat(bucket.requests()).hasSize(1);
  }

  @Test
  void a_range_outside_the_object_is_the_callers_mistake() {
    assertThatThrownBy(() -> getRange(OBJECT.length - 10, 11))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("100000");
    assertThat(bucket.requests()).isEmpty();
  }

  @Test
  void a_closed_origin_is_unavailable() {
    bucket.then(range(0, 5000));
    origin.close();

    assertFails(Kind.UNAVAILABLE, () -> getRange(0, 5000), "dir/key");
  }

  @Test
  void a_listing_is_read_past_unknown_fields_and_never_in_part() throws Exception {
    String page =
        """
        <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
          <Prefix>prod/</Prefix>
          <Contents>
            <Key>prod/a+%2520</Key><Size>7</Size><Owner><Key>other</Key><ID/></Owner>
            <ETag>&quot;e&#34;</ETag><LastModified>1970-01-01T00:00:01.002Z</LastModified>
            <StorageClass>COLD</StorageClass>
          </Contents>
          <CommonPrefixes><Prefix><![CDATA[prod/b]]>%2F</Prefix></CommonPrefixes>
          <EncodingType>url</EncodingType>
        """;
    bucket.then(ScriptedBucket.text(200, page + "</ListBucketResult>"));
    bucket.then(ScriptedBucket.text(200, page));
    assertThat(origin.list(new ListPage.Query("", "/", "", 10), in(60_000)).entries())
        .containsExactly(
            new ListPage.Entry("a %20", false, 7, "\"e\"", 1_002, "COLD"),
            new ListPage.Entry("b/", true, 0, "", 0));
    assertFails(
        Kind.UNAVAILABLE, () -> origin.list(new ListPage.Query("", "/", "", 10), in(60_000)));
  }

  @Test
  void a_listing_starts_at_its_prefix_and_never_before_it() throws Exception {
    bucket.then(
        ScriptedBucket.text(
            200, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"));
    origin.list(new ListPage.Query("sd/", "", "sd.", 10), in(10_000)); // as if there were no start
    origin.list(new ListPage.Query("sd/", "", "sd/a", 10), in(10_000));
    assertThat(bucket.requests().getFirst().target()).doesNotContain("start-after");
    assertThat(bucket.requests().getLast().target()).contains("start-after=prod%2Fsd%2Fa");
  }
}
