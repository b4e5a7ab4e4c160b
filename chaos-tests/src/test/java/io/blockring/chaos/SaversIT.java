package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.MountedDirectory.Ended;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.OriginRequest;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * PyTorch, safetensors, transformers, TensorBoard, cp, rsync and tar save through mounts, unchanged
 * and without root. So all users must be able to read the Python of SAVERS_VENV.
 */
@Tag("long")
@Timeout(1_800)
class SaversIT {
  @TempDir private Path home;

  @Test
  void a_third_mount_loads_each_save_at_once_and_without_a_byte_from_the_bucket() throws Exception {
    String environment = System.getenv("SAVERS_VENV");
    assumeTrue(
        environment != null,
        "SAVERS_VENV names no Python environment with torch, transformers and tensorboard");
    MountedDirectory.assumePermitted();
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path script = home.resolve("savers.py");
    try (InputStream source = SaversIT.class.getResourceAsStream("/savers.py")) {
      Files.copy(Objects.requireNonNull(source), script);
    }
    try (Stage stage =
            Stage.open(
                home,
                List.of(),
                plan ->
                    plan.withVolume(
                            Stage.VOLUME,
                            Objects.requireNonNull(plan.volumes().get(Stage.VOLUME))
                                .with("writable", "true"))
                        // On a busy machine, a node would give its slow peer up and read the
                        // bucket.
                        .withSetting("timeouts.peer", "30s"),
                1,
                1);
        MountedDirectory first = writable("first", stage.node(1));
        MountedDirectory second = writable("second", stage.node(2));
        MountedDirectory third = mount("third", stage.node(2), "--allow-other")) {
      List<String> downloads = new CopyOnWriteArrayList<>();
      stage.bucket().proxy().breakWith(request -> note(request, downloads));
      Ended ended =
          MountedDirectory.run(
              Duration.ofMinutes(15),
              environment + "/bin/python",
              "" + script,
              "" + first.path(""),
              "" + second.path(""),
              "" + third.path(""));

      System.out.println("SaversIT: " + ended.output());
      assertThat(ended.status()).as(ended.output()).isZero();
      assertThat(stage.settledTraffic().objectBytes())
          .as("%s, with %d detours and %s", downloads, stage.detours(), stage.complaints())
          .isZero();
      assertThat(third.path("").toFile().list()).noneMatch(name -> name.contains("probe"));
    }
  }

  private static OriginFault note(OriginRequest request, List<String> downloads) {
    if (request.operation() == OriginRequest.Operation.GET) {
      downloads.add(request.target() + " " + request.range());
    }
    return OriginFault.NONE;
  }

  private MountedDirectory writable(String name, LocalNode node) throws Exception {
    String staging = "--staging-dir=" + home.resolve(name + "-staging");
    return mount(name, node, "--writable", "--allow-other", "--mode=0666", staging);
  }

  private MountedDirectory mount(String name, LocalNode node, String... options) throws Exception {
    Path directory = Files.createDirectories(home.resolve(name));
    return MountedDirectory.mount("/" + Stage.VOLUME, directory, node, options);
  }
}
