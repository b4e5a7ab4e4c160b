package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.BareWork.PASSING_FILES;
import static io.blockring.benchmarks.installed.BareWork.SMALL_BYTES;

import io.blockring.benchmarks.Goal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The row {@code cold-small}: small files that no cache has seen, through a mount of one node and
 * in a warm-up of three. Each round has folders of its own, which no reader lists.
 */
record ColdSmallRow(Bench bench) {
  private static final int FOLDER_FILES = 500;
  private static final int READ_FILES = 1_500;

  /** A warm-up's time includes the start of its command, so its rounds are larger. */
  private static final int WARMED_FILES = 6_000;

  /**
   * The rest of 4 GiB passes before the rounds, and faster. JuiceFS has no compiler to wait for.
   */
  private static final int PASSING = 1;

  private static final int PASSING_THREADS = 128;

  /**
   * A node lists a folder up to three times after its last reader, 24 seconds apart. The passing
   * files have 25 times the folders of a round, so their listings must not count for one.
   */
  private static final Duration LAST_LISTINGS = Duration.ofSeconds(75);

  void run() throws Exception {
    Rounds juicefs = throughMount();
    warmUp(juicefs);
  }

  /** Returns the rounds of JuiceFS. */
  private Rounds throughMount() throws Exception {
    List<String> passing = put("cold-read/passing", PASSING_FILES - READ_FILES);
    List<List<String>> keys = putRounds("cold-read/", READ_FILES);
    Map<String, Long> sizes =
        keys.stream()
            .flatMap(List::stream)
            .collect(Collectors.toMap(key -> key, _ -> (long) SMALL_BYTES));
    try (Installation lone = bench.lone(Installation.DISK)) {
      List<Process> node = lone.restart("");
      Server.Mount mount = lone.first().mount("");
      Server.Mount juicefs = new OtherMounts(bench.bucket(), lone).juicefsWith(sizes);
      bench.reader().readAll(mount.directory(), passing, SMALL_BYTES, PASSING_THREADS);
      Thread.sleep(LAST_LISTINGS);
      List<Rounds> both =
          compare(reading(mount, node, keys), reading(juicefs, List.of(), keys), 1.5);
      Goal.atLeast(
          "cold-small, blockring, speed / JuiceFS",
          both.getFirst().speed() / both.getLast().speed(),
          0.9);
      return both.getLast();
    }
  }

  private Side reading(Server.Mount mount, List<Process> nodes, List<List<String>> keys) {
    return new Side(
        "cold-small, " + mount.name(),
        mount.with(nodes),
        (long) READ_FILES * SMALL_BYTES,
        round -> bench.reader().readAll(mount.directory(), keys.get(round), SMALL_BYTES));
  }

  private void warmUp(Rounds juicefs) throws Exception {
    put("cold-warmed/passing", PASSING_FILES - WARMED_FILES);
    putRounds("cold-warmed/", WARMED_FILES);
    try (Installation fleet = bench.fleet();
        Probe probe = Probe.start(bench)) {
      List<Process> nodes = fleet.restart("");
      // The probe mostly waits for the bucket, so both let their files pass at once.
      Together.run(
          Thread.ofPlatform(),
          2,
          thread -> {
            if (thread == 0) {
              fleet.warm("cold-warmed/passing");
            } else {
              probe.run("pass-small");
            }
          });
      Side ours =
          new Side(
              "cold-small, warm-up",
              nodes,
              (long) WARMED_FILES * SMALL_BYTES,
              round -> fleet.warm("cold-warmed/" + round));
      Side bare = probe.side("small", (long) BareWork.SMALL_FILES * SMALL_BYTES);
      Rounds warmed = compare(ours, bare, 3).getFirst();
      Goal.atLeast("cold-small, warm-up, speed / JuiceFS", warmed.speed() / juicefs.speed(), 2);
    }
  }

  /** Measures both sides, and prints the goals for CPU and requests. */
  private List<Rounds> compare(Side ours, Side other, double maxCpuRatio)
      throws IOException, InterruptedException {
    List<Rounds> both = bench.measure(PASSING, List.of(ours, other));
    both.forEach(rounds -> rounds.printPerFile(SMALL_BYTES));
    Goal.atMost(
        ours.name() + ", CPU for a file / " + other.name(),
        both.getFirst().cpu() / both.getLast().cpu(),
        maxCpuRatio);
    Goal.atMost(
        ours.name() + ", requests for each file",
        both.getFirst().requestsPerFile(SMALL_BYTES),
        1.05);
    return both;
  }

  private List<List<String>> putRounds(String prefix, int files) {
    return IntStream.range(0, bench.rounds(PASSING))
        .mapToObj(round -> put(prefix + round, files))
        .toList();
  }

  /** Adds a tree of files, and returns their keys shuffled. */
  private List<String> put(String tree, int files) {
    List<String> keys = new ArrayList<>();
    for (int folder = 0; folder < files / FOLDER_FILES; folder++) {
      keys.addAll(bench.bucket().put(tree + "/d" + folder + "/f", FOLDER_FILES, SMALL_BYTES));
    }
    Collections.shuffle(keys, new SplittableRandom(1));
    return keys;
  }
}
