package io.blockring.benchmarks.warmup;

import io.blockring.benchmarks.Goal;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.warmup.WarmSetEntry;
import io.blockring.warmup.WarmSetRecords;
import io.blockring.warmup.WarmSetRunner;
import io.blockring.warmup.WarmSets;
import io.blockring.warmup.WarmupCluster;
import io.blockring.warmup.WarmupResult;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The real runner warms small objects up on modelled owners. An owner fetches 32 objects at once,
 * each in 50 ms. The bucket lists a page in 100 ms, and the metadata cache has it at once.
 */
final class ModelledOwners implements WarmupCluster {
  private static final int BLOCK = 4 << 20;
  private static final int PAGE = 1_000;
  private static final int REQUESTS_OF_OWNER = 32;
  private static final Duration GET = Duration.ofMillis(50);
  private static final Duration LIST = Duration.ofMillis(100);
  private static final VolumeId VOLUME = VolumeId.of("s3://modelled", "", BLOCK, "auto");
  private static final String ETAG = "\"e\"";

  private final int owners;
  private final NavigableSet<String> names = new TreeSet<>(KeyOrder.UTF_8);
  private final Set<Version> resident = ConcurrentHashMap.newKeySet();
  private final Map<String, Semaphore> free = new ConcurrentHashMap<>();
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicInteger peak = new AtomicInteger();
  private final AtomicInteger listRequests = new AtomicInteger();
  private final AtomicInteger namesListed = new AtomicInteger();

  private ModelledOwners(int owners, int objects) {
    this.owners = owners;
    for (int i = 0; i < objects; i++) {
      names.add("/data/set/" + i);
    }
  }

  static void run(int objects) throws Exception {
    ModelledOwners few = warm(16, objects);
    List<ModelledOwners> more = List.of(warm(100, objects), warm(1_000, objects));
    Goal.atLeast("requests in flight on 16 nodes", few.peak.get(), 16 * REQUESTS_OF_OWNER);
    int listed = few.namesListed.get();
    for (ModelledOwners many : more) {
      Goal.atLeast(
          "requests in flight on " + many.owners + " nodes", many.peak.get(), few.peak.get());
      listed = Math.max(listed, many.namesListed.get());
    }
    // The last page of each range reaches into the next range.
    Goal.atMost("listed once: names listed / names", (double) listed / objects, 1.5);
  }

  private static ModelledOwners warm(int owners, int objects) throws Exception {
    ModelledOwners cluster = new ModelledOwners(owners, objects);
    CompletableFuture<Warmup> ended = new CompletableFuture<>();
    try (WarmSetRunner runner = new WarmSetRunner(new OneSet(), cluster, ended::complete)) {
      runner.start(Duration.ZERO, Thread.ofVirtual().factory());
      Warmup end = ended.get();
      if (end.getState() != Warmup.State.COMPLETE || cluster.resident.size() != objects) {
        throw new IllegalStateException("the warm-up ended as " + end);
      }
      System.out.printf(
          Locale.ROOT,
          "%,d modelled nodes, %,d objects: %.1f s, at most %d requests in flight, %d listing"
              + " requests%n",
          owners,
          objects,
          end.getElapsedMillis() / 1e3,
          cluster.peak.get(),
          cluster.listRequests.get());
    }
    return cluster;
  }

  /** The records of a cluster with one set, which this member runs. */
  private static final class OneSet implements WarmSetRecords {
    private final WarmSetRecord record =
        WarmSetRecord.newBuilder()
            .setSet(
                WarmSets.checked(WarmSet.newBuilder().setName("set").addPaths("/data/set").build()))
            .setGoal(WarmSetRecord.Goal.RUN)
            .build();
    private volatile WarmSetState state = WarmSetState.getDefaultInstance();

    @Override
    public List<WarmSetEntry> all() {
      return List.of(new WarmSetEntry("set", record, state));
    }

    @Override
    public boolean isMine(String id) {
      return true;
    }

    @Override
    public String owners() {
      return "all";
    }

    @Override
    public String self() {
      return "node-0";
    }

    @Override
    public synchronized void edit(WarmSetEntry entry, UnaryOperator<WarmSetState> change) {
      state = change.apply(state);
    }

    @Override
    public void forget(WarmSetEntry entry) {}
  }

