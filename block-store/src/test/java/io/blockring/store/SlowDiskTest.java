package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.names.BlockKey;
import io.blockring.client.read.ByteBudget;
import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.DiskWatch.FailedRead;
import io.blockring.store.StoreStatistics.DiskState;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.disk.PageCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk whose threads are held up: by others who read, or by a device that does not answer. */
@Timeout(120)
class SlowDiskTest {
  private static final BlockKey KEY = TestBlocks.key(1);
  private static final Duration DEADLINE = Duration.ofSeconds(40);

  /** Than a disk that relapses is left alone. */
  private static final Duration LATER = Duration.ofHours(5);

  private static final Duration TOO_SLOW = Duration.ofSeconds(11);

  @TempDir Path path;

  private final AtomicLong now = new AtomicLong(-5);
  private final CountDownLatch answers = new CountDownLatch(1);
  private @Nullable Disk opened;

  private Disk disk() {
    return Objects.requireNonNull(opened);
  }

  private void open() throws Exception {
    open(DEADLINE);
  }

  private void open(Duration readDeadline) throws Exception {
    opened =
        Disk.open(
            TestBlocks.disk(path, 4),
            settings(readDeadline),
            new StoreCounters(),
            "disk-test",
            now::get);
    Reservation reservation =
        Objects.requireNonNull(
            disk().reserve(KEY, TestBlocks.VOLUME, 0, TestBlocks.EXTENT_BYTES, false, false));
    try (reservation) {
      ByteBuffer bytes = TestBlocks.bytes(KEY, TestBlocks.EXTENT_BYTES);
      assertThat(reservation.commit(bytes).get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  @AfterEach
  void close() {
    answers.countDown();
    disk().close();
  }

  private StoreSettings settings(Duration readDeadline) {
    StoreSettings some = TestBlocks.settings(TestBlocks.disk(path, 4));
    return new StoreSettings(
        some.disks(),
        2,
        2,
        64L << 20,
        Duration.ofHours(1),
        1L << 40,
        readDeadline,
        Duration.ofHours(1),
        0.25,
        some.volumes());
  }

  /** Until it answers, whatever is asked of it waits. */
  private void holdUp() {
    holdUp(() -> await(answers));
  }

  private void holdUp(Runnable wait) {
    CountDownLatch isHeldUp = new CountDownLatch(2);
    for (int i = 0; i < 2; i++) {
      disk()
          .readers
          .tryRun(
              () -> {
                isHeldUp.countDown();
                wait.run();
              },
              () -> {});
    }
    await(isHeldUp);
  }

  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private BlockLease lease() {
    return Objects.requireNonNull(disk().lease(KEY, FingerprintMap.of(KEY)));
  }

  @Test
  void reader_of_a_disk_that_is_too_busy_gives_up_and_holds_nothing() throws Exception {
    open();
    holdUp();
    try (BlockLease lease = lease()) {
      CompletableFuture<?> loaded = lease.load(0, lease.length(), true, null);
      waitInQueueForTooLong();
      assertThatThrownBy(loaded::get).hasMessageContaining("is busy");
    }
    answers.countDown();
    disk().readers.shutdown();
    assertThat(disk().readers.awaitEnd(Duration.ofSeconds(30))).isTrue();
    assertThat(disk().readers.shed()).isEqualTo(1);
    assertThat(disk().statistics().activeLeases()).isZero();
    assertThat(disk().health.state()).isEqualTo(DiskState.HEALTHY);
  }

  private void waitInQueueForTooLong() {
    disk().readers.calls.advance(DEADLINE.plusSeconds(1));
    disk().watch.loads.forEach(BlockLoad::failIfLate);
  }

  @Test
  void disk_that_answers_nobody_is_left_alone_and_its_readers_go() throws Exception {
    open();
    holdUp();
    try (BlockLease lease = lease()) {
      CompletableFuture<?> waiting = lease.load(0, lease.length(), true, null);
      disk().readers.calls.advance(TOO_SLOW);
      disk().watch.look();
      assertThat(disk().health.state()).isEqualTo(DiskState.SUSPECT);
      assertThatThrownBy(waiting::get).hasRootCauseInstanceOf(IOException.class);
    }
    assertThat(disk().lease(KEY, FingerprintMap.of(KEY))).isNull();
  }

  @Test
  void disk_that_answers_anybody_is_busy_until_one_read_hangs() throws Exception {
    open();
    holdUp();
    answerOneReadAfter(TOO_SLOW);
    assertThat(disk().health.state()).isEqualTo(DiskState.HEALTHY);
    answerOneReadAfter(DEADLINE);
    assertThat(disk().health.trouble()).contains("a read has not returned");
  }

  private void answerOneReadAfter(Duration wait) {
    disk().readers.calls.advance(wait);
    disk().readers.calls.begins();
    disk().watch.look();
    disk().readers.calls.ends();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void threads_that_wait_for_a_processor_or_a_lock_are_no_fault_of_the_disk(boolean isRunnable)
      throws Exception {
    open();
    holdUp(() -> {
      while (isRunnable && answers.getCount() > 0) {
        Thread.yield();
      }
      await(answers);
    });
    try (BlockLease lease = lease()) {
      CompletableFuture<?> waiting = lease.load(0, lease.length(), true, null);
      for (int i = 0; i < TOO_SLOW.dividedBy(DiskWatch.INTERVAL); i++) {
        now.addAndGet(DiskWatch.INTERVAL.toNanos());
        disk().watch.look();
        // Samples are apart, so that one short page fault is not seen by all of them.
        LockSupport.parkNanos(2_000_000);
      }
      answers.countDown();
      assertThat(waiting).as("no miss").succeedsWithin(Duration.ofSeconds(60));
    }
    assertThat(disk().health.state()).isEqualTo(DiskState.HEALTHY);
  }

  @Test
  void three_blocks_for_which_the_device_takes_too_long_make_the_disk_suspect() throws Exception {
    open();
    // To stop a load halfway: it finds no header here, and waits for the table to drop the block.
    BlockKey key = TestBlocks.packedKey(1);
    long fingerprint = FingerprintMap.of(key);
    Place place = TestBlocks.packed(0, 0, 1000);
    for (int i = 0; i < 3; i++) {
      assertThat(disk().health.state()).isEqualTo(DiskState.HEALTHY);
      synchronized (disk().table) {
        CompletableFuture<?> loaded =
            new StoredBlock(disk(), key, fingerprint, place).load(0, 1, true, null);
        while (!isReadWaitingForTable()) {
          Thread.yield();
        }
        disk().readers.calls.advance(TOO_SLOW);
        disk().watch.loads.forEach(BlockLoad::failIfLate);
        assertThat(loaded).isCompletedExceptionally();
      }
      while (disk().table.leases() > 0) {
        Thread.yield();
      }
    }
    assertThat(disk().health.trouble()).contains("the device took more than 10000 ms");
  }

  private static boolean isReadWaitingForTable() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getMethodName().equals("dropCorrupt"));
  }

  @Test
  void leases_and_drops_do_not_wait_for_a_flush_that_hangs() throws Exception {
    open();
    synchronized (disk().log) {
      Thread flush = Thread.ofPlatform().start(disk().upkeep::tend);
      while (flush.getState() != Thread.State.BLOCKED) {
        LockSupport.parkNanos(1_000_000);
      }
      Runnable reader =
          () -> {
            lease().close();
            disk().drop(FingerprintMap.of(KEY), BlockStore.DropReason.ASKED);
          };
      assertThat(CompletableFuture.runAsync(reader)).succeedsWithin(Duration.ofSeconds(60));
    }
  }

  @Test
  void old_flaw_is_forgotten_once_the_disk_reads_well() throws Exception {
    open();
    FailedRead flaw = new FailedRead(path, 0, 4096); // A directory: it can be opened, not read.
    failReads(2, flaw);
    assertThat(disk().watch.lastFailedRead()).as("borne").isNull();
    failReads(1, flaw);
    assertThat(disk().watch.lastFailedRead()).isEqualTo(flaw);
    disk().watch.check();
    assertThat(disk().health.state()).as("it cannot be read still").isEqualTo(DiskState.SUSPECT);

    Path format = path.resolve(DiskFormat.FILE);
    disk().health.reads.recovered();
    disk().watch.check();
    assertThat(disk().watch.lastFailedRead()).isNull();
    disk().health.reads.suspect("something else");
    now.addAndGet(LATER.toNanos());
    disk().watch.check();
    assertThat(disk().health.state()).isEqualTo(DiskState.HEALTHY);

    failReads(3, new FailedRead(format, 0, 4096));
    now.addAndGet(LATER.toNanos());
    disk().watch.check();
    assertThat(disk().watch.lastFailedRead()).as("read in a trial").isNull();
    assertThat(disk().health.state()).isEqualTo(DiskState.HEALTHY);
  }

  @Test
  void a_reader_who_waited_in_vain_spares_others_the_wait_for_seconds() throws Exception {
    open();
    disk().upkeep.tend();
    DiskFile file = disk().files.of(0);
    PageCache.dropPages(file);
    holdUp();
    try (BlockLease lease = lease()) {
      assumeTrue(!lease.isInPageCache(0, 1), "this file system keeps its files in memory");
      assertThat(lease.isWorthWaitingFor(0, 1)).isTrue();
      CompletableFuture<?> loaded = lease.load(0, 1, true, null);
      waitInQueueForTooLong();
      assertThat(loaded).isCompletedExceptionally();
      assertThat(lease.isWorthWaitingFor(0, 1)).isFalse();
      now.addAndGet(Duration.ofSeconds(5).toNanos());
      assertThat(lease.isWorthWaitingFor(0, 1)).isTrue();
    }
  }

  /** A call to a FUSE file system hangs in state S, which the device clock does not count. */
  @Test
  void a_hang_that_the_device_clock_misses_spares_later_readers_the_wait() throws Exception {
    open(Duration.ofMillis(2));
    holdUp();
    try (BlockLease lease = lease()) {
      CompletableFuture<?> load = lease.load(0, 1, true, null);
      while (!load.isDone()) {
        disk().watch.loads.forEach(BlockLoad::failIfLate);
      }
      assertThatThrownBy(load::get).hasCauseInstanceOf(TimeoutException.class);
    }
    assertThat(disk().health.isAnswering()).isFalse();
  }

  @Test
  void a_disk_that_is_given_up_fails_its_loads_and_keeps_their_buffers_until_it_answers()
      throws Exception {
    open();
    holdUp();
    ByteBudget budget = new ByteBudget(4L * TestBlocks.EXTENT_BYTES, TestBlocks.EXTENT_BYTES);
    try (BlockLease lease = lease()) {
      CompletableFuture<?> load = lease.load(0, lease.length(), true, budget, Holder.SELF);
      disk().abandon();
      assertThat(load).isCompletedExceptionally();
      assertThat(lease.load(0, lease.length(), true, budget, Holder.SELF))
          .isCompletedExceptionally();
    }
    assertThat(budget.bytesInFlight()).isEqualTo(TestBlocks.EXTENT_BYTES);
    answers.countDown();
    while (!disk().hasLeft()) {
      Thread.yield();
    }
    assertThat(budget.bytesInFlight()).isZero();
  }

  private void failReads(int times, FailedRead read) {
    for (int i = 0; i < times; i++) {
      disk().watch.readFailed(new IOException("EIO"), read);
    }
  }

  private List<CompletableFuture<Boolean>> queueTemporaryBlocks(int count) {
    CountDownLatch isHeldUp = new CountDownLatch(2);
    for (int i = 0; i < 2; i++) {
      disk()
          .writers
          .tryRun(
              () -> {
                isHeldUp.countDown();
                await(answers);
              },
              () -> {});
    }
    await(isHeldUp);
    return IntStream.range(10, 10 + count)
        .mapToObj(i -> disk().reserve(TestBlocks.key(i), TestBlocks.VOLUME, 0, 1, false, false))
        .map(room -> room.commitTemporary(ByteBuffer.allocateDirect(1), new CellChecksums(1)))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_disk_in_trouble_releases_the_blocks_that_wait_for_it(boolean isGivenUp) throws Exception {
    open();
    CompletableFuture<Boolean> write = queueTemporaryBlocks(1).getFirst();
    disk().watch.look();
    assertThat(write).isNotDone();
    if (isGivenUp) {
      disk().abandon();
    } else {
      disk().health.writes.suspect("hangs");
      disk().watch.look();
    }
    assertThat(write).isCompletedWithValue(false);
    assertThat(disk().table.leases()).isZero();
  }

  @Test
  void a_burst_of_temporary_blocks_spills_into_the_page_cache_without_a_flush() throws Exception {
    open();
    List<CompletableFuture<Boolean>> writes = queueTemporaryBlocks(20);
    answers.countDown();
    assertThat(writes).allMatch(CompletableFuture::join);
    assertThat(disk().commits.spilled(0)).isBetween(10L, 12L);
    assertThat(disk().commits.dirtyBytes()).isEqualTo(TestBlocks.EXTENT_BYTES);
  }

  @Test
  void a_long_queue_stops_read_ahead_and_a_load_waits_from_its_own_start() throws Exception {
    open();
    holdUp();
    disk().readers.calls.advance(LATER);
    ByteBudget budget = new ByteBudget(4L * TestBlocks.EXTENT_BYTES, TestBlocks.EXTENT_BYTES);
    try (BlockLease lease = lease()) {
      for (int i = 0; i < 17; i++) {
        assertThat(lease.isDiskBusy()).isFalse();
        var _ = lease.load(0, 1, true, null);
      }
      assertThat(lease.isDiskBusy()).isTrue();
      disk().readers.calls.advance(DEADLINE);
      disk().watch.loads.forEach(BlockLoad::failIfLate);
      assertThat(disk().watch.loads)
          .hasSize(17)
          .allMatch(load -> load.isOf(Place.large(0, lease.length())))
          .noneMatch(load -> load.isOf(Place.large(1, lease.length())));
      disk().health.reads.suspect("hangs");
      assertThat(lease.load(0, lease.length(), true, budget, Holder.SELF))
          .isCompletedExceptionally();
      assertThat(budget.bytesInFlight()).isZero();
    }
  }
}
