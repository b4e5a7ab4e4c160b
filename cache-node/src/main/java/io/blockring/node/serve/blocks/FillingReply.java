package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Crcs;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.Answer;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.http.BlockTransfer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A reply from a block that is being filled: its bytes leave as they come in, framed for verified
 * readers. It sends from the fill's buffer, and copies only while buffers are scarce. A verified
 * reader that lags behind the end of the fill must ask again: it reads on from the extent.
 */
final class FillingReply extends Reply {

  private final Filling filling;
  private final AtomicBoolean isPumpDue = new AtomicBoolean();

  private int writesUnderWay;
  private int sent;
  private int heartbeatsLeft;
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
    if (request.isVerified) {
      filling.leaveToExtent();
    }
    filling.onProgress(this::progressed);
    pump();
  }

  /** Any thread may call this. */
  private void progressed() {
    if (isPumpDue.compareAndSet(false, true)) {
      connection.onLoop(() -> {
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
    if (!exchange.isHeadSent && !begin(available, outcome)) {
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
   * How many bytes can leave next. Verified readers get the first bytes without delay, then whole
   * frames only.
   */
  private int nextPiece(int available) {
    int there = Math.min(BlockTransfer.LARGE_CHUNK_BYTES, available - sent);
    boolean isFirst = sent == 0 && there < BlockWire.FRAME_BYTES;
    return isFirst || sent + there == range.length() || !request.isVerified
        ? there
        : there - there % BlockWire.FRAME_BYTES;
  }

  private void sendHead(int available) {
    if (available < range.length()) {
      // From here on keep-alives are empty frames, and the deadline breaks off.
      exchange.waits();
      heartbeatsLeft =
          request.isVerified ? BlockWire.heartbeats(request.scope.remainingMillis()) : 0;
    }
    connection.writeHead(head(filling.tier(), BlockWire.FILLING, heartbeatsLeft, 0));
    exchange.isHeadSent = true;
  }

  private void sendPieces(int available) {
    int piece = nextPiece(available);
    if (piece > 0 && connection.channel().isWritable() && !sendPiece(piece)) {
      lags();
    } else if (sent < range.length()) { // The reply's end leaves together with its last piece.
      connection.channel().flush();
      if (nextPiece(available) > 0 && connection.channel().isWritable()) {
        hasYielded = true;
        connection.later(this::resume, 0); // The loop serves its other connections first.
      }
    }
  }

  private void resume() {
    hasYielded = false;
    pump();
  }

  /** Returns false when the fill has released its buffer, because this reader is too slow. */
  private boolean sendPiece(int most) {
    Loaded lent = filling.lend(range.offset() + sent, most, request.scope.holder());
    Loaded piece = lent != null ? lent : copy(Math.min(most, BlockTransfer.SMALL_CHUNK_BYTES));
    if (piece == null) {
      return false;
    }
    int length = piece.bytes().remaining();
    for (int at = 0; at < length; at += request.frameBytes) {
      int count = Math.min(request.frameBytes, length - at);
      ByteBuffer frame = piece.bytes().slice(at, count);
      if (request.isVerified) {
        connection.writeHead(
            frameHead(count, filling.checksums().ofRange(range.offset() + sent, frame)));
        heartbeatsLeft -= BlockWire.framesOver(range.length() - sent, count);
      }
      boolean isLast = at + count == length;
      writesUnderWay++;
      connection.write(
          Unpooled.wrappedBuffer(frame),
          false,
          _ -> {
            writesUnderWay--;
            if (isLast) {
              piece.close();
            }
          });
      sent += count;
    }
    movedNanos = System.nanoTime();
    exchange.sent(filling.tier(), length);
    return true;
  }

  private @Nullable Loaded copy(int length) {
    ByteBuf copy = connection.buffer(length);
    if (filling.read(range.offset() + sent, copy.nioBuffer(0, length))) {
      return new Loaded(copy.nioBuffer(0, length), copy::release);
    }
    copy.release();
    return null;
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
    exchange.sendInterim("", null);
    boolean isQuiet =
        System.nanoTime() - movedNanos > Connection.KEEP_ALIVE_NANOS / 2 && writesUnderWay == 0;
    if (!exchange.isHeadSent || isClosing || !isQuiet || heartbeatsLeft == 0) {
      return;
    }
    int there = Math.min(BlockWire.FRAME_BYTES, available() - sent);
    if (there == 0) {
      heartbeatsLeft--;
      writesUnderWay++;
      connection.write(frameHead(0, 0), true, _ -> writesUnderWay--);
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
    connection.endWith(connection.buffer(Math.max(1, padding)).writeZero(padding));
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
    if (!request.isVerified) {
      exchange.reset();
      return;
    }
    int crc = Crcs.of(ByteBuffer.wrap(payload));
    ByteBuf frame = frameHead(BlockWire.TROUBLE_FLAG | payload.length, crc);
    port.counters().resets.increment();
    connection.closeAfterReply();
    connection.endWith(frame.writeBytes(payload));
  }

  @Override
  void abandon() {
    if (!isClosing) {
      isClosing = true;
      filling.close();
    }
  }
}
