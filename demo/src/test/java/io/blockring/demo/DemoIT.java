package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The demo as README has it. */
class DemoIT {

  @Test
  void the_readme_command_ends_with_0_after_every_byte_was_right(@TempDir Path work) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    int status;
    try (PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8)) {
      status = Demo.run(out, "--once", "--size", "small", "--work", work.toString());
    }
    String text = printed.toString(StandardCharsets.UTF_8);
    assertThat(status).as(text).isZero();
    assertThat(text)
        .containsPattern("(?m)^ssd +S3 ")
        .containsPattern("(?m)^peer +S3 ")
        .containsPattern("(?m)^origin +S3 ")
        .containsPattern("(?m)^memory +Java client ")
        .contains("= 1.0000 x the", "every byte right");
    assertThat(work).isEmptyDirectory();
  }
}
