package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Shard;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterRoutes;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.cluster.membership.HastyClock;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.ControlService;
import io.blockring.node.serve.control.NamesService;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.warmup.ParallelListing;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.ResidencyReply;
import io.blockring.wire.v1.ResidencyRequest;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.VoteRequest;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.WriteMark;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * The metadata caches of a few members over one bucket, with real control ports and disks. Their
 * clock stands still, and their background work rests, unless a test moves them. A member that
 * would sleep moves the clock instead.
 */
final class TestedCaches implements AutoCloseable {
  static final Duration FRESHNESS = Duration.ofSeconds(30);
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final long SECOND_NANOS = 1_000_000_000;

  final MemoryBucket bucket = new MemoryBucket();
  final PathFreshness freshness = new PathFreshness();
  final MetadataCounters counters = new MetadataCounters();
  final List<Node> nodes = new CopyOnWriteArrayList<>();
  final VolumeInfo volume;

  /** What the processes that are no members have been told. */
  final Queue<PageReply> repliesToClients = new ConcurrentLinkedQueue<>();

  private final AtomicLong nanos = new AtomicLong();
  private final Path folder;
  private final VolumeSettings settings;

  // These count for the members that start after they are set.
  volatile long maxBytes = 1L << 30;
  volatile int maxPagesInShard = PageHandoff.MAX_PAGES_IN_SHARD;
  volatile long clockAheadMillis;
  volatile @Nullable LocalBucket localBucket;
  volatile List<ControlAddress> moreSeeds = List.of();

  /** The methods of the names service that were called. */
  final Queue<String> calls = new ConcurrentLinkedQueue<>();

  /** Whether every member has every block. */
  volatile boolean isResident = true;

  /** The waits for vanished folders, and whether they may take any time. */
  final Queue<CompletableFuture<Boolean>> limitedWaits = new ConcurrentLinkedQueue<>();

  volatile boolean isPatient;

  /** A member runs this before it takes pages from another. */
  volatile Consumer<PageOffer> beforeOffer = _ -> {};

  /** What the members were asked to do with their blocks. */
  final Queue<KeepBlocksRequest> keepRequests = new ConcurrentLinkedQueue<>();

  private final BindableService blocks =
      new BlocksGrpc.BlocksImplBase() {
        @Override
        public void keepBlocks(KeepBlocksRequest request, StreamObserver<KeepBlocksReply> reply) {
          keepRequests.add(request);
          reply.onNext(KeepBlocksReply.getDefaultInstance());
          reply.onCompleted();
        }

        @Override
        public void getResidency(ResidencyRequest request, StreamObserver<ResidencyReply> reply) {
          RoaringBitmap held = RoaringBitmap.bitmapOfRange(0, isResident ? 1 : 0);
          reply.onNext(ResidencyReply.newBuilder().setBlocks(ControlWire.wire(held)).build());
          reply.onCompleted();
        }
      };

  /**
   * @param settings keys and values of the volume, in turn
   */
  TestedCaches(Path folder, String... settings) throws SettingsException {
    this.folder = folder;
    Map<String, String> given = new HashMap<>(Map.of("origin.url", "s3://bucket"));
    for (int i = 0; i < settings.length; i += 2) {
      given.put(settings[i], settings[i + 1]);
    }
    this.settings = DeclaredVolume.read("data", given);
    this.volume = this.settings.info("data");
  }

