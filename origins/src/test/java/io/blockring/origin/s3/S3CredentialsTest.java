package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/** Where keys come from, what is said when there are none, and what is never said. */
class S3CredentialsTest {
  private static final String SECRET = "wJalrXUtnFEMI-geheim";

  private static final String SHARED_FILE = "aws.sharedCredentialsFile";

  @TempDir Path directory;
  private ScriptedBucket bucket = newBucket();

  @BeforeEach
  void answer() {
    bucket.then(
        ScriptedBucket.answer(200, Map.of("ETag", "\"e\"", "Content-Length", "9"), new byte[0]));
  }

  @AfterEach
  void close() throws IOException {
    System.clearProperty(SHARED_FILE);
    bucket.close();
  }

  @Test
  void keys_come_from_one_file_of_lines() throws Exception {
    assertSignedBy(
        "AKIALINES", "the-token", keyFile(file("keys", "AKIALINES\n" + SECRET + "\nthe-token\n")));
  }

  @Test
  void keys_come_from_a_named_profile_of_a_credentials_file() throws Exception {
    Path file =
        file(
            "credentials",
            """
            [default]
            aws_access_key_id = AKIADEFAULT
            aws_secret_access_key = x
            [team]
            aws_access_key_id = AKIATEAM
            aws_secret_access_key = %s
            """
                .formatted(SECRET));

    assertSignedBy("AKIATEAM", "", profile("team", file));
    assertSignedBy("AKIADEFAULT", "", profile("default", file));
  }

  @Test
  void a_role_is_assumed_with_the_credentials_and_signs_from_then_on() throws Exception {
    try (ScriptedBucket sts = new ScriptedBucket()) {
      sts.then(stsAnswer("AssumeRole"));
      System.setProperty("aws.endpointUrlSts", sts.endpoint());
      try (Origin origin = open(role())) {
        origin.head("key", in(60_000));
        origin.head("key", in(60_000));
      } finally {
        System.clearProperty("aws.endpointUrlSts");
      }

      assertThat(sts.requests()).hasSize(1);
      assertThat(sts.requests().getFirst().header("Authorization")).contains("AKIABASE/");
      assertThat(bucket.requests()).hasSize(2);
      assertThat(bucket.requests().getFirst().header("Authorization")).contains("ASIAROLE/");
      assertThat(bucket.requests().getFirst().header("X-Amz-Security-Token"))
          .isEqualTo("role-token");
    }
  }

  @Test
  void a_role_that_may_not_be_assumed_is_denied_with_stss_code() throws Exception {
    try (ScriptedBucket sts = new ScriptedBucket()) {
      sts.then((request, out) ->
          ScriptedBucket.text(
                  403,
                  """
                  <ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error>
                  <Type>Sender</Type><Code>AccessDenied</Code>
                  <Message>not authorized to perform sts:AssumeRole</Message>
                  </Error></ErrorResponse>\
                  """)
              .write(request, out));
      System.setProperty("aws.endpointUrlSts", sts.endpoint());
      try {
        assertNoKeys(Kind.DENIED, role(), "profile 'models'", "sts:AssumeRole");
      } finally {
        System.clearProperty("aws.endpointUrlSts");
      }
    }
  }

  @Test
  void a_missing_source_is_denied_and_named() throws Exception {
    Path missing = directory.resolve("missing");
    assertNoKeys(Kind.DENIED, keyFile(missing), missing.toString(), "does not exist");
    assertNoKeys(
        Kind.DENIED,
        keyFile(file("one", "AKIAONE\n")),
        directory.resolve("one").toString(),
        "1 lines");
    assertNoKeys(Kind.DENIED, keyFile(file("empty", " \n")), "is empty");

    assertNoKeys(
        Kind.DENIED, profile("nobody", file("credentials", "[default]\n")), "profile 'nobody'");
    assertThat(bucket.requests()).isEmpty();
  }

