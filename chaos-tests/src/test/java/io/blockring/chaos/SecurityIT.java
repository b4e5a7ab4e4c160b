package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.api.Blockring;
import io.blockring.client.api.CachedFile;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.PeerAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.demo.Await;
import io.blockring.demo.Certificates;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Nobody gets a byte or changes a thing without credentials, and everybody else does as before. */
@Timeout(240)
@Order(2)
class SecurityIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String MODEL = "/models/model.bin";
  private static final String OPERATOR = "operators-token-operators-token";
  private static final String SECRET = "0123456789-0123456789-0123456789";
  private static final String KEYS =
      """
      keys:
        trainer: {accessKeyId: TRAINER, secretAccessKey: trainers-secret-key}
        oncall: {role: operator, token: %s}
        grafana: {token: readers-token-readers-token}
        pod: {token: pods-token-pods-token-pods-token, paths: [/models/sd]}
      """
          .formatted(OPERATOR);

  @TempDir private Path directory;
  private Certificates certificates;
  private Path certificate = Path.of("");
  private byte[] content = new byte[0];

  @BeforeEach
  void prepare() throws IOException {
    certificates = new Certificates(directory.resolve("ours"));
    certificate = certificates.issue("node");
    content = new byte[9_000_001];
    new Random(1).nextBytes(content);
    Files.createDirectories(directory.resolve("bucket"));
    Files.write(directory.resolve("bucket/model.bin"), content);
  }

  private Path secret(String name, String text) throws IOException {
    Path file = Files.writeString(directory.resolve(name), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return file;
  }

  private ClusterPlan plan(Integer... weights) throws IOException {
    return ClusterPlan.ofWeights(weights)
        .withJvmFlags(NodeArchive.flags())
        .withVolume(
            "models", new ClusterPlan.VolumePlan("file://" + directory.resolve("bucket"), Map.of()))
        .withSetting("security.keysFile", secret("keys.yaml", KEYS).toString())
        .withSetting("security.tls.certificate", certificate.toString())
        .withSetting("security.tls.key", certificates.key("node").toString());
  }

  @Test
  void with_keys_tls_and_a_cluster_secret() throws Exception {
    Path ours = secret("member.token", SECRET);
    Path other = secret("other", "9876543210-9876543210-9876543210");
    String setting = "security.cluster.tokenFile";
    try (LocalCluster cluster =
        LocalCluster.start(
            directory.resolve("nodes"), plan(1, 1).withSetting(setting, ours.toString()))) {
      awaitTwo(cluster);
      readersWithKeysRead(cluster);
      operatorsWithTokensOperate(cluster.node(1));
      Path reader = new TokenAuthority(directory).issueReader("reader", inAnHour());
      clientReads(cluster, reader);
      ClusterPlan intruder =
          plan(1)
              .withSetting(setting, other.toString())
              .withSetting("cluster.join", "127.0.0.1:" + cluster.node(1).ports().control());
      try (LocalCluster outside = LocalCluster.start(directory.resolve("outside"), intruder)) {
        Await.until("a call of the intruder is refused", SOON, () -> refusedOn(cluster));
        assertThat(status(outside.node(1)).number("nodes")).isEqualTo(1);
        assertThat(status(cluster.node(1)).number("nodes")).isEqualTo(2);
      }
      // After the intruder, because a node logs one refusal a minute.
      for (PeerCredentials stranger :
          List.of(PeerCredentials.none(), PeerCredentials.ofToken(other))) {
        strangersGetNothing(cluster, stranger);
      }
      assertThatThrownBy(() -> Blockring.connect(address(cluster), other))
          .hasMessageContaining("another cluster's");
      for (LocalNode node : cluster.nodes()) {
        assertThat(Files.readString(node.logFile()))
            .doesNotContain(SECRET)
            .doesNotContain("trainers-secret-key")
            .doesNotContain(OPERATOR);
      }
    }
  }

  @Test
  @Tag("long")
  void with_keys_tls_and_certificates_both_ways() throws Exception {
    Certificates others = new Certificates(directory.resolve("others"));
    Path theirs = others.issue("node");
    ClusterPlan plan =
        plan(1, 1)
            .withSetting("security.mtls.certificate", certificate.toString())
            .withSetting("security.mtls.key", certificates.key("node").toString())
            .withSetting("security.mtls.ca", certificates.ca.toString());
    try (LocalCluster cluster = LocalCluster.start(directory.resolve("nodes"), plan)) {
      awaitTwo(cluster);
      readersWithKeysRead(cluster);
      Path keys = directory.resolve("ours");
      new CertificateAuthority(keys).issue(Role.READER, "reader", List.of(), inAnHour());
      Path copy = directory.resolve("copy");
      JavaPageTest.runExample(directory, address(cluster), keys.toString(), MODEL, copy.toString());
      assertThat(copy).hasBinaryContent(content);
      crowdOpens(cluster, keys);
      assertThatThrownBy(() -> Blockring.connect(address(cluster)))
          .hasMessageEndingWith("asks for a reader's certificate");
      for (PeerCredentials stranger :
          List.of(
              PeerCredentials.none(),
              PeerCredentials.ofCertificate(theirs, others.key("node"), certificates.ca))) {
        strangersGetNothing(cluster, stranger);
      }
      for (LocalNode node : cluster.nodes()) {
        awaitMetric(node, "blockring_members_reported 2.0");
      }
      cluster.node(2).terminate(SOON);
      awaitMetric(cluster.node(1), "blockring_members_reported 1.0");
      awaitMetric(cluster.node(1), "blockring_members{state=\"away\"} 1.0");
    }
  }

  private void awaitMetric(LocalNode node, String line) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(node.adminEndpoint().resolve("/metrics"))
            .header("Authorization", "Bearer " + OPERATOR)
            .timeout(SOON)
            .build();
    try (HttpClient http =
        HttpClient.newBuilder().sslContext(LocalCluster.trusting(certificates.ca)).build()) {
      Await.until(
          node.name() + " shows " + line,
          SOON,
          () ->
              http.send(request, HttpResponse.BodyHandlers.ofString()).body().contains(line)
                  ? null
                  : "it does not");
    }
  }

  private static Instant inAnHour() {
    return Instant.now().plusSeconds(3600);
  }

  private void awaitTwo(LocalCluster cluster) throws InterruptedException {
    cluster.awaitReady(SOON);
    Await.until(
        "both nodes see each other",
        SOON,
        () -> {
          for (LocalNode node : cluster.nodes()) {
            try {
              if (status(node).number("aliveNodes") != 2) {
                return node.name() + " sees " + status(node).number("aliveNodes");
              }
            } catch (CommandFailure e) {
              return e.getMessage();
            }
          }
          return null;
        });
  }

  private Json status(LocalNode node) throws CommandFailure {
    return ask(node, OPERATOR, Request.get("status"));
  }

  private Json ask(LocalNode node, String token, Request request) throws CommandFailure {
    Address address = new Address("127.0.0.1", node.ports().admin(), true);
    Login login = new Login(token, certificates.ca.toString());
    return new AdminClient(List.of(address), Duration.ofSeconds(20), login).ask(request);
  }

  private S3Client s3(LocalNode node, String secret) throws IOException {
    PeerAuthority authority = PeerAuthority.open(certificates.ca);
    return S3Client.builder()
        .endpointOverride(node.s3Endpoint())
        .region(Region.US_EAST_1)
        .forcePathStyle(true)
        .httpClient(
            Apache5HttpClient.builder()
                .tlsTrustManagersProvider(() -> new TrustManager[] {authority})
                .build())
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create("TRAINER", secret)))
        .build();
  }

  /** Each node reads the other's blocks on the way, so the ports between them are in use. */
  private void readersWithKeysRead(LocalCluster cluster) throws IOException {
    for (LocalNode node : cluster.nodes()) {
      try (S3Client right = s3(node, "trainers-secret-key");
          S3Client wrong = s3(node, "another-secret-key")) {
        assertThat(right.getObjectAsBytes(g -> g.bucket("models").key("model.bin")).asByteArray())
            .isEqualTo(content);
        assertThatThrownBy(() -> wrong.getObjectAsBytes(g -> g.bucket("models").key("model.bin")))
            .isInstanceOfSatisfying(
                S3Exception.class, e -> assertThat(e.statusCode()).isEqualTo(403));
      }
    }
  }

  private void operatorsWithTokensOperate(LocalNode node) throws CommandFailure {
    Request change = Request.post("{\"weight\":2}", "nodes", node.name(), "weight");
    refused(node, "", Request.get("status"), "send the token");
    refused(node, "nobodys-token-nobodys-token", Request.get("status"), "no key of this node");
    refused(node, "readers-token-readers-token", change, "the role operator");
    assertThat(ask(node, OPERATOR, change).number("weight")).isEqualTo(2);
    String pod = "pods-token-pods-token-pods-token";
    assertThat(ask(node, pod, Request.get("gate").with("path", "/models/sd")).text("state"))
        .isEqualTo("checking");
    refused(node, pod, Request.get("gate").with("path", "/models/sdxl"), "not /models/sdxl");
    Address plain = new Address("127.0.0.1", node.ports().admin(), /* isTls= */ false);
    assertThatThrownBy(() ->
            new AdminClient(List.of(plain), Duration.ofSeconds(20), Login.NONE)
                .ask(Request.get("status")))
        .isInstanceOf(CommandFailure.class);
  }

  private void refused(LocalNode node, String token, Request request, String because) {
    assertThatThrownBy(() -> ask(node, token, request))
        .isInstanceOfSatisfying(
            CommandFailure.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.DENIED))
        .hasMessageContaining(because);
  }

  private static String address(LocalCluster cluster) {
    return "127.0.0.1:" + cluster.node(1).ports().control();
  }

  private void clientReads(LocalCluster cluster, Path token) throws IOException {
    Path many = Files.createDirectories(directory.resolve("bucket/many"));
    for (int i = 0; i < 1_001; i++) {
      Files.createFile(many.resolve("empty-" + i));
    }
    Blockring cache = Blockring.connect(address(cluster), token);
    try (cache) {
      assertThat(cache.list("/models/many")).hasSize(1_001).doesNotHaveDuplicates();
      assertThat(cache.open("/models/many/empty-0").stream().read()).isEqualTo(-1);
      assertThat(cache.stat(MODEL).size()).isEqualTo(content.length);
      assertThatThrownBy(() -> cache.stat("/models/none")).isInstanceOf(NoSuchFileException.class);
      CachedFile file = cache.open(MODEL);
      ByteBuffer rest = ByteBuffer.allocateDirect(content.length);
      assertThat(file.read(rest, 7)).isEqualTo(content.length - 7);
      assertThat(file.read(rest, content.length)).isEqualTo(-1);
      byte[] streamed = new byte[content.length];
      assertThat(file.stream().readNBytes(streamed, 0, streamed.length)).isEqualTo(content.length);
      assertThat(Arrays.mismatch(streamed, content)).isEqualTo(-1);
      assertThat(rest.flip()).isEqualTo(ByteBuffer.wrap(content, 7, content.length - 7));
      streamSkips(file.stream());
      assertThatThrownBy(() -> file.read(rest.asReadOnlyBuffer(), 0))
          .hasMessageContaining("read-only");
    }
    assertThatThrownBy(() -> cache.list("/models/other")).hasMessageContaining("is closed");
  }

  private void streamSkips(InputStream bytes) throws IOException {
    assertThat(bytes.skip(-1)).isZero();
    assertThat(bytes.skip(5)).isEqualTo(5);
    assertThat((byte) bytes.read()).isEqualTo(content[5]);
    // This passes the end of the stream's buffer.
    assertThat(bytes.skip(8_999_984)).isEqualTo(8_999_984);
    assertThat((byte) bytes.read()).isEqualTo(content[8_999_990]);
    assertThat(bytes.skip(Long.MAX_VALUE)).isEqualTo(10);
    assertThat(bytes.read()).isEqualTo(-1);
  }

  /** One connection to a node takes 1,024 calls at once. */
  private static void crowdOpens(LocalCluster cluster, Path keys) throws Exception {
    Path key = keys.resolve("reader-key.pem");
    try (Blockring cache =
        Blockring.connect(
            address(cluster), keys.resolve("reader.pem"), key, keys.resolve("ca.pem"))) {
      assertThat(BoundedThreads.map(5_000, Collections.nCopies(5_000, MODEL), cache::open))
          .hasSize(5_000);
    }
  }

  private static void strangersGetNothing(LocalCluster cluster, PeerCredentials stranger) {
    CacheClientSettings settings =
        CacheClientSettings.of(stranger, ControlAddress.parse(address(cluster)));
    assertThatThrownBy(() -> CacheClient.connect(settings).close()).isInstanceOf(IOException.class);
  }

  /** Null as soon as a node of the cluster has said so. */
  private static @Nullable String refusedOn(LocalCluster cluster) {
    for (LocalNode node : cluster.nodes()) {
      try {
        if (Files.readString(node.logFile()).contains("not made with a secret of this cluster")) {
          return null;
        }
      } catch (IOException e) {
        return e.toString();
      }
    }
    return "no log tells of it";
  }
}
