package io.blockring.node.cluster.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.flow.TokenBucket;
import io.blockring.wire.v1.RecordStamp;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The small replicated set of cluster records as this node knows it, kept on its disk. If it is
 * lost, peers send it again, and no read gets wrong bytes. Safe for many threads; reads take no
 * lock.
 *
 * <p>Writes hold one lock over merge and file. This node's own writes are in the file when they
 * return. Records from peers are written at once too, as far as {@link #SAVED_BYTES_PER_SECOND}
 * allows, and otherwise by a later {@link #flush}.
 */
public final class ClusterState implements AutoCloseable {
  /** The limit for the {@link StateRecord#bytes} of all records. Further records are refused. */
  public static final int MAX_BYTES = 16 << 20;

  /**
   * The last part of {@link #MAX_BYTES} is for members, so servers can join a full cluster state.
   */
  private static final int MEMBER_RESERVE_BYTES = 2 << 20;

  /**
   * The version of this record is the time when tombstones were last deleted. Between two cluster
   * states, the one with the later time wins: see {@link #merge}.
   */
  static final RecordKey CLEARED = new RecordKey("cluster-state", "cleared");

  private static final Logger LOG = LoggerFactory.getLogger(ClusterState.class);

  /** How long a write of this process may be unknown to a peer that was there all the time. */
  public static final Duration NEWS = Duration.ofMinutes(1);

  private static final long NEWS_NANOS = NEWS.toNanos();

  /** The file is written whole, and in a large cluster each member may change a record at once. */
  private static final int SAVED_BYTES_PER_SECOND = 1 << 20;

  private final StateFile file;

  /**
   * This process's name in records: the node's id, a tilde, and 8 hex digits that differ at every
   * start. So a node that lost its cluster state never writes two different records with the same
   * version and author.
   */
  private final String author;

  private final List<Consumer<Set<RecordKey>>> listeners = new CopyOnWriteArrayList<>();

  /** The records that were refused because they were malformed or did not fit. */
  public final LongAdder refusedRecords = new LongAdder();

  /** The times that the file could not be written. */
  public final LongAdder failedSaves = new LongAdder();

  private final LongSupplier nanoTime;
  private final Object writeLock = new Object();

  /** The times of this process's writes within the last {@link #NEWS_NANOS}. */
  @GuardedBy("writeLock")
  private final Map<RecordKey, Long> news = new HashMap<>();

  @GuardedBy("writeLock")
  private boolean isClosed;

  @GuardedBy("writeLock")
  private boolean isUnsaved;

  private final TokenBucket saves;
  private final OncePerMinute warnings;
  private volatile Contents contents;

  /** An immutable snapshot of all records. */
  private record Contents(
      SortedMap<RecordKey, StateRecord> records, int tombstones, long bytes, StateHashes hashes) {}

  /** The result of an edit. */
  public record Content(boolean isTombstone, ByteString body) {}

  /** Decides what replaces a record. */
  @FunctionalInterface
  public interface Edit {
    /**
     * @param before the current record, which may be a tombstone, or null
     * @return null to leave it as it is
     */
    @Nullable Content apply(@Nullable StateRecord before);
  }

  /**
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public ClusterState(Path path, String nodeId, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.warnings = new OncePerMinute(nanoTime);
    this.saves = new TokenBucket(SAVED_BYTES_PER_SECOND, 4L * SAVED_BYTES_PER_SECOND, nanoTime);
    this.file = new StateFile(path);
    this.author = nodeId + "~" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
    TreeMap<RecordKey, StateRecord> map = new TreeMap<>();
    file.load().forEach(record -> map.put(record.key(), record));
    this.contents = contentsOf(map);
  }

  /**
   * Reads the cluster state of a node; a missing or damaged file is an empty cluster state.
   *
   * @param nodeId the first part of this process's author name
   */
  public static ClusterState open(Path path, String nodeId) {
    return new ClusterState(path, nodeId, System::nanoTime);
  }

  /** Returns this node's id, the first part of {@link #author}. */
  public String nodeId() {
    return author.substring(0, author.lastIndexOf('~'));
  }

  /** Returns the path of another file beside the cluster state's own. */
  public Path beside(String ending) {
    return file.path().resolveSibling(file.path().getFileName() + ending);
  }

  /** Returns the current record, which may be a tombstone, or null when there is none. */
  public @Nullable StateRecord get(RecordKey key) {
    return contents.records.get(key);
  }

  /** Returns the records that this process has written since a time, within {@link #NEWS}. */
  List<StateRecord> writtenSince(long nanos, int most) {
    synchronized (writeLock) {
      return news.entrySet().stream()
          .filter(one -> one.getValue() - nanos >= 0)
          .map(one -> get(one.getKey()))
          .filter(Objects::nonNull)
          .limit(most)
          .toList();
    }
  }

  /** Whether a record exists, and another process has written it. */
  boolean isByPeer(RecordKey key) {
    StateRecord record = get(key);
    return record != null && !record.author().equals(author);
  }

  /** Returns the records of a kind that are not removed, ordered by id. */
  public List<StateRecord> living(String kind) {
    return all(kind).stream().filter(record -> !record.isTombstone()).toList();
  }

  /** Returns all records of a kind, including tombstones, ordered by id. */
  public List<StateRecord> all(String kind) {
    return contents.records.tailMap(new RecordKey(kind, "\0")).values().stream()
        .takeWhile(record -> record.key().kind().equals(kind))
        .toList();
  }

  /** Returns all records, including tombstones. */
  public List<StateRecord> all() {
    return List.copyOf(contents.records.values());
  }

  /** Returns how much the records take of {@link #MAX_BYTES}. */
  public long bytes() {
    return contents.bytes;
  }

  /** The number of records, including tombstones. */
  public int size() {
    return contents.records.size();
  }

  /** The number of tombstones. */
  public int tombstones() {
    return contents.tombstones;
  }

  /** Returns when tombstones were last deleted, by the clock of the node that did it, or 0. */
  public long clearedEpochMillis() {
    StateRecord cleared = contents.records.get(CLEARED);
    return cleared == null ? 0 : cleared.version();
  }

  /** Returns a hash of 64 bits that is equal on two nodes when all their records' stamps are. */
  public String fingerprint() {
    return contents.hashes.fingerprint();
  }

  /**
   * Calls back after every change with what changed, on the thread that made it; the cluster state
   * may have changed again by then.
   */
  public void onChange(Consumer<Set<RecordKey>> listener) {
    listeners.add(listener);
  }

  /** Calls back after each change of a record of this kind, on the thread that made the change. */
  public void onChange(String kind, Runnable listener) {
    onChange(changed -> {
      if (changed.stream().anyMatch(key -> key.kind().equals(kind))) {
        listener.run();
      }
    });
  }

  /**
   * Writes a record, in place of any earlier one.
   *
   * @throws IllegalStateException when there is no room for it
   */
  public void put(RecordKey key, ByteString body) {
    if (!edit(key, before -> new Content(false, body))) {
      throw new IllegalStateException(noRoom(key, bytes()));
    }
  }

  /**
   * Replaces a record atomically, with the next version.
   *
   * @return whether anything changed; false also when there is no room
   * @throws IllegalArgumentException when the record is not valid for its kind
   */
  public boolean edit(RecordKey key, Edit edit) {
    return editAll(List.of(key), edit);
  }

  /** Does what {@link #edit} does for several records, and writes the file once. */
  public boolean editAll(Collection<RecordKey> keys, Edit edit) {
    Set<RecordKey> changed;
    synchronized (writeLock) {
      List<StateRecord> edited = new ArrayList<>();
      for (RecordKey key : keys) {
        StateRecord before = get(key);
        Content after = edit.apply(before);
        if (after != null) {
          long version = before == null ? 1 : before.version() + 1;
          edited.add(new StateRecord(key, version, author, after.isTombstone(), after.body()));
        }
      }
      changed = write(edited);
    }
    notifyListeners(changed);
    return !changed.isEmpty();
  }

  /**
   * Writes a record with a version of the caller's choice, unless the present one is higher.
   *
   * @throws IllegalArgumentException when the record is not valid for its kind
   */
  public void propose(RecordKey key, long version, ByteString body) {
    Set<RecordKey> changed;
    synchronized (writeLock) {
      changed = write(List.of(new StateRecord(key, version, author, false, body)));
    }
    notifyListeners(changed);
  }

  /** Replaces a record with a tombstone. Does nothing if there is no such record. */
  public void remove(RecordKey key) {
    Content tombstone = new Content(true, ByteString.EMPTY);
    edit(key, before -> before == null || before.isTombstone() ? null : tombstone);
  }

  /** Applies this node's own records, and returns those that changed. */
  @GuardedBy("writeLock")
  private Set<RecordKey> write(List<StateRecord> own) {
    own.forEach(RecordRules::check);
    Set<RecordKey> changed = apply(own);
    if (!changed.isEmpty()) {
      save();
      long now = nanoTime.getAsLong();
      changed.forEach(key -> news.put(key, now));
      news.values().removeIf(written -> now - written > NEWS_NANOS);
    }
    return changed;
  }

  /**
   * Deletes records, such as tombstones, for good. Every other node adopts this cluster state, and
   * keeps only its own writes of the last {@link #NEWS}. So call it only when this node has all
   * older writes, and has had the deleted records for longer than that.
   *
   * @param isReleased selects the records to delete
   * @return how many records were deleted
   */
  public int clear(Predicate<StateRecord> isReleased, long nowEpochMillis) {
    int before;
    TreeMap<RecordKey, StateRecord> left;
    synchronized (writeLock) {
      before = size();
      left = new TreeMap<>(contents.records);
      if (!left.values().removeIf(isReleased)) {
        return 0;
      }
      long version = Math.max(nowEpochMillis, clearedEpochMillis() + 1);
      left.put(CLEARED, new StateRecord(CLEARED, version, author, false, ByteString.EMPTY));
      replace(left);
    }
    notifyListeners(Set.of(CLEARED));
    return before - left.size();
  }

  /**
   * Adopts every record from a peer that supersedes the one that is known here.
   *
   * <p>Either side may have deleted tombstones. Versions from before and after such a clearing
   * cannot be compared, because a record may have been removed, forgotten and created again. So
   * nothing is taken from a peer with an earlier clearing. If the peer's clearing is later, this
   * node keeps only its own recent writes and the records that the peer has too, and the latter
   * only until the peer sends its own.
   *
   * @param theirs the stamp of the peer's clearing. If that is later, also those of all its records
   */
  public void merge(Map<RecordKey, RecordStamp> theirs, Collection<StateRecord> others) {
    RecordStamp cleared = theirs.get(CLEARED);
    long clearedEpochMillis = cleared == null ? 0 : cleared.getVersion();
    Set<RecordKey> changed = new TreeSet<>();
    synchronized (writeLock) {
      if (clearedEpochMillis < clearedEpochMillis()) {
        return;
      }
      if (cleared != null && clearedEpochMillis > clearedEpochMillis()) {
        changed.addAll(follow(theirs, cleared));
      }
      changed.addAll(apply(others));
      flush();
    }
    notifyListeners(changed);
  }

  /** Adopts a peer's later clearing; the caller holds writeLock. Returns what changed. */
  @GuardedBy("writeLock")
  private Set<RecordKey> follow(Map<RecordKey, RecordStamp> theirs, RecordStamp cleared) {
    long now = nanoTime.getAsLong();
    Set<RecordKey> changed = new TreeSet<>(Set.of(CLEARED));
    TreeMap<RecordKey, StateRecord> records = new TreeMap<>();
    for (StateRecord own : contents.records.values()) {
      RecordStamp their = theirs.get(own.key());
      Long written = news.get(own.key());
      boolean isShared = their != null && own.compareWith(their) == 0;
      if (isShared || (written != null && now - written <= NEWS_NANOS)) {
        records.put(own.key(), own);
      } else {
        changed.add(own.key());
        if (their != null) {
          records.put(own.key(), own.belowAll());
        }
      }
    }
    StateRecord clearing =
        new StateRecord(
            CLEARED, cleared.getVersion(), cleared.getAuthor(), false, ByteString.EMPTY);
    RecordRules.check(clearing);
    records.put(CLEARED, clearing);
    replace(records);
    return changed;
  }

  /** Keeps the states that win; the caller holds writeLock and notifies the listeners. */
  @GuardedBy("writeLock")
  private Set<RecordKey> apply(Collection<StateRecord> states) {
    Contents was = contents;
    Map<RecordKey, StateRecord> winners = new HashMap<>();
    List<StateRecord> replaced = new ArrayList<>();
    long bytes = was.bytes;
    for (StateRecord record : states) {
      StateRecord before = winners.getOrDefault(record.key(), was.records.get(record.key()));
      if (before != null && !record.supersedes(before)) {
        continue;
      }
      int growth = record.bytes() - (before == null ? 0 : before.bytes());
      if (growth > 0 && bytes + growth > limitFor(record.key())) {
        refuse(noRoom(record.key(), bytes));
      } else {
        bytes += growth;
        if (winners.put(record.key(), record) == null && before != null) {
          replaced.add(before);
        }
      }
    }
    if (!winners.isEmpty()) {
      TreeMap<RecordKey, StateRecord> records = new TreeMap<>(was.records);
      records.putAll(winners);
      int tombstones = was.tombstones - tombstonesIn(replaced) + tombstonesIn(winners.values());
      contents =
          new Contents(records, tombstones, bytes, was.hashes.with(replaced, winners.values()));
      isUnsaved = true;
    }
    return winners.keySet();
  }

  private static int limitFor(RecordKey key) {
    return key.kind().equals("member") ? MAX_BYTES : MAX_BYTES - MEMBER_RESERVE_BYTES;
  }

  private static String noRoom(RecordKey key, long bytes) {
    return "no room for %s: the cluster state has %d bytes, limit %d"
        .formatted(key, bytes, limitFor(key));
  }

  @GuardedBy("writeLock")
  private void replace(SortedMap<RecordKey, StateRecord> records) {
    contents = contentsOf(records);
    save();
  }

  /** Writes what peers have sent and is not in the file yet, if the rate of writes allows. */
  public void flush() {
    synchronized (writeLock) {
      if (isUnsaved && saves.pauseNanos(0) == 0) {
        saves.take(bytes());
        save();
      }
    }
  }

  @GuardedBy("writeLock")
  private void save() {
    isUnsaved = false;
    if (isClosed) {
      return;
    }
    try {
      file.save(contents.records.values());
    } catch (IOException e) {
      failedSaves.increment();
      LOG.warn(
          "the cluster state could not be written: {}; it goes on in memory, and is written again"
              + " with the next change",
          e.toString());
    }
  }

  /**
   * Stops writing the file. What a running exchange still brings stays in memory, and peers send it
   * again after the next start.
   */
  @Override
  public void close() {
    synchronized (writeLock) {
      if (isUnsaved) {
        save();
      }
      isClosed = true;
    }
  }

  private void notifyListeners(Set<RecordKey> changed) {
    if (!changed.isEmpty()) {
      listeners.forEach(listener -> listener.accept(changed));
    }
  }

  void refuse(String reason) {
    refusedRecords.increment();
    if (warnings.isDue()) {
      LOG.warn("a record is refused ({} so far; one line a minute): {}", refusedRecords, reason);
    }
  }

  StateHashes hashes() {
    return contents.hashes;
  }

  /** Returns the stamps of the records in these buckets, and always that of {@link #CLEARED}. */
  List<RecordStamp> digest(BitSet buckets) {
    SortedMap<RecordKey, StateRecord> records = contents.records;
    Stream<StateRecord> others = in(records, buckets).filter(one -> !one.key().equals(CLEARED));
    return Stream.concat(Stream.ofNullable(records.get(CLEARED)), others)
        .map(StateRecord::stamp)
        .toList();
  }

  /** Returns the records in these buckets that a peer with these stamps lacks. */
  List<StateRecord> lackedBy(Map<RecordKey, RecordStamp> theirs, BitSet buckets) {
    return in(contents.records, buckets)
        .filter(record -> {
          RecordStamp their = theirs.get(record.key());
          return their == null || record.compareWith(their) > 0;
        })
        .toList();
  }

  private static Stream<StateRecord> in(Map<RecordKey, StateRecord> records, BitSet buckets) {
    return buckets.isEmpty()
        ? Stream.empty()
        : records.values().stream().filter(one -> buckets.get(StateHashes.bucketOf(one.key())));
  }

  private static Contents contentsOf(SortedMap<RecordKey, StateRecord> records) {
    return new Contents(
        records,
        tombstonesIn(records.values()),
        records.values().stream().mapToLong(StateRecord::bytes).sum(),
        StateHashes.EMPTY.with(List.of(), records.values()));
  }

  private static int tombstonesIn(Collection<StateRecord> records) {
    return (int) records.stream().filter(StateRecord::isTombstone).count();
  }
}