  /** Starts more members, and returns when all see one ring. */
  TestedCaches add(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      nodes.add(new Node("n" + nodes.size()));
    }
    awaitRings(() ->
        nodes.stream()
            .map(node -> node.cluster.view())
            .allMatch(view ->
                view.asked().size() == nodes.size()
                    && view.ring().owningMembers().size() == nodes.size()));
    if (settings.writable()) {
      vote();
    }
    return this;
  }

  /** Lets the promises of the witnesses end, and has them vote until all have a majority. */
  void vote() throws InterruptedException {
    do {
      pass(Duration.of(Witness.FENCE, ChronoUnit.MICROS));
      askForVotes();
    } while (moreSeeds.isEmpty()
        && !nodes.stream().allMatch(node -> node.cache.quorum.right().isHeld()));
  }

  /** Has each running member ask the witnesses once, as it does every second. */
  void askForVotes() throws InterruptedException {
    for (Node node : nodes) {
      for (Thread call : node.isStopped ? List.<Thread>of() : node.cache.quorum.renew()) {
        call.join();
      }
    }
  }

  /** Waits for a condition that needs new rings. */
  void awaitRings(BooleanSupplier condition) throws InterruptedException {
    Eventually.within(
        WAIT,
        () -> {
          nodes.forEach(node -> node.ringClock.skipToNextRing(node.cluster));
          return condition.getAsBoolean();
        },
        () -> nodes.stream().map(node -> node.cluster.view().ring()).toList());
  }

  /** Lets time pass while the members go on voting. */
  synchronized void run(Duration time) throws InterruptedException {
    long end = nanos.get() + time.toNanos();
    for (long second = nanos.get() / SECOND_NANOS + 1; second * SECOND_NANOS <= end; second++) {
      nanos.accumulateAndGet(second * SECOND_NANOS, Math::max);
      askForVotes();
    }
    nanos.accumulateAndGet(end, Math::max);
  }

  Duration now() {
    return Duration.ofNanos(nanos.get());
  }

  private final class SimulatedClock extends EvidenceClock {
    SimulatedClock(long aheadMillis) {
      super(
          TestedCaches.this::nanoTime,
          () -> 1_800_000_000_000L + aheadMillis + nanos.get() / 1_000_000);
    }

    @Override
    void sleepUntil(long micros) throws InterruptedException {
      synchronized (TestedCaches.this) {
        run(Duration.of(micros - uptimeMicros(), ChronoUnit.MICROS));
      }
    }

    @Override
    CompletableFuture<Boolean> limit(CompletableFuture<Boolean> event, int seconds) {
      limitedWaits.add(event);
      return isPatient ? event : super.limit(event, seconds);
    }

    /** A confirmation crosses the real network, unless the test has cut that. */
    @Override
    boolean await(CountDownLatch event, long micros) throws InterruptedException {
      boolean isDeaf = nodes.stream().anyMatch(node -> node.refused.contains("AwaitRevocations"));
      if (event.await(isDeaf ? 0 : micros - uptimeMicros(), TimeUnit.MICROSECONDS)) {
        return true;
      }
      sleepUntil(micros);
      return false;
    }
  }

  /** One member. */
  final class Node {
    final String id;
    final Cluster cluster;
    final ClusterState state;
    final BucketHealth health;
    private final MemberClient control = new MemberClient(PeerCredentials.none(), WAIT);
    final VolumeTable volumes;
    private final int port;
    volatile MetadataCache cache;
    private ControlServer server;
    private volatile boolean isStopped;
    private final HastyClock ringClock = new HastyClock();

    /** The methods of the names service that fail here, as if the network lost their calls. */
    volatile Set<String> refused = Set.of();

    volatile Status refusal = Status.INTERNAL;

    Node(String id) throws Exception {
      this.id = id;
      state = ClusterState.open(folder.resolve(id), id);
      List<ControlAddress> seeds =
          Stream.concat(
                  moreSeeds.stream(),
                  nodes.stream().map(node -> new ControlAddress("127.0.0.1", node.port)))
              .toList();
      cluster =
          new Cluster(
              new ClusterSettings("test", List.of(), 1, Duration.ofHours(1), 10),
              state,
              new StateAlone(),
              control::exchange,
              () -> seeds,
              WAIT,
              () -> true,
              ringClock,
              System::currentTimeMillis);
      health =
          new BucketHealth(
              "data",
              _ -> bucket.refuseIfAway(),
              () -> 0,
              WAIT,
              settings.staleIfError(),
              nanos::get);
      volumes =
          TestVolumes.table(
              List.of(new Volume(volume, settings, bucket, null, localBucket, health)));
      control.answerSelf(blocks);
      cache = newCache();
      server = newServer(0);
      port = server.start();
      cluster.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, port, 2, 3, 0));
    }

    private MetadataCache newCache() {
      EvidenceClock clock = new SimulatedClock(clockAheadMillis);
      FirstBlocks.Blocks blocks =
          new FirstBlocks.Blocks(_ -> false, (_, body, _, _) -> body.close());
      return new MetadataCache(
          new MetadataCache.Limits(file(), maxBytes, maxPagesInShard),
          new MetadataCache.Members(cluster, state, control, calls()),
          volumes,
          new FirstBlocks(blocks, cluster::view, clock, WAIT),
          freshness,
          clock,
          counters);
    }

    /** No member reaches its names, and it gets no vote. Mounts still reach it. */
    void cutOff() {
      refused = Set.of("MarkWrite", "GetVote", "Fence", "OfferPages", "FetchFirst", "Sweep");
    }

    private <Q, R> ServerCall.Listener<Q> unlessRefused(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      String method = String.valueOf(call.getMethodDescriptor().getBareMethodName());
      calls.add(method);
      return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
          next.startCall(call, headers)) {
        private boolean isLost;

        @Override
        public void onMessage(Q message) {
          if (message instanceof PageOffer offer) {
            beforeOffer.accept(offer);
          }
          isLost =
              refused.contains(method)
                  || (method.equals("GetVote") && isCutOff(((VoteRequest) message).getMember()));
          super.onMessage(message);
        }

        @Override
        public void onHalfClose() {
          if (isLost) {
            call.close(refusal, new Metadata());
          } else {
            super.onHalfClose();
          }
        }
      };
    }

    private OwnerCalls calls() {
      return new OwnerCalls(
          new ClusterRoutes(cluster::view, () -> Duration.ZERO, () -> 0), _ -> {});
    }

    private ControlServer newServer(int at) {
      ServerServiceDefinition names =
          ServerInterceptors.intercept(new NamesService(volumes, cache), this::unlessRefused);
      BindableService[] services = {
        new ControlService(
            cluster, volumes, _ -> Stats.getDefaultInstance(), _ -> Warmup.getDefaultInstance()),
        () -> names,
        blocks
      };
      return new ControlServer(
          "127.0.0.1", at, new PeerAdmission.Everyone(), ControlServer.Limits.of(1_000), services);
    }

    Path file() {
      return folder.resolve(id + ".metadata");
    }

    /** Its port refuses from now on. */
    void stop() {
      isStopped = true;
      server.close();
      cache.close();
    }

    /** Returns when the other members reach it again. */
    void start() throws Exception {
      cache = newCache();
      server = newServer(port);
      isStopped = false;
      server.start();
      for (Node node : nodes) {
        Eventually.within(WAIT, () -> node.reaches(port), () -> node.id + " does not reach " + id);
      }
    }

    private boolean reaches(int other) {
      try {
        control.topology(
            new ControlAddress("127.0.0.1", other), Topology.getDefaultInstance(), WAIT);
        return true;
      } catch (ControlException e) {
        return false;
      }
    }

    /** Returns a process that is no member, such as a mount. */
    MetadataClient newClient() {
      return new MetadataClient(
          calls(),
          (member, request, scope) -> {
            PageReply reply = control.pages(ControlAddress.of(member), request, scope);
            repliesToClients.add(reply);
            return reply;
          },
          control::awaitRevocations,
          TestedCaches.this::nanoTime);
    }
  }

  /** Each reading is a microsecond later, so that events keep their order. */
  private long nanoTime() {
    return nanos.addAndGet(1_000);
  }

  private boolean isCutOff(String id) {
    return nodes.stream().anyMatch(node -> node.id.equals(id) && node.refused.contains("GetVote"));
  }

  static ReadScope scope() {
    return ReadScope.forReader(WAIT.toMillis());
  }

  MetadataClient client(int node) {
    return nodes.get(node).cache.client;
  }

  /** Returns the version that a client opens; 0 when there is no such key. */
  int open(MetadataClient client, String key) throws ReadException {
    try {
      return (int) client.open(volume, key, Namespace.Intent.READ, scope()).size();
    } catch (ReadException e) {
      if (e.kind() != ReadException.Kind.NOT_FOUND) {
        throw e;
      }
      return 0;
    }
  }

  int open(int node, String key) throws ReadException {
    return open(client(node), key);
  }

  /** Returns a whole listing, in pages of this many names. */
  List<ListPage.Entry> list(int node, String prefix, String delimiter, int maxKeys)
      throws ReadException {
    List<ListPage.Entry> all = new ArrayList<>();
    String after = "";
    do {
      ListPage.Query query = new ListPage.Query(prefix, delimiter, after, maxKeys);
      ListPage page = nodes.get(node).cache.listings.list(volume, query, scope());
      all.addAll(page.entries());
      after = page.nextStartAfter();
    } while (!after.isEmpty());
    return all;
  }

  List<String> names(int node, String prefix, String delimiter) throws ReadException {
    return list(node, prefix, delimiter, 1_000).stream().map(ListPage.Entry::name).toList();
  }

  /** Lists a prefix as a warm-up does. */
  void load(String prefix) throws Exception {
    Listings listings = nodes.getFirst().cache.listings;
    new ParallelListing(
            query -> listings.load(volume, query, ReadScope.of(TrafficClass.WARM_UP, WAIT)).page(),
            prefix)
        .run();
    handOff();
    bucket.requests();
  }

  void handOff() throws InterruptedException {
    for (Node node : nodes) {
      node.cache.handOff();
    }
  }

  void pass(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  /** Lets the members make the checks that are due. */
  void refresh() throws InterruptedException {
    for (Node node : nodes) {
      node.cache.refresher.step();
      node.cache.refresher.threads.join();
    }
  }

  /** Takes the bucket away, and returns when every member knows that and all freshness is over. */
  void beginOutage() {
    bucket.refusal = OriginException.Kind.UNAVAILABLE;
    for (int probes = 0; probes < 2; probes++) {
      pass(Duration.ofMinutes(1));
      nodes.forEach(node -> node.health.probeIfDue().toCompletableFuture().join());
    }
  }

  /** Tells every member of a write. Each takes what it owns. */
  void mark(String key, WriteMark.Outcome outcome) throws InterruptedException {
    WriteMark.Builder mark = WriteMark.newBuilder().setId(key).setOutcome(outcome);
    mark.addKeysBuilder().setVolumeId(volume.id().toString()).setKey(key);
    Integer n = bucket.objects.get(key);
    if (outcome == WriteMark.Outcome.WRITTEN && n != null) {
      mark.getWrittenBuilder().setSize(n).setEtag(MemoryBucket.etag(n));
    }
    mark.setMayDelete(outcome == WriteMark.Outcome.DELETED || outcome == WriteMark.Outcome.UNKNOWN);
    for (Node node : nodes) {
      node.cache.marked.take(mark.setNow(node.cache.clock.now()).build());
    }
  }

  /** Returns the member that answers for a key. */
  Node ownerOf(String key) {
    Node any = nodes.getFirst();
    Shard shard = any.cache.pages.placement().shardOf(Folder.ofKey(volume.id(), key), key);
    String id = any.calls().candidates(shard).getFirst().id();
    return nodes.stream().filter(node -> node.id.equals(id)).findFirst().orElseThrow();
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.cluster.close());
    nodes.forEach(node -> node.control.close()); // A port would wait for their open calls.
    nodes.forEach(Node::stop);
  }
}
