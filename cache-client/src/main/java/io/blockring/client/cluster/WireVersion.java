package io.blockring.client.cluster;

import org.jspecify.annotations.Nullable;

/**
 * The version of what nodes and clients say to each other. Different versions do not mix, so the
 * first message in each direction names its version. Those of version 0.2 name none. Version 0.4
 * mixes with 0.3, so it names that.
 */
public final class WireVersion {
  public static final String CURRENT = "0.3";

  private WireVersion() {}

  /**
   * Returns the sentence that tells an operator of another version; null if it is this one.
   *
   * @param sender names who has sent the message, such as "node gpu-01"
   * @param named the version in the message, which may be any text
   */
  public static @Nullable String conflict(String sender, String named) {
    if (named.equals(CURRENT)) {
      return null;
    }
    String version = named.isEmpty() ? "0.2" : named.matches("[0-9.]{1,10}") ? named : "unknown";
    return "%s has version %s of Blockring, which does not mix with version %s: upgrade all nodes, mounts and Java clients together, as docs/operate/upgrade.md says"
        .formatted(sender, version, CURRENT);
  }
}
