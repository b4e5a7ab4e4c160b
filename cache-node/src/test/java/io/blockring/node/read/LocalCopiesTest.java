package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.serve.blocks.BlockPort;
import io.blockring.node.serve.http.TestSettings;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.BlockStore;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import io.blockring.wire.v1.WriteReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node reads blocks of another member. Stores and the block port are real. */
class LocalCopiesTest {
  private static final int BLOCK = 256 * 1024;
  private static final int PART = 10_000;
  private static final VolumeInfo VOLUME =
      new VolumeInfo("models", VolumeId.of("s3://b", "", BLOCK, "etag"), BLOCK, 1, Duration.ZERO);
  private static final Routes.Member SELF =
      new Routes.Member("self", "127.0.0.1", 1, 1, true, true);
  private static final byte[] CONTENT = FakeOrigin.content(1, BLOCK);

  @TempDir Path folder;
  private final FakeOrigin bucket = new FakeOrigin();
  private final VolumeTable volumes =
      TestVolumes.table(List.of(TestVolumes.of(VOLUME, bucket, Freshness.FOREVER)));
  private final PeerClient peers =
      new PeerClient(PeerSettings.of(Duration.ofMinutes(1)), PeerCredentials.none(), (_, _) -> {});
  private final ByteBudget budget = new ByteBudget(8L * BLOCK, BLOCK);
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private BlockStore ownersStore;
  private BlockPort port;
  private BlockStore store;
  private BlockTiers tiers;
  private Fills fills;
  private MemoryTier memory;
  private LocalCopies copies;
  private NodeReads reads;
  private BlockRange block;
  private final AtomicLong clock = new AtomicLong();
  private volatile long clockStep;
  private volatile boolean isOwner;

  @BeforeEach
  void start() throws Exception {
    bucket.put("k", "1", CONTENT);
    block = BlockRange.whole(bucket.version(new ObjectName(VOLUME.id(), "k"), BLOCK), 0);
    ownersStore = store("owner");
    Fills ownersFills =
        fills(
            new ByteBudget(4L * BLOCK, BLOCK),
            ownersStore,
            new BlockTiers(new FixedRoutes(SELF), peers, volumes, ownersStore, budget));
    assertThat(
            ownersFills.bringIn(block.version(), 0, ReadScope.forReader(60_000)).get().isResident())
        .isTrue();
    port =
        new BlockPort(
            TestSettings.BLOCKS,
            new PeerAdmission.Everyone(),
            new NodeBlocks(
                ownersStore,
                new ByteBudget(4L * BLOCK, BLOCK),
                ownersFills,
                volumes,
                new ReadCounters(_ -> _ -> {}),
                (_, _) -> null),
            (_, _, _) -> WriteReply.getDefaultInstance(),
            () -> "",
            _ -> {});
    parts.push(port);
    parts.push(peers);
    Routes.Member owner =
        new Routes.Member("owner", "127.0.0.1", port.listen("127.0.0.1", 0), 1, false, true);
    store = store("reader");
    tiers = new BlockTiers(new FixedRoutes(owner, SELF), peers, volumes, store, budget);
    fills = fills(budget, store, tiers);
    useMemory(0);
  }

