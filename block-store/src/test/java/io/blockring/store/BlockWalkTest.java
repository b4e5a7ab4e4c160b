package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.names.BlockKey;
import io.blockring.store.BlockStore.DropReason;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.BlockWalk.KeptBlock;
import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlockWalkTest {
  private static final int EXTENTS = 24;
  private static final int SMALL = 9_000;

  @TempDir Path directory;
  @TempDir Path other;

  private SsdBlockStore open() throws IOException {
    return SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(directory, EXTENTS)));
  }

  private static List<KeptBlock> walk(BlockStore store) {
    return walk(store, (_, _, _) -> true);
  }

  private static List<KeptBlock> walk(BlockStore store, BlockWalk.Filter filter) {
    List<KeptBlock> blocks = new ArrayList<>();
    BlockWalk walk = store.walk(filter);
    for (KeptBlock block = walk.next(); block != null; block = walk.next()) {
      blocks.add(block);
    }
    return blocks;
  }

  private static KeptBlock kept(BlockKey key, int length) {
    return new KeptBlock(
        key,
        length,
        BlockHome.of(TestBlocks.volume(key), TestBlocks.placementHash(key)),
        false,
        false);
  }

  @Test
  void finds_every_block_and_where_it_belongs_also_after_a_restart() throws IOException {
    Set<KeptBlock> put = new HashSet<>();
    try (SsdBlockStore store =
        SsdBlockStore.open(
            TestBlocks.settings(
                TestBlocks.disk(directory, EXTENTS), TestBlocks.disk(other, EXTENTS)))) {
      for (int i = 0; i < 30; i++) {
        BlockKey key = TestBlocks.anyKey(i);
        int length = i % 3 == 0 ? SMALL : TestBlocks.EXTENT_BYTES - i;
        assertThat(TestBlocks.put(store, key, length)).isTrue();
        put.add(kept(key, length));
      }
      assertThat(walk(store)).as("not committed").containsExactlyInAnyOrderElementsOf(put);
    }
    try (SsdBlockStore store =
        SsdBlockStore.open(
            TestBlocks.settings(
                TestBlocks.disk(directory, EXTENTS), TestBlocks.disk(other, EXTENTS)))) {
      assertThat(walk(store)).containsExactlyInAnyOrderElementsOf(put);
    }
  }

  @Test
  void reads_only_the_headers_of_wanted_blocks_also_after_a_restart() throws IOException {
    List<BlockKey> keys = IntStream.range(0, 1000).mapToObj(TestBlocks::key).toList();
    try (SsdBlockStore store = open()) {
      for (int i = 0; i < keys.size(); i++) {
        TestBlocks.put(store, keys.get(i), i < 12 ? TestBlocks.SMALL_LIMIT : 100);
      }
      assertReadsOnlyASixteenth(store, keys);
    }
    try (SsdBlockStore store = open()) {
      assertReadsOnlyASixteenth(store, keys);
    }
  }

  @Test
  void a_block_whose_record_has_no_slot_is_always_visited() throws IOException {
    List<BlockKey> keys = IntStream.range(0, 1000).mapToObj(TestBlocks::key).toList();
    try (SsdBlockStore store = open()) {
      keys.forEach(key -> TestBlocks.put(store, key, 100));
    }
    try (Directory taken = Directory.take(directory)) {
      DiskFormat format = DiskFormat.openOrReset(taken, 0);
      List<IndexRecord> records = new ArrayList<>();
      IndexLog log = new IndexLog(taken, format, new Object(), records::add);
      records.forEach(record -> log.add(TestBlocks.added(record.fingerprint(), record.place())));
      log.write();
      log.close();
    }
    try (SsdBlockStore store = open()) {
      assertThat(walk(store, (_, _, _) -> false)).hasSameSizeAs(keys);
    }
  }

  private static void assertReadsOnlyASixteenth(BlockStore store, List<BlockKey> keys)
      throws IOException {
    List<BlockKey> wanted =
        keys.stream().filter(key -> TestBlocks.placementHash(key) >>> 60 == 9).toList();
    Set<Long> slots = new HashSet<>();
    wanted.forEach(key -> slots.add(TestBlocks.placementHash(key) >>> 42));
    BlockWalk.Filter filter =
        (first, last, _) -> slots.contains(first >>> 42) && slots.contains(last >>> 42);
    walk(store, filter); // Loading classes reads too.

    long before = readCalls();
    List<KeptBlock> walked = walk(store, filter);
    long reads = readCalls() - before;

    assertThat(walked).extracting(KeptBlock::key).containsExactlyInAnyOrderElementsOf(wanted);
    assertThat(reads).isBetween((long) wanted.size(), wanted.size() + 50L);
  }

  /** Returns how often this thread has called the kernel to read. */
  private static long readCalls() throws IOException {
    Path counts = Path.of("/proc/thread-self/io");
    assumeTrue(Files.exists(counts), "this kernel does not count the reads of a thread");
    return Long.parseLong(Files.readAllLines(counts).get(2).replace("syscr: ", ""));
  }

  @Test
  void pinned_blocks_come_first_then_those_used_most() throws IOException {
    try (SsdBlockStore store = open()) {
      for (int i = 0; i < 9; i++) {
        TestBlocks.put(store, TestBlocks.key(i), TestBlocks.EXTENT_BYTES);
      }
      for (int use = 0; use < 8; use++) {
        TestBlocks.lease(store, TestBlocks.key(4)).close();
        if (use < 3) {
          TestBlocks.lease(store, TestBlocks.key(2)).close();
        }
        // Uses that follow each other count as one.
        for (int i = 0; i < 64; i++) {
          store.lease(TestBlocks.key(1000 + i));
        }
        TestBlocks.lease(store, TestBlocks.key(7)).close();
      }
      store.keep(KeepAction.PIN, TestBlocks.key(5), TestBlocks.VOLUME);
      TestBlocks.put(store, TestBlocks.packedKey(50), TestBlocks.EXTENT_BYTES - 8);
      store.keep(KeepAction.PIN, TestBlocks.packedKey(50), TestBlocks.PACKING_VOLUME);
      List<KeptBlock> walked = walk(store);
      assertThat(walked.subList(0, 2))
          .extracting(KeptBlock::key)
          .containsExactlyInAnyOrder(TestBlocks.key(5), TestBlocks.packedKey(50));
      assertThat(walked.subList(0, 2)).allMatch(KeptBlock::isPinned);
      assertThat(walked.subList(0, 2)).allMatch(block -> block.home().volume() != 0);
      assertThat(walked.subList(2, walked.size())).noneMatch(KeptBlock::isPinned);
      assertThat(walked.subList(2, 4))
          .extracting(KeptBlock::key)
          .containsExactlyInAnyOrder(TestBlocks.key(4), TestBlocks.key(7));
    }
  }

  @Test
  void what_goes_while_it_walks_is_passed_over_and_nothing_stays_held() throws IOException {
    try (SsdBlockStore store = open()) {
      for (int i = 0; i < 9; i++) {
        TestBlocks.put(store, TestBlocks.key(i), TestBlocks.EXTENT_BYTES);
      }
      BlockWalk walk = store.walk((_, _, _) -> true);
      assertThat(walk.next()).isNotNull();
      for (int i = 0; i < 9; i++) {
        store.drop(TestBlocks.key(i), DropReason.ASKED);
      }
      assertThat(walk.next()).isNull();
      assertThat(store.statistics().activeLeases()).isZero();
    }
  }
}
