package io.blockring.node.serve.control;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.TimerWheel;
import io.blockring.client.metadata.Fact;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Answer;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.read.fill.Fills.FillEnd;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.BlockStore.KeepCounts;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.FillRequest;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import io.blockring.wire.v1.FilledObjects;
import io.blockring.wire.v1.HeldObjects;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.ObjectList;
import io.blockring.wire.v1.ResidencyReply;
import io.blockring.wire.v1.ResidencyRequest;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.RoomRequest;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.roaringbitmap.RoaringBitmap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets members, and this node itself, ask which blocks this node stores, and have it fill, pin or
 * drop blocks. Block bytes never come this way.
 */
public final class BlockService extends Service {
  private static final Logger LOG = LoggerFactory.getLogger(BlockService.class);
  private static final int CONCURRENT_FILLS = 8;
  private static final long BUSY_PAUSE_MILLIS = 100;

  private static final FillResult UNRESOLVED = failed(0, "");

  private final VolumeTable volumes;
  private final MetadataCache metadata;
  private final BlockStore store;
  private final Fills fills;
  private final Consumer<BlockRange> awaitCommit;
  private final MemoryTier memory;
  private final ThreadFactory background;

  /** Limits the fills of warm-ups over all calls, because readers' fills need buffers too. */
  private final Semaphore warmUps;

  /**
   * @param metadata keeps the versions that fills of small objects find
   * @param awaitCommit waits for the key of a block that a write has just sent here
   */
  public BlockService(
      VolumeTable volumes,
      MetadataCache metadata,
      BlockStore store,
      Fills fills,
      Consumer<BlockRange> awaitCommit,
      MemoryTier memory,
      ThreadFactory background) {
    super(BlocksGrpc.SERVICE_NAME);
    this.volumes = volumes;
    this.metadata = metadata;
    this.store = store;
    this.fills = fills;
    this.awaitCommit = awaitCommit;
    this.memory = memory;
    this.background = background;
    this.warmUps = new Semaphore(fills.forOthersThanReaders(), true);
    on(BlocksGrpc.getGetRoomMethod(), this::getRoom);
    on(BlocksGrpc.getGetResidencyMethod(), this::getResidency);
    on(BlocksGrpc.getGetHeldObjectsMethod(), this::getHeldObjects);
    on(BlocksGrpc.getKeepBlocksMethod(), this::keepBlocks);
    on(BlocksGrpc.getPurgeVersionsMethod(), this::purgeVersions);
    on(BlocksGrpc.getFillObjectsMethod(), this::fillObjects);
    methods.addMethod(BlocksGrpc.getFillMethod(), ServerCalls.asyncServerStreamingCall(this::fill));
  }

  private RoomReply getRoom(RoomRequest request) {
    Set<VolumeId> volumes =
        request.getVolumeIdsList().stream().map(VolumeId::parse).collect(Collectors.toSet());
    return RoomReply.newBuilder()
        .setBytes(store.roomFor(volumes, request.getPin()))
        .setFillBytes((long) fills.forOthersThanReaders() * Blocks.DEFAULT_BLOCK_BYTES)
        .build();
  }

  private ResidencyReply getResidency(ResidencyRequest request) {
    Version version = version(request.getVersion());
    RoaringBitmap blocks = those(version.blockCount(), block -> isOwned(version.block(block)));
    int[] pinned = blocks.stream().filter(block -> store.isPinned(version.block(block))).toArray();
    return ResidencyReply.newBuilder()
        .setBlocks(ControlWire.wire(blocks))
        .setPinned(ControlWire.wire(RoaringBitmap.bitmapOf(pinned)))
        .build();
  }

  private List<Version> versions(ObjectList list) {
    return list.getVersionsList().stream().map(this::version).toList();
  }

  private Version version(io.blockring.wire.v1.Version wire) {
    Version version = ControlWire.version(wire);
    Volume bound = volumes.byId(version.name().volume());
    // A block's key does not contain its size, so another size would store other bytes under it.
    if (bound != null && bound.info().blockBytes() != version.blockBytes()) {
      throw new IllegalArgumentException(
          "%s has blocks of %d bytes, not %d"
              .formatted(version, bound.info().blockBytes(), version.blockBytes()));
    }
    if (version.blockCount() > Blocks.MAX_IN_OBJECT) {
      throw new IllegalArgumentException(
          version + " has " + version.blockCount() + " blocks, limit " + Blocks.MAX_IN_OBJECT);
    }
    return version;
  }

  private static void checkBlock(Version version, int block) {
    if (block < 0 || block >= version.blockCount()) {
      throw new IllegalArgumentException(
          "block " + block + " of " + version + ", which has " + version.blockCount());
    }
  }

