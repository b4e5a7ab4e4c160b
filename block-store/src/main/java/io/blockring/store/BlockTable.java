package io.blockring.store;

import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.VolumeId;
import io.blockring.store.BlockStore.KeepCounts;
import io.blockring.store.ExtentTable.State;
import io.blockring.store.Place.Encoding;
import io.blockring.store.eviction.Eviction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory index of one disk, which takes about 32 bytes a block. Chooses the extent of a new
 * block, and evicts until its bytes fit. Safe for many threads: a caller that needs several calls
 * as one holds the monitor, never across I/O.
 *
 * <p>A hit does not take the monitor. It finds and holds its block under the lock of one shard of
 * the map. So a block leaves the map first, and its extent is freed only if nobody holds it then.
 * Lock order: the monitor before a shard.
 */
final class BlockTable {

  /** The heat of a pinned extent, which is higher than any use count. */
  static final int PINNED_HEAT = Eviction.MAX_USES + 2;

  private static final int EXPIRED_PER_BATCH = 512;

  /** The number of extents that are examined in one hold of the monitor. */
  private static final int EXTENTS_PER_BATCH = 1024;

  /** Bounds the work for one new block. */
  private static final int MAX_EVICTED = 64;

  private final int maxBlocks;

  /** Gets the index record of every removal, and of every change to a committed block. */
  private final Consumer<IndexRecord> changes;

  private final ExtentTable extents;
  private final SmallBlocks small = new SmallBlocks();
  private final FingerprintMap map = new FingerprintMap(this::fingerprintOf);
  private final Leases leases = new Leases();
  private final UnreadBlocks unread = new UnreadBlocks();
  private final Eviction eviction;
  private final Tenants tenants;
  private final StoreCounters counters;

  /** The regions that new small blocks go to, by {@link #regionIndex}. */
  private final int[] openRegions = new int[2 * Eviction.MAX_SHARES];

  private long capacityBytes;

  /** The capacity, or less when the file system cannot give that much. */
  private long limitBytes;

  private int blocks;
  private boolean hasRestoredAll = true;
  private volatile boolean isClosed;

  /** The size of all blocks as readers see them. */
  @GuardedBy("this")
  long bytes;

  @GuardedBy("this")
  long copyBlocks;

  BlockTable(
      long capacityBytes,
      int maxBlocks,
      double copyFraction,
      Tenants tenants,
      StoreCounters counters,
      Consumer<IndexRecord> changes) {
    int fullExtents = (int) (capacityBytes / ExtentFiles.FULL_ROOM);
    this.capacityBytes = capacityBytes;
    this.limitBytes = capacityBytes;
    this.maxBlocks = maxBlocks;
    this.changes = changes;
    this.tenants = tenants;
    this.counters = counters;
    int entries = Math.min(fullExtents, maxBlocks);
    this.eviction =
        new Eviction(
            entries, ExtentFiles.FULL_ROOM, tenants.shares(), copyFraction, this::identity);
    this.extents = new ExtentTable(fullExtents, maxBlocks, eviction::growTo);
    Arrays.fill(openRegions, ExtentTable.NONE);
  }

  /** Each share fills one region with owned blocks and one with copies. */
  static int regionIndex(int share, boolean isCopy) {
    return 2 * share + (isCopy ? 1 : 0);
  }

  synchronized int blocks() {
    return blocks;
  }

  /** The room taken on the SSD, reservations included. */
  synchronized long usedBytes() {
    return extents.usedBytes();
  }

  /** The room that new blocks can take before anything is evicted. */
  synchronized long leftBytes() {
    long ofIndex = (maxBlocks - blocks) * ExtentFiles.FULL_ROOM;
    return Math.max(0, Math.min(limitBytes - usedBytes(), ofIndex));
  }

  /** See {@link BlockStore#roomFor}. */
  synchronized long roomFor(Set<VolumeId> volumes, boolean isPinned) {
    return roomFor(volumes.stream().map(tenants::shareOf).distinct().toList(), isPinned);
  }

