package io.blockring.client.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountedTest {
  @Test
  void the_table_is_read_in_its_order_whatever_the_names_are(@TempDir Path folder)
      throws IOException {
    String table =
        """
        22 1 0:20 / /mnt/a\\040b rw,relatime shared:1 - tmpfs tmpfs rw
        23 1 0:52 / /mnt/a\\040b ro,nosuid - fuse.blockring blockring:/runs/\\0437 ro
        24 1 0:53 / /ÿ\r\\134040 ro - tmpfs  ro
        """;
    Path file = Files.writeString(folder.resolve("table"), table, StandardCharsets.ISO_8859_1);

    assertThat(Mounted.read(file))
        .containsExactly(
            new Mounted("0:20", "/", "/mnt/a b", "tmpfs", "tmpfs", true),
            new Mounted("0:52", "/", "/mnt/a b", "fuse.blockring", "blockring:/runs/#7", false),
            new Mounted("0:53", "/", "/\uFFFD\r\\040", "tmpfs", "", false));
  }
}
