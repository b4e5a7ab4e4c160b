package io.blockring.chaos;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.peer.LocalSocket;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a mount reads again stays on the node of its own host, and that node may still die. */
class MountRereadsIT {
  private static final List<SampleFile> FILES =
      Stream.concat(
              Stream.of(SampleFile.ofBytes("large.bin", (24 << 20) + 77, 1)),
              IntStream.range(0, 20).mapToObj(i -> SampleFile.ofBytes(i + ".jpg", 110_000, i)))
          .toList();
  private static final long BYTES = FILES.stream().mapToLong(SampleFile::size).sum();
  private static final String STORED = "blockring_store_bytes";
  private static final String SENT = "blockring_block_port_bytes_total";
  private static final Duration WITHIN = Duration.ofMinutes(2);

  @TempDir private Path home;

  @BeforeEach
  void needsMounts() {
    MountedDirectory.assumePermitted();
  }

  @Test
  void later_epochs_stay_on_the_host_unless_they_are_direct() throws Exception {
    try (Stage stage = open(1, 1);
        MountedDirectory mount = mountBesideFirstNode(stage)) {
      readDirectly(mount, 3);
      assertThat(stage.metric(1, STORED)).as("after direct reads").isLessThan(0.9 * BYTES);

      Await.until("an epoch stays on the host", WITHIN, () -> bytesFrom(stage.node(2), mount));
      stage.node(1).kill();
      readEpoch(mount);
    }
  }

  /**
   * The S3 port makes these copies, so the mount has no marks, as after its restart. Their node has
   * no weight, so no owner looks there.
   */
  @Test
  @Tag("long")
  void a_copy_without_a_mark_is_read_when_its_owner_and_the_bucket_are_away() throws Exception {
    try (Stage stage = open(0, 1, 1);
        MountedDirectory mount = mountBesideFirstNode(stage)) {
      Await.until("the node has every block", WITHIN, () -> lackAfterGets(stage.node(1)));
      for (SampleFile file : FILES) {
        assertThat(mount.path(file.path())).hasSize(file.size());
      }
      stage.bucket().proxy().breakWith(_ -> new OriginFault.Refuse(502));
      stage.node(2).kill();

      readEpoch(mount);
      readDirectly(mount, 1);
    }
  }

  private Stage open(Integer... weights) throws IOException, InterruptedException {
    TokenAuthority tokens = new TokenAuthority(home.resolve("tokens"));
    tokens.init();
    Files.copy(tokens.issueMember("node"), home.resolve("token"), COPY_ATTRIBUTES);
    // The placement is random. Of a few large blocks, one node could own them all.
    UnaryOperator<ClusterPlan> changes =
        plan -> {
          var models = Objects.requireNonNull(plan.volumes().get(Stage.VOLUME));
          return plan.withVolume(Stage.VOLUME, models.with("blockBytes", "512KiB"))
              .withSetting("security.cluster.tokenFile", "" + home.resolve("token"));
        };
    return Stage.open(home, FILES, changes, weights);
  }

  /** Restarts the first node with the socket that the mount uses. */
  private MountedDirectory mountBesideFirstNode(Stage stage)
      throws IOException, InterruptedException {
    Path folder = Files.createDirectory(home.resolve("run")).toRealPath();
    String runtime = "-D" + LocalSocket.PROPERTY + "=" + folder;
    stage.node(1).terminate(WITHIN);
    stage.node(1).start(LocalNode.classPath(), runtime);
    stage.awaitOneRing();
    return MountedDirectory.mount(
        List.of(runtime),
        "/" + Stage.VOLUME,
        Files.createDirectory(home.resolve("mount")),
        stage.node(1),
        "--token-file=" + home.resolve("token"));
  }

  /** Gets all files at the S3 port. Returns null if the node stores all their bytes. */
  private static @Nullable String lackAfterGets(LocalNode node) throws InterruptedException {
    try {
      for (SampleFile file : FILES) {
        URL url = node.s3Endpoint().resolve("/" + Stage.VOLUME + "/" + file.path()).toURL();
        try (InputStream body = url.openStream()) {
          body.transferTo(OutputStream.nullOutputStream());
        }
      }
      double stored = Stage.metric(node, STORED);
      return stored >= BYTES ? null : "it stores " + stored + " of " + BYTES + " bytes";
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void readDirectly(MountedDirectory mount, int epochs)
      throws IOException, InterruptedException {
    for (int epoch = 0; epoch < epochs; epoch++) {
      for (SampleFile file : FILES) {
        dd(mount, file, "iflag=direct", "bs=4M");
      }
    }
  }

  /** Reads an epoch. Returns null if the node has sent next to nothing for it. */
  private static @Nullable String bytesFrom(LocalNode node, MountedDirectory mount)
      throws InterruptedException {
    try {
      double before = Stage.metric(node, SENT);
      readEpoch(mount);
      double sent = Stage.metric(node, SENT) - before;
      // A file's first reads are small, so its first block may get no copy.
      return sent <= 1 << 20 ? null : sent + " bytes came from " + node.name();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void readEpoch(MountedDirectory mount) throws IOException, InterruptedException {
    Findings findings = new Findings("the mount");
    for (SampleFile file : FILES) {
      dd(mount, file, "iflag=nocache", "count=0");
      byte[] bytes = Files.readAllBytes(mount.path(file.path()));
      assertThat(bytes).hasSize((int) file.size());
      findings.check(file, 0, ByteBuffer.wrap(bytes));
    }
    assertThat(findings.wrong()).isEmpty();
  }

  private static void dd(MountedDirectory mount, SampleFile file, String flag, String amount)
      throws IOException, InterruptedException {
    var ended =
        MountedDirectory.run("dd", "if=" + mount.path(file.path()), "of=/dev/null", flag, amount);
    assertThat(ended.status()).as(ended.output()).isZero();
  }
}
