package io.blockring.node.serve.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.origin.s3.BucketDetails;
import io.blockring.origin.s3.S3Origin;
import io.blockring.origin.s3.S3Relay;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Parts, tags, attributes and versions, from the S3 port to a scripted bucket. */
class DetailsTest {
  private record Answer(int status, Map<String, String> headers, String body) {}

  private final FakeNamespace namespace = new FakeNamespace();
  private final VolumeInfo models = namespace.addVolume("models");
  private final VolumeInfo files = namespace.addVolume("files");
  private final Queue<Answer> script = new ConcurrentLinkedQueue<>();
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private HttpServer bucket;
  private Origin origin;
  private S3Endpoint endpoint;
  private RawHttp http;

  @BeforeEach
  void start() throws IOException {
    bucket =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::answer);
    bucket.start();
    Duration minute = Duration.ofMinutes(1);
    origin =
        Origins.open(
            OriginSettings.at(
                    "s3://bucket/prod",
                    "http://127.0.0.1:" + bucket.getAddress().getPort(),
                    Map.of("pathStyle", "true"))
                .withCredentials(OriginOptions.NONE.with("anonymous", true))
                .withLimits(
                    OriginLimits.DEFAULT.withMaxAttempts(1).withTimeouts(minute, minute, minute)),
            new OriginCounters());
    namespace.buckets.put(
        "models", new BucketDetails(Objects.requireNonNull(origin.unwrap(S3Origin.class))));
    namespace.put("models", "k", 100, "abc-3", "");
    endpoint = new S3Endpoint(LoopbackSettings.DEFAULT, null, namespace, namespace::details, null);
    http = new RawHttp(endpoint.listen("127.0.0.1", 0));
  }

  @AfterEach
  void stop() throws IOException {
    http.close();
    endpoint.close();
    origin.close();
    bucket.stop(0);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      asked.add(exchange.getRequestURI().toString());
      Answer answer = script.remove();
      answer.headers().forEach(exchange.getResponseHeaders()::set);
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.getResponseHeaders().set("x-amz-request-id", "SCRIPTED");
      byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(answer.status(), body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private void scriptPart(int length, String range) {
    script.add(
        new Answer(
            206,
            Map.of(
                "ETag",
                "\"abc-3\"",
                "Content-Length",
                "" + length,
                "Content-Range",
                range,
                "x-amz-mp-parts-count",
                "3"),
            ""));
  }

  @Test
  void an_outage_does_not_change_what_a_part_number_means() throws IOException {
    namespace.isInOutage = true;
    assertThat(http.get("/models/k?partNumber=1").status()).isEqualTo(503);

    namespace.isInOutage = false;
    scriptPart(50, "bytes 0-49/100");
    assertThat(http.exchange("HEAD", "/models/k?partNumber=1").status()).isEqualTo(206);
    namespace.isInOutage = true;
    assertThat(http.get("/models/k?partNumber=1").body()).hasSize(50);
  }

  @Test
  void a_part_lies_where_the_bucket_said_once() throws IOException {
    scriptPart(50, "bytes 0-49/100");
    scriptPart(20, "bytes 80-99/100");
    byte[] whole = http.get("/models/k").body();
    for (int i = 0; i < 2; i++) {
      RawHttp.Response part = http.get("/models/k?partNumber=3");
      assertThat(part.status()).isEqualTo(206);
      assertThat(part.header("x-amz-mp-parts-count")).isEqualTo("3");
      assertThat(part.body()).isEqualTo(Arrays.copyOfRange(whole, 80, 100));
    }
    assertThat(http.get("/models/k?partNumber=4").text()).contains("InvalidPartNumber");
    assertThat(asked).containsExactly("/bucket/prod/k?partNumber=1", "/bucket/prod/k?partNumber=3");
  }

  @Test
  void lengths_add_up_where_the_bucket_names_no_range_and_must_reach_the_end() throws IOException {
    scriptPart(50, "");
    scriptPart(30, "");
    scriptPart(19, "");
    assertThat(http.get("/models/k?partNumber=2").header("Content-Range"))
        .isEqualTo("bytes 50-79/100");
    assertThat(http.get("/models/k?partNumber=3").text())
        .contains("ServiceUnavailable", "part 3 of 3 at 80+19");
  }

  @Test
  void a_failure_is_not_remembered_and_an_overwritten_object_is_opened_again() throws IOException {
    script.add(new Answer(500, Map.of(), ""));
    assertThat(http.get("/models/k?partNumber=1").status()).isEqualTo(503);
    script.add(new Answer(412, Map.of(), ""));
    scriptPart(50, "bytes 0-49/100");
    assertThat(http.get("/models/k?partNumber=1").body()).hasSize(50);
    assertThat(namespace.calls).containsSubsequence("open STAT k", "open READ k");
  }

  @Test
  void an_object_without_parts_is_its_own_first_part() throws IOException {
    namespace.put("models", "small", 10);
    namespace.put("models", "empty", 0);
    assertThat(http.get("/models/small?partNumber=1").header("Content-Range"))
        .isEqualTo("bytes 0-9/10");
    assertThat(http.get("/models/empty?partNumber=1").status()).isEqualTo(200);
    assertThat(http.get("/models/small?partNumber=2").status()).isEqualTo(416);
    assertThat(http.get("/models/small?partNumber=0").status()).isEqualTo(400);
    assertThat(http.get("/models/small?partNumber=1", "Range: bytes=0-1").status()).isEqualTo(400);
    assertThat(asked).isEmpty();
    script.add(new Answer(501, Map.of(), ""));
    assertThat(http.get("/models/k?partNumber=1").body()).hasSize(100);
  }

  @Test
  void only_a_head_of_the_whole_object_has_the_checksum_of_its_own_version() throws IOException {
    String mode = "x-amz-checksum-mode: ENABLED";
    String crc = "x-amz-checksum-crc32";
    Answer bucketAnswer = new Answer(200, Map.of("ETag", "\"abc-3\"", crc, "AAAAAA=="), "");
    // On a busy machine an answer may go out before the checksum has come.
    long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    do {
      assertThat(System.nanoTime()).isLessThan(deadline);
      script.add(bucketAnswer);
    } while (!http.exchange("HEAD", "/models/k", mode).headers().containsKey(crc));
    script.clear();
    assertThat(http.exchange("HEAD", "/models/k", mode).header(crc)).isEqualTo("AAAAAA==");
    assertThat(http.exchange("HEAD", "/models/k").headers()).doesNotContainKey(crc);
    assertThat(http.exchange("HEAD", "/models/k", mode, "Range: bytes=0-1").headers())
        .doesNotContainKey(crc);
    assertThat(http.get("/models/k", mode, "Range: bytes=0-1").headers()).doesNotContainKey(crc);

    namespace.put("models", "k", 100, "other", "");
    for (Answer useless : List.of(new Answer(500, Map.of(), ""), bucketAnswer)) {
      script.add(useless);
      RawHttp.Response head = http.exchange("HEAD", "/models/k", mode);
      assertThat(head.status()).isEqualTo(200);
      assertThat(head.headers()).doesNotContainKey(crc);
    }
  }

  @Test
  void the_same_bytes_of_another_write_in_the_same_second_have_their_own_checksum() {
    Details details = new Details(namespace, namespace::details);
    ObjectName name = new ObjectName(models.id(), "k");
    String etag = "\"abc\"";
    for (String kind : List.of("x-amz-checksum-crc32", "x-amz-checksum-crc32c")) {
      var written =
          new ObjectMetadata(Identity.ofWrite(S3Relay.newWriteId(), etag), 100, 0, etag, "");
      Map<String, String> checksums;
      long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
      do { // On a busy machine a checksum may come too late.
        assertThat(System.nanoTime()).isLessThan(deadline);
        script.clear();
        script.add(new Answer(200, Map.of("ETag", etag, kind, "AAAAAA=="), ""));
        checksums = details.checksums(OpenObject.of(models, name, written));
      } while (checksums.isEmpty());
      assertThat(checksums).containsKey(kind);
    }
  }

  @Test
  void the_bucket_is_not_asked_for_a_version_that_is_a_path_or_for_no_versions()
      throws IOException {
    assertThat(http.get("/models/k?tagging&versionId=../secret").status()).isEqualTo(403);
    assertThat(http.get("/models/../secret?tagging").text()).contains("AccessDenied", "segment");
    assertThat(http.get("/models?versions&prefix=../").status()).isEqualTo(403);
    assertThat(http.get("/models?versions&max-keys=0").text()).contains("<IsTruncated>false<");
    assertThat(asked).isEmpty();
  }

  @Test
  void documents_and_rejections_are_the_buckets() throws IOException {
    String tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>ü</Value></Tag></TagSet></Tagging>";
    script.add(new Answer(200, Map.of("x-amz-version-id", "7"), tags));
    script.add(new Answer(404, Map.of(), "<Error><Code>NoSuchVersion</Code></Error>"));
    RawHttp.Response response = http.get("/models/k?tagging&versionId=7");
    assertThat(response.text()).isEqualTo(tags);
    assertThat(response.header("x-amz-version-id")).isEqualTo("7");
    assertThat(asked.getFirst()).contains("/bucket/prod/k?", "tagging", "versionId=7");
    assertThat(http.get("/models/k?attributes&versionId=8", "x-amz-object-attributes: ETag").text())
        .contains("<Code>NoSuchVersion<");
  }

  @Test
  void attributes_pass_with_a_date_that_the_sdk_cannot_read() throws IOException {
    String date = "Fri Dec 25 06:32:03 2026";
    script.add(new Answer(200, Map.of("Last-Modified", date), "<GetObjectAttributesResponse/>"));
    assertThat(
            http.get("/models/k?attributes", "x-amz-object-attributes: ETag")
                .header("Last-Modified"))
        .isEqualTo(date);
  }

  @Test
  void versions_are_listed_without_the_volumes_prefix() throws IOException {
    script.add(
        new Answer(
            200,
            Map.of(),
            """
            <ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>prod/k</NextKeyMarker>
            <DeleteMarker><Key>prod/k</Key><VersionId>2</VersionId><IsLatest>true</IsLatest></DeleteMarker>
            <Version><Key>prod/k</Key><VersionId>1</VersionId><Owner><ID>acme</ID></Owner></Version>
            <CommonPrefixes><Prefix>prod/d/</Prefix></CommonPrefixes></ListVersionsResult>\
            """));
    assertThat(http.get("/models?versions&delimiter=/&key-marker=a").text())
        .containsSubsequence(
            "<NextKeyMarker>k<",
            "<DeleteMarker><Key>k<",
            "<Version><Key>k<",
            "<ID>acme<",
            "<Prefix>d/<")
        .doesNotContain("prod");
    assertThat(asked.getFirst()).contains("prefix=prod%2F", "key-marker=prod%2Fa");
  }

  @Test
  void an_object_keeps_its_headers() throws IOException {
    Map<String, String> headers =
        Map.of("content-encoding", "gzip", "cache-control", "no-cache", "x-amz-meta-mode", "41471");
    namespace.put("models", "json", 10, "v1", headers);
    assertThat(http.get("/models/json", "Range: bytes=1-2").headers())
        .containsAllEntriesOf(headers);
    assertThat(http.get("/models/json?response-cache-control=private").header("Cache-Control"))
        .isEqualTo("private");
  }

  @Test
  void metadata_may_have_tabs_but_cannot_add_a_header() throws IOException {
    Map<String, String> headers =
        Map.of(
            "x-amz-meta-a", "1\r\nevil: 1", "x-amz-meta-b: 1\r\nevil", "1", "x-amz-meta-c", "1\t2");
    namespace.put("models", "odd", 10, "v1", headers);
    assertThat(http.get("/models/odd").headers())
        .doesNotContainKey("evil")
        .containsEntry("x-amz-meta-c", "1\t2");
  }

  @Test
  void a_directory_answers_like_a_bucket_without_tags_and_versions() throws IOException {
    namespace.put("files", "a b", 10);
    assertThat(http.get("/files/a%20b?tagging").text()).contains("<TagSet></TagSet>");
    assertThat(http.get("/files/missing?tagging").status()).isEqualTo(404);
    assertThat(http.get("/files/a%20b?attributes", "x-amz-object-attributes: ObjectSize").text())
        .contains("<ObjectSize>10<")
        .doesNotContain("ETag");
    assertThat(http.get("/files?versions").text()).contains("<Key>a b<", "<VersionId>null<");
    assertThat(http.get("/files?prefix=a%20&encoding-type=url").text())
        .contains("<Prefix>a <", "<Owner>");
    assertThat(http.get("/files?list-type=2").text()).doesNotContain("<Owner>");
    // Keys with paths may ask for the versioning, so the answer must have no names.
    assertThat(http.get("/files?versioning&versions").text()).contains("VersioningConfiguration");

    Details details = new Details(namespace, namespace::details);
    assertThat(details.etag(files, "", 10, 1))
        .matches("\"[0-9a-f]{32}-1\"")
        .isNotEqualTo(details.etag(files, "", 10, 2));
    assertThat(details.etag(models, "", 10, 1)).isEmpty();
  }
}
