package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Digest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DirectReadsTest {
  private static final int BLOCKS = 1000;

  private long nanos;
  private final DirectReads reads = new DirectReads(() -> nanos);

  private boolean isDirectAfter(long seconds, int block) {
    nanos += Duration.ofSeconds(seconds).toNanos();
    return reads.admit(Digest.mix(block), Place.large(block, 1 << 20), 0);
  }

  @Test
  void the_third_read_of_a_block_brings_it_into_the_page_cache() {
    assertThat(isDirectAfter(0, 1)).isTrue();
    assertThat(isDirectAfter(10, 1)).isTrue();
    assertThat(isDirectAfter(10, 1)).isFalse();
    assertThat(isDirectAfter(0, 2)).as("another block").isTrue();
    for (int epoch = 1; epoch <= 8; epoch++) {
      assertThat(isDirectAfter(10, 1)).as("the page cache has lost it again").isEqualTo(epoch < 8);
    }
  }

  @Test
  void a_brief_crowd_sends_others_through_the_page_cache_only_briefly() {
    for (int block = 21; block <= 28; block++) {
      assertThat(isDirectAfter(0, block)).isTrue();
      assertThat(isDirectAfter(0, block)).isEqualTo(block < 28);
    }
    assertThat(isDirectAfter(3, 2)).isFalse();
    assertThat(isDirectAfter(1, 3)).isTrue();
  }

  @Test
  void a_crowd_that_stays_shares_the_page_cache_and_leaves_it_within_a_minute() {
    int blocks = 30_000;
    assertThat(directReadsOfCrowd(0, blocks)).isBetween(16, blocks / 100);
    assertThat(isDirectAfter(60, blocks)).isTrue();

    nanos += Duration.ofSeconds(10).toNanos();
    directReadsOfCrowd(blocks + 1, 100);
    assertThat(isDirectAfter(4, 0)).as("the next crowd was brief").isTrue();
  }

  @Test
  void ranks_that_drift_seconds_apart_are_still_a_crowd() {
    int blocks = 12_000;
    Set<Integer> pageCache = new HashSet<>();
    int deviceReads = 0;
    for (int first = 0; first < blocks; first++) {
      nanos += Duration.ofMillis(10).toNanos();
      int lag = Math.min(first / 2, 500);
      for (int block : List.of(first, first - lag)) {
        if (!pageCache.contains(block)) {
          deviceReads++;
          if (!isDirectAfter(0, block)) {
            pageCache.add(block);
          }
        }
      }
    }
    assertThat(deviceReads).isLessThan(blocks * 5 / 4);
  }

  /** Three ranks read each block, and a hundred blocks in a second. */
  private int directReadsOfCrowd(int first, int blocks) {
    int direct = 0;
    for (int block = first; block < first + blocks; block++) {
      nanos += Duration.ofMillis(10).toNanos();
      for (int rank = 0; rank < 3 && isDirectAfter(0, block); rank++) {
        direct++;
      }
    }
    return direct;
  }

  @Test
  void one_reader_of_large_parts_is_no_crowd_and_two_are() {
    for (int reader = 1; reader <= 2; reader++) {
      for (int block = 0; block < 20; block++) {
        Place place = Place.large(block, 4 << 20);
        assertThat(DirectReads.isWorthIt(place, 1 << 20)).isTrue();
        assertThat(DirectReads.isWorthIt(place, 1 << 19)).isFalse();
        for (int offset = 8192; offset < 3 << 20; offset += 1 << 20) {
          boolean isDirect = reads.admit(Digest.mix(block), place, offset);
          assertThat(reader == 1 ? isDirect : block < 3 || !isDirect).isTrue();
        }
      }
    }
  }

  @Test
  void a_small_file_that_many_read_is_no_crowd() {
    Place small = TestBlocks.small(1, 0, 100_000);
    for (int read = 0; read < 30; read++) {
      assertThat(reads.admit(7, small, 0)).isEqualTo(read % 8 != 2);
    }
    assertThat(isDirectAfter(0, 2)).isTrue();
  }

  @Test
  void epochs_that_the_page_cache_loses_put_few_blocks_into_it() {
    for (int epoch = 1; epoch <= 20; epoch++) {
      Set<Integer> pageCache = new HashSet<>();
      readEpoch(pageCache, epoch);
      assertThat(pageCache).as("epoch %d", epoch).hasSizeLessThan(BLOCKS / 8);
    }
  }

  @Test
  void epochs_that_the_page_cache_keeps_are_in_it_after_the_third() {
    Set<Integer> pageCache = new HashSet<>();
    for (int epoch = 1; epoch <= 3; epoch++) {
      readEpoch(pageCache, epoch);
    }
    assertThat(pageCache).hasSize(BLOCKS);
  }

  @Test
  void blocks_that_skipped_their_try_get_another_when_memory_is_free() {
    Set<Integer> pageCache = new HashSet<>();
    for (int epoch = 1; epoch <= 11; epoch++) {
      readEpoch(epoch <= 3 ? new HashSet<>() : pageCache, epoch);
    }
    assertThat(pageCache).hasSize(BLOCKS);
  }

  private void readEpoch(Set<Integer> pageCache, int seed) {
    List<Integer> blocks = new ArrayList<>(IntStream.range(0, BLOCKS).boxed().toList());
    Collections.shuffle(blocks, new Random(seed));
    nanos += Duration.ofSeconds(5).toNanos();
    for (int block : blocks) {
      nanos += Duration.ofMillis(10).toNanos();
      if (!pageCache.contains(block) && !isDirectAfter(0, block)) {
        pageCache.add(block);
      }
    }
  }
}
