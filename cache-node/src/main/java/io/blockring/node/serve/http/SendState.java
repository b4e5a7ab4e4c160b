package io.blockring.node.serve.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Supplier;

/** What keeps the bytes in a socket from their reader, by the kernel's {@code TCP_INFO}. */
public enum SendState {
  /** No bytes wait, or the kernel does not say. */
  CLEAR,
  /** The reader's receive buffer is full: its program does not take the bytes. */
  READER,
  /** The reader has room, and the network has not delivered the bytes. */
  NETWORK;

  /** Asks the kernel about one socket. Each call is a system call. For one thread. */
  static final class Probe implements Supplier<SendState> {
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_INFO = 11;

    // Offsets in struct tcp_info of Linux 4.10 and later. Netty's own class ends before them.
    private static final int UNACKED_SEGMENTS = 24;
    private static final int UNSENT_BYTES = 144;
    private static final int MIN_RTT_MICROS = 148;
    private static final int BUSY_MICROS = 168;
    private static final int WINDOW_FULL_MICROS = 176;
    private static final RawUnixChannelOption OPTION =
        new RawUnixChannelOption(
            "TCP_INFO", IPPROTO_TCP, TCP_INFO, WINDOW_FULL_MICROS + Long.BYTES);

    /** A receiver may delay the acknowledgement of this many segments that it has. */
    private static final int DELAYED_SEGMENTS = 2;

    /** From this round-trip time on, even a small reply waits for the network. */
    private static final int FAR_MICROS = 2_000;

    /** A window opens for moments under a slow reader too, so about the last ten looks count. */
    private static final double FADING = 0.9;

    private final Channel channel;
    private long busyMicros;
    private long windowFullMicros;

    /** Recent time with a full window, less recent time in the network. */
    private double readerLeadMicros;

    Probe(Channel channel) {
      this.channel = channel;
    }

    @Override
    public SendState get() {
      try {
        ByteBuffer info =
            channel instanceof SocketChannel && channel.isActive()
                ? channel.config().getOption(OPTION)
                : null;
        return info == null ? CLEAR : stateOf(info.clear().order(ByteOrder.nativeOrder()));
      } catch (ChannelException e) {
        return CLEAR; // The socket was closed a moment ago.
      }
    }

    private SendState stateOf(ByteBuffer info) {
      long busy = info.getLong(BUSY_MICROS) - busyMicros;
      long windowFull = info.getLong(WINDOW_FULL_MICROS) - windowFullMicros;
      busyMicros += busy;
      windowFullMicros += windowFull;
      readerLeadMicros = readerLeadMicros * FADING + windowFull - (busy - windowFull);
      int harmless = info.getInt(MIN_RTT_MICROS) < FAR_MICROS ? DELAYED_SEGMENTS : 0;
      if (info.getInt(UNSENT_BYTES) == 0 && info.getInt(UNACKED_SEGMENTS) <= harmless) {
        return CLEAR;
      }
      return readerLeadMicros > 0 ? READER : NETWORK;
    }
  }
}
