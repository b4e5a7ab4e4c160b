package io.blockring.node.admin.stats;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Unanswered;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks every node for its stats. A node that does not answer is named, and never waited for longer
 * than {@link #TIMEOUT}. Concurrent callers share the answers. Safe for many threads.
 */
public final class Gatherer {
  /** For all answers together. */
  public static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** What {@link #recent} asks for. */
  public static final Duration RECENT = Duration.ofSeconds(30);

  /** Answers up to this old are given again. */
  static final Duration SHARED_FOR = Duration.ofMillis(500);

  private static final int MAX_CONCURRENT = 32;

  /**
   * A member of the cluster.
   *
   * @param absence why there is no use in asking it, like {@code away}; empty when there is
   */
  public record Node(String id, String absence, ControlAddress address) {}

  /**
   * The nodes' answers.
   *
   * @param epochMillis wall clock, to which ages in the answers refer
   * @param byNode of those that answered, by id
   */
  public record Gathered(
      long epochMillis, Map<String, Stats> byNode, List<Unanswered> unanswered) {}

  /** Asks one node, this one too. */
  @FunctionalInterface
  public interface Question {
    Stats ask(ControlAddress node, StatsRequest request, Duration deadline) throws ControlException;
  }

  /** Any other question to one node. */
  @FunctionalInterface
  public interface Query<T> {
    T ask(Node node, Duration deadline) throws ControlException;
  }

  /** The answers to a {@link Query}, by node id, and the nodes that gave none. */
  public record Answers<T>(Map<String, T> byNode, List<Unanswered> unanswered) {}

  private record Answer<T>(String node, @Nullable T value, String reason) {}

  private final Supplier<List<Node>> nodes;
  private final Question question;
  private final ReentrantLock recentLock = new ReentrantLock();

  @GuardedBy("recentLock")
  private @Nullable Gathered recent;

  @GuardedBy("recentLock")
  private long recentNanos;

  public Gatherer(Supplier<List<Node>> nodes, Question question) {
    this.nodes = nodes;
    this.question = question;
  }

  /** Asks the members of a cluster over their control ports. */
  public static Gatherer of(Cluster cluster, MemberClient control) {
    return new Gatherer(
        () ->
            cluster.view().members().stream()
                .map(member -> new Node(member.id(), member.absence(), member.control()))
                .toList(),
        control::stats);
  }

  /** Stats of now and of the last {@link #RECENT}, at most {@link #SHARED_FOR} old. */
  public Gathered recent() throws InterruptedException {
    recentLock.lockInterruptibly();
    try {
      Gathered last = recent;
      if (last == null || System.nanoTime() - recentNanos > SHARED_FOR.toNanos()) {
        last = gather(RECENT);
        recent = last;
        recentNanos = System.nanoTime();
      }
      return last;
    } finally {
      recentLock.unlock();
    }
  }

  /** Stats of a longer time. */
  public Gathered gather(Duration window) throws InterruptedException {
    return gather(
        StatsRequest.newBuilder().setWindowMillis((int) window.toMillis()).build(), TIMEOUT);
  }

  /** The stats that a request asks for. */
  public Gathered gather(StatsRequest request, Duration timeout) throws InterruptedException {
    long epochMillis = System.currentTimeMillis();

    Answers<Stats> answers =
        ask(
            timeout,
            MAX_CONCURRENT,
            (node, deadline) -> question.ask(node.address(), request, deadline));
    return new Gathered(epochMillis, answers.byNode(), answers.unanswered());
  }

  /**
   * Asks every node that is alive.
   *
   * @param timeout for all answers together
   * @param maxConcurrent the most nodes that are asked at the same time
   */
  public <T> Answers<T> ask(Duration timeout, int maxConcurrent, Query<T> query)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Semaphore permits = new Semaphore(maxConcurrent);
    List<Future<Answer<T>>> asked = new ArrayList<>();
    Map<String, T> byNode = new TreeMap<>();
    List<Unanswered> unanswered = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Node node : nodes.get()) {
        asked.add(threads.submit(() -> answer(node, query, timeout, deadlineNanos, permits)));
      }
      for (Future<Answer<T>> future : asked) {
        Answer<T> answer = of(future);
        if (answer.value() == null) {
          unanswered.add(
              Unanswered.newBuilder().setNode(answer.node()).setReason(answer.reason()).build());
        } else {
          byNode.put(answer.node(), answer.value());
        }
      }
    }
    return new Answers<>(byNode, unanswered);
  }

  private static <T> Answer<T> answer(
      Node node, Query<T> query, Duration timeout, long deadlineNanos, Semaphore permits)
      throws InterruptedException {
    if (!node.absence().isEmpty()) {
      return new Answer<>(node.id(), null, node.absence());
    }
    if (!permits.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
      return new Answer<>(
          node.id(), null, "not asked: others took all " + timeout.toMillis() + " ms");
    }
    try {
      Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
      return new Answer<>(node.id(), query.ask(node, left), "");
    } catch (ControlException e) {
      return new Answer<>(node.id(), null, String.valueOf(e.getMessage()));
    } finally {
      permits.release();
    }
  }

  private static <T> Answer<T> of(Future<Answer<T>> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InterruptedException) {
        throw new InterruptedException("interrupted while nodes were asked");
      }
      throw new IllegalStateException("asking a node failed", e.getCause());
    }
  }
}
