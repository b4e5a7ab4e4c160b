package io.blockring.node.write;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.client.units.Durations;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.metadata.MarkedKeys.Name;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.metadata.Roster;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The writer's part of the write protocol, for any port: see docs/design/writes.md. It tells the
 * owners of a write's names before the write is sent, and again before it is acknowledged. An owner
 * that does not answer is fenced. Safe for many threads.
 */
public final class WriteMarks {
  /** This covers a change of the roster, and then a fence. */
  public static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** An owner that works for longer, as with a hanging disk, is fenced like a silent one. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(8);

  private static final Duration RENEW_AFTER = Duration.ofSeconds(5);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
  private static final int MAX_CONCURRENT = 64;

  /** An owner that restarts during a write gets the end of its mark if it is back by then. */
  private static final Duration LATE_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration LATE_PAUSE = Duration.ofSeconds(2);
  private static final int MAX_LATE = 1_000;

  private static final String PROCESS = UUID.randomUUID() + "-";
  private static final AtomicLong NUMBERS = new AtomicLong();

  private final Supplier<ClusterView> view;
  private final MetadataCache metadata;
  private final Duration timeout;
  private final Semaphore late = new Semaphore(MAX_LATE);

  /**
   * @param timeout the time for each step of a write; {@link #TIMEOUT} outside of tests
   */
  public WriteMarks(Supplier<ClusterView> view, MetadataCache metadata, Duration timeout) {
    this.view = view;
    this.metadata = metadata;
    this.timeout = timeout;
  }

  /**
   * Marks keys before their write is sent. Without keys, no member is called.
   *
   * @param mayDelete whether the write may remove a key, and so empty a folder
   * @throws IOException when this node is cut off from its cluster: the write must not be sent
   * @throws IllegalArgumentException when the keys lie in too many folders
   */
  public Mark begin(List<ObjectName> keys, boolean mayDelete, OwnLease own) throws IOException {
    Mark mark = new Mark(Name.of(keys), mayDelete);
    mark.message.setOwnLease(own);
    try {
      mark.send();
    } catch (IOException e) {
      Thread.startVirtualThread(mark::cancel); // The client need not wait for an owner twice.
      throw e;
    }
    return mark;
  }

  /**
   * The mark of one write. If the outcome of the write is unknown, the mark is left to expire. Its
   * methods also work on an interrupted thread, whose client has left.
   */
  public final class Mark {
    private final Map<Name, List<ObjectName>> names;
    private final WriteMark.Builder message =
        WriteMark.newBuilder().setId(PROCESS + NUMBERS.incrementAndGet());

    /** The members that may have the mark. */
    private final Set<String> marked = ConcurrentHashMap.newKeySet();

    private long sentNanos;

    private Mark(Map<Name, List<ObjectName>> names, boolean mayDelete) {
      this.names = names;
      message.setMayDelete(mayDelete);
    }

    /**
     * Renews the mark. Call it before the last bytes of a body leave, because a long upload may
     * outlast marks and members.
     *
     * @throws IOException as {@link #begin}
     */
    public void renew() throws IOException {
      if (System.nanoTime() - sentNanos > RENEW_AFTER.toNanos()) {
        send();
      }
    }

    /**
     * Ends the mark of a write that the origin has done. When this returns, no node and no mount
     * serves the older state.
     *
     * @param written what is known of the written object
     * @throws IOException when that is not certain: the write must not be acknowledged
     */
    public void end(Outcome outcome, ListPage.@Nullable Entry written) throws IOException {
      message.setOutcome(outcome);
      if (written != null) {
        message.setWritten(ControlWire.wire(written));
      }
      send();
      marked.forEach(this::releaseLater);
    }

    /** Ends the mark of a write that the origin has not done, and never will. */
    public void cancel() {
      try {
        uninterrupted(
            () -> BoundedThreads.forEach(MAX_CONCURRENT, List.copyOf(marked), this::release));
      } catch (IOException e) {
        // The mark expires.
      }
      marked.forEach(this::releaseLater);
    }

    private void send() throws IOException {
      if (!names.isEmpty() && !tellOnThisThread()) {
        uninterrupted(this::tellOwners);
      }
      sentNanos = System.nanoTime();
    }

