package io.blockring.demo;

import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads through the Java client. Many threads. */
public final class ClientReader implements CheckedReads.Reader, AutoCloseable {
  private static final long DEADLINE_MILLIS = 60_000;
  private static final long BYTES_IN_FLIGHT = 256L << 20;

  private final CacheClient client;

  ClientReader(LocalCluster cluster) throws IOException {
    this.client =
        CacheClient.connect(
            new CacheClientSettings(
                cluster.nodes().stream().map(LocalNode::controlAddress).toList(),
                BYTES_IN_FLIGHT,
                PeerCredentials.none(),
                ""));
  }

  /**
   * Opens {@code /volume/key}.
   *
   * @throws ReadException of kind NOT_FOUND when the volume or the key does not exist
   */
  public static OpenObject open(CacheClient client, String path, ReadScope scope)
      throws ReadException {
    return client.open(client.volumeOf(path), CacheClient.keyOf(path), Intent.READ, scope);
  }

  @Override
  public S3Reader.Read read(String key, long offset, int length) throws IOException {
    ReadScope scope = ReadScope.forReader(DEADLINE_MILLIS);
    ByteBuffer bytes = ByteBuffer.allocate(length);
    BufferSink sink = new BufferSink(bytes);
    long start = System.nanoTime();
    try {
      OpenObject object = open(client, "/" + Demo.VOLUME + "/" + key, scope);
      TierName tier = client.read(object, offset, length, sink, scope);
      return new S3Reader.Read(tier, bytes.flip(), System.nanoTime() - start, sink.firstNanos());
    } catch (ReadException e) {
      throw new IOException("Java client: " + e.kind() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
