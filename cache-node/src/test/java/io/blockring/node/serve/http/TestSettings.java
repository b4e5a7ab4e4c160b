package io.blockring.node.serve.http;

import io.blockring.node.config.LimitSettings;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;

/** The settings of ports in tests. */
public final class TestSettings {
  public static final PortSettings BLOCKS = PortSettings.ofBlocks(2, 4096, HostNames.PRIVATE_ONLY);
  public static final PortSettings OBJECTS =
      PortSettings.ofObjects(2, LimitSettings.BASE_S3_CONNECTIONS, HostNames.PRIVATE_ONLY);

  private TestSettings() {}

  public static PortSettings of(
      int connections,
      int requests,
      Duration queue,
      Duration deadline,
      Duration stall,
      int loops,
      int sendBytes) {
    return new PortSettings(
        loops,
        connections,
        requests,
        queue,
        deadline,
        OBJECTS.idleTimeout(),
        OBJECTS.headTimeout(),
        stall,
        sendBytes,
        HostNames.PRIVATE_ONLY,
        OBJECTS.isEpoll(),
        OBJECTS.allocator());
  }

  public static PortSettings on(PortSettings s, boolean isEpoll, ByteBufAllocator allocator) {
    return new PortSettings(
        s.eventLoops(),
        s.maxConnections(),
        s.maxRequests(),
        s.queueTimeout(),
        s.requestDeadline(),
        s.idleTimeout(),
        s.headTimeout(),
        s.stallDeadline(),
        s.sendBufferBytes(),
        s.hostNames(),
        isEpoll,
        allocator);
  }
}
