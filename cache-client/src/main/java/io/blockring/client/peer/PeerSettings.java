package io.blockring.client.peer;

import io.blockring.client.flow.HostShare;
import java.time.Duration;

/**
 * The limits of a {@link PeerClient}.
 *
 * @param connectTimeout the time for looking up a name and connecting
 * @param silence how long a peer may send nothing before it counts as dead. A healthy node sends a
 *     keep-alive after 50 ms and then every 200 ms, whatever its bucket does
 * @param connectionsPerPeer how many connections may be open, in use or idle
 * @param queueing how long a read waits when all connections are in use; then its answer is Busy
 * @param firstPause how long a failing peer is left alone at first; each further failure doubles
 *     the pause
 */
public record PeerSettings(
    Duration connectTimeout,
    Duration silence,
    int connectionsPerPeer,
    Duration queueing,
    Duration firstPause) {
  /** A peer is left alone after this many failures in a row. */
  static final int FAILURES_BEFORE_PAUSE = 3;

  static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

  public PeerSettings {
    if (silence.toMillis() <= BlockWire.KEEP_ALIVE_MILLIS) {
      throw new IllegalArgumentException(
          "a peer sends a keep-alive every "
              + BlockWire.KEEP_ALIVE_MILLIS
              + " ms, so it cannot be taken for dead after "
              + silence.toMillis());
    }
  }

  public static PeerSettings defaults() {
    return of(Duration.ofMillis(1_500));
  }

  /** Returns the defaults with another silence, which is also the timeout for connecting. */
  public static PeerSettings of(Duration silence) {
    return of(silence, HostShare.current().bufferBytes());
  }

  /** Like {@link #of(Duration)}, for a process that may have this many bytes in flight. */
  public static PeerSettings of(Duration silence, long bytesInFlight) {
    // One peer gets a quarter of the blocks in flight, so that a slow one cannot hold all buffers.
    int connections = Math.max(32, HostShare.requests(bytesInFlight) / 4);
    return new PeerSettings(
        silence, silence, connections, Duration.ofMillis(100), Duration.ofMillis(100));
  }
}
