package io.blockring.store;

import static io.blockring.client.names.Digest.mix;

import io.blockring.client.names.BlockKey;
import java.util.Arrays;
import java.util.function.IntToLongFunction;

/**
 * Finds blocks by fingerprint: 64 bits that stand for a block's key in memory and in the index. The
 * whole key is in the block's header and is compared before a byte is used, so a clash costs a
 * miss.
 *
 * <p>This is an open-addressing table with 4 bytes a place, of which 62 to 70 % are taken. A place
 * holds only a reference, from which the caller's function gives the fingerprint. The table is
 * split into shards that grow separately, so that growing never stalls a look-up for long.
 *
 * <p>Only the holder of the disk's lock changes the map. It may call {@link #find} as it likes, and
 * every other thread must hold the monitor of {@link #lockOf}.
 */
final class FingerprintMap {

  private static final int SHARD_BITS = 10;
  private static final int FIRST_PLACES = 4;

  private final IntToLongFunction fingerprints;
  private final int[][] shards = new int[1 << SHARD_BITS][];
  private final int[] sizes = new int[1 << SHARD_BITS];
  private final Object[] locks = new Object[1 << SHARD_BITS];

  FingerprintMap(IntToLongFunction fingerprints) {
    this.fingerprints = fingerprints;
    Arrays.setAll(shards, _ -> new int[FIRST_PLACES]);
    Arrays.setAll(locks, _ -> new Object());
  }

  /**
   * Makes room for this many fingerprints before an index is read. Growing step by step would visit
   * every fingerprint five times, all over the memory. Call {@link #trim} afterwards.
   */
  void expect(long count) {
    // Shards differ in size a little.
    long each = (count >>> SHARD_BITS) * 10 / 7;
    int places = (int) Math.min(Integer.MAX_VALUE / 2, each + each / 32 + FIRST_PLACES);
    Arrays.setAll(shards, _ -> new int[places]);
  }

  /** Releases the room that {@link #expect} reserved and that stayed empty. */
  void trim() {
    for (int i = 0; i < shards.length; i++) {
      if (sizes[i] < shards[i].length / 2) {
        resize(i, sizes[i] + sizes[i] / 2 + FIRST_PLACES);
      }
    }
  }

  /** The fingerprint of a key. */
  static long of(BlockKey key) {
    return mix(key.version().high() ^ mix(key.version().low() + key.index() * 0x9E3779B97F4A7C15L));
  }

  /** Returns the lock of a shard. While it is held, the shard's references keep their meaning. */
  Object lockOf(long fingerprint) {
    return locks[shard(fingerprint)];
  }

  /** Returns the reference under this fingerprint, or 0 when there is none. */
  int find(long fingerprint) {
    int[] places = shards[shard(fingerprint)];
    int at = home(fingerprint, places.length);
    while (places[at] != 0) {
      if (fingerprints.applyAsLong(places[at]) == fingerprint) {
        return places[at];
      }
      at = next(at, places.length);
    }
    return 0;
  }

  /** Adds a reference, not 0, under a fingerprint that is not there yet. */
  void put(long fingerprint, int reference) {
    int shard = shard(fingerprint);
    int places = shards[shard].length;
    synchronized (locks[shard]) {
      if (++sizes[shard] > places * 7L / 10) {
        resize(shard, places + Math.max(FIRST_PLACES, places / 8));
      }
      place(shards[shard], fingerprint, reference);
    }
  }

  /** Removes a fingerprint. It must be present, and its reference must still resolve to it. */
  void remove(long fingerprint) {
    int shard = shard(fingerprint);
    int[] places = shards[shard];
    int hole = home(fingerprint, places.length);
    while (fingerprints.applyAsLong(places[hole]) != fingerprint) {
      hole = next(hole, places.length);
    }
    sizes[shard]--;
    synchronized (locks[shard]) {
      // Whatever probed past the hole moves up into it, so that no tombstones are needed.
      for (int at = next(hole, places.length); places[at] != 0; at = next(at, places.length)) {
        int home = home(fingerprints.applyAsLong(places[at]), places.length);
        if (distance(home, at, places.length) >= distance(hole, at, places.length)) {
          places[hole] = places[at];
          hole = at;
        }
      }
      places[hole] = 0;
    }
  }

  private void resize(int shard, int places) {
    int[] resized = new int[places];
    for (int reference : shards[shard]) {
      if (reference != 0) {
        place(resized, fingerprints.applyAsLong(reference), reference);
      }
    }
    shards[shard] = resized;
  }

  private static void place(int[] places, long fingerprint, int reference) {
    int at = home(fingerprint, places.length);
    while (places[at] != 0) {
      at = next(at, places.length);
    }
    places[at] = reference;
  }

  private static int shard(long fingerprint) {
    return (int) (fingerprint >>> (Long.SIZE - SHARD_BITS));
  }

  private static int home(long fingerprint, int places) {
    return (int) (((fingerprint & 0xFFFFFFFFL) * places) >>> Integer.SIZE);
  }

  private static int next(int at, int places) {
    return at + 1 == places ? 0 : at + 1;
  }

  private static int distance(int from, int to, int places) {
    return to >= from ? to - from : to - from + places;
  }
}
