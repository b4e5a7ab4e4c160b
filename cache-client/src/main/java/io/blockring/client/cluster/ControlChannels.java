package io.blockring.client.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.peer.TlsEngines;
import io.grpc.BindableService;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one connection to each control port in use. Beyond a limit, the least recently used one is
 * closed.
 */
final class ControlChannels implements AutoCloseable {
  private static final int MAX_CHANNELS = 4096;

  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final SequencedMap<ControlAddress, ManagedChannel> channels =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  private final PeerCredentials credentials;
  private final @Nullable SslContext engines;

  /**
   * The name of the local node's server. It is unique, because tests run several nodes in one
   * process.
   */
  private final String selfName = UUID.randomUUID().toString();

  @GuardedBy("this")
  private @Nullable Server self;

  ControlChannels(PeerCredentials credentials) {
    this.credentials = credentials;
    this.engines =
        credentials instanceof PeerCredentials.Mtls(PeerTls tls)
            ? TlsEngines.ofControlCaller(tls)
            : null;
  }

  synchronized ManagedChannel to(ControlAddress address) {
    if (executor.isShutdown()) {
      throw Status.CANCELLED.withDescription("the client is closed").asRuntimeException();
    }
    ManagedChannel channel = channels.computeIfAbsent(address, this::open);
    if (channels.size() > MAX_CHANNELS) {
      channels.pollFirstEntry().getValue().shutdown();
    }
    // A node that was away is tried anew at every call: gRPC's own back-off grows to two minutes.
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return channel;
  }

  /**
   * Lets these services answer for {@link ControlAddress#SELF}, without serialising the messages.
   */
  synchronized void answerSelf(BindableService... services) {
    InProcessServerBuilder builder = InProcessServerBuilder.forName(selfName).executor(executor);
    List.of(services).forEach(builder::addService);
    try {
      self = builder.build().start();
    } catch (IOException e) {
      throw new IllegalStateException("a name of our own is taken: " + selfName, e);
    }
  }

  private ManagedChannel open(ControlAddress address) {
    if (address.equals(ControlAddress.SELF)) {
      return InProcessChannelBuilder.forName(selfName).executor(executor).build();
    }
    NettyChannelBuilder channel = NettyChannelBuilder.forAddress(address.host(), address.port());
    if (engines != null) {
      channel.sslContext(engines);
    } else {
      channel.usePlaintext();
    }
    if (credentials instanceof PeerCredentials.Token token) {
      InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
          channel,
          () -> new TokenNegotiator((context, node) -> token.connect(address.host(), node)));
    }
    return channel
        // Members are neighbours, so a proxy is never used.
        .proxyDetector(target -> null)
        .executor(executor)
        .maxInboundMessageSize(ControlClient.MAX_MESSAGE_BYTES)
        // Finds a connection that a broken network left half open.
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .idleTimeout(60, TimeUnit.SECONDS)
        .build();
  }

  @Override
  public synchronized void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    channels.clear();
    if (self != null) {
      self.shutdownNow();
    }
    executor.shutdown();
  }
}
