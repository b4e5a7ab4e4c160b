package io.blockring.origin.s3;

import io.blockring.client.names.Digest;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.ResponseHead;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.endpoint.AwsClientEndpointProvider;
import software.amazon.awssdk.awscore.endpoint.DualstackEnabledProvider;
import software.amazon.awssdk.awscore.endpoint.FipsEnabledProvider;
import software.amazon.awssdk.awscore.endpoints.AwsEndpointAttribute;
import software.amazon.awssdk.awscore.endpoints.authscheme.SigV4AuthScheme;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.retry.ClockSkew;
import software.amazon.awssdk.endpoints.Endpoint;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.internal.signer.CredentialScope;
import software.amazon.awssdk.http.auth.aws.internal.signer.V4Properties;
import software.amazon.awssdk.http.auth.aws.internal.signer.V4RequestSigner;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointParams;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.utils.IoUtils;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * The way to one bucket. The SDK finds the endpoint and the credentials, and signs. Safe for many
 * threads.
 */
final class S3Connection implements AutoCloseable {
  private static final long SHARED_MILLIS = 5_000;
  private static final String HASH_OF_NOTHING =
      HexFormat.of().formatHex(Digest.algorithm("SHA-256").digest());

  static {
    // Web identities, profiles with roles and single sign-on make clients of their own.
    System.setProperty(
        SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), SdkTransport.Service.class.getName());
  }

  record Signed(List<?> inputs, URI uri, Map<String, String> headers) {}

  /** Range is not signed, so the blocks of a version share a signature for some seconds. */
  private final AtomicReferenceArray<Signed> shared = new AtomicReferenceArray<>(64);

  final Storage storage;

  /** See {@link io.blockring.origin.remote.OriginCalls.Errors#route}. */
  final String route;

  private final Http http;
  private final AwsCredentialsProvider credentials;
  private final SigV4AuthScheme scope;

  /** The bucket's address without a slash at its end, and the headers of all requests. */
  private final SdkHttpRequest bucket;

  /** Follows the bucket's clock once a refusal has shown that ours is wrong. */
  private volatile Clock clock = Clock.systemUTC();

  S3Connection(OriginSettings settings) {
    this.storage = Storage.of(settings.options());
    Region region = region(settings);
    String profile = settings.credentials().text("profile");
    HostNetwork network = HostNetwork.of(settings, caBundle(profile));
    this.http = new Http(network, settings.limits());
    this.credentials = S3Credentials.of(settings.credentials());
    Endpoint endpoint = endpoint(settings, region, profileName(profile));
    // Outposts name SigV4a before SigV4.
    this.scope = (SigV4AuthScheme) endpoint.attribute(AwsEndpointAttribute.AUTH_SCHEMES).getLast();
    URI url = URI.create(endpoint.endpointUrl().toUri().toString().replaceFirst("/$", ""));
    var request = SdkHttpRequest.builder().method(SdkHttpMethod.GET).uri(url);
    if (settings.options().flag("requesterPays")) {
      request.putHeader("x-amz-request-payer", "requester");
    }
    this.bucket = request.build();
    boolean isAnonymous = settings.credentials().flag("anonymous");
    this.route = network.route(url, isAnonymous ? "nowhere (anonymous)" : credentials.toString());
  }

  /**
   * Signs and sends a request, and returns the answer of any status.
   *
   * @param key in the bucket; empty for the bucket itself
   * @param headers by lower-case names
   * @param content the body of a write, whose answer may take minutes; null for a read
   */
  Download<ResponseHead> send(
      String method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      Http.@Nullable Content content)
      throws IOException {
    Signed signed = signed(method, key, query, headers, content != null);
    Map<String, String> all = new HashMap<>(signed.headers());
    all.putAll(headers);
    Download<ResponseHead> answer =
        content == null
            ? http.send(method, signed.uri(), all, null)
            : http.send(method, signed.uri(), all, content, Origin.WRITE_TIMEOUT);
    if (answer.head().status() == 403 && isSkewed(answer.head(), clock)) {
      long offset = answer.head().epochMillis("date") - System.currentTimeMillis();
      clock = Clock.offset(Clock.systemUTC(), Duration.ofMillis(offset));
    }
    return answer;
  }

  private static String asUtf8(String bytes) {
    String text = new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    return text.indexOf('\uFFFD') < 0 ? text : bytes;
  }

  /** Calls the signer's inner step, because the public one would read the body for its hash. */
  Signed signed(
      String method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      boolean isWrite) {
    AwsCredentials keys = credentials.resolveCredentials();
    Map<String, String> covered = new HashMap<>(headers);
    boolean isShared = !isWrite && covered.remove("range") != null;
    List<?> inputs = List.of(key, method, query, covered, keys, clock.millis() / SHARED_MILLIS);
    int slot = Math.floorMod(key.hashCode(), shared.length());
    Signed known = shared.get(slot);
    if (isShared && known != null && known.inputs().equals(inputs)) {
      return known;
    }
    SdkHttpRequest.Builder request = bucket.toBuilder().method(SdkHttpMethod.valueOf(method));
    if (!key.isEmpty()) {
      request.encodedPath(bucket.encodedPath() + "/" + SdkHttpUtils.urlEncodeIgnoreSlashes(key));
    }
    query.forEach(request::putRawQueryParameter);
    request.putHeader(S3Relay.PAYLOAD_HASH, isWrite ? "UNSIGNED-PAYLOAD" : HASH_OF_NOTHING);
    // The signer hashes a value as UTF-8, and the HTTP client sends one byte for each character.
    covered.forEach((name, value) -> request.putHeader(name, asUtf8(value)));
    if (keys.secretAccessKey() != null) { // Otherwise the volume is anonymous.
      var now = new CredentialScope(scope.signingRegion(), scope.signingName(), clock.instant());
      var with = V4Properties.builder().credentials(keys).credentialScope(now).signingClock(clock);
      V4RequestSigner.header(with.doubleUrlEncode(false).normalizePath(false).build())
          .sign(request);
    }
    SdkHttpRequest built = request.build();
    Signed signed = new Signed(inputs, built.getUri(), SdkTransport.headers(built));
    if (isShared) {
      shared.set(slot, signed);
    }
    return signed;
  }

  Clock clock() {
    return clock;
  }

  /** Returns whether an answer's date is too far from a clock for a signature. */
  static boolean isSkewed(ResponseHead answer, Clock ours) {
    long theirs = answer.epochMillis("date");
    return theirs != 0 && ClockSkew.isClockSkewed(ours.instant(), Instant.ofEpochMilli(theirs));
  }

  private static Endpoint endpoint(OriginSettings settings, Region region, String profile) {
    var override =
        AwsClientEndpointProvider.builder()
            .serviceEndpointOverrideEnvironmentVariable("AWS_ENDPOINT_URL_S3")
            .serviceEndpointOverrideSystemProperty("aws.endpointUrlS3")
            .serviceProfileProperty("s3")
            .profileName(profile);
    String url =
        settings.endpoint().isEmpty()
            ? override.resolveFromOverrides().map(URI::toString).orElse(null)
            : settings.endpoint();
    var fips = FipsEnabledProvider.builder().profileFile(ProfileFile::defaultProfileFile);
    var dual = DualstackEnabledProvider.builder().profileFile(ProfileFile::defaultProfileFile);
    var where =
        S3EndpointParams.builder()
            .bucket(settings.location().bucket())
            .region(region)
            .endpoint(url)
            .disableS3ExpressSessionAuth(true)
            .useFips(fips.profileName(profile).build().isFipsEnabled().orElse(false))
            .useDualStack(dual.profileName(profile).build().isDualstackEnabled().orElse(false))
            .forcePathStyle(settings.options().flag("pathStyle"));
    try {
      return S3EndpointProvider.defaultProvider().resolveEndpoint(where.build()).join();
    } catch (CompletionException e) {
      throw new IllegalArgumentException(
          "url: " + settings.location() + " has no endpoint: " + HostNetwork.whyNoAnswer(e), e);
    }
  }

  /**
   * Returns the file of authorities that the AWS CLI would take; empty for none.
   *
   * @param profile empty for the profile of the environment
   */
  static String caBundle(String profile) {
    String variable = HostNetwork.variable("AWS_CA_BUNDLE");

    return variable.isEmpty()
        ? ProfileFile.defaultProfileFile()
            .profile(profileName(profile))
            .flatMap(one -> one.property("ca_bundle"))
            .orElse("")
        : variable;
  }

  private static String profileName(String given) {
    return given.isEmpty() ? ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow() : given;
  }

  private static Region region(OriginSettings settings) {
    if (!settings.options().text("region").isEmpty()) {
      return Region.of(settings.options().text("region"));
    }
    if (!settings.endpoint().isEmpty()) {
      return Region.US_EAST_1; // Stores without regions sign with this one.
    }
    try {
      String profile = settings.credentials().text("profile");
      return DefaultAwsRegionProviderChain.builder()
          .profileName(profile.isEmpty() ? null : profile)
          .build()
          .getRegion();
    } catch (SdkClientException e) {
      throw new IllegalArgumentException(
          "region: not set for "
              + settings.location()
              + ", and neither AWS_REGION nor a profile nor the instance names one",
          e);
    }
  }

  @Override
  public void close() {
    IoUtils.closeIfCloseableV2(credentials, null);
    http.close();
  }
}
