package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node starts with the settings that version 0.3 accepts. */
class RetiredSettingsTest {
  private static final String WARNING = "mounts is now volumes";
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
  void the_limit_of_the_listing_indexes_bounds_the_metadata_cache() throws Exception {
    NodeSettings settings = read(Map.of(), file("limits: {listingIndex: 3GiB}"));
    assertThat(settings.limits().metadata().bytes()).isEqualTo(3L << 30);
    assertThat(warnings).containsExactly("limits.listingIndex is now limits.metadata");
  }

  @Test
  void the_old_defaults_mean_the_same_and_each_has_a_warning() throws Exception {
    String yaml =
        """
        cluster: {epsilonPpm: 20000, seed: 0}
        s3: {domain: "", region: us-east-1}
        security: {openMetrics: false, insecure: false, trustedNetwork: false, declaredEndpoints: []}
        memory: {segment: 256KiB}
        limits: {uploadSpool: 32GiB}
        timeouts: {control: 2s, read: 60s, shutdown: 20s}
        volumes:
          a:
            origin:
              url: s3://acme
              credentials: {anonymous: false, roleArn: "", accessKeyId: ""}
              connectTimeout: 3s
              maxConcurrentRequests: 0
            mirror: {replicate: true, localTimeout: 1s, sourceTimeout: 5s}
            budget: {readerReserve: 25}
            importSchedule: ""
            cacheOnWrite: false
            replicas: 2
        """;
    NodeSettings old = read(Map.of(), file(yaml));

    assertThat(old).isEqualTo(read(Map.of(), file(CURRENT)));
    assertThat(warnings).hasSize(24).contains("timeouts.control is now 4/3 of timeouts.peer");
    assertThat(old.timeouts().control()).hasSeconds(2);
    assertThat(old.timeouts().shutdown()).hasSeconds(20);
    assertThat(old.region()).isEqualTo("us-east-1");
    VolumeSettings volume = old.volumes().values().iterator().next();
    assertThat(volume.localTimeout()).hasSeconds(1);
    assertThat(volume.sourceTimeout()).hasSeconds(5);
    assertThat(volume.origin().settings(old, volume).limits().connectTimeout()).hasSeconds(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --security.insecure --security.trustedNetwork | --insecure
          --security.trustedNetwork | --trusted-network
          --insecure=false | --security.network=untrusted
          --security.insecure --security.network=untrusted | --security.network=untrusted
          --s3.domain=s3.acme --security.hostNames=lb | --security.hostNames=lb,*.s3.acme
          --security.declaredEndpoints=https://m | --security.declaredOrigins=s3://,az://,gs://,https://m
          --credentials.c.anonymous | --credentials.c.entry=anonymous
          --volumes.a.mirror.replicate=false | --volumes.a.mirror.rate=0
          --volumes.a.cacheOnWrite --volumes.a.writable | --volumes.a.writable=cached
          --volumes.a.cacheOnWrite | --volumes.a.writable=false
          """)
  void a_value_goes_to_the_key_that_took_its_place(String old, String now) throws Exception {
    Map<String, String> volume = Map.of("BLOCKRING_VOLUMES_A_ORIGIN_URL", "s3://acme");
    NodeSettings expected = read(volume, now);
    assertThat(warnings).isEmpty();
    assertThat(read(volume, old.split(" "))).isEqualTo(expected);
    assertThat(warnings).isNotEmpty();
  }

  @Test
  void the_s3_port_takes_its_domain_and_region_from_other_keys() throws Exception {
    NodeSettings settings =
        read(
            Map.of(),
            file(CURRENT),
            "--volumes.a.origin.region=eu-west-1",
            "--security.hostNames=lb,*.s3.acme");
    assertThat(settings.region()).isEqualTo("eu-west-1");
    assertThat(settings.security().domain()).isEqualTo("s3.acme");
    assertThatThrownBy(() -> read(Map.of(), "--security.hostNames=*.a,*.b"))
        .hasMessageContaining("is not one *.DOMAIN");
  }

  @Test
  void a_node_refuses_to_sign_as_somebody_else() {
    Map<String, String> secret = Map.of("BLOCKRING_CREDENTIALS_C_SECRET_ACCESS_KEY", "hunter2");
    assertThatThrownBy(
            () -> read(secret, "--credentials.c.accessKeyId=AK", "--credentials.d.roleArn=arn:r"))
        .hasMessageContainingAll("2 problems", "credentials.file", "role_arn")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void a_declaration_that_the_cluster_stored_with_old_keys_still_counts() throws Exception {
    Map<String, String> stored =
        Map.of(
            "source.url",
            "s3://far",
            "source.credentials.anonymous",
            "true",
            "mirror.ownPatience",
            "7s");
    Map<String, String> renamed =
        Map.of("source.url", "s3://far", "source.credentials.entry", "anonymous");
    assertThat(DeclaredVolume.read("a", stored).source().credentials().anonymous()).isTrue();
    assertThat(DeclaredVolume.changes(stored, renamed)).isEmpty();
  }
}
