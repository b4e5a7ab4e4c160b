package io.blockring.client.read;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The objects of all volumes. The S3 port, the admin API, the FUSE mount and applications read
 * through it. Calls block; make them on virtual threads. Safe for many threads.
 */
public interface Namespace extends ReadAhead.Owners {

  /** What an open is for. */
  enum Intent {
    /** Bytes will be read: a cold key costs one GET of its first block. */
    READ,
    /** Only metadata: a cold key costs one HEAD. */
    STAT,
    /**
     * Bytes will be read by a program that cannot open the key again. If the cluster lacks some of
     * them, the origin confirms that it still has the version.
     */
    BIND
  }

  /** All volumes, by name. */
  List<VolumeInfo> volumes();

  /**
   * A volume by name.
   *
   * @return null when no volume is called that
   */
  @Nullable VolumeInfo volume(String name);

  /** Returns the error for an unknown volume, which names those there are. */
  default ReadException noSuchVolume(String name) {
    List<String> known = volumes().stream().map(VolumeInfo::name).toList();
    return new ReadException(
        ReadException.Kind.NOT_FOUND, "no volume is called '" + name + "'; there are " + known);
  }

  /**
   * Asks the metadata cache which version is current. All reads of the result answer from that one
   * version.
   *
   * @throws ReadException of kind NOT_FOUND, DENIED, THROTTLED, UNAVAILABLE or BUSY
   */
  OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException;

  /** Like {@link #open} for metadata; a node asks the bucket, however fresh its knowledge is. */
  default OpenObject openAnew(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    return open(volume, key, Intent.STAT, scope);
  }

  /** Opens anew what the bucket has just listed, unless the known version is the listed one. */
  default OpenObject openListed(
      VolumeInfo volume, String key, Predicate<OpenObject> isListed, ReadScope scope)
      throws ReadException {
    try {
      OpenObject known = open(volume, key, Intent.STAT, scope);
      if (isListed.test(known)) {
        return known;
      }
    } catch (ReadException e) {
      if (e.kind() != ReadException.Kind.NOT_FOUND) {
        throw e;
      }
    }
    return openAnew(volume, key, scope);
  }

  /**
   * Delivers {@code length} bytes from {@code offset} to the sink, in order, verified. Each commit
   * names its tier. When it throws, what was committed is right and of this version, and the rest
   * is missing.
   *
   * @return the deepest tier that was needed
   * @throws ReadException of kind CHANGED, DENIED, THROTTLED, UNAVAILABLE or BUSY
   * @throws IOException only what the sink throws
   */
  TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException;

  /** Returns one page of names in UTF-8 byte order. */
  ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope) throws ReadException;
}
