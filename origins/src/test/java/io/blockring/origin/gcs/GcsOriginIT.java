package io.blockring.origin.gcs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.CloudContract;
import io.blockring.origin.remote.Http;
import java.io.ByteArrayInputStream;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Against fake-gcs-server. Google reads an archived object like any other, so that has no test. */
class GcsOriginIT extends CloudContract {
  @Override
  protected OriginSettings settings() {
    return at("gs://bucket/" + folder);
  }

  @Override
  protected OriginSettings missingSettings() {
    return at("gs://nowhere");
  }

  private static OriginSettings at(String url) {
    return OriginSettings.at(url, FRONT, Map.of())
        .withCredentials(OriginOptions.NONE.with("anonymous", true));
  }

  @BeforeAll
  static void createBucket() throws Exception {
    send("POST", "/storage/v1/b", "{\"name\": \"bucket\"}".getBytes(UTF_8));
  }

  private String upload(String key) {
    return "/upload/storage/v1/b/bucket/o?uploadType=media&name=" + Http.encode(folder + "/" + key);
  }

  @Override
  protected void put(String key, byte[] bytes) throws Exception {
    send("POST", upload(key), bytes, "Content-Type", "application/octet-stream");
  }

  @Override
  protected void putEncoded(String key, byte[] bytes) throws Exception {
    send("POST", upload(key) + "&contentEncoding=gzip", bytes);
  }

  @Override
  protected void delete(String key) throws Exception {
    send("DELETE", "/storage/v1/b/bucket/o/" + Http.encode(folder + "/" + key), new byte[0]);
  }

  @Test
  void the_parts_of_an_upload_are_no_files_and_an_abort_finds_them() throws Exception {
    OriginWriter writer = Objects.requireNonNull(origin.writer());
    OriginWriter.Upload upload = writer.begin("large", Map.of(), false);
    writer.putPart(
        upload, 1, new OriginWriter.Bytes(new ByteArrayInputStream(CONTENT, 0, 9), 9, null));
    put(".blockring-uploads/part", new byte[1]);

    assertFails(Kind.NOT_FOUND, () -> origin.head(".blockring-uploads/part", in(60_000)));
    assertThat(origin.list(new ListPage.Query(".", "/", "", 9), in(60_000)).entries()).isEmpty();
    assertThat(writer.uploads("large")).containsExactly(upload);
    writer.abort(upload);
    assertThat(writer.uploads("large")).isEmpty();
  }
}
