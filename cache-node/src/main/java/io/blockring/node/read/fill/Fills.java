package io.blockring.node.read.fill;

import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.TimerWheel;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadPath;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginSource;
import io.blockring.store.BlockStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * All fills of a node: at most one per block at a time, however many readers. Each runs on a
 * virtual thread of its own under the origin's deadline, not the reader's: a reader that gives up
 * does not stop what others wait for.
 *
 * <p>The byte budget lends their buffers, and bounds how many wait. A fill counts for the holder
 * that began it, until its last follower has left.
 */
public final class Fills {
  /**
   * Limits of filling.
   *
   * @param bufferWait how long a fill waits for a buffer
   * @param deadline the timeout for one whole block
   * @param lag how long after its end a follower may still read from a fill's buffer when it can
   *     read from the extent as well. A hinted block waits half as long for its reader, which then
   *     needs neither the page cache nor the disk
   */
  public record Limits(Duration bufferWait, Duration deadline, Duration lag) {}

  /**
   * A read that begins this far into a block does not wait for the bytes before it: the block then
   * comes in two requests, from there to its end, and the front.
   */
  static final int MID_BLOCK_BYTES = 512 * 1024;

  private final ByteBudget budget;
  private final BlockStore store;
  private final FillTiers tiers;
  private final Limits limits;
  private final FillCounters counters;

  /**
   * Blocks that came in with an open, a hint or a prefetch and were not read yet, with their tiers.
   * A hinted block has the tier SSD until its source is known.
   */
  private final ConcurrentMap<BlockKey, TierName> unread =
      Caches.<BlockKey, TierName>expiring(4_096, Duration.ofSeconds(10)).asMap();

  private final List<Consumer<BlockRange>> listeners;

  /** Hinted blocks that have arrived, and are not stored yet. */
  private final Set<Fill> awaitingReaders = ConcurrentHashMap.newKeySet();

  /** Fills that wait for no other member: anyone may join them. They alone ask the bucket. */
  private final ConcurrentMap<BlockKey, Fill> running = new ConcurrentHashMap<>();

  /**
   * Fills that may wait for another member. A member joins none of them, because it may be the one
   * that is waited for. When the members do not answer, a fill of the other kind brings the block
   * in.
   */
  private final ConcurrentMap<BlockKey, Fill> relayed = new ConcurrentHashMap<>();

  /**
   * @param listeners called for every block that came in whole, before it is stored; must not block
   */
  public Fills(
      ByteBudget budget,
      BlockStore store,
      FillTiers tiers,
      Limits limits,
      FillCounters counters,
      List<Consumer<BlockRange>> listeners) {
    this.budget = budget;
    this.store = store;
    this.tiers = tiers;
    this.limits = limits;
    this.counters = counters;
    this.listeners = List.copyOf(listeners);
  }

  /**
   * Joins the fill of a block or starts it. Never blocks. The caller closes what it gets.
   *
   * @param wanted the part of the block that is read first
   * @param kind {@code READ}: other members may be asked to fill the block first; {@code FILL}:
   *     nobody waits for another member
   */
  public Filling fill(BlockRange wanted, ReadScope scope, Kind kind) {
    return follow(wanted, scope, kind);
  }

  /** Like {@link #fill}, for a spare copy. Returns null unless a buffer and room are free now. */
  public @Nullable Filling copyIfRoom(BlockRange wanted, ReadScope scope) {
    return followIfRoom(BlockRange.whole(wanted.version(), wanted.blockIndex()), true, scope);
  }

  /** Fills a block without a reader. The future completes when the store has it or refused it. */
  public CompletableFuture<FillEnd> bringIn(Version version, int blockIndex, ReadScope scope) {
    try (Fill.View view = follow(BlockRange.whole(version, blockIndex), scope, Kind.READ)) {
      return view.end();
    }
  }

