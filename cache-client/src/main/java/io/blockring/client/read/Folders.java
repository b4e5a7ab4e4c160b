package io.blockring.client.read;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The names of a volume, as a file system asks for them. The metadata cache answers, so no answer
 * is older than the freshness of its path, except in an outage. Safe for many threads.
 *
 * <p>A <i>name</i> is a key, or the prefix of a folder with its slash. A method with a scope may
 * block until the scope's deadline. The others only look at this process's copies of pages.
 */
public interface Folders {
  /**
   * What is known of one name.
   *
   * @param entry null when the name does not exist
   * @param valid how much longer the answer is fresh; zero if it holds only for this question
   */
  record Found(ListPage.@Nullable Entry entry, Duration valid) {}

  /**
   * A part of a folder's listing.
   *
   * @param valid how much longer the listing is fresh; zero if it holds only for this question
   */
  record Listing(ListPage page, Duration valid) {}

  /**
   * Whether a write can end an answer about this volume before its time. No other cache may keep
   * such an answer, because it would not hear of the write. Call this after the question.
   */
  boolean showsWrites(VolumeInfo volume);

  /** Returns the fresh answer for a name; null when the cluster has to be asked. */
  @Nullable Found findNonBlocking(VolumeInfo volume, String name);

  /**
   * Returns what the cluster knows of a name, however old that is, and never asks the origin. The
   * answer is fresh only if its {@code valid} is positive. The names around it come into the
   * copies.
   *
   * @return null when the name is unknown
   */
  @Nullable Found findKnown(VolumeInfo volume, String name, ReadScope scope) throws ReadException;

  /** Returns the fresh answer for a name. It costs one request to the origin at most. */
  Found find(VolumeInfo volume, String name, ReadScope scope) throws ReadException;

  /** Returns the current version of a key; null when {@link Namespace#open} has to be called. */
  @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key);

  /**
   * Returns the next names of a folder: about 1,000, but at least one unless they are the last.
   *
   * @param folder empty, or ending with a slash
   * @param startAfter empty for the first part
   */
  Listing listFolder(VolumeInfo volume, String folder, String startAfter, ReadScope scope)
      throws ReadException;

  /**
   * Returns up to {@code count} of the names that follow a name in its folder, as far as the copies
   * have them. They may be out of date, so they serve only to read ahead.
   */
  List<ListPage.Entry> following(VolumeInfo volume, String name, int count);
}
