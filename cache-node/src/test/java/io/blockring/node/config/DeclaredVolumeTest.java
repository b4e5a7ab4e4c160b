package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.wire.v1.DeclaredObject.Difference;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeclaredVolumeTest {

  @Test
  void means_what_the_same_keys_mean_in_a_nodes_settings() throws Exception {
    VolumeSettings declared =
        DeclaredVolume.read("models", Map.of("origin.url", "s3://acme/prod", "replicas", "2"));
    NodeSettings own =
        Settings.read(
            List.of("--volumes.models.origin.url=s3://acme/prod", "--volumes.models.replicas=2"),
            Map.of(),
            _ -> {});
    assertThat(declared).isEqualTo(own.volumes().get("models"));
  }

  @Test
  void names_every_problem_as_a_start_does() {
    assertThat(
            problems(
                "Models",
                Map.of(
                    "origin.ulr", "s3://acme",
                    "origin.url", "s3://acme",
                    "replicas", "9",
                    "blockBytes", "5 apples")))
        .hasSize(4)
        .anySatisfy(one ->
            assertThat(one)
                .contains("volumes.Models.origin.ulr")
                .endsWith("is volumes.Models.origin.url"))
        .anySatisfy(one -> assertThat(one).contains("replicas: 9").contains("between 1 and 3"))
        .anySatisfy(one -> assertThat(one).contains("blockBytes").contains("'5 apples'"))
        .anySatisfy(one -> assertThat(one).contains("volumes.Models: the name is not 1 to 63"));
  }

  @Test
  void carries_no_credentials() {
    assertThat(
            problems(
                "m",
                Map.of(
                    "origin.url", "s3://acme",
                    "origin.credentials.file", "/etc/shadow",
                    "origin.credentials.secretAccessKey", "hunter2")))
        .hasSize(2)
        .allSatisfy(one ->
            assertThat(one)
                .contains("stays with the nodes")
                .contains("origin.credentials.entry")
                .doesNotContain("hunter2"));
    String endpoint = "https://key:hunter2@minio:9000";
    assertThat(problems("m", Map.of("origin.url", "s3://acme", "origin.endpoint", endpoint)))
        .singleElement()
        .asString()
        .contains("origin.endpoint: must not carry a user or password");
  }

  @Test
  void differs_by_what_keys_mean_and_not_by_how_they_are_written() {
    Map<String, String> before = Map.of("origin.url", "s3://acme", "budget.bytesPerDay", "1024KiB");
    Map<String, String> same =
        Map.of("origin.url", "s3://acme", "budget.bytesPerDay", "1MiB", "blockBytes", "4MiB");
    Map<String, String> other = Map.of("origin.url", "s3://acme", "freshness", "always");
    assertThat(DeclaredVolume.changes(before, same)).isEmpty();
    assertThat(DeclaredVolume.changes(before, other))
        .containsExactlyInAnyOrder(
            difference("freshness", "ttl:30s", "always"),
            difference("budget.bytesPerDay", "1024KiB", "0"));
  }

  @Test
  void credentials_go_only_where_the_nodes_own_settings_send_them() throws Exception {
    AllowedOrigins allowed =
        new AllowedOrigins(
            Settings.read(
                List.of(
                    "--security.declaredOrigins=s3://,https://ours/",
                    "--volumes.m.origin.url=s3://acme",
                    "--volumes.m.origin.endpoint=https://partner",
                    "--volumes.m.origin.credentials.entry=partner"),
                Map.of(),
                _ -> {}));
    assertThat(allowed.refusal(place("", "entry", ""))).isNull();
    assertThat(allowed.refusal(place("https://ours", "entry", ""))).isNull();
    assertThat(allowed.refusal(place("https://partner", "entry", "partner"))).isNull();
    assertThat(allowed.refusal(place("https://partner", "entry", "anonymous"))).isNull();
    assertThat(allowed.refusal(place("https://partner", "entry", ""))).isNotNull();
    assertThat(allowed.refusal(place("http://ours", "entry", ""))).isNotNull();
    assertThat(allowed.refusal(place("https://ours.evil.example", "entry", "anonymous")))
        .isNotNull();
  }

  private static VolumeOrigin place(String endpoint, String key, String value)
      throws SettingsException {
    return DeclaredVolume.read(
            "m",
            Map.of(
                "origin.url",
                "s3://other",
                "origin.endpoint",
                endpoint,
                "origin.credentials." + key,
                value))
        .origin();
  }

  private static List<String> problems(String name, Map<String, String> given) {
    return catchThrowableOfType(SettingsException.class, () -> DeclaredVolume.read(name, given))
        .problems();
  }

  private static Difference difference(String key, String before, String after) {
    return Difference.newBuilder().setKey(key).setBefore(before).setAfter(after).build();
  }
}
