package io.blockring.mount.serve;

import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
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
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** One volume, {@code models}, whose objects have computed bytes; with a script of faults. */
final class FakeCluster implements Namespace {
  static final int BLOCK = 1 << 20;
  static final VolumeInfo MODELS =
      new VolumeInfo(
          "models", VolumeId.parse("00112233445566778899aabbccddeeff"), BLOCK, 1, Duration.ZERO);

  record Stored(long size, String etag) {}

  /** A call of {@link #read}. */
  record Fetch(long offset, long length, TrafficClass trafficClass) {}

  final Map<String, Stored> objects = new ConcurrentSkipListMap<>(KeyOrder.UTF_8);
  final Queue<Fetch> fetches = new ConcurrentLinkedQueue<>();
  final AtomicInteger lists = new AtomicInteger();
  final AtomicInteger opens = new AtomicInteger();

  /** Thrown by the next reads, one each, after half of their bytes. */
  final Queue<ReadException.Kind> readFaults = new ConcurrentLinkedQueue<>();

  /** The bucket refuses its key. */
  volatile boolean isDenied;

  /** The bucket is away: no key is called missing, and listings need {@link #hasIndex}. */
  volatile boolean isOutage;

  volatile boolean hasIndex;

  /** While it is not zero, reads wait for it. */
  volatile CountDownLatch hang = new CountDownLatch(0);

  /** The same for prefetching alone. */
  volatile CountDownLatch hangAhead = new CountDownLatch(0);

  /** Text that a key's bytes begin with. */
  final Map<String, String> heads = new ConcurrentHashMap<>();

  volatile CountDownLatch listsHang = new CountDownLatch(0);
  volatile CountDownLatch opensHang = new CountDownLatch(0);
  volatile Duration freshness = Duration.ZERO;
  volatile Identity.Kind identities = Identity.Kind.ETAG;
  final Queue<String> lastKnown = new ConcurrentLinkedQueue<>();

  @Override
  public void noteLastKnown(OpenObject object, long asOfNanos) {
    lastKnown.add(object.name().key());
  }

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
    opens.incrementAndGet();
    await(opensHang, scope);
    if (isDenied) {
      throw new ReadException(ReadException.Kind.DENIED, key + ": scripted");
    }
    Stored stored = objects.get(key);
    if (stored == null) {
      throw new ReadException(
          isOutage ? ReadException.Kind.UNAVAILABLE : ReadException.Kind.NOT_FOUND,
          key + ": no such key");
    }
    ObjectName name = new ObjectName(volume.id(), key);
    Version version =
        stored.etag().startsWith("W/")
            ? null
            : new Version(name, new Identity(identities, stored.etag()), stored.size(), BLOCK);
    return new OpenObject(volume, name, version, stored.size(), 1_000, stored.etag(), Map.of(), "");
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    fetches.add(new Fetch(offset, length, scope.trafficClass()));
    await(hang, scope);
    if (scope.trafficClass() == TrafficClass.READ_AHEAD) {
      await(hangAhead, scope);
    }
    String head = heads.getOrDefault(object.name().key(), "");
    Stored now = objects.get(object.name().key());
    if (now == null || !now.etag().equals(object.etag())) {
      throw new ReadException(ReadException.Kind.CHANGED, object.name() + " is gone");
    }
    ReadException.Kind fault = readFaults.poll();
    long good = fault == null ? length : length / 2;
    for (long done = 0; done < good; ) {
      ByteBuffer room = sink.claim((int) Math.min(64 * 1024, good - done));
      int count = room.remaining();
      for (int i = 0; i < count; i++) {
        long at = offset + done + i;
        room.put(at < head.length() ? (byte) head.charAt((int) at) : at(object.etag(), at));
      }
      sink.commit(count, TierName.PEER);
      done += count;
    }
    if (fault != null) {
      throw new ReadException(fault, "scripted");
    }
    return TierName.PEER;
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
  public ListPage list(
      VolumeInfo volume,
      String prefix,
      String delimiter,
      String startAfter,
      int maxKeys,
      ReadScope scope)
      throws ReadException {
    lists.incrementAndGet();
    await(listsHang, scope);
    if (isOutage && !hasIndex) {
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "no index");
    }
    List<ListPage.Entry> entries = new ArrayList<>();
    for (Map.Entry<String, Stored> object : objects.entrySet()) {
      String key = object.getKey();
      int slash = delimiter.isEmpty() ? -1 : key.indexOf('/', prefix.length());
      String name = slash < 0 ? key : key.substring(0, slash + 1);
      boolean isNew =
          entries.isEmpty() || !Objects.requireNonNull(entries.getLast()).name().equals(name);
      boolean isAfter = startAfter.isEmpty() || KeyOrder.UTF_8.compare(name, startAfter) > 0;
      if (key.startsWith(prefix) && isNew && isAfter) {
        if (entries.size() == maxKeys) {
          return new ListPage(entries, entries.getLast().name(), isOutage ? 1 : 0);
        }
        Stored stored = object.getValue();
        entries.add(new ListPage.Entry(name, slash >= 0, stored.size(), stored.etag(), 1_234));
      }
    }
    return new ListPage(entries, "", isOutage ? 1 : 0);
  }
}
