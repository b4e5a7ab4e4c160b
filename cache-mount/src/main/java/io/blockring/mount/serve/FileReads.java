package io.blockring.mount.serve;

import io.blockring.client.flow.Retry;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Answers reads of open files. A sequential reader gets whole windows, and those that {@link
 * ReadAhead} calls near; any other read fetches what it asks for and no more. Bytes go from the
 * buffer they arrived in to the kernel.
 */
record FileReads(Namespace cluster, Windows windows) {
  private record Piece(Window window, long offset, int count) {
    ByteBuffer bytes() {
      return window.bytes(offset, count);
    }
  }

  /**
   * Answers with the bytes. Waits through an interruption.
   *
   * @param nearEnd the end of the bytes that are worth fetching; 0 when not even the rest of the
   *     read's window is
   */
  void read(
      OpenObject object,
      long offset,
      int count,
      long nearEnd,
      PendingRequest pending,
      ReadScope scope)
      throws ErrnoException {
    Retry retry = ErrnoException.pauses(scope);
    while (true) {
      try {
        if (answer(object, offset, count, nearEnd, pending, scope)) {
          return;
        }
      } catch (ErrnoException e) {
        if (!e.isUnavailable() || pending.isAnswered() || !retry.pause(Duration.ZERO)) {
          throw e;
        }
      }
      nearEnd = 0;
    }
  }

  /** Returns false when a shared window has failed. Its error may not hold for this reader. */
  private boolean answer(
      OpenObject object,
      long offset,
      int count,
      long nearEnd,
      PendingRequest pending,
      ReadScope scope)
      throws ErrnoException {
    List<Piece> pieces = new ArrayList<>();
    try {
      collect(object, offset, count, nearEnd > 0, pieces, scope);
      fetchNear(object, offset + count, nearEnd, scope);
      for (Piece piece : pieces) {
        if (!piece.window().await(piece.offset(), piece.count(), scope)) {
          windows.drop(object, piece.window());
          if (scope.isExpired()) {
            throw piece.window().failure();
          }
          return false;
        }
      }
      pending.answer(pieces.stream().map(Piece::bytes).toArray(ByteBuffer[]::new));
      for (Piece piece : pieces) {
        if (piece.window().isTakenAfter(piece.count())) {
          windows.dropTaken(object, piece.window());
        }
      }
      return true;
    } finally {
      pieces.forEach(piece -> piece.window().release());
    }
  }

  /** Holds a window for each part of the range. One exact read fills the gap between them. */
  private void collect(
      OpenObject object,
      long offset,
      int count,
      boolean isSequential,
      List<Piece> pieces,
      ReadScope scope)
      throws ErrnoException {
    int size = Windows.bytes(object);
    long end = offset + count;
    long gap = end;
    long gapEnd = end;
    for (long at = offset; at < end; ) {
      int part = (int) Math.min(end - at, size - at % size);
      boolean isInGap = gap < at && at + part < end; // Only the last part may follow the gap.
      Window window = isInGap ? null : windows.find(object, at, part, isSequential, scope);
      if (window != null) {
        pieces.add(new Piece(window, at, part));
      } else {
        gap = Math.min(gap, at);
        gapEnd = at + part;
      }
      at += part;
    }
    if (gap < end) {
      int length = (int) (gapEnd - gap);
      Piece exact = new Piece(windows.exact(object, gap, length, scope), gap, length);
      pieces.add(pieces.size() - (gapEnd < end ? 1 : 0), exact);
      exact.window().fetch(cluster, scope);
    }
  }

  private void fetchNear(OpenObject object, long from, long nearEnd, ReadScope scope) {
    int size = Windows.bytes(object);
    long end = Math.min(object.size(), nearEnd);
    for (long at = (from + size - 1) / size * size; at < end; at += size) {
      windows.ahead(object, at, at - from < size, scope);
    }
  }
}
