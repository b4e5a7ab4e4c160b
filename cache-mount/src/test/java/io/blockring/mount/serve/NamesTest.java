package io.blockring.mount.serve;

import static io.blockring.mount.tree.InodeTable.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Counts the requests that names and small files cost. The clock stands still unless a test moves
 * it.
 */
class NamesTest {
  private final FakeCluster cluster = new FakeCluster();
  private ScriptedKernel kernel = ScriptedKernel.with(cluster, null, null);

  @BeforeEach
  void start() {
    cluster.freshness = Duration.ofSeconds(30);
  }

  @AfterEach
  void end() throws Exception {
    kernel.end();
  }

  @Test
  void with_always_a_look_up_is_one_call_and_the_kernel_keeps_only_folders() throws Exception {
    cluster.freshness = Duration.ZERO;
    cluster.put("d/f", 100, "1");
    long folder = find("d");
    cluster.calls.set(0);

    assertThat(kernel.lookUp(folder, "f").bytes().getLong(16))
        .as("seconds for the kernel")
        .isZero();
    assertThat(secondsForKernel("d")).isOne();

    assertThat(cluster.calls).hasValue(2);
  }

  @Test
  void a_wrong_guess_from_a_listing_does_not_reach_the_kernel() throws Exception {
    cluster.hasDetails = false;
    for (int file = 0; file < ListedVersions.MIN_OPENS; file++) {
      cluster.put("f" + file, 100, "1");
      read("f" + file, "1");
    }
    cluster.isVersioned = true;
    cluster.put("other", 100, "1");
    cluster.fetches.clear();
    read("other", "1");
    assertThat(cluster.fetches).as("the guess, and the true version").hasSize(2);
  }

  @Test
  void one_key_under_five_folders_costs_one_request_each_minute() throws Exception {
    cluster.put("a/b/c/d/e/f", 100, "1");
    read("a/b/c/d/e/f", "1");
    assertRequests(0, 11, 1);
    for (int minute = 0; minute < 3; minute++) {
      pass(60);
      assertThat(kernel.open(find("a/b/c/d/e/f")).errno()).isZero();
      assertRequests(0, 1, 0);
    }
  }

  @Test
  void a_folder_outlives_its_witness_and_goes_with_its_last_key() throws Exception {
    cluster.put("d/f", 100, "1");
    cluster.put("d/g", 100, "1");
    find("d/f");
    cluster.objects.remove("d/f");
    pass(30);
    assertThat(find("d/g")).isPositive();
    cluster.objects.remove("d/g");
    pass(30);
    assertThat(find("d")).isZero();
  }

  @Test
  void a_known_folder_stays_one_until_the_key_of_its_name_is_known() throws Exception {
    cluster.put("d/f", 100, "1");
    long folder = find("d");
    cluster.put("d", 100, "2");
    pass(30);
    assertThat(find("d")).isEqualTo(folder);
    kernel.list(ROOT);
    read("d", "2");
    pass(30);
    read("d", "2");
  }

  @Test
  void the_kernel_keeps_a_name_while_it_is_fresh_but_a_minute_at_most() throws Exception {
    cluster.put("f", 1, "1");
    assertThat(secondsForKernel("f")).isEqualTo(30);
    assertThat(secondsForKernel("missing")).isOne();
    pass(28);
    assertThat(secondsForKernel("f")).isEqualTo(2);
    cluster.freshness = Duration.ofHours(1);
    assertThat(secondsForKernel("f")).isEqualTo(60);
    kernel.end();
    kernel = ScriptedKernel.with(cluster, Duration.ofSeconds(7), null);
    assertThat(secondsForKernel("f")).isEqualTo(7);
    cluster.freshness = Duration.ZERO;
    assertThat(List.of(secondsForKernel("f"), secondsForKernel("missing"))).containsOnly(0L);
  }

  @Test
  void a_listing_shows_a_deleted_name_while_the_kernel_keeps_it() throws Exception {
    for (String key : List.of("d/f", "f", "g", "h", "i")) {
      cluster.put(key, 1, "1");
    }
    for (String path : List.of("d/f", "f", "g", "i")) {
      find(path);
    }
    cluster.put("i", 1, "2");
    cluster.objects.keySet().removeAll(List.of("d/f", "f", "h"));
    pass(29);
    assertThat(listAnew()).containsExactlyInAnyOrder("d", "f", "g", "i");
    pass(1);
    assertThat(listAnew()).containsExactly("g", "i");
  }

