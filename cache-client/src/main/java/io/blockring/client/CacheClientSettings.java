package io.blockring.client;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.HostShare;
import java.util.List;

/**
 * How a {@link CacheClient} reaches a cluster and what it may use.
 *
 * @param nodes control ports of some nodes, by default {@code HOST:7072}; the others are learnt
 * @param bytesInFlight the off-heap bytes for blocks that travel ahead of their readers. The owners
 *     fill twice as many bytes ahead. 0 reads nothing ahead
 * @param credentials what the cluster's block and control ports ask for
 * @param zone the zone of this process, whose nodes are preferred where several keep a block; empty
 *     for no preference
 */
public record CacheClientSettings(
    List<ControlAddress> nodes, long bytesInFlight, PeerCredentials credentials, String zone) {

  public CacheClientSettings {
    nodes = List.copyOf(nodes);
    if (nodes.isEmpty()) {
      throw new IllegalArgumentException("a client needs the address of at least one node");
    }
  }

  /**
   * Returns the defaults. The bytes in flight are a quarter of the {@link HostShare}, so 64 MiB to
   * 1 GiB, and beyond 64 MiB at most a quarter of the heap.
   */
  public static CacheClientSettings of(PeerCredentials credentials, ControlAddress... nodes) {
    // By default, a JVM allows as much direct memory as heap.
    long heapBytes = Math.max(HostShare.BASE_BUFFER_BYTES, Runtime.getRuntime().maxMemory());
    return new CacheClientSettings(
        List.of(nodes),
        Math.min(HostShare.current().bufferBytes(), heapBytes) / 4,
        credentials,
        "");
  }
}
