package io.blockring.node.resolve;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.Namespace;
import io.blockring.client.Namespace.Intent;
import io.blockring.client.OpenObject;
import io.blockring.client.namespace.MountId;
import io.blockring.client.namespace.ObjectName;
import io.blockring.client.namespace.Version;
import io.blockring.client.origin.ObjectMetadata;
import io.blockring.client.origin.Origin;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.mirror.StandIn;
import io.blockring.node.config.MountSettings.Freshness;
import io.blockring.node.fill.Fills;
import io.blockring.ring.Ring;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Knows the current versions of the keys whose block 0 this node owns. Answers are remembered for
 * the mount's freshness; however many ask for one key at once, the bucket is asked once.
 *
 * <p>A key nobody knows costs one request: an unconditional GET of its first block, whose header
 * tells the version and whose body is filled while the answer already travels. A known key is asked
 * again with HEAD.
 */
public final class Resolver {

  /**
   * One mount, as far as resolving needs it.
   *
   * @param origin whose versions count: of a mirror the source region
   * @param freshness how long an answer of the bucket counts; zero: every open asks
   * @param tier of the origin's bytes
   * @param standIn of a mirror; else null
   */
  public record Mounted(
      Origin origin, int blockBytes, Duration freshness, TierName tier, @Nullable StandIn standIn) {

    /** A mount without a source region. */
    public Mounted(Origin origin, int blockBytes, Duration freshness) {
      this(origin, blockBytes, freshness, TierName.ORIGIN, null);
    }

    /** Whether one request for metadata and first bytes beats asking for metadata alone. */
    boolean isAskedWithBytes() {
      return standIn == null || !standIn.hasCopies();
    }
  }

  /** How something came to be known. */
  private enum From {
    BUCKET,
    /** The bucket too, before somebody heard that the key changed. */
    OUTDATED,
    /** This node, before a restart: old, but enough to ask with HEAD. */
    RESTART,
    /** The member that resolved the key before: as old, and hearsay. */
    MEMBER
  }

  /**
   * What is known of a key.
   *
   * @param metadata of the current version; null: the bucket said that there is no such key
   * @param own the same as readers of this node get it; null before the first of them
   */
  private record Known(
      @Nullable ObjectMetadata metadata, long askedNanos, From from, @Nullable OwnOpen own) {

    Known(@Nullable ObjectMetadata metadata, long askedNanos, From from) {
      this(metadata, askedNanos, from, null);
    }

    boolean isOld() {
      return from != From.BUCKET;
    }
  }

  /**
   * What the next reader of this node may be given without a question to anyone.
   *
   * @param untilNanos the bucket's answer is fresh
   * @param ring by which this node resolves the key
   */
  private record OwnOpen(OpenObject object, long untilNanos, Ring ring) {}

  /** The freshness of a mount whose keys are never overwritten: an answer is right for ever. */
  public static final Duration IMMUTABLE = Freshness.FOREVER;

  private static final Duration LONGEST_ABSENCE = Duration.ofSeconds(1);

  private static final int MOST_KEYS = 200_000;
  private static final int KEYS_IN_PIECE = 1_000;

  private final Fills fills;
  private final Duration originDeadline;
  private final LongSupplier nanoTime;
  private final Cache<ObjectName, Known> known =
      Caffeine.newBuilder().maximumSize(MOST_KEYS).build();
  private final LongAdder answers = new LongAdder();
  private volatile long savedAnswers;
  private volatile @Nullable Ring ring;
  private final Predicate<ObjectName> mayBeHeld;
  private final ConcurrentMap<ObjectName, CompletableFuture<Known>> asking =
      new ConcurrentHashMap<>();
  // Questions that nobody joins, by key: how many.
  private final ConcurrentMap<ObjectName, Integer> askingAlone = new ConcurrentHashMap<>();

  /**
   * @param originDeadline how long the bucket may take, whatever the readers' deadlines
   * @param mayBeHeld names keys whose first block another member may have: the bucket is asked for
   *     their metadata alone, although nobody knows them here
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public Resolver(
      Fills fills,
      Duration originDeadline,
      Predicate<ObjectName> mayBeHeld,
      LongSupplier nanoTime) {
    this.fills = fills;
    this.mayBeHeld = mayBeHeld;
    this.originDeadline = originDeadline;
    this.nanoTime = nanoTime;
  }

  /**
   * The current version of a key for a reader of this node, without a question to anyone: while the
   * bucket's answer is fresh and the ring is the one by which this node resolves the key.
   *
   * @return null when the key has to be {@linkplain #resolve resolved}
   */
  public @Nullable OpenObject current(Namespace.Mount mount, ObjectName name) {
    Known entry = known.getIfPresent(name);
    OwnOpen own = entry == null ? null : entry.own();
    return own != null
            && own.ring() == ring
            && own.object().mount() == mount
            && own.untilNanos() - nanoTime.getAsLong() > 0
        ? own.object()
        : null;
  }

