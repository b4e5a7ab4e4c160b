package io.blockring.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.command.Cachectl;
import io.blockring.chaos.MountedDirectory.Ended;
import io.blockring.client.credentials.SecretFile;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.FreePorts;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.OriginRequest;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import io.blockring.wire.csi.VolumeCapability.AccessMode.Mode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** docs/operate/save.md, with two nodes, two writable mounts and a real S3 server. */
@Order(3)
@Timeout(600)
class MountWritesIT {
  private static final Duration WITHIN = Duration.ofSeconds(180);
  private static final String TOKEN = "the-token-of-the-writers-key";
  private static final SampleFile LARGE = SampleFile.ofBytes("large", (34L << 20) + 9, 1);

  @TempDir private static Path home;
  private static Stage stage;

  /** This store says yes to every write. */
  private static GeneratedBucket careless;

  private static MountedDirectory here;
  private static MountedDirectory there;

  @BeforeAll
  static void start() throws Exception {
    MountedDirectory.assumePermitted();
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    careless = GeneratedBucket.start("careless", List.of());
    careless.takeWrites(
        _ -> new GeneratedBucket.Reply("200 OK", "\"1\"", "<R><UploadId>1</UploadId></R>"),
        _ -> List.of());
    VolumePlan ignoring =
        VolumePlan.bucket("s3://careless", careless.endpoint()).with("writable", "true");
    stage =
        Stage.open(
            home,
            List.of(
                SampleFile.ofBytes(
                    "team/a_folder_without_a_marker_outlasts_its_last_file/implicit/only", 9, 2)),
            plan ->
                // On a busy machine, a node would give its slow peer up and read the bucket.
                plan.withSetting("timeouts.peer", "30s")
                    .withVolume("careless", ignoring)
                    .withVolume(
                        Stage.VOLUME,
                        Objects.requireNonNull(plan.volumes().get(Stage.VOLUME))
                            .with("writable", "true")),
            1,
            1);
    here = mount("here");
    there = mount("there");
  }

  private static MountedDirectory mount(String name, String... more) throws Exception {
    return mountAt("/models/team", name, more);
  }

  private static MountedDirectory mountAt(String path, String name, String... more)
      throws Exception {
    Path directory = Files.createDirectories(home.resolve(name));
    return MountedDirectory.mount(path, directory, stage.node(1), writable(name, more));
  }

  /** Mounts a small disk as the staging directory of a mount. The caller unmounts it. */
  private static Path stagingDisk(String name, int mebibytes) throws Exception {
    Path disk = Files.createDirectory(home.resolve(name + "-staging"));
    String options = "mode=700,size=" + mebibytes + "m";
    var run = MountedDirectory.run("mount", "-t", "tmpfs", "-o", options, name, "" + disk);
    assertThat(run.status()).isZero();
    return disk;
  }

  private static String[] writable(String name, String... more) {
    String staging = "--staging-dir=" + home.resolve(name + "-staging");
    return Stream.concat(
            Stream.of("--writable", "--allow-other", "--mode=0666", staging), Stream.of(more))
        .toArray(String[]::new);
  }

