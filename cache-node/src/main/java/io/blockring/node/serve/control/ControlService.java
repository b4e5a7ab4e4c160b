package io.blockring.node.serve.control;

import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.metadata.LocalResolver;
import io.blockring.node.metadata.VersionHandover;
import io.blockring.node.read.ReadLog;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.SendState;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.AdmitReply;
import io.blockring.wire.v1.AdmitRequest;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.ForgetKnownRequest;
import io.blockring.wire.v1.GateRequest;
import io.blockring.wire.v1.ListReply;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.NotFound;
import io.blockring.wire.v1.ObjectList;
import io.blockring.wire.v1.OpenReply;
import io.blockring.wire.v1.OpenRequest;
import io.blockring.wire.v1.RingParameters;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.blockring.wire.v1.VersionOffer;
import io.blockring.wire.v1.VersionOfferReply;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Working;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WriteMarkReply;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells clients, members and this node itself who is in the cluster and which versions are current.
 * It asks no other node. An {@link IllegalArgumentException} means that the caller's request is
 * wrong; its message is sent.
 */
public final class ControlService extends ControlGrpc.ControlImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(ControlService.class);
  private static final int KEEP_ALIVE_MILLIS = 200;
  private static final int MAX_KEYS = 10_000;
  private static final int MAX_KEY_BYTES = 4096;
  private static final int MAX_ID_LENGTH = 64;
  private static final int KNOWN_IN_ANSWER = 1_000;

  /** The timeout of a call whose caller names no deadline. */
  private static final Duration LONGEST_CALL = Duration.ofSeconds(30);

  private final String clusterName;
  private final Cluster cluster;
  private final ReadLog readLog = new ReadLog();
  private final Set<ReadTrace> traces = ConcurrentHashMap.newKeySet();
  private final LocalResolver keys;
  private final VersionHandover handover;
  private final Function<StatsRequest, Stats> stats;
  private final VolumeTable.Listings listings;
  private final Function<GateRequest, Warmup> gates;

  /**
   * @param handover takes what members knew of the keys that this node resolves now
   * @param stats of this node; asks no other node
   * @param listings says which names there are
   */
  public ControlService(
      String clusterName,
      Cluster cluster,
      LocalResolver keys,
      VersionHandover handover,
      Function<StatsRequest, Stats> stats,
      VolumeTable.Listings listings,
      Function<GateRequest, Warmup> gates) {
    this.clusterName = clusterName;
    this.cluster = cluster;
    this.keys = keys;
    this.handover = handover;
    this.stats = stats;
    this.listings = listings;
    this.gates = gates;
  }

  @Override
  public void getTopology(TopologyRequest request, StreamObserver<Topology> reply) {
    answer(reply, this::topology);
  }

  private Topology topology() {
    ClusterView view = cluster.view();
    var ring = view.ring().parameters();
    Topology.Builder topology =
        Topology.newBuilder()
            .setCluster(clusterName)
            .setRing(
                RingParameters.newBuilder()
                    .setSlotBits(ring.slotBits())
                    .setEpsilonPpm(ring.epsilonPpm())
                    .setSeed(ring.seed()))
            .setRingFingerprint(view.ring().fingerprint());
    view.members().forEach(member -> topology.addMembers(member(member)));
    for (VolumeInfo volume : keys.volumes().volumes()) {
      topology.addVolumes(
          ControlWire.wire(volume, view.bypasses().getOrDefault(volume.name(), 0L)));
      topology.putFreshnessMillis(volume.name(), volume.freshness().toMillis());
    }
    return topology.build();
  }

  private io.blockring.wire.v1.Member member(Member member) {
    MemberAddress address = member.address();
    return io.blockring.wire.v1.Member.newBuilder()
        .setId(member.id())
        .setWeight(member.ringWeight())
        .setZone(member.zone())
        .setHost(address.host())
        .setBlockPort(address.blockPort())
        .setControlPort(address.controlPort())
        .setS3Port(address.s3Port())
        .setAdminPort(address.adminPort())
        .setAlive(member.isAlive())
        .setUnseenMillis(cluster.unseenMillis(member.id()))
        .setMaintenanceUntilEpochMillis(member.maintenanceUntilEpochMillis())
        .setIsolated(member.isIsolated())
        .build();
  }

  @Override
  public void exchangeState(StateExchange request, StreamObserver<StateExchange> reply) {
    answer(reply, () -> cluster.answer(request));
  }

  @Override
  public void admitConnection(AdmitRequest request, StreamObserver<AdmitReply> reply) {
    answer(reply, () -> admit(cluster, request));
  }

  static AdmitReply admit(Cluster cluster, AdmitRequest request) {
    if (!cluster.admit(request.getChallenge())) {
      throw new IllegalArgumentException("no connection waits with this challenge");
    }
    return AdmitReply.getDefaultInstance();
  }

  @Override
  public void open(OpenRequest request, StreamObserver<OpenReply> reply) {
    InetAddress reader = request.getFromMember() ? null : CallCheck.CALLER.get();
    FutureTask<OpenReply> answer =
        new FutureTask<>(() -> reader == null ? open(request) : openTraced(request, reader));
    Thread.ofVirtual().name("open-" + request.getTraceId()).start(answer);
    answer(reply, () -> awaitWithKeepAlives(answer, reply));
  }

  /** Waits for the answer and sends keep-alives meanwhile. */
  private static OpenReply awaitWithKeepAlives(
      FutureTask<OpenReply> answer, StreamObserver<OpenReply> reply) {
    while (true) {
      try {
        return answer.get(KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        reply.onNext(OpenReply.newBuilder().setWorking(Working.getDefaultInstance()).build());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted", e);
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException broken
            ? broken
            : new IllegalStateException(e.getCause());
      }
    }
  }

  /** The opens that mounts and Java clients wait for now. */
  public List<ReadTrace> traces() {
    return List.copyOf(traces);
  }

  private OpenReply openTraced(OpenRequest request, InetAddress reader) {
    ReadTrace trace = new ReadTrace(reader, () -> SendState.CLEAR, System::currentTimeMillis);
    trace.opens(
        new ObjectName(volume(request.getVolumeId()).info().id(), checked(request.getKey())));
    traces.add(trace);
    try {
      return open(request);
    } finally {
      trace.ended();
      traces.remove(trace);
    }
  }

  private OpenReply open(OpenRequest request) {
    Volume bound = volume(request.getVolumeId());
    VolumeInfo volume = bound.info();
    String key = checked(request.getKey());
    Namespace.Intent intent =
        switch (request.getIntent()) {
          case STAT -> Namespace.Intent.STAT;
          case READ, UNRECOGNIZED -> Namespace.Intent.READ;
        };
    ReadScope scope =
        scope(request.getTraceId(), request.getTrafficClass(), request.getDeadlineMillis());
    long askedNanos =
        System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(request.getLastAnswerAgeMillis());
    LastAnswer last =
        request.hasLastAnswer()
            ? new LastAnswer(ControlWire.metadata(request.getLastAnswer()), askedNanos)
            : null;
    long begun = System.nanoTime();
    String failure = null;
    try {
      ObjectName name = new ObjectName(volume.id(), key);
      ObjectMetadata current = keys.resolve(name, intent, request.getFresh(), last, scope);
      Duration reuse = keys.resolver().reuseOf(name, bound, current);
      return ControlWire.wire(volume.id(), key, volume.blockBytes(), current).toBuilder()
          .setReuseMillis((int) reuse.toMillis())
          .build();
    } catch (OriginException e) {
      if (e.kind() == OriginException.Kind.NOT_FOUND) {
        return OpenReply.newBuilder().setNotFound(NotFound.getDefaultInstance()).build();
      }
      failure = e.getMessage();
      return OpenReply.newBuilder().setTrouble(ControlWire.wire(e)).build();
    } finally {
      readLog.ended(scope, begun, "resolving /" + volume.name() + "/" + key, failure);
    }
  }

  @Override
  public void list(ListRequest request, StreamObserver<ListReply> reply) {
    answer(reply, () -> list(request));
  }

  private ListReply list(ListRequest request) {
    int maxKeys = request.getMaxKeys();
    if (maxKeys < 1 || maxKeys > MAX_KEYS) {
      throw new IllegalArgumentException("max_keys " + maxKeys + " is not 1 to " + MAX_KEYS);
    }
    ReadScope scope = scope("", TrafficClass.READ.label(), request.getDeadlineMillis());
    try {
      return ControlWire.wire(
          listings.list(
              volume(request.getVolumeId()),
              request.getPrefix(),
              request.getDelimiter(),
              request.getStartAfter(),
              maxKeys,
              scope.deadlineNanos()));
    } catch (OriginException e) {
      return ListReply.newBuilder().setTrouble(ControlWire.wire(e)).build();
    }
  }

  @Override
  public void forgetKnown(ForgetKnownRequest request, StreamObserver<ObjectList> reply) {
    answer(
        reply,
        () -> {
          VolumeInfo volume = volume(request.getVolumeId()).info();
          VolumePath path = new VolumePath(volume, request.getPrefix());
          Predicate<ObjectName> isBelow =
              name -> name.volume().equals(volume.id()) && path.holds(name.key());
          Duration age =
              Duration.ofNanos(TimeUnit.MILLISECONDS.toNanos(Math.max(0, request.getAgeMillis())));
          var forgotten =
              keys.resolver().versions().forget(isBelow, volume.blockBytes(), age, KNOWN_IN_ANSWER);
          return ControlWire.wire(forgotten).build();
        });
  }

  @Override
  public void offerVersions(VersionOffer request, StreamObserver<VersionOfferReply> reply) {
    answer(
        reply,
        () -> {
          handover.take(request.getFromMember(), request.getVersions().toByteArray());
          return VersionOfferReply.getDefaultInstance();
        });
  }

  @Override
  public void markWrite(WriteMark request, StreamObserver<WriteMarkReply> reply) {
    answer(reply, () -> markWrite(request));
  }

  /** The volume may be unknown here: a declared volume reaches the members one after the other. */
  private WriteMarkReply markWrite(WriteMark mark) {
    if (mark.getId().length() > MAX_ID_LENGTH || mark.getKeysCount() > MAX_KEYS) {
      throw new IllegalArgumentException(
          "a mark has an id of at most %d characters and at most %d keys"
              .formatted(MAX_ID_LENGTH, MAX_KEYS));
    }
    List<ObjectName> names =
        mark.getKeysList().stream()
            .map(one -> new ObjectName(VolumeId.parse(one.getVolumeId()), checked(one.getKey())))
            .toList();
    if (mark.getHasEnded()) {
      keys.resolver().versions().unmark(mark.getId(), names);
    } else {
      keys.resolver().versions().mark(mark.getId(), names);
    }
    return WriteMarkReply.getDefaultInstance();
  }

  private static String checked(String key) {
    if (key.isEmpty() || key.length() > MAX_KEY_BYTES) {
      throw new IllegalArgumentException(
          "a key has 1 to " + MAX_KEY_BYTES + " characters, not " + key.length());
    }
    return key;
  }

  @Override
  public void getFigures(StatsRequest request, StreamObserver<Stats> reply) {
    answer(reply, () -> stats.apply(request));
  }

  @Override
  public void checkGate(GateRequest request, StreamObserver<Warmup> reply) {
    answer(reply, () -> gates.apply(request));
  }

  static <T> void answer(StreamObserver<T> reply, Supplier<T> call) {
    T answer;
    try {
      answer = call.get();
    } catch (RuntimeException e) {
      reply.onError(status(e));
      return;
    }
    reply.onNext(answer);
    reply.onCompleted();
  }

  static StatusRuntimeException status(RuntimeException e) {
    if (e instanceof StatusRuntimeException status) {
      return status;
    }
    if (e instanceof IllegalArgumentException || e instanceof IndexOutOfBoundsException) {
      return Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
    LOG.error("a control call failed", e);
    return Status.INTERNAL.withDescription("see this node's log: " + e).asRuntimeException();
  }

  private Volume volume(String hexId) {
    VolumeId id = VolumeId.parse(hexId);
    Volume volume = keys.volumes().byId(id);
    if (volume == null) {
      throw new IllegalArgumentException(
          "this node has no volume with id " + id + ": its settings differ");
    }
    return volume;
  }

  /**
   * Returns the scope that a caller asked for.
   *
   * @param deadlineMillis 0 to use the deadline of the gRPC call
   */
  static ReadScope scope(String traceId, String trafficClass, int deadlineMillis) {
    long millis = deadlineMillis > 0 ? deadlineMillis : LONGEST_CALL.toMillis();
    Deadline callers = Context.current().getDeadline();
    if (callers != null) {
      millis = Math.min(millis, callers.timeRemaining(TimeUnit.MILLISECONDS));
    }
    return new ReadScope(
        BlockWire.isToken(traceId) ? traceId : ReadScope.newTraceId(),
        trafficClass.isEmpty() ? TrafficClass.READ : TrafficClass.of(trafficClass),
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis)));
  }
}
