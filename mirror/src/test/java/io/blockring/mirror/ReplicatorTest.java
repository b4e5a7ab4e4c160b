package io.blockring.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.MirrorStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class ReplicatorTest {
  private static final int PART = 8 << 20;

  private final FakeBucket source = new FakeBucket();
  private final FakeBucket bucket = new FakeBucket();
  private final AtomicBoolean isRunner = new AtomicBoolean(true);
  private final List<MirrorStatus> told = new ArrayList<>();

  private final Reads reads = new Reads();
  private final Replicator replicator =
      new Replicator(
          "gpu-01",
          new Replicator.Source(source, reads, reads.volume),
          bucket.copies(),
          new Replicator.Limits(
              1L << 40, Duration.ofDays(1), Duration.ZERO, Duration.ofSeconds(10)),
          isRunner::get,
          report -> {
            synchronized (told) {
              told.add(report);
            }
          });

  @Test
  void copies_what_is_missing_or_of_another_version_and_nothing_else() throws Exception {
    ObjectMetadata same = source.put("a-same", bytes(10, 1));
    bucket.putCopy("a-same", bytes(10, 1), same);
    ObjectMetadata before = source.put("b-overwritten", bytes(20, 2));
    bucket.putCopy("b-overwritten", bytes(20, 2), before);
    source.put("b-overwritten", bytes(20, 3));
    source.put("c-new", bytes(30, 4));
    source.put("d-foreign", bytes(5, 5));
    bucket.put("d-foreign", bytes(5, 6));
    source.put("e-empty", new byte[0]);
    source.put("folder/", new byte[0]);
    bucket.put("only-here", bytes(7, 7));

    replicator.run();

    assertThat(asked("PUT"))
        .containsExactlyInAnyOrder(
            "PUT b-overwritten", "PUT c-new", "PUT d-foreign", "PUT e-empty");
    assertCopied("b-overwritten", "c-new", "d-foreign", "e-empty", "a-same");
    assertThat(bucket.objects).containsKey("only-here").doesNotContainKey("folder/");
    MirrorStatus report = replicator.report();
    assertThat(report.getState()).isEqualTo(MirrorStatus.State.WAITING);
    assertThat(report.getLag().getObjects()).isZero();
    assertThat(report.getLag().getBytes()).isZero();
    assertThat(report.getLag().getOldestEpochMillis()).isZero();
    assertThat(report.getCopied().getObjects()).isEqualTo(4);
    assertThat(report.getCopied().getBytes()).isEqualTo(55);
    assertThat(told).extracting(MirrorStatus::getState).contains(MirrorStatus.State.COPYING);
    MirrorStatus copying =
        told.stream()
            .filter(r -> r.getState() == MirrorStatus.State.COPYING)
            .findFirst()
            .orElseThrow();
    assertThat(copying.getLag().getObjects()).isEqualTo(4);
    assertThat(copying.getLag().getOldestEpochMillis()).isEqualTo(3_000);
  }

  @Test
  void asks_nothing_again_of_what_it_found_current() throws Exception {
    for (int i = 0; i < 5; i++) {
      source.put("k" + i, bytes(10, i));
    }
    replicator.run();
    bucket.asked.clear();
    replicator.run(); // Each mark is read once more, as the copies were new.
    bucket.asked.clear();
    replicator.run();
    assertThat(bucket.asked).containsExactly("LIST ");
  }

  @ParameterizedTest
  @CsvSource({"true, 20", "false, 20", "false, 10"})
  void copies_a_replaced_object_although_the_cluster_knows_only_its_old_version(
      boolean listsEtags, int newSize) throws Exception {
    source.listsEtags = listsEtags;
    source.put("k", bytes(10, 1));
    replicator.run();
    ReadScope scope = ReadScope.forReader(10_000);
    reads.known = reads.openAnew(reads.volume, "k", scope);
    source.put("k", bytes(newSize, 2));
    replicator.run();
    assertCopied("k");
  }

  @Test
  void large_objects_go_in_parts() throws Exception {
    source.put("large", bytes(2 * PART + 5, 1));
    replicator.run();
    assertThat(asked("PART large")).hasSize(3);
    assertThat(replicator.report().getCopied().getBytes()).isEqualTo(2 * PART + 5);
    assertCopied("large");
  }

  @Test
  void what_fails_is_not_left_half_and_is_done_by_the_next_run() throws Exception {
    source.put("large", bytes(PART + 5, 1));
    source.put("small", bytes(500, 2));
    source.cutAfter = 100;
    replicator.run();
    MirrorStatus report = replicator.report();
    assertThat(report.getFailedCopies()).isEqualTo(1);
    assertThat(report.getLag().getObjects()).isEqualTo(1);
    assertThat(report.getTrouble()).contains("cut");
    assertThat(bucket.objects).hasSize(1);
    replicator.run();
    assertCopied("large", "small");
    assertThat(replicator.report().getLag().getObjects()).isZero();
    assertThat(replicator.report().getTrouble()).isEmpty();
  }

  @Test
  void keeps_no_copy_whose_md5_is_not_the_sources() throws Exception {
    ObjectMetadata metadata = source.put("k", bytes(10, 1));
    source.md5 = metadata.etag().replace("\"", "");
    replicator.run();
    assertThat(bucket.objects).isEmpty();
    assertThat(replicator.report().getTrouble()).contains("MD5");
  }

  @Test
  void an_unreachable_source_changes_nothing_and_keeps_the_lag_known_before() throws Exception {
    source.put("k", bytes(10, 1));
    bucket.broken = null;
    source.broken = Kind.UNAVAILABLE;
    replicator.run();
    assertThat(replicator.report().getState()).isEqualTo(MirrorStatus.State.UNREACHABLE);
    assertThat(replicator.report().hasLag()).isFalse();
    source.broken = null;
    replicator.run();
    assertCopied("k");
  }

  @Test
  void stops_between_two_objects_when_another_node_takes_over() throws Exception {
    for (int i = 0; i < 300; i++) {
      source.put("k%03d".formatted(i), bytes(10, i));
    }
    isRunner.set(false);
    replicator.run();
    assertThat(bucket.objects).isEmpty();
    assertThat(replicator.report().getLag().getObjects()).isEqualTo(300);
  }

  @Test
  void a_copy_that_breaks_leaves_the_others_to_be_made() throws Exception {
    for (int i = 0; i < 10; i++) {
      source.put("k" + i, bytes(10, i));
    }
    reads.thrown = key -> key.compareTo("k4") < 0 ? new IllegalStateException("bad luck") : null;
    replicator.run();
    assertThat(bucket.objects).hasSize(6);
    assertThat(replicator.report().getFailedCopies()).isEqualTo(4);
    assertThat(replicator.report().getTrouble()).contains("bad luck");
  }

  @Test
  void a_run_ends_when_no_worker_lives() throws Exception {
    for (int i = 0; i < 300; i++) {
      source.put("k%03d".formatted(i), bytes(10, i));
    }
    reads.thrown = _ -> new OutOfMemoryError("scripted");
    replicator.run();
    assertThat(replicator.report().getLag().getObjects()).isEqualTo(300);
    assertThat(replicator.report().getFailedCopies()).isEqualTo(2);
    assertThat(replicator.report().getTrouble()).contains("a worker broke", "OutOfMemoryError");
    reads.thrown = _ -> null;
    replicator.run();
    assertThat(replicator.report().getLag().getObjects()).isZero();
  }

  @Test
  void refuses_an_object_whose_parts_would_not_fit_into_memory() throws Exception {
    source.put("vast", bytes(10, 1));
    reads.size = (64L << 20) * 10_000 + 1;
    replicator.run();
    assertThat(bucket.objects).isEmpty();
    assertThat(asked("PART")).isEmpty();
    assertThat(replicator.report().getFailedCopies()).isEqualTo(1);
    assertThat(replicator.report().getTrouble()).contains("vast", "10000 parts of 67108864");
  }

  private void assertCopied(String... keys) {
    for (String key : keys) {
      FakeBucket.Stored theirs = Objects.requireNonNull(source.objects.get(key));
      FakeBucket.Stored ours = Objects.requireNonNull(bucket.objects.get(key), key);
      assertThat(Arrays.equals(ours.bytes(), theirs.bytes())).as(key).isTrue();
      assertThat(ours.copied()).as(key).isEqualTo(theirs.metadata());
    }
  }

  private List<String> asked(String begins) {
    synchronized (bucket) {
      return bucket.asked.stream().filter(question -> question.startsWith(begins)).toList();
    }
  }

  private static byte[] bytes(int length, int seed) {
    byte[] bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /** The source itself, without a cluster between. */
  private final class Reads implements Namespace {
    private final VolumeInfo volume =
        new VolumeInfo(
            "models", VolumeId.of("s3://far/", "", 1 << 20, "auto"), 1 << 20, 1, Duration.ZERO);

    /** What opening a key throws, other than the declared; null for nothing. */
    private volatile Function<String, @Nullable Throwable> thrown = _ -> null;

    /** What every object's size is said to be; -1: as it is. */
    private volatile long size = -1;

    /** The version that the cluster still takes for current; null if it asks the source. */
    private volatile @Nullable OpenObject known;

    @Override
    public List<VolumeInfo> volumes() {
      return List.of(volume);
    }

    @Override
    public VolumeInfo volume(String name) {
      return volume;
    }

    @Override
    public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
        throws ReadException {
      return known != null ? known : openAnew(volume, key, scope);
    }

    @Override
    public OpenObject openAnew(VolumeInfo volume, String key, ReadScope scope)
        throws ReadException {
      try {
        ObjectMetadata found = source.head(key, scope.deadlineNanos());
        Identity identity = Objects.requireNonNull(found.identity());
        switch (thrown.apply(key)) {
          case RuntimeException e -> throw e;
          case Error e -> throw e;
          case null, default -> {}
        }
        long said = size < 0 ? found.size() : size;
        ObjectName name = new ObjectName(volume.id(), key);
        return new OpenObject(
            volume,
            name,
            new Version(name, identity, said, volume.blockBytes()),
            said,
            found.lastModifiedEpochMillis(),
            found.etag(),
            found.headers(),
            "");
      } catch (OriginException e) {
        throw new ReadException(ReadException.Kind.UNAVAILABLE, "" + e.getMessage());
      }
    }

    @Override
    public TierName read(
        OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
        throws ReadException, IOException {
      Version version = Objects.requireNonNull(object.version());
      try (Origin.Body body =
          source.getRange(
              object.name().key(),
              version.identity(),
              object.size(),
              offset,
              (int) length,
              scope.deadlineNanos())) {
        while (length > 0) {
          int count = body.read(sink.claim((int) length));
          sink.commit(count, TierName.SOURCE_REGION);
          length -= count;
        }
        return TierName.SOURCE_REGION;
      } catch (OriginException e) {
        throw new ReadException(ReadException.Kind.UNAVAILABLE, "" + e.getMessage());
      }
    }

    @Override
    public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope) {
      throw new AssertionError("names must come from the source itself");
    }
  }
}
