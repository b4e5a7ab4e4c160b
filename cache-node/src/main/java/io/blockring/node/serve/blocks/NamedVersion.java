package io.blockring.node.serve.blocks;

import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.WireText;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The version that a request names, with the texts that name it. A connection's next request mostly
 * names the same version and reuses this object, because parsing and hashing the names (two
 * SHA-256) would cost more than the rest of a small hit. Only one event loop uses it.
 */
final class NamedVersion {
  private final String volumeText;
  private final String escapedKey;
  private final String escapedIdentity;
  private final long size;
  private final VolumeId volume;
  private final String key;
  private final Identity identity;
  private @Nullable Version version;
  private String digest = "";

  private NamedVersion(String volumeText, String escapedKey, String escapedIdentity, long size) {
    this.volumeText = volumeText;
    this.escapedKey = escapedKey;
    this.escapedIdentity = escapedIdentity;
    this.size = size;
    this.volume = VolumeId.parse(volumeText);
    this.key = key(escapedKey);
    this.identity = Identity.parse(WireText.unescape(escapedIdentity));
  }

  private NamedVersion(Version held) {
    this.volumeText = "";
    this.escapedKey = "";
    this.escapedIdentity = "";
    this.size = held.size();
    this.volume = held.name().volume();
    this.key = held.name().key();
    this.identity = held.identity();
    this.version = held;
    this.digest = held.digest().toString();
  }

  /** Returns the version of a block that a request names by its digest. */
  static NamedVersion held(String digest, int blockIndex, long length) {
    if (length < 1 || length > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          BlockWire.SIZE + " of a block is 1 to 2^31-1, not " + length);
    }
    return new NamedVersion(Version.unnamed(Digest.parse(digest), blockIndex, (int) length));
  }

  /** Whether the request names only the digest of the version. */
  boolean isHeld() {
    return volumeText.isEmpty();
  }

  /**
   * @param previous what the connection's last request named; null when there was none
   * @throws IllegalArgumentException when the texts name nothing
   */
  static NamedVersion of(
      @Nullable NamedVersion previous,
      String volumeText,
      String escapedKey,
      String escapedIdentity,
      long size) {
    if (previous != null
        && previous.size == size
        && previous.escapedIdentity.equals(escapedIdentity)
        && previous.escapedKey.equals(escapedKey)
        && previous.volumeText.equals(volumeText)) {
      return previous;
    }
    return new NamedVersion(volumeText, escapedKey, escapedIdentity, size);
  }

  private static String key(String escaped) {
    if (escaped.indexOf('?') >= 0 || escaped.indexOf('#') >= 0) {
      throw new IllegalArgumentException("? and # in a key must be escaped");
    }
    String key = WireText.unescape(escaped);
    int bytes = key.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > BlockWire.MAX_KEY_BYTES) {
      throw new IllegalArgumentException(
          "a key of " + bytes + " bytes, at most " + BlockWire.MAX_KEY_BYTES);
    }
    return key;
  }

  VolumeId volume() {
    return volume;
  }

  /**
   * The version in blocks of this size.
   *
   * @throws IllegalArgumentException when there is no such version
   */
  Version version(int blockBytes) {
    Version known = version;
    if (known == null || (known.blockBytes() != blockBytes && !isHeld())) {
      known = new Version(new ObjectName(volume, key), identity, size, blockBytes);
      version = known;
      digest = known.digest().toString();
    }
    return known;
  }

  /** Returns the digest as replies write it; empty until {@link #version} was called. */
  String digest() {
    return digest;
  }

  @Override
  public String toString() {
    return isHeld() ? digest : escapedKey + "@" + escapedIdentity + " of volume " + volumeText;
  }
}
