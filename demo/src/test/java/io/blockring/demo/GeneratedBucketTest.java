package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.origin.Origin;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GeneratedBucketTest {
  private static final Pattern KEY = Pattern.compile("<Key>([^<]+)</Key>");

  private final List<SampleFile> files =
      IntStream.range(100, 350).mapToObj(i -> SampleFile.ofBytes("a/" + i, 1000, i)).toList();
  private final HttpClient http = HttpClient.newHttpClient();
  private GeneratedBucket bucket;

  @BeforeEach
  void start() throws IOException {
    bucket = GeneratedBucket.start("b", files);
  }

  @AfterEach
  void stop() throws IOException {
    http.close();
    bucket.close();
  }

  private HttpResponse<byte[]> get(String path, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(bucket.endpoint().resolve(path));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return http.send(request.build(), BodyHandlers.ofByteArray());
  }

  @Test
  void the_probe_of_a_node_gets_404() {
    S3Reader reader = new S3Reader(bucket.endpoint());
    assertThatThrownBy(() -> reader.read("b", Origin.PROBE_KEY, 0, 1))
        .hasMessageContaining("404 with 37 bytes");
  }

  @Test
  void a_range_has_the_files_bytes_and_only_of_the_version_that_was_asked_for() throws Exception {
    HttpResponse<byte[]> part = get("/b/a/107", "range", "bytes=100-299");

    assertThat(part.statusCode()).isEqualTo(206);
    assertThat(part.headers().firstValue("content-range")).hasValue("bytes 100-299/1000");
    assertThat(files.get(7).firstDifference(100, ByteBuffer.wrap(part.body()))).isEqualTo(-1);
    String etag = part.headers().firstValue("etag").orElseThrow();
    assertThat(get("/b/a/107", "if-match", etag).body()).hasSize(1000);
    assertThat(get("/b/a/108", "if-match", etag).statusCode()).isEqualTo(412);
    assertThat(get("/b/a/99").statusCode()).isEqualTo(404);
    assertThat(bucket.traffic().objectBytes()).isEqualTo(1200);
  }

  @Test
  void pages_of_a_listing_name_every_key_once() throws Exception {
    String first = page("");
    String second = page("&continuation-token=a/199");
    String last = page("&start-after=a/299");

    assertThat(first).contains("<NextContinuationToken>a/199<");
    assertThat(last).contains("<IsTruncated>false<");
    assertThat(KEY.matcher(first + second + last).results().map(MatchResult::group))
        .hasSize(files.size())
        .doesNotHaveDuplicates();
  }

  @Test
  void a_listing_that_starts_before_its_prefix_has_the_prefixes_names() throws Exception {
    bucket.put(SampleFile.ofBytes("0/before", 1, 1));

    assertThat(page("&start-after=0")).contains("<Key>a/100<").doesNotContain("before");
  }

  @Test
  void generated_objects_replace_the_others_and_a_kept_connection_survives_an_error()
      throws Exception {
    SampleFile only = SampleFile.ofBytes("a/folder/only", 10, 1);
    bucket.generate(key -> Stream.of(only).filter(_ -> key.compareTo(only.path()) <= 0).iterator());
    ByteBuffer bytes = ByteBuffer.allocate(1000);

    try (KeptConnection connection = new KeptConnection(bucket.endpoint())) {
      assertThatThrownBy(() -> connection.get("/b/a/100", bytes)).hasMessageContaining("404");
      connection.get("/b/a/folder/only", bytes);
    }

    assertThat(bytes.flip().remaining()).isEqualTo(10);
    assertThat(only.firstDifference(0, bytes)).isEqualTo(-1);
    assertThat(page("&delimiter=/")).contains("<Prefix>a/folder/<").doesNotContain("<Key>");
  }

  private String page(String from) throws Exception {
    byte[] xml = get("/b?list-type=2&prefix=a/&max-keys=100" + from).body();
    return new String(xml, StandardCharsets.UTF_8);
  }
}
