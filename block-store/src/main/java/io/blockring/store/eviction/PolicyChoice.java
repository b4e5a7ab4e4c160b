package io.blockring.store.eviction;

import io.blockring.store.eviction.SegmentedOrder.Policy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the policy that would have had the most recent hits, by running all of them on a sample of
 * the fingerprints in stores that are smaller by the same ratio (miniature simulation: Waldspurger,
 * Saemundsson, Ahmad and Park, USENIX ATC 2017). About 0.6 MiB whatever the size of the store.
 */
final class PolicyChoice {
  private static final int MAX_SHADOW = 1024;

  /** Hits count half after this many uses per entry of a shadow. */
  private static final int HALF_LIFE = 60;

  private static final int MIN_ENTRIES = 20;

  /** Another policy must lead by this factor, so that equally good policies do not alternate. */
  private static final double LEAD = 1.01;

  private static final int SAMPLE_BITS = 24;

  private final List<Shadow> shadows;
  private final double[] scores;
  private final long sampled;
  private final double decay;
  private int best;

  PolicyChoice(int entries, UseCounts counts) {
    int size = Math.min(entries, MAX_SHADOW);
    this.shadows = Policy.ALL.stream().map(policy -> new Shadow(size, policy, counts)).toList();
    this.scores = new double[shadows.size()];
    this.sampled = ((long) size << SAMPLE_BITS) / entries;
    this.decay = Math.pow(0.5, 1.0 / (HALF_LIFE * Math.max(size, MIN_ENTRIES)));
  }

  /** Counts a use of this fingerprint, and returns the policy to follow from now on. */
  Policy after(long fingerprint) {
    if ((fingerprint * 0x9E37_79B9_7F4A_7C15L) >>> (Long.SIZE - SAMPLE_BITS) < sampled) {
      for (int i = 0; i < scores.length; i++) {
        scores[i] = scores[i] * decay + (shadows.get(i).isHit(fingerprint) ? 1 : 0);
      }
      choose();
    }
    return Policy.ALL.get(best);
  }

  private void choose() {
    int leader = best;
    for (int i = 0; i < scores.length; i++) {
      if (scores[i] > scores[leader] * (leader == best ? LEAD : 1)) {
        leader = i;
      }
    }
    best = leader;
  }

  /** Which blocks a small store would hold had it always followed one policy. Holds no bytes. */
  static final class Shadow {
    private final SegmentedOrder order;
    private final long[] fingerprints;
    private final Map<Long, Integer> entries = new HashMap<>();

    Shadow(int size, Policy policy, UseCounts counts) {
      this.fingerprints = new long[size];
      this.order = new SegmentedOrder(new Links(size), entry -> fingerprints[entry], counts);
      order.follow(policy);
    }

    /** Uses a block, and adds it if it is missing. Returns whether it was there. */
    boolean isHit(long fingerprint) {
      Integer held = entries.get(fingerprint);
      if (held != null) {
        order.use(held);
        return true;
      }
      int entry = entries.size() < fingerprints.length ? entries.size() : evict();
      fingerprints[entry] = fingerprint;
      entries.put(fingerprint, entry);
      order.add(entry);
      return false;
    }

    private int evict() {
      int entry = order.victim(any -> true);
      order.remove(entry);
      entries.remove(fingerprints[entry]);
      return entry;
    }
  }
}
