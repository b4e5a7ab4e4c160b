package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;
import static io.blockring.benchmarks.installed.Bench.MIB;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.CountedWrites;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/** The rows {@code cold} and {@code save}, whose bytes come from the bucket or go there. */
record BucketRows(Bench bench) {
  private static final int PASSING_SAVES = 1;

  void coldStream() throws Exception {
    List<String> keys = bench.objects("cold-", Rounds.PASSING);
    try (Installation lone = bench.lone(Installation.DISK);
        Probe probe = Probe.start(bench)) {
      List<Process> node = lone.restart("");
      Server.Mount ours = lone.first().mount("");
      OtherMounts others = new OtherMounts(bench.bucket(), lone);
      Server.Mount s3fs = others.s3fs("ro,kernel_cache,parallel_count=8");
      List<Side> sides = new ArrayList<>();
      sides.add(
          new Side(
              "cold, blockring",
              ours.with(node),
              GIB,
              round -> bench.reader().read(ours.directory().resolve(keys.get(round)), GIB)));
      sides.add(
          new Side(
              "cold, s3fs",
              List.of(s3fs.process()),
              GIB,
              round -> bench.reader().read(s3fs.directory().resolve(keys.get(round)), GIB)));
      if (OtherMounts.hasJuicefs()) {
        Server.Mount juicefs =
            others.juicefsWith(keys.stream().collect(Collectors.toMap(key -> key, _ -> GIB)));
        sides.add(
            new Side(
                "cold, juicefs",
                List.of(juicefs.process()),
                GIB,
                round ->
                    CheckedReader.checksum(juicefs.directory().resolve(keys.get(round)), GIB)));
      }
      Path bare = probe.mount();
      sides.add(
          new Side(
              "probe, stream",
              List.of(probe.process()),
              GIB,
              round -> bench.reader().read(bare.resolve(keys.get(round)), GIB)));
      List<Rounds> all = new ArrayList<>(bench.measure(Rounds.PASSING, sides));
      double bareSpeed = all.removeLast().speed();
      System.out.printf(
          Locale.ROOT,
          "the probe's speed / the best other = %.2f%n",
          bareSpeed / fastestOther(all));
      double cheapest = all.stream().skip(1).mapToDouble(Rounds::cpu).min().orElseThrow();
      Goal.atLeast(
          "cold stream, speed / the best other", all.getFirst().speed() / fastestOther(all), 1.2);
      Goal.atMost("cold stream, CPU / the best other", all.getFirst().cpu() / cheapest, 1.4);
    }
  }

  /** The close of the other mounts also waits for the bucket. */
  void save() throws Exception {
    try (Installation lone = bench.lone(Installation.DISK)) {
      lone.first().allowWrites();
      List<Process> node = lone.restart("");
      Server.Mount ours = lone.first().mountWritable();
      OtherMounts others = new OtherMounts(bench.bucket(), lone);
      List<Double> untilStored = new ArrayList<>();
      List<Side> sides = new ArrayList<>();
      sides.add(
          new Side(
              "save, blockring",
              ours.with(node),
              GIB,
              round -> untilStored.add(write(ours, round))));
      sides.add(saving(others.s3fs("parallel_count=16,multipart_size=16")));
      if (OtherMounts.hasJuicefs()) {
        sides.add(saving(others.writableJuicefs()));
      }
      List<Rounds> all = bench.measure(PASSING_SAVES, sides);
      Spread stored =
          new Spread(untilStored.subList(PASSING_SAVES, PASSING_SAVES + Rounds.COUNTED));
      System.out.println(
          "save, blockring, until the bucket has the object and before it is cached: "
              + stored.format("%.2f")
              + " GB/s");
      Goal.atLeast(
          "save, speed until close returns / the best other",
          all.getFirst().speed() / fastestOther(all),
          1);
      Goal.atLeast(
          "save, speed until the bucket has it / the best other",
          stored.median() / fastestOther(all),
          1);
    }
  }

  private Side saving(Server.Mount other) {
    return new Side(
        "save, " + other.name(), List.of(other.process()), GIB, round -> write(other, round));
  }

  private static double fastestOther(List<Rounds> all) {
    return all.stream().skip(1).mapToDouble(Rounds::speed).max().orElseThrow();
  }

  /** Writes 1 GiB in order, 1 MiB at a time. Returns the GB/s until the bucket had all of it. */
  private double write(Server.Mount mount, int round) throws IOException {
    Path file = mount.directory().resolve("saved-" + mount.name() + "-" + round);
    byte[] random = new byte[(int) MIB];
    new SplittableRandom(1).nextBytes(random);
    ByteBuffer piece = ByteBuffer.allocateDirect(random.length).put(random);
    long before = bench.bucket().stored().bytes();
    long start = System.nanoTime();
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long at = 0; at < GIB; ) {
        at += out.write(piece.clear().position((int) (at % MIB)));
      }
    }
    CountedWrites.Stored stored = bench.bucket().stored();
    if (stored.bytes() - before < GIB) {
      throw new IOException(
          file
              + " is closed, but the bucket has only "
              + (stored.bytes() - before)
              + " bytes of it");
    }
    return (double) GIB / (stored.lastNanos() - start);
  }
}
