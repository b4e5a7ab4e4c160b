package io.blockring.mount.serve;

import static io.blockring.mount.serve.FakeCluster.BLOCK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.names.Digest;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.filecache.CacheDirectory;
import io.blockring.mount.filecache.FileCache;
import io.blockring.mount.filecache.FileScrub;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.Passthrough;
import io.blockring.mount.kernel.ThisProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies on a real disk. Closing saves nothing, so a restart here finds what a kill leaves. */
class BackingFilesTest {
  private static final int SIZE = 3 * BLOCK + 777;

  private final FakeCluster cluster = new FakeCluster();
  private final FakePassthrough kernel = new FakePassthrough();
  @TempDir private Path home;
  private CacheDirectory directory;
  private BackingFiles local;
  private long limitBytes = 100L * BLOCK;
  private volatile LongSupplier spareBytes = () -> Long.MAX_VALUE;

  private static final class FakePassthrough implements Passthrough {
    final Map<Integer, Path> backing = new ConcurrentHashMap<>();
    final Set<Long> dropped = ConcurrentHashMap.newKeySet();
    int lastId;
    boolean isOld;

    @Override
    public int openBacking(Path file) throws IOException {
      if (isOld) {
        throw new IOException("no such ioctl");
      }
      backing.put(++lastId, file);
      return lastId;
    }

    @Override
    public void closeBacking(int id) {
      backing.remove(id);
    }

    @Override
    public void dropPages(long inode) {
      dropped.add(inode);
    }
  }

  @BeforeEach
  void start() throws Exception {
    directory = new CacheDirectory(home, limitBytes, () -> spareBytes.getAsLong());
    var options =
        new FileCache.Options(directory, new ReadAhead(cluster, 32), Duration.ofMinutes(5));
    local = new BackingFiles(cluster, options, kernel, home.resolve("state"));
  }

  @AfterEach
  void stop() throws IOException {
    cluster.hangAhead.countDown();
    local.close();
    directory.close();
  }

  @Test
  void many_readers_fetch_each_byte_once_and_the_copy_survives_a_restart() throws Exception {
    OpenObject file = put("f", SIZE);
    local.open(1, 1, file);
    try (ExecutorService ranks = Executors.newVirtualThreadPerTaskExecutor()) {
      Callable<Boolean> rank = () -> read(file, BLOCK / 2 + 1, BLOCK);
      for (Future<Boolean> read : ranks.invokeAll(Collections.nCopies(8, rank))) {
        assertThat(read.get()).isTrue();
      }
    }
    readFirst(file, SIZE);
    local.release(1, 1);
    awaitComplete(file);
    restart();
    assertThat(kernel.backing.get(local.open(1, 2, file))).hasBinaryContent(bytes(file, 0, SIZE));
    assertThat(fetchedBlocks()).containsExactly(0L, 1L, 2L, 3L);
    cluster.put("f", SIZE, "another version");
    assertThat(local.open(2, 3, find("f"))).isZero();
  }

  @Test
  void a_look_at_the_first_bytes_begins_no_copy() throws Exception {
    OpenObject file = put("f", SIZE);
    assertThat(read(file, 0, 16_384)).isFalse();
    assertThat(path(file, "part")).doesNotExist();
    assertThat(local.fileCache().percent(file)).isZero();
  }

  @Test
  void an_open_inode_keeps_its_mode_and_backing_id_across_daemons() throws Exception {
    OpenObject file = put("f", SIZE);
    assertThat(local.open(1, 1, file)).isZero();
    copy(file);
    restart();
    assertThat(local.open(1, 2, file)).as("beside a cached handle").isZero();
    local.release(1, 1);
    local.release(1, 2);
    int id = local.open(1, 3, file);
    kernel.openBacking(home.resolve("leaked by a kill"));
    restart();
    assertThat(local.open(1, 3, file)).as("the open is resent").isEqualTo(id);
    assertThat(local.open(1, 4, file)).isEqualTo(id);
    local.release(1, 3);
    local.release(1, 3);
    assertThat(kernel.backing).containsOnlyKeys(id);
    local.release(1, 4);
    assertThat(kernel.backing).isEmpty();
  }

