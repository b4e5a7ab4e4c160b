package io.blockring.origin.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.origin.OriginCredentials;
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
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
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

  static AwsCredentialsProvider of(OriginCredentials credentials) {
    return switch (credentials) {
      case OriginCredentials.DefaultChain _ ->
          new S3Credentials(
              "the SDK's default chain", false, () -> DefaultCredentialsProvider.builder().build());
      case OriginCredentials.Anonymous _ -> AnonymousCredentialsProvider.create();
      case OriginCredentials.Profile profile ->
          new S3Credentials(
              "profile '" + profile.name() + "'" + in(profile.file()),
              profile.file() != null,
              () -> profile(profile));

      case OriginCredentials.KeyFile file ->
          new S3Credentials("key file", true, () -> new RereadKeys(file.file(), System::nanoTime));
      case OriginCredentials.Given given -> {
        AwsCredentials keys =
            credentials(given.accessKeyId(), given.secretAccessKey(), given.sessionToken());
        yield new S3Credentials("given keys", true, () -> () -> keys);
      }
    };
  }

  /** Credentials of a role, taken with others; renewed before they expire. */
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

  private static AwsCredentialsProvider profile(OriginCredentials.Profile profile) {
    ProfileCredentialsProvider.Builder builder =
        ProfileCredentialsProvider.builder().profileName(profile.name());
    if (profile.file() != null) {
      builder.profileFile(
          ProfileFileSupplier.reloadWhenModified(profile.file(), ProfileFile.Type.CREDENTIALS));
    }
    return builder.build();
  }

  private static AwsCredentials credentials(String access, String secret, @Nullable String token) {
    return token == null
        ? AwsBasicCredentials.create(access, secret)
        : AwsSessionCredentials.create(access, secret, token);
  }

  private static String in(@Nullable Path file) {
    return file == null ? "" : " in " + file;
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
    private static final int LONGEST_FILE = 16 * 1024;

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

    /** A line for each value. */
    private static AwsCredentials parse(Path file) {
      List<String> lines = read(file).lines().map(String::strip).toList();
      if (lines.size() < 2 || lines.size() > 3) {
        throw failure(file, new IOException("has " + lines.size() + " lines instead of 2 or 3"));
      }
      return credentials(lines.get(0), lines.get(1), lines.size() == 3 ? lines.get(2) : null);
    }

    private static String read(Path file) {
      try (var in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(LONGEST_FILE + 1);
        String value = new String(bytes, StandardCharsets.UTF_8).strip();
        if (value.isEmpty() || bytes.length > LONGEST_FILE) {
          throw new IOException(
              value.isEmpty() ? "is empty" : "is longer than " + LONGEST_FILE + " bytes");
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
