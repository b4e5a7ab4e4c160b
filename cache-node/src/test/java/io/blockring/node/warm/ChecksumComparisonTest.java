package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.TierName;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import io.blockring.origin.Origin;
import io.blockring.warmup.WarmupResult;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An object of 80 MB, so that one read does not do. */
@Tag("long")
class ChecksumComparisonTest {
  private static final int SIZE = 80_000_000;
  private static final int BLOCK = 4 << 20;
  private static final VolumeInfo MODELS =
      new VolumeInfo(
          "models", VolumeId.of("file:///fake", "", BLOCK, "auto"), BLOCK, 1, Duration.ZERO);

  private static WarmupResult compare(@Nullable ObjectChecksum ofBucket) throws Exception {
    Origin origin =
        (Origin)
            Proxy.newProxyInstance(
                Origin.class.getClassLoader(),
                new Class<?>[] {Origin.class},
                (_, method, _) ->
                    switch (method.getName()) {
                      case "checksum" -> ofBucket;
                      case "unwrap" -> null;
                      case "retries" -> new RetryBudget(10, 10, 100, System::nanoTime);
                      default -> throw new AssertionError(method);
                    });
    Namespace namespace =
        (Namespace)
            Proxy.newProxyInstance(
                Namespace.class.getClassLoader(),
                new Class<?>[] {Namespace.class},
                (_, method, given) ->
                    switch (method.getName()) {
                      case "read" -> read((long) given[1], (long) given[2], (ByteSink) given[3]);
                      default -> throw new AssertionError(method);
                    });
    VolumeTable volumes =
        TestVolumes.table(List.of(TestVolumes.of(MODELS, origin, Duration.ofSeconds(30))));
    return new ChecksumComparison(namespace, volumes).of(object(), "test");
  }

  private static OpenObject object() {
    Identity identity = new Identity(Identity.Kind.ETAG, "\"1\"");
    ObjectMetadata metadata = new ObjectMetadata(identity, SIZE, 0, "\"1\"", "");
    return OpenObject.of(MODELS, new ObjectName(MODELS.id(), "a"), metadata);
  }

  private static byte at(long offset) {
    return (byte) (offset / 1000);
  }

  private static TierName read(long offset, long length, ByteSink sink) throws IOException {
    for (long at = offset; at < offset + length; ) {
      ByteBuffer room = sink.claim((int) Math.min(1 << 20, offset + length - at));
      int bytes = room.remaining();
      while (room.hasRemaining()) {
        room.put(at(at++));
      }
      sink.commit(bytes, TierName.SSD);
    }
    return TierName.SSD;
  }

  @Test
  void the_bytes_of_all_reads_are_compared_with_the_buckets_checksum() throws Exception {
    ObjectChecksum.Sum sum = Algorithm.CRC64NVME.begin();
    byte[] all = new byte[SIZE];
    for (int i = 0; i < SIZE; i++) {
      all[i] = at(i);
    }
    sum.add(ByteBuffer.wrap(all));
    String right = sum.value();

    assertThat(compare(new ObjectChecksum(Algorithm.CRC64NVME, right))).isEqualTo(WarmupResult.OK);
    WarmupResult different = compare(new ObjectChecksum(Algorithm.CRC64NVME, "AAAAAAAAAAA="));
    assertThat(different.outcome()).isEqualTo(WarmupResult.Outcome.DIFFERENT);
    assertThat(different.reason()).contains("CRC64NVME", right, "AAAAAAAAAAA=");
    assertThat(compare(null)).isEqualTo(WarmupResult.NO_CHECKSUM);
  }
}
