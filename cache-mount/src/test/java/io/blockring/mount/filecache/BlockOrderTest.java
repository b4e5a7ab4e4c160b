package io.blockring.mount.filecache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BlockOrderTest {
  private static BlockOrder order(long seed) {
    return new BlockOrder(256, block -> block / 64, new SplittableRandom(seed));
  }

  private static List<Integer> rest(BlockOrder order) {
    return IntStream.generate(order::takeNext).takeWhile(block -> block >= 0).boxed().toList();
  }

  @Test
  void each_host_has_its_own_order_and_asks_the_owners_in_turn() {
    List<Integer> blocks = rest(order(1));
    assertThat(blocks).hasSize(256).doesNotHaveDuplicates().isNotEqualTo(rest(order(2)));
    for (int i = 0; i < 256; i += 4) {
      assertThat(blocks.subList(i, i + 4)).map(block -> block / 64).doesNotHaveDuplicates();
    }
  }

  @Test
  void an_owner_that_served_a_reader_rests_and_a_failed_block_comes_again() {
    BlockOrder order = order(1);
    IntStream.range(0, 10).forEach(order::take);
    List<Integer> blocks = rest(order);
    assertThat(blocks).hasSize(246);
    assertThat(blocks.subList(0, 30)).allMatch(block -> block >= 64);
    order.putBack(200);
    assertThat(rest(order)).containsExactly(200);
  }
}
