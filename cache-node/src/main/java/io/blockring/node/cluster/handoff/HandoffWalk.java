package io.blockring.node.cluster.handoff;

import static io.blockring.client.cluster.ControlWire.key;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockWalk;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlockOfferReply.Outcome;
import io.blockring.wire.v1.OfferedBlock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.roaringbitmap.RoaringBitmap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One walk over this node's store. It offers each block that another member should have, and waits
 * until all offers are answered. Each batch uses the view of its moment. One thread walks, and each
 * offer has a thread of its own.
 */
final class HandoffWalk {
  private static final Logger LOG = LoggerFactory.getLogger(HandoffWalk.class);
  private static final int BATCH_BLOCKS = Takeover.MAX_BLOCKS;
  private static final long BATCH_BYTES = 16L << 20;

  /** An offer moves its blocks one after the other, and is counted on for this rate. */
  private static final long OFFER_BYTES_PER_SECOND = 384L << 20;

  private static final int MIN_CONCURRENT_OFFERS = 4;
  private static final int MAX_CONCURRENT_OFFERS = 32;

  /**
   * @param isWhole whether the walk has seen every block
   * @param isWorthRetrying whether another walk may find a taker for what is left
   * @param handedOver the held slots without those in which blocks were left behind
   */
  record Result(boolean isWhole, boolean isWorthRetrying, RoaringBitmap handedOver) {}

  private final Handoff handoff;
  private final Handoff.Account account;
  private final RoaringBitmap held;
  private final long epoch;
  private final Map<String, Batch> batches = new HashMap<>();

  /** Its limit holds for all members together. */
  private final BoundedThreads offers;

  /** Members whose offer failed. This walk does not ask them again. */
  private final Set<String> failing = ConcurrentHashMap.newKeySet();

  /**
   * For each block on offer, how many owners have yet to confirm it. A failure removes the block.
   */
  private final Map<BlockKey, Integer> unconfirmed = new ConcurrentHashMap<>();

  /** The slots of the blocks that are left. */
  @GuardedBy("leftSlots")
  private final RoaringBitmap leftSlots = new RoaringBitmap();

  private volatile boolean isAnyRetriable;

  private record Batch(Member target, List<OfferedBlock> blocks) {
    long bytes() {
      return blocks.stream().mapToLong(OfferedBlock::getLength).sum();
    }
  }

  /**
   * @param held slots that this node may have blocks of and does not own
   */
  HandoffWalk(Handoff handoff, Handoff.Account account, RoaringBitmap held) {
    this.account = account;
    this.handoff = handoff;
    this.held = held;
    this.epoch = handoff.view().epoch();
    long needed = Math.ceilDiv((long) handoff.bytesPerSecond(), OFFER_BYTES_PER_SECOND);
    this.offers =
        new BoundedThreads(Math.clamp(needed, MIN_CONCURRENT_OFFERS, MAX_CONCURRENT_OFFERS));
  }

  /** Offers the blocks. Returns early when the walk is stopped. */
  Result run() throws InterruptedException {
    account.beginWalk();
    BlockWalk blocks = handoff.walk(false, this::isDue);
    try (offers) {
      for (var one = blocks.next(); one != null && !handoff.isStopped(); one = blocks.next()) {
        if (!one.isCopy()) {
          offer(one);
        }
      }
      for (Batch batch : batches.values()) {
        send(batch);
      }
      offers.join();
    }
    boolean isWhole = blocks.hasReadAll();
    account.explain(isWhole ? "" : "a disk cannot be read");
    synchronized (leftSlots) {
      return new Result(isWhole, isAnyRetriable || !isWhole, RoaringBitmap.andNot(held, leftSlots));
    }
  }

  private void offer(BlockWalk.KeptBlock block) throws InterruptedException {
    ClusterView view = handoff.view();
    long hash = block.home().placementHash();
    int slot = view.ring().slotOf(hash);
    int replicas = handoff.volumes.replicasOf(block.home().volume());
    if (!isDue(view, slot, replicas)) {
      return;
    }
    List<String> owners = Targets.owners(view.ring(), slot, replicas);
    List<Member> targets = Targets.of(view, hash, replicas);
    int others = owners.size() - (owners.contains(view.selfId()) ? 1 : 0);
    OfferedBlock offered = offered(block);
    if (targets.isEmpty() ? others > 0 : targets.size() < others && !Targets.isLeaving(view)) {
      left(offered, true, "an owner of block " + block.key() + " is away");
    } else if (!targets.isEmpty()) {
      unconfirmed.put(block.key(), targets.size());
    }
    for (Member target : targets) {
      if (failing.contains(target.id())) {
        left(offered, true, "");
      } else {
        add(offered, target);
      }
    }
  }

