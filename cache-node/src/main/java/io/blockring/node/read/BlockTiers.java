package io.blockring.node.read;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadPath;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import io.blockring.node.read.fill.FillTiers;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where this node looks for a block that its disks lack, and whom it asks for what. A member that
 * is asked to {@code fill} looks at its own disks, peeks at others and reads the bucket; it asks
 * nobody to fill. A member that is peeked at sends what it has stored. So no two members ever wait
 * for each other.
 */
public final class BlockTiers implements FillTiers {
  /** How many members are asked to fill a block before this node does. */
  private static final int MAX_FILLERS = 3;

  /** A file may be renamed again, or its folder, before its blocks have followed. */
  private static final int MAX_SOURCES = 3;

  private static final Duration COMMIT_WAIT = Duration.ofSeconds(3);
  private static final Backoff PEEK_PAUSES =
      Backoff.exact(Duration.ofMillis(50), Duration.ofMillis(200));

  private final Routes routes;
  private final PeerClient peers;
  private final VolumeTable volumes;
  private final BlockStore store;
  private final StoreSource ownDisks;

  /** The hash of a block names its slot. A full cache would turn the newest questions away. */
  private final @Nullable Asked[] asked = new Asked[16_384];

  private record Asked(BlockKey key, String member) {}

  /** The earlier names of renamed versions, the latest first. */
  private final Cache<Version, List<Version>> sources =
      Caches.expiring(20_000, Duration.ofHours(1));

  /** The ends of the writes that have just sent a block here, by the block's placement hash. */
  private final Cache<Long, CompletableFuture<?>> commits =
      Caches.expiring(20_000, Duration.ofSeconds(15));

  /** A version whose reader has waited for a commit in vain is older than the running write. */
  private final Set<Version> older = Caches.latest(20_000, Duration.ofHours(1));

  /** The versions that were just saved, whose owners may still be naming their blocks. */
  private final Set<Version> justSaved = Caches.latest(20_000, Duration.ofSeconds(10));

  public BlockTiers(
      Routes routes, PeerClient peers, VolumeTable volumes, BlockStore store, ByteBudget budget) {
    this.routes = routes;
    this.peers = peers;
    this.volumes = volumes;
    this.store = store;
    this.ownDisks = new StoreSource(store, budget);
  }

  /**
   * Returns the members that should fill a block before this node does: those ahead of it in the
   * block's order. A node whose store takes no blocks also asks those behind it, because otherwise
   * each read would cost a request to the origin.
   */
  @Override
  public List<Tier> fillers(BlockRange block) {
    if (volumes.isBypassed(block.version()) || (isFirst(block) && store.isWritable())) {
      return List.of();
    }
    int replicas = volumes.replicasOf(block.version());
    List<Routes.Member> order = routes.candidates(block.placementHash(), replicas);
    List<Routes.Member> ahead = new ArrayList<>();
    for (Routes.Member member : order) {
      if (!member.isSelf()) {
        ahead.add(member);
      } else if (store.isWritable()) {
        break;
      }
    }
    ahead.removeIf(member -> !peers.isWorthAFill(member, block));
    if (ahead.isEmpty()) {
      return List.of();
    }
    List<Tier> tiers = new ArrayList<>();
    if (replicas > 1) {
      // Any owner may have it: the nearest and idlest is looked at before the first is asked to
      // fill.
      List<Routes.Member> owners = order.subList(0, Math.min(replicas, order.size()));
      Routes.Member nearest = peers.inOrder(owners, replicas, block).getFirst();
      if (!nearest.isSelf() && !nearest.equals(ahead.getFirst())) {
        tiers.addAll(members(List.of(nearest), Kind.PEEK));
      }
    }
    List<Routes.Member> fillers = peers.inOrder(ahead, 1, block);
    int count = Math.min(Math.max(MAX_FILLERS, replicas + 1), fillers.size());
    tiers.addAll(members(fillers.subList(0, count), Kind.FILL));
    return List.copyOf(tiers);
  }

  /**
   * Returns this node's disks (another fill may have ended meanwhile), then the other and the
   * previous owners, then the origins.
   */
  @Override
  public List<Tier> own(BlockRange block) {
    asked[slotOf(block.key())] = null;
    Volume volume = volumes.of(block.version());
    if (volumes.isBypassed(block.version())) {
      return volumes.originTiers(block.version());
    }
    List<Tier> tiers = new ArrayList<>();
    tiers.add(new Tier("own SSD", this::readOwnDisks));
    List<Routes.Member> others = new ArrayList<>(routes.previousOwners(block.placementHash()));
    // The only owner needs no walk of the ring.
    if (volumes.replicasOf(block.version()) > 1 || !isFirst(block)) {
      others.addAll(0, owners(block));
    }
    Set<String> seen = new HashSet<>();
    others.removeIf(member -> member.isSelf() || !seen.add(member.id()));
    if (volume.health().outage() == null) { // In an outage even a slow member beats the bucket.
      others.removeIf(member -> !peers.isWorthAPeek(member, block));
    }
    tiers.addAll(members(others, Kind.PEEK));
    // A fill does not store what this node's own disks deliver, so it asks this node's port.
    tiers.addAll(sourceTiers(block, false));
    tiers.addAll(volume.tiers());
    return tiers;
  }

