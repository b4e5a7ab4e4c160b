package io.blockring.demo;

import java.time.Duration;

/** What goes wrong with one request to the bucket. */
public sealed interface OriginFault {
  /** Nothing. */
  OriginFault NONE = new Delay(Duration.ZERO);

  /**
   * The bucket answers this status at once; 503 is what throttling looks like.
   *
   * @param code of the S3 error document, such as ExpiredToken; empty for no body
   */
  record Refuse(int status, String code) implements OriginFault {
    public Refuse(int status) {
      this(status, "");
    }
  }

  /** The answer starts later; it is right. */
  record Delay(Duration time) implements OriginFault {}

  /** No answer, ever; the connection stays open. */
  record Hang() implements OriginFault {}

  /**
   * The body comes at this rate; it is right.
   *
   * @param onFirstByte called just before its first byte leaves
   */
  record Slow(long bytesPerSecond, Runnable onFirstByte) implements OriginFault {}
}
