package io.blockring.benchmarks.smallreads;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.demo.SampleFile;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.blocks.BlockPort;
import io.blockring.node.serve.blocks.BlockPortSettings;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves small objects, all resident, until its standard input ends. */
record BlockPortServer(BlockStore store) implements ServedBlocks {
  static final int OBJECT_BYTES = 10 * 1024;

  private static final int BLOCK_BYTES = 4 << 20;
  private static final VolumeId VOLUME = VolumeId.of("bench://object", "", BLOCK_BYTES, "etag");

  /** Arguments: a folder for the blocks, how many objects. Prints its port. */
  public static void main(String[] arguments) throws Exception {
    StoreSettings.DiskSettings disk =
        new StoreSettings.DiskSettings(
            Path.of(arguments[0]), new StoreSettings.Budget.Bytes(2L << 30), 0);
    BlockPortSettings settings = BlockPortSettings.defaults();
    try (SsdBlockStore store = SsdBlockStore.open(StoreSettings.of(List.of(disk)));
        BlockPort port =
            new BlockPort(
                BlockPortSettings.sizedFor(
                    1, settings.verifyThreads(), settings.maxConnections(), settings.hostNames()),
                new PeerAdmission.Everyone(),
                new BlockPortServer(store),
                () -> "",
                ring -> {})) {
      fill(store, Integer.parseInt(arguments[1]));
      System.out.println(port.bind("127.0.0.1", 0));
      while (System.in.read() >= 0) {
        // The parent process holds the other end.
      }
    }
  }

  /** An object by its number. */
  static Version object(int number) {
    return new Version(
        new ObjectName(
            VOLUME, "dataset/train/shard-%03d/sample-%08d".formatted(number % 512, number)),
        new Identity(Identity.Kind.ETAG, "\"9b2cf535f27731c97434%012d\"".formatted(number)),
        OBJECT_BYTES,
        BLOCK_BYTES);
  }

  private static void fill(BlockStore store, int objects) throws Exception {
    ByteBuffer bytes = ByteBuffer.allocateDirect(OBJECT_BYTES);
    for (int number = 0; number < objects; number++) {
      Version version = object(number);
      SampleFile.ofBytes(version.name().key(), OBJECT_BYTES, 1).read(0, bytes.clear());
      try (BlockStore.Reservation place =
          store.reserve(version.block(0), version.name().volume(), 0, OBJECT_BYTES)) {
        if (place == null || !place.commit(bytes.flip()).get()) {
          throw new IOException("object " + number + " was not kept");
        }
      }
    }
  }

  @Override
  public int blockBytes(VolumeId volume) {
    return volume.equals(VOLUME) ? BLOCK_BYTES : -1;
  }

  @Override
  public @Nullable BlockLease lease(BlockRange range) {
    return store.lease(range.key());
  }

  @Override
  public void delivered(TierName tier, TrafficClass trafficClass, long bytes) {}

  @Override
  public Filling fill(BlockRange wanted, ReadScope scope, BlockWire.Kind kind) {
    throw new IllegalStateException("block " + wanted.key() + " is not resident");
  }

  @Override
  public void suspect(BlockKey key) {
    throw new IllegalStateException("a reader suspects " + key);
  }
}
