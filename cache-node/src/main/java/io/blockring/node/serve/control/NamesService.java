package io.blockring.node.serve.control;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.read.ReadLog;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.SendState;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Registry;
import io.blockring.wire.v1.FirstReply;
import io.blockring.wire.v1.FirstRequest;
import io.blockring.wire.v1.ListReply;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.OfferReply;
import io.blockring.wire.v1.OriginAnswer;
import io.blockring.wire.v1.OriginQuestion;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.SweepReply;
import io.blockring.wire.v1.SweepRequest;
import io.blockring.wire.v1.WriteMark;
import io.blockring.wire.v1.WriteMarkReply;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Lets clients and members use this node's part of the metadata cache. */
public final class NamesService extends Service {

  private static final int MAX_KEYS = 10_000;
  private static final int MAX_KEY_CHARACTERS = 4096;
  private static final int MAX_ID_LENGTH = 64;

  private final VolumeTable volumes;
  private final MetadataCache metadata;

  private final ReadLog readLog = new ReadLog();
  private final Set<ReadTrace> traces = ConcurrentHashMap.newKeySet();

  public NamesService(VolumeTable volumes, MetadataCache metadata) {
    super(NamesGrpc.SERVICE_NAME);
    this.volumes = volumes;
    this.metadata = metadata;
    on(NamesGrpc.getGetPagesMethod(), this::pages);
    on(NamesGrpc.getListMethod(), this::list);
    on(NamesGrpc.getOfferPagesMethod(), this::offerPages);
    on(NamesGrpc.getFetchFirstMethod(), this::fetchFirst);
    on(NamesGrpc.getSweepMethod(), this::sweep);
    on(NamesGrpc.getAskOriginMethod(), this::askOrigin);
    on(NamesGrpc.getMarkWriteMethod(), this::markWrite);
    on(NamesGrpc.getGetVoteMethod(), metadata.quorum::vote);
    on(NamesGrpc.getFenceMethod(), metadata.quorum::withhold);
    on(NamesGrpc.getAwaitRevocationsMethod(), metadata.leases::await);
  }

  private void requireAllowed(PageRequest request) {
    requireOpen(request.getVolumeId(), request.getNeed());
    Stream.of(request.getFolder(), request.getName(), request.getPrefix())
        .forEach(NamesService::checked);
  }

  /** Only members may read the restricted view of a volume, and the stored pages with the notes. */
  private void requireOpen(String volumeId, PageRequest.Need need) {
    if (CallCheck.IS_READER.get()
        && (need == PageRequest.Need.STORED
            || (!volumeId.isEmpty() && volumes.isRestricted(VolumeId.parse(volumeId))))) {
      throw new IllegalArgumentException("this question needs the role member, not reader");
    }
  }

  private PageReply pages(PageRequest request) {
    InetAddress reader = request.getFromMember() ? null : CallCheck.CALLER.get();
    ReadScope scope =
        ControlService.scope(
            request.getTraceId(), request.getTrafficClass(), request.getDeadlineMillis());
    requireAllowed(request);
    request.getRenewalsList().forEach(this::requireAllowed);
    String subject = request.getName().isEmpty() ? request.getFolder() : request.getName();
    ReadTrace trace = null;
    if (reader != null && !subject.isEmpty()) {
      trace = new ReadTrace(reader, () -> SendState.CLEAR, System::currentTimeMillis);
      trace.opens(new ObjectName(VolumeId.parse(request.getVolumeId()), subject));
      traces.add(trace);
    }
    long begun = System.nanoTime();
    String failure = null;
    try {
      PageReply reply = metadata.resolver.answer(request, scope);
      failure = reply.hasTrouble() ? reply.getTrouble().getMessage() : null;
      return reply;
    } finally {
      if (trace != null) {
        trace.ended();
        traces.remove(trace);
      }
      readLog.ended(scope, begun, "resolving /" + request.getVolumeName() + "/" + subject, failure);
    }
  }

  /** The questions that mounts and Java clients wait for now. */
  public List<ReadTrace> traces() {
    return List.copyOf(traces);
  }

  private ListReply list(ListRequest request) {
    int maxKeys = request.getMaxKeys();
    if (maxKeys < 1 || maxKeys > MAX_KEYS) {
      throw new IllegalArgumentException("max_keys " + maxKeys + " is not 1 to " + MAX_KEYS);
    }
    requireOpen(request.getVolumeId(), PageRequest.Need.LISTING);
    Volume volume = volumes.of(request.getVolumeName(), VolumeId.parse(request.getVolumeId()));
    ListPage.Query query =
        new ListPage.Query(
            checked(request.getPrefix()),
            checked(request.getDelimiter()),
            checked(request.getStartAfter()),
            maxKeys);
    ReadScope scope = ControlService.scope("", "", request.getDeadlineMillis());
    metadata.client.endLeases(); // The caller may have seen more than this node's copies have.
    try {
      return ControlWire.wire(metadata.listings.list(volume.info(), query, scope));
    } catch (ReadException e) {
      OriginException cause =
          e.getCause() instanceof OriginException refusal
              ? refusal
              : new OriginException(
                  OriginException.Kind.UNAVAILABLE, String.valueOf(e.getMessage()));
      return ListReply.newBuilder().setTrouble(ControlWire.wire(cause)).build();
    }
  }

  private OfferReply offerPages(PageOffer request) {
    return OfferReply.newBuilder().setChanges(metadata.pages.take(request)).build();
  }

  private FirstReply fetchFirst(FirstRequest request) {
    return metadata.firstBlocks.answer(
        volumes.of("", VolumeId.parse(request.getVolumeId())),
        checked(request.getKey()),
        request.hasListed() ? ControlWire.version(request.getListed()) : null,
        ControlService.scope(
            request.getTraceId(), request.getTrafficClass(), request.getDeadlineMillis()));
  }

  private SweepReply sweep(SweepRequest request) {
    checked(request.getFolder());
    return metadata.sweeps.answer(request);
  }

  /** The origin gives up a little before the caller does, so that the caller learns why. */
  private OriginAnswer askOrigin(OriginQuestion request) {
    Registry registry = volumes.of("", VolumeId.parse(request.getVolumeId())).registry();
    if (registry == null) {
      throw new IllegalArgumentException("volume " + request.getVolumeId() + " is no registry");
    }
    ReadScope scope = ControlService.scope("", "", request.getDeadlineMillis() / 10 * 9);
    byte[] answer = registry.answer(request.getQuestion().toByteArray(), scope.deadlineNanos());
    return OriginAnswer.newBuilder().setAnswer(ByteString.copyFrom(answer)).build();
  }

  /** The volume may be unknown here: a declared volume reaches the members one after the other. */
  private WriteMarkReply markWrite(WriteMark mark) throws InterruptedException {
    if (mark.getId().isEmpty()
        || mark.getId().length() > MAX_ID_LENGTH
        || mark.getKeysCount() > MAX_KEYS) {
      throw new IllegalArgumentException(
          "a mark has an id of 1 to %d characters and at most %d keys"
              .formatted(MAX_ID_LENGTH, MAX_KEYS));
    }
    mark.getKeysList().forEach(one -> checked(one.getKey()));
    metadata.marked.take(mark);
    return WriteMarkReply.getDefaultInstance();
  }

  private static String checked(String name) {
    if (name.length() > MAX_KEY_CHARACTERS) {
      throw new IllegalArgumentException(
          "a name has at most " + MAX_KEY_CHARACTERS + " characters, not " + name.length());
    }
    return name;
  }
}
