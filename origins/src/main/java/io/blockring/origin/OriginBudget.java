package io.blockring.origin;

import io.blockring.client.flow.Permits;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.TrafficClass;
import io.blockring.client.units.ByteSize;
import java.time.Duration;
import java.time.LocalDate;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.DoubleSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one node may take from one volume's origin: bytes of a second and of a day (UTC), and how
 * much of both, and of the requests at once, is left to readers. Reads go before read-ahead,
 * read-ahead before everything else; background work waits until the readers' share would not be
 * touched.
 *
 * <p>A node has its share of the cluster's budget. Bytes are taken before a request and what did
 * not come is given back, so a day's limit is never exceeded.
 */
public final class OriginBudget {

  /**
   * The limits of the whole cluster, as section {@code budget} of a volume has them.
   *
   * @param bytesPerSecond 0 for no limit
   * @param bytesPerDay 0 for no limit
   */
  public record Limits(ByteSize bytesPerSecond, ByteSize bytesPerDay) {}

  /** The percent of each limit that only readers may use. */
  private static final int READER_RESERVE = 25;

  /**
   * What a day has cost.
   *
   * @param epochDay of UTC
   */
  public record Day(long epochDay, long bytes) {}

  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final int PERCENT = 100;

  /** A reader may join a background request while that request waits. */
  private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final String volume;
  private volatile Limits limits;
  private final DoubleSupplier share;
  private final IntSupplier concurrentRequests;
  private final LongSupplier epochMillis;
  private final TokenBucket seconds;
  private final AtomicReference<Day> day = new AtomicReference<>(new Day(0, 0));

  private final ReentrantLock lock = new ReentrantLock(true);
  private final Condition change = lock.newCondition();
  // The lock guards all fields below.

  private int othersInFlight;

  /** The read that has this permit starts next, so holders take turns. */
  private final Permits readers = new Permits("origin-budget", 1);

  private int aheadWaiting;

  /**
   * @param volume what messages call it
   * @param share this node's part of the limits, 0 to 1, asked at each request
   * @param concurrentRequests how many requests the origin takes at the moment; 0 when nobody knows
   * @param epochMillis the wall clock, for days
   * @param nanoTime {@link System#nanoTime} outside of tests, for seconds
   */
  public OriginBudget(
      String volume,
      Limits limits,
      DoubleSupplier share,
      IntSupplier concurrentRequests,
      LongSupplier epochMillis,
      LongSupplier nanoTime) {
    this.volume = volume;
    this.limits = limits;
    this.share = share;
    this.concurrentRequests = concurrentRequests;
    this.epochMillis = epochMillis;
    this.seconds =
        new TokenBucket(
            () -> Math.max(1, this.limits.bytesPerSecond().bytes() * share.getAsDouble()),
            Duration.ofSeconds(1),
            nanoTime);
  }

  /** Goes on with a day that began before a restart; another day's count is dropped. */
  public void restore(Day before) {
    count(before.epochDay(), Math.max(0, before.bytes() - spent().bytes()));
  }

