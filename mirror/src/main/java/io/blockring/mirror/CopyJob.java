package io.blockring.mirror;

import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.Version;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.origin.ContentHash;
import io.blockring.origin.Copies;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Copies objects. It reads a version through the cluster, part by part, and stores it with that
 * version's mark. Every copy is verified: the bucket checks each part, the whole is compared with
 * the source's hash or MD5 if there is one, and the mark is read back.
 *
 * @param onBytes receives the size of each stored part
 */
record CopyJob(
    Replicator.Source source,
    Copies own,
    TokenBucket rate,
    Duration callTimeout,
    LongConsumer onBytes) {
  private static final int PART = 8 << 20;
  private static final int MAX_PARTS = 10_000;

  /** Each worker keeps two parts in memory. An object that needs larger parts is not copied. */
  private static final long MAX_PART_BYTES = 64L << 20;

  /**
   * Copies the listed version of a key or a later one, unless the mirror's bucket has it.
   *
   * @return the number of bytes that were stored; 0 when there was nothing to do
   */
  long copy(ListPage.Entry listed)
      throws ReadException, OriginException, InterruptedException, IOException {
    String key = listed.name();
    Predicate<OpenObject> isListed =
        one -> BucketDiff.isListed(listed, one.size(), one.etag(), one.lastModifiedEpochMillis());
    // This fetches no bytes. They come block by block, from the nearest tier that has them.
    OpenObject object = source.cluster().openListed(source.volume(), key, isListed, scope());
    Version version = object.version();
    if (version == null) {
      throw new IOException(
          key + ": the source gives no strong identity, so no copy can be recognised");
    }
    ObjectMetadata wanted =
        new ObjectMetadata(
            version.identity(),
            version.size(),
            object.lastModifiedEpochMillis(),
            object.etag(),
            object.contentType());
    // The mark's times may differ from the listing's although it is this very version.
    if (wanted.equals(own.head(key, deadline()))) {
      return 0;
    }
    try {
      store(key, object, wanted);
    } catch (IllegalArgumentException e) {
      throw new IOException(key + ": " + e.getMessage());
    }
    ObjectMetadata stored = own.head(key, deadline());
    if (stored == null || !version.identity().matchesCopy(stored.identity())) {
      throw new IOException(key + ": the mirror's bucket does not show the copy it has just taken");
    }
    return version.size();
  }

  private void store(String key, OpenObject object, ObjectMetadata wanted)
      throws OriginException, InterruptedException, IOException {
    MessageDigest md5 = Digest.algorithm("MD5");
    ContentHash hash = ContentHash.begin(Objects.requireNonNull(object.version()));
    Consumer<ByteBuffer> sum = hash == null ? md5::update : hash::add;
    int partBytes = partBytes(key, wanted.size());
    Copies.Parts parts =
        at -> {
          onBytes.accept(Math.min(at, partBytes));
          byte[] part = read(object, at, (int) Math.min(partBytes, wanted.size() - at));
          sum.accept(ByteBuffer.wrap(part));
          if (at + part.length == wanted.size()) {
            requireRight(key, wanted, md5, hash);
          }
          return part;
        };
    own.store(key, wanted, parts, callTimeout);
    onBytes.accept((wanted.size() - 1) % partBytes + 1); // The last part.
  }

  private byte[] read(OpenObject object, long offset, int length)
      throws InterruptedException, IOException {
    rate.await(length);
    ByteBuffer part = ByteBuffer.allocate(length);
    try {
      if (length > 0) {
        source.cluster().read(object, offset, length, new ByteSink.IntoBuffer(part), scope());
      }
      return part.array();
    } catch (ReadException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Compares with the hash that names the version. Without one it compares with the source's MD5,
   * unless that belongs to a version that was written since.
   */
  private void requireRight(
      String key, ObjectMetadata wanted, MessageDigest md5, @Nullable ContentHash hash)
      throws OriginException, IOException {
    String difference = hash == null ? null : hash.difference();
    if (difference != null) {
      throw new IOException(key + ": " + difference);
    }
    String vouched = source.origin().md5(key, deadline());
    String found = HexFormat.of().formatHex(md5.digest());
    boolean isOfThis = !vouched.isEmpty() && wanted.etag().contains(vouched);
    if (isOfThis && !vouched.equals(found)) {
      throw new IOException(
          key + ": the bytes read have MD5 " + found + ", the source says " + vouched);
    }
  }

  /** Returns the smallest part size, in whole MiB from 8, that keeps within S3's limit on parts. */
  private static int partBytes(String key, long size) throws IOException {
    if (size > MAX_PART_BYTES * MAX_PARTS) {
      throw new IOException(
          "%s: %d bytes are more than %d parts of %d bytes, it is not copied"
              .formatted(key, size, MAX_PARTS, MAX_PART_BYTES));
    }
    long least = Math.ceilDiv(size, MAX_PARTS);
    return (int) Math.max(PART, Math.ceilDiv(least, 1 << 20) << 20);
  }

  private ReadScope scope() {
    return ReadScope.of(TrafficClass.MIRROR, callTimeout);
  }

  private long deadline() {
    return System.nanoTime() + callTimeout.toNanos();
  }
}
