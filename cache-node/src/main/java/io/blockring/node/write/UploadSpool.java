package io.blockring.node.write;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.ObjectName;
import io.blockring.node.config.StartException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds uploaded bytes in files until the bucket names their version: only then do they have block
 * keys. A spool that is full or broken never fails a write. Safe for many threads.
 */
public final class UploadSpool implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(UploadSpool.class);

  /** This much stays free on the disk, which also has the node's state. */
  private static final long SPARE_BYTES = 1L << 30;

  private static final int MAX_PARTS = 20_000;
  private static final int MAX_UPLOADS = 5_000;
  private static final Duration ABANDONED_AFTER = Duration.ofHours(1);
  private static final Duration DISK_DEADLINE = Duration.ofSeconds(10);

  /** A multipart upload. */
  public record Upload(ObjectName name, String id) {}

  /** A part, with the ETag that the bucket gave it, without quotes. */
  public record Part(Upload upload, String number, String etag) {}

  /** The bytes of another object that the bucket has copied into a part. */
  record Copied(String key, String etag, long offset, long length) {}

  private final Path folder;
  private final long maxBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final WorkerPool disk = WorkerPool.onPlatformThreads("upload-spool-", 2, 2 * MAX_PARTS);
  private final Cache<Part, Body> parts =
      Caffeine.newBuilder()
          .maximumSize(MAX_PARTS)
          .expireAfterWrite(ABANDONED_AFTER)
          .scheduler(Scheduler.systemScheduler())
          .<Part, Body>evictionListener((_, body, _) -> Objects.requireNonNull(body).discard())
          .build();

  private final Cache<Part, Copied> copies =
      Caffeine.newBuilder().maximumSize(MAX_UPLOADS).expireAfterWrite(ABANDONED_AFTER).build();
  private final Cache<Upload, String> writeIds =
      Caffeine.newBuilder().maximumSize(MAX_UPLOADS).build();

  /**
   * Deletes what an earlier process left in the folder.
   *
   * @param maxBytes the limit for all bodies together
   */
  public UploadSpool(Path folder, long maxBytes) throws StartException {
    this.folder = folder;
    this.maxBytes = maxBytes;
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(SecretFile.createDirectories(folder))) {
      for (Path file : files) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new StartException("node.stateDir: " + folder + " cannot be emptied: " + e, e);
    }
  }

  /** Takes room for a body of this many bytes. Without room, the body never becomes whole. */
  public Body begin(long length) {
    Body body = new Body(length);
    long all = bytes.addAndGet(length);
    try {
      if (all > maxBytes
          || onDisk(() -> Files.getFileStore(folder).getUsableSpace()) < all + SPARE_BYTES) {
        body.discard();
      }
    } catch (IOException e) {
      body.discard();
    }
    return body;
  }

  /** Notes the id of the write that an upload's object will have. */
  public void created(Upload upload, String writeId) {
    writeIds.put(upload, writeId);
  }

  /** Returns what {@link #created} has noted; empty when the upload began elsewhere. */
  public String writeId(Upload upload) {
    return Objects.requireNonNullElse(writeIds.getIfPresent(upload), "");
  }

  void copied(Part part, Copied source) {
    copies.put(part, source);
  }

  /** Returns what {@link #copied} has noted; null when the part is no copy of this node's. */
  @Nullable Copied copyOf(Part part) {
    return copies.getIfPresent(part);
  }

  /** Takes a body over until its upload ends. */
  public void keep(Part part, Body body) {
    Body earlier = parts.asMap().put(part, body);
    if (earlier != null) {
      earlier.discard();
    }
  }

  /**
   * Ends an upload. The caller gets those of the chosen parts that are here; others are deleted.
   */
  public List<Body> end(Upload upload, List<Part> chosen) {
    List<Body> bodies = remove(chosen.stream());
    remove(parts.asMap().keySet().stream().filter(part -> part.upload.equals(upload)))
        .forEach(Body::discard);
    return bodies;
  }

  private List<Body> remove(Stream<Part> some) {
    return some.map(parts.asMap()::remove).filter(Objects::nonNull).toList();
  }

  /** Returns the room that bodies have taken. */
  public long bytes() {
    return bytes.get();
  }

  private <T> T onDisk(Callable<T> work) throws IOException {
    try {
      return disk.submit(work).get(DISK_DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } catch (ExecutionException | TimeoutException | RejectedExecutionException e) {
      throw new IOException(folder + ": " + e, e);
    }
  }

  @Override
  public void close() {
    disk.shutdown();
  }

  /**
   * The body of one request: written once, then read once, by one thread at a time. The checksums
   * of its pieces stay in memory, so a faulty disk cannot change it unnoticed.
   */
  public final class Body {
    private record Piece(long offset, int length, long crc) {}

    private final Path file = folder.resolve(UUID.randomUUID().toString());
    private final long length;
    private final Deque<Piece> pieces = new ArrayDeque<>();
    private final AtomicBoolean isDiscarded = new AtomicBoolean();
    private ByteBuffer unread = ByteBuffer.allocate(0);
    private byte[] loaded = new byte[0];
    private long written;

    private Body(long length) {
      this.length = length;
    }

    /** Adds the next bytes. */
    public void append(byte[] piece) {
      if (isDiscarded.get()) {
        return;
      }
      try {
        onDisk(() -> save(piece));
        pieces.add(new Piece(written, piece.length, crc(piece)));
        written += piece.length;
      } catch (IOException e) {
        LOG.debug("an upload is not spooled: {}", e.getMessage());
        discard();
      }
    }

    private Path save(byte[] piece) throws IOException {
      try {
        return Files.write(file, piece, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } finally {
        if (isDiscarded.get()) { // The writer has left, and its deletion may have run first.
          Files.deleteIfExists(file);
        }
      }
    }

    long length() {
      return length;
    }

    boolean isWhole() {
      return written == length && !isDiscarded.get();
    }

    /** Reads on until the target is full or this body ends. */
    void read(ByteBuffer target) throws IOException {
      while (target.hasRemaining() && (unread.hasRemaining() || !pieces.isEmpty())) {
        if (!unread.hasRemaining()) {
          Piece next = pieces.remove();
          byte[] room = loaded.length == next.length ? loaded : new byte[next.length];
          loaded = room;
          unread = ByteBuffer.wrap(onDisk(() -> load(next, room)));
        }
        int count = Math.min(target.remaining(), unread.remaining());
        target.put(unread.array(), unread.position(), count);
        unread =
            count == unread.remaining()
                ? ByteBuffer.allocate(0)
                : unread.position(unread.position() + count);
      }
      if (pieces.isEmpty()) {
        loaded = new byte[0];
      }
    }

    private byte[] load(Piece piece, byte[] loaded) throws IOException {
      try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
        in.seek(piece.offset);
        in.readFully(loaded);
      }
      if (crc(loaded) != piece.crc) {
        throw new IOException(file + " is damaged after byte " + piece.offset);
      }
      return loaded;
    }

    private static long crc(byte[] piece) {
      CRC32C crc = new CRC32C();
      crc.update(piece);
      return crc.getValue();
    }

    /** Gives the room back. A second call does nothing. */
    public void discard() {
      if (!isDiscarded.getAndSet(true)) {
        bytes.addAndGet(-length);
        if (!disk.tryExecute(() -> file.toFile().delete())) {
          LOG.debug("{} stays until the next start", file);
        }
      }
    }
  }
}
