package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest.Write.Way;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Mode;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.User;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of saves that {@link SavesModelTest} does not play. */
class CommitsTest extends TwoHosts {

  private static int save(Host host, Mode mode, String text) throws ErrnoException {
    return host.open(1, "run/file", mode).write(text).close();
  }

  @ParameterizedTest
  @CsvSource({"EXCLUSIVE, 0", "IN_PLACE, 0", "TRUNCATE, 9"})
  void a_condition_remains_for_o_excl_old_bytes_and_holes(Mode mode, int offset) throws Exception {
    if (mode == Mode.IN_PLACE) {
      save(there, Mode.TRUNCATE, "the old bytes");
    }
    Host.Handle loser = here.open(1, "run/file", mode).write(offset, "loser");
    save(there, Mode.TRUNCATE, "winner");
    assertThat(loser.close()).isEqualTo(Errno.ESTALE);
    save(there, Mode.TRUNCATE, "newer");
    assertThatThrownBy(() -> here.journal.retry(0, "/", "")).isInstanceOf(ErrnoException.class);
    assertThat(bucket.text("run/file")).isEqualTo("newer");
    assertThat(here.states()).containsExactly("conflict");
  }

  @Test
  void a_retry_after_a_restart_states_the_writer() throws Exception {
    bucket.fault = Fault.AWAY;
    assertThat(save(here, Mode.TRUNCATE, "a")).isEqualTo(Errno.EIO);
    here.restart(false);
    bucket.fault = Fault.NONE;

    here.journal.retryPending();

    assertThat(bucket.text("run/file")).isEqualTo("a");
    assertThat(bucket.lastCommit.getUser())
        .isEqualTo(User.newBuilder().setUid(1).addGroups(100).setHost("gpu-1").build());
  }

  @Test
  void a_file_that_is_written_in_any_order_wins() throws Exception {
    Host.Handle last =
        here.open(1, "run/file", Mode.TRUNCATE).write(2, "c").write(0, "a").write(1, "b");
    save(there, Mode.TRUNCATE, "first");
    assertThat(last.close()).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("abc");
  }

  @Test
  void an_append_whose_answer_is_lost_arrives_once() throws Exception {
    Host.Handle log = here.open(1, "run/file", Mode.APPEND).write("b");
    save(there, Mode.APPEND, "a");
    bucket.fault = Fault.ANSWER_LOST;
    assertThat(log.close()).isEqualTo(Errno.EIO);
    bucket.fault = Fault.NONE;
    assertThat(save(here, Mode.APPEND, "c")).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("abc");
  }

  @Test
  void a_busy_log_costs_few_commits_and_outlives_its_mount() throws Exception {
    for (int i = 0; i < 100; i++) {
      assertThat(save(here, Mode.APPEND, "x")).isZero();
    }
    assertThat(bucket.puts).hasValueLessThan(50);
    here.restart(false);
    here.journal.retryPending();
    assertThat(bucket.text("run/file")).hasSize(100);
  }

  @Test
  void the_output_of_a_job_stays_a_log_after_another_writer_and_its_failed_close()
      throws Exception {
    Host.Handle log = here.open(1, "run/file", Mode.TRUNCATE).write("one\n");
    assertThat(here.journal.unsaved("/"))
        .extracting(Journal.Entry::state)
        .containsExactly("changed");
    here.journal.publishLogs();
    bucket.fault = Fault.AWAY;
    assertThat(save(here, Mode.APPEND, "two\n")).isEqualTo(Errno.EIO);
    bucket.fault = Fault.NONE;
    log.write("three\n");
    here.journal.retryPending();
    assertThat(bucket.text("run/file")).isEqualTo("one\ntwo\nthree\n");
  }

  @Test
  void a_log_grows_while_it_is_published() throws Exception {
    Host.Handle log = here.open(1, "run/file", Mode.TRUNCATE).write("one\n");
    bucket.duringPut = () -> assertThatCode(() -> log.write("two\n")).doesNotThrowAnyException();
    here.journal.publishLogs();
    bucket.duringPut = () -> {};
    assertThat(bucket.text("run/file")).isEqualTo("one\n");
    assertThat(log.close()).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("one\ntwo\n");
  }

