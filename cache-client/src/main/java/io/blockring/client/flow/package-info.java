/**
 * The mechanisms that control how often and how fast something happens, one of each. Use them, or
 * extend them, before you write another.
 *
 * <ul>
 *   <li>{@link Retry} asks again after a failure, with the pauses of a {@link Backoff}. A {@link
 *       RetryBudget} bounds the retries of many callers together.
 *   <li>{@link TokenBucket} limits a rate, and {@link Permits} the calls that run at once, in fair
 *       shares.
 *   <li>{@link Breaker} leaves something alone that fails, and probes it now and then.
 *   <li>{@link PeriodicTask} repeats work on a thread of its own. A {@link Ticker} does that only
 *       while there are deadlines, such as those of the {@link TimerWheel}.
 *   <li>{@link WorkerPool} runs tasks on a few threads, behind a bounded queue.
 *   <li>{@link BoundedThreads} works on many items at the same time, for a caller who waits.
 *   <li>{@link OncePerMinute} keeps a warning from filling the log.
 *   <li>{@link HostShare} says how large the limits are on this host.
 * </ul>
 *
 * <p>Nothing here knows of blocks, origins or members, or imports another package of ours. The
 * callers choose the numbers, and decide what counts as a failure.
 */
@NullMarked
package io.blockring.client.flow;

import org.jspecify.annotations.NullMarked;
