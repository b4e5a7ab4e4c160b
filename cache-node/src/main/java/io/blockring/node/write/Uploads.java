package io.blockring.node.write;

import static io.blockring.node.write.PendingBlocks.ABANDONED_AFTER;

import io.blockring.client.flow.Caches;
import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TrafficClass;
import io.blockring.store.CellChecksums;
import io.blockring.wire.v1.PendingBlock;
import io.blockring.wire.v1.SentPart;
import io.blockring.wire.v1.UploadName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends the blocks of the bodies that pass this node to their owners, and remembers each part until
 * its upload ends. A block that finds no buffer, or whose owner does not take it, is left out. Safe
 * for many threads.
 */
public final class Uploads {
  private static final int MAX_PARTS = HostShare.scale(50_000, HostShare.current().processors());
  private static final int MAX_UPLOADS = 5_000;
  private static final long MAX_OFFSET = 5L << 40;
  private static final Duration PUSH_DEADLINE = Duration.ofSeconds(5);

  /** The bytes of a block that is left out pass in pieces of this size. */
  private static final int SPARE_BYTES = 256 << 10;

  private record Part(UploadName upload, SentPart sent, CompletableFuture<?> pushes) {}

  private final ByteBudget buffers;
  private final Routes routes;
  private final PeerClient peers;
  private final PendingBlocks own;

  /** Each write needs one of these at a time. */
  private final ByteBudget spares =
      new ByteBudget((long) Writes.MAX_WRITES * SPARE_BYTES, SPARE_BYTES);

  /** The keys give the order in which the bucket has answered. */
  private final Map<Long, Part> parts =
      Caches.<Long, Part>expiring(MAX_PARTS, ABANDONED_AFTER).asMap();

  private final AtomicLong partCount = new AtomicLong();
  private final Map<UploadName, String> writeIds =
      Caches.<UploadName, String>expiring(MAX_UPLOADS, ABANDONED_AFTER).asMap();
  private final Map<UploadName, Long> partBytes =
      Caches.<UploadName, Long>expiring(MAX_UPLOADS, ABANDONED_AFTER).asMap();

  public Uploads(ByteBudget buffers, Routes routes, PeerClient peers, PendingBlocks own) {
    this.buffers = buffers;
    this.routes = routes;
    this.peers = peers;
    this.own = own;
  }

  /** Returns the name of an upload, with the id that its bucket has given it. */
  public static UploadName name(VolumeInfo volume, String key, String id) {
    return UploadName.newBuilder()
        .setVolumeId(volume.id().toString())
        .setKey(key)
        .setId(id)
        .build();
  }

  /** Notes the id of the write that an upload's object will have. */
  public void created(UploadName upload, String writeId) {
    writeIds.put(upload, writeId);
  }

  /** Returns what {@link #created} has noted; empty when the upload began elsewhere. */
  public String writeId(UploadName upload) {
    return writeIds.getOrDefault(upload, "");
  }

  /** Guesses where a part of an S3 client begins. All parts but the last usually have one size. */
  public long guessOffset(UploadName upload, int number, long length) {
    return (number - 1) * partBytes.merge(upload, length, Math::max);
  }

  /** Notes a part that the bucket has copied. */
  void copied(UploadName upload, SentPart part) {
    parts.put(partCount.incrementAndGet(), new Part(upload, part, CompletableFuture.allOf()));
  }

  /**
   * Forgets the parts of an upload. Returns them, the oldest first, when their blocks have arrived.
   */
  public List<SentPart> take(UploadName upload) {
    List<Part> taken =
        parts.entrySet().stream()
            .filter(part -> part.getValue().upload.equals(upload))
            .map(Map.Entry::getKey)
            .sorted()
            .map(parts::remove)
            .filter(Objects::nonNull)
            .toList();
    taken.forEach(part -> part.pushes.join());
    return taken.stream().map(Part::sent).toList();
  }

  /**
   * Begins the body of one request. {@link CacheOnWrite#release} ends it.
   *
   * @param offset where it begins in its object; -1 to cache nothing of it
   */
  public Body begin(
      VolumeInfo volume, String key, long offset, long length, Permits.Holder holder) {
    boolean isCached =
        offset >= 0
            && offset <= MAX_OFFSET
            && length <= WriteService.MAX_BODY_BYTES
            && !key.endsWith("/");
    UUID random = UUID.randomUUID();
    String digest =
        new Digest(random.getMostSignificantBits(), random.getLeastSignificantBits()).toString();
    SentPart part =
        SentPart.newBuilder()
            .setDigest(isCached ? digest : "")
            .setOffset(isCached ? offset : 0)
            .setLength(length)
            .build();
    return new Body(volume, new ObjectName(volume.id(), key), part, holder);
  }

  /** Cuts one body into blocks. One thread uses it, by either {@link #next} or {@link #append}. */
  public final class Body {
    final VolumeInfo volume;
    final ObjectName name;
    private SentPart part;
    private final Permits.Holder holder;
    private CompletableFuture<?> pushes = CompletableFuture.allOf();
    private ByteBudget.@Nullable Loan filling;
    private long position;
    private int crc;

