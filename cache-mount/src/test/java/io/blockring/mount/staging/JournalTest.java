package io.blockring.mount.staging;

import static io.blockring.mount.staging.FakeBucket.VOLUME;
import static io.blockring.mount.staging.Host.assertFails;
import static io.blockring.mount.staging.Host.user;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.staging.Commits.Move;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Handle;
import io.blockring.mount.staging.Host.Mode;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.Change.Kind;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.WriteReply.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.FutureTask;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What becomes of failed saves, open logs and unused files. */
class JournalTest extends TwoHosts {

  @Test
  void entries_name_their_bytes_and_keep_their_order_across_a_restart() throws Exception {
    StagedFile first = failedSave(Fault.DENIED, "a b/é\n");
    StagedFile second = failedSave(Fault.AWAY, KEY);
    here.restart(false);
    var entry =
        new Journal.Entry(
            first.name, "set-aside", 6, "/runs/a b/é\n", "" + first.path(), first.failure);
    assertThat(here.journal.entries(1, "/runs/a b/")).containsExactly(entry);
    assertThat(Journal.Entry.parse(entry.line())).isEqualTo(entry);
    assertThat(entry.line()).doesNotContain("\n");
    assertThat(first.path()).hasContent("failed");
    assertThat(here.states()).containsExactly("set-aside", "pending");
    assertThat(first.failedAt).isBetween(1L << 60, second.failedAt - 1);
    here.open(1, "c/open", Mode.TRUNCATE);
    assertThat(here.journal.unsaved("/runs/run/"))
        .extracting(Journal.Entry::error)
        .containsExactly(second.failure);
    assertFails(Errno.ENOENT, () -> here.journal.discard(1, "/", "unknown"));
    here.journal.discard(1, "/", second.name);
    assertThat(here.states()).containsExactly("set-aside");
    assertThat(second.path()).doesNotExist();
  }

  @Test
  void a_program_hears_that_its_open_file_was_discarded() throws Exception {
    Handle open = open(Mode.TRUNCATE).write("x");
    bucket.next.put(Kind.PUT, Status.DENIED);
    assertFails(Errno.EACCES, () -> here.commits.commit(open.file()));
    here.journal.discard(0, "/", "");
    here.restart(true);
    assertThat(open.close()).isEqualTo(Errno.ESTALE);
    assertThat(bucket.objects).isEmpty();
  }

  @Test
  void a_retry_stops_at_an_outage_but_not_at_a_refusal() throws Exception {
    failedSave(Fault.DENIED, "a/1");
    StagedFile second = failedSave(Fault.DENIED, "b/1");
    bucket.next.put(Kind.PUT, Status.TRY_AGAIN);
    assertFails(Errno.EIO, () -> here.journal.retry(1, "/", ""));
    assertThat(bucket.objects).isEmpty();
    bucket.next.put(Kind.PUT, Status.DENIED);
    assertFails(Errno.EACCES, () -> here.journal.retry(1, "/", ""));
    assertThat(bucket.objects).containsOnlyKeys("b/1");
    assertThat(second.path()).doesNotExist();
  }

  @Test
  void the_retry_of_an_older_version_keeps_the_newer_one() throws Exception {
    put(KEY, "good");
    StagedFile older = failedSave(Fault.DENIED, KEY);
    StagedFile newer = failedSave(Fault.DENIED, KEY);
    here.journal.retry(1, "/", older.name);
    assertThat(here.commits.failed().of("runs", KEY)).containsExactly(newer);
  }

  @Test
  void a_save_ends_the_failures_of_its_name_and_keeps_the_bytes_of_other_users() throws Exception {
    put(KEY, "good");
    StagedFile failed = failedSave(Fault.DENIED, KEY);
    here.open(2, KEY, Mode.TRUNCATE).write("new").close();
    here.unlink(1, "run/old");
    assertThat(failed.path()).hasContent("failed");
  }

  @Test
  void only_a_retry_names_the_time_of_its_failure() throws Exception {
    put(KEY, "good");
    long before = System.currentTimeMillis();
    failedSave(Fault.AWAY, KEY);
    assertThat(bucket.lastCommit.getFailedEpochMillis()).isZero();
    here.journal.retryPending();
    assertThat(bucket.lastCommit.getFailedEpochMillis())
        .isBetween(before, System.currentTimeMillis());
  }

