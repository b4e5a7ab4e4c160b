package io.blockring.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.VolumeId;
import io.blockring.store.BlockStore.KeepCounts;
import io.blockring.store.Place.Encoding;
import io.blockring.store.SlotTable.State;
import io.blockring.store.eviction.Eviction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What is where on one disk: memory only, about 32 bytes a block. Chooses the slot of a new block,
 * and evicts until its bytes fit. Safe for many threads: a caller that needs several calls as one
 * holds the monitor, never across I/O.
 */
final class BlockTable {

  /** Above what any number of uses makes. */
  static final int PINNED_HEAT = Byte.MAX_VALUE;

  private static final int EXPIRED_PER_BATCH = 512;

  /** Looked at while the table is held. */
  private static final int SLOTS_PER_BATCH = 1024;

  /** Bounds the work for one new block. */
  private static final int MAX_EVICTED = 64;

  private final int slotBytes;
  private final int maxBlocks;

  /** Gets the index record of every removal, and of every change to a committed block. */
  private final Consumer<IndexRecord> changes;

  private final SlotTable slots;
  private final SmallBlocks small = new SmallBlocks();
  private final FingerprintMap map = new FingerprintMap(this::fingerprintOf);
  private final Eviction eviction;
  private final Tenants tenants;

  /** The regions that new small blocks go to, by {@link #regionIndex}. */
  private final int[] openRegions = new int[2 * Eviction.MAX_SHARES];

  private final long capacityBytes;

  /** The capacity, or less when the file system cannot give that much. */
  private long limitBytes;

  private int largeBlocks;
  private boolean isClosed;

  // These counts are in the bytes that readers see.
  @GuardedBy("this")
  long bytes;

  @GuardedBy("this")
  long copyBlocks;

  @GuardedBy("this")
  long evictedBlocks;

  @GuardedBy("this")
  long evictedBytes;

  @GuardedBy("this")
  long expiredBlocks;

  BlockTable(
      long capacityBytes,
      int slotBytes,
      int maxBlocks,
      double copyFraction,
      Tenants tenants,
      Consumer<IndexRecord> changes) {
    int slotRoom = SlotFiles.room(slotBytes, slotBytes);
    int fullSlots = (int) (capacityBytes / slotRoom);
    this.capacityBytes = capacityBytes;
    this.limitBytes = capacityBytes;
    this.slotBytes = slotBytes;
    this.maxBlocks = maxBlocks;
    this.changes = changes;
    this.tenants = tenants;
    this.eviction =
        new Eviction(fullSlots, slotRoom, tenants.shares(), copyFraction, this::identity);
    this.slots = new SlotTable(fullSlots, slotBytes, eviction::growTo);
    Arrays.fill(openRegions, SlotTable.NONE);
  }

  /** Each share fills one region with owned blocks and one with copies. */
  static int regionIndex(int share, boolean isCopy) {
    return 2 * share + (isCopy ? 1 : 0);
  }

  synchronized int blocks() {
    return largeBlocks + small.count();
  }

  /** The room taken on the SSD, reservations included. */
  synchronized long usedBytes() {
    return slots.usedBytes();
  }

  /** The room that new blocks can take before anything is evicted. */
  synchronized long leftBytes() {
    return Math.max(
        0,
        Math.min(
            limitBytes - usedBytes(),
            (long) (maxBlocks - blocks()) * SlotFiles.room(slotBytes, slotBytes)));
  }

  /** See {@link BlockStore#roomFor}. */
  synchronized long roomFor(Set<VolumeId> volumes, boolean isPinned) {
    List<Integer> shares = volumes.stream().map(tenants::shareOf).distinct().toList();
    List<Eviction.Share> limits = tenants.shares();
    long most =
        isPinned
            ? limits.get(Tenants.PINNED).ceiling() - bytesOf(Tenants.PINNED)
            : shares.stream()
                .mapToLong(share -> Math.min(capacityBytes, limits.get(share).ceiling()))
                .sum();
    return Math.max(0, Math.min(most, limitBytes - eviction.protectedFrom(shares)));
  }