  @Test
  void without_passthrough_the_daemon_reads_the_copy_and_discards_a_damaged_one() throws Exception {
    OpenObject file = copy(put("f", SIZE));
    kernel.isOld = true;
    restart();
    cluster.fetches.clear();
    assertThat(local.describe()).contains("through the page cache");
    assertThat(local.open(1, 1, file)).isZero();
    assertThat(read(file, SIZE - 5_000, 5_000)).isTrue();
    assertThat(cluster.fetches).isEmpty();
    zero(path(file, "data"), 100);
    assertThat(read(file, 0, 10)).isFalse();
    assertThat(path(file, "data")).doesNotExist();
  }

  @Test
  void the_scrub_drops_damaged_files_and_no_new_open_gets_their_bytes() throws Exception {
    OpenObject whole = copy(put("whole", SIZE));
    OpenObject damaged = copy(put("damaged", SIZE));
    OpenObject withoutSums = copy(put("without sums", SIZE));
    restart();
    assertThat(local.open(1, 1, damaged)).isPositive();
    zero(path(damaged, "data"), SIZE - 4);
    Files.delete(path(withoutSums, "sums"));

    new FileScrub(directory).pass();

    assertThat(List.of(whole, damaged, withoutSums))
        .map(local.fileCache()::percent)
        .containsExactly(100, 0, 0);
    assertThatThrownBy(() -> local.open(1, 2, damaged))
        .isInstanceOfSatisfying(
            ErrnoException.class, e -> assertThat(e.errno()).isEqualTo(Errno.ESTALE));
    assertThat(local.open(2, 3, damaged)).isZero();
    assertThat(path(copy(damaged), "data")).hasBinaryContent(bytes(damaged, 0, SIZE));
  }

  @Test
  void after_a_power_loss_only_blocks_with_a_lost_write_are_fetched_again() throws Exception {
    OpenObject file = copy(put("f", SIZE));
    restart();
    Files.move(path(file, "data"), path(file, "part"));
    zero(path(file, "part"), 2 * BLOCK - 4_096);
    zero(path(file, "sums"), 3 * BLOCK / 1024);
    cluster.fetches.clear();
    assertThat(local.fileCache().percent(file)).isEqualTo(75);
    assertThat(local.open(1, 1, file)).isZero();
    assertThat(path(copy(file), "data")).hasBinaryContent(bytes(file, 0, SIZE));
    assertThat(fetchedBlocks()).containsExactly(1L, 3L);
  }

  @Test
  void a_full_disk_is_a_miss_and_leaves_no_copy() throws Exception {
    OpenObject file = put("f", SIZE);
    Files.write(path(file, "part"), new byte[SIZE]);
    Files.createSymbolicLink(path(file, "sums"), Path.of("/dev/full"));
    assertThat(read(file, 0, BLOCK)).isFalse();
    restart();
    assertThat(path(file, "part")).doesNotExist();
    assertThat(path(file, "data")).doesNotExist();
  }

  @Test
  void a_hanging_disk_is_a_miss_until_it_answers_again() throws Exception {
    OpenObject file = copy(put("f", SIZE));
    OpenObject other = put("other", SIZE);
    // An eviction that hangs holds this lock.
    synchronized (directory) {
      assertThat(local.fileCache().read(other, 0, BLOCK, 0, _ -> {}, ReadScope.forReader(20)))
          .isFalse();
      assertThat(local.open(1, 1, file)).isZero();
      assertThat(read(file, 0, BLOCK)).isFalse();
      local.release(1, 1);
    }
    await(() -> read(file, 0, BLOCK));
    assertThat(local.open(1, 2, file)).isPositive();
  }

  @Test
  void a_planted_directory_is_refused_before_anything_is_written() throws Exception {
    Path scratch = Files.createDirectory(home.resolve("scratch"));
    Path victim = Files.createDirectory(home.resolve("victim"));
    Files.createSymbolicLink(scratch.resolve("copies"), victim);
    assertThatThrownBy(() -> new CacheDirectory(scratch, limitBytes))
        .hasMessageContaining("must be a directory of user");
    assertThat(victim).isEmptyDirectory();
  }

  @Test
  void a_block_that_breaks_off_is_fetched_again() throws Exception {
    OpenObject file = put("f", SIZE);
    cluster.readFaults.addAll(Collections.nCopies(2, ReadException.Kind.UNAVAILABLE));
    copy(file);
    assertThat(path(file, "data")).hasBinaryContent(bytes(file, 0, SIZE));
  }

