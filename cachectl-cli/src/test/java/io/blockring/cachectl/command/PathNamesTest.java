package io.blockring.cachectl.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PathNamesTest {
  private static final String VOLUMES =
      """
      {"volumes": [{"name": "models", "location": "s3://acme/prod/"}, {"name": "sd", "location": "s3://acme/prod/sd/"},
                   {"name": "data", "location": "az://account/data/"}]}\
      """;
  private static final String MOUNTS =
      """
      20 1 8:1 / / rw - ext4 /dev/sda1 rw
      21 20 0:51 / /mnt/my\\040models rw shared:1 - fuse.blockring blockring:/models rw
      22 20 0:52 /models/team /pod rw - fuse.blockring blockring:/ rw
      23 20 0:53 / /data rw - fuse.blockring blockring:/models rw
      24 20 0:54 / /all rw - fuse.blockring blockring:/ rw
      """;

  @TempDir Path home;

  private PathNames names(CallableOp<List<Json>, CommandFailure> volumes) throws IOException {
    return new PathNames(volumes, Files.writeString(home.resolve("mountinfo"), MOUNTS));
  }

  @ParameterizedTest
  @CsvSource({
    "s3://acme/prod/a b, /models/a b",
    "s3://acme/prod, /models",
    "s3://acme/prod/sd/unet, /sd/unet",
    "s3://models/x, /models/x",
    "az://account/data/x/, /data/x/",
    "/mnt/my models/sd/, /models/sd/",
    "/mnt/my models, /models",
    "/all/, /",
    "/pod/x, /models/team/x",
    "/data/x, /data/x"
  })
  void a_name_that_users_know_becomes_a_path(String name, String path) throws Exception {
    assertThat(names(() -> Json.parse(VOLUMES).objects("volumes")).inCluster(name)).isEqualTo(path);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/models/sd", "/", "/pods/x", "/models/a://b", "hf://org/model@main", ""})
  void other_names_stay_and_cost_no_request(String name) throws Exception {
    PathNames names =
        names(() -> {
          throw new AssertionError("the cluster was asked");
        });

    assertThat(names.inCluster(name)).isEqualTo(name);
  }

  @Test
  void a_url_outside_of_all_volumes_names_them() {
    assertThatThrownBy(() ->
            names(() -> Json.parse(VOLUMES).objects("volumes")).inCluster("s3://acme/production"))
        .hasMessageStartingWith("s3://acme/production is in no volume: /models is s3://acme/prod/");
  }
}
