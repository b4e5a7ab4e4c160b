package io.blockring.mount.serve;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One volume, {@code models}, whose objects have computed bytes; with a script of faults. Its
 * metadata cache keeps one fact for each name, and the time of each folder's listing.
 */
final class FakeCluster implements Namespace, Folders {
  static final int BLOCK = 1 << 20;
  static final VolumeInfo MODELS =
      new VolumeInfo(
          "models", VolumeId.parse("00112233445566778899aabbccddeeff"), BLOCK, 1, Duration.ZERO);

  record Stored(long size, String etag) {}

  /** A call of {@link #read}. */
  record Fetch(long offset, long length, TrafficClass trafficClass) {}

  final Map<String, Stored> objects = new ConcurrentSkipListMap<>(KeyOrder.UTF_8);
  final Map<String, Map<String, String>> headers = new ConcurrentHashMap<>();
  final Queue<Fetch> fetches = new ConcurrentLinkedQueue<>();
  final Set<Integer> hinted = ConcurrentHashMap.newKeySet();
  final AtomicLong nanos = new AtomicLong();

  /** Listings that reached the bucket. */
  final AtomicInteger lists = new AtomicInteger();

  /** Questions for one name that reached the bucket. */
  final AtomicInteger checks = new AtomicInteger();

  /** Blocking calls for names and versions. */
  final AtomicInteger calls = new AtomicInteger();

  final AtomicInteger followings = new AtomicInteger();
  final Queue<Intent> intents = new ConcurrentLinkedQueue<>();

  /** No node answers this many of the next blocking calls and reads. */
  final AtomicInteger unanswered = new AtomicInteger();

  private record Fact(ListPage.@Nullable Entry entry, long nanos) {}

  private record Part(ListPage page, long nanos) {}

  private final NavigableMap<String, Fact> facts = new ConcurrentSkipListMap<>(KeyOrder.UTF_8);
  private final Map<List<String>, Part> parts = new ConcurrentHashMap<>();

  /** Thrown by the next reads, one each, after half of their bytes. */
  final Queue<ReadException.Kind> readFaults = new ConcurrentLinkedQueue<>();

  /** The bucket refuses its key. */
  volatile boolean isDenied;

  volatile boolean showsWrites;

  /** False while the copies have only what listings tell, so that an open needs a call. */
  volatile boolean hasDetails = true;

  volatile boolean isVersioned;

  /** The time of all objects in listings. Their headers always say 1,000. */
  volatile long listedEpochMillis = 1_234;

  /** False while the owners grant no leases, so that only blocking calls answer. */
  volatile boolean hasCopies = true;

  /** While it is not zero, reads wait for it. */
  volatile CountDownLatch hang = new CountDownLatch(0);

  /** The same for prefetching alone. */
  volatile CountDownLatch hangAhead = new CountDownLatch(0);

  /** The owners have these keys, so their reads ignore {@link #hang}. */
  final Set<String> cached = ConcurrentHashMap.newKeySet();

  /** So many hints of cached keys go to an owner that has died. */
  final AtomicInteger lostHints = new AtomicInteger();

  volatile Duration freshness = Duration.ZERO;

  void put(String key, long size, String etag) {
    objects.put(key, new Stored(size, '"' + etag + '"'));
  }

  /** The byte at an offset of a version. */
  static byte at(String etag, long offset) {
    return (byte) (offset * 31 + offset / 251 + etag.hashCode());
  }

  @Override
  public List<VolumeInfo> volumes() {
    return List.of(MODELS);
  }

  @Override
  public @Nullable VolumeInfo volume(String name) {
    return name.equals("models") ? new VolumeInfo(name, MODELS.id(), BLOCK, 1, freshness) : null;
  }

  @Override
  public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException {
    intents.add(intent);
    ListPage.Entry entry = find(volume, key, scope).entry();
    if (isDenied) {
      throw new ReadException(ReadException.Kind.DENIED, key + ": scripted");
    }
    if (entry == null || (key.endsWith("/") && !objects.containsKey(key))) {
      throw new ReadException(ReadException.Kind.NOT_FOUND, key + ": no such key");
    }
    return object(volume, entry);
  }

  private OpenObject object(VolumeInfo volume, ListPage.Entry entry) {
    return OpenObject.of(
        volume,
        new ObjectName(volume.id(), entry.name()),
        new ObjectMetadata(
            isVersioned ? new Identity(Identity.Kind.VERSION_ID, "7") : entry.identity(),
            entry.size(),
            1_000,
            entry.etag(),
            headers.getOrDefault(entry.name(), Map.of())));
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    fetches.add(new Fetch(offset, length, scope.trafficClass()));
    answer();
    if (!cached.contains(object.name().key())) {
      await(hang, scope);
    }
    if (scope.trafficClass() == TrafficClass.READ_AHEAD) {
      await(hangAhead, scope);
    }

    Stored now = objects.get(object.name().key());
    boolean isWrongGuess =
        isVersioned
            && Objects.requireNonNull(object.version()).identity().kind() == Identity.Kind.ETAG;
    if (now == null || !now.etag().equals(object.etag()) || isWrongGuess) {
      check(object.name().key());
      throw new ReadException(ReadException.Kind.CHANGED, object.name() + " is gone");
    }
    ReadException.Kind fault = readFaults.poll();
    long good = fault == null ? length : length / 2;
    for (long done = 0; done < good; ) {
      ByteBuffer room = sink.claim((int) Math.min(64 * 1024, good - done));
      int count = room.remaining();
      for (int i = 0; i < count; i++) {
        room.put(at(object.etag(), offset + done + i));
      }
      sink.commit(count, TierName.PEER);
      done += count;
    }
    if (fault != null) {
      throw new ReadException(fault, "scripted");
    }
    return TierName.PEER;
  }

