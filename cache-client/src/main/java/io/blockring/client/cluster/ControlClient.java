package io.blockring.client.cluster;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.OpenReply;
import io.blockring.wire.v1.OpenRequest;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes the calls that a reader needs on the control port of any node: topology, open and list. A
 * node extends it with the calls between members. Calls block (make them on virtual threads), and
 * each has a deadline. Connections are opened as needed and shared. Safe for many threads.
 */
public class ControlClient implements AutoCloseable {
  /** Both ends of the control port refuse larger messages. */
  public static final int MAX_MESSAGE_BYTES = 16 << 20;

  /** A node sends a keep-alive every 200 ms, but a first call also has to connect. */
  private static final Duration FIRST_SILENCE = Duration.ofSeconds(3);

  private static final Duration SILENCE = Duration.ofMillis(1_500);

  private final ControlChannels channels;
  private volatile boolean isMember;
  private final Duration firstSilence;
  private final Duration silence;

  /** Nodes that have answered an open. */
  private final Set<ControlAddress> known = ConcurrentHashMap.newKeySet();

  /** Creates a client that shows these credentials. */
  public ControlClient(PeerCredentials credentials) {
    this(credentials, SILENCE);
  }

  /**
   * @param silence how long a node that was asked to open may show no keep-alive; at least 3 s when
   *     it has never answered
   */
  public ControlClient(PeerCredentials credentials, Duration silence) {
    this(credentials, silence.compareTo(FIRST_SILENCE) > 0 ? silence : FIRST_SILENCE, silence);
  }

  /**
   * @param firstSilence how long a node that has never answered may show no keep-alive
   */
  public ControlClient(PeerCredentials credentials, Duration firstSilence, Duration silence) {
    this.channels = new ControlChannels(credentials);
    this.firstSilence = firstSilence;
    this.silence = silence;
  }

  /**
   * Lets these services answer calls to {@link ControlAddress#SELF}. A node calls this once. Until
   * then such calls fail as those to a node that is not up.
   */
  public void answerSelf(BindableService... services) {
    isMember = true;
    channels.answerSelf(services);
  }

  /** Returns the members of the cluster, their addresses and the volumes. */
  public Topology topology(ControlAddress node, Duration deadline) throws ControlException {
    return call(node, deadline, stub -> stub.getTopology(TopologyRequest.getDefaultInstance()));
  }

  /**
   * The version that this process last got for a key.
   *
   * @param askedNanos when the process asked, on {@link System#nanoTime}'s clock
   * @param reuse for how long after that time a member may give the version to its own readers
   */
  public record LastAnswer(ObjectMetadata metadata, long askedNanos, Duration reuse) {
    /** An answer that serves only in an outage. */
    public LastAnswer(ObjectMetadata metadata, long askedNanos) {
      this(metadata, askedNanos, Duration.ZERO);
    }

    public long ageMillis() {
      return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - askedNanos);
    }
  }

  /**
   * Asks a key's resolver which version is current.
   *
   * @param isFresh whether the bucket is asked whatever the freshness says
   * @throws OriginException the bucket's answer to the resolver, NOT_FOUND included
   */
  public LastAnswer open(
      ControlAddress node,
      VolumeId volume,
      String key,
      Namespace.Intent intent,
      boolean isFresh,
      @Nullable LastAnswer last,
      ReadScope scope)
      throws ControlException, OriginException {
    OpenRequest.Builder request =
        OpenRequest.newBuilder()
            .setVolumeId(volume.toString())
            .setKey(key)
            .setIntent(
                switch (intent) {
                  case READ, BIND -> OpenRequest.Intent.READ;
                  case STAT -> OpenRequest.Intent.STAT;
                })
            .setFresh(isFresh)
            .setFromMember(isMember)
            .setTraceId(scope.traceId())
            .setDeadlineMillis((int) scope.remainingMillis())
            .setTrafficClass(scope.trafficClass().label());
    if (last != null) {
      request
          .setLastAnswer(ControlWire.wire(last.metadata()))
          .setLastAnswerAgeMillis(last.ageMillis());
    }
    Duration allowed = known.contains(node) ? silence : firstSilence;
    long askedNanos = System.nanoTime();
    OpenReply reply =
        call(
            node,
            remaining(scope),
            ControlGrpc::newStub,
            stub -> WatchedOpen.ask(stub, request.build(), allowed));
    known.add(node);
    return new LastAnswer(
        ControlWire.metadata(key, reply), askedNanos, Duration.ofMillis(reply.getReuseMillis()));
  }

  /**
   * Returns one page of a volume's names.
   *
   * @throws OriginException the bucket's answer to the node
   */
  public ListPage list(
      ControlAddress node,
      VolumeId volume,
      String prefix,
      String delimiter,
      String startAfter,
      int maxKeys,
      ReadScope scope)
      throws ControlException, OriginException {
    ListRequest request =
        ListRequest.newBuilder()
            .setVolumeId(volume.toString())
            .setPrefix(prefix)
            .setDelimiter(delimiter)
            .setStartAfter(startAfter)
            .setMaxKeys(maxKeys)
            .setDeadlineMillis((int) scope.remainingMillis())
            .build();
    return ControlWire.page(call(node, remaining(scope), stub -> stub.list(request)));
  }

  /** Tells a node what a mount has counted. */
  public void report(ControlAddress node, MountReport report) throws ControlException {
    call(node, firstSilence, MountsGrpc::newBlockingStub, stub -> stub.report(report));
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
          kind(e),
          "control port of " + node + " within " + deadline.toMillis() + " ms: " + e.getMessage(),
          e);
    }
  }

  private static ControlException.Kind kind(StatusRuntimeException e) {
    return switch (e.getStatus().getCode()) {
      case RESOURCE_EXHAUSTED -> ControlException.Kind.BUSY;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, UNIMPLEMENTED, PERMISSION_DENIED, NOT_FOUND ->
          ControlException.Kind.REFUSED;
      case UNAVAILABLE -> ControlException.Kind.SILENT;
      case CANCELLED, DEADLINE_EXCEEDED -> ControlException.Kind.GIVEN_UP;
      default -> ControlException.Kind.UNAVAILABLE;
    };
  }

  protected static Duration remaining(ReadScope scope) {
    return Duration.ofMillis(scope.remainingMillis());
  }

  /** Closes all connections; calls in flight fail. */
  @Override
  public void close() {
    channels.close();
  }
}