  /** The room of the slots that hold only copies. */
  synchronized long copyBytes() {
    return eviction.copyBytes();
  }

  /** The file system can give this many more bytes; negative when it has too few already. */
  synchronized void limitGrowth(long moreBytes) {
    limitBytes = Math.min(capacityBytes, usedBytes() + moreBytes);
  }

  /** Whether the file system, not the budget, keeps the store from growing. */
  synchronized boolean isOutOfSpace() {
    return limitBytes < capacityBytes && limitBytes - usedBytes() < 2L * slotBytes;
  }

  synchronized long leases() {
    return slots.leaseCount();
  }

  /** Slots from here on were never used. */
  synchronized int highWater() {
    return slots.highWater();
  }

  synchronized @Nullable Place find(long fingerprint) {
    int reference = map.find(fingerprint);
    if (reference == 0) {
      return null;
    }
    if (reference < 0) {
      return small.place(entry(reference));
    }
    return Place.large(reference - 1, slots.length(reference - 1));
  }

  /**
   * Finds, counts a use and holds the slot in place until {@link #release}. One that is held as
   * often as can be counted is not found.
   */
  synchronized @Nullable Place lease(long fingerprint) {
    Place place = isClosed ? null : find(fingerprint);
    if (place == null || !slots.hold(place.slot())) {
      return null;
    }
    eviction.use(place.slot());
    return place;
  }

  synchronized void renew(long fingerprint) {
    Place place = find(fingerprint);
    if (place != null) {
      eviction.renew(place.slot());
    }
  }

  /**
   * Gives out no further leases.
   *
   * @return false when that was so before
   */
  synchronized boolean close() {
    boolean isFirst = !isClosed;
    isClosed = true;
    return isFirst;
  }

  synchronized boolean isClosed() {
    return isClosed;
  }

  /** Once more than {@link #lease} did, or without a use. */
  synchronized void hold(Place place) {
    if (!slots.hold(place.slot())) {
      throw new IllegalStateException(place + " is leased too often");
    }
  }

  synchronized boolean isCopy(long fingerprint) {
    int reference = map.find(fingerprint);
    return reference != 0 && isCopyAt(reference);
  }

  private boolean isCopyAt(int reference) {
    return reference < 0 ? small.isCopy(entry(reference)) : eviction.isCopy(reference - 1);
  }

  /** Marks a block as a local copy or as owned. A pinned block stays owned. */
  synchronized void setCopy(long fingerprint, boolean isCopy) {
    Place place = find(fingerprint);
    int reference = map.find(fingerprint);
    if (place == null || isCopyAt(reference) == isCopy || shareOf(place) == Tenants.PINNED) {
      return;
    }
    int slot = place.slot();
    copyBlocks += isCopy ? 1 : -1;
    if (place.isSmall()) {
      small.setCopy(entry(reference), isCopy);
      slots.addOwned(slot, isCopy ? -1 : 1);
      classify(slot);
    } else {
      move(slot, eviction.share(slot), isCopy);
    }
    if (eviction.isCopy(slot)) {
      eviction.setUnused(slot);
    }
    if (place.isSmall() ? small.isCommitted(entry(reference)) : slots.isCommitted(slot)) {
      changes.accept(record(fingerprint, place, isCopy));
    }
  }

  /** A region is evicted whole, so it counts as a copy only while all its blocks are copies. */
  private void classify(int slot) {
    if (slots.first(slot) != SmallBlocks.NONE && eviction.isCopy(slot) == slots.hasOwned(slot)) {
      move(slot, eviction.share(slot), !slots.hasOwned(slot));
    }
  }

  private void move(int slot, int share, boolean isCopy) {
    eviction.remove(slot, slots.room(slot));
    eviction.add(slot, share, isCopy, slots.room(slot));
  }

  synchronized void release(Place place) {
    slots.release(place.slot());
    // The slot of a resident large block is not waiting to be freed.
    if (slots.state(place.slot()) != State.BLOCK) {
      settle(place.slot());
    }
  }

  private boolean isFilled(int slot) {
    return slots.state(slot) == State.BLOCK || slots.state(slot) == State.REGION;
  }

