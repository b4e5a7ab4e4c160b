package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class DirectReadsTest {
  private long nanos;
  private final DirectReads reads = new DirectReads(() -> nanos);

  private boolean isDirectAfter(long seconds, int block) {
    nanos += Duration.ofSeconds(seconds).toNanos();
    return reads.admit(FingerprintMap.mix(block), Place.large(block, 1 << 20));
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
  void a_crowd_shares_the_page_cache_for_a_minute() {
    for (int block = 11; block <= 18; block++) {
      assertThat(isDirectAfter(0, block)).isTrue();
      assertThat(isDirectAfter(0, block)).isEqualTo(block < 18);
    }
    assertThat(isDirectAfter(59, 2)).isFalse();
    assertThat(isDirectAfter(1, 3)).isTrue();
  }

  @Test
  void a_small_file_that_many_read_is_no_crowd() {
    Place small = TestBlocks.small(1, 0, 100_000);
    for (int read = 0; read < 30; read++) {
      assertThat(reads.admit(7, small)).isEqualTo(read % 8 != 2);
    }
    assertThat(isDirectAfter(0, 2)).isTrue();
  }
}
