package io.blockring.origin.remote;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.remote.OriginCalls.Answered;
import io.blockring.origin.remote.RangeCheck.Expected;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Moves a GET's bytes into the buffer of its one reader. A buffer for only a part gets its first
 * bytes at once; every other read fills its buffer. When a request breaks off or stalls, its call
 * may bring the rest.
 */
final class StreamBody implements Origin.Body {
  /** The bytes of a slow body wait no longer than this for each MiB of the buffer. */
  private static final long LINGER_NANOS = Duration.ofMillis(50).toNanos();

  private final OriginCalls.Get call;
  private final Expected whole;
  private final OriginCounters counters;
  private Answered<Download<Expected>> request;
  private int delivered;
  private boolean isClosed;

  StreamBody(OriginCalls.Get call, Answered<Download<Expected>> first, OriginCounters counters) {
    this.call = call;
    this.request = first;
    this.whole = first.answer().head();
    this.counters = counters;
  }

  @Override
  public ObjectMetadata metadata() {
    return whole.metadata();
  }

  @Override
  public int length() {
    return whole.length();
  }

  @Override
  public int read(ByteBuffer target) throws OriginException {
    if (!target.hasRemaining()) {
      throw new IllegalArgumentException("the buffer has no room");
    }
    while (delivered < length()) {
      if (isClosed) {
        throw new OriginException(Kind.UNAVAILABLE, call + ": the body was closed");
      }
      try {
        int count =
            receive(
                target.slice(
                    target.position(), Math.min(target.remaining(), length() - delivered)));
        target.position(target.position() + count);
        delivered += count;
        counters.bytes.add(count);
        if (delivered == length()) {
          end();
        }
        return count;
      } catch (IOException | RuntimeException e) {
        isClosed = true; // It stays so unless the call goes on.
        request = call.resume(broken(e), delivered);
        isClosed = false;
      }
    }
    return -1;
  }

  private int receive(ByteBuffer room) throws IOException {
    Download.Source source = request.answer().source();
    long stall = call.stallNanos(metadata());
    boolean isEager = delivered == 0 && room.remaining() < length();
    long linger =
        Math.min(call.leftNanos(), LINGER_NANOS * Math.clamp(room.remaining() >> 20, 1, 4));
    int count = isEager || call.leftNanos() <= 0 ? 0 : source.read(room, false, linger);
    if (count == 0 && call.leftNanos() > 0) {
      count = source.read(room, true, Math.min(stall, call.leftNanos()));
    }
    if (count < 0) {
      throw new IOException("the body ended early");
    } else if (count == 0 && call.leftNanos() > 0) {
      call.stalled();
      throw new IOException("no byte came for " + TimeUnit.NANOSECONDS.toMillis(stall) + " ms");
    } else if (count == 0) {
      if (delivered > 0 && call.hasTakenLong()) {
        request.permit().trickled(); // The body shares its link with too many others.
      }
      throw new IOException("the deadline passed");
    }
    return count;
  }

  /** Ends the request after its last byte, unless more follows than was announced. */
  void end() throws OriginException {
    try (Download<Expected> answer = request.answer()) {
      long nanos = Math.min(call.stallNanos(metadata()), call.leftNanos());
      if (answer.source().read(ByteBuffer.allocate(1), true, nanos) > 0) {
        request.permit().failed(Kind.BROKEN);
        throw new OriginException(
            Kind.BROKEN, "%s: more than the %d bytes of the range".formatted(call, length()));
      }
    } catch (IOException e) {
      // All bytes are here, so only the connection is lost.
    }
    request.permit().succeeded();
    call.succeeded();
  }

  private OriginException broken(Exception cause) {
    String text =
        "%s: broke off after %d of %d bytes: %s"
            .formatted(call, delivered, length(), HostNetwork.whyNoAnswer(cause));
    OriginException failure =
        cause.getCause() instanceof OriginException known
            ? known
            : new OriginException(Kind.UNAVAILABLE, text, cause);
    request.answer().close();
    request.permit().failed(failure.kind());
    return failure;
  }

  @Override
  public void close() {
    isClosed = true;
    request.answer().close();
    request.permit().abandoned();
  }
}
