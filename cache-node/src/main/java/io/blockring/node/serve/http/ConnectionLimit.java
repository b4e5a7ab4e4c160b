package io.blockring.node.serve.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.credentials.Role;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.flow.Permits.Holder;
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
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the connections of one port, and shares them fairly among their holders. Safe for many
 * threads.
 *
 * <p>A connection counts from the moment it is accepted, before any handshake. It is
 * <em>pending</em> until the port {@linkplain #admit admits} it for a request with good
 * credentials. A full port still accepts: it closes the oldest pending connection of the address
 * that has the most of them. So strangers displace only each other, and a health probe always finds
 * room. One holder may use the whole limit while no other needs its share. Members can always have
 * half of it, and so can readers. See ADR 0054.
 */
public final class ConnectionLimit {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Ends(@Nullable SocketAddress remote, @Nullable SocketAddress local) {}

  private final String port;
  private final int limit;
  private final LongAdder shed;
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  private final Map<Ends, Channel> channels = new ConcurrentHashMap<>();
  private final Set<Channel> listeners = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private final ByHolder pending = new ByHolder();

  @GuardedBy("this")
  private final ByHolder members = new ByHolder();

  @GuardedBy("this")
  private final ByHolder readers = new ByHolder();

  @GuardedBy("this")
  private long shortageEndNanos = System.nanoTime();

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
      listeners.add(listener);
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
                  channel.closeFuture().addListener(_ -> closed(ends, channel));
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
    String address =
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : "";
    pending.add(channel, new Holder("a stranger", address));
    listener.config().setAutoRead(closing < LimitSettings.CLOSING_CONNECTIONS);
  }

  private synchronized void closed(Ends ends, Channel channel) {
    channels.remove(ends, channel);
    if (pending.remove(channel) == null
        && members.remove(channel) == null
        && readers.remove(channel) == null) {
      boolean hasRoom = --closing < LimitSettings.CLOSING_CONNECTIONS;
      listeners.forEach(one -> one.config().setAutoRead(hasRoom && one.isOpen()));
    }
  }

  /**
   * Admits a connection whose request has good credentials; calling it again is harmless. On a full
   * port, the role with more connections loses one. Within a role, the holder with the most loses
   * its newest one.
   *
   * @param credential the name of what the caller has shown
   * @return false when the port is full and the holder has its share: answer with {@link #refusal}
   */
  public boolean admit(
      @Nullable SocketAddress remote, @Nullable SocketAddress local, Role role, String credential) {
    return admit(channels.get(new Ends(remote, local)), role, credential);
  }

  /** The same by the channel, because all connections of a Unix socket have the same ends. */
  synchronized boolean admit(@Nullable Channel channel, Role role, String credential) {
    Holder stranger = pending.holders.get(channel);
    if (channel == null || stranger == null) {
      return true; // Admitted already, or closed: its request then ends by itself.
    }
    Holder holder = new Holder(credential, stranger.address());
    ByHolder own = role == Role.MEMBER ? members : readers;
    ByHolder other = role == Role.MEMBER ? readers : members;
    if (own.size() + other.size() >= limit) {
      shortageEndNanos = System.nanoTime() + RECENT_NANOS;
      if (other.size() > own.size() + 1) {
        displace(other, other.largest().getLast());
      } else if (own.size() > 0 && own.largest().size() > own.count(holder) + 1) {
        displace(own, own.largest().getLast());
      } else {
        countShed(holder);
        return false;
      }
    }
    pending.remove(channel);
    own.add(channel, holder);
    return true;
  }

  /** Names who has the most connections, for 10 s after the port was full. Else returns null. */
  public synchronized @Nullable String shortage() {
    ByHolder most = members.size() > readers.size() ? members : readers;
    if (System.nanoTime() - shortageEndNanos >= 0 || most.size() == 0) {
      return null;
    }
    SequencedSet<Channel> largest = most.largest();
    return "the %s port is full: %s holds %d of %d connections"
        .formatted(port, most.holders.get(largest.getFirst()), largest.size(), limit);
  }

  /** Why a connection was not admitted. */
  public String refusal() {
    return "the %s port has its %d connections, and this address has its share of them"
        .formatted(port, limit);
  }

  /** Connections that are pending or admitted now. */
  public synchronized int open() {
    return pending.size() + members.size() + readers.size();
  }

  @GuardedBy("this")
  private void displace(ByHolder group, Channel channel) {
    countShed(Objects.requireNonNull(group.remove(channel)));
    closing++;
    reset(channel);
  }

  private void countShed(Holder holder) {
    shed.increment();
    if (warnings.isDue(holder.address())) {
      LOG.warn(
          "the {} port has its {} connections: dropping some from {} ({})",
          port,
          limit,
          holder.address(),
          holder.credential());
    }
  }

  /** Resets the connection between these ends, if it is still open. It takes no lock. */
  public void reset(@Nullable SocketAddress remote, @Nullable SocketAddress local) {
    Channel channel = channels.get(new Ends(remote, local));
    if (channel != null) {
      reset(channel);
    }
  }

  /** Drops a connection with a TCP reset. It waits neither for queued bytes nor for TLS. */
  public static void reset(Channel channel) {
    try {
      channel
          .eventLoop()
          .execute(() -> {
            if (channel.isOpen()) {
              channel.config().setOption(ChannelOption.SO_LINGER, 0);
              channel.unsafe().close(channel.voidPromise());
            }
          });
    } catch (RejectedExecutionException e) {
      // The loop has ended, and closed its channels before.
    }
  }

  /** Connections by their holder, oldest first. */
  private static final class ByHolder {
    final Map<Channel, Holder> holders = new HashMap<>();
    private final Map<Holder, SequencedSet<Channel>> groups = new LinkedHashMap<>();

    void add(Channel channel, Holder holder) {
      holders.put(channel, holder);
      groups.computeIfAbsent(holder, _ -> new LinkedHashSet<>()).add(channel);
    }

    /** Returns the channel's holder, or null when the channel is not here. */
    @Nullable Holder remove(Channel channel) {
      Holder holder = holders.remove(channel);
      SequencedSet<Channel> group = groups.get(holder);
      if (group != null && group.remove(channel) && group.isEmpty()) {
        groups.remove(holder);
      }
      return holder;
    }

    int size() {
      return holders.size();
    }

    int count(Holder holder) {
      SequencedSet<Channel> group = groups.get(holder);
      return group == null ? 0 : group.size();
    }

    SequencedSet<Channel> largest() {
      return Collections.max(groups.values(), Comparator.comparingInt(Set::size));
    }
  }
}
