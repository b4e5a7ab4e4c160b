package io.blockring.node.serve.s3;

import io.blockring.client.names.Blocks;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.read.ResidentRead;
import io.blockring.node.read.ServedObjects;
import io.blockring.origin.s3.BucketDetails;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Volumes in memory whose objects are generated, and which fail as a script says. */
final class FakeNamespace implements ServedObjects {

  /** 2026-10-21T07:28:00.123Z. */
  static final long LAST_MODIFIED = 1_792_567_680_123L;

  /** What one call does before, or instead of, what it should. */
  sealed interface Fault {
    /** {@link #open} fails. */
    record OpenFails(ReadException cause) implements Fault {}

    /** A read delivers this many bytes, then fails. */
    record ReadFails(long afterBytes, ReadException cause) implements Fault {}

    /** A read throws what no contract knows. */
    record ReadBreaks(long afterBytes) implements Fault {}

    /** A read delivers this many bytes, tells {@code reached}, and waits for {@code release}. */
    record ReadWaits(long afterBytes, CountDownLatch reached, CountDownLatch release)
        implements Fault {}
  }

  private record Stored(long size, String version, Map<String, String> headers) {}

  private final Map<String, VolumeInfo> volumes = new TreeMap<>();
  private final Map<VolumeInfo, TreeMap<String, Stored>> objects = new ConcurrentHashMap<>();
  private final Queue<Fault> script = new ConcurrentLinkedQueue<>();
  final List<String> calls = Collections.synchronizedList(new ArrayList<>());

  /** Bytes that readers took, of all reads. */
  final AtomicLong taken = new AtomicLong();

  final AtomicReference<Throwable> lastReadEnd = new AtomicReference<>();
  final AtomicReference<ReadScope> lastScope = new AtomicReference<>();
  volatile TierName tier = TierName.SSD;

  /** Bytes a read puts into the sink at a time, at most. */
  volatile int pieceBytes = 64 * 1024;

  VolumeInfo addVolume(String name) {
    VolumeInfo volume =
        new VolumeInfo(
            name,
            VolumeId.of("s3://bucket/" + name, "", Blocks.DEFAULT_BLOCK_BYTES, "etag"),
            Blocks.DEFAULT_BLOCK_BYTES,
            1,
            Duration.ZERO);
    volumes.put(name, volume);
    objects.put(volume, new TreeMap<>(FakeNamespace::compareUtf8));
    return volume;
  }

  Cells put(String volume, String key, long size) {
    return put(volume, key, size, "v1", "");
  }

  Cells put(String volume, String key, long size, String version, String contentType) {
    return put(
        volume,
        key,
        size,
        version,
        contentType.isEmpty() ? Map.of() : Map.of("content-type", contentType));
  }

  Cells put(String volume, String key, long size, String version, Map<String, String> headers) {
    synchronized (this) {
      Objects.requireNonNull(objects.get(volumes.get(volume)))
          .put(key, new Stored(size, version, headers));
    }
    return new Cells(volume, key, version);
  }

  /** The buckets behind volumes, by the volume's name. Other volumes act as directories. */
  final Map<String, BucketDetails> buckets = new ConcurrentHashMap<>();

  volatile boolean isInOutage;
  volatile boolean hasVersionIds;

  /** What an open returns without asking the bucket, if anything. */
  volatile @Nullable OpenObject remembered;

