package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jar as a process of its own. benchmarks/start.sh measures how long it takes. */
class StartUpIT {

  @TempDir Path directory;

  private int run(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xlog:disable"));
    command.addAll(List.of("-jar", "target/cachectl-cli.jar"));
    command.addAll(Arrays.asList(arguments));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("out").toFile())
            .start();
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return process.exitValue();
  }

  @Test
  void the_jar_says_its_version_and_asks_a_node() throws IOException, InterruptedException {
    assertThat(run("--version")).isZero();
    assertThat(directory.resolve("out")).content().contains("blockring ");
    try (FakeNode node = new FakeNode()) {
      assertThat(run("status", "--address", node.address())).isEqualTo(1);
    }
  }
}
