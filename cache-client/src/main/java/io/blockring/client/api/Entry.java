package io.blockring.client.api;

import java.time.Instant;

/**
 * A file or a folder.
 *
 * @param path {@code /volume/key}; a folder's path ends with a slash
 * @param size the bytes of the file; 0 for a folder
 * @param lastModified the bucket's time; {@link Instant#EPOCH} when it is unknown
 * @param etag the bucket's ETag with its quotes; empty when there is none
 */
public record Entry(String path, long size, Instant lastModified, String etag) {
  /** Returns whether this is a folder. */
  public boolean isFolder() {
    return path.endsWith("/");
  }
}
