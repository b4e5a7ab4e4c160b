package io.blockring.origin.s3;

import io.blockring.client.read.OriginException;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.remote.CredentialsFailure;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.KeyFile;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.utils.Lazy;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * A provider that is built when first needed (so that a missing file is an answer to a request and
 * not a node that does not start) and that says where keys were sought when there are none.
 */
record S3Credentials(String source, boolean isLocal, Lazy<AwsCredentialsProvider> provider)
    implements AwsCredentialsProvider, SdkAutoCloseable {
  /** The default chain looks at these first, in this order. */
  private static final List<String> CHAIN_VARIABLES =
      List.of("AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_PROFILE");

  private static final String NOTHING_IN_CHAIN =
      "no variable, profile, sign-in, container or instance role gives any. `aws sts get-caller-identity` as the node's user says more";

  private S3Credentials(String source, boolean isLocal, Supplier<AwsCredentialsProvider> factory) {
    this(source, isLocal, new Lazy<>(factory));
  }

  /** Returns the first source that the keys of {@code credentials.yaml} name. */
  static AwsCredentialsProvider of(OriginOptions given) {
    String profile = given.text("profile");
    String file = given.text("file");
    if (given.flag("anonymous")) {
      return AnonymousCredentialsProvider.create();
    }
    if (!profile.isEmpty()) {
      return new S3Credentials(
          "profile '" + profile + "'", false, () -> ProfileCredentialsProvider.create(profile));
    }
    if (!file.isEmpty()) {
      Path path = Path.of(file);
      return new S3Credentials("key file", true, () -> ofFile(path, System::nanoTime));
    }
    return new S3Credentials(
        HostNetwork.firstVariable(CHAIN_VARIABLES, "the SDK's default chain"),
        false,
        () -> DefaultCredentialsProvider.builder().build());
  }

  @Override
  public AwsCredentials resolveCredentials() {
    try {
      return provider.getValue().resolveCredentials();
    } catch (CredentialsFailure e) {
      throw e;
    } catch (RuntimeException e) {
      // The chain's own message is a long list of its classes.
      String why =
          String.valueOf(e.getMessage())
              .replaceFirst("(?s)^Unable to load credentials from any .*", NOTHING_IN_CHAIN);
      String message = StoreRefusal.shortened(source + ": " + why);
      AwsServiceException byService = OriginException.find(AwsServiceException.class, e);
      throw byService == null
          ? new CredentialsFailure(message, isLocal, e)
          : new CredentialsFailure(message, byService.statusCode(), e);
    }
  }

  @Override
  public void close() {
    if (provider.hasValue()) {
      provider.close();
    }
  }

  @Override
  public String toString() {
    return source;
  }

  /** Returns the keys of a file whose lines are the id, the secret and perhaps a session token. */
  static AwsCredentialsProvider ofFile(Path path, LongSupplier nanoClock) {
    return new KeyFile<>(path, S3Credentials::parse, nanoClock)::get;
  }

  private static AwsCredentials parse(String text) throws IOException {
    List<String> lines = text.lines().map(String::strip).toList();
    if (lines.size() < 2 || lines.size() > 3) {
      throw new IOException("has " + lines.size() + " lines instead of 2 or 3");
    }
    return lines.size() == 2 || lines.get(2).isEmpty()
        ? AwsBasicCredentials.create(lines.get(0), lines.get(1))
        : AwsSessionCredentials.create(lines.get(0), lines.get(1), lines.get(2));
  }
}
