package io.blockring.mirror;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The source region, as a replicator reads it. Names come from the source itself. Versions and
 * bytes come through the cluster, so that a block crosses the link once for readers and replicator
 * together.
 */
public record SourceReads(Origin origin, Namespace namespace, VolumeInfo volume) {
  OpenObject open(String key, ReadScope scope) throws ReadException {
    // This fetches no bytes. They come block by block, from the nearest tier that has them.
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
