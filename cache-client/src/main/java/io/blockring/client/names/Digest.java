package io.blockring.client.names;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The first 128 bits of a SHA-256 over length-prefixed fields. Collisions are so unlikely that
 * equal digests are taken to mean equal fields.
 */
public record Digest(long high, long low) {
  private static final MessageDigest EMPTY_SHA_256 = algorithm("SHA-256");

  /** Digest of the fields in this order. {@code ("ab", "c")} and {@code ("a", "bc")} differ. */
  public static Digest of(String... fields) {
    MessageDigest sha256 = newSha256();
    for (String field : fields) {
      byte[] bytes = field.getBytes(StandardCharsets.UTF_8);
      sha256.update(ByteBuffer.allocate(4).putInt(bytes.length).flip());
      sha256.update(bytes);
    }
    ByteBuffer hash = ByteBuffer.wrap(sha256.digest());
    return new Digest(hash.getLong(), hash.getLong());
  }

  /** Returns a new SHA-256. It is a copy, which costs less than a search of the providers. */
  public static MessageDigest newSha256() {
    try {
      return (MessageDigest) EMPTY_SHA_256.clone();
    } catch (CloneNotSupportedException e) {
      return algorithm("SHA-256");
    }
  }

  /** A new digest of a kind that every Java platform has: MD5, SHA-1 or SHA-256. */
  public static MessageDigest algorithm(String name) {
    try {
      return MessageDigest.getInstance(name);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has " + name, e);
    }
  }

  /** The HMAC-SHA256 of a message. */
  public static byte[] hmac(byte[] key, byte[] message) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      return mac.doFinal(message);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has HmacSHA256", e);
    }
  }

  /** Stafford's variant 13 of the MurmurHash3 finalizer: every bit depends on every bit. */
  public static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }

  /** Reads what {@link #toString} wrote: 32 hex digits. */
  public static Digest parse(String hex) {
    if (hex.length() != 32) {
      throw new IllegalArgumentException(
          "a digest has 32 hex digits, not " + hex.length() + ": '" + hex + "'");
    }
    return new Digest(
        HexFormat.fromHexDigitsToLong(hex, 0, 16), HexFormat.fromHexDigitsToLong(hex, 16, 32));
  }

  /** 32 lower-case hex digits. */
  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
  }
}