  @Nullable BucketDetails details(VolumeInfo volume) throws ReadException {
    if (isInOutage) {
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "the bucket is away");
    }
    return buckets.get(volume.name());
  }

  /** The next call that this fault fits meets it. */
  void script(Fault... faults) {
    script.addAll(Arrays.asList(faults));
  }

  static String etag(String version) {
    return "\"" + version + "\"";
  }

  @Override
  public List<VolumeInfo> volumes() {
    return List.copyOf(volumes.values());
  }

  @Override
  public @Nullable VolumeInfo volume(String name) {
    return volumes.get(name);
  }

  @Override
  public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException {
    calls.add("open " + intent + " " + key);
    lastScope.set(scope);
    if (script.peek() instanceof Fault.OpenFails(ReadException cause)) {
      script.remove();
      throw cause;
    }
    OpenObject known = remembered;
    if (known != null) {
      return known;
    }
    Stored stored;
    synchronized (this) {
      stored = Objects.requireNonNull(objects.get(volume)).get(key);
    }
    if (stored == null) {
      throw new ReadException(Kind.NOT_FOUND, "no key '" + key + "' in volume " + volume.name());
    }
    ObjectName name = new ObjectName(volume.id(), key);
    Identity identity = new Identity(Identity.Kind.ETAG, etag(stored.version()));
    return new OpenObject(
        volume,
        name,
        new Version(name, identity, stored.size(), volume.blockBytes()),
        stored.size(),
        LAST_MODIFIED,
        etag(stored.version()),
        stored.headers(),
        hasVersionIds ? stored.version() : "");
  }

  @Override
  public OpenObject openAnew(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    remembered = null;
    return open(volume, key, Intent.STAT, scope);
  }

  @Override
  public @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key) {
    return remembered;
  }

  @Override
  public @Nullable ResidentRead readNonBlocking(
      OpenObject object, long offset, long length, ReadScope scope) {
    return null;
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    calls.add("read " + object.name().key() + " " + offset + "+" + length);
    Fault fault = script.peek();
    if (fault instanceof Fault.OpenFails) {
      fault = null;
    } else {
      script.poll();
    }
    String version = object.etag().replace("\"", "");
    Cells cells = new Cells(object.volume().name(), object.name().key(), version);
    try {
      long faultAt = faultAt(fault, length);
      deliver(cells, offset, 0, faultAt, sink);
      meet(fault);
      deliver(cells, offset, faultAt, length, sink);
      return tier;
    } catch (IOException | RuntimeException e) {
      lastReadEnd.set(e);
      throw e;
    }
  }

  private static long faultAt(@Nullable Fault fault, long length) {
    return switch (fault) {
      case Fault.ReadFails(long after, _) -> after;
      case Fault.ReadBreaks(long after) -> after;
      case Fault.ReadWaits(long after, _, _) -> after;
      case null, default -> length;
    };
  }

  private void meet(@Nullable Fault fault) throws ReadException {
    switch (fault) {
      case Fault.ReadFails(_, ReadException cause) -> throw cause;
      case Fault.ReadBreaks _ -> throw new IllegalStateException("scripted");
      case Fault.ReadWaits(_, CountDownLatch reached, CountDownLatch release) -> {
        reached.countDown();
        try {
          if (!release.await(60, TimeUnit.SECONDS)) {
            throw new IllegalStateException("nobody released the read");
          }
        } catch (InterruptedException e) {
          lastReadEnd.set(e);
          throw new ReadException(Kind.UNAVAILABLE, "interrupted");
        }
      }
      case null, default -> {}
    }
  }

  private void deliver(Cells cells, long offset, long from, long to, ByteSink sink)
      throws IOException {
    for (long at = from; at < to; ) {
      ByteBuffer room = sink.claim((int) Math.min(pieceBytes, to - at));
      int bytes = room.remaining();
      cells.fill(room, offset + at);
      sink.commit(bytes, tier);
      taken.addAndGet(bytes);
      at += bytes;
    }
  }

  @Override
  public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope)
      throws ReadException {
    String prefix = query.prefix();
    String delimiter = query.delimiter();
    String startAfter = query.startAfter();
    int maxKeys = query.maxKeys();
    calls.add("list " + prefix + " " + delimiter + " " + startAfter + " " + maxKeys);
    if (script.peek() instanceof Fault.OpenFails(ReadException cause)) {
      script.remove();
      throw cause;
    }
    List<ListPage.Entry> entries = new ArrayList<>();
    TreeSet<String> prefixes = new TreeSet<>();
    TreeMap<String, Stored> all;
    synchronized (this) {
      all = new TreeMap<>(Objects.requireNonNull(objects.get(volume)));
    }
    String last = "";
    for (Map.Entry<String, Stored> each : all.entrySet()) {
      String key = each.getKey();
      boolean isSkippedGroup =
          !delimiter.isEmpty()
              && startAfter.endsWith(delimiter)
              && startAfter.length() > prefix.length()
              && key.startsWith(startAfter);
      if (!key.startsWith(prefix) || compareUtf8(key, startAfter) <= 0 || isSkippedGroup) {
        continue;
      }
      int fold = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      String name = fold < 0 ? key : key.substring(0, fold + delimiter.length());
      if (fold >= 0 && !prefixes.add(name)) {
        continue;
      }
      if (entries.size() == maxKeys) {
        return new ListPage(entries, last);
      }
      entries.add(
          fold >= 0
              ? new ListPage.Entry(name, true, 0, "", 0)
              : new ListPage.Entry(
                  name,
                  false,
                  each.getValue().size(),
                  etag(each.getValue().version()),
                  LAST_MODIFIED));
      last = name;
    }
    return new ListPage(entries, "");
  }

  private static int compareUtf8(String a, String b) {
    return Arrays.compareUnsigned(
        a.getBytes(StandardCharsets.UTF_8), b.getBytes(StandardCharsets.UTF_8));
  }
}
