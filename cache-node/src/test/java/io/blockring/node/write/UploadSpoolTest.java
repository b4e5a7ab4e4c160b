package io.blockring.node.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class UploadSpoolTest {
  @Test
  void a_damaged_file_gives_an_error_and_no_bytes(@TempDir Path folder) throws Exception {
    try (UploadSpool spool = new UploadSpool(folder, 3)) {
      UploadSpool.Body body = spool.begin(3);
      body.append(new byte[] {1, 2, 3});
      try (Stream<Path> files = Files.list(folder)) {
        Files.write(files.findAny().orElseThrow(), new byte[] {1, 0, 3});
      }
      ByteBuffer target = ByteBuffer.allocate(3);
      assertThatThrownBy(() -> body.read(target)).hasMessageContaining("damaged");
      assertThat(target.position()).isZero();
    }
  }

  @Test
  void keeps_nothing_beyond_its_limit_or_from_an_earlier_process(@TempDir Path folder)
      throws Exception {
    Files.createFile(folder.resolve("left"));
    try (UploadSpool spool = new UploadSpool(folder, 3)) {
      spool.begin(2);
      UploadSpool.Body body = spool.begin(2);
      body.append(new byte[2]);
      assertThat(body.isWhole()).isFalse();
      assertThat(spool.bytes()).isEqualTo(2);
      assertThat(folder).isEmptyDirectory();
    }
  }

  @Test
  @Timeout(120)
  void a_writer_that_leaves_during_a_disk_write_leaves_no_file(@TempDir Path empty)
      throws Exception {
    try (UploadSpool spool = new UploadSpool(empty, 100)) {
      for (int i = 0; i < 200; i++) {
        UploadSpool.Body body = spool.begin(1);
        Thread.currentThread().interrupt();
        body.append(new byte[1]);
        body.discard();
        assertThat(Thread.interrupted()).isTrue();
      }
      while (empty.toFile().list().length > 0) {
        Thread.sleep(10);
      }
    }
  }
}
