package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Mode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each append arrives once, and does not send a large object again. */
class AppendsTest extends TwoHosts {
  private static final int LARGE = 5 << 20;

  private static int append(Host host, String text) throws ErrnoException {
    return host.open(1, KEY, Mode.APPEND).write(text).close();
  }

  @ParameterizedTest
  @ValueSource(ints = {LARGE - 1, LARGE, LARGE + 1})
  void an_append_sends_at_most_its_bytes_and_5_mib(int size) throws Exception {
    append(there, "x".repeat(size));
    bucket.sentBytes.set(0);

    assertThat(append(here, "ab")).isZero();
    assertThat(bucket.sentBytes).hasValue(size < LARGE ? size + 2L : 2L);
    assertThat(bucket.text(KEY).substring(size - 1)).isEqualTo("xab");
  }

  @ParameterizedTest
  @CsvSource({"1, true, ''", "1, true, c", LARGE + ", true, c", LARGE + ", false, c"})
  void an_append_without_an_answer_arrives_once_below_that_of_another_host(
      int size, boolean copiesParts, String later) throws Exception {
    bucket.copiesParts = copiesParts;
    append(there, "x".repeat(size));
    bucket.fault = Fault.ANSWER_LOST;
    append(here, "a");
    bucket.fault = Fault.NONE;
    assertThat(append(there, "b")).isZero();
    here.restart(false);

    assertThat(append(here, later)).isZero();
    assertThat(bucket.text(KEY).substring(size - 1)).isEqualTo("xab" + later);
  }

  @Test
  void a_log_above_64_mib_is_published_while_it_is_open() throws Exception {
    Host.Handle log = here.open(1, KEY, Mode.APPEND);
    for (int i = 0; i < 13; i++) {
      log.write("\0".repeat(LARGE));
    }
    here.journal.publishLogs();

    assertThat(bucket.text(KEY).length()).isEqualTo(13 * LARGE);
  }

  @Test
  void a_log_that_was_emptied_is_still_published() throws Exception {
    here.open(1, KEY, Mode.TRUNCATE);
    here.open(1, KEY, Mode.APPEND).write("\0");
    here.journal.publishLogs();

    assertThat(bucket.text(KEY)).isEqualTo("\0");
  }

  @ParameterizedTest
  @CsvSource({"APPEND, " + KEY, "IN_PLACE, " + KEY, "TRUNCATE, ''"})
  void a_file_keeps_its_properties_unless_it_is_written_anew(Mode mode, String kept)
      throws Exception {
    append(there, "a");
    here.open(1, KEY, mode).write("b").close();

    assertThat(bucket.lastCommit.getPropertiesOf()).isEqualTo(kept);
  }

  @Test
  void a_file_that_grows_by_large_pieces_is_no_busy_log() throws Exception {
    int size = 0;
    for (int piece : List.of(70_000, 70_000, 70_000, 70_000, 70_000, 8)) {
      append(here, "\0".repeat(piece));
      size += piece;
      assertThat(bucket.text(KEY).length()).isEqualTo(size);
    }
  }

  /** Opens a log that has these lines of this host, and lets the other host append "b". */
  private Host.Handle sharedLog(String old, String saved, String unsaved) throws ErrnoException {
    if (!old.isEmpty()) {
      append(here, old);
    }
    Host.Handle log = open(Mode.APPEND);
    if (!saved.isEmpty()) {
      here.commits.commit(log.write(saved).file());
    }
    append(there, "b");
    return unsaved.isEmpty() ? log : log.write(unsaved);
  }

  @ParameterizedTest
  @CsvSource({"a,'',''", "'',a,''", "'','',c", "a,a,c", "'','',''"})
  void the_rename_of_an_open_log_takes_the_lines_of_another_host_along(
      String old, String saved, String unsaved) throws Exception {
    Host.Handle log = sharedLog(old, saved, unsaved);
    here.commits.move(Host.user(1), List.of(new Commits.Move(log.file(), "new", "", false)), null);

    assertThat(log.write("d").close()).isZero();
    assertThat(bucket.objects).containsOnlyKeys("new");
    assertThat(bucket.text("new")).isEqualTo(old + saved + "b" + unsaved + "d");
  }

  @ParameterizedTest
  @CsvSource({"a,'',''", "'',a,''", "'','',c", "a,a,c"})
  void an_open_log_is_deleted_with_the_lines_of_another_host(
      String old, String saved, String unsaved) throws Exception {
    Host.Handle log = sharedLog(old, saved, unsaved);
    here.unlink(1, KEY);

    assertThat(log.close()).isZero();
    assertThat(bucket.objects).isEmpty();
  }

  @Test
  void the_published_output_of_a_job_goes_on_after_a_full_disk() throws Exception {
    Host.Handle output = open(Mode.TRUNCATE).write("a\n");
    here.journal.publishLogs();
    failWrite(output.write("b\n"));

    assertThat(output.write("c\n").close()).isZero();
    assertThat(bucket.text(KEY)).isEqualTo("a\nb\nc\n");
  }
}