  /**
   * Returns a tier that fills the block and streams the range as it arrives. A reader that lags
   * gets the rest from the extent.
   *
   * @param ssd this node's own SSD
   * @param kind as for {@link #fill}
   */
  public BlockSource asSource(BlockSource ssd, Kind kind) {
    return (range, sink, scope) -> {
      CountedSink counted = CountedSink.of(sink);
      long before = counted.delivered();
      Answer answer = stream(follow(range, scope, kind), range, counted, scope);
      if (answer instanceof Answer.Absent) {
        answer = ssd.read(range.after((int) (counted.delivered() - before)), counted, scope);
        if (answer instanceof Answer.Absent) { // Evicted meanwhile.
          BlockRange rest = range.after((int) (counted.delivered() - before));
          answer = stream(follow(rest, scope, kind), rest, counted, scope);
        }
      }
      return answer;
    };
  }

  /**
   * Streams a whole block of other members and keeps it as a local copy. Readers that come
   * meanwhile share the transfer. Never waits for a buffer or for room on disk.
   *
   * @return {@link Answer.Absent} when there is no buffer or no room, or the reader lagged
   */
  public Answer copy(BlockRange block, ByteSink sink, ReadScope scope) throws IOException {
    try (Fill.View own = followIfRoom(block, false, scope)) {
      return own == null ? new Answer.Absent("no room now") : send(own, block, sink, scope);
    }
  }

  /**
   * Brings a block into the store ahead of its reader, as an owned block or a local copy. The
   * reader takes the range from the fill's buffer, so it needs no buffer of its own.
   *
   * @return null when there is no spare buffer, or no room on disk
   */
  public @Nullable Prefetch prefetch(BlockRange range, ReadScope scope) {
    if (!budget.isQuiet()) {
      return null; // A slow reader would keep the buffers of blocks that the store refuses.
    }
    Fill.View view =
        followIfRoom(BlockRange.whole(range.version(), range.blockIndex()), false, scope);
    if (view == null) {
      return null;
    }
    view.leaveToExtent();
    return new Prefetch() {
      @Override
      public Answer copyTo(ByteSink sink, ReadScope reader) throws IOException {
        Answer answer = send(view, range, sink, reader);
        if (answer instanceof Answer.Absent && view.outcome() instanceof Answer.Complete) {
          // The reader is late and goes on from the extent, but the block came in for this reader.
          unread.put(range.key(), view.tier());
        }
        return answer;
      }

      @Override
      public void close() {
        view.close();
      }
    };
  }

  /**
   * Fills a block that a reader will need soon, if this node is its first owner. A fill that runs
   * already takes on the hint's traffic class. Never blocks.
   *
   * @return a refusal when there is no buffer for the holder now, or too many blocks wait for a
   *     reader
   */
  public Hint hint(BlockRange wanted, ReadScope scope) {
    Fill known = running.get(wanted.key());
    if (known != null) {
      known.servesToo(scope.trafficClass());
      return Hint.TAKEN;
    }
    if (store.contains(wanted.key())) {
      return Hint.NEEDLESS;
    }
    if (!store.isWritable() || !tiers.isFirst(wanted)) {
      return Hint.TAKEN;
    }
    Permits.Permit turn = budget.tryHinted(scope.holder());
    if (turn == null) {
      // The blocks of a slow reader must not keep another file's hints out.
      awaitingReaders.stream()
          .filter(fill -> !fill.block.version().equals(wanted.version()))
          .forEach(fill -> fill.joined.complete(false));
      return Hint.REFUSED;
    }
    if (!store.expect(wanted.key(), wanted.version().name().volume())) {
      turn.close();
      return Hint.REFUSED;
    }
    BlockRange block = BlockRange.whole(wanted.version(), wanted.blockIndex());
    Thread.ofVirtual().name("hint-" + scope.traceId()).start(() -> fillHinted(block, turn, scope));
    return Hint.TAKEN;
  }

