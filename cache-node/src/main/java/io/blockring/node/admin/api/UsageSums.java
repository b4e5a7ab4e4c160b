package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import io.blockring.node.volumes.VolumePath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Adds up listed objects by the directories that they are in. */
final class UsageSums {
  private record Sum(long objects, long bytes) {
    Sum plus(Sum other) {
      return new Sum(objects + other.objects, bytes + other.bytes);
    }
  }

  private final VolumePath below;
  private final int depth;
  private final Map<String, Sum> directories = new LinkedHashMap<>();
  private Sum all = new Sum(0, 0);

  /**
   * @param depth levels of directories that get sums of their own
   */
  UsageSums(VolumePath below, int depth) {
    this.below = below;
    this.depth = depth;
  }

  void add(ListPage.Entry entry) {
    Sum one = new Sum(1, entry.size());
    all = all.plus(one);
    int slash = entry.name().indexOf('/', below.key().length());
    for (int level = 0; level < depth && slash >= 0; level++) {
      directories.merge(entry.name().substring(0, slash + 1), one, Sum::plus);
      slash = entry.name().indexOf('/', slash + 1);
    }
  }

  /** Returns the sums so far. */
  Usage status(String nextStartAfter, long asOfEpochMillis) {
    List<Usage.Directory> sums = new ArrayList<>();
    directories.forEach(
        (name, sum) ->
            sums.add(new Usage.Directory(below.pathOf(name), sum.objects(), sum.bytes())));
    return new Usage(
        below.pathOf(below.key()),
        all.objects(),
        all.bytes(),
        sums,
        nextStartAfter,
        asOfEpochMillis);
  }

  /**
   * Objects and bytes below a path.
   *
   * @param directories each sum includes the directories below
   * @param nextStartAfter where the next part begins, whose sums the caller adds; empty after the
   *     last part
   * @param asOfEpochMillis when the bucket was listed; 0 for now
   */
  record Usage(
      String path,
      long objects,
      long sizeBytes,
      List<Directory> directories,
      String nextStartAfter,
      long asOfEpochMillis) {

    /** A part of a key up to a slash. */
    public record Directory(String path, long objects, long sizeBytes) {}
  }
}
