package io.blockring.node.read.fill;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.origin.Origin;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bucket in memory with a fault script: counts requests and bytes, can hold bodies back, break
 * them off, refuse.
 */
public final class FakeOrigin implements Origin {
  private record Stored(String etag, byte[] bytes) {}

  private final Map<String, Stored> objects = new ConcurrentHashMap<>();
  public final AtomicInteger heads = new AtomicInteger();
  public final AtomicInteger gets = new AtomicInteger();
  public final AtomicLong bytes = new AtomicLong();

  /** Bodies wait here before their last byte; null lets them run. */
  public volatile @Nullable CountDownLatch gate;

  /** Metadata waits here; null lets it through. */
  public volatile @Nullable CountDownLatch headGate;

  /** How many bodies still to come break off in their middle. */
  public final AtomicInteger breaks = new AtomicInteger();

  /** For whom it was asked the last time. */
  public volatile Supplier<TrafficClass> forWhom = () -> TrafficClass.READ;

  volatile Permits.Holder holder = Permits.Holder.SELF;

  /** The deadline of the last request for the first bytes of a key. */
  public volatile long firstDeadlineNanos;

  /** What every request meets; null for none. */
  public volatile OriginException.@Nullable Kind refusal;

  /** The answer for a key that does not exist. */
  public volatile OriginException.Kind missingKey = OriginException.Kind.NOT_FOUND;

  public void put(String key, String etag, byte[] content) {
    objects.put(key, new Stored(etag, content));
  }

  public void delete(String key) {
    objects.remove(key);
  }

  public static byte[] content(long seed, int length) {
    byte[] content = new byte[length];
    new java.util.Random(seed).nextBytes(content);
    return content;
  }

  public Version version(ObjectName name, int blockBytes) {
    Stored stored = objects.get(name.key());
    if (stored == null) {
      throw new IllegalArgumentException(name.key());
    }
    return new Version(
        name, new Identity(Identity.Kind.ETAG, stored.etag()), stored.bytes().length, blockBytes);
  }

  @Override
  public Origin askedFor(ReadScope scope) {
    forWhom = scope.forWhom();
    holder = scope.holder();
    return this;
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    CountDownLatch held = headGate;
    heads.incrementAndGet();
    if (held != null) {
      try {
        held.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new OriginException(OriginException.Kind.UNAVAILABLE, "interrupted");
      }
    }
    return metadata(find(key));
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    firstDeadlineNanos = deadlineNanos;
    gets.incrementAndGet();
    Stored stored = find(key);
    return new FakeBody(stored, 0, Math.min(maxBytes, stored.bytes().length));
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    gets.incrementAndGet();
    Stored stored = find(key);
    if (!identity.value().equals(stored.etag())) {
      throw new OriginException(OriginException.Kind.CHANGED, key + " is " + stored.etag());
    }
    return new FakeBody(stored, (int) offset, length);
  }

  @Override
  public ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException {
    OriginException.Kind kind = refusal;
    if (kind != null) {
      throw new OriginException(kind, "scripted " + kind);
    }
    List<ListPage.Entry> entries =
        objects.entrySet().stream()
            .filter(object -> object.getKey().startsWith(query.prefix()))
            .sorted(Map.Entry.comparingByKey())
            .limit(query.maxKeys())
            .map(object ->
                new ListPage.Entry(
                    object.getKey(),
                    false,
                    object.getValue().bytes().length,
                    object.getValue().etag(),
                    0))
            .toList();
    return new ListPage(entries, "");
  }

  @Override
  public void close() {}

  private Stored find(String key) throws OriginException {
    OriginException.Kind kind = refusal;
    if (kind != null) {
      throw new OriginException(kind, "scripted " + kind);
    }
    Stored stored = objects.get(key);
    if (stored == null) {
      throw new OriginException(missingKey, "no key " + key);
    }
    return stored;
  }

  private static ObjectMetadata metadata(Stored stored) {
    return new ObjectMetadata(
        new Identity(Identity.Kind.ETAG, stored.etag()),
        stored.bytes().length,
        0,
        stored.etag(),
        "");
  }

  private final class FakeBody implements Body {
    private final Stored stored;
    private final int offset;
    private final int length;
    private final boolean isBroken = breaks.getAndUpdate(n -> Math.max(0, n - 1)) > 0;
    private int done;

    FakeBody(Stored stored, int offset, int length) {
      this.stored = stored;
      this.offset = offset;
      this.length = length;
    }

    @Override
    public ObjectMetadata metadata() {
      return FakeOrigin.metadata(stored);
    }

    @Override
    public int length() {
      return length;
    }

    @Override
    public int read(ByteBuffer target) throws OriginException {
      if (done == length) {
        return -1;
      }
      if (isBroken && done >= length / 2) {
        throw new OriginException(OriginException.Kind.UNAVAILABLE, "scripted break at " + done);
      }
      CountDownLatch held = gate;
      if (held != null && done > 0) {
        try {
          held.await();
        } catch (InterruptedException e) {
          throw new OriginException(OriginException.Kind.UNAVAILABLE, "interrupted");
        }
      }
      int count = Math.min(Math.min(target.remaining(), length - done), Math.max(1, length / 3));
      target.put(stored.bytes(), offset + done, count);
      done += count;
      bytes.addAndGet(count);
      return count;
    }

    @Override
    public void close() {}
  }
}
