package io.blockring.mount.staging;

import static io.blockring.mount.staging.FakeBucket.VOLUME;
import static io.blockring.mount.staging.Host.assertFails;
import static io.blockring.mount.staging.Host.user;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.staging.Commits.Move;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Handle;
import io.blockring.mount.staging.Host.Mode;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.Change.Kind;
import io.blockring.wire.v1.WriteReply.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A rename or a deletion loses no bytes, whichever of its steps fails. */
class RenamesTest extends TwoHosts {

  @Test
  void large_files_move_first_and_old_keys_go_last_with_the_deepest_marker_before_its_parent()
      throws Exception {
    List<Move> moves = new ArrayList<>();
    for (String name : List.of("", "done", "deep/", "weights")) {
      put(
          "a/" + name,
          name.equals("weights") ? "w".repeat(65_537) : name.equals("done") ? "d" : "");
      moves.add(move("a/" + name, "b/" + name));
    }
    here.commits.move(user(2), moves, null);
    assertThat(bucket.objects).containsOnlyKeys("b/", "b/done", "b/deep/", "b/weights");
    assertThat(bucket.text("b/weights")).hasSize(65_537);
    assertThat(bucket.sentBytes).hasValue(0);
    assertThat(bucket.sent.subList(0, 3)).extracting(Change::getKey).containsOnly("b/weights");
    assertThat(bucket.sent)
        .extracting(Change::getKind)
        .endsWith(Kind.DELETE, Kind.DELETE, Kind.DELETE, Kind.DELETE);
    assertThat(bucket.sent).extracting(Change::getKey).endsWith("a/deep/", "a/");
    assertThat(bucket.sent)
        .allMatch(one -> one.getUser().getUid() == 2 && one.getRename().getTo().startsWith("b/"));
    assertThat(here.directory.shares.of(2).files()).isEqualTo(4);
  }

  @Test
  void a_rename_that_meets_another_object_deletes_nothing_and_its_user_aborts_its_upload()
      throws Exception {
    put("a", "ours");
    put("b", "theirs");
    assertFails(Errno.ESTALE, () -> here.commits.move(user(2), List.of(move("a", "b")), null));
    assertThat(bucket.text("a") + bucket.text("b")).isEqualTo("ourstheirs");
    here.files.all().forEach(TwoHosts::awaitParts);
    here.journal.abortUploads();
    assertThat(bucket.sent(Kind.ABORT_UPLOAD))
        .extracting(one -> one.getUser().getUid())
        .containsExactly(2);
  }

