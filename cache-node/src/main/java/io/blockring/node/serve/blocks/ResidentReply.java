package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.node.serve.http.BlockTransfer;
import io.blockring.store.BlockLease;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A reply from the store: it waits for its turn, and puts a head and the checksums before a {@link
 * BlockTransfer}. It holds the lease until that has ended.
 */
final class ResidentReply extends Reply implements BlockTransfer.Listener {
  private final BlockLease lease;
  private final TierName tier;
  private SendQueue.@Nullable Ticket ticket;
  private boolean isReleased;
  private boolean isAbandoned;
  private boolean isTransferring;
  private int sent;

  ResidentReply(PortExchange exchange, BlockRange range, BlockLease lease, TierName tier) {
    super(exchange, range);
    this.lease = lease;
    this.tier = tier;
  }

  @Override
  void start() {
    if (request.isHead) {
      exchange.isHeadSent = true;
      connection.endWith(head(tier, BlockWire.RESIDENT, 0, 0));
    } else if (needsTurn()) {
      connection.sizeSendBuffer(request.scope.trafficClass(), port.counters().queued.sum() > 0);
      // The disk is read afterwards, so that a crowd in the queue holds no buffers.
      ticket = port.queue.new Ticket(connection, request.scope.holder(), this::transfer);
      ticket.enter(request.scope);
      if (ticket.isWaiting()) {
        connection.trace().queued();
        exchange.waits();
      }
    } else {
      transfer();
    }
  }

  /**
   * Half a block counts as a whole one: a reader that lagged behind a fill asks for the rest. A
   * peek and a small file never wait. Background traffic takes no permit, because {@code tc} may
   * slow it down.
   */
  private boolean needsTurn() {
    return range.length() > BlockTransfer.SMALL_CHUNK_BYTES
        && range.version().size() >= BlockTransfer.LARGE_CHUNK_BYTES
        && range.length() >= range.blockLength() / 2
        && request.kind != BlockWire.Kind.PEEK
        && request.scope.trafficClass().isForReader();
  }

  /** A reader judges this node as slow when it waits for the disk, but not in the queue. */
  @Override
  void keepAlive() {
    if (isTransferring) {
      exchange.sendInterim(BlockWire.FORM, BlockWire.RESIDENT);
    } else {
      exchange.sendInterim(BlockWire.COPY, port.queue.memberWithCopy(range.key()));
    }
  }

  private void transfer() {
    BlockTransfer transfer = new BlockTransfer(connection, lease, range, isVerifiedHere(), this);
    boolean isSmall = range.length() <= BlockTransfer.COPY_BYTES;
    if (isSmall) {
      port.queue.smallRangeCame(exchange.startedNanos);
    }
    boolean needsDisk = request.isSuspect || !(isSmall || isAtHand());
    isTransferring = true;
    if (needsDisk) {
      transfer.sendFromDisk();
    } else {
      transfer.send();
    }
  }

  /** A reader that verifies the bytes itself spares us that, until it says that they were wrong. */
  private boolean isVerifiedHere() {
    return !request.isVerified || request.isSuspect;
  }

  /** Behind the head, a slow disk can have no keep-alives, and wrong bytes cannot become a miss. */
  private boolean isAtHand() {
    return (request.isVerified || range.length() <= BlockTransfer.SMALL_CHUNK_BYTES)
        ? lease.isInPageCache(range.offset(), range.length())
        : lease.isVerified(range.offset(), range.length());
  }

  @Override
  public CompletableFuture<Loaded> load(int offset, int length) {
    if (ticket != null) {
      ticket.loads();
    }
    exchange.waits();
    return port.service.load(lease, offset, length, isVerifiedHere(), request.scope);
  }

  @Override
  public boolean begins() throws IOException {
    if (isAbandoned) {
      return false;
    }
    int cells = request.isVerified ? Blocks.cells(range.length()) : 0;
    ByteBuf head = head(tier, BlockWire.RESIDENT, 0, Integer.BYTES * cells);
    try {
      if (cells > 0) {
        ByteBuffer checksums = head.nioBuffer(head.writerIndex(), Integer.BYTES * cells);
        lease.checksums(range.offset() / Blocks.CELL_BYTES, cells, checksums);
        head.writerIndex(head.writerIndex() + Integer.BYTES * cells);
      }
      exchange.isHeadSent = true;
      connection.writeHead(head.retain());
      return true;
    } finally {
      head.release();
    }
  }

  @Override
  public int nextChunkBytes() {
    int bytes = port.queue.chunkBytes(System.nanoTime());
    if (ticket != null) {
      ticket.sends(bytes);
    }
    return bytes;
  }

  @Override
  public void sent(int chunk) {
    sent += chunk;
    exchange.sent(tier, chunk);
    if (ticket != null && sent == range.blockLength() && request.member != null) {
      port.queue.copied(range.key(), request.member);
    }
  }

  @Override
  public void ended(boolean isWhole) {
    isTransferring = false;
    release();
    if (isAbandoned || !connection.channel().isActive()) {
      return;
    }
    if (isWhole) {
      connection.replied();
    } else if (exchange.isHeadSent) {
      exchange.reset();
    } else {
      exchange.missed(range); // A block that is unreadable or wrong is a miss.
    }
  }

  @Override
  void breakOff(Trouble trouble) {
    exchange.reset();
  }

  @Override
  void abandon() {
    isAbandoned = true;
    if (!isTransferring) {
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