  /** Members resolve keys by this ring from now on. */
  public void follow(Ring now) {
    ring = now;
  }

  /**
   * A reader of this node opened a key that this node resolves: see {@link #current}.
   *
   * @param ring by which this node does
   */
  public void opened(OpenObject object, Duration freshness, Ring ring) {
    known
        .asMap()
        .computeIfPresent(
            object.name(), (name, entry) -> withOwnOpen(entry, object, freshness, ring));
  }

  private static Known withOwnOpen(Known entry, OpenObject object, Duration freshness, Ring ring) {
    ObjectMetadata metadata = entry.metadata();
    if (entry.isOld()
        || metadata == null
        || !object.equals(OpenObject.of(object.mount(), object.name(), metadata))) {
      return entry;
    }
    OwnOpen own = new OwnOpen(object, entry.askedNanos() + freshness.toNanos(), ring);
    return new Known(metadata, entry.askedNanos(), entry.from(), own);
  }

  /**
   * Says which version of a key is current.
   *
   * @param isFresh ask the bucket whatever the freshness says
   * @throws OriginException when there is no such key, or the bucket did not say
   */
  public ObjectMetadata resolve(
      ObjectName name, Mounted mount, Intent intent, boolean isFresh, ReadScope scope)
      throws OriginException {
    ObjectMetadata metadata = ask(name, mount, intent, isFresh, scope).metadata();
    if (metadata == null) {
      throw new OriginException(OriginException.Kind.NOT_FOUND, "no such key");
    }
    return metadata;
  }

  private Known ask(ObjectName name, Mounted mount, Intent intent, boolean isFresh, ReadScope scope)
      throws OriginException {
    boolean mustAsk = isFresh || mount.freshness().isZero();
    Known before = known.getIfPresent(name);
    if (!mustAsk && before != null && !before.isOld() && isFresh(before, mount.freshness())) {
      return before;
    }
    if (mustAsk) {
      // Joining a question asked earlier could answer with what was true before this caller asked.
      CompletableFuture<Known> own = new CompletableFuture<>();
      askingAlone.merge(name, 1, Integer::sum);
      askApart(
          name,
          mount,
          intent,
          before,
          scope,
          own,
          () -> askingAlone.computeIfPresent(name, (key, count) -> count == 1 ? null : count - 1));
      return await(own, name, scope);
    }
    CompletableFuture<Known> mine = new CompletableFuture<>();
    CompletableFuture<Known> others = asking.putIfAbsent(name, mine);
    if (others != null) {
      return await(others, name, scope);
    }
    // Whoever asked before may have been told between the look at what is known and this turn.
    Known meanwhile = known.getIfPresent(name);
    if (meanwhile != null
        && meanwhile != before
        && !meanwhile.isOld()
        && isFresh(meanwhile, mount.freshness())) {
      asking.remove(name, mine);
      mine.complete(meanwhile);
      return meanwhile;
    }
    // Taken off the map before it is told, so that nobody who asks after the telling joins it.
    askApart(name, mount, intent, before, scope, mine, () -> asking.remove(name, mine));
    return await(mine, name, scope);
  }

  /**
   * Asks on a thread of its own: a reader who leaves does not break the question.
   *
   * @param beforeTelling runs when it is over, before anybody is told
   */
  private void askApart(
      ObjectName name,
      Mounted mount,
      Intent intent,
      @Nullable Known before,
      ReadScope scope,
      CompletableFuture<Known> answer,
      Runnable beforeTelling) {
    Thread.ofVirtual()
        .name("resolve-" + scope.traceId())
        .start(
            () -> {
              try {
                Known told = askBucket(name, mount, intent, before, scope);
                beforeTelling.run();
                answer.complete(told);
              } catch (OriginException e) {
                beforeTelling.run();
                answer.completeExceptionally(e);
              } catch (Throwable e) {
                beforeTelling.run();
                answer.completeExceptionally(e);
                throw e;
              }
            });
  }

  /**
   * Takes up what the resolver of this node knew before a restart.
   *
   * @throws IOException when the file cannot be used: nothing is taken from it then
   */
  public void restore(Path file) throws IOException {
    for (KnownVersions.Entry entry : KnownVersions.load(file)) {
      known.put(entry.name(), new Known(entry.metadata(), 0, From.RESTART));
    }
  }

