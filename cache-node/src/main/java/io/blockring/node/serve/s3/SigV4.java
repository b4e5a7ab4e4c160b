package io.blockring.node.serve.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.Digest;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.WireText;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.s3.S3Request.Parameter;
import java.nio.charset.Charset;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks signatures of version 4, as AWS SDKs make them, in a header or in a presigned URL. The
 * region is whatever the client signed for. {@link CheckedBody} compares a body with what was
 * signed.
 */
record SigV4(InstantSource clock) {
  /** How far a signer's clock may be off, either way. */
  static final Duration MAX_SKEW = Duration.ofMinutes(15);

  /**
   * The signing keys, by secret and scope. A key lasts a day, and deriving it takes four of a
   * check's five HMACs.
   */
  private static final Cache<List<String>, HashFunction> SIGNING_KEYS = Caches.bounded(256);

  /**
   * Returns the key that signed the request.
   *
   * @param keys at least one
   * @throws S3Exception when it is unsigned, or the signature is of someone else, for something
   *     else or for another time
   */
  ApiKey check(S3Request request, ApiKeys keys) throws S3Exception {
    Claim claim = Claim.of(request);
    if (claim == null) {
      throw S3Exception.denied("this endpoint has credentials, sign the request");
    }
    ApiKey key = keys.ofAccessKeyId(claim.accessKey);
    if (key == null) {
      throw new S3Exception(
              S3Code.INVALID_ACCESS_KEY_ID,
              "The AWS Access Key Id you provided does not exist in our records.")
          .detail("AWSAccessKeyId", claim.accessKey);
    }
    requireInTime(claim);
    requireAllAmzHeadersSigned(request, claim);
    String canonical = canonicalRequest(request, claim);
    HashFunction signingKey = signingKey(claim, key.secretAccessKey().reveal());
    // A header has one character for each byte, and most clients sign those bytes. The Java SDK
    // sends Latin-1, but signs UTF-8.
    String text = stringToSign(claim, canonical, ISO_8859_1);
    if (!isSignature(claim.signature, signingKey, text)
        && !isSignature(claim.signature, signingKey, stringToSign(claim, canonical, UTF_8))) {
      throw new S3Exception(
              S3Code.SIGNATURE_DOES_NOT_MATCH,
              "The request signature we calculated does not match the signature you provided."
                  + " Check your key and signing method.")
          .detail("AWSAccessKeyId", claim.accessKey)
          .detail("StringToSign", text)
          .detail("SignatureProvided", claim.signature)
          .detail("CanonicalRequest", canonical);
    }
    return key;
  }

  private void requireInTime(Claim claim) throws S3Exception {
    Instant now = clock.instant();
    Instant signedAt = claim.signedAt.instant;
    Duration validity = claim.validity;
    boolean isEarly = signedAt.isAfter(now.plus(MAX_SKEW));
    if (validity == null) {
      if (isEarly || signedAt.isBefore(now.minus(MAX_SKEW))) {
        throw new S3Exception(
                S3Code.REQUEST_TIME_TOO_SKEWED,
                "The difference between the request time and the server's time is too large.")
            .detail("RequestTime", signedAt.toString())
            .detail("ServerTime", now.toString())
            .detail("MaxAllowedSkewMilliseconds", Long.toString(MAX_SKEW.toMillis()));
      }
    } else if (isEarly) {
      throw new S3Exception(S3Code.ACCESS_DENIED, "Request is not valid yet")
          .detail("ServerTime", now.toString());
    } else if (!now.isBefore(signedAt.plus(validity))) {
      throw new S3Exception(S3Code.ACCESS_DENIED, "Request has expired")
          .detail("X-Amz-Expires", Long.toString(validity.toSeconds()))
          .detail("Expires", signedAt.plus(validity).toString())
          .detail("ServerTime", now.toString());
    }
  }

  private static void requireAllAmzHeadersSigned(S3Request request, Claim claim)
      throws S3Exception {
    for (String name : request.headers().names()) {
      if (name.startsWith("x-amz-") && !claim.signedHeaders.contains(name)) {
        throw new S3Exception(
                S3Code.ACCESS_DENIED,
                "There were headers present in the request which were not signed")
            .detail("HeadersNotSigned", name);
      }
    }
  }

  private static String canonicalRequest(S3Request request, Claim claim) {
    StringBuilder text = new StringBuilder(512);
    text.append(request.method()).append('\n');
    text.append(PercentCoding.encodeKey(request.path())).append('\n');
    text.append(canonicalQuery(request.parameters())).append('\n');
    for (String name : claim.signedHeaders) {
      text.append(name).append(':').append(trimmed(request.header(name))).append('\n');
    }
    text.append('\n').append(String.join(";", claim.signedHeaders)).append('\n');
    return text.append(claim.payloadHash).toString();
  }

