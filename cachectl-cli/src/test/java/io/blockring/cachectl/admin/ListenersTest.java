package io.blockring.cachectl.admin;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListenersTest {
  @TempDir Path folder;

  @Test
  void a_real_listener_of_this_user_is_trusted() throws IOException {
    try (ServerSocket own = new ServerSocket(0)) {
      new Listeners(Listeners.OF_THIS_HOST.sockets(), folder).requireTrusted(own.getLocalPort());
    }
  }

  @Test
  void another_user_gets_no_token_even_after_it_has_stopped_listening() throws IOException {
    Files.writeString(
        folder.resolve("tcp"),
        """
          sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
           0: 0100007F:1BA1 00000000:0000 0A 00000000:00000000 00:00000000 00000000 54321        0 17
           1: 0100007F:1BA2 0100007F:9C40 01 00000000:00000000 00:00000000 00000000     0        0 18
        """);
    Listeners installed = new Listeners(folder, folder);

    assertThatThrownBy(() -> installed.requireTrusted(7073)).hasMessageContaining("[54321]");
    assertThatThrownBy(() -> installed.requireTrusted(7074)).hasMessageContaining("was not sent");
    new Listeners(folder, folder.resolve("no-node")).requireTrusted(7073);
  }
}
