package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** All reads of the object through one mount. */
final class Series {
  /** A read; returns its seconds. */
  @FunctionalInterface
  private interface Read {
    double seconds(Path path) throws IOException, InterruptedException;
  }

  private final MountedBy mounted;
  private final Fleet fleet;
  private final SampleFile file;
  private final Path path;
  private final List<Double> sequential = new ArrayList<>();
  private final List<Double> mapped = new ArrayList<>();
  private double daemonSeconds;
  private double nodeSeconds;

  Series(MountedBy mounted, Fleet fleet, SampleFile file) {
    this.mounted = mounted;
    this.fleet = fleet;
    this.file = file;
    this.path = mounted.file(file.path());
  }

  /** Without a clock: compares each byte, and lets compilers and caches see the way. */
  void warmUp() throws IOException, InterruptedException {
    check();
    round();
    sequential.clear();
    mapped.clear();
    daemonSeconds = 0;
    nodeSeconds = 0;
  }

  private void check() throws IOException {
    ByteBuffer chunk = ByteBuffer.allocateDirect(1 << 20);
    try (FileChannel channel = FileChannel.open(path)) {
      long at = 0;
      while (channel.read(chunk.clear()) > 0) {
        chunk.flip();
        int count = chunk.remaining();
        Fleet.check(file, at, chunk);
        at += count;
      }
      if (at != file.size()) {
        throw new IOException(path + " ended after " + at + " bytes of " + file.size());
      }
    }
  }

  /** One read of each kind. */
  void round() throws IOException, InterruptedException {
    sequential.add(measure(Series::copy));
    mapped.add(measure(Series::map));
  }

  private double measure(Read read) throws IOException, InterruptedException {
    mounted.forget(path);
    double daemonBefore = mounted.cpuSeconds();
    double nodesBefore = fleet.cpuSeconds();
    double seconds = read.seconds(path);
    daemonSeconds += mounted.cpuSeconds() - daemonBefore;
    nodeSeconds += fleet.cpuSeconds() - nodesBefore;
    return file.size() / 1e6 / seconds;
  }

  private static double copy(Path path) throws IOException {
    long start = System.nanoTime();
    Programs.run("dd", "status=none", "if=" + path, "of=/dev/null", "bs=1M");
    return (System.nanoTime() - start) / 1e9;
  }

  private static double map(Path path) throws IOException {
    List<String> command =
        Programs.java(
            List.of("-XX:TieredStopAtLevel=1"), MappedRead.class.getName(), path.toString());
    String printed = Programs.run(command.toArray(String[]::new));
    return Double.parseDouble(printed.substring(0, printed.indexOf(' ')));
  }

  static void printHead() {
    System.out.printf(
        "%-32s %22s %22s %12s %12s%n",
        "MB/s: least/median/most", "dd bs=1M", "mmap", "daemon s/GB", "nodes s/GB");
  }

  void print() {
    System.out.printf(
        Locale.ROOT,
        "%-32s %22s %22s %12.2f %12.2f%n",
        mounted.name(),
        new Spread(sequential).format("%.0f"),
        new Spread(mapped).format("%.0f"),
        daemonPerGb(),
        nodeSeconds / gigabytes());
  }

  /** MB/s. */
  double sequential() {
    return new Spread(sequential).median();
  }

  /** MB/s. */
  double mapped() {
    return new Spread(mapped).median();
  }

  /** CPU-seconds of the serving process. */
  double daemonPerGb() {
    return daemonSeconds / gigabytes();
  }

  private double gigabytes() {
    return (sequential.size() + mapped.size()) * (file.size() / 1e9);
  }
}
