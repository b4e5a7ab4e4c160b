package io.blockring.client.peer;

import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** Sinks for tests. */
final class Sinks {
  private Sinks() {}

  /** Keeps what was committed; gives room of at most {@code roomBytes}, direct or not. */
  static final class Collecting implements ByteSink {
    private final int roomBytes;
    private final ByteBuffer room;
    private final ByteArrayOutputStream committed = new ByteArrayOutputStream();
    final Map<Integer, Integer> checksums = new HashMap<>();
    TierName deepest = TierName.MEMORY;
    int failAfterBytes = Integer.MAX_VALUE;

    Collecting(int roomBytes, boolean isDirect) {
      this.roomBytes = roomBytes;
      this.room = isDirect ? ByteBuffer.allocateDirect(roomBytes) : ByteBuffer.allocate(roomBytes);
    }

    @Override
    public ByteBuffer claim(int maxBytes) {
      return room.clear().limit(Math.min(maxBytes, roomBytes));
    }

    @Override
    public void commit(int bytes, TierName tier) throws IOException {
      if (committed.size() + bytes > failAfterBytes) {
        throw new IOException("the reader is gone");
      }
      byte[] copy = new byte[bytes];
      room.get(0, copy);
      committed.writeBytes(copy);
      deepest = deepest.deeper(tier);
    }

    @Override
    public void noteChecksums(int firstCell, int[] verified) {
      for (int i = 0; i < verified.length; i++) {
        checksums.put(firstCell + i, verified[i]);
      }
    }

    byte[] bytes() {
      return committed.toByteArray();
    }
  }
}
