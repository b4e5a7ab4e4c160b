package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.client.names.VolumeId;
import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.StoreSettings.DiskSettings;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Blocks whose every eight bytes say which block they are of and where in it they belong. */
final class TestBlocks {
  static final int EXTENT_BYTES = 4 << 20;

  static final int SMALL_LIMIT = EXTENT_BYTES / 4;

  static final VolumeId VOLUME = VolumeId.of("test", "", EXTENT_BYTES, "etag");

  /** Its blocks are compressed where that pays. */
  static final VolumeId PACKING_VOLUME = VolumeId.of("packing", "", EXTENT_BYTES, "etag");

  static final Map<VolumeId, VolumeKeeping> VOLUMES =
      Map.of(PACKING_VOLUME, VolumeKeeping.DEFAULT.withCompression(VolumeKeeping.Compression.LZ4));

  private static final int FIRST_PACKED_INDEX = 100;

  /** How often each word of a block that compresses is there: it shrinks to a third or less. */
  private static final int REPEATED = 8;

  private TestBlocks() {}

  static BlockKey key(int number) {
    return new BlockKey(Digest.of("test", Integer.toString(number / 3)), number % 3);
  }

  /** Returns the key of a block whose bytes compress, in a volume that compresses. */
  static BlockKey packedKey(int number) {
    return new BlockKey(key(number).version(), FIRST_PACKED_INDEX + number % 3);
  }

  /** Every second one compresses. */
  static BlockKey anyKey(int number) {
    return number % 2 == 0 ? key(number) : packedKey(number);
  }

  static boolean isPacked(BlockKey key) {
    return key.index() >= FIRST_PACKED_INDEX;
  }

  static VolumeId volume(BlockKey key) {
    return isPacked(key) ? PACKING_VOLUME : VOLUME;
  }

  static long placementHash(BlockKey key) {
    return Digest.mix(FingerprintMap.of(key));
  }

  static ByteBuffer bytes(BlockKey key, int length) {
    ByteBuffer bytes = ByteBuffer.allocateDirect((length + 7) / 8 * 8);
    long seed = FingerprintMap.of(key);
    int repeated = isPacked(key) ? REPEATED : 1;
    long[] words = new long[bytes.capacity() / 8];
    for (int i = 0; i < words.length; i++) {
      words[i] = Digest.mix(seed + i / repeated);
    }
    bytes.asLongBuffer().put(words);
    return bytes.limit(length);
  }

  static boolean put(BlockStore store, BlockKey key, int length) {
    return put(store, key, bytes(key, length));
  }

  static boolean put(BlockStore store, BlockKey key, ByteBuffer bytes) {
    Reservation reservation =
        store.reserve(key, volume(key), placementHash(key), bytes.remaining());
    return reservation != null && commit(reservation, bytes);
  }

  static boolean commit(Reservation reservation, ByteBuffer block) {
    try (reservation) {
      return reservation.commit(block).get(60, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  static Reservation reserve(BlockStore store, BlockKey key, int length) {
    return Objects.requireNonNull(
        store.reserve(key, volume(key), placementHash(key), length), "not admitted");
  }

  static BlockLease lease(BlockStore store, BlockKey key) {
    return Objects.requireNonNull(store.lease(key), "not there");
  }

  /** All bytes of a block; null when it is not there, or was and is damaged. */
  static @Nullable ByteBuffer read(BlockStore store, BlockKey key) {
    try (BlockLease lease = store.lease(key)) {
      if (lease == null) {
        return null;
      }
      ByteBuffer read = ByteBuffer.allocateDirect(lease.length());
      lease.readVerified(0, read);
      return read.flip();
    } catch (IOException e) {
      return null;
    }
  }

  static DiskSettings disk(Path path, int extents) {
    long room = extents * (EXTENT_BYTES + 8192L);
    long bytes = room + Math.max(1 << 20, room / 31); // The index takes a 32nd.
    return new DiskSettings(path, _ -> bytes, 0);
  }

  /** Flushes only when asked to. */
  static StoreSettings settings(DiskSettings... disks) {
    return settings(0.25, disks);
  }

  static StoreSettings settings(double localCopies, DiskSettings... disks) {
    return new StoreSettings(
        List.of(disks),
        2,
        2,
        64L << 20,
        Duration.ofHours(1),
        1L << 40,
        Duration.ofSeconds(60),
        Duration.ofSeconds(10),
        localCopies,
        VOLUMES);
  }

  static Place small(int extent, int offset, int length) {
    return new Place(extent, offset, length, true, Place.Encoding.PLAIN);
  }

  static Place packed(int extent, int offset, int length) {
    return new Place(extent, offset, length, true, Place.Encoding.LZ4);
  }

  static IndexRecord added(long fingerprint, Place place) {
    return new IndexRecord(
        place.isSmall() ? IndexRecord.Kind.SMALL : IndexRecord.Kind.LARGE,
        fingerprint,
        place,
        0,
        0,
        false,
        0,
        0);
  }

  /** What the file system has allocated for a directory. */
  static long allocatedBytes(Path directory) throws IOException {
    Process du = new ProcessBuilder("du", "-s", "-B1", directory.toString()).start();
    try (BufferedReader lines = du.inputReader()) {
      return Long.parseLong(lines.readLine().replaceFirst("\\s.*", ""));
    }
  }

  /** Makes everything written so far durable now, not within the next interval. */
  static void flush(SsdBlockStore store) {
    store.disks.forEach(disk -> disk.upkeep.tend());
  }
}
