package io.blockring.warmup;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.WarmSet;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a warm-up needs of a cluster. Calls block, come from many virtual threads at once, keep to
 * the scope's deadline and may be interrupted. Paths are names like {@code /models/sd/unet}; a
 * warm-up only passes them on.
 */
public interface WarmupCluster {

  /**
   * The same cluster, in which at least this many members keep each block: the next candidates copy
   * it from its owner. Every method is then about all of them.
   */
  default WarmupCluster withReplicas(int replicas) {
    return this;
  }

  /**
   * One page of paths that begin with a prefix, in UTF-8 byte order, without folding.
   *
   * @param startAfter paths after this one only; empty for the first page
   */
  ListPage list(String prefix, String startAfter, ReadScope scope) throws ReadException;

  /**
   * Which version of a path is current; a null version cannot be stored. Brings nothing in.
   *
   * @param listedEtag as the bucket has just listed it: the answer is not older than that
   * @throws ReadException of kind NOT_FOUND when it is gone
   */
  OpenObject stat(String path, String listedEtag, ReadScope scope) throws ReadException;

  /**
   * Reads an object as any reader gets it, and compares its bytes with the checksum that the bucket
   * keeps of the whole object. Takes as long as it takes, whatever the scope's deadline.
   */
  Comparison compare(String path, ReadScope scope) throws ReadException;

  /**
   * How a comparison ended.
   *
   * @param hasChecksum whether the bucket has one
   * @param difference both checksums, for people; empty when they are the same
   */
  record Comparison(boolean hasChecksum, String difference) {}

  /** The member that owns this block now. Cheap: asks nobody. */
  String owner(Version version, int block);

  /**
   * Has a member bring in blocks that it owns. They become the last that it evicts, as with {@link
   * #fillObjects}, also when they were there.
   *
   * @return a result for each block that came to an end; the others count as failed
   * @throws ReadException when the member cannot be asked at all
   */
  List<FillResult> fill(String member, Version version, List<Integer> blocks, ReadScope scope)
      throws ReadException;

  /** The blocks of a version that their present owners have now. Never fills. */
  BitSet residency(Version version, ReadScope scope) throws ReadException;

  /**
   * Has the owners of a version's blocks keep them, whatever is read.
   *
   * @return why some are not pinned, for people; empty when all are
   */
  String pin(Version version, ReadScope scope) throws ReadException;

  /**
   * Lets everybody evict a version's blocks again.
   *
   * @return who was away and may still have some pinned, for people; empty when nobody was
   * @throws ReadException when somebody did not answer; all others have let go
   */
  String unpin(Version version, ReadScope scope) throws ReadException;

  /** The room on disk that a version takes, by owner. Cheap: asks nobody. */
  Map<String, Long> needs(Version version);

  /** The same without the blocks that their owners have pinned already. */
  Map<String, Long> needsToPin(Version version, ReadScope scope) throws ReadException;

  /**
   * The room on disk that a member has for a set. What can be evicted counts as room.
   *
   * @param reservedBytes of other sets in the whole cluster; the member's share of them is no room
   */
  long room(String member, WarmSet set, long reservedBytes, ReadScope scope) throws ReadException;

  /**
   * The version that a listing names, by its ETag. A bucket that names versions otherwise says so
   * when the object is brought in.
   *
   * @return null when the object is not to be brought in by {@link #fillObjects}: it is empty,
   *     larger than a block, or the listing has no strong ETag
   */
  default @Nullable Version listed(ListPage.Entry entry) {
    return null;
  }

  /**
   * Has a member bring in objects whose only block it owns.
   *
   * @param listed see {@link #listed}
   * @return one for each, in their order; without a version when the object must be opened to learn
   *     what it is
   * @throws ReadException when the member cannot be asked at all
   */
  default List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope)
      throws ReadException {
    throw new UnsupportedOperationException("nothing was listed");
  }

  /** The places in the list of those versions, of one block each, that a member has. */
  default BitSet held(String member, List<Version> versions, ReadScope scope) throws ReadException {
    throw new UnsupportedOperationException("nothing was listed");
  }
}