  @Test
  void the_failure_of_a_log_that_was_open_in_a_crash_dates_from_its_last_write() throws Exception {
    put(KEY, "running\n");
    Path staged = open(Mode.TRUNCATE).write("done\n").file().path();
    assertThat(staged.toFile().setLastModified(5_000)).isTrue();
    here.restart(false);
    here.journal.retry(1, "/", here.journal.entries(1, "/").getFirst().id());
    assertThat(bucket.lastCommit.getFailedEpochMillis()).isEqualTo(5_000);
  }

  @Test
  void a_command_replaces_the_winner_of_a_conflict_also_after_a_restart() throws Exception {
    Handle loser = open(Mode.EXCLUSIVE).write("loser");
    assertThat(loser.file().path().toFile().setLastModified(5_000)).isTrue();
    put(KEY, "winner");
    long before = System.currentTimeMillis();
    assertThat(loser.close()).isEqualTo(Errno.ESTALE);
    here.restart(false);
    here.journal.retry(1, "/", "");
    assertThat(bucket.lastCommit.getFailedEpochMillis())
        .as("a later save with the winner's bytes stays")
        .isBetween(before, System.currentTimeMillis());
    assertThat(bucket.text(KEY)).isEqualTo("loser");
  }

  @Test
  void a_file_that_is_emptied_and_fails_again_dates_from_its_second_failure() throws Exception {
    Handle writer = open(Mode.TRUNCATE).write("first");
    failToSync(writer);
    writer.file().failedAt = 1;
    here.files.empty(writer.file());
    long before = System.currentTimeMillis();
    failToSync(writer.write("second"));
    here.journal.retryPending();
    assertThat(bucket.lastCommit.getFailedEpochMillis()).isGreaterThanOrEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  void the_close_of_an_idle_writer_replaces_no_save_that_has_followed_a_failure(
      boolean isRestarted, boolean isRetried) throws Exception {
    put(KEY, "old");
    Handle idle = open(Mode.IN_PLACE);
    failToSync(open(Mode.TRUNCATE).write("a line\n"));
    if (isRestarted) {
      idle.file().isSynced = false; // The daemon ends while it publishes the text.
      idle.file().save();
      here.restart(true);
    }
    putLater("later");
    if (isRetried) {
      here.journal.retryPending();
    }

    assertThat(idle.close()).isEqualTo(Errno.ESTALE);
    assertFails(Errno.ESTALE, () -> here.journal.retry(1, "/", ""));
    assertThat(bucket.text(KEY)).isEqualTo("later");
    assertThat(here.states()).containsExactly("conflict");
  }

  @Test
  void a_close_after_a_failed_sync_replaces_a_save_that_came_before_the_failure() throws Exception {
    Handle writer = open(Mode.TRUNCATE).write("newest");
    put(KEY, "earlier");
    failToSync(writer);
    here.journal.retryPending();
    assertThat(writer.close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("newest");
  }

  @ParameterizedTest
  @CsvSource({"EXCLUSIVE", "TRUNCATE"})
  void the_close_of_a_loser_does_not_bring_back_the_name_that_the_winner_has_removed(Mode mode)
      throws Exception {
    Handle loser = open(mode).write("failed");
    failToSync(loser);
    putLater("later");
    here.journal.retryPending();
    bucket.objects.clear();
    assertThat(loser.close()).isEqualTo(Errno.ESTALE);
    assertThat(bucket.objects).isEmpty();
  }

  @Test
  void a_loser_that_is_still_open_can_be_emptied_and_saved_again() throws Exception {
    Handle loser = open(Mode.TRUNCATE).write("failed");
    failToSync(loser);
    putLater("later");
    here.journal.retryPending();
    here.commits.truncate(Host.user(1), loser.file(), 0);
    assertThat(loser.write("last").close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("last");
  }

  @Test
  void a_file_that_is_emptied_after_a_failed_write_is_no_rival_of_its_own_base() throws Exception {
    put(KEY, "old");
    Handle writer = open(Mode.TRUNCATE);
    failWrite(writer);
    assertFails(Errno.ENOSPC, () -> here.commits.commit(writer.file()));
    here.files.empty(writer.file());
    writer.write("a line\n");
    here.journal.retryPending();
    assertThat(bucket.text(KEY)).isEqualTo("a line\n");
  }

  @ParameterizedTest
  @CsvSource({"APPEND, true", "APPEND, false", "IN_PLACE, true", "IN_PLACE, false"})
  void a_small_change_makes_no_failed_save_win_and_the_winner_ends_the_holding_back(
      Mode mode, boolean wasOpen) throws Exception {
    put(KEY, "old");
    Handle other = wasOpen ? open(mode) : null;
    failToSync(open(Mode.TRUNCATE).write("failed"));
    putLater("later");
    assertThat((other != null ? other : open(mode)).write("!").close()).isEqualTo(Errno.ESTALE);
    assertFails(Errno.ESTALE, () -> here.journal.retry(1, "/", ""));
    assertThat(bucket.text(KEY)).isEqualTo("later");
    here.unlink(1, "run/older");
  }

  @Test
  void the_close_of_a_loser_keeps_a_later_save_of_its_own_mount() throws Exception {
    Handle loser = open(Mode.TRUNCATE).write("one\n");
    failToSync(loser);
    loser.write("two\n");
    putLater("later");
    here.journal.retryPending();
    assertThat(open(Mode.TRUNCATE).write("last").close()).isZero();
    assertThat(loser.close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("last");
  }

  @ParameterizedTest
  @CsvSource({"TRUNCATE, true", "IN_PLACE, false"})
  void a_retry_saves_a_deleted_name_only_with_a_whole_file_and_else_holds_deletions_back(
      Mode mode, boolean isSaved) throws Exception {
    put(KEY, "old");
    Handle writer = open(mode).write("new");
    bucket.objects.clear();
    failToSync(writer);
    here.journal.retryPending();
    assertThat(bucket.objects.containsKey(KEY)).isEqualTo(isSaved);
    assertThat(writer.file().holdsBack).isEqualTo(!isSaved);
  }

  @Test
  void an_empty_lock_file_whose_sync_has_failed_shares_that_of_another_host() throws Exception {
    Handle lock = open(Mode.EXCLUSIVE);
    failToSync(lock);
    lock.file().isLockFile = true;
    putLater("");
    assertThat(lock.close()).isZero();
  }

  private void failToSync(Handle handle) {
    bucket.fault = Fault.AWAY;
    assertFails(Errno.EIO, () -> here.commits.commit(handle.file()));
    bucket.fault = Fault.NONE;
  }

  private void putLater(String text) {
    put(KEY, text);
    bucket.laterEtag = "\"" + bucket.puts.get() + "\"";
  }

  @Test
  void a_retry_knows_its_own_object_whose_answer_was_lost() throws Exception {
    failedSave(Fault.ANSWER_LOST, KEY);
    here.journal.retryPending();
    assertThat(here.states()).isEmpty();
    assertThat(bucket.lastCommit.getFailedEpochMillis()).as("its object is later").isZero();
  }

  @Test
  void a_pending_file_is_retried_while_it_is_open_unless_it_is_being_written_anew()
      throws Exception {
    Handle open = open(Mode.TRUNCATE).write("\0");
    bucket.next.put(Kind.PUT, Status.TRY_AGAIN);
    assertFails(Errno.EIO, () -> here.commits.commit(open.file()));
    here.journal.retryPending();
    assertThat(bucket.text(KEY)).isEqualTo("\0");
    failedSave(Fault.AWAY, "b/1");
    here.open(1, "b/1", Mode.TRUNCATE).write("half");
    here.journal.retryPending();
    here.restart(false);
    here.journal.retryPending();
    assertThat(bucket.objects).containsOnlyKeys(KEY);
    assertThat(here.states()).containsExactly("set-aside");
  }

  @ParameterizedTest
  @CsvSource({"EXCLUSIVE, 0, false", "TRUNCATE, 9, true"})
  void a_conflict_holds_deletions_back_only_if_the_winner_may_lack_its_bytes(
      Mode mode, int offset, boolean holdsBack) throws Exception {
    Handle loser = open(mode).write(offset, "x");
    put(KEY, "winner");
    assertThat(loser.close()).isEqualTo(Errno.ESTALE);
    assertThat(loser.file().holdsBack).isEqualTo(holdsBack);
    assertThat(loser.file().isNamed()).isFalse();
  }

  @Test
  void a_folder_that_was_not_made_holds_deletions_back_until_the_next_save() throws Exception {
    here.commits.failed().addName(1, "runs", "run/step-2/");
    assertFails(Errno.EIO, () -> here.unlink(1, "run/step-1/file"));
    here.unlink(2, "run/step-1/file");
    here.unlink(1, "other/file");
    open(Mode.TRUNCATE).close();
    assertFails(Errno.EIO, () -> here.unlink(1, "run/step-1/file"));
    open(Mode.TRUNCATE).write("new").close();
    here.unlink(1, "run/step-1/file");
  }

  @Test
  void the_log_that_tells_of_a_failed_name_does_not_end_its_hold() throws Exception {
    here.commits.failed().addName(1, "runs", "run/step-2/");
    assertThat(open(Mode.TRUNCATE).write("mkdir: Input/output error\n").close()).isZero();
    assertFails(Errno.EIO, () -> here.unlink(1, "run/step-1/file"));
  }

  @Test
  void while_a_name_holds_only_a_file_with_new_bytes_replaces_another() throws Exception {
    Handle temporary = open(Mode.TRUNCATE);
    here.commits.failed().addName(1, "runs", KEY);
    assertFails(Errno.EIO, () -> here.commits.admit(1, "runs", "run/good", true, temporary.file()));
    here.commits.admit(1, "runs", "run/good", true, temporary.write("new").file());
  }

  @Test
  void a_deletion_that_waits_for_a_retry_meets_a_name_that_has_failed_meanwhile() throws Exception {
    failAndBecomePatient();
    var deletion = waiting(() -> assertFails(Errno.EIO, () -> here.unlink(1, "run/old")));
    here.commits.failed().addName(1, "runs", "run/newer");
    here.journal.retryPending();
    deletion.get();
  }

  @Test
  void the_retry_of_an_older_save_does_not_end_the_hold_of_a_newer_name() throws Exception {
    failedSave(Fault.AWAY, KEY);
    here.commits.failed().addName(1, "runs", "run/newer");
    here.journal.retryPending();
    assertThat(here.journal.entries(1, "/")).isEmpty();
    assertFails(Errno.EIO, () -> here.unlink(1, KEY));
  }

  @Test
  void the_removal_of_an_older_failed_save_does_not_end_the_hold_of_a_newer_name()
      throws Exception {
    failedSave(Fault.AWAY, KEY);
    here.commits.failed().addName(1, "runs", "run/newer");
    here.unlink(1, KEY);
    assertFails(Errno.EIO, () -> here.unlink(1, "run/old"));
  }

  @Test
  void a_discard_also_ends_the_hold_of_a_marker_that_its_file_has_kept_back() throws Exception {
    failedSave(Fault.AWAY, KEY);
    here.commits.failed().addName(1, "runs", "run/done");
    here.journal.discard(1, "/", "");
    here.unlink(1, "run/old");
  }

  @Test
  void a_failed_name_outlasts_the_rename_of_an_object_but_not_that_of_new_bytes() throws Exception {
    put("run/last", "good");
    here.commits.failed().addName(1, "runs", "run/tmp");
    here.commits.move(Host.user(1), List.of(move("run/last", "run/last.1")), null);
    here.commits.endFailures(1, "runs", "run/last.1");
    assertFails(Errno.EIO, () -> here.unlink(1, "run/last.1"));

    StagedFile unclosed = open(Mode.TRUNCATE).write("new").file();
    here.commits.move(Host.user(1), List.of(new Move(unclosed, "run/last", "", false)), null);
    here.unlink(1, "run/last.1");
  }

  @Test
  void a_rename_that_succeeds_at_last_ends_the_hold_of_its_failure() throws Exception {
    here.commits.failed().addName(1, "runs", "run/step-2/");
    assertFails(Errno.EIO, () -> here.unlink(1, "run/step-1/file"));
    here.commits.endFailures(1, "runs", "run/step-2/");
    here.unlink(1, "run/step-1/file");
  }

  @Test
  void the_success_of_one_failed_name_does_not_end_the_hold_of_another() throws Exception {
    here.commits.failed().addName(1, "runs", "run/step-2");
    here.commits.failed().addName(1, "runs", "run/last.1");
    here.commits.endFailures(1, "runs", "run/last.1");
    assertFails(Errno.EIO, () -> here.unlink(1, "run/step-1"));
  }

  @Test
  void a_rename_ends_the_hold_of_the_failed_look_up_of_its_new_name() throws Exception {
    here.commits.failed().addName(1, "runs", "run/step-2/");
    here.commits.failed().addName(1, "runs", "run/step-2");
    here.commits.endFailures(1, "runs", "run/step-2/");
    here.unlink(1, "run/step-1/file");
  }

  @Test
  void the_newest_of_the_failed_saves_that_readers_kept_apart_wins() throws Exception {
    put(KEY, "good");
    bucket.fault = Fault.AWAY;
    List<StagedFile> versions = new ArrayList<>();
    for (String text : List.of("first", "second", "third")) {
      if (!versions.isEmpty()) {
        here.files.open(versions.getLast(), 1_000, false, Host.user(2));
        assertThat(here.commits.leaveToReaders(versions.getLast())).isTrue();
      }
      Handle save = open(Mode.TRUNCATE).write(text);
      assertThat(save.close()).isEqualTo(Errno.EIO);
      versions.add(save.file());
    }
    here.restart(true);
    bucket.fault = Fault.NONE;

    here.journal.retry(1, "/", versions.getFirst().name);
    here.journal.retry(1, "/", versions.getLast().name);

    assertThat(bucket.text(KEY)).isEqualTo("third");
    assertThat(here.states()).isEmpty();
  }

  private void failAndBecomePatient() throws Exception {
    here.close();
    here = new Host(folder, bucket);
    failedSave(Fault.AWAY, KEY);
    here.close();
    here = new Host(folder, bucket, Duration.ofMinutes(4));
  }

  @Test
  void a_deletion_waits_for_the_retry_of_a_pending_save() throws Exception {
    failAndBecomePatient();
    FutureTask<Boolean> deletion = waiting(() -> here.unlink(1, "run/old"));
    here.journal.retryPending();
    assertThat(deletion.get()).isTrue();
  }

  @Test
  void changes_wait_for_the_commit_of_a_memory_map_and_are_held_back_by_its_failure()
      throws Exception {
    Handle other = here.open(1, "run/done", Mode.TRUNCATE);
    Handle mapped = open(Mode.TRUNCATE).write("\0");
    here.commits.announceRelease(mapped.file(), mapped.number);
    here.unlink(1, "other/file");
    var changes =
        List.of(
            waiting(() -> assertFails(Errno.EIO, () -> here.unlink(1, "run/old"))),
            waiting(() -> assertFails(Errno.EIO, () -> here.commits.admitFolder(1, "/runs/run/"))),
            waiting(other::close));
    bucket.next.put(Kind.PUT, Status.DENIED);
    assertFails(Errno.EACCES, () -> here.commits.release(mapped.file(), mapped.number));
    for (FutureTask<Boolean> change : changes) {
      assertThat(change.get()).isTrue();
    }
    here.commits.admitFolder(1, "/runs/other/");
  }

  @Test
  void an_open_log_is_due_after_30_s_unless_it_is_empty() throws Exception {
    Handle log = open(Mode.APPEND);
    log.file().changedNanos = secondsAgo(30);
    here.journal.publishDueLogs();
    log.write("a").file().changedNanos = secondsAgo(5);
    here.journal.publishDueLogs();
    assertThat(bucket.objects).isEmpty();
    log.file().changedNanos = secondsAgo(30);
    here.journal.publishDueLogs();
    assertThat(bucket.text(KEY)).isEqualTo("a");
    log.write("b");
    bucket.fault = Fault.AWAY;
    here.journal.publishLogs();
    assertThat(here.states()).as("no close has promised these bytes").isEmpty();
  }

  @Test
  void a_busy_log_is_due_after_5_s_and_joins_the_journal_when_that_fails() throws Exception {
    for (String line : List.of("a", "b", "c")) {
      open(Mode.APPEND).write(line).close();
    }
    Handle log = open(Mode.APPEND).write("d");
    here.commits.close(log.file());
    here.assertStatesAreKept();
    assertThat(bucket.text(KEY)).isEqualTo("abc");
    assertThat(log.file().failedAt).as("its state is durable").isPositive();
    log.file().changedNanos = secondsAgo(5);
    bucket.next.put(Kind.PUT, Status.TRY_AGAIN);
    here.journal.publishDueLogs();
    assertThat(here.states()).containsExactly("pending");
    here.journal.retryPending();
    assertThat(bucket.text(KEY)).isEqualTo("abcd");
  }

  @Test
  void only_files_that_nobody_needs_are_dropped_and_only_after_a_while() throws Exception {
    put("b/cut", "old");
    StagedFile neverOpened =
        here.files.stage(VOLUME, "b/cut", here.files.current(VOLUME, "b/cut"), here.files::empty);
    Handle handle = open(Mode.TRUNCATE).write("x");
    handle.close();
    StagedFile saved = handle.file();
    StagedFile open = here.open(1, "b/open", Mode.TRUNCATE).file();
    StagedFile failed = failedSave(Fault.DENIED, "c/1");
    here.files.all().forEach(file -> file.usedNanos = secondsAgo(-300));
    here.journal.dropUnused();
    assertThat(here.files.all()).hasSize(4);
    here.files.all().forEach(file -> file.usedNanos = secondsAgo(6));
    here.journal.dropUnused();
    assertThat(here.files.all()).containsOnly(open, failed);
    assertThat(neverOpened.path()).doesNotExist();
    assertThat(here.files.named("runs", "b/cut")).isNull();
    assertFails(Errno.ESTALE, () -> here.files.open(saved, 9, true, user(1)));
    assertFails(Errno.ESTALE, () -> here.files.empty(saved));
    saved.save();
    assertThat(here.directory.load(true)).containsOnlyKeys(open.name, failed.name);
  }

  @Test
  void a_report_counts_failed_saves_and_names_the_files_that_keep_the_disk_busy() throws Exception {
    failedSave(Fault.DENIED, "a/1");
    StagedFile recent = failedSave(Fault.AWAY, "b/1");
    open(Mode.TRUNCATE).write("\0");
    here.open(1, "log", Mode.APPEND).write("x");
    here.files.all().forEach(file -> file.usedNanos = secondsAgo(2));
    recent.usedNanos = secondsAgo(-300);
    MountReport.Builder report = MountReport.newBuilder();
    here.journal.describe(report, () -> "");
    assertThat(report.getStagedPathsList()).containsOnly("/runs/run/file", "/runs/b/1");
    assertThat(report.getPendingCommits()).isOne();
    assertThat(report.getSetAsideCommits()).isOne();
    assertThat(report.getOldestFailedCommit()).startsWith("/runs/a/1: ");
    assertThat(report.getJournalId()).hasSize(32).isNotEqualTo(there.directory.id);
    assertThat(report.getStagingMicros()).isBetween(1L, 300_000_000L);
    here.journal.describe(report.clear(), () -> "");
    assertThat(report.getStagedPathsList()).isEmpty();
  }

  @Test
  void failed_saves_and_busy_logs_are_forced_to_the_disk_and_other_saves_are_not()
      throws Exception {
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
      recording.start();
      for (String line : List.of("a", "b", "c")) {
        open(Mode.APPEND).write(line).close();
      }
      open(Mode.APPEND).write("busy").close();
      bucket.fault = Fault.AWAY;
      StagedFile file = here.open(1, "b/1", Mode.TRUNCATE).write("x").file();
      assertFails(Errno.EIO, () -> here.commits.commit(file));
      recording.stop();
      recording.dump(folder.resolve("forced.jfr"));
    }
    assertThat(
            RecordingFile.readAllEvents(folder.resolve("forced.jfr")).stream()
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(event -> "" + event.getString("path"))
                .filter(path -> path.startsWith("" + folder))
                .map(path -> path.replaceAll(".*[./]", "")))
        .containsExactly("data", "next", "here", "data", "sums", "next", "here");
  }

  @Test
  void a_log_goes_on_from_its_published_object() throws Exception {
    Handle log = open(Mode.APPEND).write("a");
    here.journal.publishLogs();
    here.journal.publishLogs();
    log.write("b").close();
    assertThat(bucket.sent).extracting(Change::getExpectedEtag).containsExactly("", "\"1\"");
  }

  @Test
  void a_retry_names_the_new_base_and_nobody_asks_about_a_file_that_is_not_stuck()
      throws Exception {
    StagedFile file = failedSave(Fault.AWAY, KEY);
    here.commits.admit(2, "runs", KEY, false, null);
    assertThat(bucket.sent(Kind.CHECK)).isEmpty();
    here.journal.retryPending();
    assertThat(file.baseEtag).isEqualTo("\"1\"");
  }

  @Test
  void a_deletion_does_not_wait_for_a_save_that_nobody_retries() throws Exception {
    here.close();
    here = new Host(folder, bucket, Duration.ofHours(1));
    failedSave(Fault.DENIED, KEY);

    assertFails(Errno.EIO, () -> here.unlink(1, "run/old"));
  }

  @Test
  void an_empty_log_is_due_when_a_close_has_promised_it() throws Exception {
    StagedFile log = open(Mode.APPEND).file();
    log.journaledSize = 0;
    log.changedNanos = secondsAgo(5);

    here.journal.publishDueLogs();

    assertThat(bucket.objects).containsOnlyKeys(KEY);
  }

  @Test
  void bytes_stay_while_the_state_on_the_disk_still_needs_them() throws Exception {
    StagedFile file = failedSave(Fault.DENIED, KEY);
    // No new state can be written or cleared away under this name.
    Path obstacle = Files.createDirectories(file.path().resolveSibling(file.name + ".next/x"));

    file.releaseBytes();

    Files.delete(obstacle);
    Files.delete(file.path().resolveSibling(file.name + ".next"));
    here.restart(false);
    here.journal.retry(1, "/", "");
    assertThat(bucket.text(KEY)).isEqualTo("failed");
  }

  @Test
  void a_started_journal_retries_publishes_aborts_and_drops_by_itself() throws Exception {
    Handle saved = here.open(1, "a/1", Mode.TRUNCATE);
    saved.close();
    StagedFile unused = saved.file();
    unused.usedNanos = secondsAgo(6);
    Handle log = here.open(1, "log", Mode.APPEND).write("x");
    log.file().changedNanos = secondsAgo(30);
    here.files
        .unnamed(VOLUME, "b/1", "", 0)
        .openUploads
        .add(new StagedFile.OpenUpload("b/1", "id"));
    failedSave(Fault.AWAY, KEY);
    List<StagedFile> all = List.copyOf(here.files.all());

    here.journal.start();

    while (bucket.text(KEY).isEmpty()
        || bucket.text("log").isEmpty()
        || bucket.sent(Kind.ABORT_UPLOAD).isEmpty()
        || here.files.all().contains(unused)) {
      Thread.sleep(10);
    }
    // The tasks outlive this test, so they must find no more work.
    assertThat(log.close()).isZero();
    while (!here.files.all().isEmpty()) {
      all.forEach(file -> file.usedNanos = secondsAgo(6));
      here.journal.dropUnused();
      Thread.sleep(1);
    }
    all.forEach(file -> file.locked().close());
  }

  /** Starts a call, and returns when it waits. */
  private static FutureTask<Boolean> waiting(ThrowingCallable call) {
    var task = new FutureTask<>(() -> assertThatCode(call).doesNotThrowAnyException(), true);
    Thread thread = Thread.ofPlatform().daemon().start(task);
    while (thread.isAlive() && !thread.getState().name().endsWith("WAITING")) {
      Thread.yield();
    }
    assertThat(task.isDone()).as("has ended without a wait").isFalse();
    return task;
  }

  @Test
  void a_file_that_was_open_under_version_0_3_gets_the_rights_of_its_writer_and_not_of_root()
      throws Exception {
    Handle open = open(Mode.TRUNCATE).write("x");
    open.addReader();
    here.upgrade();
    assertThat(open.file().actor.getUid()).isNotZero();

    open.file().adopt(open.number + 1, () -> Host.user(2));
    open.file().adopt(open.number, () -> Host.user(1));
    here.restart(true);
    open.file().adopt(open.number, () -> Host.user(2));

    assertThat(open.file().actor).isEqualTo(Host.user(1));
    assertThat(open.file().obeys(1)).isTrue();
  }

  @Test
  void a_failed_save_of_version_0_3_obeys_only_root_and_is_tried_again() throws Exception {
    failedSave(Fault.AWAY, KEY);
    here.upgrade();

    assertFails(Errno.EACCES, () -> here.journal.discard(2, "/", ""));
    here.journal.retryPending();

    assertThat(bucket.objects).containsOnlyKeys(KEY);
  }

  @Test
  void a_file_waits_for_the_second_half_of_its_open_as_long_as_another_call_may_take()
      throws Exception {
    put(KEY, "old");
    try (Host slow = new Host(folder.resolve("slow"), bucket, Duration.ofHours(1))) {
      StagedFile file =
          slow.files.stage(
              FakeBucket.VOLUME,
              KEY,
              slow.files.current(FakeBucket.VOLUME, KEY),
              slow.files::empty);

      file.usedNanos -= Duration.ofMinutes(40).toNanos();
      slow.journal.dropUnused();
      assertThat(file.isNamed).isTrue();

      file.usedNanos -= Duration.ofMinutes(40).toNanos();
      slow.journal.dropUnused();
      assertThat(file.isNamed).isFalse();
    }
  }
}
