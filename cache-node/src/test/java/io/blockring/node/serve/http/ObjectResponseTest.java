package io.blockring.node.serve.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.OpenObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ObjectResponseTest {
  private static final String ETAG = "\"abc\"";
  private static final VolumeId VOLUME = VolumeId.parse("0123456789abcdef0123456789abcdef");
  private static final OpenObject OBJECT =
      new OpenObject(
          new VolumeInfo("m", VOLUME, 4 << 20, 1, Duration.ZERO),
          new ObjectName(VOLUME, "k"),
          null,
          10,
          0,
          ETAG,
          Map.of(),
          "");

  private static ObjectResponse answer(String... headers) throws Exception {
    String text = "GET /m/k HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    return ObjectResponse.of(OBJECT, ETAG, HttpHead.parse(bytes, bytes.length));
  }

  @Test
  void a_range_selects_a_part_and_names_it() throws Exception {
    assertThat(answer("Host: x")).isEqualTo(new ObjectResponse(OBJECT, 200, 0, 10));
    assertThat(answer("Range: bytes=2-5")).isEqualTo(new ObjectResponse(OBJECT, 206, 2, 4));
    assertThat(answer("Range: bytes=2-5").contentRange()).isEqualTo("bytes 2-5/10");
    assertThat(answer("Range: bytes=10-").status()).isEqualTo(416);
  }

  @Test
  void conditions_come_before_the_range() throws Exception {
    assertThat(answer("Range: bytes=10-", "If-Match: \"x\"").status()).isEqualTo(412);
    assertThat(answer("Range: bytes=10-", "If-None-Match: " + ETAG).status()).isEqualTo(304);
  }

  @Test
  void a_range_of_another_version_gets_the_whole_object() throws Exception {
    assertThat(answer("Range: bytes=2-5", "If-Range: " + ETAG).status()).isEqualTo(206);
    assertThat(answer("Range: bytes=2-5", "If-Range: \"x\""))
        .isEqualTo(new ObjectResponse(OBJECT, 200, 0, 10));
  }
}
