package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArrivingBlockTest {

  @Test
  void every_byte_is_where_it_belongs_wherever_the_block_begins_to_arrive() throws IOException {
    long seed = 71;
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      int length = 1 + random.nextInt(40);
      int first = random.nextInt(length);
      ArrivingBlock block = new ArrivingBlock(length, first);
      block.begin(ByteBuffer.allocate(length));
      BitSet there = new BitSet(length);
      int next = first;
      while (there.cardinality() < length) {
        ByteBuffer room = block.claim(1 + random.nextInt(length));
        int count = 1 + random.nextInt(room.remaining());
        for (int i = 0; i < count; i++) {
          room.put((byte) (next + i));
          there.set(next + i);
        }
        block.commit(count, TierName.ORIGIN);
        next = next + count == length ? 0 : next + count;
        check(block, there, length, "seed " + seed + " round " + round + " from " + first);
      }
      assertThat(block.arrived()).isEqualTo(length);
    }
  }

  @Test
  @Timeout(60)
  void a_reader_gets_the_bytes_that_are_there_when_their_batch_never_fills() throws IOException {
    ArrivingBlock block = new ArrivingBlock(100, 0);
    block.begin(ByteBuffer.allocate(100));
    block.commit(30, TierName.ORIGIN);

    assertThat(block.await(10, 100, true, ReadScope.forReader(600_000))).isEqualTo(30);
  }

  /** The writer goes on only when the reader has caught up, so a lost wake-up hangs the test. */
  @ParameterizedTest
  @ValueSource(ints = {0, 40})
  @Timeout(60)
  void a_waiting_reader_wakes_for_each_of_its_bytes(int first) throws Exception {
    ArrivingBlock block = new ArrivingBlock(100, first);
    block.begin(ByteBuffer.allocate(100));
    block.commit(first == 0 ? 10 : 70, TierName.ORIGIN);
    AtomicInteger read = new AtomicInteger();
    Thread writer =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              while (block.arrived() < 100) {
                while (read.get() < block.availableFrom(0)) {
                  LockSupport.parkNanos(1_000_000);
                }
                block.commit(10, TierName.ORIGIN);
              }
            });

    while (read.get() < 100) {
      read.set(block.await(read.get(), 100, false, ReadScope.forReader(600_000)));
    }
    writer.join();
  }

  private static void check(ArrivingBlock block, BitSet there, int length, String where) {
    assertThat(block.arrived()).as(where).isEqualTo(there.cardinality());
    for (int offset = 0; offset < length; offset++) {
      int gap = Math.min(length, there.nextClearBit(offset));
      // Asked millions of times: an assertion object for each would take the test's time.
      if (block.availableFrom(offset) != gap - offset) {
        assertThat(block.availableFrom(offset)).as(where).isEqualTo(gap - offset);
      }
      for (int at = offset; at < gap; at++) {
        if (block.bytes(at, 1).get() != (byte) at) {
          throw new AssertionError("%s: byte %d of %d is wrong".formatted(where, at, length));
        }
      }
      int missing = offset;
      if (gap == missing) {
        assertThatThrownBy(() -> block.bytes(missing, 1))
            .isInstanceOf(IndexOutOfBoundsException.class);
      }
    }
  }

  @Test
  @Timeout(60)
  void readers_and_listeners_learn_how_far_the_block_came_and_why_it_ended() throws IOException {
    ArrivingBlock block = new ArrivingBlock(100, 20);
    assertThatThrownBy(() -> block.begin(ByteBuffer.allocate(99))).hasMessageContaining("99");
    block.begin(ByteBuffer.allocate(100));
    List<Integer> seen = new ArrayList<>();
    Runnable listener = () -> seen.add(block.arrived());
    block.onProgress(listener);
    block.commit(10, TierName.ORIGIN);
    block.commit(20, TierName.SSD);
    assertThat(block.first()).isEqualTo(20);
    assertThat(block.outcome()).isNull();

    Content.Reader reader = new Content.Reader(100, 7);
    assertThat(block.copyTo(reader, 25, 50, block::tier, ReadScope.forReader(0)))
        .isEqualTo(new Answer.Failed("stalled at byte 50 of 100 until the deadline"));
    assertThat(reader.bytes()).hasSize(25);
    assertThat(reader.deepest).isEqualTo(TierName.ORIGIN);

    ReadScope patient = ReadScope.forReader(600_000);
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> block.await(50, 51, false, patient)).isInstanceOf(IOException.class);
    assertThat(Thread.interrupted()).isTrue();

    block.finish(new Answer.Changed("412"));
    block.removeListener(listener);
    block.finish(new Answer.Complete());
    assertThat(seen).containsExactly(0, 10, 30, 30);
    assertThat(block.copyTo(reader, 0, 1, block::tier, patient))
        .isEqualTo(new Answer.Changed("412"))
        .isEqualTo(block.outcome());
    assertThat(block.copyTo(reader, 20, 30, block::tier, patient)).isEqualTo(new Answer.Complete());
  }

  @Test
  @Timeout(30)
  void a_reader_that_lacks_one_byte_does_not_wait_for_a_second() throws IOException {
    ArrivingBlock block = new ArrivingBlock(100, 0);
    block.begin(ByteBuffer.allocate(100));
    Thread reader = Thread.currentThread();
    Thread.startVirtualThread(() -> {
      while (reader.getState() != Thread.State.TIMED_WAITING) {
        LockSupport.parkNanos(1_000_000);
      }
      block.commit(1, TierName.ORIGIN);
    });

    assertThat(block.await(0, 1, false, ReadScope.forReader(600_000))).isOne();
  }
}
