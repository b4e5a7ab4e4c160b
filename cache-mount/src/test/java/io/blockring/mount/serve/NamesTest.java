package io.blockring.mount.serve;

import static io.blockring.mount.tree.InodeTable.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Counts the requests that names and small files cost. The clock stands still unless a test moves
 * it.
 */
class NamesTest {
  private final FakeCluster cluster = new FakeCluster();
  private final AtomicLong nanos = new AtomicLong();
  private ScriptedKernel kernel = start(Duration.ofMinutes(1));

  private ScriptedKernel start(Duration timeout) {
    cluster.freshness = Duration.ofSeconds(30);
    return new ScriptedKernel(cluster, new Timing(nanos::get, timeout));
  }

  @AfterEach
  void end() throws Exception {
    cluster.listsHang.countDown();
    cluster.opensHang.countDown();
    kernel.end();
  }

  @Test
  void a_path_costs_one_list_per_folder_for_as_long_as_the_mounts_freshness() throws Exception {
    cluster.put("a/b/c/d/e/f", 100, "1");
    read("a/b/c/d/e/f", "1");
    assertRequests(6, 1, 1);
    pass(29);
    assertThat(kernel.open(find("a/b/c/d/e/f")).errno()).isZero();
    assertThat(kernel.lookUp(ROOT, "a").bytes().getLong(16)).as("seconds for the kernel").isOne();
    assertRequests(0, 0, 0);
    pass(1);
    cluster.put("a/b/c/d/e/f", 100, "2");
    read("a/b/c/d/e/f", "2");
    assertRequests(6, 0, 1);
  }

  @Test
  void sixteen_look_ups_in_one_directory_share_one_list() throws Exception {
    put(16);
    cluster.listsHang = new CountDownLatch(1);
    List<FuseRequest> asked = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      asked.add(new FuseRequest.Lookup(kernel.header(ROOT), name(i)));
      kernel.send(asked.getLast());
    }
    kernel.ask(new FuseRequest.StatFs(kernel.header(ROOT))); // All look-ups have missed the cache.
    cluster.listsHang.countDown();
    for (FuseRequest one : asked) {
      assertThat(kernel.await(one).inode()).isPositive();
    }
    assertRequests(1, 0, 0);
  }

  @Test
  void missing_names_share_a_list_and_appear_after_a_second() throws Exception {
    assertThat(List.of(find("a"), find("b"), find("c"))).containsOnly(0L);
    assertRequests(1, 0, 0);
    cluster.put("a", 1, "1");
    pass(2);
    assertThat(find("a")).isPositive();
  }

  @Test
  void a_large_directory_is_listed_only_as_far_as_look_ups_pay_for_it() throws Exception {
    put(3_000);
    find(name(2_999));
    assertRequests(1, 1, 0);
    for (int i = 2_000; i < 2_200; i++) {
      assertThat(find(name(i))).isPositive();
    }
    assertRequests(2, 23, 0);
    pass(30);
    find(name(2_500));
    assertRequests(1, 0, 0);
  }

  @Test
  void a_directory_on_the_page_after_its_name_is_found() throws Exception {
    put(999);
    cluster.put("z.txt", 1, "1");
    cluster.put("z/f", 1, "1");
    read("z/f", "1");
  }

  @Test
  void files_that_are_read_in_order_are_fetched_ahead_and_each_once() throws Exception {
    put(100);
    for (int i = 0; i < 100; i++) {
      read(name(i), "e" + i);
    }
    assertThat(cluster.fetches)
        .filteredOn(f -> f.trafficClass() == TrafficClass.READ_AHEAD)
        .hasSize(97);
    assertRequests(1, 1, 100);
  }

  @Test
  void scattered_files_cost_one_request_each() throws Exception {
    put(100);
    for (int i : new int[] {50, 7, 90, 31, 70}) {
      read(name(i), "e" + i);
    }
    assertRequests(1, 1, 5);
  }

  @Test
  void a_listed_version_that_is_gone_fails_the_open_and_not_the_read() throws Exception {
    put(2);
    read(name(0), "e0");
    cluster.put(name(1), 100, "new");
    assertThat(kernel.open(find(name(1))).errno()).isEqualTo(Errno.ESTALE);
    read(name(1), "new");
  }

  @Test
  void a_bucket_that_lists_but_denies_reading_stops_opens_within_a_minute() throws Exception {
    put(2);
    read(name(0), "e0");
    cluster.isDenied = true;
    pass(60);
    assertThat(kernel.open(find(name(0))).errno()).isEqualTo(Errno.EACCES);
    assertThat(kernel.open(find(name(1))).errno()).isEqualTo(Errno.EACCES);
  }

  @Test
  void version_ids_come_from_the_resolver() throws Exception {
    cluster.identities = Identity.Kind.VERSION_ID;
    put(2);
    read(name(0), "e0");
    read(name(1), "e1");
    assertRequests(1, 2, 2);
  }

  @Test
  void in_an_outage_the_resolver_learns_what_the_listing_said() throws Exception {
    put(2);
    read(name(0), "e0");
    read(name(1), "e1");
    pass(100);
    cluster.isOutage = true;
    read(name(1), "e1");
    assertThat(cluster.lastKnown).containsOnly(name(1));
  }

  @Test
  void the_index_shows_a_new_directory_while_the_request_for_its_key_hangs() throws Exception {
    kernel.end();
    kernel = start(Duration.ofMillis(10));
    put(1_001);
    cluster.put("a/f", 1, "1");
    cluster.put("z/f", 1, "1");
    cluster.isOutage = true;
    cluster.hasIndex = true;
    cluster.opensHang = new CountDownLatch(1);
    assertThat(find("a")).isPositive();
    assertThat(find("z")).as("beyond the first page").isPositive();
  }

  @Test
  void a_walk_lists_each_directory_once_and_its_look_ups_cost_nothing() throws Exception {
    for (int i = 0; i < 20; i++) {
      cluster.put(name(i) + "/f", 1, "1");
    }
    for (int i = 0; i < 20; i++) {
      kernel.ask(new FuseRequest.ReadDirectory(kernel.header(find(name(i))), i, 0, 4_096, true));
      assertThat(find(name(i) + "/f")).isPositive();
    }
    assertRequests(21, 0, 0);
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

  private static String name(int number) {
    return "f" + (10_000 + number);
  }

  private void put(int files) {
    for (int i = 0; i < files; i++) {
      cluster.put(name(i), 100, "e" + i);
    }
  }

  private void pass(int seconds) {
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
  }

  private long find(String path) throws InterruptedException {
    long inode = ROOT;
    for (String name : path.split("/", -1)) {
      inode = kernel.lookUp(inode, name).inode();
    }
    return inode;
  }

  private void read(String path, String etag) throws InterruptedException {
    ByteBuffer bytes = kernel.read(kernel.open(find(path)).handle(), 0, 4_096).bytes();
    assertThat((long) bytes.remaining())
        .isEqualTo(Objects.requireNonNull(cluster.objects.get(path)).size());
    for (int i = 0; i < bytes.limit(); i++) {
      assertThat(bytes.get(i)).isEqualTo(FakeCluster.at('"' + etag + '"', i));
    }
  }

  /** Counts since the last call. */
  private void assertRequests(int lists, int opens, int reads) {
    assertThat(
            List.of(cluster.lists.getAndSet(0), cluster.opens.getAndSet(0), cluster.fetches.size()))
        .as("lists, opens, reads")
        .containsExactly(lists, opens, reads);
    cluster.fetches.clear();
  }
}
