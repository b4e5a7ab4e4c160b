package io.blockring.node.admin.api;

import io.blockring.client.units.Human;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.store.BlockStore;
import io.blockring.wire.v1.PlannedShare;
import io.blockring.wire.v1.RingPlan;
import io.blockring.wire.v1.StatsSample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.roaringbitmap.RoaringBitmap;

/**
 * What it costs to go from one ring to another, from what the members have now. Pure arithmetic.
 *
 * <p>It assumes that a member's bytes are spread evenly over the slots that it owns or holds. A
 * silent member's slots get the mean of the others. Local copies never count. Full disks are normal
 * for a cache, so only pins without room make a change impossible.
 */
final class Forecast {

  static final String NO_OWNER =
      "no member would have weight: every read would go to the bucket. Check the weights with"
          + " cachectl nodes. First add a node, undrain one, or give one a weight";

  private static final String PINS_ADVICE =
      ". The pins without room would be lost, and their readers would wait for the"
          + " bucket. Check what is pinned with cachectl warmup list and cachectl status."
          + " First add a node, or free room with cachectl unpin or cachectl warmup remove";

  private final Ring before;
  private final Ring after;
  private final Map<String, StatsSample> stores;
  private final Map<String, Integer> weightsBefore;
  private final Map<String, Integer> weightsAfter;

  /** These three hold bytes by member. A member that is missing has none. */
  private final Map<String, Double> out = new HashMap<>();

  private final Map<String, Double> in = new HashMap<>();
  private final Map<String, Double> pinsIn = new HashMap<>();
  private double toMove;
  private double toFetch;
  private int movedSlots;

  /**
   * @param stores the stats of the members that answer, and of new members
   * @param held slots that members have blocks of without owning them, by member
   */
  Forecast(
      Ring before, Ring after, Map<String, StatsSample> stores, Map<String, RoaringBitmap> held) {
    this.before = before;
    this.after = after;
    this.stores = stores;
    this.weightsBefore = weights(before);
    this.weightsAfter = weights(after);
    move(densities(held));
  }

  /** Returns the bytes in one slot of each owner of the old ring, by the owner's index. */
  private double[] densities(Map<String, RoaringBitmap> held) {
    List<RingMember> owners = before.owningMembers();
    double[] densities = new double[owners.size()];
    double allBytes = 0;
    long allSlots = 0;
    for (int i = 0; i < densities.length; i++) {
      String id = owners.get(i).id();
      StatsSample store = stores.get(id);
      if (store != null) {
        int heldSlots = held.getOrDefault(id, new RoaringBitmap()).getCardinality();
        int slots = before.loadOf(id) + heldSlots;
        densities[i] = (double) ownedBytes(store) / Math.max(1, slots);
        allBytes += ownedBytes(store);
        allSlots += slots;
      }
    }
    for (int i = 0; i < densities.length; i++) {
      if (!stores.containsKey(owners.get(i).id())) {
        densities[i] = allBytes / Math.max(1, allSlots);
      }
    }
    return densities;
  }

  private void move(double[] densities) {
    for (int slot = 0; slot < before.parameters().slotCount() && !before.isEmpty(); slot++) {
      int owner = before.ownerIndex(slot);
      String from = before.owningMembers().get(owner).id();
      String to = after.ownerOf(slot).map(RingMember::id).orElse("");
      if (from.equals(to)) {
        continue;
      }
      movedSlots++;
      if (stores.containsKey(from)) {
        toMove += densities[owner];
        out.merge(from, densities[owner], Double::sum);
        StatsSample store = stores.get(from);
        double pins =
            densities[owner] * store.getStorePinnedBytes() / Math.max(1, ownedBytes(store));
        pinsIn.merge(from, -pins, Double::sum);
        pinsIn.merge(to, pins, Double::sum);
      } else {
        toFetch += densities[owner];
      }
      in.merge(to, densities[owner], Double::sum);
    }
  }

  /**
   * @param rates gives the bytes per second that a member hands off, for any id
   */
  RingPlan plan(ToLongFunction<String> rates) {
    TreeSet<String> ids = new TreeSet<>(weightsBefore.keySet());
    ids.addAll(weightsAfter.keySet());
    List<PlannedShare> members = ids.stream().map(this::share).toList();
    ToDoubleFunction<String> seconds = id -> (double) bytes(out, id) / rates.applyAsLong(id);
    String slowest = ids.stream().max(Comparator.comparingDouble(seconds)).orElse("");
    return RingPlan.newBuilder()
        .setSlots(before.parameters().slotCount())
        .setMovedSlots(movedSlots)
        .setBytesToMove(Math.round(toMove))
        .setBytesToFetch(Math.round(toFetch))
        .setRateBytesPerSecond(rates.applyAsLong(slowest))
        .setMillis(Math.round(1000 * seconds.applyAsDouble(slowest)))
        .setBytesToEvict(members.stream().mapToLong(this::evictedBytes).sum())
        .setRefusal(refusal(members))
        .addAllMembers(members)
        .build();
  }

  private PlannedShare share(String id) {
    int slots = before.parameters().slotCount();
    StatsSample store = stores.get(id);
    PlannedShare.Builder share =
        PlannedShare.newBuilder()
            .setId(id)
            .setWeight(weightsBefore.getOrDefault(id, 0))
            .setWeightAfter(weightsAfter.getOrDefault(id, 0))
            .setOwnedPercent(Percent.of(before.loadOf(id), slots))
            .setOwnedPercentAfter(Percent.of(after.loadOf(id), slots))
            .setBytesIn(bytes(in, id))
            .setBytesOut(bytes(out, id));
    if (store != null) {
      var percent = Percent.of(bytesAfter(id, store), store.getStoreCapacityBytes());
      share.setStats(store).setFillPercentAfter(Math.min(100, percent));
    }
    return share.build();
  }

  private static Map<String, Integer> weights(Ring ring) {
    return ring.members().stream().collect(Collectors.toMap(RingMember::id, RingMember::weight));
  }

  private long bytesAfter(String id, StatsSample store) {
    return ownedBytes(store) - bytes(out, id) + bytes(in, id);
  }

  static long ownedBytes(StatsSample store) {
    return store.getStoreUsedBytes() - store.getStoreCopyBytes();
  }

  private long evictedBytes(PlannedShare member) {
    StatsSample store = member.getStats();
    return member.hasStats()
        ? Math.max(0, bytesAfter(member.getId(), store) - store.getStoreCapacityBytes())
        : 0;
  }

  private static long bytes(Map<String, Double> moved, String id) {
    return Math.round(moved.getOrDefault(id, 0.0));
  }

  /** Returns an empty text when the pins have room, or their new owners do not answer. */
  private String refusal(List<PlannedShare> members) {
    if (after.isEmpty() && !before.isEmpty()) {
      return NO_OWNER;
    }
    List<String> overfull = new ArrayList<>();
    for (PlannedShare member : members) {
      long capacity = member.getStats().getStoreCapacityBytes();
      long room = capacity - capacity / BlockStore.KeepAction.MIN_UNPINNED_SHARE;
      long coming = bytes(pinsIn, member.getId());
      long pins = member.getStats().getStorePinnedBytes() + coming;
      if (member.hasStats() && coming > 0 && pins > room) {
        overfull.add(
            "%s would pin %s and can pin %s"
                .formatted(member.getId(), Human.bytes(pins), Human.bytes(room)));
      }
    }
    return overfull.isEmpty()
        ? ""
        : "pinned blocks would have no room: " + Human.firstOf(overfull, 5) + PINS_ADVICE;
  }
}