  private void fillHinted(BlockRange block, Permits.Permit turn, ReadScope scope) {
    unread.put(block.key(), TierName.SSD); // Whoever joins the fill removes this.
    Fill fill = null;
    try {
      fill = claimIfRoom(block, false, scope);
    } finally {
      if (fill == null) {
        endHint(block.key(), turn, null);
      }
    }
    if (fill != null) {
      fill.hint = turn;
      run(fill, null, scope);
    }
  }

  /**
   * @param storedFrom where the block came from; null if it is not stored
   */
  private void endHint(BlockKey key, Permits.Permit turn, @Nullable TierName storedFrom) {
    try (turn) {
      boolean awaitsReader = storedFrom != null && unread.replace(key, storedFrom) != null;
      if (!awaitsReader) {
        unread.remove(key);
        store.endExpecting(key);
      }
    }
  }

  /**
   * Sends straight from the buffer, or copies while buffers are scarce: a slow reader would keep
   * it.
   */
  private Answer send(Fill.View view, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    Runnable release = budget.isQuiet() ? view.hold() : null;
    if (release == null) {
      return stream(view, range, sink, scope);
    }
    try {
      return view.arriving().copyTo(sink, range.offset(), range.length(), view::tier, scope);
    } finally {
      release.run();
    }
  }

  /** Joins a fill, or starts one if there is a spare buffer and the store takes the block. */
  private Fill.@Nullable View followIfRoom(BlockRange block, boolean isSpare, ReadScope scope) {
    Fill.View joined = join(block.key(), Kind.READ, scope);
    Fill fill = joined == null ? claimIfRoom(block, isSpare, scope) : null;
    if (fill == null) {
      return joined != null ? joined : join(block.key(), Kind.READ, scope);
    }
    Fill.View view = fill.follow();
    start(scope, () -> run(fill, null, scope));
    return view;
  }

  /** Returns a fill that the caller must run; null without room, or if the block has a fill. */
  private @Nullable Fill claimIfRoom(BlockRange block, boolean isSpare, ReadScope scope) {
    List<Tier> fillers = tiers.fillers(block);
    // Replicas and handoffs need spare buffers too, and cannot do without.
    boolean mayStart =
        fillers.isEmpty() ? tiers.isOwner(block) : relayed.size() < budget.buffers() / 2;
    ByteBudget.Loan loan = mayStart ? budget.borrowIfQuiet(scope.holder()) : null;
    if (loan == null) {
      return null;
    }
    Fill fill = new Fill(block, 0, scope.trafficClass(), fillers, limits.lag(), budget);
    BlockStore.Reservation room = reserve(fill, isSpare);
    fill.begin(loan, room);
    if (room == null || mapOf(fill).putIfAbsent(block.key(), fill) != null) {
      try (room) {
        fill.release();
      }
      return null;
    }
    return fill;
  }

  /** Whether the block is on its way into the store. */
  public boolean isRunning(BlockKey key) {
    return relayed.containsKey(key) || running.containsKey(key);
  }

  /** Answers Absent when the reader lagged so far that the rest is to be read from the extent. */
  private Answer stream(Fill.View view, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    try (view) {
      view.leaveToExtent();
      int end = range.offset() + range.length();
      for (int at = range.offset(), there = at; at < end; ) {
        if (at == there) {
          there = view.arriving().await(at, end, at > range.offset(), scope);
        }
        if (there <= at) {
          return view.arriving().whyNoMore(at);
        }
        // A slow reader waits here, and may find the bytes gone.
        ByteBuffer room = sink.claim(there - at);
        int step = Math.min(room.remaining(), there - at);
        if (!view.read(at, room.slice(room.position(), step))) {
          return new Answer.Absent("left to its extent at byte " + at);
        }
        sink.commit(step, view.tier());
        at += step;
      }
      return new Answer.Complete();
    }
  }

