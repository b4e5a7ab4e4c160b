package io.blockring.client.names;

import java.util.regex.Pattern;

/**
 * One key of one volume, whatever its bytes are at the moment.
 *
 * @param key the object's name below the volume, without the volume's prefix; not empty
 */
public record ObjectName(VolumeId volume, String key) {

  /** The key of a symbolic link ends with this, as rclone has it. The object holds the target. */
  public static final String LINK_SUFFIX = ".rclonelink";

  private static final Pattern PARENT = Pattern.compile("(^|[/\\\\])\\.\\.([/\\\\]|$)");

  public ObjectName {
    if (key.isEmpty()) {
      throw new IllegalArgumentException("an object's key cannot be empty");
    }
  }

  /** Whether a key or path has a segment {@code ..}. No such name can be read. */
  public static boolean hasParentSegment(String name) {
    return name.contains("..") && PARENT.matcher(name).find();
  }

  /**
   * Returns where this key's blocks go. That depends on the volume and the key, never on the
   * identity, so the owners are known before any metadata is. A {@link Version} that is named by
   * its content has a placement of its own.
   */
  public Placement placement() {
    return new Placement(Digest.of("place", volume.toString(), key));
  }

  @Override
  public String toString() {
    return volume.toString().substring(0, 8) + ":" + key;
  }

  /**
   * Where the blocks of one key fall in hash space. Make it once per open; each block then costs a
   * few shifts.
   */
  public record Placement(Digest key) {

    /**
     * A well-mixed 64-bit hash of (volume, key, block): the ring takes its slot from the top bits.
     */
    public long hash(int blockIndex) {
      return Digest.mix(key.high() + (key.low() ^ 0x9E3779B97F4A7C15L) * (blockIndex + 1L));
    }
  }
}