  /** Local copies do not count: nobody looks for a block there. */
  private boolean isOwned(BlockKey key) {
    return store.contains(key) && !store.isCopy(key);
  }

  private static RoaringBitmap those(int count, IntPredicate isWanted) {
    return RoaringBitmap.bitmapOf(IntStream.range(0, count).filter(isWanted).toArray());
  }

  private HeldObjects getHeldObjects(ObjectList request) {
    List<Version> versions = versions(request);
    IntPredicate isHeld =
        i -> versions.get(i).blockCount() == 1 && isOwned(versions.get(i).block(0));
    RoaringBitmap held = those(versions.size(), isHeld);
    return HeldObjects.newBuilder().setIndexes(ControlWire.wire(held)).build();
  }

  private KeepBlocksReply keepBlocks(KeepBlocksRequest request) {
    return message(
        switch (request.getAction()) {
          case PIN -> keep(KeepAction.PIN, request);
          case UNPIN -> keep(KeepAction.UNPIN, request);
          case EVICT -> keep(KeepAction.EVICT, request);
          case UNPIN_ALL -> store.unpinAll();
          case DEMOTE -> demote(request);
          case NONE, UNRECOGNIZED ->
              throw new IllegalArgumentException(
                  "action "
                      + request.getActionValue()
                      + " is none of PIN, UNPIN, EVICT, UNPIN_ALL, DEMOTE");
        });
  }

  private KeepCounts keep(KeepAction action, KeepBlocksRequest request) {
    Version version = version(request.getVersion());
    RoaringBitmap blocks = ControlWire.blocks(request.getBlocks());
    // A save ends before its blocks have their keys. Those would outlast an eviction.
    for (int block : blocks) {
      checkBlock(version, block);
      if (!store.contains(version.block(block))) {
        awaitCommit.accept(BlockRange.whole(version, block));
      }
    }
    KeepCounts sum = KeepCounts.NONE;
    for (int block : blocks) {
      if (action == KeepAction.EVICT) {
        memory.forget(BlockRange.whole(version, block));
      }
      // Every member is asked to evict every block, so a missing block is not counted.
      if (action != KeepAction.EVICT || store.contains(version.block(block))) {
        sum = sum.plus(store.keep(action, version.block(block), version.name().volume()));
      }
    }
    return sum;
  }

  /** An owned block that becomes a local copy is the first to be evicted. */
  private KeepCounts demote(KeepBlocksRequest request) {
    Version version = version(request.getVersion());
    for (int block : ControlWire.blocks(request.getBlocks())) {
      checkBlock(version, block);
      store.setCopy(version.block(block), true);
    }
    return KeepCounts.NONE;
  }

  private static KeepBlocksReply message(KeepCounts counts) {
    return KeepBlocksReply.newBuilder()
        .setDone(counts.done())
        .setDoneBytes(counts.doneBytes())
        .setAbsent(counts.absent())
        .setRefused(counts.refused())
        .setReason(counts.reason())
        .build();
  }

  private KeepBlocksReply purgeVersions(ObjectList request) {
    KeepCounts sum = KeepCounts.NONE;
    for (Version version : versions(request)) {
      for (int block = 0; block < version.blockCount(); block++) {
        if (store.contains(version.block(block))) {
          store.drop(version.block(block), BlockStore.DropReason.ASKED);
          sum = sum.plus(new KeepCounts(1, version.blockLength(block), 0, 0, ""));
        }
      }
      memory.forget(version.digest());
    }
    return message(sum);
  }

  private void fill(FillRequest request, StreamObserver<FillResult> reply) {
    try {
      Version version = version(request.getVersion());
      ReadScope scope = ControlService.scope(request.getTraceId(), request.getTrafficClass(), 0);
      request.getBlocksList().forEach(block -> checkBlock(version, block));
      boolean isWarmUp = scope.trafficClass() == TrafficClass.WARM_UP;
      // The results must leave before the caller gives up, also beside a block that hangs.
      long spareMillis = scope.remainingMillis() / 10;
      ReadScope early =
          scope.until(scope.deadlineNanos() - TimeUnit.MILLISECONDS.toNanos(spareMillis));
      Queue<FillResult> results = new ConcurrentLinkedQueue<>();
      forEachConcurrently(
          request.getBlocksCount(),
          isWarmUp ? warmUps : new Semaphore(CONCURRENT_FILLS),
          index -> {
            int block = request.getBlocks(index);
            results.add(bringIn(version, block, early));
            if (request.getRenew()) {
              store.renew(version.block(block));
            }
          });
      if (request.getInOneMessage() && !results.isEmpty()) {
        reply.onNext(FillResult.newBuilder().addAllBatch(results).build());
      } else {
        results.forEach(reply::onNext);
      }
      reply.onCompleted();
    } catch (RuntimeException e) {
      reply.onError(status(e));
    }
  }

