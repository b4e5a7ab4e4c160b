package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.BlockKey;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.BlockStore.Reservation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The mark of a local copy on a real disk. {@link TenantsTest} covers their eviction. */
class CopyMarkTest {
  @TempDir Path directory;

  private SsdBlockStore open(double localCopies) throws IOException {
    return SsdBlockStore.open(TestBlocks.settings(localCopies, TestBlocks.disk(directory, 8)));
  }

  private static void putCopy(BlockStore store, BlockKey key, int length) {
    Reservation room =
        Objects.requireNonNull(store.reserveCopy(key, TestBlocks.volume(key), 0, length, false));
    assertThat(TestBlocks.commit(room, TestBlocks.bytes(key, length))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, TestBlocks.SMALL_LIMIT})
  void marks_change_both_ways_and_survive_a_restart(int length) throws IOException {
    BlockKey copy = TestBlocks.packedKey(0);
    BlockKey promoted = TestBlocks.key(1);
    BlockKey owned = TestBlocks.key(2);
    BlockKey demoted = TestBlocks.key(3);
    StoreStatistics before;
    try (SsdBlockStore store = open(0.25)) {
      putCopy(store, copy, length);
      putCopy(store, promoted, length);
      assertThat(store.statistics().copyBytes()).isEqualTo(store.statistics().usedBytes());
      TestBlocks.put(store, owned, length);
      TestBlocks.put(store, demoted, length);
      TestBlocks.flush(store);
      store.setCopy(promoted, false);
      store.setCopy(demoted, true);
      before = store.statistics();
    }
    try (SsdBlockStore store = open(0.25)) {
      assertThat(store.statistics().copyBlocks()).isEqualTo(2);
      assertThat(store.statistics().copyBytes()).isEqualTo(before.copyBytes());
      assertThat(store.statistics().usedBytes()).isEqualTo(before.usedBytes());
      BlockWalk walk = store.walk((_, _, _) -> true);
      for (int i = 0; i < 4; i++) {
        BlockWalk.KeptBlock block = Objects.requireNonNull(walk.next());
        assertThat(block.isCopy())
            .isEqualTo(store.isCopy(block.key()))
            .isEqualTo(List.of(copy, demoted).contains(block.key()));
        assertThat(TestBlocks.read(store, block.key()))
            .isEqualTo(TestBlocks.bytes(block.key(), length));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, TestBlocks.SMALL_LIMIT})
  void a_block_is_never_both_pinned_and_a_copy(int length) throws IOException {
    BlockKey key = TestBlocks.key(1);
    try (SsdBlockStore store = open(0.25)) {
      putCopy(store, key, length);
      assertThat(store.keep(KeepAction.PIN, key, TestBlocks.VOLUME).absent()).isOne();
      assertThat(store.isPinned(key)).isFalse();
      store.setCopy(key, false);
      store.keep(KeepAction.PIN, key, TestBlocks.VOLUME);
      store.setCopy(key, true);
      assertThat(store.isPinned(key)).isTrue();
      assertThat(store.isCopy(key)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_spare_copy_in_use_goes_before_any_owned_block(boolean restarts) throws IOException {
    int length = TestBlocks.EXTENT_BYTES;
    BlockKey copy = TestBlocks.key(0);
    SsdBlockStore store = open(0.5);
    try {
      Reservation room = Objects.requireNonNull(reserveSpare(store, copy));
      assertThat(TestBlocks.commit(room, TestBlocks.bytes(copy, length))).isTrue();
      if (restarts) {
        store.close();
        store = open(0.5);
      }
      int owned = 0;
      while (store.counters().evictedBlocks.sum() == 0) {
        assertThat(TestBlocks.read(store, copy)).isNotNull();
        assertThat(TestBlocks.put(store, TestBlocks.key(++owned), length)).isTrue();
      }
      assertThat(store.contains(copy)).isFalse();

      assertThat(reserveSpare(store, copy)).isNull();
      assertThat(reserveSpare(store, TestBlocks.packedKey(0))).isNull();
      assertThat(store.statistics().blocks()).isEqualTo(owned);
      assertThat(store.counters().refusedBlocks.sum()).isZero();
    } finally {
      store.close();
    }
  }

  private static @Nullable Reservation reserveSpare(BlockStore store, BlockKey key) {
    return store.reserveCopy(key, TestBlocks.volume(key), 0, TestBlocks.EXTENT_BYTES, true);
  }

  @Test
  void a_share_of_nothing_admits_no_copies() throws IOException {
    try (SsdBlockStore store = open(0)) {
      assertThat(store.reserveCopy(TestBlocks.key(1), TestBlocks.VOLUME, 0, 100, false)).isNull();
    }
  }
}
