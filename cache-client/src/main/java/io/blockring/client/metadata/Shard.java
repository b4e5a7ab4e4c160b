package io.blockring.client.metadata;

import io.blockring.client.names.Digest;
import io.blockring.client.names.KeyOrder;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * The range of a folder between two splits. The ring places it on {@link #OWNERS} members. A folder
 * without splits is one shard.
 */
public record Shard(Folder folder, String after, String through) {
  public static final int OWNERS = 2;
  public static final NavigableSet<String> NO_SPLITS =
      Collections.unmodifiableNavigableSet(new TreeSet<>(KeyOrder.UTF_8));

  /** Returns the shard that has a name. */
  public static Shard of(Folder folder, NavigableSet<String> splits, String name) {
    return new Shard(
        folder,
        Objects.requireNonNullElse(splits.lower(name), ""),
        Objects.requireNonNullElse(splits.ceiling(name), Folder.END));
  }

  public long placementHash() {
    return Digest.of("shard", folder.volume().toString(), folder.prefix(), after).high();
  }
}
