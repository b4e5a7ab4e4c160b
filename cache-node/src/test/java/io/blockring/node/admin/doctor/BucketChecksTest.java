package io.blockring.node.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.wire.v1.Finding;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When the doctor says that names are checked singly. */
class BucketChecksTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void names_each_reason_why_a_listing_cannot_check_names() throws IOException {
    assertThat(found(403, "<Error><Code>AccessDenied</Code></Error>"))
        .containsExactly("the listing of /m is denied, so its names are checked singly");
    assertThat(found(200, listing(object("b", "1") + object("a", "2"))))
        .singleElement()
        .asString()
        .contains("key order");
    assertThat(found(200, listing(object("a", "1") + object("b", "W/\"2\""))))
        .singleElement()
        .asString()
        .contains("strong ETag");
  }

  @Test
  void says_nothing_of_a_good_listing_or_of_another_fault() throws IOException {
    assertThat(found(200, listing(object("a/", "") + object("a/b", "1")))).isEmpty();
    assertThat(found(200, listing(""))).isEmpty();
    assertThat(found(403, "<Error><Code>InvalidAccessKeyId</Code></Error>")).isEmpty();
    assertThat(found(403, "<html>Forbidden</html>")).isEmpty();
  }

  private static String object(String key, String etag) {
    return "<Contents><Key>%s</Key><ETag>%s</ETag></Contents>".formatted(key, etag);
  }

  private static String listing(String objects) {
    return "<ListBucketResult><IsTruncated>false</IsTruncated>" + objects + "</ListBucketResult>";
  }

  private static List<String> found(int status, String body) throws IOException {
    HttpServer bucket =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            0,
            "/",
            exchange -> {
              try (exchange) {
                exchange.sendResponseHeaders(status, body.length());
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
              }
            });
    bucket.start();
    try (Origin origin =
        Origins.open(
            OriginSettings.at(
                    "s3://bucket",
                    "http://127.0.0.1:" + bucket.getAddress().getPort(),
                    Map.of("pathStyle", "true"))
                .withCredentials(OriginOptions.NONE.with("anonymous", true))
                .withLimits(OriginLimits.DEFAULT.withMaxAttempts(1).withTimeouts(LONG, LONG, LONG)),
            new OriginCounters())) {
      return BucketChecks.bulkChecks("/m", origin, System.nanoTime() + LONG.toNanos()).stream()
          .map(Finding::getMessage)
          .toList();
    } finally {
      bucket.stop(0);
    }
  }
}
