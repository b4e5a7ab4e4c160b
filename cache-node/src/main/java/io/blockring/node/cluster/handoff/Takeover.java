package io.blockring.node.cluster.handoff;

import static io.blockring.client.cluster.ControlWire.key;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.handoff.Targets.Volumes;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlockOfferReply.Outcome;
import io.blockring.wire.v1.OfferedBlock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.roaringbitmap.RoaringBitmap;

/**
 * The receiving end of a handoff. It reads each offered block that this node should have and lacks
 * from the previous owner's block port. It asks nobody else, so requests cannot loop, and it has a
 * lower priority than readers. Safe for many threads; calls block.
 */
public final class Takeover {
  /** The most blocks that one offer may name. */
  static final int MAX_BLOCKS = 256;

  /** This many offers are worked on concurrently. The others wait in order. */
  private static final int MAX_CONCURRENT = 8;

  /** An offer waits for at most a third of its time, so that it has time left to take blocks. */
  private static final int WAITING_PART = 3;

  private static final long PAUSE_MILLIS = 10;

  /** Reads a block from its previous owner. */
  @FunctionalInterface
  public interface HeldReads {
    /** Reads all of a block, as {@link io.blockring.client.peer.PeerClient#readHeld}. */
    Answer read(
        Routes.Member previousOwner, BlockKey key, int length, ByteSink sink, ReadScope scope)
        throws IOException;
  }

  private final Cluster cluster;
  private final BlockStore store;
  private final Volumes volumes;
  private final HeldReads previousOwners;
  private final BlockCopier copier;
  private final LongAdder takenBytes;
  private final Duration timeout;
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT, true);

  /** The blocks that are being copied. Several members may offer one, but it is read once. */
  private final Set<BlockKey> arriving = ConcurrentHashMap.newKeySet();

  /**
   * @param volumes the volumes of this node
   * @param timeout the time for one offer, which must be shorter than its sender waits
   */
  public Takeover(
      Cluster cluster,
      BlockStore store,
      Supplier<List<VolumeInfo>> volumes,
      HeldReads previousOwners,
      ByteBudget budget,
      LongAdder takenBytes,
      Duration timeout) {
    this.cluster = cluster;
    this.store = store;
    this.volumes = new Volumes(volumes);
    this.previousOwners = previousOwners;
    this.copier = new BlockCopier(store, budget);
    this.takenBytes = takenBytes;
    this.timeout = timeout;
  }

  /**
   * Takes the blocks that this node owns and lacks.
   *
   * @throws IllegalArgumentException when there are too many blocks, or the sender is unknown
   */
  public BlockOfferReply take(String fromMember, List<OfferedBlock> blocks) {
    if (blocks.size() > MAX_BLOCKS) {
      throw new IllegalArgumentException(
          blocks.size() + " blocks in one offer, at most " + MAX_BLOCKS);
    }
    for (OfferedBlock block : blocks) {
      if (block.getLength() <= 0 || block.getIndex() < 0) {
        throw new IllegalArgumentException(
            "block " + block.getIndex() + " with " + block.getLength() + " bytes");
      }
    }
    Member giver = cluster.view().member(fromMember).filter(Member::isAsked).orElse(null);
    if (giver == null) {
      throw new IllegalArgumentException("no member '" + fromMember + "' to take from");
    }
    Offer offer = new Offer(giver.route());
    try {
      offer.take(blocks);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    while (offer.reply.getOutcomesCount() < blocks.size()) {
      offer.reply.addOutcomes(offer.no(Outcome.FAILED, "no time was left for it"));
    }
    return offer.reply.build();
  }

  /** One offer while it is worked on. */
  private final class Offer {
    private final Routes.Member previousOwner;
    private final ReadScope scope = ReadScope.of(TrafficClass.REPAIR, timeout);
    private final BlockOfferReply.Builder reply = BlockOfferReply.newBuilder();
    private final RoaringBitmap forOthers = new RoaringBitmap(); // The slots of absent owners.

    Offer(Routes.Member previousOwner) {
      this.previousOwner = previousOwner;
    }

    void take(List<OfferedBlock> blocks) throws InterruptedException {
      long wait = scope.remainingMillis() / WAITING_PART;
      if (!permits.tryAcquire(wait, TimeUnit.MILLISECONDS)) {
        reply.setReason("%d other offers were worked on for %d ms".formatted(MAX_CONCURRENT, wait));
        return;
      }
      try {
        while (reply.getOutcomesCount() < blocks.size() && !scope.isExpired()) {
          reply.addOutcomes(take(blocks.get(reply.getOutcomesCount())));
        }
      } finally {
        permits.release();
        if (!forOthers.isEmpty()) {
          cluster.hold(forOthers);
        }
      }
    }

    private Outcome take(OfferedBlock block) throws InterruptedException {
      VolumeInfo volume = volumes.of(block.getVolume());
      if (volume == null) {
        return no(Outcome.REFUSED, "block " + key(block) + " is of a volume that is not here");
      }
      ClusterView view = cluster.view();
      if (!Targets.isOwn(view, block.getPlacementHash(), volume.replicas())) {
        return no(
            Outcome.NOT_MINE, "block " + key(block) + ": by this node's ring it has another owner");
      }
      Outcome outcome = bringIn(block, volume.id());
      int slot = view.ring().slotOf(block.getPlacementHash());
      if (!Targets.ownsSlot(view, slot, volume.replicas())) {
        forOthers.add(slot);
      }
      boolean takesPin = HandoffWalk.isThere(outcome) && block.getPinned();
      return takesPin ? pin(block, volume.id(), outcome) : outcome;
    }

    private Outcome bringIn(OfferedBlock block, VolumeId volume) throws InterruptedException {
      while (!arriving.add(key(block))) {
        if (scope.isExpired()) {
          return no(Outcome.FAILED, "block " + key(block) + " is on its way from another member");
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
      try {
        Outcome outcome = store.contains(key(block)) ? Outcome.HAD : move(block, volume);
        // The previous owner relies on this node from now on, even for a copy that came meanwhile.
        store.setCopy(key(block), false);
        return outcome;
      } finally {
        arriving.remove(key(block));
      }
    }

    private Outcome pin(OfferedBlock block, VolumeId volume, Outcome outcome) {
      var pinned = store.keep(KeepAction.PIN, key(block), volume);
      return pinned.done() > 0 ? outcome : no(Outcome.REFUSED, pinned.reason());
    }

    private Outcome move(OfferedBlock block, VolumeId volume) throws InterruptedException {
      BlockKey key = key(block);
      if (block.getPinned() && store.roomFor(Set.of(volume), true) == 0) {
        return no(Outcome.REFUSED, "an owner has no room for pins"); // It would only evict others.
      }
      var wanted = new BlockCopier.Block(key, volume, block.getPlacementHash(), block.getLength());
      BlockCopier.Result copy =
          copier.copyOwned(
              wanted,
              sink -> previousOwners.read(previousOwner, key, block.getLength(), sink, scope),
              scope);
      return switch (copy.outcome()) {
        case STORED -> {
          takenBytes.add(block.getLength());
          yield Outcome.MOVED;
        }
        case HAD -> Outcome.HAD;
        case BUSY, MISSING -> no(Outcome.FAILED, copy.reason());
        case REFUSED -> no(Outcome.REFUSED, copy.reason());
      };
    }

    private Outcome no(Outcome outcome, String why) {
      reply.setReason(reply.getReason().isEmpty() ? why : reply.getReason());
      return outcome;
    }
  }
}
