package io.blockring.benchmarks.mount;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One large file, read in turns through each mount. The parts share a cluster. */
final class LargeFileRows implements AutoCloseable {
  /** Has the safetensors format, but a name for which opening it fetches nothing ahead. */
  private static final String KEY = "model.bin";

  private static final String NATIVE = "native";
  private static final Duration YOUNG = Duration.ofSeconds(10);
  private static final int HEADER_BYTES = 1 << 16;
  private static final int TENSORS = 64;
  private static final int WARM_READS = 3;

  private final Path folder;
  private final Path nativeFile;
  private final long bytes;
  private final int rounds;
  private @Nullable WarmCluster cluster;

  LargeFileRows(Path folder, int mib, int rounds) {
    this.folder = folder;
    this.nativeFile = folder.resolve("source").resolve(KEY);
    this.bytes = (long) mib << 20;
    this.rounds = rounds;
  }

  void cold(Path work) throws IOException, InterruptedException {
    try (MountedBy.Group mounts = new MountedBy.Group()) {
      // The nodes' own compilers warm up on a mount that is not the young one.
      MountedBy plain = mounts.add(MountedBy.blockring(work, cluster().node()));
      MountedBy ours = mounts.add(MountedBy.withCopies(work, cluster().node()));
      Instant mounted = Instant.now();
      cluster().mountOthers(work, mounts);
      new Row("", Work.ONE_STREAM).readAndForget(plain);
      Thread.sleep(Duration.between(Instant.now(), mounted.plus(YOUNG)));
      Row young = new Row("cold, mount 10 s old", Work.ONE_STREAM);
      young.readAndForget(ours);
      Row one = new Row("cold", Work.ONE_STREAM);
      Row eight = new Row("cold", Work.EIGHT_STREAMS);
      for (int round = 0; round < rounds; round++) {
        for (MountedBy mount : mounts.inRound(round)) {
          eight.readAndForget(mount);
          one.readAndForget(mount);
        }
      }
      List.of(young, one, eight).forEach(Row::print);
      Goal.atLeast(
          young.name + " / best other",
          young.speed(ours.name()).median() / one.bestOtherSpeed(),
          2);
      for (MountedBy mount : List.of(ours, plain)) {
        one.speedGoal(mount, 2);
        eight.speedGoal(mount, 2);
        one.cpuGoal(mount, 0.5);
        Goal.atMost(mount.name() + ": peak RSS, MiB", mount.peakRssMib(), 250);
      }
    }
  }

  void model(Path work) throws IOException, InterruptedException {
    Programs.run("python3", "-c", "import safetensors.numpy");
    try (MountedBy.Group mounts = new MountedBy.Group()) {
      MountedBy ours = mounts.add(MountedBy.withCopies(work, cluster().node()));
      cluster().mountOthers(work, mounts);
      Row first = new Row("first", Work.LOAD_FILE);
      Row second = new Row("second", Work.LOAD_FILE);
      for (int round = 0; round < rounds; round++) {
        for (MountedBy mount : mounts.inRound(round)) {
          first.read(mount);
          if (mount.isOurs()) {
            Work.ONE_STREAM.run(nativeFile);
            second.read(mount);
            second.readNative();
          }
          mount.forget(KEY);
        }
      }
      List.of(first, second).forEach(Row::print);
      first.speedGoal(ours, 2);
      second.speedGoal(ours, 0.9);
    }
  }

  void complete(Path work) throws IOException, InterruptedException {
    try (MountedBy ours = MountedBy.withCopies(work, cluster().node())) {
      Programs.run("cmp", "" + nativeFile, "" + ours.file(KEY));
      ours.awaitCopy(KEY);
      Programs.run("cmp", "" + nativeFile, "" + ours.file(KEY));
      for (Work kind : List.of(Work.ONE_STREAM, Work.MMAP, Work.RANDOM_4K)) {
        Row dropped = new Row("complete, page cache dropped", kind);
        Row warm = new Row("complete, warm", kind);
        List<Row> rows = kind == Work.RANDOM_4K ? List.of(warm) : List.of(dropped, warm);
        for (int round = 0; round < rounds; round++) {
          if (rows.contains(dropped)) {
            ours.dropPages(KEY);
            dropped.read(ours);
            MountedBy.dropPages(nativeFile);
            dropped.readNative();
          }
          for (int again = 0; again < WARM_READS; again++) {
            warm.read(ours);
            warm.readNative();
          }
        }
        for (Row row : rows) {
          row.print();
          row.speedGoal(ours, kind == Work.RANDOM_4K ? 0.85 : 0.9);
          row.cpuGoal(ours, 2);
        }
      }
    }
  }

