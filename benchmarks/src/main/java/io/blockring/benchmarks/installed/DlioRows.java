package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The rows of {@code benchmarks/dlio.sh}. {@code docs/design/peers.md} explains their settings. */
record DlioRows(Bench bench) {
  // A smaller batch gives a short epoch enough steps. The computing time for a sample is unchanged.
  private static final String LARGE =
      """
      unet3d_h100 workflow.checkpoint=False reader.batch_size=1 train.computation_time=0.04614
      dataset.num_files_train=16 dataset.record_length_bytes=%d dataset.record_length_bytes_stdev=%d
      """
          .formatted(Bench.scaled(146_600_628), Bench.scaled(68_341_808));
  private static final String SMALL =
      """
      resnet50_h100 framework=pytorch reader.data_loader=pytorch reader.batch_size=25 train.computation_time=0.014
      reader.file_shuffle=seed reader.sample_shuffle=seed dataset.format=npz dataset.num_samples_per_file=1
      dataset.num_subfolders_train=8 dataset.num_files_train=%d
      """
          .formatted(Bench.scaled(3_200));
  private static final String CHECKPOINTS =
      """
      llama_8b_zero3 model.num_layers=%d model.transformer.hidden_size=512 model.transformer.ffn_hidden_size=1792
      model.transformer.vocab_size=%d checkpoint.time_between_checkpoints=1 checkpoint.num_checkpoints_read=0
      checkpoint.num_checkpoints_write=%d
      """
          .formatted(Bench.scaled(16), Bench.scaled(16_032), 1 + Rounds.COUNTED);
  private static final String CHECK_ARCHIVES =
      "\"$DLIO_VENV/bin/python\" -c 'import sys, zipfile;"
          + " assert not any(zipfile.ZipFile(name).testzip() for name in sys.argv[1:])' ";

  private static final String S3FS = SaveRows.S3FS + ",listobjectsv2,enable_noobj_cache";
  private static final String JUICEFS =
      "--buffer-size 1024 --attr-cache 1h --entry-cache 1h --dir-entry-cache 1h --open-cache 1h";

  /**
   * Blockring and its closest peer differ less than three epochs of either do. So these run more.
   */
  private static final int MORE_EPOCHS = 4;

  private static final String SECONDS = "Ending epoch .* completed in";
  private static final String SAMPLES = "\\[Training] Throughput \\S+";
  private static final String UTILIZATION = "\\[Training] Accelerator Utilization \\S+ \\S+";

  /** A folder on the first server, the programs that serve it, and the runs of DLIO in it. */
  private record Place(String name, Path folder, List<Process> programs, List<Dlio.Log> runs) {
    Place(String name, Server.Mount mount, String folder, List<Process> nodes) {
      this(name, mount.inside().resolve(folder), mount.with(nodes), new ArrayList<>());
    }

    Place(Path local) {
      this("the local disk", local, List.of(), new ArrayList<>());
    }

    double first(String figure) {
      return runs.getFirst().after(figure).getFirst();
    }

    Spread later(String figure) {
      return new Spread(runs.stream().flatMap(run -> run.after(figure).stream()).skip(1).toList());
    }
  }

  void largeSamples() throws Exception {
    train("large", LARGE, "s3fs");
  }

  /** Four accelerators have this many readers. A small host's mount lacks windows for all. */
  void manyReaders() throws Exception {
    train("16 readers of large", LARGE + "reader.read_threads=16 ", "s3fs");
  }

  void smallSamples() throws Exception {
    train("small", SMALL, "JuiceFS");
  }