  /**
   * Takes room for a block, evicting others. The room is invisible until {@link #publish}, or is
   * given back by {@link #abandon}.
   *
   * @param storedBytes less than the length for a compressed block, which must fit into a region
   * @return null when no room can be taken now
   */
  synchronized @Nullable Place take(int share, boolean isCopy, int length, int storedBytes) {
    if (storedBytes < length || Place.isSmall(length, slotBytes)) {
      return takeInRegion(share, isCopy, length, storedBytes);
    }
    if (!makeRoom(share, isCopy, SlotFiles.room(length, slotBytes), true)) {
      return null;
    }
    int slot = slots.take(length == slotBytes);
    slots.setLength(slot, length);
    return Place.large(slot, length);
  }

  /**
   * @param isWritten whether a write was tried, which may have allocated space
   */
  synchronized void abandon(Place place, boolean isWritten) {
    if (place.isSmall()) {
      release(place);
    } else {
      slots.giveBack(place.slot(), isWritten || place.length() == slotBytes);
    }
  }

  /** Makes a block visible in the place that was taken for it. It must not be there yet. */
  synchronized void publish(long fingerprint, Place place, int share, boolean isCopy) {
    int slot = place.slot();
    insert(fingerprint, place, isCopy);
    if (place.isSmall()) {
      if (eviction.isCopy(slot)) {
        eviction.use(slot);
      }
      release(place);
    } else {
      enter(slot, share, isCopy);
    }
  }

  private void enter(int slot, int share, boolean isCopy) {
    eviction.add(slot, share, isCopy, slots.room(slot));
    eviction.setMark(slot, tenants.markNow(share));
    eviction.use(slot);
  }

  /** The index record of a resident block. */
  private IndexRecord record(long fingerprint, Place place, boolean isCopy) {
    int share = eviction.share(place.slot());
    int filled = tenants.filledSeconds(share, eviction.mark(place.slot()));
    int regionBytes = place.isSmall() ? slots.room(place.slot()) : 0;
    return IndexRecord.added(fingerprint, place, regionBytes, isCopy, tenants.tag(share), filled);
  }

  /**
   * Empties slots whose blocks are older than their volumes allow, of at most {@code most} slots,
   * and of fewer when many blocks go.
   *
   * @return the slot to go on with; 0 after the last
   */
  synchronized int expire(int firstSlot, int most) {
    if (!tenants.hasTtl()) {
      return 0;
    }
    int end = (int) Math.min((long) firstSlot + most, slots.highWater());
    long expiredBefore = expiredBlocks;
    for (int slot = firstSlot; slot < end; slot++) {
      if (expiredBlocks - expiredBefore >= EXPIRED_PER_BATCH) {
        return slot;
      }
      if (isFilled(slot) && tenants.isExpired(eviction.share(slot), eviction.mark(slot))) {
        expire(slot);
      }
    }
    return end == slots.highWater() ? 0 : end;
  }

  /**
   * Keeps blocks by other settings from now on.
   *
   * @throws IllegalArgumentException when there are too many, and nothing has changed
   */
  synchronized void keep(Map<VolumeId, VolumeKeeping> volumes) {
    int known = tenants.shares().size();
    List<Duration> before = IntStream.range(0, known).mapToObj(tenants::ttl).toList();
    tenants.change(volumes);
    eviction.limit(tenants.shares());
    if (IntStream.range(0, known).allMatch(one -> before.get(one).equals(tenants.ttl(one)))) {
      return;
    }
    // A mark counts in parts of a share's time to live.
    for (int slot = 0; slot < slots.highWater(); slot++) {
      int share = isFilled(slot) ? eviction.share(slot) : known;
      if (share < known && !before.get(share).equals(tenants.ttl(share))) {
        int filled = tenants.filledSeconds(before.get(share), eviction.mark(slot));
        eviction.setMark(slot, tenants.markOf(share, filled));
      }
    }
  }

  /** Whose a block at this place is. */
  synchronized int shareOf(Place place) {
    return eviction.share(place.slot());
  }