  private static void take(Duration time) throws ReadException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted");
    }
  }

  /** The set has no folders, so the delimiter changes nothing. */
  @Override
  public ListPage list(ListPage.Query query, ReadScope scope) throws ReadException {
    take(LIST);
    ListPage page = page(query.startAfter(), query.maxKeys());
    listRequests.incrementAndGet();
    namesListed.addAndGet(page.entries().size());
    return page;
  }

  @Override
  public ListPage listKnown(String prefix, String startAfter, ReadScope scope) {
    return page(startAfter, PAGE);
  }

  private ListPage page(String startAfter, int maxKeys) {
    List<ListPage.Entry> page = new ArrayList<>();
    for (String name : names.tailSet(startAfter, false)) {
      if (page.size() == maxKeys) {
        return new ListPage(page, page.getLast().name());
      }
      page.add(new ListPage.Entry(name, false, 10_000, ETAG, 0));
    }
    return new ListPage(page, "");
  }

  @Override
  public Version listed(ListPage.Entry entry) {
    Identity identity = new Identity(Identity.Kind.ETAG, ETAG);
    return new Version(new ObjectName(VOLUME, entry.name()), identity, entry.size(), BLOCK);
  }

  @Override
  public String owner(Version version, int block) {
    return "node-" + Long.remainderUnsigned(version.placement().hash(block), owners);
  }

  @Override
  public BitSet held(String member, List<Version> versions, ReadScope scope) {
    BitSet held = new BitSet();
    for (int i = 0; i < versions.size(); i++) {
      held.set(i, resident.contains(versions.get(i)));
    }
    return held;
  }

  @Override
  public List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope)
      throws ReadException {
    List<FillResult> results = new ArrayList<>();
    int cold = 0;
    for (Version version : listed) {
      boolean isNew = resident.add(version);
      cold += isNew ? 1 : 0;
      FillResult.Outcome outcome =
          isNew ? FillResult.Outcome.FETCHED : FillResult.Outcome.RESIDENT_BEFORE;
      results.add(
          ControlWire.filled(0, outcome, "").toBuilder()
              .setVersion(ControlWire.wire(version))
              .build());
    }
    Semaphore owner = free.computeIfAbsent(member, _ -> new Semaphore(REQUESTS_OF_OWNER, true));
    for (; cold > 0; cold -= REQUESTS_OF_OWNER) {
      int some = Math.min(REQUESTS_OF_OWNER, cold);
      owner.acquireUninterruptibly(some);
      try {
        peak.accumulateAndGet(inFlight.addAndGet(some), Math::max);
        take(GET);
      } finally {
        inFlight.addAndGet(-some);
        owner.release(some);
      }
    }
    return results;
  }

  @Override
  public BitSet residency(Version version, ReadScope scope) {
    return held("", List.of(version), scope);
  }

  @Override
  public WarmupCluster withReplicas(int replicas) {
    return this;
  }

  @Override
  public WarmupCluster forGate() {
    return this;
  }

  @Override
  public boolean servesKnownNames(String path) {
    return false;
  }

  @Override
  public void originIsAway() {}

  @Override
  public List<String> excused() {
    return List.of();
  }

  @Override
  public WarmupResult checkHash(ListPage.Entry entry, boolean mayCompute, ReadScope scope) {
    return WarmupResult.OK;
  }

  @Override
  public boolean hasHashes(String path) {
    return false;
  }

  @Override
  public @Nullable String rejection(ListPage.Entry entry) {
    return null;
  }

  @Override
  public Map<String, Long> needs(Version version) {
    return Map.of(owner(version, 0), version.size());
  }

  @Override
  public RoomReply room(String member, WarmSet set, long reservedBytes, ReadScope scope) {
    return RoomReply.newBuilder().setBytes(1L << 50).setFillBytes(128 << 20).build();
  }

  @Override
  public OpenObject stat(String path, String listedEtag, ReadScope scope) {
    throw new UnsupportedOperationException("small objects need no stat");
  }

  @Override
  public List<FillResult> fill(
      String member, Version version, List<Integer> blocks, ReadScope scope) {
    throw new UnsupportedOperationException("all objects are small");
  }

  @Override
  public WarmupResult compare(String path, ReadScope scope) {
    throw new UnsupportedOperationException("the set is not verified");
  }

  @Override
  public WarmupResult pin(Version version, ReadScope scope) {
    throw new UnsupportedOperationException("the set has no pins");
  }

  @Override
  public List<String> unpin(Version version, ReadScope scope) {
    throw new UnsupportedOperationException("the set has no pins");
  }

  @Override
  public Map<String, Long> needsToPin(Version version, ReadScope scope) {
    throw new UnsupportedOperationException("the set has no pins");
  }
}
