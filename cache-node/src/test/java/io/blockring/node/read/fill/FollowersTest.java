package io.blockring.node.read.fill;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.StoreSource;
import io.blockring.origin.OriginSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Readers that begin in the middle, or do not keep up. */
@Timeout(120)
class FollowersTest {
  private static final int BLOCK = 4 * Fills.MID_BLOCK_BYTES;
  private static final int MIDDLE = 2 * Fills.MID_BLOCK_BYTES + 4_096;
  private final ObjectName name = new ObjectName(VolumeId.of("s3://b/", "", BLOCK, "auto"), "k");
  private final byte[] content = FakeOrigin.content(5, BLOCK + 77);
  private final FakeOrigin origin = new FakeOrigin();
  private final FakeStore store = new FakeStore();
  private final ByteBudget budget = new ByteBudget(4L * BLOCK, BLOCK);
  private final ReadScope scope = ReadScope.forReader(20_000);
  private final FillCounters counters = new FillCounters();
  private final Version version;
  private final Fills fills;
  private final BlockSource ownFill;

  FollowersTest() {
    origin.put("k", "\"1\"", content);
    version = origin.version(name, BLOCK);
    StoreSource own = new StoreSource(store, budget);
    OriginSource bucket = new OriginSource(origin, TierName.ORIGIN);
    fills =
        new Fills(
            budget,
            store,
            new FixedTiers(List.of(), List.of(new Tier("bucket", bucket))),
            new Fills.Limits(Duration.ofSeconds(1), Duration.ofSeconds(20), Duration.ZERO),
            counters,
            List.of());
    ownFill = fills.asSource(own, Kind.READ);
  }

