package io.blockring.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountStateTest {
  @TempDir private Path directory;

  @Test
  void only_a_saved_mount_of_the_same_format_is_taken_over() throws Exception {
    MountState state = new MountState(directory);
    assertThatThrownBy(state::load).hasMessageContaining("Linux 6.9");
    MountState.Mounted mounted = new MountState.Mounted(Path.of("/mnt/a b"), "0:51", 1L << 39);
    state.save(mounted);
    assertThat(state.load()).isEqualTo(mounted);
    Files.writeString(directory.resolve("format"), "0");
    assertThatThrownBy(state::load).hasMessageContaining("has format 0");
  }

  @Test
  void a_request_that_outlives_too_many_daemons_is_given_up_alone() throws Exception {
    for (int i = 0; i < MountState.MAX_RESENDS; i++) {
      assertThat(new MountState(directory).mayRetry(42)).isTrue();
    }
    assertThat(new MountState(directory).mayRetry(42)).isFalse();
    assertThat(new MountState(directory).mayRetry(4)).isTrue();
  }
}
