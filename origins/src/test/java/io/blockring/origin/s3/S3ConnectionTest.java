package io.blockring.origin.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Http;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Endpoints, signatures and documents, which the SDK's own pipeline does not see to. */
@Isolated("It changes system properties and stderr.")
class S3ConnectionTest extends ScriptedBucketTests {
  /** In UTF-8 these end with 0x85 and 0xA0, which are blanks in Latin-1. */
  @ParameterizedTest
  @ValueSource(strings = {"模型Å", "voilà"})
  void a_header_in_utf_8_passes_both_ways_and_is_signed_as_sent(String name) throws Exception {
    String bytes = new String(("attachment; filename=" + name).getBytes(UTF_8), ISO_8859_1);
    Map<String, String> header = Map.of("content-disposition", bytes);
    bucket.then(
        ScriptedBucket.answer(
            200, Map.of("Content-Length", "0", "Content-Disposition", bytes), new byte[0]));
    ScriptedBucket.Request sent = put(settings(), header);
    assertThat(sent.headers()).containsAllEntriesOf(header);
    assertThat(sent.header("Authorization"))
        .contains("content-disposition")
        .endsWith(signature(sent));
    assertThat(origin.head("key", in(60_000)).headers()).isEqualTo(header);
  }

  @ParameterizedTest
  @CsvSource({
    "bucket, aws-global, us-east-1/s3/",
    "fast--usw2-az1--x-s3, us-west-2, us-west-2/s3express/",
    "fast--usw2-az1--xa-s3, us-west-2, us-west-2/s3express/"
  })
  void the_endpoint_names_the_scope_of_a_signature(String name, String region, String scope)
      throws Exception {
    bucket.then(ScriptedBucket.text(200, ""));
    OriginSettings settings =
        OriginSettings.at("s3://" + name, bucket.endpoint(), Map.of("region", region));
    assertThat(put(settings, Map.of()).header("Authorization")).contains(scope);
  }

  @ParameterizedTest
  @CsvSource({
    "aws.endpointUrlS3, http://store.test, http://bucket.store.test",
    "aws.useFipsEndpoint, true, https://bucket.s3-fips.us-west-2.",
    "aws.useDualstackEndpoint, true, https://bucket.s3.dualstack.us-west-2."
  })
  void the_sdks_settings_choose_the_endpoint(String property, String value, String endpoint) {
    System.setProperty(property, value);
    try (var connection =
        new S3Connection(OriginSettings.at("s3://bucket", "", Map.of("region", "us-west-2")))) {
      assertThat(connection.route).contains(endpoint);
    } finally {
      System.clearProperty(property);
    }
  }

  @Test
  void an_empty_key_does_not_ask_for_the_tags_of_the_bucket() throws Exception {
    bucket.then(ScriptedBucket.text(200, "<Tagging/>"));
    new BucketDetails((S3Origin) origin).document("", "tagging", null, Map.of(), in(60_000));
    assertThat(bucket.requests().getFirst().target()).startsWith("/bucket/prod/?tagging");
  }

  @Test
  void a_page_that_is_no_document_prints_nothing() {
    PrintStream usual = System.err;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      for (String page : List.of("", "ÿ", "<html>Zurück", "<!DOCTYPE html><html/>", "<a><b></a>")) {
        assertThat(Element.parse(page.getBytes(ISO_8859_1))).isEqualTo(Element.NONE);
      }
    } finally {
      System.setErr(usual);
    }
    assertThat(printed.toString(UTF_8)).doesNotContain("Fatal Error");
    assertThat(Element.parse("\uFEFF<a>ü</a>".getBytes(UTF_8)).text()).isEqualTo("ü");
  }

  private ScriptedBucket.Request put(OriginSettings settings, Map<String, String> headers)
      throws IOException {
    try (var connection =
        new S3Connection(settings.withLimits(PATIENT).withCredentials(keys("id", "secret")))) {
      connection.send("PUT", "a//b", Map.of(), headers, Http.Content.of(new byte[1])).close();
    }
    return bucket.requests().getLast();
  }

  /** Signs the bytes that have arrived, as a store does. */
  private static String signature(ScriptedBucket.Request sent) throws Exception {
    String scope = sent.header("Authorization").replaceAll(".*Credential=id/|,.*", "");
    String names = sent.header("Authorization").replaceAll(".*SignedHeaders=|,.*", "");
    StringBuilder request = new StringBuilder("PUT\n" + sent.target() + "\n\n");
    for (String name : names.split(";", -1)) {
      request.append(name + ":" + sent.header(name) + "\n");
    }
    request.append("\n" + names + "\nUNSIGNED-PAYLOAD");
    byte[] hash =
        MessageDigest.getInstance("SHA-256").digest(request.toString().getBytes(ISO_8859_1));
    List<String> steps = new ArrayList<>(List.of(scope.split("/", -1)));
    steps.add(
        String.join(
            "\n",
            "AWS4-HMAC-SHA256",
            sent.header("x-amz-date"),
            scope,
            HexFormat.of().formatHex(hash)));
    byte[] key = "AWS4secret".getBytes(UTF_8);
    for (String step : steps) {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      key = mac.doFinal(step.getBytes(UTF_8));
    }
    return HexFormat.of().formatHex(key);
  }

  @Test
  void the_blocks_of_a_version_share_a_signature_until_the_keys_or_the_clock_change()
      throws Exception {
    System.setProperty("aws.accessKeyId", "old");
    System.setProperty("aws.secretAccessKey", "secret");
    try (var connection = new S3Connection(settings().withCredentials(OriginOptions.NONE))) {
      // Two requests may fall into different periods.
      assertThat(List.of(1, 2, 3))
          .anySatisfy(
              at -> assertThat(block(connection, "a", at)).isSameAs(block(connection, "a", 0)));
      assertThat(block(connection, "b", 1))
          .containsEntry("if-match", "b")
          .doesNotContainKey("range");

      System.setProperty("aws.accessKeyId", "new");
      assertThat(block(connection, "b", 2).get("authorization")).contains("Credential=new/");

      bucket.then(
          ScriptedBucket.error(
              403, "RequestTimeTooSkewed", Map.of("Date", "Sat, 01 Jan 2000 12:00:00 GMT")));
      connection.send("GET", "other", Map.of(), Map.of(), null).close();
      assertThat(block(connection, "b", 3).get("x-amz-date")).startsWith("20000101");
    } finally {
      System.clearProperty("aws.accessKeyId");
      System.clearProperty("aws.secretAccessKey");
    }
  }

  private static Map<String, String> block(S3Connection connection, String etag, int offset) {
    return connection
        .signed(
            "GET",
            "key",
            Map.of(),
            Map.of("if-match", etag, "range", "bytes=" + offset + "-9"),
            false)
        .headers();
  }
}
