package io.blockring.client.peer;

import io.blockring.client.read.Answer;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Refusal} with its details, as the block port sends it: in the head of a reply, or in the
 * frame that ends a filling reply early.
 *
 * @param message what happened, for people, with values and limits
 * @param retryAfter zero when the peer names no time
 * @param origin null unless the refusal is {@link Refusal#ORIGIN_TROUBLE}
 */
public record Trouble(Refusal refusal, String message, Duration retryAfter, @Nullable Kind origin) {

  public Trouble {
    if ((origin != null) != (refusal == Refusal.ORIGIN_TROUBLE)) {
      throw new IllegalArgumentException(refusal + " with an origin's kind of trouble: " + origin);
    }
  }

  public Trouble(Refusal refusal, String message) {
    this(refusal, message, Duration.ZERO, null);
  }

  /**
   * The wire form of a source's refusal.
   *
   * @throws IllegalArgumentException when the answer is complete
   */
  public static Trouble of(Answer no) {
    return switch (no) {
      case Answer.Complete complete ->
          throw new IllegalArgumentException("a complete answer is no trouble");
      case Answer.Absent(String reason) -> new Trouble(Refusal.ABSENT, reason);
      case Answer.Failed(String reason) -> new Trouble(Refusal.FAILED, reason);
      case Answer.Changed(String reason) -> new Trouble(Refusal.CHANGED, reason);
      case Answer.Busy(String reason, Duration retryAfter) ->
          new Trouble(Refusal.BUSY, reason, retryAfter, null);
      case Answer.OriginTrouble(OriginException.Kind kind, String reason, Duration retryAfter) ->
          new Trouble(Refusal.ORIGIN_TROUBLE, reason, retryAfter, kind);
    };
  }

  /** The answer that the reader gets. */
  Answer toAnswer(PeerAddress peer) {
    String reason = peer + ": " + message;
    return switch (refusal) {
      case ABSENT, UNKNOWN_VOLUME -> new Answer.Absent(reason);
      case CHANGED -> new Answer.Changed(reason);
      case BUSY -> new Answer.Busy(reason, retryAfter);
      case ORIGIN_TROUBLE ->
          new Answer.OriginTrouble(
              origin == null ? OriginException.Kind.UNAVAILABLE : origin, reason, retryAfter);
      default -> new Answer.Failed(peer + " said " + refusal.label() + ": " + message);
    };
  }

  /** The payload of a frame, with the message cut so that it has at most this many bytes. */
  public byte[] toFrame(int maxBytes) {
    String text =
        "%s %s %s\n%s"
            .formatted(
                refusal.label(), origin == null ? "-" : origin, retryAfter.toMillis(), message);
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return bytes.length <= maxBytes ? bytes : Arrays.copyOf(bytes, maxBytes);
  }

  /**
   * Reads what {@link #toFrame} wrote.
   *
   * @throws IllegalArgumentException if the payload has another form
   */
  static Trouble ofFrame(byte[] payload) {
    String text = new String(payload, StandardCharsets.UTF_8);
    int lineEnd = text.indexOf('\n');
    String[] words = text.substring(0, Math.max(0, lineEnd)).split(" ", -1);
    Refusal refusal = Refusal.of(words[0]);
    if (refusal == null || words.length != 3 || !HttpHead.isDigits(words[2])) {
      throw new IllegalArgumentException("not a trouble: '" + text + "'");
    }
    return new Trouble(
        refusal,
        text.substring(lineEnd + 1),
        Duration.ofMillis(Long.parseLong(words[2])),
        words[1].equals("-") ? null : OriginException.Kind.valueOf(words[1]));
  }
}
