package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Routes;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicaCopiesTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final int BLOCK = 1 << 20;
  private static final int BLOCKS = 20;
  private static final VolumeInfo VOLUME =
      new VolumeInfo("models", VolumeId.of("s3://b", "", BLOCK, "etag"), BLOCK, 2, Duration.ZERO);
  private static final Version VERSION =
      new Version(
          new ObjectName(VOLUME.id(), "k"),
          new Identity(Identity.Kind.ETAG, "1"),
          (long) BLOCKS * BLOCK,
          BLOCK);
  private static final Routes.Member SELF = new Routes.Member("self", "h", 1, 1, true, true);
  private static final Routes.Member WELL = new Routes.Member("well", "h", 1, 2, false, true);
  private static final Routes.Member HUNG = new Routes.Member("hung", "h", 1, 3, false, true);

  private final VolumeTable volumes =
      TestVolumes.table(List.of(TestVolumes.of(VOLUME, new FakeOrigin(), Freshness.FOREVER)));
  private final AtomicInteger copied = new AtomicInteger();
  private final AtomicInteger begun = new AtomicInteger();
  private final CountDownLatch hang = new CountDownLatch(1);
  private final AtomicInteger lookUps = new AtomicInteger();
  private final Set<BlockKey> evicted = ConcurrentHashMap.newKeySet();
  private volatile Routes.Member second = HUNG;

  @Test
  void a_member_that_hangs_holds_up_no_copies_of_others() throws Exception {
    try (ReplicaCopies copies = copies()) {
      fill(copies);
      second = WELL;
      fill(copies);
      eventually(copied, BLOCKS);
      hang.countDown();
    }
  }

  @Test
  void who_keeps_the_block_no_more_is_not_asked_when_its_turn_comes() throws Exception {
    try (ReplicaCopies copies = copies()) {
      fill(copies);
      eventually(begun, 4);
      second = WELL;
      hang.countDown();
      eventually(lookUps, 2 * BLOCKS); // Each block is looked up at its fill and at its turn.
      assertThat(begun).hasValue(4);
    }
  }

  @Test
  void a_block_that_was_evicted_while_it_waited_is_not_copied() throws Exception {
    try (ReplicaCopies copies = copies()) {
      fill(copies);
      eventually(begun, 4);
      IntStream.range(0, BLOCKS - 1).forEach(block -> evicted.add(VERSION.block(block)));
      hang.countDown();
      eventually(lookUps, 2 * BLOCKS);
      eventually(begun, 4 + 1);
    }
  }

  private static void fill(ReplicaCopies copies) {
    for (int block = 0; block < BLOCKS; block++) {
      copies.filled(BlockRange.whole(VERSION, block));
    }
  }

  private static void eventually(AtomicInteger count, int expected) throws InterruptedException {
    Eventually.within(SOON, () -> count.get() == expected, count::get);
  }

  private ReplicaCopies copies() {
    return new ReplicaCopies(
        volumes,
        new TwoOwners(),
        key -> !evicted.contains(key),
        (node, block, scope) -> {
          begun.incrementAndGet();
          if (node.port() == HUNG.controlPort()) {
            awaitUninterruptibly();
          } else {
            copied.incrementAndGet();
          }
        });
  }

  private void awaitUninterruptibly() {
    try {
      hang.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** This node is the first of two that keep every block. */
  private final class TwoOwners implements Routes {
    @Override
    public List<Member> candidates(long placementHash, int replicas) {
      lookUps.incrementAndGet();
      return List.of(SELF, second);
    }

    @Override
    public String fingerprint() {
      return "";
    }
  }

  @Test
  void a_fill_that_outlives_its_volume_asks_nobody() {
    try (var copies =
        new ReplicaCopies(
            new VolumeTable(), new TwoOwners(), _ -> true, (_, _, _) -> begun.incrementAndGet())) {
      fill(copies);
      assertThat(begun).hasValue(0);
    }
  }

  @Test
  void a_full_queue_drops_copies_and_a_failure_holds_up_no_others() throws Exception {
    ReplicaCopies.Asking failing =
        (_, block, _) -> {
          awaitUninterruptibly();
          begun.incrementAndGet();
          if (block.blockIndex() == 0) {
            throw new ControlException(ControlException.Kind.SILENT, "gone", new IOException());
          }
        };
    try (var copies = new ReplicaCopies(volumes, new TwoOwners(), _ -> true, failing)) {
      for (int i = 0; i < 2_000; i++) {
        copies.filled(BlockRange.whole(VERSION, Math.min(i, 1)));
      }
      hang.countDown();
      eventually(begun, 4 + 1024);
    }
  }
}
