package io.blockring.node.store;

import io.blockring.client.namespace.MountId;
import io.blockring.node.store.BlockStore.KeepCounts;
import io.blockring.node.store.Place.Encoding;
import io.blockring.node.store.SlotTable.State;
import io.blockring.node.store.eviction.Eviction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What is where on one disk: memory only, at most 32 bytes a block. Says which slot a new block
 * gets and which block must go for it. Safe for many threads: whoever needs several calls as one
 * holds its monitor, never across I/O.
 */
final class BlockTable implements FingerprintMap.Fingerprints {
  /** In a region's length, which is otherwise an even number that tells it from the one before. */
  private static final int UNALLOCATED_REGION = 1;

  /** Above what any number of uses makes. */
  static final int PINNED_HEAT = Byte.MAX_VALUE;

  private static final int EXPIRED_AT_ONCE = 512;

  /** Looked at while the table is held. */
  private static final int SLOTS_AT_ONCE = 1024;

  private static final int REGION_NUMBERS = 1 << 24;

  private final int slotBytes;
  private final int maxBlocks;

  /**
   * Told of every slot that is emptied, every small block that is removed, and every committed
   * block that changes hands, to be logged.
   */
  private final Consumer<IndexRecord> changes;

  private final SlotTable slots;
  private final SmallBlocks small = new SmallBlocks();
  private final FingerprintMap map = new FingerprintMap(this);
  private final Eviction eviction;
  private final Tenants tenants;

  /** Each share's, that its next small block goes to; where in it. */
  private final int[] openRegions;

  private final int[] openOffsets;
  private int regions;
  private int largeBlocks;
  private long bytes;
  private long evictedBlocks;
  private long evictedBytes;
  private long expiredBlocks;
  private long grownSlots;
  private boolean isClosed;

  BlockTable(
      int slotCount, int slotBytes, int maxBlocks, Tenants tenants, Consumer<IndexRecord> changes) {
    this.slotBytes = slotBytes;
    this.maxBlocks = maxBlocks;
    this.changes = changes;
    this.slots = new SlotTable(slotCount);
    this.tenants = tenants;
    this.eviction = new Eviction(slotCount, tenants.shares(), this::identity);
    this.openRegions = new int[Eviction.MOST_SHARES];
    this.openOffsets = new int[openRegions.length];
    Arrays.fill(openRegions, SlotTable.NONE);
  }

  /** Whether blocks of this length are packed into regions. */
  boolean isSmall(int length) {
    return length < Math.min(slotBytes / 4, SmallBlocks.LENGTH_LIMIT);
  }

  synchronized int blocks() {
    return largeBlocks + small.count();
  }

  /** Of all blocks, without headers. */
  synchronized long bytes() {
    return bytes;
  }

  synchronized long evictedBlocks() {
    return evictedBlocks;
  }

