package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FileSystemTest {
  private static final long ROOT = 1;

  private final FakeCluster cluster = new FakeCluster();
  private ScriptedKernel kernel = new ScriptedKernel(cluster);

  @AfterEach
  void end() throws Exception {
    cluster.hang.countDown();
    kernel.end();
  }

  private void restart(Duration deadline, IntPredicate isDying) throws Exception {
    kernel.end();
    kernel = new ScriptedKernel(cluster, deadline, isDying);
  }

  private long openFile(String name) throws Exception {
    ScriptedKernel.Answer opened = kernel.open(kernel.lookUp(ROOT, name).inode());
    assertThat(opened.errno()).isZero();
    return opened.handle();
  }

  private static void assertBytes(ByteBuffer bytes, String etag, long offset, int count) {
    assertThat(bytes.remaining()).isEqualTo(count);
    String quoted = '"' + etag + '"';
    for (int i = 0; i < count; i++) {
      if (bytes.get(i) != FakeCluster.at(quoted, offset + i)) {
        throw new AssertionError("byte " + (offset + i) + " is not of version " + etag);
      }
    }
  }

  @Test
  void names_are_files_directories_or_nothing() throws Exception {
    cluster.put("a/b/c", 5, "1");
    long a = kernel.lookUp(ROOT, "a").inode();
    long b = kernel.lookUp(a, "b").inode();
    ScriptedKernel.Answer c = kernel.lookUp(b, "c");
    assertThat(c.bytes().getLong(48)).as("size").isEqualTo(5);
    assertThat(kernel.lookUp(b, "c").inode()).isEqualTo(c.inode());
    for (String missing : List.of("ab", ".", "..", "c\0")) {
      assertThat(ScriptedKernel.isNothing(kernel.lookUp(a, missing))).as(missing).isTrue();
    }
    assertThat(kernel.lookUp(c.inode(), "d").errno()).isEqualTo(Errno.ENOTDIR);
    assertThat(kernel.lookUp(a, "x".repeat(256)).errno()).isEqualTo(Errno.ENAMETOOLONG);
    assertThat(kernel.lookUp(99, "a").errno()).isEqualTo(Errno.ESTALE);
  }

  @Test
  void a_directory_of_many_pages_gives_each_name_once_from_any_cookie() throws Exception {
    cluster.freshness = Duration.ofSeconds(30);
    List<String> expected = new ArrayList<>(List.of(".", ".."));
    for (int i = 0; i < 2_300; i++) {
      cluster.put("d/%05d".formatted(i), 1, "1");
      expected.add("%05d".formatted(i));
    }
    long directory = kernel.lookUp(ROOT, "d").inode();
    for (boolean isWithEntries : new boolean[] {false, true}) {
      long handle = kernel.ask(new FuseRequest.OpenDirectory(kernel.header(directory))).handle();
      assertThat(kernel.names(directory, handle, 0, isWithEntries)).isEqualTo(expected);
      assertThat(kernel.names(directory, handle, 1_500, isWithEntries))
          .isEqualTo(expected.subList(1_500, expected.size()));
    }
    int asked = cluster.lists.get() + cluster.checks.get();
    assertThat(kernel.lookUp(directory, "00017").inode()).isPositive();
    assertThat(cluster.lists.get() + cluster.checks.get()).as("remembered").isEqualTo(asked);
  }

  @Test
  void bytes_are_right_wherever_they_are_read_and_end_with_the_file() throws Exception {
    int size = 3 * FakeCluster.BLOCK + 777;
    cluster.put("f", size, "1");
    long handle = openFile("f");
    for (long at : new long[] {0, 100, FakeCluster.BLOCK - 10, 2 * FakeCluster.BLOCK, 5}) {
      assertBytes(kernel.read(handle, at, 4_096).bytes(), "1", at, 4_096);
    }
    assertBytes(kernel.read(handle, size - 7, 4_096).bytes(), "1", size - 7, 7);
    assertThat(kernel.read(handle, size, 4_096).bytes().remaining()).isZero();
    assertThat(kernel.read(99, 0, 1).errno()).isEqualTo(Errno.EINVAL);
  }

  @Test
  void who_reads_on_and_on_is_fetched_ahead_of_and_who_jumps_gets_what_he_asks_for()
      throws Exception {
    int size = 40 * FakeCluster.BLOCK;
    cluster.put("f", size, "1");
    long handle = openFile("f");
    for (long at = 0; at < size; at += 512 * 1024) {
      assertBytes(kernel.read(handle, at, 512 * 1024).bytes(), "1", at, 512 * 1024);
    }
    assertThat(cluster.fetches).anyMatch(f -> f.trafficClass() == TrafficClass.READ_AHEAD);
    assertThat(fetchedBytes()).as("each byte once").isEqualTo(size);

    cluster.fetches.clear();
    long other = openFile("f");
    for (int i = 1; i < 8; i++) {
      long at = (i * 17L % 40) * FakeCluster.BLOCK + 4_096;
      assertBytes(kernel.read(other, at, 4_096).bytes(), "1", at, 4_096);
    }
    assertThat(cluster.fetches).allMatch(fetch -> fetch.length() == 4_096);
  }

  @Test
  void read_ahead_skips_what_another_stream_gave_the_kernel_until_the_kernel_asks_again()
      throws Exception {
    cluster.put("f", 12 * FakeCluster.BLOCK, "1");
    stream(6, 12);
    stream(0, 6);
    assertThat(cluster.fetches).as("each block once").hasSize(12);
    cluster.fetches.clear();
    stream(0, 12);
    assertThat(cluster.fetches).anyMatch(f -> f.trafficClass() == TrafficClass.READ_AHEAD);
  }

  @Test
  void more_streams_than_buffers_do_not_evict_each_others_next_bytes() throws Exception {
    int size = 3 * FakeCluster.BLOCK;
    int count = FakeCluster.BLOCK / 4;
    long[] handles = new long[32];
    for (int i = 0; i < handles.length; i++) {
      cluster.put("f" + i, size, "" + i);
      handles[i] = openFile("f" + i);
    }
    long begun = System.nanoTime();
    // Like the kernel's, these reads cross the ends of windows.
    for (int at = count / 2; at < size; at += count) {
      for (int i = 0; i < handles.length; i++) {
        assertBytes(
            kernel.read(handles[i], at, count).bytes(), "" + i, at, Math.min(count, size - at));
      }
    }

    // On a busy machine, each of the 12 windows may be abandoned now and then.
    long abandoned = 12 * ((System.nanoTime() - begun) / Window.ABANDONED_AFTER.toNanos());
    assertThat(fetchedBytes())
        .isLessThanOrEqualTo(handles.length * (size - count / 2L) + abandoned * FakeCluster.BLOCK);
  }

  @Test
  void a_read_that_was_overtaken_fetches_only_its_own_bytes() throws Exception {
    int count = FakeCluster.BLOCK / 4;
    cluster.put("f", 2 * FakeCluster.BLOCK, "1");
    long handle = openFile("f");
    cluster.hang = new CountDownLatch(1);
    List<FuseRequest.Read> reads = new ArrayList<>();
    for (long at : new long[] {2L * count, count}) {
      reads.add(new FuseRequest.Read(kernel.header(0), handle, at, count, false));
      kernel.send(reads.getLast());
      awaitFetches(reads.size());
    }
    cluster.hang.countDown();

    for (FuseRequest.Read read : reads) {
      assertBytes(kernel.await(read).bytes(), "1", read.offset(), count);
    }
    assertThat(fetchedBytes()).isEqualTo(3L * count);
  }

  @Test
  void a_slow_stream_keeps_its_window_longer_than_one_that_was_never_read() throws Exception {
    cluster.put("f", FakeCluster.BLOCK, "1");
    ReadScope scope = ReadScope.forReader(60_000);
    OpenObject object = cluster.open(FakeCluster.MODELS, "f", Namespace.Intent.STAT, scope);
    Windows windows = new Windows(cluster, 16 << 20);
    Window slow = windows.exact(object, 0, FakeCluster.BLOCK, scope);
    slow.fetch(cluster, scope);
    long readNanos = System.nanoTime();
    slow.isTakenAfter(FakeCluster.BLOCK / 4);
    Window unread = windows.exact(object, 0, FakeCluster.BLOCK, scope);
    unread.fetch(cluster, scope);

    for (Window window : List.of(unread, slow)) {
      while (!window.isSpent(0) && !scope.isExpired()) {
        Thread.sleep(5);
      }
      assertThat(window.isSpent(0)).isTrue();
    }
    assertThat(Duration.ofNanos(System.nanoTime() - readNanos))
        .isGreaterThan(Duration.ofSeconds(2));
  }

  /** A directory that version 0.3 has mounted gets such reads where pages have 64 KiB. */
  @Test
  void a_read_of_several_windows_is_right_whichever_of_them_are_there() throws Exception {
    int count = FakeCluster.BLOCK / 4;
    for (int there = 0; there < 16; there++) {
      cluster.put("f" + there, 4 * FakeCluster.BLOCK, "1");
      long handle = openFile("f" + there);
      for (long block = 0; block < 4; block++) {
        if ((there >> block & 1) == 1) {
          kernel.read(handle, block * FakeCluster.BLOCK + count, count);
        }
      }
      int length = 3 * FakeCluster.BLOCK;
      assertBytes(kernel.read(handle, 2L * count, length).bytes(), "1", 2L * count, length);
    }
  }

  private long fetchedBytes() {
    return cluster.fetches.stream().mapToLong(FakeCluster.Fetch::length).sum();
  }

  private void awaitFetches(int count) throws InterruptedException {
    ReadScope timeout = ReadScope.forReader(60_000);
    while (cluster.fetches.size() < count && !timeout.isExpired()) {
      Thread.sleep(5);
    }
    assertThat(cluster.fetches).hasSizeGreaterThanOrEqualTo(count);
  }

  @Test
  @Tag("long")
  void a_waiting_reader_has_its_window_filled_by_the_owners_and_few_blocks_fetched()
      throws Exception {
    cluster.put("f", 1_000L * FakeCluster.BLOCK, "1");
    stream(0, 40);
    cluster.hang = new CountDownLatch(1);
    long handle = openFile("f");
    // No window has this block, but it is close enough to belong to the run.
    int stuck = 48;
    FuseRequest waiting =
        new FuseRequest.Read(
            kernel.header(0), handle, (long) stuck * FakeCluster.BLOCK, FakeCluster.BLOCK, false);
    kernel.send(waiting);

    ReadScope timeout = ReadScope.forReader(60_000);
    while (!cluster.hinted.contains(stuck + 32) && !timeout.isExpired()) {
      Thread.sleep(5);
    }

    assertThat(cluster.hinted).contains(stuck + 32).allMatch(block -> block <= stuck + 32);
    assertThat(cluster.fetches)
        .allMatch(fetch -> fetch.offset() <= (stuck + 8L) * FakeCluster.BLOCK);
  }

  @Test
  void a_cached_file_is_read_while_cold_reads_hold_every_buffer() throws Exception {
    restart(Duration.ofMinutes(10), _ -> false);
    cluster.put("f", 3L * FakeCluster.BLOCK, "1");
    cluster.put("cold", 10_000L * FakeCluster.BLOCK, "2");
    cluster.cached.add("f");
    long handle = openFile("cold");
    cluster.hang = new CountDownLatch(1);
    // There are 12 windows and 16 buffers for exact reads. The later reads span two windows.
    int count = FakeCluster.BLOCK / 4;
    List<FuseRequest.Read> cold = new ArrayList<>();
    for (long i = 1; i <= 48; i++) {
      long at = i * 200 * FakeCluster.BLOCK - (i <= 12 ? 0 : 50);
      cold.add(new FuseRequest.Read(kernel.header(0), handle, at, count, false));
      kernel.send(cold.getLast());
      awaitFetches((int) Math.min(i, 12 + 16));
    }

    stream(0, 3);
    long cached = openFile("f");
    cluster.lostHints.set(2);
    var late = new FuseRequest.Read(kernel.header(0), cached, FakeCluster.BLOCK + 5, 100, false);
    kernel.send(late);
    assertBytes(kernel.await(late).bytes(), "1", late.offset(), 100);

    cluster.hang.countDown();
    for (FuseRequest.Read read : cold) {
      assertBytes(kernel.await(read).bytes(), "2", read.offset(), count);
    }
  }

  private void stream(long firstBlock, long endBlock) throws Exception {
    long handle = openFile("f");
    for (long block = firstBlock; block < endBlock; block++) {
      long at = block * FakeCluster.BLOCK;
      assertBytes(kernel.read(handle, at, FakeCluster.BLOCK).bytes(), "1", at, FakeCluster.BLOCK);
    }
  }

  @Test
  void a_read_that_breaks_off_goes_on_and_a_failed_read_ahead_is_asked_for_again()
      throws Exception {
    int size = 16 * FakeCluster.BLOCK;
    cluster.put("f", size, "1");
    long handle = openFile("f");
    for (long at = 0; at < size; at += FakeCluster.BLOCK) {
      cluster.readFaults.clear(); // What was read ahead met none of them.
      for (int i = 0; i < 3; i++) {
        cluster.readFaults.add(ReadException.Kind.UNAVAILABLE);
      }
      assertBytes(kernel.read(handle, at, FakeCluster.BLOCK).bytes(), "1", at, FakeCluster.BLOCK);
    }
  }

  @Test
  void an_overwritten_file_is_stale_until_it_is_looked_up_again() throws Exception {
    cluster.put("f", 2_000_000, "1");
    long old = kernel.lookUp(ROOT, "f").inode();
    long oldHandle = kernel.open(old).handle();
    cluster.put("f", 2_000_000, "2");
    assertThat(kernel.open(old).errno()).isEqualTo(Errno.ESTALE);
    assertThat(kernel.read(oldHandle, 0, 4_096).errno()).isEqualTo(Errno.ESTALE);
    long fresh = kernel.lookUp(ROOT, "f").inode();
    assertThat(fresh).isNotEqualTo(old);
    assertBytes(kernel.read(kernel.open(fresh).handle(), 0, 100).bytes(), "2", 0, 100);
    cluster.objects.remove("f");
    assertThat(kernel.open(fresh).errno()).isEqualTo(Errno.ESTALE);
    assertThat(ScriptedKernel.isNothing(kernel.lookUp(ROOT, "f"))).isTrue();
  }

  @Test
  void an_object_that_may_not_be_read_or_has_no_strong_identity_is_refused_at_open()
      throws Exception {
    cluster.objects.put("weak", new FakeCluster.Stored(10, "W/\"1\""));
    cluster.put("f", 10, "1");
    long weak = kernel.lookUp(ROOT, "weak").inode();
    long file = kernel.lookUp(ROOT, "f").inode();
    assertThat(kernel.open(weak).errno()).isEqualTo(Errno.EOPNOTSUPP);
    cluster.isDenied = true;
    assertThat(kernel.open(file).errno()).isEqualTo(Errno.EACCES);
  }

  @Test
  void a_listing_that_proves_old_is_not_believed_any_more() throws Exception {
    cluster.freshness = Duration.ofSeconds(30);
    cluster.put("d/f", 10, "1");
    long directory = kernel.lookUp(ROOT, "d").inode();
    long handle = kernel.ask(new FuseRequest.OpenDirectory(kernel.header(directory))).handle();
    kernel.names(directory, handle, 0, false);
    cluster.put("d/f", 10, "2");
    long old = kernel.lookUp(directory, "f").inode();
    assertThat(kernel.open(old).errno()).isEqualTo(Errno.ESTALE);
    assertThat(kernel.open(kernel.lookUp(directory, "f").inode()).errno()).isZero();
  }

  @Test
  void a_cluster_that_hangs_is_an_error_at_the_deadline() throws Exception {
    restart(Duration.ofSeconds(2), process -> false);
    cluster.put("f", 2_000_000, "1");
    long handle = openFile("f");
    cluster.hang = new CountDownLatch(1);
    assertThat(kernel.read(handle, 0, 4_096).errno()).isEqualTo(Errno.EIO);
  }

  @Test
  void a_read_is_broken_off_for_who_dies_and_for_nobody_else() throws Exception {
    AtomicBoolean isDying = new AtomicBoolean();
    restart(Duration.ofSeconds(20), process -> process == ScriptedKernel.PROCESS && isDying.get());
    cluster.put("f", 2_000_000, "1");
    long handle = openFile("f");
    cluster.hang = new CountDownLatch(1);
    FuseRequest first = new FuseRequest.Read(kernel.header(0), handle, 0, 100, false);
    kernel.send(first);
    kernel.send(new FuseRequest.Interrupt(kernel.header(0), first.header().unique()));
    cluster.hang.countDown();
    assertBytes(kernel.await(first).bytes(), "1", 0, 100);

    cluster.hang = new CountDownLatch(1);
    isDying.set(true);
    FuseRequest second = new FuseRequest.Read(kernel.header(0), handle, 0, 100, false);
    kernel.send(second);
    kernel.send(new FuseRequest.Interrupt(kernel.header(0), second.header().unique()));
    assertThat(kernel.await(second).errno()).isEqualTo(Errno.EINTR);
    FuseRequest gone = new FuseRequest.Interrupt(kernel.header(0), 12_345);
    assertThat(kernel.ask(gone).errno()).as("say it again").isEqualTo(Errno.EAGAIN);
  }

  @Test
  void half_of_the_channels_wait_in_requests_and_the_others_go_on() throws Exception {
    kernel.end();
    kernel = ScriptedKernel.withChannels(cluster, 4);
    cluster.put("f", 100, "1");
    long inode = kernel.find("f");
    cluster.hang = new CountDownLatch(1);
    List<FuseRequest> opens = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      opens.add(new FuseRequest.Open(kernel.header(inode), 0, false));
      kernel.send(opens.getLast());
    }

    assertThat(kernel.ask(new FuseRequest.StatFs(kernel.header(ROOT))).errno()).isZero();

    cluster.hang.countDown();
    List<Thread> threads = new ArrayList<>();
    for (FuseRequest open : opens) {
      ScriptedKernel.Answer opened = kernel.await(open);
      threads.add(opened.by());
      assertBytes(kernel.read(opened.handle(), 0, 100).bytes(), "1", 0, 100);
    }
    // One more open may have been on its way when the bytes came.
    assertThat(threads).filteredOn(thread -> !thread.isVirtual()).hasSizeBetween(2, 3);
  }

  @Test
  void changes_are_refused_and_what_the_kernel_does_better_is_left_to_it() throws Exception {
    for (int errno : List.of(Errno.EROFS, Errno.ENOSYS, Errno.ENOTTY, Errno.EINVAL)) {
      assertThat(kernel.ask(new FuseRequest.Unsupported(kernel.header(ROOT), errno)).errno())
          .isEqualTo(errno);
    }
    assertThat(kernel.open(ROOT).errno()).isEqualTo(Errno.EISDIR);
    assertThat(kernel.ask(new FuseRequest.StatFs(kernel.header(ROOT))).bytes().getInt(44))
        .isEqualTo(255);
  }

  @Test
  void has_blocks_and_inodes_so_that_df_lists_it() throws Exception {
    ByteBuffer answer = kernel.ask(new FuseRequest.StatFs(kernel.header(ROOT))).bytes();
    assertThat(answer.getLong(0)).as("blocks").isPositive();
    assertThat(answer.getLong(16)).as("available blocks").isEqualTo(answer.getLong(0));
    assertThat(answer.getLong(24)).as("inodes").isPositive();
  }

  @Test
  void look_ups_opens_and_reads_wait_until_a_node_answers() throws Exception {
    cluster.put("small", 100, "1");
    cluster.put("large", FakeCluster.BLOCK, "1");
    cluster.unanswered.set(4);
    long large = kernel.find("large");
    cluster.unanswered.set(4);
    long handle = kernel.open(large).handle();
    cluster.unanswered.set(4);
    assertBytes(kernel.read(handle, 0, 100).bytes(), "1", 0, 100);
    cluster.unanswered.set(4);
    assertThat(kernel.list(ROOT)).isZero();

    cluster.fetches.clear();
    cluster.readFaults.addAll(Collections.nCopies(4, ReadException.Kind.UNAVAILABLE));
    long small = openFile("small");
    assertThat(cluster.fetches).as("the open has fetched the bytes").hasSize(5);
    assertBytes(kernel.read(small, 0, 100).bytes(), "1", 0, 100);
  }

  @Test
  void a_cluster_that_stays_away_is_an_error_and_never_a_missing_name() throws Exception {
    restart(Duration.ofSeconds(1), process -> false);
    cluster.unanswered.set(Integer.MAX_VALUE);
    assertThat(kernel.lookUp(ROOT, "f").errno()).isEqualTo(Errno.EIO);
  }

  @Test
  void a_killed_program_leaves_while_more_requests_wait_than_may_work() throws Exception {
    restart(Duration.ofMinutes(1), process -> true);
    cluster.unanswered.set(Integer.MAX_VALUE);
    try {
      for (int i = 0; i < 600; i++) {
        kernel.send(new FuseRequest.Lookup(kernel.header(ROOT), "f"));
      }
      FuseRequest last = new FuseRequest.Lookup(kernel.header(ROOT), "f");
      kernel.send(last);
      kernel.send(new FuseRequest.Interrupt(kernel.header(0), last.header().unique()));
      assertThat(kernel.await(last).errno()).isEqualTo(Errno.EINTR);
    } finally {
      cluster.unanswered.set(0);
    }
  }

  @Test
  void a_user_whose_requests_hang_leaves_room_for_the_others() throws Exception {
    restart(Duration.ofMinutes(5), _ -> false);
    cluster.put("cold", 10, "1");
    cluster.put("other", 10, "1");
    long handle = openFile("cold");
    cluster.hang = new CountDownLatch(1);
    for (int i = 0; i < 900; i++) {
      kernel.send(new FuseRequest.Read(kernel.header(0, 1001), handle, 0, 10, false));
    }
    assertThat(kernel.ask(new FuseRequest.Lookup(kernel.header(ROOT, 1002), "other")).inode())
        .isPositive();
  }
}
