package io.blockring.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.MountedDirectory.Ended;
import io.blockring.client.names.Digest;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two nodes reach Azure and Google under the real names, through a company's proxy with a password
 * and a private authority. They sign in with a workload identity and a service account. Only the
 * vendors' variables tell them all that. Emulators answer: see {@code origins/test-emulators}.
 */
@Tag("long")
@Timeout(600)
class AcrossCloudsIT {
  private static final String FRONT = System.getenv("CLOUD_EMULATORS");
  private static final Duration WITHIN = Duration.ofSeconds(180);
  private static final String BUCKET = "b" + UUID.randomUUID().toString().substring(0, 8);
  private static final String SOURCE = BUCKET + "-source";
  private static final byte[] MODEL = new byte[20_000_003];
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String BOTO3 =
      "import boto3, botocore, hashlib, sys; s3 = boto3.client('s3', endpoint_url=sys.argv[1], aws_access_key_id='a', aws_secret_access_key='b', region_name='us-east-1'); ";

  @TempDir private static Path home;
  private static LocalCluster cluster;
  private static MountedDirectory here;
  private static MountedDirectory there;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(FRONT != null, "run origins/test-emulators");
    MountedDirectory.assumePermitted();
    new Random(1).nextBytes(MODEL);
    for (String name : List.of(BUCKET, SOURCE)) {
      send("PUT", "/account/" + name + "?restype=container", new byte[0]);
    }
    for (String name : List.of(BUCKET, BUCKET + "-own")) {
      send("POST", "/storage/v1/b", ("{\"name\": \"" + name + "\"}").getBytes(UTF_8));
    }
    ClusterPlan plan =
        ClusterPlan.ofWeights(1, 1)
            .withJvmFlags(NodeArchive.flags())
            .withEnvironment(environment())
            .withSetting("timeouts.peer", "30s")
            .withVolume(
                "azure",
                new VolumePlan("az://account/" + BUCKET + "/saved", Map.of("writable", "true")))
            .withVolume(
                "google", new VolumePlan("gs://" + BUCKET + "/saved", Map.of("writable", "true")))
            .withVolume(
                "s3",
                VolumePlan.bucket("s3://" + BUCKET, URI.create("https://storage.googleapis.com"))
                    .with("origin.credentials.entry", "anonymous"))
            .withVolume(
                "models",
                new VolumePlan(
                    "gs://" + BUCKET + "-own",
                    Map.of(
                        "source.url",
                        "az://account/" + SOURCE,
                        "freshness",
                        "ttl:1s",
                        "mirror.interval",
                        "1s",
                        "origin.requestTimeout",
                        "10m")));
    cluster = LocalCluster.start(home.resolve("cluster"), plan);
    cluster.awaitReady(WITHIN);
    ClusterStatus.awaitOneRing(cluster, WITHIN);
    here = mount("here", 1);
    there = mount("there", 2);
  }

  private static Map<String, String> environment() throws Exception {
    byte[] key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate().getEncoded();
    String account =
        """
        {"type": "service_account", "client_id": "1", "client_email": "a@b.example", "private_key_id": "1",
         "private_key": "-----BEGIN PRIVATE KEY-----\\n%s\\n-----END PRIVATE KEY-----\\n"}\
        """
            .formatted(Base64.getEncoder().encodeToString(key));
    return Map.of(
        "https_proxy", System.getenv("CLOUD_EMULATORS_PROXY"),
        "SSL_CERT_FILE", System.getenv("CLOUD_EMULATORS_CA"),
        "AZURE_TENANT_ID", "tenant",
        "AZURE_CLIENT_ID", "client",
        "AZURE_FEDERATED_TOKEN_FILE",
            Files.writeString(home.resolve("token"), "of-the-pod").toString(),
        "GOOGLE_APPLICATION_CREDENTIALS",
            Files.writeString(home.resolve("account.json"), account).toString());
  }

  private static MountedDirectory mount(String name, int node) throws Exception {
    return MountedDirectory.mount(
        "/",
        Files.createDirectories(home.resolve(name)),
        cluster.node(node),
        "--writable",
        "--staging-dir=" + home.resolve(name + "-staging"));
  }

  @AfterAll
  static void stop() throws Exception {
    try (LocalCluster _ = cluster;
        MountedDirectory _ = here;
        MountedDirectory _ = there) {
      // All are closed, even if one of them was never opened.
    }
  }

  @Test
  void a_region_at_google_mirrors_azure_and_outlasts_its_failure() throws Exception {
    for (String key : List.of("sd/warm", "sd/cold")) {
      send("PUT", "/account/" + SOURCE + "/" + key, MODEL);
    }
    assertThat(readWithBoto3("sd/warm")).isEqualTo(md5(MODEL));
    CachectlRun.at(cluster.node(1), "warmup", "/models/sd/warm").assertSuccess();
    CachectlRun.at(cluster.node(2), "verify", "/models/sd").assertSuccess();
    String copies = "/storage/v1/b/" + BUCKET + "-own/o?prefix=sd/";
    for (String key : List.of("sd/warm", "sd/cold")) {
      Await.until(
          key + " is copied",
          WITHIN,
          () -> send("GET", copies, new byte[0]).contains(key) ? null : "it is not");
    }
    assertThat(here.path("models/sd")).isDirectoryContaining("glob:**/cold");

    CachectlRun.at(cluster.node(1), "evict", "/models/sd/cold").assertSuccess();
    send("PUT", "/fault/" + SOURCE + "/down", new byte[0]);

    assertThat(CachectlRun.at(cluster.node(1), "doctor").out())
        .contains(
            "az://account/" + SOURCE,
            "https://account.blob.core.windows.net",
            "proxy http://127.0.0.1",
            "AZURE_FEDERATED_TOKEN_FILE")
        .doesNotContain("worker:");
    for (String key : List.of("sd/cold", "sd/warm")) {
      assertThat(readWithBoto3(key)).isEqualTo(md5(MODEL));
      assertThat(md5(Files.readAllBytes(there.path("models/" + key)))).isEqualTo(md5(MODEL));
    }
  }

  @Test
  void requests_to_s3_take_the_same_proxy_and_authority() {
    // Only the far end of the tunnel gives this code.
    assertThat(CachectlRun.at(cluster.node(1), "ls", "/s3").err())
        .contains("AuthenticationRequired");
  }

  @Test
  void a_write_at_the_s3_port_names_the_way_that_works() throws Exception {
    assertThat(boto3("s3.put_object(Bucket='azure', Key='a', Body=b'a')").output())
        .contains("NotImplemented", "cachectl mount --writable /azure");
  }

  @ParameterizedTest
  @ValueSource(strings = {"azure", "google"})
  void mounts_save_as_they_do_in_s3(String volume) throws Exception {
    for (String rule :
        List.of(
            "a_closed_file_is_on_the_other_mount_at_once",
            "an_open_file_shows_here_and_after_fsync_there",
            "writes_in_any_order_make_the_right_object",
            "a_reader_keeps_its_version",
            "a_rename_saves_an_open_file",
            "files_and_folders_are_renamed",
            "names_are_removed")) {
      MountWritesIT.check(
          rule, home, here.path(volume + "/" + rule), there.path(volume + "/" + rule));
    }
    CachectlRun.at(cluster.node(2), "verify", "/" + volume + "/a_reader_keeps_its_version")
        .assertSuccess();
  }

  private static String readWithBoto3(String key) throws Exception {
    return boto3(
            "print(hashlib.md5(s3.get_object(Bucket='models', Key='"
                + key
                + "')['Body'].read()).hexdigest())")
        .output()
        .strip();
  }

  private static Ended boto3(String call) throws Exception {
    return MountedDirectory.run(
        WITHIN, "python3", "-c", BOTO3 + call, cluster.node(2).s3Endpoint().toString());
  }

  private static String md5(byte[] bytes) {
    return HexFormat.of().formatHex(Digest.algorithm("MD5").digest(bytes));
  }

  /** Sends a request to an emulator, past the nodes. */
  private static String send(String method, String path, byte[] body) {
    var request =
        HttpRequest.newBuilder(URI.create(FRONT + path))
            .headers("Authorization", "Bearer valid", "x-ms-blob-type", "BlockBlob")
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    HttpResponse<String> answer =
        HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    assertThat(answer.statusCode()).as(answer.body()).isLessThan(300);
    return answer.body();
  }
}
