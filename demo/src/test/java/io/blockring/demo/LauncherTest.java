package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** packaging/bin/cachectl in an installation whose {@code java} only prints its arguments. */
class LauncherTest {
  private Path home;

  @BeforeEach
  void install(@TempDir Path directory) throws IOException {
    home = directory.toRealPath().resolve("with a space");
    write("bin/cachectl", Files.readString(Path.of("../packaging/bin/cachectl")));
    write("runtime/bin/java", "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
    write("runtime/release", "JAVA_VERSION=\"25.0.1\"\n");
    for (String file : List.of("cache-node.jar", "cache-node.aot", "lib/ring.jar")) {
      write(file, "");
    }
  }

  @Test
  void a_node_starts_from_its_cache() throws IOException {
    assertThat(serve())
        .contains("-XX:AOTCache=" + home + "/cache-node.aot")
        .endsWith("-jar", home + "/cache-node.jar", "my node.yaml");
  }

  @Test
  void a_cache_that_is_older_than_a_library_is_not_used() throws IOException {
    Files.setLastModifiedTime(home.resolve("lib/ring.jar"), FileTime.fromMillis(2_000_000));

    assertThat(serve()).contains("-jar").noneMatch(flag -> flag.contains("AOTCache"));
  }

  @Test
  void a_java_of_another_version_is_passed_over() throws IOException {
    write("other/bin/java", "#!/bin/sh\necho the other one\n");
    write("other/release", "JAVA_VERSION=\"25\"\n");
    write("runtime/release", "JAVA_VERSION=\"17.0.2\"\n");

    assertThat(serve()).containsExactly("the other one");
  }

  private List<String> serve() throws IOException {
    String java = "JAVA_HOME=" + home + "/other";
    return Programs.run("env", java, "sh", home + "/bin/cachectl", "serve", "my node.yaml")
        .lines()
        .toList();
  }

  private void write(String name, String text) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    Files.setLastModifiedTime(file, FileTime.fromMillis(1_000_000));
  }
}
