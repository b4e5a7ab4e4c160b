package io.blockring.warmup;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.WarmSet;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cluster, as a warm-up uses it. The node implements this over the control port, and tests
 * implement it in memory. Paths are names like {@code /models/sd/unet}.
 *
 * <p>A method with a scope asks the bucket or other members: it blocks until the scope's deadline
 * at most, and may be interrupted. The other methods ask nobody. All are safe for many threads.
 */
public interface WarmupCluster {

  /** Returns a view in which each block has at least this many owners. */
  WarmupCluster withReplicas(int replicas);

  /**
   * Returns a view for one check of a gate. In it, {@link #residency} and {@link #held} may leave
   * the blocks of a few absent owners to the origin, until {@link #originIsAway} is called.
   */
  WarmupCluster forGate();

  /** Whether the origin of a path has an outage, in which readers get the last known names. */
  boolean servesKnownNames(String path);

  /** Tells a {@link #forGate} view that the origin did not list the path. */
  void originIsAway();

  /** Returns the owners whose blocks a {@link #forGate} view has left to the origin so far. */
  List<String> excused();

  /**
   * Asks the bucket for one page of the paths that begin with a prefix, in UTF-8 byte order. The
   * metadata cache keeps the page. It may be empty and yet not the last, because objects whose
   * names end with a slash are left out.
   *
   * @param query has paths for names, and no delimiter or a slash
   */
  ListPage list(ListPage.Query query, ReadScope scope) throws ReadException;

  /**
   * Returns a page as {@link #list} does without a delimiter, but from the metadata cache, however
   * old it is. The bucket is asked only if the cache does not know how the page begins.
   */
  ListPage listKnown(String prefix, String startAfter, ReadScope scope) throws ReadException;

  /**
   * Finds the current version of a path, and fetches no bytes. An object without a version cannot
   * be stored.
   *
   * @param listedEtag the ETag that the bucket has just listed; the answer is not older than that
   * @throws ReadException of kind NOT_FOUND when the object is gone
   */
  OpenObject stat(String path, String listedEtag, ReadScope scope) throws ReadException;

  /**
   * Reads an object as any reader does, and compares its bytes with the bucket's checksum of the
   * whole object. This alone ignores the scope's deadline.
   */
  WarmupResult compare(String path, ReadScope scope) throws ReadException;

  /**
   * Says whether the bytes of an object match the hash that is its identity. The cluster computes
   * that once, and rejects an object that differs. Like {@link #compare}, it ignores the deadline.
   *
   * @param mayCompute if false, an object that nobody has compared yet is REFUSED
   */
  WarmupResult checkHash(ListPage.Entry entry, boolean mayCompute, ReadScope scope)
      throws ReadException;

  /** Whether hashes name the objects of a path's volume. */
  boolean hasHashes(String path);

  /** Returns why the cluster no longer serves an object; null when it does. */
  @Nullable String rejection(ListPage.Entry entry);

  /** Returns the first owner of a block. */
  String owner(Version version, int block);

  /** Returns the blocks of a version that all of their owners have now. */
  BitSet residency(Version version, ReadScope scope) throws ReadException;

  /**
   * Has the first owner fetch blocks, and the other owners copy them. The blocks become the last to
   * be evicted, even if they were resident already.
   *
   * @return a result for each block whose fill ended; the others count as failed
   * @throws ReadException when the member cannot be asked at all
   */
  List<FillResult> fill(String member, Version version, List<Integer> blocks, ReadScope scope)
      throws ReadException;

  /** Has the owners of a version's blocks keep them. The outcome is NO_SPACE if one refuses. */
  WarmupResult pin(Version version, ReadScope scope) throws ReadException;

  /**
   * Lets all members evict a version's blocks again.
   *
   * @return the members that are away, and so may still have pins
   * @throws ReadException when a member did not answer; all others have released their pins
   */
  List<String> unpin(Version version, ReadScope scope) throws ReadException;

  /** Returns the room on disk that a version takes, by owner. */
  Map<String, Long> needs(Version version);

  /** Returns {@link #needs} without the blocks that their owners have pinned already. */
  Map<String, Long> needsToPin(Version version, ReadScope scope) throws ReadException;

  /**
   * Returns the room on disk that a member has for a set. What can be evicted counts as room. The
   * reply also says how many bytes the member fills at once.
   *
   * @param reservedBytes what other sets need in the whole cluster; the member's share is deducted
   */
  RoomReply room(String member, WarmSet set, long reservedBytes, ReadScope scope)
      throws ReadException;

  /**
   * Returns the version of a small object as its listing names it. Small objects go to {@link
   * #held} and {@link #fillObjects} in batches, and need no {@link #stat}.
   *
   * @return null when the object is empty or larger than a block, or the listing names no version
   */
  @Nullable Version listed(ListPage.Entry entry);

  /** Returns the positions in the list of those small objects that all of their owners have now. */
  BitSet held(String member, List<Version> versions, ReadScope scope) throws ReadException;

  /**
   * Does what {@link #fill} does, for small objects with the same first owner.
   *
   * @return one result for each object, in order; it has no version if the object needs a stat
   * @throws ReadException when the member cannot be asked at all
   */
  List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope)
      throws ReadException;
}
