package io.blockring.client.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {
  @Test
  void a_directory_has_one_holder_and_no_other_user_can_lock_it(@TempDir Path folder)
      throws IOException {
    for (int holder = 0; holder < 2; holder++) {
      try (FileChannel lock = DirectoryLock.take(folder, Duration.ZERO)) {
        assertThat(lock).isNotNull();
        assertThat(DirectoryLock.take(folder, Duration.ZERO)).isNull();
      }
    }
    assertThat(Files.getPosixFilePermissions(folder.resolve(DirectoryLock.FILE)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }
}
