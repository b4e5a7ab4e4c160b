package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.peer.LocalSocket;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.io.IOException;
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

  @Test
  void later_epochs_stay_on_the_host_unless_they_are_direct() throws Exception {
    MountedDirectory.assumePermitted();
    LocalSocket local = new LocalSocket(Files.createDirectory(home.resolve("run")).toRealPath());
    String runtime = "-D" + LocalSocket.PROPERTY + "=" + local.folder();
    TokenAuthority tokens = new TokenAuthority(home.resolve("tokens"));
    tokens.init();
    Path token = tokens.issueMember("node");
    // The placement is random. Of a few large blocks, one node could own them all.
    UnaryOperator<ClusterPlan> changes =
        plan -> {
          var models = Objects.requireNonNull(plan.volumes().get(Stage.VOLUME));
          return plan.withVolume(Stage.VOLUME, models.with("blockBytes", "512KiB"))
              .withJvmFlags(runtime)
              .withSetting("security.cluster.tokenFile", "" + token);
        };
    try (Stage stage = Stage.open(home, FILES, changes, 1, 1);
        MountedDirectory mount =
            MountedDirectory.mount(
                List.of(runtime),
                "/" + Stage.VOLUME,
                Files.createDirectory(home.resolve("mount")),
                stage.node(1),
                "--token-file=" + token)) {
      // The node that was first has the socket.
      boolean isFirst = Files.readString(local.keeperFile()).equals(stage.node(1).name());
      LocalNode own = stage.node(isFirst ? 1 : 2);
      LocalNode other = stage.node(isFirst ? 2 : 1);

      for (int epoch = 0; epoch < 3; epoch++) {
        for (SampleFile file : FILES) {
          dd(mount, file, "iflag=direct", "bs=4M");
        }
      }
      assertThat(Stage.metric(own, STORED)).as("after direct reads").isLessThan(0.9 * BYTES);

      Await.until("an epoch stays on the host", WITHIN, () -> bytesFrom(other, mount));
      own.kill();
      readEpoch(mount);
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
