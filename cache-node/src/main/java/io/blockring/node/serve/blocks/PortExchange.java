package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.blocks.BlockRequest.RefusedException;
import io.blockring.store.BlockLease;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers one request: finds the bytes, sends keep-alives until they are there, and makes sure that
 * the reply ends. Use it only on the connection's event loop.
 */
final class PortExchange {
  private static final Logger LOG = LoggerFactory.getLogger(PortExchange.class);

  /** The longest a plain reader may take for one reply. A verified one has its own deadline. */
  private static final Duration MAX_PLAIN_REPLY = Duration.ofMinutes(5);

  final Connection connection;
  final PortContext port;
  final BlockRequest request;
  private final long startedNanos = System.nanoTime();
  private @Nullable BlockRange range;
  private @Nullable Reply reply;
  private @Nullable Future<?> keepAlives;
  private @Nullable Future<?> deadline;
  private @Nullable String failure;
  private boolean isHeadSent;
  private boolean isOver;
  private boolean isLast;

  PortExchange(Connection connection, PortContext port, BlockRequest request) {
    this.connection = connection;
    this.port = port;
    this.request = request;
    port.counters().inFlight.increment();
  }

  void start() {
    answer(request.member() != null);
  }

  /**
   * @param isNameChecked whether the version is known to belong to the key that the request names
   */
  private void answer(boolean isNameChecked) {
    try {
      compareRings();
      BlockRange resolved = request.resolve(blockBytes());
      range = resolved;
      if (isNameChecked || !awaitsNameCheck(resolved.version())) {
        answer(resolved);
      }
    } catch (RefusedException e) {
      refuse(e.trouble());
    } catch (RuntimeException e) {
      LOG.error("block port: {} failed, trace {}", request, request.scope().traceId(), e);
      brokeDown(e);
    }
  }

  private void brokeDown(RuntimeException e) {
    if (isHeadSent) {
      reset();
      return;
    }
    release();
    refuse(new Trouble(Refusal.FAILED, "internal error: " + e));
  }

  /** Abandons the reply that is being prepared. */
  private void release() {
    Reply given = reply;
    reply = null;
    if (given != null) {
      given.abandon();
    }
  }

  private boolean awaitsNameCheck(Version version) {
    CompletionStage<Optional<Answer>> check = port.service().checkName(version, request.scope());
    if (check != null) {
      waits();
      check.thenAccept(refusal -> connection.onLoop(() -> nameChecked(refusal)));
    }
    return check != null;
  }

  private void nameChecked(Optional<Answer> refusal) {
    if (!isOver && !isHeadSent) {
      refusal.ifPresentOrElse(no -> refuse(Trouble.of(no)), () -> answer(true));
    }
  }

  private void answer(BlockRange resolved) throws RefusedException {
    trace(resolved);
    if (request.scope().isExpired()) {
      throw new RefusedException(Refusal.DEADLINE, "the deadline had passed on arrival");
    }
    if (request.isHead() && request.kind() != BlockWire.Kind.PEEK) {
      List<Hint> answers = port.service().hintAll(request.hinted(resolved), request.scope());
      ByteBuf out = connection.buffer(ReplyHeads.HEAD_BYTES);
      ReplyHeads.hint(out, answers, isLast());
      headLeaves();
      connection.write(out, true, this::endIf);
      return;
    }
    if (request.isSuspect()) {
      port.counters().suspects.increment();
      port.service().suspect(resolved.key());
    }
    BlockLease lease = port.service().lease(resolved);
    if (lease == null) {
      missed(resolved);
    } else if (request.named().isHeld() && lease.length() != resolved.blockLength()) {
      // A digest does not tell the length, so the asker may be wrong: the block stays.
      try (lease) {
        throw new RefusedException(
            Refusal.FAILED,
            "block %s has %d bytes here, by the object's size it has %d"
                .formatted(resolved.key(), lease.length(), resolved.blockLength()));
      }
    } else {
      TierName tier = isRead() ? port.service().tierOfResident(resolved.key()) : TierName.SSD;
      connection.takeWholePieces(false);
      reply = new ResidentReply(this, resolved, lease, tier);
      reply.start();
    }
  }

  /** Nobody waits for background traffic, so it leaves no trace. */
  private void trace(BlockRange asked) {
    if (request.isHead()
        || request.named().isHeld()
        || !request.scope().trafficClass().isForReader()) {
      return;
    }
    if (request.member() != null) {
      connection.trace().belongsTo(request.member());
    }
    Version version = asked.version();
    long offset = (long) asked.blockIndex() * version.blockBytes() + asked.offset();
    connection.trace().reads(version.name(), version, offset, asked.length());
  }

  /** Bytes of the reply have been handed to the kernel. */
  void sent(TierName tier, long bytes) {
    port.counters().bytes.add(bytes);
    connection.trace().sent(bytes, tier);
    if (request.member() == null) {
      port.service().delivered(tier, request.scope().trafficClass(), bytes);
    }
  }

  /** The volume's block size. A request by digest needs none. */
  private int blockBytes() throws RefusedException {
    if (request.named().isHeld()) {
      return 0;
    }
    int blockBytes = port.service().blockBytes(request.named().volume());
    if (blockBytes < 0) {
      throw new RefusedException(
          Refusal.UNKNOWN_VOLUME, "this node does not know volume " + request.named().volume());
    }
    return blockBytes;
  }