  private WarmCluster cluster() throws IOException, InterruptedException {
    if (cluster == null) {
      Path source = Files.createDirectories(folder.resolve("source"));
      writeModel();
      cluster = new WarmCluster(folder, source, List.of());
    }
    return cluster;
  }

  private void writeModel() throws IOException {
    long tensor = (bytes - HEADER_BYTES) / TENSORS;
    StringJoiner json = new StringJoiner(",", "{", "}");
    for (int i = 0; i < TENSORS; i++) {
      json.add(
          "\"t%d\":{\"dtype\":\"U8\",\"shape\":[%d],\"data_offsets\":[%d,%d]}"
              .formatted(i, tensor, i * tensor, (i + 1) * tensor));
    }
    ByteBuffer chunk = ByteBuffer.allocate(1 << 20).order(ByteOrder.LITTLE_ENDIAN);
    SampleFile content = SampleFile.ofBytes(KEY, bytes, 1);
    try (OutputStream out = Files.newOutputStream(nativeFile)) {
      for (long at = 0; at < bytes; at += chunk.capacity()) {
        content.read(at, chunk.clear());
        if (at == 0) {
          String padded = json + " ".repeat(HEADER_BYTES - Long.BYTES - json.length());
          chunk.clear().putLong(padded.length()).put(padded.getBytes(StandardCharsets.US_ASCII));
        }
        out.write(chunk.array());
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** One kind of work, and what it cost on each mount. CPU is the reader's and the mount's. */
  private final class Row {
    private final String name;
    private final Work work;
    private final Map<String, List<Work.Cost>> costs = new LinkedHashMap<>();

    Row(String state, Work work) {
      this.name = work.label() + ", " + state;
      this.work = work;
    }

    void read(MountedBy mount) throws IOException, InterruptedException {
      double before = mount.cpuSeconds();
      Work.Cost reader = work.run(mount.file(KEY));
      mount.awaitCopy(KEY);
      of(mount.name())
          .add(new Work.Cost(reader.seconds(), reader.cpuSeconds() + mount.cpuSeconds() - before));
    }

    void readAndForget(MountedBy mount) throws IOException, InterruptedException {
      read(mount);
      mount.forget(KEY);
    }

    void readNative() throws IOException {
      of(NATIVE).add(work.run(nativeFile));
    }

    void print() {
      System.out.println(name + " (least/median/most)");
      for (String mount : costs.keySet()) {
        System.out.printf(
            "  %-22s %18s MB/s %18s CPU-s/GB%n",
            mount, speed(mount).format("%.0f"), cpu(mount).format("%.2f"));
      }
    }

    void speedGoal(MountedBy ours, double least) {
      Goal.atLeast(goal(ours, "speed"), speed(ours.name()).median() / bestOtherSpeed(), least);
    }

    void cpuGoal(MountedBy ours, double most) {
      double best = others().mapToDouble(other -> cpu(other).median()).min().orElseThrow();
      Goal.atMost(goal(ours, "CPU"), cpu(ours.name()).median() / best, most);
    }

    double bestOtherSpeed() {
      return others().mapToDouble(other -> speed(other).median()).max().orElseThrow();
    }

    Spread speed(String mount) {
      return new Spread(of(mount).stream().map(cost -> bytes / 1e6 / cost.seconds()).toList());
    }

    private Spread cpu(String mount) {
      return new Spread(of(mount).stream().map(cost -> cost.cpuSeconds() * 1e9 / bytes).toList());
    }

    private String goal(MountedBy ours, String figure) {
      return "%s: %s: %s / %s"
          .formatted(ours.name(), name, figure, costs.containsKey(NATIVE) ? NATIVE : "best other");
    }

    private Stream<String> others() {
      return costs.keySet().stream().filter(mount -> !mount.startsWith("blockring"));
    }

    private List<Work.Cost> of(String mount) {
      return costs.computeIfAbsent(mount, _ -> new ArrayList<>());
    }
  }
}