  @Test
  void a_fill_outlasts_an_interruption() throws Exception {
    OpenObject file = put("f", 24 * BLOCK);
    cluster.hangAhead = new CountDownLatch(1);
    readFirst(file, 12 * BLOCK);
    cluster.unanswered.set(16);
    cluster.readFaults.addAll(Collections.nCopies(8, ReadException.Kind.UNAVAILABLE));
    cluster.hangAhead.countDown();
    awaitComplete(file);
  }

  @Test
  void evicts_the_least_recently_used_copy_that_is_not_open() throws Exception {
    List<OpenObject> files = new ArrayList<>();
    for (String key : List.of("open", "used again", "unused")) {
      files.add(copy(put(key, BLOCK)));
    }
    local.open(1, 1, files.getFirst());
    limitBytes = 7L * BLOCK / 2;
    restart();
    for (int i = 0; i < files.size(); i++) {
      Files.setLastModifiedTime(path(files.get(i), "data"), FileTime.fromMillis(1_000L * i));
    }
    OpenObject large = put("too large beside the open one", 3 * BLOCK);
    readFirst(large, large.size());
    assertThat(path(large, "part")).doesNotExist();
    local.open(2, 2, files.get(1));
    local.release(2, 2);
    copy(put("new", BLOCK));
    assertThat(files).map(local.fileCache()::percent).containsExactly(100, 100, 0);
  }

  @Test
  void a_page_fault_does_not_wait_for_stuck_prefetching() throws Exception {
    cluster.hangAhead = new CountDownLatch(1);
    OpenObject file = put("f", 16 * BLOCK);
    local.open(1, 1, file);
    assertThat(read(file, 0, BLOCK, 16)).isTrue();
    await(() -> fetchedBlocks().size() == 9);

    assertThat(read(file, 15 * BLOCK, 4_096)).as("a block in the queue").isTrue();

    assertThat(local.fileCache().percent(file)).isEqualTo(12);
    local.release(1, 1);
    cluster.hangAhead.countDown();
    await(() -> kernel.dropped.contains(1L));
  }

  @Test
  void the_rest_of_a_file_is_fetched_only_after_half_of_it_was_read() throws Exception {
    OpenObject file = put("model.safetensors", 24 * BLOCK);

    local.open(1, 1, file);
    readFirst(file, 11 * BLOCK);
    restart();
    assertThat(fetchedBlocks()).hasSize(11);

    readFirst(file, 2 * BLOCK);

    awaitComplete(file);
    assertThat(fetchedBlocks()).hasSize(24);
  }

  @Test
  void a_look_evicts_nothing_and_what_it_left_is_evicted_first() throws Exception {
    limitBytes = 25L * BLOCK;
    restart();
    OpenObject model = copy(put("model", 12 * BLOCK));
    OpenObject first = put("first", 12 * BLOCK);
    OpenObject second = put("second", 12 * BLOCK);

    readFirst(first, 4 * BLOCK);
    readFirst(second, 8 * BLOCK);
    assertThat(List.of(model, first, second))
        .map(local.fileCache()::percent)
        .containsExactly(100, 33, 0);

    restart();
    copy(second);
    assertThat(List.of(model, first)).map(local.fileCache()::percent).containsExactly(100, 0);
  }

  @Test
  @Tag("long")
  void the_floor_of_free_space_holds_when_another_program_fills_the_disk() throws Exception {
    OpenObject old = copy(put("old", 2 * BLOCK));
    OpenObject file = put("f", 40 * BLOCK);
    restart();
    local.open(1, 1, file);
    readFirst(file, 9 * BLOCK);

    spareBytes = () -> Files.exists(path(old, "data")) ? 0 : BLOCK;
    assertThat(read(file, 9 * BLOCK, BLOCK)).isTrue();
    assertThat(path(old, "data")).doesNotExist();

    spareBytes = () -> 0;
    assertThat(read(file, 10 * BLOCK, BLOCK)).isFalse();
    assertThat(local.fileCache().percent(file)).as("it keeps its blocks").isEqualTo(25);
    assertThat(read(file, 0, BLOCK)).isTrue();

    spareBytes = () -> Long.MAX_VALUE;
    restart();
    cluster.fetches.clear();
    copy(file);
    assertThat(fetchedBlocks()).hasSize(30);
  }

