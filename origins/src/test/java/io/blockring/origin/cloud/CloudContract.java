package io.blockring.origin.cloud;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Copies;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContract;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.OriginWriter.Stored;
import io.blockring.origin.OriginWriter.Upload;
import io.blockring.origin.Origins;
import io.blockring.wire.v1.CopySource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The contract of every origin, with the faults, the writes and the copies of a cloud's store. */
@Tag("long")
public abstract class CloudContract extends OriginContract {
  /** The port in front of both emulators: see {@code cloud_emulators.py}. */
  protected static final String FRONT = System.getenv("CLOUD_EMULATORS");

  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String WRITE = "0123456789abcdef";

  private static final Map<String, String> WITH_ID = Map.of(OriginWriter.WRITE_ID, WRITE);

  /** The folder of the running test in the bucket. */
  protected final String folder = UUID.randomUUID().toString();

  /** Stores an object that says of itself that it is packed with gzip. */
  protected abstract void putEncoded(String key, byte[] bytes) throws Exception;

  @BeforeAll
  static void requireEmulators() {
    assumeTrue(FRONT != null, "run origins/test-emulators");
  }

  /** Sends a request to an emulator, without the origin's code. */
  protected static HttpResponse<String> send(
      String method, String path, byte[] body, String... headers) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(FRONT + path))
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
            .header("Authorization", "Bearer valid");
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    HttpResponse<String> answer =
        CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isIn(200, 201, 202, 204, 409);
    return answer;
  }

  private void fault(String kind) throws Exception {
    send("PUT", "/fault/" + folder + "/" + kind, new byte[0]);
  }

  private OriginException failureOfHead() {
    return catchThrowableOfType(
        OriginException.class, () -> origin.head("model.safetensors", in(60_000)));
  }

  @Test
  void an_object_that_is_stored_with_gzip_is_read_as_it_is_stored() throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      gzip.write(CONTENT, 0, 5000);
    }
    byte[] packed = bytes.toByteArray();
    putEncoded("packed", packed);

    ObjectMetadata head = origin.head("packed", in(60_000));

    assertThat(head.size()).isEqualTo(packed.length);
    assertThat(head.headers()).containsEntry("content-encoding", "gzip");
    try (Origin.Body body =
        origin.getRange("packed", identity(head), head.size(), 10, 90, in(60_000))) {
      assertThat(readAll(body)).isEqualTo(Arrays.copyOfRange(packed, 10, 100));
    }
  }

  @Test
  void throttling_is_retried_and_lowers_the_limit() throws Exception {
    int limit = counters.concurrencyLimit.get();
    fault("throttled");

    assertThat(failureOfHead().kind()).isEqualTo(Kind.THROTTLED);
    assertThat(counters.failed(Kind.THROTTLED).sum()).isEqualTo(OriginLimits.DEFAULT.maxAttempts());
    assertThat(counters.concurrencyLimit.get()).isLessThan(limit);
    assertFails(Kind.THROTTLED, () -> origin.list(new ListPage.Query("", "", "", 1), in(60_000)));
  }

  @Test
  void expired_credentials_are_told_from_a_denial_and_heal() throws Exception {
    fault("expired");
    assertThat(failureOfHead())
        .matches(OriginException::isOfCredentials)
        .hasMessageContaining("credentials from");
    fault("denied");
    assertThat(failureOfHead()).matches(e -> e.kind() == Kind.DENIED && !e.isOfCredentials());
    fault("");
    assertThat(origin.head("model.safetensors", in(60_000)).size()).isEqualTo(SIZE);
  }

  @Test
  void the_404_of_a_proxy_is_an_outage_and_no_deletion() throws Exception {
    Identity identity = identity(origin.head("model.safetensors", in(60_000)));
    fault("foreign");

    assertFails(
        Kind.UNAVAILABLE,
        () -> origin.head("model.safetensors", in(60_000)),
        "not the store's own",
        "endpoint " + FRONT,
        "no proxy");
    assertFails(
        Kind.UNAVAILABLE,
        () -> origin.getRange("model.safetensors", identity, SIZE, 0, 1, in(60_000)));
    assertFails(Kind.UNAVAILABLE, () -> origin.list(new ListPage.Query("", "", "", 1), in(60_000)));
    assertFails(Kind.UNAVAILABLE, () -> writer().current("model.safetensors"));
  }

  @Test
  void no_key_leads_out_of_the_prefix() {
    for (String key : List.of("../x", "a/../../x", "a\\..\\..\\x")) {
      assertFails(Kind.DENIED, () -> origin.head(key, in(60_000)), "'..'");
      assertFails(Kind.DENIED, () -> put(key, "", new byte[1]), "'..'");
    }
  }

  @Test
  void the_checksum_is_that_of_the_asked_version() throws Exception {
    Identity identity = identity(origin.head("model.safetensors", in(60_000)));
    ObjectChecksum checksum =
        Objects.requireNonNull(origin.checksum("model.safetensors", identity, in(60_000)));
    ObjectChecksum.Sum sum = checksum.algorithm().begin();
    sum.add(ByteBuffer.wrap(CONTENT));

    assertThat(checksum.value()).isEqualTo(sum.value());
    put("model.safetensors", new byte[1]);
    assertThat(origin.checksum("model.safetensors", identity, in(60_000))).isNull();
  }

  @Test
  void a_listing_begins_at_a_name_and_follows_its_cursor() throws Exception {
    List<String> keys = IntStream.range(100, 170).mapToObj(i -> "many/" + i).toList();
    for (String key : keys) {
      put(key, new byte[1]);
    }
    List<String> found = new ArrayList<>();
    try (CloudOrigin store = (CloudOrigin) Origins.open(settings(), new OriginCounters())) {
      for (String delimiter : List.of("", "/")) {
        found.clear();
        for (String cursor = ""; cursor != null; ) {
          CloudOrigin.Batch batch = store.namesFrom("many/", delimiter, "many/105", cursor, 20);
          batch.entries().forEach(entry -> found.add(entry.name()));
          cursor = batch.nextCursor();
        }
        assertThat(found).isEqualTo(keys.subList(5, 70));
      }
    }
  }

  @Test
  void a_write_without_a_condition_replaces_and_keeps_its_headers() throws Exception {
    var headers =
        Map.of("content-type", "text/csv", "cache-control", "no-cache", "x-amz-meta-a", "b");
    put("kept", new byte[1]);
    requireNonNull(origin.writer())
        .put("kept", headers, null, OriginWriter.Bytes.withMd5(new byte[2]));
    assertThat(origin.writer().properties("kept"))
        .containsAllEntriesOf(headers)
        .doesNotContainKey(OriginWriter.WRITE_ID);
  }

  @Test
  void a_write_has_its_condition_and_its_id() throws Exception {
    Stored first = put("a é", "", new byte[] {1});
    assertFails(Kind.CHANGED, () -> put("a é", "", new byte[] {2}));
    Stored second = put("a é", first.etag(), new byte[0]);
    assertFails(Kind.CHANGED, () -> put("a é", first.etag(), new byte[] {4}));
    assertFails(Kind.CHANGED, () -> writer().delete("a é", first.etag()));

    assertThat(Arrays.asList(second, writer().current("a é")))
        .extracting("etag", "versionId", "writeId")
        .containsOnly(tuple(second.etag(), "", WRITE));
    assertThat(origin.head("a é", in(60_000)).identity()).isEqualTo(Identity.ofEtag(second.etag()));
    writer().delete("a é", second.etag());
    writer().delete("a é", null);
    assertThat(writer().current("a é")).isNull();
  }

  @Test
  void a_body_is_streamed_by_the_callers_thread() throws Exception {
    Set<Thread> readers = ConcurrentHashMap.newKeySet();
    InputStream failing =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("the test's bytes end here");
          }

          @Override
          public int read(byte[] target, int offset, int length) throws IOException {
            readers.add(Thread.currentThread());
            return read();
          }
        };
    long moreThanAnArrayHolds = 3L << 30;

    assertFails(
        Kind.UNAVAILABLE,
        () ->
            writer()
                .put("a", WITH_ID, "", new OriginWriter.Bytes(failing, moreThanAnArrayHolds, null)),
        "end here");
    assertFails(
        Kind.UNAVAILABLE,
        () ->
            writer()
                .putPart(
                    writer().begin("a", WITH_ID, false),
                    1,
                    new OriginWriter.Bytes(failing, moreThanAnArrayHolds, null)),
        "end here");
    assertThat(readers).containsExactly(Thread.currentThread());
  }

  @Test
  void a_body_that_ends_early_stores_nothing() throws Exception {
    InputStream bytes = new ByteArrayInputStream(CONTENT);

    assertFails(
        Kind.UNAVAILABLE,
        () -> writer().put("short", WITH_ID, "", new OriginWriter.Bytes(bytes, SIZE + 1, null)));
    assertThat(writer().current("short")).isNull();
  }

  @Test
  void the_parts_of_two_writers_never_mix_and_the_second_one_loses() throws Exception {
    Upload ours = writer().begin("large", WITH_ID, false);
    Upload theirs = writer().begin("large", WITH_ID, false);
    List<String> ourParts = new ArrayList<>();
    List<String> theirParts = new ArrayList<>();
    for (int i = 0; i < 40; i++) { // Google joins only 32 parts at once.
      ourParts.add(
          writer()
              .putPart(
                  ours,
                  i + 1,
                  new OriginWriter.Bytes(
                      new ByteArrayInputStream(CONTENT, i * 100, 100), 100, null)));
      theirParts.add(
          writer()
              .putPart(
                  theirs,
                  i + 1,
                  new OriginWriter.Bytes(new ByteArrayInputStream(new byte[100]), 100, null)));
    }
    assertThat(origin.list(new ListPage.Query("", "", "", 9), in(60_000)).entries()).hasSize(1);

    Stored stored =
        writer()
            .complete(
                ours,
                ourParts,
                "",
                Map.of(OriginWriter.WRITE_ID, WRITE, "content-type", "text/x", "x-amz-meta-a", "b"),
                () -> {});

    assertThat(
            catchThrowableOfType(
                    OriginException.class,
                    () -> writer().complete(theirs, theirParts, "", WITH_ID, () -> {}))
                .kind())
        .isIn(Kind.CHANGED, Kind.NOT_FOUND);
    writer().abort(theirs);
    assertThat(writer().uploads("large")).isEmpty();
    assertThat(writer().current("large")).isEqualTo(stored);
    try (Origin.Body body = origin.getFirst("large", SIZE, in(60_000))) {
      assertThat(readAll(body)).isEqualTo(Arrays.copyOf(CONTENT, 4000));
      assertThat(body.metadata().headers())
          .containsEntry("content-type", "text/x")
          .containsEntry("x-amz-meta-a", "b");
    }
  }

  @Test
  void a_put_has_the_properties_that_it_was_given() throws Exception {
    var given = Map.of("content-type", "text/csv", OriginWriter.RECEIPTS, "a:b:1,c:d:2");
    writer()
        .put(
            "typed",
            given,
            "",
            new OriginWriter.Bytes(new ByteArrayInputStream(new byte[1]), 1, null));

    assertThat(writer().properties("typed")).containsAllEntriesOf(given);
  }

  @Test
  void the_id_of_a_part_leads_to_no_other_object() throws Exception {
    Upload upload = writer().begin("copy", WITH_ID, false);

    assertFails(
        Kind.NOT_FOUND,
        () -> writer().complete(upload, List.of("../x"), "", WITH_ID, () -> {}),
        "no upload or part");
  }

  @Test
  void a_part_is_copied_from_one_version() throws Exception {
    String etag = origin.head("model.safetensors", in(60_000)).etag();
    Upload upload = writer().begin("copy", WITH_ID, false);

    CopySource source =
        CopySource.newBuilder().setKey("model.safetensors").setEtag(etag).setOffset(5).build();
    String part = writer().copyPart(upload, 1, source, 1000, () -> {});
    put("model.safetensors", new byte[2000]);
    assertFails(Kind.CHANGED, () -> writer().copyPart(upload, 2, source, 9, () -> {}));
    writer().complete(upload, List.of(part), "", WITH_ID, () -> {});

    try (Origin.Body body = origin.getFirst("copy", SIZE, in(60_000))) {
      assertThat(readAll(body)).isEqualTo(Arrays.copyOfRange(CONTENT, 5, 1005));
    }
  }

  @Test
  void a_copy_is_recognised_by_its_mark_and_only_for_its_source() throws Exception {
    ObjectMetadata version =
        new ObjectMetadata(Identity.ofEtag("\"a\""), 200, 5000, "\"a\"", "text/x");
    ObjectMetadata newer =
        new ObjectMetadata(Identity.ofEtag("\"b\""), 200, 5000, "\"b\"", "text/x");
    try (Copies copies =
            Origins.openCopies(
                settings(), OriginSettings.at("s3://source", "", Map.of()), counters);
        Copies strangers =
            Origins.openCopies(
                settings(), OriginSettings.at("s3://other", "", Map.of()), counters)) {
      Duration minute = Duration.ofMinutes(1);
      copies.store("whole", version, _ -> Arrays.copyOf(CONTENT, 200), minute);
      copies.store(
          "parts", version, at -> Arrays.copyOfRange(CONTENT, (int) at, (int) at + 100), minute);

      for (String key : List.of("whole", "parts")) {
        assertThat(copies.head(key, in(60_000))).isEqualTo(version);
        assertThat(strangers.head(key, in(60_000))).isNull();
        assertFails(Kind.CHANGED, () -> copies.getRange(key, newer, 0, 1, in(60_000)));
        try (Origin.Body body = copies.getRange(key, version, 50, 100, in(60_000))) {
          assertThat(readAll(body)).isEqualTo(Arrays.copyOfRange(CONTENT, 50, 150));
        }
      }
      assertThat(copies.head("model.safetensors", in(60_000))).isNull();
    }
  }

  private OriginWriter writer() {
    return Objects.requireNonNull(origin.writer());
  }

  private Stored put(String key, String expectedEtag, byte[] bytes) throws OriginException {
    var withCrc = new OriginWriter.Conditional(OriginWriter.Operation.PUT_WITH_CRC, false);
    ObjectChecksum.Algorithm algorithm =
        writer().honours(withCrc, "")
            ? ObjectChecksum.Algorithm.CRC32C
            : ObjectChecksum.Algorithm.MD5;
    ObjectChecksum.Sum sum = algorithm.begin();
    sum.add(ByteBuffer.wrap(bytes));
    var checksum = new ObjectChecksum(algorithm, sum.value());
    return writer()
        .put(
            key,
            WITH_ID,
            expectedEtag,
            new OriginWriter.Bytes(new ByteArrayInputStream(bytes), bytes.length, checksum));
  }
}
