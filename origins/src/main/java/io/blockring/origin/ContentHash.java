package io.blockring.origin;

import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.Version;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Compares bytes with the hash that names them: a SHA-256, or the SHA-1 of a Git blob. One thread
 * uses it.
 */
public final class ContentHash {
  private static final int SHA_1_DIGITS = 40;

  private final String expected;
  private final MessageDigest digest;

  /** Begins to hash this many bytes. */
  public ContentHash(String expected, long size) {
    boolean isBlob = expected.length() == SHA_1_DIGITS;
    this.expected = expected;
    this.digest = Digest.algorithm(isBlob ? "SHA-1" : "SHA-256");
    if (isBlob) {
      digest.update(("blob " + size + "\0").getBytes(StandardCharsets.US_ASCII));
    }
  }

  /** Begins to hash a version's bytes. Returns null unless a hash names that version. */
  public static @Nullable ContentHash begin(Version version) {
    Identity identity = version.identity();
    return identity.isContent() ? new ContentHash(identity.hash(), version.size()) : null;
  }

  /** Takes the buffer's remaining bytes. */
  public void add(ByteBuffer bytes) {
    digest.update(bytes);
  }

  /** Ends the hash. Returns how it differs from the version's; null when both are equal. */
  public @Nullable String difference() {
    String found = HexFormat.of().formatHex(digest.digest());
    return found.equals(expected)
        ? null
        : "its bytes have the hash " + found + ", but its origin names " + expected;
  }
}