  @Test
  void blocks_on_their_way_count_against_the_floor() throws Exception {
    OpenObject file = put("f", 16 * BLOCK);
    local.open(1, 1, file);
    readFirst(file, BLOCK);
    cluster.hangAhead = new CountDownLatch(1);
    spareBytes = () -> 2L * BLOCK;
    read(file, 0, BLOCK, 3);
    await(() -> fetchedBlocks().size() == 3);

    assertThat(read(file, 9 * BLOCK, BLOCK)).isFalse();
    cluster.hangAhead.countDown();
    await(() -> read(file, 9 * BLOCK, 1));
  }

  @Test
  void closed_files_give_way_when_others_fill_the_disk() throws Exception {
    OpenObject open = copy(put("open", BLOCK));
    OpenObject closed = copy(put("closed", BLOCK));
    local.open(1, 1, open);
    spareBytes = () -> -50L * BLOCK;

    await(() -> Files.notExists(path(closed, "data")));
    assertThat(path(open, "data")).exists();
  }

  @Test
  void a_removed_folder_is_made_again_but_a_planted_one_is_not_read() throws Exception {
    OpenObject file = copy(put("f", SIZE));
    restart();
    Path away = Files.move(home.resolve("copies"), home.resolve("away"));
    Files.delete(away.resolve("lock"));
    Files.createFile(away.resolve("lock"));
    Files.createSymbolicLink(home.resolve("copies"), away);
    assertThat(local.open(1, 1, file)).isZero();
    assertThat(read(file, 0, BLOCK)).isFalse();
    local.release(1, 1);

    Files.delete(home.resolve("copies"));
    assertThat(path(copy(file), "data")).hasBinaryContent(bytes(file, 0, SIZE));
  }

  @Test
  void a_later_epoch_of_a_mount_fetches_no_small_file() throws Exception {
    int size = BLOCK - 1;
    OpenObject file = put("f", size);
    for (int epoch = 0; epoch < 2; epoch++) {
      ScriptedKernel mount = ScriptedKernel.withFileCache(cluster, local);
      ByteBuffer got = mount.read(mount.open(mount.find("f")).handle(), 0, size).bytes();
      assertThat(got).isEqualTo(ByteBuffer.wrap(bytes(file, 0, size)));
      mount.end();
      restart();
    }
    assertThat(cluster.fetches).hasSize(1);
  }

  @Test
  void small_files_share_packs_and_survive_a_restart() throws Exception {
    List<OpenObject> files = keepSmall("f", 60, 100_000);

    assertThat(files).allMatch(this::readSmall);
    assertThat(local.fileCache().percent(files.getFirst())).isEqualTo(100);
    assertThat(packs()).hasSize(4);
    cluster.put("f0", 100_000, "another version");
    assertThat(readSmall(find("f0"))).isFalse();
    assertThat(local.fileCache().percent(find("f0"))).isZero();
  }

  @Test
  void a_damaged_small_file_is_a_miss_until_it_is_kept_again() throws Exception {
    List<OpenObject> files = keepSmall("f", 2, 1_000);
    zero(packs().getFirst(), 996);

    assertThat(files).map(this::readSmall).containsExactly(false, true);
    assertThat(keepSmall("f", 1, 1_000)).allMatch(this::readSmall);
  }

  @Test
  void no_flipped_bit_of_the_table_gives_a_wrong_byte() throws Exception {
    limitBytes = 2L * BLOCK;
    restart();
    List<OpenObject> files = keepSmall("f", 3, 100);
    Path table = home.resolve("copies/packs");
    byte[] whole = Files.readAllBytes(table);

    long misses = 0;
    for (int at = 0; at < whole.length; at++) {
      byte[] damaged = whole.clone();
      damaged[at] ^= (byte) (0x80 >> (at % 8));
      Files.write(table, damaged, StandardOpenOption.WRITE);
      misses += files.stream().filter(file -> !readSmall(file)).count();
    }
    assertThat(misses).as("each byte of three slots matters").isEqualTo(3 * 32);
  }

  @Test
  void a_full_table_forgets_only_files_that_were_unused_for_an_hour() throws Exception {
    limitBytes = 4L * BLOCK;
    restart();
    List<OpenObject> old = keepSmall("old", 1_000, 10);
    assertThat(old).filteredOn(this::readSmall).hasSize(128);

    Path pack = packs().getFirst();
    assertThat(keepSmall("new", 16, 10)).noneMatch(this::readSmall);

    Files.setLastModifiedTime(pack, FileTime.fromMillis(0));
    assertThat(keepSmall("new", 16, 10)).allMatch(this::readSmall);
    assertThat(old).filteredOn(this::readSmall).hasSize(128 - 16);
  }

