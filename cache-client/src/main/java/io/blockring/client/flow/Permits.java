package io.blockring.client.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pool that bounds what runs at once, and shares it among credentials and addresses. Safe for
 * many threads. See ADR 0054.
 *
 * <ul>
 *   <li>A holder may have 7 times what is still free, and a credential or an address 15 times. So a
 *       lone holder gets 7/8 of the pool, and a newcomer finds room at once. These are the dynamic
 *       thresholds of Choudhury and Hahne, IEEE/ACM Transactions on Networking 6(2), 1998.
 *   <li>Other callers wait. The credential that has least goes first, and within it the address
 *       that has least. The callers of one holder keep their order.
 *   <li>A permit that is {@linkplain Permit#stalled stalled} goes to a waiting holder that has
 *       less.
 *   <li>At most {@link #MAX_WAITING} callers wait. One more ends the newest wait of the holder with
 *       the longest queue.
 * </ul>
 *
 * <p>While nobody waits, a permit comes and goes without a lock, because hits pass here. The limit
 * is always exact. Callers that come at the same moment may pass their share by one permit each.
 */
public final class Permits {
  public static final int MAX_WAITING = 4096;

  private static final Logger LOG = LoggerFactory.getLogger(Permits.class);
  private static final long HOLDER_FACTOR = 7;
  private static final long GROUP_FACTOR = 15;

  /** Beyond this number, the holders without a permit are forgotten. */
  private static final int MAX_COUNTED = 2 * MAX_WAITING;

  /** A shorter wait is no shortage. */
  private static final long LONG_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A shortage is reported for this long after it has cost a caller its turn. */
  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Who asks for a permit.
   *
   * @param credential the name of a key, a token or a certificate; never a secret
   */
  public record Holder(String credential, String address) {
    /** The work that a process does for no caller. It may have a whole pool. */
    public static final Holder SELF = new Holder("background work", "this process");

    @Override
    public String toString() {
      return credential + " at " + address;
    }
  }

  /**
   * The figures of a pool.
   *
   * @param waiting callers that wait now
   * @param refused callers whose wait ended without a permit, so far
   * @param evicted stalled permits that were taken away, so far
   */
  public record Stats(int inUse, int waiting, long refused, long evicted) {}

  private final String name;
  private volatile int limit;
  private final LongSupplier nanoClock;
  private final OncePerMinute warnings;

  private final AtomicInteger inUse = new AtomicInteger();
  private final Map<Holder, AtomicInteger> byHolder = new ConcurrentHashMap<>();
  private final Map<String, AtomicInteger> byCredential = new ConcurrentHashMap<>();
  private final Map<String, AtomicInteger> byAddress = new ConcurrentHashMap<>();

  /** The holder that was served longest ago comes first. No queue is empty. */
  @GuardedBy("this")
  private final SequencedMap<Holder, SequencedSet<Permit>> queues = new LinkedHashMap<>();

  /** The stalled permits of each holder, oldest first, with what ends their work. */
  @GuardedBy("this")
  private final Map<Holder, SequencedMap<Permit, Runnable>> stalls = new HashMap<>();

  /**
   * It changes under the lock. A waiter raises it and then reads the counts; a caller that leaves
   * lowers the counts and then reads it. So one of the two serves the waiter.
   */
  private final AtomicInteger waiting = new AtomicInteger();

  @GuardedBy("this")
  private long refused;

  @GuardedBy("this")
  private long evicted;

  @GuardedBy("this")
  private @Nullable String lastShortage;

  @GuardedBy("this")
  private long lastShortageNanos;

  /**
   * @param name of the pool in metrics and messages
   */
  public Permits(String name, int limit) {
    this(name, limit, System::nanoTime);
  }

  Permits(String name, int limit, LongSupplier nanoClock) {
    this.name = name;
    this.limit = limit;
    this.nanoClock = nanoClock;
    this.warnings = new OncePerMinute(nanoClock);
  }

  /**
   * Asks for a part of the pool, and does not wait. The caller closes the permit in any case.
   *
   * @param amount at most 7/8 of the limit; 0 is granted at once
   */
  public Permit request(Holder holder, int amount) {
    Permit permit = new Permit(holder, amount, nanoClock.getAsLong());
    if (!grantAtOnce(permit)) {
      enqueue(permit);
    }
    return permit;
  }

  private synchronized void enqueue(Permit permit) {
    queues.computeIfAbsent(permit.holder, first -> new LinkedHashSet<>()).add(permit);
    waiting.incrementAndGet();
    serveQueues();
    if (waiting.get() > MAX_WAITING) {
      Collections.max(queues.values(), Comparator.comparingInt(SequencedSet::size))
          .getLast()
          .close();
    }
  }

  /**
   * Waits for a part of the pool.
   *
   * @throws TimeoutException with {@link #refusal}, when the caller's turn did not come in time
   */
  public Permit acquire(Holder holder, int amount, Duration timeout)
      throws InterruptedException, TimeoutException {
    Permit permit = request(holder, amount);
    try {
      if (!permit.await(timeout)) {
        throw new TimeoutException(
            refusal() + ", and no turn came in " + timeout.toMillis() + " ms");
      }
      return permit;
    } catch (InterruptedException | TimeoutException e) {
      permit.close();
      throw e;
    }
  }

  /** Returns one unit of the pool if the holder need not wait for it, or else null. */
  public @Nullable Permit tryAcquire(Holder holder) {
    Permit permit = new Permit(holder, 1, nanoClock.getAsLong());
    return grantAtOnce(permit) ? permit : null;
  }

  /** Changes the limit. Permits beyond a lower limit last until they are closed. */
  public synchronized void resize(int newLimit) {
    limit = newLimit;
    serveQueues();
  }

  /** Returns what a refused caller is told. It names no other holder. */
  public String refusal() {
    return "the pool " + name + " of this node is full at its limit of " + limit;
  }

  public String name() {
    return name;
  }

  public int limit() {
    return limit;
  }

  public int inUse() {
    return inUse.get();
  }

  public synchronized Stats stats() {
    return new Stats(inUse.get(), waiting.get(), refused, evicted);
  }

  /**
   * Names who holds the most, while a caller has waited for a second, and for 10 s after such a
   * caller gave up or a permit was taken away. Returns null at other times.
   */
  public synchronized @Nullable String shortage() {
    if (queues.values().stream().anyMatch(queue -> queue.getFirst().hasWaitedLong())) {
      return describe();
    }
    return nanoClock.getAsLong() - lastShortageNanos < RECENT_NANOS ? lastShortage : null;
  }

  @GuardedBy("this")
  private String describe() {
    Holder most =
        byHolder.keySet().stream()
            .filter(one -> held(one) > 0)
            .max(this::compareShares)
            .orElse(null);
    return most == null
        ? "the pool " + name + " is too small for a request"
        : "the pool %s is full: %s holds %d of %d (%d with this credential), and %d wait"
            .formatted(name, most, held(most), limit, heldByCredential(most), waiting.get());
  }

  @GuardedBy("this")
  private void noteShortage() {
    long now = nanoClock.getAsLong();
    if (lastShortage == null || now - lastShortageNanos >= LONG_WAIT_NANOS) {
      lastShortage = describe();
      lastShortageNanos = now;
      if (warnings.isDue()) {
        LOG.warn("{}", lastShortage);
      }
    }
  }

  /** Returns how much of the pool a holder has now. */
  public int held(Holder holder) {
    return count(byHolder, holder);
  }

  private int heldByCredential(Holder holder) {
    return count(byCredential, holder.credential());
  }

  private int compareShares(Holder one, Holder other) {
    int credentials = heldByCredential(one) - heldByCredential(other);
    return credentials != 0 ? credentials : held(one) - held(other);
  }

  private boolean grantAtOnce(Permit permit) {
    boolean isGranted =
        permit.amount == 0 || (waiting.get() == 0 ? take(permit) : takeBesideQueues(permit));
    return isGranted && permit.turn.complete(true);
  }

  private synchronized boolean takeBesideQueues(Permit permit) {
    serveQueues(); // A caller that has just left may still wait for the lock.
    return !queues.containsKey(permit.holder) && take(permit);
  }

  /** Counts a permit as held, if it fits. */
  private boolean take(Permit permit) {
    int before;
    do {
      before = inUse.get();
      if (!fits(permit, before)) {
        return false;
      }
    } while (!inUse.compareAndSet(before, before + permit.amount));
    Holder holder = permit.holder;
    permit.counts.set(
        List.of(
            add(byHolder, holder, permit.amount),
            add(byCredential, holder.credential(), permit.amount),
            add(byAddress, holder.address(), permit.amount)));
    return true;
  }

  private boolean fits(Permit permit, int used) {
    long free = limit - used - permit.amount + 1L; // The last unit of the permit counts as free.
    if (permit.holder.equals(Holder.SELF)) {
      return free > 0;
    }
    int group =
        Math.max(heldByCredential(permit.holder), count(byAddress, permit.holder.address()));
    return held(permit.holder) + permit.amount <= HOLDER_FACTOR * free
        && group + permit.amount <= GROUP_FACTOR * free;
  }

  /** Grants what fits, and makes room at the cost of stalled permits. */
  @GuardedBy("this")
  private void serveQueues() {
    while (!queues.isEmpty()) {
      Permit next = neediest(true);
      if (next != null) {
        if (take(next)) {
          dequeue(next);
          next.turn.complete(true);
        }
      } else if (!evictFor(neediest(false))) {
        return;
      }
    }
  }

  /** Returns the first waiting permit of the holder that has least. */
  @GuardedBy("this")
  private @Nullable Permit neediest(boolean mustFit) {
    Permit best = null;
    for (SequencedSet<Permit> queue : queues.values()) {
      Permit first = queue.getFirst();
      if ((!mustFit || fits(first, inUse.get()))
          && (best == null || compareShares(first.holder, best.holder) < 0)) {
        best = first;
      }
    }
    return best;
  }

  /** Takes one stalled permit from a holder that has more than the waiting one would have. */
  @GuardedBy("this")
  private boolean evictFor(@Nullable Permit needy) {
    if (needy == null || stalls.isEmpty()) {
      return false;
    }
    Holder most = Collections.max(stalls.keySet(), this::compareShares);
    int lead =
        most.credential().equals(needy.holder.credential())
            ? held(most) - held(needy.holder)
            : heldByCredential(most) - heldByCredential(needy.holder);
    if (lead <= needy.amount) {
      return false;
    }
    noteShortage();
    Map.Entry<Permit, Runnable> oldest = Objects.requireNonNull(stalls.get(most)).firstEntry();
    oldest.getKey().resumed();
    if (oldest.getKey().release()) { // Its own work may have just ended.
      evicted++;
      oldest.getValue().run();
    }
    return true;
  }

  @GuardedBy("this")
  private void dequeue(Permit permit) {
    SequencedSet<Permit> queue = Objects.requireNonNull(queues.remove(permit.holder));
    queue.remove(permit);
    waiting.decrementAndGet();
    if (!queue.isEmpty()) {
      queues.put(permit.holder, queue);
    }
  }

  private static <K> int count(Map<K, AtomicInteger> counts, K key) {
    AtomicInteger count = counts.get(key);
    return count == null ? 0 : count.get();
  }

  /** Returns the count, so that the permit lowers the same one even if that was forgotten. */
  private static <K> AtomicInteger add(Map<K, AtomicInteger> counts, K key, int amount) {
    AtomicInteger count = counts.get(key);
    if (count == null) {
      if (counts.size() > MAX_COUNTED) {
        counts.values().removeIf(idle -> idle.get() == 0);
      }
      count = counts.computeIfAbsent(key, first -> new AtomicInteger());
    }
    count.addAndGet(amount);
    return count;
  }

  /** A place in the queue, and then a part of the pool. Closing it twice is harmless. */
  public final class Permit implements AutoCloseable {
    private final Holder holder;
    private final int amount;
    private final long askedNanos;
    private final CompletableFuture<Boolean> turn = new CompletableFuture<>();

    /** The counts that have this permit's amount; null unless it is held. */
    private final AtomicReference<@Nullable List<AtomicInteger>> counts = new AtomicReference<>();

    private volatile boolean hasStalled;

    private Permit(Holder holder, int amount, long askedNanos) {
      this.holder = holder;
      this.amount = amount;
      this.askedNanos = askedNanos;
    }

    /** Whether the permit is neither granted nor refused yet. */
    public boolean isWaiting() {
      return !turn.isDone();
    }

    /** Whether the caller's turn has come. */
    public boolean isGranted() {
      return turn.getNow(false);
    }

    /** Waits until the permit is granted or refused, and returns {@link #isGranted}. */
    public boolean await(Duration timeout) throws InterruptedException {
      try {
        return turn.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException | ExecutionException e) {
        return false;
      }
    }

    /** Runs the step when the permit is granted or refused. It must neither block nor call here. */
    @SuppressWarnings("FutureReturnValueIgnored") // The turn never fails.
    public void afterWait(Runnable step) {
      turn.thenRun(step);
    }

    /**
     * Notes that the work waits for its own client, so that the pool may take the permit away.
     *
     * @param evict ends the work after that. It must neither block nor call here
     */
    public void stalled(Runnable evict) {
      hasStalled = true;
      synchronized (Permits.this) {
        if (counts.get() != null
            && amount > 0
            && stalls.computeIfAbsent(holder, first -> new LinkedHashMap<>()).put(this, evict)
                == null) {
          serveQueues();
        }
      }
    }

    /** Notes that the client goes on. */
    public void resumed() {
      if (!hasStalled) {
        return;
      }
      synchronized (Permits.this) {
        Map<Permit, Runnable> own = stalls.get(holder);
        if (own != null && own.remove(this) != null && own.isEmpty()) {
          stalls.remove(holder);
        }
      }
    }

    private boolean hasWaitedLong() {
      return nanoClock.getAsLong() - askedNanos >= LONG_WAIT_NANOS;
    }

    /** Returns false unless the permit was held. */
    private boolean release() {
      List<AtomicInteger> counted = counts.getAndSet(null);
      if (counted != null) {
        counted.forEach(count -> count.addAndGet(-amount));
        inUse.addAndGet(-amount);
      }
      return counted != null;
    }

    /** Releases the permit, or ends its wait. */
    @Override
    public void close() {
      if (release() && !hasStalled && waiting.get() == 0) {
        return;
      }
      synchronized (Permits.this) {
        resumed();
        // The permit may have been granted since the first attempt.
        if (!release() && isWaiting()) {
          if (hasWaitedLong() || waiting.get() > MAX_WAITING) {
            noteShortage();
          }
          dequeue(this);
          refused++;
          turn.complete(false);
        }
        serveQueues();
      }
    }
  }
}