  @Test
  void a_read_in_mid_block_is_answered_before_the_bytes_in_front_of_it_are_there()
      throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate; // No body gets beyond its first third.
    BlockRange small = new BlockRange(version, 0, MIDDLE + 100, 5_000);
    Slow sink = new Slow(5_000, 0);
    assertThat(ownFill.read(small, sink, scope)).isInstanceOf(Answer.Complete.class);
    assertThat(sink.bytes()).isEqualTo(slice(MIDDLE + 100, 5_000));
    assertThat(store.contains(version.block(0))).isFalse();
    gate.countDown();
    FillsTest.await(() -> fills.inFlight() == 0);
    assertThat(origin.gets).hasValue(2);
    assertThat(origin.bytes).hasValue(BLOCK);
    Slow whole = new Slow(BLOCK, 0);
    assertThat(new StoreSource(store, budget).read(BlockRange.whole(version, 0), whole, scope))
        .isInstanceOf(Answer.Complete.class);
    assertThat(whole.bytes()).isEqualTo(slice(0, BLOCK));
  }

  @Test
  void a_reader_from_the_front_follows_a_block_that_comes_from_its_middle() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    try (Filling middle = fills.fill(new BlockRange(version, 0, MIDDLE, 1), scope, Kind.READ)) {
      FillsTest.await(() -> middle.availableFrom(MIDDLE) > 0);
      assertThat(middle.availableFrom(0)).isZero();
      Slow front = new Slow(BLOCK, 0);
      CompletableFuture<Answer> answer = later(BlockRange.whole(version, 0), front);
      gate.countDown();
      assertThat(answer.get()).isInstanceOf(Answer.Complete.class);
      assertThat(front.bytes()).isEqualTo(slice(0, BLOCK));
    }
    assertThat(origin.bytes).hasValue(BLOCK);
  }

  @Test
  void a_read_near_the_front_costs_one_request() throws Exception {
    BlockRange near = new BlockRange(version, 0, Fills.MID_BLOCK_BYTES - 1, 10);
    assertThat(ownFill.read(near, new Slow(10, 0), scope)).isInstanceOf(Answer.Complete.class);
    FillsTest.await(() -> fills.inFlight() == 0);
    assertThat(origin.gets).hasValue(1);
  }

  @Test
  void a_version_that_changes_between_the_two_requests_is_not_kept() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    try (Filling middle = fills.fill(new BlockRange(version, 0, MIDDLE, 1), scope, Kind.READ)) {
      FillsTest.await(() -> middle.availableFrom(MIDDLE) > 0);
      origin.put("k", "\"2\"", FakeOrigin.content(6, BLOCK + 77));
      gate.countDown();
      FillsTest.await(() -> middle.outcome() != null);
      assertThat(middle.outcome()).isInstanceOf(Answer.Changed.class);
    }
    FillsTest.await(() -> fills.inFlight() == 0);
    assertThat(store.contains(version.block(0))).isFalse();
    assertThat(store.openReservations).hasValue(0);
  }

  @Test
  void a_reader_that_takes_no_bytes_keeps_no_buffer_and_reads_on_from_the_extent()
      throws Exception {
    Slow stuck = new Slow(BLOCK, 100_000);
    CompletableFuture<Answer> answer = later(BlockRange.whole(version, 0), stuck);
    stuck.stalls.await();
    FillsTest.await(() -> store.contains(version.block(0)) && budget.bytesInFlight() == 0);
    assertThat(answer).isNotDone();
    stuck.goOn.countDown();
    assertThat(answer.get()).isInstanceOf(Answer.Complete.class);
    assertThat(stuck.bytes()).isEqualTo(slice(0, BLOCK));
    assertThat(origin.gets).hasValue(1);
  }

  @Test
  void a_slow_reader_keeps_the_buffer_of_a_block_that_the_store_does_not_keep() throws Exception {
    store.isRefusing = true;
    Slow stuck = new Slow(BLOCK, 100_000);
    CompletableFuture<Answer> answer = later(BlockRange.whole(version, 0), stuck);
    stuck.stalls.await();
    FillsTest.await(() -> fills.inFlight() == 0);
    assertThat(budget.bytesInFlight()).isEqualTo(BLOCK);
    stuck.goOn.countDown();
    assertThat(answer.get()).isInstanceOf(Answer.Complete.class);
    assertThat(stuck.bytes()).isEqualTo(slice(0, BLOCK));
    assertThat(origin.bytes).hasValue(BLOCK);
    FillsTest.await(() -> budget.bytesInFlight() == 0);
  }

  @Test
  void a_prefetched_block_takes_one_buffer_and_is_stored() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    Slow reader = new Slow(BLOCK, 100_000);

    try (Prefetch prefetch = prefetch()) {
      CompletableFuture<Answer> answer = later(() -> prefetch.copyTo(reader, scope));
      reader.stalls.await();
      gate.countDown();
      FillsTest.await(() -> fills.inFlight() == 0);

      prefetch.close(); // As the end of the lag does. The reader still sends from the buffer.

      assertThat(budget.bytesInFlight()).isEqualTo(BLOCK);
      reader.goOn.countDown();
      assertThat(answer.get()).isInstanceOf(Answer.Complete.class);
    }

    assertThat(reader.bytes()).isEqualTo(slice(0, BLOCK));
    assertThat(store.contains(version.block(0))).isTrue();
    assertThat(origin.gets).hasValue(1);
    FillsTest.await(() -> budget.bytesInFlight() == 0);
  }

  @Test
  void a_prefetch_whose_reader_is_late_gives_its_buffer_back() throws Exception {
    try (Prefetch prefetch = prefetch()) {
      FillsTest.await(() -> store.contains(version.block(0)) && budget.bytesInFlight() == 0);

      assertThat(prefetch.copyTo(new Slow(BLOCK, 0), scope)).isInstanceOf(Answer.Absent.class);
      assertThat(fills.tierOfResident(version.block(0))).isEqualTo(TierName.ORIGIN);
      assertThat(fills.tierOfResident(version.block(0))).isEqualTo(TierName.SSD);
    }
  }

  @Test
  void a_stalled_reader_of_a_prefetch_keeps_none_of_the_last_buffers() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    Slow reader = new Slow(BLOCK, 100_000);

    try (Prefetch prefetch = prefetch();
        ByteBudget.Loan _ = budget.borrow(Permits.Holder.SELF, 0);
        ByteBudget.Loan _ = budget.borrow(Permits.Holder.SELF, 0)) {
      CompletableFuture<Answer> answer = later(() -> prefetch.copyTo(reader, scope));
      reader.stalls.await();
      gate.countDown();

      FillsTest.await(() -> budget.bytesInFlight() == 2L * BLOCK);
      reader.goOn.countDown();
      assertThat(answer.get()).isInstanceOf(Answer.Absent.class);
    }
  }

  @Test
  void no_fill_starts_ahead_of_its_reader_without_room_on_disk_or_a_spare_buffer() {
    BlockRange block = BlockRange.whole(version, 0);
    store.isBehind = true;
    assertThat(fills.prefetch(block, scope)).isNull();
    assertThat(budget.bytesInFlight()).isZero();

    store.isBehind = false;
    while (budget.borrowIfQuiet(Permits.Holder.SELF) != null) {}
    assertThat(fills.prefetch(block, scope)).isNull();

    assertThat(origin.gets).hasValue(0);
    assertThat(store.openReservations).hasValue(0);
  }

  @Test
  void a_prefetch_does_not_join_a_fill_that_has_one_of_the_last_buffers() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    BlockRange block = BlockRange.whole(version, 0);
    while (budget.borrowIfQuiet(Permits.Holder.SELF) != null) {}

    try (Filling _ = fills.fill(block, scope, Kind.READ)) {
      assertThat(fills.prefetch(block, scope)).isNull();
    } finally {
      gate.countDown();
    }
  }

  @Test
  void hints_fill_with_half_of_the_buffers_and_leave_one_for_a_reader() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    origin.put("k", "\"2\"", FakeOrigin.content(6, 4 * BLOCK));
    Version large = origin.version(name, BLOCK);

    assertThat(fills.hint(BlockRange.whole(large, 1), scope.ahead())).isEqualTo(Hint.TAKEN);
    assertThat(fills.hint(BlockRange.whole(large, 2), scope.ahead())).isEqualTo(Hint.TAKEN);
    assertThat(fills.hint(BlockRange.whole(large, 3), scope.ahead())).isEqualTo(Hint.REFUSED);
    assertThat(ownFill.read(new BlockRange(large, 0, 0, 100), new Slow(100, 0), scope))
        .isInstanceOf(Answer.Complete.class);
    FillsTest.await(() -> origin.gets.get() == 3);
    assertThat(fills.hint(BlockRange.whole(large, 1), scope))
        .as("it runs already")
        .isEqualTo(Hint.TAKEN);

    gate.countDown();
    FillsTest.await(() -> fills.inFlight() == 0 && budget.bytesInFlight() == 0);
    assertThat(store.contains(large.block(2))).isTrue();
    assertThat(fills.tierOfResident(large.block(2))).as("no hit").isEqualTo(TierName.ORIGIN);
    assertThat(counters.fetched.sum(TierName.ORIGIN, TrafficClass.READ_AHEAD))
        .as("block 1 was lifted")
        .isEqualTo(BLOCK);
    assertThat(origin.gets).hasValue(3);
  }

  @Test
  void the_store_holds_a_hinted_block_only_if_no_reader_has_joined_its_fill() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    origin.put("k", "\"2\"", FakeOrigin.content(6, 4 * BLOCK));
    Version large = origin.version(name, BLOCK);

    store.maxExpected = 0;
    assertThat(fills.hint(BlockRange.whole(large, 1), scope.ahead())).isEqualTo(Hint.REFUSED);
    store.maxExpected = 2;
    assertThat(fills.hint(BlockRange.whole(large, 1), scope.ahead())).isEqualTo(Hint.TAKEN);
    assertThat(fills.hint(BlockRange.whole(large, 2), scope.ahead())).isEqualTo(Hint.TAKEN);
    FillsTest.await(() -> origin.gets.get() == 2);
    fills.fill(BlockRange.whole(large, 1), scope, Kind.READ).close();
    gate.countDown();

    FillsTest.await(() -> fills.inFlight() == 0 && store.expected.size() < 2);
    assertThat(store.expected).containsExactly(large.block(2));
  }

  @Test
  void a_hinted_block_waits_in_its_buffer_and_then_needs_no_page_cache() throws Exception {
    CompletableFuture<Thread> filler = new CompletableFuture<>();
    Fills patient = patientFills(_ -> filler.complete(Thread.currentThread()));
    BlockRange block = BlockRange.whole(version, 0);

    patient.hint(block, scope.ahead());
    FillsTest.await(() -> !filler.join().isAlive());
    assertThat(store.commits).hasValue(0);

    try (Filling reader = patient.fill(block, scope, Kind.READ)) {
      assertThat(reader.availableFrom(0)).isEqualTo(BLOCK);
      FillsTest.await(() -> store.contains(block.key()));
    }
    assertThat(store.directCommits).hasValue(1);
  }

  @Test
  void hinted_blocks_without_a_reader_give_way_to_the_hints_of_another_file() throws Exception {
    Fills patient = patientFills(_ -> {});
    origin.put("other", "\"1\"", content);
    Version other = origin.version(new ObjectName(name.volume(), "other"), BLOCK);
    assertThat(patient.hint(BlockRange.whole(version, 0), scope.ahead())).isEqualTo(Hint.TAKEN);
    assertThat(patient.hint(BlockRange.whole(version, 1), scope.ahead())).isEqualTo(Hint.TAKEN);

    FillsTest.await(() -> patient.hint(BlockRange.whole(other, 0), scope.ahead()) == Hint.TAKEN);

    assertThat(store.commits).hasPositiveValue();
  }

  private Fills patientFills(Consumer<BlockRange> arrived) {
    Tier bucket = new Tier("bucket", new OriginSource(origin, TierName.ORIGIN));
    Duration time = Duration.ofHours(1);
    return new Fills(
        budget,
        store,
        new FixedTiers(List.of(), List.of(bucket)),
        new Fills.Limits(time, time, time),
        counters,
        List.of(arrived));
  }

  private Prefetch prefetch() {
    return Objects.requireNonNull(fills.prefetch(BlockRange.whole(version, 0), scope));
  }

  private CompletableFuture<Answer> later(BlockRange range, ByteSink sink) {
    return later(() -> ownFill.read(range, sink, scope));
  }

  private static CompletableFuture<Answer> later(Callable<Answer> read) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            answer.complete(read.call());
          } catch (Exception e) {
            answer.completeExceptionally(e);
          }
        });
    return answer;
  }

  private byte[] slice(int offset, int length) {
    return Arrays.copyOfRange(content, offset, offset + length);
  }

  /** A reader that stops taking bytes after so many, until it is told to go on. */
  private static final class Slow implements ByteSink {
    final CountDownLatch stalls = new CountDownLatch(1);
    final CountDownLatch goOn = new CountDownLatch(1);
    private final ByteBuffer target;
    private final int stallsAfter;

    /**
     * @param stallsAfter 0 for never
     */
    Slow(int length, int stallsAfter) {
      this.target = ByteBuffer.allocate(length);
      this.stallsAfter = stallsAfter;
    }

    byte[] bytes() {
      return target.array();
    }

    @Override
    public ByteBuffer claim(int maxBytes) throws IOException {
      if (stallsAfter > 0 && target.position() >= stallsAfter) {
        stalls.countDown();
        try {
          goOn.await();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new IOException(e);
        }
      }
      return target.slice(
          target.position(), Math.min(70_000, Math.min(maxBytes, target.remaining())));
    }

    @Override
    public void commit(int bytes, TierName tier) {
      target.position(target.position() + bytes);
    }
  }
}
