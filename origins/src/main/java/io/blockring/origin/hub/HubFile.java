package io.blockring.origin.hub;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;

/**
 * A key of a Hub volume.
 *
 * @param key a folder's key ends with a slash
 * @param size in bytes
 * @param hash in hex: the SHA-256 of a large file, the Git blob hash of a small one, or the commit
 *     of a ref; empty for a folder
 */
record HubFile(String key, long size, String hash, boolean isRef) {
  private static final int SHA_256_DIGITS = 64;

  static HubFile folder(String key) {
    return new HubFile(key, 0, "", false);
  }

  static HubFile ref(String key, String commit) {
    return new HubFile(key, commit.length(), commit, true);
  }

  /** Whether the Hub keeps the bytes outside Git, and so redirects to them. */
  boolean isLarge() {
    return hash.length() == SHA_256_DIGITS;
  }

  Identity identity() {
    return isRef
        ? new Identity(Identity.Kind.ETAG, etag())
        : new Identity(Identity.Kind.CONTENT, hash);
  }

  /** A commit's tree has no times. */
  ObjectMetadata metadata() {
    return new ObjectMetadata(identity(), size, 0, etag(), "");
  }

  ListPage.Entry entry() {
    return hash.isEmpty()
        ? new ListPage.Entry(key, true, 0, "", 0)
        : new ListPage.Entry(key, false, size, etag(), 0, "", identity());
  }

  private String etag() {
    return '"' + hash + '"';
  }
}
