package io.blockring.node.metadata;

import com.google.common.base.Throwables;
import com.google.protobuf.InvalidProtocolBufferException;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.flow.TimerWheel;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.PageMerge;
import io.blockring.client.metadata.Shard;
import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.StoredMark;
import io.blockring.wire.v1.StoredPage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.mvstore.SingleFileStore;
import org.h2.mvstore.type.ByteArrayDataType;
import org.h2.mvstore.type.StringDataType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pages on this node's disk, and which of them other members have yet to get. It is one file of
 * H2's MVStore, and takes the same memory for any number of names.
 *
 * <p>A fault of the store is a miss. A damaged page is unknown, and a store that has failed begins
 * again without pages, because it may have lost a doubt. Calls block while platform threads do the
 * work. Safe for many threads.
 */
public final class PageStore implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PageStore.class);

  /** Tests shrink the store's read cache. */
  private static final int CACHE_MEBIBYTES = Integer.getInteger("blockring.pageCacheMebibytes", 16);

  private static final int WRITE_BUFFER_KIBIBYTES = 4 << 10;
  private static final Duration REUSE_SPACE_AFTER = Duration.ofSeconds(5);
  private static final long MAX_BYTES_WITHOUT_DISK = 16 << 20;
  private static final int THREADS = 4;
  private static final int MAX_WAITING = 10_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int LOCKS = 64;
  private static final int SAMPLE = 64;
  private static final int DENSE_PAGE_BYTES = 1 << 10;
  private static final long MICROS_PER_HOUR = TimeUnit.HOURS.toMicros(1);
  private static final String BYTES = "bytes";
  private static final String PLACEMENT = "placement";

  /** A range that a member has yet to get. */
  record Unsent(String member, Folder folder, String after, String through, byte[] stamp) {}

  /** The maps of one file. A page whose facts are unchanged only gets a new head. */
  private record Maps(
      MVStore store,
      MVMap<String, byte[]> heads,
      MVMap<String, byte[]> bodies,
      MVMap<String, byte[]> unsent,
      MVMap<String, byte[]> marks,
      MVMap<String, String> state,
      AtomicLong bytes) {}

  private final Path file;
  private final long maxBytes;
  private final EvidenceClock clock;
  private final WorkerPool threads = WorkerPool.onPlatformThreads("pages-", THREADS, MAX_WAITING);
  private final ReadWriteLock[] locks = new ReadWriteLock[LOCKS];
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);
  private volatile Maps maps;

  /**
   * @param maxBytes how much the pages may take before some are evicted
   */
  public PageStore(Path file, long maxBytes, EvidenceClock clock) {
    this.file = file;
    this.maxBytes = maxBytes;
    this.clock = clock;
    threads
        .prestartAllCoreThreads(); // A thread that a warm-up starts would inherit its low priority.
    Arrays.setAll(locks, _ -> new ReentrantReadWriteLock());
    Maps opened;
    try {
      if (Files.exists(file) && Files.exists(inUse())) {
        recover(file);
      }
      opened = open(Files.exists(file) ? file : SecretFile.recreate(file));
    } catch (IOException | RuntimeException e) {
      opened = begin(e);
    }
    this.maps = opened;
    try {
      SecretFile.recreate(inUse());
    } catch (IOException e) {
      log.warn("{} cannot be made, so a crash may lose the last names: {}", inUse(), e.toString());
    }
  }

  /** This file exists from the start until a clean stop. */
  private Path inUse() {
    return file.resolveSibling(file.getFileName() + ".in-use");
  }

  /**
   * Finds the last commit of a killed process, by reading the whole file. MVStore's quick recovery
   * stops a few commits earlier once space is reused, and would forget marks and doubts.
   */
  private static void recover(Path file) {
    new MVStore.Builder()
        .fileName(file.toString())
        .recoveryMode()
        .autoCommitDisabled()
        .open()
        .close();
  }

  /** MVStore flushes the disk to shorten its file. A commit waits for that only to gain 16 MiB. */
  static final class PageFile extends SingleFileStore {
    PageFile(Path file) {
      super(Map.of("cacheSize", CACHE_MEBIBYTES));
      open(file.toString(), false, null);
    }

    @Override
    protected void shrinkStoreIfPossible(int minPercent) {
      super.shrinkStoreIfPossible(minPercent == 0 ? 0 : (int) Math.ceilDiv(1600L << 20, size()));
    }
  }

  private static Maps open(@Nullable Path file) {
    MVStore.Builder builder = new MVStore.Builder().autoCommitBufferSize(WRITE_BUFFER_KIBIBYTES);
    if (file != null) {
      builder.adoptFileStore(new PageFile(file));
    }
    MVStore store = builder.open();
    try {
      store.setRetentionTime((int) REUSE_SPACE_AFTER.toMillis());
      MVMap<String, String> state = store.openMap("state");
      AtomicLong bytes = new AtomicLong(Long.parseLong(state.getOrDefault(BYTES, "0")));
      return new Maps(
          store,
          map(store, "heads"),
          map(store, "bodies"),
          map(store, "unsent"),
          map(store, "marks"),
          state,
          bytes);
    } catch (RuntimeException e) {
      store.closeImmediately();
      throw e;
    }
  }

  private static MVMap<String, byte[]> map(MVStore store, String name) {
    return store.openMap(
        name,
        new MVMap.Builder<String, byte[]>()
            .keyType(StringDataType.INSTANCE)
            .valueType(ByteArrayDataType.INSTANCE));
  }

  /** Begins without pages: in a new file, or else in memory. */
  private Maps begin(Exception cause) {
    log.warn("{} cannot be used, so its names are learnt again: {}", file, cause.toString());
    try {
      return open(SecretFile.recreate(file));
    } catch (IOException | RuntimeException e) {
      log.error("{} cannot be made, so names are kept in memory: {}", file, e.toString());
      return open(null);
    }
  }

  /**
   * Returns consecutive pages, with an unknown page for each gap.
   *
   * @param name the first page covers this
   * @param through no page begins at this bound or later
   * @param maxFacts no page begins after this many facts
   */
  List<Page> read(Folder folder, String name, String through, int maxFacts) {
    List<Page> none = List.of(Page.unknown(folder, "", Folder.END));
    return run(none, lock(folder).readLock(), now -> read(now, folder, name, through, maxFacts));
  }

  private List<Page> read(Maps now, Folder folder, String name, String through, int maxFacts) {
    String id = id(folder);
    List<Page> pages = new ArrayList<>();
    String position = name;
    int facts = 0;
    do {
      Page page = covering(now, folder, id, position);
      String after = pages.isEmpty() ? "" : pages.getLast().through();
      pages.add(page.slice(after, Folder.END));
      facts += Math.max(1, page.size());
      position = Folder.justAfter(page.through());
    } while (facts < maxFacts && Folder.isBefore(pages.getLast().through(), through));
    return pages;
  }

  private Page covering(Maps now, Folder folder, String id, String name) {
    String key = now.heads().lowerKey(key(id, name));
    Page before = key != null && key.startsWith(id) ? load(now, key) : null;
    if (before != null && before.covers(name)) {
      return before;
    }
    String next = now.heads().ceilingKey(key(id, name));
    return Page.unknown(
        folder,
        before != null ? before.through() : key != null && key.startsWith(id) ? bound(key) : "",
        next != null && next.startsWith(id) ? bound(next) : Folder.END);
  }

  private @Nullable Page load(Maps now, String key) {
    StoredPage head = head(now.heads().get(key));
    byte[] body = now.bodies().get(key);
    if (head == null || body == null || checksum(body) != head.getChecksum()) {
      return null; // The node was killed between the two writes, or the disk is at fault.
    }
    long time = clock.now();
    if (head.getUsedEpochHour() != time / MICROS_PER_HOUR) {
      now.heads().put(key, seal(head.toBuilder().setUsedEpochHour((int) (time / MICROS_PER_HOUR))));
    }
    try {
      Page page = Page.of(head.getPage().toBuilder().mergeFrom(body).build());
      // The system's clock was set back while the node was down, so the age is unknown.
      return page.data().getLatest() > time ? page.retimed(at -> at > time ? 1 : at) : page;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  /**
   * Merges evidence into the stored pages.
   *
   * @param members have yet to get the pages that change
   * @return whether the evidence has the first entries of its folder's first page
   */
  boolean merge(Page news, PageMerge merge, Collection<String> members) {
    return run(false, lock(news.folder()).writeLock(), now -> merge(now, news, merge, members));
  }

  private boolean merge(Maps now, Page news, PageMerge merge, Collection<String> members) {
    Folder folder = news.folder();
    String id = id(folder);
    List<List<Page>> affected = new ArrayList<>();
    if (news.listed().isNever()) {
      for (int next = 0; next < news.size(); ) {
        Page old = covering(now, folder, id, news.fact(next).name());
        affected.add(List.of(old));
        next = Math.max(next + 1, news.countThrough(old.through()));
      }
    } else {
      affected.add(
          read(now, folder, Folder.justAfter(news.after()), news.through(), Integer.MAX_VALUE));
    }
    boolean isFirst = false;
    for (List<Page> old : affected) {
      isFirst |= old.getFirst().after().isEmpty() && !old.getFirst().data().getHasEntries();
      List<Page> merged = merge.into(old, news);
      Map<String, PageData> before = new HashMap<>();
      old.forEach(
          page -> before.put(page.after(), page.data().toBuilder().clearFactsTag().build()));
      for (Page page : merged) {
        if (!page.data().equals(before.remove(page.after()))) {
          put(now, key(id, page.after()), page);
          members.forEach(member -> addUnsent(now, member, page));
        }
      }
      before.keySet().forEach(after -> remove(now, key(id, after)));
    }
    return isFirst && news.data().getHasEntries();
  }

  private void put(Maps now, String key, Page page) {
    if (page.isUnknown()) {
      remove(now, key);
      return;
    }
    PageData data = page.data();
    byte[] body =
        PageData.newBuilder()
            .addAllFacts(data.getFactsList())
            .addAllHeaders(data.getHeadersList())
            .build()
            .toByteArray();
    StoredPage old = head(now.heads().get(key));
    int checksum = checksum(body);
    long tag;
    if (old != null
        && old.getChecksum() == checksum
        && Arrays.equals(body, now.bodies().get(key))) {
      tag = old.getPage().getFactsTag();
    } else {
      tag = ThreadLocalRandom.current().nextLong();
      now.bodies().put(key, body);
    }
    StoredPage.Builder head =
        StoredPage.newBuilder()
            .setPage(data.toBuilder().clearFacts().clearHeaders().setFactsTag(tag))
            .setChecksum(checksum)
            .setBytes(data.getSerializedSize() + 2 * key.length())
            .setUsedEpochHour((int) (clock.now() / MICROS_PER_HOUR));
    count(now, head.getBytes(), now.heads().put(key, seal(head)));
  }

  private static void remove(Maps now, String key) {
    count(now, 0, now.heads().remove(key));
    now.bodies().remove(key);
  }

  private static void count(Maps now, long added, byte @Nullable [] replaced) {
    StoredPage old = head(replaced);
    long more = added - (old == null ? 0 : old.getBytes());
    if (more != 0) {
      now.state().put(BYTES, Long.toString(now.bytes().addAndGet(more)));
    }
  }

  /** Removes the page that begins at a bound, unless it reaches beyond another. */
  void remove(Folder folder, String after, String through) {
    String key = key(id(folder), after);
    run(
        false,
        lock(folder).writeLock(),
        now -> {
          StoredPage head = head(now.heads().get(key));
          if (head != null && !Folder.isBefore(through, Page.of(head.getPage()).through())) {
            remove(now, key);
          }
          return true;
        });
  }

  /** Writes all changes to the file, so that they survive the end of this process. */
  void commit() {
    run(0L, null, PageStore::commit);
  }

  /** Stores a mark, or removes it for null, and commits. */
  void commitMark(String id, @Nullable StoredMark mark) {
    run(
        0L,
        null,
        now -> {
          var _ = mark == null ? now.marks().remove(id) : now.marks().put(id, mark.toByteArray());
          return commit(now);
        });
  }

  private static long commit(Maps now) {
    long version = now.store().commit();
    if (now.store().isPersistent()) {
      // The store's own thread may have taken the changes, and may still be writing them.
      now.store().executeFilestoreOperation(() -> {});
    }
    return version;
  }

  /** Evicts pages that were not used for long, until the rest fits. Returns their number. */
  int evict() {
    int evicted = 0;
    long limit = maps.store().getFileStore() == null ? MAX_BYTES_WITHOUT_DISK : maxBytes;
    while (bytes() > limit) {
      List<StoredPage> oldest = run(List.of(), null, PageStore::oldestOfSample);
      if (oldest.isEmpty()) {
        break;
      }
      for (StoredPage head : oldest) {
        Page page = Page.of(head.getPage());
        remove(page.folder(), page.after(), Folder.END);
        evicted++;
      }
    }
    return evicted;
  }

  private static List<StoredPage> oldestOfSample(Maps now) {
    long size = now.heads().sizeAsLong();
    LongStream ranks =
        ThreadLocalRandom.current().longs(size == 0 ? 0 : SAMPLE, 0, Math.max(1, size));
    List<StoredPage> sample =
        headsAt(now, ranks.distinct())
            .sorted(
                Comparator.comparingInt(StoredPage::getUsedEpochHour)
                    .thenComparingLong(head -> head.getPage().getLatest()))
            .toList();
    return sample.subList(0, Math.ceilDiv(sample.size(), 8));
  }

  /** Returns the bound in the middle of a shard that has more pages than allowed; else null. */
  @Nullable String middle(Shard shard, int maxPages) {
    String id = id(shard.folder());
    Function<Maps, Optional<String>> find =
        now -> {
          long from = rank(now, key(id, shard.after()));
          long to = rank(now, key(id, shard.through()));
          return to - from > maxPages && isDense(now, from, to)
              ? Optional.of(bound(now.heads().getKey((from + to) / 2)))
              : Optional.empty();
        };
    return run(Optional.<String>empty(), null, find).orElse(null);
  }

  /** Listings of narrow prefixes leave many pages with few names, which are not worth a split. */
  private static boolean isDense(Maps now, long from, long to) {
    LongStream ranks = LongStream.range(0, SAMPLE).map(i -> from + i * (to - from) / SAMPLE);
    return headsAt(now, ranks).mapToInt(StoredPage::getBytes).sum() > SAMPLE * DENSE_PAGE_BYTES;
  }

  private static Stream<StoredPage> headsAt(Maps now, LongStream ranks) {
    return ranks
        .mapToObj(now.heads()::getKey)
        .flatMap(key -> Stream.ofNullable(key == null ? null : head(now.heads().get(key))));
  }

  private static long rank(Maps now, String key) {
    long index = now.heads().getKeyIndex(key);
    return index < 0 ? -index - 1 : index;
  }

  /**
   * Notes for each page which members have yet to get it.
   *
   * @param within null for all pages
   * @param members gets a page without its facts
   */
  void planSending(@Nullable Shard within, Function<Page, Collection<String>> members) {
    String id = within == null ? "" : id(within.folder());
    String end = within == null ? "\uFFFF" : key(id, within.through());
    String from = within == null ? "" : key(id, within.after());
    String key = run("", null, now -> Objects.requireNonNullElse(now.heads().floorKey(from), from));
    while (key.compareTo(end) < 0) {
      String first = key;
      key = run(end, null, now -> planSome(now, first, end, within, members));
    }
  }

  /** Works on a bounded number of pages, and returns the key at which to go on. */
  private String planSome(
      Maps now,
      String first,
      String end,
      @Nullable Shard within,
      Function<Page, Collection<String>> members) {
    String key = now.heads().ceilingKey(first);
    for (int i = 0; i < 1_000 && key != null && key.compareTo(end) < 0; i++) {
      StoredPage head = head(now.heads().get(key));
      Page page = head == null ? null : Page.of(head.getPage());
      if (page != null && within != null) {
        boolean isInside =
            page.folder().equals(within.folder())
                && Folder.isBefore(within.after(), page.through());
        page = isInside ? page.slice(within.after(), within.through()) : null;
      }
      if (page != null) {
        for (String member : members.apply(page)) {
          addUnsent(now, member, page);
        }
      }
      key = now.heads().higherKey(key);
    }
    return key == null ? end : key;
  }

  private void addUnsent(Maps now, String member, Page page) {
    // The time tells this note from the one that is being sent.
    PageData range = Page.unknown(page.folder(), page.after(), page.through()).data();
    byte[] stamp = range.toBuilder().setLatest(clock.now()).build().toByteArray();
    now.unsent().put(key(member + "/" + id(page.folder()), page.after()), stamp);
  }

  /** Returns the members that have yet to get pages. */
  List<String> membersBehind() {
    Function<Maps, List<String>> find =
        now -> {
          List<String> members = new ArrayList<>();
          for (String key = now.unsent().firstKey(); key != null; ) {
            members.add(key.substring(0, key.indexOf('/')));
            key = now.unsent().ceilingKey(members.getLast() + "/\uFFFF");
          }
          return members;
        };
    return unsentRanges() == 0 ? List.of() : run(List.of(), null, find);
  }

  /** Returns some of the ranges that a member has yet to get. */
  List<Unsent> unsent(String member, int max) {
    Function<Maps, List<Unsent>> find =
        now -> {
          List<Unsent> ranges = new ArrayList<>();
          var cursor = now.unsent().cursor(member + "/", member + "/\uFFFF", false);
          while (ranges.size() < max && cursor.hasNext()) {
            String key = cursor.next();
            try {
              Page range = Page.of(PageData.parseFrom(cursor.getValue()));
              ranges.add(
                  new Unsent(
                      member, range.folder(), range.after(), range.through(), cursor.getValue()));
            } catch (InvalidProtocolBufferException e) {
              now.unsent().remove(key);
            }
          }
          return ranges;
        };
    return run(List.of(), null, find);
  }

  /**
   * Forgets a range that was sent, unless it has changed since.
   *
   * @return whether none of these members waits for it any more
   */
  boolean sent(Unsent range, Collection<String> members) {
    String id = id(range.folder());
    Function<String, String> keyOf = member -> key(member + "/" + id, range.after());
    return run(
        false,
        lock(range.folder()).writeLock(),
        now -> {
          if (Arrays.equals(range.stamp(), now.unsent().get(keyOf.apply(range.member())))) {
            now.unsent().remove(keyOf.apply(range.member()));
          }
          return members.stream().map(keyOf).noneMatch(now.unsent()::containsKey);
        });
  }

  /** Returns the marks of writes, by their ids. */
  Map<String, StoredMark> marks() {
    Map<String, StoredMark> marks = new HashMap<>();
    run(Map.<String, byte[]>of(), null, now -> Map.copyOf(now.marks()))
        .forEach((id, bytes) -> {
          try {
            marks.put(id, StoredMark.parseFrom(bytes));
          } catch (InvalidProtocolBufferException e) {
            commitMark(id, null);
          }
        });
    return marks;
  }

  /** Returns the placement for which all sending was planned; empty for a new store. */
  String placement() {
    return run("", null, now -> now.state().getOrDefault(PLACEMENT, ""));
  }

  void notePlacement(String placement) {
    run(false, null, now -> now.state().put(PLACEMENT, placement) == null);
  }

  /** The size of all pages. The file has some free space besides. */
  public long bytes() {
    return maps.bytes().get();
  }

  /** The number of ranges that other members have yet to get. */
  public long unsentRanges() {
    return maps.unsent().sizeAsLong();
  }

  /**
   * Returns the result of the work, or {@code miss} if the store fails or hangs. Work that is late
   * is still done, ahead of all that comes after it, so no doubt is lost.
   *
   * @throws RejectedExecutionException when too much work waits, unless the store is closed
   */
  private <T> T run(T miss, @Nullable Lock lock, Function<Maps, T> work) {
    try {
      var result = CompletableFuture.supplyAsync(() -> runLocked(miss, lock, work), threads);
      return TimerWheel.orTimeout(result, TIMEOUT).join();
    } catch (RejectedExecutionException e) {
      if (threads.isShutdown()) {
        return miss; // The node is stopping, and its ports are closed.
      }
      throw e;
    } catch (CompletionException e) {
      Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
      if (warnings.isDue()) {
        log.warn("{} does not answer in time, so the origin is asked for names", file);
      }
      return miss;
    }
  }

  private <T> T runLocked(T miss, @Nullable Lock lock, Function<Maps, T> work) {
    Maps now = maps;
    Optional.ofNullable(lock).ifPresent(Lock::lock);
    MVStore.TxCounter version = now.store().registerVersionUsage();
    try {
      if (now.store().isClosed()) {
        throw Objects.requireNonNullElseGet(
            now.store().getPanicException(), () -> new MVStoreException(0, "it was closed"));
      }
      return work.apply(now);
    } catch (MVStoreException e) {
      replace(now, e);
      return miss;
    } finally {
      Optional.ofNullable(lock).ifPresent(Lock::unlock);
      now.store().deregisterVersionUsage(version);
    }
  }

  @SuppressWarnings("ReferenceEquality") // Another thread may have replaced these very maps.
  private synchronized void replace(Maps failed, MVStoreException cause) {
    if (maps == failed && !threads.isShutdown()) {
      failed.store().closeImmediately();
      maps = begin(cause);
    }
  }

  private ReadWriteLock lock(Folder folder) {
    return locks[Math.floorMod(folder.hashCode(), LOCKS)];
  }

  private static String id(Folder folder) {
    return Digest.of("folder", folder.volume().toString(), folder.prefix()).toString();
  }

  /** The store compares UTF-16 characters, so each of them stands for a byte of UTF-8. */
  private static String key(String id, String bound) {
    return id
        + (bound.startsWith(Folder.END)
            ? "\uFFFE"
            : new String(bound.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1));
  }

  private static String bound(String key) {
    byte[] bytes = key.substring(32).getBytes(StandardCharsets.ISO_8859_1);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static byte[] seal(StoredPage.Builder head) {
    byte[] bytes = head.build().toByteArray();
    return ByteBuffer.allocate(4 + bytes.length).putInt(checksum(bytes)).put(bytes).array();
  }

  /** Returns null for a head that is missing or damaged. */
  private static @Nullable StoredPage head(byte @Nullable [] sealed) {
    if (sealed == null || sealed.length < 4) {
      return null;
    }
    byte[] bytes = Arrays.copyOfRange(sealed, 4, sealed.length);
    try {
      return checksum(bytes) == ByteBuffer.wrap(sealed).getInt()
          ? StoredPage.parseFrom(bytes)
          : null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private static int checksum(byte[] bytes) {
    return Crcs.of(ByteBuffer.wrap(bytes));
  }

  @Override
  public void close() {
    threads.shutdown();
    threads.awaitEnd(TIMEOUT);
    try {
      maps.store().close();
      Files.deleteIfExists(inUse());
    } catch (MVStoreException | IOException e) {
      log.warn("{} could not be written: {}", file, e.getMessage());
    }
  }
}
