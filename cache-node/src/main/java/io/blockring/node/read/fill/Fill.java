package io.blockring.node.read.fill;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.TimerWheel;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ArrivingBlock;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.fill.Fills.FillEnd;
import io.blockring.store.BlockStore;
import io.blockring.store.CellChecksums;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One block on its way in. The filler and every follower hold a reference to it. Its buffer is
 * returned when the last reference is released.
 */
final class Fill {
  final BlockRange block;
  final ArrivingBlock arriving;
  final List<Tier> fillers;
  final CellChecksums checksums;

  /** Completes when somebody joins who has not begun this fill, or nobody is awaited any more. */
  final CompletableFuture<Boolean> joined = new CompletableFuture<>();

  /** A fill that began before its reader came holds this turn among the hints until it ends. */
  volatile Permits.@Nullable Permit hint;

  private final ByteBudget budget;
  private final Duration lag;
  private final AtomicInteger references = new AtomicInteger(1);
  private final AtomicInteger followers = new AtomicInteger();

  /** The reader of a hinted block or a copy may be done before the filling thread runs again. */
  private final AtomicInteger everFollowed = new AtomicInteger();

  /** Completes when the transfer and the write to the store have both ended, well or not. */
  final CompletableFuture<FillEnd> end = new CompletableFuture<>();

  private final AtomicReference<TrafficClass> trafficClass;
  private volatile ByteBudget.@Nullable Loan loan;
  volatile BlockStore.@Nullable Reservation reservation;

  /** Whether another fill of this node brought bytes in. That one counts and keeps the block. */
  volatile boolean isDuplicate;

  /**
   * The caller has the first reference.
   *
   * @param first the byte that arrives first
   * @param begunFor the traffic class of the first reader
   * @param fillers the members that are asked to bring it in first; the fill may wait for them
   * @param lag how far behind the end of the fill a follower may read from its buffer
   */
  Fill(
      BlockRange wholeBlock,
      int first,
      TrafficClass begunFor,
      List<Tier> fillers,
      Duration lag,
      ByteBudget budget) {
    this.budget = budget;
    this.checksums = new CellChecksums(wholeBlock.length());
    this.fillers = fillers;
    this.block = wholeBlock;
    this.trafficClass = new AtomicReference<>(begunFor);
    this.arriving =
        new ArrivingBlock(wholeBlock.length(), first) {
          @Override
          public void noteChecksums(int firstCell, int[] verified) {
            checksums.set(firstCell, verified);
          }
        };
    this.lag = lag;
  }

  /** Returns the most important traffic class among those who wait for this fill. */
  TrafficClass trafficClass() {
    return trafficClass.get();
  }

  /** Notes another reader. Further requests use its traffic class, if that is more important. */
  void servesToo(TrafficClass other) {
    trafficClass.accumulateAndGet(other, TrafficClass::before);
  }

  /** Returns the deepest tier that this node itself asked. A filler counts its own sources. */
  TierName ownTier() {
    return fillers.isEmpty() ? arriving.tier() : TierName.PEER;
  }

  /** Gives the fill its buffer, and its room on disk if the store has any. */
  void begin(ByteBudget.Loan borrowed, BlockStore.@Nullable Reservation room) {
    loan = borrowed;
    reservation = room;
    arriving.begin(borrowed.buffer());
  }

  /**
   * Whether nobody will read the stored block soon: it is warmed up, or its one reader takes it
   * from the buffer. A crowd has latecomers. While buffers are scarce, none waits for the device.
   */
  boolean needsNoPageCache() {
    return budget.isQuiet()
        && (trafficClass() == TrafficClass.WARM_UP
            || followers.get() == 1
            || ((hint != null || !fillers.isEmpty()) && everFollowed.get() == 1));
  }

  /**
   * Returns one more reference, or null when the last one was released and the bytes may be gone.
   */
  @Nullable View follow() {
    return references.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0 ? null : new View();
  }

  void release() {
    if (references.decrementAndGet() == 0) {
      ByteBudget.Loan borrowed = loan;
      if (borrowed != null) {
        borrowed.close();
      }
    }
  }

  /** A follower's reference to the fill. */
  final class View implements Filling {
    private final List<Runnable> mine = new CopyOnWriteArrayList<>();

    // Nobody copies from a buffer that was given back.
    @GuardedBy("this")
    private boolean isClosed;

    private volatile @Nullable TierName reported;

    private View() {
      followers.incrementAndGet();
      everFollowed.incrementAndGet();
    }

    /** Reports the SSD if the block has arrived and only waits for its write. */
    void countAsHitIfArrived() {
      if (reservation != null && arriving.arrived() == block.length()) {
        report(TierName.SSD);
      }
    }

    /** Reports this tier; for null, the tier that the bytes come from. */
    void report(@Nullable TierName tier) {
      reported = tier;
    }

    /** Keeps the buffer however long the reader lags. Returns its release, or null if closed. */
    synchronized @Nullable Runnable hold() {
      if (isClosed) {
        return null;
      }
      references.incrementAndGet();
      return Fill.this::release;
    }

    @Override
    public synchronized @Nullable Loaded lend(int offset, int count, Permits.Holder holder) {
      Runnable giveBack = isClosed ? null : budget.trySending(holder);
      if (giveBack == null) {
        return null;
      }
      references.incrementAndGet();
      return new Loaded(
          arriving.bytes(offset, count),
          () -> {
            giveBack.run();
            release();
          });
    }

    @Override
    public CellChecksums checksums() {
      return checksums;
    }

    /** See {@link Fill#end}. */
    CompletableFuture<FillEnd> end() {
      return end;
    }

    /** Returns the block for followers in this process that wait on their own thread. */
    ArrivingBlock arriving() {
      return arriving;
    }

    @Override
    public int availableFrom(int offset) {
      return arriving.availableFrom(offset);
    }

    @Override
    public TierName tier() {
      TierName tier = reported;
      return tier != null ? tier : arriving.tier();
    }

    @Override
    public @Nullable Answer outcome() {
      return arriving.outcome();
    }

    @Override
    public synchronized boolean read(int offset, ByteBuffer target) {
      if (isClosed) {
        return false;
      }
      target.put(arriving.bytes(offset, target.remaining()));
      return true;
    }

    @Override
    public void leaveToExtent() {
      end.thenAccept(ended -> {
        if (ended.isResident() && followers.get() > 0) {
          TimerWheel.after(lag, this::close);
        }
      });
    }

    @Override
    public void onProgress(Runnable listener) {
      mine.add(listener);
      arriving.onProgress(listener);
    }

    @Override
    public synchronized void close() {
      if (!isClosed) {
        isClosed = true;
        followers.decrementAndGet();
        mine.forEach(arriving::removeListener);
        release();
      }
    }
  }
}