  @Test
  void a_write_without_keys_fails_as_one_that_never_left() throws Exception {
    Path missing = directory.resolve("missing");
    S3Relay.Request put =
        new S3Relay.Request("PUT", "key", Map.of(), Map.of(), InputStream.nullInputStream(), 0);
    try (Origin origin = open(keyFile(missing))) {
      S3Relay relay = Objects.requireNonNull(origin.unwrap(S3Origin.class)).relay();
      assertThatThrownBy(() -> relay.send(put, _ -> {}))
          .isInstanceOf(ConnectException.class)
          .hasMessageContaining(missing.toString());
    }
    assertThat(bucket.requests()).isEmpty();
  }

  @Test
  void what_a_key_file_holds_is_never_in_a_message() throws Exception {
    OriginOptions credentials = keyFile(file("keys", SECRET + "\n" + SECRET + "\na\nb\n"));
    try (Origin origin = open(credentials)) {
      assertThatThrownBy(() -> origin.head("key", in(60_000)))
          .isInstanceOf(OriginException.class)
          .satisfies(e -> {
            for (Throwable t = e; t != null; t = t.getCause()) {
              assertThat(String.valueOf(t)).doesNotContain(SECRET);
            }
          });
    }
  }

  @Test
  void a_blank_third_line_is_no_session_token() throws Exception {
    var keys = S3Credentials.ofFile(file("keys", "AKIA\n" + SECRET + "\n\n"), () -> 0);
    assertThat(keys.resolveCredentials()).isNotInstanceOf(AwsSessionCredentials.class);
  }

  @Test
  void files_are_read_again_after_a_while() throws Exception {
    Path file = file("keys", "AKIAOLD\n" + SECRET);
    AtomicLong now = new AtomicLong();
    var keys = S3Credentials.ofFile(file, now::get);
    assertThat(keys.resolveCredentials().accessKeyId()).isEqualTo("AKIAOLD");

    Files.writeString(file, "AKIANEW\n" + SECRET + "\ntoken");
    assertThat(keys.resolveCredentials().accessKeyId()).isEqualTo("AKIAOLD");
    now.addAndGet(Duration.ofSeconds(2).toNanos()); // security.md revokes the old key after 5 s.

    AwsCredentials renewed = keys.resolveCredentials();
    assertThat(renewed.accessKeyId()).isEqualTo("AKIANEW");
    assertThat(((AwsSessionCredentials) renewed).sessionToken()).isEqualTo("token");
  }

  @Test
  void a_web_identity_signs_in_through_our_client() throws Exception {
    String profile =
        "role_arn = arn:aws:iam::123456789012:role/models\nweb_identity_token_file = "
            + file("token", "jwt");
    assertThat(signIn(profile, stsAnswer("AssumeRoleWithWebIdentity")).method()).isEqualTo("POST");
  }

  @Test
  void single_sign_on_goes_through_our_client() throws Exception {
    String start = "https://company.test/start";
    byte[] name = MessageDigest.getInstance("SHA-1").digest(start.getBytes(StandardCharsets.UTF_8));
    Path cache = Files.createDirectories(directory.resolve(".aws/sso/cache"));
    Files.writeString(
        cache.resolve(HexFormat.of().formatHex(name) + ".json"),
        "{\"accessToken\": \"bearer\", \"expiresAt\": \"2999-01-01T00:00:00Z\"}");
    String keys =
        """
        {"roleCredentials": {"accessKeyId": "ASIAROLE", "secretAccessKey": "s",
         "sessionToken": "role-token", "expiration": 32472144000000}}
        """;
    String profile =
        "sso_account_id = 1\nsso_role_name = r\nsso_region = eu-test-1\nsso_start_url = " + start;
    assertThat(signIn(profile, ScriptedBucket.text(200, keys)).header("x-amz-sso_bearer_token"))
        .isEqualTo("bearer");
  }

