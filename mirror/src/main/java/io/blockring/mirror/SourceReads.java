package io.blockring.mirror;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The source region as a replicator reads it: names from the source itself, versions and bytes
 * through the cluster, so that what a reader brought over the link is not brought again, and what
 * the replicator brings is there for readers.
 */
public record SourceReads(Origin origin, Namespace namespace, VolumeInfo volume) {
  private static final int PAGE = 1_000;

  ListPage list(@Nullable String startAfter, long deadlineNanos) throws OriginException {
    return origin.list("", "", startAfter, PAGE, deadlineNanos);
  }

  OpenObject open(String key, ReadScope scope) throws ReadException {
    // Only asked for: its bytes come block by block, from wherever they are nearest.
    return namespace.open(volume, key, Namespace.Intent.STAT, scope);
  }

  void read(OpenObject object, long offset, ByteBuffer target, ReadScope scope)
      throws ReadException {
    try {
      namespace.read(object, offset, target.remaining(), new ByteSink.IntoBuffer(target), scope);
    } catch (IOException e) {
      throw new IllegalStateException("a buffer never refuses bytes", e);
    }
  }
}