  /**
   * Makes a block with a slot to itself another share's, if it is still there.
   *
   * @return false when it is gone, or the share may have no more
   */
  synchronized boolean handOver(long fingerprint, Place place, int share) {
    boolean isFull =
        share == Tenants.PINNED && eviction.exceedsCeiling(share, slots.room(place.slot()));
    if (isFull || isCopy(fingerprint) || !place.equals(find(fingerprint))) {
      return false;
    }
    int slot = place.slot();
    move(slot, share, false);
    eviction.setMark(slot, tenants.markNow(share));
    if (slots.isCommitted(slot)) {
      changes.accept(record(fingerprint, place, false));
    }
    return true;
  }

  /**
   * Hands what is pinned in some slots to the volumes without settings, which need no tag.
   *
   * @return the blocks that were
   */
  synchronized KeepCounts unpin(int firstSlot, int slotCount) {
    seal(regionIndex(Tenants.PINNED, false));
    List<IndexRecord> unpinned = new ArrayList<>();
    int end = (int) Math.min((long) firstSlot + slotCount, slots.highWater());
    for (int slot = firstSlot; slot < end; slot++) {
      if (isFilled(slot) && eviction.share(slot) == Tenants.PINNED) {
        move(slot, Tenants.OTHERS, false);
        copySlot(slot, false, changes);
        copySlot(slot, true, unpinned::add);
      }
    }
    return unpinned.stream()
        .map(block -> KeepCounts.ofDone(block.place().length()))
        .reduce(KeepCounts.NONE, KeepCounts::plus);
  }

  /** The room that a share takes. */
  synchronized long bytesOf(int share) {
    return eviction.bytes(share);
  }

  /**
   * Adds a flushed block to the index if it is still where it was.
   *
   * @return false when it is gone
   */
  synchronized boolean commit(long fingerprint, Place place) {
    int reference = map.find(fingerprint);
    if (reference == 0 || !place.equals(find(fingerprint))) {
      return false;
    }
    if (reference < 0) {
      small.commit(entry(reference));
    } else {
      slots.commit(place.slot());
    }
    changes.accept(record(fingerprint, place, isCopyAt(reference)));
    return true;
  }

  /** Forgets a block if it is still at this place. Its slot is reused once nobody leases it. */
  synchronized boolean remove(long fingerprint, Place place) {
    if (!place.equals(find(fingerprint))) {
      return false;
    }
    int slot = place.slot();
    if (place.isSmall()) {
      removeSmall(fingerprint, slot);
      changes.accept(IndexRecord.forgotten(fingerprint, place));
    } else {
      empty(slot);
      slots.setState(slot, State.DYING);
    }
    settle(slot);
    return true;
  }

  /** Evicts one slot because the store must shrink; false when nothing can go. */
  synchronized boolean shrink() {
    return evict(eviction.anyVictim(this::mayGo));
  }

  /** Takes a free slot whose space must go back to the file system, or {@link SlotTable#NONE}. */
  synchronized int takeToHandBack() {
    // The file system counts free slots as used, so they would keep the limit below the capacity.
    boolean isNeeded = limitBytes < capacityBytes || slots.allocatedBytes() > limitBytes;
    return isNeeded ? slots.takeFree() : SlotTable.NONE;
  }

  /** The slot's space has been given back, or not. */
  synchronized void handedBack(int slot, boolean isDone) {
    slots.giveBack(slot, !isDone);
  }

  /** Before the first {@link #restore}: how many blocks the index names, at most. */
  synchronized void expect(long blocks) {
    map.expect(Math.min(blocks, maxBlocks));
  }

  /** Applies a record of the index as it is read at start. */
  synchronized void restore(IndexRecord record) {
    Place place = record.place();
    if (!isPossible(place)) {
      return;
    }
    slots.touch(place.slot());
    switch (record.kind()) {
      case LARGE, SMALL -> restoreBlock(record);
      case SLOT_FREED -> restoreEmpty(place.slot());
      case SMALL_FORGOTTEN -> {
        if (place.equals(find(record.fingerprint()))) {
          removeSmall(record.fingerprint(), place.slot());
        }
      }
    }
  }

