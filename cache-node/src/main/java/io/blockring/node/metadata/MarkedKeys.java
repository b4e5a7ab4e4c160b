package io.blockring.node.metadata;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.FolderName;
import io.blockring.wire.v1.StoredMark;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An owner's part of a write: see docs/design/writes.md. While a name is marked, nothing that is
 * known of it counts. The end of the write leaves a doubt in the pages. Both steps end the leases
 * of the name's folder. Marks lie on disk, so they outlast this process. Safe for many threads.
 *
 * <p>No mark is ever refused. With too many names, a new mark covers whole folders instead. With
 * too many of those, it covers its volumes.
 */
public final class MarkedKeys {
  /** Beyond this number new marks cover folders, and beyond twice this number volumes. */
  static final int MAX_NAMES = 50_000;

  /** Each question about a folder goes through the folder's marked names. */
  static final int MAX_IN_FOLDER = 2_000;

  /** This is longer than a node waits for the bucket's answer. */
  static final Duration LIFETIME = Origin.WRITE_TIMEOUT.plusMinutes(5);

  /** A step of an unlink is stored this much later, when the next request is on its way. */
  private static final long BEHIND_MILLIS = 4;

  private static final int MAX_ENDED = 10_000;

  /** One write has at most this many keys and folders. */
  private static final int MAX_IN_WRITE = 50_000;

  /** A name with the folder that lists it. The empty name stands for all names of the folder. */
  public record Name(Folder folder, String name) {
    /** Returns a key, and then the folders above it. */
    static List<Name> of(ObjectName key) {
      Folder own = Folder.ofKey(key.volume(), key.key());
      List<Name> names = new ArrayList<>(List.of(new Name(own, key.key())));
      own.chain().forEach(folder -> names.add(new Name(folder.parent(), folder.prefix())));
      return names;
    }

    /**
     * Returns the names of all these keys, each with the keys at or below it.
     *
     * @throws IllegalArgumentException when they are too many for one write
     */
    public static Map<Name, List<ObjectName>> of(List<ObjectName> keys) {
      Map<Name, List<ObjectName>> names = new HashMap<>();
      int weight = 0;
      for (ObjectName key : keys) {
        for (Name name : of(key)) {
          weight += names.containsKey(name) ? 0 : name.weight();
          names.computeIfAbsent(name, _ -> new ArrayList<>()).add(key);
        }
        if (weight > MAX_IN_WRITE) {
          throw new IllegalArgumentException(
              "The %d keys and the folders above them count as more than %d names, the limit of one write"
                  .formatted(keys.size(), MAX_IN_WRITE));
        }
      }
      return names;
    }

    /** Returns the name that stands for all names of a volume. */
    private static Name allOf(VolumeId volume) {
      return new Name(new Folder(volume, ""), Folder.lastWith(""));
    }

    /** A long name counts as several, so that a limit on names also limits memory. */
    private int weight() {
      return 1 + (folder.prefix().length() + name.length()) / 200;
    }

    private boolean isFolder() {
      return folder.isChild(name);
    }
  }

  /**
   * What is marked in a folder.
   *
   * @param isWhole whether every name counts as marked
   */
  record Marked(List<String> names, boolean isWhole) {}

  private record Mark(String id, Set<Name> names, long until) {}

  private record Recording(
      Set<Folder> folders, CompletableFuture<Boolean> due, CompletableFuture<?> done) {}

  private final PageStore store;
  private final OwnedPages pages;
  private final Leases leases;
  private final Quorum quorum;
  private final EvidenceClock clock;

  /** The marks by the ids of their writes. */
  @GuardedBy("this")
  private final Map<String, Mark> marks = new HashMap<>();

  /** The number of writes of each name. */
  @GuardedBy("this")
  private final Table<Folder, String, Integer> writes = HashBasedTable.create();

  /** The latest ends of writes, because an end may overtake a beginning that was late. */
  private final Set<String> ended;

  /** The marks of the unlinks that lie on disk, by their ids. */
  @GuardedBy("this")
  private final Map<String, Mark> storedUnlinks = new HashMap<>();

  /** The ends that were answered and are not in the pages yet, by their ids. */
  private final Map<String, Recording> recording = new ConcurrentHashMap<>();

  private volatile int weight;