  synchronized long evictedBytes() {
    return evictedBytes;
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

  /** Says so of a block that has a slot of its own; small ones go with their region. */
  synchronized void setSpare(long fingerprint, boolean isSpare) {
    Place place = find(fingerprint);
    if (place != null && !place.isSmall()) {
      eviction.setSpare(place.slot(), isSpare);
    }
  }

  synchronized void release(Place place) {
    slots.release(place.slot());
    // What a block has to itself waits for nothing.
    if (slots.state(place.slot()) != State.BLOCK) {
      settle(place.slot());
    }
  }

  private boolean isFilled(int slot) {
    return slots.state(slot) == State.BLOCK || slots.state(slot) == State.REGION;
  }

  /**
   * Takes room for a block of a share, evicting others. What is taken is invisible until {@link
   * #publish}, or given back by {@link #abandon}.
   *
   * @param mayGrow whether the disk has space for one more slot
   * @return null when nothing may be taken now
   */
  synchronized @Nullable Place take(int share, int length, boolean mayGrow) {
    if (!makeRoomInIndex(share)) {
      return null;
    }
    if (isSmall(length)) {
      return takeInRegion(share, length, length, Encoding.PLAIN, mayGrow);
    }
    int slot = takeSlot(share, mayGrow);
    return slot == SlotTable.NONE ? null : Place.large(slot, length);
  }

  /**
   * As {@link #take}, in a region, for a block that was compressed.
   *
   * @param storedBytes of it; with its header it must fit into a region
   */
  synchronized @Nullable Place takePacked(int share, int length, int storedBytes, boolean mayGrow) {
    return makeRoomInIndex(share)
        ? takeInRegion(share, length, storedBytes, Encoding.LZ4, mayGrow)
        : null;
  }

  /** How many slots without space were taken so far; space must have been allocated for each. */
  synchronized long grownSlots() {
    return grownSlots;
  }

  /**
   * Gives back what could not be written because the disk is full: its slot is taken again only
   * when the disk has space for it.
   */
  synchronized void abandonUnallocated(Place place) {
    int slot = place.slot();
    if (place.isSmall()) {
      slots.setLength(slot, UNALLOCATED_REGION);
      int share = eviction.share(slot);
      if (slot == openRegions[share]) {
        openRegions[share] = SlotTable.NONE;
      }
      release(place);
    } else {
      free(slot, false);
    }
  }

  synchronized void abandon(Place place) {
    if (place.isSmall()) {
      release(place);
    } else {
      free(place.slot(), true);
    }
  }

  /**
   * Makes a block visible in the place that was taken for it. It must not be there yet.
   *
   * @param share for which the place was taken
   */
  synchronized void publish(long fingerprint, Place place, int share) {
    insert(fingerprint, place);
    if (place.isSmall()) {
      release(place);
    } else {
      eviction.enter(place.slot(), share);
      eviction.setMark(place.slot(), tenants.markNow(share));
    }
  }

  /** What the index is to say of a block that is there. */
  synchronized IndexRecord record(long fingerprint, Place place) {
    int share = eviction.share(place.slot());
    int filled = tenants.filledSeconds(share, eviction.mark(place.slot()));
    return IndexRecord.added(fingerprint, place, tenants.tag(share), filled);
  }

  /**
   * Empties slots whose blocks are older than their mounts allow, of at most {@code most} slots,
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
      if (expiredBlocks - expiredBefore >= EXPIRED_AT_ONCE) {
        return slot;
      }
      boolean isFull = isFilled(slot) && !isOpen(slot);
      if (isFull && tenants.isExpired(eviction.share(slot), eviction.mark(slot))) {
        expire(slot);
      }
    }
    return end == slots.highWater() ? 0 : end;
  }

  synchronized long expiredBlocks() {
    return expiredBlocks;
  }

  /**
   * Keeps blocks by other settings from now on.
   *
   * @throws IllegalArgumentException when there are too many, and nothing has changed
   */
  synchronized void keep(Map<MountId, MountKeeping> mounts) {
    int known = tenants.shares().size();
    List<Duration> before = IntStream.range(0, known).mapToObj(tenants::ttl).toList();
    tenants.change(mounts);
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
    boolean isFull = share == Tenants.PINNED && eviction.isAtCeiling(share);
    if (isFull || !place.equals(find(fingerprint))) {
      return false;
    }
    int slot = place.slot();
    eviction.leave(slot);
    eviction.restore(slot, share);
    eviction.setMark(slot, tenants.markNow(share));
    if (slots.isCommitted(slot)) {
      changes.accept(record(fingerprint, place));
    }
    return true;
  }

  /**
   * Hands what is pinned in some slots to the mounts without settings, who need no tag.
   *
   * @return the blocks that were
   */
  synchronized KeepCounts unpin(int firstSlot, int slotCount) {
    if (openRegions[Tenants.PINNED] != SlotTable.NONE) {
      seal(Tenants.PINNED);
    }
    List<IndexRecord> unpinned = new ArrayList<>();
    int end = (int) Math.min((long) firstSlot + slotCount, slots.highWater());
    for (int slot = firstSlot; slot < end; slot++) {
      if (isFilled(slot) && eviction.share(slot) == Tenants.PINNED) {
        eviction.leave(slot);
        eviction.restore(slot, Tenants.OTHERS);
        copySlot(slot, false, changes);
        copySlot(slot, true, unpinned::add);
      }
    }
    return unpinned.stream()
        .map(block -> KeepCounts.ofDone(block.place().length()))
        .reduce(KeepCounts.NONE, KeepCounts::plus);
  }

  /** Slots that a share has. */
  synchronized int slotsOf(int share) {
    return eviction.size(share);
  }

  /**
   * Marks a block durable if it is still where it was.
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
      slots.setCommitted(place.slot(), true);
    }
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
      settle(slot);
    } else {
      empty(slot);
      slots.setState(slot, State.DYING);
      settle(slot);
    }
    return true;
  }

  /**
   * Takes a slot out of use so that its space can be given back: a free one, or one that is evicted
   * for it.
   */
  synchronized int takeToHandBack() {
    int slot = slots.takeFree();
    return slot == SlotTable.NONE ? evict(eviction.anyVictim(this::mayGo)) : slot;
  }

  /** The slot's space has been given back, or not. */
  synchronized void handedBack(int slot, boolean isDone) {
    free(slot, !isDone);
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
      if (slots.state(slot) == State.REGION && slots.word(slot) == SmallBlocks.NONE) {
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
   * How much each slot's blocks are worth to keep: how often they were used lately, pinned ones
   * above all; 0 for slots without blocks. Does not hold the table all the while.
   */
  byte[] heat() {
    byte[] heat = new byte[highWater()];
    for (int from = 0; from < heat.length; from += SLOTS_AT_ONCE) {
      addHeat(from, Math.min(heat.length, from + SLOTS_AT_ONCE), heat);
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

  /** Bytes of memory taken by all of this. */
  synchronized long memoryBytes() {
    return slots.memoryBytes() + small.memoryBytes() + map.memoryBytes() + eviction.memoryBytes();
  }

  @Override
  public long of(int reference) {
    return reference < 0 ? small.fingerprint(entry(reference)) : slots.word(reference - 1);
  }

  private boolean mayGo(int slot) {
    return slots.leases(slot) == 0 && !isOpen(slot);
  }

  private boolean isOpen(int slot) {
    return slots.state(slot) == State.REGION && openRegions[eviction.share(slot)] == slot;
  }

  /** Whoever reads a block of the slot reads on; the slot is free after them. */
  private void expire(int slot) {
    int before = blocks();
    if (slots.state(slot) == State.REGION) {
      forget(slot);
      changes.accept(IndexRecord.freed(slot));
    } else {
      empty(slot);
      slots.setState(slot, State.DYING);
    }
    expiredBlocks += before - blocks();
    settle(slot);
  }

  /** What eviction knows a slot's content by. A region never comes back, so each has its own. */
  private long identity(int slot) {
    return slots.state(slot) == State.BLOCK
        ? slots.word(slot)
        : FingerprintMap.mix((long) slots.length(slot) << Integer.SIZE | slot);
  }

  private boolean makeRoomInIndex(int share) {
    for (int tries = 0; blocks() >= maxBlocks; tries++) {
      int slot = tries < 4 ? evictFor(share) : SlotTable.NONE;
      if (slot == SlotTable.NONE) {
        return false;
      }
      free(slot, true);
    }
    return true;
  }

  private @Nullable Place takeInRegion(
      int share, int length, int storedBytes, Encoding encoding, boolean mayGrow) {
    int recordBytes = Place.recordBytes(length, storedBytes);
    if (!isRoomInOpenRegion(share, recordBytes)) {
      int slot = takeSlot(share, mayGrow);
      if (slot == SlotTable.NONE) {
        return null;
      }
      seal(share);
      openRegions[share] = slot;
      openOffsets[share] = 0;
      becomeRegion(slot);
      eviction.enter(slot, share);
      eviction.setMark(slot, tenants.markNow(share));
    }
    Place place = new Place(openRegions[share], openOffsets[share], length, true, encoding);
    openOffsets[share] += recordBytes;
    hold(place);
    return place;
  }

  /** Blocks of one region are of one age, so that it can expire. */
  private boolean isRoomInOpenRegion(int share, int recordBytes) {
    int slot = openRegions[share];
    return slot != SlotTable.NONE
        && openOffsets[share] + recordBytes <= slotBytes
        && eviction.mark(slot) == tenants.markNow(share);
  }

  private void seal(int share) {
    int sealed = openRegions[share];
    openRegions[share] = SlotTable.NONE;
    if (sealed != SlotTable.NONE) {
      settle(sealed);
    }
  }

  private int takeSlot(int share, boolean mayGrow) {
    if (eviction.isAtCeiling(share)) {
      int own = evictFor(share);
      if (own != SlotTable.NONE && eviction.isAtCeiling(share)) {
        shrink(share);
      }
      return own;
    }
    int slot = slots.takeFree();
    if (slot == SlotTable.NONE && mayGrow) {
      slot = slots.takeUnused();
      grownSlots += slot == SlotTable.NONE ? 0 : 1;
    }
    return slot == SlotTable.NONE ? evictFor(share) : slot;
  }

  /** The ceiling was lowered since these blocks came. */
  private void shrink(int share) {
    int surplus = evictFor(share);
    if (surplus != SlotTable.NONE) {
      free(surplus, true);
    }
  }

  private int evictFor(int share) {
    return evict(eviction.victim(share, this::mayGo));
  }

  private int evict(int slot) {
    if (slot == Eviction.NONE) {
      return SlotTable.NONE;
    }
    int blocksBefore = blocks();
    long bytesBefore = bytes;
    empty(slot);
    slots.setState(slot, State.HELD);
    evictedBlocks += blocksBefore - blocks();
    evictedBytes += bytesBefore - bytes;
    return slot;
  }

  /** Frees a slot that has nothing left to wait for. */
  private void settle(int slot) {
    if (slots.leases(slot) > 0 || isOpen(slot)) {
      return;
    }
    if (slots.state(slot) == State.DYING) {
      free(slot, true);
    } else if (slots.state(slot) == State.REGION && slots.word(slot) == SmallBlocks.NONE) {
      boolean isAllocated = slots.length(slot) != UNALLOCATED_REGION;
      empty(slot);
      free(slot, isAllocated);
    }
  }

  private void free(int slot, boolean isAllocated) {
    slots.giveBack(slot, isAllocated);
  }

  /** Forgets all that is in a slot, and says so. */
  private void empty(int slot) {
    forget(slot);
    eviction.leave(slot);
    changes.accept(IndexRecord.freed(slot));
  }

  private void forget(int slot) {
    if (slots.state(slot) == State.BLOCK) {
      map.remove(slots.word(slot));
      bytes -= slots.length(slot);
      largeBlocks--;
    } else {
      int entry = (int) slots.word(slot);
      while (entry != SmallBlocks.NONE) {
        int next = small.next(entry);
        map.remove(small.fingerprint(entry));
        bytes -= small.place(entry).length();
        small.remove(entry);
        entry = next;
      }
      slots.setWord(slot, SmallBlocks.NONE);
    }
  }

  private void insert(long fingerprint, Place place) {
    int slot = place.slot();
    if (place.isSmall()) {
      int entry = small.add(fingerprint, place, (int) slots.word(slot));
      slots.setWord(slot, entry);
      map.put(fingerprint, -(entry + 1));
    } else {
      slots.setState(slot, State.BLOCK);
      slots.setWord(slot, fingerprint);
      slots.setLength(slot, place.length());
      slots.setCommitted(slot, false);
      largeBlocks++;
      map.put(fingerprint, slot + 1);
    }
    bytes += place.length();
  }

  private void becomeRegion(int slot) {
    slots.setState(slot, State.REGION);
    slots.setWord(slot, SmallBlocks.NONE);
    regions = (regions + 1) % REGION_NUMBERS;
    slots.setLength(slot, 2 * regions);
  }

  private void removeSmall(long fingerprint, int slot) {
    int removed = entry(map.find(fingerprint));
    map.remove(fingerprint);
    int before = SmallBlocks.NONE;
    int entry = (int) slots.word(slot);
    while (entry != removed) {
      before = entry;
      entry = small.next(entry);
    }
    if (before == SmallBlocks.NONE) {
      slots.setWord(slot, small.next(removed));
    } else {
      small.setNext(before, small.next(removed));
    }
    bytes -= small.place(removed).length();
    small.remove(removed);
  }

  private boolean isPossible(Place place) {
    boolean isInDisk = place.slot() >= 0 && place.slot() < slots.count();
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
  private void restoreBlock(IndexRecord record) {
    long fingerprint = record.fingerprint();
    Place place = record.place();
    if (blocks() >= maxBlocks) {
      return;
    }
    Place known = find(fingerprint);
    if (known != null && known.isSmall()) {
      removeSmall(fingerprint, known.slot());
    } else if (known != null) {
      restoreEmpty(known.slot());
    }
    int slot = place.slot();
    int share = tenants.shareOf(record.tenant());
    boolean isInRegion = place.isSmall() && slots.state(slot) == State.REGION;
    if (isInRegion && eviction.share(slot) != share) {
      eviction.leave(slot);
      eviction.restore(slot, share);
      eviction.setMark(slot, tenants.markOf(share, record.filledSeconds()));
    }
    if (!isInRegion) {
      restoreEmpty(slot);
      if (place.isSmall()) {
        becomeRegion(slot);
      }
      eviction.restore(slot, share);
      eviction.setMark(slot, tenants.markOf(share, record.filledSeconds()));
    }
    insert(fingerprint, place);
    if (place.isSmall()) {
      small.commit((int) slots.word(slot));
    } else {
      slots.setCommitted(slot, true);
    }
  }

  private void restoreEmpty(int slot) {
    if (isFilled(slot)) {
      forget(slot);
      eviction.leave(slot);
      slots.setState(slot, State.UNUSED);
    }
  }

  private int copySlot(int slot, boolean isAll, Consumer<IndexRecord> target) {
    int copied = 0;
    if (slots.state(slot) == State.BLOCK && (isAll || slots.isCommitted(slot))) {
      target.accept(record(slots.word(slot), Place.large(slot, slots.length(slot))));
      copied++;
    } else if (slots.state(slot) == State.REGION) {
      for (int e = (int) slots.word(slot); e != SmallBlocks.NONE; e = small.next(e)) {
        if (isAll || small.isCommitted(e)) {
          target.accept(record(small.fingerprint(e), small.place(e)));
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
