package io.blockring.warmup;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.WarmSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A bucket and its owners in memory. Faults are set by tests; one lock for everything. */
class FakeCluster implements WarmupCluster {
  static final int BLOCK = 4096;
  private static final VolumeId VOLUME = VolumeId.of("file:///fake", "", BLOCK, "auto");
  private static final VolumeInfo MODELS =
      new VolumeInfo("models", VOLUME, BLOCK, 1, Duration.ZERO);

  /** What a test does to calls; each method may be overridden. */
  static class Faults {
    void onList(String prefix, String startAfter) throws ReadException {}

    void onListKnown(String prefix, String startAfter) throws ReadException {}

    void onStat(String path) throws ReadException {}

    /** Null lets the block be filled. */
    @Nullable FillResult onFill(String member, Version version, int block) throws ReadException {
      return null;
    }

    void onResidency(Version version) throws ReadException {}
  }

  int members = 3; // guarded by this once a job runs, as all below
  int pageSize = 4;
  Faults faults = new Faults();
  volatile boolean wasToldOfOutage;
  volatile boolean hasOutage;

  /** Whether listings name versions, so that small objects are brought in many at a time. */
  boolean isListingVersions;

  /** The room of each member. */
  long room = 1L << 50;

  /** What each member fills at once. */
  long fillBytes = 64 << 20;

  String refusedPins = "";

  /** The members that are away and keep their pins. */
  List<String> away = List.of();

  final Set<Version> pinned = new HashSet<>();

  /** Objects whose bytes are not the bucket's, and those of which it has no checksum. */
  final Set<String> different = new HashSet<>();

  final Set<String> withoutChecksum = new HashSet<>();
  private final NavigableMap<String, Version> bucket = new TreeMap<>();
  private final Map<String, Map<Version, BitSet>> stored = new HashMap<>();
  private final Map<String, Integer> writes = new HashMap<>();
  private final List<String> weak = new ArrayList<>();
  int blocksAsked;
  private long fetched;
  private long lost;
  private int blocksInFlight;
  private long bytesInFlight;
  int maxBlocksInFlight;
  long maxBytesInFlight;

  /** Writes an object, again with a new identity. */
  synchronized FakeCluster put(String path, long size) {
    int write = writes.merge(path, 1, Integer::sum);
    Identity identity = new Identity(Identity.Kind.ETAG, "\"" + write + "\"");
    bucket.put(path, new Version(new ObjectName(VOLUME, path), identity, size, BLOCK));
    return this;
  }

  synchronized FakeCluster putWeak(String path) {
    weak.add(path);
    return put(path, 10);
  }

  synchronized void delete(String path) {
    bucket.remove(path);
  }

  synchronized Version current(String path) {
    Version version = bucket.get(path);
    if (version == null) {
      throw new AssertionError(path + " is not in the bucket");
    }
    return version;
  }

  synchronized List<String> paths() {
    return List.copyOf(bucket.keySet());
  }

  synchronized void evict(Version version, int block) {
    blocks(owner(version, block), version).clear(block);
  }

  /** A member dies, and an empty one comes under its name. */
  synchronized void replaceByEmpty(String member) {
    Map<Version, BitSet> gone = stored.remove(member);
    if (gone != null) {
      lost += gone.values().stream().mapToLong(BitSet::cardinality).sum();
    }
  }

  /** Blocks that were read from the bucket. */
  synchronized long fetched() {
    return fetched;
  }

  /** Blocks that went with their members. */
  synchronized long lost() {
    return lost;
  }

  /** Whether every block of the current version is with its present owner. */
  synchronized boolean isWhole(String path) {
    Version version = current(path);
    return resident(version).cardinality() == version.blockCount();
  }

  private BitSet blocks(String member, Version version) {
    return stored
        .computeIfAbsent(member, _ -> new HashMap<>())
        .computeIfAbsent(version, _ -> new BitSet());
  }

  private BitSet resident(Version version) {
    BitSet resident = new BitSet();
    for (int block = 0; block < version.blockCount(); block++) {
      resident.set(block, blocks(owner(version, block), version).get(block));
    }
    return resident;
  }

