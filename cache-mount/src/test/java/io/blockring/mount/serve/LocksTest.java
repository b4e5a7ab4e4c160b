package io.blockring.mount.serve;

import static io.blockring.mount.kernel.FileLock.Type.EXCLUSIVE;
import static io.blockring.mount.kernel.FileLock.Type.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.Fuzzer;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FileLock;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.tree.InodeTable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
    lock(earlier, 1001, 0, 0, EXCLUSIVE);
    earlier.end();
    String saved = Files.readString(state.resolve("locks"));
    String one = saved.substring(1, saved.length() - 1);
    Files.writeString(
        state.resolve("locks"),
        IntStream.range(100, 10_099)
            .mapToObj(inode -> one.replace("\"inode\":1,", "\"inode\":" + inode + ","))
            .toList()
            .toString());

    ScriptedKernel kernel = ScriptedKernel.with(new FakeCluster(), null, state);
    try {
      assertThat(lock(kernel, 1001, 1, 3, EXCLUSIVE)).isZero();
      assertThat(lock(kernel, 1001, 4, 4, EXCLUSIVE)).isEqualTo(Errno.ENOLCK);
      assertThat(lock(kernel, 1001, 2, 2, NONE)).as("a split").isEqualTo(Errno.ENOLCK);
      assertThat(lock(kernel, 1002, 4, 4, EXCLUSIVE)).isZero();
      assertThat(lock(kernel, 1001, 1, 3, NONE)).isZero();
    } finally {
      kernel.end();
    }
  }

  @Test
  void waiting_requests_cost_no_save_and_get_the_lock_in_turn(@TempDir Path state)
      throws Exception {
    ScriptedKernel kernel = ScriptedKernel.with(new FakeCluster(), null, state);
    try {
      lock(kernel, 0, 0, 9, EXCLUSIVE);
      Files.delete(state.resolve("locks"));
      var queue = Stream.of(1, 2, 3).map(uid -> request(kernel, uid, 0, 9, EXCLUSIVE)).toList();
      queue.forEach(kernel::send);
      kernel.lookUp(InodeTable.ROOT, "behind-the-queue");
      assertThat(state.resolve("locks")).doesNotExist();

      for (int holder = 0; holder < queue.size(); holder++) {
        lock(kernel, holder, 0, 9, NONE);
        assertThat(kernel.await(queue.get(holder)).errno()).isZero();
        assertThat(state.resolve("locks")).content().containsOnlyOnce("uid");
      }
    } finally {
      kernel.end();
    }
  }

  private static int lock(ScriptedKernel kernel, int uid, long first, long last, FileLock.Type type)
      throws InterruptedException {
    return kernel.ask(request(kernel, uid, first, last, type)).errno();
  }

  private static FuseRequest request(
      ScriptedKernel kernel, int uid, long first, long last, FileLock.Type type) {
    var lock = new FileLock(1, uid, first, last, type, 1, false);
    return new FuseRequest.Locking(
        kernel.header(InodeTable.ROOT, uid), lock, /* isTest= */ false, /* mayWait= */ true);
  }

  private static int lockInNewDaemon(Path state, long owner) throws InterruptedException {
    ScriptedKernel kernel = ScriptedKernel.with(new FakeCluster(), null, state);
    var lock = new FileLock(1, owner, 0, Long.MAX_VALUE, EXCLUSIVE, 1, false);
    try {
      return kernel
          .ask(new FuseRequest.Locking(kernel.header(InodeTable.ROOT), lock, false, false))
          .errno();
    } finally {
      kernel.end();
    }
  }
}
