package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Crcs;
import io.blockring.store.VolumeKeeping.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compressed blocks: less space, the same bytes and the same checksums. */
class PackedBlockTest {
  private static final int EXTENT = TestBlocks.EXTENT_BYTES;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 63, 4096, 65_536, 65_537, 300_001, EXTENT - 1, EXTENT})
  void any_range_of_a_compressed_block_is_what_was_stored(int length) throws Exception {
    BlockKey key = TestBlocks.packedKey(1);
    ByteBuffer expected = TestBlocks.bytes(key, length);
    try (SsdBlockStore store = open(Compression.LZ4)) {
      assertThat(TestBlocks.put(store, key, length)).isTrue();
      for (int offset : new int[] {0, length / 3, length - 1}) {
        for (int count : new int[] {1, 4096, 70_000, length}) {
          int wanted = Math.min(count, length - offset);
          try (BlockLease lease = TestBlocks.lease(store, key)) {
            assertThat(lease.length()).isEqualTo(length);
            ByteBuffer read = ByteBuffer.allocate(wanted);
            lease.readVerified(offset, read);
            assertThat(read.flip()).isEqualTo(expected.slice(offset, wanted));
          }
        }
      }
    }
  }

  @Test
  void checksums_are_of_the_plain_bytes() throws IOException {
    BlockKey key = TestBlocks.packedKey(1);
    ByteBuffer plain = TestBlocks.bytes(key, EXTENT);
    try (SsdBlockStore store = open(Compression.LZ4)) {
      TestBlocks.put(store, key, EXTENT);
      try (BlockLease lease = TestBlocks.lease(store, key)) {
        assertThat(lease.isPlain()).isFalse();
        ByteBuffer checksums = ByteBuffer.allocate(Integer.BYTES * Blocks.cells(EXTENT));
        lease.checksums(0, Blocks.cells(EXTENT), checksums);
        checksums.flip();
        for (int at = 0; at < EXTENT; at += Blocks.CELL_BYTES) {
          assertThat(checksums.getInt()).isEqualTo(Crcs.of(plain.slice(at, Blocks.CELL_BYTES)));
        }
      }
    }
  }

  @Test
  void range_is_in_the_page_cache_once_it_was_loaded() throws Exception {
    BlockKey key = TestBlocks.packedKey(1);
    try (SsdBlockStore store = open(Compression.LZ4)) {
      TestBlocks.put(store, key, EXTENT);
      try (BlockLease lease = TestBlocks.lease(store, key)) {
        lease.load(100_000, 4096, true, null).get(60, TimeUnit.SECONDS);
        assertThat(lease.isInPageCache(100_000, 4096)).isTrue();
      }
    }
  }

  @Test
  void several_compressed_blocks_lie_in_one_extent_and_survive_a_restart() throws IOException {
    int blocks = 12;
    try (SsdBlockStore store = open(Compression.LZ4)) {
      for (int i = 0; i < blocks; i++) {
        assertThat(TestBlocks.put(store, TestBlocks.packedKey(i), EXTENT)).isTrue();
      }
      assertThat(store.counters().evictedBlocks.sum()).isZero();
      assertThat(store.counters().writtenBytes.sum()).isLessThan((long) blocks * EXTENT / 3);
    }
    // Without the setting, too: it says how to write, not how to read.
    try (SsdBlockStore store = open(Compression.NONE)) {
      for (int i = 0; i < blocks; i++) {
        assertThat(TestBlocks.read(store, TestBlocks.packedKey(i)))
            .isEqualTo(TestBlocks.bytes(TestBlocks.packedKey(i), EXTENT));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void bytes_that_do_not_shrink_are_stored_as_they_are(Compression compression) throws IOException {
    BlockKey key = TestBlocks.packedKey(1);
    ByteBuffer random = TestBlocks.bytes(TestBlocks.key(7), EXTENT);
    try (SsdBlockStore store = open(compression)) {
      assertThat(TestBlocks.put(store, key, random)).isTrue();
      try (BlockLease lease = TestBlocks.lease(store, key)) {
        assertThat(lease.isPlain()).isTrue();
      }
      assertThat(TestBlocks.read(store, key)).isEqualTo(random);
    }
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void only_lz4_looks_past_a_first_part_that_does_not_shrink(Compression compression)
      throws IOException {
    BlockKey key = TestBlocks.packedKey(1);
    ByteBuffer bytes = TestBlocks.bytes(key, EXTENT);
    bytes.put(0, TestBlocks.bytes(TestBlocks.key(7), 65_536), 0, 65_536);
    try (SsdBlockStore store = open(compression)) {
      TestBlocks.put(store, key, bytes);
      try (BlockLease lease = TestBlocks.lease(store, key)) {
        assertThat(lease.isPlain()).isEqualTo(compression != Compression.LZ4);
      }
      assertThat(TestBlocks.read(store, key)).isEqualTo(bytes);
    }
  }

  @Test
  void table_that_claims_too_much_is_refused() {
    int length = 3 * Pieces.BYTES;
    assertThat(Pieces.read(table(1000, 2000, 3000), length, 3000)).isNotNull();
    assertThat(Pieces.read(table(1000, 2000, 3000), length, 3001)).isNull();
    assertThat(Pieces.read(table(1000, 900, 3000), length, 3000)).isNull();
    assertThat(Pieces.read(table(1000, 1000 + Pieces.BYTES + 1, 70_000), length, 70_000)).isNull();
    assertThat(Pieces.read(table(-1, 2000, 3000), length, 3000)).isNull();
    assertThat(Pieces.read(table(1000, 2000, Integer.MAX_VALUE), length, 3000)).isNull();
    assertThat(Pieces.read(table(1000, 2000), length, 2000)).isNull();
  }

  private static ByteBuffer table(int... ends) {
    ByteBuffer table = ByteBuffer.allocate(Integer.BYTES * ends.length);
    for (int end : ends) {
      table.putInt(end);
    }
    return table.flip();
  }

  private SsdBlockStore open(Compression compression) throws IOException {
    return SsdBlockStore.open(
        TestBlocks.settings(TestBlocks.disk(directory, 6))
            .withVolumes(
                Map.of(
                    TestBlocks.PACKING_VOLUME,
                    VolumeKeeping.DEFAULT.withCompression(compression))));
  }

  @Test
  void no_cut_flip_or_bomb_writes_beyond_its_piece() {
    ByteBuffer packed = Pieces.pack(TestBlocks.bytes(TestBlocks.packedKey(1), 5000), true);
    ByteBuffer piece = packed.slice(4, packed.limit() - 4);
    ByteBuffer guarded = ByteBuffer.allocateDirect(6000);
    assertThat(Pieces.unpack(piece, guarded.slice(500, 100))).isFalse();
    assertThat(guarded.slice(600, 5400)).isEqualTo(ByteBuffer.allocate(5400));
    assertThat(Pieces.unpack(piece, ByteBuffer.allocateDirect(5001))).isFalse();
    assertThat(Pieces.unpack(piece, guarded.slice(500, 5000))).isTrue();
    for (int at = 0; at < piece.limit(); at++) {
      assertThat(Pieces.unpack(piece.slice(0, at), guarded.slice(500, 5000))).isFalse();
      byte right = piece.get(at);
      for (int bit = 0; bit < 8; bit++) {
        Pieces.unpack(piece.put(at, (byte) (right ^ 1 << bit)), guarded.slice(500, 5000));
      }
      piece.put(at, right);
    }
    assertThat(guarded.slice(0, 500))
        .isEqualTo(guarded.slice(5500, 500))
        .isEqualTo(ByteBuffer.allocate(500));
  }

  @Test
  void a_block_must_shrink_by_an_eighth_and_to_half_an_extent() {
    assertThat(isPacked(50_000, 64_000, false)).isTrue();
    assertThat(isPacked(58_000, 64_000, false)).isFalse();
    assertThat(isPacked(50_000, 640_000, true)).isTrue();
    assertThat(isPacked(58_000, 640_000, true)).isFalse();
    assertThat(isPacked(2_000_000, EXTENT, false)).isTrue();
    assertThat(isPacked(2_100_000, EXTENT, false)).isFalse();
  }

  private static boolean isPacked(int noise, int length, boolean isSampled) {
    ByteBuffer block =
        ByteBuffer.allocateDirect(length).put(TestBlocks.bytes(TestBlocks.key(1), noise)).clear();
    return Pieces.pack(block, isSampled).remaining() < length;
  }
}