  @Test
  void a_checkpoint_that_is_open_when_its_mount_ends_waits_for_a_decision() throws Exception {
    here.open(1, "run/file", Mode.TRUNCATE).write("PK\3\4\n");
    here.restart(false);
    here.journal.retryPending();
    assertThat(bucket.objects).isEmpty();
    here.journal.retry(0, "/", "");
    assertThat(bucket.text("run/file")).isEqualTo("PK\3\4\n");
  }

  @Test
  void only_its_writer_and_root_decide_about_a_failed_save() throws Exception {
    bucket.fault = Fault.DENIED;
    save(here, Mode.TRUNCATE, "x");
    here.open(2, "other/file", Mode.TRUNCATE).write("y").close();
    bucket.fault = Fault.NONE;
    here.restart(false);
    StagedFile file = Objects.requireNonNull(here.files.named("runs", "run/file"));
    assertThat(here.journal.entries(2, "/").getFirst().path()).endsWith("other/file");
    here.journal.discard(2, "/", "");

    for (ThrowingCallable attempt :
        List.<ThrowingCallable>of(
            () -> here.journal.discard(2, "/", ""),
            () -> here.journal.retry(2, "/", file.name),
            () -> here.unlink(2, "run/file"),
            () -> here.open(2, "run/file", Mode.TRUNCATE),
            () -> here.commits.truncate(Host.user(2), file, 0),
            () ->
                here.commits.move(
                    Host.user(2), List.of(new Commits.Move(file, "run/b", "", true)), null))) {
      assertThatThrownBy(attempt).hasMessageContaining("unsaved file of user 1");
    }

    here.journal.retry(1, "/", "");
    assertThat(bucket.text("run/file")).isEqualTo("x");
    assertThat(here.states()).isEmpty();
  }

  @Test
  void a_share_counts_no_holes_outlasts_a_daemon_and_is_given_back() throws Exception {
    here.open(2, "run/sparse", Mode.TRUNCATE).write(1L << 30, "x");
    assertThat(here.directory.shares.of(2).bytes()).isLessThan(50_000);
    Host.Handle open = here.open(1, "run/file", Mode.TRUNCATE).write("x".repeat(100_000));
    here.restart(true);
    assertThat(here.directory.shares.of(1).bytes()).isEqualTo(100_000 + Shares.SLACK_BYTES);

    open.close();
    assertThat(here.directory.shares.of(1).bytes()).isEqualTo(Shares.SLACK_BYTES);
    here.files.all().forEach(here.files::drop);
    assertThat(here.directory.shares.of(1)).isEqualTo(new Shares.Use(0, 0));
  }

  @Test
  void a_user_whose_share_is_used_up_leaves_room_for_others() throws Exception {
    for (int i = 0; i < 44_999; i++) {
      here.directory.shares.count(1, 1, 0);
    }
    here.files.requireShare(1, 1);
    here.directory.shares.count(1, 1, 1L << 60);

    assertThatThrownBy(() -> here.files.requireShare(1, 1)).hasMessageContaining("45000 open");
    assertThatThrownBy(() -> save(here, Mode.TRUNCATE, "x")).hasMessageContaining("User 1 holds");
    here.files.requireShare(2, 1);
    assertThat(here.open(2, "other/file", Mode.TRUNCATE).write("y").close()).isZero();
  }

