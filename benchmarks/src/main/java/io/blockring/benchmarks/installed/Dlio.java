package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Runs DLIO on a server, each time as a new process with one accelerator. */
record Dlio(Process python, Path folder) implements AutoCloseable {
  /**
   * Loading PyTorch after a drop of the page cache takes longer than an epoch, so each run is a
   * fork.
   */
  private static final String FORKS =
      """
      import os, runpy, signal, sys, h5py, hydra, pandas, torch
      for line in sys.stdin:
          if os.fork() == 0:
              signal.alarm(600)
              sys.argv[1:] = line.split()
              runpy.run_path(sys.prefix + "/bin/dlio_benchmark", run_name="__main__")
              sys.exit()
          print("\\nexit", os.wait()[1], flush=True)
      """;

  /** What a run has printed. */
  record Log(String text) {
    /** Returns the numbers that follow a pattern, at least one. */
    List<Double> after(String pattern) {
      List<Double> numbers =
          Pattern.compile(pattern + " ([\\d.]+)")
              .matcher(text)
              .results()
              .map(match -> Double.valueOf(match.group(1)))
              .toList();
      if (numbers.isEmpty()) {
        throw new IllegalStateException("DLIO did not print '" + pattern + "': " + text);
      }
      return numbers;
    }
  }

  static Dlio start(Installation installation) throws IOException {
    String command = "exec \"$DLIO_VENV/bin/python\" -c '" + FORKS + "'";
    return new Dlio(
        new ProcessBuilder(installation.first().inside(command)).redirectErrorStream(true).start(),
        installation.folder());
  }

  /** Runs a published workload. Its name comes first, and then the settings that differ. */
  Log run(String workload) throws IOException {
    String arguments = "workload=" + workload.strip().replaceAll("\\s+", " ++workload.");
    python
        .outputWriter()
        .append(arguments + " hydra.run.dir=" + Files.createTempDirectory(folder, "dlio") + "\n")
        .flush();
    StringBuilder text = new StringBuilder();
    String line = python.inputReader().readLine();
    for (; line != null && !line.startsWith("exit "); line = python.inputReader().readLine()) {
      text.append(line).append('\n');
    }
    if (!"exit 0".equals(line)) {
      throw new IOException("DLIO failed with " + arguments + ": " + text);
    }
    return new Log(text.toString());
  }

  @Override
  public void close() {
    python.destroy();
  }
}