  @Test
  void a_listing_leaves_a_new_name_out_while_the_kernel_keeps_it_as_missing() throws Exception {
    assertThat(find("f")).isZero();
    cluster.put("f", 1, "1");
    assertThat(listAnew()).isEmpty();
    pass(1);
    assertThat(listAnew()).containsExactly("f");
  }

  @Test
  void a_listing_agrees_with_the_kernel_after_more_missing_names_than_a_mount_remembers()
      throws Exception {
    for (int probe = 0; probe < 33_000; probe++) {
      assertThat(find("old" + probe)).isZero();
    }
    pass(10);
    for (int probe = 0; probe < 1_000; probe++) {
      assertThat(find("new" + probe)).isZero();
    }
    for (int probe = 0; probe < 1_000; probe++) {
      cluster.put("new" + probe, 1, "1");
    }
    assertThat(listAnew()).isEmpty();
  }

  @Test
  void the_kernel_keeps_no_name_that_a_write_can_change() throws Exception {
    cluster.showsWrites = true;
    cluster.put("f", 1, "1");
    cluster.put("d/f", 1, "1");
    for (String name : List.of("f", "d", "missing")) {
      assertThat(secondsForKernel(name)).as(name).isZero();
    }
  }

  @Test
  void a_warm_file_costs_no_call_with_copies_and_two_without() throws Exception {
    put(2);
    kernel.list(ROOT);
    cluster.calls.set(0);
    read(name(0), "e0");
    assertThat(find("missing")).isZero();
    assertThat(cluster.calls).hasValue(0);
    cluster.hasCopies = false;
    read(name(1), "e1");
    assertThat(cluster.calls).hasValue(2);
    assertRequests(1, 0, 2);
  }

  @Test
  void only_a_large_file_is_opened_to_bind() throws Exception {
    cluster.hasCopies = false;
    cluster.put("small", 1 << 20, "1");
    cluster.put("large", (1 << 20) + 1, "1");
    kernel.open(find("small"));
    kernel.open(find("large"));
    assertThat(cluster.intents).containsExactly(Namespace.Intent.READ, Namespace.Intent.BIND);
  }

  @Test
  void files_that_are_read_in_order_are_fetched_ahead_and_each_once() throws Exception {
    put(100);
    kernel.list(ROOT);
    for (int i = 0; i < 100; i++) {
      read(name(i), "e" + i);
    }
    assertThat(cluster.fetches)
        .hasSize(100)
        .filteredOn(f -> f.trafficClass() == TrafficClass.READ_AHEAD)
        .hasSize(97);
  }

  @ParameterizedTest
  @ValueSource(ints = {320, 1_600})
  void a_later_epoch_in_order_is_fetched_ahead_and_each_file_once(int files) throws Exception {
    put(files);
    kernel.list(ROOT);
    readEpoch(files, i -> i);
    // Two workers have four files each, and the second one is faster.
    readEpoch(files, i -> i ^ 4);
    assertThat(cluster.fetches)
        .hasSize(files)
        .filteredOn(f -> f.trafficClass() == TrafficClass.READ)
        .hasSizeLessThan(files / 4);
  }

  @Test
  void a_later_epoch_leaves_the_files_alone_that_nobody_has_opened() throws Exception {
    put(9_000);
    kernel.list(ROOT);
    readEpoch(1_500, i -> 6 * i);
    readEpoch(1_500, i -> 6 * i);
    assertThat(cluster.fetches).hasSize(1_500);
  }

  @Test
  void a_reader_of_labels_soon_stops_paying_for_the_images_between_them() throws Exception {
    for (int i = 0; i < 1_600; i++) {
      cluster.put(name(i), i % 4 == 3 ? 100_000 : 100, "e" + i);
    }
    kernel.list(ROOT);
    for (int i = 0; i < 1_600; i++) {
      kernel.read(kernel.open(find(name(i))).handle(), 0, 100_000);
    }
    for (int epoch = 0; epoch < 3; epoch++) {
      readEpoch(1_200, i -> i + i / 3);
    }
    assertThat(cluster.fetches).filteredOn(f -> f.length() > 100).hasSizeLessThan(20);
  }

  @Test
  void fetches_that_hang_in_a_later_epoch_leave_connections_to_the_readers() throws Exception {
    put(1_600);
    kernel.list(ROOT);
    readEpoch(1_600, i -> i);
    cluster.hangAhead = new CountDownLatch(1);
    readEpoch(10, i -> 50 * i);
    await(() -> cluster.fetches.size() > 10);
    assertThat(cluster.fetches).hasSizeLessThanOrEqualTo(10 + 16);
    cluster.hangAhead.countDown();
  }

