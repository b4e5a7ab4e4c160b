package io.blockring.node.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.ring.Ring;
import io.blockring.wire.v1.KnownVersion;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The versions that this node knows, and the keys that any member saw replaced. Both survive a
 * restart, and members send them to each other. A version from a file or from another member is
 * never fresh: it serves in an outage, and it lets the resolver ask with HEAD.
 *
 * <p>Changes take this object's lock. Readers of a fresh version take no lock.
 */
public final class KnownVersions {
  static final int MAX_REPLACED = 50_000;
  private static final int MAX_KEYS = 200_000;
  private static final int MAX_OFFER_BYTES = 16 << 20;

  private static final int MAX_REUSED = 10_000;

  /** A replacement may reach the key's resolver this much later than it reached this node. */
  private static final long REPLACEMENT_TRAVEL_MILLIS = 5_000;

  /** An {@link Entry} with this key says that any key of the volume may have been replaced. */
  private static final String EVERY_KEY = "\0";

  /**
   * One fact, as it is saved and sent.
   *
   * @param metadata the version that was current at that time; null: older versions were replaced
   */
  public record Entry(ObjectName name, @Nullable ObjectMetadata metadata, long asOfEpochMillis) {}

  /**
   * What is known of a key.
   *
   * @param metadata null: the bucket has no such key
   * @param isFirstHand whether the bucket gave this answer to this process, at {@code askedNanos}
   * @param local the answer as readers of this node get it; null before the first reader
   */
  record Known(
      @Nullable ObjectMetadata metadata,
      long asOfEpochMillis,
      boolean isFirstHand,
      long askedNanos,
      @Nullable LocalOpen local) {
    static Known secondHand(@Nullable ObjectMetadata metadata, long asOfEpochMillis) {
      return new Known(metadata, asOfEpochMillis, false, 0, null);
    }
  }

  /**
   * An answer that readers of this node may get without asking anybody.
   *
   * @param untilNanos when the answer stops being fresh
   * @param ring the ring that chose the key's resolver
   */
  record LocalOpen(OpenObject object, long untilNanos, Ring ring) {}

  private record Reused(LocalOpen local, int weight) {}

  private final Cache<ObjectName, Known> known =
      Caffeine.newBuilder()
          .maximumWeight(MAX_KEYS)
          .weigher(
              (ObjectName name, Known one) ->
                  Math.max(weight(name), one.metadata() == null ? 1 : one.metadata().weight()))
          .build();

  /**
   * The answers of other resolvers. They are never saved or sent, and do not serve in an outage.
   */
  private final Cache<ObjectName, Reused> reused =
      Caffeine.newBuilder()
          .maximumWeight(MAX_REUSED)
          .weigher((ObjectName _, Reused one) -> one.weight())
          .executor(Runnable::run)
          .build();

  private final List<Consumer<Entry>> listeners = new CopyOnWriteArrayList<>();
  private final Consumer<VolumeId> onReplaced;
  private final LongSupplier nanoTime;
  private final MarkedKeys marked;
  private volatile @Nullable Ring ring;
  private volatile boolean isSaved = true;

  /** When each key was last seen replaced, oldest first. */
  private final LinkedHashMap<ObjectName, Long> replaced = new LinkedHashMap<>();

  private int replacedWeight;

  /** The latest time that fell out of {@link #replaced}: it counts for every key of its volume. */
  private final Map<VolumeId, Long> overflowed = new HashMap<>();

  /**
   * @param onReplaced receives the volume of each replaced key; must not block
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public KnownVersions(Consumer<VolumeId> onReplaced, LongSupplier nanoTime) {
    this.onReplaced = onReplaced;
    this.nanoTime = nanoTime;
    this.marked = new MarkedKeys(nanoTime, this::forget);
  }

  /** The listener receives what this node finds out itself. It must not block. */
  public void onChange(Consumer<Entry> listener) {
    listeners.add(listener);
  }

  /** Members resolve keys by this ring from now on. */
  public void follow(Ring now) {
    ring = now;
  }

