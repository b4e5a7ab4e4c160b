package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.Folders;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ObjectReads;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.metadata.LoneCache;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node that owns all blocks, as its readers and its ports see it. Store and bucket are fakes. */
@Timeout(120)
class NodeReadsTest {
  private static final int BLOCK = 4096;
  private static final VolumeInfo VOLUME = TestVolumes.info(BLOCK);
  private static final byte[] CONTENT = FakeOrigin.content(1, 9 * BLOCK);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final FakeOrigin bucket = new FakeOrigin();
  private final FakeStore store = new FakeStore();
  private final ByteBudget budget = new ByteBudget(16 * BLOCK, BLOCK);
  private final VolumeTable volumes =
      TestVolumes.table(List.of(TestVolumes.of(VOLUME, bucket, MINUTE)));

  @AutoClose
  private final PeerClient peers =
      new PeerClient(PeerSettings.defaults(), PeerCredentials.none(), (_, _) -> {});

  private final BlockTiers tiers =
      new BlockTiers(
          new FixedRoutes(new Routes.Member("self", "127.0.0.1", 1, 1, true, true)),
          peers,
          volumes,
          store,
          budget);
  private final FillCounters filled = new FillCounters();
  private final Fills fills =
      new Fills(budget, store, tiers, new Fills.Limits(MINUTE, MINUTE, MINUTE), filled, List.of());
  private final MemoryTier memory = new MemoryTier(0, BLOCK);

  @AutoClose
  private final LocalCopies copies =
      new LocalCopies(store, budget, memory, tiers::peekAtOwners, tiers::isOwner, System::nanoTime);

