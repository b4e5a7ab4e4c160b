package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContract;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.Origins;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** Against a real S3 server that checks signatures. */
class S3OriginIT extends OriginContract {
  private static final String ACCESS_KEY = "AKIATEST";
  private static final String SECRET_KEY = "the-secret-of-the-test";

  private static FilesystemNio2BlobStore store = new FilesystemNio2BlobStore("/");
  private static S3Proxy server =
      S3Proxy.builder().blobStore(store).endpoint(URI.create("http://127.0.0.1:0")).build();

  private final String prefix = UUID.randomUUID() + "/prod";

  @BeforeAll
  static void startServer(@TempDir Path directory) throws Exception {
    store = new FilesystemNio2BlobStore(directory.toString());
    store.createContainer("bucket");
    server =
        S3Proxy.builder()
            .blobStore(store)
            .endpoint(URI.create("http://127.0.0.1:0"))
            .awsAuthentication(AuthenticationType.AWS_V4, ACCESS_KEY, SECRET_KEY)
            .build();
    server.start();
  }

  @AfterAll
  static void stopServer() throws Exception {
    server.stop();
  }

  @Override
  protected OriginSettings settings() {
    return at("s3://bucket/" + prefix);
  }

  @Override
  protected OriginSettings missingSettings() {
    return at("s3://nowhere");
  }

  @Override
  protected void put(String key, byte[] bytes) throws Exception {
    putInBucket(prefix + "/" + key, bytes);
  }

  @Override
  protected void delete(String key) {
    store.removeBlob("bucket", prefix + "/" + key);
  }

  private static OriginSettings at(String location) {
    return OriginSettings.at(
            location, "http://127.0.0.1:" + server.getPort(), Map.of("pathStyle", "true"))
        .withCredentials(ScriptedBucketTests.keys(ACCESS_KEY, SECRET_KEY));
  }

  private static void putInBucket(String key, byte[] bytes) throws Exception {
    store.putBlob(
        PutObjectRequest.builder()
            .bucket("bucket")
            .key(key)
            .contentLength((long) bytes.length)
            .build(),
        new ByteArrayInputStream(bytes));
  }

  @Test
  void a_changed_object_is_refused_with_the_servers_status() throws Exception {
    put("changing", new byte[] {1, 2, 3});
    Identity before = identity(origin.head("changing", in(10_000)));
    assertThat(origin.list(new ListPage.Query("changing", "", "", 1), in(10_000)).entries())
        .extracting(ListPage.Entry::identity)
        .containsExactly(before);

    put("changing", new byte[] {4, 5, 6});
    assertFails(
        Kind.CHANGED, () -> origin.getRange("changing", before, 3, 0, 3, in(10_000)), "412");
    delete("changing");
    assertFails(
        Kind.CHANGED, () -> origin.getRange("changing", before, 3, 0, 3, in(10_000)), "404");
    assertFails(Kind.NOT_FOUND, () -> origin.getFirst("changing", 3, in(10_000)), "NoSuchKey");
  }

  @Test
  void a_missing_bucket_is_told_from_a_missing_key() {
    try (Origin nowhere = Origins.open(at("s3://nowhere"), new OriginCounters())) {
      assertFails(Kind.NO_BUCKET, () -> nowhere.head("key", in(10_000)), "nowhere");
      assertFails(Kind.NO_BUCKET, () -> nowhere.getFirst("key", 1, in(10_000)), "NoSuchBucket");
      assertFails(
          Kind.NO_BUCKET,
          () -> nowhere.list(new ListPage.Query("", "", "", 1), in(10_000)),
          "NoSuchBucket");
    }
    assertFails(Kind.NOT_FOUND, () -> origin.head("missing", in(10_000)), "prod/missing");
  }

  @Test
  void the_servers_answer_for_a_missing_key_needs_no_confirmation() {
    // The first miss shows that the bucket exists.
    assertFails(Kind.NOT_FOUND, () -> origin.head("first", in(60_000)));
    // Only the refusal of a confirming GET would have a code.
    assertFails(
        Kind.NOT_FOUND, () -> origin.head("missing", in(60_000)), "404 without an S3 error code");
  }