  @Test
  void removing_the_failed_name_lets_deletions_pass_again() throws Exception {
    bucket.fault = Fault.DENIED;
    assertThat(save(here, Mode.TRUNCATE, "x")).isEqualTo(Errno.EACCES);
    assertThatThrownBy(() -> here.unlink(1, "run/old/file"))
        .hasMessageContaining("run/file is not saved");
    here.unlink(1, "run/file");
    here.unlink(1, "run/old/file");
    assertThat(here.states()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"APPEND, o, old", "APPEND, ???new, oldnew", "TRUNCATE, n, old"})
  void a_power_loss_takes_no_saved_line_from_a_log(Mode mode, String left, String kept)
      throws Exception {
    save(there, Mode.APPEND, "old");
    here.open(1, "run/file", mode).write("new\n");
    here.losePower(left);
    here.journal.retryPending();
    assertThat(bucket.text("run/file")).isEqualTo(kept);
  }

  @Test
  void a_new_text_file_waits_after_a_power_loss_because_the_bucket_may_have_more_of_it()
      throws Exception {
    here.open(1, "run/file", Mode.TRUNCATE).write("one\ntwo\n");
    here.losePower("one\n");
    here.journal.retryPending();
    assertThat(bucket.objects).isEmpty();
    assertThat(here.states()).hasSize(1);
  }

  @Test
  void a_retry_saves_the_newest_of_several_failed_versions() throws Exception {
    save(here, Mode.TRUNCATE, "good");
    bucket.fault = Fault.DENIED;
    save(here, Mode.TRUNCATE, "older");
    save(here, Mode.TRUNCATE, "newest");
    bucket.fault = Fault.NONE;
    here.journal.retry(0, "/", "");
    assertThat(bucket.text("run/file")).isEqualTo("newest");
    assertThat(here.states()).isEmpty();
  }

  @Test
  void a_file_that_may_be_incomplete_replaces_an_object_only_by_its_id() throws Exception {
    save(here, Mode.TRUNCATE, "good");
    here.open(1, "run/file", Mode.TRUNCATE).write("half");
    here.restart(false);
    here.journal.retry(0, "/", "");
    assertThat(bucket.text("run/file")).isEqualTo("good");
    here.journal.retry(0, "/", here.journal.entries(0, "/").getFirst().id());
    assertThat(bucket.text("run/file")).isEqualTo("half");
  }

  @Test
  void a_log_grows_while_the_journal_retries_it() throws Exception {
    Host.Handle log = here.open(1, "run/file", Mode.APPEND);
    bucket.fault = Fault.AWAY;
    assertThat(save(here, Mode.APPEND, "a")).isEqualTo(Errno.EIO);
    bucket.fault = Fault.NONE;
    bucket.duringPut = () -> assertThatCode(() -> log.write("b")).doesNotThrowAnyException();
    here.journal.retryPending();
    bucket.duringPut = () -> {};
    assertThat(here.states()).isEmpty();
    assertThat(log.close()).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("ab");
  }

  @Test
  void the_output_of_a_job_grows_while_the_journal_retries_it() throws Exception {
    Host.Handle log = pendingOutput();
    var line = Host.request(2, "b\n", false, Way.CACHED);
    AtomicBoolean isWritten = new AtomicBoolean();
    bucket.duringPut =
        () ->
            assertThatCode(
                    () -> isWritten.set(here.files.write(log.file(), line, false, () -> true)))
                .doesNotThrowAnyException();
    here.journal.retryPending();
    bucket.duringPut = () -> {};

    assertThat(isWritten).isTrue();
    assertThat(here.states()).isEmpty();
    assertThat(log.close()).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("a\nb\n");
  }

  @Test
  void the_retry_of_a_jobs_output_leaves_a_newer_version_and_holds_nothing_back() throws Exception {
    pendingOutput();
    save(there, Mode.TRUNCATE, "newer");

    here.journal.retryPending();

    assertThat(bucket.text("run/file")).isEqualTo("newer");
    assertThat(here.states()).containsExactly("conflict");
    here.unlink(1, "run/old");
  }

  private Host.Handle pendingOutput() throws ErrnoException {
    Host.Handle log = here.open(1, "run/file", Mode.TRUNCATE).write("a\n");
    bucket.fault = Fault.AWAY;
    Host.assertFails(Errno.EIO, () -> here.commits.commit(log.file()));
    bucket.fault = Fault.NONE;
    return log;
  }

