package io.blockring.client.peer;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Every way a block port says no. Status and label travel together and must agree, so that no
 * single flipped bit turns one into another.
 */
public enum Refusal {
  MALFORMED(400, "malformed"),
  /** A verified reply was asked for a range that is not of whole cells. */
  MISALIGNED(400, "misaligned"),
  /** The connection began without a token handshake. */
  UNAUTHORISED(401, "unauthorised"),
  /** A reader sent a request that only members may send. */
  FORBIDDEN(403, "forbidden"),
  ABSENT(404, "absent"),
  /** The label keeps the word of version 0.2, because its nodes and clients read it. */
  UNKNOWN_VOLUME(404, "unknown-mount"),
  UNKNOWN_PATH(404, "unknown-path"),
  METHOD(405, "method"),
  HEAD_TIMEOUT(408, "head-timeout"),
  /** The bucket no longer has this version. */
  CHANGED(412, "changed"),
  OUT_OF_RANGE(416, "out-of-range"),
  /** A port without credentials is not known by the name in {@code Host}. */
  BAD_HOST(421, "bad-host"),
  /** The bucket was asked and did not deliver; {@link BlockWire#ORIGIN} says how. */
  ORIGIN_TROUBLE(424, "origin-trouble"),
  HEAD_TOO_LARGE(431, "head-too-large"),
  FAILED(502, "failed"),
  BUSY(503, "busy"),
  /**
   * Ends a filling reply: the reader lags behind the end of the fill and gets the rest from the
   * extent when it asks again.
   */
  LAGGED(503, "lagged"),
  DEADLINE(504, "deadline"),
  HTTP_VERSION(505, "http-version");

  private final int status;
  private final String label;

  Refusal(int status, String label) {
    this.status = status;
    this.label = label;
  }

  public int status() {
    return status;
  }

  /** Returns the value of the header {@link BlockWire#REASON}. */
  public String label() {
    return label;
  }

  /** Returns the refusal with this {@link #label}, or null if there is none. */
  public static @Nullable Refusal of(@Nullable String label) {
    return Stream.of(values()).filter(one -> one.label.equals(label)).findFirst().orElse(null);
  }
}
