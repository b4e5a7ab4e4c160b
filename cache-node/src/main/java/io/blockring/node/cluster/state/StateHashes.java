package io.blockring.node.cluster.state;

import io.blockring.client.names.Digest;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;

/**
 * The hashes of a cluster state: a Merkle tree of one level. A record's key names one of 256
 * buckets, and a bucket's hash is the sum of the hashes of its stamps. So two nodes find where they
 * differ without naming all their records, and a change costs one addition. Immutable.
 */
final class StateHashes {
  static final int BUCKETS = 256;
  static final StateHashes EMPTY = new StateHashes(new long[BUCKETS]);

  /** A message has a hash for about this many records. A stamp is as long as six hashes. */
  private static final int RECORDS_PER_HASH = 8;

  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private final long[] sums;
  private final String fingerprint;

  private StateHashes(long[] sums) {
    this.sums = sums;
    this.fingerprint = HexFormat.of().toHexDigits(fold(1)[0]);
  }

  /** Returns the hashes after these records have left and those have come. */
  StateHashes with(Collection<StateRecord> removed, Collection<StateRecord> added) {
    long[] next = sums.clone();
    removed.forEach(record -> next[bucketOf(record.key())] -= hash(record));
    added.forEach(record -> next[bucketOf(record.key())] += hash(record));
    return new StateHashes(next);
  }

  String fingerprint() {
    return fingerprint;
  }

  /** Returns the hashes for a message. A state with few records adds several buckets up. */
  List<Long> forMessage(int records) {
    int count = Integer.highestOneBit(Math.clamp(records / RECORDS_PER_HASH, 1, BUCKETS));
    return Arrays.stream(fold(count)).boxed().toList();
  }

  /**
   * Returns the buckets in which a peer may differ.
   *
   * @param theirs the peer's {@link #forMessage}. All buckets differ from a list of another shape
   */
  BitSet differingFrom(List<Long> theirs) {
    BitSet differing = allBuckets();
    if (Integer.bitCount(theirs.size()) == 1 && theirs.size() <= BUCKETS) {
      long[] own = fold(theirs.size());
      for (int bucket = 0; bucket < BUCKETS; bucket++) {
        differing.set(bucket, own[bucket % own.length] != theirs.get(bucket % own.length));
      }
    }
    return differing;
  }

  static BitSet allBuckets() {
    BitSet all = new BitSet(BUCKETS);
    all.set(0, BUCKETS);
    return all;
  }

  private long[] fold(int count) {
    long[] folded = new long[count];
    for (int bucket = 0; bucket < BUCKETS; bucket++) {
      folded[bucket % count] += sums[bucket];
    }
    return folded;
  }

  /** The language defines the hash of a string, so all nodes find the same bucket. */
  static int bucketOf(RecordKey key) {
    return (int) mix(31L * key.kind().hashCode() + key.id().hashCode()) & (BUCKETS - 1);
  }

  private static long hash(StateRecord record) {
    long hash = mix(record.version());
    for (String text : List.of(record.key().kind(), record.key().id(), record.author())) {
      hash = mix(hash + text.length());
      for (int i = 0; i < text.length(); i++) {
        hash = mix(hash + text.charAt(i));
      }
    }
    return hash;
  }

  /** This is a step of SplitMix64 (Steele, Lea and Flood, 2014). */
  static long mix(long value) {
    return Digest.mix(value + GOLDEN);
  }
}