  private long roomFor(List<Integer> shares, boolean isPinned) {
    long ceilings = 0;
    for (int share : shares) {
      ceilings += Math.min(capacityBytes, tenants.ceiling(share));
    }
    long most = isPinned ? tenants.ceiling(Tenants.PINNED) - bytesOf(Tenants.PINNED) : ceilings;
    return Math.max(0, Math.min(most, limitBytes - eviction.protectedFrom(shares)));
  }

  /** The room of the extents that hold only copies. */
  synchronized long copyBytes() {
    return eviction.copyBytes();
  }

  /** Changes the capacity, because the index needs more or less room on the disk. */
  synchronized void resize(long newBytes) {
    limitBytes += newBytes - capacityBytes;
    capacityBytes = newBytes;
  }

  /** Notes how many more bytes the file system can give; negative when it is already too full. */
  synchronized void limitGrowth(long moreBytes) {
    limitBytes = Math.min(capacityBytes, usedBytes() + moreBytes);
  }

  /** Whether the file system, not the budget, keeps the store from growing. */
  synchronized boolean isOutOfSpace() {
    return limitBytes < capacityBytes && limitBytes - usedBytes() < 2L * EXTENT_BYTES;
  }

  /** Whether the index is nearly full although the disk has much room. */
  synchronized boolean isIndexFull() {
    return blocks >= 0.9 * maxBlocks && usedBytes() < 0.8 * limitBytes;
  }

  long leases() {
    return leases.count();
  }

  /** Returns the number of the first extent that was never used. */
  synchronized int highWater() {
    return extents.highWater();
  }

  @Nullable Place find(long fingerprint) {
    synchronized (map.lockOf(fingerprint)) {
      return placeOf(map.find(fingerprint));
    }
  }

  private @Nullable Place placeOf(int reference) {
    if (reference == 0) {
      return null;
    }
    if (reference < 0) {
      return small.place(entry(reference));
    }
    return Place.large(reference - 1, extents.length(reference - 1));
  }

  /** Finds a block, notes a use and holds its extent until {@link #release}. */
  @Nullable Place lease(long fingerprint) {
    Place place;
    synchronized (map.lockOf(fingerprint)) {
      place = placeOf(map.find(fingerprint));
      if (place == null) {
        return null;
      }
      hold(place);
    }
    // This comes after the hold, so that the closing thread cannot miss a lease that is granted.
    if (isClosed) {
      release(place);
      return null;
    }
    leases.noteUse(place.extent());
    return place;
  }

  /** Tells the eviction of the uses that readers have noted. Call it ten times a second. */
  synchronized void countUses() {
    leases.drainUses(extent -> {
      if (isFilled(extent)) {
        use(extent);
      }
    });
    unread.expire(
        tenants.nowSeconds(),
        (wait, name) -> {
          int extent = wait.extent();
          if (extent != ExtentTable.NONE && isFilled(extent) && identity(extent) == name) {
            eviction.admit(extent);
          }
        });
  }

  private void use(int extent) {
    unread.remove(identity(extent));
    eviction.use(extent);
  }

  /** See {@link BlockStore#expect}. */
  synchronized boolean expect(long fingerprint, VolumeId volume) {
    countUses();
    if (find(fingerprint) != null) {
      return true;
    }
    int share = tenants.shareOf(volume);
    long room = ExtentFiles.FULL_ROOM;
    long unpinned = Math.min((limitBytes - bytesOf(Tenants.PINNED)) / room, maxBlocks);
    boolean hasRoom =
        2L * unread.count() < unpinned
            && 2 * room * unread.count(share) < roomFor(List.of(share), false);
    if (hasRoom) {
      unread.add(fingerprint, new UnreadBlocks.Wait(share, ExtentTable.NONE, tenants.nowSeconds()));
    }
    return hasRoom;
  }

  /** See {@link BlockStore#endExpecting}. */
  synchronized void endExpecting(long fingerprint) {
    unread.remove(fingerprint);
    Place place = find(fingerprint);
    if (place != null) {
      use(place.extent());
    }
  }

