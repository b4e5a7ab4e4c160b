package io.blockring.origin.s3;

import static io.blockring.origin.OriginContract.ended;
import static io.blockring.origin.s3.ScriptedBucket.error;
import static io.blockring.origin.s3.ScriptedBucket.unmarked;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.s3.ScriptedBucket.Reply;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only the store's own answer counts, and stores without request ids keep working. */
class S3AnswersTest extends ScriptedBucketTests {
  private static final Map<String, String> PAGE =
      Map.of("Content-Type", "text/html; charset=utf-8", "ETag", "\"page\"");

  /** An answer without a request id. A HEAD gets no body. */
  private static Reply reply(int status, Map<String, String> headers, String body) {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    Map<String, String> all = new HashMap<>(headers);
    all.put("Content-Length", String.valueOf(bytes.length));
    return (request, out) ->
        unmarked(status, all, request.method().equals("HEAD") ? new byte[0] : bytes)
            .write(request, out);
  }

  private static Reply bare(int status) {
    return reply(status, Map.of(), "");
  }

  private static Reply document(int status, String code) {
    return reply(status, Map.of(), "<Error><Code>" + code + "</Code></Error>");
  }

  private static Reply listing(String key, String etag, int size) {
    return reply(
        200,
        Map.of(),
        """
        <ListBucketResult><IsTruncated>false</IsTruncated>\
        <Contents><Key>prod/%s</Key><ETag>%s</ETag><Size>%d</Size></Contents></ListBucketResult>\
        """
            .formatted(key, etag, size));
  }