  /**
   * Takes up what another node's resolver knew of keys that this one resolves now and knows nothing
   * of itself. Several may have resolved a key in turn: the object modified last counts.
   *
   * @param versions see {@link #known}
   * @param isCredible whether that node can have resolved a key; others are passed over
   * @throws IOException when they cannot be read: nothing is taken then
   */
  public void learn(byte[] versions, Predicate<ObjectName> isCredible) throws IOException {
    for (KnownVersions.Entry entry : KnownVersions.decode(versions, "offered versions")) {
      if (isCredible.test(entry.name())) {
        Known heard = new Known(entry.metadata(), 0, From.MEMBER);
        known.asMap().merge(entry.name(), heard, Resolver::laterModifiedHearsay);
      }
    }
  }

  private static Known laterModifiedHearsay(Known before, Known heard) {
    ObjectMetadata old = before.metadata();
    ObjectMetadata found = heard.metadata();
    return before.from() == From.MEMBER
            && old != null
            && found != null
            && found.lastModifiedEpochMillis() > old.lastModifiedEpochMillis()
        ? heard
        : before;
  }

  /**
   * What is known of some keys, for those that resolve them now to {@link #learn}.
   *
   * @param resolver of a key; null for one that is none of them
   * @return in pieces of at most 1,000 keys, by resolver
   */
  public <T> Map<T, List<byte[]>> known(Function<ObjectName, @Nullable T> resolver)
      throws IOException {
    Map<T, List<KnownVersions.Entry>> open = new HashMap<>();
    Map<T, List<byte[]>> pieces = new HashMap<>();
    for (Map.Entry<ObjectName, Known> one : known.asMap().entrySet()) {
      @Nullable T to = resolver.apply(one.getKey());
      ObjectMetadata metadata = one.getValue().metadata();
      if (to != null && metadata != null) {
        List<KnownVersions.Entry> piece = open.computeIfAbsent(to, t -> new ArrayList<>());
        piece.add(new KnownVersions.Entry(one.getKey(), metadata));
        if (piece.size() == KEYS_IN_PIECE) {
          pieces.computeIfAbsent(to, t -> new ArrayList<>()).add(KnownVersions.encode(piece));
          piece.clear();
        }
      }
    }
    for (Map.Entry<T, List<KnownVersions.Entry>> last : open.entrySet()) {
      pieces
          .computeIfAbsent(last.getKey(), t -> new ArrayList<>())
          .add(KnownVersions.encode(last.getValue()));
    }
    return pieces;
  }

  /**
   * Lets the next question about a key go to the bucket, whatever the freshness says: somebody
   * heard that it changed. An answer that was asked for before does not count any more.
   */
  public void forget(ObjectName name) {
    long now = nanoTime.getAsLong();
    known
        .asMap()
        .compute(
            name,
            (key, old) -> {
              if (old != null) {
                From from = old.isOld() ? old.from() : From.OUTDATED;
                return new Known(old.metadata(), now, from);
              }
              return asking.containsKey(name) || askingAlone.containsKey(name)
                  ? new Known(null, now, From.OUTDATED)
                  : null;
            });
  }

  /** {@link #forget}s every key of a mount. */
  public void forgetAll(MountId mount) {
    known.asMap().keySet().stream()
        .filter(name -> name.mount().equals(mount))
        .forEach(this::forget);
  }

  /**
   * {@link #forget}s keys, and says which versions were taken for current.
   *
   * @param isMeant of which keys, all of one mount
   * @param age of the answers, at least: what was asked since is left as it is
   * @param most of one call
   */
  public List<Version> forget(
      Predicate<ObjectName> isMeant, int blockBytes, Duration age, int most) {
    long now = nanoTime.getAsLong();
    List<Version> forgotten = new ArrayList<>();
    for (Map.Entry<ObjectName, Known> one : known.asMap().entrySet()) {
      Known entry = one.getValue();
      boolean isOfBefore =
          switch (entry.from()) {
            case BUCKET -> now - entry.askedNanos() >= age.toNanos();
            case OUTDATED -> false;
            case RESTART, MEMBER -> entry.askedNanos() == 0; // Until it is forgotten.
          };
      ObjectMetadata metadata = entry.metadata();
      if (isOfBefore && isMeant.test(one.getKey()) && metadata != null) {
        forget(one.getKey());
        if (metadata.identity() != null) { // Others are never stored.
          forgotten.add(
              new Version(one.getKey(), metadata.identity(), metadata.size(), blockBytes));
        }
        if (forgotten.size() == most) {
          break;
        }
      }
    }
    return forgotten;
  }

  /**
   * What {@link #restore} takes up, as the bytes of a file; null when nothing has changed since the
   * last time.
   */
  public byte @Nullable [] snapshot() throws IOException {
    long now = answers.sum();
    if (now == savedAnswers) {
      return null;
    }
    savedAnswers = now;
    List<KnownVersions.Entry> entries = new ArrayList<>();
    known
        .asMap()
        .forEach(
            (name, entry) -> {
              if (entry.metadata() != null) {
                entries.add(new KnownVersions.Entry(name, entry.metadata()));
              }
            });
    return KnownVersions.encode(entries);
  }

