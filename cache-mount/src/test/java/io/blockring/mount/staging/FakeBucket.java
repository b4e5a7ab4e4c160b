package io.blockring.mount.staging;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockring.client.names.Crcs;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.WriteClient;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Nodes without a cache, before a bucket in memory. */
class FakeBucket implements Namespace, WriteClient.Nodes {
  static final VolumeInfo VOLUME =
      new VolumeInfo(
          "runs", VolumeId.parse("00112233445566778899aabbccddeeff"), 1 << 20, 1, Duration.ZERO);

  /** What happens to puts. Deletions always pass. */
  enum Fault {
    NONE,
    AWAY,
    DENIED,
    ANSWER_LOST
  }

  record Stored(String text, String etag, String writeId, String receipts) {}

  private static final Stored ABSENT = new Stored("", "", "", "");

  final Map<String, Stored> objects = new ConcurrentHashMap<>();
  final AtomicInteger puts = new AtomicInteger();
  final AtomicLong transferredBytes = new AtomicLong();
  final AtomicLong sentBytes = new AtomicLong();
  private final Map<String, String> parts = new HashMap<>();
  volatile Change lastCommit = Change.getDefaultInstance();
  volatile boolean copiesParts = true;

  /** Only the object with this ETag counts as later than a failure. */
  volatile String laterEtag = "none";

  volatile int shutOutUser = -1;
  volatile Fault fault = Fault.NONE;
  volatile Runnable duringPut = () -> {};
  volatile Runnable afterDelete = () -> {};
  final List<Change> sent = new CopyOnWriteArrayList<>();

  /** The next request of each kind gets this answer, and changes nothing. */
  final Map<Change.Kind, Status> next = new ConcurrentHashMap<>();

  List<Change> sent(Change.Kind kind) {
    return sent.stream().filter(change -> change.getKind() == kind).toList();
  }

  /** Returns an empty text for a key without an object. */
  String text(String key) {
    return objects.getOrDefault(key, ABSENT).text;
  }

  @Override
  public synchronized WriteReply send(
      Change change, WriteClient.Bytes bytes, WriteClient.Progress progress) throws IOException {
    sentBytes.addAndGet(WriteClient.bodyLength(change));
    sent.add(change);
    Status scripted = next.remove(change.getKind());
    if (scripted != null) {
      return reply(scripted, ABSENT);
    }
    if (change.getUser().getUid() == shutOutUser) {
      return reply(Status.SHUT_OUT, ABSENT);
    }
    return switch (change.getKind()) {
      case CHECK, CHECK_STORE -> reply(Status.DONE, ABSENT);
      case BEGIN_UPLOAD, ABORT_UPLOAD ->
          reply(Status.DONE, ABSENT).toBuilder().setUploadId(change.getWriteId()).build();
      case PUT_PART -> putPart(change, bytes);
      case COMPLETE_UPLOAD -> commit(change, (_, body) -> join(change.getPartEtagsList(), body));
      default -> commit(change, bytes);
    };
  }

  private WriteReply putPart(Change change, WriteClient.Bytes bytes) throws IOException {
    String etag = change.getUploadId() + change.getPartNumber();
    Stored source = objects.getOrDefault(change.getSource().getKey(), ABSENT);
    if (!change.hasSource()) {
      byte[] body = new byte[(int) change.getLength()];
      // As on a socket, some bytes come straight from the staged file.
      var socket = new ByteArrayOutputStream();
      bytes.read(0, ByteBuffer.wrap(body, 0, 1));
      int moved =
          (int) bytes.transferTo(1, Math.min(100, body.length - 1), Channels.newChannel(socket));
      transferredBytes.addAndGet(moved);
      bytes.read(1L + moved, ByteBuffer.wrap(body).position(1).put(socket.toByteArray()));
      if (Crcs.of(ByteBuffer.wrap(body)) != change.getCrc()) {
        return reply(Status.TRY_AGAIN, ABSENT);
      }
      parts.put(etag, new String(body, ISO_8859_1));
    } else if (copiesParts && source.etag.equals(change.getSource().getEtag())) {
      int from = (int) change.getSource().getOffset();
      parts.put(etag, source.text.substring(from, from + (int) change.getLength()));
    } else {
      return reply(copiesParts ? Status.CONFLICT : Status.REFUSED, ABSENT);
    }
    return reply(Status.DONE, ABSENT).toBuilder().setEtag(etag).build();
  }

