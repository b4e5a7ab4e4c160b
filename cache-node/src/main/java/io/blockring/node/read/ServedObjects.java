package io.blockring.node.read;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import org.jspecify.annotations.Nullable;

/**
 * A namespace that event loops can ask too. The methods declared here never wait: they return null
 * where they would have to, and the caller then uses the blocking method on a thread.
 */
public interface ServedObjects extends Namespace {

  /** Like {@link #open}. Returns null unless this node knows the current version. */
  @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key);

  /**
   * Begins a read of at least one byte from this node's store. Returns null for an object without
   * identity, and when read-ahead should start at once because a following block is missing.
   */
  @Nullable ResidentRead readNonBlocking(
      OpenObject object, long offset, long length, ReadScope scope);
}
