package io.blockring.origin.s3;

import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The SDK's client, set up to do one request and nothing on its own: no retries, no checksums that
 * other stores do not know, no redirects. Owns its connections and its credentials.
 */
record S3Connection(
    S3Client s3, SdkHttpClient http, AwsCredentialsProvider credentials, String route)
    implements AutoCloseable {
  private static final Duration MAX_IDLE = Duration.ofSeconds(20);

  static {
    // Web identities, profiles with roles and single sign-on make clients of their own.
    System.setProperty(
        SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), SignInHttpService.class.getName());
  }

  static S3Connection open(OriginSettings settings, BucketClock clock) {
    Region region = region(settings);
    String profile = settings.credentials().text("profile");
    HostNetwork network = HostNetwork.of(settings, caBundle(profile));
    SdkHttpClient http = http(network, settings.limits());
    AwsCredentialsProvider credentials = S3Credentials.of(settings.credentials());
    String role = settings.credentials().text("roleArn");
    if (!role.isEmpty()) {
      credentials = S3Credentials.assuming(role, credentials, region, http);
    }
    var overrides = ClientOverrideConfiguration.builder();
    overrides.defaultProfileName(profile.isEmpty() ? null : profile);
    overrides.retryStrategy(AwsRetryStrategy.doNotRetry());
    overrides.addExecutionInterceptor(new PathTraversalGuard());
    overrides.addExecutionInterceptor(clock);
    overrides.addExecutionInterceptor(new BucketDetails.XmlCapture());
    overrides.addExecutionInterceptor(new ListingReader());
    if (settings.options().flag("requesterPays")) {
      overrides.putHeader("x-amz-request-payer", "requester");
    }
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClient(http)
            .region(region)
            .credentialsProvider(credentials)
            .forcePathStyle(settings.options().flag("pathStyle"))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .overrideConfiguration(overrides.build());
    if (!settings.endpoint().isEmpty()) {
      builder.endpointOverride(URI.create(settings.endpoint()));
    }
    S3Client s3 = builder.build();
    String source =
        settings.credentials().flag("anonymous") ? "nowhere (anonymous)" : credentials.toString();
    return new S3Connection(
        s3, http, credentials, network.route(URI.create(url(s3, settings)), source));
  }

  /** Returns the URL of the bucket, with a slash at its end. */
  static String url(S3Client s3, OriginSettings settings) {
    var client = s3.serviceClientConfiguration();
    String given = client.endpointOverride().map(URI::toString).orElse(null);
    try {
      return S3EndpointProvider.defaultProvider()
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
    String name =
        profile.isEmpty() ? ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow() : profile;
    return variable.isEmpty()
        ? ProfileFile.defaultProfileFile()
            .profile(name)
            .flatMap(one -> one.property("ca_bundle"))
            .orElse("")
        : variable;
  }

  /**
   * Returns a client that takes its proxy and its trust from the network, and from nowhere else.
   */
  static Apache5HttpClient.Builder http(HostNetwork network) {
    return Apache5HttpClient.builder()
        .proxyConfiguration(
            ProxyConfiguration.builder()
                .useEnvironmentVariableValues(false)
                .useSystemPropertyValues(false)
                .build())
        .httpRoutePlanner(network.routes())
        .credentialsProvider(network.proxyPasswords())
        .tlsTrustManagersProvider(network::trust);
  }

  private static SdkHttpClient http(HostNetwork network, OriginLimits limits) {
    return http(network)
        .maxConnections(limits.maxConcurrentRequests() + Http.SPARE_CONNECTIONS)
        .connectionTimeout(limits.connectTimeout())
        .connectionAcquisitionTimeout(limits.firstByteTimeout())
        .socketTimeout(limits.stallTimeout())
        .connectionMaxIdleTime(MAX_IDLE)
        .useIdleConnectionReaper(true)
        .tcpKeepAlive(true)
        .expectContinueEnabled(false)
        .build();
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
    s3.close();
    if (credentials instanceof SdkAutoCloseable closeable) {
      closeable.close();
    }
    http.close();
  }
}