  synchronized void renew(long fingerprint) {
    countUses();
    Place place = find(fingerprint);
    if (place != null) {
      eviction.renew(place.extent());
    }
  }

  /**
   * Refuses all further leases.
   *
   * @return false when the table was closed already
   */
  synchronized boolean close() {
    boolean isFirst = !isClosed;
    isClosed = true;
    return isFirst;
  }

  boolean isClosed() {
    return isClosed;
  }

  /**
   * Holds an extent until {@link #release}, without counting a use. The caller has the monitor, or
   * holds the extent already.
   */
  void hold(Place place) {
    leases.hold(place.extent());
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
    countUses();
    int extent = place.extent();
    copyBlocks += isCopy ? 1 : -1;
    if (place.isSmall()) {
      small.setCopy(entry(reference), isCopy);
      extents.addOwned(extent, isCopy ? -1 : 1);
      classify(extent);
    } else {
      move(extent, eviction.share(extent), isCopy);
    }
    if (eviction.isCopy(extent)) {
      eviction.setUnused(extent);
    }
    if (place.isSmall() ? small.isCommitted(entry(reference)) : extents.isCommitted(extent)) {
      changes.accept(record(reference));
    }
  }

  /** A region is evicted whole, so it counts as a copy only while all its blocks are copies. */
  private void classify(int extent) {
    if (extents.first(extent) != SmallBlocks.NONE
        && eviction.isCopy(extent) == extents.hasOwned(extent)) {
      move(extent, eviction.share(extent), !extents.hasOwned(extent));
    }
  }

  private void move(int extent, int share, boolean isCopy) {
    eviction.remove(extent, extents.room(extent));
    eviction.add(extent, share, isCopy, extents.room(extent));
  }

  void release(Place place) {
    if (leases.release(place.extent())) {
      synchronized (this) {
        settle(place.extent());
      }
    }
  }

  private boolean isFilled(int extent) {
    return extents.state(extent) == State.BLOCK || extents.state(extent) == State.REGION;
  }

  /**
   * Takes room for a block, evicting others. The room is invisible until {@link #publish}, or is
   * given back by {@link #abandon}.
   *
   * @param isSpare see {@link BlockStore#reserveCopy}
   * @param storedBytes less than the length for a compressed block, which must fit into a region
   * @return null when no room can be taken now
   */
  synchronized @Nullable Place take(
      int share, boolean isCopy, boolean isSpare, int length, int storedBytes) {
    countUses();
    if (storedBytes < length || Place.isSmall(length)) {
      return takeInRegion(share, isCopy, isSpare, length, storedBytes);
    }
    if (!makeRoom(share, isCopy, isSpare, ExtentFiles.room(length), true)) {
      return null;
    }
    int extent = extents.take(length == EXTENT_BYTES);
    extents.setLength(extent, length);
    return Place.large(extent, length);
  }

  /**
   * @param isWritten whether a write was tried, which may have allocated space
   */
  synchronized void abandon(Place place, boolean isWritten) {
    if (place.isSmall()) {
      release(place);
    } else {
      extents.giveBack(place.extent(), isWritten || place.length() == EXTENT_BYTES);
    }
  }

  /** Makes a block visible in the place that was taken for it. It must not be there yet. */
  synchronized void publish(long fingerprint, Place place, int slot, int share, boolean isCopy) {
    countUses();
    int extent = place.extent();
    insert(fingerprint, place, slot, isCopy);
    boolean isUnread = unread.remove(fingerprint) && !isCopy;
    if (isUnread) {
      unread.add(identity(extent), new UnreadBlocks.Wait(share, extent, tenants.nowSeconds()));
    }
    if (place.isSmall()) {
      if (isUnread) {
        eviction.withhold(extent);
      } else if (eviction.isCopy(extent)) {
        eviction.use(extent);
      }
      release(place);
    } else if (isUnread) {
      eviction.addWithheld(extent, share, extents.room(extent));
      eviction.setMark(extent, tenants.markNow(share));
    } else {
      enter(extent, share, isCopy);
    }
  }

