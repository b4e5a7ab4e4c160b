package io.blockring.node.warm;

import io.blockring.client.names.Version;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.ContentHash;
import io.blockring.origin.ObjectChecksum;
import io.blockring.warmup.WarmupResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Compares objects, as readers get them, with the checksums or hashes that their origins keep. */
public record ChecksumComparison(Namespace namespace, VolumeTable volumes) {
  /** The size of one read. Each read has its own deadline, so an object may have any size. */
  private static final int READ_BYTES = 64 << 20;

  private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

  WarmupResult of(OpenObject object, String traceId) throws ReadException {
    Version version = object.version();
    ContentHash hash = version == null ? null : ContentHash.begin(version);
    if (hash != null) {
      read(object, hash::add, traceId);
      String difference = hash.difference();
      return difference == null
          ? WarmupResult.OK
          : new WarmupResult(WarmupResult.Outcome.DIFFERENT, difference);
    }
    ObjectChecksum expected = version == null ? null : checksum(version);
    if (expected == null) {
      return WarmupResult.NO_CHECKSUM;
    }
    ObjectChecksum.Sum sum = expected.algorithm().begin();
    read(object, sum::add, traceId);
    String found = sum.value();
    String difference =
        "%s of the cached bytes is %s, the bucket has %s"
            .formatted(expected.algorithm(), found, expected.value());
    return found.equals(expected.value())
        ? WarmupResult.OK
        : new WarmupResult(WarmupResult.Outcome.DIFFERENT, difference);
  }

  private void read(OpenObject object, Consumer<ByteBuffer> sum, String traceId)
      throws ReadException {
    Summing sink = new Summing(sum, ByteBuffer.allocate(256 << 10));
    for (long offset = 0; offset < object.size(); offset += READ_BYTES) {
      long length = Math.min(READ_BYTES, object.size() - offset);
      try {
        namespace.read(object, offset, length, sink, scope(traceId));
      } catch (IOException e) {
        throw new IllegalStateException("adding up in memory cannot fail", e);
      }
    }
  }

  private static ReadScope scope(String traceId) {
    return new ReadScope(traceId, TrafficClass.SCRUB, System.nanoTime() + READ_TIMEOUT.toNanos());
  }

  private @Nullable ObjectChecksum checksum(Version version) throws ReadException {
    Volume volume = volumes.byId(version.name().volume());
    if (volume == null) {
      return null;
    }
    long deadlineNanos = System.nanoTime() + READ_TIMEOUT.toNanos();
    try {
      return volume.origin().checksum(version.name().key(), version.identity(), deadlineNanos);
    } catch (OriginException e) {
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE, String.valueOf(e.getMessage()), Duration.ZERO, e);
    }
  }

  /** Feeds the bytes that it receives into a checksum. */
  private record Summing(Consumer<ByteBuffer> sum, ByteBuffer buffer) implements ByteSink {
    @Override
    public ByteBuffer claim(int maxBytes) {
      return buffer.slice(0, Math.min(maxBytes, buffer.capacity()));
    }

    @Override
    public void commit(int bytes, TierName tier) {
      sum.accept(buffer.slice(0, bytes));
    }
  }
}
