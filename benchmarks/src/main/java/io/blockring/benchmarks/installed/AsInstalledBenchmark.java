package io.blockring.benchmarks.installed;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The rows of {@code benchmarks/as-installed.sh}. Each row has an installation of its own. */
public final class AsInstalledBenchmark {
  private AsInstalledBenchmark() {}

  /**
   * Arguments: an empty folder, a release's launcher, a folder for profiles or an empty word, the
   * seconds of the row {@code busy}, and the rows.
   */
  public static void main(String[] arguments) throws Exception {
    Path work = Path.of(arguments[0]);
    Profiler profiler = arguments[2].isEmpty() ? null : new Profiler(work, Path.of(arguments[2]));
    Duration busy = Duration.ofSeconds(Long.parseLong(arguments[3]));
    try (DistantBucket bucket = new DistantBucket(work)) {
      Bench bench = new Bench(work, arguments[1], bucket, profiler);
      for (String row : List.of(arguments).subList(4, arguments.length)) {
        long start = System.nanoTime();
        switch (row) {
          case "flight" -> new ReadAheadRows(bench).blocksInFlight();
          case "window" -> new ReadAheadRows(bench).window();
          case "stop" -> new ReadAheadRows(bench).readersThatStop();
          case "cold" -> new BucketRows(bench).coldStream();
          case "fill" -> new FillRow(bench).run();
          case "cold-small" -> new ColdSmallRow(bench).run();
          case "save" -> new SaveRows(bench).oneNode();
          case "save-tls" -> new SaveRows(bench).threeNodes();
          case "save-small" -> new SaveRows(bench).smallFiles();
          case "probe" -> new TlsRow(bench).probe();
          case "tls" -> new TlsRow(bench).run();
          case "local" -> new SsdRows(bench).throughMount();
          case "ssd" -> new SsdRows(bench).throughS3();
          case "small" -> new SmallRow(bench).run();
          case "bench" -> new CommandRow(bench).run();
          case "busy" -> new BusyRow(bench, busy).run();
          case "start" -> new StartRow(bench).run();
          case "dlio-large" -> new DlioRows(bench).largeSamples();
          case "dlio-readers" -> new DlioRows(bench).manyReaders();
          case "dlio-small" -> new DlioRows(bench).smallSamples();
          case "dlio-checkpoints" -> new DlioRows(bench).checkpoints();
          case "aistore" -> new AistoreRow(bench).run();
          default -> throw new IllegalArgumentException("there is no row '" + row + "'");
        }
        System.out.println(
            row + " took " + Duration.ofNanos(System.nanoTime() - start).toSeconds() + " s");
      }
    }
  }
}
