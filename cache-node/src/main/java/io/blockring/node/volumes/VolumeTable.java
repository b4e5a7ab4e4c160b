package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.metadata.Resolver;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginSource;
import io.blockring.origin.PersistentSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The volumes of this node: those of its settings and those that were declared since. What replaces
 * or removes one leaves its buckets to reads under way, which find them by id, until they are
 * {@linkplain #forget forgotten}. Reads take no lock.
 */
public final class VolumeTable {

  /**
   * A volume with the buckets behind it.
   *
   * @param origin whose versions count: of a mirror the source region
   * @param buckets where bytes are, in the order to ask
   * @param tier of the origin's bytes
   * @param copies a mirror's bucket; else null
   * @param health of the origin
   */
  public record Bound(
      VolumeInfo volume,
      Origin origin,
      Duration freshness,
      List<Tier> buckets,
      TierName tier,
      @Nullable LocalBucket copies,
      BucketHealth health) {

    /** What resolving needs. */
    public Resolver.Mounted mounted() {
      return new Resolver.Mounted(origin, volume.blockBytes(), freshness, tier, copies, health);
    }

    /** One page of names, asked of the bucket now: see {@link Origin#list}. */
    public ListPage list(
        String prefix, String delimiter, String startAfter, int maxKeys, long deadlineNanos)
        throws OriginException {
      return origin.list(
          prefix, delimiter, startAfter.isEmpty() ? null : startAfter, maxKeys, deadlineNanos);
    }
  }

  /** Says which names a volume has: its bucket, or a listing index. */
  @FunctionalInterface
  public interface Listings {
    /** See {@link Bound#list}. */
    ListPage list(
        Bound volume,
        String prefix,
        String delimiter,
        String startAfter,
        int maxKeys,
        long deadlineNanos)
        throws OriginException;
  }

  private record Contents(SortedMap<String, Bound> byName, Map<VolumeId, Bound> byId) {}

  // By name; on the wall clock.
  private volatile Map<String, Long> bypassedUntilMillis = Map.of();

  // The oldest is first.
  @GuardedBy("this")
  private final List<Bound> left = new ArrayList<>();

  private volatile Contents contents;

  public VolumeTable(List<Bound> volumes) {
    SortedMap<String, Bound> byName = new TreeMap<>();
    volumes.forEach(bound -> byName.put(bound.volume().name(), bound));
    this.contents = contents(byName, List.of());
  }

  private static Contents contents(SortedMap<String, Bound> byName, List<Bound> left) {
    Map<VolumeId, Bound> byId = new LinkedHashMap<>();
    left.forEach(bound -> byId.put(bound.volume().id(), bound));
    byName.values().forEach(bound -> byId.put(bound.volume().id(), bound));
    return new Contents(byName, byId);
  }

  /** From now on this is the volume of its name. */
  public synchronized void put(Bound bound) {
    change(bound.volume().name(), bound);
  }

  /** From now on no volume is called that. */
  public synchronized void remove(String name) {
    change(name, null);
  }

  @GuardedBy("this")
  private void change(String name, @Nullable Bound now) {
    SortedMap<String, Bound> byName = new TreeMap<>(contents.byName());
    Bound before = now == null ? byName.remove(name) : byName.put(name, now);
    if (before != null) {
      left.add(before);
    }
    contents = contents(byName, left);
  }

  /** Nobody reads any more by a volume that was replaced or removed. */
  @SuppressWarnings("ReferenceEquality") // An equal volume may still be in use.
  public synchronized void forget(Bound bound) {
    left.removeIf(one -> one == bound);
    contents = contents(contents.byName(), left);
  }

  /** Binds a volume to an origin that is never probed. */
  public static Bound bind(VolumeInfo volume, Origin origin, Duration freshness) {
    return bind(volume, origin, freshness, TierName.ORIGIN, null, BucketHealth.unwatched());
  }

  /** Binds a volume to its buckets; see {@link Bound}. */
  public static Bound bind(
      VolumeInfo volume,
      Origin origin,
      Duration freshness,
      TierName tier,
      @Nullable LocalBucket copies,
      BucketHealth health) {
    BlockSource source = new PersistentSource(new OriginSource(origin, tier), origin.retries());
    // Fills that wait for a hanging bucket would hold the buffers that resident blocks need.
    BlockSource guarded =
        (range, sink, scope) -> {
          OriginException refusal = health.totalOutage();
          return refusal != null ? OriginSource.answer(refusal) : source.read(range, sink, scope);
        };
    Tier last = new Tier(tier == TierName.ORIGIN ? "bucket" : "source region", guarded);
    List<Tier> buckets = copies == null ? List.of(last) : List.of(new Tier("bucket", copies), last);
    return new Bound(volume, origin, freshness, buckets, tier, copies, health);
  }

  public @Nullable Bound byName(String name) {
    return contents.byName().get(name);
  }

  public @Nullable Bound byId(VolumeId id) {
    return contents.byId().get(id);
  }

  /** The volume of a version. */
  public Bound of(Version version) {
    Bound bound = contents.byId().get(version.name().volume());
    if (bound == null) {
      throw new IllegalArgumentException("no volume " + version.name().volume() + " on this node");
    }
    return bound;
  }

  /**
   * Reads of these volumes, and of no others, go straight to their buckets.
   *
   * @param untilEpochMillis by the volume's name
   */
  public void bypass(Map<String, Long> untilEpochMillis) {
    bypassedUntilMillis = untilEpochMillis;
  }

  /** Whether reads of this version go straight to its volume's buckets now. */
  public boolean isBypassed(Version version) {
    Map<String, Long> until = bypassedUntilMillis;
    return !until.isEmpty()
        && until.getOrDefault(of(version).volume().name(), 0L) > System.currentTimeMillis();
  }

  /** In name order. */
  public List<VolumeInfo> volumes() {
    return contents.byName().values().stream().map(Bound::volume).toList();
  }

  /** In name order. */
  public List<Bound> all() {
    return List.copyOf(contents.byName().values());
  }
}
