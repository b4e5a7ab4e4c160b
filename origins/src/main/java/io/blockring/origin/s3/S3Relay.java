package io.blockring.origin.s3;

import io.blockring.client.names.Digest;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * Passes a client's request on to a bucket, signed with the volume's credentials. Each request is
 * sent once and its body is streamed. The connections are not those of reads, so uploads cannot
 * hold up fills. Safe for many threads.
 */
public final class S3Relay implements AutoCloseable {
  /** Callers must not send more concurrent requests than this. */
  public static final int MAX_REQUESTS = 128;

  /** The header that has the SHA-256 of the body, or names its framing. */
  public static final String PAYLOAD_HASH = "x-amz-content-sha256";

  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_ANSWER_BYTES = 4 << 20;

  /** From this size on, the bucket is given the chance to refuse before the body is sent. */
  private static final int EXPECT_BYTES = 1 << 20;

  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * @param key in the bucket, with the volume's prefix; empty for the bucket itself
   * @param headers by lower-case names
   * @param body if it throws, the connection is cut before the body is whole
   * @param length the body's length in bytes
   */
  public record Request(
      String method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      InputStream body,
      long length) {}

  /**
   * The bucket's answer, whatever its status.
   *
   * @param headers by lower-case names
   */
  @SuppressWarnings("ArrayRecordComponent") // Responses are not compared.
  public record Response(int status, Map<String, String> headers, byte[] body) {}

  private final S3Connection connection;
  private final String region;
  private final boolean isRequesterPays;

  /** The URL of the bucket, with a slash at its end. */
  private final String url;

  /** Makes no request. */
  S3Relay(OriginSettings settings) {
    OriginLimits usual = settings.limits();
    OriginLimits limits =
        usual
            .withMaxConcurrentRequests(MAX_REQUESTS)
            .withTimeouts(usual.connectTimeout(), usual.firstByteTimeout(), Origin.WRITE_TIMEOUT);
    this.connection = S3Connection.open(settings.withLimits(limits));
    this.isRequesterPays = settings.options().flag("requesterPays");
    var client = connection.s3().serviceClientConfiguration();
    this.region = client.region().id();
    String given = client.endpointOverride().map(URI::toString).orElse(null);
    this.url =
        S3EndpointProvider.defaultProvider()
            .resolveEndpoint(
                where ->
                    where
                        .bucket(settings.location().bucket())
                        .region(client.region())
                        .endpoint(given)
                        .forcePathStyle(settings.options().flag("pathStyle")))
            .join()
            .endpointUrl()
            .toUri()
            .toString()
            .replaceFirst("/?$", "/");
  }

  /**
   * Sends a request and waits for the whole answer.
   *
   * @throws ConnectException when nothing was sent
   * @throws IOException when there is no answer; the bucket may have acted if it got the whole body
   */
  public Response send(Request request) throws IOException {
    WatchedBody body = new WatchedBody(request.body(), request.length());
    HttpExecuteRequest.Builder http = HttpExecuteRequest.builder().request(signed(request));
    if (request.length() > 0) {
      http.contentStreamProvider(() -> body);
    }
    ExecutableHttpRequest call = connection.http().prepareRequest(http.build());
    Thread watchdog = Thread.ofVirtual().name("write-deadline").start(() -> body.watch(call));
    try {
      HttpExecuteResponse response = call.call();
      Map<String, String> headers = S3Identities.headers(response.httpResponse(), _ -> true);
      try (InputStream in = response.responseBody().orElseGet(AbortableInputStream::createEmpty)) {
        byte[] answer = in.readNBytes(MAX_ANSWER_BYTES + 1);
        if (answer.length > MAX_ANSWER_BYTES) {
          call.abort();
          throw new IOException("the answer has more than " + MAX_ANSWER_BYTES + " bytes");
        }
        return new Response(response.httpResponse().statusCode(), headers, answer);
      }
    } finally {
      watchdog.interrupt();
    }
  }

