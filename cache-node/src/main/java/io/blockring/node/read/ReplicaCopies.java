package io.blockring.node.read;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.volumes.VolumeTable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other owners of a block to copy it, once the first owner has filled it. Each reads it
 * from here, with a lower priority than readers. A block that does not fit a member's queue, or
 * whose copy fails, is copied when somebody reads it there or when the members change next. Safe
 * for many threads.
 */
public final class ReplicaCopies implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCopies.class);

  /** This many blocks may wait for one member: 4 GiB, with blocks of 4 MiB. */
  private static final int MAX_WAITING = 1024;

  /** One member is asked for this many blocks concurrently. */
  private static final int MAX_CONCURRENT = 4;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Asks a member to bring a block in, as {@link io.blockring.node.cluster.MemberClient#fill}. */
  @FunctionalInterface
  public interface Asking {
    void fill(ControlAddress node, BlockRange block, ReadScope scope) throws ControlException;
  }

  private final VolumeTable volumes;
  private final Routes routes;
  private final Asking asking;
  private final Predicate<BlockKey> isHere;

  /** Each member has its own queue, so one that hangs delays no other. */
  private final Map<String, WorkerPool> queues = new ConcurrentHashMap<>();

  private volatile boolean isClosed;

  public ReplicaCopies(
      VolumeTable volumes, Routes routes, Predicate<BlockKey> isHere, Asking asking) {
    this.isHere = isHere;
    this.volumes = volumes;
    this.routes = routes;
    this.asking = asking;
  }

  /** Call this when this node has filled a block. */
  public void filled(BlockRange block) {
    List<Routes.Member> owners = owners(block);
    if (owners.size() < 2 || !owners.getFirst().isSelf()) {
      return;
    }
    for (Routes.Member owner : owners.subList(1, owners.size())) {
      WorkerPool queue = queues.computeIfAbsent(owner.id(), ReplicaCopies::newQueue);
      queue.tryExecute(() -> ask(owner, block));
    }
  }

  private List<Routes.Member> owners(BlockRange block) {
    int replicas = volumes.replicasOf(block.version());
    return replicas == 1 ? List.of() : routes.owners(block.placementHash(), replicas);
  }

  /** The pool needs no closing, because its threads end when nothing is left to copy. */
  private static WorkerPool newQueue(String member) {
    return WorkerPool.onVirtualThreads("replicate-" + member, MAX_CONCURRENT, MAX_WAITING)
        .endingIdleThreadsAfter(Duration.ofSeconds(1));
  }

  private void ask(Routes.Member owner, BlockRange block) {
    // While the block waited, the member may have gone away or the ring may have changed.
    // The copy of an evicted block would fetch it again, and that fill would queue another copy.
    if (isClosed || !owners(block).contains(owner) || !isHere.test(block.key())) {
      return;
    }
    ReadScope scope = ReadScope.of(TrafficClass.REPAIR, TIMEOUT);
    try {
      asking.fill(ControlAddress.of(owner), block, scope);
    } catch (ControlException e) {
      LOG.debug("{} did not copy {}", owner.id(), block, e);
    }
  }

  /** Begins no further copy; those under way end by their deadline. */
  @Override
  public void close() {
    isClosed = true;
  }
}
