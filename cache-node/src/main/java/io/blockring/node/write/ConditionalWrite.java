package io.blockring.node.write;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.Identity;
import io.blockring.client.names.Version;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.LentBytes;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.OriginWriter.Conditional;
import io.blockring.origin.OriginWriter.Operation;
import io.blockring.origin.OriginWriter.Stored;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.CopySource;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.SentPart;
import io.blockring.wire.v1.UploadName;
import io.blockring.wire.v1.WriteMark.Outcome;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One change that a mount has asked for. It works with any {@link OriginWriter}, always has a
 * condition, and caches what it has written, except after an append to a large object.
 */
final class ConditionalWrite {
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);
  private static final long SKEW_MILLIS = 2_000;

  /** The id of an upload with CRCs begins like this for the mount. */
  private static final String WITH_CRCS = "crc32c-";

  private static final List<Conditional> NEEDED =
      List.of(
          new Conditional(Operation.PUT, false),
          new Conditional(Operation.PUT, true),
          new Conditional(Operation.COMPLETE, false),
          new Conditional(Operation.COMPLETE, true));

  private interface Request {
    /** Returns null for a deletion. After an IOException, nothing has been sent. */
    @Nullable Stored send() throws OriginException, IOException;
  }

  private final Writes writes;
  private final Volume volume;
  private final OriginWriter origin;
  private final Change change;
  private final String key;
  private final Permits.Holder holder;
  private final WriteProgress progress;
  private final OriginWriter.Upload upload;

  /**
   * @param volume is writable, and the caller may write the change's keys
   * @param holder whose share of the buffers the change uses
   */
  ConditionalWrite(
      Writes writes, Volume volume, Change change, Permits.Holder holder, WriteProgress progress) {
    this.progress = progress;
    this.holder = holder;
    this.writes = writes;
    this.volume = volume;
    this.origin = Objects.requireNonNull(volume.origin().writer());
    this.change = change;
    this.key = change.getKey();
    this.upload = upload(change);
    progress.admitted(volume.name(), change);
  }

  /** Returns a change's upload as the origin knows it. */
  static OriginWriter.Upload upload(Change change) {
    String id = change.getUploadId();
    boolean hasCrcs = id.startsWith(WITH_CRCS);
    return new OriginWriter.Upload(
        change.getKey(), hasCrcs ? id.substring(WITH_CRCS.length()) : id, hasCrcs);
  }

  static WriteReply.Builder reply(Status status, @Nullable String message) {
    return WriteReply.newBuilder().setStatus(status).setMessage(String.valueOf(message));
  }

  /** Makes the change. Every failure is a reply. */
  WriteReply run(WriteBytes bytes) throws InterruptedException {
    try {
      progress.awaits(ReadCause.SAVE_BUCKET);
      WriteReply.Builder refusal = ifIgnored();
      refusal = refusal != null ? refusal : ifOutdone();
      return (refusal != null ? refusal : answer(bytes)).build();
    } catch (IOException e) {
      return reply(Status.TRY_AGAIN, e.getMessage()).setNodeIsCutOff(true).build();
    } catch (OriginException e) {
      Status status =
          switch (e.kind()) {
            case CHANGED -> Status.CONFLICT;
            case NOT_FOUND -> Status.UPLOAD_LOST;
            case DENIED ->
                e.isOfCredentials() || volume.health().refusesCredentials()
                    ? Status.TRY_AGAIN
                    : Status.DENIED;
            case NO_BUCKET, ARCHIVED, BROKEN -> Status.REFUSED;
            case THROTTLED, UNAVAILABLE -> Status.TRY_AGAIN;
          };
      // One closed connection says nothing about this node.
      return reply(status, e.getMessage())
          .setNodeIsCutOff(
              e.getCause() instanceof ConnectException
                  || e.getCause() instanceof SocketTimeoutException)
          .build();
    }
  }

  private WriteReply.Builder answer(WriteBytes bytes)
      throws IOException, OriginException, InterruptedException {
    return switch (change.getKind()) {
      case CHECK -> done();
      case CHECK_STORE -> {
        // The first save need not wait for these probes.
        BoundedThreads.forEach(
            2, List.of(Operation.PUT_WITH_CRC, Operation.PARTS_WITH_CRC), this::usesCrc);
        yield done();
      }
      case PUT -> put(bytes);
      case DELETE -> delete(bytes);
      case BEGIN_UPLOAD -> {
        writes.requireOrigin(volume);
        Map<String, String> headers = origin.takesHeadersLast() ? Map.of() : headers();
        // MinIO copies no part into an upload with checksums.
        boolean hasCrcs = !change.hasSource() && usesCrc(Operation.PARTS_WITH_CRC);
        String id = origin.begin(key, headers, hasCrcs).id();
        yield done().setUploadId(hasCrcs ? WITH_CRCS + id : id);
      }
      case PUT_PART ->
          (change.hasSource() ? done().setEtag(copyPart()) : putPart(bytes))
              .setMember(writes.nodeId());
      case COMPLETE_UPLOAD -> complete(bytes);
      case ABORT_UPLOAD -> abort();
      case UNRECOGNIZED -> reply(Status.REFUSED, "this node does not know the kind of change");
    };
  }

  private boolean usesCrc(Operation operation) throws OriginException {
    return writes.honours(volume, new Conditional(operation, false), key);
  }

  /** Returns the mount's checksum for the store; null if it has sent none of the kind. */
  private @Nullable ObjectChecksum checksum(boolean isCrc) {
    if (isCrc) {
      return ObjectChecksum.ofCrc32c(change.getCrc());
    }
    return change.getMd5().isEmpty()
        ? null
        : new ObjectChecksum(ObjectChecksum.Algorithm.MD5, change.getMd5());
  }

  private WriteMarks.Mark mark(boolean mayDelete) throws IOException {
    progress.awaits(ReadCause.SAVE_NODES);
    // With a holder, the owners would take a look-up for an unlink.
    boolean isLookUp = mayDelete && change.getExpectedEtag().isEmpty();
    OwnLease.Builder own = OwnLease.newBuilder().setHolder(isLookUp ? 0 : change.getHolder());
    own.getKeyBuilder().setVolumeId(change.getVolumeId()).setKey(key);
    WriteMarks.Mark mark = writes.begin(volume, List.of(key), mayDelete, own.build());
    progress.awaits(ReadCause.SAVE_BUCKET);
    return mark;
  }

  private static WriteReply.Builder done() {
    return reply(Status.DONE, "");
  }

  /** Returns the refusal of a store that ignores a needed condition; null if it honours all. */
  private WriteReply.@Nullable Builder ifIgnored() throws OriginException, InterruptedException {
    boolean namesEtag = !change.getExpectedEtag().isEmpty();
    List<Conditional> needed =
        switch (change.getKind()) {
          case CHECK_STORE -> NEEDED;
          case PUT -> List.of(new Conditional(Operation.PUT, namesEtag));
          case COMPLETE_UPLOAD -> List.of(new Conditional(Operation.COMPLETE, namesEtag));
          case CHECK, DELETE, BEGIN_UPLOAD, PUT_PART, ABORT_UPLOAD, UNRECOGNIZED -> List.of();
        };
    List<Boolean> honoured =
        BoundedThreads.map(NEEDED.size(), needed, one -> writes.honours(volume, one, key));
    if (!honoured.contains(false)) {
      return null;
    }
    Conditional ignored = needed.get(honoured.indexOf(false));
    String header = ignored.namesEtag() ? "If-Match" : "If-None-Match";
    String completion = "the completion of an upload (or has no uploads in parts)";
    String request = ignored.operation() == Operation.PUT ? "a put" : completion;
    return reply(
        Status.READ_ONLY,
        "the store of volume %s does not honour %s on %s, so two writers could overwrite each other unnoticed"
            .formatted(volume.name(), header, request));
  }

  /** Returns a retry's conflict with a later change that its condition may miss; or null. */
  private WriteReply.@Nullable Builder ifOutdone() throws IOException, OriginException {
    if (change.getFailedEpochMillis() == 0 || change.getExpectedEtag().isEmpty()) {
      return null;
    }
    writes.requireOrigin(volume);
    Stored now = origin.current(key);
    Instant saved = now == null ? null : HttpHead.parseDate(now.headers().get("last-modified"));
    long delay = saved == null ? 0 : saved.toEpochMilli() - change.getFailedEpochMillis();
    return now == null || (delay > SKEW_MILLIS && !isDone(now)) ? conflict(now) : null;
  }

  private WriteReply.Builder put(WriteBytes bytes) throws IOException, OriginException {
    writes.requireOrigin(volume);
    ObjectChecksum checksum = checksum(usesCrc(Operation.PUT_WITH_CRC));
    if (checksum == null) {
      return reply(Status.NEEDS_MD5, "");
    }
    Map<String, String> headers = headers();
    WriteMarks.Mark mark = mark(false);
    Body body = new Body(bytes, mark);
    try {
      return commit(
          mark,
          () -> body.isReleased,
          () -> {
            requireLog();
            if (change.getLength() == 0) {
              progress.renewLease(bytes);
            }
            var content = new OriginWriter.Bytes(body, change.getLength(), checksum);
            return origin.put(key, headers, expectedByStore(), content);
          },
          stored -> cache(stored, body));
    } finally {
      body.end();
    }
  }

  /** S3Proxy 4.1 gives a marker no ETag, and takes its chmod only as the put of a new key. */
  private String expectedByStore() throws OriginException {
    String expected = change.getExpectedEtag();
    Stored marker =
        change.getFolderOwner().isEmpty() || expected.isEmpty() ? null : origin.current(key);
    return marker != null && marker.etag().isEmpty() ? "" : expected;
  }

  /** MinIO ignores the condition of a missing key, so an append would bring a rotated log back. */
  private void requireLog() throws OriginException {
    if (!change.getReceipt().isEmpty()
        && !change.getExpectedEtag().isEmpty()
        && origin.current(key) == null) {
      throw new OriginException(Kind.CHANGED, key + " was deleted");
    }
  }

  private WriteReply.Builder delete(WriteBytes bytes) throws IOException, OriginException {
    // A folder's marker has no bytes to lose, and some stores give it no ETag.
    boolean isMarker = key.endsWith("/");
    String expected = isMarker ? "" : change.getExpectedEtag();
    boolean isConditional =
        !expected.isEmpty() && writes.honours(volume, new Conditional(Operation.DELETE, true), key);
    Request delete =
        () -> {
          if (!isMarker && !isConditional && !expected.equals(etag(origin.current(key)))) {
            throw new OriginException(Kind.CHANGED, key + " has changed");
          }
          if (isMarker || !expected.isEmpty()) {
            long sendBy = progress.renewLease(bytes);
            ScopedValue.where(OriginWriter.IS_WANTED, () -> System.nanoTime() - sendBy <= 0)
                .call(() -> {
                  origin.delete(key, isConditional ? expected : null);
                  return true;
                });
          }
          return null;
        };
    return commit(mark(true), () -> true, delete, _ -> {});
  }

  private WriteReply.Builder putPart(WriteBytes bytes) throws OriginException, IOException {
    ObjectChecksum checksum = checksum(upload.hasCrcs());
    if (checksum == null) {
      return reply(Status.NEEDS_MD5, "");
    }

    writes.requireOrigin(volume);
    Body body = new Body(bytes, null);
    try {
      String etag =
          origin.putPart(
              upload,
              change.getPartNumber(),
              new OriginWriter.Bytes(body, change.getLength(), checksum));
      body.blocks.becomePart(name(upload), change.getPartNumber(), etag);
      return done().setEtag(etag);
    } finally {
      body.end();
    }
  }

  private UploadName name(OriginWriter.Upload one) {
    return Uploads.name(volume.info(), key, one.id());
  }

  private String copyPart() throws OriginException {
    CopySource source = change.getSource();
    String etag =
        origin.copyPart(
            upload, change.getPartNumber(), source, change.getLength(), progress::advanced);
    var part = SentPart.newBuilder().setNumber(change.getPartNumber()).setSource(source);
    part.setEtag(etag.replace("\"", "")).setLength(change.getLength());
    writes.uploads().copied(name(upload), part.build());
    return etag;
  }

  private WriteReply.Builder complete(WriteBytes bytes) throws IOException, OriginException {
    CopySource from = change.getSource();
    // An append copies from its own key, so its own condition covers the source.
    boolean isAppend = from.getKey().equals(key) && from.getEtag().equals(change.getExpectedEtag());
    // A store that ignores the condition of a part's copy may have mixed two versions.
    if (change.hasSource()
        && !isAppend
        && !from.getEtag().equals(etag(origin.current(from.getKey())))) {
      throw new OriginException(Kind.CHANGED, from.getKey() + " has changed");
    }
    List<String> etags = change.getPartEtagsList();
    List<CacheOnWrite.Listed> parts =
        IntStream.range(0, etags.size())
            .mapToObj(i -> new CacheOnWrite.Listed(i + 1, etags.get(i).replace("\"", "")))
            .toList();
    OpenObject source = isAppend ? null : source();
    Map<String, String> headers = origin.takesHeadersLast() ? headers() : Map.of();
    return commit(
        mark(false),
        () -> true,
        () -> {
          progress.renewLease(bytes);
          return origin.complete(
              upload, etags, change.getExpectedEtag(), headers, progress::advanced);
        },
        stored -> {
          if (isAppend) { // The next append would make these blocks useless.
            writes.cache().abort(volume.info(), name(upload), change.getPartMembersList());
          } else {
            writes
                .cache()
                .complete(
                    written(stored), name(upload), parts, change.getPartMembersList(), source);
          }
        });
  }

  private WriteReply.Builder abort() throws OriginException {
    for (OriginWriter.Upload one : upload.id().isEmpty() ? origin.uploads(key) : List.of(upload)) {
      writes.cache().abort(volume.info(), name(one), null);
      origin.abort(one);
    }
    return done();
  }

  /**
   * Sends a request that changes the key, and ends its mark.
   *
   * @param mayHaveArrived whether the origin may have got the whole request
   */
  private WriteReply.Builder commit(
      WriteMarks.Mark mark, BooleanSupplier mayHaveArrived, Request request, Consumer<Stored> cache)
      throws IOException, OriginException {
    Stored stored;
    boolean isAnswered = true;
    try {
      stored = request.send();
    } catch (IOException e) {
      mark.cancel();
      throw e;
    } catch (OriginException e) {
      boolean isSent = mayHaveArrived.getAsBoolean() && !(e.getCause() instanceof ConnectException);
      // The mark of a request that the origin may still carry out is left to expire.
      boolean isOver = !isSent || e.kind() != Kind.UNAVAILABLE;
      try {
        stored = origin.current(key);
      } catch (OriginException unknown) {
        if (isOver) {
          mark.cancel();
        }
        throw e.kind() == Kind.CHANGED || e.kind() == Kind.NOT_FOUND ? unknown : e;
      }
      isAnswered = false;
      if (!isDone(stored)) {
        if (isOver) {
          mark.end(Outcome.QUESTIONED, null);
        }
        return conflict(stored, e);
      }
    }
    progress.awaits(ReadCause.SAVE_NODES);
    boolean isPlainPut = change.getKind() == Change.Kind.PUT && isAnswered;
    var written =
        stored != null && isPlainPut
            ? Writes.entry(change.getLength(), stored.etag(), identityId())
                .withIdentityText(Objects.toString(identity(stored), ""))
            : null;
    Outcome outcome = stored == null ? Outcome.DELETED : Outcome.WRITTEN;
    writes.end(mark, volume, List.of(key), outcome, written);
    if (stored != null && isAnswered) { // Only the answer proves that the object has these bytes.
      cache.accept(stored);
    } else if (change.getKind() == Change.Kind.COMPLETE_UPLOAD) {
      writes.cache().abort(volume.info(), name(upload), change.getPartMembersList());
    }
    return done().setEtag(etag(stored)).setWriteId(stored == null ? "" : change.getWriteId());
  }

  /** Whether the key is as this change leaves it, because an earlier attempt has succeeded. */
  private boolean isDone(@Nullable Stored current) {
    return current == null
        ? change.getKind() == Change.Kind.DELETE
        : !change.getWriteId().isEmpty() && current.writeId().equals(change.getWriteId());
  }

  /** Some stores cut a connection off instead of saying that its condition has failed. */
  private WriteReply.Builder conflict(@Nullable Stored current, OriginException failure)
      throws OriginException {
    boolean isMarkerDeletion = change.getKind() == Change.Kind.DELETE && key.endsWith("/");
    if (isMarkerDeletion || change.getExpectedEtag().equals(etag(current))) {
      throw failure.kind() == Kind.CHANGED
          ? new OriginException(Kind.UNAVAILABLE, "" + failure.getMessage())
          : failure;
    }
    return conflict(current);
  }

  private static WriteReply.Builder conflict(@Nullable Stored current) {
    return current == null
        ? reply(Status.CONFLICT, "somebody else has deleted the file meanwhile")
        : reply(Status.CONFLICT, "somebody else has written the file meanwhile")
            .setEtag(current.etag())
            .setReceipts(current.headers().getOrDefault(OriginWriter.RECEIPTS, ""))
            .setWriteId(current.writeId());
  }

  private static String etag(@Nullable Stored object) {
    return object == null ? "" : object.etag();
  }

  /** Returns the write id if it is a part of this volume's identities. */
  private String identityId() {
    return volume.settings().identity() == IdentityMode.AUTO && !origin.hasUniqueEtags()
        ? change.getWriteId()
        : "";
  }

  private void cache(Stored stored, Body body) {
    Identity identity = identity(stored);
    if (identity != null && change.getLength() > 0) {
      int blockBytes = volume.info().blockBytes();
      Version version = new Version(body.blocks.name, identity, change.getLength(), blockBytes);
      writes.cache().put(version, body.blocks);
    }
  }

  /** Returns the identity that readers will find for an object of this write. */
  private @Nullable Identity identity(Stored stored) {
    return volume.settings().identity().identify(stored.versionId(), identityId(), stored.etag());
  }

  private CacheOnWrite.Written written(Stored stored) {
    return new CacheOnWrite.Written(
        volume.info(),
        key,
        stored.etag().replace("\"", ""),
        stored.versionId(),
        identityId(),
        false);
  }

  private Map<String, String> headers() throws OriginException {
    String old = change.hasSource() ? change.getSource().getKey() : change.getPropertiesOf();
    if (!change.getFolderOwner().isEmpty() && !change.getExpectedEtag().isEmpty()) {
      old = key; // A chmod keeps the folder's time of making.
    }
    return ObjectProperties.of(change, old.isEmpty() ? Map.of() : origin.properties(old));
  }

  /** Returns the version that an upload copies; null when the cluster does not know it. */
  private @Nullable OpenObject source() {
    if (!change.hasSource()) {
      return null;
    }
    try {
      ReadScope scope = ReadScope.of(TrafficClass.READ, LOOKUP_TIMEOUT);
      OpenObject source =
          writes
              .namespace()
              .open(volume.info(), change.getSource().getKey(), Namespace.Intent.STAT, scope);
      return source.etag().equals(change.getSource().getEtag()) ? source : null;
    } catch (ReadException e) {
      return null;
    }
  }

  /** The bytes on their way to the origin. The last ones leave only if the mount's CRC is right. */
  private final class Body extends LentBytes {
    final Uploads.Body blocks =
        writes.uploads().begin(volume.info(), key, change.getOffset(), change.getLength(), holder);

    /** Whether the origin may have got all bytes. */
    boolean isReleased = change.getLength() == 0;

    private final WriteBytes sent;
    private final WriteMarks.@Nullable Mark mark;

    Body(WriteBytes sent, WriteMarks.@Nullable Mark mark) {
      this.sent = sent;
      this.mark = mark;
    }

    @Override
    public @Nullable Loaded next() throws IOException {
      if (blocks.left() == 0) {
        return null;
      }
      Loaded piece = blocks.next(sent);
      try {
        if (blocks.left() == 0) {
          if (blocks.crc() != change.getCrc()) {
            throw new IOException("the bytes were damaged on their way to the node");
          }
          if (mark != null) {
            mark.renew();
            progress.renewLease(sent);
          }
          isReleased = true;
        }
        return piece;
      } catch (IOException e) {
        piece.close();
        throw e;
      }
    }

    @Override
    public void advanced() {
      progress.advanced();
    }

    void end() {
      close();
      writes.cache().release(blocks);
    }
  }
}
