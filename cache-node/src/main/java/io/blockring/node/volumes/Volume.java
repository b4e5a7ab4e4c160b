package io.blockring.node.volumes;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSource;
import io.blockring.origin.Registry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A name bound to an origin, as this node has it open: its settings, its connections and their
 * health. It never changes; new settings give a new {@code Volume}. Safe for many threads.
 */
public final class Volume implements AutoCloseable {
  private final VolumeInfo info;
  private final VolumeSettings settings;
  private final OriginLocation location;
  private final String store;
  private final Origin origin;
  private final @Nullable LocalBucket localBucket;
  private final BucketHealth health;
  private final List<Tier> tiers;
  private final @Nullable Registry registry;
  private final @Nullable Volume restricted;

  /**
   * Takes over the origin and the local bucket, and closes them with itself.
   *
   * @param restrictedOrigin see {@link Registry#restricted}; null for another kind of origin
   */
  public Volume(
      VolumeInfo info,
      VolumeSettings settings,
      Origin origin,
      @Nullable Origin restrictedOrigin,
      @Nullable LocalBucket localBucket,
      BucketHealth health) {
    this.restricted =
        restrictedOrigin == null
            ? null
            : new Volume(info.restricted(), settings, restrictedOrigin, null, null, health);
    this.registry = origin.unwrap(Registry.class);
    this.info = info;
    this.settings = settings;
    this.location = settings.authoritativeOrigin().location();
    this.store = location.provider().urlForm() + settings.authoritativeOrigin().canonicalEndpoint();
    this.origin = origin;
    this.localBucket = localBucket;
    this.health = health;

    BlockSource source = new OriginSource(origin, tier());
    // Fills that wait for a hanging bucket would hold the buffers that resident blocks need.
    BlockSource guarded =
        (range, sink, scope) -> {
          boolean isFree = registry != null && !range.version().identity().isContent();
          OriginException refusal = isFree ? null : health.totalOutage();
          return refusal != null ? OriginSource.answer(refusal) : source.read(range, sink, scope);
        };
    Tier last = new Tier(settings.isMirror() ? "source region" : "bucket", guarded);
    this.tiers =
        localBucket == null ? List.of(last) : List.of(new Tier("bucket", localBucket), last);
  }

  /** Returns this volume with other settings. Both share the connections, so close only one. */
  Volume with(VolumeSettings changed) {
    Origin hidden = restricted == null ? null : restricted.origin;
    return new Volume(changed.info(name()), changed, origin, hidden, localBucket, health);
  }

  public String name() {
    return info.name();
  }

  public VolumeId id() {
    return info.id();
  }

  /** What readers learn of this volume. */
  public VolumeInfo info() {
    return info;
  }

  public VolumeSettings settings() {
    return settings;
  }

  /** The origin whose versions count. For a mirror, that is the source region's. */
  public Origin origin() {
    return origin;
  }

  /** Returns the origin as a registry; null when it is none. */
  public @Nullable Registry registry() {
    return registry;
  }

  /**
   * Returns the view with the repositories that need a reader's own credential; null unless the
   * origin is a registry. No name leads to that view, so only members can ask about it.
   */
  public @Nullable Volume restricted() {
    return restricted;
  }

  /** See {@link Registry#listsAll}. A bucket lists all keys. */
  public boolean listsAll(Folder folder) {
    return registry == null || registry.listsAll(folder.prefix());
  }

  /** A mirror's bucket in this region; null when the volume has none. */
  public @Nullable LocalBucket localBucket() {
    return localBucket;
  }

  /** Starts the probes of the volume's buckets that are due, and waits for none. */
  void probeIfDue() {
    health.probeIfDue();
    if (localBucket != null) {
      localBucket.probeIfDue(Thread::startVirtualThread);
    }
  }

  /** Says whether {@link #origin} answers. */
  public BucketHealth health() {
    return health;
  }

  /** The tiers below the cluster, in the order in which a fill asks them. */
  public List<Tier> tiers() {
    return tiers;
  }

  /** The name under which bytes of {@link #origin} are counted. */
  public TierName tier() {
    return tierOf(settings);
  }

  static TierName tierOf(VolumeSettings settings) {
    return settings.isMirror() ? TierName.SOURCE_REGION : TierName.ORIGIN;
  }

  /** Says where {@link #origin} is. */
  public OriginLocation location() {
    return location;
  }

  /** Returns the bucket's name for a key of this volume. */
  public String inBucket(String key) {
    return location().prefix() + key;
  }

  /** Whether one store has both buckets, so that it can copy between them. */
  public boolean sharesStore(Volume other) {
    return store.equals(other.store);
  }

  /** Whether both volumes show the same bucket, or parts of it. */
  public boolean sharesBucket(Volume other) {
    return id().equals(other.id())
        || (location().bucket().equals(other.location().bucket()) && sharesStore(other));
  }

  /** Whether a key of the bucket can belong to both volumes. */
  boolean overlaps(Volume other) {
    String prefix = inBucket("");
    String theirs = other.inBucket("");
    return (prefix.startsWith(theirs) || theirs.startsWith(prefix)) && sharesBucket(other);
  }

  @Override
  public void close() {
    if (localBucket != null) {
      localBucket.close();
    }
    origin.close();
  }
}
