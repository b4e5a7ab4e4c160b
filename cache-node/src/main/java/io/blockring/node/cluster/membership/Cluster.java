package io.blockring.node.cluster.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.Digest;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.StateExchanger;
import io.blockring.node.config.ClusterSettings;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.wire.v1.MemberRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link ClusterView} current, from the cluster state and from what is known of who is
 * alive. It also writes the decisions of operators into the cluster state. Until another node
 * answers, the view comes from the cluster state on disk.
 *
 * <p>One thread updates the view; operators' calls update it themselves before they return. Both
 * hold {@code updateLock}; the cluster state's own lock is taken inside it, never the other way
 * round.
 */
public final class Cluster implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Cluster.class);
  private static final Duration TICK = Duration.ofMillis(250);
  private static final Duration CALM_TICK = Duration.ofSeconds(1);
  private static final Duration UPDATES_APART = Duration.ofMillis(20);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  /** While more members than this have weight, operators cannot take all weight away by chance. */
  private static final int FEW_OWNERS = 16;

  private final String nodeId;
  private final MemberRecords records;
  private final ClusterState clusterState;
  public final Membership membership;
  private final Supplier<Collection<ControlAddress>> seeds;
  public final StateExchanger exchanger;
  private final Probes probes;
  private final Presence presence;
  private final RingHistory rings;
  private final HeldRecords held;
  private final Tombstones tombstones;
  private final SlotBitsRecord slotBits;
  private final List<Consumer<ClusterView>> listeners = new CopyOnWriteArrayList<>();
  private final Object updateLock = new Object();
  private final TokenBucket merges;
  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private final PeriodicTask updates =
      new PeriodicTask(
              Thread.ofPlatform().daemon().name("cluster").factory(),
              this::pause,
              () -> step(Thread.ofVirtual().name("member-probe")::start))
          .gatheringWakeUps(UPDATES_APART);
  private @Nullable LocalRecord ownRecord;

  /** The ring by which the cluster state says what is held here. The lock guards its file too. */
  @GuardedBy("updateLock")
  private Ring heldUnder;

  private final BooleanSupplier hasBlocks;
  private final boolean hasRunBefore;
  private final long startEpochMillis;
  private volatile ClusterView view;

  /**
   * @param clusterState this node's state; nobody else may write records of kind member, held and
   *     bypass
   * @param membership a group that is not started yet; this cluster starts and closes it
   * @param courier carries the cluster state to peers
   * @param seeds control addresses to try besides those of known members; asked every 2 s
   * @param callDeadline the timeout of each exchange
   * @param hasBlocks whether anything is stored here. A node without blocks holds no slots,
   *     although a new node takes itself for the only owner until it hears of the others
   * @param wallMillis the time of day, which is used only for the ends of maintenance and bypasses
   */
  public Cluster(
      ClusterSettings settings,
      ClusterState clusterState,
      Membership membership,
      StateExchanger.Courier courier,
      Supplier<Collection<ControlAddress>> seeds,
      Duration callDeadline,
      BooleanSupplier hasBlocks,
      LongSupplier nanoTime,
      LongSupplier wallMillis) {
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    this.merges = new TokenBucket(1, 1, nanoTime);
    this.nodeId = clusterState.nodeId();
    this.clusterState = clusterState;
    this.hasBlocks = hasBlocks;
    this.records = new MemberRecords(clusterState);
    this.hasRunBefore = !records.living().isEmpty();
    this.startEpochMillis = wallMillis.getAsLong();
    this.membership = membership;
    this.seeds = seeds;
    this.presence = new Presence(settings.grace());
    this.slotBits = new SlotBitsRecord(clusterState, settings);
    this.exchanger =
        new StateExchanger(
            clusterState,
            settings.name(),
            () -> view().ring().fingerprint(),
            this::peers,
            courier,
            callDeadline,
            nanoTime);
    this.probes = new Probes(exchanger::heardNanos, nanoTime);
    List<Member> members = observeMembers(nanoTime.getAsLong());
    this.held = new HeldRecords(clusterState);
    this.tombstones = new Tombstones(clusterState, exchanger::isInTouch);
    this.rings =
        new RingHistory(nodeId, slotBits.parameters(), ringMembers(members), nanoTime.getAsLong());
    this.heldUnder = held.ringBefore(rings.ring());
    this.view = snapshot(members);
  }

  /**
   * Becomes a member: writes this node's record if it changed, joins the group in the background,
   * begins to exchange the cluster state. Call it once, when the control port answers.
   *
   * @param weight this node's share of the ring unless an operator pinned one; asked again every
   *     few seconds
   */
  public void start(IntSupplier weight, String zone, MemberAddress address) {
    join(weight, zone, address);
    clusterState.onChange(changed -> updates.wake());
    var byId = Collectors.toMap(Member::id, Member::address);
    membership.start(
        nodeId,
        () -> view.members().stream().filter(Member::isAlive).collect(byId),
        this::peersChanged);
    exchanger.start();
    updates.start();
  }

  /** Does the part of {@link #start} that needs no threads. */
  void join(IntSupplier weight, String zone, MemberAddress address) {
    synchronized (updateLock) {
      ownRecord = new LocalRecord(clusterState, weight, zone, address);
    }
    update();
  }

  /**
   * New records and Hazelcast's news wake the thread. Only probes, a ring that follows a recent one
   * and the end of a bypass need the fast tick.
   */
  Duration pause() {
    ClusterView now = view;
    return probes.isIdle() && now.previousRings().isEmpty() && now.bypasses().isEmpty()
        ? CALM_TICK
        : TICK;
  }

  void step(Executor threads) {
    update();
    probes.due().forEach(call -> threads.execute(() -> probe(call)));
  }

  private void probe(Probes.Call call) {
    exchanger.talkOnce(call.address());
    call.ended().run();
  }

  /**
   * Asks the neighbours for their cluster states, because this one may be behind. At most one call
   * a second has an effect, so every request that sees another ring may call it.
   */
  public void mergeSoon() {
    if (merges.tryTake(1) == 0) {
      exchanger.poke();
    }
  }

  private void peersChanged() {
    updates.wake();
    exchanger.poke();
  }

  /** Returns the current view. Never blocks. */
  public ClusterView view() {
    return view;
  }

  /**
   * Returns a text that all members know, and no other cluster, whatever its names: the random
   * number of the process that wrote this node's record. It is empty without that record.
   */
  public String mark() {
    return records.marks().getOrDefault(nodeId, "");
  }

  /** Whether a text is the {@link #mark} of a member. Never blocks. */
  public boolean hasMark(String mark) {
    return records.marks().containsValue(mark);
  }

  /** Whether others may have filled this node's blocks while it was away. A founder never was. */
  public boolean mayHaveBeenAway() {
    return hasRunBefore || slotBits.wasUsedBefore(startEpochMillis);
  }

  /** Calls back with every new view, in order, on the thread that made it; must not block. */
  public void onChange(Consumer<ClusterView> listener) {
    listeners.add(listener);
  }

  /** Returns the milliseconds since a member was last heard of; 0 for this node. */
  public long unseenMillis(String memberId) {
    long now = nanoTime.getAsLong();
    return memberId.equals(nodeId)
        ? 0
        : Math.max(0, now - presence.of(memberId, now).seenNanos()) / 1_000_000;
  }

  /** Waits, in the first seconds after the start, until the view has what the seeds answered. */
  public void awaitSeeds() throws InterruptedException {
    if (exchanger.awaitFirstTalks(seeds.get())) {
      update();
    }
  }

  /**
   * Returns the seeds that have not answered since the start and were never members, each with its
   * last error.
   */
  public Map<ControlAddress, String> silentSeeds() {
    Map<ControlAddress, String> silent = exchanger.neverAnswered(seeds.get());
    if (!silent.isEmpty()) {
      silent.keySet().removeAll(records.controlAddresses());
    }
    return silent;
  }

  /**
   * Returns the {@link #silentSeeds}, or none while the known members outnumber them: {@code
   * cluster.join} may name servers that are not installed yet.
   */
  public Map<ControlAddress, String> unreachableSeeds() {
    Map<ControlAddress, String> silent = silentSeeds();
    return silent.size() < view.members().size() ? Map.of() : silent;
  }

  /**
   * Writes an operator's decision into a member's record: its weight, drain, isolation or
   * maintenance. The decision survives restarts of that member.
   *
   * @return whether anything changed
   * @throws IllegalArgumentException when a value is out of its range
   */
  public boolean edit(String memberId, UnaryOperator<MemberRecord.Builder> change) {
    boolean isChanged = records.edit(List.of(memberId), change);
    update();
    return isChanged;
  }

  /**
   * Takes back a member's new weight or drain when no member has weight any more. Two nodes may
   * each have counted on the member that the other one changed. Both write first and ask all
   * members here, so at least one of them sees both changes. A cluster with many owners asks
   * nobody.
   *
   * @param before the member before the change
   * @return whether the change was taken back
   */
  public boolean undoIfNoOwnerIsLeft(Member before) {
    if (before.ringWeight() == 0
        || view.ring().owningMembers().size() > FEW_OWNERS
        || view.member(before.id()).map(Member::ringWeight).orElse(0) > 0) {
      return false;
    }
    exchanger.exchangeWith(
        view.members().stream()
            .filter(member -> member.isAlive() && !member.isSelf())
            .map(Member::control)
            .toList());
    return records.living().values().stream().allMatch(one -> MemberRecords.ringWeight(one) == 0)
        && edit(
            before.id(),
            member -> {
              member.setWeight(before.weight()).setWeightIsPinned(before.isWeightPinned());
              return member.clearDraining().clearDrainRateBytes();
            });
  }

  /**
   * Stops waiting for the members that are away or gone, however many vanished together. Each is
   * removed once it is gone.
   *
   * @return the ids of these members
   */
  public List<String> startRepair() {
    List<String> missing =
        view.members().stream().filter(member -> !member.isAlive()).map(Member::id).toList();
    records.edit(missing, member -> member.setNotAwaited(true));
    update();
    records.lost().forEach(records::giveUp);
    return missing;
  }

  /** Whether a member was removed only because it was silent. It may still run. */
  public boolean hasLostMember() {
    return !records.lost().isEmpty();
  }

  /** Returns a copy of the slots that this node does not own but may have blocks of. */
  public RoaringBitmap heldSlots() {
    return held.of(nodeId);
  }

  /** Records that this node keeps blocks of these slots for owners that are away. */
  public void hold(RoaringBitmap slots) {
    synchronized (updateLock) {
      held.edit(own -> RoaringBitmap.or(own, slots));
    }
  }

  /**
   * Records that the owners of these slots have all their blocks from this node, so others need not
   * ask here any more.
   *
   * @param epoch the epoch of the handoff. If the ring has changed since, a slot may have come and
   *     gone again, so nothing is recorded
   */
  public void handedOver(RoaringBitmap slots, long epoch) {
    synchronized (updateLock) {
      if (epoch == rings.epoch()) {
        held.edit(own -> RoaringBitmap.andNot(own, slots));
      }
    }
    update();
  }

  /**
   * Removes a member's record, so that others own its slots. A node that runs under that id, now or
   * later, joins as a new member.
   */
  public void remove(String memberId) {
    edit(memberId, member -> member.setRemovedBecause(MemberRecords.OPERATOR));
  }

  /** Sends every node's reads of a volume straight to the bucket until then; 0 ends it. */
  public void setBypass(String volume, long untilEpochMillis) {
    records.setBypass(volume, untilEpochMillis);
    update();
  }

  void update() {
    synchronized (updateLock) {
      long now = nanoTime.getAsLong();
      if (ownRecord != null) {
        ownRecord.assertIt(now);
      }
      List<Member> members = observeMembers(now);
      if (removeGone(members)) {
        members = observeMembers(now);
      }
      tombstones.step(view, now, wallMillis.getAsLong());
      clusterState.flush();
      // When it is too early for the next ring, the next tick makes it.
      rings.follow(slotBits.parameters(), ringMembers(members), now);
      slotBits.keepIfUsed(hasBlocks, wallMillis.getAsLong());
      publishHeldSlots();
      ClusterView next = snapshot(members);
      if (!next.equals(view)) {
        view = next;
        listeners.forEach(listener -> listener.accept(next));
      }
    }
  }

  @GuardedBy("updateLock")
  private void publishHeldSlots() {
    Ring now = rings.ring();
    if (now == heldUnder) {
      return;
    }
    if (hasBlocks.getAsBoolean()) {
      held.ringChanged(heldUnder, now);
    }
    heldUnder = now;
    held.saveRing(now.members());
  }

  /** Decides who is alive now, and returns all members ordered by id. */
  private List<Member> observeMembers(long nowNanos) {
    SortedMap<String, MemberRecord> living = records.living();
    Set<String> present = membership.present();
    Map<String, ControlAddress> unreported = new HashMap<>();
    living.forEach((id, record) -> {
      if (!present.contains(id) && !id.equals(nodeId)) {
        unreported.put(id, MemberRecords.address(record).control());
      }
    });
    probes.follow(present, unreported);
    List<Presence.Sighting> sightings = new ArrayList<>();
    living.forEach((id, record) -> sightings.add(sighting(id, record, present.contains(id))));
    presence.update(sightings, nowNanos);
    List<Member> members = new ArrayList<>();
    living.forEach((id, record) -> members.add(member(id, record, presence.of(id, nowNanos))));
    return members;
  }

  private Presence.Sighting sighting(String id, MemberRecord record, boolean isInGroup) {
    return new Presence.Sighting(
        id,
        MemberRecords.ringWeight(record),
        isInGroup || id.equals(nodeId),
        probes.isSilent(id),
        exchanger.heardNanos(id),
        isExcused(record),
        !record.getNotAwaited());
  }

  private Member member(String id, MemberRecord record, Presence.State state) {
    return new Member(
        id,
        record.getWeight(),
        record.getWeightIsPinned(),
        record.getDraining(),
        record.getDrainRateBytes(),
        record.getIsolated(),
        record.getIsolatedBecause(),
        record.getZone(),
        MemberRecords.address(record),
        record.getMaintenanceUntilEpochMillis(),
        state.liveness(),
        state.isHeld() && !isExcused(record),
        id.equals(nodeId));
  }

  /** Maintenance ends by the wall clock, because an operator gave a time of day. */
  private boolean isExcused(MemberRecord record) {
    return record.getMaintenanceUntilEpochMillis() > wallMillis.getAsLong();
  }

  /** One node removes a gone member's record. If two do, both write the same. */
  private boolean removeGone(List<Member> members) {
    boolean isChanged = false;
    for (Member member : members) {
      String id = member.id();
      if (member.liveness() == Member.Liveness.GONE
          && !member.isHeld()
          && view.isOwner(Digest.of("record", id).high())) {
        LOG.warn("node {} is gone: its record is removed and its slots get other owners", id);
        isChanged |= records.remove(id, MemberRecords.GONE);
      }
    }
    return isChanged;
  }

  private ClusterView snapshot(List<Member> members) {
    SequencedMap<String, Member> byId = new LinkedHashMap<>();
    members.forEach(member -> byId.put(member.id(), member));
    return new ClusterView(
        nodeId,
        rings.ring(),
        rings.epoch(),
        rings.previous(),
        held.all(),
        byId,
        records.bypasses(wallMillis.getAsLong()));
  }

  private static List<RingMember> ringMembers(List<Member> members) {
    return members.stream()
        .map(member -> new RingMember(member.id(), member.ringWeight(), member.zone()))
        .toList();
  }

  private StateExchanger.Peers peers() {
    List<ControlAddress> alive = new ArrayList<>();
    List<ControlAddress> away = new ArrayList<>();
    ClusterView now = view;
    // The view may lack a member whose record has just come.
    for (Map.Entry<String, MemberRecord> one : records.living().entrySet()) {
      if (!one.getKey().equals(nodeId)) {
        boolean isAlive = now.member(one.getKey()).map(Member::isAlive).orElse(true);
        (isAlive ? alive : away).add(MemberRecords.address(one.getValue()).control());
      }
    }
    return new StateExchanger.Peers(alive, away, List.copyOf(seeds.get()));
  }

  /**
   * Leaves the group and calls nobody any more, so that the others know at once that this node is
   * away. Call it when the control port has closed. The record stays: a stop is not a departure.
   */
  public void leave() {
    // An interrupt could break the writing of a file.
    updates.stop();
    exchanger.close();
    membership.close();
  }

  @Override
  public void close() {
    leave();
    updates.awaitEnd(CLOSE_TIMEOUT); // The caller may remove the directory next.
    clusterState.close();
  }
}
