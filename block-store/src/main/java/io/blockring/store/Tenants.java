package io.blockring.store;

import io.blockring.client.names.VolumeId;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.eviction.Eviction;
import io.blockring.store.eviction.Eviction.Share;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Divides a disk into shares: one for all volumes without settings, one for pinned blocks, and one
 * for each volume with settings. In memory a block has its share's number and a coarse age (its
 * mark). In the index it has its share's tag and the second in which it was filled.
 */
final class Tenants {
  /** The share of volumes without settings. */
  static final int OTHERS = 0;

  /** The share of pinned blocks. */
  static final int PINNED = 1;

  private static final int FIRST_VOLUME = 2;

  /** The smallest ceiling: one region is being filled while another may be emptied for it. */
  private static final int MIN_EXTENTS = 2;

  private static final int OTHERS_TAG = 0;
  private static final int PINNED_TAG = -1;

  /** A TTL has this many ticks. A block expires at most one tick late. */
  private static final int TICKS = Eviction.MARKS / 2;

  /** The current limits of a share, its tag and its TTL. */
  private record Tenant(Share limits, int tag, Duration ttl) {}

  /**
   * @param numbers the share of each volume with settings, in their order; it never changes
   * @param tenants by the number of the share
   */
  private record Rules(
      Map<VolumeId, Integer> numbers, List<Tenant> tenants, Map<VolumeId, VolumeKeeping> volumes) {}

  private final int extents;
  private final LongSupplier seconds;
  private volatile Rules rules;

  /**
   * @param extents how many full extents the disk has room for
   * @param seconds a clock of seconds since 1970 that never goes back
   */
  Tenants(Map<VolumeId, VolumeKeeping> volumes, int extents, LongSupplier seconds) {
    this.extents = extents;
    this.seconds = seconds;
    this.rules = rules(volumes, Map.of());
  }

  /**
   * Applies new settings. Blocks that came while their volume had no settings stay in {@link
   * #OTHERS}.
   *
   * @throws IllegalArgumentException when too many volumes have settings; nothing changes
   */
  void change(Map<VolumeId, VolumeKeeping> volumes) {
    rules = rules(volumes, rules.numbers());
  }

  private Rules rules(Map<VolumeId, VolumeKeeping> volumes, Map<VolumeId, Integer> before) {
    int floors = (int) volumes.values().stream().mapToLong(this::floor).sum();
    int pinnable =
        Math.max(0, extents - Math.max(floors, extents / KeepAction.MIN_UNPINNED_SHARE) - 1);
    Share pinned =
        new Share(
            0, pinnable * ExtentFiles.FULL_ROOM, rank(VolumeKeeping.Priority.HIGH) + 1, false);
    Map<VolumeId, Integer> numbers = new LinkedHashMap<>(before);
    volumes.entrySet().stream()
        .filter(one -> one.getValue().hasShare())
        .map(Map.Entry::getKey)
        .sorted(Comparator.comparing(VolumeId::toString))
        .forEach(volume -> numbers.putIfAbsent(volume, FIRST_VOLUME + numbers.size()));
    if (FIRST_VOLUME + numbers.size() > Eviction.MAX_SHARES) {
      throw new IllegalArgumentException(
          "store: "
              + numbers.size()
              + " volumes have had settings of their own since the start, must be at most "
              + (Eviction.MAX_SHARES - FIRST_VOLUME));
    }
    List<Tenant> tenants = new ArrayList<>();
    tenants.add(new Tenant(Share.UNLIMITED, OTHERS_TAG, Duration.ZERO));
    tenants.add(new Tenant(pinned, PINNED_TAG, Duration.ZERO));
    for (VolumeId volume : numbers.keySet()) {
      VolumeKeeping keeping = volumes.getOrDefault(volume, VolumeKeeping.DEFAULT);
      long floor = floor(keeping) * ExtentFiles.FULL_ROOM;
      long ceiling =
          Math.max(MIN_EXTENTS, (int) Math.ceil(keeping.ceiling() * extents))
              * ExtentFiles.FULL_ROOM;
      Share limits = new Share(floor, ceiling, rank(keeping.priority()), true);
      tenants.add(new Tenant(limits, tag(volume), keeping.ttl()));
    }
    return new Rules(numbers, tenants, Map.copyOf(volumes));
  }

