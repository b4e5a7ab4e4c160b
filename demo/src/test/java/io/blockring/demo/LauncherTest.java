package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** packaging/bin/cachectl in an installation whose {@code java} only prints its arguments. */
class LauncherTest {
  private static final String LARGE_HOST = "-XX:ActiveProcessorCount=128 -XX:MaxRAM=2t";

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
        .contains("-XX:AOTCache=" + home + "/cache-node.aot", "-XX:-ProfileInterpreter")
        .endsWith("-jar", home + "/cache-node.jar", "my node.yaml");
  }

  /** With Persian digits, a node would not know its own disks after a restart. */
  @Test
  void only_the_command_line_keeps_the_locale_of_its_host() throws IOException {
    write("runtime/bin/java", "#!/bin/sh\nprintf %s \"$LC_ALL\"\n");
    write("cache-mount.jar", "");
    write("cachectl-cli.jar", "");
    for (String command : List.of("serve", "mount", "status")) {
      assertThat(Programs.run("env", "LC_ALL=fa_IR.UTF-8", "sh", home + "/bin/cachectl", command))
          .endsWith(command.equals("status") ? "fa_IR.UTF-8" : "C.UTF-8");
    }
  }

  @Test
  void only_a_practised_cache_delays_the_second_compiler() throws IOException {
    assertThat(serve()).contains("-XX:Tier4InvocationThreshold=2000");

    write("cache-node.practised.aot", "");

    assertThat(serve())
        .contains("-XX:Tier4InvocationThreshold=15000", "-XX:TieredOldPercentage=50000000")
        .containsOnlyOnce("-XX:Tier2InvokeNotifyFreqLog=15")
        .doesNotContain("-XX:Tier2InvokeNotifyFreqLog=13")
        .noneMatch(flag -> flag.startsWith("-XX:CompileCommand"));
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

  @Test
  void the_heap_follows_the_host_and_the_cache_fits_every_size() throws IOException {
    assertThat(flags("serve", "-XX:ActiveProcessorCount=1 -XX:MaxRAM=512m"))
        .containsEntry("MaxHeapSize", "" + (128L << 20))
        .containsEntry("UseG1GC", "true");
    assertThat(flags("serve", "-XX:ActiveProcessorCount=2 -XX:MaxRAM=24g"))
        .containsEntry("MaxHeapSize", "" + (6L << 30))
        .containsEntry("ParallelGCThreads", "2");
    assertThat(flags("serve", LARGE_HOST))
        .containsEntry("MaxHeapSize", "" + (16L << 30))
        .containsEntry("InitialHeapSize", "" + (128L << 20))
        .containsEntry("UseCompressedOops", "true")
        .containsEntry("ParallelGCThreads", "8")
        .containsEntry("CICompilerCount", "4");
  }

  @Test
  void the_operator_may_choose_heap_and_collector() throws IOException {
    assertThat(flags("serve", LARGE_HOST + " -Xmx20g -XX:+UseZGC"))
        .containsEntry("MaxHeapSize", "" + (20L << 30))
        .containsEntry("UseZGC", "true");
  }

  @Test
  void a_mount_follows_the_same_rule() throws IOException {
    write("cache-mount.jar", "");
    assertThat(flags("mount", LARGE_HOST))
        .containsEntry("MaxHeapSize", "" + (16L << 30))
        .containsEntry("MaxNewSize", "" + (48L << 20))
        .containsEntry("UseCompressedOops", "true");
    assertThat(flags("mount", "-XX:ActiveProcessorCount=2"))
        .containsEntry("MaxNewSize", "" + (12L << 20))
        .containsEntry("InitialHeapSize", "" + (32L << 20));
  }

  @Test
  void a_maximum_below_the_usual_first_heap_is_obeyed() throws IOException {
    write("cache-mount.jar", "");

    assertThat(flags("serve", "-Xmx1g -Xmx96m")).containsEntry("MaxHeapSize", "" + (96L << 20));
    assertThat(flags("mount", "-Xmx65536k " + LARGE_HOST))
        .containsEntry("MaxHeapSize", "" + (64L << 20));
    assertThat(flags("serve", "-Xmx512m " + LARGE_HOST))
        .containsEntry("InitialHeapSize", "" + (128L << 20));
  }

  @Test
  void only_a_process_that_serves_files_has_the_second_compiler() throws IOException {
    write("cache-mount.jar", "");
    write("mount-command.aot", "");
    String launcher = home + "/bin/cachectl";
    String firstOnly = "-XX:TieredStopAtLevel=1";

    assertThat(Programs.run("sh", launcher, "mount", "/", "/mnt"))
        .contains(firstOnly, "mount-command.aot");
    for (String option : List.of("--state=/run/a", "--no-restart", "@arguments")) {
      assertThat(Programs.run("sh", launcher, "mount", option, "/", "/mnt"))
          .doesNotContain(firstOnly);
    }
    assertThat(Programs.run("sh", launcher, "csi")).doesNotContain(firstOnly);
  }

  @Test
  void only_the_command_that_decrypts_whole_files_has_the_second_compiler() throws IOException {
    write("cachectl-cli.jar", "");
    String launcher = home + "/bin/cachectl";
    String firstOnly = "-XX:TieredStopAtLevel=1";

    assertThat(Programs.run("sh", launcher, "status")).contains(firstOnly);
    assertThat(Programs.run("sh", launcher, "cat", "/models/a")).doesNotContain(firstOnly);
  }

  /** Returns what a real JVM makes of the launcher's flags. */
  private Map<String, String> flags(String command, String options) throws IOException {
    List<String> java = new ArrayList<>(List.of(Programs.ofJdk("java"), "-XX:+PrintFlagsFinal"));
    Programs.run("env", "BLOCKRING_JAVA_OPTIONS=" + options, "sh", home + "/bin/cachectl", command)
        .lines()
        .takeWhile(flag -> !flag.equals("-jar"))
        .filter(flag -> !flag.contains("AOTCache"))
        .forEach(java::add);
    java.add("-version");
    return Pattern.compile("(\\w+) += (\\S*) ")
        .matcher(Programs.run(java.toArray(String[]::new)))
        .results()
        .collect(Collectors.toMap(flag -> flag.group(1), flag -> flag.group(2)));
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
