package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.CellChecksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockTiersTest {
  private static final int BLOCK = 1 << 20;
  private static final Routes.Member SELF = new Routes.Member("self", "10.0.0.1", 1, 2, true, true);
  private static final Routes.Member B = new Routes.Member("b", "10.0.0.2", 1, 2, false, true);
  private static final Routes.Member C = new Routes.Member("c", "10.0.0.3", 1, 2, false, true);
  private static final Routes.Member D = new Routes.Member("d", "10.0.0.4", 1, 2, false, true);
  private static final Routes.Member E = new Routes.Member("e", "10.0.0.5", 1, 2, false, true);

  private final FakeStore store = new FakeStore();
  private final PeerClient peers =
      new PeerClient(PeerSettings.defaults(), PeerCredentials.none(), (peer, ring) -> {});
  private Map<String, Long> bypassed = Map.of();
  private BlockRange block = block(1);

  @AfterEach
  void close() {
    peers.close();
  }

  private static VolumeInfo volume(int replicas) {
    VolumeId id = VolumeId.of("s3://b", "", BLOCK, "etag");
    return new VolumeInfo("models", id, BLOCK, replicas, Duration.ZERO);
  }

  private BlockRange block(int replicas) {
    FakeOrigin bucket = new FakeOrigin();
    bucket.put("k", "1", new byte[BLOCK]);
    Version version = bucket.version(new ObjectName(volume(replicas).id(), "k"), BLOCK);
    return BlockRange.whole(version, 0);
  }

  private BlockTiers tiers(int replicas, Routes.Member... order) {
    VolumeTable volumes =
        TestVolumes.table(
            List.of(TestVolumes.of(volume(replicas), new FakeOrigin(), Freshness.FOREVER)));
    volumes.bypass(bypassed);
    return new BlockTiers(new FixedRoutes(order), peers, volumes, store, new ByteBudget(4, 1));
  }

  private List<String> fillers(int replicas, Routes.Member... order) {
    return tiers(replicas, order).fillers(block).stream().map(Tier::name).toList();
  }

  @Test
  void the_first_in_the_order_fills_itself() {
    assertThat(fillers(1, SELF, B, C)).isEmpty();
    assertThat(tiers(1, SELF, B).isFirst(block)).isTrue();
  }

  @Test
  void another_asks_the_members_ahead_of_it() {
    assertThat(fillers(1, B, C, SELF, D)).containsExactly("b", "c");
    assertThat(tiers(1, B, SELF).isFirst(block)).isFalse();
  }

  @Test
  void a_node_far_behind_asks_three() {
    assertThat(fillers(1, B, C, D, E, SELF)).containsExactly("b", "c", "d");
  }

  @Test
  void an_owner_whose_disks_take_nothing_has_the_next_fill_its_blocks() {
    store.isRefusing = true;
    assertThat(fillers(1, SELF, B, C)).containsExactly("b", "c");
  }

  @Test
  void the_second_owner_has_the_first_fill_and_is_an_owner() {
    assertThat(fillers(2, B, SELF, C)).containsExactly("b");
    assertThat(tiers(2, B, SELF, C).isOwner(block)).isTrue();
    assertThat(tiers(2, B, C, SELF).isOwner(block)).isFalse();
  }

  @Test
  void reads_of_a_bypassed_volume_go_to_the_bucket_alone() {
    bypassed = Map.of("models", System.currentTimeMillis() + 600_000);
    assertThat(fillers(1, B, SELF)).isEmpty();
    assertThat(tiers(1, B, SELF).own(block)).extracting(Tier::name).containsExactly("bucket");
  }

  @Test
  void an_owner_that_lost_a_block_peeks_at_the_other_owner_before_the_bucket() {
    assertThat(tiers(2, SELF, B, C).own(block))
        .extracting(Tier::name)
        .containsExactly("own SSD", "b", "bucket");
  }

  @Test
  void a_bypass_ends_by_itself() {
    bypassed = Map.of("models", System.currentTimeMillis() - 1);
    assertThat(fillers(1, B, SELF)).containsExactly("b");
  }

  @Test
  void a_fill_looks_at_its_own_disks_then_in_the_bucket() {
    assertThat(tiers(1, SELF, B).own(block))
        .extracting(Tier::name)
        .containsExactly("own SSD", "bucket");
  }

  @Test
  void a_reader_of_the_old_version_waits_only_once_for_a_long_overwrite() throws IOException {
    AtomicInteger waits = new AtomicInteger();
    CompletableFuture<Boolean> never =
        new CompletableFuture<>() {
          @Override
          public <U> CompletableFuture<U> thenApply(Function<? super Boolean, ? extends U> next) {
            waits.incrementAndGet();
            return super.thenApply(next);
          }
        };
    BlockTiers tiers = tiers(1, SELF);

    for (int read = 0; read < 2; read++) {
      tiers.expectCommit(block.placementHash(), never);
      tiers
          .own(block)
          .getFirst()
          .source()
          .read(
              block,
              new ByteSink.IntoBuffer(ByteBuffer.allocate(BLOCK)),
              ReadScope.forReader(10_000));
    }

    assertThat(waits).hasValue(1);
  }

  @Test
  void a_near_second_owner_is_peeked_at_before_a_far_first_one_fills() {
    Routes.Member far = new Routes.Member("far", "10.1.0.1", 1, 2, false, false);
    assertThat(fillers(2, far, B, SELF)).containsExactly("b", "far", "b");
    assertThat(fillers(2, B, far, SELF)).containsExactly("b", "far");
    assertThat(fillers(3, far, B, C, D, E, SELF)).hasSize(5).endsWith("far", "b", "c", "d");
  }

  @Test
  void a_stand_in_peeks_at_the_owner_before_the_bucket() {
    assertThat(tiers(1, B, SELF).own(block))
        .extracting(Tier::name)
        .containsExactly("own SSD", "b", "bucket");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_renamed_file_waits_for_its_old_blocks_only_right_after_their_save(boolean isJustSaved)
      throws IOException {
    Version old = block.version();
    Version renamed =
        new Version(new ObjectName(volume(1).id(), "new"), old.identity(), BLOCK, BLOCK);
    CompletableFuture<Boolean> named = new CompletableFuture<>();
    store.disk = named;
    store.afterLookUp = () -> named.complete(true);
    try (var room = Objects.requireNonNull(store.reserve(block.key(), volume(1).id(), 0, BLOCK))) {
      var _ = room.commit(ByteBuffer.allocate(BLOCK), new CellChecksums(BLOCK), false);
    }
    BlockTiers tiers = tiers(1, SELF);
    if (isJustSaved) {
      tiers.saved(old);
    }
    tiers.copied(old, renamed);

    Answer answer =
        tiers.readSources(
            BlockRange.whole(renamed, 0),
            new ByteSink.IntoBuffer(ByteBuffer.allocate(BLOCK)),
            ReadScope.forReader(60_000));

    assertThat(answer instanceof Answer.Complete).as("%s", answer).isEqualTo(isJustSaved);
  }
}