  private FilledObjects fillObjects(ObjectList request) {
    List<Version> listed = versions(request);
    ReadScope scope = ControlService.scope(request.getTraceId(), request.getTrafficClass(), 0);
    FillResult[] filled = new FillResult[listed.size()];
    Arrays.fill(filled, UNRESOLVED);
    Map<ObjectName, Fact> found = new ConcurrentHashMap<>();
    forEachConcurrently(
        filled.length, warmUps, i -> filled[i] = object(listed.get(i), found, scope));
    metadata.keep(found);
    return FilledObjects.newBuilder().addAllObjects(List.of(filled)).build();
  }

  /** Runs the work for each index on a background thread that holds a permit, and waits for all. */
  private void forEachConcurrently(int count, Semaphore permits, IntConsumer work) {
    AtomicInteger next = new AtomicInteger();
    Runnable worker =
        () -> {
          for (int index = next.getAndIncrement(); index < count; index = next.getAndIncrement()) {
            permits.acquireUninterruptibly();
            try {
              work.accept(index);
            } catch (RuntimeException e) {
              LOG.error("a fill has failed here", e);
            } finally {
              permits.release();
            }
          }
        };
    int workers = Math.min(count, Math.max(CONCURRENT_FILLS, fills.forOthersThanReaders()));
    try (ExecutorService threads = Executors.newThreadPerTaskExecutor(background)) {
      Collections.nCopies(workers, worker).forEach(threads::execute);
    }
  }

  private FillResult object(Version listed, Map<ObjectName, Fact> found, ReadScope scope) {
    if (listed.blockCount() == 1 && store.contains(listed.block(0))) {
      return bringInObject(listed, scope);
    }
    try {
      // One request returns the version and the bytes.
      Volume volume = volumes.of("", listed.name().volume());
      Fact fact =
          metadata.firstBlocks.fetch(volume, listed.name().key(), listed, scope, Runnable::run);
      found.put(listed.name(), fact);
      ObjectMetadata current = fact.details();
      if (current == null
          || current.identity() == null
          || current.size() == 0
          || current.size() > listed.blockBytes()) {
        return UNRESOLVED;
      }
      Version version =
          new Version(listed.name(), current.identity(), current.size(), listed.blockBytes());
      FillResult filled = bringInObject(version, scope);
      // The block may have arrived with that request before anybody looked for it.
      return filled.getOutcome() == Outcome.RESIDENT_BEFORE
          ? filled.toBuilder().setOutcome(Outcome.FETCHED).build()
          : filled;
    } catch (OriginException | IllegalArgumentException e) {
      return UNRESOLVED;
    }
  }

  private FillResult bringInObject(Version version, ReadScope scope) {
    FillResult filled = bringIn(version, 0, scope);
    store.renew(version.block(0));
    return filled.toBuilder().setVersion(ControlWire.wire(version)).build();
  }

  private FillResult bringIn(Version version, int block, ReadScope scope) {
    try {
      if (store.contains(version.block(block))) {
        return ControlWire.filled(block, Outcome.RESIDENT_BEFORE, "");
      }
      while (true) {
        CompletableFuture<FillEnd> fill = fills.bringIn(version, block, scope);
        if (!TimerWheel.await(fill, scope.deadlineNanos() - System.nanoTime())) {
          return failed(block, "not in before the deadline");
        }
        FillEnd end = fill.get();
        if (!(end.answer() instanceof Answer.Busy)
            || scope.remainingMillis() <= BUSY_PAUSE_MILLIS) {
          return filled(block, end);
        }
        Thread.sleep(BUSY_PAUSE_MILLIS);
      }

    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return failed(block, "interrupted");
    } catch (ExecutionException e) {
      return failed(block, String.valueOf(e.getCause()));
    } finally {
      // A caller that has this node fill a block relies on it, so a local copy becomes owned.
      store.setCopy(version.block(block), false);
    }
  }

  private static FillResult filled(int block, FillEnd end) {
    return switch (end.answer()) {
      case Answer.Complete _ ->
          end.isResident()
              ? ControlWire.filled(block, Outcome.FETCHED, "")
              : ControlWire.filled(
                  block, Outcome.NO_SPACE, "fetched, but the store did not keep it");
      case Answer.Changed changed -> ControlWire.filled(block, Outcome.CHANGED, changed.reason());
      case Answer.Absent absent -> failed(block, absent.reason());
      case Answer.Failed failed -> failed(block, failed.reason());
      case Answer.Busy busy -> failed(block, busy.reason());
      case Answer.OriginTrouble trouble -> failed(block, trouble.kind() + ": " + trouble.reason());
    };
  }

  private static FillResult failed(int block, String reason) {
    return ControlWire.filled(block, Outcome.FAILED, reason);
  }
}
