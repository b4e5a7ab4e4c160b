package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.MountedDirectory.Ended;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.SampleFile;
import io.blockring.demo.SampleFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Files of a cluster as a directory: programs that know nothing of it read right bytes, change
 * nothing, and read on when the node they came by dies.
 */
@Order(1) // It is long, so it should not be the last one running.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MountIT {
  private static final int AFTER_THE_OTHERS = Order.DEFAULT + 1;
  private static final boolean IS_LONG = Boolean.getBoolean("long");
  private static final SampleFiles SAMPLES = new SampleFiles(5, IS_LONG ? 0.02 : 0.002);
  private static final SampleFile BIG =
      SampleFile.ofBytes("big.bin", ((IS_LONG ? 72L : 12L) << 20) + 4_321, 6);
  private static final SampleFile LIVE = SampleFile.ofBytes("live.bin", (6 << 20) + 77, 7);
  private static final SampleFile WEIGHTS = SampleFile.ofBytes("sd/weights.bin", (9 << 20) + 5, 9);
  private static final SampleFile UNREAD = SampleFile.ofBytes("never/read.bin", 1 << 20, 10);
  private static final Duration WITHIN = Duration.ofSeconds(60);

  /** With {@code always}, a walk through a tree asks the bucket for each file. */
  private static final Duration WALK = Duration.ofMinutes(4);

  private static final String READ_TENSORS =
      """
      import sys, mmap
      import numpy
      from safetensors.numpy import load_file
      for path in sys.argv[1:]:
          tensors = load_file(path)
          mapped = numpy.memmap(path, dtype=numpy.uint8, mode="r")
          with open(path, "rb") as file:
              same = bytes(mapped) == file.read()
          print(len(tensors), sum(tensor.size for tensor in tensors.values()), same)
      """;

  private static final String LOCK =
      """
      import fcntl, sys
      with open(sys.argv[1], "rb") as file:
          fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
          fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
          fcntl.lockf(file, fcntl.LOCK_UN)
      print("locked")
      """;

  private static final String DEAD_MOUNT =
      "mount -i -t fuse.blockring -o fd=3,rootmode=40000,user_id=0,group_id=0 blockring:/ $0 3<>/dev/fuse";

  private static final String READ_AS =
      """
      import os, sys
      os.chdir(sys.argv[3])
      os.setgroups([])
      os.setgid(int(sys.argv[2]))
      os.setuid(int(sys.argv[1]))
      open("model_index.json", "rb").read()
      print("read")
      """;

  @TempDir private static Path home;
  private static Stage stage;
  private static MountedDirectory mounted;

  /** Has a file cache. The last tests share it: see {@link #secondMount}. */
  private static @Nullable MountedDirectory second;

  @BeforeAll
  static void start() throws Exception {
    MountedDirectory.assumePermitted();
    List<SampleFile> files = new ArrayList<>(SAMPLES.all());
    files.addAll(List.of(BIG, LIVE, WEIGHTS, UNREAD));
    stage =
        Stage.open(
            home,
            files,
            plan ->
                plan.withVolume(
                    Stage.VOLUME,
                    Objects.requireNonNull(plan.volumes().get(Stage.VOLUME))
                        .with("freshness", "always")),
            1,
            1);
    mounted =
        MountedDirectory.mount(
            "/models",
            directory("models"),
            stage.node(1),
            "--read-ahead=4MiB",
            "--allow-other",
            "--uid=1234",
            "--gid=2345",
            "--mode=0440");
  }

  @AfterAll
  static void stop() throws Exception {
    try (Stage _ = stage;
        MountedDirectory _ = mounted;
        MountedDirectory _ = second) {
      MountedDirectory.run("umount", "-l", "" + home.resolve("disk"));
    }
  }

  /** Mounts all volumes in place of a dead mount, with a file cache on a small disk. */
  private static MountedDirectory secondMount() throws Exception {
    if (second == null) {
      Path directory = directory("second");
      String disk = directory("disk").toString();
      assertThat(MountedDirectory.run("sh", "-c", DEAD_MOUNT, "" + directory).status()).isZero();
      assertThat(
              MountedDirectory.run("mount", "-t", "tmpfs", "-o", "size=80m", "disk", disk).status())
          .isZero();
      second =
          MountedDirectory.mount(
              "/", directory, stage.node(1), "--file-cache-dir=" + disk, "--file-cache-size=1GiB");
    }
    return second;
  }

  @Test
  void find_and_cp_and_sha256sum_see_every_file_as_it_is() throws Exception {
    Ended found = MountedDirectory.run("find", mounted.path("").toString(), "-type", "f");
    assertThat(found.output().lines()).hasSize(SAMPLES.all().size() + 4);
    Path copy = home.resolve("copy");
    for (String top : List.of("sd", "datasets")) {
      Ended copied =
          MountedDirectory.run(WALK, "cp", "-r", mounted.path(top).toString(), copyOf(copy, top));
      assertThat(copied.status()).as(copied.output()).isZero();
    }
    StringBuilder sums = new StringBuilder();
    for (SampleFile file : SAMPLES.all()) {
      byte[] bytes = Files.readAllBytes(copy.resolve(file.path()));
      assertThat(bytes).as(file.path()).hasSize((int) file.size());
      assertThat(file.firstDifference(0, ByteBuffer.wrap(bytes))).as(file.path()).isEqualTo(-1);
      sums.append(sha256(file)).append("  ").append(mounted.path(file.path())).append('\n');
    }
    Path list = Files.writeString(home.resolve("SHA256SUMS"), sums);
    Ended checked = MountedDirectory.run(WALK, "sha256sum", "--quiet", "-c", list.toString());
    assertThat(checked.status()).as(checked.output()).isZero();
  }

  /** Above this threshold the kernel reads page by page. Each reader that hangs has four reads. */
  @Test
  void the_kernel_reads_ahead_while_ninety_readers_hang() throws Exception {
    String script =
        "mount -t fusectl control $0 || exit 72; cat $0/$(mountpoint -d $1 | cut -d: -f2)/congestion_threshold; umount -l $0";

    Ended threshold =
        MountedDirectory.run("sh", "-c", script, "" + directory("control"), "" + mounted.path(""));

    assumeTrue(threshold.status() != 72, "this machine does not show its FUSE connections");
    assertThat(Integer.parseInt(threshold.output().strip())).isGreaterThan(90 * 4);
  }

  @Test
  void a_csi_volume_outlives_the_plugin_and_the_whole_mount() throws Exception {
    try (Kubelet kubelet = new Kubelet(directory("k1"))) {
      assertThatThrownBy(() -> kubelet.publish("a", "/")).hasMessageContaining("is absent");
      Path inside;
      try (var _ = MountedDirectory.mount("/", kubelet.host(), stage.node(1))) {
        kubelet.publish("a", "/models/sd");
        kubelet.publish("dead", "/models/sd");
        inside = kubelet.startContainer("a");
        assertThatThrownBy(() -> Files.createFile(inside.resolve("x")))
            .hasMessageContaining("Read-only");
        kubelet.killAndRestartPlugin();
        kubelet.publish("a", "/models/sd");
        assertThat(Files.readString(Path.of("/proc/self/mounts")))
            .containsOnlyOnce("" + kubelet.volume("a"));
        assertThat(inside.resolve("model_index.json")).isNotEmptyFile();
      }
      Path weights = inside.resolve("weights.bin");
      assertThatThrownBy(() -> Files.readAllBytes(weights)).hasMessageContaining("not connected");
      kubelet.unpublish("dead");
      kubelet.shell(DEAD_MOUNT.replace("$0", "$0/host"));
      assertThatThrownBy(() -> kubelet.publish("b", "/")).hasMessageContaining("is dead");

      kubelet.shell("mount --bind --make-private '" + mounted.path("") + "' $0/host");
      Await.until("the container reads again", WITHIN, () -> Files.exists(weights) ? null : "dead");
      assertThat(weights).hasSameBinaryContentAs(mounted.path(WEIGHTS.path()));
      csiRefusesWrongPaths(kubelet);
      kubelet.unpublish("a");
      kubelet.unpublish("a");
      assertThat(kubelet.volume("a")).doesNotExist();
      assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain(home + "/k1/pods/");
    }
  }

  @Test
  @Tag("long")
  void a_csi_volume_is_repaired_after_a_look_at_its_parent_through_the_dead_mount()
      throws Exception {
    try (Kubelet kubelet = new Kubelet(directory("k3"))) {
      try (var _ = MountedDirectory.mount("/", kubelet.host(), stage.node(1), "--freshness=0s")) {
        kubelet.publish("above", "/");
        kubelet.publish("a", "/models/sd");
      }
      Await.until(
          "the kernel has dropped the parent",
          WITHIN,
          () -> Files.exists(kubelet.volume("above").resolve("models")) ? "it knows it" : null);

      try (var _ = MountedDirectory.mount("/", kubelet.host(), stage.node(1))) {
        Path weights = kubelet.volume("a").resolve("weights.bin");
        Await.until("the volume is repaired", WITHIN, () -> Files.exists(weights) ? null : "dead");
      }
    }
  }

  @Test
  @Tag("long")
  void the_plugin_starts_while_the_mount_hangs_and_a_crowd_of_pods_waits_for_it() throws Exception {
    try (Kubelet kubelet = new Kubelet(directory("k4"));
        var host = MountedDirectory.mount("/", kubelet.host(), stage.node(1), "--freshness=0s")) {
      kubelet.publish("old", "/models/sd");
      long daemon = host.daemon().pid();
      kubelet.shell("kill -STOP " + daemon);
      kubelet.killAndRestartPlugin();
      kubelet.unpublish("old");
      kubelet.shell("kill -CONT " + daemon);

      List<String> pods = IntStream.range(0, 110).mapToObj(pod -> "pod-" + pod).toList();
      BoundedThreads.forEach(pods.size(), pods, pod -> kubelet.publish(pod, "/models/sd"));
    }
  }

  private static void csiRefusesWrongPaths(Kubelet kubelet) throws Exception {
    // Another file system covers a folder, and brings a link.
    kubelet.shell("mount -t tmpfs other $0/host/datasets && ln -s / $0/host/datasets/link");
    Map.of(
            "",
            "must be an absolute path",
            "/models/../..",
            "must be without . and ..",
            "/models2",
            "this host mounts only /models",
            "/models/typo",
            "has no folder /models/typo",
            "/models/big.bin",
            "must be a folder",
            "/models/datasets",
            "does not serve",
            "/models/datasets/link/etc",
            "no link on its way")
        .forEach((path, why) ->
            assertThatThrownBy(() -> kubelet.publish("b", path)).hasMessageContaining(why));
    assertThatThrownBy(() -> kubelet.publish("a", "/models"))
        .hasMessageContaining("ALREADY_EXISTS");
  }

  @Test
  @Tag("long")
  void csi_sanity_passes() throws Exception {
    String program = System.getenv().getOrDefault("CSI_SANITY", "");
    assumeTrue(!program.isEmpty(), "CSI_SANITY does not name the program csi-sanity; see .ci/run");
    try (Kubelet kubelet = new Kubelet(directory("k2"))) {
      kubelet.shell("mount --bind --make-private '" + mounted.path("") + "' $0/host");
      Ended ended = CsiSanity.run(program, kubelet.socket(), directory("k2"), "/models/sd");
      assertThat(ended.output()).contains("SUCCESS! -- 11 Passed | 0 Failed");
    }
  }

  @Test
  void safetensors_loads_and_maps_every_tensor() throws Exception {
    boolean hasLibraries =
        MountedDirectory.run("python3", "-c", "import numpy, safetensors.numpy").status() == 0;
    if (!hasLibraries) {
      System.out.println("SKIPPED: python3 with the packages safetensors and numpy is missing");
    }
    assumeTrue(hasLibraries, "python3 with the packages safetensors and numpy is missing");
    Ended read =
        MountedDirectory.run(
            "python3",
            "-c",
            READ_TENSORS,
            mounted.path("sd/unet/diffusion_pytorch_model.safetensors").toString(),
            mounted.path("sd/text_encoder/model.safetensors").toString());
    assertThat(read.status()).as(read.output()).isZero();
    assertThat(read.output()).matches("(?s)686 \\d+ True\\n196 \\d+ True");
  }

  @Test
  void every_change_is_refused_because_the_file_system_is_read_only() throws Exception {
    String file = mounted.path("sd/model_index.json").toString();
    String absent = mounted.path("new").toString();
    List<List<String>> changes =
        List.of(
            List.of("touch", absent),
            List.of("touch", file),
            List.of("mkdir", absent),
            List.of("rm", file),
            List.of("rmdir", mounted.path("sd").toString()),
            List.of("mv", file, absent),
            List.of("chmod", "600", file),
            List.of("chown", "1:1", file),
            List.of("truncate", "-s", "1", file),
            List.of("ln", file, absent),
            List.of("ln", "-s", file, absent),
            List.of("mkfifo", absent),
            List.of("dd", "if=/dev/null", "of=" + file, "conv=notrunc"));
    for (List<String> change : changes) {
      Ended ended = MountedDirectory.run(change.toArray(String[]::new));
      assertThat(ended.output()).as("%s", change).contains("Read-only file system");
      assertThat(ended.status()).as("%s", change).isNotZero();
    }
    assertThatThrownBy(() -> Files.setAttribute(Path.of(file), "user:mine", new byte[] {1}))
        .isInstanceOf(FileSystemException.class)
        .hasMessageContaining("Read-only file system");
    assertThat(Files.exists(mounted.path("new"))).isFalse();
  }

  @Test
  void locks_are_granted() throws Exception {
    Ended locked =
        MountedDirectory.run("python3", "-c", LOCK, mounted.path("sd/model_index.json").toString());
    assertThat(locked.output()).isEqualTo("locked");
    assertThat(locked.status()).isZero();
  }

  @Test
  void who_has_a_file_open_keeps_its_version_and_who_opens_it_gets_the_new_one() throws Exception {
    Path path = mounted.path(LIVE.path());
    try (FileChannel old = FileChannel.open(path)) {
      MappedByteBuffer map = old.map(FileChannel.MapMode.READ_ONLY, 0, LIVE.size());
      // Read before each use of a map. A page fault holds up a garbage collection, which stops the
      // bucket in this JVM: a fault that needs the bucket would never end.
      old.read(ByteBuffer.allocate(4096), 0);
      // The map has seen one page of the first version.
      assertThat(LIVE.firstDifference(0, map.slice(0, 4096))).isEqualTo(-1);
      SampleFile next = LIVE.withVersion(2);
      stage.bucket().put(LIVE.path(), next);
      mounted.killDaemon();

      try (FileChannel fresh = FileChannel.open(path)) {
        MappedByteBuffer newMap = fresh.map(FileChannel.MapMode.READ_ONLY, 0, LIVE.size());
        assertThat(next.firstDifference(0, read(fresh))).as("the new handle").isEqualTo(-1);
        assertThat(next.firstDifference(0, newMap)).as("the new map").isEqualTo(-1);
      }
      assertThat(LIVE.firstDifference(0, map.slice(0, 4096))).as("the old map").isEqualTo(-1);
      assertOldBytesOrAnError(old);
      assertThat(next.firstDifference(0, ByteBuffer.wrap(Files.readAllBytes(path)))).isEqualTo(-1);
    }
  }

  /** What was read of the old version may be all that anyone still has of it. */
  private static void assertOldBytesOrAnError(FileChannel old) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(256 * 1024);
    for (long at = 0; at < LIVE.size(); at += chunk.capacity()) {
      chunk.clear();
      try {
        old.read(chunk, at);
      } catch (IOException e) {
        assertThat(e).hasMessageMatching("Stale file handle|Input/output error");
        continue;
      }
      assertThat(LIVE.firstDifference(at, chunk.flip())).as("old handle at " + at).isEqualTo(-1);
    }
  }

  @Test
  void a_deleted_file_is_gone_and_a_new_one_is_there() throws Exception {
    SampleFile file = SampleFile.ofBytes("short/lived.bin", 10_000, 8);
    stage.bucket().put(file.path(), file);
    Path path = mounted.path(file.path());
    Await.until("the file is seen", WITHIN, () -> Files.exists(path) ? null : "not there");
    assertThat(Files.readAllBytes(path)).hasSize(10_000);
    stage.bucket().delete(file.path());
    assertThatThrownBy(() -> Files.readAllBytes(path)).isInstanceOf(FileSystemException.class);
  }

  @Test
  @Order(AFTER_THE_OTHERS)
  @Tag("long")
  void reading_goes_on_without_an_error_when_the_local_node_is_killed() throws Exception {
    LocalNode local = stage.node(1);
    try {
      try (FileChannel file = FileChannel.open(mounted.path(BIG.path()))) {
        ByteBuffer chunk = ByteBuffer.allocateDirect(1 << 20);
        for (long at = 0; at < BIG.size(); at += chunk.capacity()) {
          if (at == 8L << 20) {
            local.kill();
            // The next daemon cannot reach the only node on its command line.
            mounted.killDaemon();
          }
          chunk.clear();
          int count = file.read(chunk, at);
          assertThat((long) count).isEqualTo(Math.min(chunk.capacity(), BIG.size() - at));
          assertThat(BIG.firstDifference(at, chunk.flip())).as("at " + at).isEqualTo(-1);
        }
      }
      try (Stream<Path> names = Files.list(mounted.path("sd"))) {
        assertThat(names).isNotEmpty();
      }
      Path config = mounted.path("sd/model_index.json");
      assertThat(Files.size(config)).isEqualTo(SAMPLES.file("sd/model_index.json").size());
    } finally {
      local.start();
    }
  }

  @Test
  @Order(AFTER_THE_OTHERS + 1)
  @Tag("long")
  void a_mount_waits_for_its_node_replaces_a_dead_mount_and_lets_only_root_in() throws Exception {
    // The test before has just started the node again.
    MountedDirectory mount = secondMount();
    assertThat(mount.said()).contains("a dead mount at " + mount.path("") + " was taken away");
    assertThat(readAs(0, 0, mount.path("models/sd"))).isEqualTo("read");
    assertThat(readAs(9, 9, mount.path("models/sd"))).contains("Permission denied");
  }

  @Test
  @Order(AFTER_THE_OTHERS + 2)
  @Tag("long")
  void the_kernel_reads_a_complete_copy_without_the_daemon_and_a_bad_disk_is_a_miss()
      throws Exception {
    assumeTrue(
        Files.readString(Path.of("/proc/kallsyms")).contains(" fuse_backing_open"),
        "this kernel has no FUSE passthrough");
    MountedDirectory mount = secondMount();
    assertThat(mount.said()).contains("the file cache is read by passthrough");
    Ended ended =
        MountedDirectory.run(
            WITHIN.multipliedBy(4),
            "python3",
            "src/test/resources/mount_file_cache.py",
            "" + mount.path("models/" + WEIGHTS.path()),
            sha256(WEIGHTS),
            "" + directory("disk"),
            "" + mount.supervisorPid());
    assertThat(ended.status()).as(ended.output()).isZero();
  }

  @Test
  @Order(AFTER_THE_OTHERS + 3)
  @Tag("long")
  void kills_and_loads_do_no_harm_to_local_copies() throws Exception {
    MountedDirectory mount = secondMount();
    assumeTrue(mount.outlivesDaemon(), "a takeover needs Linux 6.9");
    runReaders("kills", 1, mount.path("models/sd"), "" + mount.supervisorPid());
    runReaders("loads", 1, mount.path("models/sd"));
  }

  @Test
  @Order(AFTER_THE_OTHERS + 4)
  @Tag("long")
  void umount_says_no_while_a_file_is_open() throws Exception {
    MountedDirectory mount = secondMount();
    String directory = mount.path("").toString();
    ErrorsPage errors = ErrorsPage.read();
    Ended twice = MountedDirectory.cachectl("mount", "/", directory);
    errors.assertTells("already mounted", twice.output(), "exit " + twice.status());
    try (FileChannel open = FileChannel.open(mount.path("models/sd/model_index.json"))) {
      Ended busy = MountedDirectory.cachectl("umount", directory);
      errors.assertTells("unmounting what is in use", busy.output(), "exit " + busy.status());
      assertThat(open.size()).isPositive();
    }
    assertThat(MountedDirectory.cachectl("umount", directory).status()).isZero();
    mount.awaitEnd();
    Ended again = MountedDirectory.cachectl("umount", directory);
    errors.assertTells("nothing to unmount", again.output(), "exit " + again.status());
  }

  @Test
  @Order(AFTER_THE_OTHERS + 5)
  void sigterm_unmounts() throws Exception {
    mounted.terminate();
    assertThat(mounted.isMounted()).isFalse();
  }

  @Test
  @Tag("long")
  void readers_and_a_pod_go_on_when_the_daemon_is_killed_or_upgraded() throws Exception {
    assumeTrue(mounted.outlivesDaemon(), "a takeover needs Linux 6.9");
    // An upgrade is a kill too.
    runReaders("kills", 0, mounted.path("sd"), "" + mounted.supervisorPid(), "upgrade");
  }

  @Test
  void processes_that_map_one_file_together_never_hang() throws Exception {
    runReaders("loads", 1, mounted.path("sd"));
  }

  /** {@code chaos-tests/run MountIT --kills 100 --loads 1000} sets other counts. */
  private static void runReaders(String work, int usualCount, Path folder, String... more)
      throws Exception {
    Path copy = home.resolve("expected");
    for (SampleFile file : Stream.concat(SAMPLES.all().stream(), Stream.of(WEIGHTS)).toList()) {
      Path path = copy.resolve(file.path());
      if (file.path().startsWith("sd/") && !Files.exists(path)) {
        Files.createDirectories(path.getParent());
        Files.copy(file.open(), path);
      }
    }
    int count = Integer.getInteger("blockring.chaos." + work, usualCount);
    List<String> command =
        new ArrayList<>(List.of("python3", "src/test/resources/mount_readers.py"));
    command.addAll(List.of(work, "" + count, "" + folder, "" + copy.resolve("sd")));
    command.addAll(List.of(more));
    Ended ended =
        MountedDirectory.run(WALK.multipliedBy(count + 2L), command.toArray(String[]::new));
    System.out.println(ended.output());
    assertThat(ended.status()).as(ended.output()).isZero();
  }

  @Test
  void owner_and_group_may_read_and_other_users_may_not() throws Exception {
    Path folder = mounted.path("sd");
    assertThat(
            MountedDirectory.run("stat", "-c%u %g %a", "" + folder, folder + "/model_index.json")
                .output()
                .lines())
        .containsExactly("1234 2345 550", "1234 2345 440");
    assertThat(readAs(1234, 9, folder)).isEqualTo("read");
    assertThat(readAs(9, 2345, folder)).isEqualTo("read");
    assertThat(readAs(9, 9, folder)).contains("Permission denied");
  }

  private static String readAs(int user, int group, Path folder) throws Exception {
    return MountedDirectory.run("python3", "-c", READ_AS, "" + user, "" + group, "" + folder)
        .output();
  }

  @Test
  @Tag("long")
  void a_new_daemon_finds_a_cached_file_by_its_name_while_the_bucket_is_away() throws Exception {
    SampleFile file = SAMPLES.file("sd/text_encoder/model.safetensors");
    Path path = mounted.path(file.path());
    byte[] before = Files.readAllBytes(path);
    stage.bucket().proxy().breakWith(_ -> new OriginFault.Refuse(500, "InternalError"));
    try {
      mounted.killDaemon();
      MountedDirectory.run("dd", "if=" + path, "iflag=nocache", "count=0");
      assertThat(Files.readAllBytes(path)).isEqualTo(before);
    } finally {
      stage.bucket().proxy().heal();
      stage.awaitBucket();
    }
  }

  @Test
  @Tag("long")
  void an_error_that_a_program_gets_shows_in_status() throws Exception {
    try (MountedDirectory impatient =
        MountedDirectory.mount("/models", directory("impatient"), stage.node(1), "--timeout=2s")) {
      Path path = impatient.path(UNREAD.path());
      stage.bucket().proxy().breakExceptProbes(new OriginFault.Refuse(500, "InternalError"));
      assertThatThrownBy(() -> Files.readAllBytes(path)).hasMessageContaining("Input/output error");
      Await.until(
          "status names the mount",
          WITHIN,
          () -> {
            String status = CachectlRun.at(stage.node(1), "status").out();
            return status.contains("(mount_failing)") ? null : status;
          });
    } finally {
      stage.bucket().proxy().heal();
      stage.awaitBucket();
    }
  }

  @Test
  @Tag("long")
  void what_stands_in_the_way_of_mounting_is_said_in_one_line() throws Exception {
    ErrorsPage errors = ErrorsPage.read();
    Path directory = directory("never");
    String node = "127.0.0.1:" + stage.node(2).ports().control();
    Ended unknown =
        MountedDirectory.cachectl("mount", "/nowhere", directory.toString(), "--node", node);
    errors.assertTells("mounting what is no volume", unknown.output(), "exit " + unknown.status());
    Ended missing =
        MountedDirectory.cachectl("mount", "/models", directory + "/no", "--node", node);
    errors.assertTells("no directory to mount on", missing.output(), "exit " + missing.status());
    Ended silent =
        MountedDirectory.cachectl(
            "mount", "/models", "" + directory, "--node=127.0.0.1:1", "--wait=0s", "--no-restart");
    errors.assertTells("no node answers the mount", silent.output(), "exit " + silent.status());
    boolean canDrop = MountedDirectory.run("sh", "-c", "command -v setpriv").status() == 0;
    if (!canDrop) {
      System.out.println("SKIPPED: setpriv, which takes a capability away, is missing");
    }
    assumeTrue(canDrop, "setpriv, which takes a capability away, is missing");
    List<String> command = new ArrayList<>(List.of("setpriv", "--bounding-set=-sys_admin"));
    command.addAll(MountedDirectory.javaCommand());
    command.addAll(
        List.of("mount", "/models", directory.toString(), "--node", node, "--foreground"));
    Ended forbidden = MountedDirectory.run(command.toArray(String[]::new));
    errors.assertTells(
        "mounting is not permitted", forbidden.output(), "exit " + forbidden.status());
    for (Ended ended : List.of(unknown, missing, silent, forbidden)) {
      assertThat(ended.output().lines()).hasSize(1);
    }
  }

  private static Path directory(String name) throws IOException {
    return Files.createDirectories(home.resolve(name));
  }

  private static ByteBuffer read(FileChannel file) throws IOException {
    ByteBuffer all = ByteBuffer.allocate((int) file.size());
    while (all.hasRemaining() && file.read(all, all.position()) > 0) {
      // until it is full
    }
    return all.flip();
  }

  private static String copyOf(Path copy, String top) throws IOException {
    Files.createDirectories(copy);
    return copy.resolve(top).toString();
  }

  private static String sha256(SampleFile file) throws Exception {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    try (DigestInputStream bytes = new DigestInputStream(file.open(), digest)) {
      bytes.transferTo(OutputStream.nullOutputStream());
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
