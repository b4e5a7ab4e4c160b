package io.blockring.cachectl.init;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
import io.blockring.client.credentials.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tries the origins with {@code cachectl serve --check}, and so with a node's own clients. */
public final class BucketCheck {
  /** The check has a shorter deadline of its own, but a source tree may build the node first. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private BucketCheck() {}

  /** Prints the findings to standard error, and fails unless the bucket can be listed and read. */
  public static void run(Installation installation, Environment environment)
      throws IOException, InterruptedException, CommandFailure {
    Installation.Bucket bucket = installation.bucket();
    String hub = installation.hub().isEmpty() ? "" : "the Hub";
    String origins =
        Stream.of(bucket == null ? "" : bucket.url(), installation.writable(), hub)
            .filter(origin -> !origin.isEmpty())
            .collect(Collectors.joining(" or "));
    environment.err().println("Trying " + origins.replace(" or ", " and ") + " ...");
    String launcher = environment.variables().getOrDefault("CACHECTL_LAUNCHER", "cachectl");
    Path directory = Files.createTempDirectory("cachectl-init");
    Path key = directory.resolve("bucket.key");
    Path authority = directory.resolve("bucket-ca.pem");
    Path settings = directory.resolve("node.yaml");
    Path findings = directory.resolve("findings");
    // These run in reverse order, and after Ctrl-C too.
    List.of(directory, key, authority, settings, findings)
        .forEach(path -> path.toFile().deleteOnExit());
    installation.writeBucketFiles(directory);
    SecretFile.create(settings, installation.volumes(directory.toString()));
    Process check =
        new ProcessBuilder(launcher, "serve", "--check", "--config=" + settings)
            .redirectErrorStream(true)
            .redirectOutput(findings.toFile())
            .start();
    try {
      boolean isReadable = check.waitFor(TIMEOUT) && check.exitValue() == 0;
      environment.err().print(Files.readString(findings));
      if (!isReadable) {
        throw new CommandFailure(
            ExitCode.UNAVAILABLE,
            origins
                + " cannot be read, so nothing was written. The lines above have the reason. Check the URL, --bucket-key, --bucket-ca and --endpoint, for S3 also --region and --path-style, or add --no-check if only the servers reach the bucket. A wrong setting then shows only when the nodes run: check them with cachectl doctor");
      }
    } finally {
      check.destroyForcibly();
    }
  }
}