  private void readEpoch(int files, IntUnaryOperator order) throws Exception {
    cluster.fetches.clear();
    for (int i = 0; i < files; i++) {
      read(name(order.applyAsInt(i)), "e" + order.applyAsInt(i));
    }
  }

  @Test
  void a_long_run_has_its_folder_listed_on_where_the_copies_end() throws Exception {
    put(1_100);
    cluster.listFolder(FakeCluster.MODELS, "", "", ReadScope.forReader(1_000));
    for (int i = 950; i < 990; i++) {
      read(name(i), "e" + i);
    }
    await(() -> cluster.findNonBlocking(FakeCluster.MODELS, name(1_099)) != null);
    for (int i = 990; i < 1_100; i++) {
      read(name(i), "e" + i);
    }
    assertThat(cluster.fetches).filteredOn(f -> f.trafficClass() == TrafficClass.READ).hasSize(3);
  }

  @Test
  void shuffled_files_cost_one_fetch_each_and_few_looks_at_their_neighbours() throws Exception {
    put(3_000);
    kernel.list(ROOT);
    for (int i = 2_999; i >= 1_000; i -= 5) {
      read(name(i), "e" + i);
    }
    assertThat(cluster.fetches).hasSize(400);
    assertThat(cluster.followings).hasValueLessThan(100);
    for (int i = 0; i < 30; i++) {
      read(name(i), "e" + i);
    }
    assertThat(cluster.fetches).anyMatch(f -> f.trafficClass() == TrafficClass.READ_AHEAD);
  }

  @Test
  void a_listed_version_that_is_gone_fails_the_open_and_not_the_read() throws Exception {
    put(2);
    kernel.list(ROOT);
    cluster.put(name(1), 100, "new");
    assertThat(kernel.open(find(name(1))).errno()).isEqualTo(Errno.ESTALE);
    read(name(1), "new");
  }

  @Test
  void an_open_directory_does_not_bring_a_replaced_version_back() throws Exception {
    put(2);
    kernel.ask(new FuseRequest.ReadDirectory(kernel.header(ROOT), 7, 0, 4_096, true));
    cluster.put(name(0), 100, "new");
    kernel.open(find(name(0)));
    read(name(0), "new");
    ByteBuffer names =
        kernel.ask(new FuseRequest.ReadDirectory(kernel.header(ROOT), 7, 2, 4_096, true)).bytes();
    assertThat(names.getLong(0)).as("the inode of the replaced file").isZero();
    assertThat(names.getLong(160)).as("the inode of the other file").isEqualTo(find(name(1)));
  }

  @Test
  void a_walk_has_the_next_folders_listed_ahead() throws Exception {
    for (int i = 0; i < 20; i++) {
      cluster.put(name(i) + "/f", 1, "1");
    }
    kernel.list(ROOT);
    for (int i = 0; i < 3; i++) {
      kernel.list(find(name(i)));
    }
    await(() -> cluster.findNonBlocking(FakeCluster.MODELS, name(8) + "/f") != null);
    assertThat(cluster.checks).hasValue(0);
  }

  @Test
  void a_cookie_of_an_earlier_daemon_goes_on_after_its_name() throws Exception {
    put(10);
    long cookie = DirectoryStream.cookieAfter(DirectoryStream.AFTER_DOTS + 5, name(5));
    cluster.objects.remove(name(1));
    ByteBuffer names =
        kernel
            .ask(new FuseRequest.ReadDirectory(kernel.header(ROOT), 7, cookie, 4_096, false))
            .bytes();
    assertThat(UTF_8.decode(names.slice(24, names.getInt(16))).toString()).isEqualTo(name(6));
  }

  @Test
  void a_file_of_1_mib_costs_one_request_also_after_the_kernel_has_lost_its_pages()
      throws Exception {
    int quarter = SmallFiles.LARGEST_BYTES / 4;
    cluster.put("f", SmallFiles.LARGEST_BYTES, "1");
    for (int epoch = 1; epoch <= 3; epoch++) {
      long handle = kernel.open(find("f")).handle();
      for (int part : new int[] {1, 3, 0, 2}) {
        ByteBuffer bytes = kernel.read(handle, (long) part * quarter, quarter).bytes();
        assertThat(bytes.remaining()).isEqualTo(quarter);
        assertThat(bytes.get(7)).isEqualTo(FakeCluster.at("\"1\"", part * quarter + 7L));
      }
      assertThat(cluster.fetches).hasSize(epoch);
    }
  }

