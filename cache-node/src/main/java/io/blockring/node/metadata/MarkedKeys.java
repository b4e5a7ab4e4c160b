package io.blockring.node.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WrittenKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys that are being written, and what their writes leave behind in the pages. Every member
 * hears of every write (ADR 0041). While a key is marked, nothing that is known of it counts, and
 * the folders above it are listed by the origin. Safe for many threads.
 */
public final class MarkedKeys {
  static final int MAX_KEYS = 50_000;

  /** This is longer than a node waits for the bucket's answer. */
  static final Duration LIFETIME = Origin.WRITE_TIMEOUT.plusMinutes(5);

  private record Mark(List<ObjectName> names, long sinceNanos) {}

  private final OwnedPages pages;
  private final MetadataClient client;
  private final EvidenceClock clock;

  /** The marks by the ids of their writes, the oldest first. */
  @GuardedBy("this")
  private final LinkedHashMap<String, Mark> marks = new LinkedHashMap<>();

  /** The number of writes of each name, or below it. */
  @GuardedBy("this")
  private final Map<Folder, NavigableMap<String, Integer>> writes = new HashMap<>();

  private volatile int weight;

  MarkedKeys(OwnedPages pages, MetadataClient client, EvidenceClock clock) {
    this.pages = pages;
    this.client = client;
    this.clock = clock;
  }

  /**
   * Takes note that a write begins, goes on or has ended. A mark expires after 15 minutes.
   *
   * @throws IllegalArgumentException when too many keys are marked
   */
  public void take(WriteMark mark) {
    List<ObjectName> names = new ArrayList<>();
    for (WrittenKey one : mark.getKeysList()) {
      names.add(new ObjectName(VolumeId.parse(one.getVolumeId()), one.getKey()));
    }
    expire();
    if (mark.getOutcome() == WriteMark.Outcome.RUNNING) {
      add(mark.getId(), names);
    }
    // The doubt at the beginning lies on disk, so it outlasts this process and its mark.
    record(mark, names);
    if (mark.getOutcome() != WriteMark.Outcome.RUNNING) {
      remove(mark.getId());
    }
    names.forEach(name -> forEachName(name, (folder, _) -> client.endLeases(folder)));
  }

  private void record(WriteMark mark, List<ObjectName> names) {
    long now = clock.now();
    Span span = new Span(now, now);
    Evidence.Facts facts = new Evidence.Facts();
    List<Page> newFolders = new ArrayList<>();
    for (ObjectName name : names) {
      facts.addKey(name.volume(), fact(mark, name.key(), span));
      switch (mark.getOutcome()) {
        case RUNNING, KEPT -> {}
        case WRITTEN -> {
          facts.addFolders(name, prefix -> Fact.folder(prefix, span));
          newFolders.addAll(foldersMadeBy(name));
        }
        case DELETED, UNKNOWN, UNRECOGNIZED ->
            facts.addFolders(name, prefix -> Fact.absent(prefix, span).with(Fact.Trust.QUESTIONED));
      }
    }
    pages.applyIfHeld(facts.pages());
    pages.offer(newFolders);
    if (mark.getOutcome() == WriteMark.Outcome.DELETED) {
      names.stream()
          .map(name -> Folder.ofKey(name.volume(), name.key()))
          .distinct()
          .filter(folder -> pages.placement().isHeldHere(new Shard(folder, "", Folder.END)))
          .forEach(pages::reportIfEmpty);
    }
  }

  /** The origin has the last word on what a write has left, so no such fact is settled. */
  private static Fact fact(WriteMark mark, String key, Span span) {
    Fact absent = Fact.absent(key, span);
    return switch (mark.getOutcome()) {
      case RUNNING, KEPT -> absent.with(Fact.Trust.QUESTIONED);
      case DELETED -> absent.with(Fact.Trust.DOUBTED);
      case WRITTEN ->
          mark.hasWritten()
              ? Fact.listed(ControlWire.entry(mark.getWritten()).withName(key), span)
                  .with(Fact.Trust.DOUBTED)
              : absent.with(Fact.Trust.REPLACED);
      case UNKNOWN, UNRECOGNIZED -> absent.with(Fact.Trust.REPLACED);
    };
  }