  /** Keys remembered now, about. */
  public long knownKeys() {
    return known.estimatedSize();
  }

  private boolean isFresh(Known entry, Duration freshness) {
    Duration limit = entry.metadata() == null ? ofAbsence(freshness) : freshness;
    return nanoTime.getAsLong() - entry.askedNanos() < limit.toNanos();
  }

  /** "There is no such key" is believed for a second at most: people create what they miss. */
  private static Duration ofAbsence(Duration freshness) {
    return freshness.compareTo(LONGEST_ABSENCE) < 0 ? freshness : LONGEST_ABSENCE;
  }

  private Known askBucket(
      ObjectName name, Mounted mount, Intent intent, @Nullable Known before, ReadScope scope)
      throws OriginException {
    // Counted from before the question: the answer may have been true only then.
    long askedNanos = nanoTime.getAsLong();
    long deadlineNanos = System.nanoTime() + originDeadline.toNanos();
    boolean isCold = before == null || before.metadata() == null;
    if (mount.standIn() != null && mount.standIn().isSourceDown()) {
      Known instead = standIn(name, mount, before, deadlineNanos);
      if (instead != null) {
        return instead;
      }
    }
    ObjectMetadata metadata;
    try {
      metadata =
          intent == Intent.READ && isCold && mount.isAskedWithBytes() && !mayBeHeld.test(name)
              ? getFirst(name, mount, deadlineNanos, scope)
              : mount.origin().head(name.key(), deadlineNanos);
    } catch (OriginException e) {
      if (mount.standIn() != null && mount.standIn().mayAnswer(e.kind())) {
        Known instead = standIn(name, mount, before, deadlineNanos);
        if (instead != null) {
          return instead;
        }
      }
      if (e.kind() != OriginException.Kind.NOT_FOUND) {
        throw e;
      }
      metadata = null;
    }
    answers.increment();
    Known answer = new Known(metadata, askedNanos, From.BUCKET);
    remember(name, answer);
    return answer;
  }

  /**
   * An answer in place of a source that cannot be asked: what this node knows, however old, else
   * what the own bucket's copy says, else what another member knew; unless the source said last
   * that the key is gone. Never remembered, so that the source is believed again as soon as it
   * answers.
   *
   * @return null when there is none; that a key is missing is never answered here
   */
  private @Nullable Known standIn(
      ObjectName name, Mounted mount, @Nullable Known before, long deadlineNanos) {
    StandIn standIn = mount.standIn();
    boolean wasMissing = before != null && before.metadata() == null;
    if (standIn == null || wasMissing || !standIn.isWithinLimit()) {
      return null;
    }
    ObjectMetadata copied =
        before == null || before.from() == From.MEMBER
            ? standIn.recorded(name.key(), deadlineNanos)
            : null;
    Known instead = copied == null ? before : new Known(copied, nanoTime.getAsLong(), From.BUCKET);
    if (instead != null) {
      standIn.answered();
    }
    return instead;
  }

  /** Of two answers the one asked later stays, whichever comes first. */
  private void remember(ObjectName name, Known answer) {
    known
        .asMap()
        .merge(
            name, answer, (old, fresh) -> old.askedNanos() - fresh.askedNanos() > 0 ? old : fresh);
  }

  private ObjectMetadata getFirst(
      ObjectName name, Mounted mount, long deadlineNanos, ReadScope scope) throws OriginException {
    Origin origin = mount.origin().askedFor(scope.forWhom());
    Origin.Body body;
    try {
      body = origin.getFirst(name.key(), mount.blockBytes(), deadlineNanos);
    } catch (OriginException e) {
      if (e.kind() == OriginException.Kind.THROTTLED && !e.isOfOrigin()) {
        // There are no bytes to be had now, but the version is known by its metadata too.
        return origin.head(name.key(), deadlineNanos);
      }
      throw e;
    }
    ObjectMetadata metadata = body.metadata();
    if (metadata.identity() == null || metadata.size() == 0) {
      body.close();
    } else {
      Version version = new Version(name, metadata.identity(), metadata.size(), mount.blockBytes());
      fills.adopt(version, body, mount.tier(), scope);
    }
    return metadata;
  }

  private static Known await(CompletableFuture<Known> answer, ObjectName name, ReadScope scope)
      throws OriginException {
    try {
      return answer.get(scope.remainingMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw unavailable(
          "the bucket has not said which version of " + name + " is current before the deadline");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("interrupted while asking for " + name);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof OriginException refusal
          ? refusal
          : unavailable("asking for " + name + " broke: " + e.getCause());
    }
  }

  private static OriginException unavailable(String reason) {
    return new OriginException(OriginException.Kind.UNAVAILABLE, reason);
  }
}
