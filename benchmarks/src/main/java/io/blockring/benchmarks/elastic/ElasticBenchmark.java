package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Phase;
import io.blockring.benchmarks.Scenarios;
import io.blockring.benchmarks.SteadyLoad;
import io.blockring.demo.SampleFile;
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
        .with("storm", ElasticBenchmark::storm)
        .with("propagation", Propagation::propagation)
        .run(Path.of(arguments[0]), List.of(arguments).subList(1, arguments.length));
  }

  /** 64 readers begin one cold file together and read it from its first byte to its last. */
  private static void storm(Path folder) throws Exception {
    SampleFile file = SampleFile.ofBytes("model.bin", 1L << 30, 1);
    try (Fleet fleet = Fleet.open(folder, List.of(file), Fleet.nodes(5))) {
      Phase phase = SteadyLoad.readThrough(fleet, file, 64, "storm: 64 readers of one cold file");
      Goal.atMost("storm: errors", Phase.allErrors(phase), 0);
      Goal.atMost(
          "storm: bytes of the bucket / of the file",
          (double) phase.originBytes() / file.size(),
          1.005);
    }
  }
}
