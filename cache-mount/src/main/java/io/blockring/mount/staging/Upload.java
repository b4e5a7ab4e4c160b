package io.blockring.mount.staging;

import static io.blockring.client.names.Blocks.DEFAULT_BLOCK_BYTES;

import io.blockring.client.flow.HostShare;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.CopySource;
import io.blockring.wire.v1.WriteReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One upload in parts: of a staged file's bytes, and of its base, which the bucket copies. Parts
 * may leave while a program still writes. One that is changed afterwards is sent again. The caller
 * holds the file's lock.
 */
final class Upload {
  /** A file up to this size is put in one request. */
  static final long PART_BYTES = 16L << 20;

  /** S3 takes no smaller part before the last one. */
  static final long MIN_PART_BYTES = 5L << 20;

  private static final long COPIED_PART_BYTES = 128L << 20;
  private static final int MAX_PARTS = 10_000;

  /** So many streams to a distant bucket keep up with one writer. */
  private static final int PARTS_PER_UPLOAD = HostShare.scale(16, HostShare.current().processors());

  /** All uploads of the process take turns at these places. */
  private static final Semaphore ALL_PARTS = new Semaphore(2 * PARTS_PER_UPLOAD, true);

  private static final class Part {
    final CompletableFuture<String> etag = new CompletableFuture<>();
    final long length;
    volatile boolean isStale;

    /** An attempt without an answer may still arrive, so its number must get no other bytes. */
    volatile boolean hasLostAnswer;

    Part(long length) {
      this.length = length;
    }
  }

  private final Bucket bucket;
  private final StagedFile file;
  private final String key;
  private final Change write;
  private final long copiedEnd;
  private final Source bytes;
  private final long partBytes;
  private final List<Part> parts = new ArrayList<>();
  private final Semaphore places = new Semaphore(PARTS_PER_UPLOAD, true);

  /** The nodes that have sent parts, and so know where their blocks wait. */
  private final Set<String> members = ConcurrentHashMap.newKeySet();

  private volatile @Nullable String id;

  /** After a failure, the parts that wait give up at once. */
  private volatile @Nullable ErrnoException failure;

  private volatile boolean isLost;
  private volatile boolean isAbandoned;

  /**
   * @param write has the key and the id: see {@link StagedFile#newWrite}
   * @param size of the object, as far as it is known
   * @param copiedEnd the bucket copies the parts up to this offset from the file's base
   */
  Upload(Bucket bucket, StagedFile file, Change write, Source bytes, long size, long copiedEnd) {
    boolean isCopy = copiedEnd > 0;
    this.bytes = bytes;
    this.bucket = bucket;
    this.file = file;
    this.key = write.getKey();
    CopySource.Builder base = CopySource.newBuilder().setKey(file.key).setEtag(file.baseEtag);
    this.write = isCopy ? write.toBuilder().setSource(base).build() : write;
    this.copiedEnd = copiedEnd;
    // Some stores want parts of one size. This one leaves only a few bytes of the base over.
    long even = isCopy ? copiedEnd / Math.ceilDiv(copiedEnd, COPIED_PART_BYTES) : PART_BYTES;
    // A block that two parts share would not be cached.
    long least = Math.ceilDiv(size, (long) MAX_PARTS * DEFAULT_BLOCK_BYTES) * DEFAULT_BLOCK_BYTES;
    this.partBytes = Math.max(copiedEnd == size ? COPIED_PART_BYTES : even, least);
  }

  /** Starts the parts that end at this offset or before it. */
  void sendUpTo(long end) {
    while (parts.size() < Math.min(MAX_PARTS, end / partBytes)) {
      parts.add(start(parts.size(), partBytes));
    }
  }

  /** Notes that the bytes of this range change. */
  void invalidate(long from, long to) {
    for (long index = from / partBytes; index < parts.size() && index * partBytes < to; index++) {
      parts.get((int) index).isStale = true;
    }
  }

  /** Waits for the early parts, and returns whether this upload can become the file's object. */
  boolean canComplete(String wantedKey) {
    if (!key.equals(wantedKey) || file.size > MAX_PARTS * partBytes) {
      return false;
    }
    parts.forEach(part -> part.etag.exceptionally(_ -> "").join());
    return !isLost && parts.stream().noneMatch(part -> part.isStale && part.hasLostAnswer);
  }

  /** Sends what is missing, and completes the upload. */
  WriteReply complete(String expectedEtag, long size) throws ErrnoException {
    failure = null;
    int count = (int) Math.ceilDiv(size, partBytes);
    for (int index = 0; index < count; index++) {
      long length = Math.min(partBytes, size - index * partBytes);
      if (index == parts.size()) {
        parts.add(start(index, length));
      } else if (!isReady(parts.get(index), length)) {
        parts.set(index, start(index, length));
      }
    }
    List<String> etags =
        parts.subList(0, count).stream()
            .map(part -> part.etag.exceptionally(_ -> "").join())
            .toList();
    ErrnoException cause = failure;
    if (cause != null) {
      if (isLost) {
        return WriteReply.newBuilder().setStatus(WriteReply.Status.UPLOAD_LOST).build();
      }
      throw cause;
    }
    Change.Builder change =
        write.toBuilder()
            .setKind(Change.Kind.COMPLETE_UPLOAD)
            .setUploadId(id())
            .addAllPartMembers(members);
    WriteReply reply =
        bucket.send(change.addAllPartEtags(etags).setExpectedEtag(expectedEtag).setLength(size));
    if (Bucket.isDone(reply)) {
      file.openUploads.remove(new StagedFile.OpenUpload(key, id()));
    }
    return reply;
  }

