package io.blockring.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.read.BlockTiers;
import io.blockring.node.read.FixedRoutes;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.CellChecksums;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import io.blockring.wire.v1.PendingBlock;
import io.blockring.wire.v1.WriteEnd;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A deleted version is written again while its block waits for eviction. The store is real. */
class PendingBlocksTest {
  private static final int BLOCK = 256 * 1024;
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final VolumeInfo VOLUME = TestVolumes.info(BLOCK);
  private static final byte[] CONTENT = FakeOrigin.content(1, BLOCK);

  @TempDir Path folder;
  private final FakeOrigin bucket = new FakeOrigin();
  private final PeerClient peers =
      new PeerClient(PeerSettings.of(MINUTE), PeerCredentials.none(), (_, _) -> {});
  private SsdBlockStore store;
  private PendingBlocks pending;
  private BlockRange block;
  private WriteEnd.Builder end;

  @BeforeEach
  void storeADeadBlock() throws Exception {
    bucket.put("k", "1", CONTENT);
    block = BlockRange.whole(bucket.version(new ObjectName(VOLUME.id(), "k"), BLOCK), 0);
    end = WriteEnd.newBuilder().setBlockBytes(BLOCK).setVersion(ControlWire.wire(block.version()));
    var disk = new StoreSettings.DiskSettings(folder, _ -> 64L << 20, 0);
    store = SsdBlockStore.open(StoreSettings.of(List.of(disk), 4, 2, 0.25, 512L << 20));
    ByteBudget budget = new ByteBudget(8L * BLOCK, BLOCK);
    Routes alone = new FixedRoutes(new Routes.Member("self", "127.0.0.1", 1, 1, true, true));
    VolumeTable volumes = TestVolumes.table(List.of(TestVolumes.of(VOLUME, bucket, MINUTE)));
    BlockTiers tiers = new BlockTiers(alone, peers, volumes, store, budget);
    Fills.Limits limits = new Fills.Limits(MINUTE, MINUTE, MINUTE);
    Fills fills = new Fills(budget, store, tiers, limits, new FillCounters(), List.of());
    pending = new PendingBlocks(store, budget, tiers, fills);

    fills.bringIn(block.version(), 0, ReadScope.forReader(60_000)).get();
    store.setCopy(block.key(), true);
    assertThat(store.isCopy(block.key())).isTrue();
  }

  @AfterEach
  void stop() throws Exception {
    pending.close();
    peers.close();
    store.close();
  }

  @Test
  void a_save_makes_the_block_owned_again() throws Exception {
    String digest = Digest.of("a part").toString();
    PendingBlock sent =
        PendingBlock.newBuilder()
            .setVolumeId(VOLUME.id().toString())
            .setDigest(digest)
            .setPlacementHash(block.placementHash())
            .setLength(BLOCK)
            .build();
    ByteBuffer bytes = ByteBudget.allocateAligned(BLOCK).put(CONTENT).flip();
    assertThat(pending.keep(sent, bytes, new CellChecksums(BLOCK)).get()).isTrue();

    end.addKeptBuilder().setDigest(digest).setLength(BLOCK);

    assertThat(pending.end(end.build())).isEqualTo(1);
    assertThat(store.isCopy(block.key())).isFalse();
  }

  @Test
  void a_rename_makes_the_block_owned_again() throws Exception {
    bucket.put("source", "1", CONTENT);
    end.setSource(ControlWire.wire(bucket.version(new ObjectName(VOLUME.id(), "source"), BLOCK)));

    pending.end(end.build());

    Eventually.within(MINUTE, () -> !store.isCopy(block.key()), store::statistics);
    assertThat(store.contains(block.key())).isTrue();
    assertThat(bucket.gets).hasValue(1);
  }
}
