package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.Answer;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.http.BlockTransfer;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A reply from a block that is being filled: its bytes leave as they come in, framed for verified
 * readers. It sends copies, and the channel's water mark bounds them. A verified reader that lags
 * behind the end of the fill must ask again: it reads on from the extent.
 */
final class FillingReply extends Reply {
  private static final long KEEP_ALIVE_NANOS =
      TimeUnit.MILLISECONDS.toNanos(BlockWire.KEEP_ALIVE_MILLIS);

  private final Filling filling;
  private final AtomicBoolean isPumpDue = new AtomicBoolean();
  private final CRC32C crc = new CRC32C();
  private int writesUnderWay;
  private int sent;
  private int heartbeatsLeft;
  private boolean isHeadSent;
  private long movedNanos;
  private boolean hasYielded;
  private boolean isPumping;
  private boolean isClosing;

  FillingReply(PortExchange exchange, BlockRange range, Filling filling) {
    super(exchange, range);
    this.filling = filling;
  }

  @Override
  void start() {
    if (request.isVerified()) {
      filling.leaveToExtent();
    }
    filling.onProgress(this::progressed);
    pump();
  }

  /** Any thread may call this. */
  private void progressed() {
    if (isPumpDue.compareAndSet(false, true)) {
      connection.onLoop(
          () -> {
            isPumpDue.set(false);
            pump();
          });
    }
  }

  @Override
  void writable() {
    pump();
  }

  /** Sends what is there, as far as the connection takes it. */
  private void pump() {
    // A flush may call writable(), and so enter this method again.
    if (isClosing || hasYielded || isPumping) {
      return;
    }
    isPumping = true;
    try {
      pumpOnce();
    } finally {
      isPumping = false;
    }
  }

  private void pumpOnce() {
    // The outcome is read first: once there is one, no more bytes become available.
    Answer outcome = filling.outcome();
    int available = available();
    if (!isHeadSent && !begin(available, outcome)) {
      return;
    }
    sendPieces(available);
    if (sent == range.length()) {
      finish();
    } else if (outcome != null && nextPiece(available) == 0) {
      breakOff(troubleOf(outcome));
    }
  }

  /** How many bytes of the range are there, from its start on. */
  private int available() {
    return Math.min(filling.availableFrom(range.offset()), range.length());
  }

  /** Sends the head if the first piece is there, or refuses if it never will be. */
  private boolean begin(int available, @Nullable Answer outcome) {
    if (nextPiece(available) > 0) {
      sendHead(available);
      return true;
    }
    if (outcome == null) {
      exchange.waits();
    } else {
      abandon();
      exchange.refuse(troubleOf(outcome));
    }
    return false;
  }

  private Trouble troubleOf(Answer outcome) {
    return outcome instanceof Answer.Complete
        ? new Trouble(
            Refusal.FAILED, "the fill of block " + range.key() + " ended without all its bytes")
        : Trouble.of(outcome);
  }

  /**
   * How many bytes can leave next. Verified readers get the first piece without delay, then whole
   * frames only.
   */
  private int nextPiece(int available) {
    int frame = Math.min(BlockWire.FRAME_BYTES, range.length() - sent);
    int there = Math.min(frame, available - sent);
    return there == frame || sent == 0 || !request.isVerified() ? there : 0;
  }

  private void sendHead(int available) {
    isHeadSent = true;
    if (available < range.length()) {
      // From here on keep-alives are empty frames, and the deadline breaks off.
      exchange.waits();
      heartbeatsLeft =
          request.isVerified() ? BlockWire.heartbeats(request.scope().remainingMillis()) : 0;
    }
    ByteBuf head = connection.buffer(ReplyHeads.HEAD_BYTES);
    ReplyHeads.data(head, this, filling.tier(), BlockWire.FILLING, heartbeatsLeft);
    exchange.headLeaves();
    write(head, false);
  }

  private void sendPieces(int available) {
    int piece = nextPiece(available);
    int chunk = 0;
    while (piece > 0
        && chunk < BlockTransfer.SMALL_CHUNK_BYTES
        && connection.channel().isWritable()) {
      if (!sendPiece(piece)) {
        lags();
        return;
      }
      chunk += piece;
      piece = nextPiece(available);
    }
    connection.channel().flush();
    if (piece > 0 && connection.channel().isWritable()) {
      hasYielded = true;
      connection.later(this::resume, 0); // The loop serves its other connections first.
    }
  }