    /** A mount's write is interrupted only long after it was left, so it can spare a thread. */
    private boolean tellOnThisThread() throws IOException {
      if (message.getOwnLease().getHolder() == 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      try {
        tellOwners();
        return true;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      } catch (RuntimeException e) {
        throw new IOException(e.getMessage(), e);
      }
    }

    private void tellOwners() throws IOException, InterruptedException {
      ReadScope scope = ReadScope.of(TrafficClass.REPAIR, timeout);
      Roster roster = metadata.quorum.awaitRoster(scope);
      WriteMark mark = message.setNow(metadata.clock.now()).build();
      Set<String> fenced = ConcurrentHashMap.newKeySet();
      BoundedThreads.forEach(
          MAX_CONCURRENT,
          keysBy(name -> roster.owners(name.folder(), name.name())).entrySet(),
          owner -> {
            if (!tellOrFence(roster, owner.getKey(), with(mark, owner.getValue()), scope)) {
              fenced.add(owner.getKey());
            }
          });
      if (!fenced.isEmpty() && mark.getOutcome() != Outcome.RUNNING) {
        tellStandIns(roster, fenced, mark.toBuilder().setIsForStandIn(true).build(), scope);
      }
    }

    /** Two members then know of the write, so an outage with one of them dead still shows it. */
    private void tellStandIns(Roster roster, Set<String> fenced, WriteMark mark, ReadScope scope)
        throws InterruptedException {
      Function<Name, Collection<String>> standIn =
          name ->
              Collections.disjoint(fenced, roster.owners(name.folder(), name.name()))
                  ? List.of()
                  : roster.standIn(name.folder(), name.name(), view.get()).map(Member::id).stream()
                      .toList();
      BoundedThreads.forEach(
          MAX_CONCURRENT,
          keysBy(standIn).entrySet(),
          one -> tell(one.getKey(), with(mark, one.getValue()), false, scope));
    }

    private Map<String, Set<ObjectName>> keysBy(Function<Name, Collection<String>> members) {
      Map<String, Set<ObjectName>> byMember = new HashMap<>();
      for (var name : names.entrySet()) {
        for (String id : members.apply(name.getKey())) {
          byMember.computeIfAbsent(id, _ -> new HashSet<>()).addAll(name.getValue());
        }
      }
      return byMember;
    }

    /** Returns true if the owner has the mark, and false if it was fenced. */
    private boolean tellOrFence(Roster roster, String owner, WriteMark mark, ReadScope scope)
        throws IOException, InterruptedException {
      Retry retry = new Retry(Backoff.exact(RETRY_PAUSE, RETRY_PAUSE)).until(scope.deadlineNanos());
      for (boolean isDue = !scope.isExpired(); isDue; isDue = retry.pause(Duration.ZERO)) {
        if (tell(owner, mark, retry.failures() > 0, scope)) {
          return true;
        }
        if (metadata.quorum.fence(roster, owner)) {
          return false;
        }
      }
      throw new IOException(
          "member %s owns the key's name and did not answer within %s, nor did enough others"
              .formatted(owner, Durations.format(timeout)));
    }

    /**
     * @param evenIfSilent whether to call a member that is away or has not answered recently
     */
    private boolean tell(String id, WriteMark mark, boolean evenIfSilent, ReadScope scope)
        throws InterruptedException {
      Member member = view.get().member(id).orElse(null);
      if (member == null
          || !(evenIfSilent || (member.isAlive() && metadata.calls.mayAsk(member.route())))) {
        return false;
      }
      if (mark.getOutcome() == Outcome.RUNNING) {
        marked.add(id);
      }
      try {
        long deadline = Math.min(scope.deadlineNanos(), System.nanoTime() + CALL_TIMEOUT.toNanos());
        metadata.mark(member, mark, scope.until(deadline));
      } catch (ControlException e) {
        return false;
      }
      if (mark.getOutcome() != Outcome.RUNNING) {
        marked.remove(id);
      }
      return true;
    }

    private boolean release(String id) throws InterruptedException {
      WriteMark kept =
          WriteMark.newBuilder().setId(message.getId()).setOutcome(Outcome.KEPT).build();
      return tell(id, kept, false, ReadScope.of(TrafficClass.REPAIR, timeout));
    }

    /** A mark that is left behind only costs requests to the origin, until it expires. */
    private void releaseLater(String id) {
      if (late.tryAcquire()) {
        Thread.ofVirtual().name("late-mark").start(() -> releaseUntilDone(id));
      }
    }

    private void releaseUntilDone(String id) {
      Retry retry =
          new Retry(Backoff.exact(LATE_PAUSE, LATE_PAUSE))
              .until(System.nanoTime() + LATE_TIMEOUT.toNanos());
      try {
        while (retry.pause(Duration.ZERO) && !release(id)) {
          // The owner may come back.
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        late.release();
      }
    }
  }

  private static WriteMark with(WriteMark mark, Set<ObjectName> keys) {
    WriteMark.Builder builder = mark.toBuilder();
    keys.forEach(
        key -> builder.addKeysBuilder().setVolumeId(key.volume().toString()).setKey(key.key()));
    return builder.build();
  }

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private static void uninterrupted(Step step) throws IOException {
    CompletableFuture<@Nullable Throwable> failure = new CompletableFuture<>();
    Thread.startVirtualThread(() -> {
      try {
        step.run();
        failure.complete(null);
      } catch (Exception | Error e) {
        failure.complete(e);
      }
    });
    Throwable cause = failure.join();
    if (cause != null) {
      throw new IOException(cause.getMessage(), cause);
    }
  }

  String nodeId() {
    return view.get().selfId();
  }
}
