package io.blockring.benchmarks.dataset;

import io.blockring.benchmarks.dataset.Release.Port;
import io.blockring.benchmarks.dataset.Release.Setup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** What benchmarks/data-set.sh runs. */
public final class DataSetBenchmark {
  private static final int PER_FOLDER = 100;

  private DataSetBenchmark() {}

  /**
   * Runs the rows.
   *
   * @param arguments an empty folder, the launcher, the number of files, the number of names, the
   *     freshness in seconds, and then the rows and the ports
   */
  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    int files = Integer.parseInt(arguments[2]);
    int names = Integer.parseInt(arguments[3]);
    List<String> chosen = List.of(arguments).subList(5, arguments.length);
    Setup setup =
        new Setup(
            arguments[1],
            Duration.ofSeconds(Long.parseLong(arguments[4])),
            Stream.of(Port.values()).filter(port -> chosen.contains("" + port)).toList());
    if (Stream.of("folders", "flat", "deep").anyMatch(chosen::contains)) {
      try (Release release = new Release(folder.resolve("warm"), setup)) {
        inOneCluster(release, setup, files, chosen);
      }
    }
    if (chosen.contains("small")) {
      SmallFolders.run(folder.resolve("small"), setup, files / 5);
    }
    if (chosen.contains("many")) {
      ManyNames.run(folder.resolve("many"), setup, names, files);
    }
  }

  /** These rows share their processes, so that the code is compiled only once. */
  private static void inOneCluster(Release release, Setup setup, int files, List<String> chosen)
      throws Exception {
    List<WarmSet> sets = new ArrayList<>();
    if (chosen.contains("folders")) {
      sets.add(new WarmSet("folders", new ImageNames(files, PER_FOLDER), release, setup.period()));
    }
    if (chosen.contains("flat")) {
      sets.add(new WarmSet("flat", new ImageNames(files, files), release, setup.period()));
    }
    List<DeepKey> keys = new ArrayList<>();
    if (chosen.contains("deep")) {
      for (Port port : setup.ports()) {
        keys.add(new DeepKey(port, release, setup.period()));
      }
    }
    release.start();
    keys.forEach(DeepKey::start);

    for (WarmSet set : sets) {
      set.prepare();
      for (Port port : setup.ports()) {
        // A mount's reads make no local copies, and the first set has had its code compiled.
        if (port == Port.S3 || set.equals(sets.getFirst())) {
          set.settle(port);
        }
        set.measure(port);
      }
    }
    for (DeepKey key : keys) {
      key.finish();
    }
  }
}
