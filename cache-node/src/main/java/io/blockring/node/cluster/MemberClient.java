package io.blockring.node.cluster;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.cluster.WireVersion;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ReadScope;
import io.blockring.wire.v1.AdmitRequest;
import io.blockring.wire.v1.AuditGrpc;
import io.blockring.wire.v1.AuditQuery;
import io.blockring.wire.v1.AuditReport;
import io.blockring.wire.v1.BlockOffer;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.DoctorGrpc;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.ExamineRequest;
import io.blockring.wire.v1.FenceReply;
import io.blockring.wire.v1.FillRequest;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FirstReply;
import io.blockring.wire.v1.FirstRequest;
import io.blockring.wire.v1.GateRequest;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.ObjectList;
import io.blockring.wire.v1.OfferReply;
import io.blockring.wire.v1.OfferedBlock;
import io.blockring.wire.v1.OriginAnswer;
import io.blockring.wire.v1.OriginQuestion;
import io.blockring.wire.v1.PageChanges;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.ResidencyReply;
import io.blockring.wire.v1.ResidencyRequest;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.RoomRequest;
import io.blockring.wire.v1.SentPart;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.SweepReply;
import io.blockring.wire.v1.SweepRequest;
import io.blockring.wire.v1.UploadName;
import io.blockring.wire.v1.VoteReply;
import io.blockring.wire.v1.VoteRequest;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.WriteEnd;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WriteMarkReply;
import io.blockring.wire.v1.WritesGrpc;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.roaringbitmap.RoaringBitmap;

/** Adds the calls that only members make to those that every reader makes on a control port. */
public final class MemberClient extends ControlClient {

  /**
   * @param silence how long a node that was asked for pages may show no keep-alive
   */
  public MemberClient(PeerCredentials credentials, Duration silence) {
    super(credentials, silence);
  }

  /** Returns the blocks of a version that the node holds. */
  public RoaringBitmap residency(ControlAddress node, Version version, Duration deadline)
      throws ControlException {
    return blocks(node, version, deadline, ResidencyReply::getBlocks);
  }

  /** Returns the blocks of a version that the node has pinned. */
  public RoaringBitmap pinned(ControlAddress node, Version version, Duration deadline)
      throws ControlException {
    return blocks(node, version, deadline, ResidencyReply::getPinned);
  }

  /** Returns how many bytes of disk the blocks can have on the node. */
  public RoomReply room(ControlAddress node, RoomRequest request, Duration deadline)
      throws ControlException {
    return callBlocks(node, deadline, stub -> stub.getRoom(request));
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
   * Brings blocks in on the node without sending them.
   *
   * @param isRenewed whether the blocks become the last that the node evicts
   * @param onBlock called once for each block, in the order they end, on the calling thread
   */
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
            .setInOneMessage(true)
            .setVersion(ControlWire.wire(version))
            .addAllBlocks(blocks)
            .setTrafficClass(scope.trafficClass().label())
            .setTraceId(scope.traceId())
            .build();
    callBlocks(
        node,
        scope.remaining(),
        stub -> {
          Iterator<FillResult> results = stub.fill(request);
          results.forEachRemaining(one ->
              (one.getBatchCount() > 0 ? one.getBatchList() : List.of(one)).forEach(onBlock));
          return results;
        });
  }

  /**
   * Brings objects of one block in on their owner.
   *
   * @param listed the versions that a listing named
   * @return one result for each version, in their order
   */
  public List<FillResult> fillObjects(ControlAddress node, List<Version> listed, ReadScope scope)
      throws ControlException {
    ObjectList request = objectList(listed, scope);
    return callBlocks(node, scope.remaining(), stub -> stub.fillObjects(request)).getObjectsList();
  }

  /** Returns the indexes of those one-block versions in the list that the node holds. */
  public RoaringBitmap heldObjects(ControlAddress node, List<Version> versions, ReadScope scope)
      throws ControlException {
    ObjectList request = objectList(versions, scope);
    return ControlWire.blocks(
        callBlocks(node, scope.remaining(), stub -> stub.getHeldObjects(request)).getIndexes());
  }

  /**
   * Makes a node forget the blocks of versions.
   *
   * @return the blocks and bytes that the node had
   */
  public KeepBlocksReply purge(ControlAddress node, List<Version> versions, ReadScope scope)
      throws ControlException {
    ObjectList request = objectList(versions, scope);
    return callBlocks(node, scope.remaining(), stub -> stub.purgeVersions(request));
  }

  /**
   * Offers blocks to the member that should have them.
   *
   * @param fromMember the member that holds them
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
      throw new ControlException(ControlException.Kind.REFUSED, what, null);
    }
    return answer;
  }

  /** Gives pages to one of their owners, and returns what they have changed there. */
  public PageChanges offerPages(ControlAddress node, PageOffer offer, ReadScope scope)
      throws ControlException {
    return this.<OfferReply>callWatched(
            node, scope, (stub, reply) -> stub.offerPages(offer, reply), OfferReply::getIsWorking)
        .getChanges();
  }

