package io.blockring.node.serve.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.node.config.LimitSettings;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the connections of one port, and shares them fairly among addresses. Safe for many
 * threads.
 *
 * <p>A connection counts from the moment it is accepted, before any handshake. It is
 * <em>pending</em> until the port {@linkplain #admit admits} it for a request with good
 * credentials. A full port still accepts: it closes the oldest pending connection of the address
 * that has the most of them. So strangers displace only each other, and a health probe always finds
 * room. One address may use the whole limit while no other address needs its share. See ADR 0032.
 */
public final class ConnectionLimit {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

  private record Ends(@Nullable SocketAddress remote, @Nullable SocketAddress local) {}

  private final String port;
  private final int limit;
  private final LongAdder shed;
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  @GuardedBy("this")
  private final Map<Ends, Channel> channels = new HashMap<>();

  @GuardedBy("this")
  private final ByAddress pending = new ByAddress();

  @GuardedBy("this")
  private final ByAddress admitted = new ByAddress();

  @GuardedBy("this")
  private int closing;

  /**
   * @param port its name in messages
   * @param limit of admitted connections
   * @param shed counts connections that were displaced or refused
   */
  public ConnectionLimit(String port, int limit, LongAdder shed) {
    this.port = port;
    this.limit = limit;
    this.shed = shed;
  }

  /** Returns a factory of listening sockets whose connections count against this limit. */
  public ChannelFactory<ServerChannel> guard(ChannelFactory<? extends ServerChannel> sockets) {
    return () -> {
      ServerChannel listener = sockets.newChannel();
      listener
          .pipeline()
          .addLast(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object message) {
                  Channel channel = (Channel) message;
                  Ends ends = new Ends(channel.remoteAddress(), channel.localAddress());
                  accepted(listener, ends, channel);
                  context.fireChannelRead(channel); // Gives the channel its event loop.
                  channel.closeFuture().addListener(_ -> closed(listener, ends, channel));
                }
              });
      return listener;
    };
  }

  private synchronized void accepted(Channel listener, Ends ends, Channel channel) {
    if (open() - LimitSettings.PENDING_CONNECTIONS >= limit) {
      displace(pending, pending.largest().getFirst());
    }
    channels.put(ends, channel);
    pending.add(
        channel,
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : "");
    listener.config().setAutoRead(closing < LimitSettings.CLOSING_CONNECTIONS);
  }

  private synchronized void closed(Channel listener, Ends ends, Channel channel) {
    channels.remove(ends, channel);
    if (pending.remove(channel) == null && admitted.remove(channel) == null) {
      closing--;
      listener
          .config()
          .setAutoRead(closing < LimitSettings.CLOSING_CONNECTIONS && listener.isOpen());
    }
  }

  /**
   * Admits a connection whose request has good credentials; calling it again is harmless. On a full
   * port, the address with the most connections loses its newest one.
   *
   * @return false when the port is full and the address has its share: answer with {@link #refusal}
   */
  public synchronized boolean admit(@Nullable SocketAddress remote, @Nullable SocketAddress local) {
    Channel channel = channels.get(new Ends(remote, local));
    String address = pending.addresses.get(channel);
    if (channel == null || address == null) {
      return true; // Admitted already, or closed: its request then ends by itself.
    }
    if (admitted.addresses.size() >= limit) {
      SequencedSet<Channel> largest = admitted.largest();
      if (largest.size() <= admitted.count(address) + 1) {
        countShed(address);
        return false;
      }
      displace(admitted, largest.getLast());
    }
    pending.remove(channel);
    admitted.add(channel, address);
    return true;
  }

  /** Why a connection was not admitted. */
  public String refusal() {
    return "the %s port has its %d connections, and this address has its share of them"
        .formatted(port, limit);
  }

  /** Connections that are pending or admitted now. */
  public synchronized int open() {
    return pending.addresses.size() + admitted.addresses.size();
  }

  @GuardedBy("this")
  private void displace(ByAddress group, Channel channel) {
    countShed(String.valueOf(group.remove(channel)));
    closing++;
    reset(channel);
  }

  private void countShed(String address) {
    shed.increment();
    if (warnings.isDue(address)) {
      LOG.warn("the {} port has its {} connections: dropping some from {}", port, limit, address);
    }
  }

  /** Drops a connection with a TCP reset. It waits neither for queued bytes nor for TLS. */
  public static void reset(Channel channel) {
    try {
      channel
          .eventLoop()
          .execute(
              () -> {
                if (channel.isOpen()) {
                  channel.config().setOption(ChannelOption.SO_LINGER, 0);
                  channel.unsafe().close(channel.voidPromise());
                }
              });
    } catch (RejectedExecutionException e) {
      // The loop has ended, and closed its channels before.
    }
  }

  /** Connections by their remote address, oldest first. */
  private static final class ByAddress {
    final Map<Channel, String> addresses = new HashMap<>();
    private final Map<String, SequencedSet<Channel>> groups = new LinkedHashMap<>();

    void add(Channel channel, String address) {
      addresses.put(channel, address);
      groups.computeIfAbsent(address, _ -> new LinkedHashSet<>()).add(channel);
    }

    /** Returns the channel's address, or null when the channel is not here. */
    @Nullable String remove(Channel channel) {
      String address = addresses.remove(channel);
      SequencedSet<Channel> group = groups.get(address);
      if (group != null && group.remove(channel) && group.isEmpty()) {
        groups.remove(address);
      }
      return address;
    }

    int count(String address) {
      SequencedSet<Channel> group = groups.get(address);
      return group == null ? 0 : group.size();
    }

    SequencedSet<Channel> largest() {
      return Collections.max(groups.values(), Comparator.comparingInt(Set::size));
    }
  }
}
