package io.blockring.node.serve.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.LimitSettings;
import io.netty.channel.ServerChannel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
  private static final class Listener extends EmbeddedChannel implements ServerChannel {}

  /** A displaced one closes only when its tasks run. */
  private final List<EmbeddedChannel> accepted = new ArrayList<>();

  private void accept(ServerChannel listener) {
    accepted.add(new EmbeddedChannel());
    listener.pipeline().fireChannelRead(accepted.getLast());
  }

  @Test
  void the_local_socket_accepts_again_after_a_flood_at_the_port() {
    var listeners = new ConnectionLimit("block", 1, new LongAdder()).guard(Listener::new);
    ServerChannel port = listeners.newChannel();
    ServerChannel local = listeners.newChannel();
    for (int i = 0;
        i <= LimitSettings.PENDING_CONNECTIONS + LimitSettings.CLOSING_CONNECTIONS;
        i++) {
      accept(port);
    }
    accept(local);
    assertThat(List.of(port, local)).noneMatch(one -> one.config().isAutoRead());

    accepted.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(List.of(port, local)).allMatch(one -> one.config().isAutoRead());
  }
}
