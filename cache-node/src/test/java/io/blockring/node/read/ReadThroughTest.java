package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.TierCounts;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Objects without an identity. */
class ReadThroughTest {
  private static final VolumeInfo VOLUME =
      new VolumeInfo("m", VolumeId.of("file:///m", "", 4096, "none"), 4096, 1, Duration.ZERO);

  @Test
  void counts_as_a_miss_and_never_answers_from_another_version(@TempDir Path folder)
      throws Exception {
    Path file = Files.writeString(folder.resolve("key"), "first");
    ReadCounters counters = new ReadCounters(_ -> _ -> {});
    ReadScope scope = ReadScope.forReader(60_000);
    try (Origin origin =
        Origins.open(
            OriginSettings.at("file://" + folder, "", Map.of()).withIdentityMode(IdentityMode.NONE),
            new OriginCounters())) {
      Volume bound = TestVolumes.of(VOLUME, origin, Duration.ZERO);
      ObjectName name = new ObjectName(VOLUME.id(), "key");
      OpenObject object = OpenObject.of(VOLUME, name, origin.head("key", scope.deadlineNanos()));
      ByteBuffer bytes = ByteBuffer.allocate(4);
      Callable<TierName> read =
          () ->
              NodeNamespace.readThrough(
                  bound, object, 1, 4, new ByteSink.IntoBuffer(bytes.clear()), scope, counters);
      assertThat(read.call()).isEqualTo(TierName.ORIGIN);
      assertThat(bytes.position()).isEqualTo(4);
      assertThat(bytes.array()).asString().isEqualTo("irst");
      assertThat(counters.originBytesForReaders(new TierCounts())).isEqualTo(4);

      assertThatThrownBy(() ->
              NodeNamespace.readThrough(
                  bound,
                  object,
                  Integer.MAX_VALUE,
                  1,
                  new ByteSink.IntoBuffer(bytes),
                  scope,
                  counters))
          .hasMessageContaining("byte 2147483648 lies beyond");
      assertThatThrownBy(() ->
              NodeNamespace.readThrough(
                  bound, object, 4, 2, new ByteSink.IntoBuffer(bytes.clear()), scope, counters))
          .hasMessageContaining("is shorter");

      Files.setLastModifiedTime(Files.writeString(file, "other"), FileTime.fromMillis(1_000));
      assertThatThrownBy(read::call).hasMessageContaining("has changed");
    }
  }

  @Test
  void the_request_gets_a_second_for_each_mib_that_it_skips_or_reads() {
    FakeOrigin origin = new FakeOrigin();
    Volume bound = TestVolumes.of(VOLUME, origin, Duration.ZERO);
    ObjectName name = new ObjectName(VOLUME.id(), "gone");
    OpenObject object = OpenObject.of(VOLUME, name, new ObjectMetadata(null, 5 << 20, 0, "", ""));
    ByteSink sink = new ByteSink.IntoBuffer(ByteBuffer.allocate(0));
    ReadCounters counters = new ReadCounters(_ -> _ -> {});
    ReadScope scope = ReadScope.forReader(60_000);

    assertThatThrownBy(
            () -> NodeNamespace.readThrough(bound, object, 2 << 20, 3 << 20, sink, scope, counters))
        .isInstanceOf(ReadException.class);

    assertThat(Duration.ofNanos(origin.firstDeadlineNanos - scope.deadlineNanos())).hasSeconds(5);
  }
}