  /** Has the owner of a key's block 0 ask the origin about the key. */
  public FirstReply fetchFirst(ControlAddress node, FirstRequest.Builder request, ReadScope scope)
      throws ControlException {
    FirstRequest scoped =
        request
            .setTraceId(scope.traceId())
            .setDeadlineMillis((int) scope.remainingMillis())
            .setTrafficClass(scope.trafficClass().label())
            .build();
    return callWatched(
        node, scope, (stub, reply) -> stub.fetchFirst(scoped, reply), FirstReply::getIsWorking);
  }

  /** Tells the owner of a folder's parent that the folder needs a check. */
  public SweepReply sweep(ControlAddress node, SweepRequest request, ReadScope scope)
      throws ControlException {
    return callWatched(
        node, scope, (stub, reply) -> stub.sweep(request, reply), SweepReply::getIsWorking);
  }

  /**
   * Carries a question from a volume's origin to that of another member, and returns its answer.
   */
  public byte[] askOrigin(ControlAddress node, VolumeId volume, byte[] question, ReadScope scope)
      throws ControlException {
    OriginQuestion request =
        OriginQuestion.newBuilder()
            .setVolumeId(volume.toString())
            .setQuestion(ByteString.copyFrom(question))
            .setDeadlineMillis((int) scope.remainingMillis())
            .build();
    return this.<OriginAnswer>callWatched(
            node,
            scope,
            (stub, reply) -> stub.askOrigin(request, reply),
            OriginAnswer::getIsWorking)
        .getAnswer()
        .toByteArray();
  }

  /** Marks the keys of a write on a member, or ends the mark. */
  public WriteMarkReply markWrite(ControlAddress node, WriteMark mark, ReadScope scope)
      throws ControlException {
    return callWatched(
        node, scope, (stub, reply) -> stub.markWrite(mark, reply), WriteMarkReply::getIsWorking);
  }

  /** Returns the parts of an upload that a member has sent. The member forgets them. */
  public List<SentPart> takeParts(ControlAddress node, UploadName upload, Duration deadline)
      throws ControlException {
    return call(node, deadline, WritesGrpc::newBlockingStub, stub -> stub.takeParts(upload))
        .getPartsList();
  }

  /**
   * Tells an owner what has become of a write, and returns how many of its blocks the owner has.
   */
  public int endWrite(ControlAddress node, WriteEnd end, Duration deadline)
      throws ControlException {
    return call(node, deadline, WritesGrpc::newBlockingStub, stub -> stub.endWrite(end))
        .getBlocks();
  }

  /** Asks a witness for its vote. */
  public VoteReply vote(ControlAddress node, VoteRequest request, Duration deadline)
      throws ControlException {
    return call(node, deadline, NamesGrpc::newBlockingStub, stub -> stub.getVote(request));
  }

  /** Asks a witness to withhold its votes from a member. */
  public FenceReply fence(ControlAddress node, VoteRequest request, Duration deadline)
      throws ControlException {
    return call(node, deadline, NamesGrpc::newBlockingStub, stub -> stub.fence(request));
  }

  /** Carries a message about the cluster state. */
  public StateExchange exchange(ControlAddress node, StateExchange message, Duration deadline)
      throws ControlException {
    StateExchange request = message.toBuilder().setWireVersion(WireVersion.CURRENT).build();
    StateExchange answer = call(node, deadline, stub -> stub.exchangeState(request));
    checkVersion(node, answer.getWireVersion());
    return answer;
  }

  /** Vouches for the Hazelcast connection on which a node sent this challenge. */
  public void admit(ControlAddress node, String challenge, Duration deadline)
      throws ControlException {
    AdmitRequest request = AdmitRequest.newBuilder().setChallenge(challenge).build();
    call(node, deadline, stub -> stub.admitConnection(request));
  }

  /** Returns what a node has counted and is doing. */
  public Stats stats(ControlAddress node, StatsRequest request, Duration deadline)
      throws ControlException {
    return call(node, deadline, stub -> stub.getStats(request));
  }

  /** Returns what the node has found out about a gate's path. */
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

  /** Searches a node's record of changes. */
  public AuditReport audit(ControlAddress node, AuditQuery query, Duration deadline)
      throws ControlException {
    return call(node, deadline, AuditGrpc::newBlockingStub, stub -> stub.search(query));
  }

  /** Pins, unpins or evicts blocks of a version that the node holds. */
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

  /** Releases every pin of the node. */
  public KeepBlocksReply unpinAll(ControlAddress node, Duration deadline) throws ControlException {
    KeepBlocksRequest request =
        KeepBlocksRequest.newBuilder().setAction(KeepBlocksRequest.Action.UNPIN_ALL).build();
    return callBlocks(node, deadline, stub -> stub.keepBlocks(request));
  }

  private static ObjectList objectList(List<Version> versions, ReadScope scope) {
    return ObjectList.newBuilder()
        .addAllVersions(versions.stream().map(ControlWire::wire).toList())
        .setTrafficClass(scope.trafficClass().label())
        .setTraceId(scope.traceId())
        .build();
  }

  private <T> T callBlocks(
      ControlAddress node, Duration deadline, Function<BlocksGrpc.BlocksBlockingStub, T> call)
      throws ControlException {
    return call(node, deadline, BlocksGrpc::newBlockingStub, call);
  }
}
