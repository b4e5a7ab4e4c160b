package io.blockring.client.peer;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * A blocking socket whose calls the {@link Watchdog} ends, and a clock of the time that its reader
 * has waited for the peer.
 *
 * <p>A wall clock would blame the peer while the reader waits for a processor. So the watchdog asks
 * the kernel: only an empty socket proves that the peer has sent nothing since the read began. A
 * call that was too long throws {@link SocketTimeoutException}.
 *
 * <p>One thread at a time reads and writes. Any thread may look and close.
 */
final class WatchedSocket implements ByteChannel {
  /** A wait may last this much longer than the watchdog has seen it. */
  private static final long UNSEEN_NANOS = 2 * Watchdog.TICK_NANOS;

  private static final long NO_LIMIT = Long.MAX_VALUE;

  /** One blocking call. */
  private static final class Call {
    final long sinceNanos = System.nanoTime();
    final long limitNanos;
    volatile long silentNanos;
    volatile boolean isOverdue;

    Call(long limitNanos) {
      this.limitNanos = limitNanos;
    }
  }

  interface Io {
    int run() throws IOException;
  }

  private final SocketChannel socket;
  private final InputStream unread;
  private final Runnable heard;
  private volatile @Nullable Call call;
  private volatile long deadlineNanos;
  private long silenceNanos;
  private long waitedNanos;

  /**
   * @param heard runs when the watchdog finds bytes that the reader has not taken yet
   */
  WatchedSocket(SocketChannel socket, Runnable heard) {
    this.socket = socket;
    this.unread = Channels.newInputStream(socket);
    this.heard = heard;
  }

  /** Sets how long the peer may be silent in each of the next calls, and when all of them end. */
  void limit(long silenceNanos, long deadlineNanos) {
    this.silenceNanos = silenceNanos;
    this.deadlineNanos = deadlineNanos;
  }

  /** Returns how long all calls so far have waited for the peer. */
  long waitedNanos() {
    return waitedNanos;
  }

  void connect(SocketAddress address) throws IOException {
    if (address instanceof InetSocketAddress) {
      // This call asks the kernel once more after its timeout, however late its thread runs.
      int millis = Math.clamp(silenceNanos / 1_000_000, 1, Integer.MAX_VALUE);
      await(
          NO_LIMIT,
          () -> {
            socket.socket().connect(address, millis);
            return 0;
          });
    } else {
      await(silenceNanos, () -> socket.connect(address) ? 1 : 0);
    }
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    return await(silenceNanos, () -> socket.read(target));
  }

  /** Reads into the second buffer what does not fit into the first. */
  int read(ByteBuffer target, ByteBuffer overflow) throws IOException {
    return await(silenceNanos, () -> (int) socket.read(new ByteBuffer[] {target, overflow}));
  }

  /** A request fits into the socket, so a long write is no fault of the peer. */
  @Override
  public int write(ByteBuffer source) throws IOException {
    return await(NO_LIMIT, () -> socket.write(source));
  }

  int transfer(WriteClient.Bytes file, long offset, long count) throws IOException {
    return await(NO_LIMIT, () -> (int) file.transferTo(offset, count, socket));
  }

  private int await(long limitNanos, Io io) throws IOException {
    Call running = new Call(limitNanos);
    call = running;
    try {
      int result = io.run();
      if (running.isOverdue) {
        running.silentNanos = 0; // The socket was empty because this thread had taken the bytes.
      }
      return result;
    } catch (IOException e) {
      throw running.isOverdue
          ? new SocketTimeoutException(
              "no keep-alive for " + running.silentNanos / 1_000_000 + " ms")
          : e;
    } finally {
      call = null;
      waitedNanos +=
          Math.min(System.nanoTime() - running.sinceNanos, running.silentNanos + UNSEEN_NANOS);
    }
  }

  /**
   * Ends a call that has passed its limit or the deadline.
   *
   * @param isPeerGone whether any silence is too long now
   * @return whether the reader waits for the peer
   */
  @SuppressWarnings("ReferenceEquality") // Another instance is another call.
  boolean look(long nowNanos, boolean isPeerGone) {
    Call running = call;
    if (running == null) {
      return false;
    }
    boolean isSilent = isEmpty() && running == call;
    if (isSilent) {
      running.silentNanos = Math.max(0, nowNanos - running.sinceNanos);
    }
    if (nowNanos - deadlineNanos >= 0
        || (isSilent && (isPeerGone || running.silentNanos >= running.limitNanos))) {
      running.isOverdue = true;
      close();
    }
    return isSilent;
  }

  private boolean isEmpty() {
    try {
      if (!socket.isConnected() || unread.available() == 0) {
        return true;
      }
      heard.run();
      return false;
    } catch (IOException e) {
      return false; // The socket is closed, so the call ends by itself.
    }
  }

  @Override
  public boolean isOpen() {
    return socket.isOpen();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is not used again, so a failure to close it changes nothing.
    }
  }
}
