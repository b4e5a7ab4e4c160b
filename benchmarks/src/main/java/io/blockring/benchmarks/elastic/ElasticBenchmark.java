package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Phase;
import io.blockring.benchmarks.Scenarios;
import java.nio.file.Path;
import java.util.List;

/** What changes of a cluster under load cost its readers; see {@code benchmarks/elastic.sh}. */
public final class ElasticBenchmark {
  private ElasticBenchmark() {}

  /**
   * @param arguments an empty folder, then names of scenarios; without names all run
   */
  public static void main(String[] arguments) throws Exception {
    Phase.printHead();
    new Scenarios()
        .with("restart", Planned::restart)
        .with("drain", Planned::drain)
        .with("join", Planned::join)
        .with("quick", Planned::quick)
        .with("minors", Planned::minors)
        .with("hang", Failures::hang)
        .with("kill", Failures::kill)
        .with("slow-disk", Failures::slowDisk)
        .with("slow-link", Failures::slowLink)
        .with("replicas", Failures::replicas)
        .with("rack", Failures::rack)
        .with("storm", Demand::storm)
        .with("told", Told::told)
        .run(Path.of(arguments[0]), List.of(arguments).subList(1, arguments.length));
  }
}