  /**
   * Returns the tier to report for a read of a resident block. The first read of a block that came
   * in with an open reports the bucket. Otherwise a cold small object would look like a hit.
   */
  public TierName tierOfResident(BlockKey key) {
    // Every hit comes here, and only the removal takes a lock.
    TierName first = !unread.isEmpty() && unread.containsKey(key) ? unread.remove(key) : null;
    return first == null ? TierName.SSD : first;
  }

  /**
   * Fills block 0 from the body that a cold open has received. Takes the body over. If the body
   * breaks off, the rest comes as in any other fill.
   *
   * @param tier where the body comes from
   */
  public void adopt(Version version, Origin.Body body, TierName tier, ReadScope scope) {
    BlockRange block = BlockRange.whole(version, 0);
    BlockSource open =
        (range, sink, _) -> {
          try (body) { // A request for the rest may need its place in the bucket's budget.
            return OriginSource.pour(body, range.length(), sink, tier, () -> TrafficClass.READ);
          }
        };
    Fill fill = new Fill(block, 0, scope.trafficClass(), List.of(), limits.lag(), budget);
    if (store.contains(block.key()) || running.putIfAbsent(block.key(), fill) != null) {
      body.close();
      return;
    }
    // A block that a warm-up opened is there before any reader, so its first read is a hit.
    if (scope.trafficClass() == TrafficClass.READ) {
      unread.put(block.key(), tier);
    }
    Runnable work =
        () -> {
          try (body) {
            run(fill, open, scope);
          }
        };
    if (scope.trafficClass() == TrafficClass.WARM_UP && version.size() < MID_BLOCK_BYTES) {
      work.run(); // The bytes come with their head, and the caller would only wait for them.
    } else {
      start(scope, work);
    }
  }

  /** Returns how many background fills may run concurrently, so that readers find a buffer. */
  public int forOthersThanReaders() {
    return Math.max(1, budget.buffers() / 2);
  }

  /** The number of fills that run or wait for a buffer. */
  public int inFlight() {
    return running.size() + relayed.size();
  }

  private Fill.View follow(BlockRange wanted, ReadScope scope, Kind kind) {
    BlockRange block = BlockRange.whole(wanted.version(), wanted.blockIndex());
    int first = wanted.offset() < MID_BLOCK_BYTES ? 0 : wanted.wholeCells().offset();
    while (true) {
      Fill.View joined = join(block.key(), kind, scope);
      if (joined != null) {
        return joined;
      }
      List<Tier> fillers = kind == Kind.READ ? tiers.fillers(block) : List.of();
      Fill fresh = new Fill(block, first, scope.trafficClass(), fillers, limits.lag(), budget);
      Fill.View view = Objects.requireNonNull(fresh.follow(), "its maker holds it");
      if (mapOf(fresh).putIfAbsent(block.key(), fresh) == null) {
        // The fill of an open may have ended since this reader looked into the store.
        TierName source = unread.remove(block.key());
        view.report(source == TierName.SSD ? null : source);
        start(scope, () -> run(fresh, null, scope));
        return view;
      }
      view.close();
      fresh.release();
    }
  }

  private ConcurrentMap<BlockKey, Fill> mapOf(Fill fill) {
    return fill.fillers.isEmpty() ? running : relayed;
  }

  private Fill.@Nullable View join(BlockKey key, Kind kind, ReadScope scope) {
    Fill.View joined = join(running, key, scope);
    return joined == null && kind == Kind.READ ? join(relayed, key, scope) : joined;
  }

  private Fill.@Nullable View join(
      ConcurrentMap<BlockKey, Fill> fills, BlockKey key, ReadScope scope) {
    Fill known = fills.get(key);
    if (known == null) {
      return null;
    }
    Fill.View joined = known.follow();
    if (joined == null) {
      fills.remove(key, known); // It ended this very moment.
      return null;
    }
    known.servesToo(scope.trafficClass());
    if (unread.remove(key) == null) {
      joined.countAsHitIfArrived();
    }
    known.joined.complete(true);
    counters.followed.increment();
    return joined;
  }

