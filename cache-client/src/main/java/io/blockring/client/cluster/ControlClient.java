package io.blockring.client.cluster;

import com.google.protobuf.ByteString;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.AdmitRequest;
import io.blockring.wire.v1.BlockOffer;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.DoctorGrpc;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.ExamineRequest;
import io.blockring.wire.v1.FillRequest;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.ForgetKnownRequest;
import io.blockring.wire.v1.GateRequest;
import io.blockring.wire.v1.IndexPartRequest;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.ListingGrpc;
import io.blockring.wire.v1.ObjectList;
import io.blockring.wire.v1.OfferedBlock;
import io.blockring.wire.v1.OpenReply;
import io.blockring.wire.v1.OpenRequest;
import io.blockring.wire.v1.ResidencyReply;
import io.blockring.wire.v1.ResidencyRequest;
import io.blockring.wire.v1.RoomRequest;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.blockring.wire.v1.VersionOffer;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.WriteMark;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * Calls the control port of any node. Calls block (make them on virtual threads), each has a
 * deadline; connections are opened as needed and shared. Safe for many threads.
 */
public final class ControlClient implements AutoCloseable {
  /** Both ends of the control port refuse larger messages. */
  public static final int MAX_MESSAGE_BYTES = 16 << 20;

  private static final int PART_BYTES = 1 << 20;

  /** A node sends a keep-alive every 200 ms, but a first call also has to connect. */
  private static final Duration FIRST_SILENCE = Duration.ofSeconds(3);

  private static final Duration SILENCE = Duration.ofMillis(1_500);

  private final ControlChannels channels;
  private volatile boolean isMember;
  private final Duration firstSilence;
  private final Duration silence;

  /** Nodes that have answered an open. */
  private final Set<ControlAddress> known = ConcurrentHashMap.newKeySet();

  /** For ports that ask for nothing. */
  public ControlClient() {
    this(PeerCredentials.none());
  }

  /** For ports that ask who calls. */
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
   * @param firstSilence of a node that has never answered
   */
  public ControlClient(PeerCredentials credentials, Duration firstSilence, Duration silence) {
    this.channels = new ControlChannels(credentials);
    this.firstSilence = firstSilence;
    this.silence = silence;
  }

  /**
   * Lets these services answer calls to {@link ControlAddress#SELF}; for nodes, once. Until then
   * such calls fail as those to a node that is not up.
   */
  public void answerSelf(BindableService... services) {
    isMember = true;
    channels.answerSelf(services);
  }