  /**
   * Returns the current version for a reader of this node, while the answer of the bucket or of
   * another resolver is fresh and the ring is unchanged.
   *
   * @return null when the key has to be resolved
   */
  public @Nullable OpenObject current(VolumeInfo volume, ObjectName name) {
    Known entry = known.getIfPresent(name);
    OpenObject current = entry == null ? null : ifCurrent(entry.local(), volume);
    if (current != null) {
      return current;
    }
    Reused answer = reused.getIfPresent(name);
    return answer == null ? null : ifCurrent(answer.local(), volume);
  }

  @SuppressWarnings("ReferenceEquality") // A volume that was opened anew may be equal.
  private @Nullable OpenObject ifCurrent(@Nullable LocalOpen local, VolumeInfo volume) {
    return local != null
            && local.ring() == ring
            && local.object().volume() == volume
            && local.untilNanos() - nanoTime.getAsLong() > 0
        ? local.object()
        : null;
  }

  /**
   * Keeps another resolver's answer for as long as that resolver allows: see {@link #current}. A
   * key that is being written or was just replaced is left out, because the answer may be older.
   */
  public synchronized void reuse(VolumeInfo volume, ObjectName name, LastAnswer answer, Ring ring) {
    if (answer.reuse().isPositive()
        && !isReplacedSince(name, System.currentTimeMillis() - REPLACEMENT_TRAVEL_MILLIS)) {
      LocalOpen local =
          new LocalOpen(
              OpenObject.of(volume, name, answer.metadata()),
              answer.askedNanos() + answer.reuse().toNanos(),
              ring);
      reused.put(name, new Reused(local, Math.max(weight(name), answer.metadata().weight())));
    }
  }

  /** The next open of this key asks its resolver. */
  public void stopReusing(ObjectName name) {
    reused.invalidate(name);
  }

  /**
   * A reader of this node opened a key that this node resolves by this ring: see {@link #current}.
   */
  public void opened(OpenObject object, Duration freshness, Ring ring) {
    Known entry = get(object.name());
    if (entry != null
        && object.version() != null
        && entry.isFirstHand()
        && entry.metadata() != null
        && object.equals(OpenObject.of(object.volume(), object.name(), entry.metadata()))) {
      LocalOpen local = new LocalOpen(object, entry.askedNanos() + freshness.toNanos(), ring);
      Known opened =
          new Known(entry.metadata(), entry.asOfEpochMillis(), true, entry.askedNanos(), local);
      known.asMap().replace(object.name(), entry, opened);
    }
  }

  @Nullable Known get(ObjectName name) {
    return known.getIfPresent(name);
  }

  /** Returns when the key was last seen replaced; 0 when this node has no record of that. */
  synchronized long replacedAt(ObjectName name) {
    return replaced.getOrDefault(name, 0L);
  }

  /** Whether a version that was current at this time may have been seen replaced since. */
  synchronized boolean isReplacedSince(ObjectName name, long epochMillis) {
    return isMarked(name)
        || epochMillis < Math.max(replacedAt(name), overflowed.getOrDefault(name.volume(), 0L));
  }

  /**
   * Remembers an answer of the bucket. Of two answers, the one that was asked for later stays.
   *
   * @param replacedAt {@link #replacedAt} before the request: an answer that an event overtook is
   *     dropped
   * @param isReplacement whether the answer contradicts the last known version
   */
  synchronized void put(
      ObjectName name,
      @Nullable ObjectMetadata metadata,
      long askedNanos,
      long replacedAt,
      boolean isReplacement) {
    if (isMarked(name)) {
      return;
    }
    Known old = get(name);
    boolean isOvertaken =
        (old != null && old.isFirstHand())
            ? old.askedNanos() - askedNanos > 0
            : replacedAt(name) != replacedAt;
    if (isOvertaken) {
      return;
    }
    if (isReplacement) {
      announceReplaced(name);
    }
    long asOf = Math.max(System.currentTimeMillis(), replacedAt(name));
    known.put(name, new Known(metadata, asOf, true, askedNanos, null));
    if (metadata != null
        && (old == null || !old.isFirstHand() || !metadata.equals(old.metadata()))) {
      isSaved = false;
      listeners.forEach(listener -> listener.accept(new Entry(name, metadata, asOf)));
    }
  }

  /**
   * A write of these keys begins or goes on. No version of a marked key is known or remembered, so
   * every open asks the bucket. The mark expires after 15 minutes.
   *
   * @throws IllegalArgumentException when too many keys are marked
   */
  public synchronized void mark(String writeId, List<ObjectName> names) {
    marked.add(writeId, names);
    names.forEach(this::forget);
  }

