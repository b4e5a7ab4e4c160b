package io.blockring.demo;

import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.DemoFiles.Entry;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where the demo's bytes are, and how to check them.
 *
 * @param volume for the nodes
 * @param bucket the embedded one, whose requests can be counted; null with the user's own data
 * @param direct the way to the user's own data past the cache; null without
 */
record DemoOrigin(
    DemoFiles files, VolumePlan volume, @Nullable EmbeddedBucket bucket, @Nullable Origin direct)
    implements AutoCloseable {
  private static final String NAME = "acme-models";
  private static final String PREFIX = "prod/";
  private static final long SEED = 1;
  private static final String DATA_SET = "datasets/shard-00/";

  /** The samples that are stored without {@code --full}. */
  private static final String IN_STORY = "(sd/unet/|sd/vae/|" + DATA_SET + ").*";

  /** What the options ask for; starts and fills the embedded bucket unless there is other data. */
  static DemoOrigin of(DemoOptions options, Path work) throws IOException, InterruptedException {
    if (options.directory != null) {
      return ofOwn(options, "file://" + options.directory.toAbsolutePath().normalize());
    }
    if (options.bucket != null) {
      return ofOwn(options, options.bucket);
    }
    SampleFiles samples = new SampleFiles(SEED, options.size.scale);
    EmbeddedBucket bucket = EmbeddedBucket.start(work.resolve("bucket"), NAME);
    List<SampleFile> stored =
        samples.all().stream()
            .filter(file -> options.isFull || file.path().matches(IN_STORY))
            .toList();
    bucket.putAll(PREFIX, stored, _ -> {});
    VolumePlan volume = VolumePlan.bucket("s3://" + NAME + "/" + PREFIX, bucket.endpoint());
    return new DemoOrigin(DemoFiles.of(samples, stored), volume, bucket, null);
  }

  private static DemoOrigin ofOwn(DemoOptions options, String location) throws IOException {
    VolumePlan volume = new VolumePlan(location, Map.of());
    OriginSettings settings = OriginSettings.at(location, "", Map.of());
    if (options.endpoint != null) {
      volume = VolumePlan.bucket(location, options.endpoint);
      settings =
          OriginSettings.at(location, options.endpoint.toString(), Map.of("pathStyle", "true"));
    }
    Origin direct = Origins.open(settings, new OriginCounters());
    DemoFiles files = DemoFiles.of(direct, options.limitMib << 20, location);
    return new DemoOrigin(files, volume, null, direct);
  }

  /** Returns the small files that an epoch reads; none with the user's own data. */
  List<Entry> dataSet() {
    return files.entries().stream()
        .filter(file -> bucket != null && file.key().startsWith(DATA_SET))
        .toList();
  }

  /** Bytes of objects that the embedded bucket has sent; 0 with the user's own data. */
  long sentBytes() {
    return bucket == null ? 0 : bucket.traffic().objectBytes();
  }

  /** Returns the variables that give the nodes their credentials. */
  Map<String, String> environment() {
    return bucket == null ? Map.of() : bucket.environment();
  }

  @Override
  public void close() throws IOException {
    if (bucket != null) {
      bucket.close();
    }
    if (direct != null) {
      direct.close();
    }
  }
}
