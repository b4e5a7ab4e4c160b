package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.node.metadata.KnownVersions.Known;
import io.blockring.node.volumes.BucketHealth.LastKnown;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.Origin;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the current versions of the keys whose block 0 this node owns. An answer counts for the
 * volume's freshness. Concurrent opens of one key share one request to the bucket.
 *
 * <p>An unknown key costs one request: a GET of its first block. The header names the version, and
 * the body is filled while the answer already travels. A known key is asked again with HEAD. In an
 * outage the answer is the {@linkplain #lastKnown last known} version.
 */
public final class Resolver {

  /** Takes over the body of a cold open, whose first bytes are the version's block 0. */
  @FunctionalInterface
  public interface FirstBlocks {
    void adopt(Version version, Origin.Body body, TierName tier, ReadScope scope);
  }

  /** The freshness of a volume whose keys are never overwritten: an answer is right for ever. */
  public static final Duration IMMUTABLE = Freshness.FOREVER;

  /** "There is no such key" counts for a second at most: people create what they miss. */
  private static final long MAX_ABSENCE_NANOS = Duration.ofSeconds(1).toNanos();

  /** This bounds how long a member that misses a replacement goes on with the old version. */
  private static final Duration MAX_REUSE = Duration.ofSeconds(1);

  /** The age of an asker's last answer does not include the time that its request travelled. */
  private static final long TRAVEL_MILLIS = 2_000;

  /** An open after an event must not join a request from before the event. */
  private record SharedOpen(ObjectName name, long replacedAt) {}

  private final KnownVersions versions;
  private final Function<ObjectName, @Nullable ListPage> index;
  private final FirstBlocks fills;
  private final Duration originDeadline;
  private final Predicate<ObjectName> mayBeHeld;
  private final LongSupplier nanoTime;
  private final ConcurrentMap<SharedOpen, Future<ObjectMetadata>> asking =
      new ConcurrentHashMap<>();

  /**
   * @param index gives the first name of the listing index that begins with a key; null without an
   *     index
   * @param originDeadline how long the bucket may take, whatever the readers' deadlines
   * @param mayBeHeld names keys whose first block another member may have: they are asked with HEAD
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public Resolver(
      KnownVersions versions,
      Function<ObjectName, @Nullable ListPage> index,
      FirstBlocks fills,
      Duration originDeadline,
      Predicate<ObjectName> mayBeHeld,
      LongSupplier nanoTime) {
    this.versions = versions;
    this.index = index;
    this.fills = fills;
    this.mayBeHeld = mayBeHeld;
    this.originDeadline = originDeadline;
    this.nanoTime = nanoTime;
  }

  public KnownVersions versions() {
    return versions;
  }

  /**
   * Returns the current version of a key.
   *
   * @param isFresh the asker saw the known version replaced: only the bucket may answer
   * @param last the asker's last answer for this key, from any resolver; with {@code isFresh}, the
   *     replaced version
   * @throws OriginException when there is no such key, or no version is known
   */
  public ObjectMetadata resolve(
      ObjectName name,
      Volume volume,
      Intent intent,
      boolean isFresh,
      @Nullable LastAnswer last,
      ReadScope scope)
      throws OriginException {
    Known known = isFresh ? null : fresh(name, volume);
    if (known != null) {
      return found(known.metadata());
    }
    try {
      return volume
          .health()
          .ask(
              () -> startRequest(name, volume, intent, isFresh, last, scope),
              () -> isFresh ? null : lastKnown(name, volume, last, scope),
              scope.deadlineNanos());
    } catch (OriginException e) {
      if (isFresh && e.kind() != OriginException.Kind.NOT_FOUND && !knowsNewer(name, last)) {
        versions.announceReplaced(name);
      }
      throw e;
    }
  }

  /**
   * Returns how long another member may give an answer of {@link #resolve} to its readers: at most
   * a second, and never beyond the answer's freshness. See ADR 0047.
   */
  public Duration reuseOf(ObjectName name, Volume volume, ObjectMetadata answer) {
    Known known = fresh(name, volume);
    if (known == null || !answer.equals(known.metadata())) {
      return Duration.ZERO;
    }
    long left = volume.info().freshness().toNanos() - (nanoTime.getAsLong() - known.askedNanos());
    return Duration.ofNanos(Math.clamp(left, 0, MAX_REUSE.toNanos()));
  }

  private boolean knowsNewer(ObjectName name, @Nullable LastAnswer replaced) {
    Known known = versions.get(name);
    return replaced != null
        && known != null
        && known.metadata() != null
        && !isSame(known.metadata(), replaced.metadata())
        && known.metadata().lastModifiedEpochMillis()
            > replaced.metadata().lastModifiedEpochMillis();
  }

  private @Nullable Known fresh(ObjectName name, Volume volume) {
    Known known = versions.get(name);
    // An object without an identity may get one when it is older.
    if (known == null
        || !known.isFirstHand()
        || (known.metadata() != null && known.metadata().identity() == null)) {
      return null;
    }
    long age = nanoTime.getAsLong() - known.askedNanos();
    boolean isOldAbsence = known.metadata() == null && age >= MAX_ABSENCE_NANOS;
    return age < volume.info().freshness().toNanos() && !isOldAbsence ? known : null;
  }

  private static ObjectMetadata found(@Nullable ObjectMetadata metadata) throws OriginException {
    if (metadata == null) {
      throw new OriginException(OriginException.Kind.NOT_FOUND, "no such key");
    }
    return metadata;
  }

  /** The request has its own thread, so that a reader that leaves does not break it. */
  @SuppressWarnings("ReferenceEquality") // It asks whether its own request runs.
  private Future<ObjectMetadata> startRequest(
      ObjectName name,
      Volume volume,
      Intent intent,
      boolean isFresh,
      @Nullable LastAnswer last,
      ReadScope scope) {

    // An earlier request could answer with what was true before this caller asked.
    boolean mayJoin = !isFresh && !volume.info().freshness().isZero() && !versions.isMarked(name);
    FutureTask<ObjectMetadata> request =
        new FutureTask<>(
            () -> {
              // Another request may have ended since the caller looked.
              Known known = mayJoin ? fresh(name, volume) : null;
              return found(
                  known != null ? known.metadata() : askBucket(name, volume, intent, last, scope));
            });
    SharedOpen key = new SharedOpen(name, versions.replacedAt(name));
    Future<ObjectMetadata> running =
        mayJoin ? asking.merge(key, request, (old, _) -> old.isDone() ? request : old) : request;
    if (running == request) {
      Runnable run =
          () -> {
            request.run();
            asking.remove(key, request);
          };
      Thread.ofVirtual().name("resolve-" + scope.traceId()).start(run);
    }
    return running;
  }

  /** Returns null when there is no such key. */
  private @Nullable ObjectMetadata askBucket(
      ObjectName name, Volume volume, Intent intent, @Nullable LastAnswer last, ReadScope scope)
      throws OriginException {
    // The answer dates from before the request, because it may have been true only then.
    long askedNanos = nanoTime.getAsLong();
    long replacedAt = versions.replacedAt(name);
    Known before = versions.get(name);
    boolean isCold = before == null ? replacedAt == 0 : before.metadata() == null;
    Duration headTimeout =
        volume.tier() == TierName.SOURCE_REGION ? volume.health().timeout() : originDeadline;
    ObjectMetadata metadata = null;
    try {
      metadata =
          intent == Intent.READ && isCold && volume.localBucket() == null && !mayBeHeld.test(name)
              ? getFirst(name, volume, System.nanoTime() + originDeadline.toNanos(), scope)
              : volume.origin().head(name.key(), System.nanoTime() + headTimeout.toNanos());
    } catch (OriginException e) {
      if (e.kind() != OriginException.Kind.NOT_FOUND) {
        throw e;
      }
    }
    Known old = versions.get(name);
    old = old != null ? old : latest(name, last);
    boolean isReplacement =
        old != null && old.metadata() != null && !isSame(old.metadata(), metadata);
    versions.put(name, metadata, askedNanos, replacedAt, isReplacement);
    return metadata;
  }

  /**
   * Returns the version to serve in an outage: the {@link #latest}, else the version of a mirror's
   * copy. Only the bucket can say that a key does not exist, so a known absence gives null.
   */
  private @Nullable LastKnown<ObjectMetadata> lastKnown(
      ObjectName name, Volume volume, @Nullable LastAnswer last, ReadScope scope) {
    Known known = latest(name, last);
    if (known == null && volume.localBucket() != null && !versions.isReplacedSince(name, 0)) {
      known = Known.secondHand(volume.localBucket().recorded(name.key(), scope.deadlineNanos()), 0);
    }
    return known == null || known.metadata() == null || known.metadata().identity() == null
        ? null
        : new LastKnown<>(known.metadata(), known.asOfEpochMillis());
  }

  /**
   * Returns what this node knows, else the asker's last answer, else the listing index; but nothing
   * that a member or a later import saw replaced.
   */
  private @Nullable Known latest(ObjectName name, @Nullable LastAnswer last) {
    Known known = versions.get(name);
    if (known == null && last != null) {
      long asOf = System.currentTimeMillis() - last.ageMillis() - TRAVEL_MILLIS;
      known = versions.isReplacedSince(name, asOf) ? null : Known.secondHand(last.metadata(), asOf);
    }
    ListPage page = index.apply(name);
    if (page == null || (known != null && known.asOfEpochMillis() >= page.asOfEpochMillis())) {
      return known;
    }
    ObjectMetadata listed = listed(name, page);
    if (known != null && isSame(known.metadata(), listed)) {
      return known; // The index has neither version ids nor headers.
    }
    boolean isUnknown =
        (known == null && listed == null) || versions.isReplacedSince(name, page.asOfEpochMillis());
    return isUnknown ? null : Known.secondHand(listed, page.asOfEpochMillis());
  }

  private static @Nullable ObjectMetadata listed(ObjectName name, ListPage page) {
    if (page.entries().isEmpty() || !page.entries().getFirst().name().equals(name.key())) {
      return null;
    }
    ListPage.Entry entry = page.entries().getFirst();
    return new ObjectMetadata(
        entry.identity(), entry.size(), entry.lastModifiedEpochMillis(), entry.etag(), "");
  }

  /** Compares by the strongest evidence that both have: a listing may lack the identity. */
  private static boolean isSame(@Nullable ObjectMetadata a, @Nullable ObjectMetadata b) {
    if (a == null || b == null || a.size() != b.size()) {
      return false;
    }
    if (a.identity() != null
        && b.identity() != null
        && a.identity().kind() == b.identity().kind()) {
      return a.identity().equals(b.identity());
    }
    return (a.etag().startsWith("\"") && b.etag().startsWith("\""))
        ? a.etag().equals(b.etag())
        : a.lastModifiedEpochMillis() / 1_000 == b.lastModifiedEpochMillis() / 1_000;
  }

  private ObjectMetadata getFirst(
      ObjectName name, Volume volume, long deadlineNanos, ReadScope scope) throws OriginException {
    Origin origin = volume.origin().askedFor(scope.forWhom());
    Origin.Body body;
    try {
      body = origin.getFirst(name.key(), volume.info().blockBytes(), deadlineNanos);
    } catch (OriginException e) {
      if (e.kind() == OriginException.Kind.THROTTLED && !e.isOfOrigin()) {
        // The budget allows no bytes now, but a HEAD names the version too.
        return origin.head(name.key(), deadlineNanos);
      }
      throw e;
    }
    ObjectMetadata metadata = body.metadata();
    if (metadata.identity() == null || metadata.size() == 0) {
      body.close();
    } else {
      Version version =
          new Version(name, metadata.identity(), metadata.size(), volume.info().blockBytes());
      fills.adopt(version, body, volume.tier(), scope);
    }
    return metadata;
  }
}
