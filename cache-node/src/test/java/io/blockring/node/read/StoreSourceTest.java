package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Prefetch;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node's own SSD as a tier. */
@Timeout(120)
class StoreSourceTest {
  private static final int BLOCK = 2 << 20;
  private static final VolumeId VOLUME = VolumeId.of("s3://b/", "", BLOCK, "auto");

  @TempDir Path disk;

  private final Version version =
      new Version(
          new ObjectName(VOLUME, "k"), new Identity(Identity.Kind.ETAG, "\"1\""), BLOCK, BLOCK);
  private final byte[] content = new byte[BLOCK];
  private final ByteBuffer read = ByteBuffer.allocate(BLOCK);
  private final ByteBuffer hot = ByteBuffer.allocateDirect(BLOCK);
  private final ByteBudget budget = new ByteBudget(4L * BLOCK, BLOCK);
  private final ReadScope scope = ReadScope.forReader(60_000);
  private SsdBlockStore store;

  @BeforeEach
  void fill() throws Exception {
    new Random(5).nextBytes(content);
    store =
        SsdBlockStore.open(
            StoreSettings.of(
                List.of(new StoreSettings.DiskSettings(disk, _ -> 64 << 20, 0)),
                4,
                2,
                0.25,
                512L << 20));
    try (Reservation room =
        Objects.requireNonNull(store.reserve(version.block(0), VOLUME, 0, BLOCK))) {
      ByteBuffer bytes = ByteBuffer.allocateDirect(BLOCK).put(content).flip();
      assertThat(room.commit(bytes).get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  private Answer read(int offset, int length) throws Exception {
    ByteSink sink =
        new ByteSink() {
          @Override
          public ByteBuffer claim(int maxBytes) {
            return read.slice(read.position(), maxBytes);
          }

          @Override
          public void commit(int bytes, TierName tier) {
            read.position(read.position() + bytes);
          }
        };
    return new StoreSource(store, budget)
        .read(new BlockRange(version, 0, offset, length), sink, ReadScope.forReader(20_000));
  }

  @Test
  void reads_parts_and_whole_blocks() throws Exception {
    assertThat(read(4_000, 200)).isInstanceOf(Answer.Complete.class);
    assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(content, 4_000, 200));
    read.clear();
    assertThat(read(0, BLOCK)).isInstanceOf(Answer.Complete.class);
    assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(content));
  }

  @Test
  void a_full_store_keeps_a_block_that_is_read_ahead_until_its_reader_has_come() throws Exception {
    BlockLease lease = Objects.requireNonNull(store.lease(version.block(0)));
    BlockRange whole = BlockRange.whole(version, 0);
    try (Prefetch ahead = new StoreSource(store, budget).prefetch(lease, whole, scope)) {
      for (int i = 0; i < 100; i++) {
        storeHotBlock(i);
      }
      assertThat(ahead.copyTo(new ByteSink.IntoBuffer(read), scope))
          .isInstanceOf(Answer.Complete.class);
      assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(content));
    }
    for (int i = 100; store.contains(version.block(0)); i++) {
      storeHotBlock(i);
    }
  }

  /** Waits for room, stores a block of another key, and reads the latest such blocks again. */
  private void storeHotBlock(int number) throws Exception {
    Reservation room;
    while ((room = store.reserve(hotBlock(number), VOLUME, 0, BLOCK)) == null) {
      Thread.sleep(5);
    }
    room.commit(hot.clear()).get();
    for (int earlier = Math.max(0, number - 100); earlier <= number; earlier++) {
      Optional.ofNullable(store.lease(hotBlock(earlier))).ifPresent(BlockLease::close);
    }
  }

  private BlockKey hotBlock(int number) {
    return new Version(new ObjectName(VOLUME, "hot-" + number), version.identity(), BLOCK, BLOCK)
        .block(0);
  }

  @Test
  void drops_a_block_whose_bytes_turned_over_before_one_of_them_leaves() throws Exception {
    flipOneBit(4_100);
    assertThat(read(4_000, 200)).isInstanceOf(Answer.Failed.class);
    assertThat(read.position()).isZero();
    assertThat(store.contains(version.block(0))).isFalse();
  }

  @Test
  void a_block_of_the_wrong_length_is_a_miss_and_is_dropped() throws Exception {
    Version other = new Version(new ObjectName(VOLUME, "other"), version.identity(), 9_000, BLOCK);
    try (Reservation room =
        Objects.requireNonNull(store.reserve(other.block(0), VOLUME, 0, 8_000))) {
      assertThat(room.commit(ByteBuffer.allocateDirect(8_000)).get()).isTrue();
    }
    assertThat(StoreSource.lease(store, BlockRange.whole(other, 0))).isNull();
    assertThat(store.contains(other.block(0))).isFalse();
    assertThat(store.statistics().activeLeases()).isZero();
  }