  /** A write has ended. Answers that the bucket gave during the write are dropped. */
  public synchronized void unmark(String writeId, List<ObjectName> names) {
    marked.remove(writeId);
    names.forEach(this::forget);
  }

  synchronized boolean isMarked(ObjectName name) {
    return marked.current().contains(name);
  }

  /** Returns the number of keys that are marked now. */
  public synchronized int markedKeys() {
    return marked.current().size();
  }

  /** Whether a listing of this prefix from that time may lack a change that a member saw. */
  public synchronized boolean isAnyReplacedSince(VolumeId volume, String prefix, long epochMillis) {
    Predicate<ObjectName> isBelow =
        name -> name.volume().equals(volume) && name.key().startsWith(prefix);
    return marked.current().stream().anyMatch(isBelow)
        || epochMillis < overflowed.getOrDefault(volume, 0L)
        || replaced.entrySet().stream()
            .anyMatch(one -> epochMillis < one.getValue() && isBelow.test(one.getKey()));
  }

  /** Makes every member {@link #forget} a key. */
  public synchronized void announceReplaced(ObjectName name) {
    forget(name);
    Entry entry = new Entry(name, null, replacedAt(name));
    listeners.forEach(listener -> listener.accept(entry));
  }

  /** The next open of the key asks the bucket, and no earlier version serves in an outage. */
  public synchronized void forget(ObjectName name) {
    Known old = get(name);
    // Later than all that is known of the key, even if another member's clock is ahead.
    long latest = Math.max(replacedAt(name), old == null ? 0 : old.asOfEpochMillis());
    markReplaced(name, Math.max(System.currentTimeMillis(), latest) + 1);
  }

  /**
   * {@link #forget}s at most {@code max} keys of one volume, and returns their versions.
   *
   * @param age an answer of the bucket that is younger stays
   */
  public List<Version> forget(
      Predicate<ObjectName> isMeant, int blockBytes, Duration age, int max) {
    long now = nanoTime.getAsLong();
    List<Version> forgotten = new ArrayList<>();
    for (Map.Entry<ObjectName, Known> one : known.asMap().entrySet()) {
      Known entry = one.getValue();
      ObjectMetadata metadata = entry.metadata();
      boolean isYoung = entry.isFirstHand() && now - entry.askedNanos() < age.toNanos();
      if (!isYoung && metadata != null && isMeant.test(one.getKey())) {
        forget(one.getKey());
        if (metadata.identity() != null) { // Other objects are never stored.
          forgotten.add(
              new Version(one.getKey(), metadata.identity(), metadata.size(), blockBytes));
        }
        if (forgotten.size() == max) {
          break;
        }
      }
    }
    return forgotten;
  }

  /** A long key counts as several, so that a limit on keys also limits memory. */
  static int weight(ObjectName name) {
    return 1 + name.key().length() / 200;
  }

  private void markReplaced(ObjectName name, long epochMillis) {
    if (replaced.putLast(name, epochMillis) == null) {
      replacedWeight += weight(name);
    }
    while (replacedWeight > MAX_REPLACED) {
      Map.Entry<ObjectName, Long> oldest = replaced.pollFirstEntry();
      replacedWeight -= weight(oldest.getKey());
      overflowed.merge(oldest.getKey().volume(), oldest.getValue(), Math::max);
    }
    expire(name, epochMillis);
  }

  /** A version that seems newer loses its freshness too: an event must work with any clocks. */
  private void expire(ObjectName name, long epochMillis) {
    stopReusing(name);
    known
        .asMap()
        .computeIfPresent(
            name,
            (_, old) ->
                old.asOfEpochMillis() < epochMillis
                    ? null
                    : Known.secondHand(old.metadata(), old.asOfEpochMillis()));
    onReplaced.accept(name.volume());
    isSaved = false;
  }

