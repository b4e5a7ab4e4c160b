package io.blockring.client.read;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.MountId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Every mounted object, readable: what the S3 endpoint, the admin API, the FUSE mount and
 * applications stand on. Calls block; make them on virtual threads. Safe for many threads.
 */
public interface Namespace {

  /**
   * A name bound to an origin.
   *
   * @param name without slashes: the first part of every path and the S3 endpoint's bucket
   * @param replicas how many members keep each of its blocks
   * @param freshness how long an answer of the bucket counts; zero when every open must ask
   */
  record Mount(String name, MountId id, int blockBytes, int replicas, Duration freshness) {

    /** A mount whose versions nobody may cache. */
    public Mount(String name, MountId id, int blockBytes, int replicas) {
      this(name, id, blockBytes, replicas, Duration.ZERO);
    }

    /** A mount with one replica. */
    public Mount(String name, MountId id, int blockBytes) {
      this(name, id, blockBytes, 1);
    }
  }

  /** What an open is for. */
  enum Intent {
    /** Bytes will be read: a cold key costs one GET of its first block. */
    READ,
    /** Only metadata: a cold key costs one HEAD. */
    STAT
  }

  /** All mounts, by name. */
  List<Mount> mounts();

  /**
   * A mount by name.
   *
   * @return null when no mount is called that
   */
  @Nullable Mount mount(String name);

  /**
   * Asks the key's resolver which version is current. All reads of the result answer from that one
   * version.
   *
   * @throws ReadException of kind NOT_FOUND, DENIED, THROTTLED, UNAVAILABLE or BUSY
   */
  OpenObject open(Mount mount, String key, Intent intent, ReadScope scope) throws ReadException;

  /** Like {@link #open}, for event loops: returns null where that method would have to wait. */
  default @Nullable OpenObject openAtOnce(Mount mount, String key) {
    return null;
  }

  /**
   * Like {@link #read}, for event loops: never waits, and delivers only as far as the bytes are in
   * memory.
   */
  default void readAtOnce(
      OpenObject object, long offset, long length, ByteSink sink, ReadScope scope) {}

  /** Like {@link #open} for metadata; a node asks the bucket, however fresh its knowledge is. */
  default OpenObject openAnew(Mount mount, String key, ReadScope scope) throws ReadException {
    return open(mount, key, Intent.STAT, scope);
  }

  /**
   * Notes a version that the caller learnt from a listing. In an outage, a resolver that knows no
   * better version answers the next open with this one.
   *
   * @param asOfNanos when the version was current, by {@link System#nanoTime}
   */
  default void noteLastKnown(OpenObject object, long asOfNanos) {}

  /**
   * Delivers {@code length} bytes from {@code offset} to the sink, in order, verified. Each commit
   * names its tier. When it throws, what was committed is right and of this version, and the rest
   * is missing.
   *
   * @return the deepest tier that was needed
   * @throws ReadException of kind CHANGED, DENIED, THROTTLED, UNAVAILABLE or BUSY
   * @throws IOException only what the sink throws
   */
  TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException;

  /** One page of names in UTF-8 byte order, see {@link io.blockring.origin.Origin#list}. */
  ListPage list(
      Mount mount, String prefix, String delimiter, String startAfter, int maxKeys, ReadScope scope)
      throws ReadException;

  /**
   * What else a mount's bucket can be asked. Does not block.
   *
   * @return null for a directory, and in a process that is not a node
   * @throws ReadException while the bucket is known to be down
   */
  default @Nullable BucketDetails details(Mount mount) throws ReadException {
    return null;
  }
}
