package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadAhead.Hint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ObjectReadsTest {
  private static final int BLOCK = 8_192;
  private final Version version = Content.version("o", "\"1\"", 100_001, BLOCK);
  private final ByteBudget budget = new ByteBudget(16 * BLOCK, BLOCK);
  private final ReadScope scope = ReadScope.forReader(60_000);

  @Test
  void streams_and_bulk_reads_any_range_right_when_sources_fail_at_random() throws Exception {
    // Side by side, because most of the time goes into pauses between attempts.
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Long>> runs = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        long seed = i;
        runs.add(threads.submit(() -> readRandomRanges(seed)));
      }
      for (Future<Long> run : runs) {
        assertThat(run.get()).as("bytes in flight").isZero();
      }
    }
  }

  /** Returns the bytes that stay in flight. */
  private long readRandomRanges(long seed) throws Exception {
    ByteBudget budget = new ByteBudget(16 * BLOCK, BLOCK);
    SplittableRandom random = new SplittableRandom(seed);
    ObjectReads reads = reads(flaky(seed), budget);
    for (int n = 0; n < 10; n++) {
      int offset = random.nextInt((int) version.size());
      int length = 1 + random.nextInt((int) version.size() - offset);
      Content.Reader reader = new Content.Reader(length, 3_000);
      reads.stream(version, offset, length, reader, scope);
      assertThat(reader.bytes())
          .as("seed %d run %d", seed, n)
          .isEqualTo(Content.of(version, offset, length));

      ByteBuffer target = ByteBuffer.allocateDirect(length + 10).position(5).limit(length + 5);
      reads.bulk(version, offset, target, 4, scope);
      assertThat(target.position()).isEqualTo(length + 5);
      byte[] got = new byte[length];
      target.get(5, got);
      assertThat(got).as("seed %d run %d", seed, n).isEqualTo(Content.of(version, offset, length));
    }
    while (budget.bytesInFlight() > 0 && !scope.isExpired()) {
      Thread.sleep(1); // A read-ahead returns its buffer on its own thread.
    }
    return budget.bytesInFlight();
  }

  @Test
  void never_ends_silently_short() {
    BlockSource liar =
        (range, sink, s) -> {
          Content.deliver(range, range.length() / 2, sink, TierName.PEER, 999);
          return new Answer.Complete();
        };
    assertRefused(liar, ReadException.Kind.UNAVAILABLE);
  }

  @Test
  void tells_a_changed_version_from_a_bucket_that_denies_and_one_that_is_down() {
    assertRefused((r, s, o) -> new Answer.Changed("412"), ReadException.Kind.CHANGED);
    assertRefused(trouble(OriginException.Kind.DENIED), ReadException.Kind.DENIED);
    assertRefused(trouble(OriginException.Kind.UNAVAILABLE), ReadException.Kind.UNAVAILABLE);
  }

  @Test
  void waits_while_the_cluster_is_busy_and_then_reads_on() throws Exception {
    AtomicInteger refusals = new AtomicInteger(3);
    Content.Source source = new Content.Source(TierName.PEER, 999);
    ObjectReads reads =
        reads(
            (range, sink, s) ->
                refusals.getAndDecrement() > 0
                    ? new Answer.Busy("full", Duration.ofMillis(1))
                    : source.read(range, sink, s),
            budget);
    Content.Reader reader = new Content.Reader(100, 100);
    assertThat(reads.stream(version, 0, 100, reader, scope)).isEqualTo(TierName.PEER);
    assertThat(reader.bytes()).isEqualTo(Content.of(version, 0, 100));
  }

  @Test
  void a_source_that_holds_its_answers_gets_the_whole_window_and_few_reads() throws Exception {
    Version large = Content.version("large", "\"1\"", 1_000L * BLOCK, BLOCK);
    Set<Integer> read = ConcurrentHashMap.newKeySet();
    Set<Integer> hinted = ConcurrentHashMap.newKeySet();
    CountDownLatch isFull = new CountDownLatch(1);
    BlockSource holding =
        new BlockSource() {
          @Override
          public Answer read(BlockRange range, ByteSink sink, ReadScope s) throws IOException {
            read.add(range.blockIndex());
            try {
              isFull.await(60, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
              throw new IOException(e);
            }
            return new Answer.Changed("the test is over");
          }

          @Override
          public Hint hint(BlockRange block, ReadScope s) {
            if (s.trafficClass() == TrafficClass.READ_AHEAD
                && hinted.add(block.blockIndex())
                && hinted.size() == 124) {
              isFull.countDown();
            }
            return Hint.TAKEN;
          }
        };
    ObjectReads reads = new ObjectReads(holding, budget, new ReadAhead(holding, 128));
    ByteSink get =
        new ByteSink() {
          @Override
          public ByteBuffer claim(int maxBytes) {
            throw new AssertionError("no byte comes");
          }

          @Override
          public void commit(int bytes, TierName tier) {}

          @Override
          public long promised() {
            return large.size();
          }
        };

    // As a GET does, it reads less at a time than it has promised.
    assertThatThrownBy(() -> reads.stream(large, 0, 64 * BLOCK, get, scope))
        .isInstanceOf(ReadException.class);

    assertThat(hinted).hasSize(124).allMatch(block -> block > 4 && block <= 128);
    assertThat(read).allMatch(block -> block <= 4);
  }

  @Test
  void resident_blocks_need_no_read_ahead() {
    BlockSource readPath =
        new BlockSource() {
          @Override
          public Answer read(BlockRange range, ByteSink sink, ReadScope s) {
            throw new AssertionError("nothing is read");
          }

          @Override
          public boolean isResident(BlockKey key) {
            return key.index() < 10;
          }
        };
    ObjectReads reads = reads(readPath, budget);

    assertThat(reads.needsReadAhead(version, 5 * BLOCK, 7 * BLOCK)).isFalse();
    assertThat(reads.needsReadAhead(version, 9 * BLOCK, BLOCK)).isFalse();
    assertThat(reads.needsReadAhead(version, 9 * BLOCK, BLOCK + 1)).isTrue();
  }

  @Test
  void refuses_a_range_beyond_the_end_with_the_numbers() {
    ObjectReads reads = reads(new Content.Source(TierName.PEER, 999), budget);
    assertThatThrownBy(() -> reads.stream(version, 100_000, 2, new Content.Reader(2, 2), scope))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("100000+2")
        .hasMessageContaining("100001");
  }

  private static ObjectReads reads(BlockSource readPath, ByteBudget budget) {
    return new ObjectReads(readPath, budget, new ReadAhead(readPath, budget.buffers()));
  }

  private void assertRefused(BlockSource readPath, ReadException.Kind kind) {
    ObjectReads reads = reads(readPath, budget);
    assertThatThrownBy(
            () -> reads.stream(version, 0, version.size(), new Content.Reader(100_001, 999), scope))
        .isInstanceOfSatisfying(ReadException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    assertThatThrownBy(() -> reads.bulk(version, 0, ByteBuffer.allocate(50_000), 4, scope))
        .isInstanceOfSatisfying(ReadException.class, e -> assertThat(e.kind()).isEqualTo(kind));
  }

  private static BlockSource trouble(OriginException.Kind kind) {
    return (r, s, o) -> new Answer.OriginTrouble(kind, "said so", Duration.ZERO);
  }

  /**
   * Breaks off at a random byte now and then, always with a reason that another attempt may cure.
   */
  private static BlockSource flaky(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return (range, sink, s) -> {
      int delivered = range.length();
      synchronized (random) {
        if (random.nextInt(5) == 0) {
          delivered = random.nextInt(range.length());
        }
      }
      Content.deliver(range, delivered, sink, TierName.PEER, 2_000);
      return delivered == range.length()
          ? new Answer.Complete()
          : new Answer.Busy("later", Duration.ofMillis(1));
    };
  }

  @Test
  void a_stream_takes_its_prefetches_in_order_and_closes_those_that_it_never_reaches() {
    List<String> steps = new ArrayList<>();
    BlockSource source =
        new BlockSource() {
          @Override
          public Answer read(BlockRange range, ByteSink sink, ReadScope s) throws IOException {
            steps.add("read " + range.blockIndex() + " from " + range.offset());
            return range.blockIndex() == 0
                ? new Content.Source(TierName.SSD, BLOCK).read(range, sink, s)
                : new Answer.Changed("412");
          }

          @Override
          public Prefetch prefetch(BlockRange range, ReadScope s) {
            int block = range.blockIndex();
            steps.add(s.trafficClass().label() + " " + block);
            return new Prefetch() {
              @Override
              public Answer copyTo(ByteSink sink, ReadScope reader) throws IOException {
                Content.deliver(range, block == 1 ? BLOCK : 7, sink, TierName.PEER, BLOCK);
                return block == 1 ? new Answer.Complete() : new Answer.Failed("reset");
              }

              @Override
              public void close() {
                steps.add("close " + block);
              }
            };
          }
        };
    ObjectReads reads =
        new ObjectReads(source, budget, new ReadAhead(source, 16, _ -> {}, Runnable::run));
    Content.Reader reader = new Content.Reader(7 * BLOCK, BLOCK);

    assertThatThrownBy(() -> reads.stream(version, 0, 7 * BLOCK, reader, scope))
        .hasMessageContaining("is gone");

    assertThat(reader.bytes()).isEqualTo(Content.of(version, 0, 2 * BLOCK + 7));
    assertThat(String.join(", ", steps))
        .isEqualTo(
            "read-ahead 1, read-ahead 2, read-ahead 3, read 0 from 0, read-ahead 4, read-ahead 5, "
                + "close 1, read-ahead 6, close 2, read 2 from 7, close 3, close 4, close 5, close 6");
  }

  @Test
  void a_source_without_room_of_its_own_is_read_ahead_into_buffers_and_asked_once()
      throws Exception {
    List<TrafficClass> asked = new CopyOnWriteArrayList<>();
    Content.Source source = new Content.Source(TierName.PEER, 999);
    ObjectReads reads =
        reads(
            (range, sink, s) -> {
              asked.add(s.trafficClass());
              return source.read(range, sink, s);
            },
            budget);
    Content.Reader reader = new Content.Reader(2 * BLOCK, 999);
    assertThat(reads.stream(version, version.size(), 0, reader, scope)).isEqualTo(TierName.MEMORY);
    reads.stream(version, 0, 2 * BLOCK, reader, scope);
    assertThat(asked).containsExactlyInAnyOrder(TrafficClass.READ, TrafficClass.READ_AHEAD);
  }

  @Test
  void an_abandoned_prefetch_fetches_no_more_and_keeps_its_buffer_until_its_thread_ends()
      throws Exception {
    CompletableFuture<Thread> fetcher = new CompletableFuture<>();
    Semaphore goOn = new Semaphore(0);
    AtomicInteger claims = new AtomicInteger();
    BlockSource slow =
        (_, sink, _) -> {
          fetcher.complete(Thread.currentThread());
          goOn.acquireUninterruptibly();
          claims.addAndGet(sink.claim(1).remaining());
          return new Answer.Complete();
        };
    Objects.requireNonNull(
            BufferedPrefetch.start(slow, BlockRange.whole(version, 1), budget, scope))
        .close();
    assertThat(budget.bytesInFlight()).isEqualTo(BLOCK);
    goOn.release();
    fetcher.get().join();
    assertThat(claims).hasValue(0);
    assertThat(budget.bytesInFlight()).isZero();
  }

  @Test
  void a_bulk_read_stops_at_a_failure_that_a_short_wait_cannot_cure() {
    for (Answer no :
        List.of(
            new Answer.Absent("no"),
            new Answer.Failed("no"),
            new Answer.Busy("no", Duration.ofHours(1)))) {
      AtomicInteger asked = new AtomicInteger();
      BlockSource source =
          (_, _, _) -> {
            asked.incrementAndGet();
            return no;
          };
      ObjectReads reads = new ObjectReads(source, budget, new ReadAhead(source, 0));
      ByteBuffer target = ByteBuffer.allocate(5 * BLOCK);
      assertThatThrownBy(() -> reads.bulk(version, 0, target, 1, scope))
          .isInstanceOf(ReadException.class)
          .hasMessageEndingWith("no");
      assertThat(asked).hasValue(1);
      assertThat(target.position()).isZero();

      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> reads.bulk(version, 0, target, 1, scope)).hasMessage("interrupted");
      assertThat(Thread.interrupted()).isTrue();
    }
  }
}
