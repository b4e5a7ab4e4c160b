package io.blockring.benchmarks.installed;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The bytes that some programs moved with the calls that only files take: {@code pread}, {@code
 * pwrite}, their vector forms, and {@code sendfile}. They show a second read from the page cache,
 * which no disk sees. Mappings and plain {@code read} and {@code write} show only at the disk.
 * Tracing slows every call of the machine, so no timed round is traced.
 */
record FileCalls(long readBytes, long writtenBytes) {
  private static final String RECORD =
      """
      exec perf record -q -a -m 16M -B -N --synth=no --no-bpf-event -o "$0" \
      -e 'syscalls:sys_exit_pread*,syscalls:sys_exit_pwrite*,syscalls:sys_exit_sendfile*' -- sh -c 'echo; cat'
      """;
  private static final Pattern CALL = Pattern.compile("(\\d+) +syscalls:sys_exit_(\\w+): 0x(\\w+)");

  static FileCalls of(List<Process> programs, Path trace, Cost.Read read)
      throws IOException, InterruptedException {
    Process perf =
        new ProcessBuilder("sh", "-c", RECORD, "" + trace)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var _ = perf.getOutputStream()) {
      if (perf.inputReader().readLine() == null) {
        throw new IOException("perf cannot trace the calls of this kernel");
      }
      read.run();
      Cost.awaitIdle(programs);
    }
    perf.waitFor();
    String calls =
        Programs.run(
            "perf", "script", "--show-lost-events", "-F", "pid,event,trace", "-i", "" + trace);
    Files.delete(trace);
    if (calls.contains("PERF_RECORD_LOST")) {
      throw new IOException("perf has lost some calls");
    }
    List<String> pids = Cost.processes(programs).stream().map(one -> "" + one.pid()).toList();
    long readBytes = 0;
    long writtenBytes = 0;
    for (Matcher call = CALL.matcher(calls); call.find(); ) {
      long bytes =
          pids.contains(call.group(1)) ? Math.max(0, Long.parseUnsignedLong(call.group(3), 16)) : 0;
      if (call.group(2).startsWith("pwrite")) {
        writtenBytes += bytes;
      } else {
        readBytes += bytes;
      }
    }
    return new FileCalls(readBytes, writtenBytes);
  }
}
