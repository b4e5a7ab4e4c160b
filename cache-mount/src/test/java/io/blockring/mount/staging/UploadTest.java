package io.blockring.mount.staging;

import static io.blockring.mount.staging.Host.assertFails;
import static io.blockring.mount.staging.Host.user;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.Commits.Move;
import io.blockring.mount.staging.Host.Handle;
import io.blockring.mount.staging.Host.Mode;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.Change.Kind;
import io.blockring.wire.v1.WriteReply.Status;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parts leave early, and the object has the last bytes all the same. */
class UploadTest extends TwoHosts {

  private static final int PART = (int) Upload.PART_BYTES;
  private static final String BYTES = "\1".repeat(PART);

  @Test
  void a_file_of_one_part_is_put_in_one_request() throws Exception {
    assertThat(open(Mode.TRUNCATE).write(BYTES).close()).isZero();
    assertThat(bucket.sent).extracting(Change::getKind).containsExactly(Kind.PUT);
  }

  @Test
  void the_parts_of_a_file_of_200_gb_end_where_blocks_end() throws Exception {
    Handle open = open(Mode.TRUNCATE);
    here.files.resize(open.file(), 200_000_000_000L, true);
    open.write(0, BYTES).write(PART, BYTES);
    awaitParts(open.file());
    assertThat(bucket.sent(Kind.PUT_PART)).extracting(Change::getLength).containsExactly(20L << 20);
  }

  @Test
  void an_early_part_is_sent_once() throws Exception {
    Handle open = withEarlyPart();
    here.journal.abortUploads();
    here.assertStatesAreKept();
    assertThat(bucket.sentBytes).hasValue(PART);
    assertThat(bucket.transferredBytes).hasValue(100);
    assertThat(open.write(PART, "ab").close()).isZero();
    assertThat(bucket.sent(Kind.PUT_PART))
        .extracting(one -> one.getPartNumber() + "@" + one.getOffset())
        .containsExactly("1@0", "2@" + PART);
    assertThat(bucket.sent(Kind.BEGIN_UPLOAD)).hasSize(1);
    assertThat(bucket.sent(Kind.ABORT_UPLOAD)).isEmpty();
    assertThat(tail()).isEqualTo("\1ab");
    assertThat(open.file().openUploads).isEmpty();
    assertThat(open.file().upload).isNull();
  }

  @Test
  void a_part_that_changes_after_it_has_left_is_sent_again() throws Exception {
    assertThat(withEarlyPart().write(PART - 1, "a").close()).isZero();
    assertThat(tail()).isEqualTo("az");
    assertThat(bucket.sent(Kind.BEGIN_UPLOAD)).hasSize(1);
  }

  @Test
  void a_part_that_is_cut_and_grows_again_has_zeros() throws Exception {
    Handle open = withEarlyPart();
    here.files.resize(open.file(), PART - 1, true);
    assertThat(open.write(PART, "b").close()).isZero();
    assertThat(tail()).isEqualTo("\0b");
  }

  @ParameterizedTest
  @CsvSource({"TRY_AGAIN, false, 1", "TRY_AGAIN, true, 2", "UPLOAD_LOST, false, 2"})
  void a_failed_part_needs_a_new_upload_if_that_is_lost_or_its_old_bytes_may_still_arrive(
      Status answer, boolean isChanged, int uploads) throws Exception {
    bucket.next.put(Kind.PUT_PART, answer);
    Handle open = withEarlyPart();
    assertThat(open.write(isChanged ? 0 : PART, "z").close()).isZero();
    assertThat(bucket.sent(Kind.BEGIN_UPLOAD)).hasSize(uploads);
    assertThat(tail()).isEqualTo("\1z");
  }

  @Test
  void early_parts_of_another_key_are_aborted_also_by_the_next_daemon() throws Exception {
    Handle open = withEarlyPart();
    here.commits.move(user(1), List.of(new Move(open.file(), "b", "", true)), null);
    assertThat(bucket.objects).containsOnlyKeys("b");
    here.restart(true);
    bucket.next.put(Kind.ABORT_UPLOAD, Status.TRY_AGAIN);
    here.journal.abortUploads();
    assertThat(open.file().openUploads).hasSize(1);
    here.journal.abortUploads(Duration.ofHours(1));
    assertThat(open.file().openUploads).isEmpty();
    assertThat(bucket.sent.getLast().getUploadId()).isEqualTo(bucket.sent.getFirst().getWriteId());
    assertThat(bucket.sent.getLast().getKey()).isEqualTo(KEY);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_upload_of_a_deleted_or_lost_file_is_aborted(boolean isDeleted) throws Exception {
    Handle open = withEarlyPart();
    if (isDeleted) {
      here.unlink(1, KEY);
    } else {
      failWrite(open);
    }
    open.close();
    here.journal.abortUploads();
    assertThat(bucket.sent(Kind.ABORT_UPLOAD)).hasSize(1);
  }

  @Test
  void an_upload_whose_start_had_no_answer_is_aborted_later() throws Exception {
    put("a", "x");
    bucket.next.put(Kind.BEGIN_UPLOAD, Status.TRY_AGAIN);
    assertFails(Errno.EIO, () -> here.commits.move(user(1), List.of(move("a", "b")), null));
    here.files.all().forEach(TwoHosts::awaitParts);
    here.restart(true);
    here.journal.abortUploads(Duration.ofSeconds(250));
    assertThat(bucket.sent(Kind.ABORT_UPLOAD)).isEmpty();
    here.journal.abortUploads();
    assertThat(bucket.sent(Kind.ABORT_UPLOAD)).extracting(Change::getUploadId).containsExactly("");
  }

  @ParameterizedTest
  @CsvSource({
    "BEGIN_UPLOAD, TRY_AGAIN, 1",
    "PUT_PART, TRY_AGAIN, 0",
    "PUT_PART, UPLOAD_LOST, 1",
    "PUT_PART, REFUSED, 0",
    "COMPLETE_UPLOAD, UPLOAD_LOST, 1",
    "COMPLETE_UPLOAD, TRY_AGAIN, 0"
  })
  void a_copy_outlasts_one_fault_at_any_step(Kind step, Status answer, int leftOpen)
      throws Exception {
    here.close();
    here = new Host(folder, bucket, Duration.ofMinutes(4));
    put("a", "bytes");
    bucket.next.put(step, answer);
    Move move = move("a", "b");
    here.commits.move(user(1), List.of(move), null);
    assertThat(bucket.text("b")).isEqualTo("bytes");
    assertThat(move.file().openUploads).hasSize(leftOpen);
  }

  private Handle withEarlyPart() throws ErrnoException {
    Handle open = open(Mode.TRUNCATE).write(BYTES).write("z");
    awaitParts(open.file());
    return open;
  }

  private String tail() {
    return bucket.text(KEY).substring(PART - 1);
  }
}
