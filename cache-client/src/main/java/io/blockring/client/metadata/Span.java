package io.blockring.client.metadata;

/**
 * When a request to the origin was sent and answered, in microseconds since 1970. The answer was
 * true at some moment between the two.
 */
public record Span(long sent, long answered) {
  public static final Span NEVER = new Span(0, 0);

  /**
   * The time of a listing that cannot name all keys. It is never fresh, and every fact is newer. So
   * it shows the known names. In an outage, it proves the absence of what the registry cannot have.
   */
  public static final Span PARTIAL = new Span(1, 1);

  /** An owner replaces this with the moment at which it takes the evidence. */
  public static final Span ON_ARRIVAL = new Span(Long.MAX_VALUE, Long.MAX_VALUE);

  /**
   * Copies keep their times unless their sender's clock is further ahead than this, so that both
   * owners have equal pages.
   */
  public static final long SKEW_MICROS = 100_000;

  public boolean isNever() {
    return sent == 0;
  }
}
