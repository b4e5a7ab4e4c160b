package io.blockring.client.names;

/**
 * Names one way of reading one origin. Two volumes that differ in anything that could change bytes
 * or their division into blocks have different ids, so they never share a block.
 */
public record VolumeId(Digest digest) {

  /**
   * @param location where the bytes are, without credentials: {@code s3://bucket/prefix} or {@code
   *     file:///dir}
   * @param endpoint the S3 endpoint's address, empty for the cloud's own or for files
   * @param blockBytes size of every block but an object's last
   * @param identityMode how identities are taken, see the volume's settings
   */
  public static VolumeId of(String location, String endpoint, int blockBytes, String identityMode) {
    // Stored blocks carry this id, so the word that version 0.2 hashed stays.
    return new VolumeId(
        Digest.of("mount", location, endpoint, Integer.toString(blockBytes), identityMode));
  }

  /** Returns the id of this volume's restricted view, which shares its blocks but no names. */
  public VolumeId restricted() {
    return new VolumeId(new Digest(digest.high(), ~digest.low()));
  }

  /** Returns the half of the id that a volume shares with its restricted view, as stores do. */
  String contentSpace() {
    return Long.toHexString(digest.high());
  }

  public static VolumeId parse(String hex) {
    return new VolumeId(Digest.parse(hex));
  }

  @Override
  public String toString() {
    return digest.toString();
  }
}
