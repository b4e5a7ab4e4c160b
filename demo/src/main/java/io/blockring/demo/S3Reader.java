package io.blockring.demo;

import io.blockring.client.read.TierName;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;

/** Reads ranges through one node's S3 endpoint, without credentials. Many threads. */
public record S3Reader(URI endpoint) {
  private static final int CONNECT_MILLIS = 5_000;
  private static final int DEADLINE_MILLIS = 60_000;

  /**
   * One answered read.
   *
   * @param tier the deepest one it needed, from {@code x-cache}
   * @param firstNanos when the first byte came, on {@link System#nanoTime}'s clock
   */
  public record Read(TierName tier, ByteBuffer bytes, long nanos, long firstNanos) {}

  /** Exactly these bytes, or an exception. */
  public Read read(String volume, String key, long offset, int length) throws IOException {
    // Before anybody waits: to make room for many blocks takes a collection of garbage.
    byte[] bytes = new byte[length];
    long start = System.nanoTime();
    HttpURLConnection connection = (HttpURLConnection) uri(volume, key).toURL().openConnection();
    connection.setConnectTimeout(CONNECT_MILLIS);
    connection.setReadTimeout(DEADLINE_MILLIS);
    connection.setRequestProperty("range", "bytes=" + offset + "-" + (offset + length - 1));
    if (connection.getResponseCode() != 206 || connection.getContentLength() != length) {
      throw new IOException(
          "%s: %d with %d bytes, where %d of %s were asked for"
              .formatted(
                  endpoint,
                  connection.getResponseCode(),
                  connection.getContentLength(),
                  length,
                  key));
    }
    try (InputStream body = connection.getInputStream()) {
      bytes[0] = (byte) body.read();
      long first = System.nanoTime();
      if (body.readNBytes(bytes, 1, length - 1) != length - 1) {
        throw new IOException(endpoint + ": " + key + " ended early");
      }
      TierName tier = TierName.of(connection.getHeaderField("x-cache"));
      return new Read(tier, ByteBuffer.wrap(bytes), System.nanoTime() - start, first);
    }
  }

  private URI uri(String volume, String key) throws IOException {
    try {
      String path = "/" + volume + "/" + key;
      URI uri = new URI("http", null, endpoint.getHost(), endpoint.getPort(), path, null, null);
      return URI.create(uri.toASCIIString());
    } catch (URISyntaxException e) {
      throw new IOException("no URI can name " + key, e);
    }
  }
}
