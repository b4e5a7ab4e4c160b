package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Settings that were written for version 0.2 mean what they meant. */
class OldNamesTest {
  private static final String WARNING =
      "the setting 'mounts' is called 'volumes' now; please rename it";
  private static final String CURRENT = "volumes: {a: {origin: {url: s3://acme}, replicas: 2}}";

  @TempDir Path directory;
  private final List<String> warnings = new ArrayList<>();

  private NodeSettings read(Map<String, String> environment, String... flags)
      throws SettingsException {
    return Settings.read(List.of(flags), environment, warnings::add);
  }

  private String file(String yaml) throws IOException {
    return "--config=" + Files.writeString(directory.resolve("node.yaml"), yaml);
  }

  private void assertIsCurrentWithOneWarning(NodeSettings old) throws Exception {
    assertThat(old.volumes()).isEqualTo(read(Map.of(), file(CURRENT)).volumes());
    assertThat(warnings).containsExactly(WARNING);
  }

  @Test
  void mounts_works_in_a_file() throws Exception {
    assertIsCurrentWithOneWarning(read(Map.of(), file(CURRENT.replace("volumes", "mounts"))));
  }

  @Test
  void mounts_works_in_flags() throws Exception {
    assertIsCurrentWithOneWarning(
        read(Map.of(), "--mounts.a.origin.url=s3://acme", "--mounts.a.replicas=2"));
  }

  @Test
  void mounts_works_in_variables() throws Exception {
    assertIsCurrentWithOneWarning(
        read(
            Map.of(
                "BLOCKRING_MOUNTS_A_ORIGIN_URL", "s3://acme", "BLOCKRING_MOUNTS_A_REPLICAS", "2")));
  }

  @Test
  void the_later_source_wins_whichever_name_it_uses() throws Exception {
    assertIsCurrentWithOneWarning(
        read(
            Map.of(
                "BLOCKRING_VOLUMES_A_ORIGIN_URL", "s3://acme", "BLOCKRING_VOLUMES_A_REPLICAS", "3"),
            file("mounts: {a: {origin: {url: s3://other}}}"),
            "--mounts.a.replicas=2"));
  }

  @Test
  void a_file_cannot_have_both_names() {
    assertThatThrownBy(() -> read(Map.of(), file(CURRENT + "\nmounts: {}")))
        .isInstanceOf(SettingsException.class)
        .hasMessageContaining("volumes is given twice");
  }

  @Test
  void a_volume_may_be_called_mounts() throws Exception {
    NodeSettings settings =
        read(
            Map.of("BLOCKRING_VOLUMES_MOUNTS_REPLICAS", "2"),
            file("volumes: {mounts: {origin: {url: s3://acme}}}"),
            "--volumes.mounts.writable=true");
    assertThat(settings.volumes()).containsOnlyKeys("mounts");
    assertThat(warnings).isEmpty();
    assertThat(read(Map.of(), "--mounts.mounts.origin.url=s3://acme").volumes())
        .containsOnlyKeys("mounts");
  }

  @Test
  void each_old_name_has_its_own_warning() throws Exception {
    read(
        Map.of("BLOCKRING_MOUNTS_A_MIRROR_SOURCE_PATIENCE", "9s"),
        file("mounts: {a: {source: {url: s3://far}, origin: {url: s3://near}}}"),
        "--mounts.a.mirror.ownPatience=7s");
    assertThat(warnings)
        .containsExactly(
            WARNING,
            "the setting 'ownPatience' is called 'localTimeout' now; please rename it",
            "the setting 'sourcePatience' is called 'sourceTimeout' now; please rename it");
  }

  @Test
  void the_limit_of_the_listing_indexes_bounds_the_metadata_cache() throws Exception {
    NodeSettings settings = read(Map.of(), file("limits: {listingIndex: 3GiB}"));
    assertThat(settings.limits().metadata().bytes()).isEqualTo(3L << 30);
    assertThat(warnings)
        .containsExactly("the setting 'listingIndex' is called 'metadata' now; please rename it");
  }

  @Test
  void a_declaration_that_the_cluster_stored_with_an_old_name_still_counts() throws Exception {
    Map<String, String> stored =
        Map.of("origin.url", "s3://near", "source.url", "s3://far", "mirror.ownPatience", "7s");
    Map<String, String> renamed =
        Map.of("origin.url", "s3://near", "source.url", "s3://far", "mirror.localTimeout", "7s");
    assertThat(DeclaredVolume.read("a", stored).mirror().localTimeout())
        .isEqualTo(Duration.ofSeconds(7));
    assertThat(DeclaredVolume.changes(stored, renamed)).isEmpty();
  }
}
