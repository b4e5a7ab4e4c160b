package io.blockring.benchmarks.installed;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Mounts the bucket with s3fs and JuiceFS on the first server. Both keep on disk what they read.
 */
record OtherMounts(DistantBucket bucket, Installation installation) {
  private static final String FORMAT =
      """
      cd "$0"; export jfs=sqlite3://$0/juicefs.db
      juicefs format --storage file --bucket "$0/chunks/" --access-key any --secret-key any $jfs "$1" >log 2>&1
      """;
  private static final String LOAD =
      """
      juicefs sync --no-agent --inplace source/ jfs://jfs/ >log 2>&1
      """;
  private static final String SIZES = "find chunks -type f -printf '%P %s\\n'; rm -r chunks source";

  static boolean hasJuicefs() throws IOException {
    boolean isInstalled = !Programs.run("sh", "-c", "command -v juicefs || true").isBlank();
    if (!isInstalled) {
      System.out.println("juicefs is not installed and is left out");
    }
    return isInstalled;
  }

  /** Without a key, s3fs is spared the hash of each body. */
  Server.Mount s3fs(String options) throws IOException, InterruptedException {
    return installation
        .first()
        .mount(
            "s3fs",
            "env CURL_CA_BUNDLE=%s s3fs %s DIRECTORY -f -o url=%s,"
                    .formatted(bucket.ca(), DistantBucket.NAME, bucket.endpoint())
                + "use_path_request_style,public_bucket=1,use_cache=CACHE,"
                + options);
  }

  /**
   * Mounts files of these sizes. Each chunk begins the bucket's content anew, so only files of up
   * to 4 MiB have the bytes of the bucket's objects.
   */
  Server.Mount juicefsWith(Map<String, Long> sizes) throws IOException, InterruptedException {
    for (Map.Entry<String, Long> size : sizes.entrySet()) {
      Path file = installation.folder().resolve("source").resolve(size.getKey());
      Files.createDirectories(file.getParent());
      try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
        sparse.setLength(size.getValue());
      }
    }
    for (String chunk :
        Programs.run("sh", "-ec", FORMAT + LOAD + SIZES, "" + installation.folder(), "jfs")
            .lines()
            .toList()) {
      bucket.put(chunk.split(" ", 2)[0], Long.parseLong(chunk.split(" ", 2)[1]));
    }
    return juicefs("--read-only");
  }

  /** Mounts the files in the installation's folder {@code source}, with their own bytes. */
  Server.Mount juicefsWithSource(String options) throws IOException, InterruptedException {
    Programs.run("sh", "-ec", FORMAT + LOAD, "" + installation.folder(), "files");
    Path chunks = installation.folder().resolve("chunks");
    bucket.putFiles(chunks, "");
    Programs.run("rm", "-r", "" + chunks);
    return juicefs("--read-only " + options);
  }

  Server.Mount writableJuicefs(String... options) throws IOException, InterruptedException {
    Programs.run("sh", "-ec", FORMAT, "" + installation.folder(), "saved");
    return juicefs("--backup-meta 0 " + String.join(" ", options));
  }

  private Server.Mount juicefs(String options) throws IOException, InterruptedException {
    return installation
        .first()
        .mount(
            "juicefs",
            "env SSL_CERT_FILE=%s juicefs mount %s --no-usage-report --no-agent --no-syslog"
                    .formatted(bucket.ca(), options)
                + " --storage minio --bucket %s/%s --cache-dir CACHE sqlite3://%s/juicefs.db DIRECTORY"
                    .formatted(bucket.endpoint(), DistantBucket.NAME, installation.folder()));
  }
}