  private SdkHttpRequest signed(Request request) throws ConnectException {
    URI uri = URI.create(url + SdkHttpUtils.urlEncodeIgnoreSlashes(request.key()));
    SortedMap<String, String> headers = new TreeMap<>(request.headers());
    headers.put(
        "host",
        SdkHttpUtils.isUsingStandardPort(uri.getScheme(), uri.getPort())
            ? uri.getHost()
            : uri.getRawAuthority());
    headers.putIfAbsent(PAYLOAD_HASH, "UNSIGNED-PAYLOAD");
    if (isRequesterPays) {
      headers.put("x-amz-request-payer", "requester");
    }
    try {
      sign(request, uri.getRawPath(), headers, connection.credentials().resolveCredentials());
    } catch (SdkException | S3Credentials.CredentialsFailure e) {
      throw new ConnectException("this node has no credentials for the bucket: " + e.getMessage());
    }
    headers.put("content-length", Long.toString(request.length()));
    if (request.length() >= EXPECT_BYTES) {
      headers.put("expect", "100-continue");
    }
    SdkHttpRequest.Builder http =
        SdkHttpRequest.builder().uri(uri).method(SdkHttpMethod.fromValue(request.method()));
    request.query().forEach(http::putRawQueryParameter);
    headers.forEach(http::putHeader);
    return http.build();
  }

  /**
   * The SDK's signer cannot take a given hash: it reads the body first, which is here only once.
   */
  private void sign(
      Request request, String path, SortedMap<String, String> headers, AwsCredentials credentials) {
    if (credentials.secretAccessKey() == null) {
      return; // The volume is anonymous.
    }
    if (credentials instanceof AwsSessionCredentials session) {
      headers.put("x-amz-security-token", session.sessionToken());
    }
    String now = TIMESTAMP.format(Instant.now());
    headers.put("x-amz-date", now);
    StringJoiner query = new StringJoiner("&");
    new TreeMap<>(request.query())
        .forEach((name, value) -> query.add(name + "=" + SdkHttpUtils.urlEncode(value)));
    StringBuilder lines = new StringBuilder();
    headers.forEach(
        (name, value) -> lines.append(name + ":" + value.strip().replaceAll(" +", " ") + "\n"));
    String names = String.join(";", headers.keySet());
    String canonical =
        String.join(
            "\n",
            request.method(),
            path,
            query.toString(),
            lines,
            names,
            headers.get(PAYLOAD_HASH));
    byte[] hash =
        Digest.algorithm("SHA-256").digest(canonical.getBytes(StandardCharsets.ISO_8859_1));
    String day = now.substring(0, 8);
    String scope = day + "/" + region + "/s3/aws4_request";
    String text = String.join("\n", "AWS4-HMAC-SHA256", now, scope, HexFormat.of().formatHex(hash));
    byte[] signature = ("AWS4" + credentials.secretAccessKey()).getBytes(StandardCharsets.UTF_8);
    for (String part : List.of(day, region, "s3", "aws4_request", text)) {
      signature = Digest.hmac(signature, part.getBytes(StandardCharsets.UTF_8));
    }
    headers.put(
        "authorization",
        "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s"
            .formatted(
                credentials.accessKeyId(), scope, names, HexFormat.of().formatHex(signature)));
  }

  @Override
  public void close() {
    connection.close();
  }

  /** Gives a request its deadlines: a socket has none for sending. */
  private static final class WatchedBody extends FilterInputStream {
    private long left;
    private volatile long deadlineNanos;

    WatchedBody(InputStream body, long length) {
      super(body);
      left = length;
      advance(0);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int count = in.read(target, offset, length);
      advance(Math.max(0, count));
      return count;
    }

    private void advance(int bytes) {
      left -= bytes;
      deadlineNanos =
          System.nanoTime() + (left > 0 ? STALL_TIMEOUT : Origin.WRITE_TIMEOUT).toNanos();
    }

    void watch(ExecutableHttpRequest call) {
      try {
        for (long wait; (wait = deadlineNanos - System.nanoTime()) > 0; ) {
          TimeUnit.NANOSECONDS.sleep(wait);
        }
        call.abort();
      } catch (InterruptedException e) {
        // The request has ended.
      }
    }
  }
}