  @Test
  void bytes_stay_verified_while_their_pages_stay_and_a_load_verifies_its_cells() throws Exception {
    try (BlockLease lease = Objects.requireNonNull(store.lease(version.block(0)))) {
      assertThat(lease.isVerified(0, BLOCK)).as("as written").isTrue();
      dropPages(lease);
      lease.load(5_000, 5_000, true, null).get().close();
      assertThat(lease.isVerified(4_096, 8_192)).isTrue();
      assertThat(lease.isVerified(4_095, 2)).isFalse();
      assertThat(lease.isVerified(4_096, 8_193)).isFalse();
      dropPages(lease);
      assertThat(lease.isVerified(4_096, 8_192)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_block_from_the_device_reaches_the_sink_without_a_copy(boolean hasBuffer) throws Exception {
    List<Integer> pieces = new ArrayList<>();
    ByteSink socket =
        new ByteSink() {
          @Override
          public ByteBuffer claim(int maxBytes) {
            throw new AssertionError("bytes are copied");
          }

          @Override
          public void commit(int bytes, TierName tier) {}

          @Override
          public int transfer(StoredBytes block, BlockRange range, TierName tier)
              throws IOException {
            assertThat(block.isVerified(range.offset(), range.length()))
                .as("fit for sendfile")
                .isTrue();
            return block.channel().read(read, block.position() + range.offset());
          }

          @Override
          public void write(ByteBuffer source, TierName tier) {
            pieces.add(source.remaining());
            read.put(source);
          }
        };
    try (BlockLease lease = Objects.requireNonNull(store.lease(version.block(0)))) {
      dropPages(lease);
    }
    while (!hasBuffer && budget.isQuiet()) {
      assertThat(budget.borrow(scope.holder(), 0)).isNotNull();
    }

    assertThat(new StoreSource(store, budget).read(BlockRange.whole(version, 0), socket, scope))
        .isInstanceOf(Answer.Complete.class);

    assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(content));
    assertThat(pieces).containsExactly(hasBuffer ? BLOCK : StoredBytes.PIECE_BYTES);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_block_that_is_read_ahead_passes_the_page_cache_and_is_verified(boolean isDamaged)
      throws Exception {
    if (isDamaged) {
      flipOneBit(BLOCK - 1);
    }
    Answer answer;
    try (BlockLease lease = Objects.requireNonNull(store.lease(version.block(0)))) {
      dropPages(lease);
      try (Prefetch ahead =
          new StoreSource(store, budget).prefetch(lease, BlockRange.whole(version, 0), scope)) {
        answer = ahead.copyTo(new ByteSink.IntoBuffer(read), scope);
      }
      assertThat(lease.isInPageCache(4_096, 1)).isFalse();
    }

    assertThat(answer).isInstanceOf(isDamaged ? Answer.Failed.class : Answer.Complete.class);
    assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(content, 0, isDamaged ? 0 : BLOCK));
    assertThat(store.contains(version.block(0))).isEqualTo(!isDamaged);
    Eventually.within(Duration.ofSeconds(60), () -> budget.bytesInFlight() == 0, budget::pools);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_load_of_damaged_bytes_fails_and_verifies_nothing(boolean hasBuffer) throws Exception {
    flipOneBit(BLOCK - 1);
    try (BlockLease lease = Objects.requireNonNull(store.lease(version.block(0)))) {
      dropPages(lease);
      assertThat(lease.load(0, BLOCK, true, hasBuffer ? budget.borrow(scope.holder(), 0) : null))
          .failsWithin(60, TimeUnit.SECONDS);
      assertThat(lease.isVerified(BLOCK - 1, 1)).isFalse();
    }
    assertThat(store.contains(version.block(0))).isFalse();
  }

  @Test
  void a_load_brings_whole_cells_of_a_small_block_although_they_straddle_pages() throws Exception {
    int size = 20_000;
    Version small = new Version(new ObjectName(VOLUME, "small"), version.identity(), size, BLOCK);
    try (Reservation room =
        Objects.requireNonNull(store.reserve(small.block(0), VOLUME, 0, size))) {
      assertThat(room.commit(ByteBuffer.allocateDirect(size).put(0, content, 0, size)).get())
          .isTrue();
    }
    try (BlockLease lease = Objects.requireNonNull(store.lease(small.block(0)))) {
      dropPages(lease);
      lease.load(8_192, 1, true, null).get().close();
      assertThat(lease.readNonBlocking(8_192, read.limit(1), true)).isTrue();
      assertThat(read.get(0)).isEqualTo(content[8_192]);
    }
  }

  private void dropPages(BlockLease lease) throws IOException {
    try (DiskFile file = DiskFile.open(disk.resolve("segment-000000"))) {
      file.sync();
      Process dd =
          new ProcessBuilder("dd", "if=" + file.path(), "iflag=nocache", "count=0").start();
      assertThat(dd.onExit().join().exitValue()).isZero();
      assumeFalse(file.isInPageCache(lease.position() + 4_096, 1), "the pages stay in memory here");
    }
  }

  private void flipOneBit(int offset) throws Exception {
    long at;
    try (BlockLease lease = Objects.requireNonNull(store.lease(version.block(0)))) {
      at = lease.position() + offset;
    }
    int flipped = 0;
    for (Path file : filesLongerThan(at)) {
      try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
        bytes.seek(at);
        if (bytes.readByte() == content[offset]) {
          bytes.seek(at);
          bytes.writeByte(content[offset] ^ 1);
          flipped++;
        }
      }
    }
    assertThat(flipped).isEqualTo(1);
  }

  private List<Path> filesLongerThan(long bytes) throws IOException {
    try (Stream<Path> files = Files.walk(disk)) {
      return files
          .filter(file -> file.toFile().isFile() && file.toFile().length() > bytes)
          .toList();
    }
  }
}
