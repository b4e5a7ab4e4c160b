package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.util.List;

/**
 * One side of a comparison.
 *
 * @param programs those that serve it, without the reader and the bucket
 * @param bytes of one round
 * @param touchedBytes see {@link Cost#touchFreeMemory}
 */
record Side(String name, List<Process> programs, long bytes, long touchedBytes, Work work) {
  Side(String name, List<Process> programs, long bytes, Work work) {
    this(name, programs, bytes, 2 * bytes, work);
  }

  /** Reads or saves the bytes of a round. The first round has the number 0. */
  @FunctionalInterface
  interface Work {
    void run(int round) throws IOException, InterruptedException;
  }
}