  private List<String> methods() {
    assertThat(ended(counters)).isEqualTo(bucket.requests().size());
    return bucket.requests().stream()
        .map(one -> one.target().contains("list-type") ? "LIST" : one.method())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "404, <html>Not here</html>",
    "404, ''",
    "403, <html><hr>Forbidden</html>",
    "403, ''",
    "401, Log in",
    "400, ''",
    "302, ''",
    "308, ''",
    "405, ''",
    "412, ''",
    "200, <html><body>Back soon</body></html>",
    "200, <!DOCTYPE html><html><hr>Back soon</html>",
    "200, OK",
    "200, ''",
  })
  void a_proxy_that_answers_every_request_is_an_outage(int status, String body) {
    bucket.then(reply(status, body.startsWith("<") ? PAGE : Map.of(), body));

    assertFails(Kind.UNAVAILABLE, () -> origin.head("key", in(60_000)));
    assertFails(Kind.UNAVAILABLE, () -> origin.getFirst("key", 4096, in(60_000)));
    assertFails(Kind.UNAVAILABLE, () -> getRange(0, 5000));
    assertFails(
        Kind.UNAVAILABLE, () -> origin.list(new ListPage.Query("", "/", "", 10), in(60_000)));
    var first = new BucketDetails.Marker("", "");
    BucketDetails details = new BucketDetails((S3Origin) origin);
    assertFails(Kind.UNAVAILABLE, () -> details.versions("", "", first, 10, in(60_000)));
    assertFails(Kind.UNAVAILABLE, () -> details.part("key", ETAG, 1, in(60_000)));
    assertThat(counters.progress()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"NoSuchBucket, NO_BUCKET", "NoSuchKey, UNAVAILABLE", "'', UNAVAILABLE"})
  void a_listing_can_only_miss_its_bucket(String code, Kind kind) {
    bucket.then(error(404, code, Map.of()));

    assertFails(kind, () -> origin.list(new ListPage.Query("", "/", "", 10), in(60_000)), "404");
  }

  @ParameterizedTest
  @CsvSource({
    "404, NoSuchKey, NOT_FOUND",
    "404, NoSuchBucket, NO_BUCKET",
    "403, AccessDenied, DENIED"
  })
  void a_get_confirms_the_head_of_a_store_without_request_ids(int status, String code, Kind kind) {
    bucket.then(document(status, code));

    assertFails(kind, () -> origin.head("key", in(60_000)), code);
    assertThat(methods()).containsExactly("HEAD", "GET");
  }

  @ParameterizedTest
  @CsvSource({
    "XMinioInvalidObjectName, a//b, NOT_FOUND",
    "XMinioInvalidResourceName, a/./b, NOT_FOUND",
    "ExpiredToken, a//b, DENIED"
  })
  void a_get_says_whether_a_400_is_about_the_name(String code, String key, Kind kind) {
    bucket.then(error(400, code, Map.of()));

    assertFails(kind, () -> origin.head(key, in(60_000)), code);
    assertFails(kind, () -> origin.getFirst(key, 4096, in(60_000)), code);
  }

  @Test
  void a_volume_whose_url_the_bucket_refuses_is_not_empty() {
    bucket.then(error(400, "XMinioInvalidObjectName", Map.of()));
    OriginSettings settings = OriginSettings.at("s3://bucket/a//b", bucket.endpoint(), Map.of());
    origin.close();
    origin =
        new S3Origin(settings.withCredentials(keys("id", "secret")).withLimits(PATIENT), counters);

    assertFails(Kind.BROKEN, () -> origin.head("key", in(60_000)), "400");
    assertFails(Kind.BROKEN, () -> origin.list(new ListPage.Query("", "", "", 10), in(60_000)));
  }

  @Test
  void an_object_that_needs_its_customers_key_is_denied() {
    String body =
        "<Error><Code>InvalidRequest</Code><Message>The object was stored using a form of Server"
            + " Side Encryption.</Message></Error>";
    bucket.then(reply(400, Map.of("x-amz-request-id", "1"), body));

    assertFails(Kind.DENIED, () -> origin.head("key", in(60_000)), "Encryption");
    assertFails(Kind.DENIED, () -> origin.getFirst("key", 4096, in(60_000)), "Encryption");
  }

  @ParameterizedTest
  @CsvSource({"a//, '', true", "./a, '', true", "a/., '', false", "a/, a/./b, false"})
  void a_refused_listing_is_empty_only_if_no_name_can_have_its_prefix(
      String prefix, String start, boolean isEmpty) throws Exception {
    bucket.then(error(400, "XMinioInvalidResourceName", Map.of()));
    var query = new ListPage.Query(prefix, "", start, 10);

    if (isEmpty) {
      assertThat(origin.list(query, in(60_000)).entries()).isEmpty();
    } else {
      assertFails(Kind.BROKEN, () -> origin.list(query, in(60_000)), "400");
    }
  }

  @Test
  void a_key_that_the_confirming_get_finds_is_not_missing() throws Exception {
    Reply found = reply(200, Map.of("ETag", ETAG), "x");
    bucket.then(bare(404)).then(found);

    assertThat(origin.head("key", in(60_000)).identity()).isEqualTo(IDENTITY);
    assertThat(methods()).containsExactly("HEAD", "GET", "HEAD");
  }

  @Test
  void a_listing_confirms_a_bare_404() {
    Reply others = listing("key2", ETAG, 1);
    bucket.then(bare(404)).then(bare(404)).then(others);
    assertFails(Kind.NOT_FOUND, () -> origin.head("key", in(60_000)), "a listing confirms");
    assertThat(methods()).containsExactly("HEAD", "GET", "LIST");

    bucket.then(bare(404)).then(document(403, "AccessDenied"));
    assertFails(Kind.NOT_FOUND, () -> origin.getFirst("key", 1, in(60_000)));

    bucket.then(bare(404)).then(listing("key", ETAG, 1));
    assertFails(Kind.UNAVAILABLE, () -> origin.getFirst("key", 1, in(60_000)), "proxy");
  }

  @Test
  void a_listing_confirms_a_bare_412() {
    bucket.then(bare(412)).then(listing("dir/key", "other", 1));
    assertFails(Kind.CHANGED, () -> getRange(0, 5000), "412");

    bucket.then(bare(412)).then(listing("dir/key", ETAG, 1));
    assertFails(Kind.UNAVAILABLE, () -> getRange(0, 5000), "412");
  }

  @Test
  void a_page_without_a_request_id_is_an_object_only_if_it_is_listed() throws Exception {
    Reply page = reply(200, PAGE, "<html/>");
    bucket.then(page).then(listing("key", "page", 7));
    assertThat(origin.head("key", in(60_000)).size()).isEqualTo(7);

    bucket.then(page).then(listing("key", ETAG, 900));
    assertFails(Kind.UNAVAILABLE, () -> origin.head("key", in(60_000)), "does not show");

    bucket.then(page).then(listing("key2", ETAG, 7));
    assertFails(Kind.UNAVAILABLE, () -> origin.getFirst("key", 9, in(60_000)), "does not show");
  }
}
