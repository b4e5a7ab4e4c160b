package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FileLock;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.tree.InodeTable;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocksTest {
  @Test
  void a_lock_outlives_its_daemon(@TempDir Path state) throws Exception {
    assertThat(lockInNewDaemon(state, Long.MIN_VALUE + 1)).isZero();
    assertThat(lockInNewDaemon(state, Long.MIN_VALUE + 2)).isEqualTo(Errno.EAGAIN);
    assertThat(lockInNewDaemon(state, Long.MIN_VALUE + 1)).isZero();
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