  /** After the last record. */
  synchronized void restored() {
    for (int slot = 0; slot < slots.highWater(); slot++) {
      if (slots.state(slot) == State.REGION && slots.first(slot) == SmallBlocks.NONE) {
        restoreEmpty(slot);
      }
    }
    slots.freeUntaken();
    map.trim();
  }

  /**
   * Passes on committed blocks, slot by slot, until at least {@code enough} have been.
   *
   * @return the slot to go on with, or {@link SlotTable#NONE} after the last
   */
  synchronized int copyCommitted(int firstSlot, int enough, Consumer<IndexRecord> target) {
    int copied = 0;
    for (int slot = firstSlot; slot < slots.highWater(); slot++) {
      if (copied >= enough) {
        return slot;
      }
      copied += copySlot(slot, false, target);
    }
    return SlotTable.NONE;
  }

  /**
   * How much each slot's blocks are worth to keep: how often they were used recently, pinned ones
   * above all; 0 for slots without blocks. Does not hold the table all the while.
   */
  byte[] heat() {
    byte[] heat = new byte[highWater()];
    for (int from = 0; from < heat.length; from += SLOTS_PER_BATCH) {
      addHeat(from, Math.min(heat.length, from + SLOTS_PER_BATCH), heat);
    }
    return heat;
  }

  private synchronized void addHeat(int from, int end, byte[] heat) {
    for (int slot = from; slot < end; slot++) {
      if (isFilled(slot)) {
        boolean isPinned = eviction.share(slot) == Tenants.PINNED;
        heat[slot] = (byte) (isPinned ? PINNED_HEAT : 1 + eviction.uses(slot));
      }
    }
  }

  /**
   * The blocks of a slot, committed or not. If there are any, the slot is held in place until one
   * of them is {@linkplain #release released}.
   */
  synchronized List<IndexRecord> holdBlocks(int slot) {
    List<IndexRecord> blocks = new ArrayList<>();
    copySlot(slot, true, blocks::add);
    if (!blocks.isEmpty()) {
      hold(blocks.getFirst().place());
    }
    return blocks;
  }

  private long fingerprintOf(int reference) {
    return reference < 0 ? small.fingerprint(entry(reference)) : slots.word(reference - 1);
  }

  private boolean mayGo(int slot) {
    return slots.leases(slot) == 0 && !isOpen(slot);
  }

  private boolean isOpen(int slot) {
    int share = eviction.share(slot);
    return openRegions[regionIndex(share, false)] == slot
        || openRegions[regionIndex(share, true)] == slot;
  }

  /** Current readers of the slot finish; the slot is free after them. */
  @GuardedBy("this")
  private void expire(int slot) {
    int before = blocks();
    if (slots.state(slot) == State.REGION) {
      if (isOpen(slot)) {
        Arrays.setAll(openRegions, i -> openRegions[i] == slot ? SlotTable.NONE : openRegions[i]);
      }
      forget(slot);
      changes.accept(IndexRecord.freed(slot));
    } else {
      empty(slot);
      slots.setState(slot, State.DYING);
    }
    expiredBlocks += before - blocks();
    settle(slot);
  }

  private long identity(int slot) {
    return slots.identity(slot);
  }

  @GuardedBy("this")
  private @Nullable Place takeInRegion(int share, boolean isCopy, int length, int storedBytes) {
    int recordBytes = Place.recordBytes(length, storedBytes);
    int index = regionIndex(share, isCopy);
    int slot = openRegions[index];
    // The blocks of a region have one age, so that the region can expire.
    boolean isNew =
        slot == SlotTable.NONE
            || slots.length(slot) + recordBytes > slotBytes
            || eviction.mark(slot) != tenants.markNow(share);
    if (isNew) {
      seal(index);
    }
    int offset = isNew ? 0 : slots.length(slot);
    int room = SlotFiles.wholePages(offset + recordBytes) - SlotFiles.wholePages(offset);
    if (!makeRoom(share, isCopy, room, isNew)) {
      return null;
    }
    if (isNew) {
      slot = slots.take(false);
      openRegions[index] = slot;
      slots.becomeRegion(slot);
      enter(slot, share, isCopy);
    }
    extend(slot, offset + recordBytes);
    Place place =
        new Place(slot, offset, length, true, storedBytes < length ? Encoding.LZ4 : Encoding.PLAIN);
    hold(place);
    return place;
  }

