package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.error;
import static io.blockring.origin.s3.ScriptedBucket.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginSettings;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A relayed write tolerates what a read tolerates. */
class S3RelayTest extends ScriptedBucketTests {
  private static final ScriptedBucket.Reply SKEWED =
      error(403, "RequestTimeTooSkewed", Map.of("Date", "Wed, 21 Oct 2015 07:28:00 GMT"));

  @BeforeEach
  void openWithKeys() {
    origin.close();
    OriginSettings settings =
        OriginSettings.at("s3://bucket/prod", bucket.endpoint(), Map.of("pathStyle", "true"))
            .withCredentials(keys("id", "secret"))
            .withLimits(PATIENT);
    origin = new S3Origin(settings, counters);
  }

  @Test
  void a_write_is_signed_with_the_time_that_a_read_has_learnt() throws Exception {
    bucket.then(SKEWED).then(error(404, "NoSuchKey", Map.of())).then(text(200, ""));
    assertFails(Kind.CHANGED, () -> getRange(0, 9));

    assertThat(put().status()).isEqualTo(200);
    assertThat(bucket.requests().getLast().header("x-amz-date")).startsWith("20151021");
  }

  @Test
  void a_write_that_finds_the_clock_wrong_may_be_repeated() throws Exception {
    bucket.then(SKEWED);

    assertThatThrownBy(this::put)
        .isInstanceOf(ConnectException.class)
        .hasMessageContaining("clock");
    assertThat(put().status()).as("the clock is no longer the cause").isEqualTo(403);
    assertThat(bucket.requests().getLast().header("x-amz-date")).startsWith("20151021");
  }

  @Test
  void a_page_of_a_proxy_is_not_the_answer_of_the_bucket() throws Exception {
    String page = "<html><body>Sorry</body></html>";
    bucket.then(text(200, page)).then(text(404, page)).then(error(404, "NoSuchUpload", Map.of()));

    assertThatThrownBy(this::put).isExactlyInstanceOf(IOException.class);
    assertThatThrownBy(this::put)
        .isInstanceOf(ConnectException.class)
        .hasMessageContaining("proxy");
    assertThat(put().status()).isEqualTo(404);
  }

  private S3Relay.Response put() throws IOException {
    var put = new S3Relay.Request("PUT", "k", Map.of(), Map.of(), InputStream.nullInputStream(), 0);
    return ((S3Origin) origin).relay().send(put, _ -> {});
  }
}