  /**
   * A save does not wait for the cache, so its first reader may come before the block has its key.
   */
  public void expectCommit(long placementHash, CompletableFuture<?> ended) {
    commits.put(placementHash, ended);
  }

  private Answer readOwnDisks(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    awaitCommit(range);
    return ownDisks.readIfWorthWaiting(range, sink, scope);
  }

  /** Waits up to 3 s for the key of a block that a write has just sent here. */
  public void awaitCommit(BlockRange range) {
    CompletableFuture<?> commit = commits.getIfPresent(range.placementHash());
    if (commit != null
        && !older.contains(range.version())
        && !commit
            .thenApply(_ -> true)
            .completeOnTimeout(false, COMMIT_WAIT.toMillis(), TimeUnit.MILLISECONDS)
            .join()) {
      older.add(range.version());
    }
  }

  /** Notes the end of a save. After a rename, its blocks are awaited as after a commit. */
  public void saved(Version version) {
    justSaved.add(version);
  }

  /** Notes that a version has the bytes of another, whose owners then come before the origin. */
  public void copied(Version source, Version copy) {
    sources.put(
        copy,
        Stream.concat(Stream.of(source), sources.asMap().getOrDefault(source, List.of()).stream())
            .limit(MAX_SOURCES)
            .toList());
  }

  /**
   * Reads a block of a {@linkplain #copied copy} from what the owners of its sources have stored.
   */
  public Answer readSources(BlockRange block, ByteSink sink, ReadScope scope) throws IOException {
    return ReadPath.read(sourceTiers(block, true), block, sink, scope);
  }

  private Answer readAs(
      Version source, BlockSource stored, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    BlockRange old = new BlockRange(source, range.blockIndex(), range.offset(), range.length());
    long waitMillis = Math.min(COMMIT_WAIT.toMillis(), scope.remainingMillis() / 2);
    Retry retry = new Retry(PEEK_PAUSES).until(System.nanoTime() + waitMillis * 1_000_000);
    Answer answer;
    do {
      answer = stored.read(old, sink, scope);
    } while (answer instanceof Answer.Absent
        && justSaved.contains(source)
        && retry.pause(Duration.ZERO));
    return answer instanceof Answer.Changed gone ? new Answer.Failed(gone.reason()) : answer;
  }

  private List<Tier> sourceTiers(BlockRange block, boolean readsOwnDisks) {
    List<Tier> tiers = new ArrayList<>();
    for (Version source : sources.asMap().getOrDefault(block.version(), List.of())) {
      for (Routes.Member owner : owners(BlockRange.whole(source, block.blockIndex()))) {
        BlockSource stored =
            owner.isSelf() && readsOwnDisks
                ? ownDisks::readIfWorthWaiting
                : peers.tiers(List.of(owner), Kind.PEEK, routes).getFirst().source();
        tiers.add(
            new Tier(
                owner.id(), (range, sink, scope) -> readAs(source, stored, range, sink, scope)));
      }
    }
    return tiers;
  }

  /** The member that is asked for a block now, or that sent it recently; else null. */
  public @Nullable String askedFor(BlockKey key) {
    Asked last = asked[slotOf(key)];
    return last != null && last.key.equals(key) ? last.member : null;
  }

  private int slotOf(BlockKey key) {
    return Math.floorMod(key.hashCode(), asked.length);
  }

  private List<Tier> members(List<Routes.Member> members, Kind kind) {
    return peers.tiers(members, kind, routes).stream().map(this::remembered).toList();
  }

  private Tier remembered(Tier member) {
    return new Tier(
        member.name(),
        (range, sink, scope) -> {
          asked[slotOf(range.key())] = new Asked(range.key(), member.name());
          Answer answer = member.source().read(range, sink, scope);
          if (!(answer instanceof Answer.Complete)) {
            asked[slotOf(range.key())] = null;
          }
          return answer;
        });
  }

  @Override
  public boolean isFirst(BlockRange block) {
    return routes.isFirst(block.placementHash(), volumes.replicasOf(block.version()));
  }

  /** Passes a hint on to the block's first owner, which is another member. */
  Hint hintFirst(BlockRange block, ReadScope scope) {
    return peers.hintAll(List.of(block), this::owners, scope).getFirst();
  }

  /** Reads what the block's owners have stored. Causes no fill. */
  public Answer peekAtOwners(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    List<Routes.Member> others = owners(range).stream().filter(owner -> !owner.isSelf()).toList();
    return ReadPath.read(
        peers.tiers(peers.inOrder(others, others.size(), range), Kind.PEEK, routes),
        range,
        sink,
        scope);
  }

  @Override
  public boolean isOwner(BlockRange block) {
    return isFirst(block)
        || (volumes.replicasOf(block.version()) > 1
            && owners(block).stream().anyMatch(Routes.Member::isSelf));
  }

  /** Returns as many owners as the volume has replicas. The first one fills. */
  private List<Routes.Member> owners(BlockRange block) {
    return routes.owners(block.placementHash(), volumes.replicasOf(block.version()));
  }
}