    /** Whether an upload or a commit decides what becomes of the blocks. */
    boolean isTaken;

    private Body(VolumeInfo volume, ObjectName name, SentPart part, Permits.Holder holder) {
      this.volume = volume;
      this.name = name;
      this.part = part;
      this.holder = holder;
      this.position = part.getOffset();
    }

    /** Returns the number of bytes that have not come yet. */
    long left() {
      return part.getOffset() + part.getLength() - position;
    }

    /** Returns the CRC32C of what {@link #next} has returned. */
    int crc() {
      return crc;
    }

    private int leftOfBlock() {
      return (int) Math.min(left(), volume.blockBytes() - position % volume.blockBytes());
    }

    private ByteBudget.@Nullable Loan borrowIfBlockBegins() {
      return part.getDigest().isEmpty() || position % volume.blockBytes() != 0
          ? null
          : buffers.borrowSoon(() -> buffers.borrowForSave(holder));
    }

    /**
     * Receives the next block or piece. It leaves for its owners, and the caller sends it to the
     * bucket.
     */
    Loaded next(WriteBytes source) throws IOException {
      ByteBudget.Loan block = borrowIfBlockBegins();
      ByteBudget.Loan loan =
          block != null ? block : spares.borrow(Permits.Holder.SELF, PUSH_DEADLINE.toMillis());
      if (loan == null) {
        throw new IOException("no buffer is free");
      }
      filling = loan;
      int count = Math.min(leftOfBlock(), loan.buffer().capacity());
      source.receive(loan.buffer().limit(count));
      position += count;
      filling = null;
      ByteBuffer bytes = loan.buffer().flip().slice();
      if (block == null) {
        crc = Crcs.join(crc, Crcs.of(bytes.duplicate()), count);
        return new Loaded(bytes, loan::close);
      }
      return new Loaded(bytes, push(block));
    }

    /** Copies the next bytes. */
    public void append(byte[] piece) {
      for (int at = 0; at < piece.length; ) {
        ByteBudget.Loan block = filling != null ? filling : borrowIfBlockBegins();
        int count = Math.min(piece.length - at, leftOfBlock());
        filling = count == leftOfBlock() ? null : block;
        position += count;
        if (block != null) {
          block.buffer().put(piece, at, count);
          if (filling == null) {
            block.buffer().flip();
            push(block).run();
          }
        }
        at += count;
      }
    }

    /**
     * Sends the block that ends at the position. Returns what ends the caller's use of its buffer.
     */
    private Runnable push(ByteBudget.Loan loan) {
      ByteBuffer bytes = loan.buffer();
      CellChecksums cells = new CellChecksums(bytes.remaining());
      int index = (int) ((position - 1) / volume.blockBytes());
      PendingBlock block =
          PendingBlock.newBuilder()
              .setVolumeId(volume.id().toString())
              .setDigest(part.getDigest())
              .setIndex(index)
              .setPlacementHash(name.placement().hash(index))
              .setLength(bytes.remaining())
              .setCrc(cells.ofRange(0, bytes))
              .build();
      crc = Crcs.join(crc, block.getCrc(), block.getLength());
      CompletableFuture<Boolean> ofCaller = new CompletableFuture<>();
      CompletableFuture<?> uses = ofCaller.thenRun(loan::endSave);
      for (Routes.Member owner : routes.owners(block.getPlacementHash(), volume.replicas())) {
        if (!part.getHoldersList().contains(owner.id())) {
          part = part.toBuilder().addHolders(owner.id()).build();
        }
        if (owner.isSelf()) {
          uses = CompletableFuture.allOf(uses, own.keep(block, bytes, cells));
        } else {
          CompletableFuture<?> push =
              CompletableFuture.runAsync(
                  () ->
                      peers.push(
                          owner, block, bytes, ReadScope.of(TrafficClass.WARM_UP, PUSH_DEADLINE)),
                  Thread::startVirtualThread);
          uses = CompletableFuture.allOf(uses, push);
          pushes = CompletableFuture.allOf(pushes, push);
        }
      }
      var _ = uses.whenComplete((_, _) -> loan.close());
      return () -> ofCaller.complete(true);
    }

    /** Notes that the bucket has taken this body as a part. */
    public void becomePart(UploadName upload, int number, String etag) {
      isTaken = true;
      SentPart sent = part.toBuilder().setNumber(number).setEtag(etag.replace("\"", "")).build();
      parts.put(partCount.incrementAndGet(), new Part(upload, sent, pushes));
    }

    /** Waits until the blocks have arrived, each within its deadline. */
    SentPart awaitSent() {
      pushes.join();
      return part;
    }

    /** Gives a block up that has not become whole. */
    void breakOff() {
      try (ByteBudget.Loan _ = filling) {
        filling = null;
      }
    }
  }
}