  @Test
  void a_table_with_room_keeps_files_that_were_unused_for_long() throws Exception {
    limitBytes = 4L * BLOCK;
    restart();
    List<OpenObject> old = keepSmall("old", 20, 10);
    Files.setLastModifiedTime(packs().getFirst(), FileTime.fromMillis(0));

    assertThat(keepSmall("new", 20, 10)).allMatch(this::readSmall);
    assertThat(old).allMatch(this::readSmall);
  }

  @Test
  void another_size_frees_the_room_of_the_small_files() throws Exception {
    for (int blocks : List.of(9, 11, 4)) {
      limitBytes = (long) blocks * BLOCK;
      restart();
      assertThat(keepSmall("f", 2 * (blocks - 1), BLOCK / 2)).allMatch(this::readSmall);
      assertThat(packs()).hasSize(blocks - 1);
    }
  }

  @Test
  void a_large_file_evicts_an_old_one_before_small_files_in_use() throws Exception {
    limitBytes = 7L * BLOCK / 2;
    restart();
    OpenObject old = copy(put("old", 2 * BLOCK));
    Files.setLastModifiedTime(path(old, "data"), FileTime.fromMillis(0));
    List<OpenObject> files = keepSmall("f", 1, 10);

    copy(put("new", 2 * BLOCK));

    assertThat(files).allMatch(this::readSmall);
    assertThat(path(old, "data")).doesNotExist();
  }

  @Test
  void small_files_evict_only_what_is_closed_and_was_unused_for_an_hour() throws Exception {
    limitBytes = 7L * BLOCK / 2;
    restart();
    OpenObject model = copy(put("model", 2 * BLOCK));
    List<OpenObject> first = keepSmall("first", 4, BLOCK / 2);
    assertThat(first).map(this::readSmall).containsExactly(true, true, false, false);

    local.open(1, 1, model);
    Files.setLastModifiedTime(path(model, "data"), FileTime.fromMillis(0));
    assertThat(keepSmall("second", 1, 10)).noneMatch(this::readSmall);

    local.release(1, 1);
    assertThat(keepSmall("second", 1, 10)).allMatch(this::readSmall);
    assertThat(path(model, "data")).doesNotExist();
    assertThat(readSmall(first.getFirst())).isTrue();
  }

  @Test
  void small_files_evict_a_closed_file_that_got_only_a_look() throws Exception {
    limitBytes = 41L * BLOCK;
    restart();
    OpenObject scanned = put("scanned", 40 * BLOCK);
    readFirst(scanned, BLOCK);
    restart(); // The fetch may hold the file a little longer than its reader.
    assertThat(path(scanned, "part")).exists();

    assertThat(keepSmall("f", 6, BLOCK / 2)).allMatch(this::readSmall);
    assertThat(path(scanned, "part")).doesNotExist();
  }

  @Test
  void a_lower_size_takes_effect_with_the_next_small_file() throws Exception {
    OpenObject model = copy(put("model", 4 * BLOCK));
    limitBytes = 3L * BLOCK;
    restart();

    keepSmall(put("small", 10));

    await(() -> Files.notExists(path(model, "data")));
  }

  @Test
  void a_directory_of_another_user_is_refused() throws Exception {
    assumeTrue(ThisProcess.userId() == 0, "only root can give a directory away");
    Path prepared = Files.createDirectory(home.resolve("prepared"));
    Files.setAttribute(prepared, "unix:uid", 65_534);

    assertThatThrownBy(() -> new CacheDirectory(prepared, limitBytes))
        .hasMessageContaining("it belongs to user 65534");
  }

  @Test
  void small_files_leave_the_floor_and_give_way_to_a_large_file() throws Exception {
    limitBytes = 5L * BLOCK / 2;
    restart();
    List<OpenObject> files = keepSmall("f", 1, 10);
    copy(put("model", 2 * BLOCK));
    assertThat(files).noneMatch(this::readSmall);

    limitBytes = 100L * BLOCK;
    spareBytes = () -> 0;
    restart();
    assertThat(keepSmall("f", 1, 10)).noneMatch(this::readSmall);
  }