  @Test
  void the_end_of_a_mount_waits_for_a_running_commit_and_then_publishes_the_rest()
      throws Exception {
    Host.Handle log = here.open(1, "run/file", Mode.APPEND).write("a");
    FutureTask<String> atEnd =
        new FutureTask<>(() -> {
          here.journal.publishLogs();
          return bucket.text("run/file");
        });
    bucket.duringPut =
        () -> {
          bucket.duringPut = () -> {};
          assertThatCode(() -> log.write("b")).doesNotThrowAnyException();
          Thread.startVirtualThread(atEnd);
          while (!atEnd.isDone() && !log.isAwaited()) {
            Thread.yield();
          }
        };
    here.journal.publishLogs();
    assertThat(atEnd.get()).isEqualTo("ab");
  }

  @Test
  void an_append_goes_to_the_new_log_after_another_host_has_rotated_it() throws Exception {
    save(there, Mode.APPEND, "old lines");
    Host.Handle log = here.open(1, "run/file", Mode.APPEND);
    there.unlink(1, "run/file");
    save(there, Mode.APPEND, "a");
    assertThat(log.write("b").close()).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("ab");
  }

  @Test
  void an_append_shows_an_open_reader_no_byte_of_a_replacement() throws Exception {
    save(there, Mode.TRUNCATE, "old");
    Host.Handle log = here.open(1, "run/file", Mode.APPEND);
    log.addReader();
    save(there, Mode.TRUNCATE, "other");
    assertThatThrownBy(log.write("!")::read).hasMessageContaining("are gone");
    assertThat(log.close()).isZero();
    assertThat(bucket.text("run/file")).isEqualTo("other!");
  }

  @Test
  void failed_saves_block_others_only_while_their_writer_may_write_in_the_folder()
      throws Exception {
    Host.Handle loser = here.open(2, "run/file", Mode.TRUNCATE).write(9, "loser");
    Host.Handle lost = here.open(2, "run/lost", Mode.TRUNCATE);
    Host.Handle open = here.open(2, "run/open", Mode.TRUNCATE);
    save(there, Mode.TRUNCATE, "winner");
    here.directory.shares.count(2, 1, 1L << 60);
    assertThatThrownBy(() -> lost.write("x")).hasMessageContaining("User 2 holds");
    assertThatThrownBy(() -> open.write("x")).hasMessageContaining("User 2 holds");
    loser.close();
    lost.close();
    assertThatThrownBy(() -> here.commits.admitFolder(1, "/runs/run/"))
        .hasMessageContaining("held back");

    bucket.shutOutUser = 2;
    here.unlink(1, "run/lost");
    here.commits.admitFolder(1, "/runs/run/");

    assertThat(here.files.below("runs", "run/")).isEmpty();
    assertThat(here.states()).containsExactly("conflict", "lost");
  }

  @ParameterizedTest
  @CsvSource({"1", "20000000"})
  void the_status_of_a_refusal_says_that_its_writer_is_shut_out(int bytes) throws Exception {
    bucket.shutOutUser = 1;
    assertThat(save(here, Mode.TRUNCATE, "x".repeat(bytes))).isEqualTo(Errno.EACCES);
    here.restart(false);

    assertThat(here.files.named("runs", "run/file")).isNull();
    here.commits.failed().checkBelow(2, "/runs/run/");
  }

  @Test
  void a_report_names_pending_files_and_has_the_token_only_then() throws Exception {
    MountReport.Builder report = MountReport.newBuilder();
    here.journal.describe(report, () -> "token");
    assertThat(report.getWriteToken()).isEmpty();
    bucket.fault = Fault.AWAY;
    save(here, Mode.TRUNCATE, "x");

    here.journal.describe(report, () -> "token");

    assertThat(report.getWriteToken()).isEqualTo("token");
    assertThat(report.getPendingPathsList()).containsExactly("/runs/run/file");
  }
}
