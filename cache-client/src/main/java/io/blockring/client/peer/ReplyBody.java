package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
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
  private final Delivery delivery;
  private final BlockRange cells;
  private final TierName tier;
  private final PeerCounters counters;
  private final CRC32C crc = new CRC32C();
  private int[] checksums = new int[0];
  private int heartbeatsLeft;

  ReplyBody(
      PeerConnection connection,
      Delivery delivery,
      BlockRange cells,
      TierName tier,
      PeerCounters counters) {
    this.counters = counters;
    this.connection = connection;
    this.delivery = delivery;
    this.cells = cells;
    this.tier = tier;
  }

  /** Reads the resident form: the checksums of all cells, then their bytes. */
  void takeResident() throws PeerFault, IOException {
    checksums = readChecksums(Blocks.cells(cells.length()));
    int end = cells.offset() + cells.length();
    for (int position = cells.offset(); position < end; ) {
      position = takeSome(position, end);
    }
  }

  /** Reads some cells, and returns the position after them. */
  private int takeSome(int position, int end) throws PeerFault, IOException {
    if (position == delivery.next()) {
      int wholeCells = wholeCellsFrom(position, end);
      if (wholeCells > 0) {
        ByteBuffer room = delivery.claim(wholeCells);
        int fitting = fitting(room.remaining(), wholeCells);
        if (fitting > 0) {
          takeStraight(room.slice(room.position(), fitting), position);
          return position + fitting;
        }
      }
    }
    return takeOverScratch(position, end);
  }

  private void takeStraight(ByteBuffer room, int position) throws PeerFault, IOException {
    connection.readFully(room);
    verify(room.flip(), position);
    delivery.commit(room.limit(), tier);
  }

  private int takeOverScratch(int position, int end) throws PeerFault, IOException {
    ByteBuffer scratch = connection.scratch(Math.min(Blocks.CELL_BYTES, end - position));
    connection.readFully(scratch);
    verify(scratch.flip(), position);
    delivery.copy(scratch, position, tier);
    return position + scratch.limit();
  }

  /** Returns the length of the cells from here on that are wanted whole, up to one chunk. */
  private int wholeCellsFrom(int position, int end) {
    int wanted = Math.min(delivery.end() - position, CHUNK_BYTES);
    return position + wanted == end ? wanted : wanted / Blocks.CELL_BYTES * Blocks.CELL_BYTES;
  }

  private static int fitting(int room, int wholeCells) {
    return room >= wholeCells ? wholeCells : room / Blocks.CELL_BYTES * Blocks.CELL_BYTES;
  }

  /** Compares every cell of these bytes with its checksum; their position stays at 0. */
  private void verify(ByteBuffer bytes, int position) throws PeerFault {
    int length = bytes.limit();
    for (int from = 0; from < length; from += Blocks.CELL_BYTES) {
      bytes.limit(Math.min(length, from + Blocks.CELL_BYTES)).position(from);
      crc.reset();
      crc.update(bytes);
      int cell = (position - cells.offset() + from) / Blocks.CELL_BYTES;
      if ((int) crc.getValue() != checksums[cell]) {
        throw new PeerFault(
            PeerFault.Kind.CHECKSUM,
            "cell at byte %d of block %s: checksum sent %08x, of the bytes %08x"
                .formatted(position + from, cells.key(), checksums[cell], (int) crc.getValue()));
      }
    }
    bytes.limit(length).position(0);
  }

  private int[] readChecksums(int count) throws PeerFault {
    int[] read = new int[count];
    int perRead = PeerConnection.SCRATCH_BYTES / Integer.BYTES;
    for (int done = 0; done < count; ) {
      int some = Math.min(perRead, count - done);
      ByteBuffer scratch = connection.scratch(some * Integer.BYTES);
      connection.readFully(scratch);
      scratch.flip().asIntBuffer().get(read, done, some);
      done += some;
    }
    return read;
  }

  /**
   * Reads the filling form: data frames and empty frames, or a frame that says why no more will
   * come.
   *
   * @return null when all bytes came
   */
  @Nullable Trouble takeFilling(int heartbeats) throws PeerFault, IOException {
    heartbeatsLeft = heartbeats;
    int end = cells.offset() + cells.length();
    for (int position = cells.offset(); position < end; ) {
      int length = nextFrame(Math.min(BlockWire.LARGE_FRAME_BYTES, end - position));
      if (length < 0) {
        return readTrouble(length & ~BlockWire.TROUBLE_FLAG);
      }
      heartbeatsLeft -= BlockWire.framesOver(end - position, length);
      if (heartbeatsLeft < 0) {
        throw mismatch("more frames than were announced");
      }
      takeFrame(position, length);
      position += length;
    }
    while (heartbeatsLeft > 0) {
      takeHeartbeat(connection.readInt());
    }
    return null;
  }

  /**
   * Skips empty frames, and returns the length of the next other frame. Its checksum is read next.
   */
  private int nextFrame(int most) throws PeerFault {
    while (true) {
      int length = connection.readInt();
      if (length > most) {
        throw mismatch("a frame of " + length + " bytes that cannot be next");
      }
      if (length != 0) {
        return length;
      }
      takeHeartbeat(length);
    }
  }

  private void takeHeartbeat(int length) throws PeerFault {
    if (length != 0 || heartbeatsLeft == 0 || connection.readInt() != 0) {
      throw mismatch("a frame of " + length + " bytes that cannot be next");
    }
    heartbeatsLeft--;
    counters.keepAlives.increment();
  }

  private void takeFrame(int position, int length) throws PeerFault, IOException {
    int checksum = connection.readInt();
    boolean isWantedWhole = position == delivery.next() && position + length <= delivery.end();
    ByteBuffer room = isWantedWhole ? delivery.claim(length) : null;
    if (room != null && room.remaining() >= length) {
      ByteBuffer frame = room.slice(room.position(), length);
      readAndVerify(frame, checksum, position);
      delivery.commit(length, tier);
    } else {
      ByteBuffer scratch = connection.scratch(length);
      readAndVerify(scratch, checksum, position);
      delivery.copy(scratch, position, tier);
    }
  }

  private void readAndVerify(ByteBuffer frame, int checksum, int position) throws PeerFault {
    connection.readFullyAndNextHead(frame);
    verify(frame.flip(), checksum, () -> "frame at byte " + position);
    frame.rewind();
  }

  private Trouble readTrouble(int length) throws PeerFault {
    int checksum = connection.readInt();
    if (length > BlockWire.MAX_REASON_BYTES) {
      throw mismatch("a trouble of " + length + " bytes");
    }
    ByteBuffer payload = ByteBuffer.allocate(length);
    connection.readFully(payload);
    verify(payload.flip(), checksum, () -> "trouble");
    try {
      return Trouble.ofFrame(payload.array());
    } catch (IllegalArgumentException e) {
      throw mismatch(String.valueOf(e.getMessage()));
    }
  }

  private void verify(ByteBuffer bytes, int checksum, Supplier<String> what) throws PeerFault {
    crc.reset();
    crc.update(bytes);
    if ((int) crc.getValue() != checksum) {
      throw mismatch(
          "%s with checksum %08x, its bytes have %08x"
              .formatted(what.get(), checksum, (int) crc.getValue()));
    }
  }

  private PeerFault mismatch(String what) {
    return new PeerFault(
        PeerFault.Kind.CHECKSUM, "filling reply for block " + cells.key() + ": " + what);
  }
}