  List<Share> shares() {
    return rules.tenants().stream().map(Tenant::limits).toList();
  }

  VolumeKeeping.Compression compression(VolumeId volume) {
    return rules.volumes().getOrDefault(volume, VolumeKeeping.DEFAULT).compression();
  }

  long ceiling(int share) {
    return rules.tenants().get(share).limits().ceiling();
  }

  int shareOf(VolumeId volume) {
    return rules.numbers().getOrDefault(volume, OTHERS);
  }

  /** Returns the share of a block that has this tag in the index. */
  int shareOf(int tag) {
    List<Tenant> tenants = rules.tenants();
    for (int share = 0; share < tenants.size(); share++) {
      if (tenants.get(share).tag() == tag) {
        return share;
      }
    }
    return OTHERS;
  }

  static boolean isPinned(int tag) {
    return tag == PINNED_TAG;
  }

  int tag(int share) {
    return rules.tenants().get(share).tag();
  }

  /** How long blocks of a share stay; zero: for ever. */
  Duration ttl(int share) {
    return rules.tenants().get(share).ttl();
  }

  /** Whether anything ever expires. */
  boolean hasTtl() {
    return rules.tenants().stream().anyMatch(tenant -> tenant.ttl().isPositive());
  }

  long nowSeconds() {
    return seconds.getAsLong();
  }

  /** The mark of a block that is filled now. */
  int markNow(int share) {
    return markOf(share, (int) seconds.getAsLong());
  }

  /**
   * Returns the mark of a block that was filled at this time.
   *
   * @param filledSeconds seconds since 1970; 0 means unknown, and counts as now
   */
  int markOf(int share, int filledSeconds) {
    Duration ttl = ttl(share);
    if (!ttl.isPositive()) {
      return 0;
    }
    long now = seconds.getAsLong();
    long filled = filledSeconds == 0 ? now : Integer.toUnsignedLong(filledSeconds);
    long age = Math.clamp(tick(ttl, now) - tick(ttl, filled), 0, TICKS + 1);
    return (int) Math.floorMod(tick(ttl, now) - age, Eviction.MARKS);
  }

  /** Returns roughly when a block was filled whose mark was made under this TTL. */
  int filledSeconds(Duration ttl, int mark) {
    if (!ttl.isPositive()) {
      return 0;
    }
    long now = seconds.getAsLong();
    return (int) (now - ticksSince(ttl, now, mark) * ttl.toSeconds() / TICKS);
  }

  /** Whether a block with this mark is older than it may be. */
  boolean isExpired(int share, int mark) {
    Duration ttl = ttl(share);
    return ttl.isPositive() && ticksSince(ttl, seconds.getAsLong(), mark) > TICKS;
  }

  private static int ticksSince(Duration ttl, long nowSeconds, int mark) {
    return (int) Math.floorMod(tick(ttl, nowSeconds) - mark, (long) Eviction.MARKS);
  }

  private static long tick(Duration ttl, long seconds) {
    return seconds * TICKS / Math.max(1, ttl.toSeconds());
  }

  private int floor(VolumeKeeping keeping) {
    return (int) Math.ceil(keeping.floor() * extents);
  }

  private static int rank(VolumeKeeping.Priority priority) {
    return priority.ordinal() - VolumeKeeping.Priority.NORMAL.ordinal();
  }

  /** Derives a tag from a volume's id, and avoids the two reserved tags. */
  private static int tag(VolumeId volume) {
    int tag = (int) (volume.digest().high() >>> Integer.SIZE);
    return tag == OTHERS_TAG || tag == PINNED_TAG ? 1 : tag;
  }
}
