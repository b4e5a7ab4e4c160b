package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ListedVersionsTest {
  private static final int FILES = 30;

  private final FakeCluster cluster = new FakeCluster();
  private final ListedVersions versions = new ListedVersions(cluster, cluster);
  private final ReadScope scope = ReadScope.forReader(60_000);
  private final VolumeInfo volume;

  ListedVersionsTest() throws ReadException {
    cluster.freshness = Duration.ofSeconds(30);
    cluster.hasDetails = false;
    volume = Objects.requireNonNull(cluster.volume("models"));
    IntStream.range(0, FILES).forEach(file -> cluster.put("f" + file, 9, "old"));
    cluster.listFolder(volume, "", "", scope);
  }

  /** Opens all files, and returns how many of them asked the owner of their name. */
  private int opens() throws ReadException {
    cluster.intents.clear();
    for (int file = 0; file < FILES; file++) {
      assertThat(versions.current(volume, "f" + file, scope).etag()).isEqualTo("\"old\"");
    }
    return cluster.intents.size();
  }

  @Test
  void a_fresh_listing_opens_the_files_of_a_plain_bucket() throws Exception {
    assertThat(opens()).isEqualTo(ListedVersions.MIN_OPENS);
  }

  @Test
  void a_listing_that_has_expired_opens_nothing() throws Exception {
    opens();
    cluster.put("f0", 9, "new");
    cluster.nanos.addAndGet(cluster.freshness.toNanos());
    assertThat(versions.current(volume, "f0", scope).etag()).isEqualTo("\"new\"");
  }

  @Test
  void one_version_id_ends_the_trust_for_good() throws Exception {
    opens();
    cluster.isVersioned = true;
    versions.described(volume, "f0", scope);
    cluster.isVersioned = false;
    assertThat(opens()).isEqualTo(FILES);
  }

  @Test
  void a_writable_volume_is_always_asked() throws Exception {
    cluster.showsWrites = true;
    assertThat(opens()).isEqualTo(FILES);
  }

  @Test
  void an_object_that_is_newer_than_all_opened_ones_is_asked_for() throws Exception {
    opens();
    cluster.listedEpochMillis = 2_000;
    cluster.forgetListings();
    cluster.listFolder(volume, "", "", scope);
    assertThat(opens()).isEqualTo(FILES);
  }

  @Test
  void a_fresh_answer_without_a_lease_opens_a_file() throws Exception {
    opens();
    cluster.hasCopies = false;
    assertThat(opens()).isZero();
  }
}