  private static void start(ReadScope scope, Runnable fill) {
    Thread.ofVirtual().name("fill-" + scope.traceId()).start(fill);
  }

  private void run(Fill fill, @Nullable BlockSource first, ReadScope begunFor) {
    ReadScope scope =
        new ReadScope(
            begunFor.traceId(),
            fill::trafficClass,
            System.nanoTime() + limits.deadline().toNanos(),
            begunFor.holder(),
            false);
    Answer answer = new Answer.Failed("the thread that filled the block broke");
    try {
      // A local copy and a prefetch come with their buffer and their room.
      if (fill.reservation == null && !begin(fill, scope)) {
        counters.shed.increment();
        answer =
            new Answer.Busy("no buffer free within " + limits.bufferWait(), limits.bufferWait());
        return;
      }

      answer = bring(fill, first, scope);
    } catch (IOException e) {
      throw new IllegalStateException("an arriving block never refuses bytes", e);
    } finally {
      count(fill, answer, scope);
      if (fill.hint != null && answer instanceof Answer.Complete) {
        // A reader may find the stored block before this fill has ended.
        unread.replace(fill.block.key(), fill.arriving.tier());
      }
      fill.arriving.finish(answer);
      try {
        notifyListeners(fill, answer);
      } finally {
        if (fill.hint != null
            && answer instanceof Answer.Complete
            && !fill.joined.isDone()
            && budget.isQuiet()) {
          keepWhenJoined(fill, answer);
        } else {
          keep(fill, answer);
        }
      }
    }
  }

  /** Keeping never blocks, so the reader's thread or the timer does it, and no other must wake. */
  private void keepWhenJoined(Fill fill, Answer answer) {
    awaitingReaders.add(fill);
    TimerWheel.after(
        Duration.ofMillis(limits.lag().toMillis() / 2), () -> fill.joined.complete(false));
    fill.joined.thenRun(() -> {
      awaitingReaders.remove(fill);
      keep(fill, answer);
    });
  }

  /** Returns false when no buffer came free. */
  private boolean begin(Fill fill, ReadScope scope) {
    long wait = limits.bufferWait().toMillis();
    // Members that fill for one another must not take all buffers and wait for each other's.
    ByteBudget.Loan loan =
        fill.fillers.isEmpty()
            ? budget.borrow(scope.holder(), wait)
            : budget.borrowSpare(scope.holder(), wait);
    if (loan != null) {
      fill.begin(loan, reserve(fill, false));
    }
    return loan != null;
  }

  /** Reserves room before the first byte is requested, so that no fill waits for room later. */
  private BlockStore.@Nullable Reservation reserve(Fill fill, boolean isSpare) {
    BlockRange block = fill.block;
    VolumeId volume = block.version().name().volume();
    return !fill.fillers.isEmpty() && store.keepsCopies() && !tiers.isOwner(block)
        ? store.reserveCopy(block.key(), volume, block.placementHash(), block.length(), isSpare)
        : store.reserve(block.key(), volume, block.placementHash(), block.length());
  }

  private void notifyListeners(Fill fill, Answer answer) {
    if (answer instanceof Answer.Complete && !fill.isDuplicate) {
      countDetour(fill);
      listeners.forEach(listener -> listener.accept(fill.block));
    }
  }

  /** This runs before the block is stored, so a block in the store was there all along. */
  private void countDetour(Fill fill) {
    if (fill.ownTier().compareTo(TierName.ORIGIN) >= 0) {
      if (store.contains(fill.block.key())) {
        counters.besideDisk.increment();
      } else if (!tiers.isFirst(fill.block)) {
        counters.besideOwner.increment();
      }
    }
  }

