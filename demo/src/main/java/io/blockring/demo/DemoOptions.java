package io.blockring.demo;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** What the demo was asked for. */
@CommandLine.Command(
    name = "cachectl demo",
    description =
        "Starts a bucket and three nodes, and reads one file cold, from peers, from the SSD and"
            + " through a mount. Reads a data set twice, and saves a checkpoint. Then kills a node"
            + " and breaks the bucket. Checks every byte, and stays up until Ctrl-C.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  cachectl demo --once --size small",
      "  cachectl demo --bucket s3://my-models/prod --endpoint https://s3.example.com",
      "  cachectl demo --dir /data/models"
    })
final class DemoOptions {
  /** How much sample data there is. */
  enum Size {
    small(SampleFiles.SMALL),
    normal(SampleFiles.NORMAL);

    final double scale;

    Size(double scale) {
      this.scale = scale;
    }
  }

  @Option(names = "--once", description = "Exit at the end; status 0 only if all was right.")
  boolean isOnce;

  @Option(names = "--full", description = "Read all files at every node. This takes minutes.")
  boolean isFull;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      description = "Sample data: small (20 MB) or normal (350 MB). Default: normal.")
  Size size = Size.normal;

  @Option(
      names = "--bucket",
      paramLabel = "s3://BUCKET[/PREFIX]",
      description =
          "Read this bucket instead of samples; credentials as every AWS tool finds them.")
  @Nullable String bucket;

  @Option(names = "--endpoint", paramLabel = "URL", description = "S3 endpoint of --bucket.")
  @Nullable URI endpoint;

  @Option(
      names = "--dir",
      paramLabel = "PATH",
      description = "Read this directory instead of samples.")
  @Nullable Path directory;

  @Option(
      names = "--limit-mib",
      paramLabel = "MIB",
      description =
          "Read at most this many MiB, in 1000 files, of --bucket or --dir. Default: 512.")
  long limitMib = 512;

  @Option(
      names = "--work",
      paramLabel = "PATH",
      description = "Where everything is kept while it runs. Default: .blockring here.")
  Path work = Path.of(".blockring");

  // Read by picocli, which prints the help.
  @SuppressWarnings("UnusedVariable")
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help.")
  private boolean isHelpWanted;

  /** Refuses what does not go together, with the input and what may be. */
  void check(CommandLine line) {
    if (bucket != null && directory != null) {
      throw new ParameterException(line, "--bucket and --dir exclude each other");
    }
    if (endpoint != null && bucket == null) {
      throw new ParameterException(line, "--endpoint is that of --bucket, which is not given");
    }
    if (bucket != null && !bucket.matches("s3://[A-Za-z0-9][A-Za-z0-9._-]*(/.*)?")) {
      throw new ParameterException(line, "--bucket '" + bucket + "' is not s3://BUCKET[/PREFIX]");
    }
    if (directory != null && !Files.isDirectory(directory)) {
      throw new ParameterException(line, "--dir '" + directory + "' is not a directory");
    }
    if (limitMib < 1 || limitMib > 100 * 1024) {
      throw new ParameterException(line, "--limit-mib " + limitMib + " is not from 1 to 102400");
    }
  }

  /** For people. */
  String what() {
    if (directory != null) {
      return "the directory " + directory;
    }
    return bucket != null ? "the bucket " + bucket : "a bucket with sample files";
  }

  /** Each node has room for all files, as its own blocks or as local copies. */
  long storeMib() {
    return 512 + 2 * dataMib();
  }

  /** The files lie in the bucket and on each of three nodes. */
  long diskBytes() {
    return (512 + 4 * dataMib()) << 20;
  }

  private long dataMib() {
    return bucket != null || directory != null ? limitMib : (long) (400 * size.scale) + 1;
  }
}
