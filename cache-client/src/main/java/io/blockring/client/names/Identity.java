package io.blockring.client.names;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes two contents of one key: the bucket's version id, else its strong ETag, else size
 * and modification time. A key without one is read through and never stored.
 *
 * @param value as the origin gave it; an ETag keeps its quotes
 */
public record Identity(Kind kind, String value) {

  /**
   * The age, by the bucket's clock, from which an object has a weak identity. Modification times
   * have whole seconds, so a younger object can be overwritten without a sign.
   */
  public static final Duration SETTLED = Duration.ofSeconds(10);

  /** Where an identity comes from, strongest first. */
  public enum Kind {
    VERSION_ID('v'),
    ETAG('e'),
    /**
     * The id that a node gave to the write, followed by the strong ETag. Two contents can have one
     * MD5, and so one ETag (ADR 0055). A listing does not show the id.
     */
    WRITE('r'),
    /** Size, modification time and the weak ETag, if any. A bucket cannot be asked for it. */
    WEAK('w'),
    FILE('f'),

    /**
     * The hash that the origin states, in hex, then {@code @} and a scope. Keys share their blocks
     * only if both are equal, so a false hash harms nothing outside its scope.
     */
    CONTENT('c');

    private final char letter;

    Kind(char letter) {
      this.letter = letter;
    }
  }

  public Identity {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("an identity cannot be empty");
    }
    if (kind == Kind.ETAG && value.startsWith("W/")) {
      throw new IllegalArgumentException("a weak ETag is not an identity: " + value);
    }
  }

  /** Whether this is a hash of the bytes. */
  public boolean isContent() {
    return kind == Kind.CONTENT;
  }

  /** Returns the hash of a {@link Kind#CONTENT} identity, without its scope. */
  public String hash() {
    return value.split("@", 2)[0];
  }

  /**
   * Whether a mirror's copy has these bytes. Its hash was verified, so its scope does not count.
   */
  public boolean matchesCopy(@Nullable Identity copy) {
    return equals(copy)
        || (copy != null && isContent() && copy.isContent() && hash().equals(copy.hash()));
  }

  /** Returns the identity that a strong ETag is; null for a weak or an empty one. */
  public static @Nullable Identity ofEtag(String etag) {
    return etag.startsWith("\"") ? new Identity(Kind.ETAG, etag) : null;
  }

  /**
   * Returns the identity of an object with a strong ETag, which has its quotes.
   *
   * @param writeId empty when no node has written the object
   */
  public static Identity ofWrite(String writeId, String etag) {
    return new Identity(writeId.isEmpty() ? Kind.ETAG : Kind.WRITE, writeId + etag);
  }

  /** Reads what {@link #toString} wrote. */
  public static Identity parse(String text) {
    if (text.length() > 2 && text.charAt(1) == ':') {
      for (Kind kind : Kind.values()) {
        if (kind.letter == text.charAt(0)) {
          return new Identity(kind, text.substring(2));
        }
      }
    }
    throw new IllegalArgumentException("not an identity: '" + text + "'");
  }

  /** The kind's letter, a colon, the value: {@code e:"9b2cf5"}. */
  @Override
  public String toString() {
    return kind.letter + ":" + value;
  }
}