  @Test
  void a_planted_folder_gives_and_gets_no_small_file() throws Exception {
    OpenObject file = keepSmall("f", 1, 10).getFirst();
    Path away = Files.move(home.resolve("copies"), home.resolve("away"));
    Files.move(away.resolve("lock"), away.resolve("old lock"));
    Files.createSymbolicLink(home.resolve("copies"), away);

    assertThat(readSmall(file)).isFalse();
    keepSmall(put("secret", 10));
    assertThat(packs()).hasSize(1);
  }

  /** Offers new small files to the file cache, and then restarts it. */
  private List<OpenObject> keepSmall(String prefix, int count, int size) throws Exception {
    List<OpenObject> files = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      files.add(put(prefix + i, size));
      keepSmall(files.getLast());
    }
    restart();
    return files;
  }

  private void keepSmall(OpenObject file) throws InterruptedException {
    CountDownLatch released = new CountDownLatch(1);
    ByteBuffer content = ByteBuffer.wrap(bytes(file, 0, (int) file.size()));
    local
        .fileCache()
        .keepSmall(Objects.requireNonNull(file.version()), content, released::countDown);
    assertThat(released.await(2, TimeUnit.MINUTES)).isTrue();
  }

  /** Whether a pack answered; fails on a wrong byte. */
  private boolean readSmall(OpenObject file) {
    ByteBuffer got = ByteBuffer.allocate((int) file.size());
    boolean isHit = local.fileCache().readSmall(Objects.requireNonNull(file.version()), got::put);
    assertThat(got.flip()).isEqualTo(ByteBuffer.wrap(bytes(file, 0, isHit ? got.capacity() : 0)));
    return isHit;
  }

  private List<Path> packs() throws IOException {
    try (var files = Files.list(home.resolve("copies"))) {
      return files.filter(file -> file.toString().endsWith(".part")).toList();
    }
  }

  private void restart() throws Exception {
    stop();
    start();
  }

  private OpenObject put(String key, int size) throws ReadException {
    cluster.put(key, size, key);
    return find(key);
  }

  private OpenObject find(String key) throws ReadException {
    return cluster.open(
        FakeCluster.MODELS, key, Namespace.Intent.READ, ReadScope.forReader(60_000));
  }

  /** Whether the copy answered; fails on a wrong byte. */
  private boolean read(OpenObject file, long offset, int count) {
    return read(file, offset, count, 0);
  }

  private boolean read(OpenObject file, long offset, int count, int nearBlock) {
    ByteBuffer got = ByteBuffer.allocate(count);
    boolean isHit =
        local
            .fileCache()
            .read(file, offset, count, nearBlock, got::put, ReadScope.forReader(60_000));
    assertThat(got.flip()).isEqualTo(ByteBuffer.wrap(bytes(file, offset, isHit ? count : 0)));
    return isHit;
  }

  private OpenObject copy(OpenObject file) throws InterruptedException {
    readFirst(file, file.size());
    awaitComplete(file);
    return file;
  }

  /** Reads as one program does between its open and its close. */
  private void readFirst(OpenObject file, long bytes) {
    Digest digest = Objects.requireNonNull(file.version()).digest();
    local.fileCache().hold(digest);
    for (long at = 0; at < bytes; at += BLOCK) {
      read(file, at, (int) Math.min(BLOCK, bytes - at));
    }
    local.fileCache().release(digest);
  }

  private void awaitComplete(OpenObject file) throws InterruptedException {
    await(() -> local.fileCache().percent(file) == 100);
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    ReadScope timeout = ReadScope.forReader(120_000);
    while (!condition.getAsBoolean()) {
      assertThat(timeout.isExpired()).as("waited for two minutes").isFalse();
      Thread.sleep(5);
    }
  }

  private List<Long> fetchedBlocks() {
    return cluster.fetches.stream().map(fetch -> fetch.offset() / BLOCK).sorted().toList();
  }

  private Path path(OpenObject file, String kind) {
    return home.resolve("copies/" + Objects.requireNonNull(file.version()).digest() + "." + kind);
  }

  private static byte[] bytes(OpenObject file, long offset, int count) {
    byte[] bytes = new byte[count];
    for (int i = 0; i < count; i++) {
      bytes[i] = FakeCluster.at(file.etag(), offset + i);
    }
    return bytes;
  }

  private static void zero(Path file, int offset) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate(4), offset);
    }
  }
}
