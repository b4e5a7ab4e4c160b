package io.blockring.client.peer;

import org.jspecify.annotations.Nullable;

/**
 * Every way a block port says no. Status and label travel together and must agree, so that no
 * single flipped bit turns one into another.
 */
public enum Refusal {
  MALFORMED(400, "malformed", "Bad Request"),
  /** A verified reply was asked for a range that is not of whole cells. */
  MISALIGNED(400, "misaligned", "Bad Request"),
  /** The connection began without a token handshake. */
  UNAUTHORISED(401, "unauthorised", "Unauthorized"),
  /** A reader sent a request that only members may send. */
  FORBIDDEN(403, "forbidden", "Forbidden"),
  ABSENT(404, "absent", "Not Found"),
  /** The label keeps the word of version 0.2, because its nodes and clients read it. */
  UNKNOWN_VOLUME(404, "unknown-mount", "Not Found"),
  UNKNOWN_PATH(404, "unknown-path", "Not Found"),
  METHOD(405, "method", "Method Not Allowed"),
  HEAD_TIMEOUT(408, "head-timeout", "Request Timeout"),
  /** The bucket no longer has this version. */
  CHANGED(412, "changed", "Precondition Failed"),
  OUT_OF_RANGE(416, "out-of-range", "Range Not Satisfiable"),
  /** A port without credentials is not known by the name in {@code Host}. */
  BAD_HOST(421, "bad-host", "Misdirected Request"),
  /** The bucket was asked and did not deliver; {@link BlockWire#ORIGIN} says how. */
  ORIGIN_TROUBLE(424, "origin-trouble", "Failed Dependency"),
  HEAD_TOO_LARGE(431, "head-too-large", "Request Header Fields Too Large"),
  FAILED(502, "failed", "Bad Gateway"),
  BUSY(503, "busy", "Service Unavailable"),
  /**
   * Ends a filling reply: the reader lags behind the end of the fill and gets the rest from the
   * extent when it asks again.
   */
  LAGGED(503, "lagged", "Service Unavailable"),
  DEADLINE(504, "deadline", "Gateway Timeout"),
  HTTP_VERSION(505, "http-version", "HTTP Version Not Supported");

  private final int status;
  private final String label;
  private final String phrase;

  Refusal(int status, String label, String phrase) {
    this.status = status;
    this.label = label;
    this.phrase = phrase;
  }

  public int status() {
    return status;
  }

  /** Returns the value of the header {@link BlockWire#REASON}. */
  public String label() {
    return label;
  }

  /** Returns the text that follows the status in the status line. */
  public String phrase() {
    return phrase;
  }

  /** Returns the refusal with this {@link #label}, or null if there is none. */
  public static @Nullable Refusal of(@Nullable String label) {
    for (Refusal refusal : values()) {
      if (refusal.label.equals(label)) {
        return refusal;
      }
    }
    return null;
  }
}