  @AfterAll
  static void stop() throws Exception {
    try (GeneratedBucket _ = careless;
        Stage _ = stage;
        MountedDirectory _ = here;
        MountedDirectory _ = there) {
      // All are closed, even if one of them was never opened.
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a_closed_file_is_on_the_other_mount_at_once",
        "an_open_file_shows_here_and_after_fsync_there",
        "writes_in_any_order_make_the_right_object",
        "a_memory_map_is_saved",
        "a_memory_map_overwrites_no_write_to_its_page",
        "a_write_undoes_no_change_of_a_memory_map",
        "a_reader_that_follows_a_writer_sees_no_old_page",
        "a_redirection_keeps_the_old_object_until_its_command_ends",
        "the_close_of_a_duplicate_descriptor_saves_no_half_file",
        "two_hosts_make_one_lock_file",
        "a_reader_keeps_its_version",
        "a_reader_sees_appends_and_changes_in_place_until_its_file_is_replaced",
        "an_idle_writer_follows_renames_after_the_save_of_another_host",
        "an_idle_writer_hides_no_change_of_another_host",
        "an_idle_writer_hides_no_change_after_an_appender_has_left",
        "a_save_dates_a_folder_that_a_late_commit_has_brought_back",
        "locks_meet_by_name",
        "a_waiter_sees_that_its_lock_file_was_deleted",
        "open_files_follow_the_rename_of_their_folder",
        "a_rename_saves_an_open_file",
        "files_and_folders_are_renamed",
        "names_are_removed",
        "tar_unpacks_a_link_that_leaves_its_folder",
        "a_logger_notices_each_rotation_of_its_log",
        "a_rotated_log_does_not_come_back",
        "symbolic_links_work_on_every_host",
        "the_last_of_two_writers_wins_and_all_appends_arrive",
        "folders_sort_by_time_on_every_host",
        "a_working_directory_follows_its_rename",
        "a_folder_without_a_marker_outlasts_its_last_file",
        "python_imports_a_module_that_it_has_just_written",
        "zarr_makes_a_group_once_by_linking_a_partial_file",
        "refusals_have_their_errors",
        "tools_of_a_user_without_root_work"
      })
  void programs_can_rely_on(String rule) throws Exception {
    check(rule, rule);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ranks_rewrite_one_file_at_once", "opens_beside_a_memory_map_lose_no_write"})
  @Tag("long")
  void busy_programs_can_rely_on(String rule) throws Exception {
    check(rule, rule);
  }

  @Test
  @Tag("long") // The command searches for only 5 s, which a starved machine can miss.
  void bench_reads_from_the_nodes_and_deletes_what_it_saves() throws Exception {
    Path folder = Files.createDirectories(here.path("bench"));
    Path small = Files.write(folder.resolve("small"), new byte[110_000]);
    Path large = Files.write(folder.resolve("large"), new byte[(16 << 20) + 1]);
    Files.readAllBytes(small);
    Files.readAllBytes(large);
    long before = deliveredBytes();

    CachectlRun run =
        CachectlRun.at(
            stage.node(1), "bench", "" + folder, "--time=200ms", "--streams=1", "-o", "json");

    run.assertSuccess();
    List<Json> rows = Json.parse(run.out()).objects("rows");
    assertThat(Json.textsOf(rows, "name"))
        .startsWith("save")
        .endsWith("warm, one stream", "warm, large", "warm, small");
    assertThat(there.path("bench").toFile().list()).containsExactlyInAnyOrder("small", "large");
    long read = Json.sum(rows.subList(1, rows.size()), "bytes");
    Await.until(
        "the nodes have sent what was counted, although the page cache has it",
        WITHIN,
        () -> deliveredBytes() - before >= read ? null : "they have sent less than " + read);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("long")
  void bench_prints_its_finished_rows_after_a_signal_or_a_lost_node(boolean isSignal)
      throws Exception {
    Path program = Toxiproxy.program();
    assumeTrue(program != null, Toxiproxy.MISSING);
    Path folder = Files.createDirectories(here.path("bench-" + isSignal));
    Path log = home.resolve("bench.log");
    String address = "127.0.0.1:" + FreePorts.next();
    List<String> command = new ArrayList<>(NodeArchive.command(Cachectl.class.getName()));
    command.addAll(List.of("bench", "" + folder, "--address", address));

    try (Toxiproxy proxy =
        Toxiproxy.start(Objects.requireNonNull(program), home.resolve("proxy.log"))) {
      proxy.link("admin", address, stage.node(1).adminEndpoint().getAuthority());
      Process bench =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      await("the warm rows begin", () -> Files.readString(log).contains("measuring: warm"));
      if (isSignal) {
        bench.destroy();
      } else {
        proxy.redirect("admin", "127.0.0.1:1");
      }

      assertThat(bench.waitFor(WITHIN)).isTrue();
      assertThat(bench.exitValue()).as(Files.readString(log)).isEqualTo(isSignal ? 143 : 3);
    }
    assertThat(log).content().contains("cachectl: ").containsPattern("(?m)^save +1 ");
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  @Tag("long")
  void bench_reads_its_partly_cached_save_and_repeats_a_row_that_the_bucket_has_helped()
      throws Exception {
    Path folder = Files.createDirectories(here.path("bench-again"));
    Path log = home.resolve("bench-again.log");
    AtomicInteger reports = new AtomicInteger();
    HttpServer admin = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    admin.createContext(
        "/",
        call -> {
          try (call) {
            URL node = stage.node(1).adminEndpoint().resolve(call.getRequestURI()).toURL();
            boolean isWarmReport =
                node.getPath().endsWith("/reads")
                    && Files.readString(log).contains("measuring: warm");
            long helped = isWarmReport && reports.incrementAndGet() == 1 ? 1L << 40 : 0;
            try (InputStream answer = node.openStream()) {
              String json =
                  new String(answer.readAllBytes(), UTF_8)
                      .replaceAll("(\"bucketBytes\": ?\"?)\\d+", "$1" + helped)
                      .replaceAll("(\"residentBytes\": ?\"?)\\d+", "$1" + 7);
              call.sendResponseHeaders(200, json.getBytes(UTF_8).length);
              call.getResponseBody().write(json.getBytes(UTF_8));
            }
          }
        });
    admin.start();
    try {
      List<String> command = new ArrayList<>(NodeArchive.command(Cachectl.class.getName()));
      command.addAll(
          List.of("bench", "" + folder, "--address", "127.0.0.1:" + admin.getAddress().getPort()));

      Process bench =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();

      assertThat(bench.waitFor(Duration.ofMinutes(5))).isTrue();
      assertThat(log)
          .content()
          .containsPattern("(measuring: warm, one stream\n){2}")
          .containsPattern("(?m)^warm, one stream +1 ")
          .doesNotContain("from the bucket");
    } finally {
      admin.stop(0);
    }
  }

  @Test
  @Tag("long")
  void bench_leaves_staging_room_to_jobs_and_reads_no_file_of_another_run() throws Exception {
    Path disk = stagingDisk("tight", 24);
    try (MountedDirectory tight = mount("tight")) {
      Path folder = Files.createDirectory(tight.path("tight"));
      Files.write(folder.resolve(".cachectl-bench-other"), new byte[110_000]);

      CachectlRun run = CachectlRun.at(stage.node(1), "bench", "" + folder, "--time=200ms");

      run.assertSuccess();
      assertThat(run.out()).contains("the staging disk has little room", "no warm small file");
    } finally {
      MountedDirectory.run("umount", "-l", "" + disk);
    }
  }

  private static long deliveredBytes() throws CommandFailure {
    String status = CachectlRun.at(stage.node(1), "status", "-o", "json").out();
    return Json.parse(status).object("clusterStats").number("deliveredBytes");
  }

  @Test
  void bench_refuses_a_directory_outside_of_the_mounts() {
    assertThat(CachectlRun.at(stage.node(1), "bench", "" + home).err())
        .contains(home + " is no directory in a mount", "this host has /");
  }

  @Test
  @Tag("long")
  void bench_finds_the_mount_that_shows_a_path_of_the_cluster() throws Exception {
    String name = "bench-" + UUID.randomUUID(); // Other clusters of this host have no such folder.
    Files.createDirectories(here.path(name));

    CachectlRun run = CachectlRun.at(stage.node(1), "bench", "/models/team/" + name, "--time=1ms");

    run.assertSuccess();
    assertThat(run.err()).contains("measuring: save");
  }

  @Test
  void bench_writes_into_no_folder_that_covers_its_path() throws Exception {
    String name = "bench-" + UUID.randomUUID();
    Path cover = Files.createDirectories(here.path(name + "-cover"));
    List<Path> covered = List.of(Files.createDirectories(here.path(name)), there.path(name));
    try {
      for (Path folder : covered) {
        MountedDirectory.run("mount", "--bind", "" + cover, "" + folder);
      }

      assertThat(CachectlRun.at(stage.node(1), "bench", "/models/team/" + name, "--time=1ms").err())
          .contains("is no directory in a mount");
    } finally {
      for (Path folder : covered) {
        MountedDirectory.run("umount", "-l", "" + folder);
      }
    }
  }

  @Test
  @Tag("long")
  void three_users_share_two_mounts() throws Exception {
    try (MountedDirectory one = mountAt("/models", "one");
        MountedDirectory other = mountAt("/", "other")) {
      for (String rule :
          List.of(
              "a_top_level_folder_belongs_to_its_maker",
              "a_user_who_is_shut_out_blocks_nothing",
              "owners_survive_copies_and_renames")) {
        check(rule, home, one.path(""), other.path("models"));
      }
    }
  }

  @Test
  @Tag("long")
  void a_private_folder_is_private_in_every_mount_but_that_of_pods() throws Exception {
    Path readOnly = Files.createDirectory(home.resolve("read-only"));
    try (MountedDirectory anns = mountAt("/models", "anns", "--uid=1001")) {
      Path folder = Files.createDirectory(anns.path("private"));
      assertThat(as(1001, "echo a > $0/file && chmod 700 $0", folder)).isEmpty();
      try (MountedDirectory below = mountAt("/models/private", "below");
          MountedDirectory pods = mountAt("/", "pods", "--confined");
          var _ = MountedDirectory.mount("/models", readOnly, stage.node(1), "--allow-other")) {
        for (Path shown : List.of(folder, below.path(""), readOnly.resolve("private"))) {
          assertThat(as(1001, "stat -c %u $0; cat $0/file", shown)).isEqualTo("1001\na");
          assertThat(as(1002, "cat $0/file", shown)).endsWith("Permission denied");
          assertThat(as(1002, "ls $0", shown)).endsWith("Permission denied");
        }
        assertThat(
                as(
                    1002,
                    "cd $0 && echo b >> file && mv file new && cat new",
                    pods.path("models/private")))
            .isEqualTo("a\nb");
      }
    }
  }

  @Test
  @Tag("long")
  void a_user_shares_a_folder_in_the_mount_of_a_group() throws Exception {
    Path top = Files.createDirectory(home.resolve("group"));
    String[] options =
        Stream.of(writable("group", "--gid=2000"))
            .map(one -> one.replace("=0666", "=0660"))
            .toArray(String[]::new);
    try (var _ = MountedDirectory.mount("/models", top, stage.node(1), options)) {
      check("a_group_has_a_mount_of_its_own", home, top, top);
    }
  }

  @Test
  @Tag("long")
  void many_writers_of_one_user_have_one_share() throws Exception {
    Path disk = stagingDisk("ranks", 96);
    try (MountedDirectory ranks = mount("ranks")) {
      check(
          "many_writers_of_one_user_have_one_share",
          home,
          ranks.path("ranks"),
          there.path("ranks"));
    } finally {
      MountedDirectory.run("umount", "-l", "" + disk);
    }
  }

  /** Returns what a user's script prints. */
  private static String as(int uid, String script, Path folder) throws Exception {
    return MountedDirectory.run(
            WITHIN,
            "setpriv",
            "--reuid=" + uid,
            "--regid=" + uid,
            "--clear-groups",
            "sh",
            "-c",
            script,
            "" + folder)
        .output()
        .strip();
  }

  private static void check(String rule, String folder) throws Exception {
    check(rule, home, here.path(folder), there.path(folder));
  }

  /** Checks a rule of {@code mount_writes.py} in a new folder, which two mounts show. */
  static void check(String rule, Path scratch, Path inOne, Path inOther) throws Exception {
    Path script = scratch.resolve("mount_writes.py");
    try (InputStream source = MountWritesIT.class.getResourceAsStream("/mount_writes.py")) {
      Files.write(script, Objects.requireNonNull(source).readAllBytes());
    }
    Files.createDirectories(inOne);
    Ended ended =
        MountedDirectory.run(WITHIN, "python3", "" + script, rule, "" + inOne, "" + inOther);
    assertThat(ended.status()).as(ended.output()).isZero();
  }

  @Test
  void the_record_has_one_line_for_each_change_of_a_mount() throws Exception {
    Path folder = Files.createDirectory(here.path("audited"));
    Files.move(Files.writeString(folder.resolve("a"), "12345"), folder.resolve("b"));
    Files.delete(there.path("audited/b"));

    Address node =
        new Address(
            stage.node(2).host().bound(), stage.node(2).ports().admin(), /* isTls= */ false);
    Request request = Request.get("audit").with("path", "/models/team/audited");
    List<String> lines = new ArrayList<>();
    for (Json one :
        new AdminClient(List.of(node), WITHIN, Login.NONE).ask(request).objects("entries")) {
      lines.add(
          "%s %s %s %s %s"
              .formatted(
                  one.number("user"),
                  one.text("action"),
                  one.text("path"),
                  one.text("to"),
                  one.number("size"))
              .replace("/models/team/audited", ""));
    }
    assertThat(lines)
        .containsExactly("0 mkdir /  0", "0 write /a  5", "0 rename /a /b 5", "0 delete /b  5");
  }

  private static double sum(String metric) throws IOException, InterruptedException {
    return stage.metric(1, metric) + stage.metric(2, metric);
  }

  @Test
  @Tag("long")
  void small_files_come_and_go_without_a_listing_for_each() throws Exception {
    Files.createDirectory(here.path("many"));
    OriginTraffic before = stage.settledTraffic();
    for (int i = 0; i < 100; i++) {
      Files.writeString(here.path("many/" + i), "x");
    }
    Ended removed = MountedDirectory.run(WITHIN, "rm", "-r", "" + here.path("many"));

    assertThat(removed.status()).as(removed.output()).isZero();
    assertThat(there.path("many")).doesNotExist();
    assertThat(stage.settledTraffic().since(before).requests(OriginRequest.Operation.LIST))
        .isLessThan(50);
  }

  @Test
  void a_saved_and_renamed_file_costs_its_readers_no_byte_from_the_bucket() throws Exception {
    double pending = sum("blockring_write_pending_blocks");
    double written = sum("blockring_store_written_bytes_total");
    OriginTraffic before = stage.settledTraffic();
    try (InputStream bytes = LARGE.open()) {
      Files.copy(bytes, here.path("cached.tmp"));
    }
    Await.until(
        "the owners have named the blocks",
        WITHIN,
        () -> sum("blockring_write_pending_blocks") <= pending ? null : "they wait");
    Files.move(here.path("cached.tmp"), here.path("cached"));
    Await.until(
        "the blocks have followed",
        WITHIN,
        () ->
            sum("blockring_store_written_bytes_total") >= written + 2.0 * LARGE.size()
                ? null
                : "they have not");

    assertLarge(there.path("cached"));
    assertThat(stage.settledTraffic().since(before).bytes(OriginRequest.Operation.GET)).isZero();
  }

  @Test
  @Tag("long")
  void a_pod_writes_only_to_a_persistent_volume_that_asks_for_it() throws Exception {
    String path = "/models/team/csi";
    Files.createDirectory(here.path("csi"));
    String bind = "mount --bind --make-private '%s' $0/%s";
    try (Kubelet kubelet = new Kubelet(Files.createDirectory(home.resolve("kubelet")))) {
      kubelet.shell(bind.formatted(here.path(""), "host"));
      assertThatThrownBy(() -> kubelet.publish("reader", path))
          .hasMessageContaining("must be read-only");
      kubelet.shell("umount $0/host && mkdir $0/writable/files");
      kubelet.shell(bind.formatted(here.path(""), "writable/files"));
      try (var _ = MountedDirectory.mount("/", kubelet.host(), stage.node(1))) {
        // The kubelet gives this mode to every inline volume.
        assertThatThrownBy(
                () -> kubelet.publishWritable("inline", path, Mode.SINGLE_NODE_WRITER, false))
            .hasMessageContaining("PERMISSION_DENIED");
        kubelet.publishWritable("reader", path, Mode.MULTI_NODE_MULTI_WRITER, true);
        kubelet.publishWritable("writer", path, Mode.MULTI_NODE_MULTI_WRITER, false);
        Path reader = kubelet.startContainer("reader");
        Path writer = kubelet.startContainer("writer");

        // The writable mount is replaced. Only the writer's volume may follow it.
        kubelet.shell(bind.formatted(there.path(""), "writable/files"));
        Object device = Files.getAttribute(there.path(""), "unix:dev");
        await(
            "the volume is repaired", () -> Files.getAttribute(writer, "unix:dev").equals(device));
        Files.writeString(writer.resolve("saved"), "by a pod");

        assertThat(reader.resolve("saved")).hasContent("by a pod");
        assertThatThrownBy(() -> Files.delete(reader.resolve("saved")))
            .hasMessageContaining("Read-only file system");
        assertThatThrownBy(() -> kubelet.publish("writer", path))
            .hasMessageContaining("ALREADY_EXISTS");
      }
    }
  }

  @Test
  @Tag("long")
  void parts_leave_while_a_file_is_written_and_it_outlives_the_daemon() throws Exception {
    assumeTrue(here.outlivesDaemon(), "a restart of the daemon needs Linux 6.9");
    AtomicInteger parts = new AtomicInteger();
    stage.bucket().proxy().breakWith(request -> count(request, parts));
    try (InputStream bytes = LARGE.open();
        OutputStream file = Files.newOutputStream(here.path("handed-over"))) {
      file.write(bytes.readNBytes(20 << 20));
      await("a part has left", () -> parts.get() > 0);
      here.killDaemon();
      bytes.transferTo(file);
    } finally {
      stage.bucket().proxy().heal();
    }

    assertLarge(there.path("handed-over"));
    await("no upload is open", () -> stage.bucket().openUploads() == 0);
  }

  @Test
  @Tag("long")
  @Timeout(600)
  void open_files_outlive_the_pod_of_their_mount() throws Exception {
    assumeTrue(here.outlivesDaemon(), "a handover needs Linux 6.9");
    Files.copy(LARGE.open(), here.path("read-by-a-job"));
    LocalNode node = stage.node(1);
    List<String> command =
        new ArrayList<>(List.of("unshare", "--mount", "--pid", "--mount-proc", "--kill-child"));
    command.addAll(List.of("python3", "src/test/resources/mount_pods.py"));
    command.add("" + Files.createDirectory(home.resolve("server")));
    command.add("" + Files.write(home.resolve("expected"), LARGE.open().readAllBytes()));
    command.addAll(MountedDirectory.javaCommand());
    command.addAll(
        List.of(
            "mount",
            "/models/team",
            "--node=" + node.host().bound() + ":" + node.ports().control()));

    Ended ended = MountedDirectory.run(Duration.ofMinutes(9), command.toArray(String[]::new));

    System.out.println(ended.output());
    assertThat(ended.status()).as(ended.output()).isZero();
    assertLarge(there.path("written-by-a-job"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"readers_and_locks", "writes_and_a_memory_map"})
  @Tag("long")
  void these_outlive_the_daemon(String what) throws Exception {
    assumeTrue(here.outlivesDaemon(), "a restart of the daemon needs Linux 6.9");
    Files.writeString(
        Files.createDirectory(here.path(what)).resolve("daemon"), "" + here.daemon().pid());
    check(what + "_outlive_the_daemon", what);
  }

  @Test
  void a_refused_folder_holds_deletions_back_until_the_next_save() throws Exception {
    Path good = Files.writeString(here.path("last-good"), "good");
    stage
        .bucket()
        .proxy()
        .breakWith(request ->
            request.method().equals("PUT")
                ? new OriginFault.Refuse(403, "AccessDenied")
                : OriginFault.NONE);
    try {
      assertThatThrownBy(() -> Files.createDirectory(here.path("next-step")))
          .isInstanceOf(IOException.class);
    } finally {
      stage.bucket().proxy().heal();
    }
    assertThatThrownBy(() -> Files.delete(good)).hasMessageContaining("Input/output error");
    Files.writeString(here.path("next-good"), "good");
    Files.delete(good);
  }

  private static OriginFault count(OriginRequest request, AtomicInteger parts) {
    parts.addAndGet(request.target().contains("partNumber=") ? 1 : 0);
    return OriginFault.NONE;
  }

  @Test
  @Tag("long")
  void the_loser_of_a_conflict_keeps_its_bytes_until_a_command_retries_them() throws Exception {
    await("no other test has left an unsaved file", () -> failedCommits() == 0);
    check("a_failed_save_protects_its_neighbours", "retried");
    Ended listed = journal(here.path("retried"));
    assertThat(listed.status()).isEqualTo(75);
    assertThat(listed.output()).containsPattern("(?s)conflict +5 +/models/team/retried/file");
    await("a node knows", () -> failedCommits() == 1);

    assertThat(journal(here.path("retried"), "--retry").status()).isZero();

    assertThat(there.path("retried/file")).hasContent("loser");

    await("the nodes know that it is over", () -> failedCommits() == 0);
  }

  @Test
  @Tag("long")
  void a_discarded_file_is_named_and_holds_nothing_back() throws Exception {
    check("a_failed_save_protects_its_neighbours", "discarded");
    Path folder = here.path("discarded");
    String id = journal(folder).output().lines().toList().get(1).split(" ")[0];
    assertThat(journal(folder, "--discard", "--id=" + id, "--output=json").output())
        .contains("discarded 5 bytes of \"/models/team/discarded/file\"", "\"entries\":[]");
    Files.move(folder.resolve("good"), folder.resolve("next"));
    assertThat(there.path("discarded").toFile().list()).containsExactlyInAnyOrder("file", "next");
  }

  @Test
  @Tag("long")
  void a_save_that_an_outage_stops_gets_no_marker_and_arrives_after_a_new_mount() throws Exception {
    Files.createDirectories(here.path("outage"));
    List<String> written = new CopyOnWriteArrayList<>();
    try (MountedDirectory first = mount("impatient", "--timeout=5s")) {
      await("the mount has found the folder", () -> Files.exists(first.path("outage")));
      refusePuts();
      assertThatThrownBy(() -> Files.writeString(first.path("outage/shard"), "shard"))
          .hasMessageContaining("Input/output error");
      assertThatThrownBy(() -> Files.writeString(first.path("outage/done"), ""))
          .hasMessageContaining("Input/output error");
      assertThat(first.path("outage/shard")).hasContent("shard");
      assertThat(there.path("outage").toFile().list()).isEmpty();
      assertThat(MountedDirectory.cachectl("umount", "" + first.path("")).output())
          .contains("not saved", "outage/shard");
    } finally {
      stage.bucket().proxy().breakWith(request -> note(request, written));
    }

    try (MountedDirectory _ = mount("impatient")) {
      await("the shard is there", () -> Files.exists(there.path("outage/shard")));
      // The end of this block kills the daemon, and the cluster keeps what it has last heard.
      await("the nodes know that it is over", () -> failedCommits() == 0);
    } finally {
      stage.bucket().proxy().heal();
    }
    assertThat(there.path("outage/shard")).hasContent("shard");
    assertThat(written).containsOnly("shard");
  }

  private static void refusePuts() {
    OriginFault refusal = new OriginFault.Refuse(500);
    stage
        .bucket()
        .proxy()
        .breakWith(one -> one.method().equals("PUT") ? refusal : OriginFault.NONE);
  }

  @Test
  @Tag("long")
  void a_retry_keeps_a_later_save_that_has_the_old_bytes() throws Exception {
    Path status = Files.createDirectories(there.path("resaved")).resolve("status");
    Files.writeString(status, "running");
    try (MountedDirectory first = mount("outdone", "--timeout=5s")) {
      await("the mount has found the file", () -> Files.exists(first.path("resaved/status")));
      refusePuts();
      assertThatThrownBy(() -> Files.writeString(first.path("resaved/status"), "done"))
          .hasMessageContaining("Input/output error");
    } finally {
      stage.bucket().proxy().heal();
    }
    // The bucket's times have whole seconds, and the clocks may differ by two.
    long later = System.currentTimeMillis() + 3_000;
    await("the clock is past the failure", () -> System.currentTimeMillis() > later);
    Files.writeString(status, "running");

    try (MountedDirectory second = mount("outdone")) {
      Path folder = second.path("resaved");
      await("the retry has ended", () -> !journal(folder).output().contains("pending"));
      assertThat(status).hasContent("running");
      assertThat(journal(folder).output()).contains("conflict");
      assertThat(journal(folder, "--discard").status()).isZero();
      await("the nodes know that it is over", () -> failedCommits() == 0);
    }
  }

  @Test
  @Tag("long")
  void a_job_with_an_unsaved_file_dies_of_sigterm_in_an_outage() throws Exception {
    Path file = Files.createDirectories(here.path("ended")).resolve("file");
    String program = "import os, sys; f = open(sys.argv[1], 'wb'); os.kill(os.getpid(), 15)";
    refusePuts();
    try {
      Process job = new ProcessBuilder("python3", "-c", program, file.toString()).start();
      assertThat(job.waitFor(Duration.ofMinutes(2))).as("it ends before the timeout").isTrue();
    } finally {
      stage.bucket().proxy().heal();
    }
    await("the file is saved", () -> Files.exists(there.path("ended/file")));
  }

  private static OriginFault note(OriginRequest request, List<String> written) {
    if (request.method().equals("PUT") && request.target().contains("/outage/")) {
      written.add(request.target().replaceFirst(".*/", ""));
    }
    return OriginFault.NONE;
  }

  @Test
  @Tag("long")
  void a_full_staging_disk_gives_enospc_and_leaves_the_old_object() throws Exception {
    Path disk = stagingDisk("small", 24);
    try (MountedDirectory small = mount("small");
        InputStream bytes = LARGE.open()) {
      Files.createDirectory(small.path("disk"));
      Files.writeString(small.path("disk/full"), "old");

      assertThatThrownBy(() -> Files.write(small.path("disk/full"), bytes.readAllBytes()))
          .hasMessageContaining("No space left");

      assertThat(there.path("disk/full")).hasContent("old");
      await("the room is free again", () -> disk.toFile().getUsableSpace() > 23 << 20);
      assertThat(journal(small.path("disk")).output()).contains("lost");
      Files.writeString(small.path("disk/full"), "new");
      assertThat(journal(small.path("disk")).status()).isZero();
      assertThat(there.path("disk/full")).hasContent("new");
    } finally {
      MountedDirectory.run("umount", "-l", "" + disk);
    }
  }

  @Test
  @Tag("long")
  void a_mount_writes_only_where_its_key_and_the_volume_allow_it() throws Exception {
    Path token = SecretFile.create(home.resolve("token"), TOKEN);
    String team = "keys: {team: {role: writer, token: %s, paths: [/models/team, /plain]}}";
    Path keys = SecretFile.create(home.resolve("keys.yaml"), team.formatted(TOKEN));
    URI endpoint = stage.bucket().endpoint();
    ClusterPlan plan =
        ClusterPlan.ofWeights(1)
            .withJvmFlags(NodeArchive.flags())
            .withVolume(
                "models",
                VolumePlan.bucket("s3://" + Stage.BUCKET + "/keyed", endpoint)
                    .with("writable", "true"))
            .withVolume(
                "plain", VolumePlan.bucket("s3://" + Stage.BUCKET + "/keyed/team", endpoint))
            .withEnvironment(stage.bucket().environment())
            .withSetting("security.keysFile", keys.toString());
    try (LocalCluster cluster = LocalCluster.start(home.resolve("keyed"), plan)) {
      cluster.awaitReady(WITHIN);
      LocalNode node = cluster.node(1);
      assertThat(refusal(node, "/models")).contains("none has the token of --write-token-file");
      assertThat(refusal(node, "/models", "--write-token-file=" + token))
          .contains("key team has the paths /models/team/");
      Path directory = Files.createDirectories(home.resolve("all"));
      try (MountedDirectory all =
          MountedDirectory.mount(
              "/", directory, node, writable("all", "--write-token-file=" + token))) {
        Files.writeString(Files.createDirectory(all.path("models/team")).resolve("allowed"), "yes");
        // A writer's key cannot state a user, so its folders get no owner.
        assertThat(as(0, "chown 1001 $0", all.path("models/team"))).isEmpty();
        assertThat(as(1002, "echo b > $0/open", all.path("models/team"))).isEmpty();
        assertThatThrownBy(() -> Files.writeString(all.path("models/other"), ""))
            .isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(
                () -> Files.move(all.path("models/team/allowed"), all.path("models/other")))
            .isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(() -> Files.delete(all.path("plain/allowed")))
            .hasMessageContaining("Read-only file system");
        // This is how bench learns whether to save.
        assertThat((byte[]) Files.getAttribute(all.path("models/team"), "user:blockring.room"))
            .asString()
            .matches("[1-9]\\d+");
        assertThatThrownBy(() -> Files.getAttribute(all.path("plain"), "user:blockring.room"))
            .hasMessageContaining("Read-only file system");
        assertThatThrownBy(() -> Files.createDirectory(all.path("volume")))
            .hasMessageContaining("Read-only file system");
      }
    }
  }

  @Test
  @Tag("long")
  void a_store_that_ignores_conditions_gets_no_mount_and_no_conditional_put() throws Exception {
    assertThat(refusal(stage.node(1), "/careless"))
        .contains("does not honour If-None-Match on a put");

    URI key = stage.node(1).s3Endpoint().resolve("/careless/key");
    HttpRequest.Builder put =
        HttpRequest.newBuilder(key).PUT(HttpRequest.BodyPublishers.ofString("x"));
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      assertThat(http.send(put.build(), HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
      put.header("If-None-Match", "*");
      assertThat(http.send(put.build(), HttpResponse.BodyHandlers.ofString()).body())
          .contains("NotImplemented", "If-None-Match");
    }
  }

  private static String refusal(LocalNode node, String path, String... more) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of("mount", path, "" + Files.createDirectories(home.resolve("refused"))));
    command.addAll(List.of("--no-restart", "--node=" + node.controlAddress()));
    command.addAll(List.of(writable("refused", more)));
    Ended ended = MountedDirectory.cachectl(command.toArray(String[]::new));
    assertThat(ended.status()).as(ended.output()).isEqualTo(78);
    return ended.output();
  }

  private static Ended journal(Path directory, String... options) throws Exception {
    return MountedDirectory.cachectl(
        Stream.concat(Stream.of("journal", "" + directory), Stream.of(options))
            .toArray(String[]::new));
  }

  private static double failedCommits() throws Exception {
    return Math.max(
        stage.metric(1, "blockring_mount_failed_commits"),
        stage.metric(2, "blockring_mount_failed_commits"));
  }

  private static void assertLarge(Path file) throws IOException {
    try (InputStream expected = LARGE.open()) {
      assertThat(Arrays.mismatch(Files.readAllBytes(file), expected.readAllBytes())).isEqualTo(-1);
    }
  }

  private static void await(String what, Callable<Boolean> condition) throws InterruptedException {
    Await.until(
        what,
        WITHIN,
        () -> {
          try {
            return condition.call() ? null : "it is not so";
          } catch (Exception e) {
            return e.toString();
          }
        });
  }
}
