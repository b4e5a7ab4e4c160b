package io.blockring.mount.staging;

import static io.blockring.mount.staging.FakeBucket.VOLUME;
import static io.blockring.mount.staging.Host.assertFails;
import static io.blockring.mount.staging.Host.user;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest.Write.Way;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Handle;
import io.blockring.mount.staging.Host.Mode;
import io.blockring.mount.tree.Inode;
import io.blockring.wire.v1.Change.Kind;
import io.blockring.wire.v1.WriteReply.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes, names and handles of files before their commit. */
class StagedFilesTest extends TwoHosts {

  @Test
  void a_change_in_place_keeps_all_other_bytes() throws Exception {
    String old = "abc".repeat(400_000);
    put(KEY, old);
    assertThat(open(Mode.IN_PLACE).write(1, "X").close()).isZero();
    assertThat(bucket.text(KEY).equals("aX" + old.substring(2))).isTrue();
  }

  @Test
  void a_caller_that_cannot_wait_neither_asks_the_cluster_nor_waits_for_a_commit()
      throws Exception {
    put(KEY, "old");
    Handle open = open(Mode.IN_PLACE);
    StagedFile file = open.file();
    assertThat(here.files.read(file, Host.request(0, 9), false)).isNull();
    assertThat(tryWrite(file)).isFalse();
    assertThat(here.files.read(file, Host.request(1, 9), true)).isEqualTo(ISO_8859_1.encode("ld"));
    open.write("er");
    try (var _ = file.locked()) {
      assertThat(tryWrite(file)).isFalse();
      assertThat(here.commits.publish(file)).isFalse();
    }
    assertThat(tryWrite(file)).isTrue();
    assertThat(here.files.read(file, Host.request(0, 4), false))
        .isEqualTo(ISO_8859_1.encode("Xlde"));
  }

  @Test
  void the_next_daemon_reads_the_base_only_while_it_is_the_same_version() throws Exception {
    put(KEY, "old");
    Handle open = open(Mode.IN_PLACE);
    here.restart(true);
    assertThat(open.read()).isEqualTo("old");
    here.restart(true);
    put(KEY, "new");
    assertFails(Errno.ESTALE, open::read);
    assertFails(Errno.ESTALE, () -> open.write("x"));
    assertThat(open.close()).isEqualTo(Errno.ESTALE);
    assertThat(bucket.text(KEY)).isEqualTo("new");
  }

  @ParameterizedTest
  @CsvSource({
    "0, true, ''",
    "2, true, ab",
    "5, true, abc__",
    "0, false, abc",
    "2, false, abc",
    "4, false, abc_",
    "3, true, abc"
  })
  void a_new_size_cuts_or_adds_zeros(int size, boolean mayShrink, String text) throws Exception {
    put(KEY, "abc");
    Handle open = open(Mode.IN_PLACE);
    here.files.resize(open.file(), size, mayShrink);
    here.assertStatesAreKept();
    here.restart(true);
    assertThat(open.close()).isZero();
    assertThat(bucket.text(KEY).replace('\0', '_')).isEqualTo(text);
    assertThat(bucket.sent).hasSize(text.equals("abc") ? 0 : 1);
  }

  @Test
  void a_file_has_at_most_5_tib() throws Exception {
    Handle open = open(Mode.TRUNCATE);
    assertFails(Errno.EFBIG, () -> open.write(5L << 40, "x"));
    assertFails(Errno.EFBIG, () -> here.files.resize(open.file(), -1, true));
  }

  @Test
  void a_truncation_by_name_is_saved_at_once_unless_the_file_has_a_writer() throws Exception {
    Handle open = open(Mode.TRUNCATE).write("abcd");
    here.commits.truncate(user(2), open.file(), 3);
    assertThat(bucket.objects).isEmpty();
    open.close();
    assertThat(bucket.lastCommit.getUser().getUid()).isOne();
    here.commits.truncate(user(2), open.file(), 2);
    assertThat(bucket.text(KEY)).isEqualTo("ab");
    assertThat(bucket.lastCommit.getUser().getUid()).isEqualTo(2);
    assertThat(open.file().isNamed()).isFalse();
  }

