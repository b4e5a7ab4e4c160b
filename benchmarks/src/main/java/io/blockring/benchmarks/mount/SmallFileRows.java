package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * 10,000 files of 10 KB in 10 folders, read in turns through each mount. Each round has its own
 * files, so every mount is cold without a restart. In the first round all mounts are young.
 */
final class SmallFileRows {
  private static final int FILES = 10_000;
  private static final int BYTES = 10_000;
  private static final int THREADS = 16;

  /** A slower mount is judged by the files that it has read in this time. */
  private static final Duration LONGEST_READ = Duration.ofSeconds(3);

  /** JuiceFS takes minutes to import all files, so the other mounts read this many at most. */
  private static final int FILES_OF_OTHERS = 1_000;

  private record Result(
      MountedBy mount, int round, double cold, double again, double listSeconds) {}

  private record Pass(int files, double perSecond) {}

  private SmallFileRows() {}

  static void run(Path work, int rounds) throws Exception {
    List<SampleFile> all = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      List<SampleFile> files = files("read/" + round);
      all.addAll(files);
      write(files.subList(0, FILES_OF_OTHERS), work.resolve("source"));
    }
    System.out.println("loading " + all.size() + " files");
    List<Result> results = new ArrayList<>();
    try (WarmCluster cluster = new WarmCluster(work, work.resolve("source"), all);
        MountedBy.Group mounts = new MountedBy.Group()) {
      System.out.println("warming up the nodes");
      // The nodes' own compilers warm up on a mount that is not measured.
      try (MountedBy first = MountedBy.blockring(work.resolve("first"), cluster.node())) {
        for (int round = 0; round < rounds; round++) {
          files("list/" + round).forEach(cluster::put);
          listSeconds(first, round);
          read(first, files("read/" + round));
        }
      }
      mounts.add(MountedBy.blockring(work, cluster.node()));
      cluster.mountOthers(work, mounts);
      for (int round = 0; round < rounds; round++) {
        for (MountedBy mount : mounts.inRound(round)) {
          results.add(measure(mount, round));
        }
      }
      goals("young", results.stream().filter(one -> one.round() == 0).toList());
      goals("old", results.stream().filter(one -> one.round() == rounds - 1).toList());
      Goal.atMost("small: peak RSS, MiB", mounts.all().getFirst().peakRssMib(), 250);
    }
  }

  static void write(List<SampleFile> files, Path folder) throws IOException {
    for (SampleFile file : files) {
      Path path = folder.resolve(file.path());
      Path parent = Objects.requireNonNull(path.getParent());
      if (!Files.isDirectory(parent)) {
        Files.createDirectories(parent);
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
      file.read(0, bytes);
      Files.write(path, bytes.array());
    }
  }

  private static List<SampleFile> files(String folder) {
    return IntStream.range(0, FILES)
        .mapToObj(
            i -> SampleFile.ofBytes("%s/%d/%05d.jpeg".formatted(folder, i / 1_000, i), BYTES, i))
        .toList();
  }

  private static Result measure(MountedBy mount, int round) throws Exception {
    List<SampleFile> files =
        files("read/" + round).subList(0, mount.isOurs() ? FILES : FILES_OF_OTHERS);
    double cpuBefore = mount.cpuSeconds();
    Pass cold = read(mount, files);
    double cpuMillis = 1e3 * (mount.cpuSeconds() - cpuBefore) / cold.files();
    Pass again = read(mount, files.subList(0, cold.files()));
    double listSeconds = mount.isOurs() ? listSeconds(mount, round) : Double.NaN;
    System.out.printf(
        Locale.ROOT,
        "round %d %-18s cold %6.0f files/s (%.2f CPU-ms each), again %6.0f files/s%n",
        round + 1,
        mount.name(),
        cold.perSecond(),
        cpuMillis,
        again.perSecond());
    return new Result(mount, round, cold.perSecond(), again.perSecond(), listSeconds);
  }

  private static double listSeconds(MountedBy mount, int round) throws IOException {
    long start = System.nanoTime();
    Programs.run(
        "sh",
        "-c",
        "ls -lR $0 | grep -c jpeg | grep -x " + FILES,
        "" + mount.file("list/" + round));
    return (System.nanoTime() - start) / 1e9;
  }

  /** The threads take the files in order. The bytes are checked after the clock has stopped. */
  private static Pass read(MountedBy mount, List<SampleFile> files) throws Exception {
    AtomicInteger next = new AtomicInteger();
    byte[][] contents = new byte[files.size()][BYTES];
    System.gc();
    long start = System.nanoTime();
    Callable<Integer> reader =
        () -> {
          int done = 0;
          for (int i;
              System.nanoTime() - start < LONGEST_READ.toNanos()
                  && (i = next.getAndIncrement()) < files.size();
              done++) {
            try (InputStream in = new FileInputStream(mount.file(files.get(i).path()).toFile())) {
              in.readNBytes(contents[i], 0, BYTES);
            }
          }
          return done;
        };
    int count = 0;
    try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      for (Future<Integer> done : threads.invokeAll(Collections.nCopies(THREADS, reader))) {
        count += done.get();
      }
    }
    Pass pass = new Pass(count, count * 1e9 / (System.nanoTime() - start));
    for (int i = 0; i < count; i++) {
      Fleet.check(files.get(i), 0, ByteBuffer.wrap(contents[i]));
    }
    return pass;
  }

  private static void goals(String age, List<Result> round) {
    Result ours = round.stream().filter(one -> one.mount().isOurs()).findAny().orElseThrow();
    List<Result> others = round.stream().filter(one -> !one.mount().isOurs()).toList();
    String name = "small, " + age + " mount: ";
    Goal.atLeast(
        name + "cold / best other",
        ours.cold() / others.stream().mapToDouble(Result::cold).max().orElseThrow(),
        10);
    Goal.atLeast(
        name + "again / best other",
        ours.again() / others.stream().mapToDouble(Result::again).max().orElseThrow(),
        2);
    Goal.atMost(name + "ls -lR, s", ours.listSeconds(), 0.5);
  }
}