  @Test
  void open_files_that_were_pushed_out_fetch_only_the_bytes_of_a_short_read() throws Exception {
    long[] handles = new long[24];
    for (int i = 0; i < handles.length; i++) {
      cluster.put(i + "/f", SmallFiles.LARGEST_BYTES, "e" + i);
      handles[i] = kernel.open(find(i + "/f")).handle();
    }
    for (int i = 0; i < handles.length; i++) {
      assertThat(kernel.read(handles[i], 4_096, 1).bytes().get(0))
          .isEqualTo(FakeCluster.at("\"e" + i + "\"", 4_096));
    }
    assertThat(cluster.fetches)
        .hasSizeGreaterThan(handles.length)
        .filteredOn(fetch -> fetch.length() == SmallFiles.LARGEST_BYTES)
        .hasSize(handles.length);
  }

  @Test
  void a_read_only_mount_shows_a_link_and_fetches_its_target_once() throws Exception {
    cluster.put("latest.rclonelink", 6, "1");
    assertThat(mode("latest")).isEqualTo(0120777);
    for (int walk = 0; walk < 2; walk++) {
      ByteBuffer target =
          kernel.ask(new FuseRequest.ReadLink(kernel.header(find("latest")))).bytes();
      assertThat(target.remaining()).isEqualTo(6);
      assertThat(target.get(5)).isEqualTo(FakeCluster.at("\"1\"", 5));
    }
    assertRequests(0, 3, 1);
    assertThat(find("latest.rclonelink")).isZero();
    assertThat(listAnew()).containsExactly("latest");
  }

  @Test
  void a_link_whose_name_the_kernel_has_kept_leads_to_its_new_target() throws Exception {
    cluster.put("latest.rclonelink", 6, "1");
    long link = find("latest");
    for (String version : List.of("1", "2")) {
      cluster.put("latest.rclonelink", 6, version);
      pass(30);
      ByteBuffer target = kernel.ask(new FuseRequest.ReadLink(kernel.header(link))).bytes();
      assertThat(target.get(5)).isEqualTo(FakeCluster.at('"' + version + '"', 5));
    }
  }

  @Test
  void a_file_or_a_folder_hides_a_link() throws Exception {
    for (String key : List.of(".rclonelink", "d.rclonelink", "d/f", "f", "f.a", "f.rclonelink")) {
      cluster.put(key, 1, "1");
    }
    assertThat(List.of(mode("d"), mode("f"))).containsExactly(040555, 0100444);
    assertThat(listAnew()).containsExactly(".rclonelink", "d", "f", "f.a");
  }

  private int mode(String name) throws InterruptedException {
    return kernel.lookUp(ROOT, name).bytes().getInt(100);
  }

  private static String name(int number) {
    return "f" + (10_000 + number);
  }

  private void put(int files) {
    for (int i = 0; i < files; i++) {
      cluster.put(name(i), 100, "e" + i);
    }
  }

  private void pass(int seconds) {
    cluster.nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
  }

  private long find(String path) throws InterruptedException {
    return kernel.find(path);
  }

  private long secondsForKernel(String name) throws InterruptedException {
    ByteBuffer entry = kernel.lookUp(ROOT, name).bytes();
    Duration timeout = Duration.ofSeconds(entry.getLong(16), entry.getInt(32));
    return timeout.isZero() ? 0 : timeout.plus(KeptNames.MARGIN).toSeconds();
  }

  /** The mount has lost its copy of the listing, so it gets a newer one than the kernel's names. */
  private List<String> listAnew() throws InterruptedException {
    cluster.forgetListings();
    long handle = kernel.ask(new FuseRequest.OpenDirectory(kernel.header(ROOT))).handle();
    return kernel.names(ROOT, handle, DirectoryStream.AFTER_DOTS, false);
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).as("nanoseconds after the deadline").isNegative();
      Thread.sleep(5);
    }
  }

  private void read(String path, String etag) throws InterruptedException {
    ByteBuffer bytes = kernel.read(kernel.open(find(path)).handle(), 0, 4_096).bytes();
    assertThat((long) bytes.remaining())
        .isEqualTo(Objects.requireNonNull(cluster.objects.get(path)).size());
    for (int i = 0; i < bytes.limit(); i++) {
      assertThat(bytes.get(i)).isEqualTo(FakeCluster.at('"' + etag + '"', i));
    }
  }

  /** Counts the requests to the bucket, and the fetches, since the last call. */
  private void assertRequests(int lists, int checks, int reads) {
    assertThat(
            List.of(
                cluster.lists.getAndSet(0), cluster.checks.getAndSet(0), cluster.fetches.size()))
        .as("lists, checks, reads")
        .containsExactly(lists, checks, reads);
    cluster.fetches.clear();
  }
}