  /** Changes the limits, also for requests that are waiting. */
  public void limit(Limits now) {
    lock.lock();
    try {
      limits = now;
      change.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Returns what this node has taken today. A clock that is set back starts no new count. */
  public Day spent() {
    long now = Math.floorDiv(epochMillis.getAsLong(), DAY_MILLIS);
    return day.updateAndGet(last -> now > last.epochDay() ? new Day(now, 0) : last);
  }

  /** This node's share of the day's bytes; 0 when there is no limit. */
  public long bytesPerDay() {
    return (long) (limits.bytesPerDay().bytes() * share.getAsDouble());
  }

  /** Returns whether even a reader cannot get this many bytes today. */
  public boolean isSpentFor(long bytes) {
    return limits.bytesPerDay().bytes() > 0 && spent().bytes() + bytes > bytesPerDay();
  }

  /** Returns one line for people that names the volume, the limit and its value. */
  public String describe() {
    Day today = spent();
    LocalDate day = LocalDate.ofEpochDay(today.epochDay());
    return "/%s: budget.bytesPerDay is %d, this node's share %d, and %d bytes came on %s (UTC)"
        .formatted(volume, limits.bytesPerDay().bytes(), bytesPerDay(), today.bytes(), day);
  }

  /**
   * Waits until a request may start, and takes its bytes.
   *
   * @param bytes the request may bring at most
   * @param trafficClass may become more important while it waits
   * @throws OriginException of kind THROTTLED: the day's bytes are spent, or the deadline comes
   *     first
   */
  Grant take(
      int bytes, Supplier<TrafficClass> trafficClass, Permits.Holder holder, long deadlineNanos)
      throws OriginException {
    lock.lock();
    try {
      Grant grant = new Grant(trafficClass.get(), holder, bytes);
      enter(grant);
      try {
        for (long pause = pauseNanos(grant); pause > 0; pause = pauseNanos(grant)) {
          long left = deadlineNanos - System.nanoTime();
          if (left <= 0) {
            throw tooSlow(grant, pause);
          }
          change.awaitNanos(Math.min(pause, left));
          become(grant, trafficClass.get());
        }
      } catch (InterruptedException e) {
        throw OriginException.interrupted("/" + volume + ", waiting for its budget", e);
      } finally {
        leave(grant);
        change.signalAll(); // The next reader.
      }
      begin(grant);
      return grant;
    } finally {
      lock.unlock();
    }
  }

  /** A reader may have joined what was begun for somebody else. */
  private void become(Grant grant, TrafficClass now) {
    if (now != grant.trafficClass) {
      leave(grant);
      grant.trafficClass = now;
      enter(grant);
    }
  }

  /** How long to wait at least before asking again; 0 when the request may start. */
  private long pauseNanos(Grant grant) throws OriginException {
    boolean isReader = grant.trafficClass == TrafficClass.READ;
    long today = bytesPerDay();
    if (limits.bytesPerDay().bytes() > 0
        && spent().bytes() + grant.bytes > (isReader ? today : unreserved(today))) {
      throw spentFor(grant, today);
    }
    if (!isReader && (isYielding(grant) || othersInFlight >= maxOthers())) {
      return LOOK_AGAIN_NANOS; // or earlier, when a request ends
    }
    if (limits.bytesPerSecond().bytes() == 0) {
      return 0;
    }
    if (grant.turn != null && !grant.turn.isGranted()) {
      return LOOK_AGAIN_NANOS; // or earlier, when the reader before has started
    }
    // A request may overdraw. The next ones wait for that, so the average holds.
    long pause = seconds.pauseNanos(isReader ? 0 : (double) READER_RESERVE / PERCENT);
    return isReader ? pause : Math.min(pause, LOOK_AGAIN_NANOS);
  }

  private boolean isYielding(Grant grant) {
    boolean isAhead = grant.trafficClass == TrafficClass.READ_AHEAD;
    boolean mayReaderWait = limits.bytesPerSecond().bytes() > 0 && readers.stats().inUse() > 0;
    return mayReaderWait || (!isAhead && aheadWaiting > 0);
  }

  /**
   * The result is at least 1, so that a throttled bucket does not stop background work altogether.
   */
  private int maxOthers() {
    int all = concurrentRequests.getAsInt();
    return all == 0 ? Integer.MAX_VALUE : (int) Math.max(1, unreserved(all));
  }

  /** The part that background work may use. Divides first, so that no limit overflows. */
  private long unreserved(long all) {
    return all / PERCENT * (PERCENT - READER_RESERVE)
        + all % PERCENT * (PERCENT - READER_RESERVE) / PERCENT;
  }

  private void begin(Grant grant) {
    grant.day = spent().epochDay();
    count(grant.day, grant.bytes);
    seconds.take(grant.bytes);
    if (grant.trafficClass != TrafficClass.READ) {
      othersInFlight++;
    }
  }

  /** Adds bytes to a day, unless that is over. */
  private void count(long epochDay, long bytes) {
    day.updateAndGet(
        now -> now.epochDay() == epochDay ? new Day(epochDay, now.bytes() + bytes) : now);
  }

  private void enter(Grant grant) {
    if (grant.trafficClass == TrafficClass.READ) {
      grant.turn = readers.request(grant.holder, 1);
    } else if (grant.trafficClass == TrafficClass.READ_AHEAD) {
      aheadWaiting++;
    }
  }

  private void leave(Grant grant) {
    if (grant.turn != null) {
      grant.turn.close();
      grant.turn = null;
    } else if (grant.trafficClass == TrafficClass.READ_AHEAD) {
      aheadWaiting--;
    }
  }

  private OriginException spentFor(Grant grant, long today) {
    boolean isReader = grant.trafficClass == TrafficClass.READ;
    long midnight = (spent().epochDay() + 1) * DAY_MILLIS;
    // A reader may follow a fill that was begun for somebody else: it should retry soon.
    Duration retryAfter =
        isReader
            ? Duration.ofMillis(Math.max(1, midnight - epochMillis.getAsLong()))
            : Duration.ofSeconds(1);
    String most = ", and %s may use %d".formatted(grant.trafficClass.label(), unreserved(today));
    String why =
        "%s: no room for %d more%s before 00:00 UTC"
            .formatted(describe(), grant.bytes, isReader ? "" : most);
    return OriginException.ofCaller(Kind.THROTTLED, why, retryAfter, null);
  }

  private OriginException tooSlow(Grant grant, long pause) {
    String trafficClass = grant.trafficClass.label();
    String why =
        "/%s: no budget for a %s before its deadline: budget.bytesPerSecond %d, of which %d %% are for readers,"
                .formatted(volume, trafficClass, limits.bytesPerSecond().bytes(), READER_RESERVE)
            + " %d background requests run".formatted(othersInFlight);
    Duration retryAfter = Duration.ofNanos(Math.max(pause, TimeUnit.MILLISECONDS.toNanos(100)));
    return OriginException.ofCaller(Kind.THROTTLED, why, retryAfter, null);
  }

  /** A request under way. */
  final class Grant implements AutoCloseable {
    private final int bytes;
    private final Permits.Holder holder;
    private TrafficClass trafficClass;
    private Permits.@Nullable Permit turn;
    private long day;
    private int unused;
    private boolean isOver;

    private Grant(TrafficClass trafficClass, Permits.Holder holder, int bytes) {
      this.holder = holder;
      this.trafficClass = trafficClass;
      this.bytes = bytes;
      this.unused = bytes;
    }

    /** Counts bytes that have arrived. */
    void received(int count) {
      unused -= count;
    }

    /** Ends the request and gives back the bytes that did not arrive. Closing twice is harmless. */
    @Override
    public void close() {
      lock.lock();
      try {
        if (isOver) {
          return;
        }
        isOver = true;
        count(day, -unused);
        seconds.giveBack(unused);
        if (trafficClass != TrafficClass.READ) {
          othersInFlight--;
        }
        change.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }
}
