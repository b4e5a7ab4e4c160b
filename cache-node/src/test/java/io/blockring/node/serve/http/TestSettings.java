package io.blockring.node.serve.http;

import io.blockring.node.config.LimitSettings;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.List;

/** The settings of ports in tests. */
public final class TestSettings {
  public static final PortSettings BLOCKS =
      PortSettings.ofBlocks(2, 4096, new HostNames(List.of()));
  public static final PortSettings OBJECTS =
      PortSettings.ofObjects(2, LimitSettings.BASE_S3_CONNECTIONS, new HostNames(List.of()));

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
        new HostNames(List.of()),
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
