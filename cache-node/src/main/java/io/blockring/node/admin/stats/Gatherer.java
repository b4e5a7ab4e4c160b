package io.blockring.node.admin.stats;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.node.cluster.membership.Member;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Unanswered;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks every node for its stats. A node that does not answer is named, and no call waits for longer
 * than {@link #TIMEOUT}. Concurrent callers share the answers. Safe for many threads.
 */
public final class Gatherer {
  /** The timeout of each answer. It counts from the moment at which that node is asked. */
  public static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** The span of time that {@link #recent} covers. */
  public static final Duration RECENT = Duration.ofSeconds(30);

  /** Callers share answers that are at most this old. */
  static final Duration SHARED_FOR = Duration.ofMillis(500);

  /** So 1,000 nodes take four turns. */
  static final int MAX_CONCURRENT = 256;

  /**
   * The nodes' answers.
   *
   * @param epochMillis when the nodes were asked; ages in the answers refer to this time
   * @param byNode the stats of the nodes that answered, by id
   */
  public record Gathered(
      long epochMillis, Map<String, Stats> byNode, List<Unanswered> unanswered) {}

  /** Asks one node for its stats. The node may be this one. */
  @FunctionalInterface
  public interface Question {
    Stats ask(ControlAddress node, StatsRequest request, Duration deadline) throws ControlException;
  }

  /** Any other question to one node. */
  @FunctionalInterface
  public interface Query<T> {
    T ask(Member node, Duration deadline) throws ControlException;
  }

  /** The answers to a {@link Query}, by node id, and the nodes that gave none. */
  public record Answers<T>(Map<String, T> byNode, List<Unanswered> unanswered) {}

  private final Supplier<List<Member>> nodes;
  private final Question question;
  private final ReentrantLock recentLock = new ReentrantLock();

  @GuardedBy("recentLock")
  private @Nullable Gathered recent;

  @GuardedBy("recentLock")
  private long recentNanos;

  public Gatherer(Supplier<List<Member>> nodes, Question question) {
    this.nodes = nodes;
    this.question = question;
  }

  /** Returns the stats of the last {@link #RECENT}. They are at most {@link #SHARED_FOR} old. */
  public Gathered recent() throws InterruptedException {
    recentLock.lockInterruptibly();
    try {
      if (recent == null || System.nanoTime() - recentNanos > SHARED_FOR.toNanos()) {
        recent = gather(RECENT);
        recentNanos = System.nanoTime();
      }
      return recent;
    } finally {
      recentLock.unlock();
    }
  }

  /** Returns the stats of a span of time that ends now. */
  public Gathered gather(Duration window) throws InterruptedException {
    return gather(
        StatsRequest.newBuilder().setWindowMillis((int) window.toMillis()).build(), TIMEOUT);
  }

  /** Returns the stats that a request asks for. Each node has the whole timeout. */
  public Gathered gather(StatsRequest request, Duration timeout) throws InterruptedException {
    long epochMillis = System.currentTimeMillis();
    // Making hundreds of connections can use up a timeout. A second call finds them made.
    boolean isLarge = nodes.get().size() > MAX_CONCURRENT;
    Answers<Stats> answers =
        ask(
            () -> timeout,
            (node, deadline) -> {
              try {
                return question.ask(node.control(), request, deadline);
              } catch (ControlException e) {
                if (!isLarge) {
                  throw e;
                }
                return question.ask(node.control(), request, deadline);
              }
            });
    return new Gathered(epochMillis, answers.byNode(), answers.unanswered());
  }

  /**
   * Asks every node that is alive.
   *
   * @param timeout for all answers together
   */
  public <T> Answers<T> ask(Duration timeout, Query<T> query) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    return ask(() -> Duration.ofNanos(deadlineNanos - System.nanoTime()), query);
  }

  private <T> Answers<T> ask(Supplier<Duration> timeouts, Query<T> query)
      throws InterruptedException {
    Map<String, T> byNode = new ConcurrentSkipListMap<>();
    List<Unanswered> all =
        BoundedThreads.map(
            MAX_CONCURRENT,
            nodes.get(),
            node -> {
              Duration left = timeouts.get();
              String reason =
                  node.isAlive() ? "not asked: others took all the time" : node.absence();
              try {
                if (node.isAlive() && left.isPositive()) {
                  byNode.put(node.id(), query.ask(node, left));
                }
              } catch (ControlException e) {
                reason = String.valueOf(e.getMessage());
              }
              return Unanswered.newBuilder().setNode(node.id()).setReason(reason).build();
            });
    return new Answers<>(
        byNode, all.stream().filter(one -> !byNode.containsKey(one.getNode())).toList());
  }
}