  @Override
  public ListPage list(ListPage.Query query, ReadScope scope) throws ReadException {
    faults.onList(query.prefix(), query.startAfter());
    return page(query.prefix(), query.delimiter(), query.startAfter(), query.maxKeys());
  }

  /** This metadata cache hears of every change at once. */
  @Override
  public void originIsAway() {
    wasToldOfOutage = true;
  }

  @Override
  public ListPage listKnown(String prefix, String startAfter, ReadScope scope)
      throws ReadException {
    faults.onListKnown(prefix, startAfter);
    return page(prefix, "", startAfter, Integer.MAX_VALUE);
  }

  private synchronized ListPage page(String prefix, String delimiter, String after, int maxKeys) {
    List<ListPage.Entry> page = new ArrayList<>();
    String last = after;
    for (Version version : bucket.tailMap(after.isEmpty() ? prefix : after, true).values()) {
      String path = version.name().key();
      if (!path.startsWith(prefix)) {
        break;
      }
      int slash = delimiter.isEmpty() ? -1 : path.indexOf('/', prefix.length());
      String name = slash < 0 ? path : path.substring(0, slash + 1);
      if (name.compareTo(last) > 0) {
        if (page.size() == Math.min(pageSize, maxKeys)) {
          return new ListPage(page, last);
        }
        String etag = isListingVersions ? version.identity().value() : "";
        page.add(new ListPage.Entry(name, slash >= 0, version.size(), etag, 0));
        last = name;
      }
    }
    return new ListPage(page, "");
  }

  @Override
  public OpenObject stat(String path, String listedEtag, ReadScope scope) throws ReadException {
    faults.onStat(path);
    synchronized (this) {
      Version version = bucket.get(path);
      if (version == null) {
        throw new ReadException(Kind.NOT_FOUND, path + " is not there");
      }
      Version named = weak.contains(path) ? null : version;
      return new OpenObject(MODELS, version.name(), named, version.size(), 0, "", Map.of(), "");
    }
  }

  @Override
  public WarmupCluster withReplicas(int replicas) {
    return this;
  }

  @Override
  public synchronized WarmupResult compare(String path, ReadScope scope) {
    if (withoutChecksum.contains(path)) {
      return WarmupResult.NO_CHECKSUM;
    }
    return different.contains(path)
        ? new WarmupResult(WarmupResult.Outcome.DIFFERENT, "a, not b")
        : WarmupResult.OK;
  }

  @Override
  public synchronized String owner(Version version, int block) {
    return "node-" + Math.floorMod(version.placement().hash(block), members);
  }

  @Override
  public List<FillResult> fill(
      String member, Version version, List<Integer> blocks, ReadScope scope) throws ReadException {
    long bytes = blocks.stream().mapToLong(version::blockLength).sum();
    enter(blocks.size(), bytes);
    try {
      List<FillResult> results = new ArrayList<>();
      for (int block : blocks) {
        FillResult fault = faults.onFill(member, version, block);
        results.add(fault == null ? fillOne(member, version, block) : fault);
      }
      return results;
    } finally {
      enter(-blocks.size(), -bytes);
    }
  }

  private synchronized void enter(int blocks, long bytes) {
    blocksAsked += Math.max(blocks, 0);
    blocksInFlight += blocks;
    bytesInFlight += bytes;
    maxBlocksInFlight = Math.max(maxBlocksInFlight, blocksInFlight);
    maxBytesInFlight = Math.max(maxBytesInFlight, bytesInFlight);
  }

  private synchronized FillResult fillOne(String member, Version version, int block) {
    BitSet blocks = blocks(member, version);
    if (blocks.get(block)) {
      return ControlWire.filled(block, Outcome.RESIDENT_BEFORE, "");
    }
    if (!Objects.equals(version, bucket.get(version.name().key()))) {
      return ControlWire.filled(block, Outcome.CHANGED, "the bucket has another version");
    }
    blocks.set(block);
    fetched++;
    return ControlWire.filled(block, Outcome.FETCHED, "");
  }

