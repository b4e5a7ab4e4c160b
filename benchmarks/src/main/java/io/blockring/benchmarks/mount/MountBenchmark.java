package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Scenarios;
import java.nio.file.Path;
import java.util.List;

/** The parts of {@code benchmarks/mount.sh}. */
public final class MountBenchmark {
  private MountBenchmark() {}

  /**
   * @param arguments a work folder, the large file's MiB, the rounds, the large directory's files,
   *     and the names of parts
   */
  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    int mib = Integer.parseInt(arguments[1]);
    try (LargeFileRows large =
        new LargeFileRows(folder.resolve("large"), mib, Integer.parseInt(arguments[2]))) {
      new Scenarios()
          .with("cold", large::cold)
          .with("model", large::model)
          .with("complete", large::complete)
          .with("crowd", work -> MountCrowd.run(work, mib))
          .with("small", work -> SmallFileRows.run(work, Integer.parseInt(arguments[2])))
          .with("tools", work -> LargeDirectory.run(work, Integer.parseInt(arguments[3])))
          .run(folder, List.of(arguments).subList(4, arguments.length));
    }
  }
}