  /** NumPy compares each sample with the CRC-32 in its file, so a wrong byte fails the run. */
  private void train(String name, String workload, String closestPeer) throws Exception {
    try (Installation fleet = bench.fleet();
        Dlio dlio = Dlio.start(fleet);
        AutoCloseable _ = bench.bucket()::forgetFiles) {
      Path source = fleet.folder().resolve("source");
      dlio.run(
          workload
              + "workflow.generate_data=True workflow.train=False dataset.data_folder="
              + source);
      long bytes = bytesIn(source);
      // DLIO lists this empty folder, which a copy of the files would lose.
      Files.writeString(source.resolve("valid/none"), "\n");
      // Our two mounts read different keys, so that the first epoch of each is cold.
      bench.bucket().putFiles(source, "samples/", "copies/");
      List<Process> nodes = fleet.restart("");
      Server server = fleet.first();
      Server.Mount caching = server.mountWith("", "--file-cache-dir=CACHE --file-cache-size=10GiB");
      List<Place> ours =
          List.of(
              new Place("Blockring", server.mount(""), "samples", nodes),
              new Place("Blockring with a file cache", caching, "copies", nodes));
      OtherMounts others = new OtherMounts(bench.bucket(), fleet);
      List<Place> peers =
          List.of(
              new Place("JuiceFS", others.juicefsWithSource(JUICEFS), "", List.of()),
              new Place("s3fs", others.s3fs(S3FS + ",ro"), "samples", List.of()));
      List<Place> places = new ArrayList<>(ours);
      places.addAll(peers);
      places.add(new Place(source));
      Place probe = new Place("the probe", BareSamples.mount(server, source), "", List.of());
      places.add(probe);
      List<Place> compiled = Stream.concat(ours.stream(), Stream.of(probe)).toList();

      List<Side> sides = new ArrayList<>();
      for (Place place : places) {
        String epoch =
            workload + "train.epochs=1 dataset.data_folder=" + place.folder + " train.seed=";
        sides.add(
            new Side(
                name + ", " + place.name,
                place.programs,
                bytes,
                round -> place.runs.add(dlio.run(epoch + round))));
      }
      List<Rounds> costs =
          bench.measure(
              1,
              sides,
              () -> {
                printSecondEpoch(sides.getFirst(), ours.getFirst());
                letCompilersWork(server, compiled, bytes);
              });
      List<Side> close = new ArrayList<>(sides.subList(0, ours.size()));
      close.add(sides.get(places.stream().map(Place::name).toList().indexOf(closestPeer)));
      for (int more = 0; bench.profiler() == null && more < MORE_EPOCHS; more++) {
        for (Side side : close) {
          int round = bench.rounds(1) + more;
          Cost.of(side, () -> side.work().run(round));
        }
      }
      if (bench.profiler() != null) {
        compiled.forEach(place -> place.runs.removeLast()); // The profiler slows that epoch.
      }

      System.out.printf(
          Locale.ROOT,
          "%n| %s samples, %.2f GB | first epoch: s | samples/s | AU | CPU-s/GB"
              + " | later epoch: s (least/median/most) | samples/s | AU | CPU-s/GB | from the bucket |%n|---|%s%n",
          name,
          bytes / 1e9,
          "--:|".repeat(9));
      for (int i = 0; i < places.size(); i++) {
        Place place = places.get(i);
        Rounds cost = costs.get(i);
        System.out.printf(
            Locale.ROOT,
            "| %s | %.2f | %,.1f | %.0f %% | %.2f | %s | %,.1f | %.0f %% | %.2f | %.0f %% |%n",
            place.name,
            place.first(SECONDS),
            place.first(SAMPLES),
            place.first(UTILIZATION),
            cost.first().cpuSecondsPerGigabyte(),
            place.later(SECONDS).format("%.2f"),
            place.later(SAMPLES).median(),
            place.later(UTILIZATION).median(),
            cost.cpu(),
            100 * cost.bucketBytes() / (Rounds.COUNTED * bytes));
      }
      goals("a later epoch of " + name + " samples", SECONDS, ours, peers);
    }
  }

  /** This epoch makes the local copies that the later ones read, so it has figures of its own. */
  private static void printSecondEpoch(Side side, Place place)
      throws IOException, InterruptedException {
    Cost cost = Cost.of(side, () -> side.work().run(0));
    System.out.printf(
        Locale.ROOT,
        "%s, the second epoch: %.2f s, %.2f CPU-s/GB; for each GB the disk wrote %.2f%n",
        side.name(),
        place.runs.removeLast().after(SECONDS).getFirst(),
        cost.cpuSecondsPerGigabyte(),
        cost.perByte(Counts.Kind.DISK_WRITTEN));
  }

  /** A real first epoch is long enough for the compilers, and this one is not. */
  private static void letCompilersWork(Server server, List<Place> places, long bytes)
      throws IOException {
    for (long read = bytes; read < Bench.scaled(Rounds.PASSING * GIB); read += bytes) {
      Cost.dropPageCache();
      for (Place place : places) {
        server.run("find " + place.folder + " -type f | shuf | xargs -P8 -n100 cat >/dev/null");
      }
    }
  }

