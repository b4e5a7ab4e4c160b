package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.read.fill.Filling;
import io.blockring.store.BlockLease;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A node that has what a test gives it. Content is a function of the version and the position, so
 * that each returned byte can be checked.
 */
final class FakeBlocks implements ServedBlocks, AutoCloseable {
  /** Bytes for readers that are no members. */
  private final ReadCounters counters = new ReadCounters(_ -> _ -> {});

  static final int BLOCK_BYTES = 1 << 20;
  static final VolumeId VOLUME = VolumeId.of("s3://bucket/prefix", "", BLOCK_BYTES, "etag");
  // Blocks do not start at the file's start, as in a real store.
  private static final int EXTENT_OFFSET = 12_288;

  final Map<BlockKey, FakeLease.Script> resident = new ConcurrentHashMap<>();
  final Map<BlockKey, FakeFilling> running = new ConcurrentHashMap<>();
  final List<FakeLease> leases = new CopyOnWriteArrayList<>();
  final List<BlockKey> suspects = new CopyOnWriteArrayList<>();
  final List<BlockWire.Kind> kinds = new CopyOnWriteArrayList<>();
  final List<ReadScope> scopes = new CopyOnWriteArrayList<>();
  volatile @Nullable Function<BlockKey, FakeFilling> fills;
  volatile boolean takesHints = true;
  private final Map<BlockKey, FileChannel> files = new ConcurrentHashMap<>();
  private final Path folder;

  FakeBlocks(Path folder) {
    this.folder = folder;
  }

  static Version version(String key, long size) {
    return new Version(
        new ObjectName(VOLUME, key),
        new Identity(Identity.Kind.ETAG, "\"" + key.length() + "-" + size + "\""),
        size,
        BLOCK_BYTES);
  }

  static byte[] content(Version version, int blockIndex) {
    byte[] bytes = new byte[version.blockLength(blockIndex)];
    new Random(version.digest().low() + blockIndex).nextBytes(bytes);
    return bytes;
  }

  /** Makes a block resident, with a lease that behaves as the script says. */
  FakeLease.Script store(Version version, int blockIndex) throws IOException {
    byte[] content = content(version, blockIndex);
    Path file = folder.resolve(version.digest() + "-" + blockIndex);
    Files.createFile(file);
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    channel.write(ByteBuffer.wrap(content), EXTENT_OFFSET);
    channel.write(ByteBuffer.wrap(new byte[4096]), EXTENT_OFFSET + content.length);
    files.put(version.block(blockIndex), channel);
    FakeLease.Script script = new FakeLease.Script(channel, EXTENT_OFFSET, content);
    resident.put(version.block(blockIndex), script);
    return script;
  }

  @Override
  public int blockBytes(VolumeId volume) {
    return volume.equals(VOLUME) ? BLOCK_BYTES : -1;
  }

  @Override
  public @Nullable BlockLease lease(BlockRange range) {
    BlockKey key = range.key();
    FakeLease.Script script = resident.get(key);
    if (script == null) {
      return null;
    }
    FakeLease lease = new FakeLease(script, () -> resident.remove(key));
    leases.add(lease);
    return lease;
  }

  @Override
  public ReadCounters counters() {
    return counters;
  }

  @Override
  public @Nullable Filling fill(BlockRange wanted, ReadScope scope, BlockWire.Kind kind) {
    kinds.add(kind);
    scopes.add(scope);
    Function<BlockKey, FakeFilling> made = fills;
    if (made == null && kind == BlockWire.Kind.COPY) {
      return null;
    } else if (made == null) {
      throw new IllegalStateException("no fill was expected of " + wanted);
    }
    return running.computeIfAbsent(wanted.key(), made).opened();
  }

  @Override
  public Hint hint(BlockRange block, ReadScope scope) {
    return takesHints ? Hint.TAKEN : Hint.REFUSED;
  }

  @Override
  public @Nullable CompletionStage<Optional<Answer>> checkName(Version version, ReadScope scope) {
    return null;
  }

  @Override
  public CompletableFuture<Loaded> load(
      BlockLease lease, int offset, int length, boolean isVerified, ReadScope scope) {
    return lease.load(offset, length, isVerified, null);
  }

  @Override
  public TierName tierOfResident(BlockKey key) {
    return TierName.SSD;
  }

  @Override
  public void suspect(BlockKey key) {
    suspects.add(key);
  }

  @Override
  public void close() throws IOException {
    for (FileChannel file : files.values()) {
      file.close();
    }
  }
}