  private final NodeReads reads =
      new NodeReads(volumes, store, memory, tiers, fills, copies, budget);
  private final List<Duration> latencies = new ArrayList<>();
  private final ReadCounters counters = new ReadCounters(_ -> latencies::add);
  private final Map<String, ListPage.Entry> listed = new ConcurrentHashMap<>();
  private final Folders folders =
      (Folders)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Folders.class},
              (_, _, find) -> {
                if (find[1].equals("unreachable")) {
                  throw new ReadException(ReadException.Kind.UNAVAILABLE, "no owner");
                }
                return new Folders.Found(listed.get(find[1]), MINUTE);
              });
  private final NodeBlocks blocks =
      new NodeBlocks(store, budget, fills, volumes, counters, new ContentNames(volumes, folders));
  private final ReadScope scope = ReadScope.forReader(60_000);
  private final Version version = version("k", "e:1", CONTENT.length);

  NodeReadsTest() {
    bucket.put("k", "1", CONTENT);
  }

  @Test
  void a_block_comes_from_the_bucket_once_and_then_from_the_ssd() throws Exception {
    assertThat(reads.isResident(block(1).key())).isFalse();
    assertThat(blocks.lease(block(1))).isNull();
    assertThat(read(reads, block(1).after(9))).isEqualTo(TierName.ORIGIN);
    assertThat(read(reads, block(1))).isEqualTo(TierName.SSD);
    assertThat(reads.isResident(block(1).key())).isTrue();
    assertThat(reads.hint(block(1), scope)).isEqualTo(ReadAhead.Hint.NEEDLESS);
    assertThat(blocks.hint(block(1), scope)).isEqualTo(ReadAhead.Hint.NEEDLESS);
    assertThat(bucket.gets).hasValue(1);
    assertThat(store.copies).isEmpty();
    assertThat(filled.besideDisk.sum() + filled.besideOwner.sum()).isZero();
  }

  @Test
  void a_block_that_the_store_has_refused_outlasts_an_outage_in_memory() throws Exception {
    MemoryTier roomy = new MemoryTier(16 * BLOCK, BLOCK);
    NodeReads node = new NodeReads(volumes, store, roomy, tiers, fills, copies, budget);
    store.isRefusing = true;
    assertThat(read(node, block(1))).isEqualTo(TierName.ORIGIN);

    store.isRefusing = false;
    bucket.refusal = OriginException.Kind.DENIED;

    assertThat(read(node, block(1))).isEqualTo(TierName.MEMORY);
  }

  @Test
  void a_prefetch_fills_a_missing_block_and_loads_a_stored_one() throws Exception {
    BlockSource ahead =
        (range, sink, _) -> {
          try (Prefetch prefetch = reads.prefetch(range, scope.ahead())) {
            assertThat(budget.bytesInFlight()).isEqualTo(BLOCK);
            return Objects.requireNonNull(prefetch).copyTo(sink, scope);
          }
        };
    assertThat(read(ahead, block(2).after(9))).isEqualTo(TierName.ORIGIN);
    assertThat(read(ahead, block(2).after(9))).isEqualTo(TierName.SSD);
    Objects.requireNonNull(reads.prefetch(block(2), scope)).close();
    assertThat(budget.bytesInFlight()).isZero();
  }

  @Test
  void a_bypassed_volume_uses_no_stored_block_but_still_hands_it_over() throws Exception {
    read(reads, block(0));
    volumes.bypass(Map.of(VOLUME.name(), Long.MAX_VALUE));
    assertThat(read(reads, block(0))).isEqualTo(TierName.ORIGIN);
    assertThat(reads.prefetch(block(0), scope)).isNull();
    assertThat(reads.hint(block(0), scope)).isEqualTo(ReadAhead.Hint.TAKEN);
    assertThat(blocks.hint(block(0), scope)).isEqualTo(ReadAhead.Hint.TAKEN);
    assertThat(blocks.lease(block(0))).isNull();
    assertThat(blocks.lease(BlockRange.whole(Version.unnamed(version.digest(), 0, BLOCK), 0)))
        .isNotNull();
  }

  @Test
  void a_node_whose_store_takes_nothing_fills_only_for_readers() throws Exception {
    store.isRefusing = true;
    assertThat(blocks.fill(block(0), scope, BlockWire.Kind.FILL)).isNull();
    assertThat(blocks.hint(block(0), scope)).isEqualTo(ReadAhead.Hint.TAKEN);
    Objects.requireNonNull(blocks.fill(block(1), scope, BlockWire.Kind.READ)).close();
    assertThat(read(reads, block(2))).isEqualTo(TierName.ORIGIN);
    assertThat(filled.unstored.sum()).isEqualTo(2);
    assertThat(blocks.blockBytes(VOLUME.id())).isEqualTo(BLOCK);
    assertThat(blocks.blockBytes(VolumeId.of("other", "", BLOCK, ""))).isEqualTo(-1);
  }

  @Test
  void a_fill_runs_until_its_write_ends_and_counts_what_went_wrong() throws Exception {
    store.disk = new CompletableFuture<>();
    var end = fills.bringIn(version, 0, scope);
    assertThat(fills.isRunning(block(0).key())).isTrue();
    assertThat(fills.inFlight()).isOne();
    store.disk.complete(false);
    assertThat(end.get()).isEqualTo(new Fills.FillEnd(new Answer.Complete(), false));
    assertThat(fills.isRunning(block(0).key())).isFalse();
    assertThat(filled.unstored.sum()).isOne();

    bucket.refusal = OriginException.Kind.DENIED;
    assertThat(fills.bringIn(version, 0, scope).get().answer())
        .isInstanceOf(Answer.OriginTrouble.class);
    assertThat(filled.failed.sum()).isOne();
    assertThat(fills.forOthersThanReaders()).isEqualTo(8);
  }

  @Test
  void a_fill_passes_a_disk_that_is_not_worth_waiting_for() throws Exception {
    read(reads, block(0));
    fills.bringIn(version, 0, scope).get();
    assertThat(store.commits).hasValue(1);
    store.isCold = true;
    fills.bringIn(version, 0, scope).get();
    assertThat(filled.besideDisk.sum()).isOne();
  }

  @Test
  void a_warm_up_stores_a_small_object_on_its_own_thread_past_the_page_cache() throws Exception {
    for (int open = 0; open < 2; open++) {
      fills.adopt(
          version, bucket.getFirst("k", BLOCK, 0), TierName.ORIGIN, scope.as(TrafficClass.WARM_UP));
      assertThat(store.directCommits).hasValue(1);
    }
    assertThat(read(reads, block(0))).isEqualTo(TierName.SSD);
  }

  @Test
  void a_follower_hears_of_progress_until_it_leaves_and_then_gets_no_bytes() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    bucket.gate = gate;
    AtomicInteger calls = new AtomicInteger();
    Filling filling = fills.fill(block(0), scope, BlockWire.Kind.READ);
    filling.onProgress(() -> calls.addAndGet(filling.outcome() == null ? 1 : 100));
    assertThat(filling.checksums()).isNotNull();
    filling.close();
    filling.close();
    gate.countDown();
    awaitIdle();
    assertThat(calls).hasValueBetween(1, 2);
    assertThat(filling.read(0, ByteBuffer.allocate(1))).isFalse();
    assertThat(filling.lend(0, 1, scope.holder())).isNull();
    assertThat(store.directCommits).as("its reader may come back").hasValue(0);
  }

  @Test
  void an_event_loop_walks_through_the_blocks_and_counts_one_read() throws Exception {
    fills.adopt(version, bucket.getFirst("k", BLOCK, 0), TierName.ORIGIN, scope);
    read(reads, block(1));
    List<Integer> lookedAhead = new ArrayList<>();
    ReadAhead.Owners owners =
        new ReadAhead.Owners() {
          @Override
          public boolean isResident(BlockKey key) {
            return lookedAhead.add(key.index());
          }
        };
    long start = System.nanoTime();
    ResidentRead read =
        new ResidentRead(
            blocks,
            new ObjectReads(reads, budget, new ReadAhead(owners, 4)),
            version,
            BLOCK - 10,
            30,
            scope);
    assertThat(read.range()).isEqualTo(block(0).after(BLOCK - 10));
    assertThat(read.lease()).isNotNull();
    assertThat(read.begin()).as("it came with the open").isEqualTo(TierName.ORIGIN);
    assertThat(lookedAhead).containsExactly(2);
    read.sent(10);
    assertThat(read.range()).isEqualTo(new BlockRange(version, 1, 0, 20));
    assertThat(read.begin()).isEqualTo(TierName.SSD);
    read.sent(20);
    blocks.counters().bytes.add(TierName.SSD, TrafficClass.READ, 100);

    assertThat(counters.reads.forReaders(TierName.ORIGIN)).isOne();
    assertThat(counters.bytes.forReaders(TierName.ORIGIN)).isEqualTo(10);
    assertThat(counters.bytes.forReaders(TierName.SSD)).isEqualTo(120);
    assertThat(latencies)
        .singleElement()
        .matches(time -> time.toNanos() <= System.nanoTime() - start);
  }

  @Test
  void a_renamed_file_is_read_from_its_last_three_names() throws Exception {
    read(reads, block(1));
    Version name = version;
    for (int renames = 1; renames <= 4; renames++) {
      Version next = version("name " + renames, "e:2", CONTENT.length);
      tiers.copied(name, next);
      name = next;
      BlockRange part = BlockRange.whole(next, 1).after(9);
      if (renames <= 3) {
        read(tiers::readSources, part);
      } else {
        assertThat(
                tiers.readSources(part, new ByteSink.IntoBuffer(ByteBuffer.allocate(BLOCK)), scope))
            .isInstanceOf(Answer.Failed.class);
      }
    }
    assertThat(tiers.own(BlockRange.whole(name, 1)))
        .extracting(Tier::name)
        .containsExactly("own SSD", "self", "self", "self", "bucket");
  }

  @Test
  void a_hash_is_served_only_under_a_key_that_has_it() {
    listed.put("k", new ListPage.Entry("k", false, 5, "", 0, "", Identity.parse("c:aa@r")));
    assertThat(blocks.checkName(version, scope)).isNull();
    assertThat(refusal("k", "c:aa@r", 5)).isEmpty();
    assertThat(blocks.checkName(version("k", "c:aa@r", 5), scope)).as("it is confirmed").isNull();
    assertThat(refusal("k", "c:bb@r", 5)).containsInstanceOf(Answer.Changed.class);
    assertThat(refusal("k", "c:aa@r", 6)).containsInstanceOf(Answer.Changed.class);
    assertThat(refusal("other", "c:aa@r", 5)).containsInstanceOf(Answer.Changed.class);
    assertThat(refusal("unreachable", "c:aa@r", 5)).contains(new Answer.Failed("no owner"));
  }

  @Test
  void a_read_without_an_identity_asks_its_volume_and_a_change_ends_the_lease(@TempDir Path folder)
      throws Exception {
    try (LoneCache names = new LoneCache(folder, Duration.ZERO)) {
      NodeNamespace namespace =
          new NodeNamespace(
              volumes,
              names.cache,
              new ObjectReads(reads, budget, new ReadAhead(reads, 4)),
              blocks);
      VolumeInfo data = names.volumes.volumes().getFirst();
      OpenObject object =
          OpenObject.of(
              data, new ObjectName(data.id(), "k"), new ObjectMetadata(null, 1, 0, "", ""));
      ByteSink sink = new ByteSink.IntoBuffer(ByteBuffer.allocate(1));
      names.put("k", Map.of());
      assertThat(namespace.openAnew(data, "k", scope).size()).isOne();
      namespace.open(data, "k", Namespace.Intent.READ, scope);

      assertThatThrownBy(() -> namespace.read(object, 0, 1, sink, scope))
          .hasMessageContaining("has no volume data");
      assertThat(namespace.openNonBlocking(data, "k")).isNotNull();

      volumes.put("data", TestVolumes.of(data, bucket, MINUTE));
      assertThatThrownBy(() -> namespace.read(object, 0, 1, sink, scope.as(TrafficClass.WARM_UP)))
          .hasMessageContaining("has changed");
      assertThat(namespace.openNonBlocking(data, "k")).isNull();

      assertThatThrownBy(() -> namespace.open(data, "absent", Namespace.Intent.READ, scope))
          .isInstanceOf(ReadException.class);
      assertThat(counters.failures(ReadException.Kind.NOT_FOUND)).isEqualTo(2);
    }
  }

  @Test
  void scattered_reads_of_a_large_block_neither_fail_nor_leave_a_copy() {
    Version large = new Version(version.name(), version.identity(), 4 << 20, 4 << 20);

    for (int offset = 0; offset < large.size(); offset += 64 << 10) {
      copies.onRead(new BlockRange(large, 0, offset, 100));
    }

    assertThat(store.commits).hasValue(0);
  }

  @Test
  void a_caller_that_names_no_replicas_gets_the_candidates_too() {
    Routes.Member owner = new Routes.Member("owner", "127.0.0.1", 1, 1, false, true);

    assertThat(new FixedRoutes(owner).allCandidates(0)).containsExactly(owner);
  }

  private Optional<Answer> refusal(String key, String identity, long size) {
    return Objects.requireNonNull(blocks.checkName(version(key, identity, size), scope))
        .toCompletableFuture()
        .join();
  }

  private static Version version(String key, String identity, long size) {
    return new Version(new ObjectName(VOLUME.id(), key), Identity.parse(identity), size, BLOCK);
  }

  private BlockRange block(int index) {
    return BlockRange.whole(version, index);
  }

  private TierName read(BlockSource source, BlockRange range) throws Exception {
    ByteBuffer bytes = ByteBuffer.allocate(range.length());
    CountedSink sink = new CountedSink(new ByteSink.IntoBuffer(bytes));
    assertThat(source.read(range, sink, scope)).isEqualTo(new Answer.Complete());
    assertThat(bytes.flip())
        .isEqualTo(
            ByteBuffer.wrap(CONTENT, range.blockIndex() * BLOCK + range.offset(), range.length()));
    awaitIdle();
    return sink.deepest();
  }

  private void awaitIdle() throws InterruptedException {
    Eventually.within(
        MINUTE.dividedBy(2),
        () -> fills.inFlight() == 0 && budget.bytesInFlight() == 0,
        fills::inFlight);
  }
}