  MarkedKeys(PageStore store, OwnedPages pages, Leases leases, Quorum quorum, EvidenceClock clock) {
    this.store = store;
    this.pages = pages;
    this.leases = leases;
    this.quorum = quorum;
    this.clock = clock;
    this.ended = Caches.latest(MAX_ENDED, Duration.ofMinutes(1), clock::nanoTime);
    store.marks().forEach(this::restore);
  }

  private synchronized void restore(String id, StoredMark stored) {
    Set<Name> names = new HashSet<>();
    for (FolderName one : stored.getNamesList()) {
      names.add(
          new Name(new Folder(VolumeId.parse(one.getVolumeId()), one.getFolder()), one.getName()));
    }
    put(new Mark(id, names, stored.getUntil()));
    if (stored.getIsUnlink()) {
      pages.keep(doubts(names.stream().filter(name -> !name.isFolder()), Fact.Trust.DOUBTED));
      store.commitMark(id, stored.toBuilder().clearIsUnlink().build());
    }
  }

  /**
   * Takes note that a write begins, goes on or has ended. When this returns, no copy of this
   * owner's pages hides that. A mark expires after 15 minutes.
   */
  public void take(WriteMark mark) throws InterruptedException {
    String id = mark.getId();
    List<ObjectName> keys =
        mark.getKeysList().stream()
            .map(one -> new ObjectName(VolumeId.parse(one.getVolumeId()), one.getKey()))
            .toList();
    Set<Name> all = mark.getOutcome() == Outcome.KEPT ? Set.of() : Name.of(keys).keySet();
    if (!isUnlink(mark)) {
      awaitRecorded(folder -> all.stream().anyMatch(name -> name.folder().equals(folder)));
    }
    Set<Name> names = new HashSet<>();
    Set<Folder> revoked = new HashSet<>();
    for (Name name : all) {
      boolean isKept = mark.getIsForStandIn() || isKeptHere(name);
      if (!isKept || mark.getMayDelete() || !existsInAllCopies(name)) {
        revoked.add(name.folder()); // A node that has just lost a name may have leases on it.
        if (isKept) {
          names.add(name);
        }
      }
    }
    if (!isUnlink(mark)) {
      overtakeUnlinks(names).forEach(older -> commit(older.id(), older, false));
    }
    if (mark.getOutcome() != Outcome.RUNNING) {
      takeEnd(mark, keys, names, revoked);
    } else if (!names.isEmpty()) {
      Mark added = add(id, names);
      if (isUnlink(mark)) {
        soon().thenRunAsync(() -> commit(id, added, true), Thread::startVirtualThread);
      } else {
        commit(id, added, false);
      }
    }

    leases.revoke(revoked, keys, mark.getOwnLease());
  }

  /** A mount deletes one file after the other, so it would wait for the disk twice for each. */
  private static boolean isUnlink(WriteMark mark) {
    return mark.getMayDelete()
        && mark.getOwnLease().getHolder() != 0
        && !mark.getOwnLease().getKey().getKey().endsWith("/");
  }

