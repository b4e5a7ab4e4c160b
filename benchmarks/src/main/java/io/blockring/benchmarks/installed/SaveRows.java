package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;
import static io.blockring.benchmarks.installed.Bench.MIB;

import io.blockring.benchmarks.Goal;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;

/**
 * The rows {@code save}, {@code save-tls} and {@code save-small}. Every mount's close waits for the
 * bucket.
 */
record SaveRows(Bench bench) {
  static final String S3FS = "parallel_count=16,multipart_size=16";

  /** A save fills the page cache twice, and the host takes freed memory back meanwhile. */
  private static final long TOUCHED_BYTES = 5 * GIB;

  /**
   * So many folders pass at once between the first round and the counted ones, for the compilers.
   */
  private static final int PASSING_FOLDERS = 16;

  private static final int SMALL_FILES = 300;
  private static final int SMALL_BYTES = 10_000;

  void oneNode() throws Exception {
    try (Installation lone = bench.lone(Installation.DISK);
        Probe probe = Probe.start(bench)) {
      List<Process> node = startWritable(lone);
      Server.Mount ours = lone.first().mountWritable();
      OtherMounts others = new OtherMounts(bench.bucket(), lone);
      List<Rounds> saves =
          bench.measure(
              Rounds.PASSING,
              List.of(
                  saving("save", ours, node),
                  saving("save", others.writableJuicefs(), List.of()),
                  saving("save", probe.mountWritable(), List.of())));
      System.out.printf(
          Locale.ROOT,
          "the probe's speed / JuiceFS = %.2f%n",
          saves.getLast().speed() / saves.get(1).speed());
      compare("save", saves.subList(0, 2), 1, 1.6);
      load(
          "save",
          ours,
          "save-" + Rounds.PASSING,
          "save-" + (Rounds.PASSING + 1),
          "save-" + (Rounds.PASSING + 2));

      Server.Mount s3fs = others.s3fs(S3FS);
      List<Rounds> renames =
          bench.measure(
              1, List.of(renaming(ours, node, "save-0"), renaming(s3fs, List.of(), "save-1")));
      Goal.atMost(
          "rename, time / s3fs", renames.getLast().speed() / renames.getFirst().speed(), 1.2);
    }
  }

  void threeNodes() throws Exception {
    try (Installation fleet = bench.fleet();
        Probe probe = Probe.start(bench, fleet.first())) {
      List<Process> nodes = startWritable(fleet);
      Server.Mount mount = fleet.first().mountWritable();
      List<Rounds> all =
          bench.measure(
              Rounds.PASSING,
              List.of(
                  saving("save-tls", mount, nodes),
                  probe.side("fill", GIB),
                  probe.side("save", GIB)));
      Rounds ours = all.getFirst();
      Goal.atMost(
          "save-tls, CPU in transfers",
          ours.cpu() / all.stream().skip(1).mapToDouble(Rounds::cpu).sum(),
          3.3);
      Goal.atMost("save-tls, bytes written to files for each byte", ours.fileWritesPerByte(), 2.1);
      Goal.atMost("save-tls, heap for each byte", ours.perByte(Counts.Kind.HEAP), 0.05);

      Server.Mount other = fleet.servers().getLast().mount("");
      load(
          "save-tls",
          other,
          "save-tls-" + Rounds.PASSING,
          "save-tls-" + (Rounds.PASSING + 1),
          "save-tls-" + (Rounds.PASSING + 2));
      write(mount.directory().resolve("unfinished"));
      Files.move(mount.directory().resolve("unfinished"), mount.directory().resolve("finished"));
      load("save-tls, right after a rename", other, "finished");
    }
  }

