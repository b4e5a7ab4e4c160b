package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file system in memory that is small enough for a test to fill. */
record SmallDisk(Path path) implements AutoCloseable {

  /**
   * Mounts the file system, or skips the test where that is not allowed.
   *
   * @param size like {@code 96m}
   */
  static SmallDisk at(Path path, String size) throws IOException {
    Files.createDirectories(path);
    try {
      Programs.run("mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", path.toString());
    } catch (IOException e) {
      abort("no right to mount a small file system");
    }
    return new SmallDisk(path);
  }

  /** Takes every free byte, as another program on the server might. */
  void fill() {
    byte[] chunk = new byte[1 << 20];
    try (OutputStream out = Files.newOutputStream(path.resolve("ballast"))) {
      while (true) {
        out.write(chunk);
      }
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("No space left");
    }
  }

  /** Gives back what {@link #fill} took. */
  void free() throws IOException {
    Files.delete(path.resolve("ballast"));
  }

  @Override
  public void close() throws IOException {
    Programs.run("umount", "-l", path.toString());
  }
}
