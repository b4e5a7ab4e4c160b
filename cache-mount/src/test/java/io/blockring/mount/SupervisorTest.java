package io.blockring.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SupervisorTest {
  @TempDir private Path folder;

  @Test
  void only_its_owner_reads_a_log_unless_the_operator_has_prepared_it() throws Exception {
    Path log = folder.resolve("log");
    Supervisor.makePrivate(log, true);
    assertThat(mode(log)).isEqualTo("rw-------");

    Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-r--r--"));
    Supervisor.makePrivate(log, true);
    assertThat(mode(log)).isEqualTo("rw-r--r--");
    Supervisor.makePrivate(log, false);
    assertThat(mode(log)).isEqualTo("rw-------");
  }

  @Test
  void a_link_under_the_default_name_is_refused() throws Exception {
    Path log = Files.createSymbolicLink(folder.resolve("log"), folder.resolve("victim"));

    assertThatThrownBy(() -> Supervisor.makePrivate(log, false)).hasMessageContaining("--log");
    assertThat(folder.resolve("victim")).doesNotExist();
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }
}