  @Test
  void a_file_with_a_failed_write_is_not_saved_until_it_is_emptied() throws Exception {
    Handle open = open(Mode.TRUNCATE).write("half");
    failWrite(open);
    here.restart(true);
    assertFails(Errno.ENOSPC, () -> here.commits.release(open.file(), open.number));
    assertThat(here.journal.entries(1, "/"))
        .extracting(one -> one.state() + one.size() + one.data())
        .containsExactly("lost0");
    assertThat(open.file().path()).doesNotExist();
    assertThat(open.file().isNamed()).isTrue();
    assertThat(bucket.objects).isEmpty();
    Handle again = open(Mode.TRUNCATE).write("all");
    assertThat(here.states()).containsExactly("pending");
    assertThat(again.close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("all");
  }

  @Test
  void a_failed_append_loses_no_earlier_line() throws Exception {
    Handle log = open(Mode.APPEND).write("a");
    failWrite(log);
    assertThat(log.close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("a");
  }

  @Test
  void a_file_whose_staged_bytes_are_gone_replaces_nothing() throws Exception {
    put(KEY, "good");
    Files.delete(failedSave(Fault.AWAY, KEY).path());
    here.restart(false);
    here.journal.retryPending();
    assertThat(here.states()).containsExactly("lost");
    assertThat(bucket.text(KEY)).isEqualTo("good");
    assertThat(here.files.named("runs", KEY)).isNull();
  }

  @Test
  void a_change_in_place_does_not_drop_the_lines_of_another_host() throws Exception {
    Handle log = open(Mode.APPEND).write("b");
    put(KEY, "a");
    here.commits.commit(log.file());
    assertThat(open(Mode.IN_PLACE).write(0, "X").close()).isEqualTo(Errno.ESTALE);
    assertThat(bucket.text(KEY)).isEqualTo("ab");
  }

  @Test
  void a_second_writer_of_a_saved_file_builds_on_its_bytes() throws Exception {
    Handle first = open(Mode.TRUNCATE).write("abc");
    here.commits.commit(first.file());
    Handle second = open(Mode.IN_PLACE).write(0, "X");
    put(KEY, "theirs");
    assertThat(second.close()).isEqualTo(Errno.ESTALE);
  }

  @Test
  void an_append_follows_a_log_that_has_grown_since_the_open() throws Exception {
    put(KEY, "a");
    Handle log = open(Mode.APPEND);
    put(KEY, "ab");
    assertThat(log.write("c").read()).isEqualTo("ac");
    assertThat(log.close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("abc");
  }

  @Test
  void readers_keep_a_saved_file_and_a_truncating_open_leaves_it_to_them() throws Exception {
    Handle first = open(Mode.TRUNCATE).write("old");
    StagedFile file = first.file();
    assertThat(here.commits.leaveToReaders(file)).isFalse();
    first.addReader();
    assertThat(here.commits.leaveToReaders(file)).isFalse();
    first.close();
    assertThat(file.isNamed()).isFalse();
    assertThat(here.files.stillRead("runs", KEY, file.baseEtag, 3)).isSameAs(file);
    assertThat(here.files.stillRead("runs", KEY, file.baseEtag, 4)).isNull();
    here.restart(true);
    first.addReader();
    assertThat(here.commits.leaveToReaders(first.file())).isTrue();
    assertThat(here.files.stillRead("runs", KEY, file.baseEtag, 3)).isNull();
    assertThat(open(Mode.IN_PLACE).write("n").close()).isZero();
    assertThat(first.read()).isEqualTo("old");
    assertThat(bucket.text(KEY)).isEqualTo("n");
  }

  @Test
  void the_unsaved_lines_of_a_log_do_not_arrive_in_the_file_that_replaces_it() throws Exception {
    Handle log = open(Mode.APPEND).write("old");
    log.addReader();
    bucket.next.put(Kind.PUT, Status.TRY_AGAIN);
    log.close();
    assertThat(here.commits.leaveToReaders(log.file())).isTrue();
    assertThat(bucket.text(KEY)).isEqualTo("old");
    assertThat(open(Mode.IN_PLACE).read()).isEmpty();
  }

  @Test
  void a_saved_file_regains_its_name_only_for_a_writer_and_only_if_that_is_free() throws Exception {
    Handle first = open(Mode.TRUNCATE);
    first.close();
    assertFails(Errno.ESTALE, first::addReader);
    Handle second = open(Mode.IN_PLACE);
    assertFails(Errno.ESTALE, () -> here.files.open(first.file(), 9, true, user(1)));
    second.close();
    here.files.open(first.file(), 9, true, user(1));
    assertThat(here.files.named("runs", KEY)).isSameAs(first.file());
  }

  @Test
  void a_name_has_one_file_and_a_creation_that_fails_leaves_none() throws Exception {
    assertFails(
        Errno.EIO,
        () ->
            here.files.stage(
                VOLUME,
                KEY,
                null,
                _ -> {
                  throw new ErrnoException(Errno.EIO, "");
                }));
    assertThat(here.files.all()).isEmpty();
    StagedFile file = here.files.create(VOLUME, KEY, true, false);
    assertThat(here.files.create(VOLUME, KEY, true, false)).isSameAs(file);
    assertThat(here.files.all()).hasSize(1);
    assertThat(file.attributes().inode()).isEqualTo(Inode.numberOfEmptyFile("runs", KEY));
    here.commits.undoCreation(file);
    assertThat(here.files.named("runs", KEY)).isNull();
    StagedFile open = open(Mode.TRUNCATE).file();
    here.commits.undoCreation(open);
    here.open(1, "run0", Mode.TRUNCATE);
    assertThat(open.isDeleted()).isFalse();
    assertThat(here.files.below("runs", "run/")).containsOnlyKeys(KEY);
  }

  @Test
  void a_file_keeps_the_inode_of_its_object_until_its_mount_ends() throws Exception {
    put(KEY, "old");
    Handle open = open(Mode.IN_PLACE);
    StagedFile file = open.file();
    assertThat(file.volume() + "/" + file.key()).isEqualTo("runs/run/file");
    assertThat(file.inode()).isEqualTo(file.id());
    assertThat(file.attributes())
        .isEqualTo(new Attributes(Long.parseLong(file.name, 16), Attributes.Type.FILE, 3, 1));
    var shown = new Attributes(77, Attributes.Type.FILE, 3, 5_000);
    file.showAs(42, shown);
    file.noteEarlierReaders(() -> true);
    assertThat(file.attributes()).isEqualTo(shown);
    here.restart(true);
    assertThat(here.files.get(42)).isSameAs(open.file());
    assertThat(open.file().inode()).isEqualTo(42);
    assertThat(open.file().handles).hasSize(2);
    open.file().noteEarlierReaders(() -> false);
    here.assertStatesAreKept();
    assertThat(open.file().handles).hasSize(1);
    here.restart(false);
    assertThat(here.files.get(42)).isNull();
    assertThat(open.file().handles).isEmpty();
    assertThat(open.file().isNamed()).isFalse();
  }

  @Test
  void the_next_daemon_knows_who_writes_and_in_doubt_everybody_does() throws Exception {
    Handle open = open(Mode.TRUNCATE);
    assertThat(open.file().isWrittenBy(8)).isTrue();
    open.file().addWriter(7);
    here.restart(true);
    StagedFile file = open.file();
    assertThat(List.of(0, 7, 8)).filteredOn(file::isWrittenBy).containsExactly(0, 7);
    open.addReader();
    assertThat(List.of(1L, 2L, 3L)).filteredOn(file::hasHandle).containsExactly(1L, 2L);
    assertThat(List.of(1L, 2L, 3L)).filteredOn(file::isWritableBy).containsExactly(1L);
    IntStream.range(100, 163).forEach(file::addWriter);
    assertThat(file.isWrittenBy(8)).isFalse();
    file.addWriter(200);
    assertThat(file.isWrittenBy(8)).isTrue();
  }

  @Test
  void a_share_follows_the_size_and_the_writer_of_a_file() throws Exception {
    Handle open = open(Mode.TRUNCATE).write("x".repeat(20_000)).write("x".repeat(20_000));
    assertThat(here.directory.shares.of(1))
        .isEqualTo(new Shares.Use(1, 40_000 + Shares.SLACK_BYTES));
    here.files.resize(open.file(), 10, true);
    here.open(2, KEY, Mode.IN_PLACE);
    assertThat(here.directory.shares.of(1)).isEqualTo(new Shares.Use(0, 0));
    assertThat(here.directory.shares.of(2).bytes()).isEqualTo(10 + Shares.SLACK_BYTES);
  }

  @Test
  void empty_files_meet_a_full_share_too() throws Exception {
    for (int i = 0; i < 255; i++) {
      here.directory.shares.count(1, 1, 1L << 50);
    }
    here.files.requireShare(1, 1);
    here.directory.shares.count(1, 1, 0);
    assertFails(Errno.ENOSPC, () -> here.files.requireShare(1, 1));
  }

  @Test
  void a_start_deletes_what_has_no_state_and_refuses_a_damaged_state() throws Exception {
    Path orphan = Files.writeString(here.directory.data("0123456789ab"), "x");
    Path foreign = Files.writeString(orphan.resolveSibling("notes"), "x");
    here.restart(false);
    assertThat(orphan).doesNotExist();
    assertThat(foreign).exists();
    Files.writeString(orphan.resolveSibling("0123456789ab.state"), "key=x");
    assertThatThrownBy(() -> here.restart(false))
        .hasMessageContaining("0123456789ab.state is damaged");
  }

  @Test
  void a_state_is_replaced_whole_unless_it_may_be_overwritten_and_fits_one_block()
      throws Exception {
    Path path = folder.resolve("here/0123456789ab.state");
    Properties state = new Properties();
    List<Boolean> inPlace = new ArrayList<>();
    here.directory.save("0123456789ab", state, false, true);
    for (int length : List.of(100, 1, 5_000, 2, 0)) {
      Object before = Files.getAttribute(path, "fileKey");
      state.setProperty("key", "x".repeat(length));
      here.directory.save("0123456789ab", state, false, length > 0);
      inPlace.add(before.equals(Files.getAttribute(path, "fileKey")));
      assertThat(here.directory.load(true)).containsValue(state);
    }
    assertThat(inPlace).containsExactly(true, true, false, false, false);
  }

  @Test
  void the_state_of_a_failed_save_is_never_overwritten_in_place() throws Exception {
    StagedFile file = failedSave(Fault.AWAY, KEY);
    Path path = folder.resolve("here", file.name + ".state");
    Object before = Files.getAttribute(path, "fileKey");
    file.save();
    assertThat(Files.getAttribute(path, "fileKey")).isNotEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({
    "No space left on device, 28",
    "Disk quota exceeded, 28",
    "File too large, 27",
    "Input/output error, 5"
  })
  void an_error_of_the_disk_keeps_its_number(String message, int errno) {
    assertFails(
        errno,
        () ->
            here.directory.onDisk(() -> {
              throw new IOException(message);
            }));
  }

  @Test
  void no_write_takes_all_of_the_free_room() {
    assertFails(
        Errno.ENOSPC, () -> here.directory.requireRoom(1, 2 * folder.toFile().getTotalSpace()));
  }

  @Test
  void a_base_is_not_read_beyond_its_end() throws Exception {
    put(KEY, "old");
    StagedFile file = open(Mode.IN_PLACE).file();
    assertFails(Errno.ESTALE, () -> here.files.readBase(file, 2, ByteBuffer.allocate(2)));
  }

  private boolean tryWrite(StagedFile file) throws ErrnoException {
    return here.files.write(file, Host.request(0, "X", false, Way.CACHED), false, () -> true);
  }

  @Test
  void a_reader_does_not_commit_the_first_half_of_a_truncating_open() throws Exception {
    put(KEY, "good");
    StagedFile file =
        here.files.stage(VOLUME, KEY, here.files.current(VOLUME, KEY), here.files::empty);
    here.files.open(file, 7, false, Host.user(1));
    here.commits.release(file, 7);
    assertThat(bucket.text(KEY)).isEqualTo("good");
  }

  @Test
  void an_inherited_log_loses_its_name_with_its_object_and_regains_it_with_a_line()
      throws Exception {
    put(KEY, "");
    Handle log = open(Mode.APPEND);
    here.files.beginRename(1);
    here.restart(true);
    bucket.objects.clear();
    here.files.revalidate(log.file());
    assertThat(log.file().isNamed()).as("a rename may have removed it").isTrue();

    here.files.endRename(1);
    here.files.revalidate(log.file());
    assertThat(log.file().isNamed()).isFalse();
    assertThat(log.write("line").file().isNamed()).isTrue();
  }

  @Test
  void the_next_daemon_knows_which_handles_keep_a_file_a_log() throws Exception {
    put(KEY, "old\n");
    Handle idle = open(Mode.IN_PLACE);
    Handle log = open(Mode.APPEND);
    here.restart(true);
    put(KEY, "new\n");
    here.files.revalidate(idle.file());
    assertThat(idle.file().isNamed()).as("its appenders share it").isTrue();

    assertThat(log.close()).isZero();
    here.restart(true);
    here.files.revalidate(idle.file());
    assertThat(idle.file().isNamed()).isFalse();
  }

  @Test
  void a_writer_that_goes_on_after_another_hosts_save_shares_its_file_again() throws Exception {
    Handle first = open(Mode.TRUNCATE).write("old");
    here.commits.commit(first.file());
    put(KEY, "theirs");
    here.files.revalidate(first.file());
    first.write("er");
    assertThat(open(Mode.TRUNCATE).write("newest").close()).isZero();
    assertThat(first.close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("newest");
  }

  @Test
  void the_second_half_of_an_open_finds_its_file_while_other_hosts_append() throws Exception {
    put(KEY, "a");
    StagedFile file = here.files.stage(VOLUME, KEY, here.files.current(VOLUME, KEY), _ -> {});
    put(KEY, "ab");
    file.usedNanos = secondsAgo(-60);
    here.files.revalidate(file);
    assertThat(file.isNamed()).isTrue();

    file.usedNanos = secondsAgo(60);
    here.files.revalidate(file);
    assertThat(file.isNamed()).isFalse();
  }
}