  @Test
  void a_wrong_secret_is_denied_with_the_servers_code() {
    OriginOptions wrong = ScriptedBucketTests.keys(ACCESS_KEY, "wrong");
    try (Origin denied = Origins.open(settings().withCredentials(wrong), new OriginCounters())) {
      assertFails(
          Kind.DENIED,
          () -> denied.getFirst("model.safetensors", 1, in(10_000)),
          "SignatureDoesNotMatch");
      assertFails(
          Kind.DENIED,
          () -> denied.list(new ListPage.Query("", "", "", 1), in(10_000)),
          "SignatureDoesNotMatch");
      assertFails(Kind.DENIED, () -> denied.head("model.safetensors", in(10_000)), "403");
    }
  }

  @Test
  void keys_from_profiles_and_files_are_accepted(@TempDir Path secrets) throws Exception {
    Path profile =
        Files.writeString(
            secrets.resolve("credentials"),
            "[team]\naws_access_key_id=" + ACCESS_KEY + "\naws_secret_access_key=" + SECRET_KEY);
    Path keys = Files.writeString(secrets.resolve("keys"), ACCESS_KEY + "\n" + SECRET_KEY);
    System.setProperty("aws.sharedCredentialsFile", profile.toString());
    try {
      for (OriginOptions credentials :
          List.of(
              OriginOptions.NONE.with("profile", "team"), OriginOptions.NONE.with("file", keys))) {
        try (Origin opened =
            Origins.open(settings().withCredentials(credentials), new OriginCounters())) {
          assertThat(opened.head("model.safetensors", in(10_000)).size())
              .as(credentials.toString())
              .isEqualTo(SIZE);
        }
      }
    } finally {
      System.clearProperty("aws.sharedCredentialsFile");
    }
  }

  @Test
  void a_server_with_another_order_is_listed_in_key_order() throws Exception {
    // This one sorts by UTF-16: a surrogate pair comes before U+FFFD.
    putInBucket("disorder/\uFFFD", new byte[1]);
    putInBucket("disorder/😀", new byte[1]);
    try (Origin disorder = Origins.open(at("s3://bucket/disorder"), counters)) {
      ListPage first = disorder.list(new ListPage.Query("", "", "", 1), in(10_000));
      ListPage second =
          disorder.list(new ListPage.Query("", "", first.nextStartAfter(), 1), in(10_000));
      assertThat(first.entries()).extracting(ListPage.Entry::name).containsExactly("\uFFFD");
      assertThat(second.entries()).extracting(ListPage.Entry::name).containsExactly("😀");
      assertThat(second.isLast()).isTrue();
    }
  }

  @Test
  void the_volumes_prefix_is_a_directory_and_not_just_the_beginning_of_keys() throws Exception {
    putInBucket(prefix + "uction/other", new byte[1]);

    assertThat(origin.list(new ListPage.Query("", "/", "", 100), in(10_000)).entries())
        .extracting(ListPage.Entry::name)
        .contains("model.safetensors")
        .noneMatch(name -> name.contains("other"));
  }

  @Test
  void an_upload_passes_with_the_checksum_that_the_probes_choose() throws Exception {
    OriginWriter writer = Objects.requireNonNull(origin.writer());
    for (var operation :
        List.of(OriginWriter.Operation.PUT_WITH_CRC, OriginWriter.Operation.PARTS_WITH_CRC)) {
      boolean isCrc = writer.honours(new OriginWriter.Conditional(operation, false), "probe");
      var sum =
          isCrc
              ? ObjectChecksum.ofCrc32c(0xE3069283)
              : new ObjectChecksum(ObjectChecksum.Algorithm.MD5, "JfnnlDI7RTiF9RgfG2JNCw==");
      var bytes =
          new OriginWriter.Bytes(
              new ByteArrayInputStream("123456789".getBytes(StandardCharsets.UTF_8)), 9, sum);
      String key = operation.name();
      if (operation == OriginWriter.Operation.PUT_WITH_CRC) {
        writer.put(key, Map.of(), "", bytes);
      } else {
        OriginWriter.Upload upload = writer.begin(key, Map.of(), isCrc);
        writer.complete(upload, List.of(writer.putPart(upload, 1, bytes)), "", Map.of(), () -> {});
      }
      assertThat(writer.current(key)).isNotNull();
      writer.delete(key, null);
    }
  }
}