  private void extend(int region, int end) {
    int before = slots.room(region);
    slots.setLength(region, Math.max(end, slots.length(region)));
    eviction.charge(region, slots.room(region) - before);
  }

  @GuardedBy("this")
  private boolean makeRoom(int share, boolean isCopy, int room, boolean needsSlot) {
    long before = slots.usedBytes();
    for (int evicted = 0; evicted < MAX_EVICTED; evicted++) {
      // A store above its limit only stops growing here. Upkeep shrinks it.
      boolean isFull =
          slots.usedBytes() + room > Math.max(limitBytes, before)
              || blocks() >= maxBlocks
              || (needsSlot && !slots.hasEmpty());
      // A share above a lowered ceiling gives twice what it takes.
      boolean mustGive =
          eviction.exceedsCeiling(share, room) && before - slots.usedBytes() < 2L * room;
      if (!isFull && !mustGive) {
        eviction.admitted(room);
        return true;
      }
      if (!evict(eviction.victim(share, isCopy, room, this::mayGo))) {
        if (share != Tenants.PINNED) {
          // The open regions may be all that this share could evict.
          seal(regionIndex(share, false));
          seal(regionIndex(share, true));
        }
        return false;
      }
    }
    return false;
  }

  @GuardedBy("this")
  private void seal(int index) {
    int sealed = openRegions[index];
    openRegions[index] = SlotTable.NONE;
    if (sealed != SlotTable.NONE) {
      settle(sealed);
    }
  }

  @GuardedBy("this")
  private boolean evict(int slot) {
    if (slot == Eviction.NONE) {
      return false;
    }
    int blocksBefore = blocks();
    long bytesBefore = bytes;
    empty(slot);
    slots.giveBack(slot, true);
    evictedBlocks += blocksBefore - blocks();
    evictedBytes += bytesBefore - bytes;
    return true;
  }

  /** Frees a slot that has nothing left to wait for. */
  @GuardedBy("this")
  private void settle(int slot) {
    if (slots.leases(slot) > 0 || isOpen(slot)) {
      return;
    }
    if (slots.state(slot) == State.DYING) {
      slots.giveBack(slot, true);
    } else if (slots.state(slot) == State.REGION && slots.first(slot) == SmallBlocks.NONE) {
      empty(slot);
      slots.giveBack(slot, true);
    }
  }

  /** Forgets all blocks of a slot, and logs that. */
  @GuardedBy("this")
  private void empty(int slot) {
    forget(slot);
    eviction.remove(slot, slots.room(slot));
    changes.accept(IndexRecord.freed(slot));
  }

  @GuardedBy("this")
  private void forget(int slot) {
    if (slots.state(slot) == State.BLOCK) {
      map.remove(slots.word(slot));
      bytes -= slots.length(slot);
      largeBlocks--;
      copyBlocks -= eviction.isCopy(slot) ? 1 : 0;
    } else {
      int entry = slots.first(slot);
      while (entry != SmallBlocks.NONE) {
        int next = small.next(entry);
        forgetSmall(entry, slot);
        entry = next;
      }
      slots.setFirst(slot, SmallBlocks.NONE);
    }
  }

  @GuardedBy("this")
  private void forgetSmall(int entry, int slot) {
    map.remove(small.fingerprint(entry));
    bytes -= small.place(entry).length();
    if (small.isCopy(entry)) {
      copyBlocks--;
    } else {
      slots.addOwned(slot, -1);
    }
    small.remove(entry);
  }

  @GuardedBy("this")
  private void insert(long fingerprint, Place place, boolean isCopy) {
    int slot = place.slot();
    if (place.isSmall()) {
      int entry = small.add(fingerprint, place, slots.first(slot));
      small.setCopy(entry, isCopy);
      slots.setFirst(slot, entry);
      slots.addOwned(slot, isCopy ? 0 : 1);
      classify(slot);
      map.put(fingerprint, -(entry + 1));
    } else {
      slots.setState(slot, State.BLOCK);
      slots.setWord(slot, fingerprint);
      largeBlocks++;
      map.put(fingerprint, slot + 1);
    }
    bytes += place.length();
    copyBlocks += isCopy ? 1 : 0;
  }

