package io.blockring.client.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Off-heap segments of one size, allocated when first needed. Safe for many threads. */
final class SegmentPool {
  private final int segmentBytes;
  private final int segments;

  @GuardedBy("this")
  private final Deque<ByteBuffer> free = new ArrayDeque<>();

  @GuardedBy("this")
  private int everUsed;

  SegmentPool(long totalBytes, int segmentBytes) {
    this.segmentBytes = segmentBytes;
    this.segments = (int) Math.min(Integer.MAX_VALUE / 2, totalBytes / segmentBytes);
  }

  int segments() {
    return segments;
  }

  /** Returns a free segment with one reference, or null when all are in use. */
  synchronized @Nullable Segment take() {
    if (!free.isEmpty()) {
      return new Segment(free.pop());
    }
    if (everUsed == segments) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocateDirect(segmentBytes);
    everUsed++;
    return new Segment(bytes);
  }

  private synchronized void giveBack(ByteBuffer bytes) {
    free.push(bytes);
  }

  /** Bytes that go back to the pool when their last reference is released. */
  final class Segment {
    private final ByteBuffer bytes;
    private final AtomicInteger references = new AtomicInteger(1);

    private Segment(ByteBuffer bytes) {
      this.bytes = bytes;
    }

    /** False when the last reference was released: the bytes may be another block's by now. */
    boolean hold() {
      return references.getAndUpdate(count -> count > 0 ? count + 1 : count) > 0;
    }

    void release() {
      if (references.decrementAndGet() == 0) {
        giveBack(bytes);
      }
    }

    /** Returns a view of the segment, which is valid only while a reference is held. */
    ByteBuffer bytes(int offset, int count) {
      return bytes.slice(offset, count);
    }
  }
}
