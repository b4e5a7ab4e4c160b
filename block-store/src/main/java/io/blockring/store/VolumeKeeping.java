package io.blockring.store;

import java.time.Duration;

/**
 * How a volume's blocks are kept.
 *
 * @param compression which of them are compressed
 * @param floor the part of every disk that other volumes cannot take from this one, 0 to 1
 * @param ceiling the part of every disk above which the volume evicts its own blocks, 0 to 1
 * @param ttl how long after its fill a block expires; zero for never
 * @param priority whose blocks go first
 */
public record VolumeKeeping(
    Compression compression, double floor, double ceiling, Duration ttl, Priority priority) {

  /** The settings of a volume that has none, or that is no longer known. */
  public static final VolumeKeeping DEFAULT =
      new VolumeKeeping(Compression.NONE, 0, 1, Duration.ZERO, Priority.NORMAL);

  public VolumeKeeping {
    if (!(floor >= 0 && floor <= ceiling && ceiling <= 1 && ceiling > 0)) {
      throw new IllegalArgumentException(
          "store: floor is " + floor + " and ceiling " + ceiling + ", must be 0 <= both <= 1");
    }
    if (ttl.isNegative()) {
      throw new IllegalArgumentException("store: ttl is " + ttl + ", must be at least 0");
    }
  }

  /** Which blocks are compressed. */
  public enum Compression {
    NONE,
    /** Every block that shrinks by an eighth or more. */
    LZ4,
    /** Like LZ4, but a block is skipped if a sample from its start does not shrink by an eighth. */
    AUTO
  }

  /** Blocks of a lower priority are evicted first, and never evict blocks of a higher one. */
  public enum Priority {
    LOW,
    NORMAL,
    HIGH
  }

  /** These settings with another compression. */
  public VolumeKeeping withCompression(Compression other) {
    return new VolumeKeeping(other, floor, ceiling, ttl, priority);
  }

  /** Whether its blocks are counted apart from those of other volumes. */
  boolean hasShare() {
    return !withCompression(Compression.NONE).equals(DEFAULT);
  }
}
