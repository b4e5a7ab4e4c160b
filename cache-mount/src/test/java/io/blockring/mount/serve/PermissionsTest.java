package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.FolderOwner;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseRequest;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PermissionsTest {
  private final FakeCluster cluster = new FakeCluster();
  private final ScriptedKernel kernel = new ScriptedKernel(cluster);

  @BeforeEach
  void makePrivateFolder() {
    cluster.put("ann/", 0, "0");
    cluster.put("ann/file", 1, "1");
    cluster.headers.put("ann/", Map.of(FolderOwner.METADATA, "1001:1001:700"));
  }

  @AfterEach
  void end() throws Exception {
    kernel.end();
  }

  @Test
  void nobody_asks_for_owners_in_a_read_only_volume() throws Exception {
    assertThat(read(1002, kernel.find("ann/file"))).isZero();
    assertThat(cluster.intents).isEmpty();
  }

  @Test
  void the_last_known_owner_holds_in_an_outage() throws Exception {
    cluster.showsWrites = true;
    long file = kernel.find("ann/file");
    cluster.nanos.addAndGet(TimeUnit.HOURS.toNanos(1));
    cluster.unanswered.set(1_000);

    assertThat(read(1001, file)).isZero();
    assertThat(read(1002, file)).isEqualTo(Errno.EACCES);
  }

  private int read(int uid, long inode) throws InterruptedException {
    var header = new FuseRequest.Header(0, kernel.header(inode).unique(), inode, 0, uid, uid);
    return kernel.ask(new FuseRequest.Access(header, FolderOwner.READ)).errno();
  }
}
