package io.blockring.node.write;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.handoff.BlockCopier;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.store.BlockStore;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.OfferedBlock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a written object resident at its owners. Spooled bytes are used only if the bucket's
 * current version is provably the written one. In every other case the owners read the bucket.
 */
public final class CacheOnWrite implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CacheOnWrite.class);

  private static final Duration STEP_DEADLINE = Duration.ofSeconds(30);
  private static final int CONCURRENT_OBJECTS = 8;
  private static final int CONCURRENT_BLOCKS = 8;
  private static final int MAX_WAITING = 1_000;

  /**
   * A write that the bucket has acknowledged.
   *
   * @param etag from the bucket's answer, without quotes
   * @param versionId from the same answer; empty when it has none
   * @param writeId the id that this write gave to the object; empty when it is unknown
   * @param bodies the spooled parts of the object, in order
   * @param source the version that the object is a copy of; null when it is none
   */
  public record Written(
      VolumeInfo volume,
      String key,
      String etag,
      String versionId,
      String writeId,
      List<UploadSpool.Body> bodies,
      @Nullable OpenObject source) {

    boolean hasBytesOf(OpenObject current, Identity identity) {
      return !etag.isEmpty()
          && (identity.kind() != Identity.Kind.WRITE
              || identity.equals(Identity.ofWrite(writeId, current.etag())))
          && current.etag().equals("\"" + etag + "\"")
          && (current.versionId().isEmpty() || current.versionId().equals(versionId))
          && bodies.stream().allMatch(UploadSpool.Body::isWhole)
          && size() == current.size();
    }

    private long size() {
      return source != null
          ? source.size()
          : bodies.stream().mapToLong(UploadSpool.Body::length).sum();
    }
  }

  private final Namespace namespace;
  private final BlockStore store;
  private final ByteBudget buffers;
  private final BlockCopier copier;
  private final Supplier<ClusterView> view;
  private final MemberClient control;
  private final LongAdder failures = new LongAdder();
  private final WorkerPool queue =
      WorkerPool.onVirtualThreads("cache-on-write", CONCURRENT_OBJECTS, MAX_WAITING);

  /** An object of one block does not wait behind checkpoints. */
  private final WorkerPool smallQueue =
      WorkerPool.onVirtualThreads("cache-on-write", CONCURRENT_OBJECTS, MAX_WAITING);

  public CacheOnWrite(
      Namespace namespace,
      BlockStore store,
      ByteBudget buffers,
      Supplier<ClusterView> view,
      MemberClient control) {
    this.namespace = namespace;
    this.store = store;
    this.buffers = buffers;
    this.copier = new BlockCopier(store, buffers);
    this.view = view;
    this.control = control;
  }

  /** Takes the bodies over. Returns when the object is resident, or after the wait; never fails. */
  public void keep(Written written, Duration wait) {
    try {
      boolean isSmall = written.size() > 0 && written.size() <= written.volume.blockBytes();
      (isSmall ? smallQueue : queue)
          .submit(() -> run(written))
          .get(wait.toMillis(), TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      failures.increment();
      written.bodies.forEach(UploadSpool.Body::discard);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("{} is acknowledged before it is resident", written.key, e);
    }
  }

  /** The number of written objects that did not become resident. */
  public long failures() {
    return failures.sum();
  }

  private void run(Written written) {
    try {
      OpenObject current =
          namespace.open(written.volume, written.key, Namespace.Intent.STAT, step());
      Version version = current.version();
      if (version == null) {
        throw new IOException("the object has no identity yet");
      }
      placeBlocks(written, version, written.hasBytesOf(current, version.identity()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) { // Whatever goes wrong here is only a miss.
      failures.increment();
      LOG.info(
          "/{}/{} is written but not cached: {}", written.volume.name(), written.key, e.toString());
    } finally {
      written.bodies.forEach(UploadSpool.Body::discard);
    }
  }

  /** Stores one block after the other here, while earlier ones travel to their owners. */
  private void placeBlocks(Written written, Version version, boolean hasBytes)
      throws IOException, InterruptedException {
    Deque<UploadSpool.Body> spooled = new ArrayDeque<>(written.bodies);
    AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
    boolean isReadable = hasBytes;
    try (BoundedThreads threads = new BoundedThreads(CONCURRENT_BLOCKS)) {
      for (int index = 0; index < version.blockCount() && failure.get() == null; index++) {
        BlockRange block = BlockRange.whole(version, index);
        boolean isStored = false;
        try {
          isStored = isReadable && storeNext(block, spooled, written.source);
        } catch (IOException | ReadException e) {
          LOG.warn("{} and the blocks after it come from the bucket: {}", block, e.getMessage());
          isReadable = false;
        }
        boolean isNew = isStored;
        threads.submit(
            () -> {
              try {
                bringToOwners(block, written.volume.replicas(), isNew);
              } catch (IOException e) {
                failure.set(e);
              }
            });
      }
      threads.join();
    }
    IOException cause = failure.get();
    if (cause != null) {
      throw cause;
    }
  }

  /** Returns whether this node's store took the block. */
  private boolean storeNext(
      BlockRange block, Deque<UploadSpool.Body> spooled, @Nullable OpenObject source)
      throws IOException, ReadException, InterruptedException {
    ReadScope scope = step();
    try (ByteBudget.Loan loan = buffers.borrowSpare(Permits.Holder.SELF, scope.remainingMillis())) {
      if (loan == null) {
        throw new IOException("no buffer was free");
      }
      ByteBuffer bytes = loan.buffer().clear().limit(block.length());
      if (source != null) {
        long offset = (long) block.blockIndex() * block.version().blockBytes();
        namespace.read(source, offset, block.length(), new ByteSink.IntoBuffer(bytes), scope);
      } else {
        spooled.getFirst().read(bytes);
      }
      while (bytes.hasRemaining()) {
        spooled.removeFirst().discard();
        spooled.getFirst().read(bytes);
      }
      return copier.storeOwned(BlockCopier.Block.of(block), bytes.flip(), scope).outcome()
          == BlockCopier.Outcome.STORED;
    }
  }

  /**
   * @param isNew whether this node has just stored the block
   */
  private void bringToOwners(BlockRange block, int replicas, boolean isNew) throws IOException {
    List<Member> owners = view.get().owners(block.placementHash(), replicas);
    for (Member owner : owners) {
      if (!isNew || !(owner.isSelf() || offer(owner, block))) {
        fill(owner, block);
      }
    }
    if (isNew && !owners.isEmpty() && owners.stream().noneMatch(Member::isSelf)) {
      if (store.keepsCopies()) {
        store.setCopy(block.key(), true);
      } else {
        store.drop(block.key(), BlockStore.DropReason.ASKED);
      }
    }
  }

  /** Returns whether the owner has the block now. */
  private boolean offer(Member owner, BlockRange block) throws ControlException {
    OfferedBlock offered =
        ControlWire.offered(block.key())
            .setLength(block.length())
            .setPlacementHash(block.placementHash())
            .setVolume(block.version().name().volume().digest().high())
            .build();
    var outcome =
        control
            .offer(owner.control(), view.get().selfId(), List.of(offered), STEP_DEADLINE)
            .getOutcomes(0);
    return outcome == BlockOfferReply.Outcome.MOVED || outcome == BlockOfferReply.Outcome.HAD;
  }

  private void fill(Member owner, BlockRange block) throws IOException {
    StringBuilder failure = new StringBuilder();
    control.fill(
        owner.control(),
        block.version(),
        List.of(block.blockIndex()),
        step(),
        result -> failure.append(result.getReason()));
    if (!failure.isEmpty()) {
      throw new IOException(block + " on " + owner.id() + ": " + failure);
    }
  }

  private static ReadScope step() {
    return ReadScope.of(TrafficClass.WARM_UP, STEP_DEADLINE);
  }

  @Override
  public void close() {
    queue.shutdownNow();
    smallQueue.shutdownNow();
  }
}
