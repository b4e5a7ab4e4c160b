package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Takes the bytes of one range, in order. A source claims room, puts bytes there (straight from a
 * socket where it can), verifies them, and only then commits: what is not committed never happened.
 * One thread at a time.
 */
public interface ByteSink {

  /**
   * Room for the next bytes: a buffer whose {@code remaining()} is between 1 and {@code maxBytes}.
   * Belongs to the sink and may be written until the next call on it. Claiming twice without a
   * commit gives the same room again.
   */
  ByteBuffer claim(int maxBytes) throws IOException;

  /**
   * Delivers the first {@code bytes} of the room last claimed. They came from {@code tier}. May
   * block while the reader is slow.
   *
   * @throws IOException when the reader is gone; sources pass it on
   */
  void commit(int bytes, TierName tier) throws IOException;

  /**
   * Delivers the rest of a buffer of verified bytes. The sink may send straight from the buffer,
   * and does not use the buffer after it has returned.
   */
  default void write(ByteBuffer source, TierName tier) throws IOException {
    while (source.hasRemaining()) {
      commit(move(source, claim(source.remaining())), tier);
    }
  }

  /**
   * Delivers bytes of a stored block, as far as they are in the page cache and are right. A sink
   * that has a socket needs no copy for that. A wrapper passes the call on, unless it must see the
   * bytes.
   *
   * @return how many bytes were delivered; the caller loads the rest
   */
  default int transfer(StoredBytes block, BlockRange range, TierName tier) throws IOException {
    int done = 0;
    while (done < range.length()) {
      ByteBuffer room = claim(Math.min(range.length() - done, StoredBytes.PIECE_BYTES));
      int count = room.remaining();
      try {
        if (!block.readNonBlocking(range.offset() + done, room.slice(), true)) {
          break;
        }
      } catch (IOException e) {
        break; // The load meets the same fault, and reports it.
      }
      commit(count, tier);
      done += count;
    }
    return done;
  }

  /**
   * Returns how many more bytes the reader has promised to take, which may be fetched ahead. They
   * may reach beyond the current read. A wrapper passes the call on.
   */
  default long promised() {
    return 0;
  }

  /** Gives the CRC32Cs of verified cells to a sink that would otherwise compute them again. */
  default void noteChecksums(int firstCell, int[] checksums) {}

  /** Fills the rest of a buffer; it never refuses bytes. */
  record IntoBuffer(ByteBuffer target) implements ByteSink {
    @Override
    public ByteBuffer claim(int maxBytes) {
      return target.slice(target.position(), Math.min(maxBytes, target.remaining()));
    }

    @Override
    public void commit(int bytes, TierName tier) {
      target.position(target.position() + bytes);
    }
  }

  /** Moves as many bytes as fit, and returns how many. */
  static int move(ByteBuffer source, ByteBuffer target) {
    int moved = Math.min(source.remaining(), target.remaining());
    target.put(target.position(), source, source.position(), moved);
    target.position(target.position() + moved);
    source.position(source.position() + moved);
    return moved;
  }
}