  private static boolean isReady(Part part, long length) {
    return !part.isStale && part.length == length && part.etag.state() == Future.State.SUCCESS;
  }

  /** Stops the parts. The file's list of open uploads still has this one, until it is aborted. */
  void abandon() {
    isAbandoned = true;
  }

  private Part start(int index, long length) {
    Part part = new Part(length);
    file.runningParts.incrementAndGet();
    Thread.ofVirtual()
        .name("upload-part")
        .start(() -> {
          Patience.beginCall(new Patience.Call(System.nanoTime()));
          places.acquireUninterruptibly();
          try {
            part.etag.complete(sendInTurn(part, index));
          } catch (Exception | Error e) {
            failure = ErrnoException.of(e);
            part.etag.completeExceptionally(e);
          } finally {
            places.release();
            file.runningParts.decrementAndGet();
          }
        });
    return part;
  }

  private String sendInTurn(Part part, int index) throws ErrnoException, InterruptedException {
    requireNoFailure();
    bucket.acquire(ALL_PARTS);
    try {
      // A platform thread may block on the staged file, so no piece passes from thread to thread.
      FutureTask<String> etag = new FutureTask<>(() -> send(part, index));
      Thread.ofPlatform().daemon().name("upload-part").start(etag);
      return etag.get();
    } catch (ExecutionException e) {
      if (part.isStale) {
        return "";
      }
      throw ErrnoException.of(e);
    } finally {
      ALL_PARTS.release();
    }
  }

  private void requireNoFailure() throws ErrnoException {
    ErrnoException earlier = failure;
    if (earlier != null) {
      throw earlier;
    }
  }

  /** Breaks a part off when a program changes it, because its checksum has left already. */
  private record Unchanged(Part part, Source bytes) implements Source {
    @Override
    public void read(long offset, ByteBuffer target) throws ErrnoException {
      bytes.read(offset, target);
      if (part.isStale) {
        throw new ErrnoException(Errno.EIO, "the part has changed");
      }
    }

    @Override
    public int crc(long offset, long length) throws ErrnoException {
      return bytes.crc(offset, length);
    }

    @Override
    public Source unverified() {
      return new Unchanged(part, bytes.unverified());
    }

    @Override
    public long transferTo(long offset, long count, WritableByteChannel socket) throws IOException {
      return part.isStale ? 0 : bytes.transferTo(offset, count, socket);
    }
  }

  private String send(Part part, int index) throws ErrnoException {
    boolean isCopy = index * partBytes + part.length <= copiedEnd;
    try {
      return send(part, index, isCopy);
    } catch (ErrnoException e) {
      if (!isCopy || e.errno() != Errno.EINVAL) {
        throw e;
      }
      return send(part, index, false); // The store cannot copy a part.
    }
  }

  private String send(Part part, int index, boolean isCopy) throws ErrnoException {
    requireNoFailure();
    if (isAbandoned || part.isStale) {
      return "";
    }
    long offset = index * partBytes;
    Change.Builder change = write.toBuilder().setKind(Change.Kind.PUT_PART).setUploadId(id());
    change.setPartNumber(index + 1).setOffset(offset).setLength(part.length);
    if (isCopy) {
      change.getSourceBuilder().setOffset(offset);
    } else {
      change.clearSource();
    }
    BooleanSupplier mayRepeat =
        () -> {
          part.hasLostAnswer = true;
          return !isAbandoned && !part.isStale;
        };
    WriteReply reply = bucket.send(change, new Unchanged(part, bytes), offset, mayRepeat);
    isLost |= reply.getStatus() == WriteReply.Status.UPLOAD_LOST;
    if (!Bucket.isDone(reply)) {
      throw new ErrnoException(Errno.ESTALE, reply.getMessage());
    }
    members.add(reply.getMember());
    return reply.getEtag();
  }

  /** Begins the upload at its first use. The state names it before the bucket can have it. */
  private synchronized String id() throws ErrnoException {
    String known = id;
    if (known != null) {
      return known;
    }
    requireNoFailure();
    StagedFile.OpenUpload unknown = new StagedFile.OpenUpload(key, "");
    AtomicBoolean hasLostAnswer = new AtomicBoolean(!file.openUploads.add(unknown));
    BooleanSupplier mayRepeat =
        () -> {
          hasLostAnswer.set(true);
          return !isAbandoned;
        };
    try {
      file.save();
      Change.Builder begin = write.toBuilder().setKind(Change.Kind.BEGIN_UPLOAD);
      known = bucket.send(begin, null, 0, mayRepeat).getUploadId();
    } catch (ErrnoException e) {
      failure = e;
      throw e;
    } finally {
      file.beganNanos = System.nanoTime();
    }
    id = known;
    file.openUploads.add(new StagedFile.OpenUpload(key, known));
    if (!hasLostAnswer.get()) {
      file.openUploads.remove(unknown);
    }
    file.saveIfPossible();
    return known;
  }
}
