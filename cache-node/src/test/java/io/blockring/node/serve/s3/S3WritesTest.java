package io.blockring.node.serve.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.TestedNode;
import io.blockring.node.cluster.MemberClient;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.Change.Kind;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.User;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.roaringbitmap.RoaringBitmap;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.checksums.DefaultChecksumAlgorithm;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * docs/operate/save.md, with two nodes, a real S3 server and the AWS SDK. All volumes are
 * immutable, so only a write's mark makes a node ask the bucket again.
 */
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class S3WritesTest {
  private static final String SECRET = "secret-of-sixteen-characters";
  private static final String BUCKET_KEY_ID = "NODE";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Deque<AutoCloseable> OPEN = new ArrayDeque<>();

  /** Two texts with one MD5, by Marc Stevens. */
  private static final byte[][] COLLIDING = {
    "TEXTCOLLBYfGiJUETHQ4hAcKSMd5zYpgqf1YRDhkmxHkhPWptrkoyz28wnI9V0aHeAuaKnak"
        .getBytes(StandardCharsets.US_ASCII),
    "TEXTCOLLBYfGiJUETHQ4hEcKSMd5zYpgqf1YRDhkmxHkhPWptrkoyz28wnI9V0aHeAuaKnak"
        .getBytes(StandardCharsets.US_ASCII)
  };

  private static final int ANN = 1001;
  private static final int BOB = 1002;

  private static Path keys;
  private static BucketLine line;
  private static TestedNode first;
  private static TestedNode second;
  private static S3Client bucket;
  private static S3Client one;
  private static S3Client two;
  private static CacheClient cache;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    TransientNio2BlobStore store = new TransientNio2BlobStore();
    store.createContainer("bucket");
    S3Proxy server =
        S3Proxy.builder()
            .blobStore(store)
            .endpoint(URI.create("http://127.0.0.1:0"))
            .awsAuthentication(AuthenticationType.AWS_V4, BUCKET_KEY_ID, SECRET)
            .build();
    server.start();
    OPEN.push(server::stop);
    bucket = client(server.getPort(), BUCKET_KEY_ID);
    // A node takes a server that is still loading its classes for an outage.
    put(bucket, "bucket", "prod/untouched", content(9));
    assertRefused("NoSuchKey", () -> get(bucket, "bucket", "missing"));
    line = closing(new BucketLine(server.getPort()));
    keys = SecretFile.recreate(folder.resolve("keys"));
    Files.writeString(
        keys,
        """
        keys:
          writer: {role: writer, token: w-%1$s, accessKeyId: WRITER, secretAccessKey: %1$s}
          team: {role: writer, accessKeyId: TEAM, secretAccessKey: %1$s, paths: [/data/team]}
          reader: {accessKeyId: READER, secretAccessKey: %1$s}
          oncall: {role: operator, token: %1$s}
          mount: {role: mount, token: m-%1$s}
          granted: {role: writer, accessKeyId: GRANTED, secretAccessKey: %1$s, paths: [/data/ann/in]}
        """
            .formatted(SECRET));
    Files.writeString(
        SecretFile.recreate(folder.resolve("credentials")), BUCKET_KEY_ID + "\n" + SECRET);
    first = node(folder, "one");
    second = node(folder, "two", "--cluster.join=127.0.0.1:" + first.address.controlPort());
    awaitOnBoth("blockring_members\\{state=\"alive\"} 2");
    // The ring follows the members up to half a second later.
    awaitTrue(() -> admin(first, "GET", "ring", "").contains("\"id\":\"two\""));
    awaitTrue(() -> admin(second, "GET", "ring", "").contains("\"id\":\"one\""));
    one = client(first.address.s3Port(), "WRITER");
    two = client(second.address.s3Port(), "WRITER");
    cache =
        closing(
            CacheClient.connect(CacheClientSettings.of(PeerCredentials.none(), first.control())));
  }

  private static TestedNode node(Path folder, String id, String... more) throws Exception {
    String origin =
        "endpoint: 'http://127.0.0.1:%d', pathStyle: true, hedgeAfter: 1m, credentials: {entry: own}"
            .formatted(line.port());
    Path settings =
        Files.writeString(
            SecretFile.recreate(folder.resolve(id + ".yaml")),
            """
            security: {keysFile: %1$s/keys}
            timeouts: {peer: 30s}
            store: {disks: [{path: %1$s/%2$s/disk, budget: 256MiB, freeSpaceFloor: 0}]}
            credentials: {own: {file: %1$s/credentials}}
            volumes:
              data: {origin: {url: 's3://bucket/prod', %3$s}, freshness: immutable, writable: true}
              inner: {origin: {url: 's3://bucket/prod/ann/inner', %3$s}, writable: true}
              all: {origin: {url: 's3://bucket', %3$s}, freshness: immutable}
              kept: {origin: {url: 's3://bucket/kept', %3$s}, freshness: immutable, writable: cached,
                     blockBytes: 512KiB}
            """
                .formatted(folder, id, origin));
    Stream<String> flags = Stream.of("--config=" + settings, "--node.id=" + id);
    return closing(
        new TestedNode(
            folder.resolve(id), Stream.concat(flags, Stream.of(more)).toArray(String[]::new)));
  }

  @AfterEach
  void mend() {
    line.editRequest = request -> request;
    line.editAnswer = answer -> answer;
    line.beforeRequest = _ -> {};
    line.passesAnswer = _ -> true;
  }

  @AfterAll
  static void stop() throws Exception {
    while (!OPEN.isEmpty()) {
      OPEN.pop().close();
    }
  }

  @Test
  void every_node_and_every_volume_of_the_key_has_a_write_at_the_next_open() {
    String key = "a b+c&ü%.bin";
    assertRefused("NoSuchKey", () -> get(two, "data", key));
    for (int size : new int[] {0, 7, CheckedBody.PIECE_BYTES, 1_100_000}) {
      put(one, "data", key, content(size));
      assertEverywhere("data", key, content(size));
      assertEverywhere("all", "prod/" + key, content(size));
    }
    put(one, "data", "copy", content(1));
    assertEverywhere("data", "copy", content(1));
    copy(two, "all", "prod/" + key, "copy");
    assertEverywhere("data", "copy", content(1_100_000));

    one.deleteObject(d -> d.bucket("data").key("copy"));
    assertRefused("NoSuchKey", () -> get(two, "data", "copy"));
    assertThat(delete(one, key)).containsExactly(key);
    assertRefused("NoSuchKey", () -> get(two, "data", key));
  }

  @Test
  void the_key_of_all_users_changes_nothing_in_a_folder_of_one_and_sends_the_bucket_no_write()
      throws Exception {
    assertThat(send(ANN, mkdir("ann/", "1001:100:777"))).isEqualTo(Status.DONE);
    put(one, "data", "ann/x", content(1));
    put(two, "data", "ann/", content(0)); // This must keep the owner.
    assertRefused("AccessDenied", () -> delete(two, "ann/"));
    String id = one.createMultipartUpload(c -> c.bucket("data").key("ann/y")).uploadId();
    assertThat(send(ANN, chmod("ann/", "1001:100:775"))).isEqualTo(Status.DONE);
    line.requests.clear();

    for (S3Client s3 : List.of(one, two)) {
      assertThatThrownBy(() -> put(s3, "data", "ann/x", content(2)))
          .hasMessageContaining(
              "key writer may not write in /data/ann/, which has the owner 1001, the group 100 and the mode 775");
    }
    for (String key :
        List.of(
            "ann/",
            "/ann/x",
            "ann//x",
            "ann\\x",
            "ann./x",
            "ann",
            "ann.rclonelink",
            "ann__XLDIR__",
            "ann__XLDIR__/x")) {
      assertRefused("AccessDenied", () -> put(one, "data", key, content(0)));
    }
    List<ThrowingCallable> attacks =
        List.of(
            () -> put(one, "inner", "x", content(1)),
            () -> delete(one, "harmless", "ann/x"),
            () -> delete(one, "ann"),
            () -> copy(one, "data", "untouched", "ann/x"),
            () -> copy(one, "data", "ann/", "forged/"),
            () -> one.deleteObject(d -> d.bucket("data").key("forged/").versionId("old")),
            () -> one.deleteObjectTagging(d -> d.bucket("data").key("ann/x")),
            () -> one.createMultipartUpload(c -> c.bucket("data").key("forged/")),
            () ->
                one.uploadPart(
                    p -> p.bucket("data").key("ann/y").uploadId(id).partNumber(1),
                    RequestBody.empty()),
            () -> one.completeMultipartUpload(c -> c.bucket("data").key("ann/y").uploadId(id)),
            () -> one.abortMultipartUpload(a -> a.bucket("data").key("ann/y").uploadId(id)));
    attacks.forEach(attack -> assertRefused("AccessDenied", attack));
    for (User.Builder lie : List.of(user(0), user(ANN), user(BOB).setIsConfined(true))) {
      assertThat(send("w-", lie, change(Kind.PUT, "ann/z"))).isEqualTo(Status.SHUT_OUT);
    }
    assertThat(line.requests).allMatch(request -> request.matches("(GET|HEAD) .*"));

    put(client(first.address.s3Port(), "GRANTED"), "data", "ann/in/x", content(1));
    assertThat(send(ANN, change(Kind.ABORT_UPLOAD, "ann/y"))).isEqualTo(Status.DONE);
  }

  @Test
  void a_group_writes_in_a_folder_but_only_its_owner_changes_it_and_only_root_gives_it_away()
      throws Exception {
    assertThat(send(BOB, mkdir("lab/", "1001:100:770"))).isEqualTo(Status.SHUT_OUT);
    assertThat(send(ANN, mkdir("lab/", "1001:100:770"))).isEqualTo(Status.DONE);
    User.Builder member = user(BOB).addGroups(100);

    assertThat(send(BOB, change(Kind.PUT, "lab/a"))).isEqualTo(Status.SHUT_OUT);
    assertThat(send("m-", member, change(Kind.PUT, "lab/a"))).isEqualTo(Status.DONE);
    assertThat(send("m-", user(BOB).setIsConfined(true), change(Kind.PUT, "lab/b")))
        .isEqualTo(Status.DONE);
    for (Change.Builder change :
        List.of(chmod("lab/", "1002:100:770"), chmod("lab/", ""), change(Kind.DELETE, "lab/"))) {
      assertThat(send("m-", member, change)).isEqualTo(Status.SHUT_OUT);
    }
    assertThat(send(ANN, chmod("lab/", "1002:100:700"))).isEqualTo(Status.SHUT_OUT);
    assertThat(send(0, mkdir("given/", "1002:100:700"))).isEqualTo(Status.DONE);
    assertThat(send(ANN, change(Kind.PUT, "given/c"))).isEqualTo(Status.SHUT_OUT);
  }

  @Test
  void a_marker_without_an_etag_gets_its_chmod_as_the_put_of_a_new_key() throws Exception {
    assertThat(send(ANN, mkdir("bare/", "1001:100:700"))).isEqualTo(Status.DONE);
    List<String> puts = new CopyOnWriteArrayList<>();
    line.editAnswer = answer -> answer.replaceFirst("(?im)^etag:.*\r\n", "");
    line.editRequest =
        request -> {
          if (request.matches("(?s)PUT \\S*/bare/ .*")) {
            puts.add(request);
          }
          return request;
        };

    send(ANN, chmod("bare/", "1001:100:750"));

    assertThat(puts).singleElement().asString().containsIgnoringCase("if-none-match: *");
  }

  @Test
  void no_chmod_of_the_old_owner_undoes_a_chown() throws Exception {
    assertThat(send(ANN, mkdir("seized/", "1001:100:700"))).isEqualTo(Status.DONE);
    CountDownLatch racing = new CountDownLatch(4);
    AtomicBoolean isOver = new AtomicBoolean();

    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 4; i++) {
        var _ =
            threads.submit(() -> {
              while (!isOver.get()) {
                send(ANN, chmod("seized/", "1001:100:700"));
                racing.countDown();
              }
              return null;
            });
      }
      try {
        racing.await();
        assertThat(send(0, chmod("seized/", "1002:100:700"))).isEqualTo(Status.DONE);
      } finally {
        isOver.set(true);
      }
    }

    assertThat(send(ANN, change(Kind.PUT, "seized/file"))).isEqualTo(Status.SHUT_OUT);
  }

  @Test
  void the_key_of_all_users_sends_nothing_that_could_undo_a_mkdir_of_the_same_moment()
      throws Exception {
    line.requests.clear();
    one.deleteObject(d -> d.bucket("data").key("next/"));
    assertThat(delete(two, "next/")).containsExactly("next/");
    assertThat(send("w-", user(BOB), change(Kind.DELETE, "next/"))).isEqualTo(Status.DONE);
    assertThat(line.requests).allMatch(request -> request.matches("(GET|HEAD) .*"));

    line.beforeRequest =
        head -> {
          if (head.startsWith("POST ")) {
            put(bucket, "bucket", "prod/next/", content(0));
          }
        };
    assertThat(delete(one, "next/", "harmless")).containsExactlyInAnyOrder("next/", "harmless");
    assertThat(get(bucket, "bucket", "prod/next/")).isEmpty();

    List<String> heads = new CopyOnWriteArrayList<>();
    line.beforeRequest = heads::add;
    put(one, "data", "next-1/", content(0));
    assertThat(send("w-", user(BOB), chmod("next-2/", ""))).isEqualTo(Status.DONE);
    assertThat(heads)
        .filteredOn(head -> head.startsWith("PUT /bucket/prod/next-"))
        .hasSize(2)
        .allSatisfy(head -> assertThat(head).containsIgnoringCase("if-none-match: *"));

    one.deleteObject(d -> d.bucket("data").key("next-1/"));
    assertRefused("NoSuchKey", () -> get(bucket, "bucket", "prod/next-1/"));
  }

  @Test
  void only_a_key_that_may_write_raises_the_alert_for_unsaved_files() throws Exception {
    MountReport.Builder report = MountReport.newBuilder().setPath("/data/");
    cache.report(report.setJournalId("forged").setPendingCommits(5).build(), 0);
    cache.report(
        report.setJournalId("real").setPendingCommits(2).setWriteToken("m-" + SECRET).build(), 0);
    awaitOnBoth("blockring_mount_failed_commits\\{state=\"pending\"} 2");

    cache.report(report.clearPendingCommits().clearWriteToken().build(), 0);
    awaitOnBoth("blockring_mount_failed_commits\\{state=\"pending\"} 0");
  }

  @Test
  void nobody_claims_a_folder_without_an_owner_or_forges_one() throws Exception {
    put(one, "data", "old/x", content(1));
    send(BOB, mkdir("old/", "1002:100:700"));
    assertThat(send(BOB, chmod("old/", "1002:100:700"))).isEqualTo(Status.SHUT_OUT);
    // A mount from before owners still has the key of all users.
    assertThat(send("w-", user(BOB), mkdir("upgraded/", "1002:100:700"))).isEqualTo(Status.DONE);
    one.putObject(
        p -> p.bucket("data").key("stated/").metadata(Map.of("blockring-owner", "1002:100:700")),
        RequestBody.empty());
    assertThat(send(BOB, mkdir("bob/", "1002:100:700"))).isEqualTo(Status.DONE);
    assertThat(send(BOB, mkdir("copied/", "").setPropertiesOf("bob/"))).isEqualTo(Status.DONE);

    for (String folder : List.of("old/", "upgraded/", "stated/", "copied/")) {
      assertThat(send(ANN, change(Kind.PUT, folder + "ann"))).as(folder).isEqualTo(Status.DONE);
    }
  }

  @Test
  void files_in_a_folder_and_at_the_top_share_the_questions_about_their_owner() {
    line.requests.clear();
    for (int i = 0; i < 10; i++) {
      put(one, "data", "unmarked/" + i, content(1));
      put(one, "data", "top-" + i, content(1));
    }
    assertThat(line.requests)
        .filteredOn(request -> !request.matches("PUT .*|.*blockring-probe"))
        .hasSizeLessThan(8);
  }

  @Test
  void one_node_finds_who_has_changed_each_key_through_any_node() throws Exception {
    put(one, "data", "audited/a", content(5));
    copy(two, "data", "audited/a", "audited/b");
    assertRefused(
        "AccessDenied", () -> delete(client(first.address.s3Port(), "TEAM"), "audited/a"));
    delete(two, "audited/a", "audited/b");

    List<String> lines = new ArrayList<>();
    awaitTrue(() -> {
      var connection =
          URI.create(
                  "http://127.0.0.1:"
                      + first.address.adminPort()
                      + "/api/v1/audit?path=/data/audited")
              .toURL()
              .openConnection(Proxy.NO_PROXY);
      connection.setRequestProperty("Authorization", "Bearer " + SECRET);
      lines.clear();
      for (var entry : new ObjectMapper().readTree(connection.getInputStream()).path("entries")) {
        lines.add(
            String.join(
                " ",
                Stream.of("node", "key", "action", "path", "size", "outcome")
                    .map(field -> entry.path(field).asText())
                    .toList()));
      }
      return lines.size() >= 5;
    });
    assertThat(lines)
        .containsExactlyInAnyOrder(
            "one writer write /data/audited/a 5 done",
            "two writer write /data/audited/b 5 done",
            "one team delete /data/audited/a null refused",
            "two writer delete /data/audited/a null done",
            "two writer delete /data/audited/b null done");
  }

  @Test
  void a_volume_answers_to_the_name_of_the_bucket_that_it_shows_whole() throws Exception {
    put(one, "data", "known", content(5));
    assertThat(get(two, "bucket", "prod/known")).isEqualTo(content(5));
    copy(two, "bucket", "prod/known", "known-copy");
    assertEverywhere("data", "known-copy", content(5));
    assertRefused("MethodNotAllowed", () -> put(one, "bucket", "other", content(1)));
    assertRefused("NoSuchBucket", () -> put(one, "bukket", "other", content(1)));
    awaitTrue(() -> admin(first, "GET", "audit", "").contains("/bukket/other"));
    assertRefused("NoSuchBucket", () -> get(two, "other", "prod/known"));
  }

  @Test
  void parts_beyond_the_share_of_their_key_wait_and_status_names_the_key() throws Exception {
    String id = one.createMultipartUpload(c -> c.bucket("kept").key("ranks")).uploadId();
    CompletableFuture<Boolean> uplink = new CompletableFuture<>();
    line.passesAnswer = request -> !request.contains("partNumber") || uplink.join();
    // A client has 50 connections.
    List<S3Client> ranks =
        List.of(
            one,
            client(first.address.s3Port(), "WRITER"),
            client(first.address.s3Port(), "WRITER"));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<CompletedPart>> parts =
          IntStream.rangeClosed(1, 120)
              .mapToObj(
                  n -> threads.submit(() -> part(ranks.get(n % 3), "ranks", id, n, content(9))))
              .toList();
      try {
        await(first, "blockring_pool_waiting\\{pool=\"writes\"} 8");
        while (!status().contains("writes is full: writer at 127.0.0.1 holds 112 of 128")) {
          Thread.sleep(100);
        }
      } finally {
        uplink.complete(true);
      }
      for (Future<CompletedPart> part : parts) {
        assertThat(part.get().eTag()).isNotEmpty();
      }
    }
    one.abortMultipartUpload(a -> a.bucket("kept").key("ranks").uploadId(id));
  }

  private static String status() throws IOException {
    var connection =
        URI.create("http://127.0.0.1:" + first.address.adminPort() + "/api/v1/status")
            .toURL()
            .openConnection(Proxy.NO_PROXY);
    connection.setRequestProperty("Authorization", "Bearer " + SECRET);
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"data", "kept"})
  void other_bytes_with_the_same_etag_are_a_new_version(String volume) {
    put(bucket, "bucket", (volume.equals("data") ? "prod/" : "kept/") + "md5/k", COLLIDING[0]);
    assertEverywhere(volume, "md5/k", COLLIDING[0]);
    String etag = one.headObject(h -> h.bucket(volume).key("md5/k")).eTag();
    Map<String, String> forged = Map.of("blockring-write", "0".repeat(16));

    for (int i = 1; i <= 3; i++) {
      byte[] bytes = COLLIDING[i % 2];
      one.putObject(
          p -> p.bucket(volume).key("md5/k").metadata(forged), RequestBody.fromBytes(bytes));
      assertEverywhere(volume, "md5/k", bytes);
      var head = two.headObject(h -> h.bucket(volume).key("md5/k"));
      assertThat(head.eTag()).isEqualTo(etag);
      assertThat(head.metadata()).isEmpty();
    }
  }

  @Test
  void parts_and_copies_with_the_same_etag_are_new_versions_too() {
    for (byte[] bytes : COLLIDING) {
      String id = one.createMultipartUpload(c -> c.bucket("kept").key("md5-parts")).uploadId();
      CompletedPart part = part(one, "md5-parts", id, 1, bytes);
      one.completeMultipartUpload(
          c -> c.bucket("kept").key("md5-parts").uploadId(id).multipartUpload(m -> m.parts(part)));
      assertEverywhere("kept", "md5-parts", bytes);
      copy(two, "kept", "md5-parts", "md5-copy");
      assertEverywhere("data", "md5-copy", bytes);
    }
  }

  @Test
  void written_bytes_are_not_kept_for_another_write_with_their_etag() {
    Map<String, String> ofAnotherNode = Map.of("blockring-write", "1".repeat(16));
    line.passesAnswer =
        request -> {
          if (request.startsWith("PUT")) {
            bucket.putObject(
                p -> p.bucket("bucket").key("kept/md5-race").metadata(ofAnotherNode),
                RequestBody.fromBytes(COLLIDING[1]));
          }
          return true;
        };
    put(one, "kept", "md5-race", COLLIDING[0]);

    assertEverywhere("kept", "md5-race", COLLIDING[1]);
  }

  @Test
  void a_write_ends_the_reuse_of_a_version_that_both_nodes_have_just_read() {
    for (String key : List.of("first", "second", "third")) {
      put(bucket, "bucket", "prod/reused/" + key, content(5));
      assertEverywhere("data", "reused/" + key, content(5));

      put(one, "data", "reused/" + key, content(6));

      assertEverywhere("data", "reused/" + key, content(6));
    }
  }

  @Test
  void a_client_that_names_a_newer_etag_gets_that_version() {
    put(bucket, "bucket", "prod/newer/k", content(1));
    assertEverywhere("data", "newer/k", content(1));
    String etag =
        bucket
            .putObject(
                p -> p.bucket("bucket").key("prod/newer/k"), RequestBody.fromBytes(content(2)))
            .eTag();
    assertEverywhere("data", "newer/k", content(1));

    assertThat(
            two.getObjectAsBytes(g -> g.bucket("data").key("newer/k").ifMatch(etag)).asByteArray())
        .isEqualTo(content(2));
    assertRefused(
        "PreconditionFailed",
        () -> one.getObjectAsBytes(g -> g.bucket("data").key("newer/k").ifMatch("\"none\"")));
  }

  @Test
  void a_purge_reaches_a_key_that_was_read_and_then_deleted_in_the_bucket() throws Exception {
    put(bucket, "bucket", "prod/purged/deep/k", content(7));
    assertEverywhere("data", "purged/deep/k", content(7));
    bucket.deleteObject(d -> d.bucket("bucket").key("prod/purged/deep/k"));
    assertEverywhere("data", "purged/deep/k", content(7));

    awaitOnBoth("blockring_fills_running 0");
    assertThat(operate("blocks/purge", "/data/purged/"))
        .containsPattern("\"objects\": ?1\\b")
        .containsPattern("\"done\": ?[12]\\b");
    assertRefused("NoSuchKey", () -> get(one, "data", "purged/deep/k"));
  }

  @Test
  void the_bucket_gets_the_headers_and_decides_conditions() {
    RequestBody body = RequestBody.fromString("mine");
    one.putObject(
        p ->
            p.bucket("data")
                .key("lock")
                .ifNoneMatch("*")
                .contentEncoding("gzip")
                .contentType("text/x-lock")
                .metadata(Map.of("owner", "me")),
        body);
    var head = bucket.headObject(h -> h.bucket("bucket").key("prod/lock"));
    assertThat(head.metadata()).containsEntry("owner", "me");
    assertThat(head.contentEncoding()).isEqualTo("gzip");
    assertThat(head.contentType()).isEqualTo("text/x-lock");
    assertRefused(
        "PreconditionFailed",
        () -> two.putObject(p -> p.bucket("data").key("lock").ifNoneMatch("*"), body));
    two.putObject(p -> p.bucket("data").key("lock").ifMatch(head.eTag()), body);
  }

  @Test
  void only_writers_write_and_only_within_their_paths() {
    S3Client team = client(first.address.s3Port(), "TEAM");
    S3Client reader = client(first.address.s3Port(), "READER");
    put(one, "data", "secret", content(5));
    put(team, "data", "team/a", content(6));
    copy(team, "data", "team/a", "team/b");
    line.requests.clear();

    assertRefused("AccessDenied", () -> put(reader, "data", "secret", content(1)));
    assertRefused("AccessDenied", () -> delete(reader, "secret"));
    assertRefused("AccessDenied", () -> put(team, "data", "secret", content(1)));
    assertRefused("AccessDenied", () -> delete(team, "team/a", "secret"));
    assertRefused("AccessDenied", () -> copy(team, "data", "secret", "team/c"));
    assertRefused("AccessDenied", () -> copy(team, "all", "prod/secret", "team/c"));
    assertRefused(
        "AccessDenied", () -> team.deleteObjectTagging(d -> d.bucket("data").key("secret")));
    assertRefused("AccessDenied", () -> team.listMultipartUploads(l -> l.bucket("data")));
    assertRefused("AccessDenied", () -> get(team, "data", "team/../secret"));
    assertRefused("AccessDenied", () -> get(reader, "kept", "../prod/secret"));
    assertRefused("InvalidArgument", () -> delete(team, "team/../secret"));
    assertRefused("InvalidArgument", () -> copy(team, "data", "team/../secret", "team/c"));
    assertRefused(
        "InvalidArgument",
        () ->
            team.abortMultipartUpload(
                a -> a.bucket("data").key("team/a").uploadId("../../../prod")));
    assertRefused(
        "InvalidArgument",
        () -> team.deleteObject(d -> d.bucket("data").key("team/a").versionId("../secret")));
    assertRefused("InvalidArgument", () -> team.deleteObject(d -> d.bucket("data").key("team/. ")));
    assertRefused("NoSuchBucket", () -> copy(one, "no-volume", "prod/secret", "c"));
    assertRefused("AccessDenied", () -> copy(team, "bucket", "prod/secret", "team/c"));
    assertRefused("NotImplemented", () -> one.deleteBucket(d -> d.bucket("data")));
    assertRefused(
        "NotImplemented",
        () -> one.putObjectAcl(p -> p.bucket("data").key("secret").acl("private")));
    assertRefused(
        "NotImplemented",
        () ->
            one.putObject(p -> p.bucket("data").key("c").acl("public-read"), RequestBody.empty()));
    assertThatThrownBy(() -> put(one, "all", "c", content(1)))
        .hasMessageContaining("405")
        .hasMessageContaining("volumes.all.writable");
    assertThat(line.requests).noneMatch(request -> request.matches("(PUT|POST|DELETE) .*"));
  }

  /** Version 2 of the AWS CLI sends this header with each copy. */
  @Test
  void a_copy_may_leave_annotations_out() {
    put(one, "data", "annotated", content(5));

    one.copyObject(copy ->
        copy.sourceBucket("data")
            .sourceKey("annotated")
            .destinationBucket("data")
            .destinationKey("unannotated")
            .overrideConfiguration(
                request -> request.putHeader("x-amz-object-annotation-directive", "EXCLUDE")));

    assertThat(one.headObject(head -> head.bucket("data").key("unannotated")).contentLength())
        .isEqualTo(5);
  }

  /** The last column counts bytes from the end of the body, as it travels. */
  @ParameterizedTest
  @CsvSource({
    "true, false, '', XAmzContentSHA256Mismatch, 1",
    "true, true, '', SignatureDoesNotMatch, 1000",
    "true, true, '', SignatureDoesNotMatch, 10",
    "true, true, CRC32, SignatureDoesNotMatch, 10",
    "false, true, CRC32, BadDigest, 1000",
    "false, false, CRC32, BadDigest, 1",
    "false, false, MD5, BadDigest, 1"
  })
  void a_body_that_was_changed_on_its_way_becomes_no_object(
      boolean isSigned, boolean isChunked, String checksum, String code, int fromEnd)
      throws Exception {
    byte[] content = content(300_000);
    String key = UUID.randomUUID().toString();
    // The signer signs every body that goes to an http address.
    URI uri = URI.create("https://127.0.0.1:" + first.address.s3Port() + "/kept/" + key);
    var request =
        SdkHttpRequest.builder()
            .method(SdkHttpMethod.PUT)
            .uri(uri)
            .putHeader("Content-Length", "" + content.length);
    if (checksum.equals("MD5")) {
      request.putHeader(
          "Content-MD5",
          Base64.getEncoder().encodeToString(Digest.algorithm("MD5").digest(content)));
    }
    var signed =
        AwsV4HttpSigner.create()
            .sign(s ->
                s.identity(AwsBasicCredentials.create("WRITER", SECRET))
                    .request(request.build())
                    .payload(ContentStreamProvider.fromByteArray(content))
                    .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1")
                    .putProperty(AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED, isSigned)
                    .putProperty(AwsV4HttpSigner.CHUNK_ENCODING_ENABLED, isChunked)
                    .putProperty(
                        AwsV4HttpSigner.CHECKSUM_ALGORITHM,
                        checksum.equals("CRC32") ? DefaultChecksumAlgorithm.CRC32 : null));
    byte[] body = signed.payload().orElseThrow().newStream().readAllBytes();

    body[body.length - fromEnd] ^= 1;
    // The node itself refuses, for buckets that compare nothing: only its errors have a trace id.
    assertThat(send(signed.request(), body)).contains("<Code>" + code + "<", "<TraceId>");
    assertRefused("NoSuchKey", () -> get(bucket, "bucket", "kept/" + key));
    assertRefused("NoSuchKey", () -> get(two, "kept", key));

    body[body.length - fromEnd] ^= 1;
    assertThat(send(signed.request(), body)).isEmpty();
    assertThat(get(bucket, "bucket", "kept/" + key)).isEqualTo(content);
  }

  @ParameterizedTest
  @CsvSource({
    "MissingContentLength, Content-Type=text/plain",
    "InvalidArgument, Content-Length=0;x-amz-decoded-content-length=3",
    "NotImplemented, Content-Length=0;Content-Range=bytes */9",
    "NotImplemented, Content-Length=0;x-goog-if-generation-match=0"
  })
  void a_put_that_means_something_else_leaves_the_object(String code, String headers)
      throws Exception {
    put(one, "data", "whole", content(9));
    assertThat(putWithoutBody("whole", headers)).contains("<Code>" + code + "<");
    assertThat(get(bucket, "bucket", "prod/whole")).isEqualTo(content(9));
  }

  @Test
  void a_checksum_in_a_presigned_query_binds_the_body() throws Exception {
    String sha256 =
        Base64.getEncoder().encodeToString(Digest.algorithm("SHA-256").digest(content(9)));
    Map<String, String> signed = Map.of("x-amz-checksum-sha256", sha256);
    Map<String, String> byAnSdk =
        Map.of("x-amz-checksum-crc32", "AAAAAA==", "x-amz-sdk-checksum-algorithm", "CRC32");

    assertThat(putPresigned(signed, content(8))).contains("<Code>BadDigest<", "<TraceId>");
    assertRefused("NoSuchKey", () -> get(bucket, "bucket", "prod/signed"));
    assertThat(putPresigned(signed, content(9))).isEmpty();
    assertThat(putPresigned(byAnSdk, content(7))).isEmpty();
    assertEverywhere("data", "signed", content(7));
  }

  private static String putPresigned(Map<String, String> query, byte[] body) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + first.address.s3Port() + "/data/signed");
    var request = SdkHttpRequest.builder().method(SdkHttpMethod.PUT).uri(uri);
    query.forEach(request::putRawQueryParameter);
    var signed =
        AwsV4HttpSigner.create()
            .sign(s ->
                s.identity(AwsBasicCredentials.create("WRITER", SECRET))
                    .request(request.build())
                    .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1")
                    .putProperty(AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED, false)
                    .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, Duration.ofHours(1))
                    .putProperty(
                        AwsV4HttpSigner.AUTH_LOCATION, AwsV4HttpSigner.AuthLocation.QUERY_STRING));
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var put =
          HttpRequest.newBuilder(signed.request().getUri())
              .PUT(HttpRequest.BodyPublishers.ofByteArray(body));
      return http.send(put.build(), HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  @Test
  void a_copy_cannot_take_a_version_that_a_get_would_refuse() {
    put(one, "data", "versions/k", content(1));
    Consumer<String> copy =
        id ->
            one.copyObject(c ->
                c.sourceBucket("all")
                    .sourceKey("prod/versions/k")
                    .sourceVersionId(id)
                    .destinationBucket("data")
                    .destinationKey("versions/copy"));
    copy.accept("null");
    assertEverywhere("data", "versions/copy", content(1));
    line.requests.clear();

    assertRefused("NoSuchVersion", () -> copy.accept("older"));
    bucket.deleteObject(d -> d.bucket("bucket").key("prod/versions/k"));
    assertRefused("NoSuchKey", () -> copy.accept("null"));
    assertThat(line.requests).noneMatch(request -> request.startsWith("PUT"));
  }

  @Test
  void a_deletion_that_escaping_would_inflate_is_refused() {
    String[] keys = Collections.nCopies(21, "\"".repeat(1_000)).toArray(String[]::new);
    assertThatThrownBy(() -> delete(one, keys)).hasMessageContaining("21000 characters");
  }

  @Test
  void a_plus_in_a_copy_source_is_a_blank() throws Exception {
    put(one, "data", "x y", content(1));
    put(one, "data", "x+y", content(2));
    putWithoutBody("blank", "x-amz-copy-source=data/x+y");
    assertEverywhere("data", "blank", content(1));
  }

  @Test
  void a_key_with_doubled_slashes_also_marks_the_key_without_them() {
    put(one, "data", "slash/k", content(1));
    assertEverywhere("data", "slash/k", content(1));
    bucket.deleteObject(d -> d.bucket("bucket").key("prod/slash/k")); // As some stores would.
    delete(one, "slash//k");
    assertRefused("NoSuchKey", () -> get(two, "data", "slash/k"));
  }

  private static String putWithoutBody(String key, String headers) throws IOException {
    return send(signed(SdkHttpMethod.PUT, "/data/" + key, headers), new byte[0]);
  }

  private static SdkHttpRequest signed(SdkHttpMethod method, String path, String headers) {
    URI uri = URI.create("http://127.0.0.1:" + first.address.s3Port() + path);
    var request = SdkHttpRequest.builder().method(method).uri(uri);
    Stream.of(headers.split(";"))
        .map(header -> header.split("=", 2))
        .forEach(field -> request.putHeader(field[0], field[1]));
    var signed =
        AwsV4HttpSigner.create()
            .sign(s ->
                s.identity(AwsBasicCredentials.create("WRITER", SECRET))
                    .request(request.build())
                    .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1"));
    return signed.request();
  }

  private static byte[] head(SdkHttpRequest request) {
    StringBuilder head =
        new StringBuilder(request.method() + " " + request.encodedPath() + " HTTP/1.1\r\n");
    request.forEachHeader((name, values) -> head.append(name + ": " + values.getFirst() + "\r\n"));
    return (head + "\r\n").getBytes(StandardCharsets.US_ASCII);
  }

  private static String send(SdkHttpRequest request, byte[] body) throws IOException {
    try (RawHttp http = new RawHttp(request.port())) {
      http.socket.setSoTimeout((int) TIMEOUT.toMillis());
      http.socket.getOutputStream().write(head(request));
      http.socket.getOutputStream().write(body);
      return new String(http.receive(false).body(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void after_a_lost_answer_every_open_and_listing_asks_the_bucket() throws Exception {
    put(one, "data", "lost/k", content(1));
    assertEverywhere("data", "lost/k", content(1));
    line.passesAnswer = request -> !request.startsWith("PUT");
    assertThatThrownBy(() -> put(one, "data", "lost/k", content(2)))
        .hasMessageContaining("503")
        .hasMessageContaining("may have happened");
    await(first, "blockring_write_requests_total\\{outcome=\"ok\",via=\"s3\"} [1-9]");
    await(first, "blockring_write_requests_total\\{outcome=\"failed\",via=\"s3\"} [1-9]");
    assertEverywhere("data", "lost/k", content(2));

    importData();
    put(bucket, "bucket", "prod/lost/k", content(3)); // As if the bucket had acted only now.
    assertEverywhere("data", "lost/k", content(3));
    assertListed("lost/", 3L);

    line.passesAnswer = _ -> true;
    put(one, "data", "new/k", content(4));
    assertListed("new/", 4L);
  }

  @Test
  void a_write_that_the_bucket_refuses_has_the_key_asked_again() {
    put(one, "data", "taken", content(1));
    assertEverywhere("data", "taken", content(1));
    put(bucket, "bucket", "prod/taken", content(2));

    assertThatThrownBy(() ->
            one.putObject(
                p -> p.bucket("data").key("taken").ifNoneMatch("*"),
                RequestBody.fromBytes(content(3))))
        .hasMessageContaining("412");

    assertEverywhere("data", "taken", content(2));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_multipart_upload_becomes_resident(boolean isThroughOneNode) throws Exception {
    String key = "parts-" + isThroughOneNode;
    byte[] whole = content(6_000_000);
    int cut = 5_300_000;
    var created = one.createMultipartUpload(c -> c.bucket("kept").key(key));
    assertThat(created.bucket() + "/" + created.key()).isEqualTo("kept/" + key);
    String id = created.uploadId();
    part(one, key, id, 2, content(whole.length - cut)); // Is replaced by a part of the same size.
    var tail =
        part(
            isThroughOneNode ? one : two, key, id, 2, Arrays.copyOfRange(whole, cut, whole.length));
    var head = part(one, key, id, 1, Arrays.copyOf(whole, cut));
    assertThat(two.listParts(l -> l.bucket("kept").key(key).uploadId(id)).parts()).hasSize(2);
    assertThat(two.listMultipartUploads(l -> l.bucket("kept").prefix(key)).uploads())
        .extracting(upload -> upload.key())
        .containsExactly(key);

    one.completeMultipartUpload(
        c -> c.bucket("kept").key(key).uploadId(id).multipartUpload(m -> m.parts(head, tail)));
    awaitResident(key);
    assertThat(line.requests)
        .as("the blocks that do not lie within the first part")
        .filteredOn(("GET /bucket/kept/" + key)::equals)
        .hasSize(2);
    line.requests.clear();
    assertEverywhere("kept", key, whole);
    assertThat(line.requests).doesNotContain("GET /bucket/kept/" + key);
    assertThat(get(bucket, "bucket", "kept/" + key)).isEqualTo(whole);
  }

  @Test
  @Order(0) // No other write has left blocks.
  void an_aborted_upload_leaves_no_block_even_if_the_owners_have_changed() throws Exception {
    String id = one.createMultipartUpload(c -> c.bucket("kept").key("given-up")).uploadId();

    part(one, "given-up", id, 1, content(2_000_000));
    awaitTrue(() -> pendingBlocks(first) + pendingBlocks(second) == 4);
    String holder = pendingBlocks(first) > 0 ? "one" : "two";
    admin(second, "POST", "nodes/" + holder + "/isolate", "{}");
    two.abortMultipartUpload(a -> a.bucket("kept").key("given-up").uploadId(id));
    awaitTrue(() -> pendingBlocks(first) + pendingBlocks(second) == 0);

    awaitTrue(() -> admin(first, "GET", "nodes", "").contains("\"isolated\":true"));
    admin(second, "POST", "nodes/" + holder + "/readmit", "{}");
    awaitTrue(() -> !admin(first, "GET", "nodes", "").contains("\"isolated\":true"));
  }

  @Test
  void a_mounts_put_is_cached_without_a_second_request_and_damaged_bytes_go_nowhere()
      throws Exception {
    byte[] bytes = content(3_000_000);
    Change.Builder put =
        Change.newBuilder()
            .setKind(Change.Kind.PUT)
            .setVolumeId(cache.volumeOf("/kept/any").id().toString())
            .setWriteId("0123456789abcdef")
            .setLength(bytes.length)
            .setCrc(Crcs.of(ByteBuffer.wrap(bytes)))
            .setMd5(Base64.getEncoder().encodeToString(Digest.algorithm("MD5").digest(bytes)));
    assertThat(save(put.setKey("mounted"), bytes, "wrong").getStatus())
        .isEqualTo(WriteReply.Status.DENIED);
    assertThat(save(put, bytes, "w-" + SECRET).getStatus()).isEqualTo(WriteReply.Status.DONE);
    assertThat(line.requests).filteredOn(request -> request.endsWith("/mounted")).hasSize(1);
    awaitResident(
        new Version(
            new ObjectName(cache.volumeOf("/kept/any").id(), "mounted"),
            Identity.ofWrite(
                put.getWriteId(),
                bucket.headObject(h -> h.bucket("bucket").key("kept/mounted")).eTag()),
            bytes.length,
            512 << 10));
    two.listObjectsV2(l -> l.bucket("kept").delimiter("/")); // A listing shows no write id.

    assertEverywhere("kept", "mounted", bytes);
    assertThat(line.requests).doesNotContain("GET /bucket/kept/mounted");

    bytes[7]++;
    assertThat(save(put.setKey("damaged"), bytes, "w-" + SECRET).getMessage())
        .contains("damaged on their way to the node");
    assertRefused("NoSuchKey", () -> get(bucket, "bucket", "kept/damaged"));
  }

  @ParameterizedTest
  @CsvSource({"DELETE, true", "DELETE, false", "PUT, true", "PUT, false"})
  void a_delayed_change_happens_only_if_its_mount_still_waits(Kind kind, boolean waits)
      throws Exception {
    String folder = "delayed-" + kind + waits;
    String key = folder + "/file";

    put(bucket, "bucket", "prod/" + key, content(3));
    String etag = bucket.headObject(h -> h.bucket("bucket").key("prod/" + key)).eTag();
    CompletableFuture<Boolean> isLeaseOld = new CompletableFuture<>();
    CompletableFuture<Boolean> hasLeft = new CompletableFuture<>();
    line.beforeRequest =
        request -> {
          // The node asks for the folder's owner first.
          if (request.contains(folder) && !request.startsWith("PUT")) {
            (waits ? isLeaseOld : hasLeft).join();
          }
        };
    assertThat(send(0, mkdir(folder + "/", "1001:100:755"))).isEqualTo(Status.DONE);
    long ended = endedWrites("mount");

    Change change = change(kind, key).setExpectedEtag(etag).setUser(user(ANN)).build();
    cache
        .writes(() -> "m-" + SECRET)
        .send(
            change,
            (_, _) -> {},
            () -> {
              isLeaseOld.completeOnTimeout(true, 1_100, TimeUnit.MILLISECONDS);
              return waits || !isLeaseOld.isDone() ? TIMEOUT.toNanos() : 0;
            });
    hasLeft.complete(true);
    awaitTrue(() -> endedWrites("mount") > ended);

    assertThat(isLeaseOld).isDone();
    assertThat(line.requests.contains(kind + " /bucket/prod/" + key)).isEqualTo(waits);
  }

  @ParameterizedTest
  @CsvSource({"-600, CONFLICT, 3", "0, DONE, 0"})
  void a_retry_replaces_the_expected_bytes_only_if_they_were_saved_before_its_failure(
      int secondsToFailure, Status answer, int length) throws Exception {
    String key = "retried" + secondsToFailure + "/file";
    put(bucket, "bucket", "prod/" + key, content(3));
    String etag = bucket.headObject(h -> h.bucket("bucket").key("prod/" + key)).eTag();
    long failedAt = System.currentTimeMillis() + secondsToFailure * 1_000L;

    Change.Builder retry = change(Kind.PUT, key).setExpectedEtag(etag);
    assertThat(send(0, retry.setFailedEpochMillis(failedAt))).isEqualTo(answer);

    assertThat(get(bucket, "bucket", "prod/" + key)).hasSize(length);
  }

  @Test
  void a_retry_does_not_trust_the_store_to_refuse_it_for_a_deleted_file() throws Exception {
    Change.Builder retry = change(Kind.PUT, "rotated/file").setExpectedEtag("\"gone\"");

    assertThat(send(0, retry.setFailedEpochMillis(1))).isEqualTo(Status.CONFLICT);
    assertThat(line.requests).doesNotContain("PUT /bucket/prod/rotated/file");
  }

  @Test
  void a_delayed_deletion_is_not_sent_after_its_client_has_left() throws Exception {
    String etag = one.putObject(p -> p.bucket("kept").key("left"), RequestBody.empty()).eTag();
    CompletableFuture<Boolean> isDelayed = new CompletableFuture<>();
    CompletableFuture<Boolean> hasLeft = new CompletableFuture<>();
    line.beforeRequest =
        request -> {
          // The first conditional deletion of a volume waits for a probe.
          if (request.startsWith("PUT /bucket/kept/" + Origin.PROBE_KEY)) {
            isDelayed.complete(true);
            hasLeft.join();
          }
        };
    long ended;
    try (RawHttp http = new RawHttp(first.address.s3Port())) {
      http.socket
          .getOutputStream()
          .write(head(signed(SdkHttpMethod.DELETE, "/kept/left", "if-match=" + etag)));
      isDelayed.get();
      ended = endedWrites("s3");
    }
    hasLeft.complete(true);
    awaitTrue(() -> endedWrites("s3") > ended);

    assertEverywhere("kept", "left", new byte[0]);
    assertThat(line.requests).doesNotContain("DELETE /bucket/kept/left");
  }

  @Test
  void a_mount_tries_again_when_a_head_is_the_first_to_meet_a_revoked_key() throws Exception {
    put(one, "data", "revoked", content(1));
    assertThat(send(ANN, change(Kind.PUT, "before-revocation"))).isEqualTo(Status.DONE);
    Change.Builder rename = change(Kind.PUT, "renamed").setPropertiesOf("revoked");
    line.beforeRequest =
        request -> {
          if (request.startsWith("HEAD /bucket/prod/revoked ")) {
            line.editRequest = text -> text.replace("Credential=NODE/", "Credential=GONE/");
          }
        };
    assertThat(send(ANN, rename)).isEqualTo(Status.TRY_AGAIN);

    mend();
    awaitTrue(() -> send(ANN, rename) == Status.DONE);
    awaitNoOutage();
  }

  @Test
  void a_client_tries_again_when_the_head_of_a_marker_meets_a_revoked_key() throws Exception {
    line.beforeRequest =
        request -> {
          if (request.startsWith("HEAD /bucket/prod/late/ ")) {
            line.editRequest = text -> text.replace("Credential=NODE/", "Credential=GONE/");
          }
        };
    assertRefused("ServiceUnavailable", () -> put(one, "data", "late/", content(0)));

    mend();
    awaitTrue(() -> catchThrowable(() -> put(one, "data", "late/", content(0))) == null);
    awaitNoOutage();
  }

  private static void awaitNoOutage() throws Exception {
    awaitTrue(() ->
        (metrics(first) + metrics(second))
            .lines()
            .noneMatch(one -> one.matches("blockring_origin_outage.*} 1.*")));
  }

  @Test
  void a_client_may_try_again_when_the_bucket_refuses_the_key_of_the_node() {
    line.editRequest =
        text ->
            text.startsWith("PUT ") ? text.replace("Credential=NODE/", "Credential=GONE/") : text;
    assertRefused("ServiceUnavailable", () -> put(one, "data", "rotated", content(1)));

    mend();
    put(one, "data", "rotated", content(1));
  }

  @Test
  void a_write_is_denied_when_the_bucket_hides_the_owner_of_its_folder() {
    line.passesAnswer =
        request -> {
          boolean isMarker = request.equals("HEAD /bucket/prod/hidden/");
          line.editAnswer = answer -> isMarker ? answer.replaceFirst(" 404 ", " 403 ") : answer;
          return true;
        };
    assertRefused("AccessDenied", () -> put(one, "data", "hidden/", content(0)));
  }

  @Test
  void the_status_reports_a_file_of_keys_that_cannot_be_used() throws Exception {
    String good = Files.readString(keys);
    Files.writeString(keys, good + "  short: {token: x}\n");
    awaitTrue(() -> admin(first, "GET", "status", "").contains("keys_outdated"));

    Files.writeString(keys, good);
    awaitTrue(() -> !admin(first, "GET", "status", "").contains("keys_outdated"));
  }

  private static long endedWrites(String port) throws IOException {
    return Pattern.compile("write_requests_total.*" + port + ".*} (\\d+)")
        .matcher(metrics(first) + metrics(second))
        .results()
        .mapToLong(count -> Long.parseLong(count.group(1)))
        .sum();
  }

  private static WriteReply save(Change.Builder change, byte[] bytes, String token)
      throws IOException {
    return cache
        .writes(() -> token)
        .send(
            change.build(),
            (offset, target) -> target.put(bytes, (int) offset, target.remaining()),
            TIMEOUT::toNanos);
  }

  @Test
  void written_bytes_are_kept_only_under_their_own_version() throws Exception {
    put(one, "kept", "race", content(999));
    awaitResident("race");
    assertEverywhere("kept", "race", content(999));
    assertThat(line.requests).doesNotContain("GET /bucket/kept/race");

    line.passesAnswer =
        request -> {
          if (request.startsWith("PUT")) {
            put(bucket, "bucket", "kept/race", new byte[1000]);
          }
          return true;
        };
    put(one, "kept", "race", content(1000));
    assertEverywhere("kept", "race", new byte[1000]);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void no_write_is_overlooked_when_a_member_and_then_the_bucket_are_gone() throws Exception {
    importData();
    List<String> keys = List.of("p", "q", "r", "s", "t", "u");
    for (String key : keys) {
      put(one, "data", key, content(1));
      assertEverywhere("data", key, content(1));
    }
    line.passesAnswer = request -> !request.startsWith("PUT");
    keys.forEach(
        key -> assertRefused("ServiceUnavailable", () -> put(two, "data", key, content(2))));
    mend();
    OPEN.remove(second);
    second.close();
    keys.forEach(key -> assertThat(get(one, "data", key)).isEqualTo(content(2)));

    await(first, "blockring_members\\{state=\"alive\"} 1");
    put(one, "data", "p", content(3));
    assertThat(get(one, "data", "p")).isEqualTo(content(3));

    line.passesAnswer = request -> !request.startsWith("PUT");
    assertRefused("ServiceUnavailable", () -> put(one, "data", "q", content(4)));

    mend();
    put(one, "data", "md5-outage", COLLIDING[0]);
    assertThat(get(one, "data", "md5-outage")).isEqualTo(COLLIDING[0]);
    put(one, "data", "md5-outage", COLLIDING[1]);

    line.passesAnswer = _ -> false;
    assertRefused("ServiceUnavailable", () -> get(one, "data", "q"));
    assertRefused("ServiceUnavailable", () -> get(one, "data", "md5-outage"));
    assertThat(one.listObjectsV2(l -> l.bucket("data").prefix("untouched")).contents()).hasSize(1);
    assertThat(one.listObjectsV2(l -> l.bucket("data").prefix("p")).contents())
        .extracting(S3Object::size)
        .containsExactly(3L);
  }

  private static void awaitResident(String key) throws Exception {
    ReadScope scope = ReadScope.of(TrafficClass.READ, TIMEOUT);
    awaitResident(
        Objects.requireNonNull(
            cache.open(cache.volumeOf("/kept/any"), key, Namespace.Intent.STAT, scope).version()));
  }

  private static void awaitResident(Version version) throws Exception {
    try (MemberClient members = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      awaitTrue(() ->
          RoaringBitmap.orCardinality(
                  members.residency(first.control(), version, TIMEOUT),
                  members.residency(second.control(), version, TIMEOUT))
              == version.blockCount());
    }
  }

  private static long pendingBlocks(TestedNode node) throws IOException {
    return Long.parseLong(
        metrics(node).replaceFirst("(?s).*\\nblockring_write_pending_blocks (\\d+).*", "$1"));
  }

  private static void importData() throws Exception {
    String id = operate("imports", "/data").replaceFirst("(?s).*\"id\":\"([^\"]+)\".*", "$1");
    awaitTrue(() -> admin(first, "GET", "imports/" + id, "").contains("\"state\":\"done\""));
  }

  /** Gives an operator's order about a path to the first node, and returns the answer. */
  private static String operate(String endpoint, String path) throws Exception {
    return admin(first, "POST", endpoint, "{\"path\": \"" + path + "\"}");
  }

  private static String admin(TestedNode node, String method, String endpoint, String body)
      throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://127.0.0.1:" + node.address.adminPort() + "/api/v1/" + endpoint);
      var request =
          HttpRequest.newBuilder(uri)
              .header("Authorization", "Bearer " + SECRET)
              .header("Content-Type", "application/json")
              .method(method, HttpRequest.BodyPublishers.ofString(body));
      var answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 201);
      return answer.body();
    }
  }

  private static byte[] content(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  private static void put(S3Client s3, String volume, String key, byte[] bytes) {
    s3.putObject(p -> p.bucket(volume).key(key), RequestBody.fromBytes(bytes));
  }

  private static CompletedPart part(S3Client s3, String key, String id, int number, byte[] bytes) {
    var answer =
        s3.uploadPart(
            p -> p.bucket("kept").key(key).uploadId(id).partNumber(number),
            RequestBody.fromBytes(bytes));
    return CompletedPart.builder().partNumber(number).eTag(answer.eTag()).build();
  }

  private static User.Builder user(int uid) {
    return User.newBuilder().setUid(uid);
  }

  private static Change.Builder change(Kind kind, String key) throws Exception {
    return Change.newBuilder()
        .setKind(kind)
        .setVolumeId(cache.volumeOf("/data/x").id().toString())
        .setKey(key)
        .setWriteId(ReadScope.newTraceId())
        .setMd5("1B2M2Y8AsgTpgAmY7PhCfg==");
  }

  private static Change.Builder mkdir(String key, String owner) throws Exception {
    return change(Kind.PUT, key).setFolderOwner(owner);
  }

  private static Change.Builder chmod(String key, String owner) throws Exception {
    return mkdir(key, owner).setExpectedEtag("\"d41d8cd98f00b204e9800998ecf8427e\""); // of no bytes
  }

  private static Status send(int uid, Change.Builder change) throws IOException {
    return send("m-", user(uid), change);
  }

  private static Status send(String token, User.Builder user, Change.Builder change)
      throws IOException {
    return cache
        .writes(() -> token + SECRET)
        .send(change.setUser(user).build(), (_, _) -> {}, TIMEOUT::toNanos)
        .getStatus();
  }

  private static void copy(S3Client s3, String volume, String from, String to) {
    s3.copyObject(
        c -> c.sourceBucket(volume).sourceKey(from).destinationBucket("data").destinationKey(to));
  }

  private static List<String> delete(S3Client s3, String... keys) {
    var objects = Stream.of(keys).map(key -> ObjectIdentifier.builder().key(key).build()).toList();
    return s3
        .deleteObjects(d -> d.bucket("data").delete(all -> all.objects(objects)))
        .deleted()
        .stream()
        .map(deleted -> deleted.key())
        .toList();
  }

  private static byte[] get(S3Client s3, String volume, String key) {
    return s3.getObjectAsBytes(g -> g.bucket(volume).key(key)).asByteArray();
  }

  private static void assertEverywhere(String volume, String key, byte[] bytes) {
    assertThat(Arrays.mismatch(get(two, volume, key), bytes)).isEqualTo(-1);
    assertThat(Arrays.mismatch(get(one, volume, key), bytes)).isEqualTo(-1);
  }

  private static void assertListed(String prefix, long size) {
    for (S3Client s3 : List.of(two, one)) {
      assertThat(s3.listObjectsV2(l -> l.bucket("data").prefix(prefix)).contents())
          .extracting(S3Object::size)
          .containsExactly(size);
    }
  }

  private static void assertRefused(String code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            AwsServiceException.class,
            e -> assertThat(e.awsErrorDetails().errorCode()).as(e.getMessage()).isEqualTo(code));
  }

  private static void awaitOnBoth(String metric) throws Exception {
    await(first, metric);
    await(second, metric);
  }

  private static void await(TestedNode node, String metric) throws Exception {
    awaitTrue(() -> Pattern.compile(metric).matcher(metrics(node)).find());
  }

  private static String metrics(TestedNode node) throws IOException {
    return new String(
        node.get(node.address.adminPort(), "/metrics", SECRET), StandardCharsets.UTF_8);
  }

  private static void awaitTrue(Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.call()) {
      assertThat(System.nanoTime()).as("the end of the wait").isLessThan(deadline);
      Thread.sleep(200);
    }
  }

  private static S3Client client(int port, String keyId) {
    return closing(
        S3Client.builder()
            .endpointOverride(URI.create("http://127.0.0.1:" + port))
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .credentialsProvider(() -> AwsBasicCredentials.create(keyId, SECRET))
            .overrideConfiguration(o -> o.retryStrategy(AwsRetryStrategy.doNotRetry()))
            // S3Proxy may answer before a body's last chunk, and then closes without notice.
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(!keyId.equals(BUCKET_KEY_ID)))
            .build());
  }

  private static <T extends AutoCloseable> T closing(T part) {
    OPEN.push(part);
    return part;
  }
}