  /**
   * A folder that was known to be absent was empty then, so the written key completes its listing.
   */
  private List<Page> foldersMadeBy(ObjectName name) {
    Placement placement = pages.placement();
    List<Folder> chain = Folder.ofKey(name.volume(), name.key()).chain();
    for (int top = chain.size() - 1; top >= 0; top--) {
      String prefix = chain.get(top).prefix();
      Shard shard = placement.shardOf(chain.get(top).parent(), prefix);
      Fact fact =
          placement.isHeldHere(shard)
              ? pages.readStored(shard, prefix, "", 1).getFirst().fact(prefix)
              : null;
      if (fact != null && fact.isSettled() && fact.entry() == null) {
        return chain.subList(0, top + 1).stream()
            .map(folder -> Page.of(folder, "", Folder.END, fact.span(), List.of()))
            .toList();
      }
    }
    return List.of();
  }

  /** Returns the marked names in a range of a folder. */
  List<String> in(Folder folder, String after, String through) {
    if (weight == 0) {
      return List.of();
    }
    expire();
    synchronized (this) {
      NavigableMap<String, Integer> names = writes.get(folder);
      return names == null
          ? List.of()
          : List.copyOf(names.subMap(after, false, through, true).keySet());
    }
  }

  /** Returns the number of marked keys. A long key counts as several. */
  public int count() {
    return weight;
  }

  private void expire() {
    for (Map.Entry<String, Mark> old; (old = expired()) != null; ) {
      record(
          WriteMark.newBuilder().setOutcome(WriteMark.Outcome.KEPT).build(),
          old.getValue().names());
      remove(old.getKey());
    }
  }

  private synchronized Map.@Nullable Entry<String, Mark> expired() {
    Map.Entry<String, Mark> oldest = marks.firstEntry();
    return oldest != null && clock.nanoTime() - oldest.getValue().sinceNanos() >= LIFETIME.toNanos()
        ? oldest
        : null;
  }

  private synchronized void add(String id, List<ObjectName> names) {
    remove(id);
    if (names.isEmpty() || weight + weight(names) > MAX_KEYS) {
      throw new IllegalArgumentException(
          "cannot mark %d keys: %d are marked, the limit is %d"
              .formatted(weight(names), weight, MAX_KEYS));
    }
    marks.put(id, new Mark(names, clock.nanoTime()));
    count(names, 1);
  }

  private synchronized void remove(String id) {
    Mark mark = marks.remove(id);
    if (mark != null) {
      count(mark.names(), -1);
    }
  }

  @GuardedBy("this")
  @SuppressWarnings({"GuardedBy", "NonAtomicVolatileUpdate"}) // The lambda runs under the lock.
  private void count(List<ObjectName> names, int step) {
    for (ObjectName one : names) {
      forEachName(
          one,
          (folder, name) -> {
            var counts = writes.computeIfAbsent(folder, _ -> new TreeMap<>(KeyOrder.UTF_8));
            counts.merge(name, step, (old, more) -> old + more == 0 ? null : old + more);
            if (counts.isEmpty()) {
              writes.remove(folder);
            }
          });
    }
    weight += step * weight(names);
  }

  /** Visits a key and the folders above it, each with the folder that lists it. */
  private static void forEachName(ObjectName name, BiConsumer<Folder, String> visit) {
    Folder own = Folder.ofKey(name.volume(), name.key());
    visit.accept(own, name.key());
    own.chain().forEach(folder -> visit.accept(folder.parent(), folder.prefix()));
  }

  /** A long key counts as several, so that a limit on keys also limits memory. */
  private static int weight(List<ObjectName> names) {
    return names.stream().mapToInt(name -> 1 + name.key().length() / 200).sum();
  }
}
