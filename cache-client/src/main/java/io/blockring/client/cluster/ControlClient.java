package io.blockring.client.cluster;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.ListReply;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the calls that a reader needs on the control port of any node: topology, pages and list. A
 * node extends it with the calls between members. Calls block (make them on virtual threads), and
 * each has a deadline. Connections are opened as needed and shared. Safe for many threads.
 */
public class ControlClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ControlClient.class);

  /** Both ends of the control port refuse larger messages. */
  public static final int MAX_MESSAGE_BYTES = 16 << 20;

  /** An owner answers {@link #awaitRevocations} after this time even if it has revoked nothing. */
  public static final Duration REVOCATION_WAIT = Duration.ofSeconds(10);

  /** A node sends a keep-alive every 200 ms, but a first call also has to connect. */
  private static final Duration FIRST_SILENCE = Duration.ofSeconds(3);

  /** How long a reader lets a node show no keep-alive. */
  public static final Duration SILENCE = Duration.ofMillis(1_500);

  private final PeerCredentials credentials;
  private final ControlChannels channels;
  private final OncePerMinute versionWarnings = new OncePerMinute(System::nanoTime);
  private final Duration firstSilence;
  private final Duration silence;

  /** Nodes that have answered a watched call. */
  private final Set<ControlAddress> known = ConcurrentHashMap.newKeySet();

  /**
   * @param silence how long a node that was asked for pages may show no keep-alive; at least 3 s
   *     when it has never answered
   */
  public ControlClient(PeerCredentials credentials, Duration silence) {
    this(credentials, silence.compareTo(FIRST_SILENCE) > 0 ? silence : FIRST_SILENCE, silence);
  }

  /**
   * @param firstSilence how long a node that has never answered may show no keep-alive
   */
  public ControlClient(PeerCredentials credentials, Duration firstSilence, Duration silence) {
    this.credentials = credentials;
    this.channels = new ControlChannels(credentials);
    this.firstSilence = firstSilence;
    this.silence = silence;
  }

  /** Returns what this client shows to the nodes. */
  public PeerCredentials credentials() {
    return credentials;
  }

  /**
   * Lets these services answer calls to {@link ControlAddress#SELF}. A node calls this once. Until
   * then such calls fail as those to a node that is not up.
   */
  public void answerSelf(BindableService... services) {
    channels.answerSelf(services);
  }

  /**
   * Returns the members of the cluster, their addresses and the volumes. If they are the known
   * ones, they do not cross the network.
   */
  public Topology topology(ControlAddress node, Topology known, Duration deadline)
      throws ControlException {
    String fingerprint = known.getFingerprint();
    TopologyRequest request =
        TopologyRequest.newBuilder()
            .setWireVersion(WireVersion.CURRENT)
            .setKnownFingerprint(fingerprint)
            .build();
    Topology answer = call(node, deadline, stub -> stub.getTopology(request));
    checkVersion(node, answer.getWireVersion());
    return !fingerprint.isEmpty() && answer.getFingerprint().equals(fingerprint) ? known : answer;
  }

  /** Asks an owner about a name, or about a part of a folder. */
  public PageReply pages(ControlAddress node, PageRequest request, ReadScope scope)
      throws ControlException {
    PageRequest scoped =
        request.toBuilder()
            .setTraceId(scope.traceId())
            .setDeadlineMillis((int) scope.remainingMillis())
            .setTrafficClass(scope.trafficClass().label())
            .build();
    return callWatched(
        node, scope, (stub, reply) -> stub.getPages(scoped, reply), PageReply::getIsWorking);
  }

  /** Makes a call that may wait for the origin, and fails soon if the node sends no keep-alive. */
  protected final <R> R callWatched(
      ControlAddress node,
      ReadScope scope,
      BiConsumer<NamesGrpc.NamesStub, StreamObserver<R>> send,
      Predicate<R> isKeepAlive)
      throws ControlException {
    Duration allowed = known.contains(node) ? silence : firstSilence;
    R answer =
        call(
            node,
            scope.remaining(),
            // A keep-alive that waited for a virtual thread would make a healthy node look silent.
            channel -> NamesGrpc.newStub(channel).withExecutor(Runnable::run),
            stub -> WatchedCall.ask(reply -> send.accept(stub, reply), isKeepAlive, allowed));
    known.add(node);
    return answer;
  }

  /** Has a node list a volume with any delimiter. */
  public ListReply list(ControlAddress node, ListRequest request, ReadScope scope)
      throws ControlException {
    ListRequest scoped =
        request.toBuilder().setDeadlineMillis((int) scope.remainingMillis()).build();
    return call(node, scope.remaining(), NamesGrpc::newBlockingStub, stub -> stub.list(scoped));
  }

  /** Waits at an owner for its next revocations of leases. */
  public Revoked awaitRevocations(Routes.Member owner, RevocationRequest request)
      throws ControlException {
    return call(
        ControlAddress.of(owner),
        REVOCATION_WAIT.plus(firstSilence),
        NamesGrpc::newBlockingStub,
        stub -> stub.awaitRevocations(request));
  }

  /** Tells a node what a mount has counted. */
  public void report(ControlAddress node, MountReport report) throws ControlException {
    call(node, firstSilence, MountsGrpc::newBlockingStub, stub -> stub.report(report));
  }

  /** Refuses the answer of a node of another version, and logs that once a minute. */
  protected final void checkVersion(ControlAddress node, String named) throws ControlException {
    String conflict = WireVersion.conflict("the node at " + node, named);
    if (conflict != null) {
      if (versionWarnings.isDue()) {
        LOG.warn("{}", conflict);
      }
      throw new ControlException(ControlException.Kind.REFUSED, conflict, null);
    }
  }

  /** Makes one call of the control service. */
  protected final <T> T call(
      ControlAddress node, Duration deadline, Function<ControlGrpc.ControlBlockingStub, T> call)
      throws ControlException {
    return call(node, deadline, ControlGrpc::newBlockingStub, call);
  }

  /** Makes one call of any service of the control port. */
  protected final <S extends AbstractStub<S>, T> T call(
      ControlAddress node, Duration deadline, Function<Channel, S> service, Function<S, T> call)
      throws ControlException {
    try {
      S stub = service.apply(channels.to(node));
      return call.apply(stub.withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS));
    } catch (StatusRuntimeException e) {
      throw new ControlException(
          kind(e.getStatus()),
          "control port of " + node + " within " + deadline.toMillis() + " ms: " + e.getMessage(),
          e);
    }
  }

  private static ControlException.Kind kind(Status status) {
    return switch (status.getCode()) {
      case RESOURCE_EXHAUSTED -> ControlException.Kind.BUSY;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, UNIMPLEMENTED, PERMISSION_DENIED, NOT_FOUND ->
          ControlException.Kind.REFUSED;
      case UNAVAILABLE -> ControlException.Kind.SILENT;
      case CANCELLED, DEADLINE_EXCEEDED -> ControlException.Kind.GIVEN_UP;
      default -> ControlException.Kind.UNAVAILABLE;
    };
  }

  /** Closes all connections; calls in flight fail. */
  @Override
  public void close() {
    channels.close();
  }
}
