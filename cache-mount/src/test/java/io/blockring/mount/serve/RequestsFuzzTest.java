package io.blockring.mount.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.ReadAhead;
import io.blockring.mount.Fuzzer;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FileLock;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.FuseRequest.Write.Way;
import io.blockring.mount.kernel.KernelChannel;
import io.blockring.mount.kernel.Ownership;
import io.blockring.mount.staging.Bucket;
import io.blockring.mount.staging.Commits;
import io.blockring.mount.staging.Journal;
import io.blockring.mount.staging.ListedBucket;
import io.blockring.mount.staging.Patience;
import io.blockring.mount.staging.StagedFiles;
import io.blockring.mount.staging.StagingDirectory;
import io.blockring.mount.tree.InodeTable;
import io.blockring.wire.v1.User;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends a writable mount the odd fields that programs can choose, while the bucket names odd
 * owners. What the kernel itself rules out, such as a negative offset, is left out.
 */
class RequestsFuzzTest {
  private static final Duration TIMEOUT = Duration.ofMillis(1);

  /** A size between these would be a good one, and its save would take long. */
  private static final List<Long> OFFSETS =
      List.of(0L, 0L, 1L, 4_095L, 4_096L, 1L << 52, Long.MAX_VALUE);

  private static final List<Integer> IDS = List.of(0, 0, 1, 1, 2, -2);

  private final Set<Class<?>> succeeded = new HashSet<>();

  @Test
  @Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void each_request_gets_an_answer_or_an_error_number(@TempDir Path folder) {
    Fuzzer.run(
        8,
        odd -> {
          try (var directory = new StagingDirectory(Files.createTempDirectory(folder, ""))) {
            new Kernel(odd, directory).run();
          }
        });
    assertThat(succeeded).contains(FuseRequest.Change.class.getPermittedSubclasses());
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void a_rename_of_an_open_file_onto_itself_changes_nothing(@TempDir Path folder)
      throws IOException {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      long root = InodeTable.ROOT;
      kernel.send(new FuseRequest.Create(kernel.header(root), "a", 0));
      kernel.send(new FuseRequest.Rename(kernel.header(root), "a", root, "a", true));

      assertThat(succeeded).contains(FuseRequest.Rename.class);
      assertThat(kernel.journal.files().named("runs", "a")).isNotNull();
    }
  }

