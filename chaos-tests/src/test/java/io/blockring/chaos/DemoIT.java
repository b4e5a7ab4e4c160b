package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.Demo;
import io.blockring.demo.SampleFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The demo as README has it. The demo checks its own claims, and exits with 1 when one is false.
 */
@Order(2)
class DemoIT {
  @TempDir Path work;

  @Test
  void tells_the_whole_story() throws IOException {
    assertThat(demo("--size=small"))
        .containsPattern("epoch 1, at node-1 .* s +[1-9][0-9]{2} +[1-9][0-9.]* MiB")
        // On a busy machine the names may outlive their freshness, so the requests are not fixed.
        .containsPattern("epoch 2, at node-2 .* s +[0-9]+ +0 B")
        .containsPattern("read the same 16.0 MiB in .* The bucket sent 0 B of them")
        .containsSubsequence(
            "No byte came from the bucket",
            "cold",
            "from peers",
            "from its own SSD",
            MountedDirectory.isPermitted() ? "through a mount" : "The mount is left out",
            "each byte once",
            "kill -9 node-3",
            "bucket_unreachable",
            "every byte right");
  }

  @Test
  @Tag("long")
  void reads_all_of_a_directory_through_every_tier(@TempDir Path data) throws IOException {
    new SampleFiles(9, 0.001).writeTo(data);
    assertThat(demo("--full", "--dir=" + data))
        .containsPattern("[0-9] peer")
        .containsPattern("[0-9] ssd")
        .contains("in the Java client")
        .contains("The other 33 files", "every byte right")
        .doesNotContain("checkpoint");
  }

  private String demo(String... options) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("--once", "--work=" + work));
    arguments.addAll(List.of(options));
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
    int status = Demo.run(out, NodeArchive.flags(), arguments.toArray(String[]::new));
    String text = printed.toString(StandardCharsets.UTF_8);
    assertThat(status).as(text).isZero();
    assertThat(work).isEmptyDirectory();
    return text;
  }
}
