package io.blockring.chaos;

/** System properties that shrink the tables of names, so that a test's data does not fit in. */
final class SmallTables {
  static final String PAGE_COPY_BYTES = "blockring.pageCopyBytes";

  private static final int BYTES_PER_NAME = 150;

  private SmallTables() {}

  /** Returns the room for a tenth of these names. */
  static long pageCopyBytes(int names) {
    return (long) names * BYTES_PER_NAME / 10;
  }

  /** Returns the flags for the JVM of a node or mount. */
  static String[] flags(int names) {
    return new String[] {
      "-D" + PAGE_COPY_BYTES + "=" + pageCopyBytes(names), "-Dblockring.pageCacheMebibytes=0"
    };
  }
}
