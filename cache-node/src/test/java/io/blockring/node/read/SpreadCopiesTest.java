package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.namespace.BlockRange;
import io.blockring.client.namespace.Identity;
import io.blockring.client.namespace.MountId;
import io.blockring.client.namespace.ObjectName;
import io.blockring.client.namespace.Version;
import io.blockring.client.read.TierName;
import io.blockring.node.fill.FakeStore;
import io.blockring.node.store.BlockStore.Reservation;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SpreadCopiesTest {
  private static final int BLOCK = 1 << 20;
  private static final MountId MOUNT = MountId.of("s3://b", "", BLOCK, "etag");
  private static final BlockRange COPY =
      BlockRange.whole(
          new Version(
              new ObjectName(MOUNT, "k"), new Identity(Identity.Kind.ETAG, "1"), BLOCK, BLOCK),
          0);

  private final FakeStore store = new FakeStore();
  private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5);

  @BeforeEach
  void keep() {
    try (Reservation room =
        Objects.requireNonNull(store.reserve(COPY.key(), MOUNT, COPY.placementHash(), BLOCK))) {
      room.commit(ByteBuffer.allocate(BLOCK)).join();
    }
  }

  @Test
  void a_copy_goes_when_nobody_has_read_it_for_a_while() {
    SpreadCopies copies = new SpreadCopies(store, block -> false, now::get);
    copies.filled(COPY, TierName.PEER);
    now.addAndGet(SpreadCopies.KEPT.toNanos() - 1);
    copies.giveUpUnread();
    assertThat(store.contains(COPY.key())).isTrue();
    copies.read(COPY);
    now.addAndGet(SpreadCopies.KEPT.toNanos() - 1);
    copies.giveUpUnread();
    assertThat(store.contains(COPY.key())).isTrue();
    now.addAndGet(1);
    copies.giveUpUnread();
    assertThat(store.contains(COPY.key())).isFalse();
    assertThat(copies.count()).isZero();
  }

  @Test
  void one_that_cannot_be_given_up_ends_nothing() {
    AtomicInteger asked = new AtomicInteger();
    SpreadCopies copies =
        new SpreadCopies(
            store,
            block -> {
              if (asked.incrementAndGet() == 2) {
                throw new IllegalArgumentException("no such mount any more");
              }
              return false;
            },
            now::get);
    for (int time = 0; time < 2; time++) {
      assertThat(store.contains(COPY.key())).as("time %d", time).isTrue();
      copies.filled(COPY, TierName.PEER);
      now.addAndGet(SpreadCopies.KEPT.toNanos());
      copies.giveUpUnread();
    }
    assertThat(store.contains(COPY.key())).isFalse();
  }

  @Test
  void a_copy_that_is_wanted_for_its_own_sake_stays() {
    SpreadCopies copies = new SpreadCopies(store, block -> false, now::get);
    copies.filled(COPY, TierName.PEER);
    copies.keep(COPY.key());
    now.addAndGet(SpreadCopies.KEPT.toNanos());
    copies.giveUpUnread();
    assertThat(store.contains(COPY.key())).isTrue();
  }

  @Test
  void a_copy_of_a_block_that_is_its_own_by_now_stays() {
    AtomicBoolean isMissed = new AtomicBoolean();
    SpreadCopies copies = new SpreadCopies(store, block -> isMissed.get(), now::get);
    copies.filled(COPY, TierName.PEER);
    isMissed.set(true);
    assertStays(copies);
  }

  @Test
  void what_was_its_own_when_it_came_is_no_copy_when_the_ring_has_changed() {
    AtomicBoolean isMissed = new AtomicBoolean(true);
    SpreadCopies copies = new SpreadCopies(store, block -> isMissed.get(), now::get);
    copies.filled(COPY, TierName.PEER);
    isMissed.set(false);
    assertStays(copies);
  }

  @Test
  void what_came_from_the_bucket_is_no_copy() {
    SpreadCopies copies = new SpreadCopies(store, block -> false, now::get);
    copies.filled(COPY, TierName.ORIGIN);
    assertStays(copies);
  }

  @Test
  void all_copies_go_when_the_node_stops() {
    SpreadCopies copies = new SpreadCopies(store, block -> false, now::get);
    copies.filled(COPY, TierName.PEER);
    copies.close();
    assertThat(store.contains(COPY.key())).isFalse();
  }

  @Test
  void a_block_that_another_member_took_is_spare_unless_it_is_kept_here() {
    AtomicBoolean isMissed = new AtomicBoolean(true);
    SpreadCopies copies = new SpreadCopies(store, block -> isMissed.get(), now::get);
    copies.taken(COPY);
    assertThat(store.copies).isEmpty();
    isMissed.set(false);
    copies.taken(COPY);
    assertThat(store.copies).containsExactly(COPY.key());
  }

  private void assertStays(SpreadCopies copies) {
    now.addAndGet(SpreadCopies.KEPT.toNanos());
    copies.giveUpUnread();
    assertThat(store.contains(COPY.key())).isTrue();
    assertThat(copies.count()).isZero();
  }
}
