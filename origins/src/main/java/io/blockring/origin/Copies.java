package io.blockring.origin;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A bucket as the home of copies: objects that say of themselves which version of another origin's
 * object they are. Every answer is compared with that mark before a byte is given out, so an object
 * that is no copy, or a copy of another version, counts as missing. Calls block, and each gives up
 * at its deadline, as an {@link Origin}'s do.
 */
public interface Copies extends AutoCloseable {

  /**
   * Reads bytes of the copy of one version, in one request.
   *
   * @param wanted the source's metadata, with an identity
   * @throws OriginException of kind NOT_FOUND when there is no object, CHANGED when the object is
   *     not a copy of this version
   */
  Origin.Body getRange(
      String key, ObjectMetadata wanted, long offset, int length, long deadlineNanos)
      throws OriginException;

  /**
   * The metadata of the version of which the object is a copy, as its source gave it.
   *
   * @return null when there is no object, or one that is no copy or not whole
   * @throws OriginException NOT_FOUND for a refused name: a store may take all its parts in vain
   */
  @Nullable ObjectMetadata head(String key, long deadlineNanos) throws OriginException;

  /** One page of names, see {@link Origin#list}. Some may not be copies. */
  ListPage list(String startAfter, int maxKeys, long deadlineNanos) throws OriginException;

  /** The bytes of a copy, in parts of one size. All but the last have at least 5 MiB. */
  interface Parts {
    /** Returns the part at an offset in a new array. All earlier parts are stored by then. */
    byte[] read(long offset) throws IOException, OriginException, InterruptedException;
  }

  /**
   * Stores a copy over whatever is there. The bucket checks each part, and nobody sees the copy
   * before it is whole.
   *
   * @param timeout of each request
   */
  void store(String key, ObjectMetadata source, Parts parts, Duration timeout)
      throws IOException, OriginException, InterruptedException;

  @Override
  void close();
}