  private boolean isRead() {
    return request.kind() != BlockWire.Kind.PEEK;
  }

  /** The store does not have the block, or not any more. */
  void missed(BlockRange asked) {
    boolean isFilled = isRead() && !connection.isLeft();
    Filling filling = isFilled ? port.service().fill(asked, request.scope(), request.kind()) : null;
    if (filling == null) {
      refuse(new Trouble(Refusal.ABSENT, "block " + asked.key() + " is not here"));
    } else {
      connection.takeWholePieces(request.scope().trafficClass() == TrafficClass.READ_AHEAD);
      reply = new FillingReply(this, asked, filling);
      reply.start();
    }
  }

  private void compareRings() {
    if (!request.ring().isEmpty() && !request.ring().equals(port.ring().get())) {
      port.otherRing().accept(request.ring());
    }
  }

  /**
   * The first byte is not there yet. A verified reader gets keep-alives from now on; a plain one
   * has its own timeout, and may not know what a 102 is.
   */
  void waits() {
    if (deadline != null) {
      return;
    }
    long left = Math.max(0, request.scope().deadlineNanos() - System.nanoTime());
    deadline = connection.later(this::deadlinePassed, left);
    if (request.isVerified()) {
      long elapsed = System.nanoTime() - startedNanos;
      long first = TimeUnit.MILLISECONDS.toNanos(BlockWire.FIRST_KEEP_ALIVE_MILLIS);
      keepAlives =
          connection
              .channel()
              .eventLoop()
              .scheduleWithFixedDelay(
                  this::keepAlive,
                  Math.max(0, first - elapsed),
                  TimeUnit.MILLISECONDS.toNanos(BlockWire.KEEP_ALIVE_MILLIS),
                  TimeUnit.NANOSECONDS);
    }
  }

  private void keepAlive() {
    if (isOver) {
      return;
    }
    if (isHeadSent) {
      if (reply != null) {
        reply.keepAlive();
      }
    } else if (connection.channel().isWritable()) {
      byte[] head = reply == null ? ReplyHeads.PROCESSING : reply.keepAliveHead();
      connection.channel().writeAndFlush(connection.buffer(head.length).writeBytes(head));
      port.counters().keepAlives.increment();
    }
  }

  private void deadlinePassed() {
    if (isOver) {
      return;
    }
    Trouble trouble =
        new Trouble(
            Refusal.DEADLINE,
            "not there "
                + (System.nanoTime() - startedNanos) / 1_000_000
                + " ms after the request, when its deadline passed");
    if (!isHeadSent) {
      release();
      refuse(trouble);
    } else if (reply != null) {
      reply.breakOff(trouble);
    }
  }

  /** Sends a refusal. It may be called instead of {@link #start}. */
  void refuse(Trouble trouble) {
    if (isOver || isHeadSent) {
      return;
    }
    headLeaves();
    if (trouble.refusal() != Refusal.ABSENT) {
      failed(trouble.message());
    }
    if (trouble.refusal() == Refusal.BUSY) {
      port.counters().shed.increment();
    }
    ByteBuf out = connection.buffer(2 * ReplyHeads.HEAD_BYTES);
    ReplyHeads.refusal(
        out,
        trouble,
        request.scope().traceId(),
        range,
        port.ring().get(),
        request.isHead(),
        isLast());
    connection.write(out, true, this::endIf);
  }

  /** Notes a failure for the log. The first reason counts. */
  void failed(String reason) {
    failure = failure == null ? reason : failure;
  }

  private void endIf(boolean isWritten) {
    if (isWritten) {
      end();
    }
  }

  /** Whether the connection ends after this reply; the reply's head says so. */
  boolean isLast() {
    isLast = connection.isClosingAfter(request);
    return isLast;
  }

  /** Notes that the head leaves now; from now on there is no other status. */
  void headLeaves() {
    isHeadSent = true;
  }

  long startedNanos() {
    return startedNanos;
  }

  /** Resets a reader that is too slow. The connection calls this periodically. */
  void tick(long now, boolean isStalled) {
    boolean isTooLong =
        request.isVerified()
            ? isHeadSent && now - request.scope().deadlineNanos() > 0
            : now - startedNanos > MAX_PLAIN_REPLY.toNanos();
    if (isStalled || isTooLong) {
      port.counters().slowReaders.increment();
      failed("the reader was too slow");
      reset();
    }
  }

  /** Resets the connection, because the head has left and its bytes cannot follow. */
  void reset() {
    failed("the reply broke off");
    port.counters().brokenOff.increment();
    connection.reset();
  }

  /** The last byte is with the kernel, and nothing is held any more. */
  void end() {
    if (isOver) {
      return;
    }
    close();
    connection.exchangeEnded(isLast);
  }

  /** Ends a reply that is shorter than its head said, and with it the connection. */
  void endBrokenOff() {
    isLast = true;
    port.counters().brokenOff.increment();
    end();
  }

  /** The connection is gone. */
  void abandon() {
    if (!isOver) {
      close();
      if (reply != null) {
        reply.abandon();
      }
    }
  }

  private void close() {
    isOver = true;
    port.log().ended(request.scope(), startedNanos, request, failure);
    port.counters().inFlight.decrement();
    if (keepAlives != null) {
      keepAlives.cancel(false);
    }
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  /** The connection takes bytes again. */
  void writable() {
    if (reply != null && !isOver) {
      reply.writable();
    }
  }
}