  private static CompletableFuture<Boolean> soon() {
    return new CompletableFuture<Boolean>()
        .completeOnTimeout(true, BEHIND_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void commit(String id, Mark added, boolean isUnlink) {
    if (hasEnded(id, added, isUnlink)) {
      remove(id);
      return;
    }
    store.commitMark(added.id(), stored(added).setIsUnlink(isUnlink).build());
    synchronized (this) {
      if (isUnlink && marks.containsKey(id)) {
        storedUnlinks.put(id, added);
      }
    }
    if (hasEnded(id, added, isUnlink)) {
      end(id);
    }
  }

  /** An unlink is stored behind its answer, and a paused node may forget its end before that. */
  private synchronized boolean hasEnded(String id, Mark added, boolean isUnlink) {
    return ended.contains(id) || (isUnlink && !marks.containsKey(added.id()));
  }

  /**
   * The stored mark of an unlink hides its name after a crash, so its end may follow the answer.
   */
  private void takeEnd(
      WriteMark mark, List<ObjectName> keys, Set<Name> names, Set<Folder> folders) {
    // The message may have waited while this node was paused, and must not undo a later write.
    // Such a node has lapsed, so it trusts none of its older pages anyway.
    long at = quorum.right().isHeld() ? clock.now() : Math.min(clock.now(), mark.getNow());
    Runnable work =
        () -> {
          record(mark, keys, names, new Span(at, at));
          end(mark.getId());
        };
    if (mark.getOutcome() == Outcome.DELETED && isStoredUnlink(mark.getId(), names)) {
      CompletableFuture<Boolean> due = soon();
      CompletableFuture<?> done = due.thenRunAsync(work, Thread::startVirtualThread);
      recording.put(mark.getId(), new Recording(folders, due, done));
      done.whenComplete((_, _) -> recording.remove(mark.getId()));
    } else {
      work.run();
    }
  }

  /**
   * Returns the unfinished unlinks of these keys. After a crash they must not hide a later write.
   */
  private synchronized List<Mark> overtakeUnlinks(Set<Name> names) {
    List<Mark> overtaken = new ArrayList<>(storedUnlinks.values());
    overtaken.removeIf(
        mark -> mark.names().stream().noneMatch(name -> !name.isFolder() && names.contains(name)));
    overtaken.forEach(mark -> storedUnlinks.remove(mark.id()));
    return overtaken;
  }

  synchronized boolean isStoredUnlink(String id, Set<Name> names) {
    return storedUnlinks.containsKey(id) && storedUnlinks.get(id).names().equals(names);
  }

  /** Waits until the pages of these folders have every end that was answered. */
  void awaitRecorded(Predicate<Folder> wanted) {
    for (Recording one : List.copyOf(recording.values())) {
      if (one.folders().stream().anyMatch(wanted)) {
        one.due().complete(true);
        one.done().exceptionally(_ -> null).join(); // After a failure the mark stays.
      }
    }
  }

  private boolean isKeptHere(Name name) {
    Placement placement = pages.placement();
    return quorum.isOwner(name.folder(), name.name())
        || placement.isHeldHere(placement.shardOf(name.folder(), name.name()));
  }

  /** A new key changes nothing for the folders above it that all readers know to exist. */
  private boolean existsInAllCopies(Name name) {
    Fact fact = name.isFolder() ? known(name) : null;
    return fact != null
        && exists(name, fact)
        && fact.span().answered() < clock.now() - Leases.MAX_MICROS;
  }

  private boolean exists(Name name, @Nullable Fact fact) {
    return fact != null
        && fact.isSettled()
        && fact.entry() != null
        && fact.span().sent() > quorum.right(name.folder(), name.name()).since();
  }

  private @Nullable Fact known(Name name) {
    Shard shard = pages.placement().shardOf(name.folder(), name.name());
    return pages.readStored(shard, name.name(), "", 1).getFirst().fact(name.name());
  }

  private void record(WriteMark mark, List<ObjectName> keys, Set<Name> names, Span span) {
    Map<Name, Fact> facts = new HashMap<>();
    for (Name name : names) {
      if (!name.isFolder()) {
        facts.put(name, fact(mark, name.name(), span));
      } else if (mark.getOutcome() == Outcome.DELETED || mark.getOutcome() == Outcome.UNKNOWN) {
        facts.put(name, Fact.absent(name.name(), span).with(Fact.Trust.QUESTIONED));
      } else if (mark.getOutcome() == Outcome.WRITTEN && !exists(name, known(name))) {
        facts.put(name, Fact.folder(name.name(), span).with(Fact.Trust.DOUBTED));
      }
    }
    List<Page> newFolders =
        mark.getOutcome() == Outcome.WRITTEN
            ? keys.stream().flatMap(key -> foldersMadeBy(key, names).stream()).toList()
            : List.of();
    pages.keep(
        Evidence.ofNames(
            facts.entrySet().stream(), one -> one.getKey().folder(), Map.Entry::getValue));
    pages.offer(newFolders);
    if (mark.getOutcome() == Outcome.DELETED) {
      List<Name> files = names.stream().filter(name -> !name.isFolder()).toList();
      // MinIO lists a file as a folder while it deletes it.
      Stream<Name> twins = files.stream().map(file -> new Name(file.folder(), file.name() + "/"));
      Stream<Name> listed = twins.filter(twin -> twin.isFolder() && exists(twin, known(twin)));
      pages.keep(Evidence.ofDoubts(listed, span, Fact.Trust.QUESTIONED));
      files.stream().map(Name::folder).distinct().forEach(pages::reportIfEmpty);
    }
  }

  /** The origin has the last word on what a write has left, so no such fact is settled. */
  private static Fact fact(WriteMark mark, String key, Span span) {
    Fact absent = Fact.absent(key, span);
    return switch (mark.getOutcome()) {
      case RUNNING, KEPT, QUESTIONED -> absent.with(Fact.Trust.QUESTIONED);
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
  private List<Page> foldersMadeBy(ObjectName key, Set<Name> affected) {
    List<Folder> chain = Folder.ofKey(key.volume(), key.key()).chain();
    for (int top = chain.size() - 1; top >= 0; top--) {
      Name name = new Name(chain.get(top).parent(), chain.get(top).prefix());
      Fact fact = affected.contains(name) ? known(name) : null;
      if (fact != null && fact.isSettled() && fact.entry() == null) {
        return chain.subList(0, top + 1).stream()
            .map(folder -> Page.of(folder, "", Folder.END, fact.span(), List.of()))
            .toList();
      }
    }
    return List.of();
  }

  synchronized Marked in(Folder folder) {
    Set<String> names = writes.row(folder).keySet();
    Name all = Name.allOf(folder.volume());
    boolean isWhole = names.contains("") || writes.contains(all.folder(), all.name());
    return new Marked(List.copyOf(names), isWhole);
  }

  /** Returns the number of marked names and folders. A long name counts as several. */
  public int count() {
    return weight;
  }

  /** Ends the marks of the writes whose outcome has stayed unknown. */
  void expire() {
    for (Mark mark : expired()) {
      List<Page> doubts = doubts(mark.names().stream(), Fact.Trust.QUESTIONED);
      if (doubts.isEmpty()) {
        quorum.distrustPages(); // The mark no longer knows its names.
      }
      pages.keep(doubts);
      if (removeIfSame(mark)) {
        store.commitMark(mark.id(), null);
      }
    }
  }

  private List<Page> doubts(Stream<Name> names, Fact.Trust trust) {
    long now = clock.now();
    Stream<Name> single =
        names.filter(
            one -> !one.name().isEmpty() && !one.equals(Name.allOf(one.folder().volume())));
    return Evidence.ofDoubts(single, new Span(now, now), trust);
  }

  private synchronized List<Mark> expired() {
    long now = clock.now();
    return marks.values().stream().filter(mark -> mark.until() <= now).toList();
  }

  private synchronized boolean removeIfSame(Mark mark) {
    return mark.equals(marks.get(mark.id())) && remove(mark.id());
  }

  private void end(String id) {
    ended.add(id);
    remove(id);
    store.commitMark(id, null);
  }

  /** Returns the mark that covers the names now. */
  private synchronized Mark add(String id, Set<Name> names) {
    remove(id);
    long until = clock.now() + TimeUnit.MICROSECONDS.convert(LIFETIME);
    Set<Name> covered = names;
    if (weight + weight(names) > MAX_NAMES || names.stream().anyMatch(this::isCrowded)) {
      covered = names.stream().map(one -> new Name(one.folder(), "")).collect(Collectors.toSet());
    }
    if (weight + weight(covered) > 2 * MAX_NAMES) {
      covered =
          names.stream().map(one -> Name.allOf(one.folder().volume())).collect(Collectors.toSet());
    }
    // In the end the writes of the same volumes share a mark, which only expires.
    String kept = weight < 3 * MAX_NAMES ? id : covered.toString();
    remove(kept);
    return put(new Mark(kept, covered, until));
  }

  private synchronized boolean isCrowded(Name name) {
    return writes.row(name.folder()).size() >= MAX_IN_FOLDER;
  }

  @GuardedBy("this")
  private Mark put(Mark mark) {
    marks.put(mark.id(), mark);
    count(mark.names(), 1);
    return mark;
  }

  private synchronized boolean remove(String id) {
    storedUnlinks.remove(id);
    Mark mark = marks.remove(id);
    if (mark != null) {
      count(mark.names(), -1);
    }
    return mark != null;
  }

  @GuardedBy("this")
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only a holder of the lock writes it.
  private void count(Set<Name> names, int step) {
    for (Name one : names) {
      Map<String, Integer> counts = writes.row(one.folder());
      counts.merge(one.name(), step, (old, more) -> old + more == 0 ? null : old + more);
    }
    weight += step * weight(names);
  }

  private static int weight(Set<Name> names) {
    return names.stream().mapToInt(Name::weight).sum();
  }

  private static StoredMark.Builder stored(Mark mark) {
    StoredMark.Builder stored = StoredMark.newBuilder().setUntil(mark.until());
    for (Name one : mark.names()) {
      stored
          .addNamesBuilder()
          .setVolumeId(one.folder().volume().toString())
          .setFolder(one.folder().prefix())
          .setName(one.name());
    }
    return stored;
  }
}
