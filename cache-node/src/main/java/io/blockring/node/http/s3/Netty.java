package io.blockring.node.http.s3;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.TooLongFrameException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.buffer.BufferInternal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/** The few things that Vert.x's public API cannot do, done with the Netty below it. */
final class Netty {

  private Netty() {}

  /**
   * A buffer for one write, over the memory itself. The memory belongs to the write until its
   * future completes.
   */
  static Buffer wrap(ByteBuffer memory) {
    return BufferInternal.buffer(Unpooled.wrappedBuffer(memory));
  }

  /** A date as HTTP's headers have it, in whole seconds: {@code Wed, 21 Oct 2026 07:28:00 GMT}. */
  static String date(long epochMillis) {
    return DateFormatter.format(new Date(epochMillis));
  }

  /** Reads what {@link #date} wrote, or HTTP's older forms; null when it is none of them. */
  static @Nullable Instant parseDate(@Nullable String header) {
    Date date =
        header == null
            ? null
            : header.length() > 64
                ? null
                : DateFormatter.parseHttpDate(header); // Netty throws beyond 64.
    return date == null ? null : date.toInstant();
  }

  /** Whether a request was not read because its line or its headers are too long. */
  static boolean isTooLong(HttpServerRequest request) {
    return request.decoderResult().cause() instanceof TooLongFrameException;
  }
}
