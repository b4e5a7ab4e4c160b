package io.blockring.store.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EvictionTest {
  private static final int ENTRIES = 500;

  private final long[] held = new long[ENTRIES];
  private final Map<Long, Integer> entries = new HashMap<>();
  private final Eviction eviction =
      new Eviction(ENTRIES, 1, List.of(Eviction.Share.UNLIMITED), 0, entry -> held[entry]);

  EvictionTest() {
    eviction.growTo(ENTRIES);
  }

  private static long fingerprint(long block) {
    return block * 0x9E3779B97F4A7C15L;
  }

  private boolean isHit(long block) {
    long fingerprint = fingerprint(block);
    Integer found = entries.get(fingerprint);
    if (found != null) {
      eviction.use(found);
      return true;
    }
    int entry = entries.size();
    if (entry == ENTRIES) {
      entry = eviction.victim(0, false, 1, any -> true);
      eviction.remove(entry, 1);
      entries.remove(held[entry]);
    }
    held[entry] = fingerprint;
    entries.put(fingerprint, entry);
    eviction.add(entry, 0, false, 1);
    eviction.use(entry);
    return false;
  }

  /** Hit ratio of the last of this many reads. */
  private double hitRatio(int reads, int last, IntUnaryOperator block) {
    int hits = 0;
    for (int i = 0; i < reads; i++) {
      boolean isHit = isHit(block.applyAsInt(i));
      hits += isHit && i >= reads - last ? 1 : 0;
    }
    return (double) hits / last;
  }

  @Test
  void loop_ten_times_the_store_hits_nearly_what_is_possible() {
    assertThat(hitRatio(100_000, 50_000, i -> i % 5000)).isBetween(0.085, 0.1);
  }

  @Test
  void use_that_moves_on_is_followed_as_by_lru() {
    SplittableRandom random = new SplittableRandom(2);
    // A window of 300 blocks that moves on by one in every ten reads: LRU hits 9 of 10.
    assertThat(hitRatio(100_000, 50_000, i -> i / 10 + random.nextInt(300))).isGreaterThan(0.85);
  }

  @Test
  @Tag("long")
  void follows_when_a_loop_gives_way_to_moving_use_and_back() {
    SplittableRandom random = new SplittableRandom(3);
    assertThat(hitRatio(100_000, 50_000, i -> i % 5000)).isGreaterThan(0.085);
    assertThat(hitRatio(200_000, 50_000, i -> 10_000 + i / 10 + random.nextInt(300)))
        .isGreaterThan(0.85);
    assertThat(hitRatio(300_000, 50_000, i -> 1_000_000 + i % 5000)).isGreaterThan(0.085);
  }

  @Test
  void a_new_file_stays_for_its_second_read_after_a_hot_file_and_a_scan() {
    hitRatio(600, 1, i -> i % 100);
    hitRatio(3 * ENTRIES, 1, i -> 1_000 + i);
    assertThat(hitRatio(200, 100, i -> 10_000 + i % 100)).isEqualTo(1);
  }

  @Test
  void block_read_in_small_ranges_was_used_once() {
    for (int i = 0; i < ENTRIES; i++) {
      isHit(i);
    }
    // One newcomer is read in a thousand ranges; a scan follows. Had each range been a use, it
    // would outlive blocks that are read again and again.
    for (int range = 0; range < 1000; range++) {
      isHit(1_000_000);
    }
    for (int lap = 0; lap < 5; lap++) {
      for (int i = 0; i < 2000; i++) {
        isHit(i % 100);
        isHit(2_000_000 + lap * 2000 + i);
      }
    }
    assertThat(entries.containsKey(fingerprint(1_000_000))).isFalse();
  }

  @Test
  void a_large_store_finds_the_policy_for_a_loop_from_a_sample() {
    UseCounts counts = new UseCounts(16_000);
    PolicyChoice choice = new PolicyChoice(16_000, counts);
    long[] blocks = new SplittableRandom(1).longs(40_000).toArray();
    for (int loop : new int[] {10_000, 40_000}) {
      for (int i = 0; i < 4 * loop; i++) {
        counts.add(blocks[i % loop]);
        choice.after(blocks[i % loop]);
      }
      assertThat(choice.after(0).windowPercent()).isEqualTo(loop < 16_000 ? 100 : 1);
    }
  }
}
