package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Fleet;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Two nodes that have all files of a directory, and the other programs that can mount them. JuiceFS
 * has its own format, so the nodes also have the same files as its chunks; its names are in SQLite.
 */
final class WarmCluster implements AutoCloseable {
  private final GeneratedBucket bucket;
  private final Fleet fleet;
  private final String juiceMetadata;

  /**
   * @param source has the files
   * @param objects these files and maybe more, for an S3 origin; if empty, the source is the origin
   */
  WarmCluster(Path work, Path source, List<SampleFile> objects)
      throws IOException, InterruptedException {
    Path chunks = Files.createDirectories(work.resolve("chunks"));
    this.juiceMetadata = "sqlite3://" + work.resolve("juicefs.db");
    if (isInstalled("juicefs")) {
      String load =
          """
          juicefs format --storage file --bucket "$1/" --access-key any --secret-key any "$0" jfs
          jfs=$0 juicefs sync --no-agent --inplace --threads 100 "$2/" jfs://jfs/
          """;
      Programs.run("sh", "-ec", load, juiceMetadata, "" + chunks, "" + source);
    }
    // Nodes cache a file only when it has not changed for some time.
    Programs.run("find", "" + source, "" + chunks, "-exec", "touch", "-d", "yesterday", "{}", "+");
    ClusterPlan plan = Fleet.nodes(2).withStoreBudget("4GiB").withVolume("chunks", origin(chunks));
    if (objects.isEmpty()) {
      plan = plan.withVolume(Fleet.VOLUME, origin(source));
    }
    this.bucket = GeneratedBucket.start("bench", objects);
    this.fleet = Fleet.open(work, objects, plan, bucket, 2);
    fleet.warmUp();
    if (isInstalled("juicefs")) {
      fleet.cachectl("warmup", "/chunks", "--wait").orFail();
    }
    Programs.run("sync", "-f", "" + work);
  }

  private static ClusterPlan.VolumePlan origin(Path directory) {
    return new ClusterPlan.VolumePlan("file://" + directory, Map.of("freshness", "immutable"));
  }

  /** Adds an object to the S3 origin alone. */
  void put(SampleFile object) {
    bucket.put(object);
  }

  LocalNode node() {
    return fleet.node(1);
  }

  /** Mounts the S3 endpoint with each installed program, with its defaults. */
  void mountOthers(Path work, MountedBy.Group mounts) throws IOException, InterruptedException {
    String rclone =
        "rclone mount :s3,provider=Other,endpoint='ENDPOINT':models DIRECTORY --config= --read-only";
    Map<String, String> commands = new LinkedHashMap<>();
    commands.put("rclone", rclone);
    commands.put("rclone with cache", rclone + " --vfs-cache-mode=full --cache-dir=CACHE");
    commands.put(
        "s3fs",
        "s3fs models DIRECTORY -f -o ro,url=ENDPOINT,use_path_request_style,public_bucket=1");
    commands.put(
        "juicefs",
        "juicefs mount --read-only --no-usage-report --no-agent --no-syslog --storage minio"
            + " --bucket ENDPOINT/chunks --cache-dir CACHE "
            + juiceMetadata
            + " DIRECTORY");
    for (Map.Entry<String, String> other : commands.entrySet()) {
      String command = other.getValue().replace("ENDPOINT", "" + node().s3Endpoint());
      if (isInstalled(command.substring(0, command.indexOf(' ')))) {
        mounts.add(new MountedBy(work, other.getKey(), command));
      } else {
        System.out.println(other.getKey() + " is not installed and is left out");
      }
    }
  }

  private static boolean isInstalled(String program) throws IOException {
    return !Programs.run("sh", "-c", "command -v $0 || true", program).isBlank();
  }

  @Override
  public void close() throws IOException {
    fleet.close();
  }
}
