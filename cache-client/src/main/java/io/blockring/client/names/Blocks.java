package io.blockring.client.names;

/** Sizes that the wire, the store and the memory share. */
public final class Blocks {
  /**
   * The unit of checksum: a CRC32C covers this many bytes (the last cell of a block may be
   * shorter).
   */
  public static final int CELL_BYTES = 4 * 1024;

  /** The size of a block, unless its volume sets another. */
  public static final int DEFAULT_BLOCK_BYTES = 4 * 1024 * 1024;

  /** The limit of a call that loops over all blocks of a version: 16 TiB in blocks of 4 MiB. */
  public static final int MAX_IN_OBJECT = 1 << 22;

  private Blocks() {}

  /** How many cells cover this many bytes. */
  public static int cells(int bytes) {
    return (bytes + CELL_BYTES - 1) / CELL_BYTES;
  }
}