  private void resume() {
    hasYielded = false;
    pump();
  }

  /** Returns false when the fill has released its buffer, because this reader is too slow. */
  private boolean sendPiece(int length) {
    int head = request.isVerified() ? BlockWire.FRAME_HEAD_BYTES : 0;
    ByteBuf out = connection.buffer(head + length);
    if (!filling.read(range.offset() + sent, out.nioBuffer(head, length))) {
      out.release();
      return false;
    }
    if (request.isVerified()) {
      crc.reset();
      crc.update(out.nioBuffer(head, length));
      out.writeInt(length).writeInt((int) crc.getValue());
      heartbeatsLeft -= BlockWire.framesOver(range.length() - sent, length);
    }
    write(out.writerIndex(head + length), false);
    sent += length;
    movedNanos = System.nanoTime();
    exchange.sent(filling.tier(), length);
    return true;
  }

  private void lags() {
    breakOff(
        new Trouble(
            Refusal.LAGGED,
            "block " + range.key() + " is in its extent from byte " + sent + " on"));
  }

  private ByteBuf frameHead(int length, int checksum) {
    return connection.buffer(BlockWire.FRAME_HEAD_BYTES).writeInt(length).writeInt(checksum);
  }

  /**
   * Sends what has arrived of the next frame, or an empty frame, unless bytes have moved just now
   * or wait for the reader. So never more than 300 ms go by without a byte.
   */
  @Override
  void keepAlive() {
    boolean isQuiet = System.nanoTime() - movedNanos > KEEP_ALIVE_NANOS / 2 && writesUnderWay == 0;
    if (!isHeadSent || isClosing || !isQuiet || heartbeatsLeft == 0) {
      return;
    }
    port.counters().keepAlives.increment();
    int there = Math.min(BlockWire.FRAME_BYTES, available() - sent);
    if (there == 0) {
      heartbeatsLeft--;
      write(frameHead(0, 0), true);
    } else if (sendPiece(there)) {
      connection.channel().flush();
    } else {
      lags();
    }
  }

  /** Pads the reply to its announced length with the empty frames that were not needed. */
  private void finish() {
    abandon();
    int padding = heartbeatsLeft * BlockWire.FRAME_HEAD_BYTES;
    write(connection.buffer(Math.max(1, padding)).writeZero(padding), true, exchange::end);
  }

  /**
   * A verified reader gets the reason in a frame, and then the connection ends in order: a reset
   * could overtake the frame. The reply stays short of its length, so nobody takes it for whole.
   */
  @Override
  void breakOff(Trouble trouble) {
    if (isClosing) {
      return;
    }
    if (trouble.refusal() != Refusal.LAGGED) {
      exchange.failed(trouble.message());
    }
    long left =
        BlockWire.fillingBytes(range.length() - sent, heartbeatsLeft)
            - BlockWire.FRAME_HEAD_BYTES
            - 1;
    byte[] payload = trouble.toFrame((int) Math.min(left, BlockWire.MAX_REASON_BYTES));
    abandon();
    if (!request.isVerified()) {
      exchange.reset();
      return;
    }
    crc.reset();
    crc.update(payload);
    ByteBuf frame = frameHead(BlockWire.TROUBLE_FLAG | payload.length, (int) crc.getValue());
    write(frame.writeBytes(payload), true, exchange::endBrokenOff);
  }

  private void write(ByteBuf bytes, boolean isFlushed) {
    write(bytes, isFlushed, () -> {});
  }

  private void write(ByteBuf bytes, boolean isFlushed, Runnable whenWritten) {
    writesUnderWay++;
    connection.write(
        bytes,
        isFlushed,
        isWritten -> {
          writesUnderWay--;
          if (isWritten) {
            whenWritten.run();
          }
        });
  }

  @Override
  void abandon() {
    if (!isClosing) {
      isClosing = true;
      filling.close();
    }
  }
}
