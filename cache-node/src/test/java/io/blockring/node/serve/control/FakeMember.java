package io.blockring.node.serve.control;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.wire.v1.AdmitReply;
import io.blockring.wire.v1.AdmitRequest;
import io.blockring.wire.v1.BlockOffer;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.HeldObjects;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.ObjectList;
import io.blockring.wire.v1.OfferedBlock;
import io.blockring.wire.v1.ResidencyReply;
import io.blockring.wire.v1.ResidencyRequest;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.StatsSample;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;
import org.roaringbitmap.RoaringBitmap;

/**
 * The control port of a member that has a cluster state, one volume, and of every object the blocks
 * 0, 2 and 100000.
 */
public class FakeMember {
  public static final VolumeInfo VOLUME =
      new VolumeInfo(
          "models", VolumeId.of("s3://b", "", 4 << 20, "auto"), 4 << 20, 1, Duration.ZERO);

  /** What becomes of offered blocks; by default all are taken. */
  public volatile BiFunction<String, List<OfferedBlock>, BlockOfferReply> taking =
      (from, blocks) ->
          BlockOfferReply.newBuilder()
              .addAllOutcomes(Collections.nCopies(blocks.size(), BlockOfferReply.Outcome.MOVED))
              .build();

  /** A control port of a node of a cluster; not yet started. */
  public ControlServer server(Cluster cluster, int port) {
    return server(cluster, port, new PeerAdmission.Everyone());
  }

  public ControlServer server(Cluster cluster, int port, PeerAdmission admission) {
    return new ControlServer(
        "127.0.0.1", port, admission, ControlServer.Limits.of(100), names(cluster), blocks());
  }

  protected RoaringBitmap residency(Version version) {
    return RoaringBitmap.bitmapOf(0, 2, 100_000);
  }

  /** Places in a list of small objects; by default the last. */
  protected RoaringBitmap held(List<Version> versions) {
    return RoaringBitmap.bitmapOf(versions.size() - 1);
  }

  public BindableService names(Cluster cluster) {
    return new ControlGrpc.ControlImplBase() {
      @Override
      public void exchangeState(StateExchange request, StreamObserver<StateExchange> reply) {
        Service.answer(reply, () -> ControlService.exchange(cluster, request));
      }

      @Override
      public void admitConnection(AdmitRequest request, StreamObserver<AdmitReply> reply) {
        Service.answer(reply, () -> ControlService.admit(cluster, request));
      }

      @Override
      public void getStats(StatsRequest request, StreamObserver<Stats> reply) {
        Service.answer(
            reply, () -> Stats.newBuilder().addSamples(StatsSample.getDefaultInstance()).build());
      }
    };
  }

  public BindableService blocks() {
    return new BlocksGrpc.BlocksImplBase() {
      @Override
      public void getResidency(ResidencyRequest request, StreamObserver<ResidencyReply> reply) {
        Service.answer(
            reply,
            () ->
                ResidencyReply.newBuilder()
                    .setBlocks(
                        ControlWire.wire(residency(ControlWire.version(request.getVersion()))))
                    .build());
      }

      @Override
      public void getHeldObjects(ObjectList request, StreamObserver<HeldObjects> reply) {
        Service.answer(
            reply,
            () ->
                HeldObjects.newBuilder()
                    .setIndexes(
                        ControlWire.wire(
                            held(
                                request.getVersionsList().stream()
                                    .map(ControlWire::version)
                                    .toList())))
                    .build());
      }

      @Override
      public void keepBlocks(KeepBlocksRequest request, StreamObserver<KeepBlocksReply> reply) {
        Service.answer(reply, () -> KeepBlocksReply.newBuilder().setDone(1).build());
      }

      @Override
      public void purgeVersions(ObjectList request, StreamObserver<KeepBlocksReply> reply) {
        Service.answer(reply, () -> KeepBlocksReply.newBuilder().setDone(1).build());
      }

      @Override
      public void offerBlocks(BlockOffer request, StreamObserver<BlockOfferReply> reply) {
        Service.answer(reply, () -> taking.apply(request.getFromMember(), request.getBlocksList()));
      }
    };
  }
}
