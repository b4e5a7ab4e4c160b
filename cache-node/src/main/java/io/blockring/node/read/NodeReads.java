package io.blockring.node.read;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadPath;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Tier;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where the readers of this node look, in order: its SSDs, its memory, the members that own the
 * block, and last a fill by this node itself. What they get from other members stays as a local
 * copy.
 */
public final class NodeReads implements BlockSource {
  private final VolumeTable volumes;
  private final BlockStore store;
  private final BlockTiers tiers;
  private final Fills fills;
  private final LocalCopies copies;

  private final StoreSource ownDisks;
  private final ReadLog log = new ReadLog();
  private final List<Tier> copying;
  private final Tier remembered;
  private final List<Tier> path;

  /** A fill that asks the members ahead of this node first. */
  private final Tier fillAsOwner;

  /** A fill that asks no member, for use when those members have failed. */
  private final Tier fillAlone;

  public NodeReads(
      VolumeTable volumes,
      BlockStore store,
      MemoryTier memory,
      BlockTiers tiers,
      Fills fills,
      LocalCopies copies,
      ByteBudget budget) {
    this.fills = fills;
    this.copies = copies;
    this.volumes = volumes;
    this.store = store;
    this.tiers = tiers;
    this.ownDisks = new StoreSource(store, budget, fills::tierOfResident);
    Tier ssd = new Tier("own SSD", ownDisks);
    this.remembered =
        new Tier("memory", (range, sink, scope) -> memory.read(this::fetch, range, sink, scope));
    this.path = List.of(ssd, new Tier("cluster", this::readBeyondSsd));
    // A reader that lags behind the copy gets the rest from the SSD.
    this.copying = List.of(new Tier("local copy", fills::copy), ssd, remembered);
    this.fillAsOwner = new Tier("own fill", fills.asSource(ownDisks, Kind.READ));
    this.fillAlone = new Tier("own fill", fills.asSource(ownDisks, Kind.FILL));
  }

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    Version version = range.version();
    List<Tier> tiers = volumes.isBypassed(version) ? volumes.originTiers(version) : path;
    return ReadPath.read(tiers, range, sink, scope);
  }

  @Override
  public boolean isResident(BlockKey key) {
    return store.contains(key);
  }

  @Override
  public Hint hint(BlockRange block, ReadScope scope) {
    if (volumes.isBypassed(block.version())) {
      return Hint.TAKEN;
    }
    return tiers.isFirst(block) ? fills.hint(block, scope) : tiers.hintFirst(block, scope);
  }

  /** A block that will be stored here arrives in its fill's buffer, and needs no second one. */
  @Override
  public @Nullable Prefetch prefetch(BlockRange range, ReadScope scope) {
    if (volumes.isBypassed(range.version())) {
      return null;
    }
    BlockLease lease = StoreSource.lease(store, range);
    if (lease != null) {
      return ownDisks.prefetch(lease, range, scope);
    }
    boolean isCopied = shouldCopy(range, scope);
    boolean isKept = isCopied ? range.length() == range.blockLength() : tiers.isOwner(range);
    Prefetch fill = isKept ? fills.prefetch(range, scope) : null;
    if (fill == null) {
      return null;
    }
    return new Prefetch() {
      @Override
      public Answer copyTo(ByteSink sink, ReadScope reader) throws IOException {
        long begun = System.nanoTime();
        Answer answer = fill.copyTo(sink, reader);
        if (!(answer instanceof Answer.Absent)) {
          ended(range, isCopied, answer, begun, scope);
        }
        return answer;
      }

      @Override
      public void close() {
        fill.close();
      }
    };
  }

  private Answer readBeyondSsd(BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    long begun = System.nanoTime();
    boolean isCopied = shouldCopy(range, scope);
    boolean isWhole = range.length() == range.blockLength();
    Answer answer =
        isCopied && isWhole
            ? ReadPath.read(copying, range, sink, scope)
            : remembered.source().read(range, sink, scope);
    ended(range, isCopied, answer, begun, scope);
    return answer;
  }

  /** Logs a read, and has the copy made later that could not be made on the way. */
  private void ended(
      BlockRange range, boolean isCopied, Answer answer, long begunNanos, ReadScope scope) {
    boolean isComplete = answer instanceof Answer.Complete;
    if (isComplete && isCopied && !fills.isRunning(range.key()) && !store.contains(range.key())) {
      copies.onRead(range);
    }
    log.ended(scope, begunNanos, range, isComplete ? null : answer);
  }

  /** Background work, such as a mirror's, leaves no copies. */
  private boolean shouldCopy(BlockRange range, ReadScope scope) {
    return scope.trafficClass().isForReader()
        && store.keepsCopies()
        && !store.contains(range.key())
        && !tiers.isOwner(range);
  }

  /**
   * Fetches what the memory tier lacks. A block that this node should keep, and can, arrives on its
   * disks.
   */
  private Answer fetch(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    if (store.isWritable() && tiers.isOwner(range)) {
      return ReadPath.read(List.of(fillAsOwner), range, sink, scope);
    }
    List<Tier> path = new ArrayList<>(tiers.fillers(range));
    path.add(fillAlone);
    return ReadPath.read(path, range, sink, scope);
  }
}
