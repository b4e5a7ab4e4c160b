package io.blockring.origin.azure;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.Origins;
import io.blockring.origin.cloud.CloudContract;
import io.blockring.origin.remote.Http;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against Azurite, which checks signatures. */
class AzureOriginIT extends CloudContract {
  @TempDir private static Path keys;

  @Override
  protected OriginSettings settings() {
    return at("az://account/container/" + folder, System.getenv("CLOUD_EMULATORS_AZURE_KEY"));
  }

  @Override
  protected OriginSettings missingSettings() {
    return at("az://account/nowhere", System.getenv("CLOUD_EMULATORS_AZURE_KEY"));
  }

  private static OriginSettings at(String url, String key) {
    return at(url, FRONT, key);
  }

  private static OriginSettings at(String url, String endpoint, String key) {
    try {
      Path file = Files.writeString(Files.createTempFile(keys, "azure", ".key"), key);
      return OriginSettings.at(url, endpoint, Map.of("pathStyle", "true"))
          .withCredentials(OriginOptions.NONE.with("file", file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @BeforeAll
  static void createContainer() throws Exception {
    send("PUT", "/account/container?restype=container", new byte[0]);
  }

  private String path(String key) {
    return "/account/container/" + Http.encode(folder + "/" + key);
  }

  @Override
  protected void put(String key, byte[] bytes) throws Exception {
    send("PUT", path(key), bytes, "x-ms-blob-type", "BlockBlob");
  }

  @Override
  protected void putEncoded(String key, byte[] bytes) throws Exception {
    send(
        "PUT",
        path(key),
        bytes,
        "x-ms-blob-type",
        "BlockBlob",
        "x-ms-blob-content-encoding",
        "gzip");
  }

  @Override
  protected void delete(String key) throws Exception {
    send("DELETE", path(key), new byte[0]);
  }

  @Test
  void an_archived_blob_is_listed_and_its_read_says_what_to_do() throws Exception {
    send(
        "PUT",
        path("model.safetensors") + "?comp=tier",
        new byte[0],
        "x-ms-access-tier",
        "Archive");

    assertThat(
            origin
                .list(new ListPage.Query("", "", "", 1), in(60_000))
                .entries()
                .getFirst()
                .storageClass())
        .isEqualTo("GLACIER");
    assertFails(
        Kind.ARCHIVED, () -> origin.getFirst("model.safetensors", 1, in(60_000)), "rehydrate");
  }

  @Test
  void a_directory_of_a_hierarchical_namespace_is_no_file() throws Exception {
    send(
        "PUT",
        path("dir"),
        new byte[0],
        "x-ms-blob-type",
        "BlockBlob",
        "x-ms-meta-hdi_isfolder",
        "true");

    assertFails(Kind.NOT_FOUND, () -> origin.head("dir", in(60_000)));
    assertFails(Kind.NOT_FOUND, () -> origin.getFirst("dir", 1, in(60_000)));
    assertThat(origin.list(new ListPage.Query("d", "", "", 9), in(60_000)).entries()).isEmpty();
  }

  @Test
  void a_backslash_does_not_lead_to_another_file() throws Exception {
    put("a/b", new byte[1]);

    assertFails(Kind.DENIED, () -> origin.head("a\\b", in(60_000)), "backslash");
  }

  @Test
  void a_signature_or_a_connection_string_opens_the_container() throws Exception {
    String signature = send("GET", "/signature", new byte[0]).body();
    String connection =
        "AccountName=account;BlobEndpoint=%s/account;AccountKey=%s"
            .formatted(FRONT, System.getenv("CLOUD_EMULATORS_AZURE_KEY"));
    String url = settings().location().url();

    for (OriginSettings settings : List.of(at(url, "?" + signature), at(url, "", connection))) {
      try (Origin other = Origins.open(settings, new OriginCounters())) {
        assertThat(other.head("model.safetensors", in(60_000)).size()).isEqualTo(SIZE);
        assertThat(other.list(new ListPage.Query("", "/", "", 9), in(60_000)).entries()).hasSize(1);
      }
    }
  }

  @Test
  void a_wrong_key_is_refused_and_never_shown() {
    for (String key :
        List.of("c2VjcmV0c2VjcmV0c2VjcmV0", "sv=2020-12-06&sig=c2VjcmV0", "c2VjcmV0 !")) {
      try (Origin other =
          Origins.open(at(settings().location().url(), key), new OriginCounters())) {
        assertFails(
            Kind.DENIED,
            () -> other.list(new ListPage.Query("", "", "", 1), in(60_000)),
            "key file");
        assertThatThrownBy(() -> other.head("model.safetensors", in(60_000)))
            .matches(e -> e instanceof OriginException refusal && refusal.isOfCredentials())
            .hasMessageNotContaining("c2VjcmV0");
      }
    }
  }

  @Test
  void a_name_of_metadata_becomes_an_identifier() throws Exception {
    requireNonNull(origin.writer())
        .put(
            "named",
            Map.of("x-amz-meta-3d-view", "b"),
            null,
            OriginWriter.Bytes.withMd5(new byte[1]));

    assertThat(origin.writer().properties("named")).containsEntry("x-amz-meta-_3d_view", "b");
  }

  @Test
  void a_prefix_that_leads_through_a_file_has_no_names() throws Exception {
    assertThat(
            origin.list(new ListPage.Query("model.safetensors/", "/", "", 9), in(60_000)).entries())
        .isEmpty();
    assertFails(Kind.NOT_FOUND, () -> origin.head("model.safetensors/a", in(60_000)));
  }
}