  /** The SDK finds its sign-on cache by the variable HOME, so this takes a process of its own. */
  private ScriptedBucket.Request signIn(String profile, ScriptedBucket.Reply keys)
      throws Exception {
    try (ScriptedBucket proxy = new ScriptedBucket().then(keys)) {
      var java =
          new ProcessBuilder(
              System.getProperty("java.home") + "/bin/java",
              "-XX:TieredStopAtLevel=1",
              "-XX:+UseSerialGC",
              SignIn.class.getName(),
              bucket.endpoint());
      Map<String, String> variables = java.environment();
      variables.clear();
      variables.put("CLASSPATH", System.getProperty("java.class.path"));
      variables.put("HOME", directory.toString());
      variables.put("AWS_CONFIG_FILE", file("config", "[default]\n" + profile).toString());
      variables.put("AWS_REGION", "eu-test-1");
      variables.put("AWS_ENDPOINT_URL", "http://sign-in.test");
      variables.put("all_proxy", proxy.endpoint()); // No client of the SDK knows this one.
      Process process = java.redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor()).as(output).isZero();
      assertThat(bucket.requests().getLast().header("Authorization")).contains("ASIAROLE/");
      return proxy.requests().getFirst();
    }
  }

  static final class SignIn {
    private SignIn() {}

    public static void main(String[] endpoint) throws IOException {
      try (var connection =
          new S3Connection(OriginSettings.at("s3://bucket", endpoint[0], Map.of()))) {
        connection.send("HEAD", "key", Map.of(), Map.of(), null).close();
      }
    }
  }

  private void assertSignedBy(String accessKey, String token, OriginOptions credentials)
      throws OriginException {
    try (Origin origin = open(credentials)) {
      origin.head("key", in(60_000));
    }
    ScriptedBucket.Request request = bucket.requests().getLast();
    assertThat(request.header("Authorization"))
        .contains("Credential=" + accessKey + "/", "eu-test-1/s3/aws4_request");
    assertThat(request.header("X-Amz-Security-Token")).isEqualTo(token);
  }

  private void assertNoKeys(Kind kind, OriginOptions credentials, String... messageParts) {
    try (Origin origin = open(credentials)) {
      OriginException e =
          catchThrowableOfType(OriginException.class, () -> origin.head("key", in(60_000)));
      assertThat(e).isNotNull();
      assertThat(e.kind()).as(e.getMessage()).isEqualTo(kind);
      assertThat(e).hasMessageContaining("no credentials").hasMessageContainingAll(messageParts);
    }
  }

  private Origin open(OriginOptions credentials) {
    OriginSettings settings =
        OriginSettings.at(
                "s3://bucket",
                bucket.endpoint(),
                Map.of("region", "eu-test-1", "pathStyle", "true"))
            .withCredentials(credentials)
            .withLimits(ScriptedBucketTests.PATIENT);
    return new S3Origin(settings, new OriginCounters());
  }

  private static ScriptedBucket.Reply stsAnswer(String action) {
    byte[] xml =
        """
        <AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult>
        <Credentials><AccessKeyId>ASIAROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
        <SessionToken>role-token</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
        </Credentials></AssumeRoleResult></AssumeRoleResponse>\
        """
            .replace("AssumeRole", action)
            .getBytes(StandardCharsets.UTF_8);
    return ScriptedBucket.answer(
        200, Map.of("Content-Type", "text/xml", "Content-Length", String.valueOf(xml.length)), xml);
  }

  private static OriginOptions keyFile(Path file) {
    return OriginOptions.NONE.with("file", file);
  }

  private static OriginOptions profile(String name, Path sharedFile) {
    System.setProperty(SHARED_FILE, sharedFile.toString());
    return OriginOptions.NONE.with("profile", name);
  }

  private Path file(String name, String content) throws IOException {
    return Files.writeString(directory.resolve(name), content);
  }

  private static ScriptedBucket newBucket() {
    try {
      return new ScriptedBucket();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  private static long in(long millis) {
    return System.nanoTime() + millis * 1_000_000;
  }

  private OriginOptions role() throws IOException {
    String profiles =
        """
        [base]
        aws_access_key_id = AKIABASE
        aws_secret_access_key = x
        [models]
        source_profile = base
        role_arn = arn:aws:iam::123456789012:role/models
        region = eu-test-1
        """;
    return profile("models", file("credentials", profiles));
  }
}
