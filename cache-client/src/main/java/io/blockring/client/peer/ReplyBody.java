package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the body of a reply. Whole cells and frames go straight from the socket into the sink's
 * buffer, and are verified there before they are committed. Cells and frames that are wanted only
 * in part, or do not fit, go through a scratch buffer.
 */
final class ReplyBody {
  /** This much is verified and committed at a time, while it is still in the processor's cache. */
  private static final int CHUNK_BYTES = 256 * 1024;

  private final PeerConnection connection;
  private final BlockRange wanted;
  private final ByteSink sink;
  private final TierName tier;
  private final PeerCounters counters;
  private final CRC32C crc = new CRC32C();

  // The body has the whole cells around the wanted bytes. These are offsets in the block.
  private int position;
  private final int end;

  ReplyBody(
      PeerConnection connection,
      BlockRange wanted,
      ByteSink sink,
      TierName tier,
      PeerCounters counters) {
    this.connection = connection;
    this.wanted = wanted;
    this.sink = sink;
    this.tier = tier;
    this.counters = counters;
    BlockRange cells = wanted.wholeCells();
    this.position = cells.offset();
    this.end = position + cells.length();
  }

  /** Reads the resident form: the checksums of all cells, then their bytes. */
  void takeResident() throws PeerFault, IOException {
    IntBuffer checksums = IntBuffer.allocate(Blocks.cells(end - position));
    ByteBuffer sent = connection.scratch(checksums.capacity() * Integer.BYTES);
    connection.readFully(sent);
    sent.flip().asIntBuffer().get(checksums.array());
    while (position < end) {
      take(Blocks.CELL_BYTES, false, checksums);
    }
    sink.noteChecksums(wanted.offset() / Blocks.CELL_BYTES, checksums.array());
  }

  /**
   * Reads the filling form: data frames and empty frames, or a frame that says why no more will
   * come.
   *
   * @return null when all bytes came
   */
  @Nullable Trouble takeFilling(int heartbeats) throws PeerFault, IOException {
    IntBuffer checksum = IntBuffer.allocate(1);
    for (int left = heartbeats; position < end || left > 0; ) {
      int length = connection.readInt();
      checksum.clear().put(0, connection.readInt());
      if (length < 0 && position < end) {
        return readTrouble(length & ~BlockWire.TROUBLE_FLAG, checksum);
      }
      if (length < 0
          || length > Math.min(BlockWire.LARGE_FRAME_BYTES, end - position)
          || (length == 0 && checksum.get() != 0)) {
        throw mismatch("a frame of " + length + " bytes that cannot be next");
      }
      left -= BlockWire.framesOver(end - position, length);
      if (left < 0) {
        throw mismatch("more frames than were announced");
      }
      if (length == 0) {
        counters.keepAlives.increment();
      } else {
        take(length, true, checksum);
      }
    }
    return null;
  }

  /**
   * Reads one frame or some cells, verifies them, and delivers their wanted part.
   *
   * @param unit the bytes that one checksum covers; the block's last cell may be shorter
   */
  private void take(int unit, boolean isFrame, IntBuffer checksums) throws PeerFault, IOException {
    int from = Math.max(0, wanted.offset() - position);
    int to = Math.min(isFrame ? unit : CHUNK_BYTES, wanted.offset() + wanted.length() - position);
    ByteBuffer room = from == 0 ? claim(unit, to) : null;
    ByteBuffer bytes = room != null ? room : connection.scratch(Math.min(unit, end - position));
    if (isFrame) {
      connection.readFullyAndNextHead(bytes);
    } else {
      connection.readFully(bytes);
    }
    verify(bytes, unit, checksums);
    position += bytes.limit();
    int count = Math.max(0, Math.min(to, bytes.limit()) - from);
    if (room != null) {
      sink.commit(count, tier);
    } else if (count > 0) {
      sink.write(bytes.slice(from, count), tier);
    }
    counters.bytes.add(count);
  }

  /** Returns the sink's room for whole units; null if none is wanted whole, or none fits. */
  private @Nullable ByteBuffer claim(int unit, int maxBytes) throws IOException {
    int whole = position + maxBytes == end ? maxBytes : maxBytes / unit * unit;
    if (whole <= 0) {
      return null;
    }
    ByteBuffer room = sink.claim(whole);
    int fitting = room.remaining() >= whole ? whole : room.remaining() / unit * unit;
    return fitting == 0 ? null : room.slice(room.position(), fitting);
  }

  /** Compares each unit up to the buffer's limit with the next checksum. */
  private void verify(ByteBuffer bytes, int unit, IntBuffer checksums) throws PeerFault {
    for (int from = 0, length = bytes.limit(); from < length; from += unit) {
      crc.reset();
      crc.update(bytes.limit(Math.min(length, from + unit)).position(from));
      int sent = checksums.get();
      if ((int) crc.getValue() != sent) {
        throw mismatch(
            "at byte %d, checksum sent %08x, of the bytes %08x"
                .formatted(position + from, sent, (int) crc.getValue()));
      }
    }
  }

  private Trouble readTrouble(int length, IntBuffer checksum) throws PeerFault {
    if (length > BlockWire.MAX_REASON_BYTES) {
      throw mismatch("a trouble of " + length + " bytes");
    }
    ByteBuffer payload = ByteBuffer.allocate(length);
    connection.readFully(payload);
    verify(payload, length, checksum);
    try {
      return Trouble.ofFrame(payload.array());
    } catch (IllegalArgumentException e) {
      throw mismatch(String.valueOf(e.getMessage()));
    }
  }

  private PeerFault mismatch(String what) {
    return new PeerFault(PeerFault.Kind.CHECKSUM, "reply for block " + wanted.key() + ": " + what);
  }
}
