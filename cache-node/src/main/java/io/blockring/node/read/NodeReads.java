package io.blockring.node.read;

import io.blockring.client.memory.MemoryTier;
import io.blockring.client.namespace.BlockRange;
import io.blockring.client.namespace.Version;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadLog;
import io.blockring.client.read.ReadPath;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Tier;
import io.blockring.node.fill.Fills;
import io.blockring.node.store.BlockStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Where the readers of this node look, in order: its SSDs, its memory, the members that own the
 * block, and last a fill by this node itself. What they get from other members stays as a local
 * copy.
 */
public final class NodeReads implements BlockSource {
  private final MountTable mounts;
  private final BlockStore store;
  private final BlockTiers tiers;
  private final MemoryTier memory;
  private final Fills fills;
  private final LocalCopies copies;
  private final ReadLog log = new ReadLog();
  private final Tier ssd;
  private final List<Tier> path;

  /** A fill that asks the members ahead of this node first. */
  private final Tier fillAsOwner;

  /** A fill when those members were asked in vain. */
  private final Tier fillAlone;

  public NodeReads(
      MountTable mounts,
      BlockStore store,
      MemoryTier memory,
      BlockTiers tiers,
      Fills fills,
      LocalCopies copies) {
    this.memory = memory;
    this.fills = fills;
    this.copies = copies;
    this.mounts = mounts;
    this.store = store;
    this.tiers = tiers;
    StoreSource ownDisks = new StoreSource(store, fills::tierOfResident);
    this.ssd = new Tier("own SSD", ownDisks);
    this.path = List.of(ssd, new Tier("memory", this::readBeyondSsd));
    this.fillAsOwner = new Tier("own fill", fills.asSource(ownDisks, Kind.READ));
    this.fillAlone = new Tier("own fill", fills.asSource(ownDisks, Kind.FILL));
  }

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    Version version = range.version();
    List<Tier> tiers = mounts.isBypassed(version) ? mounts.of(version).buckets() : path;
    long begun = System.nanoTime();
    Answer answer = ReadPath.read(tiers, range, sink, scope);
    log.ended(scope, begun, range, answer instanceof Answer.Complete ? null : answer);
    return answer;
  }

  private Answer readBeyondSsd(BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    Answer answer = memory.read(this::fetch, range, sink, scope);
    if (answer instanceof Answer.Complete
        && isCopied(scope)
        && !fills.isRunning(range.key())
        && !store.contains(range.key())
        && !tiers.isOwner(range)) {
      copies.onRead(range);
    }
    return answer;
  }

  /** Background work, such as a mirror's, leaves no copies. */
  private boolean isCopied(ReadScope scope) {
    return scope.trafficClass().isForReader() && store.keepsCopies();
  }

  /** What memory lacks. A block that this node should keep, and can, arrives on its disks. */
  private Answer fetch(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    if (store.isWritable() && tiers.isOwner(range)) {
      return ReadPath.read(List.of(fillAsOwner), range, sink, scope);
    }
    List<Tier> path = new ArrayList<>();
    if (range.length() == range.blockLength() && isCopied(scope) && !store.contains(range.key())) {
      path.add(new Tier("local copy", fills::copy));
      path.add(ssd); // A reader that lags behind the copy gets the rest from here.
    }
    path.addAll(tiers.fillers(range));
    path.add(fillAlone);
    return ReadPath.read(path, range, sink, scope);
  }
}