  private void useMemory(int bytes) {
    memory = new MemoryTier(bytes, 16_384);
    copies =
        new LocalCopies(
            store,
            budget,
            memory,
            tiers::peekAtOwners,
            _ -> isOwner,
            () -> clock.addAndGet(clockStep));
    parts.push(copies);
    reads = new NodeReads(volumes, store, memory, tiers, fills, copies, budget);
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : parts) {
      part.close();
    }
  }

  @Test
  void a_block_read_whole_crosses_the_network_once() throws Exception {
    useMemory(4 * BLOCK);
    assertThat(reads.hint(block, ReadScope.forReader(60_000))).isEqualTo(ReadAhead.Hint.NEEDLESS);
    assertThat(read(block)).isEqualTo(TierName.PEER);
    assertThat(tiers.askedFor(block.key())).isEqualTo("owner");
    expectCopy();
    assertThat(peers.counters().bytes.sum()).isEqualTo(BLOCK);
  }

  /** The sampler of {@code cachectl why} comes 100 ms later, after hundreds of other reads. */
  @Test
  void a_node_that_has_read_for_long_still_knows_who_sent_its_latest_blocks() throws Exception {
    List<BlockRange> all = new ArrayList<>();
    for (int i = 0; i < 6_000; i++) {
      bucket.put("k" + i, "1", new byte[1]);
      BlockRange one =
          BlockRange.whole(bucket.version(new ObjectName(VOLUME.id(), "k" + i), BLOCK), 0);
      ByteSink sink = new ByteSink.IntoBuffer(ByteBuffer.allocate(1));
      assertThat(
              tiers.fillers(one).getFirst().source().read(one, sink, ReadScope.forReader(60_000)))
          .isEqualTo(new Answer.Complete());
      all.add(one);
    }

    // Two blocks may share a slot.
    assertThat(all.subList(5_500, 6_000).stream().map(one -> tiers.askedFor(one.key())))
        .filteredOn("owner"::equals)
        .hasSizeGreaterThan(475);
    assertThat(tiers.askedFor(block.key())).as("a block that nobody has read").isNull();
  }

  @Test
  void a_block_that_was_read_ahead_is_kept_as_a_copy() throws Exception {
    ReadScope scope = ReadScope.forReader(60_000);
    assertThat(reads.prefetch(block.after(1), scope)).as("a part makes no copy").isNull();

    try (Prefetch prefetch = reads.prefetch(block, scope)) {
      assertThat(prefetch).isNotNull();
    }

    expectCopy();
    assertThat(peers.counters().bytes.sum()).isEqualTo(BLOCK);
  }

  @ParameterizedTest
  @CsvSource({"1048576, 1", "0, 2"})
  void a_block_is_kept_when_its_last_part_was_read_in_any_order(int memoryBytes, int transfers)
      throws Exception {
    useMemory(memoryBytes);
    List<BlockRange> ranges = new ArrayList<>();
    for (int at = 0; at < BLOCK; at += PART) {
      ranges.add(new BlockRange(block.version(), 0, at, Math.min(PART, BLOCK - at)));
    }
    Collections.shuffle(ranges, new Random(7));
    BlockRange last = ranges.removeLast();
    for (BlockRange range : ranges) {
      read(range);
    }
    awaitIdle();
    assertThat(store.contains(block.key())).isFalse();
    read(last);
    expectCopy();
    assertThat(peers.counters().bytes.sum()).isEqualTo((long) transfers * BLOCK);
  }

  @Test
  void the_same_bytes_read_twice_do_not_add_up_to_a_block() throws Exception {
    read(block.after(1));
    read(block.after(1));
    awaitIdle();
    assertThat(store.contains(block.key())).isFalse();
  }

  @Test
  void a_reader_does_not_wait_for_a_buffer_and_the_copy_follows() throws Exception {
    List<ByteBudget.Loan> loans = borrowAll();
    assertThat(read(block)).isEqualTo(TierName.PEER);
    loans.forEach(ByteBudget.Loan::close);
    expectCopy();
  }

  @Test
  void a_full_disk_takes_the_copy() throws Exception {
    ByteBuffer bytes = ByteBuffer.allocateDirect(BLOCK);
    for (int written = 0; store.statistics().blocks() == written; written++) {
      Eventually.within(Duration.ofMinutes(1), () -> !store.isBehind(), store::statistics);
      BlockKey other = new BlockKey(block.key().version(), written + 1);
      try (var room = Objects.requireNonNull(store.reserve(other, VOLUME.id(), 0, BLOCK))) {
        assertThat(room.commit(bytes.clear()).get()).isTrue();
      }
    }
    read(block);
    expectCopy();
  }

  @Test
  void a_full_disk_refuses_the_copy_of_a_mount() throws Exception {
    ByteBuffer bytes = ByteBuffer.allocateDirect(BLOCK);
    for (int written = 0;
        store.statistics().usedBytes() + 2 * BLOCK < store.statistics().capacityBytes();
        written++) {
      Eventually.within(Duration.ofMinutes(1), () -> !store.isBehind(), store::statistics);
      BlockKey other = new BlockKey(block.key().version(), written + 1);
      try (var room = Objects.requireNonNull(store.reserve(other, VOLUME.id(), 0, BLOCK))) {
        assertThat(room.commit(bytes.clear()).get()).isTrue();
      }
    }
    long owned = store.statistics().blocks();
    NodeBlocks blocks = blocks();
    for (int key = 0; key < 4; key++) {
      bucket.put("k" + key, "1", CONTENT);
      var version = bucket.version(new ObjectName(VOLUME.id(), "k" + key), BLOCK);
      ReadScope scope = ReadScope.forReader(60_000);
      try (var copy = blocks.fill(BlockRange.whole(version, 0), scope, BlockWire.Kind.COPY)) {
        assertThat(copy == null || key < 2).as("copy %d is refused", key).isTrue();
      }
      awaitIdle();
    }
    assertThat(store.statistics().blocks() - store.statistics().copyBlocks()).isEqualTo(owned);
  }

  @Test
  void making_a_copy_never_asks_the_bucket() throws Exception {
    ownersStore.drop(block.key(), BlockStore.DropReason.ASKED);
    copies.onRead(block);
    Eventually.within(
        Duration.ofMinutes(1), () -> peers.counters().absent.sum() >= 2, copies::pending);
    assertThat(bucket.gets).hasValue(1);
  }

  @Test
  void an_old_block_that_no_owner_has_does_not_hold_up_the_queue() throws Exception {
    ownersStore.drop(block.key(), BlockStore.DropReason.ASKED);
    clockStep = Duration.ofMinutes(1).toNanos();
    copies.onRead(block);
    awaitIdle();
    assertThat(peers.counters().absent.sum()).isEqualTo(1);
    assertThat(copies.skipped()).isEqualTo(1);
  }

  @Test
  void a_block_that_the_ring_gave_to_this_node_meanwhile_counts_as_owned() throws Exception {
    isOwner = true;
    copies.onRead(block);
    awaitIdle();
    assertThat(store.contains(block.key())).isTrue();
    assertThat(store.isCopy(block.key())).isFalse();
  }

  @Test
  void a_mount_gets_its_copy_at_once_or_not_at_all() throws Exception {
    NodeBlocks blocks = blocks();
    ReadScope scope = ReadScope.forReader(60_000);
    List<ByteBudget.Loan> loans = borrowAll();
    assertThat(blocks.fill(block, scope, BlockWire.Kind.COPY)).isNull();
    loans.forEach(ByteBudget.Loan::close);
    volumes.bypass(Map.of(VOLUME.name(), Long.MAX_VALUE));
    assertThat(blocks.fill(block, scope, BlockWire.Kind.COPY)).isNull();
    volumes.bypass(Map.of());

    Objects.requireNonNull(blocks.fill(block.after(4_096), scope, BlockWire.Kind.COPY)).close();
    expectCopy();
  }

  @Test
  void background_reads_leave_no_copy() throws Exception {
    read(block, TrafficClass.MIRROR);
    awaitIdle();
    assertThat(store.contains(block.key())).isFalse();
  }

  @Test
  void a_block_from_the_bucket_counts_as_owned() throws Exception {
    parts.remove(port);
    port.close();
    assertThat(read(block)).isEqualTo(TierName.ORIGIN);
    awaitIdle();
    assertThat(store.contains(block.key())).isTrue();
    assertThat(store.isCopy(block.key())).isFalse();
  }

  private NodeBlocks blocks() {
    return new NodeBlocks(
        store, budget, fills, volumes, new ReadCounters(_ -> _ -> {}), (_, _) -> null);
  }

  private List<ByteBudget.Loan> borrowAll() {
    List<ByteBudget.Loan> loans = new ArrayList<>();
    for (var loan = budget.borrowIfQuiet(Permits.Holder.SELF);
        loan != null;
        loan = budget.borrowIfQuiet(Permits.Holder.SELF)) {
      loans.add(loan);
    }
    return loans;
  }

  private void expectCopy() throws Exception {
    awaitIdle();
    assertThat(store.isCopy(block.key())).isTrue();
    assertThat(read(block)).isEqualTo(TierName.SSD);
    assertThat(memory.bytes()).isZero();
    assertThat(bucket.gets).hasValue(1);
  }

  private void awaitIdle() throws InterruptedException {
    Eventually.within(
        Duration.ofMinutes(1),
        () -> fills.inFlight() == 0 && copies.pending() == 0 && budget.bytesInFlight() == 0,
        budget::bytesInFlight);
  }

  private TierName read(BlockRange range) throws IOException {
    return read(range, TrafficClass.READ);
  }

  private TierName read(BlockRange range, TrafficClass trafficClass) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocateDirect(range.length());
    CountedSink sink = new CountedSink(new ByteSink.IntoBuffer(bytes));
    ReadScope scope = new ReadScope("t", trafficClass, System.nanoTime() + 60_000_000_000L);
    assertThat(reads.read(range, sink, scope)).isEqualTo(new Answer.Complete());
    assertThat(bytes.flip()).isEqualTo(ByteBuffer.wrap(CONTENT, range.offset(), range.length()));
    return sink.deepest();
  }

  private BlockStore store(String name) throws Exception {
    var disk = new StoreSettings.DiskSettings(folder.resolve(name), _ -> 64L << 20, 0);
    BlockStore opened = SsdBlockStore.open(StoreSettings.of(List.of(disk), 4, 2, 0.25, 512L << 20));
    parts.push(opened);
    return opened;
  }

  private static Fills fills(ByteBudget budget, BlockStore store, BlockTiers tiers) {
    Duration minute = Duration.ofMinutes(1);
    return new Fills(
        budget,
        store,
        tiers,
        new Fills.Limits(minute, minute, minute),
        new FillCounters(),
        List.of());
  }
}
