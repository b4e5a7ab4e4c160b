package io.blockring.demo;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Puts the sample files into a bucket on any S3 endpoint, making the bucket if it is not there.
 * Credentials as every AWS tool finds them.
 */
@Command(
    name = "sample-upload",
    mixinStandardHelpOptions = true,
    description = "Puts Blockring's sample files into a bucket.")
public final class SampleUpload implements Callable<Integer> {
  /** The same files at every run. */
  private static final long SEED = 7070;

  private static final int CONFLICT = 409;

  @Option(names = "--endpoint", required = true, paramLabel = "URL", description = "S3 endpoint.")
  URI endpoint = URI.create("http://127.0.0.1");

  @Option(names = "--bucket", required = true, paramLabel = "NAME", description = "Bucket.")
  String bucket = "";

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      description = "small (20 MB) or normal (350 MB). Default: small.")
  DemoOptions.Size size = DemoOptions.Size.small;

  private SampleUpload() {}

  public static void main(String[] arguments) {
    System.setProperty("logback.configurationFile", "demo-logback.xml");
    CommandLine line = new CommandLine(new SampleUpload());
    line.setExecutionExceptionHandler((failure, _, _) -> {
      line.getErr().println("sample-upload: " + failure.getMessage());
      return 1;
    });
    System.exit(line.execute(arguments));
  }

  @Override
  public Integer call() throws IOException {
    SampleFiles files = new SampleFiles(SEED, size.scale);
    try (S3Client client =
        S3Client.builder()
            .endpointOverride(endpoint)
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .build()) {
      makeBucket(client);
      for (SampleFile file : files.all()) {
        try (InputStream content = file.open()) {
          client.putObject(
              put -> put.bucket(bucket).key(file.path()),
              RequestBody.fromInputStream(content, file.size()));
        }
      }
    } catch (SdkException e) {
      throw new IOException("s3://" + bucket + " at " + endpoint + ": " + e.getMessage(), e);
    }
    System.out.printf(
        "%d sample files uploaded to s3://%s at %s%n", files.all().size(), bucket, endpoint);
    return 0;
  }

  private void makeBucket(S3Client client) {
    try {
      client.createBucket(request -> request.bucket(bucket));
    } catch (S3Exception e) {
      if (e.statusCode() != CONFLICT) {
        throw e;
      }
    }
  }
}