  /** Who is in the cluster, where they listen, which volumes there are. */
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
   * Asks which version of a key is current; to be sent to the key's resolver.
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
                  case READ -> OpenRequest.Intent.READ;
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
    long askedNanos = System.nanoTime();
    OpenReply reply =
        call(
            node,
            remaining(scope),
            stub ->
                RetriedOpen.ask(
                    ControlGrpc.newStub(stub.getChannel())
                        .withDeadline(stub.getCallOptions().getDeadline()),
                    request.build(),
                    known.contains(node) ? silence : firstSilence));
    known.add(node);
    return new LastAnswer(
        ControlWire.metadata(key, reply), askedNanos, Duration.ofMillis(reply.getReuseMillis()));
  }

  /**
   * One page of a volume's names, see {@link io.blockring.origin.Origin#list}.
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

  /** The blocks of a version that this node holds. */
  public RoaringBitmap residency(ControlAddress node, Version version, Duration deadline)
      throws ControlException {
    return blocks(node, version, deadline, ResidencyReply::getBlocks);
  }

  /** The blocks of a version that this node has pinned. */
  public RoaringBitmap pinned(ControlAddress node, Version version, Duration deadline)
      throws ControlException {
    return blocks(node, version, deadline, ResidencyReply::getPinned);
  }

  /** The room on disk that blocks can have on this node. */
  public long room(ControlAddress node, RoomRequest request, Duration deadline)
      throws ControlException {
    return callBlocks(node, deadline, stub -> stub.getRoom(request)).getBytes();
  }

  private RoaringBitmap blocks(
      ControlAddress node,
      Version version,
      Duration deadline,
      Function<ResidencyReply, ByteString> which)
      throws ControlException {
    ResidencyRequest request =
        ResidencyRequest.newBuilder().setVersion(ControlWire.wire(version)).build();
    ResidencyReply reply = callBlocks(node, deadline, stub -> stub.getResidency(request));
    try {
      return ControlWire.blocks(which.apply(reply));
    } catch (IllegalArgumentException e) {
      throw new ControlException(
          ControlException.Kind.REFUSED, "node " + node + " sent a residency that is no bitmap", e);
    }
  }

  /**
   * Brings blocks in on this node without sending them.
   *
   * @param onBlock called once for each block, in the order they end, on the calling thread
   */
  public void fill(
      ControlAddress node,
      Version version,
      List<Integer> blocks,
      ReadScope scope,
      Consumer<FillResult> onBlock)
      throws ControlException {
    fill(node, version, blocks, false, scope, onBlock);
  }

  /** The same; renewed blocks become the last that the node evicts. */
  public void fill(
      ControlAddress node,
      Version version,
      List<Integer> blocks,
      boolean isRenewed,
      ReadScope scope,
      Consumer<FillResult> onBlock)
      throws ControlException {
    FillRequest request =
        FillRequest.newBuilder()
            .setRenew(isRenewed)
            .setVersion(ControlWire.wire(version))
            .addAllBlocks(blocks)
            .setTrafficClass(scope.trafficClass().label())
            .setTraceId(scope.traceId())
            .build();
    callBlocks(
        node,
        remaining(scope),
        stub -> {
          Iterator<FillResult> results = stub.fill(request);
          results.forEachRemaining(onBlock);
          return results;
        });
  }

  /**
   * Brings objects of one block in on the node that resolves their keys.
   *
   * @param listed as a listing named them
   * @return one for each, in their order
   */
  public List<FillResult> fillObjects(ControlAddress node, List<Version> listed, ReadScope scope)
      throws ControlException {
    ObjectList request = objectList(listed, scope);
    return callBlocks(node, remaining(scope), stub -> stub.fillObjects(request)).getObjectsList();
  }

  /** The places in the list of those versions that the node holds, of one block each. */
  public RoaringBitmap heldObjects(ControlAddress node, List<Version> versions, ReadScope scope)
      throws ControlException {
    ObjectList request = objectList(versions, scope);
    return ControlWire.blocks(
        callBlocks(node, remaining(scope), stub -> stub.getHeldObjects(request)).getIndexes());
  }

  /**
   * Makes a node forget versions: their blocks, and that they are current.
   *
   * @return blocks and bytes that it had
   */
  public KeepBlocksReply purge(ControlAddress node, List<Version> versions, ReadScope scope)
      throws ControlException {
    ObjectList request = objectList(versions, scope);
    return callBlocks(node, remaining(scope), stub -> stub.purgeVersions(request));
  }

  /**
   * Makes a node forget which versions are current, and hears which it took for that.
   *
   * @param prefix of their keys
   * @param age of what it knows, at least
   * @return some of them; none when there are no more
   */
  public List<Version> forgetKnown(
      ControlAddress node, VolumeId volume, String prefix, Duration age, ReadScope scope)
      throws ControlException {
    ForgetKnownRequest request =
        ForgetKnownRequest.newBuilder()
            .setVolumeId(volume.toString())
            .setPrefix(prefix)
            .setAgeMillis(age.toMillis())
            .build();
    return ControlWire.versions(call(node, remaining(scope), stub -> stub.forgetKnown(request)));
  }

  /**
   * Offers blocks to the member that should have them; for nodes.
   *
   * @param fromMember who holds them
   * @return as many outcomes as blocks
   */
  public BlockOfferReply offer(
      ControlAddress node, String fromMember, List<OfferedBlock> blocks, Duration deadline)
      throws ControlException {
    BlockOffer offer =
        BlockOffer.newBuilder().setFromMember(fromMember).addAllBlocks(blocks).build();
    BlockOfferReply answer = callBlocks(node, deadline, stub -> stub.offerBlocks(offer));
    if (answer.getOutcomesCount() != blocks.size()) {
      String what =
          "node %s answered %d of %d offered blocks"
              .formatted(node, answer.getOutcomesCount(), blocks.size());
      throw new ControlException(
          ControlException.Kind.REFUSED, what, new IllegalArgumentException(what));
    }
    return answer;
  }

  /**
   * Sends the known versions of keys to their new resolver; for nodes.
   *
   * @param versions as nodes keep them over restarts
   */
  public void offerVersions(
      ControlAddress node, String fromMember, byte[] versions, Duration deadline)
      throws ControlException {
    VersionOffer offer =
        VersionOffer.newBuilder()
            .setFromMember(fromMember)
            .setVersions(ByteString.copyFrom(versions))
            .build();
    call(node, deadline, stub -> stub.offerVersions(offer));
  }

  /** Marks the keys of a write on a member, or ends the mark; for nodes. */
  public void markWrite(ControlAddress node, WriteMark mark, Duration deadline)
      throws ControlException {
    call(node, deadline, stub -> stub.markWrite(mark));
  }

  /** Carries a message about the cluster state; for nodes. */
  public StateExchange exchange(ControlAddress node, StateExchange message, Duration deadline)
      throws ControlException {
    return call(node, deadline, stub -> stub.exchangeState(message));
  }

  /** Vouches for the Hazelcast connection on which a node sent this challenge; for nodes. */
  public void admit(ControlAddress node, String challenge, Duration deadline)
      throws ControlException {
    AdmitRequest request = AdmitRequest.newBuilder().setChallenge(challenge).build();
    call(node, deadline, stub -> stub.admitConnection(request));
  }

  /** What a node counted and does; for nodes. */
  public Stats stats(ControlAddress node, StatsRequest request, Duration deadline)
      throws ControlException {
    return call(node, deadline, stub -> stub.getStats(request));
  }

  /** What this node has found out about a gate's path. */
  public Warmup checkGate(ControlAddress node, GateRequest request, Duration deadline)
      throws ControlException {
    return call(node, deadline, stub -> stub.checkGate(request));
  }

  /** Has a node check its host, its buckets and its way to the other members. */
  public Examination examine(ControlAddress node, Duration deadline) throws ControlException {
    return call(
        node,
        deadline,
        DoctorGrpc::newBlockingStub,
        stub -> stub.examine(ExamineRequest.getDefaultInstance()));
  }

  /** Pins, unpins or evicts blocks of a version that this node holds. */
  public KeepBlocksReply keepBlocks(
      ControlAddress node,
      Version version,
      RoaringBitmap blocks,
      KeepBlocksRequest.Action action,
      Duration deadline)
      throws ControlException {
    KeepBlocksRequest request =
        KeepBlocksRequest.newBuilder()
            .setVersion(ControlWire.wire(version))
            .setBlocks(ControlWire.wire(blocks))
            .setAction(action)
            .build();
    return callBlocks(node, deadline, stub -> stub.keepBlocks(request));
  }

  /** Lets every pin of this node go. */
  public KeepBlocksReply unpinAll(ControlAddress node, Duration deadline) throws ControlException {
    KeepBlocksRequest request =
        KeepBlocksRequest.newBuilder().setAction(KeepBlocksRequest.Action.UNPIN_ALL).build();
    return callBlocks(node, deadline, stub -> stub.keepBlocks(request));
  }

  /**
   * Copies an index file of another member, a part at a time. The caller compares the checksum.
   *
   * @param partDeadline of each part
   * @throws IOException also when the member does not have the file
   */
  public void copyIndex(
      ControlAddress node, String sha256, OutputStream target, Duration partDeadline)
      throws IOException {
    long offset = 0;
    ByteString part;
    do {
      IndexPartRequest request =
          IndexPartRequest.newBuilder()
              .setSha256(sha256)
              .setOffset(offset)
              .setLength(PART_BYTES)
              .build();
      part =
          call(
              node,
              partDeadline,
              ListingGrpc::newBlockingStub,
              stub -> stub.getIndexPart(request).getContent());
      part.writeTo(target);
      offset += part.size();
    } while (part.size() == PART_BYTES);
  }

  private static ObjectList objectList(List<Version> versions, ReadScope scope) {
    return ControlWire.wire(versions)
        .setTrafficClass(scope.trafficClass().label())
        .setTraceId(scope.traceId())
        .build();
  }

  private <T> T call(
      ControlAddress node, Duration deadline, Function<ControlGrpc.ControlBlockingStub, T> call)
      throws ControlException {
    return call(node, deadline, ControlGrpc::newBlockingStub, call);
  }

  private <T> T callBlocks(
      ControlAddress node, Duration deadline, Function<BlocksGrpc.BlocksBlockingStub, T> call)
      throws ControlException {
    return call(node, deadline, BlocksGrpc::newBlockingStub, call);
  }

  private <S extends AbstractStub<S>, T> T call(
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

  private static Duration remaining(ReadScope scope) {
    return Duration.ofMillis(scope.remainingMillis());
  }

  /** Closes all connections; calls in flight fail. */
  @Override
  public void close() {
    channels.close();
  }
}
