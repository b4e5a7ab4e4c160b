package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AllowedOriginsTest {
  @ParameterizedTest
  @CsvSource({
    "s3://partner, s3://other, true",
    "s3://partner, gs://other, false",
    "s3://partner, az://ours/other, false",
    "az://theirs/models, az://theirs/other, true",
    "az://theirs/models, az://ours/other, false"
  })
  void an_endpoint_gets_only_the_default_credentials_that_it_gets_already(
      String own, String asked, boolean isAllowed) throws Exception {
    String endpoint = "https://partner.example";
    NodeSettings node =
        Settings.read(
            List.of("--volumes.own.origin.url=" + own, "--volumes.own.origin.endpoint=" + endpoint),
            Map.of(),
            _ -> {});
    VolumeOrigin place =
        DeclaredVolume.read("asked", Map.of("origin.url", asked, "origin.endpoint", endpoint))
            .origin();

    assertThat(new AllowedOrigins(node).refusal(place) == null).isEqualTo(isAllowed);
  }

  @ParameterizedTest
  @CsvSource({
    "s3://ours/a/b, '', false, true",
    "s3://ours/ab, '', false, false",
    "s3://ours/a/../b, '', false, false",
    "gs://ours/a, '', false, true",
    "s3://ours/a, https://listed.example, false, true",
    "s3://ours/a, https://other.example, false, false",
    "gs://ours/a, https://other.example, true, false",
    "gs://ours/a, https://used.example, true, true"
  })
  void a_place_needs_an_allowed_url_and_endpoint(
      String url, String endpoint, String anonymous, boolean isAllowed) throws Exception {
    NodeSettings node =
        Settings.read(
            List.of(
                "--security.declaredOrigins=s3://ours/a,gs://,https://listed.example/",
                "--volumes.own.origin.url=s3://own",
                "--volumes.own.origin.endpoint=https://used.example"),
            Map.of(),
            _ -> {});
    var given =
        Map.of(
            "origin.url",
            url,
            "origin.endpoint",
            endpoint,
            "origin.credentials.anonymous",
            anonymous);
    VolumeOrigin place = DeclaredVolume.read("asked", given).origin();

    assertThat(new AllowedOrigins(node).refusal(place) == null).isEqualTo(isAllowed);
  }
}