  @Test
  void after_one_failure_the_other_files_are_not_tried() throws Exception {
    List<Move> moves = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      put("a" + i, "");
      moves.add(move("a" + i, "b" + i));
    }
    bucket.duringPut = () -> bucket.fault = bucket.sent.size() > 1 ? Fault.DENIED : Fault.NONE;
    assertFails(Errno.EACCES, () -> here.commits.move(user(1), moves, null));
    assertThat(bucket.sent).hasSizeLessThanOrEqualTo(65);
    assertThat(bucket.objects).hasSize(101);
  }

  @Test
  void an_open_file_follows_its_rename_and_keeps_its_writer_across_a_takeover() throws Exception {
    put("run/best", "old");
    StagedFile replaced = here.open(1, "run/best", Mode.IN_PLACE).file();
    Handle open = open(Mode.TRUNCATE).write("new");
    here.commits.move(user(0), List.of(new Move(open.file(), "run/best", "", false)), replaced);
    assertThat(bucket.text("run/best")).isEqualTo("new");
    assertThat(bucket.sent).hasSize(1);
    assertThat(replaced.isDeleted()).isTrue();
    assertThat(open.file().state).isEqualTo(State.SAVED);
    assertThat(here.files.below("runs", "run/")).isEqualTo(Map.of("run/best", open.file()));
    here.restart(true);
    assertThat(open.write("er").close()).isZero();
    assertThat(bucket.text("run/best")).isEqualTo("newer");
    assertThat(bucket.lastCommit.getUser().getUid()).isOne();
  }

  @Test
  void an_open_log_follows_a_rename_that_breaks_off_after_its_old_key_is_gone() throws Exception {
    put("run/", "");
    Handle log = open(Mode.APPEND).write("1\n");
    here.commits.commit(log.file());
    List<Move> moves = List.of(new Move(log.file(), "new/file", "", false), move("run/", "new/"));
    bucket.afterDelete = () -> bucket.next.put(Kind.DELETE, Status.DENIED);

    assertFails(Errno.EACCES, () -> here.commits.move(user(1), moves, null));

    assertThat(log.write("2\n").close()).isZero();
    assertThat(bucket.objects).containsOnlyKeys("run/", "new/", "new/file");
    assertThat(bucket.text("new/file")).isEqualTo("1\n2\n");
  }

  @Test
  void a_failed_rename_leaves_a_file_to_its_writer() throws Exception {
    Handle open = open(Mode.TRUNCATE).write("new");
    bucket.next.put(Kind.PUT, Status.DENIED);
    assertFails(
        Errno.EACCES,
        () -> here.commits.move(user(0), List.of(new Move(open.file(), "b", "", true)), null));
    assertThat(open.close()).isZero();
    assertThat(bucket.objects).containsOnlyKeys(KEY);
    assertThat(bucket.lastCommit.getUser().getUid()).isOne();
  }

  @Test
  void a_resent_rename_sends_the_staged_bytes_because_their_object_may_be_gone() throws Exception {
    Handle open = open(Mode.TRUNCATE).write("new");
    here.commits.commit(open.file());
    here.restart(true);
    bucket.objects.clear();
    rename(open.file());
    assertThat(bucket.text("b")).isEqualTo("new");
  }

  @Test
  void a_rotated_log_takes_the_lines_of_other_hosts_along() throws Exception {
    put(KEY, "a");
    Handle log = open(Mode.APPEND).write("c");
    put(KEY, "ab");
    rename(log.file());
    assertThat(bucket.objects).containsOnlyKeys("b");
    assertThat(bucket.text("b")).isEqualTo("abc");
  }

  @Test
  void a_file_with_a_gap_or_without_a_name_is_not_renamed() throws Exception {
    Handle open = open(Mode.TRUNCATE);
    failWrite(open);
    assertFails(Errno.ENOSPC, () -> rename(open.file()));
    here.unlink(1, KEY);
    assertFails(Errno.ESTALE, () -> rename(open.file()));
    assertFails(Errno.ESTALE, () -> here.commits.delete(user(1), open.file()));
    assertThat(bucket.sent).isEmpty();
  }

  @Test
  void a_rename_saves_a_failed_file() throws Exception {
    StagedFile file = failedSave(Fault.DENIED, KEY);
    here.commits.admit(1, "runs", "run/b", true, file);
    rename(file);
    assertThat(bucket.text("b")).isEqualTo("failed");
    assertThat(here.states()).isEmpty();
    assertThat(file.path()).doesNotExist();
  }

  @Test
  void readers_keep_their_version_through_a_rename() throws Exception {
    put("a", "old");
    StagedFile file = move("a", "b").file();
    file.noteEarlierReaders(() -> true);
    rename(file);
    assertThat(file.base).isEqualTo(here.files.current(VOLUME, "b"));
    assertThat(here.files.stillRead("runs", "b", file.baseEtag, 3)).isSameAs(file);
    assertThat(here.files.named("runs", "b")).isNull();
  }

  @Test
  void a_deletion_takes_a_commit_whose_answer_was_lost_but_no_object_of_another_writer()
      throws Exception {
    failedSave(Fault.ANSWER_LOST, KEY);
    here.unlink(1, KEY);
    assertThat(bucket.objects).isEmpty();
    failedSave(Fault.AWAY, KEY);
    put(KEY, "theirs");
    here.unlink(1, KEY);
    assertThat(bucket.text(KEY)).isEqualTo("theirs");
  }

  @Test
  void a_deleted_file_stays_usable_and_is_never_saved() throws Exception {
    put(KEY, "old");
    Handle open = open(Mode.IN_PLACE).write("er");
    here.unlink(1, KEY);
    open.addReader();
    here.files.resize(open.file(), 4, true);
    assertThat(open.write("!").read()).isEqualTo("olde!");
    assertThat(open.file().state).isEqualTo(State.SAVED);
    assertThat(open.close()).isZero();
    assertThat(bucket.objects).isEmpty();
  }

  @Test
  void only_the_next_daemon_of_the_same_mount_resumes_a_rename() throws Exception {
    var resent = new FuseRequest.Header(0, Long.MIN_VALUE | 8, 1, 0, 0, 0);
    here.files.beginRename(8);
    here.restart(true);
    assertThat(here.files.isResumed(resent)).isTrue();
    assertThat(here.files.isResumed(new FuseRequest.Header(0, 8, 1, 0, 0, 0))).isFalse();
    here.files.endRename(8);
    assertThat(here.files.isResumed(resent)).isFalse();
    here.files.beginRename(8);
    here.restart(false);
    assertThat(here.files.isResumed(resent)).isFalse();
  }

  private void rename(StagedFile file) throws ErrnoException {
    here.commits.move(user(1), List.of(new Move(file, "b", "", true)), null);
  }

  @Test
  void the_next_daemon_finishes_the_rename_of_an_open_file_whose_old_key_is_gone()
      throws Exception {
    put(KEY, "a");
    Host.Handle log = open(Mode.APPEND);
    put("new", "a");
    bucket.objects.remove(KEY);
    here.restart(true);
    String etag = Objects.requireNonNull(bucket.objects.get("new")).etag();
    here.commits.move(user(1), List.of(new Move(log.file(), "new", etag, false)), null);

    assertThat(log.write("b").close()).isZero();
    assertThat(bucket.objects).containsOnlyKeys("new");
    assertThat(bucket.text("new")).isEqualTo("ab");
  }

  @Test
  void the_loser_of_two_renames_to_one_folder_stores_nothing() throws Exception {
    List<Move> moves = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      put("ours/" + i, "");
      moves.add(move("ours/" + i, "final/" + i));
    }
    put("final/7", "the first file of the winner");

    assertFails(Errno.ESTALE, () -> here.commits.move(user(1), moves, null));
    assertThat(bucket.objects).hasSize(9);
  }

  @Test
  void an_open_file_that_another_host_has_replaced_does_not_carry_its_old_bytes_to_a_new_name()
      throws Exception {
    put(KEY, "old");
    Move move = new Move(open(Mode.IN_PLACE).file(), "best", "", true);
    put(KEY, "newer");

    assertFails(Errno.ESTALE, () -> here.commits.move(user(1), List.of(move), null));
    here.files.all().forEach(TwoHosts::awaitParts);
    assertThat(bucket.objects).containsOnlyKeys(KEY);
  }
}
