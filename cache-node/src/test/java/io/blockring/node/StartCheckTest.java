package io.blockring.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartCheckTest {
  @Test
  void one_unreadable_volume_fails_the_check_and_all_are_reported(@TempDir Path files)
      throws Exception {
    Files.writeString(files.resolve("weights"), "12345");
    String good = "--volumes.good.origin.url=file://" + files;
    String bad = "--volumes.bad.origin.url=file://" + files.resolve("absent");
    List<String> lines = new ArrayList<>();
    assertThat(StartCheck.passes(Settings.read(List.of(good), Map.of(), _ -> {}), _ -> {}))
        .isTrue();
    assertThat(StartCheck.passes(Settings.read(List.of(good, bad), Map.of(), _ -> {}), lines::add))
        .isFalse();
    assertThat(lines)
        .anyMatch(line -> line.matches("/good .*read works: 5 of 5 bytes.*"))
        .anyMatch(line -> line.matches("/bad .*list fails.*"));
  }

  @Test
  void a_keys_file_that_would_stop_the_start_fails_the_check(@TempDir Path folder)
      throws Exception {
    List<String> flags = List.of("--security.keysFile=" + folder.resolve("absent"));
    List<String> lines = new ArrayList<>();
    assertThat(StartCheck.passes(Settings.read(flags, Map.of(), _ -> {}), lines::add)).isFalse();
    assertThat(lines).singleElement().asString().startsWith("security.keysFile: ");
  }
}
