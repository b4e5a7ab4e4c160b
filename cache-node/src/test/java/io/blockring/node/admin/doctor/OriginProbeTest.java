package io.blockring.node.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OriginProbeTest {
  @TempDir Path directory;

  private static List<OriginProbe.Step> probe(Path path) {
    return OriginProbe.probe(
        OriginSettings.at("file://" + path, "", Map.of()),
        new OriginCounters(),
        System.nanoTime() + 60_000_000_000L);
  }

  @Test
  void a_location_is_listed_and_a_range_of_its_first_object_with_bytes_is_read() throws Exception {
    Files.createFile(directory.resolve("a"));
    Files.write(directory.resolve("b"), new byte[100_000]);
    assertThat(probe(directory))
        .containsExactly(
            new OriginProbe.Step("list", true, "2 names on the first page"),
            new OriginProbe.Step("read", true, "65536 of 100000 bytes of 'b'"));
  }

  @Test
  void what_fails_is_told_in_the_origins_own_words() {
    assertThat(probe(directory.resolve("absent")))
        .singleElement()
        .matches(step -> !step.works() && step.message().contains("absent"));
  }
}
