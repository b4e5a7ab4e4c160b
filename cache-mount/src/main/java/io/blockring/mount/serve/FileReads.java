package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Answers reads of open files. A sequential reader gets whole windows, and more of them are fetched
 * ahead; any other read fetches what it asks for and no more. Bytes go from the buffer they arrived
 * in to the kernel.
 */
record FileReads(Namespace cluster, Windows windows, long aheadBytes) {
  private record Piece(Window window, long offset, int count) {
    ByteBuffer bytes() {
      return window.bytes(offset, count);
    }
  }

  /** Answers with the bytes, fewer only at the end of the file. Waits through an interruption. */
  void read(OpenFile file, FuseRequest.Read asked, PendingRequest pending, ReadScope scope)
      throws ErrnoException, IOException {
    OpenObject object = file.object();
    int count = (int) Math.min(asked.size(), Math.max(0, object.size() - asked.offset()));
    if (count <= 0) {
      pending.answer(ByteBuffer.allocate(0));
      return;
    }
    long ahead = file.note(asked.offset(), count, aheadBytes);
    Retry retry = ErrnoException.pauses(scope);
    while (true) {
      try {
        answer(object, asked.offset(), count, ahead, pending, scope);
        return;
      } catch (ErrnoException e) {
        if (!e.isUnavailable() || pending.isAnswered() || !retry.pause(Duration.ZERO)) {
          throw e;
        }
        ahead = -1;
      }
    }
  }

  private void answer(
      OpenObject object,
      long offset,
      int count,
      long ahead,
      PendingRequest pending,
      ReadScope scope)
      throws ErrnoException, IOException {
    List<Piece> pieces = new ArrayList<>();
    try {
      collect(object, offset, count, ahead, pieces, scope);
      if (ahead > 0) {
        fetchAhead(object, offset + count, ahead, scope);
      }
      for (int i = 0; i < pieces.size(); i++) {
        pieces.set(i, arrived(object, pieces.get(i), scope));
      }
      pending.answer(pieces.stream().map(Piece::bytes).toArray(ByteBuffer[]::new));
      for (Piece piece : pieces) {
        if (piece.window().isTakenAfter(piece.count())) {
          windows.dropTaken(object, piece.window());
        }
      }
    } finally {
      pieces.forEach(piece -> piece.window().release());
    }
  }

  /** Finds or starts a held window for each part of the range. */
  private void collect(
      OpenObject object, long offset, int count, long ahead, List<Piece> pieces, ReadScope scope)
      throws ErrnoException {
    int size = Windows.bytes(Objects.requireNonNull(object.version()));
    long end = offset + count;
    for (long at = offset; at < end; ) {
      int part = (int) Math.min(end - at, size - at % size);
      Window window = windows.find(object, at, part);
      if (window == null && ahead >= 0) {
        window = windows.open(object, at, scope);
        if (!window.covers(at, part)) {
          window.release();
          window = null;
        }
      }
      if (window == null) {
        window = windows.alone(object, at, part, scope);
        pieces.add(new Piece(window, at, part));
        window.fetch(cluster, scope);
      } else {
        pieces.add(new Piece(window, at, part));
      }
      at += part;
    }
  }

  private void fetchAhead(OpenObject object, long from, long bytes, ReadScope scope) {
    int size = Windows.bytes(Objects.requireNonNull(object.version()));
    long end = Math.min(object.size(), from + bytes);
    for (long at = (from + size - 1) / size * size; at < end; at += size) {
      windows.ahead(object, at, at - from < size, scope);
    }
  }

  /** Waits for a piece; one that was fetched for others and failed is asked for once more. */
  private Piece arrived(OpenObject object, Piece piece, ReadScope scope) throws ErrnoException {
    try {
      piece.window().await(piece.offset(), piece.count(), scope);
      return piece;
    } catch (ErrnoException e) {
      windows.drop(object, piece.window());
      if (scope.isExpired()) {
        throw e;
      }
    }
    Window own = windows.alone(object, piece.offset(), piece.count(), scope);
    try {
      own.fetch(cluster, scope);
    } catch (ErrnoException e) {
      own.release();
      throw e;
    }
    piece.window().release();
    return new Piece(own, piece.offset(), piece.count());
  }

  /**
   * An open handle. It reads one version until it is closed, and notes whether its reads are
   * sequential.
   */
  static final class OpenFile {
    /** After this many sequential bytes, we expect the reader to read to the end. */
    private static final long RUN_BYTES = 1 << 20;

    private final OpenObject object;

    @GuardedBy("this")
    private long frontier;

    @GuardedBy("this")
    private long run;

    OpenFile(OpenObject object) {
      this.object = object;
    }

    OpenObject object() {
      return object;
    }

    /**
     * Notes a read. The kernel's own read-ahead sends several at once, in no strict order.
     *
     * @return how many bytes ahead of it are worth fetching; -1 when not even the rest of its
     *     window is
     */
    synchronized long note(long offset, int count, long maxAhead) {
      boolean isNear = Math.abs(offset - frontier) <= 2L * Windows.BYTES;
      run = isNear ? run + count : count;
      frontier = isNear ? Math.max(frontier, offset + count) : offset + count;
      return run < RUN_BYTES ? -1 : Math.min(maxAhead, run);
    }
  }
}