  @GuardedBy("this")
  private void removeSmall(long fingerprint, int slot) {
    int removed = entry(map.find(fingerprint));
    int before = SmallBlocks.NONE;
    int entry = slots.first(slot);
    while (entry != removed) {
      before = entry;
      entry = small.next(entry);
    }
    if (before == SmallBlocks.NONE) {
      slots.setFirst(slot, small.next(removed));
    } else {
      small.setNext(before, small.next(removed));
    }
    forgetSmall(removed, slot);
    classify(slot);
  }

  private boolean isPossible(Place place) {
    boolean isInDisk = slots.isSlot(place.slot());
    boolean isInSlot = place.length() >= 0 && place.length() <= slotBytes;
    if (!isInDisk || !isInSlot || !place.isSmall()) {
      return isInDisk && isInSlot && place.encoding() == Encoding.PLAIN;
    }
    boolean isPacked = place.encoding() == Encoding.LZ4;
    // How much of a compressed block is stored, its header says.
    int leastBytes = Place.recordBytes(place.length(), isPacked ? 0 : place.length());
    return (isPacked || place.length() < SmallBlocks.LENGTH_LIMIT)
        && place.offset() >= 0
        && place.offset() % Place.UNIT_BYTES == 0
        && place.offset() <= slotBytes - leastBytes;
  }

  /** A later record wins over whatever was in its slot, or elsewhere under its fingerprint. */
  @GuardedBy("this")
  private void restoreBlock(IndexRecord record) {
    long fingerprint = record.fingerprint();
    Place place = record.place();
    Place known = find(fingerprint);
    if (known != null && known.isSmall()) {
      removeSmall(fingerprint, known.slot());
    } else if (known != null) {
      restoreEmpty(known.slot());
    }
    if (blocks() >= maxBlocks) {
      return;
    }
    int slot = place.slot();
    int share = tenants.shareOf(record.tenant());
    boolean isInRegion = place.isSmall() && slots.state(slot) == State.REGION;
    if (isInRegion && eviction.share(slot) != share) {
      move(slot, share, false);
      eviction.setMark(slot, tenants.markOf(share, record.filledSeconds()));
    }
    if (!isInRegion) {
      restoreEmpty(slot);
      if (place.isSmall()) {
        slots.becomeRegion(slot);
      } else {
        slots.setLength(slot, place.length());
      }
      eviction.add(slot, share, record.isCopy(), slots.room(slot));
      eviction.setMark(slot, tenants.markOf(share, record.filledSeconds()));
    }
    insert(fingerprint, place, record.isCopy());
    if (place.isSmall()) {
      extend(slot, Math.min(record.regionBytes(), slotBytes));
      small.commit(slots.first(slot));
    } else {
      slots.commit(slot);
    }
  }

  @GuardedBy("this")
  private void restoreEmpty(int slot) {
    if (isFilled(slot)) {
      forget(slot);
      eviction.remove(slot, slots.room(slot));
      slots.setLength(slot, 0);
      slots.setState(slot, State.UNUSED);
    }
  }

  private int copySlot(int slot, boolean isAll, Consumer<IndexRecord> target) {
    int copied = 0;
    if (slots.state(slot) == State.BLOCK && (isAll || slots.isCommitted(slot))) {
      target.accept(
          record(slots.word(slot), Place.large(slot, slots.length(slot)), eviction.isCopy(slot)));
      copied++;
    } else if (slots.state(slot) == State.REGION) {
      for (int e = slots.first(slot); e != SmallBlocks.NONE; e = small.next(e)) {
        if (isAll || small.isCommitted(e)) {
          target.accept(record(small.fingerprint(e), small.place(e), small.isCopy(e)));
          copied++;
        }
      }
    }
    return copied;
  }

  private static int entry(int reference) {
    return -reference - 1;
  }
}
