package io.blockring.node.serve.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CheckedBodyTest {
  private Duration now = Duration.ZERO;

  @Test
  void each_piece_has_a_deadline_that_leaves_out_the_buckets_time() throws S3Exception {
    InputStream byteEachSecond =
        new ByteArrayInputStream(new byte[100]) {
          @Override
          public synchronized int read(byte[] target, int offset, int length) {
            now = now.plusSeconds(1);
            return super.read(target, offset, 1);
          }
        };
    S3Request request =
        S3Request.parse("PUT", "/m/k", new Headers().add("Content-Length", "100").head(), "");
    CheckedBody body =
        new CheckedBody(
            request, new TimedInput(byteEachSecond, () -> now.toNanos()), null, Map.of());

    assertThat(body.next(25)).hasSize(25);
    now = now.plusMinutes(1);
    assertThat(body.next(25)).hasSize(25);
    assertThatThrownBy(body::next)
        .isInstanceOf(S3Exception.class)
        .hasMessage("The body broke off: 50 bytes did not arrive within 30 s");
  }
}
