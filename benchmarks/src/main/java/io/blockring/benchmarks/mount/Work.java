package io.blockring.benchmarks.mount;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** A way to read a large file, in a process of its own. The process's start is not counted. */
enum Work {
  ONE_STREAM("--rw=read --bs=1M"),
  EIGHT_STREAMS("--rw=read --bs=1M --numjobs=8 --size=EIGHTH --offset_increment=EIGHTH"),
  MMAP("--rw=read --bs=1M --ioengine=mmap"),
  RANDOM_4K("--rw=randread --bs=4k"),
  LOAD_FILE("");

  private static final String LOAD =
      """
      import sys, time
      from safetensors.numpy import load_file
      wall, cpu = time.perf_counter(), time.process_time()
      tensors = load_file(sys.argv[1])
      print(time.perf_counter() - wall, time.process_time() - cpu)
      """;

  // Fields of fio's terse output, version 3.
  private static final int RUNTIME_MILLIS = 8;
  private static final int USER_PERCENT = 87;
  private static final int SYSTEM_PERCENT = 88;

  record Cost(double seconds, double cpuSeconds) {}

  private final String fioOptions;

  Work(String fioOptions) {
    this.fioOptions = fioOptions;
  }

  Cost run(Path file) throws IOException {
    if (this == LOAD_FILE) {
      String[] times = Programs.run("python3", "-c", LOAD, "" + file).strip().split(" ", -1);
      return new Cost(Double.parseDouble(times[0]), Double.parseDouble(times[1]));
    }
    String fio =
        "fio --minimal --readonly --name=read --thread --invalidate=0 --fadvise_hint=0 --gtod_reduce=1 --filename=%s %s"
            .formatted(file, fioOptions.replace("EIGHTH", "" + Files.size(file) / 8));
    double longest = 0;
    double cpu = 0;
    for (String job :
        Programs.run(fio.split(" ")).lines().filter(line -> line.startsWith("3;")).toList()) {
      String[] fields = job.replace("%", "").split(";", -1);
      double seconds = Double.parseDouble(fields[RUNTIME_MILLIS]) / 1e3;
      longest = Math.max(longest, seconds);
      cpu +=
          seconds
              * (Double.parseDouble(fields[USER_PERCENT])
                  + Double.parseDouble(fields[SYSTEM_PERCENT]))
              / 100;
    }
    return new Cost(longest, cpu);
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
