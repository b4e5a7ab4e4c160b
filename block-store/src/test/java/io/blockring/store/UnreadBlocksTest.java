package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Digest;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A table whose blocks come ahead of their reader. */
class UnreadBlocksTest {
  private static final int BLOCK = 4 << 20;
  private static final int EXTENTS = 1000;
  private static final int WINDOW = 64;
  private static final long ROOM = ExtentFiles.FULL_ROOM;

  private long seconds;
  private int storedBytes = BLOCK;
  private final BlockTable table =
      new BlockTable(
          EXTENTS * ROOM,
          1 << 24,
          0.25,
          new Tenants(Map.of(), EXTENTS, () -> seconds),
          new StoreCounters(),
          record -> {});

  @ParameterizedTest
  @ValueSource(ints = {BLOCK, BLOCK / 2})
  void a_full_store_keeps_hinted_blocks_until_they_are_read(int stored) {
    loop();
    storedBytes = stored;

    assertThat(readAhead(10_000, 12_000)).as("blocks that were fetched").isEqualTo(2000);
  }

  @Test
  void a_hinted_block_and_its_first_read_count_as_one_use() {
    readAhead(0, 500);

    byte[] heat = table.heat();
    int usedOnce = 0;
    for (byte one : heat) {
      usedOnce += one == 2 ? 1 : 0;
    }
    assertThat(usedOnce).as("the counts are estimates").isGreaterThan(475);
  }

  @Test
  void a_hinted_loop_that_is_larger_than_the_store_keeps_its_residents() {
    for (int lap = 0; lap < 3; lap++) {
      readAhead(0, 5 * EXTENTS);
    }

    assertThat(5 * EXTENTS - readAhead(0, 5 * EXTENTS)).as("hits").isGreaterThan(700);
  }

  @Test
  void unread_blocks_take_half_of_the_store_until_their_time_is_over() {
    for (int block = 0; block < EXTENTS / 2; block++) {
      assertThat(expect(block)).isTrue();
      fill(block);
    }
    assertThat(expect(-1)).isFalse();
    table.endExpecting(Digest.mix(0));
    assertThat(expect(-1)).isTrue();
    assertThat(table.shrink()).as("block 0 may go").isTrue();
    assertThat(table.shrink()).isFalse();

    seconds += UnreadBlocks.WAIT_SECONDS + 1;

    assertThat(expect(-2)).isTrue();
    while (table.blocks() > 0) {
      assertThat(table.shrink()).isTrue();
    }
    assertThat(table.roomFor(Set.of(TestBlocks.VOLUME), false)).isEqualTo(EXTENTS * ROOM);
  }

  /** Fills the store, and makes it choose a policy with a small admission window. */
  private void loop() {
    for (int i = 0; i < 15 * EXTENTS; i++) {
      if (!read(i % (3 * EXTENTS))) {
        fill(i % (3 * EXTENTS));
      }
    }
  }

  /** Hints and reads whole windows in turn. Returns the number of fills. */
  private int readAhead(int first, int end) {
    int fills = 0;
    for (int from = first; from < end; from += WINDOW) {
      int to = Math.min(end, from + WINDOW);
      for (int block = from; block < to; block++) {
        if (table.find(Digest.mix(block)) == null && expect(block)) {
          fill(block);
          fills++;
        }
      }
      for (int block = from; block < to; block++) {
        if (!read(block)) {
          fill(block);
          fills++;
        }
      }
    }
    return fills;
  }

  private boolean expect(int block) {
    return table.expect(Digest.mix(block), TestBlocks.VOLUME);
  }

  private boolean read(int block) {
    Place place = table.lease(Digest.mix(block));
    if (place != null) {
      table.release(place);
    }
    return place != null;
  }

  private void fill(int block) {
    Place place = table.take(Tenants.OTHERS, false, false, BLOCK, storedBytes);
    if (place != null) {
      table.publish(Digest.mix(block), place, 0, Tenants.OTHERS, false);
    }
  }
}