  /** Lets a published copy, or its whole region, go before every owned block. */
  synchronized void setSpare(Place place) {
    if (isFilled(place.extent())) {
      eviction.setSpare(place.extent());
    }
  }

  private void enter(int extent, int share, boolean isCopy) {
    eviction.add(extent, share, isCopy, extents.room(extent));
    eviction.setMark(extent, tenants.markNow(share));
    eviction.use(extent);
  }

  /** The index record of a resident block. */
  private IndexRecord record(int reference) {
    Place place = Objects.requireNonNull(placeOf(reference));
    int slot = reference < 0 ? small.slot(entry(reference)) : extents.slot(reference - 1);
    int share = eviction.share(place.extent());
    int filled = tenants.filledSeconds(tenants.ttl(share), eviction.mark(place.extent()));
    int regionBytes = place.isSmall() ? extents.room(place.extent()) : 0;
    return new IndexRecord(
        place.isSmall() ? IndexRecord.Kind.SMALL : IndexRecord.Kind.LARGE,
        fingerprintOf(reference),
        place,
        slot,
        regionBytes,
        isCopyAt(reference),
        tenants.tag(share),
        filled);
  }

  /**
   * Drops the blocks that have outlived their volume's TTL. Examines at most {@code most} extents,
   * and stops early when many blocks have expired.
   *
   * @return the extent to go on with; 0 after the last
   */
  synchronized int expire(int firstExtent, int most) {
    eviction.endPeriodIfDue(tenants.nowSeconds());
    if (!tenants.hasTtl()) {
      return 0;
    }
    int end = (int) Math.min((long) firstExtent + most, extents.highWater());
    int blocksBefore = blocks;
    for (int extent = firstExtent; extent < end; extent++) {
      if (blocksBefore - blocks >= EXPIRED_PER_BATCH) {
        return extent;
      }
      if (isFilled(extent) && tenants.isExpired(eviction.share(extent), eviction.mark(extent))) {
        discard(extent);
      }
    }
    return end == extents.highWater() ? 0 : end;
  }

  /**
   * Applies new settings of the volumes.
   *
   * @throws IllegalArgumentException when too many volumes have settings; nothing changes
   */
  synchronized void keep(Map<VolumeId, VolumeKeeping> volumes) {
    int known = tenants.shares().size();
    List<Duration> before = IntStream.range(0, known).mapToObj(tenants::ttl).toList();
    tenants.change(volumes);
    eviction.limit(tenants.shares());
    if (IntStream.range(0, known).allMatch(one -> before.get(one).equals(tenants.ttl(one)))) {
      return;
    }
    // A mark is measured in fractions of its share's TTL, so a new TTL needs new marks.
    for (int extent = 0; extent < extents.highWater(); extent++) {
      int share = isFilled(extent) ? eviction.share(extent) : known;
      if (share < known && !before.get(share).equals(tenants.ttl(share))) {
        int filled = tenants.filledSeconds(before.get(share), eviction.mark(extent));
        eviction.setMark(extent, tenants.markOf(share, filled));
      }
    }
  }

  /** Returns the share that the block at this place belongs to. */
  synchronized int shareOf(Place place) {
    return eviction.share(place.extent());
  }

  /**
   * Moves a block that has an extent to itself to another share.
   *
   * @return false when the block is gone, or the share is full
   */
  synchronized boolean handOver(long fingerprint, Place place, int share) {
    boolean isFull =
        share == Tenants.PINNED && eviction.exceedsCeiling(share, extents.room(place.extent()));
    if (isFull || isCopy(fingerprint) || !place.equals(find(fingerprint))) {
      return false;
    }
    int extent = place.extent();
    move(extent, share, false);
    eviction.setMark(extent, tenants.markNow(share));
    copyExtent(extent, false, changes);
    return true;
  }

