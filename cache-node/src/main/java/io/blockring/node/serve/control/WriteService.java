package io.blockring.node.serve.control;

import io.blockring.client.cluster.WriteClient;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.VolumeId;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.write.ConditionalWrite;
import io.blockring.node.write.WriteProgress;
import io.blockring.node.write.Writes;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import io.blockring.wire.v1.WriteRequest;
import io.blockring.wire.v1.WritesGrpc;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits the writes of mounts: who may write, where, and how many concurrently. A call has two
 * pieces in memory at most.
 */
public final class WriteService extends WritesGrpc.WritesImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(WriteService.class);

  /** How long a call may wait for its turn, and a caller for its next piece. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Duration KEEP_ALIVE = Duration.ofMillis(250);
  private static final long MAX_BODY_BYTES = 5L << 30;
  private static final Pattern WRITE_ID = Pattern.compile("([0-9a-f]{16})?");
  private static final Pattern HEADER = Pattern.compile("[ -~]{0,2048}");

  private final Writes writes;
  private final VolumeTable volumes;
  private final Supplier<ApiKeys> keys;

  /**
   * @param keys gives the current keys; without any, everybody may write
   */
  public WriteService(Writes writes, VolumeTable volumes, Supplier<ApiKeys> keys) {
    this.writes = writes;
    this.volumes = volumes;
    this.keys = keys;
  }

  @Override
  public StreamObserver<WriteRequest> write(StreamObserver<WriteReply> reply) {
    Call call = new Call((ServerCallStreamObserver<WriteReply>) reply);
    ApiKeys now = keys.get();
    ApiKey writer = now.isEmpty() ? ApiKey.ANYONE : now.ofToken(CallCheck.WRITE_TOKEN.get());
    if (writer == null) {
      call.end(
          refusal(
              Status.DENIED, "the nodes have keys, and none of them has the mount's write token"));
    } else if (!writer.mayWrite()) {
      call.end(refusal(Status.DENIED, "key " + writer.name() + " needs the role writer"));
    } else {
      var holder = new Permits.Holder(writer.name(), CallCheck.HOLDER.get().address());
      call.replies.request(1);
      Thread worker =
          Thread.ofVirtual().name("mount-write").start(() -> call.end(run(call, writer, holder)));
      Thread.startVirtualThread(() -> call.watch(worker));
    }
    return call;
  }

  private WriteReply run(Call call, ApiKey writer, Permits.Holder holder) {
    try {
      Change change = call.next().getChange();
      call.wantsKeepAlives = change.getTimeoutMillis() > 0;
      Volume volume = volumes.byId(VolumeId.parse(change.getVolumeId()));
      if (volume == null) {
        return refusal(Status.TRY_AGAIN, "this node does not have the volume");
      }
      WriteReply refusal = refusal(change, volume, writer);
      if (refusal != null) {
        return refusal;
      }
      try (Permits.Permit _ = writes.permits().acquire(holder, 1, TIMEOUT)) {
        call.replies.request(2);
        return new ConditionalWrite(writes, volume, change, call.remaining(), call.progress)
            .run(call::nextPiece);
      }
    } catch (IOException | TimeoutException | InterruptedException e) {
      return refusal(Status.TRY_AGAIN, String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      return refusal(Status.REFUSED, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      LOG.error("a mount's write has failed here", e);
      return refusal(Status.TRY_AGAIN, e.toString());
    }
  }

  private @Nullable WriteReply refusal(Change change, Volume volume, ApiKey writer) {
    List<String> named =
        List.of(
            change.getKey(),
            change.hasSource() ? change.getSource().getKey() : change.getKey(),
            change.getPropertiesOf().isEmpty() ? change.getKey() : change.getPropertiesOf());
    for (String key : named) {
      String path = "/" + volume.name() + "/" + key;
      if (!writer.mayRead(path)) {
        return refusal(
            Status.DENIED,
            "key %s has the paths %s, not %s"
                .formatted(writer.name(), String.join(", ", writer.paths()), path));
      }
      if (Writes.hasDotSegment(key)
          || (key.isEmpty() && change.getKind() != Change.Kind.CHECK_STORE)) {
        return refusal(Status.REFUSED, path + " has no key, or a segment . or ..");
      }
    }
    if (!volume.settings().writable()) {
      return refusal(
          Status.READ_ONLY, "writes need the setting volumes." + volume.name() + ".writable: true");
    }
    return isWellFormed(change) ? null : refusal(Status.REFUSED, "the change is malformed");
  }

  /** A blank upload id would make some stores write the key itself, without a mark. */
  private static boolean isWellFormed(Change change) {
    boolean needsUpload =
        change.getKind() == Change.Kind.PUT_PART || change.getKind() == Change.Kind.COMPLETE_UPLOAD;
    boolean needsId =
        change.getKind() == Change.Kind.PUT || change.getKind() == Change.Kind.COMPLETE_UPLOAD;
    String upload = ConditionalWrite.upload(change).id();
    return WRITE_ID.matcher(change.getWriteId()).matches()
        && !(needsId && change.getWriteId().isEmpty())
        && (upload.isEmpty() ? !needsUpload : !upload.isBlank() && !Writes.hasDotSegment(upload))
        && Stream.of(
                upload,
                change.getMd5(),
                change.getExpectedEtag(),
                change.getSource().getEtag(),
                change.getReceipt())
            .allMatch(text -> HEADER.matcher(text).matches())
        && change.getLength() >= 0
        && WriteClient.bodyLength(change) <= MAX_BODY_BYTES;
  }

  private static WriteReply refusal(Status status, String message) {
    return ConditionalWrite.reply(status, message).build();
  }

  /** One stream. It asks gRPC for a request only when it has room for it. */
  private static final class Call implements StreamObserver<WriteRequest> {
    private final ServerCallStreamObserver<WriteReply> replies;

    private final @Nullable Deadline deadline = Context.current().getDeadline();

    /** An empty element ends the stream. */
    private final BlockingQueue<Optional<WriteRequest>> requests = new ArrayBlockingQueue<>(4);

    private final WriteProgress progress = new WriteProgress();
    private volatile boolean wantsKeepAlives;

    Call(ServerCallStreamObserver<WriteReply> replies) {
      this.replies = replies;
      replies.disableAutoRequest();
      replies.setOnCancelHandler(() -> {}); // Without a handler, a late reply would throw.
    }

    Duration remaining() {
      return deadline == null
          ? Origin.WRITE_TIMEOUT
          : Duration.ofMillis(
              Math.min(deadline.timeRemaining(TimeUnit.MILLISECONDS), Integer.MAX_VALUE));
    }

    WriteRequest next() throws IOException {
      try {
        Optional<WriteRequest> next = requests.poll(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        if (next == null || next.isEmpty()) {
          throw new IOException("the mount has not sent the rest of its write");
        }
        return next.get();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }

    void nextPiece(byte[] target) throws IOException {
      WriteRequest request = next();
      // A caller that sends short pieces could keep its permit for days.
      if (request.getPiece().size() != target.length) {
        throw new IOException(
            "a piece has " + request.getPiece().size() + " bytes, not " + target.length);
      }
      request.getPiece().copyTo(target, 0);
      if (WriteClient.crc(target) != request.getCrc()) {
        throw new IOException("a piece was damaged on its way");
      }
      replies.request(1);
    }

    /** Sends keep-alives. A write whose caller has left gets some time to end its mark. */
    void watch(Thread worker) {
      try {
        while (!worker.join(KEEP_ALIVE) && !replies.isCancelled()) {
          keepAlive();
        }
        if (!worker.join(TIMEOUT)) {
          worker.interrupt();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private synchronized void keepAlive() {
      if (wantsKeepAlives && replies.isReady()) {
        replies.onNext(progress.keepAlive());
      }
    }

    synchronized void end(WriteReply reply) {
      wantsKeepAlives = false;
      replies.onNext(reply);
      replies.onCompleted();
    }

    @Override
    public void onNext(WriteRequest request) {
      requests.add(Optional.of(request));
    }

    @Override
    public void onError(Throwable failure) {
      onCompleted();
    }

    @Override
    public void onCompleted() {
      requests.add(Optional.empty());
    }
  }
}
