package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadAhead.Hint;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hints are sent on the caller's thread and the test makes the ticks, so all counts are exact. */
class ReadAheadTest {
  private static final int MIB = 1 << 20;
  private static final int BLOCK = 4 * MIB;

  private final Version version = version("o");
  private final ReadScope scope = ReadScope.forReader(600_000);
  private final List<Runnable> due = new ArrayList<>();
  private final List<BlockRange> hinted = new ArrayList<>();
  private final List<Integer> lifted = new ArrayList<>();
  private IntPredicate isResident = block -> false;
  private final List<Integer> bursts = new ArrayList<>();
  private int warmBlocks;
  private int room = Integer.MAX_VALUE;
  private ReadAhead ahead = withBudget(256);

  private static Version version(String key) {
    return Content.version(key, "\"1\"", 2_000L * BLOCK, BLOCK);
  }

  private ReadAhead withBudget(int blocks) {
    ReadAhead.Owners owners =
        new ReadAhead.Owners() {
          @Override
          public Hint hint(BlockRange block, ReadScope asked) {
            if (asked.trafficClass() == TrafficClass.READ) {
              return lifted.add(block.blockIndex()) ? Hint.TAKEN : Hint.REFUSED;
            }
            return hinted.size() < room && hinted.add(block)
                ? (block.blockIndex() < warmBlocks ? Hint.NEEDLESS : Hint.TAKEN)
                : Hint.REFUSED;
          }

          @Override
          public List<Hint> hintAll(List<BlockRange> blocks, ReadScope asked) {
            bursts.add(blocks.size());
            return ReadAhead.Owners.super.hintAll(blocks, asked);
          }

          @Override
          public boolean isResident(BlockKey key) {
            return isResident.test(key.index());
          }
        };
    return new ReadAhead(owners, blocks, due::add, Runnable::run);
  }

  private void tick(int times) {
    for (int i = 0; i < times; i++) {
      List<Runnable> now = List.copyOf(due);
      due.clear();
      now.forEach(Runnable::run);
    }
  }

  private void tickAfterSlowStart(int times) {
    tick(ReadAhead.SLOW_START_TICKS - 1 + times);
  }

  private List<Integer> hintedOf(Version of) {
    return hinted.stream().filter(b -> b.version().equals(of)).map(BlockRange::blockIndex).toList();
  }

  private int lastHinted() {
    return hinted.stream().mapToInt(BlockRange::blockIndex).max().orElse(-1);
  }

  private static List<Integer> blocks(int first, int last) {
    return IntStream.rangeClosed(first, last).boxed().toList();
  }

  private ReadAhead.Read waitingAt(Version of, long offset, long length) {
    ReadAhead.Read read = ahead.begin(of, offset, length, true, scope);
    read.waits(true);
    read.advance((int) (offset / BLOCK));
    return read;
  }

