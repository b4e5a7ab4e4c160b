package io.blockring.node.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.handoff.BlockCopier.Block;
import io.blockring.node.cluster.handoff.BlockCopier.Outcome;
import io.blockring.node.read.fill.FakeStore;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BlockCopierTest {
  private static final int LENGTH = 5_000;
  private static final Block BLOCK =
      new Block(new BlockKey(Digest.of("version", "k"), 0), HandoffNode.VOLUME, 1, LENGTH);

  private final FakeStore store = new FakeStore();
  private final ByteBudget buffers = new ByteBudget(4L * LENGTH, LENGTH);
  private final BlockCopier copier = new BlockCopier(store, buffers);
  private final ReadScope scope = ReadScope.forReader(600_000);
  private int reads;

  private Answer read(ByteSink sink) throws IOException {
    reads++;
    sink.commit(sink.claim(LENGTH).remaining(), TierName.SSD);
    return new Answer.Complete();
  }

  @AfterEach
  void nothing_stays_borrowed_or_reserved() {
    assertThat(buffers.bytesInFlight()).isZero();
    assertThat(store.openReservations).hasValue(0);
  }

  @Test
  void an_owned_block_is_read_once() throws Exception {
    assertThat(copier.copyOwned(BLOCK, this::read, scope).outcome()).isEqualTo(Outcome.STORED);
    assertThat(copier.copyOwned(BLOCK, this::read, scope).outcome()).isEqualTo(Outcome.HAD);

    assertThat(reads).isOne();
    assertThat(store.isCopy(BLOCK.key())).isFalse();
  }

  @Test
  void a_local_copy_is_stored_as_a_copy() throws Exception {
    assertThat(copier.copyIfQuiet(BLOCK, this::read).outcome()).isEqualTo(Outcome.STORED);
    assertThat(store.isCopy(BLOCK.key())).isTrue();
  }

  @Test
  void a_local_copy_leaves_the_last_buffer_to_readers() throws Exception {
    try (var _ = buffers.borrow(Permits.Holder.SELF, 0);
        var _ = buffers.borrow(Permits.Holder.SELF, 0);
        var _ = buffers.borrow(Permits.Holder.SELF, 0)) {
      assertThat(copier.copyIfQuiet(BLOCK, this::read).outcome()).isEqualTo(Outcome.BUSY);
    }
  }

  @Test
  void nothing_is_read_for_a_block_that_the_store_will_not_take() throws Exception {
    Block huge = new Block(BLOCK.key(), BLOCK.volume(), 1, LENGTH + 1);
    assertThat(copier.copyOwned(huge, this::read, scope).outcome()).isEqualTo(Outcome.REFUSED);
    store.isBehind = true;
    assertThat(copier.copyIfQuiet(BLOCK, this::read).outcome()).isEqualTo(Outcome.BUSY);
    store.isBehind = false;
    store.isRefusing = true;
    assertThat(copier.copyOwned(BLOCK, this::read, scope).outcome()).isEqualTo(Outcome.REFUSED);

    assertThat(reads).isZero();
  }

  @Test
  void a_block_that_the_source_lacks_is_not_stored() throws Exception {
    var result = copier.copyOwned(BLOCK, _ -> new Answer.Absent("evicted"), scope);

    assertThat(result.outcome()).isEqualTo(Outcome.MISSING);
    assertThat(result.reason()).contains("evicted");
    assertThat(store.commits).hasValue(0);
  }

  @Test
  void a_refused_write_is_repeated_without_reading_again() throws Exception {
    store.disk = CompletableFuture.completedFuture(false);

    assertThat(copier.copyOwned(BLOCK, this::read, scope).outcome()).isEqualTo(Outcome.REFUSED);
    assertThat(store.commits).hasValue(3);
    assertThat(reads).isOne();
  }
}