  void smallFiles() throws Exception {
    try (Installation lone = bench.lone(Installation.DISK)) {
      List<Process> node = startWritable(lone);
      Server.Mount ours = lone.first().mountWritable();
      OtherMounts others = new OtherMounts(bench.bucket(), lone);
      Path source = Files.createDirectory(lone.folder().resolve("small"));
      for (int i = 0; i < SMALL_FILES; i++) {
        Files.write(source.resolve("f" + i), new byte[SMALL_BYTES]);
      }
      String copy = "cp -r " + source;
      List<Rounds> copies =
          measureSmall(
              running(copy, ours, node), running(copy, others.writableJuicefs(), List.of()));
      compare("cp -r", copies, 0.7, 3);
      Goal.atMost(
          "cp -r, requests for each file", copies.getFirst().requestsPerFile(SMALL_BYTES), 1.1);

      Server.Mount s3fs = others.s3fs(S3FS);
      for (int round = 0; round < bench.rounds(2); round++) {
        Files.createDirectory(s3fs.directory().resolve("s3fs-" + round));
        bench.bucket().put("s3fs-" + round + "/f", SMALL_FILES, SMALL_BYTES);
      }
      List<Rounds> removals =
          measureSmall(running("rm -r", ours, node), running("rm -r", s3fs, List.of()));
      Goal.atLeast(
          "rm -r, speed / s3fs", removals.getFirst().speed() / removals.getLast().speed(), 1);
      Goal.atMost(
          "rm -r, requests for each file", removals.getFirst().requestsPerFile(SMALL_BYTES), 1.1);
    }
  }

  static List<Process> startWritable(Installation installation)
      throws IOException, InterruptedException {
    for (Server server : installation.servers()) {
      server.allowWrites();
    }
    return installation.restart("");
  }

  private List<Rounds> measureSmall(Side ours, Side other)
      throws IOException, InterruptedException {
    List<Rounds> both = bench.measure(2, List.of(ours, other));
    both.forEach(rounds -> rounds.printPerFile(SMALL_BYTES));
    return both;
  }

  private static void compare(String work, List<Rounds> both, double minSpeed, double maxCpu) {
    Goal.atLeast(
        work + ", speed / JuiceFS", both.getFirst().speed() / both.getLast().speed(), minSpeed);
    Goal.atMost(work + ", CPU / JuiceFS", both.getFirst().cpu() / both.getLast().cpu(), maxCpu);
  }

  /** Reads saved files, checks their bytes, and prints how much of them was not cached. */
  private void load(String work, Server.Mount mount, String... names) throws IOException {
    long before = bench.bucket().sentBytes();
    for (String name : names) {
      bench.reader().read(mount.directory().resolve(name), GIB);
    }
    Goal.atMost(
        work + ", share of a load from the bucket",
        (double) (bench.bucket().sentBytes() - before) / GIB / names.length,
        0.01);
  }

  private Side saving(String row, Server.Mount mount, List<Process> nodes) {
    return new Side(
        row + ", " + mount.name(),
        mount.with(nodes),
        GIB,
        TOUCHED_BYTES,
        round -> write(mount.directory().resolve(row + "-" + round)));
  }

  private static Side renaming(Server.Mount mount, List<Process> nodes, String name) {
    return new Side(
        "rename, " + mount.name(),
        mount.with(nodes),
        GIB,
        round ->
            Files.move(
                mount.directory().resolve(name + "x".repeat(round)),
                mount.directory().resolve(name + "x".repeat(round + 1)),
                StandardCopyOption.ATOMIC_MOVE));
  }

  /** Runs a command whose last word is the round's folder. */
  private static Side running(String command, Server.Mount mount, List<Process> nodes) {
    return new Side(
        command.substring(0, 5) + ", " + mount.name(),
        mount.with(nodes),
        (long) SMALL_FILES * SMALL_BYTES,
        round -> {
          String words = command + " " + mount.directory().resolve(mount.name() + "-" + round);
          if (round != 1) {
            Programs.run(words.split(" "));
          } else if (!nodes.isEmpty()) {
            Together.run(
                Thread.ofPlatform(),
                PASSING_FOLDERS,
                thread -> Programs.run((words + "-" + thread).split(" ")));
          }
        });
  }

  /** Writes 1 GiB of the bucket's content in order, 1 MiB at a time, and syncs it. */
  private void write(Path file) throws IOException {
    ByteBuffer content = bench.bucket().contentTwice();
    long before = bench.bucket().storedBytes();
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long at = 0; at < GIB; ) {
        at += out.write(content.slice((int) (at % (content.limit() / 2)), (int) (MIB - at % MIB)));
      }
      out.force(true);
    }
    long stored = bench.bucket().storedBytes() - before;
    if (stored < GIB) {
      throw new IOException(
          file + " is closed, but the bucket has only " + stored + " bytes of it");
    }
  }
}
