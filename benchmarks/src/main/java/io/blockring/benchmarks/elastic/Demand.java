package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Phase;
import io.blockring.benchmarks.SteadyLoad;
import io.blockring.demo.SampleFile;
import java.nio.file.Path;
import java.util.List;

/** Readers that all want the same. */
final class Demand {
  private static final int READERS = 64;

  private Demand() {}

  /** 64 readers begin one cold file together and read it from its first byte to its last. */
  static void storm(Path folder) throws Exception {
    SampleFile file = SampleFile.ofBytes("model.bin", 1L << 30, 1);
    try (Fleet fleet = Fleet.open(folder, List.of(file), Fleet.nodes(5))) {
      Phase phase =
          SteadyLoad.readThrough(fleet, file, READERS, "storm: 64 readers of one cold file");
      Goal.atMost("storm: errors", Phase.allErrors(phase), 0);
      Goal.atMost(
          "storm: bytes of the bucket / of the file",
          (double) phase.originBytes() / file.size(),
          1.005);
    }
  }
}
