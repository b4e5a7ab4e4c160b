package io.blockring.node.config.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeysFileTest {
  @TempDir private Path directory;

  private Path file(String yaml) throws IOException {
    Path file = Files.writeString(directory.resolve("keys.yaml"), yaml);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return file;
  }

  private String refused(String yaml) throws IOException {
    Path file = file(yaml);
    IOException refused = catchThrowableOfType(IOException.class, () -> ApiKeys.read(file));
    return String.valueOf(Objects.requireNonNull(refused, "was taken").getMessage());
  }

  /** The page's own example, so that it stays one that works. */
  @Test
  void reads_the_example_of_the_page() throws IOException {
    String page = Files.readString(Path.of("../docs/operate/security.md"));
    int start = page.indexOf("```yaml keys") + "```yaml keys".length();
    String example = page.substring(start, page.indexOf("```", start));
    assertThat(refused(example)).as("the secrets as printed").contains("at least 16 are needed");
    ApiKeys keys = ApiKeys.read(file(example.replace("SECRET_", "a-secret-that-is-long-enough-")));

    ApiKey trainer = Objects.requireNonNull(keys.ofAccessKeyId("TRAINER"));
    assertThat(trainer.name()).isEqualTo("trainer");
    assertThat(trainer.mayChange()).isFalse();
    assertThat(trainer.mayRead("/models/sd/unet.safetensors")).isTrue();
    assertThat(trainer.mayRead("/models/sdxl/unet.safetensors")).isFalse();
    ApiKey oncall = Objects.requireNonNull(keys.ofToken("a-secret-that-is-long-enough-3"));
    assertThat(oncall.mayChange()).isTrue();
    assertThat(oncall.mayRead("/anything/at/all")).isTrue();
    ApiKey metrics = Objects.requireNonNull(keys.ofToken("a-secret-that-is-long-enough-4"));
    assertThat(metrics.mayGetBytes()).isFalse();
    assertThat(keys.ofToken("a-secret-that-is-long-enough-5")).isNull();
    assertThat(keys.ofToken("")).isNull();
    assertThat(keys.ofAccessKeyId("")).isNull();
  }

  @Test
  void names_every_problem_and_no_secret() throws IOException {
    String told =
        refused(
            """
            keys:
              a: {accessKeyId: A, secretAccessKey: hunter2}
              b: {accessKeyId: B, secretAccessKey: hunter2-hunter2-hunter2}
              b2: {accessKeyId: B, secretAccessKey: hunter2-hunter2-hunter2}
              c: {role: operator, token: hunter3-hunter3-hunter3, paths: [/m]}
              d: {token: hunter3-hunter3-hunter3, paths: [m]}
              e: {role: admin, secretAccessKey: hunter2-hunter2-hunter2}
              f: {tokn: hunter2}
              g: {token: "hunter4 hunter4 hunter4"}
              "h i": {token: hunter5-hunter5-hunter5}
              j: {role: monitor, accessKeyId: J, secretAccessKey: hunter2-hunter2-hunter2}
            """);
    assertThat(told)
        .contains("keys.a.secretAccessKey: has 7 characters, at least 16")
        .contains("keys.b2.accessKeyId: key b has the same")
        .contains("keys.d.token: key c has the same")
        .contains("keys.c.paths: they are for readers")
        .contains("keys.d.paths: 'm' is not /VOLUME")
        .contains("'admin' is not one of [monitor, reader, writer, mount, operator]")
        .contains("keys.e.accessKeyId: is not set, but secretAccessKey is")
        .contains("keys.yaml:8: keys.f.tokn is not a setting; the nearest is keys.f.token")
        .contains("'h i' is not 1 to 64 of")
        .contains("or a blank")
        .contains("keys.j.accessKeyId: a monitor gets no bytes")
        .doesNotContain("hunter");
    assertThat(refused("keys: {}")).contains("there is none");
    assertThat(refused("keys: [hunter2]")).contains("takes keys").doesNotContain("hunter");
    assertThat(refused("keys: {a: {token: [hunter2]}}")).doesNotContain("hunter");
  }

  @Test
  void paths_are_folders_and_never_the_beginning_of_a_name() {
    ApiKey key =
        new ApiKey(
            "k",
            RoleName.READER,
            "K",
            new Secret("s"),
            new Secret(""),
            List.of("/models/sd", "/data/"));
    assertThat(key.mayRead("/models/sd/x")).isTrue();
    assertThat(key.mayRead("/models/sd/")).isTrue();
    assertThat(key.mayRead("/models/sd")).isFalse();
    assertThat(key.mayRead("/models/sd2/x")).isFalse();
    assertThat(key.mayRead("/models/")).isFalse();
    assertThat(key.mayRead("/data/")).isTrue();
    assertThat(key.mayRead("/data2/x")).isFalse();
    assertThat(key.maySee("models")).isTrue();
    assertThat(key.maySee("data")).isTrue();
    assertThat(key.maySee("dat")).isFalse();
  }
}
