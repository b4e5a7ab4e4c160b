package io.blockring.node.serve.control;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.cluster.WireVersion;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.names.Digest;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.AdmitReply;
import io.blockring.wire.v1.AdmitRequest;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.GateRequest;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.blockring.wire.v1.Warmup;
import io.grpc.Context;
import io.grpc.Deadline;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells clients, members and this node itself who is in the cluster. It asks no other node. */
public final class ControlService extends Service {
  private static final Logger LOG = LoggerFactory.getLogger(ControlService.class);
  private static final OncePerMinute VERSION_WARNINGS = new OncePerMinute(System::nanoTime);

  /** The timeout of a call whose caller names no deadline. */
  private static final Duration LONGEST_CALL = Duration.ofSeconds(30);

  /** A mount's --timeout can be this long. */
  static final Duration MAX_DEADLINE = Duration.ofMinutes(10);

  private final Cluster cluster;
  private final VolumeTable volumes;
  private volatile @Nullable Built built;

  /** A topology with what it was built from. It does not keep the rings of an old view alive. */
  private record Built(
      WeakReference<ClusterView> view, List<VolumeInfo> volumes, Topology topology) {}

  /**
   * @param stats of this node; asks no other node
   */
  public ControlService(
      Cluster cluster,
      VolumeTable volumes,
      Function<StatsRequest, Stats> stats,
      Function<GateRequest, Warmup> gates) {
    super(ControlGrpc.SERVICE_NAME);
    this.cluster = cluster;
    this.volumes = volumes;
    on(ControlGrpc.getGetTopologyMethod(), this::topology);
    on(ControlGrpc.getExchangeStateMethod(), request -> exchange(cluster, request));
    on(ControlGrpc.getAdmitConnectionMethod(), request -> admit(cluster, request));
    on(ControlGrpc.getGetStatsMethod(), stats::apply);
    on(ControlGrpc.getCheckGateMethod(), gates::apply);
  }

  private Topology topology(TopologyRequest request) {
    checkVersion("the mount or Java client", request.getWireVersion());
    ClusterView view = cluster.view();
    List<VolumeInfo> infos = volumes.volumes();
    Built last = built;
    if (last == null || !last.view().refersTo(view) || !last.volumes().equals(infos)) {
      last = new Built(new WeakReference<>(view), infos, topology(view, infos));
      built = last;
    }
    String known = request.getKnownFingerprint();
    return known.equals(last.topology().getFingerprint())
        ? Topology.newBuilder().setFingerprint(known).setWireVersion(WireVersion.CURRENT).build()
        : last.topology();
  }

  private Topology topology(ClusterView view, List<VolumeInfo> infos) {
    var ring = view.ring().parameters();
    var topology = Topology.newBuilder().setRingFingerprint(view.ring().fingerprint());
    topology
        .getRingBuilder()
        .setSlotBits(ring.slotBits())
        .setEpsilonPpm(ring.epsilonPpm())
        .setSeed(ring.seed());
    view.members().forEach(member -> topology.addMembers(member(member)));
    for (VolumeInfo volume : infos) {
      topology.addVolumes(ControlWire.wire(volume));
      topology.putFreshnessMillis(volume.name(), volume.freshness().toMillis());
    }
    byte[] hash = Digest.algorithm("SHA-256").digest(topology.build().toByteArray());
    String fingerprint = HexFormat.of().formatHex(hash, 0, 16);
    return topology.setFingerprint(fingerprint).setWireVersion(WireVersion.CURRENT).build();
  }

  private static io.blockring.wire.v1.Member member(Member member) {
    MemberAddress address = member.address();
    return io.blockring.wire.v1.Member.newBuilder()
        .setId(member.id())
        .setWeight(member.ringWeight())
        .setZone(member.zone())
        .setHost(address.host())
        .setBlockPort(address.blockPort())
        .setControlPort(address.controlPort())
        .setAlive(member.isAlive())
        .setIsolated(member.isIsolated())
        .build();
  }

  static StateExchange exchange(Cluster cluster, StateExchange request) {
    checkVersion("the node", request.getWireVersion());
    StateExchange answer = cluster.exchanger.answer(request);
    return answer.toBuilder().setWireVersion(WireVersion.CURRENT).build();
  }

  /** Refuses a caller of another version. Version 0.2 may hide the refusal, so it is logged too. */
  private static void checkVersion(String caller, String named) {
    InetAddress address = CallCheck.CALLER.get();
    String sender = address == null ? caller : caller + " at " + address.getHostAddress();
    String conflict = WireVersion.conflict(sender, named);
    if (conflict != null) {
      if (VERSION_WARNINGS.isDue(sender)) {
        LOG.warn("{}", conflict);
      }
      throw new IllegalArgumentException(conflict);
    }
  }

  static AdmitReply admit(Cluster cluster, AdmitRequest request) {
    if (!cluster.membership.admit(request.getChallenge())) {
      throw new IllegalArgumentException("no connection waits with this challenge");
    }
    return AdmitReply.getDefaultInstance();
  }

  /**
   * Returns the scope that a caller asked for.
   *
   * @param deadlineMillis 0 to use the deadline of the gRPC call
   */
  static ReadScope scope(String traceId, String trafficClass, int deadlineMillis) {
    long millis =
        deadlineMillis > 0
            ? Math.min(deadlineMillis, MAX_DEADLINE.toMillis())
            : LONGEST_CALL.toMillis();
    Deadline callers = Context.current().getDeadline();
    if (callers != null) {
      millis = Math.min(millis, callers.timeRemaining(TimeUnit.MILLISECONDS));
    }
    return new ReadScope(
            BlockWire.isToken(traceId) ? traceId : ReadScope.newTraceId(),
            trafficClass.isEmpty() ? TrafficClass.READ : TrafficClass.of(trafficClass),
            System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis)))
        .heldBy(CallCheck.HOLDER.get());
  }
}