  private void join(List<String> etags, ByteBuffer body) {
    for (String etag : etags) {
      String part = Objects.requireNonNull(parts.get(etag));
      if (part.length() < 5 << 20 && !etag.equals(etags.getLast())) {
        throw new AssertionError("a part has only " + part.length() + " bytes");
      }
      body.put(part.getBytes(ISO_8859_1));
    }
  }

  private WriteReply commit(Change change, WriteClient.Bytes bytes) throws IOException {
    lastCommit = change;
    byte[] all = new byte[(int) change.getLength()];
    ByteBuffer body = ByteBuffer.wrap(all);
    boolean isPut =
        change.getKind() == Change.Kind.PUT || change.getKind() == Change.Kind.COMPLETE_UPLOAD;
    if (isPut) {
      duringPut.run();
      if (body.hasRemaining()) {
        bytes.read(0, body);
      }
      if (change.getKind() == Change.Kind.PUT && Crcs.of(ByteBuffer.wrap(all)) != change.getCrc()) {
        return reply(Status.TRY_AGAIN, ABSENT);
      }
      if (fault == Fault.AWAY || fault == Fault.DENIED) {
        return reply(fault == Fault.AWAY ? Status.TRY_AGAIN : Status.DENIED, ABSENT);
      }
    }
    Stored current = objects.getOrDefault(change.getKey(), ABSENT);
    boolean isLater = change.getFailedEpochMillis() != 0 && current.etag.equals(laterEtag);
    if (isLater || !current.etag.equals(change.getExpectedEtag())) {
      return reply(Status.CONFLICT, current);
    }
    if (!isPut) {
      objects.remove(change.getKey());
      afterDelete.run();
      return reply(Status.DONE, ABSENT);
    }
    var stored =
        new Stored(
            new String(all, ISO_8859_1),
            "\"" + puts.incrementAndGet() + "\"",
            change.getWriteId(),
            change.getReceipt().isEmpty() ? "" : change.getReceipt() + "," + current.receipts);
    objects.put(change.getKey(), stored);
    return fault == Fault.NONE ? reply(Status.DONE, stored) : reply(Status.TRY_AGAIN, ABSENT);
  }

  private static WriteReply reply(Status status, Stored object) {
    return WriteReply.newBuilder()
        .setStatus(status)
        .setEtag(object.etag)
        .setWriteId(object.writeId)
        .setReceipts(object.receipts)
        .build();
  }

  @Override
  public List<VolumeInfo> volumes() {
    return List.of(VOLUME);
  }

  @Override
  public VolumeInfo volume(String name) {
    return VOLUME;
  }

  @Override
  public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException {
    Stored object = objects.get(key);
    if (object == null) {
      throw new ReadException(ReadException.Kind.NOT_FOUND, key);
    }
    return OpenObject.of(
        volume,
        new ObjectName(volume.id(), key),
        new ObjectMetadata(Identity.ofEtag(object.etag), object.text.length(), 1, object.etag, ""));
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    Stored now = objects.getOrDefault(object.name().key(), ABSENT);
    if (!now.etag.equals(object.etag())) {
      throw new ReadException(ReadException.Kind.CHANGED, object.name().key());
    }
    sink.write(
        ISO_8859_1.encode(now.text.substring((int) offset, (int) (offset + length))),
        TierName.ORIGIN);
    return TierName.ORIGIN;
  }

  @Override
  public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope) {
    throw new UnsupportedOperationException("staging lists nothing");
  }
}
