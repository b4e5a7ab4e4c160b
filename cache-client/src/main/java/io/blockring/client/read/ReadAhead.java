package io.blockring.client.read;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides which blocks are fetched before their reader asks, for the S3 port, the Java client and
 * the mount. Safe for many threads, and no method waits. See ADR 0058.
 *
 * <ul>
 *   <li>A <em>window</em> is the blocks after a reader's current one. It doubles at each tick at
 *       which the reader waits, and loses a block at every other tick.
 *   <li>The window within one read has a <em>slow start</em>, as in TCP (RFC 5681): it gains at
 *       most one block for each block that was read. Blocks that share a full link arrive together,
 *       so a large first window would keep the reader idle.
 *   <li>The owners get a <em>hint</em> for each block of the window, and fill it. The caller itself
 *       fetches only the first few blocks, up to {@link Read#advance}. While the owners have all
 *       hinted blocks, only every eighth gets a hint.
 *   <li>Reads of one version that lie close together form a <em>run</em>, on any connection or
 *       handle. A run earns one byte ahead for each byte that it reads, and a block and a half when
 *       it has read on for more than one block.
 *   <li>A run through a whole file leaves what it has earned to the next run from a file's start,
 *       so the next shard of a model does not begin slowly.
 *   <li>All windows together have at most the budget. Each may have an equal share, and what the
 *       others leave.
 * </ul>
 */
public final class ReadAhead {
  /** The most hints that leave together. */
  public static final int MAX_BURST = 32;

  /** A window starts with this many blocks, and shrinks to them. */
  static final int MIN_BLOCKS = 4;

  private static final long TICK_MILLIS = 50;

  private static final int LIFT_AFTER_TICKS = 3;

  /** A block that takes so long shows an origin whose streams are slow, so that many are needed. */
  static final int SLOW_START_TICKS = 8;

  /** Two reads are no run yet: they may be a header and the part that it points to. */
  private static final int MIN_READS = 3;

  /** A read may lie this many times its length from its run: parallel reads come in any order. */
  private static final int REACH = 8;

  private static final int MAX_REACH_BLOCKS = 64;
  private static final int MAX_RUNS_OF_VERSION = 32;
  private static final int MAX_VERSIONS = 4_096;
  private static final int MAX_SENDERS = 4;

  /** A run that reads a whole file leaves at most so many earned blocks to the next file. */
  private static final int MAX_LEFT_BLOCKS = 16;

  /** After this many needless hints in a row, only one of so many blocks gets a hint. */
  private static final int WARM_BLOCKS = 8;

  /** What became of a hint. */
  public enum Hint {
    /** The owner fills the block, or will never do that. */
    TAKEN,
    /** The owner has the block already. */
    NEEDLESS,
    /** The owner has no room now, and should be told again. */
    REFUSED
  }

  /** The owners of blocks, as a reader's process reaches them. */
  public interface Owners {
    /**
     * Tells the owner that a block will be read soon, so that it fills the block. Waits for the
     * owner's answer, but not for the fill. The traffic class lifts a fill that runs already.
     */
    default Hint hint(BlockRange block, ReadScope scope) {
      return Hint.TAKEN;
    }

    /**
     * Hints up to {@link ReadAhead#MAX_BURST} blocks of one version, and returns the answers in
     * their order. The answers may end at the first refusal.
     */
    default List<Hint> hintAll(List<BlockRange> blocks, ReadScope scope) {
      List<Hint> answers = new ArrayList<>(blocks.size());
      for (BlockRange block : blocks) {
        answers.add(hint(block, scope));
        if (answers.getLast() == Hint.REFUSED) {
          break;
        }
      }
      return answers;
    }

    /** Whether the block is known to be on this host's disks. Never waits. */
    default boolean isResident(BlockKey key) {
      return false;
    }
  }

  private final Owners owners;
  private final int maxBlocks;
  private final int nearBlocks;
  private final Executor nextTick;
  private final Executor threads;
  private final AtomicInteger claimedBlocks = new AtomicInteger();
  private final AtomicInteger claimants = new AtomicInteger();
  private final AtomicLong leftBytes = new AtomicLong();

  /**
   * The runs of each version, the newest first. The list is the lock of its runs, windows and
   * reads. It is forgotten when no hint was sent for a while, so that hits take no lock.
   */
  private final Cache<Digest, Deque<Run>> versions =
      Caches.expiring(MAX_VERSIONS, Duration.ofSeconds(10));

  /**
   * @param maxBlocks the budget of all windows together; 0 reads nothing ahead
   */
  public ReadAhead(Owners owners, int maxBlocks) {
    this(
        owners,
        maxBlocks,
        CompletableFuture.delayedExecutor(TICK_MILLIS, TimeUnit.MILLISECONDS, Runnable::run),
        task -> Thread.ofVirtual().name("read-ahead").start(task));
  }

  /**
   * @param nextTick runs a task once, at the next tick
   * @param threads send the hints
   */
  ReadAhead(Owners owners, int maxBlocks, Executor nextTick, Executor threads) {
    this.threads = threads;
    this.owners = owners;
    this.maxBlocks = maxBlocks;
    // These blocks take buffers and connections, and hide only the latency of a hit.
    this.nearBlocks = Math.max(MIN_BLOCKS, (int) Math.sqrt(2.0 * maxBlocks));
    this.nextTick = nextTick;
  }

  /** The most blocks that travel to one reader ahead of its current one. */
  public int nearBlocks() {
    return nearBlocks;
  }

  /**
   * Notes a read of at least one byte. The caller closes the result.
   *
   * @param isPromised whether all of the range may be fetched ahead. If not, the reader earns its
   *     window as a run does
   */
  public Read begin(
      Version version, long offset, long length, boolean isPromised, ReadScope scope) {
    Deque<Run> runs = runsOf(version, offset, length);
    return new Read(
        runs == null ? new ArrayDeque<>(1) : runs, version, offset, length, isPromised, scope);
  }

  /**
   * Notes a read through a whole version that may skip blocks. It joins no run, so it neither moves
   * the frontier of other readers nor earns for them. The caller closes the result.
   */
  public Read beginAlone(Version version, ReadScope scope) {
    Deque<Run> runs = new ArrayDeque<>(1);
    Read read = new Read(runs, version, 0, version.size(), true, scope);
    runs.clear(); // An empty list is only a lock, and never replaces the version's runs.
    return read;
  }

  /** Notes a read of at least one byte that needs no window of its own, because it is a hit. */
  public void noteHit(Version version, long offset, long length, ReadScope scope) {
    Deque<Run> runs = runsOf(version, offset, length);
    if (runs != null) {
      try (Read read = new Read(runs, version, offset, length, true, scope)) {
        read.advance((int) ((offset + length - 1) / version.blockBytes()));
      }
    }
  }

  /** Returns null for a small object, and for hits that are followed by a resident block. */
  private @Nullable Deque<Run> runsOf(Version version, long offset, long length) {
    if (version.blockCount() == 1 || maxBlocks == 0) {
      return null;
    }
    Deque<Run> known = versions.getIfPresent(version.digest());
    int after = (int) Math.ceilDiv(offset + length, version.blockBytes());
    if (known != null
        || owners.isResident(version.block(Math.min(after, version.blockCount() - 1)))) {
      return known;
    }
    return versions.get(version.digest(), digest -> new ArrayDeque<>());
  }

  /** One read in progress. */
  public final class Read implements AutoCloseable {
    private final Deque<Run> runs;
    private final Run run;
    private final int blockBytes;
    private final long offset;
    private final long end;
    private final boolean isPromised;

    /** The window within this read; null when the read has only one block. */
    private final @Nullable Window own;

    private final ReadScope scope;
    private long countedEnd;
    private volatile boolean isWaiting;

    /** The reader's block, and the ticks that have found it there. */
    private int block;

    private int ticksAtBlock;

    private Read(
        Deque<Run> runs,
        Version version,
        long offset,
        long length,
        boolean isPromised,
        ReadScope scope) {
      this.runs = runs;
      this.blockBytes = version.blockBytes();
      this.offset = offset;
      this.end = offset + length;
      this.isPromised = isPromised;
      this.countedEnd = offset;
      this.scope = scope;
      this.block = (int) (offset / blockBytes);
      synchronized (runs) {
        this.run = join(version);
        Window rest = run.rest;
        if (blockAfter(end) == block + 1) {
          this.own = null;
        } else if (rest != null && end == run.frontier && Math.abs(block - rest.position) <= 1) {
          this.own = rest;
          run.rest = null;
        } else {
          this.own = new Window(runs, version, scope);
        }
        run.window.enter(this);
        if (own != null) {
          own.enter(this);
        }
      }
    }

    private Run join(Version version) {
      long reach = Math.min(REACH * (end - offset), (long) MAX_REACH_BLOCKS * blockBytes);
      Run found = null;
      for (Run known : runs) {
        if (known.frontier == end || Math.abs(offset - known.frontier) <= reach) {
          found = known;
          break;
        }
      }
      if (found == null) {
        found = new Run(new Window(runs, version, scope));
      } else {
        runs.remove(found);
      }
      runs.addFirst(found);
      if (runs.size() > MAX_RUNS_OF_VERSION) {
        runs.removeLast();
      }
      if (found.window.readers.isEmpty()) {
        // A reader that skips bytes loses what it has earned, but it makes no debts.
        found.earnedEnd = Math.max(found.earnedEnd, offset - offset % blockBytes);
      }
      // A read that ends at the frontier is the rest of an earlier one, or its repetition.
      found.reads += found.frontier == end ? 0 : 1;
      found.frontier = Math.max(found.frontier, end);
      return found;
    }

    /**
     * Notes that the reader has come to a block of this read, and sends the hints that are due.
     *
     * @return the first block that should not travel to the reader yet. It may lie beyond this read
     */
    public int advance(int reachedBlock) {
      synchronized (runs) {
        ticksAtBlock = reachedBlock == block ? ticksAtBlock : 0;
        block = reachedBlock;
        long reached = Math.max(countedEnd, Math.min(end, (block + 1L) * blockBytes));
        boolean passesOneBlock =
            run.bytes <= blockBytes && run.bytes + reached - countedEnd > blockBytes;
        if (passesOneBlock && run.earnedEnd > reached + blockBytes / 2) {
          run.earnedEnd += blockBytes * 3L / 2; // This head start saves one wait for the origin.
        }
        run.bytes += reached - countedEnd;
        run.earnedEnd += 2 * (reached - countedEnd);
        countedEnd = reached;
        carryOver();
        Window beyond = run.window;
        int from = blockAfter(run.frontier);
        long earned = run.earnedEnd - 1;
        int until =
            earned < beyond.version.size()
                ? (int) (earned / blockBytes)
                : beyond.version.blockCount();
        int near = beyond.move(block, from, run.reads < MIN_READS ? 0 : until);
        if (own != null) {
          // A reader that may stop at any byte gets twice its bytes, and two blocks more.
          long allowed = isPromised ? end : offset + 2 * (reached - offset + blockBytes);
          until = allowed < end ? (int) (allowed / blockBytes) : blockAfter(end);
          near = own.move(block, block + 1 + MIN_BLOCKS, until);
        }
        return near;
      }
    }

    private void carryOver() {
      long size = run.window.version.size();
      if (run.reads < MIN_READS || 2 * run.bytes < run.frontier || run.hasEnded) {
        return;
      }
      if (run.frontier == size) {
        run.hasEnded = true;
        leftBytes.set(Math.min(2 * run.bytes - size, (long) MAX_LEFT_BLOCKS * blockBytes));
      } else if (run.bytes >= blockBytes / 4 && run.bytes <= blockBytes) {
        long left = leftBytes.getAndSet(0);
        run.earnedEnd += left;
        run.window.size = Math.max(run.window.size, Math.min(maxBlocks, (int) (left / blockBytes)));
      }
    }

    /** Gives the further hints within this read a new deadline, for a read that outlasts one. */
    public void extendTo(long deadlineNanos) {
      synchronized (runs) {
        if (own != null) {
          own.scope = scope.until(deadlineNanos);
        }
      }
    }

    /** Whether the reader has read on for so long that it will take the rest of its block. */
    public boolean isSequential() {
      synchronized (runs) {
        return run.bytes >= blockBytes / 4;
      }
    }

    /** Notes whether the reader waits for bytes now, or is busy with those that it has. */
    public void waits(boolean isNow) {
      isWaiting = isNow;
    }

    /** The fill that a reader waits for may have begun as read-ahead, and stand in a queue. */
    private void liftIfLate() {
      if (++ticksAtBlock == LIFT_AFTER_TICKS && scope.trafficClass() == TrafficClass.READ) {
        BlockRange current = BlockRange.whole(run.window.version, block);
        threads.execute(() -> owners.hint(current, scope));
      }
    }

    private long blocksRead() {
      return run.bytes / blockBytes - 1; // The run has counted the current block already.
    }

    private int blockAfter(long position) {
      return (int) Math.ceilDiv(position, blockBytes);
    }

    /** Ends the hints within this read. A read of its rest takes the window over. */
    @Override
    public void close() {
      synchronized (runs) {
        run.window.readers.remove(this);
        if (own != null) {
          own.readers.remove(this);
          own.move(block, 0, 0);
          run.rest = end == run.frontier ? own : run.rest;
        }
      }
    }
  }

  /** Reads that lie close together. Positions are bytes of the version. */
  private static final class Run {
    /** The window beyond the frontier. */
    final Window window;

    /** The window of a read that ended before the frontier, for the read that goes on there. */
    @Nullable Window rest;

    int reads;
    long bytes;
    boolean hasEnded;

    /** The end of what was asked for. */
    long frontier;

    /** The end of what may be fetched: twice the bytes that were read, from the run's start. */
    long earnedEnd;

    Run(Window window) {
      this.window = window;
    }
  }

  /** The blocks after a reader's position. Positions are indexes of blocks. */
  private final class Window {
    final Deque<Run> runs;
    final Version version;
    final List<Read> readers = new ArrayList<>(1);
    ReadScope scope;
    int position = -1;

    /** The first block without a hint. */
    private int next;

    /** The first block that must not be fetched. */
    private int end;

    private int size = MIN_BLOCKS;
    private int claim;
    private int senders;
    private int positionAtTick = -1;

    /**
     * The most hints in the next burst. It grows while the owners fill, and a refusal resets it.
     */
    private int burstBlocks = WARM_BLOCKS;

    /** The hints in a row that were needless, and the first block without a hint since; else -1. */
    private int needless;

    private int firstSkipped = -1;

    private boolean isTicking;
    private boolean hasClaimed;
    private boolean isRefused;

    Window(Deque<Run> runs, Version version, ReadScope scope) {
      this.runs = runs;
      this.version = version;
      this.scope = scope;
    }

    void enter(Read reader) {
      readers.add(reader);
      scope = reader.scope;
    }

    /** Returns the first block that is not near. */
    int move(int block, int firstHinted, int until) {
      if (block > position) {
        position = block;
        isRefused = false;
      }
      next = Math.max(next, firstHinted);
      end = until;
      int blocks = refresh(false);
      return block + 1 + Math.clamp(until - block - 1L, 0, Math.min(blocks, nearBlocks));
    }

    /** Claims the window's share, starts what is due, and returns the blocks of that share. */
    private int refresh(boolean isTick) {
      claim(Math.clamp(end - position - 1L, 0, size));
      hasClaimed |= claim > 0;
      if (hasClaimed && !isTicking) {
        isTicking = true;
        nextTick.execute(this::tick);
      }
      // One more sender at a time, so that an owner without room refuses few hints.
      List<BlockRange> first =
          senders < MAX_SENDERS && isBurstDue(isTick) ? takeBurst() : List.of();
      if (!first.isEmpty()) {
        senders++;
        if (!runs.isEmpty()) {
          versions.put(version.digest(), runs);
        }
        threads.execute(() -> send(first));
      }
      return share();
    }

    /**
     * A burst costs one request for each owner, so a moving reader lets a quarter of its window
     * gather. A window that is still being earned gathers only until the next tick.
     */
    private boolean isBurstDue(boolean isTick) {
      int blocks = isTick ? share() : Math.min(share(), claim);
      return (isTick && position == positionAtTick)
          || blocks < 4 * MIN_BLOCKS
          || next - position <= blocks * 3 / 4 + 1;
    }

    private void claim(int blocks) {
      if (blocks != claim) {
        claimedBlocks.addAndGet(blocks - claim);
        claimants.addAndGet(Integer.signum(blocks) - Integer.signum(claim));
        claim = blocks;
      }
    }

    private int share() {
      int equal = Math.ceilDiv(maxBlocks, Math.max(1, claimants.get()));
      return Math.min(size, Math.max(equal, maxBlocks - claimedBlocks.get() + claim));
    }

    private void tick() {
      synchronized (runs) {
        isTicking = false;
        isRefused = false;
        int wanted = size - 1;
        for (Read reader : readers) {
          if (reader.isWaiting) {
            reader.liftIfLate();
            wanted =
                this == reader.own && reader.ticksAtBlock < SLOW_START_TICKS
                    ? Math.clamp(MIN_BLOCKS + reader.blocksRead(), size, 2 * size)
                    : 2 * size;
          }
        }
        size = Math.max(MIN_BLOCKS, Math.min(wanted, maxBlocks));
        if (readers.isEmpty()) {
          claim(0);
        } else {
          refresh(true);
        }
        positionAtTick = position;
      }
    }

    private void send(List<BlockRange> first) {
      for (List<BlockRange> burst = first; !burst.isEmpty(); ) {
        ReadScope ahead;
        synchronized (runs) {
          ahead = scope.ahead();
        }
        List<Hint> answers = owners.hintAll(burst, ahead);
        synchronized (runs) {
          boolean wasFull = burst.size() >= burstBlocks;
          note(burst, answers);
          burst = wasFull || isBurstDue(false) ? takeBurst() : List.of();
          if (burst.isEmpty()) {
            senders--;
          }
        }
      }
    }

    /** Stops at an answer that sets the window back, because the later blocks are hinted again. */
    private void note(List<BlockRange> burst, List<Hint> answers) {
      for (int i = 0; i < answers.size() && burst.get(i).blockIndex() < next; i++) {
        int block = burst.get(i).blockIndex();
        Hint hint = answers.get(i);
        if (hint != Hint.NEEDLESS && firstSkipped >= 0) {
          // The warm part has ended, perhaps before this block.
          next = Math.min(next, Math.max(firstSkipped, block + 1 - WARM_BLOCKS));
          firstSkipped = -1;
        }
        needless = hint == Hint.NEEDLESS ? needless + 1 : 0;
        burstBlocks = Math.min(burstBlocks + 1, needless > 0 ? WARM_BLOCKS : MAX_BURST);
        if (hint == Hint.REFUSED) {
          next = Math.min(next, block);
          isRefused = true;
          burstBlocks = 1;
        }
      }
    }

    private List<BlockRange> takeBurst() {
      List<BlockRange> burst = new ArrayList<>();
      while (burst.size() < burstBlocks) {
        int block = take();
        if (block < 0) {
          break;
        }
        burst.add(BlockRange.whole(version, block));
      }
      return burst;
    }

    /** Takes the next block that needs a hint; -1 when there is none now. */
    private int take() {
      // Background work gets only its near blocks, and leaves the owners' buffers to readers.
      boolean isPaused = isRefused || !scope.trafficClass().isForReader();
      int limit = isPaused ? 0 : Math.min(end, position + 1 + share());
      next = Math.max(next, position + 1);
      while (next < limit && owners.isResident(version.block(next))) {
        next++;
      }
      if (next >= limit) {
        return -1;
      }
      int block = next++;
      if (needless >= WARM_BLOCKS) {
        firstSkipped = firstSkipped < 0 ? next : firstSkipped;
        next = block + WARM_BLOCKS;
      }
      return block;
    }
  }
}