  private synchronized void learn(Entry entry, boolean isSavedHere) {
    ObjectName name = entry.name();
    long asOf = entry.asOfEpochMillis();
    if (entry.metadata() != null) {
      Known old = get(name);
      boolean isNews =
          old == null || (old.asOfEpochMillis() < asOf && !entry.metadata().equals(old.metadata()));
      // Another member may have missed a replacement that this node no longer has by key.
      if (isNews && (isSavedHere ? asOf >= replacedAt(name) : !isReplacedSince(name, asOf))) {
        known.put(name, Known.secondHand(entry.metadata(), asOf));
        isSaved = false;
      }
    } else if (!name.key().equals(EVERY_KEY)) {
      if (asOf > replacedAt(name)) {
        markReplaced(name, asOf);
      }
    } else if (asOf > overflowed.getOrDefault(name.volume(), 0L)) {
      // This node missed more replacements than the sender could remember.
      overflowed.put(name.volume(), asOf);
      known.asMap().keySet().stream()
          .filter(other -> other.volume().equals(name.volume()))
          .forEach(other -> expire(other, asOf));
    }
  }

  /**
   * Takes what {@link #encode} made on another member.
   *
   * @throws IOException when the bytes are damaged: nothing is taken then
   */
  public void learn(byte[] encoded) throws IOException {
    learn(encoded, false);
  }

  private void learn(byte[] encoded, boolean isSavedHere) throws IOException {
    try (InputStream check = new InflaterInputStream(new ByteArrayInputStream(encoded));
        InputStream in =
            new BufferedInputStream(new InflaterInputStream(new ByteArrayInputStream(encoded)))) {
      // A few bytes can inflate to gigabytes.
      if (!isSavedHere && check.skip(MAX_OFFER_BYTES + 1) > MAX_OFFER_BYTES) {
        throw new IOException("they inflate to more than " + MAX_OFFER_BYTES + " bytes");
      }
      check.transferTo(OutputStream.nullOutputStream()); // The checksum stands at the end.
      Map<String, VolumeId> volumes = new HashMap<>();
      for (KnownVersion one; (one = KnownVersion.parseDelimitedFrom(in)) != null; ) {
        VolumeId volume = volumes.computeIfAbsent(one.getVolumeId(), VolumeId::parse);
        ObjectMetadata metadata = one.hasVersion() ? ControlWire.metadata(one.getVersion()) : null;
        learn(
            new Entry(new ObjectName(volume, one.getKey()), metadata, one.getAsOfEpochMillis()),
            isSavedHere);
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException("the known versions are damaged: " + e.getMessage(), e);
    }
  }

  /** Encodes the entries as compressed bytes with a checksum. */
  public static byte[] encode(Iterator<Entry> entries) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        OutputStream out = new BufferedOutputStream(new DeflaterOutputStream(bytes, deflater))) {
      while (entries.hasNext()) {
        Entry entry = entries.next();
        KnownVersion.Builder one =
            KnownVersion.newBuilder()
                .setVolumeId(entry.name().volume().toString())
                .setKey(entry.name().key())
                .setAsOfEpochMillis(entry.asOfEpochMillis());
        if (entry.metadata() != null) {
          one.setVersion(ControlWire.wire(entry.metadata()));
        }
        one.build().writeDelimitedTo(out);
      }
    }
    return bytes.toByteArray();
  }

  /** Returns all replacements, and then all versions. */
  public synchronized Stream<Entry> entries() {
    List<Entry> replacements = new ArrayList<>();
    overflowed.forEach(
        (volume, at) -> replacements.add(new Entry(new ObjectName(volume, EVERY_KEY), null, at)));
    replaced.forEach((name, at) -> replacements.add(new Entry(name, null, at)));
    Stream<Entry> versions =
        known.asMap().entrySet().stream()
            .map(
                one ->
                    new Entry(
                        one.getKey(), one.getValue().metadata(), one.getValue().asOfEpochMillis()));
    return Stream.concat(replacements.stream(), versions.filter(one -> one.metadata() != null));
  }

  /** Returns the bytes to save; null when nothing has changed since the last call. */
  public byte @Nullable [] snapshot() throws IOException {
    if (isSaved) {
      return null;
    }
    isSaved = true;
    return encode(entries().iterator());
  }

  /** {@link #learn}s a saved {@link #snapshot}, if the file exists. */
  public void restore(Path file) throws IOException {
    if (Files.exists(file)) {
      learn(Files.readAllBytes(file), true);
    }
  }
}
