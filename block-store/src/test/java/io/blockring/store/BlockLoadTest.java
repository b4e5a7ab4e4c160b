package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.names.BlockKey;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.disk.PageCache;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        try (DiskFile file = DiskFile.open(path.resolve("segment-000000"))) {
          file.sync();
          PageCache.dropPages(file);
        }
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
}