  /**
   * A block is offered only if this node holds its slot, the slot has a new owner, or this node is
   * leaving. So what was handed over long ago is not offered again. The only owner offers nothing.
   */
  private boolean isDue(ClusterView view, int slot, int replicas) {
    if (replicas == 1 && Targets.ownsSlot(view, slot, 1)) {
      return false;
    }
    return held.contains(slot)
        || handoff.hasNewOwner(view.ring(), slot, replicas)
        || Targets.isLeaving(view);
  }

  private static OfferedBlock offered(BlockWalk.KeptBlock block) {
    return ControlWire.offered(block.key())
        .setLength(block.length())
        .setPlacementHash(block.home().placementHash())
        .setVolume(block.home().volume())
        .build();
  }

  private void add(OfferedBlock block, Member target) throws InterruptedException {
    Batch batch = batches.computeIfAbsent(target.id(), id -> new Batch(target, new ArrayList<>()));
    batch.blocks.add(block);

    if (batch.blocks.size() == BATCH_BLOCKS || batch.bytes() >= BATCH_BYTES) {
      batches.remove(target.id());
      send(batch);
    }
  }

  private void send(Batch batch) throws InterruptedException {
    handoff.throttle(batch.bytes());
    offers.submit(() -> {
      long moved = 0;
      try {
        moved = settle(batch);
      } catch (ControlException | RuntimeException e) {
        if (e instanceof RuntimeException) {
          LOG.error("an offer to {} broke", batch.target.id(), e);
        }
        failing.add(batch.target.id());
        batch.blocks.forEach(block -> left(block, true, String.valueOf(e.getMessage())));
      } finally {
        handoff.rate.giveBack(batch.bytes() - moved);
      }
    });
  }

  /** Returns the bytes that moved. */
  private long settle(Batch batch) throws ControlException {
    // A warm-up may have been removed while the batch waited.
    batch.blocks.replaceAll(
        one -> one.toBuilder().setPinned(handoff.store.isPinned(key(one))).build());
    BlockOfferReply answer = handoff.offers.offer(batch.target, batch.blocks);
    long moved = 0;
    boolean isAnySettled = false;
    for (int i = 0; i < batch.blocks.size(); i++) {
      OfferedBlock block = batch.blocks.get(i);
      Outcome outcome = answer.getOutcomesList().get(i);
      settle(block, outcome, answer.getReason());
      moved += outcome == Outcome.MOVED ? block.getLength() : 0;
      isAnySettled |= isThere(outcome) || outcome == Outcome.REFUSED;
    }
    if (!isAnySettled) {
      // The receiver lacks time or buffers, or has another ring. The next walk tries again.
      failing.add(batch.target.id());
    }
    return moved;
  }

  static boolean isThere(Outcome outcome) {
    return outcome == Outcome.HAD || outcome == Outcome.MOVED;
  }

  private void settle(OfferedBlock block, Outcome outcome, String reason) {
    boolean isOfRemovedVolume =
        outcome == Outcome.REFUSED && handoff.volumes.of(block.getVolume()) == null;
    if (isThere(outcome)) {
      confirmed(block, outcome);
    } else if (handoff.store.contains(key(block)) && !isOfRemovedVolume) {
      left(block, outcome != Outcome.REFUSED, reason);
    } else {
      unconfirmed.remove(key(block)); // The block has left the store, or nobody wants it.
    }
  }

  private void confirmed(OfferedBlock block, Outcome outcome) {
    account.addDone(block.getLength(), outcome == Outcome.MOVED);
    unconfirmed.computeIfPresent(key(block), (_, owners) -> owners - 1);
    if (unconfirmed.remove(key(block), 0)) {
      VolumeInfo volume = handoff.volumes.of(block.getVolume());
      ClusterView view = handoff.view();
      // A later ring may have an owner that lacks the block, so it then stays for the next walk.
      if (volume != null
          && view.epoch() == epoch
          && !Targets.isOwn(view, block.getPlacementHash(), volume.replicas())) {
        handoff.store.keep(BlockStore.KeepAction.UNPIN, key(block), volume.id());
        handoff.store.setCopy(key(block), true);
      }
    }
  }

  private void left(OfferedBlock block, boolean isRetriable, String reason) {
    unconfirmed.remove(key(block));
    account.addLeft(block.getLength());
    if (isRetriable) {
      isAnyRetriable = true;
    }
    synchronized (leftSlots) {
      leftSlots.add(handoff.view().ring().slotOf(block.getPlacementHash()));
    }
    account.explain(reason);
  }
}
