package io.blockring.node.metadata;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A bucket without bytes that counts its requests. Version n of a key has the size n. */
final class MemoryBucket implements Origin {
  final NavigableMap<String, Integer> objects = new ConcurrentSkipListMap<>(KeyOrder.UTF_8);
  final Map<String, Map<String, String>> headers = new ConcurrentSkipListMap<>();
  final AtomicInteger heads = new AtomicInteger();
  final AtomicInteger gets = new AtomicInteger();
  final AtomicInteger lists = new AtomicInteger();

  /** Every request meets this refusal, unless it is null. */
  volatile @Nullable Kind refusal;

  volatile boolean deniesListing;
  volatile boolean listsTreesCheaply = true;
  volatile boolean hasVersionIds;

  /** The next request runs this before it looks at the objects, or after it has. */
  final AtomicReference<@Nullable Runnable> beforeNext = new AtomicReference<>();

  final AtomicReference<@Nullable Runnable> afterNext = new AtomicReference<>();

  /** Returns the GETs, HEADs and LISTs since the last call. */
  List<Integer> requests() {
    return List.of(gets.getAndSet(0), heads.getAndSet(0), lists.getAndSet(0));
  }

  void refuseIfAway() throws OriginException {
    Kind kind = refusal;
    if (kind != null) {
      throw new OriginException(kind, "scripted " + kind);
    }
  }

  private <T> T answer(AtomicInteger count, Supplier<T> look) throws OriginException {
    count.incrementAndGet();
    refuseIfAway();
    Runnable after = afterNext.getAndSet(null);
    Optional.ofNullable(beforeNext.getAndSet(null)).ifPresent(Runnable::run);
    T answer = look.get();
    Optional.ofNullable(after).ifPresent(Runnable::run);
    return answer;
  }

  private ObjectMetadata describe(AtomicInteger count, String key) throws OriginException {
    int n =
        answer(count, () -> Optional.ofNullable(objects.get(key)))
            .orElseThrow(() -> new OriginException(Kind.NOT_FOUND, "no such key"));
    Identity identity = hasVersionIds ? Identity.parse("v:" + n) : Identity.ofEtag(etag(n));
    return new ObjectMetadata(
        identity,
        n,
        1_000L * n,
        etag(n),
        headers.getOrDefault(key, Map.of("content-type", "image/jpeg")));
  }

  static String etag(int version) {
    return "\"" + version + "\"";
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    return describe(heads, key);
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    return new MemoryBody(describe(gets, key));
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean listsTreesCheaply() {
    return listsTreesCheaply;
  }

  @Override
  public ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException {
    if (deniesListing) {
      lists.incrementAndGet();
      throw new OriginException(Kind.DENIED, "scripted denial");
    }
    return answer(
        lists, () -> truth(query.prefix(), query.delimiter(), query.startAfter(), query.maxKeys()));
  }

  /** Lists as S3 does, without counting. */
  ListPage truth(String prefix, String delimiter, String startAfter, int maxKeys) {
    List<ListPage.Entry> entries = new ArrayList<>();
    for (Map.Entry<String, Integer> object :
        objects.tailMap(Folder.later(prefix, startAfter), true).entrySet()) {
      String key = object.getKey();
      if (!key.startsWith(prefix)) {
        break;
      }
      int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      String name = at < 0 ? key : key.substring(0, at + delimiter.length());
      if (Folder.isBefore(entries.isEmpty() ? startAfter : entries.getLast().name(), name)) {
        if (entries.size() == Math.min(maxKeys, 1_000)) {
          return new ListPage(entries, entries.getLast().name());
        }
        int n = object.getValue();
        entries.add(
            at < 0
                ? new ListPage.Entry(name, false, n, etag(n), 1_000L * n + 7)
                : new ListPage.Entry(name, true, 0, "", 0));
      }
    }
    return new ListPage(entries, "");
  }

  @Override
  public void close() {}
}
