package io.blockring.node.read.fill;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Crcs;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.StoreSource;
import io.blockring.origin.OriginSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class FillsTest {
  private static final int BLOCK = 16 * 4_096;
  private final ObjectName name = new ObjectName(VolumeId.of("s3://b/", "", BLOCK, "auto"), "k");
  private final byte[] content = FakeOrigin.content(1, 3 * BLOCK + 77);
  private final FakeOrigin origin = new FakeOrigin();
  private final FakeStore store = new FakeStore();
  private final ByteBudget budget = new ByteBudget(8L * BLOCK, BLOCK);
  private final FillCounters counters = new FillCounters();
  private final ReadScope scope = ReadScope.forReader(20_000);
  private final Version version;
  private final Fills fills;

  FillsTest() {
    origin.put("k", "\"1\"", content);
    version = origin.version(name, BLOCK);
    fills = fills(Duration.ofMillis(200));
  }

  @Test
  void asks_the_bucket_once_however_many_follow() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    List<Callable<byte[]>> readers = new ArrayList<>();
    for (int i = 0; i < 32; i++) {
      int offset = i * 100;
      readers.add(() -> read(1, offset, BLOCK - offset));
    }
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<byte[]>> answers = readers.stream().map(executor::submit).toList();
      await(() -> counters.followed.sum() == 31);
      gate.countDown();
      for (int i = 0; i < 32; i++) {
        assertThat(answers.get(i).get()).isEqualTo(slice(BLOCK + i * 100, BLOCK - i * 100));
      }
    }
    assertThat(origin.gets).hasValue(1);
    assertThat(origin.bytes).hasValue(BLOCK);
    await(() -> store.contains(version.block(1)) && budget.bytesInFlight() == 0);
  }

  @Test
  void only_the_first_read_is_a_miss_when_the_fill_of_its_open_ends_just_before_it()
      throws Exception {
    fills.adopt(
        version, origin.getFirst("k", BLOCK, scope.deadlineNanos()), TierName.ORIGIN, scope);
    await(() -> fills.inFlight() == 0);
    // This reader looked into the store too early, and comes too late to follow the fill.
    try (Filling late = fills.fill(BlockRange.whole(version, 0), scope, Kind.READ)) {
      await(() -> late.outcome() != null);
      assertThat(fills.tierOfResident(version.block(0))).isEqualTo(TierName.SSD);
      assertThat(late.tier()).isEqualTo(TierName.ORIGIN);
    }
  }

  @Test
  void a_follower_gets_the_rest_when_the_body_of_an_open_breaks_off() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    origin.breaks.set(1);
    fills.adopt(
        version, origin.getFirst("k", BLOCK, scope.deadlineNanos()), TierName.ORIGIN, scope);
    try (Filling follower = fills.fill(BlockRange.whole(version, 0), scope, Kind.READ)) {
      gate.countDown();
      await(() -> follower.outcome() != null);
      assertThat(follower.outcome()).isInstanceOf(Answer.Complete.class);
    }
    assertThat(read(0, 0, BLOCK)).isEqualTo(slice(0, BLOCK));
    assertThat(origin.bytes).hasValue(BLOCK);
  }

  @Test
  void gives_a_follower_bytes_before_the_block_is_whole() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    try (Filling filling = fills.fill(BlockRange.whole(version, 0), scope, Kind.READ)) {
      await(() -> filling.availableFrom(0) > 0);
      assertThat(filling.outcome()).isNull();
      assertThat(filling.tier()).isEqualTo(TierName.ORIGIN);
      ByteBuffer first = ByteBuffer.allocate(1);
      assertThat(filling.read(0, first)).isTrue();
      assertThat(first.get(0)).isEqualTo(content[0]);
      gate.countDown();
      await(() -> filling.outcome() instanceof Answer.Complete);
    }
  }

  @Test
  void keeps_nothing_of_a_version_that_is_gone() throws Exception {
    origin.put("k", "\"2\"", FakeOrigin.content(2, 3 * BLOCK + 77));
    try (Filling filling = fills.fill(BlockRange.whole(version, 0), scope, Kind.READ)) {
      await(() -> filling.outcome() != null);
      assertThat(filling.outcome()).isInstanceOf(Answer.Changed.class);
    }
    await(() -> fills.inFlight() == 0);
    assertThat(store.contains(version.block(0))).isFalse();
    assertThat(store.openReservations).hasValue(0);
    assertThat(counters.changed.sum()).isEqualTo(1);
  }

  @Test
  void a_member_does_not_wait_for_a_fill_that_may_wait_for_that_member() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    Fills asking = fillsThatAskAnother(gate);
    BlockRange block = BlockRange.whole(version, 0);
    try (Filling relayed = asking.fill(block, scope, Kind.READ)) {
      try (Filling own = asking.fill(block, scope, Kind.FILL)) {
        await(() -> own.outcome() instanceof Answer.Complete);
      }
      assertThat(relayed.outcome()).isNull();
      gate.countDown();
      await(() -> relayed.outcome() instanceof Answer.Complete);
      assertThat(relayed.tier()).as("is passed on").isEqualTo(TierName.ORIGIN);
    }
    await(() -> counters.completed.sum() == 2);
    assertThat(counters.fetched.sum(TierName.ORIGIN, TrafficClass.READ)).isEqualTo(BLOCK);
    assertThat(counters.fetched.sum(TierName.PEER, TrafficClass.READ)).isEqualTo(BLOCK);
  }

  @Test
  void asks_the_bucket_once_when_the_members_ahead_do_not_answer() throws Exception {
    CountDownLatch silence = new CountDownLatch(1);
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    BlockSource silent =
        (range, sink, own) -> {
          silence.countDown();
          return new Answer.Failed("no keep-alive");
        };
    AtomicInteger notified = new AtomicInteger();
    Fills asking = fillsThatAsk(silent, List.of(_ -> notified.incrementAndGet()));
    BlockRange block = BlockRange.whole(version, 0);
    try (Filling ofReader = asking.fill(block, scope, Kind.READ)) {
      silence.await();
      try (Filling ofMember = asking.fill(block, scope, Kind.FILL)) {
        await(() -> counters.followed.sum() == 1);
        gate.countDown();
        await(() -> ofMember.outcome() instanceof Answer.Complete);
        await(() -> ofReader.outcome() instanceof Answer.Complete);
      }
    }
    await(() -> asking.inFlight() == 0);
    assertThat(origin.gets).hasValue(1);
    assertThat(notified).hasValue(1);
    assertThat(counters.besideOwner.sum()).isOne();
    assertThat(store.commits).hasValue(1);
    assertThat(counters.fetched.sum(TierName.ORIGIN, TrafficClass.READ)).isEqualTo(BLOCK);
    assertThat(store.contains(version.block(0))).isTrue();
    assertThat(store.openReservations).hasValue(0);
    await(() -> budget.bytesInFlight() == 0);
  }

  @Test
  void cells_that_came_with_checksums_are_not_summed_again() throws Exception {
    BlockSource member =
        (range, sink, _) -> {
          sink.write(ByteBuffer.wrap(content, 0, range.length()), TierName.PEER);
          sink.noteChecksums(2, new int[] {22, 33});
          return new Answer.Complete();
        };
    try (Filling copy =
        fillsThatAsk(member, List.of()).fill(BlockRange.whole(version, 0), scope, Kind.READ)) {
      await(() -> copy.outcome() != null);
      ByteBuffer cell = ByteBuffer.allocate(4_096);
      assertThat(copy.checksums().ofRange(3 * 4_096, cell)).isEqualTo(33);
      assertThat(copy.checksums().ofRange(4 * 4_096, cell)).isEqualTo(Crcs.of(cell));
    }
  }

  @Test
  void readers_join_whichever_fill_is_running() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    Fills asking = fillsThatAskAnother(gate);
    BlockRange block = BlockRange.whole(version, 0);
    try (Filling first = asking.fill(block, scope, Kind.READ);
        Filling second = asking.fill(block, scope, Kind.READ)) {
      assertThat(counters.followed.sum()).isEqualTo(1);
      gate.countDown();
      await(() -> first.outcome() instanceof Answer.Complete);
      await(() -> second.outcome() instanceof Answer.Complete);
    }
  }

  @Test
  void fills_that_wait_for_a_member_leave_buffers_to_those_that_it_may_wait_for() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    byte[] large = FakeOrigin.content(3, 12 * BLOCK);
    origin.put("large", "\"1\"", large);
    Version other = origin.version(new ObjectName(name.volume(), "large"), BLOCK);
    Fills asking = fillsThatAskAnother(gate);
    List<Filling> waiting = new ArrayList<>();
    for (int block = 0; block < 7; block++) {
      waiting.add(asking.fill(BlockRange.whole(other, block), scope, Kind.READ));
    }
    await(() -> budget.bytesInFlight() == 6L * BLOCK);
    assertThat(read(0, 0, BLOCK)).isEqualTo(slice(0, BLOCK));
    gate.countDown();
    // Any one of the seven may be the fill that waits for another's buffer.
    await(() -> {
      List<Filling> ended = waiting.stream().filter(one -> one.outcome() != null).toList();
      ended.forEach(Filling::close);
      return ended.size() == waiting.size();
    });
    assertThat(waiting).allMatch(filling -> filling.outcome() instanceof Answer.Complete);
  }

  /**
   * Ones that ask a member first, which has the bytes from the bucket and sends them after the
   * gate.
   */
  private Fills fillsThatAskAnother(CountDownLatch gate) {
    BlockSource member =
        (range, sink, own) -> {
          try {
            gate.await();
          } catch (InterruptedException e) {
            throw new IOException(e);
          }
          return new OriginSource(origin, TierName.ORIGIN).read(range, sink, own);
        };
    return fillsThatAsk(member, List.of());
  }

  private Fills fillsThatAsk(BlockSource member, List<Consumer<BlockRange>> listeners) {
    return new Fills(
        budget,
        store,
        new FixedTiers(
            List.of(new Tier("first owner", member)),
            List.of(new Tier("bucket", new OriginSource(origin, TierName.ORIGIN)))),
        new Fills.Limits(Duration.ofSeconds(60), Duration.ofSeconds(60), Duration.ofSeconds(1)),
        counters,
        listeners);
  }

  @Test
  void fill_of_a_warm_up_that_a_reader_joins_is_the_readers() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    ReadScope warmUp = new ReadScope("w", TrafficClass.WARM_UP, scope.deadlineNanos());
    BlockRange block = BlockRange.whole(version, 0);
    try (Filling first = fills.fill(block, warmUp, Kind.READ)) {
      await(() -> first.availableFrom(0) > 0);
      assertThat(origin.forWhom.get()).isEqualTo(TrafficClass.WARM_UP);
      try (Filling joined = fills.fill(block, scope, Kind.READ)) {
        assertThat(origin.forWhom.get()).isEqualTo(TrafficClass.READ);
        fills.fill(block, warmUp, Kind.READ).close();
        assertThat(origin.forWhom.get()).as("and stays it").isEqualTo(TrafficClass.READ);
        gate.countDown();
        await(() -> joined.outcome() instanceof Answer.Complete);
      }
    }
    assertThat(counters.fetched.sum(TierName.ORIGIN, TrafficClass.READ)).isEqualTo(BLOCK);
  }

  @Test
  void own_extent_that_is_not_worth_waiting_for_is_not_read() throws Exception {
    assertThat(read(1, 0, BLOCK)).isEqualTo(slice(BLOCK, BLOCK));
    await(() -> store.contains(version.block(1)));
    StoreSource own = new StoreSource(store, budget);
    BlockRange range = BlockRange.whole(version, 1);
    ByteBuffer target = ByteBuffer.allocate(BLOCK);
    store.isCold = true;
    assertThat(own.readIfWorthWaiting(range, into(target), scope))
        .isInstanceOf(Answer.Absent.class);
    store.isCold = false;
    assertThat(own.readIfWorthWaiting(range, into(target), scope))
        .isInstanceOf(Answer.Complete.class);
  }

  @Test
  void serves_readers_although_the_store_refuses() throws Exception {
    store.isRefusing = true;
    assertThat(read(0, 5, 100)).isEqualTo(slice(5, 100));
    await(() -> fills.inFlight() == 0);
    assertThat(counters.unstored.sum()).isEqualTo(1);
    await(() -> budget.bytesInFlight() == 0);
  }

  @Test
  void takes_room_in_the_store_before_it_asks_for_the_first_byte() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    try (Filling filling = fills.fill(BlockRange.whole(version, 0), scope, Kind.READ)) {
      await(() -> filling.availableFrom(0) > 0);
      assertThat(store.openReservations).hasValue(1);
      gate.countDown();
    }
    await(() -> fills.inFlight() == 0);
    assertThat(store.openReservations).hasValue(0);
  }

  @Test
  void does_not_ask_again_while_the_disk_takes_its_time() throws Exception {
    store.disk = new CompletableFuture<>();
    read(0, 0, BLOCK);
    assertThat(read(0, 0, BLOCK)).isEqualTo(slice(0, BLOCK));
    assertThat(origin.gets).hasValue(1);
    store.disk.complete(true);
    await(() -> fills.inFlight() == 0);
    assertThat(store.openReservations).hasValue(0);
  }

  @Test
  void reads_its_own_disk_when_the_block_came_meanwhile() throws Exception {
    read(0, 0, BLOCK);
    await(() -> fills.inFlight() == 0);
    assertThat(read(0, 0, BLOCK)).isEqualTo(slice(0, BLOCK));
    assertThat(origin.gets).hasValue(1);
    assertThat(counters.fetched.sum(TierName.ORIGIN, scope.trafficClass())).isEqualTo(BLOCK);
  }

  @Test
  void the_second_read_is_a_hit_while_the_block_still_waits_for_its_write() throws Exception {
    store.disk = new CompletableFuture<>();
    BlockRange block = BlockRange.whole(version, 1);
    try (Filling first = fills.fill(block, scope, Kind.READ)) {
      await(() -> first.outcome() != null);
      try (Filling second = fills.fill(block, scope, Kind.READ)) {
        assertThat(first.tier()).isEqualTo(TierName.ORIGIN);
        assertThat(second.tier()).isEqualTo(TierName.SSD);
      }
    }
    assertThat(origin.gets).hasValue(1);
  }

  @Test
  void a_holder_that_keeps_its_buffers_is_told_to_come_back_and_another_is_served()
      throws Exception {
    origin.put("large", "\"1\"", FakeOrigin.content(3, 40 * BLOCK));
    Version large = origin.version(new ObjectName(name.volume(), "large"), BLOCK);
    ReadScope greedy = scope.heldBy(new Permits.Holder("team-a", "10.0.0.9"));
    List<Filling> kept = new ArrayList<>();
    for (int block = 0; block < 40; block++) {
      kept.add(fills.fill(BlockRange.whole(large, block), greedy, Kind.READ));
    }
    await(() -> kept.stream().allMatch(filling -> filling.outcome() != null));

    ReadScope other = scope.heldBy(new Permits.Holder("team-b", "10.0.0.9"));
    try (Filling filling = fills.fill(BlockRange.whole(version, 0), other, Kind.READ)) {
      await(() -> filling.outcome() != null);
      assertThat(filling.outcome()).isInstanceOf(Answer.Complete.class);
    }

    assertThat(origin.holder).isEqualTo(other.holder());
    assertThat(kept).filteredOn(filling -> filling.outcome() instanceof Answer.Busy).hasSize(33);
    assertThat(counters.shed.sum()).isEqualTo(33);
    kept.forEach(Filling::close);
    await(() -> budget.bytesInFlight() == 0);
  }

  @Test
  void lent_bytes_keep_their_buffer_and_few_are_lent_at_once() throws Exception {
    Loaded lent;
    try (Filling filling = fills.fill(BlockRange.whole(version, 1), scope, Kind.READ)) {
      await(() -> fills.inFlight() == 0);
      lent = Objects.requireNonNull(filling.lend(7, 100, scope.holder()));
      List<Loaded> more =
          Stream.generate(() -> filling.lend(0, 1, scope.holder()))
              .limit(budget.buffers())
              .takeWhile(Objects::nonNull)
              .toList();
      assertThat(more).hasSizeLessThan(budget.buffers() / 3);
      more.forEach(Loaded::close);
    }
    read(2, 0, BLOCK); // This fill would take the same buffer.
    assertThat(lent.bytes()).isEqualTo(ByteBuffer.wrap(slice(BLOCK + 7, 100)));
    lent.close();
    await(() -> budget.bytesInFlight() == 0);
  }

  private Fills fills(Duration bufferWait) {
    StoreSource own = new StoreSource(store, budget);
    OriginSource bucket = new OriginSource(origin, TierName.ORIGIN);
    return new Fills(
        budget,
        store,
        new FixedTiers(List.of(), List.of(new Tier("own", own), new Tier("bucket", bucket))),
        new Fills.Limits(bufferWait, Duration.ofSeconds(20), Duration.ofSeconds(1)),
        counters,
        List.of());
  }

  private static ByteSink into(ByteBuffer target) {
    return new ByteSink() {
      @Override
      public ByteBuffer claim(int maxBytes) {
        return target.slice(target.position(), Math.min(maxBytes, target.remaining()));
      }

      @Override
      public void commit(int bytes, TierName tier) {
        target.position(target.position() + bytes);
      }
    };
  }

  private byte[] read(int block, int offset, int length) throws Exception {
    ByteBuffer target = ByteBuffer.allocate(length);
    Answer answer =
        fills
            .asSource(new StoreSource(store, budget), Kind.READ)
            .read(new BlockRange(version, block, offset, length), into(target), scope);
    assertThat(answer).isInstanceOf(Answer.Complete.class);
    return target.array();
  }

  private byte[] slice(int offset, int length) {
    return java.util.Arrays.copyOfRange(content, offset, offset + length);
  }

  static void await(Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.call()) {
      assertThat(System.nanoTime()).as("condition within 60 s").isLessThan(deadline);
      Thread.onSpinWait();
      Thread.yield();
    }
  }

  @Test
  void readers_of_a_local_copy_share_one_transfer_and_none_waits_for_room() throws Exception {
    Fills asking = fillsThatAskAnother(new CountDownLatch(0));
    BlockRange block = BlockRange.whole(version, 0);
    ByteBuffer bytes = ByteBuffer.allocate(BLOCK);
    store.isBehind = true;
    assertThat(asking.copy(block, into(bytes), scope)).isInstanceOf(Answer.Absent.class);
    store.isBehind = false;
    store.disk = new CompletableFuture<>();
    for (int reader = 0; reader < 2; reader++) {
      assertThat(asking.copy(block, into(bytes.clear()), scope)).isEqualTo(new Answer.Complete());
      assertThat(bytes.array()).isEqualTo(slice(0, BLOCK));
    }
    assertThat(origin.gets).hasValue(1);
    assertThat(asking.isRunning(block.key())).isTrue();
    assertThat(asking.inFlight()).isOne();
    store.disk.complete(true);
    await(() -> budget.bytesInFlight() == 0);
  }

  @ParameterizedTest
  @CsvSource({"1, false, 1", "1, true, 1", "2, false, 0", "2, true, 0"})
  void a_local_copy_takes_the_page_cache_only_for_a_crowd(int readers, boolean haveLeft, int direct)
      throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    Fills asking = fillsThatAskAnother(gate);
    BlockRange block = BlockRange.whole(version, 0);
    for (int reader = 0; reader < readers; reader++) {
      Filling filling = asking.fill(block, scope, Kind.READ);
      if (haveLeft) {
        filling.close();
      }
    }
    gate.countDown();
    await(() -> store.contains(block.key()));
    assertThat(store.directCommits).hasValue(direct);
  }

  @Test
  void a_reader_that_waits_for_its_copy_is_no_crowd() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    Fills asking = fillsThatAskAnother(gate);
    BlockRange block = BlockRange.whole(version, 0);
    ByteBuffer read = ByteBuffer.allocate(BLOCK);
    FutureTask<Answer> copy = new FutureTask<>(() -> asking.copy(block, into(read), scope));
    Thread reader = Thread.ofPlatform().start(copy);
    await(() -> reader.getState() == Thread.State.TIMED_WAITING);
    gate.countDown();
    assertThat(copy.get()).isInstanceOf(Answer.Complete.class);
    assertThat(read.array()).isEqualTo(slice(0, BLOCK));
    await(() -> store.contains(block.key()) && budget.bytesInFlight() == 0);
    assertThat(store.directCommits).hasValue(1);
  }

  @Test
  void a_hinted_block_names_its_true_source_before_its_fill_has_ended() throws Exception {
    CompletableFuture<Fills> mirror = new CompletableFuture<>();
    CompletableFuture<TierName> reported = new CompletableFuture<>();
    Tier source = new Tier("source", new OriginSource(origin, TierName.SOURCE_REGION));
    mirror.complete(
        new Fills(
            budget,
            store,
            new FixedTiers(List.of(), List.of(source)),
            new Fills.Limits(Duration.ofSeconds(60), Duration.ofSeconds(60), Duration.ofSeconds(1)),
            counters,
            List.of(block -> reported.complete(mirror.join().tierOfResident(block.key())))));

    mirror.join().hint(BlockRange.whole(version, 0), scope);

    assertThat(reported.get()).isEqualTo(TierName.SOURCE_REGION);
  }

  @Test
  void blocks_that_other_members_send_ahead_take_half_of_the_buffers() {
    origin.put("large", "\"1\"", new byte[5 * BLOCK]);
    Version large = origin.version(new ObjectName(name.volume(), "large"), BLOCK);
    CountDownLatch gate = new CountDownLatch(1);
    Fills asking = fillsThatAskAnother(gate);
    for (int block = 0; block < 5; block++) {
      assertThat(asking.prefetch(BlockRange.whole(large, block), scope) != null)
          .isEqualTo(block < 4);
    }
    gate.countDown();
  }
}
