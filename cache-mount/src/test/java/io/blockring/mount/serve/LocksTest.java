package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.Fuzzer;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FileLock;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.tree.InodeTable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocksTest {
  @Test
  void a_lock_outlives_its_daemon(@TempDir Path state) throws Exception {
    assertThat(lockInNewDaemon(state, Long.MIN_VALUE + 1)).isZero();
    assertThat(lockInNewDaemon(state, Long.MIN_VALUE + 2)).isEqualTo(Errno.EAGAIN);
    assertThat(lockInNewDaemon(state, Long.MIN_VALUE + 1)).isZero();
  }

  @Test
  void a_daemon_serves_locks_whatever_has_happened_to_the_saved_ones(@TempDir Path state)
      throws Exception {
    lockInNewDaemon(state, 1);
    byte[] good = Files.readAllBytes(state.resolve("locks"));
    Fuzzer.run(
        50,
        odd -> {
          Files.write(state.resolve("locks"), odd.bytes(good));
          assertThat(lockInNewDaemon(state, 2)).isIn(0, Errno.EAGAIN);
        });
  }

  @Test
  void a_user_at_its_limit_leaves_locks_for_the_others(@TempDir Path state) throws Exception {
    ScriptedKernel earlier = ScriptedKernel.with(new FakeCluster(), null, state);
    lockByte(earlier, 1001, 0);
    earlier.end();
    String saved = Files.readString(state.resolve("locks"));
    String one = saved.substring(1, saved.length() - 1);
    Files.writeString(state.resolve("locks"), Collections.nCopies(9_999, one).toString());

    ScriptedKernel kernel = ScriptedKernel.with(new FakeCluster(), null, state);
    try {
      assertThat(lockByte(kernel, 1001, 1)).isZero();
      assertThat(lockByte(kernel, 1001, 2)).isEqualTo(Errno.ENOLCK);
      assertThat(lockByte(kernel, 1002, 2)).isZero();
    } finally {
      kernel.end();
    }
  }

  private static int lockByte(ScriptedKernel kernel, int uid, long at) throws InterruptedException {
    var lock = new FileLock(1, uid, at, at, FileLock.Type.EXCLUSIVE, 1, false);
    return kernel
        .ask(new FuseRequest.Locking(kernel.header(InodeTable.ROOT, uid), lock, false, false))
        .errno();
  }

  private static int lockInNewDaemon(Path state, long owner) throws InterruptedException {
    ScriptedKernel kernel = ScriptedKernel.with(new FakeCluster(), null, state);
    var lock = new FileLock(1, owner, 0, Long.MAX_VALUE, FileLock.Type.EXCLUSIVE, 1, false);
    try {
      return kernel
          .ask(new FuseRequest.Locking(kernel.header(InodeTable.ROOT), lock, false, false))
          .errno();
    } finally {
      kernel.end();
    }
  }
}
