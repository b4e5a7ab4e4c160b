package io.blockring.store;

import static io.blockring.store.TestBlocks.EXTENT_BYTES;
import static io.blockring.store.TestBlocks.SMALL_LIMIT;
import static io.blockring.store.TestBlocks.VOLUME;
import static io.blockring.store.TestBlocks.bytes;
import static io.blockring.store.TestBlocks.key;
import static io.blockring.store.TestBlocks.lease;
import static io.blockring.store.TestBlocks.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.names.BlockKey;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.store.BlockStore.DropReason;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.Place.Encoding;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.disk.PageCache;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a lease says about the page cache, and what its reads leave there. */
@Timeout(120)
class StoredBlockTest {
  private static final int LENGTH = SMALL_LIMIT + 100;
  @TempDir Path path;
  private SsdBlockStore store;

  @BeforeEach
  void open() throws Exception {
    store = SsdBlockStore.open(TestBlocks.settings(TestBlocks.disk(path, 4)));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private DiskFile file() {
    return store.disks.getFirst().files.of(0);
  }

  private BlockLease cold(BlockKey key, int length) throws Exception {
    put(store, key, length);
    TestBlocks.flush(store);
    PageCache.dropPages(file());
    long first = store.disks.getFirst().files.dataPosition(Place.large(0, length));
    assumeFalse(file().isCounted(first, 1), "the pages stay in memory here");
    return lease(store, key);
  }

  @Test
  void cells_are_verified_from_their_write_or_read_until_a_page_is_missing() throws Exception {
    try (BlockLease lease = cold(key(1), LENGTH)) {
      assertThat(lease.isVerified(0, LENGTH)).isFalse();
      file().read(ByteBuffer.allocateDirect(LENGTH), lease.position());
      assertThat(lease.isVerified(0, 1)).as("pages that another read brought").isFalse();
      Loaded.await(lease.load(5000, 5000, false, null)).close();
      assertThat(lease.isVerified(4096, 8192)).isTrue();
      assertThat(lease.isVerified(4095, 2)).isFalse();
      assertThat(lease.isVerified(4096, 8193)).isFalse();
      for (boolean isVerified : List.of(false, true)) {
        ByteBuffer read = ByteBuffer.allocateDirect(100);
        assertThat(lease.readNonBlocking(50_000, read, isVerified)).isTrue();
        assertThat(read.flip()).isEqualTo(bytes(key(1), LENGTH).slice(50_000, 100));
        assertThat(lease.isVerified(50_000, 100)).isEqualTo(isVerified);
      }
      Loaded.await(lease.load(100_000, 500_000, true, null)).close();
      assertThat(lease.isVerified(100_000, 500_000)).isTrue();
      assertThat(lease.isVerified(610_000, 1)).isFalse();
      assertThat(lease.isVerified(4096, 1)).as("a load starts anew").isFalse();
    }
    put(store, key(2), LENGTH);
    try (BlockLease lease = lease(store, key(2))) {
      assertThat(lease.isVerified(0, LENGTH)).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 1048676", "0, 900000", "1, 1048676"})
  void a_load_brings_only_its_range_into_the_page_cache(int number, int length) throws Exception {
    try (BlockLease lease = cold(TestBlocks.anyKey(number), length)) {
      ByteBuffer one = ByteBuffer.allocateDirect(1);
      assertThat(lease.isInPageCache(300_000, 1)).isFalse();
      assertThat(lease.readNonBlocking(300_000, one, true)).isFalse();
      Loaded.await(lease.load(300_000, 300_000, true, null)).close();
      assertThat(lease.isInPageCache(300_000, 300_000)).isTrue();
      assertThat(lease.isInPageCache(300_000, 500_000)).isFalse();
      assertThat(lease.isInPageCache(150_000, 300_000)).isFalse();
      assertThat(lease.readNonBlocking(800_000, one, true)).isFalse();
      assertThat(lease.readNonBlocking(800_000, one, false)).isFalse();
      assertThat(lease.isDiskBusy()).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {110_000, LENGTH})
  void the_scrub_and_two_loads_of_a_whole_block_pass_the_page_cache(int length) throws Exception {
    ByteBudget budget = new ByteBudget(4L * EXTENT_BYTES, EXTENT_BYTES);
    try (BlockLease lease = cold(key(1), length)) {
      store.disks.getFirst().scrub.step();
      assertThat(store.counters().scrubbedBytes.sum()).isEqualTo(length);
      for (int load = 0; load < 3; load++) {
        assertThat(lease.isInPageCache(50_000, 1)).isFalse();
        Loaded.await(lease.load(0, length, true, budget, Holder.SELF)).close();
      }
      assertThat(lease.isInPageCache(0, length)).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, LENGTH})
  void a_load_finds_a_wrong_byte_also_behind_the_piece_that_it_returns(int length)
      throws Exception {
    put(store, key(1), length);
    BlockLease lease = lease(store, key(1));
    try (lease) {
      byte wrong = (byte) ~bytes(key(1), length).get(length - 1);
      file().write(ByteBuffer.allocateDirect(1).put(0, wrong), lease.position() + length - 1);
      assertThatThrownBy(() -> Loaded.await(lease.load(0, length, true, null)))
          .hasMessageContaining("does not match");
    }
    assertThat(store.contains(key(1))).isFalse();
    assertThatThrownBy(() -> lease.load(0, 1, true, null)).hasMessageContaining("closed");
    assertThatThrownBy(() -> lease.checksums(0, 1, ByteBuffer.allocate(4)))
        .hasMessageContaining("closed");
    assertThatThrownBy(() -> lease.readNonBlocking(0, ByteBuffer.allocateDirect(1), true))
        .hasMessageContaining("closed");
  }

  @Test
  void the_scrub_reads_a_header_that_readers_remember() throws Exception {
    put(store, key(1), LENGTH);
    TestBlocks.flush(store);
    assertThat(TestBlocks.read(store, key(1))).isNotNull();
    file().write(ByteBuffer.allocateDirect(8), BlockHeader.FIXED_BYTES);
    store.disks.getFirst().scrub.step();
    assertThat(store.contains(key(1))).isFalse();
  }

  @Test
  void a_header_is_refused_for_any_wrong_byte_and_for_another_block_or_place() {
    ByteBuffer header = ByteBuffer.allocate(200);
    BlockHeader.encode(
        key(1),
        BlockHome.of(VOLUME, 7),
        bytes(key(1), 5000),
        new CellChecksums(5000),
        Encoding.LZ4,
        920,
        header);
    Place place = TestBlocks.packed(0, EXTENT_BYTES - 1024, 5000);
    assertThat(BlockHeader.flaw(header, key(1), place)).isNull();
    assertThat(BlockHeader.flaw(header, key(2), place)).contains("is of block");
    assertThat(BlockHeader.flaw(header, key(1), TestBlocks.small(0, 0, 5000))).contains("encoding");
    assertThat(BlockHeader.flaw(header, key(1), TestBlocks.packed(0, 0, 5001))).contains("5001");
    assertThat(BlockHeader.flaw(header, key(1), TestBlocks.packed(0, EXTENT_BYTES - 960, 5000)))
        .contains("856 at most");
    for (int at = 0; at < header.limit(); at++) {
      header.put(at, (byte) ~header.get(at));
      assertThat(BlockHeader.flaw(header, key(1), place)).as("byte %d", at).isNotEmpty();
      header.put(at, (byte) ~header.get(at));
    }
  }

  @Test
  void sendfile_may_not_go_on_with_a_block_that_was_found_wrong() {
    put(store, key(1), LENGTH);
    try (BlockLease lease = lease(store, key(1))) {
      store.drop(key(1), DropReason.CORRUPT);
      assertThat(lease.isVerified(0, 1)).isFalse();
    }
  }

  @Test
  void no_page_is_read_ahead_in_a_new_file_or_after_a_restart() throws Exception {
    for (int start = 0; start < 2; start++) {
      try (BlockLease lease = cold(key(1), LENGTH)) {
        for (int page = 0; page < 4; page++) {
          lease.channel().read(ByteBuffer.allocate(65_536), lease.position() + 65_536L * page);
        }
        assertThat(file().isCounted(lease.position() + 4 * 65_536, 1)).isFalse();
        file().readAhead(lease.position() + 500_000, 300_000);
        while (!file().isCounted(lease.position() + 500_000, 300_000)) {
          Thread.sleep(1);
        }
        assertThat(file().isCounted(lease.position() + 860_000, 1)).isFalse();
      }
      close();
      open();
    }
  }

  @Test
  void a_block_with_a_damaged_header_gets_no_new_key() throws Exception {
    put(store, key(1), LENGTH);
    assertThat(store.rename(key(1), key(2), LENGTH).join()).isTrue();
    file().write(ByteBuffer.allocateDirect(8), 40);
    assertThat(store.rename(key(2), key(3), LENGTH).join()).isFalse();
    assertThat(store.statistics().activeLeases()).isZero();
    assertThatThrownBy(() -> store.reserve(key(4), VOLUME, 0, 0)).hasMessageContaining("0 bytes");
  }
}
