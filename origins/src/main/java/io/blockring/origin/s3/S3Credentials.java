package io.blockring.origin.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.origin.OriginOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * A provider that is built when first needed (so that a missing file is an answer to a request and
 * not a node that does not start) and that says where keys were sought when there are none.
 */
final class S3Credentials implements AwsCredentialsProvider, SdkAutoCloseable {
  private final String source;
  private final boolean isLocal;
  private final Supplier<AwsCredentialsProvider> factory;

  @GuardedBy("this")
  private @Nullable AwsCredentialsProvider provider;

  private S3Credentials(String source, boolean isLocal, Supplier<AwsCredentialsProvider> factory) {
    this.source = source;
    this.isLocal = isLocal;
    this.factory = factory;
  }

  /** Returns the first source that the keys of {@code credentials.yaml} name. */
  static AwsCredentialsProvider of(OriginOptions given) {
    String profile = given.text("profile");
    String file = given.text("file");
    String id = given.text("accessKeyId");
    if (given.flag("anonymous")) {
      return AnonymousCredentialsProvider.create();
    }
    if (!profile.isEmpty()) {
      return new S3Credentials(
          "profile '" + profile + "'", false, () -> ProfileCredentialsProvider.create(profile));
    }
    if (!file.isEmpty()) {
      Path path = Path.of(file);
      return new S3Credentials("key file", true, () -> new RereadKeys(path, System::nanoTime));
    }
    if (!id.isEmpty()) {
      String secret = given.text("secretAccessKey");
      String token = given.text("sessionToken");
      return new S3Credentials(
          "given keys",
          true,
          () -> StaticCredentialsProvider.create(credentials(id, secret, token)));
    }
    return new S3Credentials(
        "the SDK's default chain", false, () -> DefaultCredentialsProvider.builder().build());
  }

  /** Assumes a role with the base credentials, and renews it before it expires. */
  static AwsCredentialsProvider assuming(
      String roleArn, AwsCredentialsProvider base, Region region, SdkHttpClient http) {
    return new S3Credentials(
        "role " + roleArn, false, () -> new AssumedRole(roleArn, base, region, http));
  }

  @Override
  public AwsCredentials resolveCredentials() {
    try {
      return provider().resolveCredentials();
    } catch (CredentialsFailure e) {
      throw e;
    } catch (RuntimeException e) {
      throw new CredentialsFailure(source + ": " + e.getMessage(), isLocal, e);
    }
  }

  private synchronized AwsCredentialsProvider provider() {
    if (provider == null) {
      provider = factory.get();
    }
    return provider;
  }

  @Override
  public synchronized void close() {
    if (provider instanceof SdkAutoCloseable closeable) {
      closeable.close();
    }
  }

  @Override
  public String toString() {
    return source;
  }

  private static AwsCredentials credentials(String access, String secret, String token) {
    return token.isEmpty()
        ? AwsBasicCredentials.create(access, secret)
        : AwsSessionCredentials.create(access, secret, token);
  }

  /** The SDK's role provider together with the STS client that it does not close by itself. */
  private static final class AssumedRole implements AwsCredentialsProvider, SdkAutoCloseable {
    private final StsClient sts;
    private final StsAssumeRoleCredentialsProvider role;

    AssumedRole(String roleArn, AwsCredentialsProvider base, Region region, SdkHttpClient http) {
      sts = StsClient.builder().region(region).credentialsProvider(base).httpClient(http).build();
      role =
          StsAssumeRoleCredentialsProvider.builder()
              .stsClient(sts)
              .refreshRequest(r -> r.roleArn(roleArn).roleSessionName("blockring"))
              .build();
    }

    @Override
    public AwsCredentials resolveCredentials() {
      return role.resolveCredentials();
    }

    @Override
    public void close() {
      role.close();
      sts.close();
    }
  }

  /** Keys could not be had. The message says from where, never what was found there. */
  static final class CredentialsFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isLocal;

    /**
     * @param isLocal the source is this machine: asking again will not help
     */
    CredentialsFailure(String message, boolean isLocal, Throwable cause) {
      super(message, cause);
      this.isLocal = isLocal;
    }

    boolean isLocal() {
      return isLocal;
    }
  }

  /** Keys from a file that is read again every few seconds, so that they can be rotated. */
  static final class RereadKeys implements AwsCredentialsProvider {
    static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_FILE_BYTES = 16 * 1024;

    private final Path file;
    private final LongSupplier nanoClock;

    @GuardedBy("this")
    private @Nullable AwsCredentials keys;

    @GuardedBy("this")
    private long readAtNanos;

    RereadKeys(Path file, LongSupplier nanoClock) {
      this.file = file;
      this.nanoClock = nanoClock;
    }

    @Override
    public synchronized AwsCredentials resolveCredentials() {
      long now = nanoClock.getAsLong();
      if (keys == null || now - readAtNanos >= INTERVAL.toNanos()) {
        keys = parse(file);
        readAtNanos = now;
      }
      return keys;
    }

    /** The lines are the access key id, the secret and, for short-lived keys, the session token. */
    private static AwsCredentials parse(Path file) {
      List<String> lines = read(file).lines().map(String::strip).toList();
      if (lines.size() < 2 || lines.size() > 3) {
        throw failure(file, new IOException("has " + lines.size() + " lines instead of 2 or 3"));
      }
      return credentials(lines.get(0), lines.get(1), lines.size() == 3 ? lines.get(2) : "");
    }

    private static String read(Path file) {
      try (var in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
        String value = new String(bytes, StandardCharsets.UTF_8).strip();
        if (value.isEmpty() || bytes.length > MAX_FILE_BYTES) {
          throw new IOException(
              value.isEmpty() ? "is empty" : "is longer than " + MAX_FILE_BYTES + " bytes");
        }
        return value;
      } catch (IOException e) {
        throw failure(file, e);
      }
    }

    private static CredentialsFailure failure(Path file, IOException e) {
      String why =
          switch (e) {
            case NoSuchFileException _ -> "does not exist";
            case AccessDeniedException _ -> "may not be read by this user";
            default -> String.valueOf(e.getMessage());
          };
      return new CredentialsFailure("key file " + file + " " + why, true, e);
    }
  }
}