  private static String canonicalQuery(List<Parameter> parameters) {
    return parameters.stream()
        .filter(p -> !p.name().equals("X-Amz-Signature"))
        .map(p -> new Parameter(WireText.escapeKey(p.name()), WireText.escapeKey(p.value())))
        .sorted(Comparator.comparing(Parameter::name).thenComparing(Parameter::value))
        .map(p -> p.name() + "=" + p.value())
        .collect(Collectors.joining("&"));
  }

  private static String trimmed(@Nullable String value) {
    String stripped = value == null ? "" : value.strip();
    return stripped.contains("  ") ? stripped.replaceAll(" +", " ") : stripped;
  }

  private static String stringToSign(Claim claim, String canonicalRequest, Charset charset) {
    return String.join(
        "\n",
        Claim.ALGORITHM,
        claim.signedAt.text,
        claim.scope,
        Hashing.sha256().hashString(canonicalRequest, charset).toString());
  }

  /** Compares in constant time. */
  private static boolean isSignature(String given, HashFunction key, String text) {
    byte[] expected = key.hashString(text, UTF_8).toString().getBytes(UTF_8);
    return MessageDigest.isEqual(expected, given.getBytes(UTF_8));
  }

  /** The secret, hashed with each part of the scope in order. */
  private static HashFunction signingKey(Claim claim, String secret) {
    return SIGNING_KEYS.get(List.of(secret, claim.scope), _ -> deriveKey(claim, secret));
  }

  private static HashFunction deriveKey(Claim claim, String secret) {
    byte[] key = ("AWS4" + secret).getBytes(UTF_8);
    for (String part : claim.scope.split("/")) {
      key = Digest.hmac(key, part.getBytes(UTF_8));
    }
    return Hashing.hmacSha256(key);
  }

  /**
   * The signatures in a streamed body. Each covers the one before, and the first covers the
   * request's.
   */
  static final class Chain {
    private static final String NO_HEADERS = Hashing.sha256().hashBytes(new byte[0]).toString();

    private final HashFunction key;
    private final String timeAndScope;
    private String previous;

    /** Begins to check the body of a request that {@link SigV4#check} found signed by this key. */
    Chain(S3Request request, ApiKey signer) throws S3Exception {
      Claim claim = Objects.requireNonNull(Claim.of(request));
      this.key = signingKey(claim, signer.secretAccessKey().reveal());
      this.timeAndScope = claim.signedAt.text + "\n" + claim.scope;
      this.previous = claim.signature;
    }

    void checkChunk(byte[] sha256, String given) throws S3Exception {
      check("-PAYLOAD", NO_HEADERS + "\n" + HexFormat.of().formatHex(sha256), given);
    }

    void checkTrailers(byte[] sha256, String given) throws S3Exception {
      check("-TRAILER", HexFormat.of().formatHex(sha256), given);
    }

    private void check(String kind, String hashes, String given) throws S3Exception {
      String text = String.join("\n", Claim.ALGORITHM + kind, timeAndScope, previous, hashes);
      if (!isSignature(given, key, text)) {
        throw new S3Exception(
                S3Code.SIGNATURE_DOES_NOT_MATCH, "A part of the body does not match its signature.")
            .detail("StringToSign", text)
            .detail("SignatureProvided", given);
      }
      previous = given;
    }
  }

  /**
   * The key that a request names, and its signature. Both come from its {@code Authorization}
   * header, or from the query of a presigned URL.
   */
  private static final class Claim {
    static final String ALGORITHM = "AWS4-HMAC-SHA256";
    static final DateTimeFormatter TIMESTAMP =
        DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** All requests of a second have the same time. */
    private static final Cache<String, Time> TIMES = Caches.bounded(64);

    private record Time(Instant instant, String text) {
      Time(Instant instant) {
        this(instant, TIMESTAMP.format(instant));
      }
    }

    private static final long MAX_VALIDITY_SECONDS = 7 * 24 * 3600;

    final String accessKey;
    final String signature;
    final Time signedAt;
    final String payloadHash;

    /** Date, region, service and terminator, joined by slashes. */
    final String scope;

    /** In lower case, and in the order they were signed. */
    final List<String> signedHeaders;

    /** How long a presigned URL is valid; null for a header. */
    final @Nullable Duration validity;

    /** The claim of a request, null when it makes none. */
    static @Nullable Claim of(S3Request request) throws S3Exception {
      String authorization = request.header("Authorization");
      boolean isPresigned = request.parameter("X-Amz-Algorithm") != null;
      if (authorization != null && isPresigned) {
        throw new S3Exception(
            S3Code.INVALID_ARGUMENT,
            "Only one auth mechanism allowed: the request has an Authorization header and a"
                + " presigned query");
      }
      if (authorization != null || isPresigned) {
        return new Claim(request, authorization);
      }
      if (request.parameter("AWSAccessKeyId") != null) {
        throw unsupported();
      }
      return null;
    }

