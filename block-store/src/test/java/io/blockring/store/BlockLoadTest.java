package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.names.BlockKey;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.disk.PageCache;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockLoadTest {
  @TempDir Path path;

  @Test
  void any_range_of_a_small_large_or_compressed_block_comes_right_from_the_device()
      throws Exception {
    long seed = 53;
    Random random = new Random(seed);
    ByteBudget budget = new ByteBudget(4L * TestBlocks.EXTENT_BYTES, TestBlocks.EXTENT_BYTES);
    int[] sizes = {
      1,
      4_097,
      110_000,
      315_000,
      TestBlocks.SMALL_LIMIT - 1,
      TestBlocks.EXTENT_BYTES - 1,
      TestBlocks.EXTENT_BYTES
    };
    try (BlockStore store = SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(path, 32)))) {
      for (int round = 0; round < 6 * sizes.length; round++) {
        int size = sizes[round % sizes.length];
        BlockKey key = round % 3 == 0 ? TestBlocks.packedKey(round) : TestBlocks.key(round);
        assertThat(TestBlocks.put(store, key, size)).isTrue();
        dropPages();
        int offset = random.nextBoolean() ? 0 : random.nextInt(size);
        int length = size - offset - (random.nextBoolean() ? 0 : random.nextInt(size - offset));
        ByteBudget.Loan loan = round % 2 == 0 ? budget.borrow(Holder.SELF, 0) : null;

        try (BlockLease lease = TestBlocks.lease(store, key);
            Loaded loaded = Loaded.await(lease.load(offset, length, true, loan))) {
          int expected = loan != null ? length : Math.min(length, StoredBytes.PIECE_BYTES);
          assertThat(loaded.bytes())
              .as("seed %d, round %d", seed, round)
              .isEqualTo(TestBlocks.bytes(key, size).slice(offset, expected));
        }
        assertThat(budget.bytesInFlight()).isZero();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {110_000, TestBlocks.EXTENT_BYTES - 1, TestBlocks.EXTENT_BYTES})
  void a_block_that_was_written_past_the_page_cache_comes_back_right(int size) throws Exception {
    BlockKey key = TestBlocks.key(1);
    ByteBuffer block = DiskFile.newBlockBuffer(size).put(TestBlocks.bytes(key, size)).flip();
    CellChecksums cells = new CellChecksums(size);
    cells.ofRange(100, block.slice(100, size / 2));
    try (BlockStore store = SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(path, 4)));
        BlockStore.Reservation room = TestBlocks.reserve(store, key, size)) {
      assertThat(room.commit(block, cells, true).get()).isTrue();
      try (BlockLease lease = TestBlocks.lease(store, key)) {
        assertThat(lease.isVerified(0, size)).as("sendfile may send it unchecked").isFalse();
        ByteBuffer read = ByteBuffer.allocateDirect(size);
        lease.readVerified(0, read);
        assertThat(read.flip()).isEqualTo(block);
      }
    }
  }

  @Test
  void a_second_crowd_without_borrowed_buffers_uses_those_of_the_first() throws Exception {
    int readers = 100;
    BlockKey key = TestBlocks.key(1);
    List<Loaded> loads =
        new ArrayList<>(); // They stay reachable, so a new buffer has a new address.
    try (BlockStore store = SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(path, 4)))) {
      assertThat(TestBlocks.put(store, key, 1_000)).isTrue();
      for (int crowd = 0; crowd < 2; crowd++) {
        for (int i = 0; i < readers; i++) {
          try (BlockLease lease = TestBlocks.lease(store, key)) {
            loads.add(Loaded.await(lease.load(0, 1_000, true, null)));
          }
        }
        loads.subList(crowd * readers, loads.size()).forEach(Loaded::close);
      }
    }
    // The store's own threads may hold a few buffers meanwhile.
    assertThat(
            loads.stream().map(load -> MemorySegment.ofBuffer(load.bytes()).address()).distinct())
        .hasSizeBetween(readers, readers + 8);
  }

  /** The smallest block does not fit into its buffer together with its header. */
  @ParameterizedTest
  @ValueSource(ints = {256 << 10, 512 << 10, 1 << 20})
  void one_load_brings_a_whole_block_from_the_device_with_a_small_block_size(int size)
      throws Exception {
    BlockKey key = TestBlocks.key(1);
    ByteBudget budget = new ByteBudget(4L * size, size, DiskFile::newBlockBuffer);
    ByteBuffer read = ByteBuffer.allocateDirect(size);
    try (BlockStore store = SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(path, 4)))) {
      assertThat(TestBlocks.put(store, key, size)).isTrue();
      dropPages();

      try (BlockLease lease = TestBlocks.lease(store, key);
          Loaded loaded = Loaded.await(lease.load(0, size, true, budget.borrow(Holder.SELF, 0)))) {
        read.put(loaded.bytes());
        assertThat(lease.readNonBlocking(read.position(), read, true))
            .as("the rest needs no disk")
            .isTrue();
      }
    }
    assertThat(read.flip()).isEqualTo(TestBlocks.bytes(key, size));
    assertThat(budget.bytesInFlight()).isZero();
  }

  private void dropPages() throws IOException {
    try (DiskFile file = DiskFile.open(path.resolve("segment-000000"))) {
      file.sync();
      PageCache.dropPages(file);
    }
  }
}
