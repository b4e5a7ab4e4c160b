package io.blockring.node.admin.why;

import io.blockring.wire.v1.ReadCause;

/**
 * What a reader waits for.
 *
 * @param node where the reader waits; empty when no node matters
 * @param detail the directory of a disk, or the far end of a link, or {@link #DETOUR}; else empty
 */
record Wait(ReadCause cause, String node, String detail) {
  static final Wait READER = new Wait(ReadCause.SLOW_READER, "", "");
  static final Wait BUCKET = new Wait(ReadCause.NOT_WARM, "", "");

  /** These two are waits inside a mount, which no node saw. */
  static final Wait MOUNT_NAMES = new Wait(ReadCause.SLOW_OPENS, "", "");

  static final Wait MOUNT_BYTES = new Wait(ReadCause.SLOW_MOUNT, "", "");

  /** The detail of a wait for the bucket in place of an owner that did not deliver. */
  static final String DETOUR = "detour";

  static Wait forNode(String node) {
    return new Wait(ReadCause.SLOW_NODE, node, "");
  }
}
