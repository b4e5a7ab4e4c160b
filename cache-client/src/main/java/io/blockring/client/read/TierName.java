package io.blockring.client.read;

/**
 * Where bytes came from, shallowest first. {@code x-cache} carries the deepest one a response
 * needed.
 */
public enum TierName {
  /** This process's own memory. */
  MEMORY("memory"),
  /** This node's own SSD. */
  SSD("ssd"),
  /** Another member that had the block. */
  PEER("peer"),
  /** The volume's own bucket. */
  ORIGIN("origin"),
  /** The bucket behind the volume's own. */
  SOURCE_REGION("source-region");

  private final String label;

  TierName(String label) {
    this.label = label;
  }

  /** The name in headers and metrics. */
  public String label() {
    return label;
  }

  /** Reads a {@link #label}. */
  public static TierName of(String label) {
    for (TierName tier : values()) {
      if (tier.label.equals(label)) {
        return tier;
      }
    }
    throw new IllegalArgumentException("no tier is called '" + label + "'");
  }

  /** Returns the tier that lies further from the reader. */
  public TierName deeper(TierName other) {
    return compareTo(other) >= 0 ? this : other;
  }
}