  /** Reads the block from the first wanted byte to its end, and then its front. */
  private Answer bring(Fill fill, @Nullable BlockSource open, ReadScope scope) throws IOException {
    BlockRange block = fill.block;
    int first = fill.arriving.first();
    if (open != null) {
      Answer answer = open.read(block, fill.arriving, scope);
      // A body that breaks off does not end the fill: the tiers bring the rest.
      return answer instanceof Answer.OriginTrouble
          ? look(block.after(fill.arriving.arrived()), fill, scope)
          : answer;
    }
    Answer answer = look(block.after(first), fill, scope);
    return first > 0 && answer instanceof Answer.Complete
        ? look(new BlockRange(block.version(), block.blockIndex(), 0, first), fill, scope)
        : answer;
  }

  private Answer look(BlockRange part, Fill fill, ReadScope scope) throws IOException {
    if (fill.fillers.isEmpty()) {
      return ReadPath.read(tiers.own(part), part, fill.arriving, scope);
    }
    List<Tier> path = new ArrayList<>(fill.fillers);
    path.add(new Tier("own fill", (rest, sink, _) -> copyFromRunning(fill, rest, sink, scope)));
    return ReadPath.read(path, part, fill.arriving, scope);
  }

  /**
   * Fetches what no member delivered, through a fill of the other kind. A member may have started
   * that fill meanwhile, so the bucket is not asked twice. Returns when the block is stored.
   */
  private Answer copyFromRunning(Fill fill, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    try (Fill.View view = follow(range, scope, Kind.FILL)) {
      Answer answer =
          view.arriving()
              .copyTo(sink, range.offset(), range.length(), view.arriving()::tier, scope);
      if (view.availableFrom(range.offset()) > 0) {
        fill.isDuplicate = true;
      }
      view.end().join();
      return answer;
    }
  }

  private void count(Fill fill, Answer answer, ReadScope scope) {
    if (!fill.isDuplicate) {
      counters.fetched.add(fill.ownTier(), scope.trafficClass(), fill.arriving.arrived());
    }
    switch (answer) {
      case Answer.Complete _ -> counters.completed.increment();
      case Answer.Changed _ -> counters.changed.increment();
      case Answer.Absent _, Answer.Failed _, Answer.Busy _, Answer.OriginTrouble _ ->
          counters.failed.increment();
    }
  }

  /**
   * Hands the block to the store; until that is done the fill is found by its key, so nobody
   * fetches it again.
   */
  private void keep(Fill fill, Answer answer) {
    BlockStore.Reservation reservation = fill.reservation;
    boolean isWorthKeeping =
        answer instanceof Answer.Complete
            && !fill.isDuplicate
            && fill.arriving.tier() != TierName.SSD;
    if (reservation == null || !isWorthKeeping) {
      if (reservation != null) {
        reservation.close();
      } else if (isWorthKeeping) {
        counters.unstored.increment();
      }
      end(fill, answer);
      return;
    }
    reservation
        .commit(
            fill.arriving.bytes(0, fill.block.length()), fill.checksums, fill.needsNoPageCache())
        .whenComplete((isKept, error) -> {
          if (error != null || !isKept) {
            counters.unstored.increment();
          } else {
            // Only now is the source known, and the ring may have changed meanwhile.
            store.setCopy(
                fill.block.key(), fill.ownTier() == TierName.PEER && !tiers.isOwner(fill.block));
          }
          reservation.close();
          end(fill, answer);
        });
  }

  private void end(Fill fill, Answer answer) {
    BlockKey key = fill.block.key();
    mapOf(fill).remove(key, fill);
    boolean isResident = store.contains(key);
    fill.end.complete(new FillEnd(answer, isResident));
    fill.release();
    if (fill.hint != null) {
      endHint(key, fill.hint, isResident ? fill.arriving.tier() : null);
    }
  }

  /**
   * How a fill ended.
   *
   * @param answer {@link Answer.Complete} when every byte arrived
   * @param isResident whether the block can be leased from the store now
   */
  public record FillEnd(Answer answer, boolean isResident) {}
}