  @Override
  public Hint hint(BlockRange block, ReadScope scope) {
    hinted.add(block.blockIndex());
    return cached.contains(block.version().name().key()) && lostHints.getAndDecrement() <= 0
        ? Hint.NEEDLESS
        : Hint.TAKEN;
  }

  private static void await(CountDownLatch hang, ReadScope scope) throws ReadException {
    try {
      if (!hang.await(scope.remainingMillis(), TimeUnit.MILLISECONDS)) {
        throw new ReadException(ReadException.Kind.UNAVAILABLE, "nobody answered");
      }
    } catch (InterruptedException e) {
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted");
    }
  }

  @Override
  public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope) {
    throw new UnsupportedOperationException("a mount lists folders");
  }

  @Override
  public boolean showsWrites(VolumeInfo volume) {
    return showsWrites;
  }

  @Override
  public @Nullable Found findNonBlocking(VolumeInfo volume, String name) {
    Found found = known(name);
    return hasCopies && found != null && found.valid().isPositive() ? found : null;
  }

  @Override
  public @Nullable Found findKnown(VolumeInfo volume, String name, ReadScope scope)
      throws ReadException {
    call();
    return known(name);
  }

  @Override
  public Found find(VolumeInfo volume, String name, ReadScope scope) throws ReadException {
    call();
    Found found = known(name);
    return found != null && found.valid().isPositive() ? found : check(name);
  }

  @Override
  public @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key) {
    Found found = findNonBlocking(volume, key);
    ListPage.Entry entry = found == null ? null : found.entry();
    return entry == null || !hasDetails ? null : object(volume, entry);
  }

  @Override
  public synchronized Listing listFolder(
      VolumeInfo volume, String folder, String startAfter, ReadScope scope) throws ReadException {
    call();
    Part part = parts.get(List.of(folder, startAfter));
    if (part == null || valid(part.nanos()).isZero()) {
      lists.incrementAndGet();
      part = new Part(inBucket(folder, startAfter), nanos.get());
      parts.put(List.of(folder, startAfter), part);
      part.page().entries().forEach(entry -> facts.put(entry.name(), new Fact(entry, nanos.get())));
    }
    return new Listing(part.page(), valid(part.nanos()));
  }

  void forgetListings() {
    parts.clear();
  }

  @Override
  public List<ListPage.Entry> following(VolumeInfo volume, String name, int count) {
    followings.incrementAndGet();
    return facts.tailMap(name, false).values().stream()
        .flatMap(fact -> Stream.ofNullable(fact.entry()))
        .filter(entry -> hasCopies && folderOf(entry.name()).equals(folderOf(name)))
        .limit(count)
        .toList();
  }

  private void call() throws ReadException {
    calls.incrementAndGet();
    answer();
  }

  private void answer() throws ReadException {
    if (unanswered.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "no node answered");
    }
  }

  private @Nullable Found known(String name) {
    Fact fact = facts.get(name);
    if (fact != null) {
      return new Found(fact.entry(), valid(fact.nanos()));
    }
    Part whole = parts.get(List.of(folderOf(name), ""));
    return whole != null && whole.page().isLast() ? new Found(null, valid(whole.nanos())) : null;
  }

  private Found check(String name) {
    checks.incrementAndGet();
    Stored stored = objects.get(name);
    boolean isFolder = name.endsWith("/") && !inBucket(name, "").entries().isEmpty();
    ListPage.Entry entry = isFolder || stored != null ? entry(name, stored) : null;
    facts.put(name, new Fact(entry, nanos.get()));
    return new Found(entry, freshness);
  }

  private Duration valid(long askedNanos) {
    return Duration.ofNanos(Math.max(0, freshness.toNanos() - (nanos.get() - askedNanos)));
  }

  private ListPage inBucket(String folder, String startAfter) {
    List<ListPage.Entry> entries = new ArrayList<>();
    String last = startAfter;
    for (Map.Entry<String, Stored> object : objects.entrySet()) {
      String key = object.getKey();
      int slash = key.indexOf('/', folder.length());
      String name = slash < 0 ? key : key.substring(0, slash + 1);
      if (key.startsWith(folder) && KeyOrder.UTF_8.compare(name, last) > 0) {
        if (entries.size() == 1_000) {
          return new ListPage(entries, last);
        }
        entries.add(entry(name, slash < 0 ? object.getValue() : null));
        last = name;
      }
    }
    return new ListPage(entries, "");
  }

  private ListPage.Entry entry(String name, @Nullable Stored stored) {
    return stored == null
        ? new ListPage.Entry(name, true, 0, "", 0)
        : new ListPage.Entry(name, false, stored.size(), stored.etag(), listedEpochMillis);
  }

  private static String folderOf(String name) {
    return name.substring(0, name.lastIndexOf('/', name.length() - 2) + 1);
  }
}
