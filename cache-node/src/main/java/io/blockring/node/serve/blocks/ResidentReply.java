package io.blockring.node.serve.blocks;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.TierName;
import io.blockring.node.serve.http.BlockTransfer;
import io.blockring.store.BlockLease;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A reply from the store. Up to 64 KiB leave as one copy in one write; more by a {@link
 * BlockTransfer}. Cold bytes are brought in by the disk's own threads first. Holds the lease until
 * the last byte is with the kernel, and as long as another thread works with it.
 */
final class ResidentReply extends Reply {
  /** Up to this size, one write of a copy is cheaper than a head and a sendfile. */
  static final int COPY_BYTES = 64 * 1024;

  private static final ThreadLocal<ByteBuffer> SCRATCH =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(256 * 1024));

  private final BlockLease lease;
  private final TierName tier;

  /** Whether the range is small enough to leave in one write with its head. */
  private final boolean isCopied;

  private SendQueue.@Nullable Ticket ticket;
  private boolean isReleased;
  private boolean isAbandoned;
  // Another thread or the kernel uses the lease.
  private boolean isInUse;
  private int sent;

  ResidentReply(PortExchange exchange, BlockRange range, BlockLease lease, TierName tier) {
    super(exchange, range);
    this.lease = lease;
    this.tier = tier;
    this.isCopied = range.length() <= COPY_BYTES;
  }

  @Override
  void start() {
    if (request.isHead()) {
      send(true);
    } else if (isCopied) {
      port.queue().smallRangeCame(exchange.startedNanos());
      send(false);
    } else if (lease.isInPageCache(range.offset(), range.length())) {
      loaded();
    } else {
      load(this::loaded);
    }
  }

  private void load(Runnable next) {
    await(lease.load(range.offset(), range.length()), next);
  }

  private void loaded() {
    if (!isVerifiedHere()
        || (!request.isSuspect() && lease.isVerified(range.offset(), range.length()))) {
      sendInOrder();
      return;
    }
    Permits.Permit permit = port.checks().tryAcquire(request.scope().holder());
    if (permit == null) {
      failed(new RejectedExecutionException());
      return;
    }
    try {
      CompletableFuture<Void> check = CompletableFuture.runAsync(this::verify, port.verifier());
      await(check.whenComplete((_, _) -> permit.close()), this::sendInOrder);
    } catch (RejectedExecutionException e) {
      permit.close();
      failed(e);
    }
  }

  /**
   * Half a block counts as a whole one: a reader that lagged behind a fill asks for the rest. A
   * peek never waits. Background traffic takes no permit, because {@code tc} may slow it down.
   */
  private void sendInOrder() {
    boolean isLarge =
        range.length() > BlockTransfer.SMALL_CHUNK_BYTES
            && range.length() >= range.blockLength() / 2;
    if (!isLarge
        || request.kind() == BlockWire.Kind.PEEK
        || !request.scope().trafficClass().isForReader()) {
      send(true);
      return;
    }
    ticket = port.queue().new Ticket(connection, () -> send(true));
    ticket.enter(request.scope());
    if (ticket.isWaiting()) {
      connection.trace().queued();
      exchange.waits();
    }
  }

  /** A reader judges this node as slow when it waits for the disk, but not in the queue. */
  @Override
  byte[] keepAliveHead() {
    if (ticket == null) {
      return ReplyHeads.LOADING;
    }
    String member = port.queue().memberWithCopy(range.key());
    return member == null ? ReplyHeads.PROCESSING : ReplyHeads.copyAt(member);
  }

  /** Runs on a thread of the verifier. */
  private void verify() {
    ByteBuffer buffer = SCRATCH.get();
    int end = range.offset() + range.length();
    try {
      for (int offset = range.offset(); offset < end; offset += buffer.limit()) {
        buffer.clear().limit(Math.min(buffer.capacity(), end - offset));
        if (!lease.readNonBlocking(offset, buffer, true)) {
          lease.readVerified(offset, buffer);
        }
      }
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }

  /** A reader that verifies the bytes itself spares us that, until it says that they were wrong. */
  private boolean isVerifiedHere() {
    return !request.isVerified() || request.isSuspect();
  }

  private void await(CompletionStage<Void> step, Runnable next) {
    isInUse = true;
    exchange.waits();
    step.whenComplete(
        (_, failure) -> {
          if (connection.channel().eventLoop().inEventLoop()) {
            awaited(failure, next);
          } else {
            connection.onLoop(() -> awaited(failure, next));
          }
        });
  }

  private void awaited(@Nullable Throwable failure, Runnable next) {
    isInUse = false;
    if (isAbandoned) {
      release();
    } else if (failure != null) {
      failed(failure);
    } else {
      next.run();
    }
  }

  private void failed(Throwable failure) {
    release();
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof RejectedExecutionException) {
      String reason = "too many reads wait for a disk here";
      exchange.refuse(new Trouble(Refusal.BUSY, reason, Duration.ofMillis(100), null));
    } else {
      // A block that is unreadable or wrong is a miss.
      exchange.missed(range);
    }
  }

  /**
   * @param isLoaded whether the bytes were just loaded; if not, this loads them when they are
   *     missing
   */
  private void send(boolean isLoaded) {
    ByteBuf out =
        connection.buffer(
            ReplyHeads.HEAD_BYTES + checksumBytes() + (isCopied ? range.length() : 0));
    boolean isFilled;
    try {
      isFilled = fill(out, isLoaded);
    } catch (IOException e) {
      out.release();
      failed(e);
      return;
    } catch (RuntimeException e) {
      out.release();
      release();
      throw e;
    }
    if (!isFilled) {
      out.release();
      load(() -> send(true));
      return;
    }
    exchange.headLeaves();
    if (request.isHead() || isCopied) {
      release();
      connection.write(out, true, this::copied);
    } else {
      connection.writeHead(out);
      isInUse = true;
      new BlockTransfer(
              connection,
              lease,
              this::nextChunkBytes,
              isVerifiedHere() ? BlockTransfer.Mode.VERIFIED : BlockTransfer.Mode.UNVERIFIED,
              this::chunkSent,
              this::transferred)
          .send(range.offset(), range.length());
    }
  }

  private int checksumBytes() {
    return request.isVerified() ? Integer.BYTES * Blocks.cells(range.length()) : 0;
  }

  /**
   * Writes the head, the checksums and a small range into the buffer.
   *
   * @return false when the range is not in the page cache
   */
  private boolean fill(ByteBuf out, boolean isLoaded) throws IOException {
    ReplyHeads.data(out, this, tier, BlockWire.RESIDENT, 0);
    if (request.isHead()) {
      return true;
    }
    ByteBuffer checksums = room(out, checksumBytes());
    if (isCopied && !copy(room(out, range.length()), isLoaded)) {
      return false;
    }
    if (request.isVerified()) {
      lease.checksums(range.offset() / Blocks.CELL_BYTES, Blocks.cells(range.length()), checksums);
    }
    return true;
  }

  private boolean copy(ByteBuffer target, boolean isLoaded) throws IOException {
    boolean isRead = lease.readNonBlocking(range.offset(), target, isVerifiedHere());
    if (!isRead && isLoaded) {
      throw new IOException("block " + range.key() + " left the page cache right after its load");
    }
    return isRead;
  }

  /** Reserves the next bytes of the buffer, for the caller to fill. */
  private static ByteBuffer room(ByteBuf out, int bytes) {
    ByteBuffer room = out.nioBuffer(out.writerIndex(), bytes);
    out.writerIndex(out.writerIndex() + bytes);
    return room;
  }

  private void copied(boolean isWritten) {
    if (isWritten) {
      exchange.sent(tier, request.isHead() ? 0 : range.length());
      exchange.end();
    }
  }

  private int nextChunkBytes() {
    int bytes = port.queue().chunkBytes(System.nanoTime());
    if (ticket != null) {
      ticket.sends(bytes);
    }
    return bytes;
  }

  private void chunkSent(int chunk) {
    sent += chunk;
    exchange.sent(tier, chunk);
    if (ticket != null && sent == range.blockLength() && request.member() != null) {
      port.queue().copied(range.key(), request.member());
    }
  }

  private void transferred(boolean isWhole) {
    isInUse = false;
    release();
    if (isWhole) {
      exchange.end();
    } else if (connection.channel().isActive()) {
      exchange.reset();
    }
  }

  @Override
  void breakOff(Trouble trouble) {
    exchange.reset();
  }

  @Override
  void abandon() {
    isAbandoned = true;
    if (!isInUse) {
      release();
    }
  }

  private void release() {
    if (!isReleased) {
      isReleased = true;
      lease.close();
      if (ticket != null) {
        ticket.close();
      }
    }
  }
}
