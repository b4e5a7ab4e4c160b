package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.credentials.SecretFile;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** "Who may write where" of docs/operate/security.md, with the keys of {@code cachectl init}. */
@Tag("long")
@Timeout(600)
class InitKeysIT {
  @TempDir private Path home;

  @Test
  void the_key_of_all_users_writes_only_where_everybody_may_even_in_a_mount_of_root()
      throws Exception {
    MountedDirectory.assumePermitted();
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path config = home.resolve("config");
    try (Stage stage = Stage.open(home, List.of(), plan -> plan, 1)) {
      CachectlRun.at(
              stage.node(1),
              "init",
              "--no-check",
              "--bucket=s3://acme",
              "--writable=s3://acme/out",
              "--dir=" + config)
          .assertSuccess();
      Path etc = config.resolve("servers/localhost/etc");
      VolumePlan volume =
          VolumePlan.bucket("s3://" + Stage.BUCKET + "/out", stage.bucket().endpoint());
      ClusterPlan plan =
          ClusterPlan.ofWeights(1)
              .withJvmFlags(NodeArchive.flags())
              .withVolume("out", volume.with("writable", "true"))
              .withEnvironment(stage.bucket().environment())
              .withSetting("security.keysFile", "" + etc.resolve("keys.yaml"));
      try (LocalCluster cluster = LocalCluster.start(home.resolve("keyed"), plan)) {
        cluster.awaitReady(Duration.ofMinutes(3));
        attack(cluster.node(1), etc.resolve("write.token"), config.resolve("saver.token"));
      }
    }
  }

  private void attack(LocalNode node, Path ofMounts, Path ofJobs) throws Exception {
    var key = AwsBasicCredentials.create("saver", SecretFile.read(ofJobs).strip());
    try (MountedDirectory installed = mount("installed", node, ofMounts);
        MountedDirectory old = mount("old", node, ofJobs);
        S3Client s3 =
            S3Client.builder()
                .endpointOverride(node.s3Endpoint())
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .httpClientBuilder(Apache5HttpClient.builder())
                .credentialsProvider(() -> key)
                .build()) {
      assertThat(run(1001, installed, "umask 22; mkdir ann; echo ann >ann/x; umask 0; mkdir all"))
          .isEmpty();

      assertThat(run(1002, installed, "rm -f ann/x")).contains("Permission denied");
      assertThat(run(0, old, "rm -f ann/x")).contains("Permission denied");
      assertThatThrownBy(() -> s3.deleteObject(d -> d.bucket("out").key("ann/x")))
          .hasMessageContaining("the owner 1001");
      assertThat(installed.path("ann/x")).hasContent("ann");

      s3.putObject(p -> p.bucket("out").key("all/x"), RequestBody.fromString("job"));
      assertThat(run(1003, old, "umask 77; mkdir run; cp all/x run/")).isEmpty();
      assertThat(run(1002, installed, "rm -r run")).isEmpty();
    }
  }

  private MountedDirectory mount(String name, LocalNode node, Path token) throws Exception {
    return MountedDirectory.mount(
        "/out",
        Files.createDirectory(home.resolve(name)),
        node,
        "--writable",
        "--allow-other",
        "--mode=0666",
        "--staging-dir=" + home.resolve(name + "-staging"),
        "--write-token-file=" + token);
  }

  private static String run(int uid, MountedDirectory mount, String script) throws Exception {
    return MountedDirectory.run(
            "setpriv",
            "--reuid=" + uid,
            "--regid=" + uid,
            "--clear-groups",
            "sh",
            "-ec",
            "cd " + mount.path("") + "; " + script)
        .output();
  }
}