  void checkpoints() throws Exception {
    try (Installation fleet = bench.fleet();
        Dlio dlio = Dlio.start(fleet);
        Probe probe = Probe.startInside(bench, fleet.first())) {
      probe.run("add-peers");
      List<Process> nodes = SaveRows.startWritable(fleet);
      OtherMounts others = new OtherMounts(bench.bucket(), fleet);
      List<Place> places =
          List.of(
              new Place("Blockring", fleet.first().mountWritable(), "ours", nodes),
              new Place("JuiceFS", others.writableJuicefs(JUICEFS), "theirs", List.of()),
              new Place("s3fs", others.s3fs(S3FS), "theirs", List.of()),
              new Place(fleet.folder().resolve("local")),
              new Place(
                  "the probe",
                  probe.mountWritable().directory(),
                  List.of(probe.process()),
                  new ArrayList<>()));
      String save = CHECKPOINTS + "checkpoint.checkpoint_folder=";
      String seconds = "Finished saving checkpoint .* in";
      Path sample = fleet.folder().resolve("sample");
      dlio.run(save + sample + " checkpoint.num_checkpoints_write=1");
      long bytes = (1 + Rounds.COUNTED) * bytesIn(sample);

      System.out.printf(
          Locale.ROOT,
          "%n| a checkpoint of %.2f GB | first: s | later: s (least/median/most) | CPU-s/GB |%n|---|--:|--:|--:|%n",
          bytesIn(sample) / 1e9);
      for (Place place : places) {
        long before = bench.bucket().storedBytes();
        Side side =
            new Side(
                place.name,
                place.programs,
                bytes,
                _ -> place.runs.add(dlio.run(save + place.folder)));
        Cost cost = Cost.of(side, () -> side.work().run(0));
        long stored = bench.bucket().storedBytes() - before;
        if (!place.programs.isEmpty() && stored < bytes) {
          throw new IOException(place.name + " stored " + stored + " of " + bytes + " bytes");
        }
        System.out.printf(
            Locale.ROOT,
            "| %s | %.2f | %s | %.2f |%n",
            place.name,
            place.first(seconds),
            place.later(seconds).format("%.2f"),
            cost.cpuSecondsPerGigabyte());
      }
      goals("a later checkpoint", seconds, places.subList(0, 1), places.subList(1, 3));
      loadCheckpoints(fleet.servers().getLast(), bytes);
      if (bench.profiler() != null) {
        for (Place place : places) {
          String again = save + place.folder + "/again";
          bench
              .profiler()
              .print(new Side(place.name, place.programs, bytes, _ -> dlio.run(again)), 0);
        }
      }
    }
  }

  /** The bucket keeps no saved bytes, so only files without an uncached block can be checked. */
  private void loadCheckpoints(Server server, long bytes) throws Exception {
    Server.Mount mount = server.mount("");
    long before = bench.bucket().sentBytes();
    List<String> names =
        Programs.run("find", mount.directory() + "/ours", "-type", "f", "-printf", "ours/%P\\n")
            .lines()
            .toList();
    int checked = 0;
    for (String name : names) {
      if (!bench.bucket().hasGeneratedBlock(mount.directory().resolve(name))) {
        server.run(CHECK_ARCHIVES + mount.inside() + "/" + name);
        checked++;
      }
    }
    System.out.printf("%d of %d files were cached whole, and are right%n", checked, names.size());
    Goal.atMost(
        "DLIO, share of the checkpoints' load from the bucket",
        (double) (bench.bucket().sentBytes() - before) / bytes,
        0.01);
  }

  private static long bytesIn(Path folder) throws IOException {
    return Programs.run("find", "" + folder, "-type", "f", "-printf", "%s\\n")
        .lines()
        .mapToLong(Long::parseLong)
        .sum();
  }

  private static void goals(String what, String seconds, List<Place> ours, List<Place> peers) {
    System.out.println();
    for (Place our : ours) {
      for (Place peer : peers) {
        Goal.atMost(
            "DLIO, %s, time of %s / %s".formatted(what, our.name, peer.name),
            our.later(seconds).median() / peer.later(seconds).median(),
            1);
      }
    }
  }
}