    private static S3Exception unsupported() {
      return new S3Exception(
          S3Code.INVALID_REQUEST,
          "The authorization mechanism you have provided is not supported. Please use "
              + ALGORITHM
              + ". In boto3 and the AWS CLI, set signature_version to s3v4");
    }

    private static Map<String, String> fieldsOf(String authorization) throws S3Exception {
      if (!authorization.startsWith(ALGORITHM + " ")) {
        throw unsupported();
      }
      Map<String, String> fields = new HashMap<>();
      for (String field : authorization.substring(ALGORITHM.length()).split(",")) {
        int equals = field.indexOf('=');
        if (equals > 0) {
          fields.put(field.substring(0, equals).strip(), field.substring(equals + 1).strip());
        }
      }
      return fields;
    }

    private static Duration validityOf(S3Request request, S3Code malformed) throws S3Exception {
      if (!ALGORITHM.equals(request.parameter("X-Amz-Algorithm"))) {
        throw new S3Exception(malformed, "X-Amz-Algorithm only supports \"" + ALGORITHM + "\"");
      }
      String expires = request.parameterOr("X-Amz-Expires", "");
      if (!expires.matches("[0-9]{1,6}")
          || Integer.parseInt(expires) < 1
          || Integer.parseInt(expires) > MAX_VALIDITY_SECONDS) {
        throw new S3Exception(
            malformed,
            "X-Amz-Expires is between 1 and " + MAX_VALIDITY_SECONDS + ", not '" + expires + "'");
      }
      return Duration.ofSeconds(Integer.parseInt(expires));
    }

    private static Time signedAt(S3Request request) throws S3Exception {
      String amzDate = request.header("x-amz-date");
      if (amzDate != null) {
        return timestamp(amzDate, S3Code.ACCESS_DENIED);
      }
      Instant date = HttpHead.parseDate(request.header("Date"));
      if (date == null) {
        throw new S3Exception(
            S3Code.ACCESS_DENIED, "AWS authentication requires a valid Date or x-amz-date header");
      }
      return new Time(date);
    }

    private static Time timestamp(String text, S3Code malformed) throws S3Exception {
      try {
        return TIMES.get(text, _ -> new Time(TIMESTAMP.parse(text, Instant::from)));
      } catch (DateTimeException e) {
        throw new S3Exception(
            malformed, "a signing date is written like 20261120T080000Z, not '" + text + "'");
      }
    }

    /**
     * @param authorization null for a presigned URL
     */
    private Claim(S3Request request, @Nullable String authorization) throws S3Exception {
      S3Code malformed;
      Function<String, String> field;
      if (authorization == null) {
        malformed = S3Code.AUTHORIZATION_QUERY_PARAMETERS_ERROR;
        field = name -> request.parameterOr("X-Amz-" + name, "");
        validity = validityOf(request, malformed);
        payloadHash = request.parameterOr("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD");
        signedAt = timestamp(field.apply("Date"), malformed);
      } else {
        malformed = S3Code.AUTHORIZATION_HEADER_MALFORMED;
        Map<String, String> fields = fieldsOf(authorization);
        field = name -> fields.getOrDefault(name, "");
        validity = null;
        payloadHash = request.requiredHeader("x-amz-content-sha256");
        signedAt = signedAt(request);
      }
      signature = field.apply("Signature");
      String credential = field.apply("Credential");
      String signedHeaders = field.apply("SignedHeaders");
      int slash = credential.indexOf('/');
      String[] scope = credential.substring(slash + 1).split("/", -1);
      String day = signedAt.text.substring(0, 8);
      if (slash < 1
          || scope.length != 4
          || !scope[0].equals(day)
          || !scope[2].equals("s3")
          || !scope[3].equals("aws4_request")) {
        throw new S3Exception(
            malformed,
            "the credential is ACCESS_KEY/%s/REGION/s3/aws4_request, not '%s'"
                .formatted(day, credential));
      }
      List<String> names = Arrays.asList(signedHeaders.split(";"));
      if (!names.contains("host") || signature.length() != 64) {
        throw new S3Exception(
            malformed,
            "a signature has 64 hex digits and covers the host header, this one has %s and covers '%s'"
                .formatted(signature.length(), signedHeaders));
      }
      // Repeated names would let a head of 16 KiB make a canonical request of 32 MB.
      if (names.stream().map(name -> name.toLowerCase(Locale.ROOT)).distinct().count()
          < names.size()) {
        throw new S3Exception(
            malformed, "a signature covers each header once, not '" + signedHeaders + "'");
      }
      this.accessKey = credential.substring(0, slash);
      this.scope = credential.substring(slash + 1);
      this.signedHeaders = names;
    }
  }
}
