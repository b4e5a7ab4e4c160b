package io.blockring.origin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OriginSettingsTest {

  @ParameterizedTest
  @CsvSource({
    "s3://models, s3://models/",
    "s3://models/, s3://models/",
    "s3://models/prod, s3://models/prod/",
    "s3://models/prod/, s3://models/prod/",
    "s3://Old_Bucket.x/a//b, s3://Old_Bucket.x/a//b/",
    "file:///data, file:///data",
    "file:///data/, file:///data",
    "file:///data/x/../y, file:///data/y",
    "file:///my data/%20, file:///my data/%20",
  })
  void every_spelling_of_a_place_has_one_text(String given, String canonical) {
    assertThat(OriginLocation.parse(given)).hasToString(canonical);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "models",
        "s3:/models",
        "s3://",
        "s3://a b",
        "file://data",
        "file:data",
        "gs://b"
      })
  void a_location_that_is_none_is_named(String location) {
    assertRefused(() -> OriginSettings.at(location, "", Map.of()), "url", "");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "minio:9000",
        "ftp://minio",
        "http://",
        "http://minio/path",
        "http://m?x=1",
        "http://a b"
      })
  void an_endpoint_that_is_none_is_named(String endpoint) {
    assertRefused(() -> OriginSettings.at("s3://models", endpoint, Map.of()), "endpoint", "");
  }

  @Test
  void a_password_in_the_endpoint_is_refused_and_not_repeated() {
    assertThatThrownBy(() -> OriginSettings.at("s3://models", "http://user:geheim@minio", Map.of()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("endpoint: ")
        .hasMessageNotContaining("geheim");
  }

  @Test
  void numbers_and_times_out_of_range_are_refused_with_the_limit() {
    assertRefused(
        () -> OriginLimits.DEFAULT.withMaxConcurrentRequests(0),
        "maxConcurrentRequests",
        "0 is not between 1 and 10000");
    assertRefused(() -> OriginLimits.DEFAULT.withMaxAttempts(11), "maxAttempts", "1 and 10");
    Duration second = Duration.ofSeconds(1);
    assertRefused(
        () -> OriginLimits.DEFAULT.withTimeouts(Duration.ZERO, second, second),
        "connectTimeout",
        "PT0S");
    assertRefused(
        () -> OriginLimits.DEFAULT.withTimeouts(second, second, Duration.ofHours(1)),
        "stallTimeout",
        "10 minutes");
  }

  @Test
  void what_has_no_meaning_for_a_directory_is_refused() {
    OriginSettings directory = OriginSettings.at("file:///data", "", Map.of());
    assertRefused(
        () -> OriginSettings.at("file:///data", "http://minio", Map.of()),
        "endpoint",
        "file:///data");
    assertRefused(
        () ->
            OriginSettings.at(
                "file:///data", "", Map.of("region", "eu-west-1", "pathStyle", "false")),
        "region",
        "file:///data");
    assertRefused(() -> directory.withIdentityMode(IdentityMode.ETAG), "identity", "file:///data");
  }

  @Test
  void identity_modes_read_their_labels() {
    for (IdentityMode mode : IdentityMode.values()) {
      assertThat(IdentityMode.of(mode.label())).isEqualTo(mode);
    }
    assertRefused(() -> IdentityMode.of("md5"), "identity", "auto, version-id, etag, none");
  }

  @Test
  void settings_print_without_secrets() {
    OriginOptions credentials =
        new OriginOptions(
            Map.of("accessKeyId", "AKIA", "secretAccessKey", "geheim", "sessionToken", "t-geheim"));

    assertThat(
            OriginSettings.at("s3://models", "", Map.of()).withCredentials(credentials).toString())
        .contains("s3://models/")
        .doesNotContain("geheim");
  }

  @Test
  void a_kind_that_is_not_opened_does_not_load_its_sdk() throws Exception {
    List<String> loaded = new CopyOnWriteArrayList<>();
    ClassLoader fresh =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            loaded.add(name);
            Class<?> known = findLoadedClass(name);
            if (known != null || !name.startsWith("io.blockring.origin.")) {
              return known != null ? known : super.loadClass(name, resolve);
            }
            try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
              byte[] code = Objects.requireNonNull(in).readAllBytes();
              return defineClass(name, code, 0, code.length);
            } catch (IOException e) {
              throw new ClassNotFoundException(name, e);
            }
          }
        };

    Class<?> settings = fresh.loadClass(OriginSettings.class.getName());
    Object directory =
        settings
            .getMethod("at", String.class, String.class, Map.class)
            .invoke(null, "file:///data", "", Map.of());
    Class<?> origins = fresh.loadClass(Origins.class.getName());
    Class<?> counters = fresh.loadClass(OriginCounters.class.getName());
    Object counts = counters.getConstructor().newInstance();
    ((AutoCloseable) origins.getMethod("open", settings, counters).invoke(null, directory, counts))
        .close();

    assertThat(loaded)
        .contains("io.blockring.origin.s3.S3Provider")
        .noneMatch(name -> name.startsWith("software.amazon"));
  }

  @Test
  void a_directory_opens_without_being_there() {
    try (Origin origin =
        Origins.open(OriginSettings.at("file:///not/there", "", Map.of()), new OriginCounters())) {
      assertThat(origin.getClass().getSimpleName()).isEqualTo("FileOrigin");
    }
  }

  private static void assertRefused(ThrowingCallable call, String key, String detail) {
    assertThatThrownBy(call)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(key + ": ")
        .hasMessageContaining(detail);
  }

  @Test
  void a_bucket_of_azure_has_two_names_and_one_of_google_has_one() {
    assertThat(OriginLocation.parse("az://acme/models/a/b"))
        .isEqualTo(new OriginLocation("az://acme/models/a/b/", "acme/models", "a/b/"));
    assertThat(OriginLocation.parse("gs://acme"))
        .isEqualTo(new OriginLocation("gs://acme/", "acme", ""));
    assertRefused(() -> OriginLocation.parse("az://acme/"), "url", "ACCOUNT/CONTAINER");
  }
}
