package io.blockring.benchmarks.warmup;

import io.blockring.benchmarks.Scenarios;
import java.nio.file.Path;
import java.util.List;

/** How fast warm-ups are, and what they cost others; see {@code benchmarks/warmup.sh}. */
public final class WarmupBenchmark {
  private WarmupBenchmark() {}

  /**
   * @param arguments an empty folder, the AWS CLI, the number of small objects, then names of
   *     scenarios; without names all run
   */
  public static void main(String[] arguments) throws Exception {
    int objects = Integer.parseInt(arguments[2]);
    new Scenarios()
        .with("small", folder -> SmallObjects.run(folder, Path.of(arguments[1]), objects))
        .with("modelled", _ -> ModelledOwners.run(objects))
        .with("large", LargeFiles::link)
        .with("hot", LargeFiles::hotReaders)
        .with("losses", folder -> Losses.run(folder, objects))
        .run(Path.of(arguments[0]), List.of(arguments).subList(3, arguments.length));
  }
}