  @Override
  public BitSet residency(Version version, ReadScope scope) throws ReadException {
    faults.onResidency(version);
    synchronized (this) {
      return resident(version);
    }
  }

  @Override
  public synchronized WarmupResult pin(Version version, ReadScope scope) {
    pinned.add(version);
    return refusedPins.isEmpty()
        ? WarmupResult.OK
        : new WarmupResult(WarmupResult.Outcome.NO_SPACE, refusedPins);
  }

  @Override
  public synchronized List<String> unpin(Version version, ReadScope scope) {
    if (away.isEmpty()) {
      pinned.remove(version);
    }
    return away;
  }

  /** Every block takes the room of a whole one. */
  @Override
  public Map<String, Long> needs(Version version) {
    Map<String, Long> needs = new HashMap<>();
    for (int block = 0; block < version.blockCount(); block++) {
      needs.merge(owner(version, block), (long) BLOCK, Long::sum);
    }
    return needs;
  }

  @Override
  public synchronized Map<String, Long> needsToPin(Version version, ReadScope scope) {
    return pinned.contains(version) ? Map.of() : needs(version);
  }

  @Override
  public synchronized RoomReply room(
      String member, WarmSet set, long reservedBytes, ReadScope scope) {
    return RoomReply.newBuilder()
        .setBytes(room - reservedBytes / members)
        .setFillBytes(fillBytes)
        .build();
  }

  @Override
  public @Nullable Version listed(ListPage.Entry entry) {
    return entry.etag().isEmpty() || entry.size() == 0 || entry.size() > BLOCK
        ? null
        : new Version(
            new ObjectName(VOLUME, entry.name()),
            new Identity(Identity.Kind.ETAG, entry.etag()),
            entry.size(),
            BLOCK);
  }

  @Override
  public List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope)
      throws ReadException {
    long bytes = listed.stream().mapToLong(Version::size).sum();
    enter(listed.size(), bytes);
    try {
      List<FillResult> fills = new ArrayList<>();
      for (Version version : listed) {
        fills.add(fillObject(member, version, scope));
      }
      return fills;
    } finally {
      enter(-listed.size(), -bytes);
    }
  }

  private FillResult fillObject(String member, Version listed, ReadScope scope)
      throws ReadException {
    synchronized (this) {
      if (blocks(member, listed).get(0)) {
        return object(listed, ControlWire.filled(0, Outcome.RESIDENT_BEFORE, ""));
      }
    }
    Version current;
    try {
      current = stat(listed.name().key(), "", scope).version();
    } catch (ReadException e) {
      return FillResult.getDefaultInstance();
    }
    if (current == null || current.blockCount() != 1) {
      return FillResult.getDefaultInstance();
    }
    FillResult fault = faults.onFill(member, current, 0);
    return object(current, fault == null ? fillOne(member, current, 0) : fault);
  }

  private static FillResult object(Version version, FillResult block) {
    return block.toBuilder().setVersion(ControlWire.wire(version)).build();
  }

  @Override
  public BitSet held(String member, List<Version> versions, ReadScope scope) throws ReadException {
    BitSet held = new BitSet();
    for (int i = 0; i < versions.size(); i++) {
      faults.onResidency(versions.get(i));
      synchronized (this) {
        held.set(i, blocks(member, versions.get(i)).get(0));
      }
    }
    return held;
  }

  @Override
  public WarmupCluster forGate() {
    return this;
  }

  @Override
  public List<String> excused() {
    return List.of();
  }

  @Override
  public WarmupResult checkHash(ListPage.Entry entry, boolean mayCompute, ReadScope scope) {
    return WarmupResult.OK;
  }

  @Override
  public boolean hasHashes(String path) {
    return false;
  }

  @Override
  public @Nullable String rejection(ListPage.Entry entry) {
    return null;
  }

  @Override
  public boolean servesKnownNames(String path) {
    return hasOutage;
  }
}
