package io.blockring.origin;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The place whose bytes are cached, such as a bucket or a directory. Calls block and are made on
 * virtual threads; each gives up at its deadline. Implementations hold their own connections and
 * bound how many requests run at once; a throttled origin is asked less (AIMD), a caller then waits
 * or gets {@link OriginException.Kind#THROTTLED}.
 *
 * <p>Keys are relative to the volume: an implementation adds and removes its prefix.
 */
public interface Origin extends AutoCloseable {
  /** The health probe reads this key. The expected answer is that it does not exist. */
  String PROBE_KEY = ".blockring-probe";

  /** How long an origin may take to answer a write: copying a large object takes minutes. */
  Duration WRITE_TIMEOUT = Duration.ofMinutes(10);

  /**
   * Returns this origin for the traffic class and the holder of a scope. Only a budgeted origin
   * tells them apart.
   */
  default Origin askedFor(ReadScope scope) {
    return this;
  }

  /**
   * Asks for an object's metadata without its bytes.
   *
   * @param deadlineNanos on {@link System#nanoTime}'s clock, here and below
   */
  ObjectMetadata head(String key, long deadlineNanos) throws OriginException;

  /**
   * Reads the first {@code maxBytes} of whatever version is current, in one request that also
   * returns its metadata. An empty object has an empty body.
   */
  Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException;

  /**
   * Reads bytes of one exact version ({@code If-Match}, or the bucket's version id). Status,
   * content range, length and identity of the answer are checked before the first byte is given
   * out. Readers name the version, so an origin that keeps old versions must give none of a key
   * that is deleted.
   *
   * @throws OriginException of kind {@link OriginException.Kind#CHANGED} when the version is not
   *     there any more, or the key is deleted
   */
  Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException;

  /** Returns one page of names in key order (UTF-8 byte order). */
  ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException;

  /**
   * Whether a page without a delimiter costs one request, wherever it starts and however many
   * folders it crosses.
   */
  default boolean listsTreesCheaply() {
    return false;
  }

  /**
   * The MD5 of the current object, if the origin knows it. S3 keeps it as the ETag of an object
   * that was uploaded in one piece and is not encrypted with a customer's key.
   *
   * @return in hex; empty when the origin has none
   */
  default String md5(String key, long deadlineNanos) throws OriginException {
    return "";
  }

  /**
   * The checksum that the origin keeps of all bytes of one version. Costs a request.
   *
   * @return null when the origin keeps none, or the version is not current any more
   */
  default @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    return null;
  }

  /** Returns this origin's writes; null when it takes none. */
  default @Nullable OriginWriter writer() {
    return null;
  }

  /**
   * Returns this origin, or the one that it wraps, as a provider's own type; null if it has another
   * kind. Only code that speaks the origin's own protocol needs this.
   */
  default <T> @Nullable T unwrap(Class<T> type) {
    return type.isInstance(this) ? type.cast(this) : null;
  }

  @Override
  void close();

  /** Refuses a {@code maxBytes} or {@code maxKeys} that asks for nothing. */
  static void requirePositive(String name, int value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + ": " + value + " is less than 1");
    }
  }

  /** Refuses a range that is empty or does not lie within the object. */
  static void requireRange(String key, long size, long offset, int length) {
    if (offset < 0 || length < 1 || offset > size - length) {
      throw new IllegalArgumentException(
          "bytes " + offset + "+" + length + " are not in " + key + " of " + size + " bytes");
    }
  }

  /** A response's bytes as they arrive. Close it always; closing early drops the connection. */
  interface Body extends AutoCloseable {
    /** Describes the whole version. After getRange, only its identity and size are certain. */
    ObjectMetadata metadata();

    /** How many bytes this body has when it is whole. */
    int length();

    /**
     * Puts the next bytes into the buffer.
     *
     * @return how many, at least 1; -1 after the last
     * @throws OriginException when the body ends early, stalls beyond the deadline, or its identity
     *     is not the asked one
     */
    int read(ByteBuffer target) throws OriginException;

    /** Does what {@link #read} does, for bytes that are in a buffer. */
    static int move(ByteBuffer source, ByteBuffer target) {
      int count = ByteSink.move(source, target);
      return count == 0 ? -1 : count;
    }

    @Override
    void close();
  }

  /** A body that is in memory, and has nothing to close. */
  record MemoryBody(ObjectMetadata metadata, int length, ByteBuffer bytes) implements Body {
    /** Creates the body of an empty object. */
    public MemoryBody(ObjectMetadata metadata) {
      this(metadata, 0, ByteBuffer.allocate(0));
    }

    @Override
    public int read(ByteBuffer target) {
      return Body.move(bytes, target);
    }

    @Override
    public void close() {}
  }
}