  @ParameterizedTest
  @CsvSource({"2, b/", "1024, b/", "20001, a/"})
  void a_folder_of_many_ranks_moves_whole_or_not_at_all_in_a_slow_bucket(
      int files, String prefix, @TempDir Path folder) throws IOException {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      IntStream.range(0, files).forEach(rank -> kernel.nodes.put("a/" + rank, ""));
      kernel.nodes.slowDownPuts(kernel.journal);
      long root = InodeTable.ROOT;
      kernel.send(new FuseRequest.Rename(kernel.header(root), "a", root, "b", false));

      assertThat(kernel.nodes.keys())
          .hasSizeGreaterThanOrEqualTo(files)
          .allMatch(key -> key.startsWith(prefix));
    }
  }

  @Test
  void after_a_broken_rename_no_folder_moves_into_its_own_part_and_no_checkpoint_is_deleted(
      @TempDir Path folder) throws IOException {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      List<String> keys = List.of("run/good", "run/new/", "run/tmp/weights");
      keys.forEach(key -> kernel.nodes.put(key, ""));
      FuseRequest.Header run = kernel.lookUp(InodeTable.ROOT, "run");
      long part = kernel.lookUp(run.inode(), "new").inode();
      kernel.nodes.refusePuts(true);
      kernel.send(new FuseRequest.Rename(run, "tmp", run.inode(), "new", true));
      kernel.nodes.refusePuts(false);

      kernel.send(new FuseRequest.Rename(run, "tmp", part, "tmp", false));
      kernel.send(new FuseRequest.Unlink(run, "good"));
      assertThat(kernel.nodes.keys()).hasSameElementsAs(keys);

      kernel.send(new FuseRequest.Rename(run, "tmp", run.inode(), "new", true));
      kernel.send(new FuseRequest.Unlink(run, "good"));
      assertThat(kernel.nodes.keys()).containsOnly("run/new/", "run/new/weights");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"open", "truncate", "create"})
  void a_call_that_was_killed_while_it_waited_leaves_its_name_alone(
      String call, @TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("last", "good");
      kernel.lookUp(InodeTable.ROOT, "last");
      FuseRequest.Header file = byRoot(kernel.inodes.getLast());
      kernel.nodes.refusePuts(true);
      var pending = new KernelSession.PendingRequest(kernel.files, kernel, emptying(call, file));
      pending.breakOff();

      assertThat(failureOf(kernel, pending)).hasMessageContaining("killed");
      assertThat(kernel.journal.unsaved("/")).isEmpty();
      // A staged file would hide the next save of another host.
      assertThat(kernel.journal.files().below("runs", "")).isEmpty();
    }
  }

  @Test
  void a_killed_creation_leaves_the_writer_of_a_deleted_name_alone(@TempDir Path folder)
      throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.send(new FuseRequest.Create(byRoot(InodeTable.ROOT), "new", /* flags= */ 01101));
      Handle writer = kernel.handles.getLast();
      FuseRequest.Header file = byRoot(writer.inode);
      kernel.send(new FuseRequest.Sync(file, writer.number));
      kernel.nodes.keys().clear();
      kernel.lookUp(InodeTable.ROOT, "new");
      var pending =
          new KernelSession.PendingRequest(kernel.files, kernel, emptying("create", file));
      pending.breakOff();
      assertThat(failureOf(kernel, pending)).hasMessageContaining("killed");

      kernel.send(
          new FuseRequest.Write(file, writer.number, 0, UTF_8.encode("new"), false, Way.DIRECT));
      kernel.send(new FuseRequest.Release(file, writer.number));
      assertThat(kernel.nodes.keys()).containsOnly("new");
    }
  }

  private static FuseRequest emptying(String call, FuseRequest.Header file) {
    return switch (call) {
      case "open" -> new FuseRequest.Open(file, /* flags= */ 01001, false);
      case "truncate" -> new FuseRequest.SetAttributes(file, 0, -1, -1, -1);
      default -> new FuseRequest.Create(byRoot(InodeTable.ROOT), "new", /* flags= */ 01101);
    };
  }

  private static Throwable failureOf(Kernel kernel, KernelSession.PendingRequest pending) {
    pending.mayBlock = true;
    Patience.beginCall(pending.call);
    try {
      return catchThrowable(() -> kernel.files.handle(pending));
    } finally {
      Patience.endCall();
    }
  }

  @ParameterizedTest
  @CsvSource({"open, false", "open, true", "truncate, false"})
  void a_call_that_was_killed_behind_a_retry_leaves_the_failed_save_alone(
      String call, boolean hasReader, @TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.refusePuts(true);
      kernel.send(new FuseRequest.Create(byRoot(InodeTable.ROOT), "last", /* flags= */ 01101));
      Handle writer = kernel.handles.getLast();
      FuseRequest.Header file = byRoot(writer.inode);
      kernel.send(
          new FuseRequest.Write(file, writer.number, 0, UTF_8.encode("new"), false, Way.DIRECT));
      kernel.send(new FuseRequest.Release(file, writer.number));
      if (hasReader) {
        assertThat(kernel.open("last", 1, /* flags= */ 0)).isTrue();
      }
      var pending = new KernelSession.PendingRequest(kernel.files, kernel, emptying(call, file));
      var outcome = new FutureTask<>(() -> failureOf(kernel, pending));

      var failed = Objects.requireNonNull(kernel.journal.files().named("runs", "last"));
      ListedBucket.whileAwaited(failed, new Thread(outcome), pending::breakOff);

      assertThat(kernel.journal.entries(0, "/")).extracting(Journal.Entry::size).containsOnly(3L);
      assertThat(kernel.journal.files().named("runs", "last")).isSameAs(failed);
      assertThat(outcome.get()).hasMessageContaining("killed");
    }
  }

  @ParameterizedTest
  @CsvSource({"true, run, run/step-1", "true, step-2, step-1", "false, step-2, run/step-1"})
  void a_save_that_fails_at_a_look_up_holds_deletions_back(
      boolean isAtTop, String name, String old, @TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("run/step-1", "good");
      long run = kernel.lookUp(InodeTable.ROOT, "run").inode();
      Commits commits = kernel.journal.commits();
      commits.admit(0, "runs", old, true, null);

      kernel.nodes.isCutOff = true;
      kernel.send(new FuseRequest.Lookup(byRoot(isAtTop ? InodeTable.ROOT : run), name));
      kernel.nodes.isCutOff = false;

      assertThatThrownBy(() -> commits.admit(0, "runs", old, true, null))
          .hasMessageContainingAll("held back", name);
      commits.admit(1, "runs", old, true, null);
      commits.admit(0, "runs", "other/step-1", true, null);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"open", "open in place", "rename"})
  void a_call_that_a_failed_save_has_kept_back_holds_deletions_after_that_save_is_removed(
      String call, @TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      List.of("good", "tmp").forEach(key -> kernel.nodes.put(key, "bytes"));
      FuseRequest.Header root = byRoot(InodeTable.ROOT);
      kernel.nodes.refusePuts(true);
      kernel.createAndRelease("meta");
      kernel.nodes.refusePuts(false);
      kernel.lookUp(InodeTable.ROOT, "tmp");
      FuseRequest.Header tmp = byRoot(kernel.inodes.getLast());
      kernel.send(
          switch (call) {
            case "rename" -> new FuseRequest.Rename(root, "tmp", root.inode(), "next", true);
            case "open in place" -> new FuseRequest.Open(tmp, /* flags= */ 2, false);
            default -> emptying(call, tmp);
          });

      kernel.send(new FuseRequest.Unlink(root, "meta"));
      assertThat(kernel.journal.entries(0, "/")).isEmpty();
      kernel.send(new FuseRequest.Unlink(root, "good"));
      assertThat(kernel.nodes.keys()).containsOnly("good", "tmp");
    }
  }

  @Test
  void a_refused_open_of_a_file_that_was_just_saved_holds_deletions_back(@TempDir Path folder)
      throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("good", "bytes");
      FuseRequest.Header root = byRoot(InodeTable.ROOT);
      FuseRequest.Header last = kernel.createAndRelease("last");
      kernel.nodes.refusePuts(true);
      kernel.createAndRelease("meta");
      kernel.nodes.refusePuts(false);
      assertThat(kernel.files.isAboutStagedFile(emptying("open", last))).isTrue();
      kernel.send(emptying("open", last));

      kernel.send(new FuseRequest.Unlink(root, "meta"));
      assertThat(kernel.journal.entries(0, "/")).isEmpty();
      kernel.send(new FuseRequest.Unlink(root, "good"));
      assertThat(kernel.nodes.keys()).containsOnly("good", "last");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"rename", "readlink"})
  void a_call_that_loses_the_nodes_after_its_look_ups_holds_deletions_back(
      String call, @TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      List.of("good", "tmp", "current.rclonelink").forEach(key -> kernel.nodes.put(key, "bytes"));
      FuseRequest.Header root = byRoot(InodeTable.ROOT);
      kernel.lookUp(InodeTable.ROOT, "current");
      kernel.nodes.isCutOff = true;
      kernel.send(
          call.equals("rename")
              ? new FuseRequest.Rename(root, "tmp", root.inode(), "next", true)
              : new FuseRequest.ReadLink(byRoot(kernel.inodes.getLast())));
      kernel.nodes.isCutOff = false;

      kernel.send(new FuseRequest.Unlink(root, "good"));
      assertThat(kernel.nodes.keys()).contains("good");
    }
  }

  @Test
  void a_link_that_was_read_still_resolves_without_the_nodes(@TempDir Path folder)
      throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      List.of("old", "current.rclonelink").forEach(key -> kernel.nodes.put(key, "bytes"));
      kernel.lookUp(InodeTable.ROOT, "current");
      for (boolean isCutOff : List.of(false, true)) {
        kernel.nodes.isCutOff = isCutOff;
        kernel.send(new FuseRequest.ReadLink(byRoot(kernel.inodes.getLast())));
      }
      kernel.nodes.isCutOff = false;

      kernel.send(new FuseRequest.Unlink(byRoot(InodeTable.ROOT), "old"));
      assertThat(kernel.nodes.keys()).as("an EIO holds deletions back").doesNotContain("old");
    }
  }

  @Test
  void the_rename_of_a_link_that_succeeds_at_last_ends_its_hold(@TempDir Path folder)
      throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      List.of("old", "tmp.rclonelink").forEach(key -> kernel.nodes.put(key, "bytes"));
      FuseRequest.Header root = byRoot(InodeTable.ROOT);
      for (boolean isCutOff : List.of(true, false)) {
        kernel.nodes.isCutOff = isCutOff;
        kernel.send(new FuseRequest.Rename(root, "tmp", root.inode(), "latest", true));
      }

      kernel.send(new FuseRequest.Unlink(root, "old"));
      assertThat(kernel.nodes.keys()).containsOnly("latest.rclonelink");
    }
  }

  @Test
  void a_link_without_a_target_can_be_removed_after_it_was_read(@TempDir Path folder)
      throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("latest.rclonelink", "");
      kernel.lookUp(InodeTable.ROOT, "latest");
      kernel.send(new FuseRequest.ReadLink(byRoot(kernel.inodes.getLast())));

      kernel.send(new FuseRequest.Unlink(byRoot(InodeTable.ROOT), "latest"));
      assertThat(kernel.nodes.keys()).isEmpty();
    }
  }

  @Test
  void the_next_try_of_a_refused_link_replaces_the_old_one(@TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("latest.rclonelink", "step-1");
      FuseRequest.Header root = byRoot(InodeTable.ROOT);
      kernel.nodes.refusePuts(true);
      kernel.createAndRelease("meta");
      kernel.nodes.refusePuts(false);
      kernel.send(new FuseRequest.MakeLink(root, "tmp", UTF_8.encode("step-2")));
      assertThat(kernel.nodes.keys()).containsOnly("latest.rclonelink");
      kernel.send(new FuseRequest.Unlink(root, "meta"));

      kernel.send(new FuseRequest.MakeLink(root, "tmp", UTF_8.encode("step-2")));
      assertThat(kernel.nodes.keys()).hasSize(2);
      kernel.send(new FuseRequest.Rename(root, "tmp", root.inode(), "latest", true));
      assertThat(kernel.nodes.keys()).containsOnly("latest.rclonelink");
    }
  }

  private static FuseRequest.Header byRoot(long inode) {
    return new FuseRequest.Header(0, 1_000, inode, 0, 0, 0);
  }

  @ParameterizedTest
  @CsvSource({"true, old", "false, wld"})
  void a_killed_program_gets_its_answer_or_its_write_is_dropped(
      boolean isKilledFirst, String expected, @TempDir Path folder) throws Exception {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("file", "old");
      assertThat(kernel.open("file", 1, /* flags= */ 1)).isTrue();
      FuseRequest.Header file = kernel.header(kernel.handles.getLast().inode);
      var write = new FuseRequest.Write(file, 0, 0, UTF_8.encode("w"), false, Way.DIRECT);
      kernel.request = write;
      var pending = new KernelSession.PendingRequest(kernel.files, kernel, write);
      pending.mayBlock = true;
      if (!isKilledFirst) {
        pending.hold();
      }
      pending.breakOff();
      kernel.files.handle(pending);

      StagedFiles staged = kernel.journal.files();
      var read = new FuseRequest.Read(file, 0, 0, 9, false);
      assertThat(staged.read(Objects.requireNonNull(staged.named("runs", "file")), read, true))
          .isEqualTo(UTF_8.encode(expected));
    }
  }

  @Test
  void only_an_open_before_the_first_append_drops_pages(@TempDir Path folder) throws IOException {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("log", "old");
      assertThat(kernel.open("log", 1, /* flags= */ 02001)).isTrue();
      assertThat(kernel.keepsPages).isFalse();
      FuseRequest.Header file = kernel.header(kernel.handles.getLast().inode);
      kernel.send(new FuseRequest.Write(file, 0, 3, UTF_8.encode("\n"), true, Way.CACHED));
      assertThat(kernel.open("log", 2, /* flags= */ 02001)).isTrue();
      assertThat(kernel.keepsPages).isTrue();
    }
  }

  @Test
  void a_truncating_open_that_meets_readers_twice_gets_only_one_estale(@TempDir Path folder)
      throws IOException {
    try (var directory = new StagingDirectory(folder)) {
      Kernel kernel = new Kernel(new Fuzzer(new Random(0)), directory);
      kernel.nodes.put("config", "old");
      assertThat(kernel.open("config", 1, /* flags= */ 0)).isTrue();
      assertThat(kernel.open("config", 2, /* flags= */ 01001)).isFalse();
      // Before the kernel repeats that open, other ranks write the file and read it.
      assertThat(kernel.open("config", 3, /* flags= */ 01001)).isTrue();
      Handle writer = kernel.handles.getLast();
      assertThat(kernel.open("config", 1, /* flags= */ 0)).isTrue();
      FuseRequest.Header file = kernel.header(writer.inode);
      kernel.send(
          new FuseRequest.Write(file, writer.number, 0, UTF_8.encode("new"), false, Way.DIRECT));
      kernel.send(new FuseRequest.Release(file, writer.number));

      assertThat(kernel.open("config", 2, /* flags= */ 01001)).isTrue();
    }
  }

  private record Handle(long inode, long number) {}

  private final class Kernel implements KernelChannel {
    private final ListedBucket nodes = new ListedBucket();
    private final List<Long> folders = new ArrayList<>(List.of(InodeTable.ROOT));
    private final List<Long> inodes = new ArrayList<>(folders);
    private final List<Handle> handles = new ArrayList<>();
    private final Fuzzer odd;
    private final Journal journal;
    private final FileSystem files;
    private volatile FuseRequest request;
    private long unique;
    private boolean keepsPages;

    Kernel(Fuzzer odd, StagingDirectory directory) throws IOException {
      this.odd = odd;
      Bucket bucket = new Bucket(nodes, User.getDefaultInstance(), TIMEOUT, Duration.ZERO);
      StagedFiles staged = new StagedFiles(directory, nodes, bucket, TIMEOUT, false);
      journal = new Journal(staged, new Commits(staged, bucket), bucket);
      var writing = new FileSystem.Writing(bucket, staged, journal.commits(), journal, true);
      var options =
          new FileSystem.Options(
              "runs", "", TIMEOUT, null, 16 << 20, new Ownership(0, 0, 0644), "0:1", null);
      files =
          new FileSystem(
              nodes,
              nodes,
              new ReadAhead(nodes, 4),
              options,
              null,
              writing,
              () -> unique * 100_000_000);
      request = new FuseRequest.Lookup(header(InodeTable.ROOT), "a");
    }

    void run() {
      nodes.put("a/", "");
      List.of("a/a", "a/b.rclonelink", "b").forEach(key -> nodes.put(key, odd.text("x y")));
      nodes.put("c.partial", "x"); // Chance would hardly find a link that succeeds.
      FuseRequest.Header root = lookUp(InodeTable.ROOT, "c.partial");
      request = new FuseRequest.MakeHardLink(root, inodes.getLast(), "c");
      for (int i = 0; i < 400; i++) {
        nodes.refusePuts(odd.oneIn(5));
        nodes.headers =
            Map.of(FolderOwner.METADATA, odd.text("1:2:750"), ObjectMetadata.MADE, odd.text("1"));
        List<Journal.Entry> unsaved = journal.entries(0, "/");
        send();
        // Only the journal's command knows user 7.
        if (request.header().userId() == 7) {
          assertThat(journal.entries(0, "/")).as("after %s", request).isEqualTo(unsaved);
        }
        request = handles.isEmpty() || odd.oneIn(2) ? aboutName() : about(odd.pick(handles));
      }
      ListedBucket.close(journal.files());
    }

    /** Returns the header of root's requests about the folder that is found. */
    FuseRequest.Header lookUp(long parent, String name) {
      send(new FuseRequest.Lookup(header(parent), name));
      return new FuseRequest.Header(0, ++unique, folders.getLast(), 0, 0, 0);
    }

    /** Returns the header of root's requests about the empty file. */
    FuseRequest.Header createAndRelease(String name) {
      send(new FuseRequest.Create(byRoot(InodeTable.ROOT), name, /* flags= */ 01101));
      Handle writer = handles.getLast();
      send(new FuseRequest.Release(byRoot(writer.inode), writer.number));
      return byRoot(writer.inode);
    }

    /** Returns whether a thread has got a handle. */
    boolean open(String name, int thread, int flags) {
      int before = handles.size();
      lookUp(InodeTable.ROOT, name);
      var header = new FuseRequest.Header(0, ++unique, inodes.getLast(), thread, 0, 0);
      send(new FuseRequest.Open(header, flags, false));
      return handles.size() > before;
    }

    void send(FuseRequest next) {
      request = next;
      send();
    }

    /** Does what {@link KernelSession} does, but lets an internal error through. */
    private void send() {
      var pending = new KernelSession.PendingRequest(files, this, request);
      try {
        if (!files.isQuick(request)) {
          files.handle(pending);
        }
        pending.mayBlock = true;
        if (!pending.isAnswered()) {
          files.handle(pending);
        }
        files.interruptLocking(request.header().unique());
        assertThat(pending.isAnswered()).as("%s has an answer", request).isTrue();
      } catch (ErrnoException e) {
        assertThat(e.errno()).isPositive();
        assertThat(e.getCause() instanceof RuntimeException).as("%s: %s", request, e).isFalse();
      } catch (RuntimeException e) {
        throw new AssertionError(request + ": " + e, e);
      }
    }

    private FuseRequest aboutName() {
      FuseRequest.Header folder = header(odd.pick(folders));
      FuseRequest.Header any = header(odd.pick(inodes));
      int bits = odd.random().nextInt();
      return switch (odd.below(18)) {
        case 0, 1 -> new FuseRequest.Create(folder, name(), bits);
        case 2 -> new FuseRequest.MakeDirectory(folder, name(), bits);
        case 3 ->
            bits % 4 == 0
                ? new FuseRequest.MakeHardLink(folder, any.inode(), name())
                : new FuseRequest.MakeLink(folder, name(), UTF_8.encode(odd.text("../a")));
        case 4 -> new FuseRequest.Unlink(folder, name());
        case 5 -> new FuseRequest.RemoveDirectory(folder, name());
        case 6 -> new FuseRequest.Rename(folder, name(), odd.pick(folders), name(), odd.oneIn(2));
        case 7 ->
            new FuseRequest.ReadDirectory(folder, folder.inode(), offset(), 4_096, odd.oneIn(2));
        case 8 -> new FuseRequest.GetXattr(any, attribute(), odd.pick(List.of(0, 1, 65_536)));
        case 9 ->
            command(
                odd.oneIn(2)
                    ? folder
                    : new FuseRequest.Header(0, ++unique, folder.inode(), 0, 7, 7));
        case 10 ->
            new FuseRequest.SetAttributes(
                any, odd.oneIn(2) ? -1 : offset(), bits, odd.pick(IDS), -1);
        case 11 -> new FuseRequest.Open(any, bits, odd.oneIn(5));
        case 12 -> new FuseRequest.ReadLink(any);
        case 13 -> new FuseRequest.Access(any, bits & 7);
        case 14 -> new FuseRequest.GetAttributes(any);
        default -> new FuseRequest.Lookup(folder, name());
      };
    }

    private FuseRequest about(Handle handle) {
      FuseRequest.Header file = header(handle.inode);
      long number = handle.number;
      return switch (odd.below(8)) {
        case 0 -> new FuseRequest.Read(file, number, offset(), odd.below(10_000), false);
        case 1 -> new FuseRequest.Allocate(file, offset());
        case 2 -> new FuseRequest.Flush(file, number, odd.below(3));
        case 3 -> new FuseRequest.Sync(file, number);
        case 4 -> {
          FileLock.Type type = odd.pick(List.of(FileLock.Type.values()));
          var lock = new FileLock(number, odd.below(3), offset(), offset(), type, 1, odd.oneIn(2));
          yield new FuseRequest.Locking(file, lock, odd.oneIn(3), true);
        }
        case 5 -> {
          handles.remove(handle);
          yield new FuseRequest.Release(file, number);
        }
        default ->
            new FuseRequest.Write(
                file,
                number,
                offset(),
                UTF_8.encode(odd.text("x") + "\n"),
                odd.oneIn(2),
                odd.pick(List.of(Way.values())));
      };
    }

    private FuseRequest command(FuseRequest.Header header) {
      List<Journal.Entry> entries = journal.entries(0, "/");
      String good =
          (odd.oneIn(2) ? "retry " : "discard ")
              + (entries.isEmpty() ? "" : odd.pick(entries).id());
      return new FuseRequest.SetXattr(header, attribute(), odd.oneIn(2) ? good : odd.text(good));
    }

    private FuseRequest.Header header(long inode) {
      return new FuseRequest.Header(0, ++unique, inode, 0, odd.pick(IDS), odd.pick(IDS));
    }

    private long offset() {
      return odd.pick(OFFSETS);
    }

    private @Nullable String attribute() {
      return odd.oneIn(8) ? name() : odd.oneIn(4) ? Journal.UNSAVED : Journal.ATTRIBUTE;
    }

    private @Nullable String name() {
      if (odd.oneIn(4)) {
        return odd.oneIn(8) ? null : "b" + odd.text("x.rclonelink");
      }
      return odd.pick(List.of("a", "b", "c"));
    }

    /** Notes the inodes and handles that an answer gives. */
    @Override
    public boolean reply(long to, int errno, ByteBuffer... pieces) {
      if (errno != 0) {
        return true;
      }
      succeeded.add(request.getClass());
      long inode = request.header().inode();
      boolean isCreate = request instanceof FuseRequest.Create;
      if (isCreate
          || request instanceof FuseRequest.Lookup
          || request instanceof FuseRequest.MakeDirectory) {
        inode = pieces[0].getLong(0);
        if (inode != 0) {
          inodes.add(inode);
        }
        if (pieces[0].getInt(100) >> 12 == 4) { // S_IFDIR
          folders.add(inode);
        }
      }
      if (isCreate || request instanceof FuseRequest.Open) {
        handles.add(new Handle(inode, to));
        keepsPages = (pieces[pieces.length - 1].getInt(8) & 2) != 0; // FOPEN_KEEP_CACHE
      }
      return true;
    }

    @Override
    public @Nullable FuseRequest receive() {
      return null;
    }
  }
}