  /** Reads as the kernel does, and waits one tick for each MiB. */
  private void readInPieces(long from, long to) {
    for (long at = from; at < to; at += MIB) {
      ReadAhead.Read read = waitingAt(version, at, MIB);
      tick(1);
      read.close();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {32, 128, 1_000})
  void the_window_of_a_waiting_get_doubles_up_to_the_budget(int budget) {
    ahead = withBudget(budget);
    try (ReadAhead.Read read = waitingAt(version, 0, version.size())) {
      assertThat(read.advance(0)).as("the first block that is not near").isEqualTo(5);
      assertThat(hinted).isEmpty();
      tickAfterSlowStart(2);
      assertThat(hintedOf(version)).isEqualTo(blocks(5, 16));
      tick(20);
      assertThat(hintedOf(version)).isEqualTo(blocks(5, budget));
      assertThat(read.advance(0)).isEqualTo(1 + ahead.nearBlocks());
    }
  }

  @Test
  void the_window_of_a_new_get_grows_with_the_blocks_that_were_read() {
    try (ReadAhead.Read read = waitingAt(version, 0, version.size())) {
      tick(5);
      assertThat(hinted).isEmpty();
      read.advance(10);
      tick(5);
      assertThat(lastHinted()).isEqualTo(10 + 14);
    }
  }

  @Test
  void a_moving_reader_hints_in_bursts_and_a_waiting_one_at_once() {
    ahead = withBudget(32);
    try (ReadAhead.Read read = waitingAt(version, 0, version.size())) {
      tickAfterSlowStart(5);
      read.advance(7);
      assertThat(lastHinted()).isEqualTo(32);
      read.advance(8);
      assertThat(lastHinted()).isEqualTo(40);
      read.advance(9);
      tick(2);
      assertThat(lastHinted()).isEqualTo(41);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 16, 100})
  void a_whole_file_leaves_what_it_has_earned_to_one_next_file(int blocks) {
    Version shard = Content.version("shard", "\"1\"", (long) blocks * BLOCK, BLOCK);
    for (long at = 0; at < shard.size(); at += MIB) {
      waitingAt(shard, at, MIB).close();
    }

    assertThat(hintsOfThreeReads("a header", 0, 4096)).isEmpty();
    assertThat(hintsOfThreeReads("a tensor", 50L * BLOCK, MIB / 2)).isEmpty();
    assertThat(hintsOfThreeReads("the next", 0, MIB / 2))
        .isEqualTo(blocks(1, Math.min(blocks, 16) - 1));
    assertThat(hintsOfThreeReads("one more", 0, MIB / 2)).isEmpty();
  }

  private List<Integer> hintsOfThreeReads(String key, long from, long bytes) {
    for (int i = 0; i < 3; i++) {
      waitingAt(version(key), from + i * bytes, bytes).close();
    }
    return hintedOf(version(key));
  }

  @Test
  void the_window_of_a_slow_reader_shrinks() {
    try (ReadAhead.Read read = waitingAt(version, 0, version.size())) {
      tickAfterSlowStart(4);
      read.waits(false);
      tick(100);
      assertThat(read.advance(100)).isEqualTo(105);
      assertThat(lastHinted()).isEqualTo(64);
    }
  }

  @Test
  void a_get_fetches_nothing_beyond_its_range_or_after_its_reader_has_left() {
    ReadAhead.Read part = waitingAt(version, 0, 20L * BLOCK);
    tick(20);
    part.close();
    assertThat(lastHinted()).isEqualTo(19);

    ReadAhead.Read left = waitingAt(version, 1_000L * BLOCK, 1_000L * BLOCK);
    tickAfterSlowStart(1);
    left.close();
    tick(20);
    assertThat(lastHinted()).isEqualTo(1_008);
    assertThat(due).isEmpty();
  }

  @Test
  void the_rest_of_a_get_takes_its_window_over() {
    try (ReadAhead.Read read = waitingAt(version, 0, version.size())) {
      tickAfterSlowStart(5);
      read.advance(31);
    }

    waitingAt(version, 32L * BLOCK, version.size() - 32L * BLOCK).close();

    assertThat(hintedOf(version)).isEqualTo(blocks(5, 32 + 128));
  }

  @Test
  void a_read_alone_keeps_its_window_when_it_skips_and_leaves_the_run_of_others_alone() {
    readInPieces(0, 2 * BLOCK);
    try (ReadAhead.Read alone = ahead.beginAlone(version, scope.ahead())) {
      alone.waits(true);
      alone.advance(1_000);
      tick(4);
      alone.advance(1_020);
      assertThat(lastHinted()).isEqualTo(1_020 + 64);

      hinted.clear();
      readInPieces(2 * BLOCK, 3 * BLOCK);
      assertThat(hintedOf(version)).contains(5, 6);
    }
  }

  @Test
  void a_reader_of_pieces_earns_twice_its_bytes_and_after_a_gib_has_the_whole_budget() {
    for (long read = MIB; read <= 1 << 30; read += MIB) {
      readInPieces(read - MIB, read);
      assertThat((lastHinted() + 1L) * BLOCK).isLessThanOrEqualTo(2 * read + 6 * MIB);
    }
    assertThat(hintedOf(version)).isEqualTo(blocks(2, 511));
  }

  @Test
  void a_stream_without_a_promise_fetches_twice_its_bytes_and_four_blocks() {
    try (ReadAhead.Read read = ahead.begin(version, 0, version.size(), false, scope)) {
      read.waits(true);
      for (int done = 0; done < 200; done++) {
        int near = read.advance(done);
        tick(3);
        assertThat(Math.max(near, lastHinted() + 1)).isLessThanOrEqualTo(2 * done + 4);
      }
    }
    assertThat(lastHinted()).isEqualTo(401);
  }

  @Test
  void a_header_a_touched_page_and_random_reads_cause_no_hint() {
    waitingAt(version("header"), 0, 8).close();
    waitingAt(version("header"), 8, 3 * BLOCK).close();
    readInPieces(0, BLOCK);
    Random random = new Random(3);
    for (int i = 0; i < 10_000; i++) {
      waitingAt(version("random"), random.nextInt(1_000) * 65_536L, 4_096).close();
    }
    tick(5);
    assertThat(hinted).isEmpty();
  }

  @Test
  void parallel_ranges_in_any_order_are_one_run() {
    Random random = new Random(5);
    for (int round = 0; round < 10; round++) {
      List<Integer> parts = new ArrayList<>(blocks(8 * round, 8 * round + 7));
      Collections.shuffle(parts, random);
      List<ReadAhead.Read> reads =
          parts.stream().map(part -> waitingAt(version, 2L * part * BLOCK, 2L * BLOCK)).toList();
      tick(2);
      for (int i = 0; i < parts.size(); i++) {
        reads.get(i).advance(2 * parts.get(i) + 1);
        reads.get(i).close();
      }
    }
    assertThat(hintedOf(version)).doesNotHaveDuplicates().containsAll(blocks(32, 300));
  }

  @Test
  void ranks_at_different_places_of_one_file_have_a_run_each() {
    for (long at = 0; at < 8 * BLOCK; at += MIB) {
      for (long rank = 0; rank < 8; rank++) {
        readInPieces(rank * 250 * BLOCK + at, rank * 250 * BLOCK + at + MIB);
      }
    }
    for (int rank = 0; rank < 8; rank++) {
      assertThat(hintedOf(version)).containsAll(blocks(rank * 250 + 2, rank * 250 + 11));
    }
  }

  @Test
  void waiting_readers_share_the_budget_and_one_gets_what_a_slow_one_leaves() {
    Version other = version("other");
    try (ReadAhead.Read first = waitingAt(version, 0, version.size())) {
      tickAfterSlowStart(10);
      ReadAhead.Read second = waitingAt(other, 0, other.size());
      tickAfterSlowStart(10);
      first.advance(500);
      assertThat(hintedOf(version)).last().isEqualTo(500 + 128);
      assertThat(hintedOf(other)).last().isEqualTo(128);

      second.waits(false);
      tick(300);
      assertThat(hintedOf(version)).last().isEqualTo(500 + 256 - 4);
    }
  }

  @Test
  void a_refused_hint_is_sent_again_at_the_next_tick() {
    room = 10;
    waitingAt(version, 0, version.size());
    tickAfterSlowStart(10);
    assertThat(hintedOf(version)).isEqualTo(blocks(5, 14));
    room = 100;
    tick(1);
    assertThat(hintedOf(version)).isEqualTo(blocks(5, 104));
  }

  @Test
  void the_block_that_a_reader_waits_for_is_lifted_once() {
    ReadAhead.Read read = waitingAt(version, 0, version.size());
    read.advance(1);
    tick(10);
    assertThat(lifted).containsExactly(1);
  }

  @Test
  void hits_cost_nothing_until_a_block_is_missing() {
    isResident = block -> block < 10 || block % 2 == 0;
    for (long block = 0; block < 20; block++) {
      assertThat(block > 9 || due.isEmpty()).isTrue();
      ahead.noteHit(version, block * BLOCK, BLOCK, scope);
    }
    assertThat(hintedOf(version)).containsExactly(13, 15, 17, 19, 21, 23);
  }

  @Test
  void a_warm_part_gets_few_hints_and_each_cold_block_behind_it_gets_one() {
    warmBlocks = 200;
    readInPieces(0, 300L * BLOCK);

    assertThat(hintedOf(version)).filteredOn(block -> block < 200).hasSizeLessThan(40);
    assertThat(hintedOf(version)).containsAll(blocks(200, 500));
  }

  @Test
  void a_window_that_is_being_earned_hints_in_bursts_and_the_rest_at_the_next_tick() {
    readInPieces(0, 40L * BLOCK);
    bursts.clear();
    for (long at = 40L * BLOCK; at < 80L * BLOCK; at += MIB) {
      waitingAt(version, at, MIB).close();
    }
    assertThat(bursts).isNotEmpty().allMatch(blocks -> blocks >= 10);

    readInPieces(80L * BLOCK, 80L * BLOCK + MIB);
    assertThat(hintedOf(version)).isEqualTo(blocks(2, 160));
  }

  @Test
  void an_owner_without_room_gets_one_hint_at_a_time() {
    room = 10;
    waitingAt(version, 0, version.size());
    tickAfterSlowStart(10);

    assertThat(bursts).endsWith(1, 1, 1);
  }

  @Test
  void a_run_is_sequential_after_a_quarter_of_a_block_and_reaches_eight_reads_far() {
    int piece = MIB / 2;
    for (int gap : List.of(0, 8 * piece, 8 * piece + 1, -8 * piece, -8 * piece - 1)) {
      Version file = version("gap " + gap);
      try (ReadAhead.Read first = waitingAt(file, 41 * MIB, piece); ) {
        assertThat(first.isSequential()).isFalse();
      }
      assertThat(waitingAt(file, 41 * MIB + piece + gap, piece).isSequential())
          .as("gap %d", gap)
          .isEqualTo(gap % 2 == 0);
    }
  }

  @Test
  void a_version_keeps_its_32_latest_runs() {
    for (int others : List.of(31, 32)) {
      Version file = version("others " + others);
      for (long run = 0; run <= others; run++) {
        waitingAt(file, run * 10 * BLOCK, MIB / 2).close();
      }
      assertThat(waitingAt(file, MIB / 2, MIB / 2).isSequential()).isEqualTo(others == 31);
    }
  }

  @Test
  void near_blocks_grow_with_the_root_of_the_budget() {
    assertThat(Stream.of(0, 32, 200).map(blocks -> withBudget(blocks).nearBlocks()))
        .containsExactly(4, 8, 20);
  }

  @Test
  void background_work_and_a_reader_without_a_budget_send_no_hints() {
    ReadAhead.Read mirror = ahead.beginAlone(version, scope.as(TrafficClass.MIRROR));
    mirror.waits(true);
    assertThat(mirror.advance(0)).isEqualTo(5);
    tick(10);
    assertThat(lifted).isEmpty();
    ahead = withBudget(0);
    readInPieces(0, 5 * BLOCK);
    assertThat(hinted).isEmpty();
  }

  @Test
  void a_block_is_lifted_at_its_third_tick_and_only_while_its_reader_waits() {
    ReadAhead.Read read = waitingAt(version, 0, version.size());
    tick(2);
    read.advance(1);
    tick(2);
    read.advance(1);
    read.waits(false);
    tick(2);
    assertThat(lifted).isEmpty();
    read.waits(true);
    tick(1);
    assertThat(lifted).containsExactly(1);
  }

  @Test
  void at_most_four_threads_send_the_hints_of_a_window_with_its_latest_deadline() {
    List<Runnable> senders = new ArrayList<>();
    List<Long> deadlines = new ArrayList<>();
    ReadAhead.Owners owners =
        new ReadAhead.Owners() {
          @Override
          public List<Hint> hintAll(List<BlockRange> blocks, ReadScope asked) {
            bursts.add(blocks.size());
            deadlines.add(asked.deadlineNanos());
            return ReadAhead.Owners.super.hintAll(blocks, asked);
          }
        };
    ReadAhead.Read read =
        new ReadAhead(owners, 128, due::add, senders::add).beginAlone(version, scope.ahead());
    read.waits(true);
    read.advance(0);
    tickAfterSlowStart(10);
    read.extendTo(7);
    assertThat(senders).hasSize(4);

    senders.forEach(Runnable::run);

    assertThat(bursts).containsExactly(4, 12, 24, 32, 28, 8, 8, 8);
    assertThat(deadlines).containsOnly(7L);
  }

  @Test
  void a_reader_that_has_left_gives_its_share_back() {
    ReadAhead.Read other = waitingAt(version("other"), 0, version.size());
    readInPieces(0, 200L * BLOCK);
    other.close();
    waitingAt(version("last"), 0, version.size());
    tickAfterSlowStart(10);
    assertThat(hintedOf(version("last"))).last().isEqualTo(256);
  }

  @Test
  void a_run_gets_a_head_start_once_it_has_passed_one_block() {
    List<Integer> farthest = new ArrayList<>();
    for (long at = 100L * BLOCK; at < 103L * BLOCK; at += MIB) {
      readInPieces(at, at + MIB);
      farthest.add(lastHinted());
    }
    assertThat(farthest).containsExactly(-1, -1, -1, -1, 102, 103, 103, 104, 104, 105, 105, 106);
  }

  @Test
  void a_warm_file_gets_one_hint_for_eight_blocks() {
    warmBlocks = 2_000;
    ahead = withBudget(64);
    waitingAt(version, 0, version.size());
    tickAfterSlowStart(10);
    assertThat(hintedOf(version))
        .containsExactly(5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 25, 33, 41, 49, 57);
  }
}