  /**
   * Unpins the blocks in a range of extents. They go to the share of the volumes without settings,
   * because their own volume is not known any more.
   *
   * @return the counts of the unpinned blocks
   */
  synchronized KeepCounts unpin(int firstExtent, int extentCount) {
    seal(regionIndex(Tenants.PINNED, false));
    List<IndexRecord> unpinned = new ArrayList<>();
    int end = (int) Math.min((long) firstExtent + extentCount, extents.highWater());
    for (int extent = firstExtent; extent < end; extent++) {
      if (isFilled(extent) && eviction.share(extent) == Tenants.PINNED) {
        move(extent, Tenants.OTHERS, false);
        copyExtent(extent, false, changes);
        copyExtent(extent, true, unpinned::add);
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

  /** Adds a flushed block to the index if it is still where it was. */
  synchronized void commit(long fingerprint, Place place) {
    int reference = map.find(fingerprint);
    if (reference == 0 || !place.equals(find(fingerprint))) {
      return;
    }
    if (reference < 0) {
      small.commit(entry(reference));
    } else {
      extents.commit(place.extent());
    }
    changes.accept(record(reference));
  }

  /** Forgets a block if it is still at this place. Its extent is reused once nobody leases it. */
  synchronized boolean remove(long fingerprint, Place place) {
    if (!place.equals(find(fingerprint))) {
      return false;
    }
    int extent = place.extent();
    if (place.isSmall()) {
      removeSmall(fingerprint, extent);
      changes.accept(IndexRecord.forgotten(fingerprint, place));
      settle(extent);
    } else {
      discard(extent);
    }
    return true;
  }

  /** Gives a held block another fingerprint. The index has neither name until its next commit. */
  synchronized boolean rename(long from, long to, Place place) {
    if (!place.equals(find(from)) || find(to) != null) {
      return false;
    }
    IndexRecord old = record(map.find(from));
    if (place.isSmall()) {
      removeSmall(from, place.extent());
      changes.accept(IndexRecord.forgotten(from, place));
    } else {
      forget(place.extent());
      extents.uncommit(place.extent());
      changes.accept(IndexRecord.freed(place.extent()));
    }
    insert(to, place, old.slot(), old.isCopy());
    return true;
  }

  /** Evicts one extent because the store must shrink; false when nothing can go. */
  synchronized boolean shrink() {
    countUses();
    return evict(eviction.anyVictim(this::mayGo));
  }

  /**
   * Takes a free extent whose space must go back to the file system, or {@link ExtentTable#NONE}.
   */
  synchronized int takeToHandBack() {
    // The file system counts free extents as used, so they would keep the limit below the capacity.
    boolean isNeeded = limitBytes < capacityBytes || extents.allocatedBytes() > limitBytes;
    return isNeeded ? extents.takeFree() : ExtentTable.NONE;
  }

  /** Returns an extent from {@link #takeToHandBack}, and notes whether its space was released. */
  synchronized void handedBack(int extent, boolean isDone) {
    extents.giveBack(extent, !isDone);
  }

  /** Sizes the table for at most this many blocks. Call it before the first {@link #restore}. */
  synchronized void sizeFor(long blocks) {
    map.expect(Math.min(blocks, maxBlocks));
  }

  /** Applies a record of the index as it is read at start. */
  synchronized void restore(IndexRecord record) {
    Place place = record.place();
    if (!isPossible(place)) {
      hasRestoredAll = false;
      return;
    }
    extents.touch(place.extent());
    switch (record.kind()) {
      case LARGE, SMALL -> restoreBlock(record);
      case EXTENT_FREED -> restoreEmpty(place.extent());
      case SMALL_FORGOTTEN -> {
        if (place.equals(find(record.fingerprint()))) {
          removeSmall(record.fingerprint(), place.extent());
        }
      }
    }
  }

  /**
   * Builds the lists of empty extents. Call it after the last {@link #restore}.
   *
   * @return false when blocks were given up because the table had no room for them
   */
  synchronized boolean restored() {
    for (int extent = 0; extent < extents.highWater(); extent++) {
      if (extents.state(extent) == State.REGION && extents.first(extent) == SmallBlocks.NONE) {
        restoreEmpty(extent);
      }
    }
    extents.freeUntaken();
    map.trim();
    return hasRestoredAll;
  }

  /**
   * Passes on committed blocks, extent by extent, until at least {@code enough} of them were passed
   * on.
   *
   * @return the extent to go on with, or {@link ExtentTable#NONE} after the last
   */
  synchronized int copyCommitted(int firstExtent, int enough, Consumer<IndexRecord> target) {
    int copied = 0;
    for (int extent = firstExtent; extent < extents.highWater(); extent++) {
      if (copied >= enough) {
        return extent;
      }
      copied += copyExtent(extent, false, target);
    }
    return ExtentTable.NONE;
  }

  /**
   * Returns the heat of each extent: 0 without blocks, more for each recent use, and {@link
   * #PINNED_HEAT} for pinned blocks. The monitor is released between batches.
   */
  byte[] heat() {
    countUses();
    byte[] heat = new byte[highWater()];
    for (int from = 0; from < heat.length; from += EXTENTS_PER_BATCH) {
      synchronized (this) {
        for (int at = from; at < Math.min(heat.length, from + EXTENTS_PER_BATCH); at++) {
          if (isFilled(at)) {
            heat[at] =
                (byte) (eviction.share(at) == Tenants.PINNED ? PINNED_HEAT : 1 + eviction.uses(at));
          }
        }
      }
    }
    return heat;
  }

  /**
   * The blocks of an extent, committed or not. If there are any, the extent is held in place until
   * one of them is {@linkplain #release released}.
   */
  synchronized List<IndexRecord> holdBlocks(int extent) {
    List<IndexRecord> blocks = new ArrayList<>();
    copyExtent(extent, true, blocks::add);
    if (!blocks.isEmpty()) {
      hold(blocks.getFirst().place());
    }
    return blocks;
  }

  private long fingerprintOf(int reference) {
    return reference < 0 ? small.fingerprint(entry(reference)) : extents.word(reference - 1);
  }

  private long identity(int extent) {
    return extents.identity(extent);
  }

  private boolean mayGo(int extent) {
    return !leases.isHeld(extent) && !isOpen(extent);
  }

  private boolean isOpen(int extent) {
    int share = eviction.share(extent);
    return openRegions[regionIndex(share, false)] == extent
        || openRegions[regionIndex(share, true)] == extent;
  }

  /** Forgets the blocks of an extent, and returns their number. Its current readers finish. */
  @GuardedBy("this")
  private int discard(int extent) {
    int before = blocks;
    forget(extent);
    changes.accept(IndexRecord.freed(extent));
    if (extents.state(extent) == State.REGION) {
      Arrays.setAll(openRegions, i -> openRegions[i] == extent ? ExtentTable.NONE : openRegions[i]);
    } else {
      eviction.remove(extent, extents.room(extent));
      extents.setState(extent, State.DYING);
    }
    settle(extent);
    return before - blocks;
  }

  @GuardedBy("this")
  private @Nullable Place takeInRegion(
      int share, boolean isCopy, boolean isSpare, int length, int storedBytes) {
    int recordBytes = Place.recordBytes(length, storedBytes);
    int index = regionIndex(share, isCopy);
    int extent = openRegions[index];
    // The blocks of a region have one age, so that the region can expire.
    boolean isNew =
        extent == ExtentTable.NONE
            || extents.length(extent) + recordBytes > EXTENT_BYTES
            || eviction.mark(extent) != tenants.markNow(share);
    if (isNew) {
      seal(index);
    }
    int offset = isNew ? 0 : extents.length(extent);
    int room = ExtentFiles.wholePages(offset + recordBytes) - ExtentFiles.wholePages(offset);
    if (!makeRoom(share, isCopy, isSpare, room, isNew)) {
      return null;
    }
    if (isNew) {
      extent = extents.take(false);
      openRegions[index] = extent;
      extents.becomeRegion(extent);
      enter(extent, share, isCopy);
    }
    extend(extent, offset + recordBytes);
    Place place =
        new Place(
            extent, offset, length, true, storedBytes < length ? Encoding.LZ4 : Encoding.PLAIN);
    hold(place);
    return place;
  }

  private void extend(int region, int end) {
    int before = extents.room(region);
    extents.setLength(region, Math.max(end, extents.length(region)));
    eviction.charge(region, extents.room(region) - before);
  }

  @GuardedBy("this")
  boolean makeRoom(int share, boolean isCopy, boolean isSpare, int room, boolean needsExtent) {
    long before = extents.usedBytes();
    for (int evicted = 0; evicted < MAX_EVICTED; evicted++) {
      // A store above its limit only stops growing here. Upkeep shrinks it.
      boolean isFull =
          extents.usedBytes() + room > Math.max(limitBytes, before)
              || blocks >= maxBlocks
              || (needsExtent && !extents.hasEmpty());
      // A share above a lowered ceiling gives twice what it takes.
      boolean mustGive =
          eviction.exceedsCeiling(share, room) && before - extents.usedBytes() < 2L * room;
      if (!isFull && !mustGive) {
        eviction.admitted(isSpare ? 0 : room); // An epoch must not age its own first copies.
        return true;
      }
      int victim =
          isSpare
              ? eviction.idleCopy(share, room, this::mayGo)
              : eviction.victim(share, isCopy, room, this::mayGo);
      if (!evict(victim)) {
        if (share != Tenants.PINNED && !isSpare) {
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
    openRegions[index] = ExtentTable.NONE;
    if (sealed != ExtentTable.NONE) {
      settle(sealed);
    }
  }

  @GuardedBy("this")
  private boolean evict(int extent) {
    if (extent == Eviction.NONE) {
      return false;
    }
    long bytesBefore = bytes;
    counters.evictedBlocks.add(discard(extent));
    counters.evictedBytes.add(bytesBefore - bytes);
    return true;
  }

  /** Frees an extent once it has no blocks and no leases, and is not being filled. */
  @GuardedBy("this")
  private void settle(int extent) {
    boolean isEmptyRegion =
        extents.state(extent) == State.REGION && extents.first(extent) == SmallBlocks.NONE;
    boolean isEmpty = isEmptyRegion || extents.state(extent) == State.DYING;
    if (!isEmpty || isOpen(extent) || leases.awaitIfHeld(extent)) {
      return;
    }
    if (isEmptyRegion) {
      eviction.remove(extent, extents.room(extent));
      changes.accept(IndexRecord.freed(extent));
    }
    extents.giveBack(extent, true);
  }

  @GuardedBy("this")
  private void forget(int extent) {
    if (extents.state(extent) == State.BLOCK) {
      map.remove(extents.word(extent));
      bytes -= extents.length(extent);
      blocks--;
      copyBlocks -= eviction.isCopy(extent) ? 1 : 0;
    } else {
      int entry = extents.first(extent);
      while (entry != SmallBlocks.NONE) {
        int next = small.next(entry);
        forgetSmall(entry, extent);
        entry = next;
      }
      extents.setFirst(extent, SmallBlocks.NONE);
    }
  }

  @GuardedBy("this")
  private void forgetSmall(int entry, int extent) {
    map.remove(small.fingerprint(entry));
    blocks--;
    bytes -= small.place(entry).length();
    if (small.isCopy(entry)) {
      copyBlocks--;
    } else {
      extents.addOwned(extent, -1);
    }
    small.remove(entry);
  }

  @GuardedBy("this")
  private void insert(long fingerprint, Place place, int slot, boolean isCopy) {
    int extent = place.extent();
    if (place.isSmall()) {
      int entry = small.add(fingerprint, place, slot, extents.first(extent));
      small.setCopy(entry, isCopy);
      extents.setFirst(extent, entry);
      extents.addOwned(extent, isCopy ? 0 : 1);
      classify(extent);
      map.put(fingerprint, -(entry + 1));
    } else {
      extents.setState(extent, State.BLOCK);
      extents.setWord(extent, fingerprint);
      extents.setSlot(extent, slot);
      map.put(fingerprint, extent + 1);
    }
    blocks++;
    bytes += place.length();
    copyBlocks += isCopy ? 1 : 0;
  }

  @GuardedBy("this")
  private void removeSmall(long fingerprint, int extent) {
    int removed = entry(map.find(fingerprint));
    int before = SmallBlocks.NONE;
    int entry = extents.first(extent);
    while (entry != removed) {
      before = entry;
      entry = small.next(entry);
    }
    if (before == SmallBlocks.NONE) {
      extents.setFirst(extent, small.next(removed));
    } else {
      small.setNext(before, small.next(removed));
    }
    forgetSmall(removed, extent);
    classify(extent);
  }

  private boolean isPossible(Place place) {
    boolean isInDisk = extents.isExtent(place.extent());
    boolean isInExtent = place.length() >= 0 && place.length() <= EXTENT_BYTES;
    if (!isInDisk || !isInExtent || !place.isSmall()) {
      return isInDisk && isInExtent && place.encoding() == Encoding.PLAIN;
    }
    boolean isPacked = place.encoding() == Encoding.LZ4;
    // Only the header knows the stored length of a compressed block.
    int leastBytes = Place.recordBytes(place.length(), isPacked ? 0 : place.length());
    return (isPacked || place.length() < SmallBlocks.LENGTH_LIMIT)
        && place.offset() >= 0
        && place.offset() % Place.UNIT_BYTES == 0
        && place.offset() <= EXTENT_BYTES - leastBytes;
  }

  /** A later record wins over whatever was in its extent, or elsewhere under its fingerprint. */
  @GuardedBy("this")
  private void restoreBlock(IndexRecord record) {
    long fingerprint = record.fingerprint();
    Place place = record.place();
    Place known = placeOf(map.find(fingerprint));
    if (known != null && known.isSmall()) {
      removeSmall(fingerprint, known.extent());
    } else if (known != null) {
      restoreEmpty(known.extent());
    }
    int extent = place.extent();
    while (blocks >= maxBlocks) {
      hasRestoredAll = false;
      int victim = eviction.anyVictim(_ -> true);
      if (victim == Eviction.NONE) {
        return;
      }
      restoreEmpty(victim);
    }
    int share = tenants.shareOf(record.tenant());
    boolean isInRegion = place.isSmall() && extents.state(extent) == State.REGION;
    if (isInRegion && eviction.share(extent) != share) {
      move(extent, share, false);
      eviction.setMark(extent, tenants.markOf(share, record.filledSeconds()));
    }
    if (!isInRegion) {
      restoreEmpty(extent);
      if (place.isSmall()) {
        extents.becomeRegion(extent);
      } else {
        extents.setLength(extent, place.length());
      }
      eviction.add(extent, share, record.isCopy(), extents.room(extent));
      eviction.setSpare(extent); // The index does not say who has asked for a copy.
      eviction.setMark(extent, tenants.markOf(share, record.filledSeconds()));
    }
    insert(fingerprint, place, record.slot(), record.isCopy());
    if (place.isSmall()) {
      extend(extent, Math.min(record.regionBytes(), EXTENT_BYTES));
      small.commit(extents.first(extent));
    } else {
      extents.commit(extent);
    }
  }

  @GuardedBy("this")
  private void restoreEmpty(int extent) {
    if (isFilled(extent)) {
      forget(extent);
      eviction.remove(extent, extents.room(extent));
      extents.setLength(extent, 0);
      extents.setState(extent, State.UNUSED);
    }
  }

  private int copyExtent(int extent, boolean isAll, Consumer<IndexRecord> target) {
    int copied = 0;
    if (extents.state(extent) == State.BLOCK && (isAll || extents.isCommitted(extent))) {
      target.accept(record(extent + 1));
      copied++;
    } else if (extents.state(extent) == State.REGION) {
      for (int e = extents.first(extent); e != SmallBlocks.NONE; e = small.next(e)) {
        if (isAll || small.isCommitted(e)) {
          target.accept(record(-(e + 1)));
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
